/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * conn_share.c: see the header.
 *
 * A client is tickled once too often rather than once too seldom: a live connection answers a tickle, and goes on. So
 * in doubt a connection counts as old. Only the node that got an address last decides when its old connections are
 * forgotten; that report may be late, and is ignored when the address has moved on.
 *
 * Nodes may disagree about who got it last while the address moves quickly, or when two nodes have it. So when the
 * holder has lost it, a node that still has it is the holder again, and tickles the clients of the other one.
 *
 * The nodes' lists of service addresses change at different moments. So a node reports its own connections only at
 * addresses of its own list, and keeps what others report whatever its list says.
 */
#include "conn_private.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#define CHANGE_MAX 38U /* bytes */
#define OLD_MAX_S  7200U

struct conns *conns_new(uint32_t self, uint64_t seed, const struct conn_ops *ops, void *world)
{
	struct conns *s = calloc(1, sizeof(*s));

	if (s == NULL)
		return NULL;
	s->self = self;
	s->ops = ops;
	s->world = world;
	if (conn_table_open(&s->table, seed) == 0)
		return s;
	free(s);
	return NULL;
}

void conns_free(struct conns *s)
{
	if (s == NULL)
		return;
	conn_table_close(&s->table);
	free(s);
}

/* ---- what is sent ---- */

static size_t ip_len(const struct conn_place *p)
{
	return p->ip.family == AF_INET ? 4 : 16;
}

/* x: NULL for ARRIVED, TICKLED and LEFT. The writer has space for CHANGE_MAX. */
static void change_write(struct writer *w, enum conn_change change, const struct conn_place *p,
			 const struct conn *x)
{
	writer_u8(w, (uint8_t)change);
	writer_u8(w, p->ip.family == AF_INET ? 4 : 6);
	writer_bytes(w, p->ip.ip, ip_len(p));
	if (x == NULL)
		return;
	writer_bytes(w, x->client, ip_len(p));
	writer_u16(w, x->client_port);
	writer_u16(w, x->port);
}

void conns_send_news(struct conns *s)
{
	if (s->news_len > 0)
		s->ops->send(s->world, CONN_ALL_NODES, slice_of(s->news, s->news_len));
	s->news_len = 0;
}

void conns_queue_change(struct conns *s, enum conn_change change, const struct conn_place *p,
			const struct conn *x)
{
	struct writer w;

	if (!p->is_shared)
		return;
	if (s->news_len + CHANGE_MAX > sizeof(s->news))
		conns_send_news(s);
	w = writer_of(s->news + s->news_len, sizeof(s->news) - s->news_len);
	change_write(&w, change, p, x);
	s->news_len += w.len;
}

static enum conn_change change_of(const struct conn *x)
{
	if (x->state == CONN_ADDED)
		return CONN_CHANGE_ADDED;
	if (x->state == CONN_OLD || (x->place->has_left && x->keeping == CONN_NOT_KEPT))
		return CONN_CHANGE_OLD;
	return CONN_CHANGE_OPEN;
}

/* ---- places ---- */

static bool is_holder(const struct conns *s, const struct conn_place *p)
{
	return p->holder == s->self;
}

/* If the address has become a service address, reports this node's connections to the others */
static void place_share_if_listed(struct conns *s, struct conn_place *p)
{
	if (p->is_shared || !s->ops->is_service_address(s->world, &p->ip))
		return;
	p->is_shared = true;
	LIST_EACH (x, &p->conns, link)
		if (x->from == s->self)
			conns_queue_change(s, change_of(x), p, x);
}

static void conn_set(struct conns *s, struct conn *x, enum conn_state state, uint32_t from,
		     uint64_t owner)
{
	if (state != CONN_OPEN || from != s->self)
		x->keeping = CONN_NOT_KEPT;
	x->state = state;
	x->from = from;
	x->owner = owner;
	s->ops->changed(s->world, x);
}

static void conn_forget(struct conns *s, struct conn *x)
{
	conn_set(s, x, CONN_OLD, CONN_NO_NODE, 0);
	conn_free(&s->table, x);
}

void conns_make_old(struct conns *s, struct conn *x)
{
	conn_set(s, x, CONN_OLD, CONN_NO_NODE, 0);
	x->place->quiet_s = 0;
	if (is_holder(s, x->place))
		s->needs_tickle = x->place->needs_tickle = true;
}

/* Marks that node's open connections as old, unless it keeps them */
static void make_old_of(struct conns *s, struct conn_place *p, uint32_t pnn)
{
	LIST_EACH (x, &p->conns, link)
		if (x->state == CONN_OPEN && x->from == pnn && !conn_outlives_move(s, x))
			conns_make_old(s, x);
}

