/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * turn.c: nodes take turns with a contended record. During a node's turn its clients use the record freely, and the
 * requests of other nodes are parked. doc/design/ownership.md, "Turns", has the rules and their reasons.
 *
 * Clients use a record without telling the engine. So the engine polls it every millisecond, and takes a change or a
 * busy chain lock for a use. These are guesses, but only the moment of a hand-off or an answer depends on them. For the
 * same reason the table of recent arrivals is small, keyed by hash alone, and overwritten at will.
 */
#include <errno.h>
#include "lib/samba_record.h"
#include "record.h"

enum {
	POLL_MS = 1,
	OVERTIME_MS = 10, /* how long a turn waits for an operation to end */
	SHORT_MS = 2,	  /* of a turn while Samba's queue is long */
	LONG_QUEUE = 8,	  /* processes */
	/* Other databases' rounds are this much shorter: their operations take a single visit */
	OTHER_ROUNDS = 6,
	CONTENDED_MS = 250, /* between two arrivals */
	NEEDED_USES = 4,    /* with fewer, the idle end of a turn costs more than the turn saves */
	MISSES = 6,	    /* in a row, and the next arrival gets a turn */
	PAUSE_MIN = 2,	    /* arrivals without a turn, after one that was not needed */
	PAUSE_MAX = 512,
	BATCH_MIN = 4, /* calls that are answered at once */
	BATCH_MAX = 1024,
	CALL_WAIT_MAX_MS = 3000, /* after 4 s a call would be reported as waiting for its record */
	COMPARED_BYTES = 1024,
};

/* ---- what a record shows ---- */

/* Samba changes the length, or the queue and the counters at the beginning */
static uint64_t body_digest(struct slice body)
{
	return core_hash((uint32_t)body.len,
			 slice_of(body.p, body.len < COMPARED_BYTES ? body.len : COMPARED_BYTES));
}

/* smbd locks a file's share modes by writing its id into the record, and has to write the record again to unlock them
 * (g_lock_lock() in source3/locking/share_mode_lock.c). Meanwhile other processes join a queue there. In other databases,
 * and in a record of an unknown format, nobody counts as holding the lock or waiting for it. */
static struct samba_lock body_lock(const struct core *c, uint32_t db_id,
				   const struct record_header *h, struct slice body)
{
	struct samba_lock lock;

	if (db_id != c->config.share_modes_db_id || samba_lock_parse(h->flags, body, &lock) != 0)
		return (struct samba_lock){ 0 };
	return lock;
}

static bool lock_has_long_queue(struct samba_lock lock)
{
	struct samba_process p;
	uint32_t n = 0;

	while (n < LONG_QUEUE && samba_waiter_next(&lock.waiters, &p))
		n++;
	return n == LONG_QUEUE;
}

static bool lock_is_held_here(const struct core *c, struct samba_lock lock)
{
	return lock.exclusive.pid != 0 && lock.exclusive.pnn == c->self.v;
}

/* ---- when a turn begins ---- */

static struct visit *visit_of(struct core *c, uint64_t hash)
{
	return &c->records->visit[hash >> 16 & (VISITS_COUNT - 1)];
}

static bool keystate_has_waiters(const struct keystate *k, uint32_t at_least)
{
	TAILQ_EACH (w, &k->waiters, link)
		if (--at_least == 0)
			return true;
	return false;
}

static void turn_begin(struct core *c, struct keystate *k, enum turn_state state, struct slice body)
{
	const uint64_t now = core_now(c);

	k->turn = (struct turn){
		.state = state, .began_ms = now, .used_ms = now, .digest = body_digest(body)
	};
	keys_due_add(c, KEYS_TURN, k, POLL_MS);
}

void turn_arrived(struct core *c, struct keystate *k, struct slice body)
{
	struct visit *v = visit_of(c, k->hash);
	bool is_back;

	k->turn.state = TURN_NONE;
	/* Other calls get the data with their answer */
	if (TAILQ_EMPTY(&k->waiters) || TAILQ_FIRST(&k->waiters)->callid != CALL_NULL ||
	    c->config.round_ms == 0)
		return;
	/* With turns the record would never move often enough to become sticky */
	if (sticky_is_on(c, db_get(c, k->db_id)) && !keystate_is_held(k))
		return;
	is_back = v->hash == k->hash && core_now(c) <= v->came_ms + CONTENDED_MS;
	if (!is_back)
		*v = (struct visit){ .hash = k->hash, .pause = PAUSE_MIN, .left = PAUSE_MIN };
	v->came_ms = core_now(c);
	v->is_watched = false;
	if (v->left == 0 || keystate_has_waiters(k, 2)) {
		turn_begin(c, k, TURN_WHOLE, body);
		return;
	}
	v->left--;
	if (is_back) { /* most records come only once */
		v->is_watched = true;
		v->digest = body_digest(body);
	}
}

