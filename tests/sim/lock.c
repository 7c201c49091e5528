/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * lock.c: the recovery lock: one byte of one file that all nodes share, unless a node has a local
 * file there, which it gets whatever the others hold. The helper answers one request after the
 * other, or not at all while the file system hangs. When a node is lost the file system gives its
 * lock to whoever asks next, and the node that had it does not hear of that (as on GFS2).
 *
 * A node that cannot reach the lock's server gets an error, at once or after lock_timeout, and loses
 * the lock with it. A helper that ends frees the lock, and what it was asked is never answered.
 */
#include "sim.h"

enum { HUNG_POLL_US = 20000, ANSWER_US = 2000 };

static const char *const vlock_texts[] = {
	[CORE_RECLOCK_HELD] = "",
	[CORE_RECLOCK_REFUSED] = "another process holds it",
	[CORE_RECLOCK_ERROR] = "its file system is not mounted",
	[CORE_RECLOCK_TIMEOUT] = "its server does not answer",
	[CORE_RECLOCK_DOWN] = "its server is down",
};

static void vlock_release(struct sim *s, const struct vengine *e)
{
	if (s->lock_owner == e)
		s->lock_owner = NULL;
}

/* How long the oldest request has still to wait, at least; 0: it is answered now */
static uint64_t vlock_wait_us(struct sim *s, const struct vengine *e)
{
	const struct vnode *n = e->node;
	uint64_t given_up_us = e->lock_begun_us + (uint64_t)s->timeout_ms * 1000;

	if (!vengine_can_run(e) || n->is_lock_hung ||
	    (s->is_lock_hung_without_quorum && !n->corosync.is_quorate && !n->is_local_lock))
		return HUNG_POLL_US;
	if (n->lock_server == VLOCK_SERVER_SILENT && e->lock_request[0] != VLOCK_RELEASE &&
	    s->now_us < given_up_us)
		return given_up_us - s->now_us;
	return 0;
}

static enum core_reclock_result vlock_do(struct sim *s, struct vengine *e, enum vlock_request what)
{
	const struct vnode *n = e->node;
	bool is_mine = s->lock_owner == e;

	if (what == VLOCK_RELEASE || n->is_lock_broken || n->lock_server != VLOCK_SERVER_UP) {
		vlock_release(s, e);
		return n->lock_server == VLOCK_SERVER_DOWN     ? CORE_RECLOCK_DOWN
		       : n->lock_server == VLOCK_SERVER_SILENT ? CORE_RECLOCK_TIMEOUT
							       : CORE_RECLOCK_ERROR;
	}
	if (n->is_local_lock)
		return CORE_RECLOCK_HELD;
	if (what == VLOCK_CHECK)
		return is_mine || e->has_stale_lock ? CORE_RECLOCK_HELD : CORE_RECLOCK_REFUSED;
	is_mine |= s->lock_owner == NULL && !s->is_lock_alien && !s->is_lock_kept;
	if (what == VLOCK_TRY && is_mine)
		s->lock_owner = e;
	return is_mine ? CORE_RECLOCK_HELD : CORE_RECLOCK_REFUSED;
}

static void vlock_on_answer(struct sim *s, void *object, void *data, uint64_t helper);

static void vlock_begin(struct sim *s, struct vengine *e)
{
	e->lock_begun_us = s->now_us;
	event_after(s, sim_delay(s, ANSWER_US), vlock_on_answer, e, NULL, e->lock_helper);
}

static void vlock_on_answer(struct sim *s, void *object, void *data, uint64_t helper)
{
	struct vengine *e = object;
	struct core_reclock_id id = { .dev = 1, .ino = 2, .size = 0 };
	enum vlock_request what = e->lock_request[0];
	enum core_reclock_result result;
	uint64_t wait_us;

	(void)data;
	if (!e->is_running || e->is_quitting || helper != e->lock_helper)
		return;
	wait_us = vlock_wait_us(s, e);
	if (wait_us > 0) {
		event_after(s, wait_us, vlock_on_answer, e, NULL, helper);
		return;
	}
	e->lock_requests--;
	for (uint32_t i = 0; i < e->lock_requests; i++)
		e->lock_request[i] = e->lock_request[i + 1];
	if (e->lock_requests > 0)
		vlock_begin(s, e);
	if (e->node->corosync.is_quorate)
		e->has_stale_lock = false;
	if (what == VLOCK_READ || what == VLOCK_WRITE) {
		vwitness_answer(s, e, what);
		return;
	}
	if (e->generation == 0)
		e->was_lock_local = e->node->is_local_lock;
	result = vlock_do(s, e, what);
	if (what == VLOCK_RELEASE)
		return;
	s->was_lock_local |= e->node->is_local_lock;
	if (e->node->is_local_lock)
		id.dev = id.ino = 100 + e->node->pnn;
	e->has_tried_lock |=
	    result == (what == VLOCK_PROBE ? CORE_RECLOCK_REFUSED : CORE_RECLOCK_HELD);
	sim_trace(s, "node %u: lock request %d: result %d", e->node->pnn, (int)what, (int)result);
	core_reclock_result(e->core, result, id, vlock_texts[result]);
	vengine_after(e);
}

void vlock_ask(struct vengine *e, enum vlock_request what)
{
	struct sim *s = e->sim;

	if (e->is_lock_helper_gone)
		return;
	if (e->lock_requests == sizeof(e->lock_request) / sizeof(e->lock_request[0])) {
		if (!e->node->is_lock_hung && !s->is_lock_hung_without_quorum)
			sim_fail(s, "lock", "node %u asks without end for the recovery lock",
				 e->node->pnn);
		vlock_lose(e);
		return;
	}
	e->lock_request[e->lock_requests++] = what;
	if (e->lock_requests == 1)
		vlock_begin(s, e);
}

void vlock_engine_gone(struct sim *s, struct vengine *e)
{
	if (e->lock_requests > 0 && e->lock_request[0] == VLOCK_WRITE)
		vwitness_abandon(s, e);
	e->lock_helper++;
	e->lock_requests = 0;
	e->has_stale_lock = false;
	vlock_release(s, e);
}

static void vlock_on_started(struct sim *s, void *object, void *data, uint64_t number)
{
	struct vengine *e = object;

	(void)data;
	(void)number;
	if (!e->is_running || e->is_quitting)
		return;
	if (!vengine_can_run(e)) {
		event_after(s, PAUSED_POLL_US, vlock_on_started, e, NULL, 0);
		return;
	}
	sim_trace(s, "node %u: has a new helper for the recovery lock", e->node->pnn);
	e->is_lock_helper_gone = false;
	core_reclock_lost(e->core, "its helper was started again");
	vengine_after(e);
}

void vlock_lose(struct vengine *e)
{
	if (e == NULL || !e->sim->has_lock || e->is_lock_helper_gone)
		return;
	vlock_engine_gone(e->sim, e);
	e->is_lock_helper_gone = true;
	event_after(e->sim, sim_delay(e->sim, ANSWER_US), vlock_on_started, e, NULL, 0);
}

enum vlock_server vlock_draw_outage(struct sim *s)
{
	return random_next(&s->locks) % 2 == 0 ? VLOCK_SERVER_DOWN : VLOCK_SERVER_SILENT;
}

void vlock_move(struct sim *s)
{
	struct vengine *e = s->lock_owner;

	if (e == NULL || e->node->corosync.is_quorate || !sim_chance(s, 80))
		return;
	e->has_stale_lock = true;
	s->lock_owner = NULL;
}
