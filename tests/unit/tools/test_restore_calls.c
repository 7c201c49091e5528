/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * test_restore_calls.c: backups are written and read again and again, and another system call or allocation fails each
 * time. A restore deletes what its file lacks, so a read has to fail or bring all records. It must not call a good
 * backup damaged either, and the last good one must stay.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <tdb.h>
#include <unistd.h>
#include "daemon/files/records.h"
#include "lib/fd.h"
#include "lib/monotonic.h"
#include "tests/unit/daemon/files/failing_call.h"
#include "tools/cotdb/db/backup_target.h"
#include "tools/cotdb/db/backup_write.h"
#include "tools/cotdb/db/migrate_copies.h"
#include "tools/cotdb/db/restore_lost.h"

#define OLD "cotdb-fs_1-19700101T000001Z.tar"
#define NEW "cotdb-fs_1-19700101T000002Z.tar"

enum { RECORDS = 3, VALUE_BYTES = 9000 }; /* a value is longer than stdio's buffer */

static struct tool_failure failure;
static struct tool tool = { .is_json = true,
			    .client_socket = "none",
			    .has_socket = true,
			    .persistent_dir = ".",
			    .failure = &failure };
static uint8_t keys[RECORDS], values[RECORDS][VALUE_BYTES];
static struct content_record records[RECORDS];
static const struct content all = { "a.tdb", .record = records, .n = RECORDS };

/* ---- files ---- */

static int records_give(void *arg, backup_record_fn *record, void *record_arg)
{
	int rc = 0;

	(void)arg;
	for (size_t i = 0; i < RECORDS && rc == 0; i++)
		rc = record(record_arg, &(struct cotdb_record){ .key = { &keys[i], 1 },
								.data = values[i],
								.len_bytes = VALUE_BYTES });
	return rc;
}

static int member_begin(void *arg, uint64_t len_bytes)
{
	struct archive *a = arg;

	return archive_member_begin(a, a->member, len_bytes);
}

static int member_put(void *a, const void *p, size_t len)
{
	return archive_member_put(a, p, len);
}

static int archive_write(int fd)
{
	struct archive a = { .fd = fd };
	int rc = archive_add(&a, "a.tdb");

	if (rc == 0)
		rc = archive_write_begin(&a);
	if (rc == 0)
		rc = backup_write(&(struct backup_write){ "a.tdb", 0, records_give, member_begin,
							  member_put, &a });
	if (rc == 0)
		rc = archive_member_end(&a, a.member);
	if (rc == 0)
		rc = archive_write_end(&a);
	archive_free(&a);
	return rc;
}

/* As cotdb db backup . --keep 1 */
static int backup_at(uint64_t time_s)
{
	struct json_object *removed = json_object_new_array();
	struct backup_target target;
	int code = backup_target_open(&target, &tool, ".", "fs/1", time_s);

	if (code == 0)
		code = archive_write(target.fd);
	if (code == 0)
		code = backup_target_commit(&target, &tool);
	if (code == 0)
		code = backup_target_prune(&target, &tool, 1, removed);
	backup_target_close(&target);
	json_object_put(removed);
	return code;
}

static struct tdb_context *tdb_make(void)
{
	static uint8_t header[CTDB_RECORD_HEADER_SIZE];
	struct tdb_context *tdb = tdb_open("file", 3, 0, O_RDWR | O_CREAT, 0600);

	assert_non_null(tdb);
	for (size_t i = 0; i < RECORDS; i++) {
		TDB_DATA value[] = { { header, sizeof(header) }, { values[i], VALUE_BYTES } };

		assert_int_equal(tdb_storev(tdb, records_data(records[i].key), value, 2, 0), 0);
	}
	return tdb;
}

static void files_remove(const char *pattern)
{
	glob_t g = { 0 };

	(void)glob(pattern, 0, NULL, &g);
	for (size_t i = 0; i < g.gl_pathc; i++)
		assert_int_equal(unlink(g.gl_pathv[i]), 0);
	globfree(&g);
}

/* ---- reading ---- */

/* 0, or the exit code of a failure; -1: records are wrong or missing */
static int file_read(const char *file)
{
	struct db_source s;
	int code;

	tool.deadline_ms = monotonic_ms() + 60000;
	code = db_source_open(&tool, file, &s);
	if (code == 0 && s.archive.n > 0)
		db_source_select(&s, s.archive.member);
	if (code == 0)
		code = db_source_read(&tool, &(struct db_args){ .file = file }, &s);
	if (code == 0 &&
	    (s.content.n != RECORDS || content_difference(&s.content, &all).other != 0 ||
	     content_difference(&s.content, &all).only_a != 0))
		code = -1;
	db_source_close(&s);
	return code;
}

