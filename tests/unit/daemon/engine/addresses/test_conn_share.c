/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_conn_share.c: what nodes know of clients' connections, in a cluster of three (conn_world.h) */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>
#include <sys/socket.h>
#include <cmocka.h>
#include "conn_world.h"
#include "tests/unit/host_order.h"

static void test_open_and_end(void **state)
{
	(void)state;
	settle(0, IP);
	settle(0, IP6);
	opened(0, 1, IP, 1000);
	opened(0, 1, IP, 1001);
	opened(0, 1, IP, 1001); /* said twice */
	opened(0, 2, IP6, 1001);
	expect_known(IP, "2 0 0");
	expect_known(IP6, "1 0 0");
	ended(0, 2, IP, 1000); /* another's */
	ended(1, 1, IP, 1000); /* on another node */
	expect_known(IP, "2 0 0");
	ended(0, 1, IP, 1000);
	ended(0, 1, IP, 1000);
	ended(0, 2, IP6, 1001);
	expect_known(IP, "1 0 0");
	expect_known(IP6, "0 0 0");
}

/* On purpose: smbd ends the connections because the address has left */
static void test_moves(void **state)
{
	(void)state;
	settle(0, IP);
	opened(0, 1, IP, 1000);
	opened(0, 2, IP, 1001);
	arrive();
	left(0, IP);
	ended(0, 1, IP, 1000);
	arrive();
	assert_string_equal(known(0, IP), "1 1 0");
	came(1, IP);
	expect_known(IP, "0 2 0");
	assert_string_equal(node[1].tickled, IP);
	ended(0, 2, IP, 1001);	/* late */
	opened(1, 1, IP, 1000); /* the client is back, from the same port */
	expect_known(IP, "1 1 0");
	tickled(1, IP);
	expect_known(IP, "1 0 0");
	assert_int_equal(node[0].tickles, 1);
	assert_int_equal(node[2].tickles, 0);
}

/* The next holder has the address before the old one knows that it has left, and its last news comes late */
static void test_moves_fast(void **state)
{
	(void)state;
	settle(0, IP);
	opened(0, 1, IP, 1000);
	arrive();
	opened(0, 1, IP, 1001);
	came(1, IP);
	arrive();
	assert_string_equal(known(1, IP), "0 2 0");
	left(0, IP);
	ended(0, 1, IP, 1000);
	ended(0, 1, IP, 1001);
	expect_known(IP, "0 2 0");
	opened(0, 3, IP, 1002); /* was accepted before; smbd says so only now */
	node[1].tickles = 0;
	arrive();
	assert_int_equal(node[1].tickles, 1);
	assert_string_equal(known(1, IP), "0 3 0");
	tickled(1, IP);
	arrive();
	assert_string_equal(known(1, IP), "0 0 0");
	assert_string_equal(known(2, IP), "0 0 0");
}

/* The old holder hears of clients of the next one before it knows that the address has left */
static void test_knows_the_next(void **state)
{
	(void)state;
	settle(0, IP);
	opened(0, 1, IP, 1000);
	came(1, IP);
	opened(1, 1, IP, 1001);
	arrive();
	left(0, IP);
	expect_known(IP, "1 1 0");
	tickled(1, IP);
	expect_known(IP, "1 0 0");
}

/* ... and the next holder hears of the old one's arrival only after its own */
static void test_late_arrival(void **state)
{
	(void)state;
	came(0, IP);
	conns_flush(node[0].conns);
	opened(0, 1, IP, 1000);
	conns_flush(node[0].conns);
	left(0, IP);
	came(1, IP);
	conns_flush(node[1].conns);
	node[1].tickles = 0;
	arrive();
	assert_int_equal(node[1].tickles, 1);
	expect_known(IP, "0 1 0");
	tickled(1, IP);
	expect_known(IP, "0 0 0");
}

/* Two nodes have it. The one that is left has the neighbours know that, and the other one's clients connect again. */
static void test_two_holders(void **state)
{
	(void)state;
	for (int by_death = 0; by_death < 2; by_death++) {
		settle(0, IP);
		opened(0, 1, IP, 1000);
		settle(1, IP);
		opened(1, 1, IP, 1001);
		arrive();
		node[0].tickles = 0;
		if (by_death)
			node_off(1);
		else
			left(1, IP);
		expect_known(IP, "1 1 0");
		assert_int_equal(node[0].tickles, 1);
		tickled(0, IP);
		expect_known(IP, "1 0 0");
	}
}

