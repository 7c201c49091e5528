/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * test_store_damage.c: a TDB file that is damaged is not taken for a good one, whatever is damaged, nor a good
 * one for damaged because of what an interrupted commit has left in it.
 */
#include "judge_world.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "daemon/common/tdb_header.h"
#include "daemon/files/repair.h"
#include "tests/unit/not_run.h"

enum {
	FREE_HEAD = 168,
	FIRST_CHAIN = 172,
	PIECE_NEXT = 0, /* offsets in a piece's header */
	PIECE_LEN = 4,
	PIECE_KEY_LEN = 8,
	PIECE_HASH = 16,
	PIECE_MAGIC = 20,
	PIECE_KEY = 24,
};

static uint32_t get(struct tdb_context *tdb, uint32_t at)
{
	uint32_t v = 0;

	assert_int_equal(pread(tdb_fd(tdb), &v, sizeof(v), at), sizeof(v));
	return v;
}

static void put(struct tdb_context *tdb, uint32_t at, uint32_t v)
{
	assert_int_equal(pwrite(tdb_fd(tdb), &v, sizeof(v), at), sizeof(v));
}

/* A word is damaged, seen, and mended. what: NULL: it is not called damage, but odd */
static void expect_damage(struct tdb_context *tdb, uint32_t at, uint32_t v, const char *what)
{
	uint32_t was = get(tdb, at);
	struct store_verdict verdict;
	int rc;

	assert_int_not_equal(was, v);
	put(tdb, at, v);
	rc = db_judge(tdb, &verdict);
	if (what == NULL && (rc != 0 || verdict.odd_bytes + verdict.endless_n == 0))
		fail_msg("at %u: it is not seen: %s", at, rc != 0 ? verdict.why : "nothing is odd");
	if (what != NULL && (rc == 0 || strstr(verdict.why, what) == NULL))
		fail_msg("at %u: %s is not seen, but: %s", at, what,
			 rc == 0 ? "nothing" : verdict.why);
	put(tdb, at, was);
	expect_whole(tdb);
}

static uint32_t chain_with(struct tdb_context *tdb, unsigned int at_least)
{
	for (uint32_t h = 0; h < HASH_SIZE; h++) {
		uint32_t head = FIRST_CHAIN + h * 4, at = get(tdb, head);
		unsigned int n = 0;

		for (; at != 0; at = get(tdb, at + PIECE_NEXT))
			n++;
		if (n >= at_least)
			return head;
	}
	fail_msg("no chain with %u records", at_least);
	return 0;
}

static void test_damaged(void **state)
{
	struct tdb_context *tdb = db_new();
	uint32_t head = chain_with(tdb, 2), record = get(tdb, head), second = get(tdb, record);
	uint32_t other = FIRST_CHAIN + (head == FIRST_CHAIN ? 4 : 0);
	uint32_t free_piece = get(tdb, FREE_HEAD);
	struct store_verdict v;
	struct stat st;

	(void)state;
	assert_int_equal(fstat(tdb_fd(tdb), &st), 0);
	assert_int_not_equal(free_piece, 0);
	expect_damage(tdb, head, (uint32_t)st.st_size, "a list points outside the file");
	expect_damage(tdb, head, UINT32_MAX - 3, "a list points outside the file");
	expect_damage(tdb, head, record + 1, "a list points outside the file");
	expect_damage(tdb, head, 4, "a list points outside the file");
	expect_damage(tdb, head, record + 4, ""); /* what is there decides what is seen */
	expect_damage(tdb, head, 0, NULL);
	expect_damage(tdb, record + PIECE_NEXT, 0, NULL);
	expect_damage(tdb, FREE_HEAD, 0, NULL);
	expect_damage(tdb, 36, 1, NULL); /* one chain of all */
	expect_damage(tdb, head, free_piece, "a hash chain has a block that is not a record");
	expect_damage(tdb, other, record, "a record is in the wrong hash chain");
	expect_damage(tdb, second + PIECE_NEXT, record, "a list reaches a block twice");
	expect_damage(tdb, free_piece + PIECE_NEXT, free_piece, "a list reaches a block twice");
	expect_damage(tdb, FREE_HEAD, record, "the free list has a block that is not free");
	expect_damage(tdb, record + PIECE_LEN, UINT32_MAX, "a block is longer than the file");
	expect_damage(tdb, record + PIECE_LEN, get(tdb, record + PIECE_LEN) + 4,
		      "two blocks overlap");
	expect_damage(tdb, record + PIECE_KEY_LEN, 70000, "a record is longer than its block");
	expect_damage(tdb, record + PIECE_KEY_LEN, UINT32_MAX, "a record is longer than its block");
	expect_damage(tdb, record + PIECE_HASH, get(tdb, record + PIECE_HASH) + HASH_SIZE,
		      "a record's hash does not match its key");
	expect_damage(tdb, record + PIECE_HASH, get(tdb, record + PIECE_HASH) + 1,
		      "a record is in the wrong hash chain");
	expect_damage(tdb, record + PIECE_MAGIC, 0,
		      "a hash chain has a block that is not a record");
	expect_damage(tdb, record + PIECE_KEY, 0, "a record's hash does not match its key");
	expect_damage(tdb, free_piece + 24 + get(tdb, free_piece + PIECE_LEN) - 4, 0, NULL);
	expect_damage(tdb, record + PIECE_LEN, get(tdb, record + PIECE_LEN) + 1,
		      "a block's length is not aligned");
	expect_damage(tdb, 44, (uint32_t)st.st_size, "a list points outside the file");
	expect_damage(tdb, 32, 0, "the header is not a TDB header");
	expect_damage(tdb, 36, UINT32_MAX, "the file is shorter than its hash table");
	expect_damage(tdb, 36, 0, "the file is shorter than its hash table");
	put(tdb, 64, UINT32_MAX);
	expect_damage(tdb, 60, 1, "the file is shorter than its mutexes");
	put(tdb, 64, 0);
	expect_records(tdb, RECORDS);

	assert_int_equal(ftruncate(tdb_fd(tdb), 100), 0);
	assert_int_equal(db_judge(tdb, &v), -EBADMSG);
	assert_int_equal(ftruncate(tdb_fd(tdb), 0), 0);
	assert_int_equal(db_judge(tdb, &v), -EBADMSG);
	tdb_close(tdb);
}

