/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * step_down.c: a leader whose recovery lock is lost, fails or hangs has another active member lead. It lets the lock
 * go and multicasts RESTART; in the new view it declines to lead, by LOCK_FAILED. It stays an active member, and
 * clients are served all the time. No node is evicted for its lock: the fault may be that of all.
 *
 * For a while it goes on declining, so that the turn reaches a healthy node behind several that are not. The last
 * member whose turn it is cannot decline: it leads without the lock, and goes on trying. Since each step costs a
 * recovery, a node makes one at most within that while, which doubles for as long as the fault lasts.
 */
#include "membership.h"

#define PAUSE_TIMEOUTS	12 /* of lock_timeout */
#define PAUSE_DOUBLINGS 4

/* Why this node cannot step down, or NULL */
static const char *step_down_obstacle(const struct core *c)
{
	if (c->is_retired || c->view->fsm.state != CORE_VIEW_ACTIVE ||
	    !node_is_self(c, c->active.leader) || c->is_frozen || c->view->is_lock_failed_sent)
		return "it does not lead an active generation";
	if (c->active.n < 2)
		return "no other node is active";
	if (!reclock_is_spared(c))
		return "with allow_unfenced this needs a majority of active nodes";
	return NULL;
}

static void step_down(struct core *c, enum reason why)
{
	c->membership->reclock.declined = why;
	c->membership->reclock.declined_generation = c->active.generation;
	reclock_drop(c);
	reclock_give_up(c, why);
}

void step_down_for(struct core *c, enum reason why)
{
	struct reclock *l = &c->membership->reclock;
	uint64_t now = core_now(c), pause_ms = (uint64_t)PAUSE_TIMEOUTS * c->config.lock_timeout_ms;

	if (now < l->pause_end_ms || step_down_obstacle(c) != NULL)
		return;
	if (l->pause_end_ms == 0 || now - l->pause_end_ms > pause_ms << l->doublings)
		l->doublings = 0;
	else if (l->doublings < PAUSE_DOUBLINGS)
		l->doublings++;
	l->pause_end_ms = now + (pause_ms << l->doublings);
	core_log(c, CORE_LOG_WARNING,
		 "stepping down as the leader: %s | reason=%s not_again_for_ms=%llu",
		 reason_row(why)->text, reason_row(why)->name,
		 (unsigned long long)(l->pause_end_ms - now));
	step_down(c, why);
}

const char *core_step_down(struct core *c)
{
	const char *obstacle = step_down_obstacle(c);

	if (obstacle != NULL)
		return obstacle;
	if (c->membership->reclock.fsm.state == RECLOCK_FREE)
		return "it does not hold the recovery lock";
	core_log(c, CORE_LOG_NOTICE, "stepping down as the leader on request | generation=%u",
		 c->membership->generation);
	step_down(c, STEP_DOWN_ASKED);
	core_run(c);
	return NULL;
}

/* Where joiners wait for the lock, every member tries it: its fault may be over */
static bool step_down_lasts(struct core *c)
{
	const struct reclock *l = &c->membership->reclock;

	if (l->declined_generation == c->active.generation)
		return true;
	return l->declined != STEP_DOWN_ASKED && core_now(c) < l->pause_end_ms &&
	       admission_joiners(c) == 0;
}

bool step_down_declines(struct core *c)
{
	enum reason why = c->membership->reclock.declined;

	if (why == REASON_NONE || !step_down_lasts(c) || !reclock_is_spared(c) ||
	    !reclock_may_another(c, why))
		return false;
	reclock_give_up(c, why);
	return true;
}
