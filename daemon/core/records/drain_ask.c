/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * drain_ask.c: DRAIN, by which a node announces to all others that it hands over its records, and their answer,
 * DRAINED, once they have stored all earlier records (drain.c says why).
 */
#include "drain.h"

/* ---- what a member answers to ---- */

uint64_t drain_handoffs(const struct core *c)
{
	return c->count.handoffs_out + c->count.vacuum_returned;
}

/* Whether an arrived record, or an order to adopt one, waits for the key's chain lock */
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
	struct packet p = { .type = PACKET_DRAINED, .ticket = c->records->drain_ticket[n->pnn.v] };

	c->records->drain_ticket[n->pnn.v] = 0;
	c->records->drain_questions--;
	packet_send(c, n->pnn, &p);
}

void drain_answer_all(struct core *c)
{
	if (c->records->drain_questions == 0 || !drain_is_settled(c))
		return;
	for (size_t i = 0; i < c->active.n; i++) {
		struct node *n = c->node[c->active.inc[i].pnn.v];

		if (c->records->drain_ticket[n->pnn.v] != 0)
			drain_answer(c, n);
	}
}

static void drain_asked(struct core *c, struct pnn from, const struct packet *p)
{
	struct node *n = c->node[from.v];

	if (p->ticket == 0) /* never a valid ticket */
		return;
	n->is_draining = p->drain != DRAIN_OFF;
	n->is_staying = p->drain == DRAIN_STAYING;
	n->is_leaving = p->drain == DRAIN_LEAVING;
	if (c->records->drain_ticket[n->pnn.v] == 0)
		c->records->drain_questions++;
	c->records->drain_ticket[n->pnn.v] = p->ticket;
	drain_answer_all(c);
	c->ops->status_changed(c->world);
}

/* ---- the question to all ---- */

void drain_ask(struct core *c)
{
	struct drain *d = c->records->drain;
	struct packet p = { .type = PACKET_DRAIN, .drain = (uint8_t)d->mode.state };

	p.ticket = ++d->ticket;
	d->has_asked = true;
	d->asked_handoffs = drain_handoffs(c);
	packet_ask_others(c, &p, &d->awaited);
}

static void drain_answered(struct core *c, struct pnn from, const struct packet *p)
{
	struct drain *d = c->records->drain;

	if (d != NULL && p->ticket == d->ticket)
		node_set_remove(&d->awaited, from);
}

void drain_packet(struct core *c, struct pnn from, const struct packet *p)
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

	return d->mode.state == DRAIN_LEAVING && d->has_asked && d->awaited.n == 0 &&
	       c->wire->loop.len == 0 && drain_is_settled(c);
}
