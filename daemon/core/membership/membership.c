/* SPDX-License-Identifier: GPL-3.0-or-later */
/* membership.c: the state of this layer, at the start of an engine and at its end. */
#include "membership.h"

#include <stdlib.h>

static struct incarnation *past_copy(const struct core_past *past)
{
	struct incarnation *list = core_alloc((past->n + 1) * sizeof(*list));

	if (past->n > 0)
		memcpy(list, past->active, past->n * sizeof(*list));
	return list;
}

void membership_init(struct core *c, const struct core_past *past)
{
	struct membership *m = core_alloc(sizeof(*m));

	m->topology = REASON_NO_PACEMAKER;
	m->reason = REASON_STARTING;
	m->generation = past->generation;
	m->was_outside = past->is_outside;
	m->known = past_copy(past);
	m->past = past_copy(past);
	m->known_n = m->past_n = past->n;
	c->membership = m;
	c->active.leader = PNN_UNKNOWN;
	view_init(c);
	/* Incarnations that were active before this start can be fenced from now on */
	for (size_t i = 0; i < m->known_n; i++)
		if (!node_is_self(c, m->known[i].pnn))
			c->ops->fence_watch(c->world, m->known[i]);
}

void membership_free(struct core *c)
{
	view_free(c);
	free(c->active.inc);
	free(c->membership->known);
	free(c->membership->past);
	free(c->membership->departed);
	free(c->membership);
}