/* libtdb puts a recovery area that never got its header on the free list, with a length of 0 */
static void test_area_without_header(void **state)
{
	struct tdb_context *tdb = db_new();
	uint32_t head = get(tdb, FREE_HEAD), at;
	struct store_verdict v;
	struct stat st;

	(void)state;
	assert_int_equal(fstat(tdb_fd(tdb), &st), 0);
	at = (uint32_t)st.st_size;
	assert_int_equal(ftruncate(tdb_fd(tdb), st.st_size + 8192), 0);
	put(tdb, at + PIECE_NEXT, head);
	put(tdb, at + PIECE_MAGIC, ~0x26011999U);
	put(tdb, FREE_HEAD, at);
	assert_int_not_equal(tdb_check(tdb, NULL, NULL), 0);
	assert_int_equal(db_judge(tdb, &v), 0);
	assert_int_equal(v.lost_bytes, 8192 - 24);
	expect_whole(tdb);
	for (unsigned int i = 0; i < RECORDS; i++) /* libtdb works with it */
		db_store(tdb, i, 3000);
	expect_whole(tdb);
	expect_records(tdb, RECORDS);
	tdb_close(tdb);
}

/* A commit that was killed while it saved two pages of the file into a new recovery area: its first bytes
 * are not there yet, nor is what comes behind `written` */
static void test_area_half_written(void **state)
{
	static unsigned char area[3 * 4096];
	const uint32_t page[2] = { 0, 4096 };
	struct tdb_context *tdb = db_new();
	struct store_verdict v;
	struct stat st;
	uint32_t at;

	(void)state;
	if (sysconf(_SC_PAGESIZE) != 4096)
		not_run("it needs pages of 4096 bytes");
	assert_int_equal(fstat(tdb_fd(tdb), &st), 0);
	at = (uint32_t)st.st_size;
	for (uint32_t written = 200; written <= sizeof(area); written += 1000) {
		memset(area, 0, sizeof(area));
		for (size_t i = 0; i < 2; i++) {
			unsigned char *to = area + 24 + i * (8 + 4096);

			memcpy(to, (uint32_t[]){ page[i], 4096 }, 8);
			assert_int_equal(pread(tdb_fd(tdb), to + 8, 4096, page[i]), 4096);
		}
		memset(area, 0, 64);
		memset(area + written, 0, sizeof(area) - written);
		assert_int_equal(pwrite(tdb_fd(tdb), area, sizeof(area), at), sizeof(area));
		put(tdb, TDB_RECOVERY_OFFSET, at);
		expect_whole(tdb);
		assert_int_equal(db_judge(tdb, &v), 0);
		assert_int_equal(v.traced_bytes, sizeof(area) - 24);
		put(tdb, at + 100, get(tdb, at + 100) ^ 0x01010101U); /* that is no page */
		assert_int_equal(db_judge(tdb, &v), 0);
		assert_int_not_equal(v.odd_bytes, 0);
	}
	assert_int_equal(pwrite(tdb_fd(tdb), area, sizeof(area), at), sizeof(area));
	assert_int_equal(mend_file(tdb, 0), 0);
	assert_int_equal(db_judge(tdb, &v), 0);
	assert_int_equal(v.traced_bytes, 0);
	expect_records(tdb, RECORDS);
	tdb_close(tdb);
}

