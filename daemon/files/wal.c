/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * wal.c: see wal.h.
 *
 * libtdb writes into pages that the kernel may take to the disk at any time and in any order, so nothing can be
 * recovered from PATH, and libtdb itself must not look at it: it would trust a torn recovery area. That is why there
 * is a second TDB. Recovery is the same as any checkpoint, and then the checkpoint takes the place of PATH.
 *
 * The checkpoint is on disk before the log is, and is the first to go in a recovery. So a log without a checkpoint
 * is what a finished recovery has left, and a checkpoint without a log is of no use. Either way PATH is whole, unless
 * somebody has removed one of the two. So each commit looks for both, and goes without the log if one is missing.
 *
 * Somebody who knows nothing of the log may have changed PATH before the recovery: an older release, or an admin with
 * a backup. Whatever is replaced or passed over is therefore saved, unless the other side has all of it.
 */
#include "wal.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "save.h"
#include "checksum.h"
#include "daemon/common/log.h"
#include "history_file.h"
#include "repair.h"
#include "store_judge.h"
#include "sync.h"
#include "wal_file.h"

/* Where the database's name is a link, all three files lie beside its target */
struct wal_paths {
	char file[SAVE_PATH_SIZE], log[SAVE_PATH_SIZE], checkpoint[SAVE_PATH_SIZE];
};

/* may_be_link: false saves the system calls that resolve the path */
static void paths_make(struct wal_paths *p, const char *path, bool may_be_link)
{
	if (may_be_link)
		path_with_suffix(path, "", p->file);
	else
		(void)snprintf(p->file, sizeof(p->file), "%.4096s", path);
	(void)snprintf(p->log, sizeof(p->log), "%.4096s" WAL_SUFFIX, p->file);
	(void)snprintf(p->checkpoint, sizeof(p->checkpoint), "%.4096s" WAL_CHECKPOINT_SUFFIX,
		       p->file);
}

static bool is_missing(const char *path)
{
	return access(path, F_OK) != 0 && errno == ENOENT;
}

static int files_remove(const struct wal_paths *p)
{
	if (is_missing(p->log) && is_missing(p->checkpoint))
		return 0;
	if ((unlink(p->log) != 0 && errno != ENOENT) ||
	    (unlink(p->checkpoint) != 0 && errno != ENOENT))
		return -errno;
	return state_folder_sync(p->log);
}

/* Replays the log into the TDB at path, and sets *last to its version. may_be_torn: its last transaction may have
 * been cut short */
static int checkpoint_advance(const struct wal_file *f, const char *path, bool may_be_torn,
			      struct core_content *last)
{
	size_t from = may_be_torn ? wal_file_checkpoint_bytes(f) : 0;
	struct tdb_context *tdb;
	uint64_t sum;
	int rc;

	if (may_be_torn)
		repair_length(path, from);
	tdb = repair_open(path);
	if (tdb == NULL) /* libtdb's EIO means "not a TDB" */
		return errno == 0 || errno == EIO || errno == EINVAL ? -EBADMSG : -errno;
	rc = may_be_torn ? mend_file(tdb, from) : 0;
	/* libtdb knows more than store_judge.c: a file that has grown to its very end is not aligned */
	if (rc == -EBADMSG && tdb_check(tdb, NULL, NULL) == 0)
		rc = 0;
	if (rc == 0)
		rc = wal_file_replay(f, tdb);
	if (rc == 0 && may_be_torn) /* before it replaces a file that may be better */
		rc = checksum_verify(tdb, &sum);
	if (rc == 0 &&
	    may_be_torn) /* an earlier attempt may have stored all commits, and failed to sync them */
		rc = sync_file(tdb_fd(tdb));
	if (rc == 0)
		rc = records_name_read(tdb, last);
	(void)tdb_close(tdb);
	return rc;
}

/* ---- while the database is in use ---- */

int wal_close(struct tdb_context *tdb)
{
	struct wal_paths p;
	/* Linux writes pages that were changed through a mapping, too (fsync(2), msync(2)) */
	int rc = sync_file(tdb_fd(tdb));

	paths_make(&p, tdb_name(tdb), true);
	/* Backups go by a file's time. The log's has shown each commit, but a write to a mapping need not change it. */
	if (!is_missing(p.log))
		(void)futimens(tdb_fd(tdb), NULL);
	return rc == 0 ? files_remove(&p) : rc;
}