/* Makes this node the holder: only the connections of its own processes are alive, and those that others keep */
static void place_hold(struct conns *s, struct conn_place *p)
{
	p->holder = s->self;
	conns_queue_change(s, CONN_CHANGE_ARRIVED, p, NULL);
	LIST_EACH (x, &p->conns, link) {
		x->keeping = CONN_NOT_KEPT;
		if (x->state == CONN_OPEN && x->from == s->self && x->owner != 0)
			conns_queue_change(s, CONN_CHANGE_OPEN, p, x);
		else if (!conn_outlives_move(s, x))
			conns_make_old(s, x);
	}
	/* Even without old connections: late reports may bring some, and the neighbours need the announcement */
	s->needs_tickle = p->needs_tickle = true;
}

/* That node does not have the address any more */
static void place_lost(struct conns *s, struct conn_place *p, uint32_t pnn)
{
	make_old_of(s, p, pnn);
	if (p->holder != pnn)
		return;
	p->holder = CONN_NO_NODE;
	if (p->is_here)
		place_hold(s, p);
}

/* ---- connections of this node ---- */

/* Finds the connection that a client of the engine names, or with `make` adds it. NULL: it is unknown, or cannot be
 * added */
static struct conn *conn_of(struct conns *s, const struct ctdb_connection *given, bool make)
{
	struct ctdb_connection c = *given;
	struct conn_place *p = conn_normal(&c) ? conn_place_find(&s->table, &c.dst, make) : NULL;
	struct conn *x;

	if (p == NULL)
		return NULL;
	place_share_if_listed(s, p);
	x = conn_find(&s->table, p, &c);
	return x == NULL && make ? conn_make(&s->table, p, &c) : x;
}

void conns_opened(struct conns *s, uint64_t owner, const struct ctdb_connection *c)
{
	struct conn *x = conn_of(s, c, true);
	bool is_known;

	if (x == NULL)
		return;
	is_known = x->state == CONN_OPEN && x->from == s->self;
	conn_set(s, x, CONN_OPEN, s->self, owner);
	if (!is_known)
		conns_queue_change(s, change_of(x), x->place, x);
}

static struct conn *find_owned(struct conns *s, uint64_t owner, const struct ctdb_connection *c)
{
	struct conn *x = conn_of(s, c, false);

	return x != NULL && x->state == CONN_OPEN && x->owner == owner ? x : NULL;
}

void conns_ended(struct conns *s, uint64_t owner, const struct ctdb_connection *c)
{
	struct conn *x = find_owned(s, owner, c);

	if (x == NULL)
		return;
	if (x->keeping == CONN_NOT_KEPT && x->place->has_left && x->place->is_shared) {
		conns_make_old(s, x);
		return;
	}
	conns_note_end(s, x);
	conns_queue_change(s, CONN_CHANGE_ENDED, x->place, x);
	if (x->keeping != CONN_NOT_KEPT) /* the network may not let smbd's FIN pass */
		conns_give_up(s, x);
	else
		conn_forget(s, x);
}

void conns_passed(struct conns *s, uint64_t owner, const struct ctdb_connection *c)
{
	struct conn *x = find_owned(s, owner, c);

	if (x != NULL)
		x->owner = 0;
}

void conns_added(struct conns *s, const struct ctdb_connection *c)
{
	struct conn *x = conn_of(s, c, true);

	/* Only a new entry or an old one: NFS reconnects from the same port */
	if (x == NULL || x->state != CONN_OLD)
		return;
	x->state = CONN_ADDED;
	conns_queue_change(s, CONN_CHANGE_ADDED, x->place, x);
}

void conns_removed(struct conns *s, const struct ctdb_connection *c)
{
	struct conn *x = conn_of(s, c, false);

	/* A connection that a move would keep is not tickled anyway, and has to stay known */
	if (x == NULL || conn_is_routed(x))
		return;
	conns_queue_change(s, CONN_CHANGE_REMOVED, x->place, x);
	conn_forget(s, x);
}

/* ---- service addresses ---- */

void conns_arrived(struct conns *s, const struct ctdb_address *ip, const char *interface)
{
	struct conn_place *p = conn_place_find(&s->table, ip, true);

	if (p == NULL)
		return;
	snprintf(p->interface, sizeof(p->interface), "%s", interface);
	p->is_here = true;
	p->has_left = false;
	p->is_shared = true;
	place_hold(s, p);
}

