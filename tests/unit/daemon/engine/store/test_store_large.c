/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_store_large.c: a large persistent database goes to another node a little at a time, and has a limit */
#include "persistent_world.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>
#include "daemon/common/space.h"
#include "daemon/files/freelist.h"
#include "daemon/files/records.h"
#include "tests/unit/not_run.h"

enum { MIB = 1 << 20, LARGE = 400, LARGE_BYTES = 60000, PART = 50000 }; /* 23 MiB in all */

static struct slice value_of(uint32_t key)
{
	static uint8_t value[LARGE_BYTES];

	memset(value + RECORD_HEADER_SIZE, (int)key, sizeof(value) - RECORD_HEADER_SIZE);
	return slice_of(value, sizeof(value));
}

static struct tdb_context *tdb_of(struct world *w)
{
	return store_db_by_id(w->engine.store, P)->tdb;
}

static void fill(struct world *w)
{
	assert_int_equal(opened(w).seq, 0);
	for (uint32_t key = 0; key < LARGE; key++)
		assert_int_equal(
		    records_store(tdb_of(w), slice_of(&key, sizeof(key)), value_of(key)), 0);
	assert_false(opened(w).is_damaged); /* or they would have appeared without a commit */
}

static void assert_filled(struct world *w)
{
	assert_int_equal(tdb_traverse_read(tdb_of(w), NULL, NULL), LARGE);
	for (uint32_t key = 0; key < LARGE; key++) {
		TDB_DATA is = tdb_fetch(tdb_of(w), records_data(slice_of(&key, sizeof(key))));

		assert_true(slice_equal(slice_of(is.dptr, is.dsize), value_of(key)));
		free(is.dptr);
	}
}

static bool is_idle(struct world *w)
{
	return TAILQ_EMPTY(&w->engine.store->jobs);
}

/* What was sent comes back, into a database that is empty */
static void receive(struct world *w, bool is_attached)
{
	struct stat before, after;

	store_db_close(&w->engine, P);
	assert_int_equal(unlink(path_of(w)), 0);
	assert_int_equal(opened(w).seq, 0);
	if (is_attached)
		store_db_attached(&w->engine, P);
	assert_int_equal(stat(path_of(w), &before), 0);
	w->core.taken = w->core.written = 0;
	for (size_t at = 0; at < w->core.part_len; at += PART) {
		size_t n = w->core.part_len - at;

		store_transfer_receive(&w->engine, P, 8,
				       slice_of(w->core.part + at, n < PART ? n : PART), false);
	}
	assert_true(run_for(w, is_idle, WAIT_MS));
	assert_in_range(w->core.taken, w->core.part_len - MIB, w->core.part_len);
	w->core.prepared = 0;
	assert_int_equal(store_transfer_prepare(&w->engine, P, 8, slice_of("", 0)), !is_attached);
	assert_true(run_for(w, is_idle, WAIT_MS));
	assert_int_equal(w->core.prepared, !is_attached);
	assert_int_equal(tdb_traverse_read(tdb_of(w), NULL, NULL),
			 0); /* not before the core says so */
	assert_int_equal(replace_end(w, 8), 0);
	assert_filled(w);
	assert_int_equal(files_like(w, "*", NULL, 0), 1);
	assert_int_equal(stat(path_of(w), &after), 0);
	assert_int_equal(before.st_ino == after.st_ino,
			 is_attached); /* clients keep what they have open */
}

static void the_source_waits_for_the_receiver(void **state)
{
	struct world *w = *state;
	size_t taken = 0;

	fill(w);
	store_transfer_send(&w->engine, P, 1, 77);
	for (;;) {
		assert_true(run_for(w, is_idle, WAIT_MS));
		assert_in_range(w->core.part_len, taken + 1, taken + 10 * (size_t)MIB);
		if (w->core.has_all)
			break;
		assert_int_equal(store_transfers(&w->engine), 1);
		taken = w->core.part_len;
		store_transfer_taken(&w->engine, P, 1, 76, taken); /* of another transfer */
		assert_true(is_idle(w));
		store_transfer_taken(&w->engine, P, 1, 77, taken);
	}
	assert_int_not_equal(taken, 0);
	assert_int_equal(store_transfers(&w->engine), 0);
	receive(w, false);
	receive(w, true);
}

