/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * space.c: nodes that are short of free space, in the seeds of lost.c. Some become so, or all at once, and
 * leave if they can (core_can_leave()); but never all.
 */
#include "sim.h"

static void vspace_leave(struct sim *s, struct vnode *n)
{
	bool is_last = true;

	n->is_out = true;
	for (uint32_t i = 0; i < s->n; i++) {
		const struct vnode *o = &s->node[i];

		/* one that has come back may not have looked yet */
		is_last &=
		    o == n || (o->is_out && (o->engine == NULL || !vengine_serves(o->engine)));
	}
	if (is_last)
		sim_fail(s, "space", "node %u leaves for want of room, and all others have",
			 n->pnn);
	sim_trace(s, "node %u: has no room, and leaves", n->pnn);
	vengine_leave(s, n->engine);
}

static void vspace_on_poll(struct sim *s, void *object, void *data, uint64_t number)
{
	struct vnode *n = object;
	struct vengine *e = n->engine;

	(void)data;
	(void)number;
	if (e != NULL && vengine_serves(e) && !e->is_leaving) {
		n->is_out = false;
		core_short(e->core, n->is_short && !s->is_healing);
		if (n->is_short && !s->is_healing && n->is_wanted && core_can_leave(e->core))
			vspace_leave(s, n);
		vengine_after(e);
	}
	if (!s->is_healing)
		event_after(s, 20000 + random_next(&s->losses) % 20000, vspace_on_poll, n, NULL, 0);
}

static void vspace_on_change(struct sim *s, void *object, void *data, uint64_t number)
{
	bool is_all = random_next(&s->losses) % 3 == 0, is_short = random_next(&s->losses) % 2 == 0;
	uint64_t one = random_next(&s->losses) % s->n;

	(void)object;
	(void)data;
	(void)number;
	for (uint32_t i = 0; i < s->n; i++)
		if (is_all || i == one)
			s->node[i].is_short = is_short;
	if (!s->is_healing)
		event_after(s, s->fault_us + random_next(&s->losses) % (2 * s->fault_us),
			    vspace_on_change, NULL, NULL, 0);
}

void vroom_begin(struct sim *s)
{
	if (!s->has_losses || s->is_rolling)
		return;
	for (uint32_t i = 0; i < s->n; i++)
		event_after(s, random_next(&s->losses) % 20000, vspace_on_poll, &s->node[i], NULL,
			    0);
	event_after(s, random_next(&s->losses) % (4 * s->fault_us), vspace_on_change, NULL, NULL,
		    0);
}
