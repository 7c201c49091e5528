/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_address_serving.c: when a node gives up an address (daemon/engine/addresses/address_serving.c) */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>
#include <errno.h>
#include "daemon/engine/addresses/address_book.h"

#define NODES	3U
#define GRACE	(SERVING_GRACE_MS / 1000 + 1)
#define DELAY	61U
#define HOLD	(SERVING_HOLD_MS / 1000 + 1)
#define NOWHERE (SERVING_NOWHERE_MS / 1000)
#define RETRY	(SERVING_RETRY_MS / 1000)
#define LONG	(3 * SERVING_NOWHERE_MS / 1000)

/* The nodes hear of each other each second */
static struct address_book book[NODES];
static uint32_t nodes;
static bool is_silent[NODES];
static uint32_t holder;
static uint64_t now_ms = 1000000, delay_ms;

/* A letter for each of the mounts /a and /b: it works or is slow; or it fails, and that is fatal, transient, partial
 * or only of optional shares, stops logins, is for being at capacity, or for wrong accounts. "": nothing is known. */
static void tests_set(uint32_t k, const char *results)
{
	static const char letters[] = "ftpolca";
	static const enum serving_fault faults[] = { FAULT_STORAGE,	FAULT_STORAGE_RECOVERING,
						     FAULT_SOME_SHARES, FAULT_OPTIONAL_SHARES,
						     FAULT_DOMAIN,	FAULT_FULL,
						     FAULT_ACCOUNTS };
	struct serving_tests *t = &book[k].own.tests;

	for (t->n = 0; results[t->n] != '\0'; t->n++) {
		char c = results[t->n];

		t->list[t->n] = (struct serving_test){ .name = { '/', (char)('a' + t->n) },
						       .why = "is\nbroken",
						       .result = c == 'w'   ? SERVING_WORKS
								 : c == 's' ? SERVING_UNKNOWN
									    : SERVING_FAILS };
		if (t->list[t->n].result == SERVING_FAILS)
			t->list[t->n].effect =
			    serving_effects[faults[strchr(letters, c) - letters]];
	}
}

static void report(uint32_t from)
{
	static uint8_t p[1 << 16];
	struct writer w = writer_of(p, book_report_size(&book[from]));

	book_report(&book[from], &w);
	assert_false(w.failed);
	for (uint32_t k = 0; k < nodes; k++) {
		if (k == from)
			continue;
		assert_int_equal(book_take_report(&book[k], from, slice_of(p, w.len)), 0);
		if (book_node_find(&book[k], from) != NULL)
			book_node_find(&book[k], from)->last_report_ms = now_ms;
	}
}

/* Returns a digit for each node: whether it has given up the address */
static const char *pass(unsigned int seconds)
{
	static char given_up[NODES + 1];

	memset(given_up, 0, sizeof(given_up));
	while (seconds-- > 0) {
		now_ms += 1000;
		for (uint32_t k = 0; k < nodes; k++)
			if (!is_silent[k])
				report(k);
		for (uint32_t k = 0; k < nodes; k++) {
			const uint32_t others[] = { (k + 1) % nodes, (k + 2) % nodes };

			book[k].list[0].pnn = holder;
			book_serving_settle(&book[k], others, nodes - 1, delay_ms, now_ms);
			given_up[k] = book[k].list[0].serving.is_given_up ? '1' : '0';
		}
	}
	return given_up;
}

#define EXPECT(seconds, given_up) assert_string_equal(pass(seconds), given_up)

static void begin(const char *first, const char *second, const char *third)
{
	const char *results[] = { first, second, third };
	struct cib_address a = { .resource = "p_ip" };

	assert_int_equal(ctdb_address_parse(&a.ip, "192.0.2.10", 0), 0);
	nodes = third != NULL ? 3 : 2;
	holder = 0;
	delay_ms = 60000;
	for (uint32_t k = 0; k < nodes; k++) {
		book_free(&book[k]);
		book_init(&book[k], k);
		assert_int_equal(book_set_list(&book[k], &a, 1), 0);
		book[k].own.tests.list = calloc(2, sizeof(struct serving_test));
		is_silent[k] = false;
		tests_set(k, results[k]);
	}
}

static void test_who_gives_up(void **state)
{
	static const char *const rows[][4] = {
		{ "ww", "ww", NULL, "00" },  { "fw", "ww", NULL, "10" },
		{ "fw", "fw", NULL, "00" },  { "fw", "wf", NULL, "00" },
		{ "ff", "wp", NULL, "10" },  { "fw", "sw", NULL, "00" },
		{ "sw", "ww", NULL, "00" },  { "fw", "", NULL, "00" },
		{ "", "ww", NULL, "00" },    { "wf", "w", NULL, "00" },
		{ "fs", "wf", NULL, "00" },  { "fw", "", "ww", "100" },
		{ "fw", "wf", "ww", "110" }, { "ff", "ff", "ff", "000" },
		{ "fw", "wp", NULL, "10" },  { "pw", "wp", NULL, "00" },
		{ "pf", "wf", NULL, "00" },  { "ow", "ww", NULL, "00" },
		{ "pw", "wo", NULL, "10" },  { "tw", "wf", NULL, "00" },
		{ "lw", "ww", NULL, "10" },  { "wc", "ww", NULL, "00" },
		{ "lw", "wc", NULL, "00" },  { "tw", "wc", NULL, "00" },
		{ "fw", "wc", NULL, "10" },  { "fw", "wl", NULL, "00" },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		begin(rows[i][0], rows[i][1], rows[i][2]);
		if (strcmp(pass(LONG), rows[i][3]) != 0)
			fail_msg("row %zu: %s", i, pass(1));
	}
}

