/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * drain_ask.c: DRAIN, by which a node announces to all others that it hands over its records, and their answer,
 * DRAINED, when what came before is stored (drain.c says why).
 */
#include "drain.h"

#define DRAIN_PROTOCOL 3 /* the first that knows DRAIN */

/* ---- what a member answers to ---- */

uint64_t drain_handoffs(const struct core *c)
{
	return c->count.handoffs_out + c->count.vacuum_returned;
}

/* A record that has come, or an order to adopt one, waits for its chain lock */
static bool keystate_has_arrival(const struct core *c, const struct keystate *k)
{
	TAILQ_EACH (o, &k->ops, link) {
		struct packet p;

		if (!o->is_call && o->generation == c->active.generation &&
		    packet_decode(slice_of(o->data, o->len), &p) == 0 &&
		    (p.type == PACKET_GRANT || p.type == PACKET_ADOPT))
			return true;
	}
	return false;
}

static bool records_are_stored(const struct core *c)
{
	for (size_t i = 0; i < c->records->keys.buckets; i++)
		LIST_EACH (k, &c->records->keys.bucket[i], link)
			if (keystate_has_arrival(c, k))
				return false;
	return true;
}

bool drain_is_settled(const struct core *c)
{
	return c->is_active && !c->is_recovering && c->records->locations.orphans == 0 &&
	       records_are_stored(c);
}

static void drain_answer(struct core *c, struct node *n)
{
	struct packet p = { .type = PACKET_DRAINED, .ticket = c->records->drain_ticket[n->pnn] };

	c->records->drain_ticket[n->pnn] = 0;
	c->records->drain_questions--;
	packet_send(c, n->pnn, &p);
}

void drain_answer_all(struct core *c)
{
	if (c->records->drain_questions == 0 || !drain_is_settled(c))
		return;
	for (size_t i = 0; i < c->active.n; i++) {
		struct node *n = c->node[c->active.inc[i].pnn];

		if (c->records->drain_ticket[n->pnn] != 0)
			drain_answer(c, n);
	}
}

static void drain_asked(struct core *c, uint32_t from, const struct packet *p)
{
	struct node *n = c->node[from];

	if (p->ticket == 0) /* no node asks with it */
		return;
	n->is_draining = p->drain != DRAIN_OFF;
	n->is_leaving = p->drain == DRAIN_LEAVING;
	if (c->records->drain_ticket[n->pnn] == 0)
		c->records->drain_questions++;
	c->records->drain_ticket[n->pnn] = p->ticket;
	drain_answer_all(c);
	c->ops->status_changed(c->world);
}

/* ---- the question to all ---- */

void drain_ask(struct core *c)
{
	struct drain *d = c->records->drain;
	struct packet p = { .type = PACKET_DRAIN, .drain = (uint8_t)d->mode };

	p.ticket = ++d->ticket;
	d->has_asked = true;
	d->asked_handoffs = drain_handoffs(c);
	memset(d->awaited, 0, sizeof(d->awaited));
	d->awaited_n = 0;
	for (size_t i = 0; i < c->active.n; i++) {
		uint32_t pnn = c->active.inc[i].pnn;

		if (pnn == c->self || c->node[pnn]->protocol < DRAIN_PROTOCOL)
			continue;
		d->awaited[pnn / 64] |= 1ULL << pnn % 64;
		d->awaited_n++;
		packet_send(c, pnn, &p);
	}
}

static void drain_answered(struct core *c, uint32_t from, const struct packet *p)
{
	struct drain *d = c->records->drain;
	uint64_t bit = 1ULL << from % 64;

	if (d == NULL || p->ticket != d->ticket || (d->awaited[from / 64] & bit) == 0)
		return;
	d->awaited[from / 64] &= ~bit;
	d->awaited_n--;
}

void drain_packet(struct core *c, uint32_t from, const struct packet *p)
{
	if (p->type == PACKET_DRAIN)
		drain_asked(c, from, p);
	else
		drain_answered(c, from, p);
	drain_tick(c);
}

bool drain_is_sure(const struct core *c)
{
	const struct drain *d = c->records->drain;

	return d->mode == DRAIN_LEAVING && d->has_asked && d->awaited_n == 0 &&
	       c->wire->loop.len == 0 && drain_is_settled(c);
}
