/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * check_view.c: each view that becomes active keeps I4 and I5 (check.h), and there are no more generations
 * than reasons for one: changes of a group, and RESTARTs that were asked for. (That these end, too, is
 * checked in the end: scenario_end.c.)
 */
#include <stdlib.h>
#include <string.h>
#include "sim.h"

static bool active_has(const struct incarnation *active, size_t n, const struct vengine *v)
{
	for (size_t i = 0; i < n; i++) {
		if (active[i].pnn.v == v->node->pnn && active[i].boot_id == v->boot_id)
			return true;
	}
	return false;
}

/* Its place among all that have begun, from 1; 0: it has not */
static size_t check_generation_number(const struct sim *s, uint32_t generation,
				      const struct incarnation *active, size_t n)
{
	for (size_t i = s->generations_n; i-- > 0;) {
		const struct vgeneration *g = &s->generations[i];

		if (g->generation == generation && g->n == n &&
		    memcmp(g->active, active, n * sizeof(*active)) == 0)
			return i + 1;
	}
	return 0;
}

/* Whether somebody was told of this very view before */
static bool check_generation_known(struct sim *s, uint32_t generation,
				   const struct incarnation *active, size_t n)
{
	struct vgeneration *g;

	if (check_generation_number(s, generation, active, n) != 0)
		return true;
	if (s->generations_n == s->generations_size) {
		s->generations_size = s->generations_size ? 2 * s->generations_size : 16;
		s->generations = realloc(s->generations, s->generations_size * sizeof(*g));
		if (s->generations == NULL)
			abort();
	}
	g = &s->generations[s->generations_n++];
	memset(g, 0, sizeof(*g));
	g->generation = generation;
	g->n = n;
	memcpy(g->active, active, n * sizeof(*active));
	return false;
}

/* Generations have the numbers of earlier ones when nobody remembers those, as when all disks are new. Then records have
 * their rsns again, too: what was given with one of them then is not what is given with it now. */
static void check_generation_reused(struct sim *s)
{
	const struct vgeneration *g = &s->generations[s->generations_n - 1];

	if (s->generations_n > 1 && g->generation <= g[-1].generation)
		memset(s->given_n, 0, sizeof(s->given_n));
}

void check_activate(struct sim *s, struct vengine *e, uint32_t generation,
		    const struct incarnation *active, size_t n)
{
	struct incarnation list[SIM_NODES];

	if (n > SIM_NODES) {
		sim_fail(s, "view", "node %u activates with %zu nodes", e->node->pnn, n);
		return;
	}
	memset(list, 0, sizeof(list));
	for (size_t i = 0; i < n; i++) {
		size_t k = i;

		for (; k > 0 && list[k - 1].pnn.v > active[i].pnn.v; k--)
			list[k] = list[k - 1];
		list[k].pnn = active[i].pnn;
		list[k].boot_id = active[i].boot_id;
	}
	if (!active_has(list, n, e))
		return; /* it only hears of a view that it is not in */
	if (generation != e->plan_generation)
		sim_fail(s, "view",
			 "node %u is active in generation %u, which it was not told to keep (%u)",
			 e->node->pnn, generation, e->plan_generation);
	if (generation <= e->generation)
		sim_fail(s, "view", "node %u goes from generation %u to %u", e->node->pnn,
			 e->generation, generation);
	vadmin_take_over(s, e);
	e->generation = generation;
	e->nodes = 0;
	for (size_t i = 0; i < n; i++)
		e->nodes |= 1U << list[i].pnn.v;
	s->activations++;
	if (!check_generation_known(s, generation, list, n)) {
		check_generation_reused(s);
		check_replica_generation(s, list, n);
		if (++s->generations_begun > s->changes + s->restarts)
			sim_fail(s, "view",
				 "generation %u is the %lluth, after %llu changes of a group, and "
				 "%llu that were asked for",
				 generation, (unsigned long long)s->generations_begun,
				 (unsigned long long)s->changes, (unsigned long long)s->restarts);
		for (struct vengine *v = s->engines; v != NULL; v = v->next) {
			if (v->first_generation != 0 && vengine_can_write(v) &&
			    !active_has(list, n, v))
				sim_fail(s, "I5 (take-over)",
					 "generation %u starts on node %u without boot %llx of "
					 "node %u, whose clients can still write",
					 generation, e->node->pnn, (unsigned long long)v->boot_id,
					 v->node->pnn);
		}
	}
	e->activated_at = check_generation_number(s, generation, list, n);
	if (s->has_lock && !e->has_tried_lock)
		sim_fail(s, "admission",
			 "node %u is active, and has neither taken the lock nor been refused it",
			 e->node->pnn);
	if (e->first_generation == 0)
		e->first_generation = generation;
}

void check_multicast(struct sim *s, struct vengine *e, bool is_activate)
{
	if (is_activate && (!e->is_quorate || e->ring.node.v != e->quorum_ring.node.v ||
			    e->ring.seq != e->quorum_ring.seq))
		sim_fail(s, "I4 (quorum)", "node %u activates a view without quorum", e->node->pnn);
}

void check_freeze(struct sim *s, struct vengine *e)
{
	if (e->generation != 0 && !e->is_quorate && !e->file.is_freezing)
		sim_fail(s, "I4 (quorum)", "node %u has no quorum and does not stop its clients",
			 e->node->pnn);
}

void check_start_fails(struct sim *s, const struct vnode *n, enum reason why)
{
	if ((why == REASON_LOCK_NOT_SHARED || why == REASON_LOCK_UNCLEAR) && !s->was_lock_local)
		sim_fail(s, "admission", "node %u is kept out as %s, and all have the same lock",
			 n->pnn, reason_row(why)->name);
}