/* The second test of each node is that of the accounts */
static void accounts_set(uint32_t k, const char *results)
{
	tests_set(k, results);
	(void)strcpy(book[k].own.tests.list[1].name, SERVING_ACCOUNTS);
	book[k].list[0].is_here = k == holder;
}

static void test_wrong_accounts(void **state)
{
	(void)state;
	begin("", "", NULL);
	accounts_set(0, "ww");
	accounts_set(1, "wa");
	EXPECT(1, "01");
	/* It is the last that serves */
	accounts_set(0, "fw");
	EXPECT(GRACE + 1, "10");

	begin("", "", NULL);
	accounts_set(0, "wa");
	accounts_set(1, "ww");
	EXPECT(GRACE - 1, "00");
	EXPECT(1, "10");
}

static void test_grace_and_hold(void **state)
{
	char why[BOOK_FAULT_SIZE];

	(void)state;
	begin("fw", "ww", NULL);
	EXPECT(GRACE - 1, "00");
	EXPECT(1, "10");
	EXPECT(1, "10");
	assert_true(book_node_find(&book[1], 0)->has_given_up);
	assert_true(book_node_fault(book_node_find(&book[1], 0), why));
	assert_string_equal(why, "/a is?broken");
	/* A fault that comes and goes costs one move */
	for (int i = 0; i < 3; i++) {
		tests_set(0, "ww");
		EXPECT(HOLD - 1, "10");
		tests_set(0, "fw");
		EXPECT(1, "10");
	}
	tests_set(0, "");
	EXPECT(HOLD - 1, "10");
	EXPECT(1, "00");
}

static void test_lesser_faults_wait(void **state)
{
	(void)state;
	begin("pw", "tw", "ww");
	EXPECT(DELAY - 1, "000");
	EXPECT(1, "110");

	begin("lw", "ww", NULL);
	EXPECT(DELAY - 1, "00");
	EXPECT(1, "10");

	/* Of two faults that keep all new clients out, the one that stops the connected users counts */
	begin("lf", "ww", NULL);
	EXPECT(GRACE, "10");

	begin("pw", "ww", NULL);
	delay_ms = 0;
	EXPECT(GRACE - 1, "00");
	EXPECT(1, "10");

	/* A worse fault gets its own grace */
	begin("pw", "ww", NULL);
	EXPECT(2 * GRACE, "00");
	tests_set(0, "pf");
	EXPECT(GRACE - 1, "00");
	EXPECT(1, "10");
}

/* The address moves for a fault, which then ends; and its new node gets these results */
static void fault_follows(const char *results)
{
	begin("pw", "ww", NULL);
	EXPECT(DELAY + 1, "10");
	holder = CORE_UNKNOWN_PNN;
	EXPECT(1, "10");
	holder = 1;
	tests_set(0, "ww");
	EXPECT(HOLD, "00");
	tests_set(1, results);
}

static void test_second_move(void **state)
{
	(void)state;
	fault_follows("pw");
	EXPECT(SERVING_CALM_TIMES * (DELAY - 1) - HOLD, "00");
	EXPECT(1, "01");
	fault_follows("tw");
	EXPECT(SERVING_AGAIN_TIMES * (DELAY - 1), "00");
	EXPECT(1, "01");
	fault_follows("lw");
	EXPECT(SERVING_AGAIN_TIMES * (DELAY - 1), "00");
	EXPECT(1, "01");
	fault_follows("cw");
	EXPECT(100 * DELAY, "00");
	fault_follows("fw");
	EXPECT(GRACE, "01");

	/* A move by the admin does not count */
	begin("ww", "ww", NULL);
	EXPECT(1, "00");
	holder = 1;
	tests_set(1, "pw");
	EXPECT(DELAY, "01");
}

static void test_idle_address(void **state)
{
	static const char *const faults[] = { "tw", "pw", "lw", "cw" };

	(void)state;
	for (size_t i = 0; i < sizeof(faults) / sizeof(faults[0]); i++) {
		begin(faults[i], "ww", NULL);
		book[0].list[0].serving.is_idle = true;
		EXPECT(GRACE - 1, "00");
		EXPECT(1, "10");

		/* Its last client leaves */
		begin(faults[i], "ww", NULL);
		EXPECT(2 * GRACE, "00");
		book[0].list[0].serving.is_idle = true;
		EXPECT(1, "10");

		fault_follows(faults[i]);
		book[1].list[0].serving.is_idle = true;
		EXPECT(DELAY - 1, "00");
		EXPECT(1, "01");
	}
	begin("ow", "ww", NULL);
	book[0].list[0].serving.is_idle = true;
	EXPECT(LONG, "00");
}

