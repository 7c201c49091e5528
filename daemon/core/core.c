/* SPDX-License-Identifier: GPL-3.0-or-later */
/* core.c: one node's life: its making and its end, time, and clients that are gone. */
#include <stdlib.h>
#include "internal.h"

struct core *core_new(const struct core_config *config, const struct core_ops *ops, void *world)
{
	struct core *c;
	struct node *self;

	if (config->self.pnn >= CORE_MAX_NODES || config->self.boot_id == 0)
		return NULL;
	c = core_alloc(sizeof(*c));
	c->config = *config;
	c->ops = ops;
	c->world = world;
	c->self = config->self.pnn;
	c->leader = CORE_UNKNOWN_PNN;
	view_init(c);
	c->topology = REASON_NO_PACEMAKER;
	c->generation = config->past.generation;
	c->was_outside = config->past.is_outside;
	c->reason = REASON_STARTING;
	core_fencing_rules(c, config->fences_at_once, config->allow_unfenced, config->has_two_node,
			   config->nodes);
	c->parked_due_ms = UINT64_MAX;
	c->sessions.due_ms = UINT64_MAX;
	if (config->past.n > 0) {
		c->known_n = c->past_n = config->past.n;
		c->known = core_alloc(c->known_n * sizeof(*c->known));
		memcpy(c->known, config->past.active, c->known_n * sizeof(*c->known));
		c->past = core_alloc(c->past_n * sizeof(*c->past));
		memcpy(c->past, c->known, c->past_n * sizeof(*c->past));
	}
	c->config.past.active = NULL;
	self = node_get(c, c->self);
	self->boot_id = config->self.boot_id;
	self->is_connected = true;
	self->is_untold = true;
	memcpy(self->name, config->node_name, sizeof(self->name));
	memcpy(self->address, config->address, sizeof(self->address));
	/* What was active before this start can be fenced from now on */
	for (size_t i = 0; i < c->known_n; i++)
		if (c->known[i].pnn != c->self)
			ops->fence_watch(world, c->known[i]);
	return c;
}

void core_free(struct core *c)
{
	if (c == NULL)
		return;
	for (size_t i = 0; i < CORE_MAX_NODES; i++) {
		free(c->named[i]);
		if (c->node[i] == NULL)
			continue;
		session_free(&c->node[i]->session);
		free(c->node[i]->report);
		free(c->node[i]);
	}
	parts_free(c);
	for (size_t i = 0; i < c->db_n; i++)
		free(c->db[i]);
	view_free(c);
	free(c->loop.buf);
	free(c->looping.buf);
	free(c->active);
	free(c->known);
	free(c->past);
	free(c->departed);
	free(c->scratch);
	free(c);
}

/* ---- time ---- */

void core_timeouts(struct core *c, const struct core_config *config)
{
	c->config.state_timeout_ms = config->state_timeout_ms;
	c->config.peer_timeout_ms = config->peer_timeout_ms;
	c->config.lock_timeout_ms = config->lock_timeout_ms;
	c->config.fence_grace_ms = config->fence_grace_ms;
	c->config.revoke_timeout_ms = config->revoke_timeout_ms;
}

void core_tick(struct core *c)
{
	if (c->is_retired)
		return;
	c->tick_ms = core_now(c);
	parts_tick(c);
	core_run(c);
}

uint64_t core_deadline_ms(const struct core *c)
{
	return c->is_retired ? UINT64_MAX : parts_deadline(c);
}

void core_client_gone(struct core *c, uint64_t client)
{
	parts_client_gone(c, client);
	core_run(c);
}