static void a_worker_that_is_killed_sends_nothing_twice(void **state)
{
	struct world *w = *state;

	fill(w);
	w->core.kills_at = 2 * MIB + MIB / 2;
	store_transfer_send(&w->engine, P, 1, 77);
	for (size_t taken = 0; !w->core.has_all; taken = w->core.part_len) {
		store_transfer_taken(&w->engine, P, 1, 77, taken);
		assert_true(run_for(w, is_idle, WAIT_MS));
		assert_true(w->core.part_len > taken);
	}
	assert_int_equal(w->core.kills_at, 0);
	receive(w, false);
}

/* Near the limit libtdb tries to grow the file by a quarter, and fills nearly 1 GiB of memory for that */
enum { CHECK_MS = 120000 };

static int check(struct world *w, struct slice records)
{
	w->core.checked = 0;
	store_commit_check(&w->engine, P, 5, records, false);
	assert_true(run_for(w, is_checked, CHECK_MS));
	return w->core.rc;
}

/* The file is long by a hole at its end, which libtdb does not know as free space */
static void a_file_at_its_limit_takes_what_fits(void **state)
{
	struct world *w = *state;
	static uint8_t buf[2 * MIB], value[MIB] = { 9 };
	struct writer large = writer_of(buf, sizeof(buf));
	uint8_t small[512];

	assert_int_equal(opened(w).seq, 0);
	assert_int_equal(apply(w, 1, 9, 7), 0);
	assert_int_equal(apply(w, 1, 9, 7), 0); /* the log begins while the file is small */
	ctdb_rec_buffer_encode(&large, &(struct ctdb_rec_buffer){ P, 1 });
	ctdb_rec_data_encode(
	    &large, &(struct ctdb_rec_data){ .key = KEY, .data = slice_of(value, sizeof(value)) });
	assert_int_equal(check(w, slice_of(buf, large.len)), 0);
	assert_int_equal(truncate(path_of(w), (off_t)SPACE_FILE_LIMIT - 4096), 0);
	if (space_for_commit(tdb_fd(tdb_of(w)), large.len, false) != 0)
		not_run("/tmp has no room for a commit to a database of the largest size");
	assert_int_equal(check(w, slice_of(buf, large.len)), -EFBIG);
	assert_int_equal(store_db_bytes(&w->engine, P), SPACE_FILE_LIMIT - 4096);
	assert_int_equal(space_for_undo(tdb_fd(tdb_of(w)), MIB, 10000), 0);
	assert_int_equal(space_for_undo(tdb_fd(tdb_of(w)), MIB, 100000), -EFBIG);
	assert_value(w, "value 1");
	assert_int_equal(check(w, records_of(small, sizeof(small), 2, "", 2)), 0);
}

static void the_log_of_a_large_file_begins_before_the_decision(void **state)
{
	struct world *w = *state;
	uint8_t buf[512];

	fill(w);
	assert_int_equal(apply(w, 1, 9, 7), 0);
	assert_int_equal(files_like(w, ".wal", NULL, 0), 0);
	assert_int_equal(check(w, records_of(buf, sizeof(buf), 2, "two", 2)), 0);
	shell("ln %s.checkpoint %s/begun", path_of(w), w->dir);
	assert_int_equal(apply(w, 2, 9, 7), 0);
	shell("[ %s.checkpoint -ef %s/begun ]", path_of(w), w->dir);
}

/* As the one that settles another: it has no check */
static void a_decided_commit_copies_no_large_file(void **state)
{
	struct world *w = *state;

	fill(w);
	for (uint64_t seq = 1; seq <= 2; seq++)
		assert_int_equal(apply(w, seq, 9, 7), 0);
	assert_int_equal(files_like(w, ".checkpoint", NULL, 0), 0);
}

