/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * reclock.c: the recovery lock, which the leader holds (I7). It takes it after fencing, since its last
 * holder may be the node that had to be fenced. Joiners then have to be refused it (admission.c).
 *
 * So the lock is for joiners. Members that were active go on without it: fencing has made that
 * safe, and many a cluster filesystem keeps the lock of a dead holder for a minute or longer. The
 * leader goes on trying; joiners wait, and all begin again when it has the lock. In a cold start
 * all are joiners, and where a lost node is not fenced (allow_unfenced) the lock is the only proof:
 * there nothing goes on without it.
 *
 * The leader of an active view checks the lock every second. If it is lost, fails or hangs, another
 * member gets its turn (step_down.c).
 *
 * The helper may hang for as long as the file system does; it answers in the order of the
 * questions.
 */
#include <stdio.h>
#include "membership.h"

#define RECLOCK_RETRY_MS      250
#define RECLOCK_RETRY_LATE_MS 1000 /* only joiners wait for it */
#define RECLOCK_LOOK_MS	      1000 /* between two checks in an active view */
#define RECLOCK_DOUBLINGS     5

static const struct fsm_state reclock_states[] = {
	[RECLOCK_FREE] = { "free", FSM_TO(RECLOCK_FREE) | FSM_TO(RECLOCK_HELD) },
	[RECLOCK_HELD] = { "held",
			   FSM_TO(RECLOCK_FREE) | FSM_TO(RECLOCK_HELD) | FSM_TO(RECLOCK_CHECKED) },
	[RECLOCK_CHECKED] = { "checked", FSM_TO(RECLOCK_FREE) | FSM_TO(RECLOCK_HELD) |
					     FSM_TO(RECLOCK_CHECKED) },
};

static void reclock_invariant(const void *owner, const struct fsm *f)
{
	const struct core *c = owner;

	ASSERT(I7, f->state == RECLOCK_FREE || c->config.has_lock);
}

static const struct fsm_type reclock_fsm = { "recovery lock", reclock_states, CORE_LOG_INFO,
					     reclock_invariant };

static void reclock_move(struct core *c, enum reclock_state to, const char *cause)
{
	CORE_MOVE(c, &reclock_fsm, &c->membership->reclock.fsm, to, "%s", cause);
}

static bool reclock_is_asked(const struct core *c, enum reclock_question what)
{
	for (size_t i = 0; i < c->membership->reclock.asked_n; i++)
		if (c->membership->reclock.asked[i].what == what)
			return true;
	return false;
}

static bool reclock_ask_helper(struct core *c, enum reclock_question what, uint64_t digest)
{
	struct reclock *l = &c->membership->reclock;

	if (l->asked_n == sizeof(l->asked) / sizeof(l->asked[0]))
		return false; /* it hangs already */
	l->asked[l->asked_n].what = what;
	l->asked[l->asked_n].digest = digest;
	l->asked[l->asked_n].asked_ms = core_now(c);
	l->asked_n++;
	if (what == RECLOCK_Q_TRY)
		c->ops->reclock_try(c->world);
	else if (what == RECLOCK_Q_CHECK)
		c->ops->reclock_check(c->world);
	else
		c->ops->reclock_probe(c->world);
	return true;
}

/* When the oldest question counts as hung. A DLM stands still from the loss of any node until its fencing, which is no
 * fault of this leader's. So in an active view the time before its beginning does not count, and a check may take as
 * long as corosync needs to notice a loss: peer_timeout is above that. */
static uint64_t reclock_hung_ms(const struct core *c)
{
	const struct reclock *l = &c->membership->reclock;
	uint64_t since_ms = l->asked[0].asked_ms, limit_ms = c->config.lock_timeout_ms;

	if (c->view->fsm.state != CORE_VIEW_ACTIVE)
		return since_ms + limit_ms;
	if (l->asked[0].what == RECLOCK_Q_CHECK && c->config.peer_timeout_ms > limit_ms)
		limit_ms = c->config.peer_timeout_ms;
	return (since_ms > l->active_ms ? since_ms : l->active_ms) + limit_ms;
}

