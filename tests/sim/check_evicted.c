/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * check_evicted.c: a node that is evicted by agreement had a link that was blocked, and was the only one of its
 * generation. Where one node can exchange data with no other, it is that one.
 */
#include "daemon/core/membership/membership.h" /* what was acknowledged */
#include "sim.h"

/* Whether data did not get through between a node and another a while ago */
static bool check_had_cut(const struct sim *s, uint32_t pnn)
{
	uint64_t while_us = (uint64_t)s->timeout_ms * 4000;
	uint32_t stalled = 0;

	/* One that stands still has nobody evicted; when both have, it cannot be told who is to
	 * blame */
	for (uint32_t i = 0; i < s->n; i++)
		stalled +=
		    s->node[i].stalled_us != 0 && s->node[i].stalled_us + while_us > s->now_us;
	if (stalled > 1 && s->node[pnn].stalled_us != 0 &&
	    s->node[pnn].stalled_us + while_us > s->now_us)
		return true;
	if (s->parted_us != 0 && s->parted_us + while_us > s->now_us)
		return true;
	for (uint32_t i = 0; i < s->n; i++)
		if (s->is_blocked[i][pnn] || s->is_blocked[pnn][i] ||
		    s->node[i].corosync.part != s->node[pnn].corosync.part ||
		    (s->blocked_us[i][pnn] != 0 && s->blocked_us[i][pnn] + while_us > s->now_us))
			return true;
	return false;
}

/* What a node had of another one's acknowledgements */
static uint64_t check_acked(const struct sim *s, uint32_t pnn, uint32_t peer)
{
	const struct vengine *e = s->node[pnn].engine;
	const struct node *n =
	    e != NULL && e->core != NULL && pnn != peer ? e->core->node[peer] : NULL;

	return n != NULL ? n->session.acked_seq : 0;
}

static bool check_has_reported(const struct sim *s, uint32_t pnn, uint32_t peer)
{
	const struct vengine *e = s->node[pnn].engine;

	return e != NULL && e->core != NULL && node_set_has(&e->core->view->told_cut, pnn_of(peer));
}

/* The cut keeps such a report from being withdrawn, so that pair is judged before the others are reported */
void check_cut_begins(struct sim *s)
{
	const struct vengine *e = s->cut_off != NULL ? s->cut_off->engine : NULL;

	s->cut_members = e != NULL && e->core != NULL ? e->core->view->n : 0;
	s->cut_reported = 0;
	for (uint32_t i = 0; i < s->n && s->cut_off != NULL; i++)
		if (check_has_reported(s, i, s->cut_off->pnn) ||
		    check_has_reported(s, s->cut_off->pnn, i))
			s->cut_reported |= 1U << i;
}

void check_cut_off(struct sim *s)
{
	s->cut_off_us = s->now_us;
	for (uint32_t i = 0; i < s->n; i++) {
		s->cut_acked[i][0] = check_acked(s, i, s->cut_off->pnn);
		s->cut_acked[i][1] = check_acked(s, s->cut_off->pnn, i);
	}
}

/* For so long that nothing that is judged is of an older cut; no acknowledgement that had come before has
 * waited behind something that was held; nobody has just joined, whose pairs count from then on; and nobody
 * is about to leave, who says nothing */
static bool check_is_cut_off(const struct sim *s, const struct core *c)
{
	if (c->view->n > s->cut_members) /* one that returns from a split counts like a joiner */
		return false;
	for (size_t i = 0; i < c->view->n; i++)
		if (c->view->member[i].active_generation == 0 &&
		    s->generations_begun != s->cut_generations)
			return false;
	if (s->cut_off_us == 0 || s->now_us < s->cut_off_us + 1200ULL * s->timeout_ms)
		return false;
	for (uint32_t i = 0; i < s->n; i++) {
		const struct vengine *e = s->node[i].engine;

		if (e != NULL && e->core != NULL && e->core->node[i]->is_leaving)
			return false;
		if (s->cut_acked[i][0] != check_acked(s, i, s->cut_off->pnn) ||
		    s->cut_acked[i][1] != check_acked(s, s->cut_off->pnn, i))
			return false;
	}
	return true;
}

static bool has_same_plan(const struct vengine *a, const struct vengine *b)
{
	for (size_t i = 0; i < a->plan_n; i++)
		if (!incarnation_equal(a->plan[i], b->plan[i]))
			return false;
	return a->plan_n == b->plan_n;
}

void check_evicted(struct sim *s, struct vengine *e)
{
	s->evictions++;
	if (!check_had_cut(s, e->node->pnn))
		sim_fail(s, "eviction", "node %u is evicted, and its links were good",
			 e->node->pnn);
	if (s->cut_off != NULL && s->cut_off != e->node && e->plan_n > 2 &&
	    (s->cut_reported & 1U << e->node->pnn) == 0 && check_is_cut_off(s, e->core))
		sim_fail(s, "eviction", "node %u is evicted, not node %u, which has no link at all",
			 e->node->pnn, s->cut_off->pnn);
	for (const struct vengine *v = s->engines; v != NULL; v = v->next)
		if (v->is_evicted && v->generation == e->generation && s->parted_us == 0 &&
		    has_same_plan(v, e))
			sim_fail(s, "eviction", "nodes %u and %u are evicted from generation %u",
				 v->node->pnn, e->node->pnn, e->generation);
	e->is_evicted = true;
}
