/* SPDX-License-Identifier: GPL-3.0-or-later */
/* worker_past.h: what has to be on disk before a transaction replaces a database's version */
#ifndef COTDB_WORKER_PAST_H
#define COTDB_WORKER_PAST_H

#include <sys/types.h>
#include <tdb.h>
#include "daemon/files/history_file.h"

/* Notes the history of the version that the next transaction produces. path: the file's present or future name; tdb:
 * NULL if it is damaged. 0 or -errno */
int worker_note(struct tdb_context *tdb, const char *path, const struct history_of *next);
/* Saves a copy of the file, unless it has the same records as the stream (see worker_replace()). Headers and the
 * sequence number are not compared, since they mean nothing to users. 1: saved; 0: not needed; or -errno, also if
 * the copy would fit but leave no space for the transaction */
int worker_save_file(struct tdb_context *tdb, struct slice records);

#endif