int wal_begin(struct tdb_context *tdb, uint64_t *at)
{
	struct core_content now;
	struct wal_paths p;
	int rc;

	paths_make(&p, tdb_name(tdb), true);
	rc = is_missing(p.log) ? files_remove(&p) : -EEXIST;
	if (rc == 0)
		rc = records_name_read(tdb, &now);
	if (rc == 0)
		rc = file_copy_to(tdb_fd(tdb), p.checkpoint, NULL);
	if (rc == 0)
		rc = wal_file_create(p.log, &now);
	*at = rc == 0 ? WAL_BLOCK : 0;
	return rc;
}

static int wal_checkpoint(const struct wal_file *f, const struct wal_paths *p,
			  const struct core_content *now, uint64_t end)
{
	struct core_content last;
	int rc = checkpoint_advance(f, p->checkpoint, false, &last);

	if (rc == 0 && !content_is_same(&last, now))
		rc = -EBADMSG;
	if (rc == 0 && end > 2 * (uint64_t)WAL_BYTES && ftruncate(f->fd, WAL_BYTES) != 0)
		rc = -errno;
	return rc;
}

/* Only the process that works on the log writes the file, so it can read without a lock. libtdb refuses the mark if it
 * has to roll a transaction back first (tdb_allrecord_lock()). */
static int version_read(struct tdb_context *tdb, struct core_content *version)
{
	if (tdb_lockall_mark(tdb) != 0)
		return records_name_read(tdb, version);
	*version = records_name(tdb);
	(void)tdb_lockall_unmark(tdb);
	return 0;
}

int wal_append(struct tdb_context *tdb, bool is_link, const struct core_change *change,
	       uint64_t *at)
{
	struct core_content now;
	uint64_t end = *at;
	struct wal_paths p;
	struct wal_file f;
	struct stat st = { 0 };
	int rc;

	paths_make(&p, tdb_name(tdb), is_link);
	*at = 0;
	rc = version_read(tdb, &now);
	if (rc == 0)
		rc = wal_file_open(&f, p.log, O_RDWR);
	if (rc != 0)
		return rc;
	if (end > WAL_BLOCK && end + change->records.len >= WAL_BYTES) {
		rc = wal_checkpoint(&f, &p, &now, end);
		end = WAL_BLOCK;
	}
	if (rc == 0 && stat(p.checkpoint, &st) != 0)
		rc = -errno;
	if (rc == 0)
		rc = wal_file_write(&f, &end, &now, change,
				    end == WAL_BLOCK ? (uint32_t)st.st_size : 0);
	(void)close(f.fd);
	if (rc == 0)
		*at = end;
	return rc;
}

/* ---- after it was not closed ---- */

enum { SECTOR = 512 };

enum file_is {
	FILE_TORN,    /* what the log's commits have left, whole or not; or no TDB at all */
	FILE_OTHER,   /* not a result of the log's commits */
	FILE_LATER,   /* it is good, and was committed to after the last of them */
	FILE_REMOVED, /* somebody has removed the database */
};

/* The generation of the first version may be anything, if cotdb had not committed to it */
static bool name_is_later(const struct core_content *name, const struct core_content *first,
			  const struct core_content *last)
{
	return name->seq > last->seq ||
	       (name->generation > last->generation && name->generation != first->generation);
}

static bool name_is_between(const struct core_content *name, const struct core_content *first,
			    const struct core_content *last)
{
	if (name_is_later(name, first, last) || name->seq < first->seq)
		return false;
	if (first->generation == last->generation)
		return name->generation == last->generation &&
		       (name->tag == last->tag || name->tag == first->tag);
	return name->generation >= first->generation || first->generation > last->generation;
}

/* The history of that version of the database at path; NULL: no daemon has noted it */
static const struct core_history *name_past(const char *path, const struct core_content *name)
{
	static struct history_note note;

	(void)history_file_read(path, &note);
	return history_find(&note, name->generation, name->tag);
}

/* A version that spans two sectors may mix the bytes of two versions, and be higher than both */
static bool name_may_be_torn(const char *path, size_t at, const struct core_content *name,
			     const struct core_content *last)
{
	return at / SECTOR != (at + SEQUENCE_BYTES - 1) / SECTOR &&
	       (name->generation <= last->generation || name_past(path, name) == NULL);
}

