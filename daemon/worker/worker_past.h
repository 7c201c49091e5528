/* SPDX-License-Identifier: GPL-3.0-or-later */
/* worker_past.h: what has to be on disk before a transaction replaces a database's content */
#ifndef COTDB_WORKER_PAST_H
#define COTDB_WORKER_PAST_H

#include <sys/types.h>
#include <tdb.h>
#include "daemon/files/history_file.h"

/* What the next transaction makes of the file has that past. path: the name that the file has, or
 * will have; tdb: NULL if it is damaged. 0 or -errno */
int worker_note(struct tdb_context *tdb, const char *path, const struct history_of *next);
/* Keeps a copy of the file, unless its records are these (as worker_replace() takes them). Without
 * the records' headers, and without the sequence number: those tell nobody anything. 1: it has
 * kept one; 0; or -errno, also when there is room for the copy, but not for the transaction then */
int worker_save_file(struct tdb_context *tdb, struct slice records);

#endif