/* Bytes behind the file's old end are explained only by a recovery area whose saved bytes are those of the file */
static void test_area_must_match(void **state)
{
	enum { AREA = 64, JUNK = 0x6a6a6a6a };
	static const struct {
		uint32_t offset, len, data_len;
		bool is_explained;
	} cases[] = {
		{ 32, 16, 28, true },
		{ 32, 16, AREA + 4, false },	   /* more than the area holds */
		{ 32, 24, 28, false },		   /* more than was written */
		{ 32, 0, 28, false },		   /* nothing */
		{ 28, 20, 32, false },		   /* other bytes */
		{ 32, 14, 28, false },		   /* a part of the word that names the area */
		{ UINT32_MAX - 3, 16, 28, false }, /* from outside the file */
	};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct tdb_context *tdb = db_new();
		uint32_t at = (uint32_t)lseek(tdb_fd(tdb), 0, SEEK_END);
		uint32_t entry = at + PIECE_KEY, old_end = entry + AREA;
		const struct piece area = { 0, AREA, old_end, cases[i].data_len, 0, 0 };
		struct store_verdict v;

		assert_int_equal(pwrite(tdb_fd(tdb), &area, sizeof(area), at), sizeof(area));
		put(tdb, entry, cases[i].offset);
		put(tdb, entry + 4, cases[i].len);
		for (uint32_t k = 0; k < 16; k += 4)
			put(tdb, entry + 8 + k, get(tdb, 32 + k));
		put(tdb, old_end, JUNK);
		put(tdb, TDB_RECOVERY_OFFSET, at);
		assert_int_equal(db_judge(tdb, &v), 0);
		assert_int_equal(v.traced_bytes, cases[i].is_explained ? 4 : 0);
		assert_int_equal(v.odd_bytes, cases[i].is_explained ? 0 : 4);
		tdb_close(tdb);
	}
}

/* The same for an area without a header: what it has begun to save must be a page of the file */
static void test_half_written_area_must_match(void **state)
{
	static const uint32_t cases[][2] = { { UINT32_MAX - 3, 8 }, { 0, UINT32_MAX }, { 0, 12 } };

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct tdb_context *tdb = db_new();
		uint32_t at = (uint32_t)lseek(tdb_fd(tdb), 0, SEEK_END), entry = at + PIECE_KEY;
		struct store_verdict v;

		put(tdb, entry, cases[i][0]);
		put(tdb, entry + 4, cases[i][1]);
		put(tdb, entry + 8, get(tdb, 0));
		put(tdb, entry + 12, get(tdb, 4));
		put(tdb, TDB_RECOVERY_OFFSET, at);
		assert_int_equal(db_judge(tdb, &v), 0);
		assert_int_equal(v.odd_bytes, 16);
		put(tdb, entry, 0);
		put(tdb, entry + 4, 8);
		expect_whole(tdb);
		tdb_close(tdb);
	}
}

/* Whatever a word is, there is an answer */
static void test_any_word(void **state)
{
	struct tdb_context *tdb = db_new();
	struct store_verdict v;
	unsigned int seed = 3;
	struct stat st;

	(void)state;
	assert_int_equal(fstat(tdb_fd(tdb), &st), 0);
	for (int i = 0; i < 5000; i++) {
		uint32_t at = (uint32_t)(rand_r(&seed) % (st.st_size / 4)) * 4;
		uint32_t was = get(tdb, at);

		if (i % 4 == 0)
			at = 32 + at % 512 / 4 * 4, was = get(tdb, at);
		put(tdb, at,
		    i % 3 == 0 ? (uint32_t)rand_r(&seed)
			       : (uint32_t)(rand_r(&seed) % st.st_size) & ~3U);
		(void)db_judge(tdb, &v);
		put(tdb, at, was);
	}
	expect_whole(tdb);
	tdb_close(tdb);
}

/* A recovery area behind the end of a file that is damaged otherwise, too: the admin gets the file as it was */
static void test_damaged_file_keeps_its_length(void **state)
{
	struct tdb_context *tdb = db_new();
	off_t len = lseek(tdb_fd(tdb), 0, SEEK_END);

	(void)state;
	put(tdb, TDB_RECOVERY_OFFSET, (uint32_t)len);
	put(tdb, get(tdb, chain_with(tdb, 1)) + PIECE_MAGIC, 0);
	repair_length(db_path, 0);
	assert_int_equal(lseek(tdb_fd(tdb), 0, SEEK_END), len);
	tdb_close(tdb);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_damaged),
		cmocka_unit_test(test_area_without_header),
		cmocka_unit_test(test_area_half_written),
		cmocka_unit_test(test_area_must_match),
		cmocka_unit_test(test_half_written_area_must_match),
		cmocka_unit_test(test_any_word),
		cmocka_unit_test(test_damaged_file_keeps_its_length),
	};

	return cmocka_run_group_tests(tests, judge_setup, judge_teardown);
}