static void place_leave(struct conns *s, struct conn_place *p)
{
	p->is_here = false;
	p->has_left = true;
	p->needs_tickle = p->is_tickling = false;
	if (conn_next_hop(p, s->self) != NULL) /* the others take LEFT for a promise to keep all */
		LIST_EACH (x, &p->conns, link)
			if (x->state == CONN_OPEN && x->from == s->self &&
			    x->keeping == CONN_NOT_KEPT)
				conns_queue_change(s, CONN_CHANGE_OLD, p, x);
	if (is_holder(s, p))
		p->holder = CONN_NO_NODE;
	else if (p->holder != CONN_NO_NODE) /* another node was faster: take_arrived() */
		make_old_of(s, p, s->self);
	conns_queue_change(s, CONN_CHANGE_LEFT, p, NULL);
}

void conns_left(struct conns *s, const struct ctdb_address *ip)
{
	struct conn_place *p = conn_place_find(&s->table, ip, true);

	if (p != NULL)
		place_leave(s, p);
}

static void forget_old(struct conns *s, struct conn_place *p)
{
	LIST_EACH (x, &p->conns, link)
		if (x->state == CONN_OLD)
			conn_free(&s->table, x);
}

void conns_tickled(struct conns *s, const struct ctdb_address *ip)
{
	struct conn_place *p = conn_place_find(&s->table, ip, false);

	/* More connections may have become old meanwhile; then tickling starts again */
	if (p == NULL || !is_holder(s, p) || p->needs_tickle)
		return;
	p->is_tickling = false;
	forget_old(s, p);
	conns_queue_change(s, CONN_CHANGE_TICKLED, p, NULL);
}

/* ---- other nodes ---- */

void conns_node_gone(struct conns *s, uint32_t pnn)
{
	(void)conns_take_hops(s, pnn, slice_of(NULL, 0));
	LIST_EACH (p, &s->table.places, link)
		place_lost(s, p, pnn);
}

struct snapshot {
	struct conns *s;
	uint32_t pnn;
	struct writer w;
};

static void snapshot_add(struct snapshot *a, enum conn_change change, const struct conn_place *p,
			 const struct conn *x)
{
	if (a->w.len + CHANGE_MAX > a->w.size) {
		a->s->ops->send(a->s->world, a->pnn, slice_of(a->w.p, a->w.len));
		a->w.len = 0;
	}
	change_write(&a->w, change, p, x);
}

/* Sends this node's own connections, which only it knows, and all old ones. Every node sends the old ones, because a
 * single sender might fail meanwhile. */
void conns_node_back(struct conns *s, uint32_t pnn)
{
	struct snapshot a = { .s = s, .pnn = pnn };

	conns_send_news(s);
	conns_send_hops(s, pnn);
	a.w = writer_of(s->news, sizeof(s->news)); /* it is empty, and nobody adds to it here */
	LIST_EACH (p, &s->table.places, link) {
		if (is_holder(s, p))
			snapshot_add(&a, CONN_CHANGE_ARRIVED, p, NULL);
		LIST_EACH (x, &p->conns, link)
			if (x->state != CONN_OPEN || (x->from == s->self && p->is_shared))
				snapshot_add(&a, change_of(x), p, x);
	}
	if (a.w.len > 0)
		s->ops->send(s->world, pnn, slice_of(a.w.p, a.w.len));
}

/* An address has arrived on another node. If this node has not seen it leave yet, its processes keep their
 * connections until conns_left(). */
static void take_arrived(struct conns *s, uint32_t from, struct conn_place *p)
{
	p->holder = from;
	p->arrivals++;
	p->needs_tickle = p->is_tickling = false;
	LIST_EACH (x, &p->conns, link)
		if ((x->from != s->self || p->has_left) && !conn_outlives_move(s, x))
			conns_make_old(s, x);
}

static void take_open(struct conns *s, uint32_t from, struct conn *x)
{
	const uint64_t keeper = x->keeping != CONN_NOT_KEPT ? x->owner : 0;

	conn_set(s, x, CONN_OPEN, from, 0);
	if (keeper != 0)
		s->ops->superseded(s->world, keeper, x->place);
	/* A late report from the previous holder */
	if (is_holder(s, x->place) && x->place->is_tickling && !conn_outlives_move(s, x))
		conns_make_old(s, x);
}

/* Applies another node's change of one connection */
static void take_change(struct conns *s, uint32_t from, enum conn_change change,
			struct conn_place *p, const struct ctdb_connection *c)
{
	struct conn *x = conn_find(&s->table, p, c);
	bool is_new = x == NULL;

