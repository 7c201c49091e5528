/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * test_store_wal.c: how an engine recovers files that its predecessor has left with a log, whoever has changed them
 * since. test_wal_power.c has the losses of power.
 */
#include "persistent_world.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>
#include "daemon/common/tdb_header.h"
#include "daemon/engine/store/store_private.h"
#include "daemon/files/wal.h"

static void commits(struct world *w, uint64_t first, uint64_t last)
{
	struct core_history past = past_make(1, 1);

	store_history_note(&w->engine, P, 9, 7, &past);
	for (uint64_t seq = first; seq <= last; seq++)
		assert_int_equal(apply(w, seq, 9, 7), 0);
}

/* The database is closed, and its files are as an engine leaves them that is killed after commit 5. A copy of the file
 * after commit 1 is ../first. */
static void leave_log(struct world *w)
{
	assert_int_equal(opened(w).seq, 0);
	commits(w, 1, 1);
	shell("cp %s %s/first", path_of(w), w->dir);
	commits(w, 2, 5);
	shell("cp -a %s/persistent %s/killed", w->dir, w->dir);
	store_db_close(&w->engine, P);
	shell("cp -a %s/killed/* %s/persistent", w->dir, w->dir);
	assert_int_equal(files_like(w, WAL_SUFFIX, NULL, 0), 1);
}

static void assert_alone(struct world *w)
{
	assert_int_equal(files_like(w, "*", NULL, 0), 2); /* with its history */
}

static uint64_t seq_of(const char *path)
{
	struct tdb_context *tdb = tdb_open(path, 0, 0, O_RDONLY, 0);
	uint64_t seq;

	assert_non_null(tdb);
	seq = records_name(tdb).seq;
	(void)tdb_close(tdb);
	return seq;
}

static uint64_t saved_seq(struct world *w)
{
	char saved[320];

	assert_int_equal(files_like(w, ".replaced-*", saved, sizeof(saved)), 1);
	return seq_of(saved);
}

/* As an older release does it */
static void commit_without_log(struct world *w, uint64_t seq, uint32_t generation)
{
	struct tdb_context *tdb = tdb_open(path_of(w), 0, 0, O_RDWR, 0);
	uint8_t buf[512];
	struct core_change change = { generation, 8,
				      records_of(buf, sizeof(buf), seq, "older release", seq),
				      false, false };

	assert_non_null(tdb);
	assert_int_equal(records_commit(tdb, &change), 0);
	(void)tdb_close(tdb);
}

static void a_stop_leaves_one_whole_file(void **state)
{
	struct world *w = *state;

	assert_int_equal(opened(w).seq, 0);
	commits(w, 1, 3);
	assert_int_equal(files_like(w, WAL_SUFFIX, NULL, 0), 1);
	w->engine.stop_reason = REASON_STOPPING;
	store_close(&w->engine);
	assert_alone(w);
	assert_int_equal(store_open(&w->engine), 0);
	(void)signal(SIGCHLD, SIG_DFL); /* as in world_setup() */
	assert_int_equal(opened(w).seq, 3);
}

static void the_file_is_made_from_the_log(void **state)
{
	struct world *w = *state;
	struct stat st;

	leave_log(w);
	shell("head -c 500000 /dev/urandom >%s; chmod 640 %s", path_of(w), path_of(w));
	assert_int_equal(opened(w).seq, 5);
	assert_value(w, "value 5");
	assert_past(past_of(w), past_make(1, 1));
	assert_alone(w);
	assert_int_equal(stat(path_of(w), &st), 0);
	assert_int_equal(st.st_mode & 0777, 0640);
}

static void later_commits_of_an_older_release_count(void **state)
{
	struct world *w = *state;
	struct history_note note = { .n = 1 };

	leave_log(w);
	commit_without_log(w, 6, 10);
	note.content[0] = (struct history_of){ 10, 8, { .epoch = { { 9, 7, 5 } }, .n = 1 } };
	assert_int_equal(history_file_write(path_of(w), &note), 0);
	assert_int_equal(opened(w).seq, 6);
	assert_value(w, "older release");
	assert_alone(w);
}

/* The power had failed, and it found only the first commit in the file */
static void what_an_older_release_has_missed_is_saved(void **state)
{
	struct world *w = *state;
	struct history_note note = { .n = 1 };

	leave_log(w);
	shell("cp %s/first %s", w->dir, path_of(w));
	commit_without_log(w, 2, 10);
	note.content[0] = (struct history_of){ 10, 8, { .epoch = { { 9, 7, 1 } }, .n = 1 } };
	assert_int_equal(history_file_write(path_of(w), &note), 0);
	assert_int_equal(opened(w).generation, 10);
	assert_int_equal(saved_seq(w), 5);
}