static unsigned int descriptors(void)
{
	unsigned int n = 0;

	for (int fd = 0; fd < 32; fd++)
		n += fcntl(fd, F_GETFD, NULL) >= 0;
	return n;
}

/* Runs the job once for each of its calls, and again with all later calls failing too */
static void calls_fail(void (*prepare)(void), int (*job)(void), bool (*holds)(int code))
{
	const unsigned int open_n = descriptors();

	for (int is_lasting = 0; is_lasting < 2; is_lasting++) {
		unsigned int n = 0, failed_n = 0;
		const char *call;
		int code;

		do {
			if (prepare != NULL)
				prepare();
			failure.text[0] = '\0';
			failing_call_begin(++n, is_lasting);
			code = job();
			call = failing_call_end();
			if (!holds(code))
				fail_msg("result %d if call %u fails, %s: %s", code, n,
					 call != NULL ? call : "none", failure.text);
			assert_int_equal(descriptors(), open_n);
			failed_n += code != 0;
		} while (call != NULL);
		assert_int_equal(code, 0);
		assert_int_not_equal(failed_n, 0);
	}
	files_remove("*");
}

static int read_job(void)
{
	return file_read("file");
}

static bool is_read_or_excused(int code)
{
	static const char *const excuses[] = { "Input/output error", "Cannot allocate memory",
					       "Too many open files", "libtdb cannot read it" };

	for (size_t i = 0; i < sizeof(excuses) / sizeof(excuses[0]); i++)
		if (strstr(failure.text, excuses[i]) != NULL)
			return code == TOOL_EXIT_FAILED;
	return code == 0;
}

static void a_compressed_backup_is_read(void **state)
{
	(void)state;
	assert_int_equal(backup_at(1), 0);
	assert_int_equal(system("gzip <" OLD " >file"), 0);
	calls_fail(NULL, read_job, is_read_or_excused);
}

static void a_file_of_ctdb_backupdb_is_read(void **state)
{
	(void)state;
	assert_int_equal(backup_at(1), 0);
	assert_int_equal(system("tar xOf " OLD " a.tdb.bak >file"), 0);
	calls_fail(NULL, read_job, is_read_or_excused);
}

/* Above 16 MiB it is also judged where it lies */
static void a_long_tdb_file_is_read(void **state)
{
	(void)state;
	assert_int_equal(tdb_close(tdb_make()), 0);
	assert_int_equal(truncate("file", 17 << 20), 0);
	calls_fail(NULL, read_job, is_read_or_excused);
}

static void a_tdb_file_is_rolled_back(void **state)
{
	struct tdb_context *tdb = tdb_make();

	(void)state;
	assert_int_equal(tdb_transaction_start(tdb), 0);
	assert_int_equal(tdb_delete(tdb, records_data(records[0].key)), 0);
	assert_int_equal(tdb_transaction_prepare_commit(tdb), 0);
	assert_int_equal(system("cp file copy && mv copy file"), 0);
	assert_int_equal(tdb_close(tdb), 0);
	calls_fail(NULL, read_job, is_read_or_excused);
}

/* ---- writing ---- */

static void with_old_backup(void)
{
	files_remove("*");
	assert_int_equal(backup_at(1), 0);
}

static int backup_job(void)
{
	return backup_at(2);
}

static bool has_good_backup(int code)
{
	if (access(NEW, F_OK) != 0)
		return code != 0 && file_read(OLD) == 0;
	return file_read(NEW) == 0 && (code != 0 || access(OLD, F_OK) != 0);
}

static void a_backup_replaces_an_older_one(void **state)
{
	(void)state;
	calls_fail(with_old_backup, backup_job, has_good_backup);
}

static void a_name_is_not_cut_off(void **state)
{
	char name[PATH_MAX + 2] = "";
	struct backup_target target;
	struct db_source s;

	(void)state;
	for (size_t len = PATH_MAX - 10; len <= PATH_MAX; len += 10) {
		memset(name, 'x', len);
		name[len] = '/';
		assert_int_equal(backup_target_open(&target, &tool, name, "fs1", 1),
				 TOOL_EXIT_FAILED);
		backup_target_close(&target);
	}
	assert_int_equal(db_source_find(&tool, name, &s), TOOL_EXIT_FAILED);
	assert_non_null(strstr(failure.text, strerror(ENAMETOOLONG)));
	db_source_close(&s);
}

