/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * repair.h: repairs a TDB file in which a transaction was cut short. from: the length that the file had
 * before that transaction, or 0 if that is not known.
 */
#ifndef COTDB_REPAIR_H
#define COTDB_REPAIR_H

#include <sys/types.h>
#include <tdb.h>

/* Extends a file whose recovery area lies beyond its end, because libtdb could not open it. A file that is damaged in
 * any other way stays as it is. */
void repair_length(const char *path, size_t from);
/* Whether an entry of its recovery area reaches beyond the area. libtdb must not open such a file: it trusts the
 * lengths, and would copy memory behind its buffer into the file, or crash. */
bool repair_is_area_torn(const char *path);
/* tdb_open() for writing, of a file that a power loss may have left. It refuses a torn area with errno EIO. */
struct tdb_context *repair_open(const char *path);
/* Before the next transaction: zeroes the traces of one that was rolled back (store_judge.c says why). 0, -EBADMSG: the
 * file is damaged, or -errno */
[[nodiscard]] int mend_file(struct tdb_context *tdb, size_t from);

#endif
