/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * fuzz_connections.c: libFuzzer's entry for what nodes send each other of clients' connections (conn_share.c). A node
 * that has received any input passes it on to a third, which must then know as many connections. Run by tests/fuzz/run.
 */
#include <stdio.h>
#include <stdlib.h>
#include "daemon/engine/addresses/conn_share.h"

int LLVMFuzzerTestOneInput(const uint8_t *p, size_t len);

enum { SELF = 0, SENDER = 1, OTHER = 2 };

static struct conns *other;

static void world_send(void *world, uint32_t pnn, struct slice data)
{
	(void)world;
	if (pnn == OTHER && conns_received(other, SELF, data) != 0) {
		fputs("a node sends what another one cannot read\n", stderr);
		abort();
	}
}

static bool world_is_service_address(void *world, const struct ctdb_address *ip)
{
	(void)world;
	return ip->ip[0] % 2 == 0;
}

static void world_tickle(void *world, const struct ctdb_address *ip, const char *interface)
{
	(void)world, (void)ip, (void)interface;
}

static void world_changed(void *world, const struct conn *x)
{
	(void)world;
	if (x->keeping != CONN_NOT_KEPT)
		abort(); /* no other node can make this one keep a connection */
}

static size_t counted(const struct conns *s)
{
	size_t n = 0;

	LIST_EACH (p, &s->table.places, link) {
		size_t at_place = 0;
		LIST_EACH (x, &p->conns, link)
			at_place++;
		if (at_place != p->n)
			abort();
		n += at_place;
	}
	return n;
}

int LLVMFuzzerTestOneInput(const uint8_t *p, size_t len)
{
	static const struct conn_ops ops = { .send = world_send,
					     .is_service_address = world_is_service_address,
					     .tickle = world_tickle,
					     .changed = world_changed };
	struct conns *s = conns_new(SELF, 1, &ops, NULL);
	size_t half = len / 2;

	other = conns_new(OTHER, 2, &ops, NULL);
	if (s == NULL || other == NULL)
		abort();
	(void)conns_take_hops(s, SENDER,
			      slice_of(p, half - half % ((size_t)2 * ctdb_address_SIZE)));
	(void)conns_received(s, SENDER, slice_of(p, half));
	if (!LIST_EMPTY(&s->table.places)) /* this node gets one of the addresses */
		conns_arrived(s, &LIST_FIRST(&s->table.places)->ip, "eth0");
	conns_flush(s);
	(void)conns_received(s, SENDER, slice_of(p + half, len - half));
	conns_node_gone(s, SENDER);
	conns_node_back(s, OTHER);
	if (counted(s) != s->table.n || counted(other) != s->table.n) {
		fputs("a node does not know what it was told\n", stderr);
		abort();
	}
	conns_free(s);
	conns_free(other);
	return 0;
}
