/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * test_failing_calls.c: each job on the files of a database is done again and again, and another of its system calls
 * and allocations fails each time. A job may fail then, but it must not lose a commit, or report what it has not done.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <cmocka.h>

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "daemon/common/log.h"
#include "daemon/common/tdb_header.h"
#include "daemon/files/save.h"
#include "daemon/files/checksum.h"
#include "daemon/files/history_file.h"
#include "daemon/files/repair.h"
#include "daemon/files/shape.h"
#include "daemon/files/store_judge.h"
#include "daemon/files/wal.h"
#include "daemon/files/wal_file.h"
#include "daemon/worker/worker_commit.h"
#include "daemon/worker/worker_past.h"
#include "failing_call.h"
#include "versions.h"

#define FILE_NAME "p.tdb.0"
#define COPY	  "copy"

static struct tdb_context *tdb;
static uint64_t log_at, got_sum;
static uint8_t first[1 << 20]; /* the file at version 1 */
static size_t first_len;
static char saved_path[SAVE_PATH_SIZE];

/* ---- the file ---- */

static int commit(uint64_t version, bool is_whole, uint64_t *at)
{
	struct core_change change = change_to(version, is_whole);
	struct inplace_map map = { 0 };
	struct worker_apply a = { .log_at = at, .map = &map, .file_bytes = tdb_map_size(tdb) };
	const int rc = worker_apply(tdb, &change, &a);

	inplace_unmap(&map);
	return rc;
}

static bool is_there(const char *path)
{
	return access(path, F_OK) == 0;
}

static void file_close(void)
{
	if (tdb != NULL)
		(void)tdb_close(tdb);
	tdb = NULL;
}

/* Nothing that was written to the file beside a log has reached the disk */
static void power_fails(void)
{
	int fd;

	file_close();
	if (!is_there(FILE_NAME WAL_SUFFIX) || !is_there(FILE_NAME WAL_CHECKPOINT_SUFFIX))
		return;
	fd = open(FILE_NAME, O_WRONLY | O_TRUNC);
	assert_int_equal(write(fd, first, first_len), first_len);
	assert_int_equal(close(fd), 0);
}

static int recover(void)
{
	return wal_recover(FILE_NAME);
}

/* ---- before a job ---- */

static void at_1(void)
{
	tdb = tdb_open(FILE_NAME, 7, TDB_DISALLOW_NESTING, O_RDWR | O_CREAT, 0600);
	assert_non_null(tdb);
	log_at = 0;
	assert_int_equal(commit(1, true, NULL), 0);
	first_len = (size_t)pread(tdb_fd(tdb), first, sizeof(first), 0);
	assert_in_range(first_len, 1, sizeof(first) - 1);
}

static void at_3_without_log(void)
{
	at_1();
	assert_int_equal(commit(3, false, NULL), 0);
}

static void at_3(void)
{
	at_1();
	assert_int_equal(commit(2, false, &log_at) | commit(3, false, &log_at), 0);
}

static void with_full_log(void)
{
	at_3();
	log_at = 3 * WAL_BYTES;
}

static void after_power_loss(void)
{
	at_3();
	power_fails();
}

/* An older release has committed, and knows nothing of the log */
static void at_4_beside_log(void)
{
	at_3();
	assert_int_equal(commit(4, false, NULL), 0);
	file_close();
}

static void without_checkpoint(void)
{
	after_power_loss();
	assert_int_equal(unlink(FILE_NAME WAL_CHECKPOINT_SUFFIX), 0);
}

static void with_empty_file(void)
{
	after_power_loss();
	assert_int_equal(truncate(FILE_NAME, 0), 0);
}

static void with_damaged_checkpoint(void)
{
	at_3();
	file_close();
	assert_int_equal(truncate(FILE_NAME WAL_CHECKPOINT_SUFFIX, 200), 0);
}

/* libtdb's last step of growth ends one byte below 4 GiB (tdb_expand_adjust()), here with the recovery area */
static void with_unaligned_checkpoint(void)
{
	struct store_verdict v;
	uint32_t at, len;
	int fd;

	after_power_loss();
	at = tdb_word(first, TDB_RECOVERY_OFFSET);
	len = tdb_word(first, at + offsetof(struct piece, len)) + 3;
	assert_int_equal(at + sizeof(struct piece) + len, first_len + 3);
	fd = open(FILE_NAME WAL_CHECKPOINT_SUFFIX, O_RDWR);
	assert_int_equal(pwrite(fd, &len, sizeof(len), (off_t)(at + offsetof(struct piece, len))),
			 sizeof(len));
	assert_int_equal(ftruncate(fd, (off_t)first_len + 3), 0);
	assert_int_equal(store_judge_file(fd, &v, NULL), -EBADMSG);
	assert_int_equal(close(fd), 0);
}

