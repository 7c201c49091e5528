/* SPDX-License-Identifier: GPL-3.0-or-later */
/* conn_keep.c: the part of conn_share.h that lets a connection stay on its node when its address moves */
#include "conn_private.h"

#include <errno.h>
#include <stdlib.h>

#define HOP_BYTES ((size_t)2 * ctdb_address_SIZE)

static struct conn_hop *hop_find(const struct conn_place *p, uint32_t pnn)
{
	for (size_t i = 0; i < p->hops_n; i++)
		if (p->hops[i].pnn == pnn)
			return &p->hops[i];
	return NULL;
}

const struct ctdb_address *conn_next_hop(const struct conn_place *p, uint32_t pnn)
{
	const struct conn_hop *hop = hop_find(p, pnn);

	return hop != NULL ? &hop->ip : NULL;
}

bool conn_is_routed(const struct conn *x)
{
	return x->state == CONN_OPEN && hop_find(x->place, x->from) != NULL;
}

bool conn_outlives_move(const struct conns *s, const struct conn *x)
{
	return x->from == s->self ? x->keeping != CONN_NOT_KEPT : conn_is_routed(x);
}

bool conn_is_kept(const struct conns *s, const struct conn *x)
{
	return x->from != x->place->holder && conn_outlives_move(s, x);
}

/* ip NULL removes it. Returns whether anything has changed; without memory, nothing has. */
static bool hop_set(struct conn_place *p, uint32_t pnn, const struct ctdb_address *ip)
{
	struct conn_hop *hop = hop_find(p, pnn);

	if (ip == NULL) {
		if (hop != NULL)
			*hop = p->hops[--p->hops_n];
		return hop != NULL;
	}
	if (hop != NULL && ctdb_address_same_ip(&hop->ip, ip))
		return false;
	if (hop == NULL) {
		struct conn_hop *more = reallocarray(p->hops, p->hops_n + 1, sizeof(*more));

		if (more == NULL)
			return false;
		p->hops = more;
		hop = &more[p->hops_n++];
	}
	*hop = (struct conn_hop){ .pnn = pnn, .ip = *ip };
	return true;
}

/* This node's own next hop decides whether it forwards at all, so it concerns all connections. kept.c gives up those
 * that this node has kept. */
static void hop_changed(struct conns *s, struct conn_place *p, uint32_t pnn)
{
	bool has_given_up = pnn != s->self && pnn != p->holder && hop_find(p, pnn) == NULL;

	p->arrivals += pnn == p->holder && pnn != s->self;
	LIST_EACH (x, &p->conns, link) {
		if (x->state != CONN_OPEN || (x->from != pnn && pnn != s->self))
			continue;
		if (has_given_up)
			conns_make_old(s, x);
		else
			s->ops->changed(s->world, x);
	}
}

static bool hop_next(struct cursor *c, struct ctdb_address *ip, struct ctdb_address *hop)
{
	struct ctdb_connection pair;

	if (ctdb_address_decode(c, &pair.dst) != 0 || ctdb_address_decode(c, &pair.src) != 0 ||
	    !conn_normal(&pair))
		return false;
	*ip = pair.dst;
	*hop = pair.src;
	return true;
}

static bool hop_listed(struct slice list, const struct conn_place *p, struct ctdb_address *hop)
{
	struct cursor c = cursor_of(list.p, list.len);
	struct ctdb_address ip;

	while (hop_next(&c, &ip, hop))
		if (ctdb_address_same_ip(&ip, &p->ip))
			return true;
	return false;
}

int conns_take_hops(struct conns *s, uint32_t from, struct slice list)
{
	struct cursor c = cursor_of(list.p, list.len);
	struct ctdb_address ip, hop;
	bool has_changed = false;

	if (list.len > CONN_PLACES_MAX * HOP_BYTES)
		return -EBADMSG;
	while (c.left > 0) {
		if (!hop_next(&c, &ip, &hop))
			return -EBADMSG;
		(void)conn_place_find(&s->table, &ip, true);
	}
	LIST_EACH (p, &s->table.places, link) {
		if (!hop_set(p, from, hop_listed(list, p, &hop) ? &hop : NULL))
			continue;
		has_changed = true;
		hop_changed(s, p, from);
	}
	if (has_changed && from == s->self) {
		conns_send_news(s);
		s->ops->send_hops(s->world, CONN_ALL_NODES, list);
	}
	return 0;
}

void conns_send_hops(struct conns *s, uint32_t pnn)
{
	uint8_t list[CONN_PLACES_MAX * HOP_BYTES];
	struct writer w = writer_of(list, sizeof(list));

	LIST_EACH (p, &s->table.places, link) {
		const struct ctdb_address *hop = conn_next_hop(p, s->self);

		if (hop == NULL)
			continue;
		ctdb_address_encode(&w, &p->ip);
		ctdb_address_encode(&w, hop);
	}
	if (w.len > 0)
		s->ops->send_hops(s->world, pnn, slice_of(list, w.len));
}

size_t conns_keep(struct conns *s, struct conn_place *p)
{
	size_t n = 0;

	LIST_EACH (x, &p->conns, link) {
		if (x->state != CONN_OPEN || x->from != s->self || x->owner == 0)
			continue;
		x->keeping = CONN_KEPT;
		n++;
	}
	return n;
}

void conns_give_up(struct conns *s, struct conn *x)
{
	conns_make_old(s, x);
	conns_queue_change(s, CONN_CHANGE_OLD, x->place, x);
}

void conns_note_end(const struct conns *s, const struct conn *x)
{
	struct conn_place *p = x->place;

	if (!conn_is_kept(s, x))
		return;
	p->kept.ended = p->kept.ended_pnn == x->from ? p->kept.ended + 1 : 1;
	p->kept.ended_pnn = x->from;
	p->kept.ended_s = 0;
}

void conns_tickle_again(struct conns *s, const struct ctdb_address *ip)
{
	struct conn_place *p = conn_place_find(&s->table, ip, false);

	if (p != NULL && p->holder == s->self)
		s->needs_tickle = p->needs_tickle = true;
}
