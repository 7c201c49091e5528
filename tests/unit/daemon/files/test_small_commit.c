/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * test_small_commit.c: commits that are stored in place, against libtdb's own transactions in a second file.
 * `test_small_commit FIRST LAST` runs other seeds.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <cmocka.h>

#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>
#include "daemon/common/tdb_header.h"
#include "daemon/files/checksum.h"
#include "daemon/files/small_commit.h"
#include "daemon/files/store_judge.h"
#include "tests/unit/not_run.h"

enum { KEYS = 60, CHANGED_MAX = 5, VALUE_MAX = 1500, COMMITS = 1500, CHAINS = 13 };

static char directory[64], path[96], twin_path[96];
static struct tdb_context *tdb, *twin;
static struct inplace_map map;
static uint64_t seq;
static unsigned int first_seed = 1, last_seed = 4;

static void record_add(struct writer *w, struct slice key, const uint8_t *value, size_t len)
{
	ctdb_rec_data_encode(w,
			     &(struct ctdb_rec_data){ .key = key, .data = slice_of(value, len) });
}

/* Keys of many lengths, some of them twice; records are deleted, shrink and grow */
static struct core_change change_make(void)
{
	static uint8_t buf[(CHANGED_MAX + 1) * (2 * VALUE_MAX)];
	const uint32_t n = (uint32_t)random() % (CHANGED_MAX + 1);
	uint8_t value[RECORD_HEADER_SIZE + VALUE_MAX];
	struct writer w = writer_of(buf, sizeof(buf));

	ctdb_rec_buffer_encode(&w, &(struct ctdb_rec_buffer){ 1, n + 1 });
	for (uint32_t i = 0; i < n; i++) {
		const int number = (int)(random() % KEYS);
		char key[8 * KEYS];
		const int key_len = snprintf(key, sizeof(key), "%0*d", 7 * number, number);
		const size_t len =
		    random() % 3 == 0 ? 0 : (size_t)random() % VALUE_MAX >> random() % 6;

		for (size_t k = 0; k < RECORD_HEADER_SIZE + len; k++)
			value[k] = (uint8_t)random();
		record_add(&w, slice_of(key, (size_t)key_len), value, RECORD_HEADER_SIZE + len);
	}
	seq++;
	memset(value, 7, RECORD_HEADER_SIZE);
	memcpy(value + RECORD_HEADER_SIZE, &seq, sizeof(seq));
	record_add(&w, records_sequence_key(), value, SEQUENCE_BYTES);
	assert_false(w.failed);
	return (struct core_change){ 1 + (uint32_t)seq / 50, (uint32_t)seq / 50 * 77,
				     slice_of(buf, w.len), false, random() % 4 != 0 };
}

static off_t file_bytes(struct tdb_context *t)
{
	struct stat st;

	assert_int_equal(fstat(tdb_fd(t), &st), 0);
	return st.st_size;
}

static bool in_place(const struct core_change *change)
{
	uint64_t sum, stored;

	assert_true(inplace_map(&map, tdb_fd(tdb), (uint64_t)file_bytes(tdb)));
	if (!small_commit(tdb, &map, change, &sum))
		return false;
	assert_true(checksum_is_stored(tdb, &stored));
	assert_int_equal(sum, stored);
	return true;
}

/* Whether it was stored in place */
static bool commit(void)
{
	const struct core_change change = change_make();
	const bool is_in_place = in_place(&change);

	if (!is_in_place)
		assert_int_equal(records_commit(tdb, &change), 0);
	assert_int_equal(records_commit(twin, &change), 0);
	return is_in_place;
}

static int record_compare(struct tdb_context *t, TDB_DATA key, TDB_DATA value, void *other)
{
	TDB_DATA same = tdb_fetch(other, key);

	(void)t;
	assert_int_equal(same.dsize, value.dsize);
	assert_memory_equal(same.dptr, value.dptr, value.dsize);
	free(same.dptr);
	return 0;
}

static void assert_twins(void)
{
	struct store_verdict v;

	assert_int_equal(tdb_traverse_read(twin, record_compare, tdb),
			 tdb_traverse_read(tdb, NULL, NULL));
	assert_int_equal(tdb_check(tdb, NULL, NULL), 0);
	assert_int_equal(store_judge_file(tdb_fd(tdb), &v, NULL), 0);
	assert_int_equal(v.lost_bytes + v.endless_n, 0);
}

static void begin(unsigned int seed, int flags)
{
	srandom(seed);
	(void)snprintf(directory, sizeof(directory), "/tmp/cotdb-test-small-XXXXXX");
	assert_non_null(mkdtemp(directory));
	(void)snprintf(path, sizeof(path), "%s/p.tdb", directory);
	(void)snprintf(twin_path, sizeof(twin_path), "%s/twin.tdb", directory);
	tdb = tdb_open(path, CHAINS, flags | TDB_NOSYNC, O_RDWR | O_CREAT, 0600);
	twin = tdb_open(twin_path, CHAINS, TDB_NOSYNC, O_RDWR | O_CREAT, 0600);
	assert_true(tdb != NULL && twin != NULL);
	seq = 0;
	assert_false(commit());
	for (int i = 0; i < 30; i++)
		(void)commit();
}

static void end(void)
{
	inplace_unmap(&map);
	assert_int_equal(tdb_close(tdb) | tdb_close(twin), 0);
	assert_int_equal(unlink(path) | unlink(twin_path) | rmdir(directory), 0);
}