/* The only host lacks a share, and has given up the address for that */
static void test_lesser_evil(void **state)
{
	(void)state;
	begin("ww", "wp", NULL);
	EXPECT(DELAY, "01");
	tests_set(0, "fw");
	EXPECT(GRACE + 1, "10");
}

/* The move has filled the host. An address that prefers its first node would now go to and fro. */
static void test_full_host_keeps_the_clients(void **state)
{
	(void)state;
	begin("lw", "ww", NULL);
	EXPECT(DELAY, "10");
	holder = 1;
	tests_set(1, "wc");
	EXPECT(LONG, "10");
	tests_set(0, "ww");
	EXPECT(HOLD, "00");
}

static void test_stall_for_all(void **state)
{
	(void)state;
	begin("fw", "ww", NULL);
	EXPECT(GRACE - 2, "00");
	tests_set(1, "fw");
	EXPECT(LONG, "00");
	tests_set(1, "ww");
	EXPECT(GRACE - 2, "00");
	tests_set(0, "ww");
	EXPECT(LONG, "00");

	/* One that has given up does not come back for it */
	tests_set(0, "fw");
	EXPECT(GRACE, "10");
	tests_set(1, "fw");
	EXPECT(LONG, "10");
}

/* Its death is why the storage stalls */
static void test_silent_host(void **state)
{
	(void)state;
	begin("ww", "ww", NULL);
	EXPECT(1, "00");
	is_silent[1] = true;
	tests_set(0, "fw");
	EXPECT(LONG, "00");
}

static void test_taken_back(void **state)
{
	(void)state;
	begin("fw", "ww", NULL);
	EXPECT(GRACE, "10");
	tests_set(0, "ww");
	tests_set(1, "fw");
	EXPECT(1, "00");
	EXPECT(GRACE, "01");

	/* smbd stops on the only host */
	tests_set(0, "");
	holder = CORE_UNKNOWN_PNN;
	EXPECT(1, "00");
}

/* Pacemaker does not start it on the host */
static void expect_unwanted(void)
{
	EXPECT(GRACE, "10");
	holder = CORE_UNKNOWN_PNN;
	EXPECT(NOWHERE - 1, "10");
	EXPECT(1, "00");
}

static void test_unwanted(void **state)
{
	(void)state;
	begin("fw", "ww", NULL);
	for (unsigned int times = 1; times <= 4; times *= 2) {
		expect_unwanted();
		holder = 0;
		EXPECT(times * RETRY - 1, "00");
	}

	/* The admin has disabled it for long, and it then starts here */
	expect_unwanted();
	EXPECT(20 * RETRY, "00");
	holder = 0;
	expect_unwanted();

	/* ... or on the host */
	holder = 1;
	EXPECT(GRACE, "10");
}

static void test_nowhere_until_fenced(void **state)
{
	(void)state;
	begin("fw", "ww", NULL);
	EXPECT(GRACE, "10");
	holder = CORE_UNKNOWN_PNN;
	book[0].awaits_fencing = true;
	EXPECT(LONG, "10");
	book[0].awaits_fencing = false;
	EXPECT(NOWHERE - 1, "10");
	EXPECT(1, "00");
}

static void test_host_without_link(void **state)
{
	(void)state;
	begin("fw", "ww", NULL);
	book_claim_no_link(&book[1], &book[1].list[0].ip, "eth0");
	EXPECT(LONG, "00");
	book_claim_no_link(&book[1], &book[1].list[0].ip, NULL);
	EXPECT(GRACE, "10");
}

static void test_malformed_report(void **state)
{
	uint8_t p[256];
	struct writer w = writer_of(p, sizeof(p));

	(void)state;
	begin("ww", "fw", NULL);
	EXPECT(1, "00");
	book_report(&book[1], &w);
	for (size_t len = 9; len < w.len; len++) {
		assert_int_equal(book_take_report(&book[0], 1, slice_of(p, len)), -EBADMSG);
		assert_int_equal(book_node_find(&book[0], 1)->tests.n, 2);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_who_gives_up),
		cmocka_unit_test(test_wrong_accounts),
		cmocka_unit_test(test_grace_and_hold),
		cmocka_unit_test(test_lesser_faults_wait),
		cmocka_unit_test(test_second_move),
		cmocka_unit_test(test_idle_address),
		cmocka_unit_test(test_lesser_evil),
		cmocka_unit_test(test_full_host_keeps_the_clients),
		cmocka_unit_test(test_stall_for_all),
		cmocka_unit_test(test_silent_host),
		cmocka_unit_test(test_taken_back),
		cmocka_unit_test(test_host_without_link),
		cmocka_unit_test(test_malformed_report),
		cmocka_unit_test(test_unwanted),
		cmocka_unit_test(test_nowhere_until_fenced),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
