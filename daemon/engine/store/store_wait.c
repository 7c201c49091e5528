/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * store_wait.c: keys whose chain lock a client holds just now.
 *
 * Each such key is waited for once, however many requests need it. A worker process blocks on the
 * lock; when it has it, the engine marks the lock as its own (libtdb's chainlock_mark: the file is
 * locked by a process that lets us in), lets the core work on the key, unmarks, and has the worker
 * let go. Within the core's call locking that key, or another of its chain, succeeds at once:
 * libtdb counts it as nested.
 *
 * There are few workers, and a stopped client may hold its lock for ever. So a key that finds no
 * free worker, or is too long for a packet, is tried without waiting every few milliseconds: a
 * worker only makes it quicker.
 */
#include "store_private.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include "daemon/common/fatal.h"
#include "daemon/common/log.h"
#include "lib/jenkins.h"

enum { WAIT_POLL_MS = 20, WAIT_POLL_MAX = 64 };
#define WAIT_KEY_MAX (IPC_MAX - 8192)

/* ---- the waits ---- */

static struct store_wait *wait_find(struct store *s, struct store_db *db, struct slice key,
				    uint32_t hash)
{
	LIST_EACH (x, &s->wait[hash % STORE_WAIT_BUCKETS], hash_link)
		if (x->db == db && x->hash == hash && slice_equal(slice_of(x->key, x->len), key))
			return x;
	return NULL;
}

static void wait_enqueue(struct store *s, struct store_wait *x)
{
	TAILQ_INSERT_TAIL(&s->queue, x, queue_link);
	x->is_queued = true;
	s->stats.lock_waits_queued++;
}

static void wait_dequeue(struct store *s, struct store_wait *x)
{
	if (!x->is_queued)
		return;
	TAILQ_REMOVE(&s->queue, x, queue_link);
	x->is_queued = false;
	s->stats.lock_waits_queued--;
}

/* Takes it out of all lists; the caller frees */
static void wait_remove(struct store *s, struct store_wait *x)
{
	LIST_REMOVE(x, hash_link);
	wait_dequeue(s, x);
	s->stats.lock_waits_now--;
}

static void locks_widen(struct store_locks *l, uint64_t min_us, uint64_t max_us)
{
	if (max_us > 0 && (l->max_us == 0 || min_us < l->min_us))
		l->min_us = min_us;
	if (max_us > l->max_us)
		l->max_us = max_us;
}

/* The lock is held by this process, for the core to use: it may wait for the same key anew */
static void wait_granted(struct store *s, struct store_wait *x)
{
	uint64_t us = monotonic_us() - x->since_us;

	wait_remove(s, x);
	s->stats.lock_wait_us_total += us;
	if (us > s->stats.lock_wait_us_max)
		s->stats.lock_wait_us_max = us;
	histogram_add(&s->stats.lock_wait_duration, us);
	histogram_add(&x->db->locks.duration, us);
	locks_widen(&x->db->locks, us, us);
	core_key_unlocked(s->engine->core, x->db->id, slice_of(x->key, x->len));
	free(x);
}

/* A wait ends before its lock is given back */
static uint8_t *wait_key_copy(const struct store_wait *x)
{
	uint8_t *key = malloc(x->len + 1);

	if (key == NULL)
		fatal(REASON_ENGINE_RESTARTING, "out of memory for a key");
	memcpy(key, x->key, x->len);
	return key;
}

/* ---- by workers ---- */

static void wait_assign(struct store *s)
{
	struct store_wait *x = TAILQ_FIRST(&s->queue), *next;

	for (size_t i = 0; i < s->locker_n && x != NULL; i++) {
		struct store_worker *w = &s->locker[i];
		uint8_t buf[IPC_MAX];
		struct writer out;

		if (w->wait != NULL || !channel_is_open(&w->channel))
			continue;
		while (x != NULL && x->is_polled_only)
			x = TAILQ_NEXT(x, queue_link);
		if (x == NULL)
			return;
		next = TAILQ_NEXT(x, queue_link);
		out = store_worker_job(w, IPC_WORK_LOCK, x->db, buf);
		writer_block(&out, x->key, x->len);
		if (channel_send(&w->channel, &out) == 0) {
			wait_dequeue(s, x);
			x->worker = w;
			w->wait = x;
		}
		x = next;
	}
}