static int file_classify(const char *path, const struct wal_paths *p,
			 const struct core_content *first, const struct core_content *last,
			 struct core_content *name, enum file_is *is)
{
	uint8_t value[SEQUENCE_BYTES] = { 0 };
	int fd = open(p->file, O_RDONLY | O_CLOEXEC), rc;
	struct store_verdict v;
	bool is_good = false;
	size_t at;

	*is = FILE_REMOVED;
	if (fd < 0)
		return errno == ENOENT ? 0 : -errno;
	rc = store_judge_find(fd, records_sequence_key(), value, sizeof(value), &at);
	*name = records_name_of(slice_of(value, sizeof(value)));
	if (rc == 0 && (at == 0 || !name_is_between(name, first, last))) {
		rc = store_judge_file(fd, &v, NULL);
		is_good = rc == 0 && v.odd_bytes == 0 && v.records_n > 0;
	}
	(void)close(fd);
	if (name_is_later(name, first, last))
		*is = is_good && !name_may_be_torn(path, at, name, last) ? FILE_LATER : FILE_OTHER;
	else
		*is = is_good ? FILE_OTHER : FILE_TORN;
	return rc == -EBADMSG ? 0 : rc;
}

/* The checkpoint has all commits now */
static int checkpoint_install(const char *path, const struct wal_paths *p,
			      const struct core_content *first, const struct core_content *last)
{
	char saved_path[SAVE_PATH_SIZE] = "";
	struct core_content name = { 0 };
	enum file_is is;
	int rc = file_classify(path, p, first, last, &name, &is);
	const struct core_history *past = name_past(path, &name);

	if (rc != 0 || (is == FILE_LATER && past != NULL && content_covers(&name, past, last)))
		return rc;
	if (is == FILE_LATER || is == FILE_REMOVED) {
		rc = save_by_rename(p->checkpoint, p->file, SAVE_REPLACED, saved_path);
		if (rc == 0)
			log_warning("saved the contents of a write-ahead log: its database file "
				    "was changed or removed; see cotdb db list | file=%s saved=%s",
				    p->file, saved_path);
		return rc;
	}
	rc = file_take_place(p->checkpoint, p->file, is == FILE_OTHER ? SAVE_REPLACED : NULL,
			     saved_path);
	if (rc == 0 && is == FILE_OTHER)
		log_warning("replaced a database file that does not match its write-ahead log, and "
			    "saved it; see cotdb db list | file=%s saved=%s",
			    p->file, saved_path);
	if (rc == 0)
		log_notice(
		    "recovered a database from its write-ahead log | file=%s version=%u.%llu",
		    p->file, last->generation, (unsigned long long)last->seq);
	return rc;
}

/* -EBADMSG: the log shows that a file of this version has lost commits */
static int log_compare(const struct wal_paths *p, const struct core_content *version)
{
	struct core_content stored;
	struct wal_file f;
	int rc = wal_file_open(&f, p->log, O_RDONLY);

	if (rc != 0)
		return rc == -ENOENT || rc == -EBADMSG ? 0 : rc;
	rc = wal_file_stored(&f, &stored);
	(void)close(f.fd);
	if (version->seq < stored.seq && name_is_between(version, &f.first, &stored))
		rc = -EBADMSG;
	return rc;
}

/* Keeps the database file, when only one of the log and its checkpoint exists */
static int file_keep(const struct wal_paths *p)
{
	uint8_t value[SEQUENCE_BYTES] = { 0 };
	int fd = open(p->file, O_RDWR | O_CLOEXEC), rc;
	struct core_content version;
	size_t at = 0;

	if (fd < 0)
		return errno == ENOENT ? 0 : -errno;
	rc = sync_file(fd);
	if (rc == 0)
		rc = store_judge_find(fd, records_sequence_key(), value, sizeof(value), &at);
	(void)close(fd);
	version = records_name_of(slice_of(value, sizeof(value)));
	return at != 0 ? log_compare(p, &version) : rc;
}

/* Whether the file proves by its checksum that it has every commit of the log, as it does unless the power was lost */
static bool file_is_whole(const struct wal_paths *p, const struct core_content *stored)
{
	int fd = open(p->file, O_RDONLY | O_CLOEXEC);
	struct store_verdict v;
	struct tdb_context *tdb;
	uint64_t sum;
	bool is_whole;

	if (fd < 0)
		return false;
	is_whole = store_judge_file(fd, &v, NULL) == 0 && !v.is_rollback_due;
	(void)close(fd);
	tdb = is_whole ? tdb_open(p->file, 0, TDB_DEFAULT, O_RDWR | O_CLOEXEC, 0) : NULL;
	if (tdb == NULL)
		return false;
	is_whole = records_name(tdb).seq > stored->seq && checksum_is_stored(tdb, &sum) &&
		   checksum_verify(tdb, &sum) == 0 && sync_file(tdb_fd(tdb)) == 0;
	(void)tdb_close(tdb);
	return is_whole;
}

