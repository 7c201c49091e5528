/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * reclock.c: the recovery lock: one byte of one file on the cluster file system, held by the leader
 * (I7), and the refused try. The leader takes it after fencing (its last holder may be the one that
 * had to be fenced) and multicasts HELD; each joiner tries once and has to be refused. One that
 * gets it sees another file system than the leader does, and stays out; so does one that does not
 * answer in lock_timeout. Then the leader makes sure that it holds the lock still, else the
 * refusals prove nothing. A joiner that was admitted once does not try again.
 *
 * So the lock is for joiners. Members that were active go on without it: fencing has made that
 * safe, and many a cluster filesystem keeps the lock of a dead holder for a minute or longer. The
 * leader goes on trying; joiners wait, and all begin again when it has the lock. In a cold start
 * all are joiners, and where no node is fenced (allow_unfenced) the lock is the last witness: there
 * nothing goes on without it.
 *
 * Which side is right when a joiner gets the lock? The larger one: a leader steps aside when more
 * joiners that got it share one other file than nodes share its own, and is kept out by the next
 * one. No node may lead alone before others had the time to come, for the first node to start may
 * be the one whose file system is not mounted. If it is active already it has to go, unless
 * something was committed that only these nodes have. Whether they share a file is seen from its
 * inode number, which a cluster file system gives it on all nodes; where none is mounted each node
 * has a file of its own, and the one that serves is to stay.
 *
 * The helper may hang for as long as the file system does; it answers in the order of the
 * questions.
 */
#include <stdio.h>
#include "daemon/core/internal.h"

#define RECLOCK_RETRY_MS      250
#define RECLOCK_RETRY_LATE_MS 1000 /* only joiners wait for it */
#define RECLOCK_COMPANY_MS    1000 /* that other nodes have to come in a cold start */

static const struct fsm_state reclock_states[] = {
	[RECLOCK_FREE] = { "free", FSM_TO(RECLOCK_FREE) | FSM_TO(RECLOCK_HELD) },
	[RECLOCK_HELD] = { "held",
			   FSM_TO(RECLOCK_FREE) | FSM_TO(RECLOCK_HELD) | FSM_TO(RECLOCK_CHECKED) },
	[RECLOCK_CHECKED] = { "checked", FSM_TO(RECLOCK_FREE) | FSM_TO(RECLOCK_HELD) |
					     FSM_TO(RECLOCK_CHECKED) },
};

static void reclock_move(struct core *c, enum reclock_state to)
{
	fsm_check("recovery lock", reclock_states, c->reclock.state, to);
	c->reclock.state = to;
}

static bool reclock_is_asked(const struct core *c, enum reclock_question what)
{
	for (size_t i = 0; i < c->reclock.asked_n; i++)
		if (c->reclock.asked[i].what == what)
			return true;
	return false;
}

static bool reclock_ask_helper(struct core *c, enum reclock_question what, uint64_t digest)
{
	struct reclock *l = &c->reclock;

	if (l->asked_n == sizeof(l->asked) / sizeof(l->asked[0]))
		return false; /* it hangs already */
	l->asked[l->asked_n].what = what;
	l->asked[l->asked_n].digest = digest;
	l->asked[l->asked_n].asked_ms = core_now(c);
	l->asked_n++;
	if (what == RECLOCK_Q_TRY)
		c->ops->reclock_try(c->world);
	else if (what == RECLOCK_Q_PROBE)
		c->ops->reclock_probe(c->world);
	else
		c->ops->reclock_check(c->world);
	return true;
}

static bool reclock_is_hung(struct core *c)
{
	return c->reclock.asked_n > 0 &&
	       core_now(c) - c->reclock.asked[0].asked_ms >= c->config.lock_timeout_ms;
}

void reclock_drop(struct core *c)
{
	if (c->reclock.state == RECLOCK_FREE)
		return;
	reclock_move(c, RECLOCK_FREE);
	c->ops->reclock_release(c->world);
}

/* A view begins */
void reclock_gather(struct core *c)
{
	if (c->reclock.state == RECLOCK_CHECKED)
		reclock_move(c, RECLOCK_HELD);
	c->reclock.was_refused = false;
	c->reclock.since_ms = 0;
	c->reclock.error = REASON_NONE;
	c->view.is_without_lock = false;
	/* If it was taken in a view that was never active: another may lead now, and would take it for its
	 * own that joiners are refused */
	if (c->leader != c->self)
		reclock_drop(c);
}

