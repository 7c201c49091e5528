/* SPDX-License-Identifier: GPL-3.0-or-later */
/* shape.h: the number of hash chains of a persistent or replicated database, and new files that have it */
#ifndef COTDB_SHAPE_H
#define COTDB_SHAPE_H

#include <stdint.h>
#include <sys/types.h>
#include <tdb.h>

/* path: of the file, whose name begins with the database's */
uint32_t shape_chains(const char *path, uint64_t records);

/* Creates a private file, replacing any of that name, and lets fill() store the records. 0: it is complete and on
 * disk. After fill()'s error or -errno there is no file. */
[[nodiscard]] int shape_build(const char *path, uint32_t chains, int tdb_flags,
			      int (*fill)(struct tdb_context *to, void *arg), void *arg);
/* For fill(): adds a record that the file does not have yet. 0 or -errno */
[[nodiscard]] int shape_add(struct tdb_context *to, TDB_DATA key, TDB_DATA value);

#endif