static void test_node_dies(void **state)
{
	(void)state;
	settle(0, IP);
	opened(0, 1, IP, 1000);
	opened(0, 2, IP, 1001);
	arrive();
	node_off(0);
	expect_known(IP, "0 2 0");
	node_on(0); /* and it is to have the address again */
	expect_known(IP, "0 2 0");
	came(0, IP);
	arrive();
	assert_string_equal(node[0].tickled, IP);
	tickled(0, IP);
	expect_known(IP, "0 0 0");
}

/* The address stays where it was; an engine that was started again hears of its old clients only after it has it */
static void test_engine_dies(void **state)
{
	(void)state;
	settle(0, IP);
	opened(0, 1, IP, 1000);
	arrive();
	node_off(0);
	node[0] = (struct node){ .pnn = 0, .is_on = false };
	node[0].conns = conns_new(0, 1, &node_ops, &node[0]);
	came(0, IP);
	conns_flush(node[0].conns);
	tickled(0, IP); /* before anybody is a member */
	conns_flush(node[0].conns);
	assert_int_equal(node[0].tickles, 1);
	node[0].is_on = true;
	for (uint32_t i = 1; i < NODES; i++) {
		conns_node_back(node[0].conns, i);
		conns_node_back(node[i].conns, 0);
	}
	expect_known(IP, "0 1 0");
	assert_true(node[0].tickles > 1);
	tickled(0, IP);
	expect_known(IP, "0 0 0");
}

static void test_comes_back(void **state)
{
	(void)state;
	settle(0, IP);
	opened(0, 1, IP, 1000);
	opened(0, 2, IP, 1001);
	left(0, IP);
	ended(0, 1, IP, 1000);
	came(0, IP);
	node[0].tickles = 0;
	expect_known(IP, "1 1 0"); /* process 2 has not ended its own, which goes on */
	assert_int_equal(node[0].tickles, 1);
	tickled(0, IP);
	expect_known(IP, "1 0 0");
	ended(0, 2, IP, 1001);
	expect_known(IP, "0 0 0");
}

/* From one process of smbd to another, which may say so first */
static void test_passed(void **state)
{
	struct ctdb_connection c = client(IP, 1000);

	(void)state;
	settle(0, IP);
	opened(0, 1, IP, 1000);
	conns_passed(node[0].conns, 1, &c);
	expect_known(IP, "1 0 0");
	opened(0, 2, IP, 1000);
	ended(0, 1, IP, 1000);
	expect_known(IP, "1 0 0");
	opened(0, 3, IP, 1000);
	conns_passed(node[0].conns, 2, &c);
	ended(0, 2, IP, 1000);
	expect_known(IP, "1 0 0");
	ended(0, 3, IP, 1000);
	expect_known(IP, "0 0 0");
}

static void test_added(void **state)
{
	struct ctdb_connection c = client(IP, 2049), d = client(IP, 2050);

	(void)state;
	settle(0, IP);
	conns_added(node[1].conns, &c); /* on any node */
	conns_added(node[0].conns, &d);
	conns_added(node[0].conns, &d);
	expect_known(IP, "0 0 2");
	assert_int_equal(node[0].tickles, 1);
	conns_removed(node[2].conns, &d);
	conns_removed(node[2].conns, &d);
	expect_known(IP, "0 0 1");
	node_off(2);
	node_on(2);
	expect_known(IP, "0 0 1");
	left(0, IP);
	came(1, IP);
	expect_known(IP, "0 1 0");
	conns_added(node[2].conns, &c); /* the client is back, from the same port */
	expect_known(IP, "0 0 1");
	tickled(1, IP);
	node_off(2);
	node_on(2); /* hears of it before it hears who has the address */
	expect_known(IP, "0 0 1");
	left(1, IP);
	came(2, IP);
	arrive();
	tickled(2, IP);
	expect_known(IP, "0 0 0");
}

/* A connection at an address that does not move is nobody else's business, until it moves */
static void test_fixed(void **state)
{
	(void)state;
	bytes_sent = 0;
	opened(0, 1, FIXED, 1000);
	opened(0, 1, FIXED, 1001);
	arrive();
	ended(0, 1, FIXED, 1001);
	conns_tick(node[0].conns);
	arrive();
	assert_int_equal(bytes_sent, 0);
	is_fixed_listed = true;
	conns_tick(node[0].conns);
	expect_known(FIXED, "1 0 0");
	ended(0, 1, FIXED, 1000);
	expect_known(FIXED, "0 0 0");
}