static void the_result_is_that_of_libtdb(void **state)
{
	(void)state;
	for (unsigned int seed = first_seed; seed <= last_seed; seed++) {
		unsigned int quick = 0;

		begin(seed, TDB_SEQNUM | (seed % 2 == 0 ? TDB_INCOMPATIBLE_HASH : 0));
		for (int i = 0; i < COMMITS; i++) {
			const int before = tdb_get_seqnum(tdb);

			quick += commit();
			assert_int_not_equal(tdb_get_seqnum(tdb), before);
			assert_twins();
		}
		assert_true(quick > COMMITS * 9 / 10);
		assert_true(file_bytes(tdb) <= 2 * file_bytes(twin));
		end();
	}
}

static void a_file_with_mutexes_is_left_to_libtdb(void **state)
{
	(void)state;
	if (!tdb_runtime_check_for_robust_mutexes())
		not_run("it needs robust mutexes");
	begin(1, TDB_MUTEX_LOCKING);
	assert_false(commit());
	assert_twins();
	end();
}

/* A traverse keeps its place by a lock on the record */
static void a_reader_is_not_disturbed(void **state)
{
	struct core_change change;
	int ready[2];
	pid_t reader;
	char byte;

	(void)state;
	begin(1, 0);
	assert_int_equal(pipe(ready), 0);
	reader = fork();
	if (reader == 0) {
		if (tdb_firstkey(tdb).dptr != NULL && write(ready[1], "", 1) == 1)
			pause();
		_exit(1);
	}
	assert_int_equal(close(ready[1]), 0);
	assert_int_equal(read(ready[0], &byte, 1), 1);
	change = change_make();
	assert_false(in_place(&change));
	assert_int_equal(kill(reader, SIGKILL), 0);
	assert_int_equal(waitpid(reader, NULL, 0), reader);
	assert_twins();
	assert_true(in_place(&change));
	assert_int_equal(close(ready[0]), 0);
	end();
}

/* Whether a process has died in this commit, at its first write to that page */
static bool dies_at(const struct core_change *change, size_t at)
{
	const pid_t worker = fork();
	uint64_t sum;
	int status;

	if (worker == 0) {
		(void)signal(SIGSEGV, _exit);
		if (mprotect(map.p + at, 1, PROT_READ) != 0)
			_exit(2);
		_exit(small_commit(tdb, &map, change, &sum) ? 0 : 1);
	}
	assert_int_equal(waitpid(worker, &status, 0), worker);
	assert_true(WIFEXITED(status) && WEXITSTATUS(status) != 2);
	if (WEXITSTATUS(status) == 1)
		assert_int_equal(records_commit(tdb, change), 0);
	return WEXITSTATUS(status) == SIGSEGV;
}

static void readers_undo_the_commit_of_a_killed_worker(void **state)
{
	const size_t page = (size_t)sysconf(_SC_PAGESIZE);
	unsigned int undone = 0;

	(void)state;
	begin(1, TDB_SEQNUM);
	for (int i = 0; i < 400; i++) {
		const struct core_change change = change_make();
		size_t area;

		assert_true(inplace_map(&map, tdb_fd(tdb), (uint64_t)file_bytes(tdb)));
		area = tdb_word(map.p, TDB_RECOVERY_OFFSET);
		/* The sequence number in the first page is written last */
		if (dies_at(&change, i % 4 == 0 ? 0 : (size_t)random() % map.len / page * page)) {
			undone +=
			    tdb_word(map.p, area + offsetof(struct piece, magic)) == PIECE_RECOVERY;
			assert_true(tdb_exists(tdb, records_data(records_sequence_key())));
			assert_twins();
			assert_int_equal(records_commit(tdb, &change), 0);
		}
		assert_int_equal(records_commit(twin, &change), 0);
		assert_twins();
	}
	assert_true(undone > 50);
	end();
}

/* The sanitizers and the bounds of the mapping judge this one */
static void any_bytes_will_do(void **state)
{
	static const uint8_t value[300];
	const struct inplace_record records[] = {
		{ records_sequence_key(), slice_of(value, SEQUENCE_BYTES), false },
		{ checksum_key(), slice_of(value, 0), true },
		{ slice_of("0", 1), slice_of(value, sizeof(value)), false },
		{ slice_of("new", 3), slice_of(value, 40), false },
	};
	unsigned int stored = 0, rounds = 3000;
	struct inplace_map copy;

	(void)state;
	begin(1, 0);
	assert_true(inplace_map(&map, tdb_fd(tdb), (uint64_t)file_bytes(tdb)));
	copy = (struct inplace_map){ malloc(map.len), map.len };
	assert_non_null(copy.p);
	for (unsigned int i = 0; i < rounds; i++) {
		memcpy(copy.p, map.p, map.len);
		for (int k = 0; k < 3; k++) {
			/* A word of the header, or of a piece that a list begins with */
			const size_t list = TDB_HEADER_BYTES + (size_t)random() % (CHAINS + 1) * 4;
			const size_t at = k == 0 ? (size_t)random() % list / 4 * 4
						 : tdb_word(map.p, list) + (size_t)random() % 6 * 4;
			const uint32_t word = (uint32_t)(random() * 2) >> random() % 32 & ~3U;

			memcpy(copy.p + at, &word, sizeof(word));
		}
		stored += inplace_store(&copy, records, 4, true);
	}
	assert_in_range(stored, 1, rounds - 1);
	free(copy.p);
	end();
}

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_result_is_that_of_libtdb),
		cmocka_unit_test(a_file_with_mutexes_is_left_to_libtdb),
		cmocka_unit_test(a_reader_is_not_disturbed),
		cmocka_unit_test(readers_undo_the_commit_of_a_killed_worker),
		cmocka_unit_test(any_bytes_will_do),
	};

	if (argc == 3) {
		first_seed = (unsigned int)strtoul(argv[1], NULL, 10);
		last_seed = (unsigned int)strtoul(argv[2], NULL, 10);
	}
	return cmocka_run_group_tests(tests, NULL, NULL);
}
