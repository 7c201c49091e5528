/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * store_replica.c: persistent and replicated databases: commits, and the jobs of store_transfer.c.
 * Workers of their own do what takes long (the disk), one job of a database after the other. A job
 * whose worker dies is given to the next one: a transaction has happened or has not, and doing it
 * again changes nothing. But libtdb may have rolled it back, by which space in the file is lost
 * that cannot be distinguished from lost records any more when the next transaction has begun
 * (store_judge.c): so a worker mends the file before that.
 *
 * A file that libtdb finds damaged is left alone, and the database is reported as damaged, until
 * all of it has come from another node or a backup, and is on disk in a new file: the worker puts
 * that one in its place then, and keeps it. So the node never passes for one that has nothing of the
 * database. What a content has behind it, and copies of what is replaced: store_history.c.
 */
#include "store_private.h"

#include <errno.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "daemon/common/fatal.h"
#include "daemon/files/save.h"
#include "daemon/files/shape.h"
#include "daemon/files/small_commit.h"
#include "daemon/files/wal.h"
#include "daemon/common/journal.h"
#include "daemon/common/log.h"

#define REPLICA_QUEUE 16384 /* packets to a worker: more than the largest commit */
#define REPLICA_CHUNK (IPC_MAX - 64U)
#define RECORD_BYTES  128U /* about, on the way: for the number of hash chains */
#define ROOM_VALID_MS                                                                              \
	100U /* how long a worker's word on free space holds, from when it got its job */
#define REPLICA_DEATHS                                                                             \
	5U /* of workers, one after the other: then the job is given up, for which all nodes wait  \
	    */

/* What follows "cannot" */
static const char *job_text(enum ipc_type type)
{
	switch (type) {
	case IPC_WORK_CHECK:
		return "check a commit";
	case IPC_WORK_APPLY:
		return "store a commit";
	case IPC_WORK_MEND:
		return "repair a database file after an interrupted commit";
	case IPC_WORK_DUMP:
		return "read a database for a transfer";
	default:
		return "store a transfer from another node";
	}
}

static struct store_job *job_alloc(void)
{
	struct store_job *x = calloc(1, sizeof(*x));

	if (x == NULL)
		fatal(REASON_ENGINE_RESTARTING, "out of memory for a commit");
	return x;
}

static void job_unlink(struct store *s, struct store_job *x)
{
	TAILQ_REMOVE(&s->jobs, x, link);
	if (x->worker != NULL)
		x->worker->job = NULL;
}

static void job_free(struct store_job *x)
{
	free(x->data);
	free(x);
}

static bool job_writes(const struct store_job *x)
{
	return x->type == IPC_WORK_APPLY || x->type == IPC_WORK_REPLACE;
}

static void replaced_journal(const struct store *s, const struct store_db *db, const char *how)
{
	struct event event = { .kind = EVENT_DATABASE_REPLACED,
			       .node = s->engine->node_name,
			       .subject = db->name };

	journal_add(&event,
		    "the %s file of %s on %s was saved and replaced; see cotdb db list there", how,
		    db->name, event.node);
}

/* The worker has put a new file in the place of the damaged one, unless it has failed */
static int damaged_replaced(struct store *s, struct store_db *db, int rc)
{
	char path[sizeof(db->path) + sizeof(ASIDE_UNFINISHED)];

	if (rc != 0) {
		(void)snprintf(path, sizeof(path), "%s" ASIDE_UNFINISHED, db->path);
		(void)unlink(path);
		return rc;
	}
	db->is_damaged = false;
	replaced_journal(s, db, "damaged");
	return store_db_reopen(s, db);
}

