/* SPDX-License-Identifier: GPL-3.0-or-later */
/* conn_world.c: see the header */
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <cmocka.h>
#include "conn_world.h"

struct parcel {
	struct parcel *next;
	uint32_t from, to;
	bool is_hops;
	size_t len;
	uint8_t data[];
};

struct node node[NODES];
bool is_fixed_listed;
size_t bytes_sent;
static struct parcel *sent;

struct ctdb_address address(const char *text)
{
	struct ctdb_address a;

	assert_int_equal(ctdb_address_parse(&a, text, 0), 0);
	return a;
}

struct ctdb_connection client(const char *ip, uint16_t port)
{
	struct ctdb_connection c = { .dst = address(ip) };

	c.src = address(strchr(ip, ':') != NULL ? "2001:db8::77" : "192.0.2.77");
	c.src.port = port;
	c.dst.port = 445;
	return c;
}

static void parcel_post(const struct node *n, uint32_t pnn, bool is_hops, struct slice data)
{
	struct parcel **at;

	assert_true((is_hops || data.len > 0) && data.len <= CONN_MESSAGE_MAX);
	bytes_sent += data.len;
	for (uint32_t i = 0; i < NODES; i++) {
		if (i == n->pnn || !n->is_on || !node[i].is_on ||
		    (pnn != CONN_ALL_NODES && pnn != i))
			continue;
		struct parcel *p = malloc(sizeof(*p) + data.len);
		assert_non_null(p);
		*p =
		    (struct parcel){ .from = n->pnn, .to = i, .is_hops = is_hops, .len = data.len };
		memcpy(p->data, data.p, data.len);
		for (at = &sent; *at != NULL; at = &(*at)->next)
			;
		*at = p;
	}
}

static void world_send(void *world, uint32_t pnn, struct slice data)
{
	parcel_post(world, pnn, false, data);
}

static void world_send_hops(void *world, uint32_t pnn, struct slice data)
{
	parcel_post(world, pnn, true, data);
}

static void world_changed(void *world, const struct conn *x)
{
	struct node *n = world;

	if (x->client_port == ROUTED_PORT)
		n->routed_to = conn_is_routed(x) ? x->from : CONN_NO_NODE;
}

static void world_superseded(void *world, uint64_t owner, const struct conn_place *p)
{
	struct node *n = world;

	(void)p;
	n->superseded = owner;
}

static bool world_is_service_address(void *world, const struct ctdb_address *ip)
{
	char text[CTDB_ADDRESS_TEXT_SIZE];

	(void)world;
	ctdb_address_text(ip, text);
	return is_fixed_listed || strcmp(text, FIXED) != 0;
}

static void world_tickle(void *world, const struct ctdb_address *ip, const char *interface)
{
	struct node *n = world;

	assert_string_equal(interface, "eth0");
	ctdb_address_text(ip, n->tickled);
	n->tickles++;
}

const struct conn_ops node_ops = { world_send,	  world_is_service_address,
				   world_tickle,  world_send_hops,
				   world_changed, world_superseded };

static void flush(void)
{
	for (uint32_t i = 0; i < NODES; i++)
		if (node[i].is_on)
			conns_flush(node[i].conns);
}

void arrive(void)
{
	struct parcel *p;

	flush();
	while ((p = sent) != NULL) {
		sent = p->next;
		if (node[p->to].is_on)
			assert_int_equal((p->is_hops ? conns_take_hops : conns_received)(
					     node[p->to].conns, p->from, slice_of(p->data, p->len)),
					 0);
		free(p);
		flush();
	}
}

void node_on(uint32_t pnn)
{
	struct node *n = &node[pnn];

	*n = (struct node){ .pnn = pnn, .is_on = true, .routed_to = CONN_NO_NODE };
	n->conns = conns_new(pnn, 4711 + pnn, &node_ops, n);
	assert_non_null(n->conns);
	for (uint32_t i = 0; i < NODES; i++)
		if (i != pnn && node[i].is_on) {
			conns_node_back(node[i].conns, pnn);
			conns_node_back(n->conns, i);
		}
	arrive();
}

void node_off(uint32_t pnn)
{
	node[pnn].is_on = false;
	conns_free(node[pnn].conns);
	node[pnn].conns = NULL;
	for (uint32_t i = 0; i < NODES; i++)
		if (node[i].is_on)
			conns_node_gone(node[i].conns, pnn);
	arrive();
}

int begin(void **state)
{
	(void)state;
	is_fixed_listed = false;
	bytes_sent = 0;
	for (uint32_t i = 0; i < NODES; i++)
		node_on(i);
	return 0;
}

int end(void **state)
{
	(void)state;
	arrive();
	for (uint32_t i = 0; i < NODES; i++) {
		if (node[i].is_on)
			conns_free(node[i].conns);
		node[i].is_on = false;
	}
	return 0;
}

static void count(void *arg, const struct ctdb_connection *c, enum conn_state state)
{
	(void)c;
	((size_t *)arg)[state]++;
}

const char *known(uint32_t pnn, const char *ip)
{
	static char text[64];
	size_t n[3] = { 0 };
	struct ctdb_address a = address(ip);

	conns_each(node[pnn].conns, &a, count, n);
	snprintf(text, sizeof(text), "%zu %zu %zu", n[CONN_OPEN], n[CONN_OLD], n[CONN_ADDED]);
	assert_int_equal(conns_count(node[pnn].conns, &a), n[0] + n[1] + n[2]);
	return text;
}

void expect_known(const char *ip, const char *text)
{
	arrive();
	for (uint32_t i = 0; i < NODES; i++)
		if (node[i].is_on)
			assert_string_equal(known(i, ip), text);
}

void opened(uint32_t pnn, uint64_t owner, const char *ip, uint16_t port)
{
	struct ctdb_connection c = client(ip, port);

	conns_opened(node[pnn].conns, owner, &c);
}

void ended(uint32_t pnn, uint64_t owner, const char *ip, uint16_t port)
{
	struct ctdb_connection c = client(ip, port);

	conns_ended(node[pnn].conns, owner, &c);
}

void came(uint32_t pnn, const char *ip)
{
	struct ctdb_address a = address(ip);

	node[pnn].tickled[0] = '\0';
	conns_arrived(node[pnn].conns, &a, "eth0");
}

void left(uint32_t pnn, const char *ip)
{
	struct ctdb_address a = address(ip);

	conns_left(node[pnn].conns, &a);
}

void tickled(uint32_t pnn, const char *ip)
{
	struct ctdb_address a = address(ip);

	conns_tickled(node[pnn].conns, &a);
}

void settle(uint32_t pnn, const char *ip)
{
	came(pnn, ip);
	arrive();
	assert_string_equal(node[pnn].tickled, ip);
	tickled(pnn, ip);
	arrive();
}
