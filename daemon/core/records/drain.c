/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * drain.c: a node hands over all that it owns: before a clean stop (leaving), or because an admin
 * wants so (staying). What it owns goes with its files otherwise, and what its clients have written
 * since it got a record goes with that.
 *
 * A pass reads the files a batch at a time and asks, in the name of another node, for each record
 * that this node owns: the FORWARD that an lmaster would send, to itself (FORWARD_IS_DRAIN). So it
 * is given as always (record.c): under the chain lock, with a raised rsn, GRANT to the new owner
 * and LOCATION to the lmaster; copies are called in first, and what is to be pushed is pushed. The
 * new owner is the node that will be the record's lmaster when those that drain are gone. A record
 * without a body goes, too: if it were lost, an older content of it would come back (R8). What is
 * locked by a client, or waits for something, is found again by the next pass.
 *
 * Leaving, the world has ended this node's clients before. It is over when
 *
 *   1. nothing can come here any more. DRAIN announces that to all members (drain_ask.c). A member
 *      that has received it gives this node no record and makes none for it, and answers DRAINED
 *      when the sweeps of this generation are done and, as lmaster, it has no orphan left: what it
 *      had this node adopt came before the answer, on the same stream.
 *   2. a pass that began after all answers has found nothing (drain_pass.c).
 *   3. all that was given away is in its new owner's file. The acknowledgement of a packet does not
 *      prove that: a GRANT may wait for a chain lock there, and is dropped with its generation
 *      (R1), which ends when this node leaves. So DRAINED also means that no record waits there to
 *      be stored, and all are asked once more, behind the last hand-off. (One that has gone further
 *      from there and is dropped on its way is in its giver's file, I3.)
 *
 * The node also waits for the answers to its VOIDs (void.c), which no other node would send again.
 *
 * All of that is of one generation; in a new one it begins anew. Copies of what others own are not
 * kept: their owner lives, and has all that is in them and more. Locations are found anew by the
 * sweeps of the generation without this node (R6), orphans have been adopted.
 *
 * Staying, clients go on, and get back what they ask for. The passes go on, too, with rests.
 *
 * A node that is short of room wants to leave, but not as the last one. It announces that to all
 * (SHORT), and may go when all have answered and one of them does not drain. Of two that are short
 * at once, at least one knows about the other: a node that answers before it sends its own SHORT
 * has received the other's; otherwise its SHORT arrives there before its answer. So one stays.
 * A member that an admin drains will do too: it leaves only for a node that is not short.
 */
#include <stdlib.h>
#include "drain.h"

#define ANSWER_LATER_MS 10U

static const struct fsm_state drain_modes[] = {
	[DRAIN_OFF] = { "off",
			FSM_TO(DRAIN_STAYING) | FSM_TO(DRAIN_LEAVING) | FSM_TO(DRAIN_SHORT) },
	[DRAIN_STAYING] = { "staying", FSM_TO(DRAIN_OFF) | FSM_TO(DRAIN_LEAVING) },
	[DRAIN_LEAVING] = { "leaving", FSM_TO(DRAIN_OFF) },
	[DRAIN_SHORT] = { "short",
			  FSM_TO(DRAIN_OFF) | FSM_TO(DRAIN_STAYING) | FSM_TO(DRAIN_LEAVING) },
};

static void drain_invariant(const void *owner, const struct fsm *f)
{
	const struct core *c = owner;
	const struct node *self = c->node[c->self.v];

	ASSERT(drain, !c->records->drain->pass.is_reading);
	ASSERT(drain, f->state == DRAIN_OFF ||
			  (self->is_draining && self->is_leaving == (f->state == DRAIN_LEAVING)));
}

static const struct fsm_type drain_fsm = { "drain", drain_modes, CORE_LOG_INFO, drain_invariant };

static void drain_move(struct core *c, enum drain_mode to, const char *cause)
{
	CORE_MOVE(c, &drain_fsm, &c->records->drain->mode, to, "%s", cause);
}

/* ---- its end, when leaving ---- */

static void drain_end(struct core *c, enum core_drain_end how)
{
	static const char *const told[] = {
		[CORE_DRAIN_DONE] = "all records were handed over",
		[CORE_DRAIN_NOBODY] = "no records handed over: no other active node remains",
		[CORE_DRAIN_NOT_ACTIVE] = "no records handed over: this node is not active",
		[CORE_DRAIN_TIMED_OUT] =
		    "drain timed out: not all records were handed over within drain_timeout",
	};
	struct drain *d = c->records->drain;
	bool is_begun =
	    d->pass_fsm.state == DRAIN_PASS_UNSURE || d->pass_fsm.state == DRAIN_PASS_SURE;

	/* The files go now: all that was handed over has to be in those of others */
	ASSERT(I3, how != CORE_DRAIN_DONE ||
		       (d->awaited.n == 0 && d->asked_handoffs == drain_handoffs(c)));
	pass_cancel(c, &d->pass);
	if (how != CORE_DRAIN_TIMED_OUT)
		core_log(c, CORE_LOG_NOTICE, "%s | given=%llu passes=%llu after_ms=%llu", told[how],
			 (unsigned long long)d->total, (unsigned long long)d->passes,
			 (unsigned long long)(core_now(c) - d->begin_ms));
	else
		core_log(c, CORE_LOG_WARNING,
			 "%s; the rest may be lost, as after a node failure; consider a longer "
			 "drain_timeout | given=%llu passes=%llu left=%llu locked=%llu in_use=%llu "
			 "without_target=%llu unread=%llu pass_is_whole=%d silent_nodes=%u "
			 "recovering=%d voids_pending=%llu",
			 told[how], (unsigned long long)d->total, (unsigned long long)d->passes,
			 (unsigned long long)(is_begun && d->found > d->given ? d->found - d->given
									      : d->left),
			 (unsigned long long)d->locked, (unsigned long long)d->pending,
			 (unsigned long long)d->homeless, (unsigned long long)d->unread, !is_begun,
			 d->awaited.n, c->is_recovering,
			 (unsigned long long)c->count.voids_pending);
	drain_move(c, DRAIN_OFF, "cotdb-engine stops now");
	d->has_asked = true;		       /* no other DRAIN is sent */
	c->node[c->self.v]->is_leaving = true; /* until it is gone */
	c->ops->drained(c->world, how);
}

static bool drain_is_done(struct core *c)
{
	struct drain *d = c->records->drain;

	if (d->pass_fsm.state != DRAIN_PASS_CLEAN)
		return false;
	if (d->asked_handoffs != drain_handoffs(c))
		drain_ask(c);
	return d->awaited.n == 0 && c->count.voids_pending == 0;
}

static void drain_go_on(struct core *c)
{
	struct drain *d = c->records->drain;

	if (d->mode.state == DRAIN_LEAVING && (!c->is_active || c->is_frozen)) {
		drain_end(c, CORE_DRAIN_NOT_ACTIVE);
		return;
	}
	if (!c->is_active || c->is_frozen)
		return;
	if (d->mode.state == DRAIN_LEAVING && !drain_has_heir(c)) {
		drain_end(c, CORE_DRAIN_NOBODY);
		return;
	}
	if (!d->has_asked)
		drain_ask(c);
	if (d->mode.state == DRAIN_OFF || d->mode.state == DRAIN_SHORT)
		return;
	drain_pass_go_on(c);
	if (d->mode.state == DRAIN_LEAVING && drain_is_done(c))
		drain_end(c, CORE_DRAIN_DONE);
	else if (d->mode.state == DRAIN_LEAVING && core_now(c) >= d->until_ms)
		drain_end(c, CORE_DRAIN_TIMED_OUT);
}

void drain_tick(struct core *c)
{
	drain_answer_all(c);
	if (c->records->drain != NULL && !c->is_retired &&
	    (c->records->drain->mode.state != DRAIN_OFF || !c->records->drain->has_asked))
		drain_go_on(c);
}

uint64_t drain_deadline(const struct core *c)
{
	const struct drain *d = c->records->drain;
	uint64_t t = c->records->drain_questions > 0 ? c->tick_ms + ANSWER_LATER_MS : UINT64_MAX;

	if (d == NULL || d->mode.state == DRAIN_OFF || d->mode.state == DRAIN_SHORT ||
	    !c->is_active || c->is_frozen)
		return t;
	if (d->pass_fsm.state != DRAIN_PASS_CLEAN && d->pass.due_ms < t)
		t = d->pass.due_ms;
	return d->mode.state == DRAIN_LEAVING && d->until_ms < t ? d->until_ms : t;
}

/* ---- its life ---- */

static struct drain *drain_get(struct core *c)
{
	if (c->records->drain == NULL)
		c->records->drain = core_alloc(sizeof(*c->records->drain));
	return c->records->drain;
}

static void drain_begin(struct core *c, enum drain_mode mode, const char *cause)
{
	struct drain *d = drain_get(c);

	pass_cancel(c, &d->pass);
	*d = (struct drain){ .mode = d->mode, .ticket = d->ticket, .begin_ms = core_now(c) };
	c->node[c->self.v]->is_draining = mode != DRAIN_OFF;
	c->node[c->self.v]->is_leaving = mode == DRAIN_LEAVING;
	drain_move(c, mode, cause);
	c->ops->status_changed(c->world);
}

void core_drain(struct core *c, bool is_wanted)
{
	bool is_so = c->records->drain != NULL && c->records->drain->mode.state == DRAIN_STAYING;

	if (c->is_retired || is_so == is_wanted || c->node[c->self.v]->is_leaving)
		return;
	core_log(c, CORE_LOG_NOTICE, "%s",
		 is_wanted ? "draining started: this node hands over all of its records"
			   : "draining stopped");
	drain_begin(c, is_wanted ? DRAIN_STAYING : DRAIN_OFF, "an admin has requested it");
	drain_tick(c);
	core_run(c);
}

void core_short(struct core *c, bool is_short)
{
	enum drain_mode mode =
	    c->records->drain != NULL ? c->records->drain->mode.state : DRAIN_OFF;

	if (c->is_retired || mode != (is_short ? DRAIN_OFF : DRAIN_SHORT) ||
	    c->node[c->self.v]->is_leaving) /* also when all is handed over, and its mode is off */
		return;
	drain_begin(c, is_short ? DRAIN_SHORT : DRAIN_OFF,
		    is_short ? "free space is low" : "there is enough free space again");
	drain_tick(c);
	core_run(c);
}

bool core_can_leave(const struct core *c)
{
	const struct drain *d = c->records->drain;

	if (c->is_retired || d == NULL ||
	    (d->mode.state != DRAIN_SHORT && d->mode.state != DRAIN_STAYING) || !c->is_active ||
	    c->is_frozen || c->view->fsm.state != CORE_VIEW_ACTIVE)
		return false;
	if (!d->has_asked || d->awaited.n > 0)
		return false;
	for (size_t i = 0; i < c->active.n; i++) {
		const struct pnn pnn = c->active.inc[i].pnn;

		if (drain_is_target(c, pnn) ||
		    (d->mode.state == DRAIN_SHORT && c->node[pnn.v]->is_staying))
			return true;
	}
	return false;
}

void core_leave(struct core *c, uint32_t timeout_ms)
{
	if (c->is_retired || c->node[c->self.v]->is_leaving)
		return;
	drain_begin(c, DRAIN_LEAVING, "cotdb-engine is about to stop");
	c->records->drain->until_ms = core_now(c) + timeout_ms;
	drain_tick(c);
	core_run(c);
}

/* Each node that drains sends DRAIN again in the new generation */
void drain_activate(struct core *c)
{
	struct drain *d = c->records->drain;

	for (uint32_t i = 0; i < CORE_MAX_NODES; i++) {
		struct node *n = c->node[i];

		if (n == NULL || node_is_self(c, n->pnn))
			continue;
		n->is_draining = n->is_staying = n->is_leaving = false;
		c->records->drain_ticket[i] = 0;
	}
	c->records->drain_questions = 0;
	if (d == NULL)
		return;
	d->has_asked = d->mode.state == DRAIN_OFF;
	node_set_clear(&d->awaited);
	drain_pass_activate(c);
	drain_tick(c);
}

void drain_free(struct core *c)
{
	free(c->records->drain);
	c->records->drain = NULL;
}