enum { SMALL = 3000, LONG_BYTES = 400, ROUNDS = 6 };

#define FILLER slice_of("__cotdb_filler_2__", strlen("__cotdb_filler_2__"))

/* len[key]: of that record in the commit, 0 if it is not in it. One of a header's length is deleted. */
static void small_commit(struct tdb_context *tdb, const uint32_t len[SMALL], bool has_filler)
{
	static uint8_t buf[SMALL * 2 * LONG_BYTES];
	struct writer out = writer_of(buf, sizeof(buf));
	struct ctdb_rec_buffer b = { P, has_filler };

	for (uint32_t key = 0; key < SMALL; key++)
		b.count += len[key] != 0;
	ctdb_rec_buffer_encode(&out, &b);
	for (uint32_t key = 0; key < SMALL; key++)
		if (len[key] != 0)
			ctdb_rec_data_encode(
			    &out,
			    &(struct ctdb_rec_data){ .key = slice_of(&key, sizeof(key)),
						     .data = slice_of(value_of(key).p, len[key]) });
	if (has_filler)
		ctdb_rec_data_encode(&out,
				     &(struct ctdb_rec_data){ .key = FILLER, .data = value_of(0) });
	assert_int_equal(
	    records_commit(
		tdb, &(struct core_change){ .records = slice_of(buf, out.len), .deletes = true }),
	    0);
}

/* others: how many records there are besides */
static void assert_small(struct tdb_context *tdb, const uint32_t len[SMALL], int others)
{
	for (uint32_t key = 0; key < SMALL; key++) {
		TDB_DATA is = tdb_fetch(tdb, records_data(slice_of(&key, sizeof(key))));
		size_t wanted = len[key] > RECORD_HEADER_SIZE ? len[key] : 0;

		assert_true(
		    slice_equal(slice_of(is.dptr, is.dsize), slice_of(value_of(key).p, wanted)));
		others += wanted != 0;
		free(is.dptr);
	}
	assert_int_equal(tdb_traverse_read(tdb, NULL, NULL), others);
	assert_int_equal(tdb_check(tdb, NULL, NULL), 0);
}

/* The first two commits give all records one length and then a greater one, the others are by chance */
static void many_records_change_in_one_commit(void **state)
{
	struct world *w = *state;

	for (unsigned int seed = 0; seed < 20; seed++) {
		uint32_t len[SMALL], stored[SMALL] = { 0 }, keys = 1000 + 100 * seed;

		srandom(seed);
		assert_int_equal(opened(w).seq, 0);
		for (uint32_t round = 1; round <= ROUNDS; round++) {
			memset(len, 0, sizeof(len));
			for (uint32_t key = 0; key < keys; key++) {
				long dice = random() % 8;

				if (round <= 2)
					len[key] = (50 + 7 * seed) * round;
				else if (dice == 1)
					len[key] = RECORD_HEADER_SIZE;
				else if (dice > 1)
					len[key] = 25 + (uint32_t)random() % (LONG_BYTES - 25);
				stored[key] = len[key] != 0 ? len[key] : stored[key];
			}
			small_commit(tdb_of(w), len, false);
			assert_small(tdb_of(w), stored, 1);
		}
		assert_false(opened(w).is_damaged);
		store_db_close(&w->engine, P);
		shell("rm %s*", path_of(w));
	}
}

static void a_client_may_use_the_key_of_a_filler(void **state)
{
	struct world *w = *state;
	uint32_t len[SMALL] = { 0 };

	assert_int_equal(opened(w).seq, 0);
	for (uint32_t round = 1; round <= 3; round++) {
		for (uint32_t key = 0; key < SMALL; key += round == 1 ? 1 : 2)
			len[key] = 50 * round;
		small_commit(tdb_of(w), len, round == 2);
		assert_small(tdb_of(w), len, round == 1 ? 1 : 2);
		assert_int_equal(tdb_exists(tdb_of(w), records_data(FILLER)), round > 1);
	}
}

