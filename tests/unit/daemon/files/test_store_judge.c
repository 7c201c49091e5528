/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * test_store_judge.c: real TDB files whose writers were really killed, which tdb_check() often
 * refuses, have all their records and are whole
 */
#include "judge_world.h"

#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>
#include "daemon/common/tdb_header.h"
#include "daemon/files/repair.h"

enum { KILLS = 40 };

static void test_good(void **state)
{
	struct store_verdict v;
	struct tdb_context *tdb;

	(void)state;
	unlink(db_path);
	tdb = db_open(0, HASH_SIZE);
	assert_int_equal(db_judge(tdb, &v), 0); /* one without any record */
	assert_int_equal(v.lost_n, 0);
	tdb_close(tdb);
	tdb = db_new();
	assert_int_equal(db_judge(tdb, &v), 0);
	assert_int_equal(v.lost_n, 0);
	assert_int_equal(v.lost_bytes, 0);
	tdb_close(tdb);
}

/* What an end between making the file longer and using the new space leaves */
static void test_lost_space(void **state)
{
	struct tdb_context *tdb = db_new();
	struct store_verdict v;
	struct stat st;

	(void)state;
	assert_int_equal(fstat(tdb_fd(tdb), &st), 0);
	assert_int_equal(ftruncate(tdb_fd(tdb), st.st_size + 8192), 0);
	for (unsigned int i = 0; i < RECORDS; i++)
		db_store(tdb, i, 3000);
	print_message("tdb_check() %s the file with lost space\n",
		      tdb_check(tdb, NULL, NULL) != 0 ? "refuses" : "takes");
	assert_int_equal(db_judge(tdb, &v), 0);
	assert_int_equal(v.lost_n, 1);
	assert_int_equal(v.lost_bytes, 8192);
	assert_int_equal(v.odd_bytes, 0);
	expect_records(tdb, RECORDS);

	tdb_close(tdb);
}

/* A commit that made the file longer, as it is when its process ends in the middle of it: all is
 * saved, some of it is written */
static void commit_interrupted(unsigned int len)
{
	int status;
	pid_t pid = fork();

	assert_true(pid >= 0);
	if (pid == 0) {
		struct tdb_context *tdb = tdb_open(db_path, HASH_SIZE, 0, O_RDWR, 0600);
		struct stat before, after;
		char junk[4096];

		memset(junk, 'j', sizeof(junk));
		if (tdb == NULL || fstat(tdb_fd(tdb), &before) != 0 ||
		    tdb_transaction_start(tdb) != 0)
			_exit(1);
		for (unsigned int i = 0; i < RECORDS; i++)
			db_store(tdb, i, len);
		if (tdb_transaction_prepare_commit(tdb) != 0 || fstat(tdb_fd(tdb), &after) != 0 ||
		    after.st_size < before.st_size + (off_t)sizeof(junk) ||
		    pwrite(tdb_fd(tdb), junk, sizeof(junk), before.st_size) != sizeof(junk))
			_exit(1);
		_exit(0);
	}
	assert_int_equal(waitpid(pid, &status, 0), pid);
	assert_true(WIFEXITED(status) && WEXITSTATUS(status) == 0);
}

static void commit(unsigned int n, unsigned int len)
{
	struct tdb_context *tdb = db_open(0, HASH_SIZE);

	assert_int_equal(tdb_transaction_start(tdb), 0);
	for (unsigned int i = 0; i < n; i++)
		db_store(tdb, i, len);
	assert_int_equal(tdb_transaction_commit(tdb), 0);
	tdb_close(tdb);
}

struct parts {
	struct {
		size_t at, len;
		unsigned int turn;
	} part[16];
	size_t n;
};

static void part_take(void *arg, size_t at, size_t len, unsigned int turn)
{
	struct parts *p = arg;

	assert_true(p->n < 16);
	p->part[p->n].at = at;
	p->part[p->n].len = len;
	p->part[p->n++].turn = turn;
}

