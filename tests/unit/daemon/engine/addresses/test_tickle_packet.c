/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_tickle_packet.c: the packets byte for byte; tcpdump -vvv reads them, and finds all checksums correct */
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>
#include "daemon/engine/addresses/tickle_packet.h"

static const uint8_t mac[PACKET_MAC] = { 0x52, 0x54, 0, 0x12, 0x34, 0x56 };

static void expect_bytes(const uint8_t *p, size_t len, const char *hex)
{
	char text[2 * PACKET_NEIGHBOUR + 1];

	for (size_t i = 0; i < len; i++)
		snprintf(text + 2 * i, 3, "%02x", p[i]);
	assert_string_equal(text, hex);
}

static struct ctdb_connection connection(const char *client, const char *server)
{
	struct ctdb_connection c;

	assert_int_equal(ctdb_address_parse(&c.src, client, 50000), 0);
	assert_int_equal(ctdb_address_parse(&c.dst, server, 445), 0);
	return c;
}

static void test_tickle(void **state)
{
	struct ctdb_connection c = connection("192.0.2.77", "192.0.2.100");
	uint8_t p[PACKET_TICKLE_MAX];

	(void)state;
	assert_int_equal(packet_tickle(p, &c, 0), 40);
	expect_bytes(p, 40,
		     "45000028000040004006b61ec0000264c000024d01bdc350000000000000"
		     "00005010040062150000");
	c = connection("2001:db8::77", "2001:db8::100");
	assert_int_equal(packet_tickle(p, &c, 0x80000000U), 60);
	expect_bytes(p, 60,
		     "600000000014064020010db800000000000000000000010020010db80000"
		     "0000000000000000007701bdc35080000000000000005010040009de0000");
}

static void test_neighbours(void **state)
{
	struct ctdb_connection c = connection("192.0.2.77", "192.0.2.100");
	uint8_t p[PACKET_NEIGHBOUR];

	(void)state;
	packet_arp(p, &c.dst, mac, false);
	expect_bytes(p, PACKET_ARP, "0001080006040001525400123456c0000264000000000000c0000264");
	packet_arp(p, &c.dst, mac, true);
	expect_bytes(p, PACKET_ARP, "0001080006040002525400123456c0000264525400123456c0000264");
	c = connection("2001:db8::77", "2001:db8::100");
	packet_neighbour(p, &c.dst, mac);
	expect_bytes(
	    p, PACKET_NEIGHBOUR,
	    "6000000000203aff20010db8000000000000000000000100ff0200000000"
	    "00000000000000000001880072712000000020010db80000000000000000000001000201525400123456");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_tickle),
		cmocka_unit_test(test_neighbours),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