/* An address that was taken off the list leaves without notice */
static void test_fixed_again(void **state)
{
	(void)state;
	is_fixed_listed = true;
	settle(0, FIXED);
	is_fixed_listed = false;
	conns_tick(node[0].conns);
	arrive();
	is_fixed_listed = true;
	settle(1, FIXED);
	node[0].tickles = 0;
	left(1, FIXED);
	arrive();
	assert_int_equal(node[0].tickles, 0);
}

/* Clients come and go at an address of node pnn that does not move: nothing is sent, and nothing is kept */
static void expect_private(uint32_t pnn)
{
	struct ctdb_address a = address(FIXED);
	size_t before = conns_count(node[pnn].conns, &a);

	bytes_sent = 0;
	opened(pnn, 9, FIXED, 2000);
	arrive();
	ended(pnn, 9, FIXED, 2000);
	for (uint32_t i = 0; i < NODES; i++)
		conns_tick(node[i].conns);
	arrive();
	assert_int_equal(bytes_sent, 0);
	assert_int_equal(conns_count(node[pnn].conns, &a), before);
}

static void take_off_list(void)
{
	is_fixed_listed = false;
	for (uint32_t i = 0; i < NODES; i++) {
		conns_tick(node[i].conns);
		arrive();
	}
}

/* It stays up. If its connections counted as old, they would fill the tables of all nodes. */
static void test_off_the_list(void **state)
{
	(void)state;
	is_fixed_listed = true;
	settle(0, FIXED);
	opened(0, 1, FIXED, 1000);
	opened(0, 2, FIXED, 1001);
	take_off_list();
	expect_private(0);
	node_off(2);
	node_on(2);
	expect_private(0);
	ended(0, 1, FIXED, 1000);
	assert_string_equal(known(0, FIXED), "1 0 0");
	for (int i = 0; i < 7200; i++)
		conns_tick(node[1].conns);
	assert_int_equal(node[1].conns->table.places_n, 0);
	is_fixed_listed = true; /* and on the list again */
	settle(0, FIXED);
	expect_known(FIXED, "1 0 0");
}

/* It is taken off the list while it is on another node, and then becomes a fixed address of any node */
static void test_off_the_list_elsewhere(void **state)
{
	(void)state;
	is_fixed_listed = true;
	settle(0, FIXED);
	left(0, FIXED);
	settle(1, FIXED);
	take_off_list();
	expect_private(0);
	expect_private(2);
}

/* A node that has just started hears of an address before it has read the list */
static void test_list_comes_late(void **state)
{
	(void)state;
	came(0, FIXED);
	arrive();
	conns_tick(node[1].conns);
	opened(0, 1, FIXED, 1000);
	arrive();
	is_fixed_listed = true;
	conns_tick(node[1].conns);
	assert_int_equal(LIST_FIRST(&node[1].conns->table.places)->holder, 0);
	arrive();
	ended(0, 1, FIXED, 1000);
	expect_known(FIXED, "0 0 0");
}

/* Others may know first that an address moves */
static void test_fixed_here(void **state)
{
	(void)state;
	opened(0, 1, FIXED, 1000);
	opened(1, 1, FIXED, 1001);
	is_fixed_listed = true;
	conns_tick(node[0].conns);
	expect_known(FIXED, "2 0 0");
}

static void test_comes_nowhere(void **state)
{
	(void)state;
	settle(0, IP);
	opened(0, 1, IP, 1000);
	arrive();
	for (int i = 0; i < 7000; i++)
		conns_tick(node[1].conns);
	node_off(0);
	for (int i = 0; i < 7000; i++)
		conns_tick(node[1].conns);
	assert_string_equal(known(1, IP), "0 1 0");
	for (int i = 0; i < 200; i++)
		conns_tick(node[1].conns);
	assert_string_equal(known(1, IP), "0 0 0");
}

/* While the tickles are sent the address moves on, or others become old */
static void test_moves_on(void **state)
{
	(void)state;
	settle(0, IP);
	opened(0, 1, IP, 1000);
	arrive();
	left(0, IP);
	came(1, IP);
	arrive();
	left(1, IP);
	tickled(1, IP); /* none of its business any more */
	expect_known(IP, "0 1 0");
	came(2, IP);
	arrive();
	assert_string_equal(node[2].tickled, IP);
	opened(0, 1, IP, 1001);
	conns_flush(node[0].conns);
	tickled(2, IP);
	conns_flush(node[2].conns);
	node[2].tickles = 0;
	arrive();
	assert_int_equal(node[2].tickles, 1);
	tickled(2, IP);
	arrive();
	assert_string_equal(known(2, IP), "0 0 0");
}

