/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * worker_main.c: libexec/cotdb/cotdb-tdb-worker, one of the engine's pool. It does what may take
 * long in a TDB file that clients have open, too: waits for a chain lock (and keeps it until the
 * engine has done its work under it, by libtdb's "mark"), keeps a database frozen, reads all
 * records, commits. One request after the other; a wait is cancelled by killing the process: the mutexes
 * are robust. Who locks a mutex unlocks it: that is why UNLOCK comes here.
 */
#include <errno.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>
#include "daemon/core/core.h"
#include "daemon/common/child.h"
#include "daemon/common/helper_begin.h"
#include "daemon/common/ipc.h"
#include "worker_cache.h"
#include "worker_read.h"
#include "worker_sweep.h"
#include "worker_transfer.h"
#include "worker_write.h"
#include "daemon/files/checksum.h"
#include "daemon/files/repair.h"
#include "daemon/common/log.h"

#define PATH_SIZE 4200

struct worker {
	struct worker_cache cache;
	int nice;		    /* as it was started with */
	struct worker_file *locked; /* its chain lock of key is held */
	uint8_t key[IPC_MAX];
	size_t key_len;
};

struct work {
	enum ipc_type type;
	uint64_t cookie;
	char path[PATH_SIZE];
	uint32_t tdb_flags;
	struct slice key; /* IPC_WORK_LOCK */
	struct worker_read read;
	uint64_t total; /* IPC_WORK_CHECK and the like */
	struct worker_write write;
	struct slice attached; /* the data, if it is in the same packet */
	uint8_t *data;
};

static bool work_has_data(enum ipc_type type)
{
	return (type >= IPC_WORK_CHECK && type <= IPC_WORK_DUMP) || type == IPC_WORK_SPOOL ||
	       type == IPC_WORK_BUILD;
}

static int answer(enum ipc_type type, uint64_t cookie)
{
	uint8_t buf[IPC_MAX];
	struct writer w = ipc_begin(buf, type);

	writer_u64(&w, cookie);
	return ipc_send(IPC_FD, &w);
}

static int answer_failed(const struct work *work, const char *what, int error)
{
	uint8_t buf[IPC_MAX];
	struct writer w = ipc_begin(buf, IPC_WORK_FAILED);
	char text[512];

	snprintf(text, sizeof(text), "%s: %.300s: %s", what, work->path, strerror(error));
	log_warning("%s; see cotdb-engine's next messages", text);
	writer_u64(&w, work->cookie);
	writer_text(&w, text);
	writer_u32(&w, (uint32_t)error);
	return ipc_send(IPC_FD, &w);
}

static int tdb_errno(struct tdb_context *tdb)
{
	switch (tdb_error(tdb)) {
	case TDB_ERR_OOM:
		return ENOMEM;
	case TDB_ERR_LOCK:
	case TDB_ERR_LOCK_TIMEOUT:
		return EDEADLK;
	default:
		return EIO;
	}
}

static TDB_DATA locked_key(struct worker *wk)
{
	return (TDB_DATA){ .dptr = wk->key, .dsize = wk->key_len };
}

/* The kernel wakes a process of this class before all others that wait for a lock, and lets it run
 * before the one that has just let go of the lock takes it again. Clients that always want a record
 * would keep it from other nodes for seconds. Where that is not allowed it takes longer. */
static void be_first(bool is_first)
{
	const struct sched_param p = { .sched_priority = is_first ? 1 : 0 };

	(void)sched_setscheduler(0, is_first ? SCHED_FIFO : SCHED_OTHER, &p);
}

static void unlock_all(struct worker *wk)
{
	if (wk->locked != NULL)
		(void)tdb_chainunlock(wk->locked->tdb, locked_key(wk));
	wk->locked = NULL;
	for (size_t i = 0; i < wk->cache.n; i++) {
		if (wk->cache.files[i].is_frozen)
			(void)tdb_unlockall(wk->cache.files[i].tdb);
		wk->cache.files[i].is_frozen = false;
	}
}

static int work_lock(struct worker *wk, const struct work *work, struct worker_file *f)
{
	int rc;

	memcpy(wk->key, work->key.p, work->key.len);
	wk->key_len = work->key.len;
	be_first(true);
	rc = tdb_chainlock(f->tdb, locked_key(wk));
	be_first(false);
	if (rc != 0)
		return answer_failed(work, "cannot take the chain lock", tdb_errno(f->tdb));
	wk->locked = f;
	return answer(IPC_WORK_LOCKED, work->cookie);
}

static int work_freeze(const struct work *work, struct worker_file *f)
{
	if (!f->is_frozen && tdb_lockall(f->tdb) != 0)
		return answer_failed(work, "cannot freeze the database", tdb_errno(f->tdb));
	f->is_frozen = true;
	return answer(IPC_WORK_LOCKED, work->cookie);
}

static int work_sweep(const struct work *work, struct worker_file *f)
{
	int rc = worker_sweep(IPC_FD, f->tdb, work->cookie);

	if (rc == -EPIPE || rc == -ECONNRESET)
		return rc;
	if (rc != 0)
		return answer_failed(work, "cannot read the records", -rc);
	return answer(IPC_WORK_SWEPT, work->cookie);
}

static int work_read(const struct work *work, struct worker_file *f)
{
	uint8_t buf[IPC_MAX];
	struct worker_read_result result;
	struct writer w = ipc_begin(buf, IPC_WORK_READ_DONE);
	int rc = worker_read(IPC_FD, f->tdb, work->cookie, &work->read, &result);

	if (rc == -EPIPE || rc == -ECONNRESET)
		return rc;
	if (rc != 0)
		return answer_failed(work, "cannot read the records", -rc);
	writer_u64(&w, work->cookie);
	writer_u32(&w, result.next_chain);
	writer_u32(&w, result.is_incomplete);
	return ipc_send(IPC_FD, &w);
}

/* What the engine sends behind the job */
static int work_receive(struct work *work)
{
	static uint8_t buf[IPC_MAX];
	size_t len = work->attached.len;

	if (len > work->total)
		return -EBADMSG;
	work->data = malloc(work->total + 1);
	if (work->data == NULL)
		return -ENOMEM;
	if (len > 0)
		memcpy(work->data, work->attached.p, len);
	while (len < work->total) {
		struct cursor c;
		struct slice part;

		if (ipc_receive(IPC_FD, buf, &c) != IPC_WORK_DATA ||
		    cursor_block(&c, IPC_MAX, &part) || cursor_end(&c) || part.len == 0 ||
		    part.len > work->total - len)
			return -EBADMSG;
		memcpy(work->data + len, part.p, part.len);
		len += part.len;
	}
	return 0;
}

static int answer_done(const struct work *work, int rc, uint64_t position, const uint64_t *checksum)
{
	uint8_t buf[IPC_MAX];
	struct writer w = ipc_begin(buf, IPC_WORK_DONE);

	writer_u64(&w, work->cookie);
	writer_u32(&w, (uint32_t)-rc);
	writer_u64(&w, position);
	if (checksum != NULL)
		writer_u64(&w, *checksum);
	if (checksum != NULL && work->write.apply.has_room)
		writer_u8(&w, true);
	return ipc_send(IPC_FD, &w);
}

static int answer_kept(void *arg)
{
	const struct work *work = arg;

	return answer(IPC_WORK_KEPT, work->cookie);
}

static int work_dump(const struct work *work, struct worker_file *f)
{
	uint32_t chain = work->read.chain;
	uint64_t checksum = 0;
	const int rc = worker_dump(IPC_FD, f->tdb, work->cookie, &chain, &checksum);

	return answer_done(work, rc, chain, &checksum);
}

/* Whether the checksum is known after a write. If the file was replaced, this closes the old one, which frees its space. */
static bool written_checksum(struct worker *wk, const struct work *work, uint64_t *checksum)
{
	struct worker_file *f;

	return (work->type == IPC_WORK_APPLY || work->type == IPC_WORK_REPLACE) &&
	       worker_cache_open(&wk->cache, work->path, (int)work->tdb_flags, &f) == 0 &&
	       checksum_get(f->tdb, checksum) == 0;
}

/* f: NULL if the file is damaged, or not needed */
static int work_write(struct worker *wk, struct work *work, struct worker_file *f)
{
	struct worker_write *w = &work->write;
	bool has_checksum;
	int rc;

	w->path = work->path;
	if (f != NULL) {
		w->tdb = f->tdb;
		w->apply = (struct worker_apply){ .map = &f->map,
						  .file_bytes = f->bytes,
						  .is_link = f->is_link };
	}
	w->tdb_flags = (int)work->tdb_flags;
	w->change.records = slice_of(work->data, work->total);
	w->kept = answer_kept;
	w->arg = work;
	if (f != NULL && (work->tdb_flags & TDB_SEQNUM) != 0)
		tdb_enable_seqnum(f->tdb); /* since the file was opened, perhaps */
	if (work->type == IPC_WORK_CHECK)
		rc = worker_write_check(w);
	else if (work->type == IPC_WORK_APPLY)
		rc = worker_write_commit(w);
	else if (work->type == IPC_WORK_BUILD)
		rc = worker_write_build(w);
	else
		rc = worker_write_content(w);
	has_checksum =
	    rc == 0 && (w->apply.has_checksum || written_checksum(wk, work, &w->apply.checksum));
	return answer_done(work, rc, w->position, has_checksum ? &w->apply.checksum : NULL);
}

/* What reads or writes whole databases does not run before the clients, as all else of the daemon does.
 * (Where processes are shared out by session first, it does: the session has the priority.) */
static bool work_is_bulk(enum ipc_type type)
{
	return type == IPC_WORK_SWEEP || type == IPC_WORK_READ || type == IPC_WORK_DUMP ||
	       type == IPC_WORK_SPOOL || type == IPC_WORK_BUILD || type == IPC_WORK_REPLACE ||
	       type == IPC_WORK_MEND;
}

static int work_do_now(struct worker *wk, struct work *work)
{
	struct worker_file *f;
	int rc;

	if (work->type == IPC_WORK_UNLOCK) {
		unlock_all(wk);
		return 0;
	}
	if (wk->locked != NULL) /* one chain at a time: two could wait for each other */
		return answer_failed(work, "the worker already holds a chain lock", EBUSY);
	if (work->type == IPC_WORK_SPOOL)
		return answer_done(work,
				   worker_spool(work->path, work->write.position,
						slice_of(work->data, work->total)),
				   0, NULL);
	if (work->write.new_chains != 0 || work->type == IPC_WORK_BUILD)
		return work_write(wk, work, NULL);
	rc = worker_cache_open(&wk->cache, work->path, (int)work->tdb_flags, &f);
	if (rc != 0)
		return answer_failed(work, "cannot open the database", -rc);
	switch (work->type) {
	case IPC_WORK_LOCK:
		return work_lock(wk, work, f);
	case IPC_WORK_FREEZE:
		return work_freeze(work, f);
	case IPC_WORK_READ:
		return work_read(work, f);
	case IPC_WORK_SWEEP:
		return work_sweep(work, f);
	case IPC_WORK_MEND:
		return answer_done(work, mend_file(f->tdb, 0), 0, NULL);
	case IPC_WORK_DUMP:
		return work_dump(work, f);
	default:
		return work_write(wk, work, f);
	}
}

static int work_do(struct worker *wk, struct work *work)
{
	bool is_lowered = wk->nice < 0 && work_is_bulk(work->type);
	int rc;

	if (is_lowered)
		(void)setpriority(PRIO_PROCESS, 0, 0);
	rc = work_do_now(wk, work);
	if (is_lowered)
		(void)setpriority(PRIO_PROCESS, 0, wk->nice);
	return rc;
}

static int read_decode(struct cursor *c, struct worker_read *r)
{
	return cursor_u32(c, &r->chain) || cursor_u32(c, &r->dmaster) ||
	       cursor_u32(c, &r->with_empty) || cursor_u32(c, &r->chains);
}

static int write_decode(struct cursor *c, enum ipc_type type, struct worker_write *w)
{
	uint32_t is_whole = 0, keeps, has_past, flags;

	if (type == IPC_WORK_CHECK && c->left == 0)
		return 0;
	if ((type == IPC_WORK_APPLY &&
	     (cursor_u32(c, &w->change.generation) || cursor_u32(c, &w->change.tag) ||
	      cursor_u32(c, &is_whole))) ||
	    cursor_u32(c, &keeps) || cursor_u32(c, &has_past) || has_past > 1 ||
	    (has_past != 0 && history_of_read(c, &w->past)) || cursor_u32(c, &w->new_chains) ||
	    cursor_u32(c, &flags) || cursor_u64(c, &w->position))
		return -EBADMSG;
	w->change.is_whole = is_whole != 0;
	w->change.deletes = (flags & IPC_WRITE_DELETES) != 0;
	w->keeps = keeps != 0;
	w->has_past = has_past != 0;
	w->may_log = (flags & IPC_WRITE_MAY_LOG) != 0;
	w->is_built = (flags & IPC_WRITE_IS_BUILT) != 0;
	w->may_rename = (flags & IPC_WRITE_MAY_RENAME) != 0;
	return 0;
}

static int rest_decode(struct cursor *c, struct work *work)
{
	if (work_has_data(work->type) &&
	    (cursor_u64(c, &work->total) || work->total > CORE_MAX_COMMIT))
		return -EBADMSG;
	switch (work->type) {
	case IPC_WORK_LOCK:
		return cursor_block(c, IPC_MAX, &work->key);
	case IPC_WORK_READ:
		return read_decode(c, &work->read);
	case IPC_WORK_CHECK:
	case IPC_WORK_APPLY:
	case IPC_WORK_REPLACE:
		return write_decode(c, work->type, &work->write) ||
		       (c->left > 0 && cursor_block(c, IPC_MAX, &work->attached));
	case IPC_WORK_DUMP:
		return cursor_u32(c, &work->read.chain);
	case IPC_WORK_SPOOL:
	case IPC_WORK_BUILD:
		return cursor_u64(c, &work->write.position);
	default:
		return 0;
	}
}

static int work_decode(int type, struct cursor *c, struct work *work)
{
	*work = (struct work){ .type = (enum ipc_type)type };
	switch (type) {
	case IPC_WORK_UNLOCK:
		break;
	case IPC_WORK_LOCK:
	case IPC_WORK_FREEZE:
	case IPC_WORK_SWEEP:
	case IPC_WORK_CHECK:
	case IPC_WORK_APPLY:
	case IPC_WORK_REPLACE:
	case IPC_WORK_MEND:
	case IPC_WORK_DUMP:
	case IPC_WORK_SPOOL:
	case IPC_WORK_BUILD:
	case IPC_WORK_READ:
		if (cursor_u64(c, &work->cookie) ||
		    cursor_text(c, work->path, sizeof(work->path)) ||
		    cursor_u32(c, &work->tdb_flags) || rest_decode(c, work))
			return -EBADMSG;
		break;
	default:
		return -EBADMSG;
	}
	return cursor_end(c) ? -EBADMSG : 0;
}

int main(int argc, char **argv)
{
	static struct worker wk;
	struct options o;
	int rc = helper_begin(argc, argv, "cotdb-tdb-worker", &o);

	if (rc != 0)
		return rc;
	(void)oom_score_set("0"); /* what it has in memory can be lost */
	wk.nice = getpriority(PRIO_PROCESS, 0);
	for (;;) {
		static uint8_t buf[IPC_MAX];
		static struct work work;
		struct cursor c;
		int type = ipc_receive(IPC_FD, buf, &c);

		if (type == 0)
			break;
		if (type < 0 || work_decode(type, &c, &work) != 0 ||
		    (work_has_data(work.type) && work_receive(&work) != 0) ||
		    work_do(&wk, &work) != 0) {
			log_error("exiting: cannot communicate with cotdb-engine, which restarts "
				  "this process if it still runs");
			rc = 1;
			break;
		}
		free(work.data);
		work.data = NULL;
	}
	unlock_all(&wk);
	worker_cache_close(&wk.cache);
	log_close();
	return rc;
}
