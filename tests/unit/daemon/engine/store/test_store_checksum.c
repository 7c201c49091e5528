/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_store_checksum.c: records that changed without a commit are found, and what others have committed is no damage */
#include "persistent_world.h"
#include "tests/unit/host_order.h"

#include <errno.h>
#include "daemon/files/checksum.h"

static uint64_t sum_of(struct world *w)
{
	return store_db_checksum(&w->engine, P).sum;
}

static struct tdb_context *tdb_of(struct world *w)
{
	return store_db_by_id(w->engine.store, P)->tdb;
}

/* KEY is "value 2", and there is no log */
static void begin(struct world *w)
{
	(void)opened(w);
	assert_int_equal(apply(w, 1, 9, 7), 0);
	assert_int_equal(apply(w, 2, 9, 7), 0);
	assert_false(opened(w).is_damaged);
}

/* As a program does that knows of no checksum */
static void value_set(struct world *w, const char *text)
{
	made_add_bytes(&(struct made){ .tdb = tdb_of(w) }, KEY.p, KEY.len, text, strlen(text));
}

static void older_commit(struct world *w, uint32_t generation, uint32_t tag, uint64_t seq)
{
	value_set(w, "older");
	made_sequence(&(struct made){ .tdb = tdb_of(w) }, generation, tag, seq);
}

static bool is_over(struct world *w)
{
	return w->core.has_all || w->stops > 0;
}

static struct slice dump(struct world *w)
{
	store_transfer_send(&w->engine, P, 1, 77);
	assert_true(run_for(w, is_over, WAIT_MS));
	return slice_of(w->core.part, w->core.part_len);
}

static void assert_kept_up(struct world *w)
{
	uint64_t reported = sum_of(w), stored;

	assert_false(opened(w).is_damaged);
	assert_int_equal(sum_of(w), reported);
	assert_true(checksum_is_stored(tdb_of(w), &stored));
	assert_true(store_db_checksum(&w->engine, P).is_stored);
}

static void a_lost_write_is_damage(void **state)
{
	struct world *w = *state;
	struct slice good;

	begin(w);
	good = dump(w);
	value_set(w, "value 1");
	assert_true(opened(w).is_damaged);
	assert_non_null(strstr(store_db_damage(&w->engine, P), "checksum"));
	assert_int_equal(sum_of(w), 0);
	assert_int_equal(replace(w, good), 0);
	assert_int_equal(files_like(w, ".damaged-*", NULL, 0), 1);
	assert_kept_up(w);
}

static void a_commit_does_not_hide_it(void **state)
{
	struct world *w = *state;

	begin(w);
	made_add(&(struct made){ .tdb = tdb_of(w) }, "deleted user", "is back");
	assert_int_equal(apply(w, 3, 9, 7), 0);
	assert_true(opened(w).is_damaged);
}

static void only_keys_and_values_count(void **state)
{
	struct world *w = *state;
	struct made m = made_new(path_of(w));
	uint64_t foreign;

	m.rsn = 99;
	made_add_bytes(&m, KEY.p, KEY.len, "value 2", 7);
	made_add(&m, "deleted", "");
	(void)tdb_close(m.tdb);
	(void)opened(w);
	foreign = sum_of(w);
	assert_int_equal(replace(w, slice_of("", 0)), 0);
	assert_int_equal(sum_of(w), 1);
	begin(w);
	assert_int_equal(sum_of(w), foreign);
	/* Other releases compare it */
	assert_int_equal(foreign, BY_ORDER(0x30a9cb2e2b607933U, 0x3379602b2ecba930U));
}

static void commits_of_others_are_no_damage(void **state)
{
	static const uint32_t versions[][3] = {
		{ 9, 7, 3 }, { 10, 7, 2 }, { 9, 8, 2 }, { 0, 0, 2 }
	};
	struct world *w = *state;

	for (size_t i = 0; i < 4; i++) {
		begin(w);
		older_commit(w, versions[i][0], versions[i][1], versions[i][2]);
		assert_false(opened(w).is_damaged);
		assert_false(store_db_checksum(&w->engine, P).is_stored);
		assert_int_equal(apply(w, 4, 10, 7), 0);
		assert_true(store_db_checksum(&w->engine, P).is_stored);
		assert_kept_up(w);
	}
}

static void a_transfer_from_an_older_release_gets_one(void **state)
{
	struct world *w = *state;

	begin(w);
	older_commit(w, 9, 7, 3);
	(void)opened(w);
	assert_int_equal(replace(w, dump(w)), 0);
	assert_kept_up(w);
}