static void test_many(void **state)
{
	struct ctdb_address a = address(IP);

	(void)state;
	settle(0, IP);
	for (uint32_t i = 0; i < CONN_MAX + 10; i++) {
		struct ctdb_connection c = client(IP, (uint16_t)i);
		c.src.ip[1] = (uint8_t)(i >> 16);
		conns_opened(node[0].conns, 1 + i, &c);
	}
	arrive();
	assert_true(bytes_sent > CONN_MAX * 14 && bytes_sent < CONN_MAX * 15);
	assert_int_equal(conns_count(node[0].conns, &a), CONN_MAX);
	assert_int_equal(conns_count(node[1].conns, &a), CONN_MAX);
	node_off(0);
	came(1, IP);
	arrive();
	tickled(1, IP);
	expect_known(IP, "0 0 0");
	for (uint32_t i = 0; i < 2 * CONN_PLACES_MAX; i++) {
		struct ctdb_connection c = client(IP, 1);
		c.dst.ip[1] = (uint8_t)(i >> 8);
		c.dst.ip[2] = (uint8_t)i;
		conns_opened(node[1].conns, 1, &c);
	}
	arrive();
	assert_int_equal(node[1].conns->table.places_n, CONN_PLACES_MAX);
}

/* An address that does not move and comes no more, as IPv6 privacy addresses do, is not kept for ever */
static void test_places(void **state)
{
	(void)state;
	opened(0, 1, FIXED, 1000);
	conns_tick(node[0].conns);
	assert_int_equal(node[0].conns->table.places_n, 1);
	ended(0, 1, FIXED, 1000);
	conns_tick(node[0].conns);
	assert_int_equal(node[0].conns->table.places_n, 0);
}

#define PORT(n) BY_ORDER((n) % 256, (n) / 256), BY_ORDER((n) / 256, (n) % 256)

static void test_malformed(void **state)
{
	static const uint8_t good[] = {
		1, 4, 192, 0, 2, 100, 192, 0, 2, 77, PORT(1000), PORT(445)
	};
	uint8_t p[2 * sizeof(good)];
	struct ctdb_connection c = client(IP, 1);

	(void)state;
	memcpy(p, good, sizeof(good));
	memcpy(p + sizeof(good), good, sizeof(good));
	assert_int_equal(conns_received(node[0].conns, 1, slice_of(good, sizeof(good))), 0);
	assert_string_equal(known(0, IP), "1 0 0");
	for (size_t len = 1; len < sizeof(good); len++)
		assert_int_equal(conns_received(node[0].conns, 1, slice_of(good, len)), -EBADMSG);
	for (size_t i = 0; i < 2; i++) { /* no such change, no such family */
		p[sizeof(good) + i] = 9;
		assert_int_equal(conns_received(node[0].conns, 1, slice_of(p, sizeof(p))),
				 -EBADMSG);
		p[sizeof(good) + i] = good[i];
	}
	c.src = address("2001:db8::77"); /* a client of another family */
	conns_opened(node[0].conns, 1, &c);
	c.src = (struct ctdb_address){ 0 };
	conns_opened(node[0].conns, 1, &c);
	assert_string_equal(known(0, IP), "1 0 0");
	/* IPv4 in IPv6 is IPv4 */
	c = (struct ctdb_connection){ .src = { .family = AF_INET6, .port = 1000 },
				      .dst = { .family = AF_INET6, .port = 445 } };
	memcpy(c.src.ip, (const uint8_t[]){ [10] = 255, [11] = 255, 192, 0, 2, 77 }, 16);
	memcpy(c.dst.ip, (const uint8_t[]){ [10] = 255, [11] = 255, 192, 0, 2, 100 }, 16);
	conns_removed(node[0].conns, &c);
	assert_string_equal(known(0, IP), "0 0 0");
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, begin, end)
	const struct CMUnitTest tests[] = {
		TEST(test_open_and_end),
		TEST(test_moves),
		TEST(test_moves_fast),
		TEST(test_knows_the_next),
		TEST(test_late_arrival),
		TEST(test_two_holders),
		TEST(test_fixed_here),
		TEST(test_fixed_again),
		TEST(test_node_dies),
		TEST(test_engine_dies),
		TEST(test_comes_back),
		TEST(test_passed),
		TEST(test_added),
		TEST(test_fixed),
		TEST(test_moves_on),
		TEST(test_comes_nowhere),
		TEST(test_many),
		TEST(test_malformed),
		TEST(test_places),
		TEST(test_off_the_list),
		TEST(test_off_the_list_elsewhere),
		TEST(test_list_comes_late),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
