/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_controls_addresses.c: controls about service addresses, and about the connections of Samba's clients */
#include "tests/unit/daemon/engine/clients/client_peer.h"
#include "tests/unit/host_order.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include "daemon/engine/controls/control.h"
#include "lib/payload.h"

static int32_t tcp(struct peer *p, uint32_t dest, uint32_t opcode, uint16_t port)
{
	struct ctdb_connection t;
	struct answer a;
	uint8_t data[56];
	struct writer w = writer_of(data, sizeof(data));

	assert_int_equal(ctdb_address_parse(&t.src, "192.0.2.77", port), 0);
	assert_int_equal(ctdb_address_parse(&t.dst, "192.0.2.1", 445), 0);
	ctdb_connection_encode(&w, &t);
	memset(data + 8, port, 20); /* what Samba leaves there */
	return peer_control(p, dest, opcode, data, sizeof(data), &a);
}

static void test_tcp(void **state)
{
	struct peer *p = peer_open(), *q = peer_open();
	struct answer a;
	uint8_t address[28] = { [LOW_U16] = 2 };

	(void)state;
	assert_int_equal(tcp(p, 1, CTDB_CONTROL_TCP_CLIENT, 1000), -1); /* its own node only */
	assert_int_equal(tcp(p, 0, CTDB_CONTROL_TCP_CLIENT, 1000), 0);
	assert_int_equal(tcp(p, 0, CTDB_CONTROL_TCP_CLIENT, 1000), 0);
	assert_int_equal(tcp(p, 0, CTDB_CONTROL_TCP_CLIENT, 1001), 0);
	assert_true(status_says(q, "\"tcp\":[\"192.0.2.77:1000 192.0.2.1:445\","
				   "\"192.0.2.77:1001 192.0.2.1:445\"]"));
	assert_int_equal(tcp(p, 0, CTDB_CONTROL_TCP_CLIENT_DISCONNECTED, 1000), 0);
	assert_int_equal(tcp(p, 0, CTDB_CONTROL_TCP_CLIENT_DISCONNECTED, 1000), 0);
	assert_true(status_says(q, "\"tcp\":[\"192.0.2.77:1001 192.0.2.1:445\"]"));
	assert_int_equal(tcp(p, 0, CTDB_CONTROL_TCP_CLIENT_PASSED, 1001), 0);
	assert_false(status_says(q, "192.0.2.77"));
	for (uint16_t port = 2000; port < 2006 + 4096; port++)
		assert_int_equal(tcp(p, 0, CTDB_CONTROL_TCP_CLIENT, port), 0);
	assert_true(status_says(q, "\"tcp\":[\"192.0.2.77:2006 192.0.2.1:445\","));
	/* and still none of these addresses is ours */
	assert_int_equal(peer_control(q, 0, CTDB_CONTROL_GET_TCP_TICKLE_LIST, address, 28, &a), 1);
	assert_int_equal(peer_control(q, 0, CTDB_CONTROL_GET_PUBLIC_IPS, NULL, 0, &a), 0);
	assert_int_equal(answer_number(&a), 0);
	peer_close(p);
	for (int i = 0; status_says(q, "192.0.2.77"); i++)
		assert_true(i < 100);
	peer_close(q);
}

/* ---- addresses ---- */

/* Node 1 is a mirror: it says of itself what it is sent, and so it is the last one that has the address */
static void test_addresses(void **state)
{
	struct peer *p = peer_open();
	uint8_t ip[32] = { [4 + LOW_U16] = 2 }; /* pnn, family */
	struct ctdb_public_ip_info info;
	struct ctdb_iface iface;
	struct ctdb_public_ip one;
	struct cursor c;
	struct answer a;

	(void)state;
	memcpy(ip + 8, (uint8_t[]){ 192, 0, 2, 210 }, 4);
	expect_refused(p, 0, CTDB_CONTROL_GET_PUBLIC_IP_INFO, ip + 4, 28, "smbd");
	expect_refused(p, 1, CTDB_CONTROL_TAKEOVER_IP, ip, 32, "--move -r RESOURCE");
	peer_command(p, WORLD_ADDRESS_HERE);
	assert_int_equal(peer_control(p, 0, CTDB_CONTROL_GET_PUBLIC_IPS, NULL, 0, &a), 0);
	c = cursor_of(a.control.data.p, a.control.data.len);
	assert_int_equal(ctdb_list_decode(&c, ctdb_public_ip_SIZE, &(uint32_t){ 0 }), 0);
	assert_int_equal(ctdb_public_ip_decode(&c, &one), 0);
	assert_int_equal(one.pnn, 1);
	assert_memory_equal(one.address.ip, ip + 8, 4);
	assert_int_equal(peer_control(p, 0, CTDB_CONTROL_GET_PUBLIC_IP_INFO, ip + 4, 28, &a), 0);
	c = cursor_of(a.control.data.p, a.control.data.len);
	assert_int_equal(ctdb_public_ip_info_decode(&c, &info), 0);
	assert_int_equal(info.n, 1);
	assert_int_equal(ctdb_iface_decode(&c, &iface), 0);
	assert_string_equal(iface.name, "eth0");
	assert_int_equal(iface.references, 1);
	assert_int_equal(peer_control(p, 0, CTDB_CONTROL_GET_IFACES, NULL, 0, &a), 0);
	assert_int_equal(answer_number(&a), 1);
	expect_refused(p, 0, CTDB_CONTROL_RELEASE_IP, ip, 32, "--move -r p_ip");
	expect_refused(p, 0, COTDB_CONTROL_ADDRESSES, "", 0, "not for clients");
	expect_refused(p, 1, COTDB_CONTROL_ADDRESSES, "", 0, "not for clients");
	assert_true(status_says(p, "\"addresses\":[{\"address\":\"" WORLD_ADDRESS
				   "\",\"resource\":\"p_ip\",\"node\":{\"pnn\":1"));
	peer_command(p, WORLD_ADDRESS_GONE);
	assert_int_equal(peer_control(p, 0, CTDB_CONTROL_GET_IFACES, NULL, 0, &a), 0);
	assert_int_equal(answer_number(&a), 0);
	assert_true(status_says(p, "\"resource\":\"p_ip\",\"node\":null"));
	peer_close(p);
}

