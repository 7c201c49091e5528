/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_address_link.c: when an address is excluded from a node (daemon/engine/addresses/address_link.c) */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <stdio.h>
#include "daemon/engine/addresses/address_book.h"

#define MOVES "192.0.2.10"

enum { LO = 1, ETH0, ETH1 };
enum state { SET_DOWN, NO_CARRIER, UP, GONE };

/* Two nodes, which hear of each other at once */
static struct address_book book[2];
static uint64_t now_ms;

static void link_set(struct address_book *b, uint32_t index, enum state state)
{
	struct kernel_message m = { .kind = state == GONE ? KERNEL_LINK_GONE : KERNEL_LINK,
				    .interface = index,
				    .is_set_up = state != SET_DOWN,
				    .is_up = state == UP,
				    .is_loopback = index == LO };

	snprintf(m.name, sizeof(m.name), "%s",
		 index == LO	 ? "lo"
		 : index == ETH0 ? "eth0"
				 : "eth1");
	assert_int_equal(book_kernel(b, &m), 0);
}

static void address_set(struct address_book *b, uint32_t index, const char *ip, uint8_t bits,
			bool is_there)
{
	struct kernel_message m = { .kind = is_there ? KERNEL_ADDRESS : KERNEL_ADDRESS_GONE,
				    .interface = index,
				    .prefix_bits = bits };

	assert_int_equal(ctdb_address_parse(&m.ip, ip, 0), 0);
	assert_int_equal(book_kernel(b, &m), 0);
}

static struct cib_address resource(const char *ip, enum address_nic how, const char *nic)
{
	struct cib_address a = { .resource = "p_ip", .how = how };

	assert_int_equal(ctdb_address_parse(&a.ip, ip, 0), 0);
	snprintf(a.nic, sizeof(a.nic), "%s", nic);
	return a;
}

/* So much later. Returns when node 0 wants to look again. */
static uint64_t pass(uint64_t ms)
{
	uint64_t due_ms = 0;
	uint8_t p[512];

	now_ms += ms;
	for (uint32_t k = 1; k < 5; k++) {
		uint32_t self = k % 2, other = 1 - self;
		struct writer w = writer_of(p, book_report_size(&book[self]));

		book_settle(&book[self]);
		due_ms = book_links_settle(&book[self], &other, 1, now_ms);
		book_report(&book[self], &w);
		assert_false(w.failed);
		assert_int_equal(book_take_report(&book[other], self, slice_of(p, w.len)), 0);
	}
	return due_ms;
}

static void begin(struct cib_address a, enum state eth0)
{
	for (uint32_t k = 0; k < 2; k++) {
		book_free(&book[k]);
		book_init(&book[k], k);
		assert_int_equal(book_set_list(&book[k], &a, 1), 0);
		assert_int_equal(book_links_settle(&book[k], NULL, 0, now_ms), UINT64_MAX);
		assert_false(
		    book[k].list[0].link.is_excluded); /* the kernel has said nothing yet */
		link_set(&book[k], LO, UP);
		link_set(&book[k], ETH0, eth0);
		link_set(&book[k], ETH1, UP);
		book_kernel_end(&book[k]);
	}
	pass(0);
}

static void begin_with_address(void)
{
	begin(resource(MOVES, NIC_NAMED, "eth0"), UP);
	address_set(&book[0], ETH0, MOVES, 24, true);
	assert_int_equal(pass(0), UINT64_MAX);
}

#define EXPECT_EXCLUDED(ms, first, second)                                                         \
	do {                                                                                       \
		pass(ms);                                                                          \
		assert_int_equal(book[0].list[0].link.is_excluded, first);                         \
		assert_int_equal(book[1].list[0].link.is_excluded, second);                        \
	} while (0)

/* udev gives such names, and IPaddr2 takes them */
static void test_alternative_name(void **state)
{
	struct kernel_message m = { .kind = KERNEL_LINK,
				    .interface = ETH0,
				    .name = "eth0",
				    .is_set_up = true,
				    .is_up = true,
				    .alternatives.name = { "ens18", "enp0s18" } };

	(void)state;
	begin(resource(MOVES, NIC_NAMED, "enp0s18"), UP);
	assert_int_equal(book_kernel(&book[0], &m), 0);
	EXPECT_EXCLUDED(0, false, true);
	assert_string_equal(book[0].list[0].link.interface, "eth0");
}