static void wait_locked(struct store_worker *w)
{
	struct store *s = w->store;
	struct store_wait *x = w->wait;
	struct tdb_context *tdb = x->db->tdb;
	uint8_t *key = wait_key_copy(x);
	TDB_DATA k = { .dptr = key, .dsize = x->len };

	w->wait = NULL;
	if (tdb_chainlock_mark(tdb, k) != 0)
		bug("cannot mark a chain lock that a worker holds | file=%s", tdb_name(tdb));
	wait_granted(s, x);
	if (tdb_chainlock_unmark(tdb, k) != 0)
		bug("cannot unmark a marked chain lock | file=%s", tdb_name(tdb));
	free(key);
	store_worker_unlock(w);
}

static void wait_failed(struct store_worker *w, const char *text)
{
	struct store_wait *x = w->wait;

	log_warning(
	    "cannot wait for a chain lock: %s; polling for it instead, which is slower | db=%s",
	    text, x->db->name);
	w->store->stats.lock_failures++;
	x->db->locks.failed++;
	w->wait = NULL;
	x->worker = NULL;
	x->is_polled_only = true;
	wait_enqueue(w->store, x);
}

static void wait_arm(struct store *s);

static void wait_packet(struct channel *ch, enum ipc_type type, struct cursor *c)
{
	struct store_worker *w = ch->owner;
	struct store *s = w->store;
	uint64_t cookie;
	char text[256];

	if (cursor_u64(c, &cookie) || cookie != w->cookie || w->wait == NULL) {
		/* Of a job that is no longer wanted */
		if (type == IPC_WORK_LOCKED)
			store_worker_unlock(w);
		return;
	}
	if (type == IPC_WORK_LOCKED)
		wait_locked(w);
	else if (type == IPC_WORK_FAILED && !cursor_text(c, text, sizeof(text)))
		wait_failed(w, text);
	else
		log_error("ignoring an unknown or malformed message from cotdb-tdb-worker; restart "
			  "cotdb on this node, and report a bug if this recurs | message_type=%d",
			  (int)type);
	wait_assign(s);
	wait_arm(s);
}

/* Its wait goes back to the queue */
static void wait_worker_ended(struct channel *ch)
{
	struct store_worker *w = ch->owner;
	struct store_wait *x = w->wait;

	w->wait = NULL;
	if (x != NULL) {
		w->store->stats.lock_failures++;
		x->db->locks.failed++;
		x->worker = NULL;
		wait_enqueue(w->store, x);
		wait_arm(w->store);
	}
	store_worker_ended(ch);
}

static void wait_worker_restarted(struct store_worker *w)
{
	wait_assign(w->store);
}

static const struct channel_events wait_events = {
	.packet = wait_packet,
	.ended = wait_worker_ended,
};

/* ---- without workers ---- */

/* Tries the oldest; what is still busy, and what the core wants anew, goes to the end */
static void wait_try(struct store *s, struct store_wait *x)
{
	struct store_db *db = x->db;
	uint8_t *key;
	TDB_DATA k = { .dptr = x->key, .dsize = x->len };

	if (tdb_chainlock_nonblock(db->tdb, k) != 0) {
		wait_dequeue(s, x);
		wait_enqueue(s, x);
		return;
	}
	key = wait_key_copy(x);
	k.dptr = key;
	wait_granted(s, x);
	tdb_chainunlock(db->tdb, k);
	free(key);
}

static void wait_poll(void *data)
{
	struct store *s = data;
	uint64_t n = s->stats.lock_waits_queued;

	s->is_poll_armed = false;
	if (s->engine->is_stopping)
		return;
	if (n > WAIT_POLL_MAX)
		n = WAIT_POLL_MAX;
	while (n-- > 0 && !TAILQ_EMPTY(&s->queue))
		wait_try(s, TAILQ_FIRST(&s->queue));
	wait_assign(s);
	wait_arm(s);
	engine_after_event(s->engine);
}

