/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * control_tcp.c: TCP_CLIENT and its kin: which TCP connections a Samba process serves. They are kept with its connection
 * to us, and go with it; `cotdb status` shows them. Those at addresses that move are known on all nodes
 * (daemon/engine/addresses/connections.h).
 *
 * And what the ctdb command asks about such connections: gettickles, addtickle, deltickle, gratarp.
 */
#include "control_handlers.h"

#include <stdlib.h>
#include <string.h>
#include "daemon/engine/addresses/addresses.h"
#include "daemon/engine/addresses/connections.h"

/* A process of smbd serves one client, of a few connections; rpcd_witness has one for each client that wants to be told
 * of moves. The oldest is forgotten. */
#define TCP_MAX 4096U

struct client_tcp {
	struct ctdb_connection c;
};

static int tcp_decode(struct control_request *r, struct ctdb_connection *t)
{
	struct cursor c = cursor_of(r->data.p, r->data.len);
	int rc = ctdb_connection_decode(&c, t);

	ctdb_address_normal(&t->src);
	ctdb_address_normal(&t->dst);
	return rc;
}

static bool tcp_remove(struct client *cl, const struct ctdb_connection *t)
{
	for (size_t i = 0; i < cl->tcp_n; i++) {
		if (!ctdb_address_equal(&cl->tcp[i].c.src, &t->src) ||
		    !ctdb_address_equal(&cl->tcp[i].c.dst, &t->dst))
			continue;
		cl->tcp_n--;
		memmove(&cl->tcp[i], &cl->tcp[i + 1], (cl->tcp_n - i) * sizeof(cl->tcp[0]));
		return true;
	}
	return false;
}

int32_t control_tcp_client(struct control_request *r, struct control_answer *a)
{
	struct ctdb_connection t;
	struct client *cl = r->client;
	struct client_tcp *more;

	if (tcp_decode(r, &t) != 0)
		return control_refuse(a, "malformed addresses");
	if (ctdb_address_is_probe(&t.src, &t.dst))
		return 0;
	tcp_remove(cl, &t);
	if (cl->tcp_n == TCP_MAX) {
		connections_ended(r->engine, cl->id, &cl->tcp[0].c);
		memmove(&cl->tcp[0], &cl->tcp[1], --cl->tcp_n * sizeof(cl->tcp[0]));
	}
	more = realloc(cl->tcp, (cl->tcp_n + 1) * sizeof(*more));
	if (more == NULL)
		return control_refuse(a, "out of memory");
	cl->tcp = more;
	cl->tcp[cl->tcp_n++].c = t;
	connections_opened(r->engine, cl->id, &t);
	addresses_connected(r->engine, cl->id, &t.dst);
	return 0;
}

/* One that is not known is no error */
int32_t control_tcp_client_gone(struct control_request *r, struct control_answer *a)
{
	struct ctdb_connection t;

	if (tcp_decode(r, &t) != 0)
		return control_refuse(a, "malformed addresses");
	if (tcp_remove(r->client, &t))
		connections_ended(r->engine, r->client->id, &t);
	return 0;
}

/* Another process has it, and says so itself */
int32_t control_tcp_client_passed(struct control_request *r, struct control_answer *a)
{
	struct ctdb_connection t;

	if (tcp_decode(r, &t) != 0)
		return control_refuse(a, "malformed addresses");
	if (tcp_remove(r->client, &t))
		connections_passed(r->engine, r->client->id, &t);
	return 0;
}

void client_tcp_gone(struct client *cl)
{
	for (size_t i = 0; i < cl->tcp_n; i++)
		connections_ended(cl->owner->engine, cl->id, &cl->tcp[i].c);
}

const struct ctdb_connection *client_tcp_at(const struct client *cl, size_t i)
{
	return i < cl->tcp_n ? &cl->tcp[i].c : NULL;
}

/* ---- the ctdb command ---- */

static int32_t refuse_fixed(struct control_answer *a, const struct ctdb_address *ip)
{
	char text[CTDB_ADDRESS_TEXT_SIZE];

	ctdb_address_text(ip, text);
	return control_refuse(a, "%s is not a service address", text);
}

/* addtickle. ctdbd refuses other addresses, too. */
int32_t control_tcp_add(struct control_request *r, struct control_answer *a)
{
	struct ctdb_connection t;

	if (tcp_decode(r, &t) != 0)
		return control_refuse(a, "malformed addresses");
	if (!conn_normal(&t))
		return control_refuse(a, "expected two addresses of the same family, with ports");
	if (!addresses_is_movable(r->engine, &t.dst))
		return refuse_fixed(a, &t.dst);
	connections_added(r->engine, &t);
	return 0;
}

/* deltickle. That it is not there, or the address none that moves, is no error (ctdb_control_tcp_remove() of CTDB). */
int32_t control_tcp_remove(struct control_request *r, struct control_answer *a)
{
	struct ctdb_connection t;

	if (tcp_decode(r, &t) != 0)
		return control_refuse(a, "malformed addresses");
	connections_removed(r->engine, &t);
	return 0;
}

struct tickle_answer {
	struct writer *to;
	uint16_t port; /* of ours; 0: any */
	uint32_t n;
};

static void tickle_add(void *arg, const struct ctdb_connection *c, enum conn_state state)
{
	struct tickle_answer *t = arg;

	(void)state;
	if (t->port != 0 && t->port != c->dst.port)
		return;
	ctdb_connection_encode(t->to, c);
	t->n++;
}

/* gettickles: the address as it was asked for, and its connections. The status 1 is CTDB's for an address that is not
 * public. */
int32_t control_get_tickles(struct control_request *r, struct control_answer *a)
{
	struct cursor c = cursor_of(r->data.p, r->data.len);
	struct ctdb_tickle_list list = { 0 };
	struct tickle_answer t = { .to = &a->data };
	struct writer head = a->data;

	if (ctdb_address_decode(&c, &list.address) != 0)
		return control_refuse(a, "malformed address");
	if (!addresses_is_movable(r->engine, &list.address)) {
		refuse_fixed(a, &list.address);
		return 1;
	}
	t.port = list.address.port;
	ctdb_tickle_list_encode(&a->data, &list);
	connections_each(r->engine, &list.address, tickle_add, &t);
	list.n = t.n;
	ctdb_tickle_list_encode(&head, &list);
	return 0;
}

/* gratarp. CTDB announces any address; but one that is elsewhere would be cut off by that. */
int32_t control_gratuitous_arp(struct control_request *r, struct control_answer *a)
{
	struct cursor c = cursor_of(r->data.p, r->data.len);
	char text[CTDB_ADDRESS_TEXT_SIZE];
	struct ctdb_addr_info i;

	if (ctdb_addr_info_decode(&c, &i) != 0)
		return control_refuse(a, "malformed data");
	if (connections_announce(r->engine, &i.address, i.iface))
		return 0;
	ctdb_address_text(&i.address, text);
	return control_refuse(
	    a, "cannot announce %s on %s: the interface does not have that address", text, i.iface);
}

/* ---- between nodes ---- */

int32_t control_connections(struct control_request *r, struct control_answer *a)
{
	if (r->client != NULL)
		return control_refuse(a, "this control is for nodes, not for clients");
	if (connections_received(r->engine, r->from_pnn, r->data) != 0)
		return control_refuse(a, "malformed data");
	return 0;
}
