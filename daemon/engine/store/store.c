/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * store.c: the databases as TDB files that clients map too. The handle stays open for good: it holds
 * libtdb's lock that keeps the first client from clearing the file (CLEAR_IF_FIRST). Each file is
 * opened once in this process; the workers have their own handles.
 *
 * While the engine serves, only workers sync, copy or rename a database's file. The engine itself waits for the disk
 *   - at its start, before it joins: store_find_persistent() recovers, checks, reshapes and syncs the replicas;
 *   - at a clean stop, when its clients are gone: store_close() closes their logs;
 *   - when it stops because a replica has gone bad: store_db_condemn() may store a checksum;
 *   - at the first attach of a persistent database whose file the start has not seen, because it was put there later
 *     or its name does not end in .tdb: it is checked, and recovered if it has a log; the latter is also reshaped.
 * It also creates, opens, closes and removes files, and reads and writes their mappings, without a sync.
 */
#include "store_private.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "daemon/common/directory.h"
#include "daemon/common/log.h"
#include "daemon/files/sync.h"
#include "daemon/files/wal.h"

enum { STORE_HASH_SIZE = 100001 };
#define STORE_SPACE_START (64ULL << 20)

/* ---- databases ---- */

struct store_db *store_db_by_id(struct store *s, uint32_t db_id)
{
	if (s->last != NULL && s->last->id == db_id)
		return s->last;
	for (size_t i = 0; i < s->db_n; i++) {
		if (s->db[i]->id == db_id) {
			s->last = s->db[i];
			return s->last;
		}
	}
	return NULL;
}

int store_db_open(struct engine *e, uint32_t db_id, const char *name, uint32_t db_flags)
{
	struct store *s = e->store;
	struct store_db *db;
	int rc;

	if (store_db_by_id(s, db_id) != NULL)
		return -EEXIST;
	if (s->db_n == CORE_MAX_DBS)
		return -ENOSPC;
	db = calloc(1, sizeof(*db));
	if (db == NULL)
		return -ENOMEM;
	db->id = db_id;
	db->flags = db_flags;
	rc = snprintf(db->name, sizeof(db->name), "%s", name) < (int)sizeof(db->name)
		 ? store_db_create(s, db)
		 : -ENAMETOOLONG;
	if (rc != 0) {
		log_error(
		    "cannot open a database; this node cannot serve it | db=%s file=%s error=%s",
		    name, db->path, strerror(-rc));
		free(db);
		return rc;
	}
	s->db[s->db_n++] = db;
	log_info("database opened | db=%s id=0x%08x flags=0x%x tdb_flags=0x%x", name, db_id,
		 db_flags, (unsigned int)db->tdb_flags);
	store_freeze_db_opened(s, db);
	store_replica_db_opened(s, db);
	return 0;
}

static void store_db_free(struct store_db *db)
{
	store_transfer_forget(db);
	store_freelist_unmap(&db->freelist);
	if (db->tdb != NULL)
		tdb_close(db->tdb);
	free(db);
}

/* A detached volatile database leaves no file behind: its name can be attached again */
void store_db_close(struct engine *e, uint32_t db_id)
{
	struct store *s = e->store;
	struct store_db *db = store_db_by_id(s, db_id);

	if (db == NULL)
		return;
	store_wait_db_closed(s, db);
	store_sweep_db_closed(s, db);
	store_read_db_closed(s, db);
	store_freeze_db_closed(s, db);
	store_replica_db_closed(s, db);
	for (size_t i = 0; i < s->db_n; i++) {
		if (s->db[i] == db) {
			memmove(&s->db[i], &s->db[i + 1], (s->db_n - i - 1) * sizeof(s->db[0]));
			s->db_n--;
			break;
		}
	}
	s->last = NULL;
	if ((db->flags & DB_PERSISTENT) == 0)
		unlink(db->path);
	store_db_settle(db);
	store_db_free(db);
}

/* ---- for the clients' controls ---- */

int store_db_path(struct engine *e, uint32_t db_id, const char **path)
{
	struct store_db *db = store_db_by_id(e->store, db_id);

	if (db == NULL)
		return -ENOENT;
	*path = db->path;
	return 0;
}

void store_db_attached(struct engine *e, uint32_t db_id)
{
	struct store_db *db = store_db_by_id(e->store, db_id);

	if (db != NULL)
		db->is_attached = true;
}