static bool reclock_is_hung(struct core *c)
{
	return c->membership->reclock.asked_n > 0 && core_now(c) >= reclock_hung_ms(c);
}

void reclock_drop(struct core *c)
{
	if (c->membership->reclock.fsm.state == RECLOCK_FREE)
		return;
	reclock_move(c, RECLOCK_FREE, "this node releases it");
	c->ops->reclock_release(c->world);
}

/* A view begins */
void reclock_gather(struct core *c)
{
	if (c->membership->reclock.fsm.state == RECLOCK_CHECKED)
		reclock_move(c, RECLOCK_HELD, "a new view begins");
	c->membership->reclock.was_refused = false;
	c->membership->reclock.since_ms = 0;
	c->membership->reclock.error = REASON_NONE;
	c->view->is_without_lock = false;
	/* If it was taken in a view that was never active: another may lead now, and would take it for its
	 * own that joiners are refused */
	if (!node_is_self(c, c->active.leader))
		reclock_drop(c);
}

void reclock_activate(struct core *c)
{
	struct reclock *l = &c->membership->reclock;

	l->active_ms = l->look_ms = core_now(c);
	if (node_is_self(c, c->active.leader))
		return;
	l->failure = REASON_NONE;
	reclock_drop(c);
}

static void reclock_wait(struct core *c, enum reason why)
{
	/* What it was found to wait for in an earlier try of this wait is still the reason */
	if (why == REASON_NONE)
		why = c->membership->reclock.failure != REASON_NONE ? c->membership->reclock.failure
								    : REASON_LOCK_PENDING;
	else
		c->membership->reclock.failure = why;
	gate_set(c, CORE_GATE_LOCK, false, why, "node=%s%s%s", node_label(c, c->self).text,
		 c->membership->reclock.error_text[0] ? " error=" : "",
		 c->membership->reclock.error_text);
}

/* This node cannot take it: another may lead, or, in an active view, all begin again */
void reclock_give_up(struct core *c, enum reason why)
{
	reclock_wait(c, why);
	if (c->view->is_lock_failed_sent)
		return;
	c->view->is_lock_failed_sent = true;
	if (c->view->fsm.state == CORE_VIEW_GATED)
		mcast_send_lock_failed(c, why);
	else
		mcast_send_restart(c);
}

/* Asks for it. Why it cannot be had; REASON_NONE: it may still come in time */
static enum reason reclock_take(struct core *c)
{
	struct reclock *l = &c->membership->reclock;
	uint64_t now = core_now(c);
	bool is_late;

	if (l->since_ms == 0)
		l->since_ms = now;
	is_late = now - l->since_ms >= c->config.lock_timeout_ms;
	if (reclock_is_hung(c))
		return REASON_LOCK_HUNG;
	if ((!is_late || c->view->fsm.state == CORE_VIEW_ACTIVE) && now >= l->retry_ms &&
	    !reclock_is_asked(c, RECLOCK_Q_TRY))
		reclock_ask_helper(c, RECLOCK_Q_TRY, c->view->digest);
	if (l->error != REASON_NONE)
		return l->error;
	return is_late ? REASON_LOCK_BUSY : REASON_NONE;
}

/* Most nodes of the cluster were active, and all of those are here: no others can be active elsewhere */
static bool view_has_lost_none(const struct core *c)
{
	size_t here = 0;

	for (size_t i = 0; i < c->view->n; i++)
		here += !c->view->member[i].is_joiner;
	return c->config.nodes > 0 && 2 * c->active.n > c->config.nodes &&
	       (c->view->fsm.state == CORE_VIEW_ACTIVE ||
		(here == c->active.n && c->membership->generation == c->active.generation));
}

bool reclock_is_spared(const struct core *c)
{
	return (!c->config.allow_unfenced || view_has_lost_none(c)) &&
	       (c->view->fsm.state == CORE_VIEW_ACTIVE || !view_member(c, c->self)->is_joiner);
}

