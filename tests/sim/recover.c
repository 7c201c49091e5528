/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * recover.c: an admin has the cluster begin new generations (`ctdb recover`, `cotdb reclock test`), in a third of the
 * seeds: on any node, now and then several times at once. Nothing else may come of that.
 *
 * It has its own random generator, so that seeds without it run as before.
 */
#include "sim.h"

static void vrecover_on_turn(struct sim *s, void *object, void *data, uint64_t number)
{
	(void)object;
	(void)data;
	(void)number;
	if (s->is_healing)
		return;
	event_after(s, s->fault_us / 4 + random_next(&s->recovers) % s->fault_us, vrecover_on_turn,
		    NULL, NULL, 0);
	for (uint64_t k = random_next(&s->recovers) % 4; k < 4; k++) {
		struct vnode *n = &s->node[random_next(&s->recovers) % s->n];

		if (n->engine == NULL || !vengine_serves(n->engine))
			continue;
		if (k == 2 && core_step_down(n->engine->core) == NULL)
			sim_trace(s, "node %u: the leader is asked to step down", n->pnn);
		else
			sim_trace(s, "node %u: a new generation is asked for: %d", n->pnn,
				  core_recover(n->engine->core));
		vengine_after(n->engine);
	}
}

void vrecover_begin(struct sim *s)
{
	random_seed(&s->recovers, s->seed ^ 0x2EC0);
	if (random_next(&s->recovers) % 3 == 0)
		event_after(s, random_next(&s->recovers) % (4 * s->fault_us), vrecover_on_turn,
			    NULL, NULL, 0);
}