static void wait_arm(struct store *s)
{
	if (TAILQ_EMPTY(&s->queue) || s->is_poll_armed)
		return;
	if (loop_timer_add(s->engine->loop, WAIT_POLL_MS, s, wait_poll, &s->poll_timer) != 0)
		fatal(REASON_ENGINE_RESTARTING, "out of memory for a lock wait's timer");
	s->is_poll_armed = true;
}

/* ---- for store.c and store_record.c ---- */

int store_wait_add(struct store *s, struct store_db *db, struct slice key)
{
	uint32_t hash = jenkins_hash(key);
	struct store_wait *x = wait_find(s, db, key, hash);

	if (x != NULL)
		return -EAGAIN;
	x = calloc(1, sizeof(*x) + key.len);
	if (x == NULL)
		return -ENOMEM;
	x->db = db;
	x->since_us = monotonic_us();
	x->since_ms = monotonic_ms();
	x->is_polled_only = key.len > WAIT_KEY_MAX;
	x->hash = hash;
	x->len = key.len;
	memcpy(x->key, key.p, key.len);
	LIST_INSERT_HEAD(&s->wait[hash % STORE_WAIT_BUCKETS], x, hash_link);
	s->stats.lock_waits++;
	db->locks.begun++;
	s->stats.lock_waits_now++;
	wait_enqueue(s, x);
	wait_assign(s);
	wait_arm(s);
	return -EAGAIN;
}

static void wait_drop(struct store *s, struct store_wait *x)
{
	if (x->worker != NULL)
		x->worker->wait = NULL;
	wait_remove(s, x);
	free(x);
}

void store_wait_db_closed(struct store *s, struct store_db *db)
{
	for (size_t i = 0; i < STORE_WAIT_BUCKETS; i++) {
		LIST_EACH (x, &s->wait[i], hash_link) {
			if (x->db != db)
				continue;
			/* A worker that still waits for it is of no use any more */
			if (x->worker != NULL) {
				struct store_worker *w = x->worker;

				store_worker_stop(w);
				(void)store_worker_start(w, s, &wait_events, wait_worker_restarted);
			}
			x->worker = NULL;
			wait_drop(s, x);
		}
	}
}

void store_locks(const struct engine *e, uint32_t db_id, struct store_locks *l)
{
	struct store *s = e->store;

	*l = (struct store_locks){ 0 };
	for (size_t i = 0; i < s->db_n; i++) {
		const struct store_locks *one = &s->db[i]->locks;

		if (db_id != 0 && s->db[i]->id != db_id)
			continue;
		l->begun += one->begun;
		l->failed += one->failed;
		locks_widen(l, one->min_us, one->max_us);
		histogram_merge(&l->duration, &one->duration);
	}
	for (size_t i = 0; i < STORE_WAIT_BUCKETS; i++) {
		LIST_EACH (x, &s->wait[i], hash_link) {
			if (db_id != 0 && x->db->id != db_id)
				continue;
			l->now++;
			l->queued += x->is_queued;
		}
	}
}

void store_locks_reset(struct engine *e)
{
	for (size_t i = 0; i < e->store->db_n; i++)
		e->store->db[i]->locks = (struct store_locks){ 0 };
}

int store_wait_open(struct store *s)
{
	s->locker_n = (size_t)s->engine->options->number[OPTION_workers];
	s->locker = calloc(s->locker_n + 1, sizeof(*s->locker));
	if (s->locker == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < s->locker_n; i++)
		(void)store_worker_start(&s->locker[i], s, &wait_events, wait_worker_restarted);
	return 0;
}

void store_wait_close(struct store *s)
{
	if (s->is_poll_armed)
		loop_timer_del(s->engine->loop, s->poll_timer);
	for (size_t i = 0; i < s->locker_n && s->locker != NULL; i++)
		store_worker_stop(&s->locker[i]);
	for (size_t i = 0; i < STORE_WAIT_BUCKETS; i++) {
		LIST_EACH (x, &s->wait[i], hash_link) {
			x->worker = NULL;
			wait_drop(s, x);
		}
	}
	free(s->locker);
	s->locker = NULL;
}