/* A busy lock is busy for every node; any other fault may be one of this node only */
bool reclock_may_another(const struct core *c, enum reason why)
{
	for (size_t i = 0; i < c->view->n && why != REASON_LOCK_BUSY; i++) {
		const struct member *m = &c->view->member[i];

		if (!node_is_self(c, m->pnn) && m->is_compatible && !m->is_joiner &&
		    !m->has_failed_lock)
			return true;
	}
	return false;
}

/* Active members wait for an answer that comes at once. Joiners wait for lock_timeout, unless the lock has been busy
 * for that long before, and still is. */
static bool reclock_is_awaited(struct core *c, size_t joiners)
{
	const struct reclock *l = &c->membership->reclock;

	if (joiners == 0)
		return !l->was_refused && core_now(c) < l->since_ms + RECLOCK_RETRY_MS;
	return !l->was_refused || l->failure != REASON_LOCK_BUSY;
}

/* A joiner that has got the lock may have been right: the leader has not confirmed that it still held it */
static bool member_awaits_lock(const struct member *m)
{
	return (m->is_joiner && m->kept_out == REASON_NONE) || member_got_lock(m);
}

/* The gate without the lock: may the generation begin all the same? */
static bool reclock_go_without(struct core *c, enum reason why)
{
	struct view *v = c->view;
	size_t joiners = 0;

	for (size_t i = 0; i < v->n; i++)
		joiners += member_awaits_lock(&v->member[i]);
	if (why == REASON_NONE && reclock_is_awaited(c, joiners)) {
		reclock_wait(c, why);
		return false;
	}
	if (why == REASON_NONE)
		why = c->membership->reclock.was_refused ? REASON_LOCK_BUSY : REASON_LOCK_PENDING;
	if (joiners > 0 && reclock_may_another(c, why)) {
		reclock_give_up(c, why);
		return false;
	}
	for (size_t i = 0; i < v->n; i++)
		if (member_awaits_lock(&v->member[i]))
			v->member[i].kept_out = REASON_LOCK_BUSY;
	v->is_without_lock |= joiners > 0;
	core_log(c, CORE_LOG_WARNING,
		 "recovery lock not acquired: active nodes continue, joining nodes wait for it | "
		 "joining=%zu reason=%s",
		 joiners, reason_row(why)->name);
	return true;
}

/* As the leader of an active view: it is lost, or was not to be had */
static void reclock_take_late(struct core *c)
{
	enum reason why = reclock_take(c);

	reclock_wait(c, why);
	if (why != REASON_NONE && !reclock_is_spared(c))
		reclock_give_up(c, why);
	else if (why != REASON_NONE && why != REASON_LOCK_BUSY) /* it is busy for every node */
		step_down_for(c, why);
}

static void reclock_got(struct core *c)
{
	c->membership->reclock.failure = REASON_NONE;
	gate_set(c, CORE_GATE_LOCK, true, REASON_NONE, "%s", "");
	if (!c->view->is_without_lock)
		return;
	c->view->is_without_lock = false; /* those that it has kept out may come in now */
	mcast_send_restart(c);
}

/* This joiner is kept out because its lock manager or server was down or silent, and has nothing under way about that */
static bool reclock_awaits_server(const struct core *c)
{
	const struct view *v = c->view;

	return v->fsm.state == CORE_VIEW_GATED && v->is_plan_active && !c->is_retired &&
	       admission_is_unanswered(view_member(c, c->self)->kept_out) && !v->has_asked_again &&
	       c->membership->reclock.asked_n == 0;
}

/* Another round costs the active members a recovery. So a joiner asks for one only when its server has answered, and
 * waits longer each time that this was in vain. */
