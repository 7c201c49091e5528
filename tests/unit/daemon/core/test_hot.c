/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_hot.c: the records that arrive most often (hot.c) */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <cmocka.h>
#include "core_world.h"

static struct world w;
static struct core *c;
static struct db *db;
static struct core_hot hot[CORE_HOT_PEAKS];

static int begin(void **state)
{
	(void)state;
	memset(&w, 0, sizeof(w));
	c = node_alone(&w);
	db = db_get(c, call_of(c, "any").db_id);
	return 0;
}

static int end(void **state)
{
	(void)state;
	core_free(c);
	return 0;
}

/* client: that waits for it; 0: none */
static void arrive(const char *key, unsigned int times, uint64_t client)
{
	struct slice s = slice_of(key, strlen(key));
	struct waiter waiter = { .client = client };
	static struct keystate k;

	TAILQ_INIT(&k.waiters);
	TAILQ_INSERT_TAIL(&k.waiters, &waiter, link);
	while (times-- > 0)
		hot_arrived(c, db, core_hash(db->db_id, s), s, client != 0 ? &k : NULL);
	TAILQ_INIT(&k.waiters);
}

static void second_passes(void)
{
	w.now += 1000;
	core_hot_second(c);
}

static void expect_hot(size_t i, const char *key, uint32_t least, uint32_t most)
{
	assert_true(slice_equal(core_hot_key(&hot[i]), slice_of(key, strlen(key))));
	assert_in_range(hot[i].moves_per_second, least, most);
}

/* Each second 10,000 records arrive once, and two others 200 and 1,000 times */
static void test_among_many(void **state)
{
	char key[32];

	(void)state;
	for (unsigned int i = 1; i <= 50000; i++) {
		snprintf(key, sizeof(key), "cold %u", i);
		arrive(key, 1, 0);
		arrive("warm", i % 50 == 0, 0);
		arrive("hot", i % 10 == 0, 0);
		if (i % 10000 == 0)
			second_passes();
	}
	assert_int_equal(core_hot(c, hot, CORE_HOT_PEAKS), 2);
	expect_hot(0, "hot", 980, 1010);
	expect_hot(1, "warm", 180, 202);
	assert_in_range(db->count.hottest, 980, 1010);
	assert_int_equal(core_hot(c, hot, 1), 1);
	expect_hot(0, "hot", 980, 1010);
}

static void test_cools_down(void **state)
{
	(void)state;
	arrive("old", 1000, 0);
	second_passes();
	for (int i = 0; i < 4; i++) {
		arrive("new", 300, 0);
		second_passes();
	}
	assert_int_equal(core_hot(c, hot, CORE_HOT_PEAKS), 2);
	expect_hot(0, "new", 280, 300);
	for (int i = 0; i < 10; i++)
		second_passes();
	assert_int_equal(core_hot(c, hot, CORE_HOT_PEAKS), 0);
	assert_int_equal(db->count.hottest, 0);

	assert_int_equal(core_hot_peaks(c, db->db_id, hot), 2);
	expect_hot(0, "old", 1000, 1000);
	arrive("new", 5000, 0);
	assert_int_equal(core_hot_peaks(c, db->db_id, hot), 2);
	expect_hot(0, "new", 4900, 5100);
	expect_hot(1, "old", 1000, 1000);

	db->count.calls = db->count.revokes = 1;
	core_statistics_reset(c);
	assert_int_equal(core_hot_peaks(c, db->db_id, hot), 0);
	assert_int_equal(db->count.revokes, 0);
	assert_int_equal(db->count.calls, 1); /* a metric */
}

static void test_clients_and_long_keys(void **state)
{
	char key[4 * CORE_HOT_KEY] = { 0 };

	(void)state;
	memset(key, 'k', sizeof(key) - 1);
	for (uint64_t client = 1; client <= 3 * CORE_HOT_CLIENTS; client++)
		arrive(key, 10, client);
	assert_int_equal(core_hot(c, hot, 1), 1);
	assert_int_equal(hot[0].key_len, sizeof(key) - 1);
	assert_int_equal(core_hot_key(&hot[0]).len, CORE_HOT_KEY);
	assert_int_equal(hot[0].client_n, CORE_HOT_CLIENTS);
	for (int i = 0; i < 3; i++) {
		second_passes();
		arrive(key, 10, 77);
	}
	assert_int_equal(core_hot(c, hot, 1), 1);
	assert_int_equal(hot[0].client_n, 1);
	assert_int_equal(hot[0].client[0], 77);
}

static void test_nothing_has_arrived(void **state)
{
	(void)state;
	second_passes();
	assert_int_equal(core_hot(c, hot, CORE_HOT_PEAKS), 0);
	assert_int_equal(db->count.hottest, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(test_among_many, begin, end),
		cmocka_unit_test_setup_teardown(test_cools_down, begin, end),
		cmocka_unit_test_setup_teardown(test_clients_and_long_keys, begin, end),
		cmocka_unit_test_setup_teardown(test_nothing_has_arrived, begin, end),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