static void reclock_wait(struct core *c, enum reason why)
{
	/* What it was found to wait for in an earlier try of this wait is still the reason */
	if (why == REASON_NONE)
		why = c->reclock.failure != REASON_NONE ? c->reclock.failure : REASON_LOCK_PENDING;
	else
		c->reclock.failure = why;
	gate_set(c, CORE_GATE_LOCK, false, why, "node=%s(%u)", node_name(c, c->self), c->self);
}

/* This node cannot take it: another may lead, or, in an active view, all begin again */
static void reclock_give_up(struct core *c, enum reason why)
{
	reclock_wait(c, why);
	if (c->view.is_lock_failed_sent)
		return;
	c->view.is_lock_failed_sent = true;
	if (c->view.fsm.state == CORE_VIEW_GATED)
		mcast_send_lock_failed(c, why);
	else
		mcast_send_restart(c);
}

/* Asks for it. Why it cannot be had; REASON_NONE: it may still come in time */
static enum reason reclock_take(struct core *c)
{
	struct reclock *l = &c->reclock;
	uint64_t now = core_now(c);
	bool is_late;

	if (l->since_ms == 0)
		l->since_ms = now;
	is_late = now - l->since_ms >= c->config.lock_timeout_ms;
	if (reclock_is_hung(c))
		return REASON_LOCK_HUNG;
	if ((!is_late || c->view.fsm.state == CORE_VIEW_ACTIVE) && now >= l->retry_ms &&
	    !reclock_is_asked(c, RECLOCK_Q_TRY))
		reclock_ask_helper(c, RECLOCK_Q_TRY, c->view.digest);
	if (l->error != REASON_NONE)
		return l->error;
	return is_late ? REASON_LOCK_BUSY : REASON_NONE;
}

/* Do members that were active go on without it? */
static bool reclock_is_spared(const struct core *c)
{
	return !c->config.allow_unfenced &&
	       (c->view.fsm.state == CORE_VIEW_ACTIVE || !view_member(c, c->self)->is_joiner);
}

/* A busy lock is busy for every node; any other fault may be one of this node only */
static bool reclock_may_another(const struct core *c, enum reason why)
{
	for (size_t i = 0; i < c->view.n && why != REASON_LOCK_BUSY; i++) {
		const struct member *m = &c->view.member[i];

		if (m->pnn != c->self && m->is_compatible && !m->is_joiner && !m->has_failed_lock)
			return true;
	}
	return false;
}

/* The gate without the lock: may the generation begin all the same? */
static bool reclock_go_without(struct core *c, enum reason why)
{
	struct view *v = &c->view;
	size_t joiners = 0;

	for (size_t i = 0; i < v->n; i++)
		joiners += v->member[i].is_joiner && v->member[i].kept_out == REASON_NONE;
	/* What was busy for long, and still is, need not be waited for again */
	if (why == REASON_NONE &&
	    (!c->reclock.was_refused || (joiners > 0 && c->reclock.failure != REASON_LOCK_BUSY))) {
		reclock_wait(c, why);
		return false;
	}
	if (joiners > 0 && reclock_may_another(c, why)) {
		reclock_give_up(c, why);
		return false;
	}
	for (size_t i = 0; i < v->n; i++)
		if (v->member[i].is_joiner && v->member[i].kept_out == REASON_NONE)
			v->member[i].kept_out = REASON_LOCK_BUSY;
	v->is_without_lock |= joiners > 0;
	core_log(c, CORE_LOG_WARNING,
		 "the nodes that were active go on, and joining ones wait for the recovery lock | "
		 "joining=%zu reason=%s",
		 joiners, reason_row(why != REASON_NONE ? why : REASON_LOCK_BUSY)->name);
	return true;
}

/* As the leader of an active view: it is lost, or was not to be had */
static void reclock_take_late(struct core *c)
{
	enum reason why = reclock_take(c);

	if (why != REASON_NONE && !reclock_is_spared(c))
		reclock_give_up(c, why);
	else
		reclock_wait(c, why);
}

static void reclock_got(struct core *c)
{
	c->reclock.failure = REASON_NONE;
	gate_set(c, CORE_GATE_LOCK, true, REASON_NONE, "%s", "");
	if (!c->view.is_without_lock)
		return;
	c->view.is_without_lock = false; /* those that it has kept out may come in now */
	mcast_send_restart(c);
}