static void a_file_from_elsewhere_is_saved(void **state)
{
	struct world *w = *state;
	struct made m;

	leave_log(w);
	assert_int_equal(unlink(path_of(w)), 0);
	m = made_new(path_of(w));
	made_add(&m, "user", "games");
	(void)tdb_close(m.tdb);
	assert_int_equal(opened(w).seq, 5);
	assert_int_equal(saved_seq(w), 0);
}

static void the_log_of_a_removed_file_is_saved(void **state)
{
	struct world *w = *state;

	leave_log(w);
	assert_int_equal(unlink(path_of(w)), 0);
	assert_int_equal(opened(w).seq, 0);
	assert_int_equal(saved_seq(w), 5);
}

/* The file may look good, and lack what its name promises */
static void a_damaged_log_or_checkpoint_is_damage(void **state)
{
	static const char *const suffix[] = { WAL_SUFFIX, WAL_CHECKPOINT_SUFFIX };
	struct world *w = *state;

	for (size_t i = 0; i < 2; i++) {
		leave_log(w);
		shell("printf garbage | dd of=%s%s conv=notrunc status=none", path_of(w),
		      suffix[i]);
		shell("LC_ALL=C sed -i 's/value 5/value 4/g' %s", path_of(w));
		assert_true(opened(w).is_damaged);
		assert_non_null(strstr(store_db_damage(&w->engine, P), "its write-ahead log"));
		assert_int_equal(replace(w, slice_of("", 0)), 0);
		assert_false(opened(w).is_damaged);
		assert_int_equal(files_like(w, "*.damaged-*", NULL, 0), 3);
		store_db_close(&w->engine, P);
		shell("rm -r %s/persistent/* %s/killed", w->dir, w->dir);
	}
}

/* libtdb would roll it back with whatever lies behind its buffer */
static void a_torn_recovery_area_leaves_the_file_as_it_is(void **state)
{
	const uint32_t entry[] = { 4096, 2000 }; /* offset and length */
	struct world *w = *state;
	struct piece area;
	uint32_t at;
	int fd;

	assert_int_equal(opened(w).seq, 0);
	commits(w, 1, 1);
	store_db_close(&w->engine, P);
	fd = open(path_of(w), O_RDWR);
	assert_int_equal(pread(fd, &at, sizeof(at), TDB_RECOVERY_OFFSET), sizeof(at));
	assert_int_equal(pread(fd, &area, sizeof(area), at), sizeof(area));
	area.magic = PIECE_RECOVERY;
	area.data_len = 16;
	assert_int_equal(pwrite(fd, &area, sizeof(area), at), sizeof(area));
	assert_int_equal(pwrite(fd, entry, sizeof(entry), at + (off_t)sizeof(area)), sizeof(entry));
	(void)close(fd);
	shell("md5sum %s >%s/before", path_of(w), w->dir);
	assert_true(opened(w).is_damaged);
	shell("md5sum --quiet -c %s/before", w->dir);
}

static void a_damaged_database_can_be_removed(void **state)
{
	struct world *w = *state;

	leave_log(w);
	shell("echo garbage >%s" WAL_SUFFIX, path_of(w));
	assert_int_equal(unlink(path_of(w)), 0);
	assert_false(opened(w).is_damaged);
	assert_int_equal(files_like(w, "*.damaged-*", NULL, 0), 2);
}

/* The node has got another number since */
static void the_log_of_another_number_counts(void **state)
{
	struct world *w = *state;

	leave_log(w);
	shell("cd %s/persistent && cp ../first p.tdb.2 && for f in *; do mv $f "
	      "p.tdb.0${f#p.tdb.2}; done && "
	      "md5sum * >../before",
	      w->dir);
	shell("mkdir %s/persistent/adopted.2.tmp.tmp",
	      w->dir); /* without room for it, the engine does not start */
	assert_int_equal(store_find_persistent(&w->engine), -EISDIR);
	shell("rmdir %s/persistent/adopted.2.tmp.tmp", w->dir);
	assert_int_equal(store_find_persistent(&w->engine), 0);
	assert_int_equal(opened(w).seq, 5);
	assert_value(w, "value 5");
	shell("cd %s/persistent && md5sum --quiet -c ../before && [ $(ls | wc -l) = 6 ]", w->dir);
}

