/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_restore_commit.c: a restore that is too large for one commit, on a database that can be interrupted */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <errno.h>
#include <string.h>
#include "tools/cotdb/db/restore_commit.h"

/* ---- libcotdb's transactions, on one flag for each record ---- */

enum { RECORDS = 100, VALUE_BYTES = 1 << 20 };
static struct {
	bool is_partial, is_stored[RECORDS];
} database, noted;
static size_t noted_bytes, commits, commits_most;
static bool is_wiped;

int cotdb_transaction_store(struct cotdb_transaction *t, struct cotdb_key key, const void *data,
			    size_t len_bytes)
{
	(void)t, (void)data;
	if (noted_bytes + len_bytes > 256 << 20)
		return -EMSGSIZE;
	if (key.len_bytes == sizeof(CONTENT_PARTIAL))
		noted.is_partial = len_bytes > 0;
	else
		noted.is_stored[*(const uint8_t *)key.p] = true;
	noted_bytes += len_bytes;
	return 0;
}

void cotdb_transaction_wipe(struct cotdb_transaction *t)
{
	(void)t;
	memset(&noted, 0, sizeof(noted));
	is_wiped = true;
}

int cotdb_transaction_commit(struct cotdb_transaction *t, struct cotdb_reply *reply)
{
	(void)t;
	assert_true(is_wiped || noted_bytes <= 64 << 20);
	is_wiped = false;
	*reply = (struct cotdb_reply){ .status = 0 };
	if (commits == commits_most)
		return -ECONNRESET;
	commits++;
	noted_bytes = 0;
	database = noted;
	return 0;
}

/* ---- */

static size_t reported;

static void progress(void *arg, size_t done)
{
	(void)arg;
	assert_true(done > reported);
	reported = done;
}

static int restore(size_t n, size_t most, struct restore_commit *c)
{
	static uint8_t key[RECORDS], value[VALUE_BYTES];
	struct plan_step step[RECORDS];
	struct plan plan = { .step = step, .n = n };

	for (size_t i = 0; i < n; i++) {
		key[i] = (uint8_t)i;
		step[i] = (struct plan_step){ .key = slice_of(&key[i], 1),
					      .value = slice_of(value, sizeof(value)) };
	}
	noted = database;
	commits = noted_bytes = reported = 0;
	commits_most = most;
	*c = (struct restore_commit){ .source = "/backup",
				      .is_partial = database.is_partial,
				      .makes_whole = true,
				      .progress = progress };
	return restore_commit(c, &plan);
}

static size_t stored(void)
{
	size_t n = 0;

	for (size_t i = 0; i < RECORDS; i++)
		n += database.is_stored[i];
	return n;
}

static void test_one(void **state)
{
	struct restore_commit c;

	(void)state;
	memset(&database, 0, sizeof(database));
	assert_int_equal(restore(50, 9, &c), 0);
	assert_int_equal(commits, 1);
	assert_int_equal(c.done, 50);
	assert_int_equal(stored(), 50);
	assert_false(database.is_partial);
	assert_int_equal(restore(50, 0, &c), -ECONNRESET);
	assert_int_equal(c.done, 0);
	assert_true(c.is_unknown);
}

/* Wherever it ends, the database says that it is partial, until the next restore has gone through */
static void test_parts(void **state)
{
	size_t needs;
	struct restore_commit c;

	(void)state;
	memset(&database, 0, sizeof(database));
	assert_int_equal(restore(RECORDS, RECORDS, &c), 0);
	assert_int_equal(stored(), RECORDS);
	assert_false(database.is_partial);
	needs = commits;
	assert_in_range(needs, 2, RECORDS / 4);
	for (size_t most = 0; most < needs; most++) {
		memset(&database, 0, sizeof(database));
		assert_int_equal(restore(RECORDS, most, &c), -ECONNRESET);
		assert_int_equal(c.done, stored());
		assert_int_equal(c.done, reported);
		assert_int_equal(database.is_partial, most > 0);
		assert_int_equal(restore(RECORDS, RECORDS, &c), 0);
		assert_int_equal(stored(), RECORDS);
		assert_false(database.is_partial);
	}
}

