/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * worker_commit.c: see worker_commit.h. libtdb's transactions make a commit all or nothing for the clients, also when
 * this process is killed. By themselves they wait for the disk four times. So a commit goes through the log (wal.h),
 * and libtdb does not wait at all; where the log is of no use, or has no room, it is closed.
 */
#include "worker_commit.h"

#include <errno.h>
#include <string.h>
#include "daemon/common/log.h"
#include "daemon/common/space.h"
#include "daemon/common/tdb_rc.h"
#include "daemon/files/wal.h"

/* ---- before the decision ---- */

static uint64_t rsn_of(const uint8_t *value)
{
	uint64_t rsn;

	memcpy(&rsn, value, sizeof(rsn));
	return rsn;
}

static int record_conflicts(TDB_DATA key, TDB_DATA old, void *arg)
{
	const struct slice *value = arg;

	(void)key;
	return old.dsize >= RECORD_HEADER_SIZE && rsn_of(old.dptr) >= rsn_of(value->p) &&
	       (old.dsize != value->len ||
		memcmp(old.dptr + RECORD_HEADER_SIZE, value->p + RECORD_HEADER_SIZE,
		       old.dsize - RECORD_HEADER_SIZE) != 0);
}

/* Is what the file has as new as this, and something else? */
static int record_check(void *tdb, const struct ctdb_rec_data *r)
{
	struct slice value = r->data;

	return tdb_parse_record(tdb, records_data(r->key), record_conflicts, &value) > 0 ? -EEXIST
											 : 0;
}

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
	int rc = space_for_commit(tdb_fd(tdb), records.len, keeps);

	if (rc != 0)
		return rc;
	if (tdb_lockall_read(tdb) != 0) /* one lock, not one for each record */
		return tdb_rc(tdb);
	rc = records_each(records, record_check, tdb);
	(void)tdb_unlockall_read(tdb);
	return rc != 0 ? rc : size_check(tdb, records);
}

/* ---- after it ---- */

static bool log_is_of_use(struct tdb_context *tdb, const struct core_change *change, bool has_log)
{
	if (change->is_whole)
		return false;
	/* A large commit would be written three times, to save three waits */
	if (!has_log && (change->records.len >= WAL_BYTES ||
			 !tdb_exists(tdb, records_data(records_sequence_key()))))
		return false;
	return space_for_log(tdb_fd(tdb), change->records.len + WAL_BYTES, has_log);
}

static int apply_logged(struct tdb_context *tdb, const struct core_change *change)
{
	int rc;

	tdb_add_flags(tdb, TDB_NOSYNC);
	rc = records_commit(tdb, change);
	tdb_remove_flags(tdb, TDB_NOSYNC);
	return rc;
}

int worker_apply(struct tdb_context *tdb, const struct core_change *change, uint64_t *log_at)
{
	int rc;

	if (log_at == NULL)
		return records_commit(tdb, change);
	if (log_is_of_use(tdb, change, *log_at != 0)) {
		rc = wal_append(tdb, change, log_at);
		if (rc == 0)
			return apply_logged(tdb, change);
		log_warning(
		    "a database's log cannot be written, and the commit is stored without it | "
		    "file=%s error=%s",
		    tdb_name(tdb), strerror(-rc));
	}
	*log_at = 0;
	rc = wal_close(tdb);
	return rc == 0 ? records_commit(tdb, change) : rc;
}