/* The file is whole, but lacks the last commit */
static void at_2_with_damaged_checkpoint(void)
{
	at_1();
	assert_int_equal(commit(2, false, &log_at), 0);
	first_len = (size_t)pread(tdb_fd(tdb), first, sizeof(first), 0);
	assert_in_range(first_len, 1, sizeof(first) - 1);
	assert_int_equal(commit(3, false, &log_at), 0);
	power_fails();
	assert_int_equal(truncate(FILE_NAME WAL_CHECKPOINT_SUFFIX, 200), 0);
}

/* Only the second entry shows that the first is damaged, and not torn */
static void with_damaged_entry(void)
{
	int fd;

	after_power_loss();
	fd = open(FILE_NAME WAL_SUFFIX, O_WRONLY);
	assert_int_equal(pwrite(fd, "junk", 4, WAL_BLOCK), 4);
	assert_int_equal(close(fd), 0);
}

static void with_copy_of_1(void)
{
	at_1();
	assert_int_equal(file_copy_to(tdb_fd(tdb), COPY, NULL) | commit(3, false, NULL), 0);
}

/* A record of that name with a value is no checksum */
static void without_checksum(void)
{
	static const uint8_t value[RECORD_HEADER_SIZE + 1];

	at_3_without_log();
	assert_int_equal(records_store(tdb, checksum_key(), slice_of(value, sizeof(value))), 0);
}

static void on_plain_filesystem(void)
{
	with_copy_of_1();
	is_plain_filesystem = true;
}

static void with_wrong_checksum(void)
{
	at_1();
	assert_int_equal(checksum_store(tdb, 1), 0);
}

/* A transaction that is cut short has left bytes behind the end */
static void with_traces(void)
{
	at_1();
	assert_int_equal(pwrite(tdb_fd(tdb), "junk", 4, (off_t)first_len), 4);
}

/* ---- jobs, each followed by what has to hold after it ---- */

static int commit_4(void)
{
	return commit(4, false, &log_at);
}

static int commit_4_whole(void)
{
	return commit(4, true, &log_at);
}

static bool is_committed(int rc)
{
	bool is_served = rc != 0 || records_name(tdb).seq == 4;

	power_fails();
	return is_served && recover() == 0 && (has(FILE_NAME, 4) || (rc != 0 && has(FILE_NAME, 3)));
}

static bool is_recovered(int rc)
{
	return (rc == 0 || recover() == 0) && has(FILE_NAME, 3) && !is_there(FILE_NAME WAL_SUFFIX);
}

/* A checkpoint that cannot be read counts as damaged */
static bool keeps_both(int rc)
{
	return (rc == 0 || recover() == 0) && has(FILE_NAME, 4) &&
	       (has(FILE_NAME ".replaced-*", 3) ||
		has(FILE_NAME WAL_CHECKPOINT_SUFFIX ".damaged-*", 1));
}

static bool is_found_damaged(int rc)
{
	return rc != 0 && recover() == -EBADMSG;
}

static int export(void)
{
	return wal_export(FILE_NAME, COPY);
}

static bool is_exported(int rc)
{
	return rc != -ENOENT && (rc != 0 || has(COPY, 3)) && has(FILE_NAME, 1) && is_recovered(-1);
}

static bool is_left_intact(int rc)
{
	return rc != 0 && has(FILE_NAME, 3) && is_there(FILE_NAME WAL_SUFFIX);
}

static bool is_not_exported(int rc)
{
	return rc != 0 && has(FILE_NAME, 4);
}

static int keep(void)
{
	return save_copy(tdb_fd(tdb), FILE_NAME, SAVE_DAMAGED, saved_path);
}

static bool is_kept(int rc)
{
	file_close();
	return (rc != 0 || has(saved_path, 3)) && !has(FILE_NAME ".damaged-*", DAMAGED);
}

static int copy_over(void)
{
	return file_copy_to(tdb_fd(tdb), COPY, saved_path);
}

static bool is_copied_over(int rc)
{
	return rc == 0 ? has(COPY, 3) && has(saved_path, 1)
		       : has(COPY "*", 1) && !has(COPY, DAMAGED);
}

static int fill(struct tdb_context *to, void *arg)
{
	struct core_change change = change_to(5, true);

	(void)arg;
	return records_change(to, &change);
}