uint64_t store_db_bytes(const struct engine *e, uint32_t db_id)
{
	const struct store_db *db = store_db_by_id(e->store, db_id);
	struct stat st;

	return db != NULL && db->tdb != NULL && fstat(tdb_fd(db->tdb), &st) == 0
		   ? (uint64_t)st.st_size
		   : 0;
}

int store_db_open_flags(struct engine *e, uint32_t db_id, int *tdb_flags)
{
	struct store_db *db = store_db_by_id(e->store, db_id);

	if (db == NULL)
		return -ENOENT;
	*tdb_flags = db->tdb_flags;
	return 0;
}

/* A process that opens a file with CLEAR_IF_FIRST keeps a read lock on this byte of it, and gets the
 * file wiped by libtdb when no other process has one */
#define TDB_ACTIVE_LOCK 4

int store_db_user(struct engine *e, uint32_t db_id)
{
	struct flock lock = { .l_type = F_WRLCK, .l_start = TDB_ACTIVE_LOCK, .l_len = 1 };
	struct store_db *db = store_db_by_id(e->store, db_id);

	if (db == NULL || db->tdb == NULL || fcntl(tdb_fd(db->tdb), F_GETLK, &lock) != 0 ||
	    lock.l_type == F_UNLCK)
		return 0;
	return lock.l_pid > 0 ? lock.l_pid : -1; /* of another pid namespace */
}

int store_db_enable_seqnum(struct engine *e, uint32_t db_id)
{
	struct store_db *db = store_db_by_id(e->store, db_id);

	if (db == NULL)
		return -ENOENT;
	store_seqnum_enable(db);
	return 0;
}

/* A log or checkpoint whose database an admin has removed. The attach would deal with it, but on the loop; it still
 * does if this fails. */
static void orphan_recover(const struct engine *e, const char *dir, const char *file)
{
	const char *ending = strrchr(file, '.');
	char path[4096], pattern[32];
	struct stat st;

	if (ending == NULL ||
	    (strcmp(ending, WAL_SUFFIX) != 0 && strcmp(ending, WAL_CHECKPOINT_SUFFIX) != 0))
		return;
	snprintf(pattern, sizeof(pattern), "*.tdb.%u", e->pnn);
	if ((size_t)snprintf(path, sizeof(path), "%s/%.*s", dir, (int)(ending - file), file) <
		sizeof(path) &&
	    fnmatch(pattern, path, 0) == 0 && lstat(path, &st) != 0 && errno == ENOENT)
		(void)wal_recover(path);
}

/* This node is about to report their versions. The last engine may have ended before a sync, or because one failed. */
static int replicas_sync(const struct store *s)
{
	for (size_t i = 0; i < s->db_n; i++) {
		const struct store_db *db = s->db[i];
		int rc;

		if ((db->flags & DB_PERSISTENT) == 0 || db->tdb == NULL)
			continue;
		rc = sync_file(tdb_fd(db->tdb));
		if (rc == 0)
			rc = state_folder_sync(db->path);
		if (rc != 0) {
			log_error(
			    "cannot sync a persistent database; this node cannot start; check "
			    "the disk | file=%s error=%s",
			    db->path, strerror(-rc));
			return rc;
		}
	}
	return 0;
}

int store_find_persistent(struct engine *e)
{
	const char *path = e->options->text[OPTION_persistent_dir];
	char suffix[32], name[CORE_NAME_SIZE];
	int rc = store_adopt(e);
	DIR *dir = NULL;
	struct dirent *d;

	if (rc == 0) {
		dir = opendir(path);
		rc = dir != NULL ? 0 : -errno;
	}
	snprintf(suffix, sizeof(suffix), ".tdb.%u", e->pnn);
	while (rc == 0 && (errno = 0, d = readdir(dir)) != NULL) {
		size_t len = strlen(d->d_name), tail = strlen(suffix);

		orphan_recover(e, path, d->d_name);
		if (len <= tail || strcmp(d->d_name + len - tail, suffix) != 0 ||
		    len - tail + 4 >= sizeof(name))
			continue;
		snprintf(name, sizeof(name), "%.*s", (int)(len - tail + 4), d->d_name);
		rc = core_db_found(e->core, name, DB_PERSISTENT);
		if (rc != 0)
			log_error("cannot use a persistent database; %s | db=%s error=%s",
				  rc == -EEXIST || rc == -EINVAL ? "ignoring its file"
								 : "this node cannot start",
				  name, strerror(-rc));
		if (rc == -EEXIST || rc == -EINVAL) /* no cluster can have one of that name */
			rc = 0;
	}
	if (rc == 0 && errno != 0)
		rc = -errno;
	if (dir != NULL)
		closedir(dir);
	e->store->has_started = true;
	return rc == 0 ? replicas_sync(e->store) : rc;
}

