/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * connections.c: between the engine and conn_share.c, which has no clock and no I/O. What changes within some
 * milliseconds goes to the other nodes as one control that has no answer (COTDB_CONTROL_CONNECTIONS).
 */
#include "connections.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include "address_book.h"
#include "daemon/common/log.h"
#include "daemon/engine/controls/control.h"
#include "kept.h"
#include "tickle.h"

#define GATHER_MS 5U

struct connections {
	struct clients *clients;
	struct conns *conns;
	struct tickle *tickle;
	struct forwarding forwarding;
	struct kept kept;
	bool has_timer;
	loop_timer timer;
	uint64_t boot_id[CORE_MAX_NODES]; /* by pnn; 0: no member */
};

/* ---- what conn_share.c wants ---- */

static void members_tell(struct connections *s, uint32_t pnn, uint32_t opcode, struct slice data)
{
	struct req_control m = { .opcode = opcode, .flags = CTDB_CONTROL_NOREPLY, .data = data };

	for (uint32_t i = 0; i < CORE_MAX_NODES; i++)
		if (s->boot_id[i] != 0 && (pnn == CONN_ALL_NODES || pnn == i))
			control_tell(s->clients, i, &m);
}

static void world_send(void *world, uint32_t pnn, struct slice data)
{
	members_tell(world, pnn, COTDB_CONTROL_CONNECTIONS, data);
}

static void world_send_hops(void *world, uint32_t pnn, struct slice data)
{
	members_tell(world, pnn, COTDB_CONTROL_NEXT_HOPS, data);
}

static void world_changed(void *world, const struct conn *x)
{
	struct connections *s = world;

	forwarding_route(&s->forwarding, x);
}

static void world_superseded(void *world, uint64_t owner, const struct conn_place *p)
{
	struct connections *s = world;

	kept_superseded(&s->kept, owner, p);
}

static bool world_is_service_address(void *world, const struct ctdb_address *ip)
{
	struct connections *s = world;

	return addresses_is_movable(s->clients->engine, ip);
}

struct old_list {
	struct ctdb_connection *c;
	size_t n, size;
};

static void old_add(void *arg, const struct ctdb_connection *c, enum conn_state state)
{
	struct old_list *l = arg;

	if (state == CONN_OLD && l->n < l->size)
		l->c[l->n++] = *c;
}

static void world_tickle(void *world, const struct ctdb_address *ip, const char *interface)
{
	struct connections *s = world;
	struct old_list l = { .size = conns_count(s->conns, ip) };

	if (l.size > 0)
		l.c = calloc(l.size, sizeof(*l.c));
	if (l.c == NULL)
		l.size = 0;
	conns_each(s->conns, ip, old_add, &l);
	tickle_begin(s->tickle, ip, interface, l.c, l.n);
}

static const struct conn_ops world_ops = {
	.send = world_send,
	.is_service_address = world_is_service_address,
	.tickle = world_tickle,
	.send_hops = world_send_hops,
	.changed = world_changed,
	.superseded = world_superseded,
};

static void gathered(void *data);

static void flush_soon(struct connections *s)
{
	if (!s->has_timer)
		s->has_timer = loop_timer_add(s->clients->engine->loop, GATHER_MS, s, gathered,
					      &s->timer) == 0;
}

static void flush(struct connections *s)
{
	kept_settle(&s->kept);
	forwarding_flush(&s->forwarding);
	conns_flush(s->conns);
	if (s->conns->delays_tickle)
		flush_soon(s);
}

static void gathered(void *data)
{
	struct connections *s = data;

	s->has_timer = false;
	flush(s);
	engine_after_event(s->clients->engine);
}

static void changed(struct connections *s)
{
	kept_settle(&s->kept);
	if (conns_has_news(s->conns) || s->forwarding.has_news)
		flush_soon(s);
}

static void tickled(void *data, const struct ctdb_address *ip)
{
	struct connections *s = data;

	if (s->forwarding.tickles_early)
		conns_tickle_again(s->conns, ip);
	else
		conns_tickled(s->conns, ip);
	changed(s);
}

/* ---- begin and end ---- */

int connections_open(struct clients *c)
{
	struct engine *e = c->engine;
	struct connections *s = calloc(1, sizeof(*s));

	if (s == NULL)
		return -ENOMEM;
	e->connections = s;
	s->clients = c;
	s->conns = conns_new(e->pnn, e->boot_id, &world_ops, s);
	s->forwarding.engine = e;
	s->forwarding.conns = s->conns;
	s->kept = (struct kept){ .engine = e, .conns = s->conns, .forwarding = &s->forwarding };
	s->tickle = tickle_new(e, tickled, s);
	return s->conns != NULL && s->tickle != NULL ? 0 : -ENOMEM;
}

void connections_close(struct clients *c)
{
	struct connections *s = c->engine->connections;

	if (s == NULL)
		return;
	if (s->has_timer)
		loop_timer_del(c->engine->loop, s->timer);
	tickle_free(s->tickle);
	conns_free(s->conns);
	free(s);
	c->engine->connections = NULL;
}

/* ---- events ---- */