/* The unfinished file has passwords. Under nohup, the end of the terminal is no reason to stop. */
static void a_signal_removes_the_unfinished_file(void **state)
{
	int status;
	pid_t pid = fork();

	(void)state;
	if (pid == 0) {
		struct backup_target target;

		(void)signal(SIGHUP, SIG_IGN);
		if (backup_target_open(&target, &tool, "file", "fs1", 1) == 0 && raise(SIGHUP) == 0)
			(void)raise(SIGTERM);
		_exit(0);
	}
	assert_int_equal(waitpid(pid, &status, 0), pid);
	assert_true(WIFSIGNALED(status) && WTERMSIG(status) == SIGTERM);
	assert_int_equal(glob("*", 0, NULL, &(glob_t){ 0 }), GLOB_NOMATCH);
}

/* ---- a database that no node has ---- */

static size_t replaced_n;
static const char *refusal;

#define WRAP(type, name, ...)                                                                      \
	type mock_##name(__VA_ARGS__) __asm__("__wrap_" #name);                                    \
	type mock_##name(__VA_ARGS__)

WRAP(uint32_t, cotdb_pnn, const struct cotdb *h)
{
	(void)h;
	return 0;
}

static int record_count(void *arg, const struct ctdb_rec_data *r)
{
	(void)arg;
	replaced_n += r->data.len == CTDB_RECORD_HEADER_SIZE + VALUE_BYTES;
	return 0;
}

WRAP(int, cotdb_control, struct cotdb *h, const struct cotdb_control *c, struct cotdb_reply *reply)
{
	(void)h;
	*reply = (struct cotdb_reply){ .status = refusal != NULL ? -1 : 0,
				       .text = refusal,
				       .text_len = 2 };
	return records_each(slice_of(c->data, c->len_bytes), record_count, NULL);
}

static int replace_job(void)
{
	replaced_n = 0;
	return lost_replace(&tool, NULL, &all);
}

static bool is_replaced(int code)
{
	return replaced_n == (code == 0 ? RECORDS : 0);
}

static void a_lost_database_is_replaced(void **state)
{
	(void)state;
	calls_fail(NULL, replace_job, is_replaced);
	refusal = "no, and what follows it in the packet";
	assert_int_equal(replace_job(), TOOL_EXIT_FAILED);
	assert_string_equal(failure.text, "cannot restore a.tdb: no");
}

WRAP(int, cotdb_attach, struct cotdb *h, const char *name, uint32_t type, struct cotdb_db **db)
{
	(void)h, (void)name, (void)type, (void)db;
	return -EREMOTEIO;
}

/* Since the status was asked for. It must not pass for an empty one. */
static void a_database_has_got_lost(void **state)
{
	struct json_object *status =
	    json_tokener_parse("{ 'databases': [ { 'name': 'a.tdb', 'state': 'ok' } ] }");

	(void)state;
	assert_int_equal(db_served(&tool, NULL, status, "a.tdb", &(struct content){ .n = 0 }),
			 TOOL_EXIT_FAILED);
	assert_non_null(strstr(failure.text, "does not serve a.tdb"));
	assert_int_equal(db_served(&tool, NULL, status, "b.tdb", &(struct content){ .n = 0 }),
			 TOOL_EXIT_FAILED);
	assert_non_null(strstr(failure.text, "has no database b.tdb"));
	json_object_put(status);
}

static const char *fresh_status;

WRAP(int, status_ask, struct cotdb *h, uint32_t pnn, struct json_object **status)
{
	(void)h, (void)pnn;
	*status = fresh_status != NULL ? json_tokener_parse(fresh_status) : NULL;
	return fresh_status != NULL ? 0 : -ECONNRESET;
}

/* While the file was read, the cluster may have learned that a node has the database */
static void a_lost_database_is_asked_for_again(void **state)
{
	static const struct db_source s = { .content.database = "a.tdb" };
	const struct db_args args = { .file = "" };

	(void)state;
	assert_int_not_equal(lost_check(&tool, NULL, &args, &s, &(uint64_t){ 0 }), 0);
	fresh_status =
	    "{ 'databases': [ { 'name': 'a.tdb', 'state': 'lost' } ], 'floors': { 'missing': "
	    "[ { 'database': 'a.tdb', 'version': '3.1', 'nodes': [ 'fs2' ] } ] } }";
	assert_int_equal(lost_check(&tool, NULL, &args, &s, &(uint64_t){ 0 }), TOOL_EXIT_FAILED);
	assert_non_null(strstr(failure.text, "start cotdb on fs2"));
}