static void test_lost_and_back(void **state)
{
	(void)state;
	begin_with_address();
	link_set(&book[0], ETH0, NO_CARRIER);
	EXPECT_EXCLUDED(0, false, false);
	assert_int_equal(pass(0), now_ms + LINK_GRACE_MS);
	EXPECT_EXCLUDED(LINK_GRACE_MS - 1, false, false);
	link_set(&book[0], ETH0, UP);
	EXPECT_EXCLUDED(1, false, false);
	link_set(&book[0], ETH0, NO_CARRIER);
	pass(0);
	EXPECT_EXCLUDED(LINK_GRACE_MS, true, false);
	address_set(&book[0], ETH0, MOVES, 24, false);
	for (int i = 0; i < 3; i++) {
		link_set(&book[0], ETH0, UP);
		pass(0);
		EXPECT_EXCLUDED(LINK_HOLD_MS - 1, true, false);
		link_set(&book[0], ETH0, NO_CARRIER);
		pass(0);
	}
	link_set(&book[0], ETH0, UP);
	pass(0);
	assert_string_equal(
	    book_claim_find(&book[1], CLAIM_NO_LINK, 0, &book[1].list[0].ip)->interface, "eth0");
	assert_int_equal(book[1].list[0].pnn, CORE_UNKNOWN_PNN);
	EXPECT_EXCLUDED(LINK_HOLD_MS, false, false);
	assert_int_equal(book[1].claims, 0);
}

/* A switch restarts, and its ports do not go and come at the same moment */
static void test_all_nodes(void **state)
{
	(void)state;
	begin_with_address();
	link_set(&book[0], ETH0, NO_CARRIER);
	pass(0);
	link_set(&book[1], ETH0, NO_CARRIER);
	EXPECT_EXCLUDED(LINK_GRACE_MS - 1, false, true);
	EXPECT_EXCLUDED(60000, false, true);
	link_set(&book[1], ETH0, UP);
	pass(0);
	EXPECT_EXCLUDED(LINK_HOLD_MS - 1, false, true);
	link_set(&book[0], ETH0, UP);
	pass(0);
	EXPECT_EXCLUDED(LINK_HOLD_MS, false, false);
	/* it does not stay on an interface that is set down */
	link_set(&book[1], ETH0, NO_CARRIER);
	link_set(&book[0], ETH0, SET_DOWN);
	pass(0);
	EXPECT_EXCLUDED(LINK_GRACE_MS, true, true);
}

static void test_banned_elsewhere(void **state)
{
	struct cib_address banned = resource(MOVES, NIC_BANNED, "");

	(void)state;
	begin_with_address();
	assert_int_equal(book_set_list(&book[1], &banned, 1), 0);
	link_set(&book[0], ETH0, NO_CARRIER);
	pass(0);
	EXPECT_EXCLUDED(60000, false, false);
}

/* The address has left before the other node lost its link, too. The first link that is back gets it. */
static void test_nowhere(void **state)
{
	(void)state;
	begin(resource(MOVES, NIC_NAMED, "eth0"), NO_CARRIER);
	EXPECT_EXCLUDED(0, true, true);
	link_set(&book[1], ETH0, UP);
	EXPECT_EXCLUDED(0, true, false);
	link_set(&book[0], ETH0, UP);
	EXPECT_EXCLUDED(0, true, false);
}

static void test_named(void **state)
{
	struct cib_address two[] = { resource(MOVES, NIC_NAMED, "eth7"),
				     resource(MOVES, NIC_NAMED, "eth0") };

	(void)state;
	begin(two[0], UP);
	EXPECT_EXCLUDED(0, true, true);
	assert_int_equal(book_set_list(&book[0], two, 2), 0);
	pass(0);
	EXPECT_EXCLUDED(0, false, true);
	/* after a boot: IPaddr2 will set it up */
	begin(two[1], SET_DOWN);
	EXPECT_EXCLUDED(0, false, false);
	link_set(&book[0], ETH0, UP);
	pass(0);
	link_set(&book[0], ETH0, SET_DOWN);
	link_set(&book[1], ETH0, GONE);
	EXPECT_EXCLUDED(0, true, true);
}