static void test_large_file(void **state)
{
	static struct plan_step step[10000];
	struct plan plan = { .step = step, .n = 10000 };

	(void)state;
	for (size_t i = 0; i < plan.n; i++)
		step[i].key = step[i].value = slice_of("", 1);
	for (size_t gib = 0; gib <= 2; gib += 2) {
		struct restore_commit c = { .source = "/backup", .progress = progress };

		commits = noted_bytes = reported = 0;
		commits_most = SIZE_MAX;
		plan.bytes_now = gib << 30;
		assert_int_equal(restore_commit(&c, &plan), 0);
		assert_int_equal(commits, gib == 0 ? 1 : 3);
		assert_false(database.is_partial);
	}
}

/* A merge into a database that no commit holds must not wipe it, and store only what fits */
static void test_too_large_to_wipe(void **state)
{
	static uint8_t value[3 * VALUE_BYTES], key[RECORDS];
	struct plan_step step[RECORDS];
	struct plan plan = { .step = step, .n = RECORDS, .wipes = true };
	struct restore_commit c = { .source = "/backup" };

	(void)state;
	for (size_t i = 0; i < RECORDS; i++) {
		key[i] = (uint8_t)i;
		database.is_stored[i] = i > 0;
		step[i] = (struct plan_step){ .key = slice_of(&key[i], 1),
					      .value = slice_of(value, i > 0 ? sizeof(value) : 1),
					      .is_for_wipe = i > 0 };
	}
	noted = database;
	commits = noted_bytes = 0;
	commits_most = SIZE_MAX;
	assert_int_equal(restore_commit(&c, &plan), 0);
	assert_int_equal(stored(), RECORDS);
	assert_true(plan.leaves_empty);
}

/* The wipe takes the mark of an interrupted restore with it, which only a restore of all records may do */
static void test_wipe(void **state)
{
	struct plan_step step = { .key = slice_of("", 1), .value = slice_of("x", 1) };
	struct plan plan = { .step = &step, .n = 1, .wipes = true };

	(void)state;
	commits_most = SIZE_MAX;
	for (int is_of_all = 0; is_of_all < 2; is_of_all++) {
		struct restore_commit c = { .source = "/backup",
					    .is_partial = true,
					    .makes_whole = is_of_all };

		noted.is_partial = noted.is_stored[1] = true;
		assert_int_equal(restore_commit(&c, &plan), 0);
		assert_int_equal(stored(), 1);
		assert_int_equal(database.is_partial, !is_of_all);
	}
}

static void test_large_wipe_is_one_commit(void **state)
{
	static uint8_t key[RECORDS], value[VALUE_BYTES];
	struct plan_step step[RECORDS];
	struct plan plan = { .step = step, .n = RECORDS, .wipes = true };
	struct restore_commit c = { .source = "/backup", .makes_whole = true };

	(void)state;
	memset(&database, 0, sizeof(database));
	for (size_t i = 0; i < RECORDS; i++) {
		key[i] = (uint8_t)i;
		database.is_stored[i] = i % 10 != 0;
		step[i] = (struct plan_step){ .key = slice_of(&key[i], 1),
					      .value = slice_of(value, sizeof(value)),
					      .is_for_wipe = database.is_stored[i] };
	}
	noted = database;
	commits = noted_bytes = 0;
	commits_most = 1;
	assert_int_equal(restore_commit(&c, &plan), 0);
	assert_int_equal(stored(), RECORDS);
	assert_false(database.is_partial);
	assert_false(plan.leaves_empty);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_one),
		cmocka_unit_test(test_parts),
		cmocka_unit_test(test_wipe),
		cmocka_unit_test(test_too_large_to_wipe),
		cmocka_unit_test(test_large_wipe_is_one_commit),
		cmocka_unit_test(test_large_file),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
