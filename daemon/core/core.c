/* SPDX-License-Identifier: GPL-3.0-or-later */
/* core.c: one node's life: its making and its end, time, and clients that are gone. */
#include <stdlib.h>
#include "daemon/core/replicas/floor.h"

struct core *core_new(const struct core_config *config, const struct core_ops *ops, void *world)
{
	struct core *c;
	struct node *self;

	if (!pnn_is_valid(config->self.pnn) || config->self.boot_id == 0)
		return NULL;
	c = core_alloc(sizeof(*c));
	c->config = *config;
	c->config.past.active = NULL;
	c->ops = ops;
	c->world = world;
	c->log = (struct fsm_log){ ops->log, ops->is_logged, world };
	c->self = config->self.pnn;
	core_fencing_rules(c, config->fences_at_once, config->allow_unfenced, config->has_two_node,
			   config->nodes);
	self = node_get(c, c->self);
	self->boot_id = config->self.boot_id;
	self->is_connected = true;
	self->is_untold = true;
	memcpy(self->name, config->node_name, sizeof(self->name));
	memcpy(self->address, config->address, sizeof(self->address));
	wire_init(c);
	membership_init(c, &config->past);
	databases_init(c);
	records_init(c);
	replicas_init(c);
	floors_init(c);
	return c;
}

void core_free(struct core *c)
{
	if (c == NULL)
		return;
	parts_free(c);
	free(c->replicas);
	free(c->records);
	databases_free(c);
	membership_free(c);
	wire_free(c);
	for (size_t i = 0; i < CORE_MAX_NODES; i++) {
		if (c->node[i] != NULL)
			session_free(&c->node[i]->session);
		free(c->node[i]);
		free(c->named[i]);
	}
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
