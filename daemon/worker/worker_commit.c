/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * worker_commit.c: see worker_commit.h. libtdb's transactions make a commit all or nothing for the clients, also when
 * this process is killed. By themselves they wait for the disk four times. So a commit goes through the log (wal.h),
 * and the file is not synced at all; where the log is of no use, or has no room, it is closed.
 */
#include "worker_commit.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include "daemon/common/log.h"
#include "daemon/common/space.h"
#include "daemon/common/tdb_rc.h"
#include "daemon/files/wal.h"

/* ---- before the decision ---- */

/* Only libtdb knows whether the records fit into the file's free space: so they are stored, and taken back. A commit
 * that needs no more room passes however large the file is, so that records can be deleted. */
static int size_check(struct tdb_context *tdb, struct slice records)
{
	size_t before;
	int rc;

	if (!space_is_near_limit(tdb_fd(tdb), records.len))
		return 0;
	if (tdb_transaction_start(tdb) != 0)
		return tdb_rc(tdb);
	before = tdb_map_size(tdb);
	rc = records_change(tdb, &(struct core_change){ .records = records });
	/* At 4 GiB libtdb says that it is out of memory (tdb_expand()) */
	if (rc == -ENOMEM || (tdb_map_size(tdb) > before && tdb_map_size(tdb) > SPACE_FILE_LIMIT))
		rc = -EFBIG;
	(void)tdb_transaction_cancel(tdb);
	return rc;
}

int worker_check(struct tdb_context *tdb, struct slice records, bool keeps)
{
	uint64_t changed_n;
	int rc = space_for_commit(tdb_fd(tdb), records.len, keeps);

	if (rc != 0)
		return rc;
	if (tdb_lockall_read(tdb) != 0) /* one lock, not one for each record */
		return tdb_rc(tdb);
	rc = records_check(tdb, records, &changed_n);
	(void)tdb_unlockall_read(tdb);
	if (rc == 0)
		rc = space_for_undo(tdb_fd(tdb), records.len, changed_n);
	return rc != 0 ? rc : size_check(tdb, records);
}

/* ---- after it ---- */

void worker_log_begin(struct tdb_context *tdb, struct slice records, uint64_t *log_at)
{
	struct stat st;
	int rc;

	/* A large commit would be written three times, to save three waits */
	if (*log_at != 0 || records.len >= WAL_BYTES ||
	    !tdb_exists(tdb, records_data(records_sequence_key())) ||
	    fstat(tdb_fd(tdb), &st) != 0 ||
	    !space_for_log(tdb_fd(tdb), (uint64_t)st.st_size, records.len + WAL_BYTES, false))
		return;
	rc = wal_begin(tdb, log_at);
	if (rc != 0 && rc != -EEXIST)
		log_warning("cannot create a write-ahead log: commits to this database are slower "
			    "| file=%s error=%s",
			    tdb_name(tdb), strerror(-rc));
}

/* Only the databases of persistent handles are worth a second writer of libtdb's format, and only their commits delete
 * records (db_is_of_handles() in the engine). Users, secrets and all others are left to libtdb. */
static int apply_logged(struct tdb_context *tdb, const struct core_change *change,
			struct worker_apply *a)
{
	int rc;

	a->has_checksum = change->deletes && inplace_map(a->map, tdb_fd(tdb), a->file_bytes) &&
			  small_commit(tdb, a->map, change, &a->checksum);
	if (a->has_checksum)
		return 0;
	tdb_add_flags(tdb, TDB_NOSYNC);
	rc = records_commit(tdb, change);
	tdb_remove_flags(tdb, TDB_NOSYNC);
	return rc;
}

int worker_apply(struct tdb_context *tdb, const struct core_change *change, struct worker_apply *a)
{
	uint64_t *log_at = a->log_at;
	int rc;

	a->has_checksum = a->has_room = false;
	if (log_at == NULL)
		return records_commit(tdb, change);
	rc = *log_at == 0 ? wal_close(tdb) : 0; /* that of a worker that was killed */
	if (rc != 0)
		return rc;
	if (!change->is_whole && *log_at == 0 && a->file_bytes <= WAL_SLOW_COPY_BYTES)
		worker_log_begin(tdb, change->records, log_at);
	if (!change->is_whole && *log_at != 0 &&
	    space_for_log(tdb_fd(tdb), a->file_bytes, change->records.len + WAL_BYTES, true)) {
		rc = wal_append(tdb, a->is_link, change, log_at);
		if (rc == 0)
			rc = apply_logged(tdb, change, a);
		/* The log needs far more free space than worker_check() asks of a small commit */
		a->has_room = rc == 0 && a->file_bytes < SPACE_FILE_LIMIT / 2;
		if (rc == 0)
			return 0;
		/* One that libtdb refuses must not stay in the log, where each recovery would fail at it */
		log_warning("cannot store a commit through the write-ahead log; trying without it "
			    "| file=%s error=%s",
			    tdb_name(tdb), strerror(-rc));
	}
	*log_at = 0;
	rc = wal_close(tdb);
	return rc == 0 ? records_commit(tdb, change) : rc;
}