void store_tune(struct engine *e, uint32_t hash_size)
{
	e->store->hash_size = hash_size;
}

const char *store_db_damage(const struct engine *e, uint32_t db_id)
{
	const struct store_db *db = store_db_by_id(e->store, db_id);

	return db != NULL && db->is_damaged ? db->why : NULL;
}

void store_stats(const struct engine *e, struct store_stats *stats)
{
	*stats = e->store->stats;
}

/* ---- open, close ---- */

int store_open(struct engine *e)
{
	const char *volatile_dir = e->options->text[OPTION_volatile_dir];
	const char *persistent_dir = e->options->text[OPTION_persistent_dir];
	struct store *s = calloc(1, sizeof(*s));
	int rc;

	if (s == NULL)
		return -ENOMEM;
	s->engine = e;
	s->hash_size = STORE_HASH_SIZE;
	TAILQ_INIT(&s->queue);
	TAILQ_INIT(&s->sweeps);
	TAILQ_INIT(&s->reads);
	TAILQ_INIT(&s->jobs);
	e->store = s;
	rc = folder_make(volatile_dir, 0700);
	if (rc == 0)
		rc = folder_make(persistent_dir, 0700);
	if (rc != 0) {
		log_error("cannot use the database directories; this node cannot start; check "
			  "volatile_dir and persistent_dir | dirs=%s,%s error=%s",
			  volatile_dir, persistent_dir, strerror(-rc));
		return rc;
	}
	if (!store_has_space(volatile_dir, STORE_SPACE_START))
		return -ENOSPC;
	/* libtdb tries this with a child of its own, once; afterwards the kernel may reap for us */
	s->has_mutexes = tdb_runtime_check_for_robust_mutexes();
	signal(SIGCHLD, SIG_IGN);
	if (!s->has_mutexes)
		log_warning(
		    "robust mutexes are not available: using fcntl locks, which are slower");
	return store_wait_open(s);
}

static void workers_watch(struct store_worker *w, size_t n, uint64_t limit_ms)
{
	for (size_t i = 0; i < n; i++)
		if (w[i].store != NULL)
			channel_watch(&w[i].channel, limit_ms);
}

void store_watch(struct engine *e, uint64_t limit_ms)
{
	struct store *s = e->store;

	workers_watch(s->locker, s->locker_n, limit_ms);
	workers_watch(s->sweeper, STORE_SWEEPERS, limit_ms);
	workers_watch(s->reader, STORE_READERS, limit_ms);
	workers_watch(s->committer, STORE_COMMITTERS, limit_ms);
	/* one that keeps a database frozen does that stopped, too */
	for (size_t i = 0; i < s->db_n; i++)
		if (s->db[i]->freezer != NULL && !s->db[i]->is_frozen)
			workers_watch(s->db[i]->freezer, 1, limit_ms);
}

void store_each_process(struct engine *e, void (*f)(void *arg, pid_t pid, bool is_restarted),
			void *arg)
{
	const struct store *s = e->store;
	const struct {
		const struct store_worker *first;
		size_t n;
	} pools[] = { { s->locker, s->locker_n },
		      { s->sweeper, STORE_SWEEPERS },
		      { s->reader, STORE_READERS },
		      { s->committer, STORE_COMMITTERS } };

	for (size_t i = 0; i < sizeof(pools) / sizeof(pools[0]); i++) {
		for (size_t k = 0; k < pools[i].n; k++) {
			const struct store_worker *w = &pools[i].first[k];

			if (w->store != NULL && channel_is_open(&w->channel))
				f(arg, w->channel.pid, w->is_restarted);
		}
	}
}

void store_close(struct engine *e)
{
	struct store *s = e->store;

	store_wait_close(s);
	store_sweep_close(s);
	store_read_close(s);
	store_freeze_close(s);
	store_replica_close(s);
	for (size_t i = 0; i < s->db_n; i++) {
		/* After any other failure the other nodes wait for this engine's end, and the disk may be the cause */
		if (e->stop_reason == REASON_STOPPING || e->stop_reason == REASON_NO_SPACE)
			store_db_settle(s->db[i]);
		store_db_free(s->db[i]);
	}
	free(s->scratch);
	free(s);
	e->store = NULL;
}