static void commits_go_on_when_the_log_cannot_be_written(void **state)
{
	struct world *w = *state;

	assert_int_equal(opened(w).seq, 0);
	commits(w, 1, 3);
	shell("echo garbage >%s" WAL_SUFFIX, path_of(w));
	commits(w, 4, 4);
	assert_alone(w);
	commits(w, 5, 5);
	assert_int_equal(files_like(w, WAL_SUFFIX, NULL, 0), 1);
	assert_int_equal(opened(w).seq, 5);
}

static void no_commit_goes_into_a_log_without_a_checkpoint(void **state)
{
	struct world *w = *state;

	assert_int_equal(opened(w).seq, 0);
	commits(w, 1, 3);
	shell("rm %s" WAL_CHECKPOINT_SUFFIX, path_of(w));
	commits(w, 4, 4);
	assert_alone(w);
}

static void the_engine_checks_small_commits_itself(void **state)
{
	struct world *w = *state;
	uint8_t buf[512];

	assert_int_equal(opened(w).seq, 0);
	commits(w, 1, 3);
	store_db_by_id(w->engine.store, P)->room_until_ms = UINT64_MAX;
	assert_true(
	    store_commit_passes(&w->engine, P, records_of(buf, sizeof(buf), 4, "newer", 4)));
	assert_false(
	    store_commit_passes(&w->engine, P, records_of(buf, sizeof(buf), 0, "outdated", 4)));
	assert_false(store_commit_fits(&w->engine, P, 1U << 20));
}

static void no_commit_goes_into_a_deleted_log(void **state)
{
	struct world *w = *state;

	assert_int_equal(opened(w).seq, 0);
	commits(w, 1, 3);
	shell("rm %s" WAL_SUFFIX, path_of(w));
	commits(w, 4, 4);
	assert_alone(w);
	assert_false(store_commit_fits(&w->engine, P, 100));
}

static void no_commit_goes_into_a_replaced_or_deleted_file(void **state)
{
	struct world *w = *state;
	const char *path;

	assert_int_equal(opened(w).seq, 0);
	path = path_of(w);
	commits(w, 1, 3);
	shell("cp %s %s/copy && mv %s/copy %s", path, w->dir, w->dir, path);
	commits(w, 4, 4);
	assert_int_equal(seq_of(path), 4);
	shell("rm %s", path);
	assert_int_not_equal(apply(w, 5, 9, 7), 0);
	assert_false(store_commit_fits(&w->engine, P, 100));
}

/* Unless the file itself has all of them, by its checksum */
static void commits_that_cannot_be_recovered_are_damage(void **state)
{
	static const struct {
		const char *command;
		bool is_damage;
	} rows[] = {
		{ "rm p.tdb.2.checkpoint", false },
		{ "rm p.tdb.2.checkpoint; cp ../first p.tdb.2", true },
		{ "sed -i 's/value 3/VALUE 3/' p.tdb.2.wal", false },
		{ "sed -i 's/value 3/VALUE 3/' p.tdb.2.wal; cp ../first p.tdb.2", true },
		{ "sed -i 's/value [35]/VALUE 0/g' p.tdb.2 p.tdb.2.checkpoint; "
		  "sed -i 's/value 3/VALUE 3/' p.tdb.2.wal",
		  true },
		{ "dd if=/dev/zero of=p.tdb.2.wal bs=4k seek=2 count=1 conv=notrunc", false },
		{ "dd if=/dev/zero of=p.tdb.2.wal bs=4k seek=2 count=1 conv=notrunc; "
		  "cp ../first p.tdb.2",
		  true },
		{ "sed -i 's/value 5/VALUE 5/' p.tdb.2.wal", false }, /* as if torn */
		{ "sed -i 's/value 1/VALUE 1/' p.tdb.2.checkpoint", false },
		{ "sed -i 's/value 1/VALUE 1/' p.tdb.2.checkpoint; cp ../first p.tdb.2", true },
	};
	struct world *w = *state;

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		leave_log(w);
		shell("cd %s/persistent; export LC_ALL=C; %s; md5sum p.tdb.2 >../before", w->dir,
		      rows[i].command);
		assert_int_equal(opened(w).is_damaged, rows[i].is_damage);
		if (rows[i].is_damage)
			shell("cd %s/persistent; md5sum --quiet -c ../before", w->dir);
		store_db_close(&w->engine, P);
		shell("rm -r %s/persistent/* %s/killed", w->dir, w->dir);
	}
}

static bool stays_when_deleted(struct world *w, const char *name)
{
	uint8_t buf[512];
	struct core_change change = { 9, 7, records_of(buf, sizeof(buf), 2, "", 2), false, false };

	store_db_close(&w->engine, P);
	assert_int_equal(store_db_open(&w->engine, P, name, DB_PERSISTENT), 0);
	w->core.applied = 0;
	store_commit_apply(&w->engine, P, 6, &change);
	assert_true(run_for(w, is_applied, WAIT_MS));
	return tdb_exists(store_db_by_id(w->engine.store, P)->tdb, records_data(KEY)) != 0;
}

