/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * commit_state.c: the two state machines of a commit at its coordinator (commit.c): how far the present attempt has
 * come, and what that attempt is for.
 */
#include "floor.h"

static const struct fsm_state commit_states[] = {
	[COMMIT_WAITING] = { "waiting", FSM_TO(COMMIT_WAITING) | FSM_TO(COMMIT_PAUSED) |
					    FSM_TO(COMMIT_PREPARING) | FSM_TO(COMMIT_ENDED) },
	[COMMIT_PAUSED] = { "paused", FSM_TO(COMMIT_WAITING) | FSM_TO(COMMIT_ENDED) },
	[COMMIT_PREPARING] = { "preparing", FSM_TO(COMMIT_DECIDED) | FSM_TO(COMMIT_ABORTING) |
						FSM_TO(COMMIT_WAITING) },
	[COMMIT_ABORTING] = { "aborting", FSM_TO(COMMIT_WAITING) | FSM_TO(COMMIT_PAUSED) |
					      FSM_TO(COMMIT_ENDED) },
	[COMMIT_DECIDED] = { "decided", FSM_TO(COMMIT_WAITING) | FSM_TO(COMMIT_ENDED) },
	[COMMIT_ENDED] = { "ended", 0 },
};

static const struct fsm_state commit_aims[] = {
	[COMMIT_STORES] = { "storing",
			    FSM_TO(COMMIT_SETTLES) | FSM_TO(COMMIT_RAISES) | FSM_TO(COMMIT_OPENS) },
	[COMMIT_SETTLES] = { "settling", FSM_TO(COMMIT_SETTLES) | FSM_TO(COMMIT_RAISES) },
	[COMMIT_RAISES] = { "raising", FSM_TO(COMMIT_RAISES) },
	[COMMIT_OPENS] = { "opening", FSM_TO(COMMIT_STORES) },
};

static void commit_invariant(const void *owner, const struct fsm *f)
{
	const struct commit *m = FSM_OBJECT(f, struct commit, fsm);
	const struct core *c = owner;

	if (f->state == COMMIT_PREPARING)
		ASSERT(I6, c->view->fsm.state == CORE_VIEW_ACTIVE && m->answered.n == 0);
	if (f->state != COMMIT_DECIDED)
		return;
	ASSERT(I6, m->answered.n == c->active.n);
	ASSERT(I6, m->aim.state == COMMIT_SETTLES || !push_is_pending(c, m->push_number));
	/* Clients read whatever is stored */
	ASSERT(I9, m->aim.state != COMMIT_STORES || !floor_must_rise(c, db_get(c, m->db_id)));
}

static void commit_aim_invariant(const void *owner, const struct fsm *f)
{
	const struct commit *m = FSM_OBJECT(f, struct commit, aim);

	(void)owner;
	/* Members may be storing what a decided commit was for */
	ASSERT(I6, m->fsm.state != COMMIT_DECIDED);
	ASSERT(I6, (f->state == COMMIT_SETTLES) == (m->len == 0));
	ASSERT(I6, f->state != COMMIT_RAISES || !m->is_whole);
}

static const struct fsm_type commit_fsm = { "commit", commit_states, CORE_LOG_DEBUG,
					    commit_invariant };
static const struct fsm_type commit_aim_fsm = { "aim of a commit", commit_aims, CORE_LOG_INFO,
						commit_aim_invariant };

void commit_move(struct core *c, struct commit *m, enum commit_state to, const char *cause)
{
	CORE_MOVE(c, &commit_fsm, &m->fsm, to, "%s | db=0x%08x id=%llu", cause, m->db_id,
		  (unsigned long long)m->id);
	/* Whatever has ended the empty commit, the next attempt is for the records */
	if (m->aim.state == COMMIT_OPENS && !commit_is_sent(m))
		commit_aim_at(c, m, COMMIT_STORES, cause);
}

void commit_aim_at(struct core *c, struct commit *m, enum commit_aim aim, const char *cause)
{
	CORE_MOVE(c, &commit_aim_fsm, &m->aim, aim, "%s | db=0x%08x id=%llu", cause, m->db_id,
		  (unsigned long long)m->id);
}