void connections_address_arrived(struct engine *e, const struct ctdb_address *ip,
				 const char *interface)
{
	struct connections *s = e->connections;

	if (s == NULL)
		return;
	forwarding_settle(&s->forwarding);
	conns_arrived(s->conns, ip, interface);
	flush(s);
}

void connections_address_left(struct engine *e, const struct ctdb_address *ip)
{
	struct connections *s = e->connections;

	if (s == NULL)
		return;
	kept_address_left(&s->kept, ip);
	conns_left(s->conns, ip);
	tickle_end(s->tickle, ip);
	flush(s); /* before the address's departure is reported: see is_settled() in forwarding.c */
}

void connections_addresses_settled(struct engine *e)
{
	if (e->connections == NULL)
		return;
	forwarding_settle(&e->connections->forwarding);
	changed(e->connections);
}

void connections_node_changed(struct engine *e)
{
	struct connections *s = e->connections;
	uint64_t now[CORE_MAX_NODES] = { 0 };
	struct core_node_status n;

	if (s == NULL)
		return;
	for (size_t i = 0; core_node_status(e->core, i, &n) == 0; i++)
		if (pnn_is_valid(n.pnn) && n.pnn.v != e->pnn && n.state != CORE_NODE_ABSENT)
			now[n.pnn.v] = n.boot_id;
	for (uint32_t i = 0; i < CORE_MAX_NODES; i++) {
		uint64_t before = s->boot_id[i];

		if (before == now[i])
			continue;
		if (before != 0) {
			kept_node_gone(&s->kept, i, before);
			conns_node_gone(s->conns, i);
		}
		/* Its snapshot includes the changes that are still queued for the others */
		s->boot_id[i] = now[i];
		if (now[i] != 0)
			conns_node_back(s->conns, i);
	}
	changed(s);
}

size_t connections_count(const struct engine *e, const struct ctdb_address *ip)
{
	return e->connections != NULL ? conns_count(e->connections->conns, ip) : 0;
}

void connections_opened(struct engine *e, uint64_t client, const struct ctdb_connection *c)
{
	conns_opened(e->connections->conns, client, c);
	changed(e->connections);
}

void connections_ended(struct engine *e, uint64_t client, const struct ctdb_connection *c)
{
	conns_ended(e->connections->conns, client, c);
	changed(e->connections);
}

void connections_passed(struct engine *e, uint64_t client, const struct ctdb_connection *c)
{
	conns_passed(e->connections->conns, client, c);
}

void connections_added(struct engine *e, const struct ctdb_connection *c)
{
	conns_added(e->connections->conns, c);
	changed(e->connections);
}

void connections_removed(struct engine *e, const struct ctdb_connection *c)
{
	conns_removed(e->connections->conns, c);
	changed(e->connections);
}

void connections_each(const struct engine *e, const struct ctdb_address *ip,
		      void (*f)(void *arg, const struct ctdb_connection *c, enum conn_state state),
		      void *arg)
{
	conns_each(e->connections->conns, ip, f, arg);
}

int connections_received(struct engine *e, uint32_t from, struct slice message)
{
	int rc = conns_received(e->connections->conns, from, message);

	changed(e->connections);
	return rc;
}

int connections_take_hops(struct engine *e, uint32_t from, struct slice list)
{
	int rc = from != e->pnn ? conns_take_hops(e->connections->conns, from, list) : 0;

	changed(e->connections);
	return rc;
}

void connections_second(struct engine *e)
{
	/* cotdb-forward's answers show that it is alive */
	e->connections->forwarding.has_news |= e->options->number[OPTION_keep_connections] != 0;
	kept_second(&e->connections->kept);
	conns_tick(e->connections->conns);
	changed(e->connections);
}

bool connections_announce(struct engine *e, const struct ctdb_address *ip, const char *interface)
{
	struct tickle *t = e->connections->tickle;
	const struct address_book *b = addresses_book(e);

	if (b == NULL || !book_is_on(b, ip, interface))
		return false;
	if (!tickle_is_running(t, ip)) /* a running tickle announces it too */
		tickle_begin(t, ip, interface, NULL, 0);
	return true;
}

/* ---- kept connections ---- */

void addresses_forward_changed(struct engine *e)
{
	if (e->connections == NULL)
		return;
	forwarding_reset(&e->connections->forwarding);
	flush(e->connections);
}

int addresses_forward_packet(struct engine *e, enum ipc_type type, struct cursor *c)
{
	struct connections *s = e->connections;
	int rc = 0;

	if (s == NULL)
		return 0;
	if (type == IPC_FORWARD_STATE)
		rc = forwarding_take_state(&s->forwarding, c);
	else if (type == IPC_FORWARD_VERDICTS)
		rc = kept_take_verdicts(&s->kept, c);
	flush(s);
	return rc;
}

const struct kept *connections_kept(const struct engine *e)
{
	return e->connections != NULL ? &e->connections->kept : NULL;
}

void connections_change_kept(struct engine *e, enum kept_change change, uint32_t *pids, size_t n)
{
	kept_change(&e->connections->kept, change, pids, n);
	flush(e->connections);
}