/* position: as IPC_WORK_DONE has it */
static void job_done(struct store *s, struct store_job *x, int rc, uint64_t position)
{
	struct core *core = s->engine->core;
	struct store_db *db = x->db;

	if (x->is_new && job_writes(x))
		rc = damaged_replaced(s, db, rc);
	else if ((x->flags & IPC_WRITE_MAY_RENAME) != 0 && rc == 0)
		rc = store_db_reopen(s, db);
	if (job_writes(x) || (x->flags & IPC_WRITE_MAY_LOG) != 0)
		db->log_at = position;
	if (job_writes(x))
		db->checksum = x->checksum;
	if (job_writes(x) || rc != 0)
		db->room_until_ms = rc == 0 && x->has_room ? x->sent_ms + ROOM_VALID_MS : 0;
	if (rc != 0 && x->type != IPC_WORK_CHECK)
		log_error("cannot %s | db=%s error=%s", job_text(x->type), db->name, strerror(-rc));
	if (rc == 0 && x->has_kept)
		replaced_journal(s, db, "outdated or diverged");
	if (rc == 0 && x->type == IPC_WORK_APPLY && x->change.is_whole)
		journal_add(&(struct event){ .kind = EVENT_DATABASE_RESTORED, .subject = db->name },
			    "%s was restored or wiped as a whole", db->name);
	if (x->type == IPC_WORK_CHECK && (rc == -EIO || rc == -EROFS) &&
	    (db->flags & DB_PERSISTENT) != 0) {
		s->engine->disk_error = -rc;
		s->engine->disk_error_ms = monotonic_ms();
	}
	job_unlink(s, x);
	if (x->type == IPC_WORK_CHECK) {
		core_commit_checked(core, db->id, x->ticket, rc);
	} else if (x->type == IPC_WORK_APPLY) {
		core_commit_applied(core, db->id, x->ticket, rc);
	} else if (x->type == IPC_WORK_REPLACE) {
		core_transfer_written(core, db->id, x->ticket, rc);
	} else if (x->type == IPC_WORK_DUMP) {
		store_transfer_read(s, x, rc, (uint32_t)position);
	} else if (x->type == IPC_WORK_SPOOL || x->type == IPC_WORK_BUILD) {
		store_transfer_spooled(s, x, rc);
	} else if (rc == 0) {
		db->is_mend_due = false;
		log_info("repaired a database file after an interrupted commit | db=%s", db->name);
	} else if ((rc == -EIO || rc == -ENOSPC || rc == -EDQUOT) &&
		   (db->flags & DB_PERSISTENT) != 0) {
		char text[sizeof(db->name) + 32];

		/* No later sync would tell what this one has lost. With this reason the log stays for the next start. */
		(void)snprintf(text, sizeof(text), "cannot write the file of %s", db->name);
		engine_stop(s->engine, REASON_ENGINE_RESTARTING, text);
	}
	job_free(x);
}

/* A worker that does the job again sends the same parts once more */
static void job_part(struct store *s, struct store_job *x, struct slice part)
{
	x->read_bytes += part.len;
	if (x->read_bytes <= x->passed_bytes)
		return;
	x->passed_bytes = x->read_bytes;
	core_transfer_part(s->engine->core, x->db->id, pnn_of(x->to_pnn), x->ticket, part, false);
}

static void job_packet(struct channel *ch, enum ipc_type type, struct cursor *c)
{
	struct store_worker *w = ch->owner;
	struct store_job *x = w->job;
	uint64_t cookie, position;
	uint32_t error;
	uint8_t has_room = 0;
	struct slice part;
	char text[512];

	if (cursor_u64(c, &cookie) || cookie != w->cookie || x == NULL)
		return;
	if (type == IPC_WORK_PART && x->type == IPC_WORK_DUMP && !cursor_block(c, IPC_MAX, &part)) {
		job_part(w->store, x, part);
		return;
	}
	if (type == IPC_WORK_KEPT) {
		x->before.keeps = false; /* whoever does the job again need not */
		x->has_kept = true;
		return;
	}
	w->failures = 0;
	if (x->type != IPC_WORK_MEND) /* which follows each death */
		x->db->deaths = 0;
	if (type == IPC_WORK_DONE && !cursor_u32(c, &error) && error < 4096 &&
	    !cursor_u64(c, &position)) {
		x->checksum.is_known = cursor_u64(c, &x->checksum.sum) == 0;
		x->has_room = x->checksum.is_known && cursor_u8(c, &has_room) == 0 && has_room != 0;
		job_done(w->store, x, -(int)error, position);
	} else if (type == IPC_WORK_FAILED && !cursor_text(c, text, sizeof(text))) {
		log_error("%s", text);
		job_done(w->store, x, -EIO, 0);
	} else {
		log_error("ignoring an unknown or malformed message from cotdb-tdb-worker; commits "
			  "may hang; restart cotdb on this node, and report a bug if this "
			  "recurs | message_type=%d",
			  (int)type);
		return;
	}
	store_jobs_assign(w->store);
}

/* Before the other jobs of this database */
static void job_mend(struct store *s, struct store_db *db)
{
	struct store_job *x = job_alloc(), *first = TAILQ_FIRST(&s->jobs);

	x->db = db;
	x->type = IPC_WORK_MEND;
	while (first != NULL && first->db != db)
		first = TAILQ_NEXT(first, link);
	if (first != NULL)
		TAILQ_INSERT_BEFORE(first, x, link);
	else
		TAILQ_INSERT_TAIL(&s->jobs, x, link);
	db->is_mend_due = true;
}

/* Its job is for another one */
static void job_worker_lost(struct store_worker *w)
{
	struct store_job *x = w->job;

	w->job = NULL;
	if (x != NULL) {
		x->worker = NULL;
		x->read_bytes = 0;
		if (job_writes(x) && !x->is_new) {
			x->db->log_at =
			    0; /* it may be anywhere: the next worker begins a new log */
			job_mend(w->store, x->db);
		}
	}
	store_worker_ended(&w->channel);
}

