/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * store_file.c: makes or opens the file of a database, and finds out whether one that is there already can be
 * used. A volatile one is NAME.PNN in volatile_dir, recreated by each engine: an old file there would mean that
 * its predecessor's databases were not retired, so it is refused.
 */
#include "store_private.h"

#include <errno.h>
#include <inttypes.h>
#include <fcntl.h>
#include <poll.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>
#include "daemon/common/journal.h"
#include "daemon/common/log.h"
#include "daemon/files/checksum.h"
#include "daemon/files/repair.h"
#include "daemon/files/shape.h"
#include "daemon/files/store_judge.h"
#include "daemon/files/wal.h"

#define STORE_SPACE_DB (16ULL << 20)
#define SETTLE_MS      500

#define TDB_FLAGS_PERSISTENT TDB_DISALLOW_NESTING
#define TDB_FLAGS_VOLATILE                                                                         \
	(TDB_CLEAR_IF_FIRST | TDB_NOSYNC | TDB_DISALLOW_NESTING | TDB_INCOMPATIBLE_HASH)

__attribute__((format(printf, 3, 4))) static void
store_tdb_log(struct tdb_context *tdb, enum tdb_debug_level level, const char *format, ...)
{
	static const int levels[] = {
		[TDB_DEBUG_FATAL] = LOG_ERR,
		[TDB_DEBUG_ERROR] = LOG_WARNING,
		[TDB_DEBUG_WARNING] = LOG_INFO,
		[TDB_DEBUG_TRACE] = LOG_LEVEL_TRACE,
	};
	int error = errno; /* preserved: it may be the caller's only clue */
	char text[512];
	va_list ap;

	va_start(ap, format);
	vsnprintf(text, sizeof(text), format, ap);
	va_end(ap);
	text[strcspn(text, "\n")] = '\0';
	log_at(level <= TDB_DEBUG_TRACE ? levels[level] : LOG_WARNING, "libtdb: %s | file=%s", text,
	       tdb_name(tdb));
	errno = error;
}

bool store_has_space(const char *dir, uint64_t needed)
{
	struct statvfs v;
	uint64_t free_bytes;

	if (statvfs(dir, &v) < 0)
		return true; /* opening reports what is wrong */
	free_bytes = (uint64_t)v.f_bavail * v.f_frsize;
	if (free_bytes >= needed)
		return true;
	log_error("not enough free space for a database; free some space there, or enlarge the "
		  "filesystem | dir=%s free_bytes=%" PRIu64 " needed_bytes=%" PRIu64,
		  dir, free_bytes, needed);
	return false;
}

static bool store_name_is_usable(const char *name)
{
	return name[0] != '\0' && name[0] != '.' && strchr(name, '/') == NULL;
}

int store_db_judge(struct store_db *db, const char **why)
{
	struct store_verdict v = { 0 };
	bool is_refused;
	int rc = 0;

	*why = "libtdb cannot open it";
	if (db->tdb == NULL)
		return -EBADMSG;
	if (tdb_lockall_read(db->tdb) != 0)
		return -EIO;
	is_refused = tdb_check(db->tdb, NULL, NULL) != 0;
	if (is_refused && tdb_error(db->tdb) == TDB_ERR_OOM)
		rc = -ENOMEM;
	if (rc == 0)
		rc = store_judge_file(tdb_fd(db->tdb), &v, NULL);
	tdb_unlockall_read(db->tdb);
	db->is_mend_due = rc == 0 && store_is_mendable(&v);
	db->records_n = v.records_n;
	db->records_bytes = v.records_bytes;
	if (!is_refused)
		return rc == -EBADMSG ? 0 : rc;
	*why = v.why;
	if (rc == 0 && v.odd_bytes > 0) {
		*why = "it has unreferenced space that may have held records";
		rc = -EBADMSG;
	}
	if (rc == 0 && v.endless_n > 0) {
		*why = "a free block has a wrong size tailer";
		rc = -EBADMSG;
	}
	if (rc == 0)
		log_notice(
		    "using a database file although tdb_check fails: an interrupted commit leaked "
		    "some space, but all records are intact | db=%s file=%s bytes=%" PRIu64,
		    db->name, db->path, v.lost_bytes);
	return rc;
}

/* An existing file is never recreated, with one exception. libtdb does not sync the start of a new file, so a power
 * loss before the first commit may leave an empty one, perhaps on all nodes. */
static bool store_file_is_there(const char *path)
{
	struct stat st;
	struct history_note note;

	if (lstat(path, &st) != 0)
		return errno != ENOENT;
	if (!S_ISREG(st.st_mode) || st.st_size > 0 || history_file_read(path, &note) != 0 ||
	    note.n > 0 || unlink(path) != 0)
		return true;
	log_notice("recreating an empty database file that never had a commit | file=%s", path);
	return false;
}

int store_db_open_file(struct store *s, struct store_db *db, int open_flags)
{
	const struct tdb_logging_context log = { .log_fn = store_tdb_log };
	uint32_t chains = (db->flags & (DB_PERSISTENT | DB_REPLICATED)) != 0
			      ? shape_chains(db->path, 0)
			      : s->hash_size;

	errno = 0;
	db->tdb = tdb_open_ex(db->path, (int)chains, db->tdb_flags, open_flags, 0600, &log, NULL);
	if (db->tdb == NULL)
		return errno != 0 ? -errno : -EIO;
	return 0;
}

int store_db_reopen(struct store *s, struct store_db *db)
{
	if (db->tdb != NULL)
		tdb_close(db->tdb);
	db->is_mend_due = false;
	return store_db_open_file(s, db, O_RDWR | O_CLOEXEC);
}