static void test_by_network(void **state)
{
	static const struct {
		const char *moves, *on_eth0, *on_eth1;
		uint8_t bits0, bits1;
		bool is_excluded; /* eth0 has no link */
	} rows[] = {
		{ MOVES, "192.0.2.1", "198.51.100.1", 24, 24, true },
		{ MOVES, "192.0.2.1", "192.0.0.1", 24, 16, true },
		{ MOVES, "192.0.0.1", "192.0.2.1", 16, 24, false },
		{ MOVES, "192.0.2.15", "198.51.100.1", 29, 24, true },
		{ MOVES, "192.0.2.7", "198.51.100.1", 29, 24, false },
		{ MOVES, "c000:20a::1", "192.0.2.1", 32, 255, false },
		{ "2001:db8::10", "2001:db8::1", "2001:db8:0:1::1", 64, 64, true },
		{ "2001:db8::10", "2001:db8::1", "2001:db8:0:1::1", 128, 64, false },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		begin(resource(rows[i].moves, NIC_BY_NETWORK, ""), NO_CARRIER);
		address_set(&book[0], ETH0, rows[i].on_eth0, rows[i].bits0, true);
		address_set(&book[0], ETH1, rows[i].on_eth1, rows[i].bits1, true);
		address_set(&book[0], LO, rows[i].moves, 32, true);
		EXPECT_EXCLUDED(0, rows[i].is_excluded, false);
	}
	/* the interface goes, and its network with it; then another one has that */
	begin(resource(MOVES, NIC_BY_NETWORK, ""), UP);
	address_set(&book[0], ETH0, "192.0.2.1", 24, true);
	pass(0);
	address_set(&book[0], ETH0, "192.0.2.1", 24, false);
	link_set(&book[0], ETH0, GONE);
	EXPECT_EXCLUDED(0, true, false);
	address_set(&book[0], ETH1, "192.0.2.1", 24, true);
	pass(0);
	EXPECT_EXCLUDED(LINK_HOLD_MS, false, false);
}

static void test_unknown(void **state)
{
	(void)state;
	begin(resource(MOVES, NIC_UNKNOWN, ""), NO_CARRIER);
	address_set(&book[1], ETH0, "192.0.2.1", 24, true);
	address_set(&book[0], ETH0, MOVES, 24, true);
	pass(0);
	EXPECT_EXCLUDED(LINK_GRACE_MS, true, false);
	address_set(&book[0], ETH0, MOVES, 24, false);
	pass(0);
	EXPECT_EXCLUDED(LINK_HOLD_MS, true, false);
}

static void test_report_cut(void **state)
{
	uint8_t p[512];
	struct writer w = writer_of(p, sizeof(p));

	(void)state;
	begin(resource(MOVES, NIC_NAMED, "\033[2J\377"), UP);
	book_report(&book[0], &w);
	for (size_t len = 5; len < w.len; len++)
		assert_int_equal(book_take_report(&book[1], 0, slice_of(p, len)), -EBADMSG);
	assert_string_equal(
	    book_claim_find(&book[1], CLAIM_NO_LINK, 0, &book[1].list[0].ip)->interface, "?[2J?");
	/* the first list alone is a report, too */
	assert_int_equal(book_take_report(&book[1], 0, slice_of(p, 4)), 0);
	assert_null(book_claim_find(&book[1], CLAIM_NO_LINK, 0, &book[1].list[0].ip));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_lost_and_back), cmocka_unit_test(test_alternative_name),
		cmocka_unit_test(test_all_nodes),     cmocka_unit_test(test_named),
		cmocka_unit_test(test_by_network),    cmocka_unit_test(test_banned_elsewhere),
		cmocka_unit_test(test_nowhere),	      cmocka_unit_test(test_unknown),
		cmocka_unit_test(test_report_cut),
	};
	int failed = cmocka_run_group_tests(tests, NULL, NULL);

	book_free(&book[0]);
	book_free(&book[1]);
	return failed;
}