void turn_resumed(struct core *c, struct keystate *k, struct slice body)
{
	if (k->turn.state == TURN_OVER && k->parked_n == 0 && keystate_has_waiters(k, 2))
		turn_begin(c, k, TURN_WHOLE, body);
}

struct keystate *turn_asked(struct core *c, struct keystate *k, const struct packet *f,
			    const struct record_header *h, struct slice body)
{
	/* A node that drains has no clients. A request that waits for a push has had its overtime. */
	if ((k != NULL && (k->turn.state != TURN_NONE || k->push != NULL)) ||
	    (f->forward & (FORWARD_IS_DRAIN | FORWARD_IS_PUSHED)) != 0 ||
	    !lock_is_held_here(c, body_lock(c, f->db_id, h, body)))
		return k;
	k = keystate_make(c, core_hash(f->db_id, f->key), f->db_id, f->key);
	turn_begin(c, k, TURN_OVERTIME, body);
	return k;
}

/* If the record leaves at once and unchanged, the client that it came for has probably missed it */
void turn_leaves(struct core *c, uint64_t hash, struct slice body)
{
	struct visit *v = visit_of(c, hash);

	if (v->hash != hash || !v->is_watched)
		return;
	v->is_watched = false;
	if (body_digest(body) != v->digest || core_now(c) > v->came_ms + POLL_MS) {
		v->misses = 0;
	} else if (++v->misses == MISSES) {
		v->misses = 0;
		v->left = 0;
	}
}

/* Clients that wait for each other, as for byte-range locks, only lose time by a turn */
static void turn_judge(struct core *c, const struct keystate *k)
{
	struct visit *v = visit_of(c, k->hash);

	if (v->hash != k->hash || k->turn.state != TURN_WHOLE)
		return;
	if (k->turn.uses >= NEEDED_USES)
		v->pause = 0;
	v->left = v->pause;
	if (k->turn.uses < NEEDED_USES && v->pause < PAUSE_MAX)
		v->pause = v->pause == 0 ? PAUSE_MIN : (uint16_t)(2 * v->pause);
}

/* ---- which calls are answered ---- */

/* Each process of Samba registers its unique id as a srvid (messaging_ctdb_init(), source3/lib/messages_ctdb.c) */
static bool waiter_move_to_front(struct core *c, struct keystate *k, uint64_t unique_id)
{
	TAILQ_EACH (w, &k->waiters, link) {
		if (!core_is_registered(c, w->client, unique_id))
			continue;
		TAILQ_REMOVE(&k->waiters, w, link);
		TAILQ_INSERT_HEAD(&k->waiters, w, link);
		return true;
	}
	return false;
}

static uint32_t turn_batch(struct core *c, struct keystate *k, struct samba_lock lock)
{
	struct samba_process next =
	    lock.exclusive; /* who has to use the record before all others */
	const uint32_t last = k->turn.batch;
	const bool is_jammed = lock_has_long_queue(lock) && keystate_has_waiters(k, 2 * LONG_QUEUE);

	if (core_now(c) >= TAILQ_FIRST(&k->waiters)->since_ms + CALL_WAIT_MAX_MS)
		return BATCH_MAX;
	if (next.pid == 0 && !samba_waiter_next(&lock.waiters, &next))
		return last < BATCH_MIN ? BATCH_MIN : last < BATCH_MAX ? 2 * last : BATCH_MAX;
	if (next.pnn == c->self.v && waiter_move_to_front(c, k, next.unique_id))
		return 1;
	if (is_jammed)
		return 0;
	if (!k->turn.has_answered) /* only a client finds out that the holder has died */
		return 1;
	return lock.exclusive.pid == 0 && next.pnn != c->self.v ? 1 : 0;
}

uint32_t turn_admit(struct core *c, struct keystate *k, const struct record_header *h,
		    struct slice body)
{
	struct turn *t = &k->turn;

	if (!keystate_has_turn(k) || TAILQ_EMPTY(&k->waiters))
		return UINT32_MAX;
	t->batch = turn_batch(c, k, body_lock(c, k->db_id, h, body));
	if (t->batch > 0) {
		t->has_answered = true;
		t->used_ms = core_now(c) + 1; /* the clock may be about to tick */
	}
	return t->batch;
}

/* ---- when it ends ---- */

void turn_used(struct core *c, uint32_t db_id, struct slice key)
{
	struct keystate *k;

	if (TAILQ_EMPTY(&c->records->keys_due[KEYS_TURN]))
		return;
	k = keystate_find(c, core_hash(db_id, key), db_id, key);
	if (k != NULL)
		k->turn.is_used = true;
}

/* While the record is here, this node's processes can join Samba's queue without asking */
static bool turn_is_short(const struct keystate *k)
{
	return k->turn.is_queue_long && k->parked_n > 0;
}