/* The checkpoint of that name gets all commits up to *stored at least. A replay ends at a damaged entry as at a torn
 * one, and only the entries behind it tell the two apart. So the whole log has to be readable. */
static int checkpoint_recover(const struct wal_file *f, const char *path, struct core_content *last,
			      struct core_content *stored)
{
	int rc = wal_file_stored(f, stored);

	if (rc == 0)
		rc = checkpoint_advance(f, path, true, last);
	/* An entry is damaged, or the checkpoint is an old one */
	return rc == 0 && last->seq < stored->seq ? -EBADMSG : rc;
}

static int log_recover(const char *path)
{
	struct core_content last, stored;
	struct wal_paths p;
	struct wal_file f;
	int rc;

	paths_make(&p, path, true);
	if (is_missing(p.log) || is_missing(p.checkpoint)) {
		repair_length(p.file, 0);
		rc = is_missing(p.log) && is_missing(p.checkpoint) ? 0 : file_keep(&p);
		return rc == 0 ? files_remove(&p) : rc;
	}
	rc = wal_file_open(&f, p.log, O_RDONLY);
	if (rc != 0)
		return rc;
	rc = checkpoint_recover(&f, p.checkpoint, &last, &stored);
	(void)close(f.fd);
	if (rc == -EBADMSG && file_is_whole(&p, &stored)) {
		log_warning(
		    "saved a damaged write-ahead log; its database is intact; check the disk "
		    "| file=%s",
		    p.file);
		return wal_discard(path);
	}
	if (rc == 0)
		rc = checkpoint_install(path, &p, &f.first, &last);
	return rc == 0 ? files_remove(&p) : rc;
}

int wal_recover(const char *path)
{
	int rc = log_recover(path);

	/* An admin has removed the damaged database, so that it comes from another node */
	return rc == -EBADMSG && is_missing(path) ? wal_discard(path) : rc;
}

/* The file's node may be running, if all nodes share one directory. If libtdb cannot open the checkpoint, its copy
 * may still be repaired. */
static int checkpoint_copy(const struct wal_paths *p, const char *to)
{
	struct tdb_context *tdb = repair_open(p->checkpoint);
	int fd = tdb != NULL ? tdb_fd(tdb) : open(p->checkpoint, O_RDONLY | O_CLOEXEC), rc;

	if (fd < 0)
		return -errno;
	(void)unlink(to);
	rc = tdb == NULL || tdb_lockall_read(tdb) == 0 ? file_copy_to(fd, to, NULL) : -EIO;
	(void)(tdb != NULL ? tdb_close(tdb) : close(fd));
	return rc;
}

int wal_export(const char *path, const char *to)
{
	struct core_content last, stored, name;
	struct wal_paths p;
	struct wal_file f;
	enum file_is is;
	int rc;

	paths_make(&p, path, true);
	rc = is_missing(p.checkpoint) ? -ENOENT : wal_file_open(&f, p.log, O_RDONLY);
	if (rc != 0)
		return rc;
	rc = checkpoint_copy(&p, to);
	if (rc == 0) {
		rc = checkpoint_recover(&f, to, &last, &stored);
		if (rc == -EBADMSG && file_is_whole(&p, &stored))
			rc = -ENOENT;
	}
	(void)close(f.fd);
	if (rc == 0)
		rc = file_classify(path, &p, &f.first, &last, &name, &is);
	if (rc == 0 && is == FILE_LATER)
		rc = -ENOENT;
	if (rc != 0)
		(void)unlink(to);
	return rc;
}

int wal_discard(const char *path)
{
	char saved_path[SAVE_PATH_SIZE];
	struct wal_paths p;
	int rc = 0;

	paths_make(&p, path, true);
	if (!is_missing(p.log))
		rc = save_by_rename(p.log, p.log, SAVE_DAMAGED, saved_path);
	if (rc == 0 && !is_missing(p.checkpoint))
		rc = save_by_rename(p.checkpoint, p.checkpoint, SAVE_DAMAGED, saved_path);
	return rc;
}