static void reclock_probed(struct core *c, enum reclock_question what, enum reason error)
{
	struct reclock *l = &c->membership->reclock;

	l->probe_ms = core_now(c) + ((uint64_t)RECLOCK_RETRY_LATE_MS << l->rounds_asked);
	if (error != REASON_LOCK_HUNG && what == RECLOCK_Q_IS_UP && reclock_awaits_server(c)) {
		l->rounds_asked += l->rounds_asked < RECLOCK_DOUBLINGS;
		c->view->has_asked_again = true;
		mcast_send_restart(c);
	}
}

void reclock_tick(struct core *c)
{
	struct reclock *l = &c->membership->reclock;
	bool is_due;

	if (reclock_awaits_server(c) && core_now(c) >= l->probe_ms)
		reclock_ask_helper(c, RECLOCK_Q_IS_UP, c->view->digest);
	if (!c->config.has_lock || !view_is_led_here(c) || c->view->is_lock_failed_sent)
		return;
	is_due = core_now(c) >= l->look_ms;
	if (is_due)
		l->look_ms = core_now(c) + RECLOCK_LOOK_MS;
	if (l->fsm.state == RECLOCK_FREE) {
		reclock_take_late(c);
	} else if (reclock_is_hung(c)) {
		reclock_wait(c, REASON_LOCK_HUNG);
		step_down_for(c, REASON_LOCK_HUNG);
	} else if (l->asked_n == 0) {
		reclock_got(c);
		if (is_due)
			reclock_ask_helper(c, RECLOCK_Q_CHECK, c->view->digest);
	}
}

bool gate_reclock(struct core *c)
{
	if (!c->config.has_lock || c->is_retired) {
		gate_set(c, CORE_GATE_LOCK, true, REASON_NONE, "%s", "");
		return true;
	}
	if (step_down_declines(c))
		return false;
	if (c->membership->reclock.fsm.state == RECLOCK_FREE) {
		enum reason why = reclock_take(c);

		if (reclock_is_spared(c))
			return reclock_go_without(c, why);
		if (why != REASON_NONE)
			reclock_give_up(c, why);
		else
			reclock_wait(c, why);
		return false;
	}
	if (admission_is_early(c)) {
		reclock_wait(c, REASON_NONE);
		return false;
	}
	if (!admission_is_over(c))
		return false;
	/* Is it still held? Else the refusals prove nothing */
	if (c->view->is_held_sent && c->membership->reclock.fsm.state != RECLOCK_CHECKED) {
		/* An active member never leaves the lead to a joiner, which would admit itself */
		if (reclock_is_hung(c) && reclock_is_spared(c))
			return reclock_go_without(c, REASON_LOCK_HUNG);
		if (reclock_is_hung(c))
			reclock_give_up(c, REASON_LOCK_HUNG);
		else if (!reclock_is_asked(c, RECLOCK_Q_CHECK))
			reclock_ask_helper(c, RECLOCK_Q_CHECK, c->view->digest);
		return false;
	}
	if (admission_step_aside(c))
		return false;
	gate_set(c, CORE_GATE_LOCK, true, REASON_NONE, "%s", "");
	return true;
}

/* As joiner */
void gate_reclock_probe(struct core *c, uint64_t digest, struct pnn holder)
{
	if (!c->config.has_lock) {
		mcast_send_tried(c, digest, holder, REASON_LOCK_ERROR, 0);
	} else if (reclock_ask_helper(c, RECLOCK_Q_PROBE, digest)) {
		c->membership->reclock.asked[c->membership->reclock.asked_n - 1].holder = holder;
	} else {
		core_log(c, CORE_LOG_ERROR,
			 "cannot test the recovery lock yet: earlier attempts hang; retrying when "
			 "they return; check the cluster filesystem | tries=%zu",
			 c->membership->reclock.asked_n);
		c->membership->reclock.owed_digest = digest;
		c->membership->reclock.owed_holder = holder;
	}
}

/* There is room now */
static void reclock_probe_owed(struct core *c)
{
	uint64_t digest = c->membership->reclock.owed_digest;

	c->membership->reclock.owed_digest = 0;
	if (digest != 0 && digest == c->view->digest)
		gate_reclock_probe(c, digest, c->membership->reclock.owed_holder);
}