enum { SLOW_RECORDS = 8000, SLOW_NS = 50000 };
static uint32_t last_filled; /* the last record before which fillers were stored */

static uint64_t cpu_ns(void)
{
	struct timespec t = { 0 };

	(void)clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
	return (uint64_t)t.tv_sec * 1000000000U + (uint64_t)t.tv_nsec;
}

static int store_slowly(void *edit, const struct ctdb_rec_data *r)
{
	struct tdb_context *tdb = ((struct records_edit *)edit)->tdb;
	static unsigned int next; /* the number of the next filler that stays */
	uint64_t end_ns = cpu_ns() + SLOW_NS;
	char key[48];
	int len = snprintf(key, sizeof(key), "__cotdb_filler_%u__", next);

	if (tdb_exists(tdb, records_data(slice_of(key, (size_t)len)))) {
		next += 3;
		last_filled = r->reqid;
	}
	while (cpu_ns() < end_ns)
		continue;
	return records_store(tdb, r->key, r->data);
}

/* If they are used up early, each later record passes all holes, and a million take hours */
static void fillers_last_on_a_slow_machine(void **state)
{
	static uint8_t buf[SLOW_RECORDS * (LONG_BYTES + 32)];
	struct writer out = writer_of(buf, sizeof(buf));
	struct world *w = *state;

	assert_int_equal(opened(w).seq, 0);
	ctdb_rec_buffer_encode(&out, &(struct ctdb_rec_buffer){ P, SLOW_RECORDS });
	for (uint32_t key = 0; key < SLOW_RECORDS; key++)
		ctdb_rec_data_encode(
		    &out, &(struct ctdb_rec_data){ .reqid = key,
						   .key = slice_of(&key, sizeof(key)),
						   .data = slice_of(value_of(key).p, LONG_BYTES) });
	assert_int_equal(tdb_transaction_start(tdb_of(w)), 0);
	assert_int_equal(freelist_store(&(struct records_edit){ .tdb = tdb_of(w) },
					slice_of(buf, out.len), store_slowly),
			 0);
	assert_int_equal(tdb_transaction_cancel(tdb_of(w)), 0);
	assert_in_range(last_filled, SLOW_RECORDS * 9 / 10, SLOW_RECORDS);
}

static int tests_run(void)
{
	const struct CMUnitTest tests[] = {
		WORLD(the_source_waits_for_the_receiver),
		WORLD(a_worker_that_is_killed_sends_nothing_twice),
		WORLD(the_log_of_a_large_file_begins_before_the_decision),
		WORLD(a_decided_commit_copies_no_large_file),
		WORLD(many_records_change_in_one_commit),
		WORLD(fillers_last_on_a_slow_machine),
		WORLD(a_client_may_use_the_key_of_a_filler),
	};
	const struct CMUnitTest at_limit[] = { WORLD(a_file_at_its_limit_takes_what_fits) };
	int failed = cmocka_run_group_tests(tests, NULL, NULL);

#ifdef __SANITIZE_ADDRESS__
	/* libtdb reallocates a table of 7 MiB for each of 200,000 new pages, and AddressSanitizer's realloc() always
	 * copies. So this test needs the worker of a build without it, which tests/unit/run names. */
	const char *plain = getenv("COTDB_PLAIN_BUILD");

	if (plain == NULL || setenv("COTDB_LIBEXECDIR", plain, 1) != 0) {
		print_message("not run: %s: COTDB_PLAIN_BUILD names no build without sanitizers\n",
			      at_limit[0].name);
		return failed != 0 ? failed : 77;
	}
#endif
	return failed + cmocka_run_group_tests(at_limit, NULL, NULL);
}

int main(int argc, char **argv)
{
	return world_main(argc, argv, tests_run);
}
