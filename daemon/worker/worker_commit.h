/* SPDX-License-Identifier: GPL-3.0-or-later */
/* worker_commit.h: commits to a persistent or replicated database */
#ifndef COTDB_WORKER_COMMIT_H
#define COTDB_WORKER_COMMIT_H

#include "daemon/files/records.h"

/* May the records of this rec_buffer be stored, keeps: when the file was copied? 0; -EEXIST: one in the file is as
 * new, with another body; -EFBIG: the file would grow beyond its limit; -ENOSPC; -EBADMSG */
int worker_check(struct tdb_context *tdb, struct slice records, bool keeps);
/* Makes a log for a commit that is to come, if there is none and it is worth it. worker_apply() does that only for a
 * file of WAL_SLOW_COPY_BYTES or less. */
void worker_log_begin(struct tdb_context *tdb, struct slice records, uint64_t *log_at);
/* Makes the change in one transaction, which is on disk then unless the file was opened with TDB_NOSYNC. log_at: NULL,
 * or it may go through the database's log, as for wal_append(). 0 or -errno */
int worker_apply(struct tdb_context *tdb, const struct core_change *change, uint64_t *log_at);

#endif