static int build(void)
{
	return shape_build(COPY, 7, 0, fill, NULL);
}

static bool is_built(int rc)
{
	return rc != 0 || has(COPY, 5);
}

static int verify(void)
{
	uint64_t sum;

	return checksum_verify(tdb, &sum);
}

static int sum_get(void)
{
	return checksum_get(tdb, &got_sum);
}

static bool is_summed(int rc)
{
	uint64_t sum;

	return checksum_verify(tdb, &sum) == 0 && (rc != 0 || got_sum == sum);
}

static bool has_failed(int rc)
{
	return rc != 0;
}

static int repair(void)
{
	return mend_file(tdb, first_len);
}

static bool is_repaired(int rc)
{
	struct store_verdict v;
	bool is_clean = (rc == 0 || repair() == 0) && store_judge_file(tdb_fd(tdb), &v, NULL) == 0;

	file_close();
	return is_clean && v.odd_bytes + v.traced_bytes == 0 && has(FILE_NAME, 1);
}

static int note(void)
{
	static const struct history_note one = { .n = 1, .content = { { .generation = 1 } } };

	return history_file_write(FILE_NAME, &one);
}

static bool is_noted(int rc)
{
	static struct history_note found;

	return history_file_read(FILE_NAME, &found) == 0 && (rc != 0 || found.n == 1);
}

static void with_history(void)
{
	static const struct history_note present = { .n = 1,
						     .content = { { .generation = 1, .tag = 1 } } };

	at_1();
	assert_int_equal(history_file_write(FILE_NAME, &present), 0);
}

static int note_next(void)
{
	return worker_note(tdb, FILE_NAME, &(struct history_of){ .generation = 2, .tag = 2 });
}

/* The transaction may never come, so the file's present content has to stay in the note */
static bool is_next_noted(int rc)
{
	static struct history_note found;

	return history_file_read(FILE_NAME, &found) == 0 && history_find(&found, 1, 1) != NULL &&
	       (rc != 0 || history_find(&found, 2, 2) != NULL);
}

static const struct job {
	const char *name;
	void (*prepare)(void);
	int (*run)(void);
	bool (*holds)(int rc);
	int rc; /* if no call fails */
} jobs[] = {
	{ "a commit that begins a log", at_3_without_log, commit_4, is_committed, 0 },
	{ "a commit into a log", at_3, commit_4, is_committed, 0 },
	{ "a commit into a full log", with_full_log, commit_4, is_committed, 0 },
	{ "a commit that ends a log", at_3, commit_4_whole, is_committed, 0 },
	{ "a recovery", after_power_loss, recover, is_recovered, 0 },
	{ "a recovery of an empty file", with_empty_file, recover, is_recovered, 0 },
	{ "a recovery at the largest size", with_unaligned_checkpoint, recover, is_recovered, 0 },
	{ "a recovery of a later file", at_4_beside_log, recover, keeps_both, 0 },
	{ "a recovery without a checkpoint", without_checkpoint, recover, is_found_damaged,
	  -EBADMSG },
	{ "a recovery of an intact file", with_damaged_checkpoint, recover, is_recovered, 0 },
	{ "a recovery of an old file", at_2_with_damaged_checkpoint, recover, is_found_damaged,
	  -EBADMSG },
	{ "a recovery of a damaged log", with_damaged_entry, recover, is_found_damaged, -EBADMSG },
	{ "an export of a damaged log", with_damaged_entry, export, is_found_damaged, -EBADMSG },
	{ "an export of an intact file", with_damaged_checkpoint, export, is_left_intact, -ENOENT },
	{ "an export", after_power_loss, export, is_exported, 0 },
	{ "an export of a later file", at_4_beside_log, export, is_not_exported, -ENOENT },
	{ "keeping a copy", at_3_without_log, keep, is_kept, 0 },
	{ "replacing a copy", with_copy_of_1, copy_over, is_copied_over, 0 },
	{ "that without hard links", on_plain_filesystem, copy_over, is_copied_over, 0 },
	{ "building a file", with_copy_of_1, build, is_built, 0 },
	{ "verifying a wrong checksum", with_wrong_checksum, verify, has_failed, -EBADMSG },
	{ "computing a checksum", without_checksum, sum_get, is_summed, 0 },
	{ "mending", with_traces, repair, is_repaired, 0 },
	{ "noting a history", at_1, note, is_noted, 0 },
	{ "noting the next one", with_history, note_next, is_next_noted, 0 },
};

/* ---- */