static enum reason reclock_error_of(enum core_reclock_result r)
{
	static const enum reason error[] = {
		[CORE_RECLOCK_HELD] = REASON_NONE,
		[CORE_RECLOCK_REFUSED] = REASON_NONE,
		[CORE_RECLOCK_ERROR] = REASON_LOCK_ERROR,
		[CORE_RECLOCK_NOT_EMPTY] = REASON_LOCK_NOT_EMPTY,
		[CORE_RECLOCK_TIMEOUT] = REASON_LOCK_HUNG,
		[CORE_RECLOCK_DOWN] = REASON_LOCK_HUNG,
	};

	return error[r];
}

/* The leader takes a late answer for a reason to begin again. A server that is silent gives none, though its backend
 * reports that after each lock_timeout. */
static void reclock_report(struct core *c, const struct reclock_asked *probe,
			   enum core_reclock_result r, uint64_t ino)
{
	enum reason why = r == CORE_RECLOCK_HELD ? REASON_LOCK_NOT_SHARED : reclock_error_of(r);
	bool is_late = core_now(c) - probe->asked_ms >= c->config.lock_timeout_ms;

	if (r == CORE_RECLOCK_REFUSED && !admission_check_file(c, probe->holder, ino))
		why = REASON_LOCK_NOT_SHARED;
	if (why != REASON_LOCK_HUNG || !is_late)
		mcast_send_tried(c, probe->digest, probe->holder, why, ino);
}

static void reclock_lose(struct core *c, const char *text)
{
	core_log(c, CORE_LOG_ERROR,
		 "recovery lock lost; active nodes continue, but no node can join until the leader "
		 "has it again | error=%s",
		 text);
	reclock_move(c, RECLOCK_FREE, "it was lost");
	c->membership->reclock.retry_ms = core_now(c) + RECLOCK_RETRY_MS;
	if (view_is_leading(c) && c->view->is_held_sent)
		mcast_send_restart(c); /* the refusals of joiners prove nothing */
	step_down_for(c, REASON_LOCK_ERROR);
}

/* digest: of the view that it was asked in; a CHECK of an older one was done before the joiners of
 * this one tried, so it proves nothing about them */
static void reclock_checked(struct core *c, uint64_t digest, enum core_reclock_result r,
			    const char *text)
{
	if (c->membership->reclock.fsm.state == RECLOCK_FREE)
		return; /* it was let go meanwhile */
	if (r != CORE_RECLOCK_HELD)
		reclock_lose(c, text);
	else if (digest == c->view->digest)
		reclock_move(c, RECLOCK_CHECKED, "this node still holds it");
}

static void reclock_taken(struct core *c, enum core_reclock_result r, struct core_reclock_id id)
{
	struct reclock *l = &c->membership->reclock;

	l->error = reclock_error_of(r);
	if (r != CORE_RECLOCK_HELD) {
		l->was_refused = true;
		l->retry_ms =
		    core_now(c) + (c->view->fsm.state == CORE_VIEW_ACTIVE ? RECLOCK_RETRY_LATE_MS
									  : RECLOCK_RETRY_MS);
		return;
	}
	reclock_move(c, RECLOCK_HELD, "this node has acquired it");
	l->since_ms = 0;
	l->declined = REASON_NONE;
	l->id = id;
	parts_lock_taken(c);
}

/* Logs what is wrong once, however often it is tried */
static void reclock_note_error(struct core *c, enum core_reclock_result r, const char *text)
{
	char *known = c->membership->reclock.error_text;

	if (reclock_error_of(r) == REASON_NONE)
		text = "";
	else if (strcmp(known, text) != 0)
		core_log(c, CORE_LOG_ERROR,
			 "cannot use the recovery lock; until this is fixed, this node cannot join "
			 "or admit others; see cotdb status | error=%s",
			 text);
	snprintf(known, sizeof(c->membership->reclock.error_text), "%s", text);
}

