/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_store_scan.c: reading a volatile database's file without libtdb */
#include "store_world.h"

#include "daemon/engine/store/store_scan.h"

enum { MANY = 100000 };

static void put(struct engine *e, struct slice key, uint64_t rsn, struct slice body)
{
	assert_int_equal(store_trylock(e, DB, key), 0);
	assert_int_equal(store_put(e, DB, key, &(struct record_header){ .rsn = rsn }, body), 0);
	store_unlock(e, DB, key);
}

static void count(void *arg, uint32_t db_id, struct slice key, const struct record_header *h,
		  struct slice body)
{
	uint8_t *seen = arg;

	if (db_id == DB && key.len == sizeof(uint64_t) && slice_equal(key, body) && h->rsn < MANY)
		seen[h->rsn]++;
}

/* Without any time, each step still gets on. A client that holds a lock does not stop it. */
static void test_each_record_once(void **state)
{
	static uint8_t seen[MANY];
	struct world *w = *state;
	struct store_scan scan = { 0 };
	struct client c;
	size_t steps = 0;

	store_scan(&w->engine, "test.tdb", &scan, 0, count, seen); /* the file grows after this */
	for (uint64_t i = 0; i < MANY; i++)
		put(&w->engine, slice_of(&i, sizeof(i)), i, slice_of(&i, sizeof(i)));
	c = client_hold(w);
	do {
		store_scan(&w->engine, "test.tdb", &scan, 0, count, seen);
		steps++;
	} while (scan.next_chain != 0);
	assert_int_equal(client_end(&c), 0);
	assert_in_range(steps, 100, 1000);
	for (size_t i = 0; i < MANY; i++)
		assert_int_equal(seen[i], 1);
	store_scan(&w->engine, "other.tdb", &scan, 0, count, seen);
	assert_null(scan.map);
}

static void test_behind_a_shorter_value(void **state)
{
	struct engine *e = &((struct world *)*state)->engine;
	uint8_t bytes[8];

	assert_int_equal(store_behind(e, DB, KEY, bytes, sizeof(bytes)), 0);
	put(e, KEY, 1, slice_of("long value", 10));
	put(e, KEY, 2, slice_of("new", 3));
	assert_int_equal(store_behind(e, DB, KEY, bytes, sizeof(bytes)), sizeof(bytes));
	assert_memory_equal(bytes, "g value", sizeof(bytes));
}

static int tests_run(void)
{
	const struct CMUnitTest tests[] = {
		WORLD_WITHOUT_WORKERS(test_each_record_once),
		WORLD_WITHOUT_WORKERS(test_behind_a_shorter_value),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

int main(int argc, char **argv)
{
	return world_main(argc, argv, tests_run);
}