static void directory_empty(void)
{
	glob_t g = { 0 };

	file_close();
	is_plain_filesystem = false;
	(void)glob("*", 0, NULL, &g);
	for (size_t i = 0; i < g.gl_pathc; i++)
		assert_int_equal(unlink(g.gl_pathv[i]), 0);
	globfree(&g);
}

static unsigned int descriptors(void)
{
	unsigned int n = 0;

	for (int fd = 0; fd < 16; fd++)
		n += fcntl(fd, F_GETFD, NULL) >= 0;
	return n;
}

/* How often it went wrong */
static unsigned int job_try(const struct job *job, bool is_lasting)
{
	const unsigned int open_n = descriptors();
	unsigned int wrong = 0, n = 0;
	const char *call;
	int rc;

	do {
		bool holds;

		job->prepare();
		failing_call_begin(++n, is_lasting);
		rc = job->run();
		call = failing_call_end();
		holds = rc <= 0 && job->holds(rc);
		directory_empty();
		if (!holds) {
			print_message("%s goes wrong, with result %d, if call %u fails: %s%s\n",
				      job->name, rc, n, call != NULL ? call : "none",
				      is_lasting ? ", and all after it" : "");
			wrong++;
		}
		assert_int_equal(descriptors(), open_n);
	} while (call != NULL);
	assert_int_equal(rc, job->rc);
	assert_true(n > 1);
	return wrong;
}

static void jobs_try(bool is_lasting)
{
	unsigned int wrong = 0;

	for (size_t i = 0; i < sizeof(jobs) / sizeof(jobs[0]); i++)
		wrong += job_try(&jobs[i], is_lasting);
	assert_int_equal(wrong, 0);
}

static void one_call_fails(void **state)
{
	(void)state;
	jobs_try(false);
}

static void all_calls_fail_from_one_on(void **state)
{
	(void)state;
	jobs_try(true);
}

/* Also where only access() can tell that the name is taken */
static void no_copy_replaces_another(void **state)
{
	char name[SAVE_PATH_SIZE] = "";

	(void)state;
	on_plain_filesystem();
	assert_int_equal(file_copy_to(tdb_fd(tdb), COPY, NULL), -EEXIST);
	memset(name, 'x', sizeof(name) - 1);
	assert_int_equal(file_copy_to(tdb_fd(tdb), name, NULL), -ENAMETOOLONG);
	assert_int_equal(save_by_rename(COPY, name, SAVE_REPLACED, saved_path), -ENAMETOOLONG);
	assert_true(has(COPY, 1) && !is_there(COPY ASIDE_UNFINISHED));
	directory_empty();
}

static void truncated_records_change_nothing(void **state)
{
	(void)state;
	at_1();
	for (size_t len = 1; len < change_to(2, false).records.len; len += 1000) {
		struct core_change change = change_to(2, false);

		change.records.len = len;
		assert_int_equal(records_commit(tdb, &change), -EBADMSG);
	}
	file_close();
	assert_true(has(FILE_NAME, 1));
	directory_empty();
}

static void first_entry_damage(void)
{
	int fd = open(FILE_NAME WAL_SUFFIX, O_WRONLY);

	assert_int_equal(pwrite(fd, "junk", 4, WAL_BLOCK + 1000), 4);
	assert_int_equal(close(fd), 0);
}

/* The replay ends there as at the end of the log. The entry behind it shows that commits are missing. */
static void a_damaged_entry_is_no_end(void **state)
{
	(void)state;
	after_power_loss();
	first_entry_damage();
	assert_int_equal(recover(), -EBADMSG);
	assert_true(is_there(FILE_NAME WAL_SUFFIX));
	directory_empty();
}

/* A checkpoint that has missed commits cannot be the base of the log's next lap */
static void a_damaged_log_is_not_overwritten(void **state)
{
	(void)state;
	with_full_log();
	first_entry_damage();
	assert_int_equal(commit_4(), 0);
	assert_true(is_committed(0));
	directory_empty();
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(one_call_fails),
		cmocka_unit_test(all_calls_fail_from_one_on),
		cmocka_unit_test(no_copy_replaces_another),
		cmocka_unit_test(truncated_records_change_nothing),
		cmocka_unit_test(a_damaged_entry_is_no_end),
		cmocka_unit_test(a_damaged_log_is_not_overwritten),
	};
	char directory[] = "/tmp/cotdb-test-calls-XXXXXX";
	int failed;

	if (mkdtemp(directory) == NULL || chdir(directory) != 0)
		return 1;
	log_level_set(LOG_ERR);
	failed = cmocka_run_group_tests(tests, NULL, NULL);
	directory_empty();
	return rmdir(directory) != 0 || failed;
}
