/* SPDX-License-Identifier: GPL-3.0-or-later */
/* worker_commit.h: commits to a persistent or replicated database */
#ifndef COTDB_WORKER_COMMIT_H
#define COTDB_WORKER_COMMIT_H

#include "daemon/files/small_commit.h"

/* May the records of this rec_buffer be stored, keeps: when the file was copied? 0; -EEXIST: one in the file is as
 * new, with another body; -EFBIG: the file would grow beyond its limit; -ENOSPC; -EBADMSG */
int worker_check(struct tdb_context *tdb, struct slice records, bool keeps);
/* Makes a log for a commit that is to come, if there is none and it is worth it. worker_apply() does that only for a
 * file of WAL_SLOW_COPY_BYTES or less. */
void worker_log_begin(struct tdb_context *tdb, struct slice records, uint64_t *log_at);

struct worker_apply {
	uint64_t *log_at; /* as for wal_append(); NULL: the commit must not go through the log */
	struct inplace_map *map; /* of this database */
	uint64_t file_bytes;	 /* tdb_map_size() would not know what another worker has added */
	bool is_link;
	/* Results */
	bool has_room; /* worker_check() would find space for a commit of SMALL_COMMIT_BYTES now */
	bool has_checksum;
	uint64_t checksum;
};

/* Makes the change in one transaction, which is on disk then unless the file was opened with TDB_NOSYNC. 0 or -errno */
int worker_apply(struct tdb_context *tdb, const struct core_change *change, struct worker_apply *a);

#endif
