/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * probe.c: traffic that shows whether a link works, for link.c to judge.
 *
 * A port with a wrong MTU loses large packets and passes small ones. If only real traffic found that out, one pair of
 * the faulty node would be cut while its others look fine, and the healthy end of that pair might be evicted. So each
 * pair, idle or busy, regularly carries a probe that fills the largest Ethernet frame. All pairs of a faulty node then
 * stop together.
 *
 * The probe is an ECHO, which comes back whole as ECHOED: one answer proves both directions. A new connection carries
 * one at once, and counts for a joiner only when the answer is there. At most one is under way in a session, so they
 * do not pile up behind one that is stuck.
 */
#include <stdlib.h>
#include "membership.h"

void probe_send(struct core *c, struct node *n)
{
	struct packet echo = { .type = PACKET_ECHO };
	uint8_t *padding;

	if (n->session.awaits_echo || c->config.probe_bytes == 0)
		return;
	n->session.awaits_echo = true;
	n->session.echo_ms = core_now(c);
	padding = core_alloc(c->config.probe_bytes);
	echo.data = slice_of(padding, c->config.probe_bytes);
	packet_send(c, n->pnn, &echo);
	free(padding);
}

void probe_link_up(struct core *c, struct node *n)
{
	n->session.has_echoed = false;
	probe_send(c, n);
}

/* While this node holds back a packet for a later generation, it cannot read the answer behind it */
bool probe_has_passed(const struct core *c, const struct node *n)
{
	return n->is_connected &&
	       (n->session.has_echoed || n->is_held || c->config.probe_bytes == 0);
}

void probe_packet(struct core *c, struct pnn from, const struct packet *p)
{
	const struct packet echoed = { .type = PACKET_ECHOED, .data = p->data };
	struct session *s = &c->node[from.v]->session;

	if (p->type == PACKET_ECHO) {
		packet_send(c, from, &echoed);
		return;
	}
	s->awaits_echo = false;
	if (s->has_echoed)
		return;
	s->has_echoed = true;
	link_tell(c);
}
