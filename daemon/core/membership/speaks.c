/* SPDX-License-Identifier: GPL-3.0-or-later */
/* speaks.c: which versions of the protocol may be used, given the releases that the members run. */
#include "membership.h"

bool self_speaks(const struct core *c, uint32_t protocol)
{
	return c->config.protocol == 0 || c->config.protocol >= protocol;
}

bool view_speaks(const struct core *c, uint32_t protocol)
{
	for (size_t i = 0; i < c->view->n; i++)
		if (c->view->member[i].is_compatible && c->view->member[i].protocol_max < protocol)
			return false;
	return true;
}

bool view_active_speak(const struct core *c, uint32_t protocol)
{
	for (size_t i = 0; i < c->active.n; i++)
		if (c->node[c->active.inc[i].pnn.v]->protocol < protocol)
			return false;
	return true;
}

bool plan_speaks(const struct core *c, uint32_t protocol)
{
	for (size_t i = 0; i < c->view->n; i++)
		if (c->view->member[i].is_planned && c->view->member[i].protocol_max < protocol)
			return false;
	return true;
}
