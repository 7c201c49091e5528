/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_store_damage.c: each reader of a volatile file notices each kind of damage, and stops the engine */
#include "store_world.h"

#include <errno.h>
#include <unistd.h>
#include "daemon/common/tdb_chain.h"
#include "daemon/common/tdb_header.h"

enum { NOWHERE = 0x7ffffff0 };

static const struct record_header header = { .rsn = 1, .dmaster = { 2 } };

/* Words of a record, and what they are overwritten with */
static const struct damage {
	size_t offset;
	uint32_t value;
} damages[] = {
	{ offsetof(struct piece, magic), 0 },
	{ offsetof(struct piece, magic), PIECE_FREE },
	{ offsetof(struct piece, next), NOWHERE },
	{ offsetof(struct piece, data_len),
	  NOWHERE }, /* libtdb neither logs it nor sets an error */
	{ offsetof(struct piece, data_len), RECORD_HEADER_SIZE - 1 },
	{ offsetof(struct piece, key_len), 3 },
	{ sizeof(struct piece), 0 }, /* the key */
};

static struct tdb_context *file_of(struct world *w)
{
	return store_db_by_id(w->engine.store, DB)->tdb;
}

static uint32_t word_at(struct world *w, size_t offset)
{
	uint32_t word;

	assert_int_equal(pread(tdb_fd(file_of(w)), &word, sizeof(word), (off_t)offset),
			 sizeof(word));
	return word;
}

/* Of the first piece of a list: 0 is the free list, and the hash chains follow */
static void list_damage(struct world *w, size_t list, struct damage d)
{
	const size_t base = word_at(w, TDB_MUTEX_OFFSET);
	const size_t piece = word_at(w, base + TDB_HEADER_BYTES + 4 * list);

	assert_int_not_equal(piece, 0);
	assert_int_equal(
	    pwrite(tdb_fd(file_of(w)), &d.value, sizeof(d.value), (off_t)(base + piece + d.offset)),
	    sizeof(d.value));
}

static int put(struct world *w, struct slice key)
{
	int rc;

	assert_int_equal(store_lock(&w->engine, DB, key), 0);
	rc = store_put(&w->engine, DB, key, &header, slice_of("body", 4));
	store_unlock(&w->engine, DB, key);
	return rc;
}

static bool is_stopped(struct world *w)
{
	return w->stops > 0;
}

static void expect_noticed(void (*use)(struct world *w), struct damage d)
{
	struct world *w;
	void *state = NULL;

	assert_int_equal(world_setup(&state), 0);
	w = state;
	assert_int_equal(put(w, KEY), 0);
	list_damage(w, 1 + chain_of_key(file_of(w), records_data(KEY)), d);
	use(w);
	assert_true(is_stopped(w) || run_for(w, is_stopped, WAIT_MS));
	assert_int_equal(w->core.swept + w->core.read_ends, 0);
	assert_int_equal(world_teardown(&state), 0);
}

static void expect_all_noticed(void (*use)(struct world *w))
{
	for (size_t i = 0; i < sizeof(damages) / sizeof(damages[0]); i++)
		expect_noticed(use, damages[i]);
}

static void use_get(struct world *w)
{
	struct record_header h;
	struct slice body;

	assert_int_equal(store_get(&w->engine, DB, KEY, &h, &body), -EUCLEAN);
}

static void use_delete(struct world *w)
{
	assert_int_equal(store_del(&w->engine, DB, KEY), -EUCLEAN);
}

static void use_sweep(struct world *w)
{
	store_sweep_start(&w->engine, DB, ++w->core.cookie);
}

/* Traverses, vacuuming and draining select by owner and length. This selection does not include the record. */
static void use_read(struct world *w)
{
	const struct core_traverse_read r = { .cookie = ++w->core.cookie,
					      .db_id = DB,
					      .chain = chain_of_key(file_of(w), records_data(KEY)),
					      .dmaster = { 5 },
					      .only_empty = true };

	store_traverse_read(&w->engine, &r);
}

static void test_get(void **state)
{
	(void)state;
	expect_all_noticed(use_get);
	/* Workers still see such a record, since they do not search by hash */
	expect_noticed(use_get, (struct damage){ offsetof(struct piece, hash), 0 });
}

static void test_delete(void **state)
{
	(void)state;
	expect_noticed(use_delete, damages[0]);
}

static void test_sweep(void **state)
{
	(void)state;
	expect_all_noticed(use_sweep);
}

static void test_read(void **state)
{
	(void)state;
	expect_all_noticed(use_read);
}

static void test_free_list(void **state)
{
	struct world *w = *state;

	assert_int_equal(put(w, KEY), 0);
	list_damage(w, 0, damages[0]);
	assert_int_equal(put(w, slice_of("other", 5)), -EUCLEAN);
	assert_int_equal(w->stops, 1);
}

/* Absent records in chains that have others are no damage */
static void test_absent(void **state)
{
	struct world *w = *state;
	struct record_header h;
	struct slice body;

	for (uint32_t i = 0; i < RECORDS; i++) {
		assert_int_equal(store_get(&w->engine, DB, slice_of(&i, sizeof(i)), &h, &body),
				 -ENOENT);
		assert_int_equal(put(w, slice_of(&i, sizeof(i))), 0);
	}
	assert_int_equal(w->stops, 0);
}

static int tests_run(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_get),   cmocka_unit_test(test_delete),
		cmocka_unit_test(test_sweep), cmocka_unit_test(test_read),
		WORLD(test_free_list),	      WORLD(test_absent),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

int main(int argc, char **argv)
{
	return world_main(argc, argv, tests_run);
}