/* The parts are wiped, in their order, and the file is judged after each 4 KiB */
static void wipe_slowly(struct tdb_context *tdb)
{
	struct parts parts = { 0 };
	const struct store_lost lost = { .take = part_take, .arg = &parts };
	static const char zero[4096];
	struct store_verdict v;

	assert_int_equal(store_judge_file(tdb_fd(tdb), &v, &lost), 0);
	for (unsigned int turn = 0; turn < STORE_LOST_TURNS; turn++) {
		for (size_t i = 0; i < parts.n; i++) {
			if (parts.part[i].turn != turn)
				continue;
			for (size_t at = 0; at < parts.part[i].len; at += sizeof(zero)) {
				size_t n = parts.part[i].len - at;

				n = n < sizeof(zero) ? n : sizeof(zero);
				assert_int_equal(
				    pwrite(tdb_fd(tdb), zero, n, (off_t)(parts.part[i].at + at)),
				    n);
				expect_whole(tdb);
			}
		}
	}
	assert_int_equal(db_judge(tdb, &v), 0);
	assert_int_equal(v.traced_bytes, 0);
}

/* The recovery area of an interrupted commit is found at the file's end, or has its place already;
 * the worker wipes what is left, at once or with an end after each write; and the file stays good
 * when it grows */
static void test_rolled_back(void **state)
{
	(void)state;
	for (unsigned int kind = 0; kind < 8; kind++) {
		bool has_area = (kind & 1) != 0, is_slow = (kind & 2) != 0,
		     is_twice = (kind & 4) != 0;
		struct store_verdict v;
		struct tdb_context *tdb;

		unlink(db_path);
		commit(RECORDS, 20);
		if (has_area) /* which is large enough for all that comes */
			commit(RECORDS, 2000);
		commit_interrupted(has_area ? 6000 : 2000);
		tdb = db_open(0, HASH_SIZE); /* rolls back */
		assert_int_equal(db_judge(tdb, &v), 0);
		assert_int_not_equal(v.lost_bytes, 0);
		assert_int_not_equal(v.traced_bytes, 0);
		expect_whole(tdb);
		expect_records(tdb, RECORDS);
		if (is_slow)
			wipe_slowly(tdb);
		assert_int_equal(mend_file(tdb, 0), 0);
		assert_int_equal(db_judge(tdb, &v), 0);
		assert_int_equal(v.traced_bytes, 0);
		tdb_close(tdb);
		if (is_twice) {
			commit_interrupted(9000);
			tdb = db_open(0, HASH_SIZE);
			expect_whole(tdb);
			assert_int_equal(mend_file(tdb, 0), 0);
			tdb_close(tdb);
		}
		commit(RECORDS, 3000);
		commit(RECORDS, 9000);
		tdb = db_open(0, HASH_SIZE);
		expect_whole(tdb);
		expect_records(tdb, RECORDS);
		tdb_close(tdb);
	}
}

/* The same header is left by a commit that happened: it explains nothing */
static void test_not_rolled_back(void **state)
{
	struct store_verdict v;
	struct tdb_context *tdb;
	uint32_t head = 0, zero = 0, at = 172;

	(void)state;
	unlink(db_path);
	commit(RECORDS, 20);
	commit(RECORDS, 2000);
	commit(RECORDS, 6000);
	tdb = db_open(0, HASH_SIZE);
	expect_whole(tdb);
	for (; head == 0; at += 4)
		assert_int_equal(pread(tdb_fd(tdb), &head, sizeof(head), at), sizeof(head));
	assert_int_equal(pwrite(tdb_fd(tdb), &zero, sizeof(zero), at - 4), sizeof(zero));
	assert_int_equal(db_judge(tdb, &v), 0);
	assert_int_not_equal(v.odd_bytes, 0);
	tdb_close(tdb);
}

/* Judges a file with gaps between free pieces. Each gap ends with the recovery area of a commit that was rolled back, and
 * before that has headers of areas that seem to reach to its end. */