/* Enough for freelist.c. Records grow, shrink and go, keys come twice, and the last commit replaces everything. */
static void large_commits_keep_it_up(void **state)
{
	static uint8_t buf[1 << 20], value[RECORD_HEADER_SIZE + 200];
	struct world *w = *state;

	begin(w);
	for (uint32_t seq = 3; seq < 8; seq++) {
		struct writer out = writer_of(buf, sizeof(buf));

		value[RECORD_HEADER_SIZE] = (uint8_t)seq;
		ctdb_rec_buffer_encode(&out, &(struct ctdb_rec_buffer){ P, 1502 });
		for (uint32_t i = 0, key = 0; i < 1500; key = ++i % 1111)
			ctdb_rec_data_encode(
			    &out,
			    &(struct ctdb_rec_data){
				.key = slice_of(&key, sizeof(key)),
				.data = slice_of(value, RECORD_HEADER_SIZE + i * seq % 200) });
		ctdb_rec_data_encode(
		    &out, &(struct ctdb_rec_data){ .key = checksum_key(),
						   .data = slice_of(value, RECORD_HEADER_SIZE) });
		ctdb_rec_data_encode(
		    &out, &(struct ctdb_rec_data){ .key = records_sequence_key(),
						   .data = slice_of(value, SEQUENCE_BYTES) });
		w->core.applied = 0;
		store_commit_apply(
		    &w->engine, P, 6,
		    &(struct core_change){ 9, 7, slice_of(buf, out.len), seq == 7, false });
		assert_true(run_for(w, is_applied, WAIT_MS));
		assert_int_equal(w->core.rc, 0);
		assert_kept_up(w);
	}
}

static void assert_no_source(struct world *w)
{
	value_set(w, "value 1");
	(void)dump(w);
	assert_false(w->core.has_all);
	assert_int_equal(w->stops, 1);
	assert_true(opened(w).is_damaged);
}

static void a_replica_that_goes_bad_is_no_source(void **state)
{
	begin(*state);
	assert_no_source(*state);
}

static void nor_is_one_of_an_older_release(void **state)
{
	begin(*state);
	older_commit(*state, 9, 7, 3);
	(void)opened(*state);
	assert_no_source(*state);
}

static void a_bad_transfer_is_refused(void **state)
{
	struct world *w = *state;
	struct slice stream;

	begin(w);
	stream = dump(w);
	*(char *)memmem(w->core.part, stream.len, "value 2", 7) = 'V';
	assert_int_equal(replace(w, stream), -EBADMSG);
	assert_false(opened(w).is_damaged);
	assert_value(w, "value 2");
}

/* In a new file, and in one that clients have open */
static void a_replica_of_the_same_version_is_saved_and_replaced(void **state)
{
	const struct core_history past = past_make(1, 1);
	struct world *w = *state;
	struct slice good;
	uint64_t sum;

	begin(w);
	good = dump(w);
	sum = sum_of(w);
	for (size_t saved = 1; saved <= 2; saved++) {
		older_commit(w, 9, 7, 2);
		assert_int_equal(tdb_delete(tdb_of(w), records_data(checksum_key())), 0);
		assert_int_equal(opened(w).seq, 2);
		assert_int_not_equal(sum_of(w), sum);
		if (saved == 2)
			store_db_attached(&w->engine, P);
		store_history_note(&w->engine, P, 9, 7, &past);
		store_transfer_keeps(&w->engine, P);
		assert_int_equal(replace(w, good), 0);
		assert_int_equal(sum_of(w), sum);
		assert_int_equal(files_like(w, ".replaced-*", NULL, 0), saved);
		assert_kept_up(w);
		assert_past(past_of(w), past);
	}
}

static int tests_run(void)
{
	const struct CMUnitTest tests[] = {
		WORLD(a_lost_write_is_damage),
		WORLD(a_commit_does_not_hide_it),
		WORLD(only_keys_and_values_count),
		WORLD(commits_of_others_are_no_damage),
		WORLD(a_transfer_from_an_older_release_gets_one),
		WORLD(large_commits_keep_it_up),
		WORLD(a_replica_that_goes_bad_is_no_source),
		WORLD(nor_is_one_of_an_older_release),
		WORLD(a_bad_transfer_is_refused),
		WORLD(a_replica_of_the_same_version_is_saved_and_replaced),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

int main(int argc, char **argv)
{
	return world_main(argc, argv, tests_run);
}