/* The leader of the last generation keeps it until the members have chosen who leads next */
static bool reclock_is_wanted(const struct core *c)
{
	return node_is_self(
	    c, (c->view->fsm.state == CORE_VIEW_GATED ? c->view->candidate : c->active.leader));
}

void core_reclock_result(struct core *c, enum core_reclock_result r, struct core_reclock_id id,
			 const char *text)
{
	struct reclock *l = &c->membership->reclock;
	struct reclock_asked asked = l->asked[0];

	if (c->is_retired || l->asked_n == 0)
		return;
	memmove(&l->asked[0], &l->asked[1], --l->asked_n * sizeof(l->asked[0]));
	reclock_note_error(c, r, text);
	reclock_probe_owed(c);
	if (asked.what == RECLOCK_Q_PROBE)
		reclock_report(c, &asked, r, id.ino);
	if (asked.what == RECLOCK_Q_PROBE || asked.what == RECLOCK_Q_IS_UP)
		reclock_probed(c, asked.what, reclock_error_of(r));
	else if (asked.what == RECLOCK_Q_CHECK)
		reclock_checked(c, asked.digest, r, text);
	else if (reclock_is_wanted(c))
		reclock_taken(c, r, id);
	else if (r == CORE_RECLOCK_HELD)
		c->ops->reclock_release(c->world); /* the view has changed, another leads */
	reclock_tick(c);
	view_lead(c);
	if (asked.what != RECLOCK_Q_CHECK || r != CORE_RECLOCK_HELD)
		c->ops->status_changed(c->world);
	core_run(c);
}

/* The helper has ended. Only the newest probe is asked again, and only in its own view and for its own holder: a try
 * before a leader's HELD proves nothing. */
static void reclock_forget_asked(struct core *c)
{
	struct reclock *l = &c->membership->reclock;

	for (size_t i = l->asked_n; i-- > 0 && l->owed_digest == 0;) {
		if (l->asked[i].what == RECLOCK_Q_PROBE) {
			l->owed_digest = l->asked[i].digest;
			l->owed_holder = l->asked[i].holder;
		}
	}
	l->asked_n = 0;
}

void core_reclock_lost(struct core *c, const char *text)
{
	struct reclock *l = &c->membership->reclock;

	if (c->is_retired)
		return;
	reclock_forget_asked(c);
	parts_lock_helper_ended(c);
	l->retry_ms = l->probe_ms = core_now(c) + RECLOCK_RETRY_MS;
	if (l->fsm.state != RECLOCK_FREE)
		reclock_lose(c, text);
	reclock_probe_owed(c);
	view_tick(c);
	c->ops->status_changed(c->world);
	core_run(c);
}

/* The earlier of the two, unless the second is over */
static uint64_t sooner(uint64_t t, uint64_t other, uint64_t now)
{
	return other > now && other < t ? other : t;
}

uint64_t reclock_deadline(const struct core *c)
{
	const struct reclock *l = &c->membership->reclock;
	bool is_free = l->fsm.state == RECLOCK_FREE, is_leading = view_is_leading(c);
	uint64_t t, now;

	if (reclock_awaits_server(c))
		return l->probe_ms;
	if (!c->config.has_lock || (!is_leading && !view_is_led_here(c)))
		return UINT64_MAX;
	t = is_leading && !gate_is_closed(c, CORE_GATE_DATA) ? admission_deadline(c) : UINT64_MAX;
	if (c->view->is_lock_failed_sent)
		return t;
	if (!is_leading)
		return is_free && l->asked_n == 0 && l->retry_ms < l->look_ms ? l->retry_ms
									      : l->look_ms;
	now = c->ops->now_ms(c->world);
	if (l->asked_n > 0)
		t = sooner(t, reclock_hung_ms(c), now);
	else if (is_free && l->retry_ms < t)
		t = l->retry_ms;
	if (is_free && l->since_ms != 0)
		t = sooner(sooner(t, l->since_ms + RECLOCK_RETRY_MS, now),
			   l->since_ms + c->config.lock_timeout_ms, now);
	return t;
}
