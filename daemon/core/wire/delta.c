/* SPDX-License-Identifier: GPL-3.0-or-later */
/* delta.c: the memory for differences (delta.h), and its end. */
#include "delta.h"

#include <stdlib.h>
#include <zstd.h>

void delta_init(struct core *c)
{
	if (c->config.delta.min_bytes == 0)
		c->config.delta = (struct core_delta_limits){ .min_bytes = 4096,
							      .total_bytes = 32U << 20,
							      .idle_ms = 60000 };
	c->wire->delta.due_ms = UINT64_MAX;
}

/* Frees what all connections share */
void delta_free(struct core *c)
{
	ZSTD_freeCCtx(c->wire->delta.packer);
	ZSTD_freeDCtx(c->wire->delta.unpacker);
	free(c->wire->delta.spare);
	c->wire->delta = (struct wire_delta){ .due_ms = UINT64_MAX };
}

struct delta *delta_of(struct core *c, struct session *s)
{
	if (s->delta != NULL)
		return s->delta;
	if (c->wire->delta.due_ms == UINT64_MAX)
		c->wire->delta.due_ms = core_now(c) + c->config.delta.idle_ms;
	session_due(c, c->wire->delta.due_ms);
	s->delta = core_alloc(sizeof(*s->delta));
	return s->delta;
}

void delta_slot_clear(struct delta_slots *slots, size_t i)
{
	slots->bytes -= slots->slot[i].len;
	free(slots->slot[i].buf);
	slots->slot[i] = (struct delta_slot){ 0 };
}

void delta_slots_clear(struct delta_slots *slots)
{
	for (size_t i = 0; i < DELTA_SLOTS; i++)
		delta_slot_clear(slots, i);
}

void delta_forget(struct session *s)
{
	if (s->delta == NULL)
		return;
	delta_slots_clear(&s->delta->out);
	delta_slots_clear(&s->delta->in);
	free(s->delta->buf);
	free(s->delta);
	s->delta = NULL;
	s->is_staged = false;
}

/* The receiver waits twice as long as the sender uses its slots, for a difference may be on its way */
static void delta_expire(struct core *c, struct node *n)
{
	const uint64_t now = core_now(c), idle_ms = c->config.delta.idle_ms;
	struct delta *d = n->session.delta;

	if (now >= d->out.used_ms + idle_ms)
		delta_slots_clear(&d->out);
	if (now >= d->in.used_ms + 2 * idle_ms && !n->is_held)
		delta_slots_clear(&d->in);
	if (!n->is_connected || (d->out.bytes + d->in.bytes == 0 && !n->session.is_staged))
		delta_forget(&n->session);
}

void delta_tick(struct core *c)
{
	bool is_used = false;

	if (core_now(c) >= c->wire->delta.due_ms) {
		for (size_t i = 0; i < CORE_MAX_NODES; i++) {
			struct node *n = c->node[i];

			if (n != NULL && n->session.delta != NULL) {
				delta_expire(c, n);
				is_used |= n->session.delta != NULL;
			}
		}
		if (is_used)
			c->wire->delta.due_ms = core_now(c) + c->config.delta.idle_ms;
		else
			delta_free(c);
	}
	session_due(c, c->wire->delta.due_ms);
}