/* addtickle, deltickle and gratarp for what does not move, or is not here;
 * tests/system/cluster/test-tickle has the rest */
static void test_tickles_refused(void **state)
{
	struct peer *p = peer_open();
	static const uint8_t none[64];
	uint8_t data[64] = { 0 };
	struct ctdb_addr_info info = { .iface = "lo" };
	struct ctdb_connection t;
	struct writer w = writer_of(data, sizeof(data));
	struct answer a;

	(void)state;
	assert_int_equal(ctdb_address_parse(&t.src, "192.0.2.77", 1000), 0);
	assert_int_equal(ctdb_address_parse(&t.dst, "192.0.2.1", 445), 0);
	ctdb_connection_encode(&w, &t);
	expect_refused(p, 0, CTDB_CONTROL_TCP_ADD_DELAYED_UPDATE, none, 56, "of the same family");
	expect_refused(p, 0, CTDB_CONTROL_TCP_ADD_DELAYED_UPDATE, data, 56,
		       "192.0.2.1 is not a service address");
	expect_refused(p, 1, CTDB_CONTROL_TCP_ADD_DELAYED_UPDATE, data, 56,
		       "192.0.2.1 is not a service address");
	assert_int_equal(peer_control(p, 0, CTDB_CONTROL_TCP_REMOVE, none, 56, &a), 0);
	assert_int_equal(peer_control(p, 0, CTDB_CONTROL_TCP_REMOVE, data, 56, &a), 0);
	w = writer_of(data, sizeof(data));
	info.address = t.dst;
	ctdb_addr_info_encode(&w, &info);
	expect_refused(p, 0, CTDB_CONTROL_SEND_GRATUITOUS_ARP, data, w.len,
		       "cannot announce 192.0.2.1 on lo: the interface does not");
	expect_refused(p, 0, COTDB_CONTROL_CONNECTIONS, none, 14, "not for clients");
	expect_refused(p, 1, COTDB_CONTROL_CONNECTIONS, none, 14, "not for clients");
	peer_close(p);
}

/* addtickle and gettickles */
static void test_tickles(void **state)
{
	struct peer *p = peer_open();
	uint8_t data[56];
	struct ctdb_connection t, found;
	struct ctdb_tickle_list list;
	struct answer a;

	(void)state;
	peer_command(p, WORLD_ADDRESS_HERE);
	for (uint16_t port = 445; port <= 446; port++) {
		struct writer w = writer_of(data, sizeof(data));

		assert_int_equal(ctdb_address_parse(&t.src, "192.0.2.77", 1000), 0);
		assert_int_equal(ctdb_address_parse(&t.dst, WORLD_ADDRESS, port), 0);
		ctdb_connection_encode(&w, &t);
		assert_int_equal(
		    peer_control(p, 0, CTDB_CONTROL_TCP_ADD_DELAYED_UPDATE, data, 56, &a), 0);
	}
	/* of one port of ours; data + 28 is its address */
	assert_int_equal(peer_control(p, 0, CTDB_CONTROL_GET_TCP_TICKLE_LIST, data + 28, 28, &a),
			 0);
	struct cursor c = cursor_of(a.control.data.p, a.control.data.len);
	assert_int_equal(ctdb_tickle_list_decode(&c, &list), 0);
	assert_int_equal(list.n, 1);
	assert_true(ctdb_address_equal(&list.address, &t.dst));
	assert_int_equal(ctdb_connection_decode(&c, &found), 0);
	assert_true(ctdb_address_equal(&found.src, &t.src) &&
		    ctdb_address_equal(&found.dst, &t.dst));
	assert_int_equal(cursor_end(&c), 0);
	data[28 + 2] = data[28 + 3] = 0;
	assert_int_equal(peer_control(p, 0, CTDB_CONTROL_GET_TCP_TICKLE_LIST, data + 28, 28, &a),
			 0);
	assert_int_equal(a.control.data.len, 32 + 2 * 56);
	peer_command(p, WORLD_ADDRESS_GONE);
	peer_close(p);
}

static int tests_run(void)
{
	const struct CMUnitTest tests[] = {
		ACTIVE(test_tcp),
		ACTIVE(test_addresses),
		ACTIVE(test_tickles_refused),
		ACTIVE(test_tickles),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

int main(int argc, char **argv)
{
	return peer_main(argc, argv, tests_run);
}
