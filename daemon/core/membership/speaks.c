/* SPDX-License-Identifier: GPL-3.0-or-later */
/* speaks.c: which versions of the protocol may be used, given the releases that the members run. */
#include "membership.h"

bool self_speaks(const struct core *c, uint32_t protocol)
{
	return c->config.protocol == 0 || c->config.protocol >= protocol;
}

static uint32_t oldest_protocol(const struct view *v, bool of_plan)
{
	uint32_t protocol = UINT32_MAX;

	VIEW_EACH (m, v)
		if ((of_plan ? m->is_planned : m->is_compatible) && m->protocol_max < protocol)
			protocol = m->protocol_max;
	return protocol;
}

uint32_t view_protocol(const struct view *v)
{
	return oldest_protocol(v, false);
}

bool view_speaks(const struct core *c, uint32_t protocol)
{
	return view_protocol(c->view) >= protocol;
}

bool view_active_speak(const struct core *c, uint32_t protocol)
{
	for (size_t i = 0; i < c->active.n; i++)
		if (c->node[c->active.inc[i].pnn.v]->protocol < protocol)
			return false;
	return true;
}

uint32_t plan_protocol(const struct view *v)
{
	return oldest_protocol(v, true);
}

bool plan_speaks(const struct core *c, uint32_t protocol)
{
	return plan_protocol(c->view) >= protocol;
}
