/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * input.c: packets from other nodes, and from this node to itself, on their way to the part that they are for
 * (packet.def).
 */
#include <errno.h>
#include <stdlib.h>
#include "delta.h"

void wire_init(struct core *c)
{
	c->wire = core_alloc(sizeof(*c->wire));
	c->wire->sessions.due_ms = UINT64_MAX;
	delta_init(c);
}

void wire_free(struct core *c)
{
	delta_free(c);
	free(c->wire->loop.buf);
	free(c->wire->looping.buf);
	free(c->wire);
}

/* Whether the packet is still current. Even one to this node itself may be out of date. */
static bool packet_counts(const struct core *c, const struct packet *p)
{
	if (!packet_is_of_generation(p->type))
		return true;
	return p->generation == c->active.generation && !parts_is_past(c, p);
}

/* Frees a buffer that a large commit has enlarged */
static void loop_shrink(struct loop *l)
{
	if (l->size > 16U << 20) {
		free(l->buf);
		*l = (struct loop){ 0 };
	}
}

void core_run(struct core *c)
{
	if (c->wire->is_looping)
		return;
	c->wire->is_looping = true;
	while (c->wire->loop.len > 0) {
		struct loop now = c->wire->loop;
		struct packet p;

		c->wire->loop = c->wire->looping; /* what is sent from now on goes there */
		c->wire->looping = now;
		c->wire->loop.len = 0;
		for (size_t at = 0; at < now.len; at += p.raw.len) {
			uint32_t len;

			memcpy(&len, now.buf + at, sizeof(len));
			if (packet_decode(slice_of(now.buf + at, len), &p) != 0)
				bug("a packet to this node itself is malformed: type=%u", p.type);
			if (!c->is_retired && packet_counts(c, &p))
				parts_packet(c, c->self, &p);
		}
	}
	c->wire->is_looping = false;
	loop_shrink(&c->wire->loop);
	loop_shrink(&c->wire->looping);
}

int core_peer_input(struct core *c, struct pnn pnn, struct slice raw)
{
	struct node *n = node_find(c, pnn);
	struct session *s;
	struct packet p;
	bool is_ack_due;

	if (c->is_retired)
		return CORE_TAKEN;
	if (n == NULL || !n->is_connected || node_is_self(c, pnn) || packet_decode(raw, &p) != 0)
		return -EBADMSG;
	if (p.type == PACKET_DELTA)
		return delta_input(c, n, &p);
	s = &n->session;
	if (p.ack >= s->next_seq)
		return -EBADMSG; /* acknowledges a packet that was never sent */
	session_acked(s, p.ack);
	if (p.type == PACKET_ACK)
		return CORE_TAKEN;
	if (p.seq <= s->received_seq)
		return CORE_TAKEN; /* a duplicate after a reconnect */
	if (p.seq != s->received_seq + 1)
		return -EBADMSG;
	/* R1: a packet waits, with all behind it, if its generation is not active here yet, or its database is about
	 * to be attached */
	if (packet_is_of_generation(p.type)) {
		if (p.generation > c->active.generation) {
			n->is_held = true;
			return CORE_HOLD;
		}
		if (p.generation == c->active.generation && packet_is_of_database(p.type) &&
		    !parts_is_past(c, &p) && !parts_has_db(c, p.db_id) && !n->is_shunned) {
			n->is_held = true;
			return CORE_HOLD;
		}
	}
	n->is_held = false;
	is_ack_due = session_received(c, s, p.seq, raw.len);
	c->count.packets_received++;
	if (packet_is_of_generation(p.type) &&
	    (p.generation != c->active.generation || parts_is_past(c, &p) || !c->is_active ||
	     !n->is_active || n->is_shunned))
		return CORE_TAKEN;
	parts_packet(c, pnn, &p);
	if (is_ack_due)
		session_tick(c, n);
	core_run(c);
	return CORE_TAKEN;
}