/* Every joiner but ourselves has answered, or is late and stays out */
static bool reclock_joiners_tried(struct core *c)
{
	struct view *v = &c->view;
	bool is_late = v->is_held_sent && core_now(c) - v->held_ms >= c->config.lock_timeout_ms;
	size_t joiners = 0, missing = 0;
	uint32_t who = CORE_UNKNOWN_PNN;

	for (size_t i = 0; i < v->n; i++) {
		struct member *m = &v->member[i];

		if (!m->is_joiner || m->pnn == c->self ||
		    (m->kept_out != REASON_NONE && !m->has_tried))
			continue;
		joiners++;
		if (m->has_tried)
			continue;
		if (is_late) {
			m->kept_out = REASON_ADMISSION_NO_ANSWER;
			continue;
		}
		missing++;
		who = m->pnn;
	}
	if (joiners == 0) {
		reclock_move(c, RECLOCK_CHECKED);
		return true;
	}
	if (!v->is_held_sent) {
		v->is_held_sent = true;
		v->held_ms = core_now(c);
		mcast_send_held(c);
	}
	if (missing > 0)
		gate_set(c, CORE_GATE_LOCK, false, REASON_ADMISSION_PENDING,
			 "node=%s(%u) and %zu more", node_name(c, who), who, missing - 1);
	return missing == 0;
}

/* A cold start in which nodes of the ring are not here yet */
static bool reclock_is_early(const struct core *c)
{
	if (!view_member(c, c->self)->is_joiner ||
	    c->ops->now_ms(c->world) >= view_company_ms(c) + RECLOCK_COMPANY_MS)
		return false;
	for (uint32_t i = 0; i < CORE_MAX_NODES; i++)
		if (c->node[i] != NULL && c->node[i]->is_in_ring && view_member(c, i) == NULL)
			return true;
	return false;
}

static bool reclock_was_got(const struct member *m)
{
	return m->is_joiner && m->kept_out == REASON_LOCK_NOT_SHARED;
}

/* May it lead, with another file than this leader's? Where no node is active yet it may find out.
 * An active leader would stop for it, and needs a proof: with the same file the locks may be local
 * on all nodes. */
static bool reclock_is_elsewhere(const struct core *c, const struct member *m)
{
	return reclock_was_got(m) && !m->has_failed_lock &&
	       (view_member(c, c->self)->is_joiner ||
		(m->lock_ino != 0 && m->lock_ino != c->reclock.id.ino));
}

/* Do more nodes that may lead share another file than share this leader's? */
static bool reclock_is_odd(const struct core *c)
{
	const struct view *v = &c->view;
	size_t here = 0, most = 0;

	for (size_t i = 0; i < v->n; i++) {
		size_t sharing = 0;

		here += v->member[i].kept_out == REASON_NONE;
		for (size_t k = 0; k < v->n && reclock_is_elsewhere(c, &v->member[i]); k++)
			sharing += reclock_is_elsewhere(c, &v->member[k]) &&
				   v->member[k].lock_ino == v->member[i].lock_ino;
		most = sharing > most ? sharing : most;
	}
	return most > here;
}

static bool content_is_elsewhere(const struct core *c, const struct db *db)
{
	static const struct core_history none;

	for (size_t i = 0; i < c->view.n; i++) {
		const struct member *m = &c->view.member[i];

		for (size_t k = 0; k < m->dbs_n && reclock_was_got(m); k++) {
			const struct db_told *t = &m->dbs[k];

			if (t->db_id == db->db_id && !t->content.is_damaged &&
			    content_covers(&t->content, t->past != NULL ? t->past : &none,
					   &db->replica.content))
				return true;
		}
	}
	return false;
}

/* Nothing was committed here that the nodes which would go on lack */
static bool reclock_may_go(const struct core *c)
{
	for (size_t i = 0; i < c->db_n; i++) {
		const struct db *db = c->db[i];

		if (db_is_replicated(db) && content_is_named(&db->replica.content) &&
		    !content_is_elsewhere(c, db))
			return false;
	}
	return true;
}

/* Another one is to lead, and finds out that this node is to be kept out. False: this one stays */
static bool reclock_step_aside(struct core *c)
{
	static const char *const odd =
	    "most nodes see another recovery lock than this one: its file is not on "
	    "the shared cluster file system here, or its locks are local to the node";

	if (!reclock_is_odd(c))
		return false;
	if (view_member(c, c->self)->is_joiner) {
		if (!c->view.is_lock_failed_sent)
			core_log(c, CORE_LOG_ERROR, "%s; another node leads", odd);
		reclock_give_up(c, REASON_LOCK_NOT_SHARED);
		return true;
	}
	if (!reclock_may_go(c)) {
		core_log(c, CORE_LOG_ERROR,
			 "%s; it goes on, because what was committed here is on no other node",
			 odd);
		return false;
	}
	core_log(c, CORE_LOG_ERROR, "%s; it makes way for them", odd);
	c->is_retired = true;
	c->ops->retire(c->world, REASON_EVICTED, odd);
	return true;
}