/* The end of the turn, without overtime. The nodes that wait share a round. */
static uint64_t turn_end_ms(const struct core *c, const struct keystate *k)
{
	const bool is_share_modes = k->db_id == c->config.share_modes_db_id;
	const uint64_t round_ms = c->config.round_ms / (is_share_modes ? 1 : OTHER_ROUNDS);

	if (k->turn.state == TURN_OVERTIME)
		return k->turn.began_ms;
	if (turn_is_short(k))
		return k->turn.began_ms + SHORT_MS;
	return k->turn.began_ms + round_ms / (k->parked_n > 1 ? k->parked_n : 1);
}

/* A client that is answered at the last moment finds the record gone, and loses its place */
static bool turn_has_time_left(struct core *c, const struct keystate *k)
{
	return core_now(c) + POLL_MS < turn_end_ms(c, k);
}

enum turn_record { TURN_RECORD_GONE, TURN_RECORD_FREE, TURN_RECORD_IN_OPERATION };

/* Notes a use, and answers more calls */
static enum turn_record turn_poll(struct core *c, struct keystate *k)
{
	struct record_header h = { 0 };
	struct slice body = { 0 };
	enum turn_record seen = TURN_RECORD_GONE;
	int rc = record_trylock(c, k->db_id, keystate_key(k));

	if (rc == -EAGAIN) {
		k->turn.is_used = true;
		k->turn.batch = 0; /* those answered so far keep it busy */
		if (!k->is_blocked && turn_has_time_left(c, k))
			request_resume(c, k);
		return k->db_id == c->config.share_modes_db_id ? TURN_RECORD_IN_OPERATION
							       : TURN_RECORD_FREE;
	}
	if (rc != 0)
		return TURN_RECORD_GONE;
	if (c->ops->get(c->world, k->db_id, keystate_key(k), &h, &body) == 0 &&
	    node_is_self(c, h.dmaster)) {
		const uint64_t digest = body_digest(body);
		const struct samba_lock lock = body_lock(c, k->db_id, &h, body);

		k->turn.is_used |= digest != k->turn.digest;
		k->turn.digest = digest;
		k->turn.is_queue_long = lock_has_long_queue(lock);
		seen = lock_is_held_here(c, lock) ? TURN_RECORD_IN_OPERATION : TURN_RECORD_FREE;
		if (!TAILQ_EMPTY(&k->waiters) && turn_has_time_left(c, k))
			request_answer(c, k, &h, body);
	}
	record_unlock(c, k->db_id, keystate_key(k));
	return seen;
}

static bool turn_goes_on(struct core *c, struct keystate *k)
{
	const enum turn_record seen = turn_poll(c, k);
	const uint64_t now = core_now(c);
	struct turn *t = &k->turn;

	if (t->is_used && t->used_ms < now)
		t->used_ms = now;
	t->uses += t->is_used;
	t->is_used = false;
	if (seen == TURN_RECORD_IN_OPERATION && turn_is_short(k))
		return now < turn_end_ms(c, k);
	if (seen == TURN_RECORD_IN_OPERATION)
		return now < t->used_ms + OVERTIME_MS && now < turn_end_ms(c, k) + OVERTIME_MS;
	return seen == TURN_RECORD_FREE && now <= t->used_ms && now < turn_end_ms(c, k);
}

/* Only the first parked node asks again. The others follow the record in their order, ahead of this node's next request. */
static void turn_end(struct core *c, struct keystate *k)
{
	turn_judge(c, k);
	k->turn.state = TURN_OVER;
	if (k->parked_n > 0 && !k->is_absent && !keystate_is_held(k))
		record_forward_first(c, k);
	else
		request_resume(c, k);
}

/* Something is still waiting if the first parked node has not taken the record. May end k. */
static void turn_forget(struct core *c, struct keystate *k)
{
	const bool is_over = k->turn.state == TURN_OVER;

	k->turn.state = TURN_NONE;
	request_resume(c, k);
	if (is_over && !keystate_is_held(k))
		record_release(c, k);
	else
		keystate_drop_if_idle(c, k);
}

void turn_unblocked(struct core *c, struct keystate *k)
{
	if (k->turn.state == TURN_OVER)
		keys_due_add(c, KEYS_TURN, k, POLL_MS);
}

void turn_tick(struct core *c)
{
	struct keystate *k;

	while ((k = keys_due_take(c, KEYS_TURN)) != NULL) {
		if (!keystate_has_turn(k) && !k->is_blocked) {
			turn_forget(c, k);
			continue;
		}
		if (keystate_has_turn(k) && !turn_goes_on(c, k))
			turn_end(c, k);
		/* A client may hold the chain lock for very long: turn_unblocked() goes on then */
		if (keystate_has_turn(k) || !k->is_blocked)
			keys_due_add(c, KEYS_TURN, k, POLL_MS);
	}
}

uint64_t turn_deadline(const struct core *c)
{
	return keys_due_ms(c, KEYS_TURN);
}