static void job_worker_ended(struct channel *ch)
{
	struct store_worker *w = ch->owner;
	struct store *s = w->store;
	struct store_db *db = w->job != NULL ? w->job->db : NULL;
	struct store_job *x = TAILQ_FIRST(&s->jobs);

	job_worker_lost(w);
	if (db == NULL || ++db->deaths < REPLICA_DEATHS)
		return;
	db->deaths = 0;
	while (x != NULL && (x->db != db || x->type == IPC_WORK_MEND))
		x = TAILQ_NEXT(x, link);
	log_error("giving up a commit or transfer of a database: every cotdb-tdb-worker that tried "
		  "it has died; check the disk and the free memory | db=%s",
		  db->name);
	if (x != NULL)
		job_done(s, x, -EIO, 0);
}

static void job_worker_restarted(struct store_worker *w)
{
	store_jobs_assign(w->store);
}

static const struct channel_events job_events = {
	.packet = job_packet,
	.ended = job_worker_ended,
};

static struct store_worker *job_worker(struct store *s)
{
	return store_worker_free(s, s->committer, STORE_COMMITTERS, &job_events,
				 job_worker_restarted);
}

/* In order: one of a database waits for those before it */
static bool job_is_next(const struct store *s, const struct store_job *x)
{
	for (const struct store_job *o = TAILQ_FIRST(&s->jobs); o != x; o = TAILQ_NEXT(o, link))
		if (o->db == x->db)
			return false;
	return x->worker == NULL;
}

/* BEFORE of ipc.h */
static void job_before_write(struct writer *out, struct store_job *x, bool is_attached)
{
	const struct store_db *db = x->db;

	x->is_new = db->is_damaged && (x->change.is_whole || x->type != IPC_WORK_APPLY);
	if (!job_writes(x) && !x->before.keeps && !x->is_new && x->flags == 0 && !is_attached)
		return;
	writer_u32(out, x->before.keeps);
	writer_u32(out, x->before.has_past);
	if (x->before.has_past)
		history_of_write(out, &x->before.past);
	writer_u32(out, x->is_new ? shape_chains(db->path, x->len / RECORD_BYTES) : 0);
	writer_u32(out, x->flags | (x->is_new ? IPC_WRITE_INSTALLS : 0U));
	writer_u64(out, x->type == IPC_WORK_REPLACE ? x->position : db->log_at);
	if (is_attached)
		writer_block(out, x->data, x->len);
}

static int job_send(struct store_worker *w, struct store_job *x)
{
	uint8_t buf[IPC_MAX];
	struct writer out = store_worker_job(w, x->type, x->db, buf);
	const bool is_attached = x->len > 0 && x->len <= SMALL_COMMIT_BYTES &&
				 (x->type == IPC_WORK_CHECK || x->type == IPC_WORK_APPLY);
	int rc;

	writer_u64(&out, x->len);
	if (x->type == IPC_WORK_APPLY) {
		writer_u32(&out, x->change.generation);
		writer_u32(&out, x->change.tag);
		writer_u32(&out, x->change.is_whole);
	}
	if (x->type == IPC_WORK_DUMP)
		writer_u32(&out, (uint32_t)x->position);
	else if (x->type == IPC_WORK_SPOOL || x->type == IPC_WORK_BUILD)
		writer_u64(&out, x->position);
	else if (x->type != IPC_WORK_MEND)
		job_before_write(&out, x, is_attached);
	w->channel.queue_max = REPLICA_QUEUE;
	rc = channel_send(&w->channel, &out);
	for (size_t at = 0; at < x->len && rc == 0 && !is_attached; at += REPLICA_CHUNK) {
		size_t n = x->len - at < REPLICA_CHUNK ? x->len - at : REPLICA_CHUNK;

		out = ipc_begin(buf, IPC_WORK_DATA);
		writer_block(&out, x->data + at, n);
		rc = channel_send(&w->channel, &out);
	}
	return rc;
}

void store_jobs_assign(struct store *s)
{
	struct store_job *x;

	/* After a failure the next job might remove a log that is still needed */
	if (s->engine->is_stopping)
		return;
	TAILQ_FOREACH (x, &s->jobs, link) {
		struct store_worker *w;

		if (!job_is_next(s, x))
			continue;
		w = job_worker(s);
		if (w == NULL)
			return;
		x->worker = w;
		x->sent_ms = monotonic_ms();
		w->job = x;
		if (job_send(w, x) == 0)
			continue;
		/* It has half of a job, which cannot be ended but by ending the worker */
		channel_close(&w->channel);
		job_worker_lost(w);
	}
}