	switch (change) {
	case CONN_CHANGE_ENDED:
		if (x == NULL || x->state != CONN_OPEN || x->from != from)
			return;
		conns_note_end(s, x);
		conn_forget(s, x);
		return;
	case CONN_CHANGE_REMOVED:
		if (x != NULL && !conn_is_routed(x))
			conn_forget(s, x);
		return;
	default:
		break;
	}
	if (is_new)
		x = conn_make(&s->table, p, c);
	if (x == NULL)
		return;
	if (change == CONN_CHANGE_OPEN)
		take_open(s, from, x);
	else if (change == CONN_CHANGE_ADDED && x->state == CONN_OLD)
		x->state = CONN_ADDED;
	else if (change == CONN_CHANGE_OLD && (is_new || x->from == from))
		conns_make_old(s, x);
}

static int read_address(struct cursor *c, uint16_t family, struct ctdb_address *a)
{
	size_t len = family == AF_INET ? 4 : 16;
	struct slice ip;

	*a = (struct ctdb_address){ .family = family };
	if (cursor_bytes(c, len, &ip))
		return -EBADMSG;
	memcpy(a->ip, ip.p, len);
	return 0;
}

int conns_received(struct conns *s, uint32_t from, struct slice message)
{
	struct cursor c = cursor_of(message.p, message.len);

	while (c.left > 0) {
		struct ctdb_connection t = { 0 };
		struct conn_place *p;
		uint8_t change, version;
		uint16_t family;

		if (cursor_u8(&c, &change) || cursor_u8(&c, &version) ||
		    change < CONN_CHANGE_OPEN || change > CONN_CHANGE_LEFT ||
		    (version != 4 && version != 6))
			return -EBADMSG;
		family = version == 4 ? AF_INET : AF_INET6;
		if (read_address(&c, family, &t.dst) != 0)
			return -EBADMSG;
		if (change < CONN_CHANGE_ARRIVED &&
		    (read_address(&c, family, &t.src) != 0 || cursor_u16(&c, &t.src.port) ||
		     cursor_u16(&c, &t.dst.port)))
			return -EBADMSG;
		p = conn_place_find(&s->table, &t.dst, true);
		if (p == NULL)
			continue;
		place_share_if_listed(s, p);
		if (change == CONN_CHANGE_ARRIVED)
			take_arrived(s, from, p);
		else if (change == CONN_CHANGE_LEFT)
			place_lost(s, p, from);
		else if (change != CONN_CHANGE_TICKLED)
			take_change(s, from, (enum conn_change)change, p, &t);
		else if (p->holder == from)
			forget_old(s, p);
	}
	return 0;
}

/* ---- each second ---- */

/* The address has left the list. Its departure will not be reported, and this node must not announce it after that.
 * The other nodes will not learn when its connections end, so they treat them as old, and forget them in time. */
static void place_unshare(struct conns *s, struct conn_place *p)
{
	place_leave(s, p);
	p->is_shared = false;
}

void conns_tick(struct conns *s)
{
	LIST_EACH (p, &s->table.places, link) {
		place_share_if_listed(s, p);
		if (p->is_shared && !s->ops->is_service_address(s->world, &p->ip))
			place_unshare(s, p);
		if (++p->quiet_s == OLD_MAX_S)
			forget_old(s, p);
	}
	conn_places_tidy(&s->table);
}

bool conns_has_news(const struct conns *s)
{
	return s->news_len > 0 || (s->needs_tickle && !s->delays_tickle);
}

void conns_flush(struct conns *s)
{
	conns_send_news(s);
	if (!s->needs_tickle || s->delays_tickle)
		return;
	s->needs_tickle = false;
	LIST_EACH (p, &s->table.places, link)
		if (p->needs_tickle) {
			p->needs_tickle = false;
			p->is_tickling = true;
			s->ops->tickle(s->world, &p->ip, p->interface);
		}
}

static const struct conn_place *place_of(const struct conns *s, const struct ctdb_address *ip)
{
	LIST_EACH (p, &s->table.places, link)
		if (ctdb_address_same_ip(&p->ip, ip))
			return p;
	return NULL;
}

size_t conns_count(const struct conns *s, const struct ctdb_address *ip)
{
	const struct conn_place *p = place_of(s, ip);

	return p != NULL ? p->n : 0;
}

void conns_each(const struct conns *s, const struct ctdb_address *ip,
		void (*f)(void *arg, const struct ctdb_connection *c, enum conn_state state),
		void *arg)
{
	const struct conn_place *p = place_of(s, ip);
	struct ctdb_connection c;

	if (p == NULL)
		return;
	LIST_EACH (x, &p->conns, link) {
		conn_describe(x, &c);
		f(arg, &c, x->state);
	}
}
