/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_conn_keep.c: connections that stay on their node when their address moves, in a cluster of three (conn_world.h) */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <cmocka.h>
#include "conn_world.h"

static struct conn_place *place(uint32_t pnn)
{
	struct ctdb_address ip = address(IP);

	return conn_place_find(&node[pnn].conns->table, &ip, false);
}

static int hop_take(uint32_t pnn, uint32_t from, const char *text)
{
	struct ctdb_address ip = address(IP), hop = address(text);
	uint8_t bytes[2 * ctdb_address_SIZE];
	struct writer w = writer_of(bytes, sizeof(bytes));

	ctdb_address_encode(&w, &ip);
	ctdb_address_encode(&w, &hop);
	return conns_take_hops(node[pnn].conns, from, slice_of(w.p, w.len));
}

static void hop_name(uint32_t pnn)
{
	char text[32];

	(void)snprintf(text, sizeof(text), "192.0.2.%u", pnn + 1);
	assert_int_equal(hop_take(pnn, pnn, text), 0);
}

static void expect_routed(uint32_t to)
{
	arrive();
	for (uint32_t i = 0; i < NODES; i++)
		if (node[i].is_on && i != to)
			assert_int_equal(node[i].routed_to, to);
}

static void leave_keeping(uint32_t pnn, size_t n)
{
	assert_int_equal(conns_keep(node[pnn].conns, place(pnn)), n);
	left(pnn, IP);
}

/* Node 0 has the address and a client, and all nodes forward */
static int begin_served(void **state)
{
	begin(state);
	for (uint32_t i = 0; i < NODES; i++)
		hop_name(i);
	settle(0, IP);
	opened(0, 1, IP, ROUTED_PORT);
	expect_routed(0);
	return 0;
}

/* The same after a move to node 1 */
static int begin_kept(void **state)
{
	begin_served(state);
	leave_keeping(0, 1);
	settle(1, IP);
	expect_known(IP, "1 0 0");
	return 0;
}

static void test_further_moves(void **state)
{
	(void)state;
	opened(1, 1, IP, 1001);
	leave_keeping(1, 1);
	settle(2, IP);
	expect_known(IP, "2 0 0");
	expect_routed(0);
	left(2, IP);
	settle(0, IP);
	expect_known(IP, "2 0 0");
	assert_int_equal(conns_keep(node[0].conns, place(0)), 1);
}

static void test_arrival_overtakes(void **state)
{
	(void)state;
	settle(1, IP);
	leave_keeping(0, 1);
	expect_known(IP, "1 0 0");
	expect_routed(0);
}

static void test_not_kept(void **state)
{
	(void)state;
	left(0, IP);
	arrive();
	assert_int_equal(node[1].routed_to, CONN_NO_NODE);
	came(1, IP);
	expect_known(IP, "0 1 0");
	expect_routed(CONN_NO_NODE);
}

static void test_late_connection(void **state)
{
	(void)state;
	opened(0, 2, IP, 1001);
	arrive();
	assert_string_equal(known(1, IP), "1 1 0");
}

static void test_given_up(void **state)
{
	unsigned int tickles = node[1].tickles;

	(void)state;
	conns_give_up(node[0].conns, LIST_FIRST(&place(0)->conns));
	expect_known(IP, "0 1 0");
	expect_routed(CONN_NO_NODE);
	assert_int_equal(node[1].tickles, tickles + 1);
}

static void test_same_port_again(void **state)
{
	(void)state;
	opened(1, 7, IP, ROUTED_PORT);
	expect_routed(1);
	assert_int_equal(node[0].superseded, 1);
	ended(0, 1, IP, ROUTED_PORT);
	expect_known(IP, "1 0 0");
}

static void test_closed(void **state)
{
	(void)state;
	ended(0, 1, IP, ROUTED_PORT);
	expect_known(IP, "0 1 0");
	assert_int_equal(place(1)->kept.ended, 1);
	expect_routed(CONN_NO_NODE);
}

static void test_old_node_is_lost(void **state)
{
	(void)state;
	node_off(0);
	expect_known(IP, "0 1 0");
	expect_routed(CONN_NO_NODE);
}

static void test_holder_is_lost_and_returns(void **state)
{
	(void)state;
	node_off(1);
	settle(2, IP);
	node_on(1);
	expect_known(IP, "1 0 0");
	expect_routed(0);
}

static void test_hop_withdrawn(void **state)
{
	(void)state;
	assert_int_equal(conns_take_hops(node[0].conns, 0, slice_of("", 0)), 0);
	expect_routed(CONN_NO_NODE);
	assert_string_equal(known(1, IP), "0 1 0");
}

static void test_malformed(void **state)
{
	(void)state;
	assert_int_equal(hop_take(1, 0, "2001:db8::1"), -EBADMSG);
	assert_int_equal(conns_take_hops(node[1].conns, 0, slice_of("x", 1)), -EBADMSG);
	expect_routed(0);
}

#define SERVED(f) cmocka_unit_test_setup_teardown(f, begin_served, end)
#define KEPT(f)	  cmocka_unit_test_setup_teardown(f, begin_kept, end)

int main(void)
{
	const struct CMUnitTest tests[] = {
		KEPT(test_further_moves),    SERVED(test_arrival_overtakes),
		SERVED(test_not_kept),	     KEPT(test_late_connection),
		KEPT(test_given_up),	     KEPT(test_closed),
		KEPT(test_old_node_is_lost), KEPT(test_holder_is_lost_and_returns),
		KEPT(test_hop_withdrawn),    KEPT(test_malformed),
		KEPT(test_same_port_again),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
