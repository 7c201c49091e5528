/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * silent.c: members that owe an answer: their STATE, or ACCEPT.
 *
 * Being in the group does not prove life: a member that does not answer within state_timeout, and was not
 * killed by its own supervisor either, is to be fenced. The first of those that did answer, and have a
 * fencer, asks for it.
 *
 * The timeout restarts when this node's own answer is delivered. Before that, corosync may have taken no messages at
 * all: with a quorum device it synchronises for up to 30 s (votequorum(5), sync_timeout).
 */
#include "membership.h"

void silent_begin(struct core *c)
{
	c->view->silent_ms = core_now(c) + c->config.state_timeout_ms;
	c->view->silent_text[0] = '\0';
}

static bool member_is_silent(const struct core *c, const struct member *m)
{
	return c->view->fsm.state == CORE_VIEW_GATHER ? !m->has_state
						      : m->is_planned && !m->has_accepted;
}

static bool other_is_silent(const struct core *c, const struct member *m)
{
	return !node_is_self(c, m->pnn) && member_is_silent(c, m);
}

/* The incarnation on a node, as reported by its supervisor or by the engine itself; boot_id 0: neither has reported */
static struct incarnation node_incarnation(const struct core *c, struct pnn pnn)
{
	const struct node *n = c->node[pnn.v];
	struct incarnation started = { pnn, n->started_boot_id };

	return started.boot_id != 0 && !fact_known(c, started)
		   ? started
		   : (struct incarnation){ pnn, n->boot_id };
}

/* Handles one silent member at a time, because Pacemaker may have another of them do the fencing */
static void silent_report(struct core *c)
{
	struct view *v = c->view;
	struct member *self = view_member(c, c->self);
	bool is_first = self != NULL && !member_is_silent(c, self);
	struct incarnation inc;
	size_t silent_n = 0, i;

	silent_begin(c);
	for (i = 0; i < v->n; i++) {
		silent_n += other_is_silent(c, &v->member[i]);
		if (!member_is_silent(c, &v->member[i]) && !v->member[i].lacks_fencer &&
		    v->member[i].pnn.v < c->self.v)
			is_first = false;
	}
	if (silent_n == 0)
		return;
	silent_n = v->silent_turn++ % silent_n;
	for (i = 0; !other_is_silent(c, &v->member[i]) || silent_n-- > 0; i++)
		;
	inc = node_incarnation(c, v->member[i].pnn);
	core_log(c, CORE_LOG_WARNING,
		 "waiting for a member that does not answer; check cotdb on that node "
		 "| node=%s waited_ms=%llu",
		 node_label(c, inc.pnn).text, (unsigned long long)(core_now(c) - v->gather_ms));
	if (c->config.allow_unfenced)
		return;
	if (asker_text(c, inc.pnn, v->silent_text, sizeof(v->silent_text))) {
		core_log(c, CORE_LOG_WARNING, "%s", v->silent_text);
		c->ops->status_changed(c->world);
	}
	if (is_first && inc.boot_id != 0 && gate_quorum(c))
		asker_request(c, inc);
}

/* Whether every member owes an answer in this state of the view */
static bool silent_counts(const struct core *c)
{
	return c->view->fsm.state == CORE_VIEW_GATHER ||
	       (c->view->fsm.state == CORE_VIEW_GATED && c->view->plan_generation != 0);
}

void silent_tick(struct core *c)
{
	if (silent_counts(c) && core_now(c) >= c->view->silent_ms)
		silent_report(c);
}

uint64_t silent_deadline(const struct core *c)
{
	return silent_counts(c) ? c->view->silent_ms : UINT64_MAX;
}