/* Of a joiner that is kept out. If it got the lock: is it this node that is wrong? */
enum reason reclock_verdict(struct core *c, enum reason why)
{
	const struct view *v = &c->view;
	size_t here = 0, there = 0;

	for (size_t i = 0; i < v->n; i++) {
		here += reclock_was_got(&v->member[i]);
		there += v->member[i].is_planned;
	}
	c->reclock.text[0] = '\0';
	if (why != REASON_LOCK_NOT_SHARED || there > here)
		return why;
	snprintf(c->reclock.text, sizeof(c->reclock.text), "here or on %.200s",
		 node_name(c, v->plan_leader));
	return v->n < c->config.nodes ? REASON_LOCK_UNDECIDED : REASON_LOCK_UNCLEAR;
}

bool gate_reclock(struct core *c)
{
	if (!c->config.has_lock || c->is_retired) {
		gate_set(c, CORE_GATE_LOCK, true, REASON_NONE, "%s", "");
		return true;
	}
	if (c->view.fsm.state == CORE_VIEW_ACTIVE) {
		if (c->reclock.state != RECLOCK_FREE)
			reclock_got(c);
		else
			reclock_take_late(c);
		return c->reclock.state != RECLOCK_FREE;
	}
	if (c->reclock.state == RECLOCK_FREE) {
		enum reason why = reclock_take(c);

		if (reclock_is_spared(c))
			return reclock_go_without(c, why);
		if (why != REASON_NONE)
			reclock_give_up(c, why);
		else
			reclock_wait(c, why);
		return false;
	}
	if (reclock_is_early(c)) {
		reclock_wait(c, REASON_NONE);
		return false;
	}
	if (!reclock_joiners_tried(c))
		return false;
	if (c->reclock.state != RECLOCK_CHECKED) { /* STILL HELD: else the refusals prove nothing */
		if (reclock_is_hung(c))
			reclock_give_up(c, REASON_LOCK_HUNG);
		else if (!reclock_is_asked(c, RECLOCK_Q_CHECK))
			reclock_ask_helper(c, RECLOCK_Q_CHECK, c->view.digest);
		return false;
	}
	if (reclock_step_aside(c))
		return false;
	gate_set(c, CORE_GATE_LOCK, true, REASON_NONE, "%s", "");
	return true;
}

/* As joiner */
void gate_reclock_probe(struct core *c, uint64_t digest, uint32_t holder)
{
	if (!c->config.has_lock) {
		mcast_send_tried(c, digest, holder, REASON_LOCK_ERROR, 0);
	} else if (reclock_ask_helper(c, RECLOCK_Q_PROBE, digest)) {
		c->reclock.asked[c->reclock.asked_n - 1].holder = holder;
	} else {
		core_log(c, CORE_LOG_ERROR,
			 "the recovery lock cannot be tried yet: earlier tries hang | tries=%zu",
			 c->reclock.asked_n);
		c->reclock.owed_digest = digest;
		c->reclock.owed_holder = holder;
	}
}

/* There is room now */
static void reclock_probe_owed(struct core *c)
{
	uint64_t digest = c->reclock.owed_digest;

	c->reclock.owed_digest = 0;
	if (digest != 0 && digest == c->view.digest)
		gate_reclock_probe(c, digest, c->reclock.owed_holder);
}

static void reclock_tried(struct core *c, uint64_t digest, uint32_t holder,
			  enum core_reclock_result r, uint64_t ino)
{
	static const enum reason verdict[] = {
		[CORE_RECLOCK_HELD] = REASON_LOCK_NOT_SHARED,
		[CORE_RECLOCK_REFUSED] = REASON_NONE,
		[CORE_RECLOCK_ERROR] = REASON_LOCK_ERROR,
		[CORE_RECLOCK_NOT_EMPTY] = REASON_LOCK_NOT_EMPTY,
		[CORE_RECLOCK_TIMEOUT] = REASON_LOCK_HUNG,
	};

	mcast_send_tried(c, digest, holder, verdict[r], ino);
}

/* digest: of the view that it was asked in; a CHECK of an older one was done before the joiners of
 * this one tried, so it proves nothing about them */
static void reclock_leader_answered(struct core *c, enum reclock_question what, uint64_t digest,
				    enum core_reclock_result r, struct core_reclock_id id)
{
	struct reclock *l = &c->reclock;