static void no_plan_is_made_without_memory(void **state)
{
	int status;
	pid_t pid = fork();

	(void)state;
	if (pid == 0) {
		struct plan plan;

		(void)prctl(PR_SET_DUMPABLE, 0);
		failing_call_begin(2, false);
		plan_make(&plan, &(struct db_args){ .file = "" }, &all,
			  &(struct content){ .n = 0 });
		_exit(0);
	}
	assert_int_equal(waitpid(pid, &status, 0), pid);
	assert_true(WIFSIGNALED(status) && WTERMSIG(status) == SIGABRT);
}

/* ---- ctdbd's files ---- */

/* The newest replica may be in a directory that cannot be listed */
static void ctdbd_s_files_are_found(void **state)
{
	struct migrate_copies c = { .n = 0 };

	(void)state;
	assert_int_equal(
	    system(
		"mkdir -p 0 1/volatile && touch 0/b.tdb.0 1/a.tdb.1 1/b.tdb.1 1/volatile/c.tdb.1"),
	    0);
	failing_call_begin(2, false);
	assert_int_equal(migrate_copies_add(&c, "1"), -EIO);
	assert_string_equal(failing_call_end(), "scandir");
	assert_int_equal(migrate_copies_add(&c, "1") | migrate_copies_add(&c, "0"), 0);
	migrate_copies_sort(&c);
	assert_int_equal(c.n, 3);
	assert_string_equal(c.copy[0].path, "1/a.tdb.1");
	assert_string_equal(c.copy[1].path, "0/b.tdb.0");
	assert_int_equal(c.skipped_n, 1);
	assert_non_null(strstr(c.skipped[0], "1/volatile: not needed"));
	migrate_copies_free(&c);
	assert_int_equal(system("rm -r 0 1"), 0);
}

/* A replica that cannot be read is one all the same */
static void no_file_of_ctdbd_is_passed_over(void **state)
{
	struct migrate_copies c = { .n = 0 };

	(void)state;
	assert_int_equal(migrate_copies_add(&c, "0"), -ENOENT);
	assert_int_equal(system("mkdir -p 0/persistent && touch 0/locking.tdb.0 0/notes && ln -s "
				"none 0/persistent/a.tdb.0"),
			 0);
	assert_int_equal(migrate_copies_add(&c, "0"), 0);
	assert_int_equal(c.n, 1);
	assert_string_equal(c.copy[0].database, "a.tdb");
	assert_int_equal(c.skipped_n, 2);
	assert_non_null(strstr(c.skipped[0], "locking.tdb.0: volatile"));
	assert_non_null(strstr(c.skipped[1], "notes: neither"));
	migrate_copies_free(&c);
	assert_int_equal(system("rm -r 0"), 0);
}

static void the_newest_of_them_is_ctdbd_s_choice(void **state)
{
	static const struct content by_age[] = { { .seqnum = 1, .newest_rsn = 9 },
						 { .seqnum = 2, .newest_rsn = 1 },
						 { .seqnum = 2, .newest_rsn = 2 } };

	(void)state;
	for (size_t a = 0; a < 3; a++)
		for (size_t b = 0; b < 3; b++)
			assert_int_equal(migrate_copy_is_newer(&by_age[a], &by_age[b]), a > b);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_compressed_backup_is_read),
		cmocka_unit_test(a_file_of_ctdb_backupdb_is_read),
		cmocka_unit_test(a_long_tdb_file_is_read),
		cmocka_unit_test(a_tdb_file_is_rolled_back),
		cmocka_unit_test(a_backup_replaces_an_older_one),
		cmocka_unit_test(a_name_is_not_cut_off),
		cmocka_unit_test(a_signal_removes_the_unfinished_file),
		cmocka_unit_test(a_lost_database_is_replaced),
		cmocka_unit_test(a_database_has_got_lost),
		cmocka_unit_test(a_lost_database_is_asked_for_again),
		cmocka_unit_test(no_plan_is_made_without_memory),
		cmocka_unit_test(ctdbd_s_files_are_found),
		cmocka_unit_test(no_file_of_ctdbd_is_passed_over),
		cmocka_unit_test(the_newest_of_them_is_ctdbd_s_choice),
	};
	char directory[] = "/tmp/cotdb-test-restore-XXXXXX";
	int failed;

	if (mkdtemp(directory) == NULL || chdir(directory) != 0 || setenv("TMPDIR", ".", 1) != 0)
		return 1;
	for (int i = 0; i < RECORDS; i++) {
		keys[i] = (uint8_t)i;
		records[i] = (struct content_record){ slice_of(&keys[i], 1),
						      slice_of(memset(values[i], i, VALUE_BYTES),
							       VALUE_BYTES) };
	}
	failed = cmocka_run_group_tests(tests, NULL, NULL);
	files_remove("*");
	return rmdir(directory) != 0 || failed;
}