static void a_closed_handle_leaves_the_file(void **state)
{
	assert_true(stays_when_deleted(*state, "passdb.tdb"));
	assert_false(stays_when_deleted(*state, "locking_persistent.tdb"));
}

/* The entries that the next lap overwrites would be the only way from the checkpoint to the file */
static void a_full_log_is_reused_only_if_the_checkpoint_has_caught_up(void **state)
{
	struct world *w = *state;

	leave_log(w);
	for (int is_behind = 0; is_behind < 2; is_behind++) {
		struct tdb_context *tdb;
		uint64_t at = WAL_BYTES;

		if (is_behind)
			commit_without_log(w, 6, 10);
		tdb = tdb_open(path_of(w), 0, 0, O_RDWR, 0);
		assert_non_null(tdb);
		assert_int_equal(
		    wal_append(tdb, false, &(struct core_change){ .generation = 9, .tag = 7 }, &at),
		    is_behind ? -EBADMSG : 0);
		assert_int_equal(at == 0, is_behind);
		(void)tdb_close(tdb);
	}
}

static void a_log_that_its_file_has_overtaken_is_not_exported(void **state)
{
	struct world *w = *state;
	char to[320];

	(void)snprintf(to, sizeof(to), "%s/exported", w->dir);
	leave_log(w);
	assert_int_equal(wal_export(path_of(w), to), 0);
	commit_without_log(w, 6, 9);
	assert_int_equal(wal_export(path_of(w), to), -ENOENT);
	assert_int_equal(access(to, F_OK), -1);
}

static void a_log_without_file_and_checkpoint_goes(void **state)
{
	struct world *w = *state;

	leave_log(w);
	shell("rm %s %s" WAL_CHECKPOINT_SUFFIX, path_of(w), path_of(w));
	assert_int_equal(wal_recover(path_of(w)), 0);
	assert_int_equal(files_like(w, WAL_SUFFIX "*", NULL, 0), 0);
}

static void a_commit_that_fails_halfway_changes_nothing(void **state)
{
	struct world *w = *state;
	uint8_t buf[512];
	struct core_change change = { 9, 7, records_of(buf, sizeof(buf), 6, "half", 6), false,
				      false };
	struct tdb_context *tdb;

	leave_log(w);
	shell("cp %s %s/before", path_of(w), w->dir);
	tdb = tdb_open(path_of(w), 0, TDB_DISALLOW_NESTING, O_RDWR, 0);
	assert_non_null(tdb);
	change.records.len--; /* the first record is whole */
	assert_int_equal(records_commit(tdb, &change), -EBADMSG);
	shell("cmp %s %s/before", path_of(w), w->dir);
	change.records.len++;
	assert_int_equal(records_commit(tdb, &change), 0);
	(void)tdb_close(tdb);
}

static int tests_run(void)
{
	const struct CMUnitTest tests[] = {
		WORLD(a_stop_leaves_one_whole_file),
		WORLD(the_file_is_made_from_the_log),
		WORLD(later_commits_of_an_older_release_count),
		WORLD(what_an_older_release_has_missed_is_saved),
		WORLD(a_file_from_elsewhere_is_saved),
		WORLD(the_log_of_a_removed_file_is_saved),
		WORLD(a_damaged_log_or_checkpoint_is_damage),
		WORLD(a_torn_recovery_area_leaves_the_file_as_it_is),
		WORLD(a_damaged_database_can_be_removed),
		WORLD(the_log_of_another_number_counts),
		WORLD(commits_go_on_when_the_log_cannot_be_written),
		WORLD(no_commit_goes_into_a_log_without_a_checkpoint),
		WORLD(the_engine_checks_small_commits_itself),
		WORLD(no_commit_goes_into_a_deleted_log),
		WORLD(no_commit_goes_into_a_replaced_or_deleted_file),
		WORLD(commits_that_cannot_be_recovered_are_damage),
		WORLD(a_closed_handle_leaves_the_file),
		WORLD(a_full_log_is_reused_only_if_the_checkpoint_has_caught_up),
		WORLD(a_log_that_its_file_has_overtaken_is_not_exported),
		WORLD(a_log_without_file_and_checkpoint_goes),
		WORLD(a_commit_that_fails_halfway_changes_nothing),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

int main(int argc, char **argv)
{
	return world_main(argc, argv, tests_run);
}
