/* SPDX-License-Identifier: GPL-3.0-or-later */
/* shape.h: the number of hash chains of a persistent or replicated database, and new files that have it */
#ifndef COTDB_SHAPE_H
#define COTDB_SHAPE_H

#include <stdint.h>
#include <sys/types.h>
#include <tdb.h>

/* path: of the file, whose name begins with the database's */
uint32_t shape_chains(const char *path, uint64_t records);

/* Makes a file that nobody else has open, in place of any of that name. fill() stores the records. 0: it is whole and
 * on disk; fill()'s error or -errno: there is none */
int shape_build(const char *path, uint32_t chains, int tdb_flags,
		int (*fill)(struct tdb_context *to, void *arg), void *arg);
/* For fill(): a record that the file does not have yet. 0 or -errno */
int shape_add(struct tdb_context *to, TDB_DATA key, TDB_DATA value);

#endif