struct store_job *store_job_new(struct store *s, struct store_db *db, enum ipc_type type,
				uint64_t ticket, struct slice data)
{
	struct store_job *x = job_alloc();

	if (db == NULL)
		bug("cannot %s: the database is not open", job_text(type));
	if (data.len > 0 && (x->data = malloc(data.len)) == NULL)
		fatal(REASON_ENGINE_RESTARTING, "out of memory for a commit");
	x->db = db;
	x->type = type;
	x->ticket = ticket;
	x->len = data.len;
	if (data.len > 0)
		memcpy(x->data, data.p, data.len);
	if (job_writes(x)) {
		x->before = db->before;
		db->before = (struct store_before){ 0 };
		db->has_fingerprint = false;
	}
	TAILQ_INSERT_TAIL(&s->jobs, x, link);
	return x;
}

/* Samba names them so (db_ctdb_open_per_rec_persistent_db() in dbwrap_ctdb.c), and uses a new key for each handle. In
 * all other databases a deleted record stays, as under ctdbd, where `ctdb catdb` and backups show it. */
static bool db_is_of_handles(const struct store_db *db)
{
	return fnmatch("*_persistent.tdb", db->name, 0) == 0;
}

bool store_is_writing(const struct store *s)
{
	TAILQ_EACH (x, &s->jobs, link)
		if (job_writes(x))
			return true;
	return false;
}

/* ---- the core's ops ---- */

bool store_commit_fits(struct engine *e, uint32_t db_id, size_t records_bytes)
{
	const struct store_db *db = store_db_by_id(e->store, db_id);

	return db != NULL && records_bytes <= SMALL_COMMIT_BYTES &&
	       monotonic_ms() < db->room_until_ms;
}

/* Without a job nobody writes the file, so it needs no lock. The client has just read these records for their rsns
 * (db_ctdb_transaction_store() in Samba's dbwrap_ctdb.c), so their pages are in memory. */
bool store_commit_passes(struct engine *e, uint32_t db_id, struct slice records)
{
	const struct store_db *db = store_db_by_id(e->store, db_id);
	uint64_t changed_n;
	int rc;

	TAILQ_EACH (x, &e->store->jobs, link)
		if (x->db == db)
			return false;
	if (!store_commit_fits(e, db_id, records.len) || db->tdb == NULL ||
	    tdb_lockall_mark(db->tdb) != 0)
		return false;
	rc = records_check(db->tdb, records, &changed_n);
	(void)tdb_lockall_unmark(db->tdb);
	return rc == 0;
}

void store_commit_check(struct engine *e, uint32_t db_id, uint64_t ticket, struct slice records,
			bool is_lost)
{
	struct store_db *db = store_db_by_id(e->store, db_id);
	struct store_job *x = store_job_new(e->store, db, IPC_WORK_CHECK, ticket, records);

	x->before.keeps = is_lost;
	if ((db->flags & DB_PERSISTENT) != 0 && db->log_at == 0 &&
	    store_db_bytes(e, db_id) > WAL_SLOW_COPY_BYTES)
		x->flags = IPC_WRITE_MAY_LOG;
	store_jobs_assign(e->store);
}

void store_commit_apply(struct engine *e, uint32_t db_id, uint64_t ticket,
			const struct core_change *change)
{
	struct store_db *db = store_db_by_id(e->store, db_id);
	struct store_job *x = store_job_new(e->store, db, IPC_WORK_APPLY, ticket, change->records);

	x->change = *change;
	x->change.records = slice_of(NULL, 0);
	x->flags = (db_is_of_handles(db) ? IPC_WRITE_DELETES : 0U) |
		   ((db->flags & DB_PERSISTENT) != 0 ? IPC_WRITE_MAY_LOG : 0U);
	store_jobs_assign(e->store);
}

/* Whatever job comes first begins with it */
void store_replica_db_opened(struct store *s, struct store_db *db)
{
	if (db->is_mend_due)
		job_mend(s, db);
}

void store_replica_db_closed(struct store *s, struct store_db *db)
{
	TAILQ_EACH (x, &s->jobs, link) {
		if (x->db != db)
			continue;
		if (x->worker != NULL)
			store_worker_stop(x->worker);
		x->worker = NULL;
		job_unlink(s, x);
		job_free(x);
	}
	store_jobs_assign(s); /* of others: the workers that were stopped do not ask for more */
}

void store_replica_close(struct store *s)
{
	for (size_t i = 0; i < STORE_COMMITTERS; i++)
		store_worker_stop(&s->committer[i]);
	TAILQ_EACH (x, &s->jobs, link) {
		TAILQ_REMOVE(&s->jobs, x, link);
		job_free(x);
	}
}