static uint64_t odd_bytes_with_decoys(uint32_t gaps, uint32_t decoys)
{
	enum { WORD = 4, PIECE = sizeof(struct piece), SAVED = 4 * WORD };
	static uint32_t file[1 << 17];
	uint32_t at = TDB_HEADER_BYTES + 2 * WORD, link = TDB_HEADER_BYTES;
	struct store_verdict v;

	memset(file, 0, sizeof(file));
	file[TDB_VERSION_OFFSET / WORD] = TDB_VERSION_NUMBER;
	file[TDB_HASH_OFFSET / WORD] = 1;
	for (uint32_t gap = 0; gap < gaps; gap++) {
		const uint32_t old_end = at, end = at + WORD + (decoys + 1) * PIECE + SAVED;

		file[at / WORD] = 1; /* no fill */
		for (at += WORD; at < end - SAVED; at += PIECE)
			memcpy(
			    &file[at / WORD],
			    &(struct piece){ 0, end - at - PIECE, old_end, end - at - PIECE, 0, 0 },
			    PIECE);
		file[at / WORD + 1] = WORD; /* it has saved the file's first word */
		memcpy(&file[end / WORD], &(struct piece){ .magic = PIECE_FREE }, PIECE);
		file[link / WORD] = end;
		link = end;
		at = end + PIECE;
	}
	assert_int_equal(store_judge(file, at, &v, NULL), 0);
	assert_int_equal(v.lost_n, gaps);
	return v.odd_bytes;
}

/* The search takes linear time, also in many gaps. What it has not reached by then may have lost records. */
static void test_search_is_bounded(void **state)
{
	(void)state;
	assert_int_equal(odd_bytes_with_decoys(1, 10), 0);
	assert_int_equal(odd_bytes_with_decoys(50, 10), 0);
	assert_int_not_equal(odd_bytes_with_decoys(1, 1000), 0);
	assert_int_not_equal(odd_bytes_with_decoys(50, 200), 0);
}

static void wait_us(long us)
{
	nanosleep(&(struct timespec){ .tv_nsec = us * 1000 }, NULL);
}

static pid_t writer_start(unsigned int seed)
{
	struct tdb_context *tdb;
	pid_t pid = fork();

	assert_true(pid >= 0);
	if (pid != 0)
		return pid;
	(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
	tdb = tdb_open(db_path, HASH_SIZE, 0, O_RDWR, 0600);
	if (tdb == NULL)
		abort();
	for (;;) {
		if (tdb_transaction_start(tdb) != 0)
			abort();
		for (unsigned int i = 0; i < 20; i++) {
			unsigned int n = (unsigned int)rand_r(&seed) % RECORDS;

			db_store(tdb, n, 20 + (unsigned int)rand_r(&seed) % 900);
		}
		if (tdb_transaction_commit(tdb) != 0)
			abort();
	}
}

/* Commits that are killed anywhere: whatever tdb_check() says, nothing is missing, and what is lost
 * can be told from lost records, also after more commits once the worker has mended the file */
static void test_killed_commits(void **state)
{
	unsigned int seed = 1, refused = 0, lost = 0;

	(void)state;
	for (int k = 0; k < KILLS; k++) {
		struct store_verdict v;
		struct tdb_context *tdb;
		int status;
		pid_t pid;

		if (k % 8 == 0) {
			unlink(db_path);
			tdb = db_open(0, HASH_SIZE);
			for (unsigned int i = 0; i < RECORDS; i++)
				db_store(tdb, i, 20);
			tdb_close(tdb);
		}
		pid = writer_start((unsigned int)k);
		wait_us(2000 + rand_r(&seed) % 10000);
		kill(pid, SIGKILL);
		assert_int_equal(waitpid(pid, &status, 0), pid);
		assert_true(WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL);

		tdb = db_open(0, HASH_SIZE); /* rolls back */
		expect_whole(tdb);
		expect_records(tdb, RECORDS);
		refused += tdb_check(tdb, NULL, NULL) != 0;
		assert_int_equal(db_judge(tdb, &v), 0);
		if (v.traced_bytes > 0) {
			lost++;
			assert_int_equal(mend_file(tdb, 0), 0);
			assert_int_equal(db_judge(tdb, &v), 0);
			assert_int_equal(v.traced_bytes, 0);
			expect_records(tdb, RECORDS);
		}
		tdb_close(tdb);
	}
	print_message(
	    "of %d files whose writer was killed %u have lost space, tdb_check() refuses %u\n",
	    KILLS, lost, refused);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_good),	       cmocka_unit_test(test_lost_space),
		cmocka_unit_test(test_rolled_back),    cmocka_unit_test(test_not_rolled_back),
		cmocka_unit_test(test_killed_commits), cmocka_unit_test(test_search_is_bounded),
	};

	return cmocka_run_group_tests(tests, judge_setup, judge_teardown);
}