/* Opens an existing file. -EBADMSG: it is damaged, and *why says how */
static int file_take(struct store *s, struct store_db *db, const char **why)
{
	int rc =
	    repair_is_area_torn(db->path) ? -EIO : store_db_open_file(s, db, O_RDWR | O_CLOEXEC);

	if (rc != 0 && rc != -EIO && rc != -EINVAL)
		return rc;
	rc = store_db_judge(db, why);
	if (rc == 0)
		rc = store_history_db_opened(s, db, why);
	if (rc == 0)
		rc = store_shape(s, db);
	if (rc != 0 && db->tdb != NULL) {
		tdb_close(db->tdb);
		db->tdb = NULL;
	}
	return rc;
}

static int file_create(struct store *s, struct store_db *db, const char *dir)
{
	db->checksum.is_known = db_flags_replicated(db->flags);
	return store_has_space(dir, STORE_SPACE_DB)
		   ? store_db_open_file(s, db, O_RDWR | O_CLOEXEC | O_CREAT | O_EXCL)
		   : -ENOSPC;
}

int store_db_create(struct store *s, struct store_db *db)
{
	const struct options *o = s->engine->options;
	bool is_persistent = (db->flags & DB_PERSISTENT) != 0;
	const char *dir = o->text[is_persistent ? OPTION_persistent_dir : OPTION_volatile_dir];
	const char *why =
	    "it was not closed cleanly, and its write-ahead log or its checkpoint is damaged";
	int n, rc;

	if (!store_name_is_usable(db->name))
		return -EINVAL;
	n = snprintf(db->path, sizeof(db->path), "%s/%s.%u", dir, db->name, s->engine->pnn);
	if (n < 0 || (size_t)n >= sizeof(db->path))
		return -ENAMETOOLONG;
	store_transfer_forget(db);
	db->tdb_flags = is_persistent ? TDB_FLAGS_PERSISTENT : TDB_FLAGS_VOLATILE;
	if (!db_flags_replicated(db->flags) && s->has_mutexes)
		db->tdb_flags |= TDB_MUTEX_LOCKING;
	if (!is_persistent)
		return file_create(s, db, dir);
	rc = wal_recover(db->path);
	if (rc == 0)
		rc = store_file_is_there(db->path) ? file_take(s, db, &why)
						   : file_create(s, db, dir);
	if (rc != -EBADMSG)
		return rc;
	log_error("database file is damaged, and not used: it is replaced if another node has a "
		  "good replica; see cotdb status | db=%s file=%s why=\"%s\"",
		  db->name, db->path, why);
	journal_add(&(struct event){ .kind = EVENT_DATABASE_DAMAGED,
				     .node = s->engine->node_name,
				     .subject = db->name },
		    "%s is damaged on %s: %s", db->name, s->engine->node_name, why);
	db->is_damaged = true;
	snprintf(db->why, sizeof(db->why), "%s", why);
	return 0;
}

/* A worker that was killed a moment ago may still hold its lock; a client that hangs may do so for good */
static bool file_lock(struct tdb_context *tdb)
{
	for (int ms = 0; tdb_lockall_read_nonblock(tdb) != 0; ms += 10) {
		if (ms >= SETTLE_MS)
			return false;
		(void)poll(NULL, 0, 10);
	}
	return true;
}

/* Closes the log. Once the file is locked, a killed worker can no longer write, and libtdb has rolled back its
 * changes. */
void store_db_settle(struct store_db *db)
{
	int rc = -EBUSY;

	if (db->tdb == NULL || (db->flags & DB_PERSISTENT) == 0)
		return;
	if (file_lock(db->tdb)) {
		rc = wal_close(db->tdb);
		(void)tdb_unlockall_read(db->tdb);
	}
	if (rc != 0)
		log_warning("cannot close a write-ahead log; the next start recovers it | db=%s "
			    "file=%s error=%s",
			    db->name, db->path, strerror(-rc));
}

/* Only a file that was last written by ctdbd or an early release has no checksum of its own */
void store_db_condemn(struct store_db *db)
{
	uint64_t stored;
	bool is_stored;

	if (tdb_lockall_nonblock(db->tdb) != 0) /* a client would hold up the transaction */
		return;
	is_stored = checksum_is_stored(db->tdb, &stored);
	(void)tdb_unlockall(db->tdb);
	if (!is_stored && tdb_transaction_start_nonblock(db->tdb) == 0)
		(void)records_end(db->tdb, checksum_store(db->tdb, db->checksum.sum));
}

bool store_has_room(struct engine *e, uint32_t db_id, uint32_t db_flags)
{
	bool is_persistent = (db_flags & DB_PERSISTENT) != 0;

	return store_db_by_id(e->store, db_id) != NULL ||
	       store_has_space(
		   e->options->text[is_persistent ? OPTION_persistent_dir : OPTION_volatile_dir],
		   STORE_SPACE_DB);
}

const char *store_find_removed(struct engine *e)
{
	for (size_t i = 0; i < e->store->db_n; i++) {
		const struct store_db *db = e->store->db[i];
		struct stat held, named;

		if ((db->flags & DB_PERSISTENT) != 0 || db->tdb == NULL ||
		    fstat(tdb_fd(db->tdb), &held) != 0)
			continue;
		if (stat(db->path, &named) != 0
			? errno == ENOENT || errno == ENOTDIR
			: named.st_dev != held.st_dev || named.st_ino != held.st_ino)
			return db->path;
	}
	return NULL;
}