	if (r == CORE_RECLOCK_HELD) {
		if (l->state == RECLOCK_FREE)
			reclock_move(c, RECLOCK_HELD);
		l->since_ms = 0;
		l->error = REASON_NONE;
		l->id = id;
		if (what == RECLOCK_Q_CHECK && digest == c->view.digest)
			reclock_move(c, RECLOCK_CHECKED);
		if (c->view.fsm.state == CORE_VIEW_ACTIVE)
			reclock_got(c);
		return;
	}
	reclock_move(c, RECLOCK_FREE);
	l->was_refused = true;
	l->retry_ms = core_now(c) + (c->view.fsm.state == CORE_VIEW_ACTIVE ? RECLOCK_RETRY_LATE_MS
									   : RECLOCK_RETRY_MS);
	if (what == RECLOCK_Q_CHECK) { /* lost while joiners tried: begin again */
		mcast_send_restart(c);
		return;
	}
	l->error = r == CORE_RECLOCK_ERROR	 ? REASON_LOCK_ERROR
		   : r == CORE_RECLOCK_NOT_EMPTY ? REASON_LOCK_NOT_EMPTY
						 : REASON_NONE;
	if (c->view.fsm.state == CORE_VIEW_ACTIVE)
		gate_reclock(c);
}

void core_reclock_result(struct core *c, enum core_reclock_result r, struct core_reclock_id id,
			 const char *text)
{
	struct reclock *l = &c->reclock;
	enum reclock_question what;
	uint64_t digest;
	uint32_t holder;

	if (c->is_retired || l->asked_n == 0)
		return;
	what = l->asked[0].what;
	digest = l->asked[0].digest;
	holder = l->asked[0].holder;
	memmove(&l->asked[0], &l->asked[1], --l->asked_n * sizeof(l->asked[0]));
	if (r == CORE_RECLOCK_ERROR || r == CORE_RECLOCK_NOT_EMPTY)
		core_log(c, CORE_LOG_ERROR, "the recovery lock cannot be used | error=%s", text);
	reclock_probe_owed(c);
	if (what == RECLOCK_Q_PROBE)
		reclock_tried(c, digest, holder, r, id.ino);
	else if (view_is_leading(c) || c->leader == c->self)
		reclock_leader_answered(c, what, digest, r, id);
	else if (r == CORE_RECLOCK_HELD)
		c->ops->reclock_release(c->world); /* the view has changed, another leads */
	view_lead(c);
	c->ops->status_changed(c->world);
	core_run(c);
}

void core_reclock_lost(struct core *c, const char *text)
{
	struct reclock *l = &c->reclock;
	bool was_probing = reclock_is_asked(c, RECLOCK_Q_PROBE);

	if (c->is_retired)
		return;
	if (l->state != RECLOCK_FREE)
		core_log(c, CORE_LOG_ERROR, "the recovery lock is lost | error=%s", text);
	reclock_move(c, RECLOCK_FREE);
	l->asked_n = 0;
	l->owed_digest = 0; /* what was_probing asks again */
	l->retry_ms = core_now(c) + RECLOCK_RETRY_MS;
	if (was_probing)
		gate_reclock_probe(c, c->view.digest, c->view.candidate);
	if (c->view.fsm.state == CORE_VIEW_GATED && c->view.is_held_sent && view_is_leading(c))
		mcast_send_restart(c);
	view_tick(c);
	c->ops->status_changed(c->world);
	core_run(c);
}

uint64_t reclock_deadline(const struct core *c)
{
	const struct reclock *l = &c->reclock;
	bool is_free = l->state == RECLOCK_FREE;
	bool is_lost = c->view.fsm.state == CORE_VIEW_ACTIVE && c->leader == c->self && is_free;
	uint64_t t = UINT64_MAX, timeout = c->config.lock_timeout_ms,
		 now = c->ops->now_ms(c->world);

	if (!c->config.has_lock || (!view_is_leading(c) && !is_lost))
		return t;
	if (c->view.is_held_sent && view_is_leading(c))
		t = c->view.held_ms + timeout;
	if (c->view.fsm.state == CORE_VIEW_GATED && reclock_is_early(c) &&
	    view_company_ms(c) + RECLOCK_COMPANY_MS < t)
		t = view_company_ms(c) + RECLOCK_COMPANY_MS;
	if (c->view.is_lock_failed_sent)
		return t;
	if (l->asked_n > 0 && l->asked[0].asked_ms + timeout > now &&
	    l->asked[0].asked_ms + timeout < t)
		t = l->asked[0].asked_ms + timeout;
	if (is_free && l->asked_n == 0 && l->retry_ms < t)
		t = l->retry_ms;
	if (is_free && l->since_ms != 0 && l->since_ms + timeout > now && l->since_ms + timeout < t)
		t = l->since_ms + timeout;
	return t;
}
