/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * test_store_syncs.c: an engine that has started leaves syncs to its workers, and a damaged file is replaced whatever
 * becomes of the worker. The workers are other programs, so only the engine's own calls are counted. No
 * sync fails unnoticed.
 */
#include "persistent_world.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>
#include "daemon/files/wal.h"

static unsigned int syncs, failing; /* the sync with that number fails */
static size_t rewritten_bytes;

static bool sync_fails(void)
{
	if (++syncs != failing)
		return false;
	errno = EIO;
	rewritten_bytes = 0;
	return true;
}

int fsync(int fd)
{
	return sync_fails() ? -1 : (int)syscall(SYS_fsync, fd);
}

int msync(void *p, size_t len, int flags)
{
	return sync_fails() ? -1 : (int)syscall(SYS_msync, p, len, flags);
}

ssize_t pwrite(int fd, const void *p, size_t len, off_t at)
{
	rewritten_bytes += len;
	return syscall(SYS_pwrite64, fd, p, len, at);
}

int fdatasync(int fd)
{
	return fsync(fd);
}

/* The files are as an engine leaves them that is killed after commit 2 */
static void leave_log(struct world *w)
{
	assert_int_equal(opened(w).seq, 0);
	assert_int_equal(apply(w, 1, 9, 7), 0);
	assert_int_equal(apply(w, 2, 9, 7), 0);
	shell("cp -a %s/persistent %s/killed", w->dir, w->dir);
	syncs = 0;
	store_db_close(&w->engine, P);
	assert_int_not_equal(syncs, 0); /* they are seen */
	shell("cp -a %s/killed/* %s/persistent", w->dir, w->dir);
}

static void open_damaged(struct world *w)
{
	leave_log(w);
	shell("printf garbage | dd of=%s" WAL_SUFFIX " conv=notrunc status=none", path_of(w));
	assert_true(opened(w).is_damaged);
	syncs = 0;
}

static void restore_begin(struct world *w)
{
	uint8_t buf[512];
	struct slice records = records_of(buf, sizeof(buf), 5, "restored", 5);

	w->core.applied = 0;
	store_commit_apply(&w->engine, P, 6, &(struct core_change){ 10, 7, records, true, false });
}

static int restore_end(struct world *w)
{
	assert_true(run_for(w, is_applied, WAIT_MS));
	return w->core.rc;
}

/* Waits for the worker's answer, which the engine has not read then. takes: it never will. */
static void answer_wait(struct world *w, bool takes)
{
	struct pollfd p = { .fd = committer_busy(w)->channel.fd, .events = POLLIN };
	uint8_t buf[IPC_MAX];

	for (bool is_answer = false; !is_answer;) {
		struct cursor c = cursor_of(buf, sizeof(buf));
		uint32_t type;

		assert_int_equal(poll(&p, 1, WAIT_MS), 1);
		assert_true(recv(p.fd, buf, sizeof(buf), MSG_PEEK) >= 4);
		assert_int_equal(cursor_u32(&c, &type), 0);
		is_answer = type == IPC_WORK_DONE;
		if (takes || !is_answer)
			assert_true(recv(p.fd, buf, sizeof(buf), 0) > 0);
	}
}

static void a_worker_restores_a_damaged_database(void **state)
{
	struct world *w = *state;

	open_damaged(w);
	restore_begin(w);
	assert_int_equal(restore_end(w), 0);
	assert_int_equal(syncs, 0);
	assert_value(w, "restored");
	assert_int_equal(files_like(w, "*.damaged-*", NULL, 0), 3);
	assert_int_equal(opened(w).seq, 5);
}

static void a_worker_replaces_it_by_a_transfer(void **state)
{
	struct world *w = *state;

	open_damaged(w);
	assert_int_equal(replace(w, slice_of("", 0)), 0);
	assert_int_equal(syncs, 0);
	assert_int_equal(files_like(w, "*.damaged-*", NULL, 0), 3);
	assert_false(opened(w).is_damaged);
}

static void the_worker_dies_before_it_has_answered(void **state)
{
	struct world *w = *state;

	open_damaged(w);
	restore_begin(w);
	answer_wait(w, true);
	assert_int_equal(kill(committer_busy(w)->channel.pid, SIGKILL), 0);
	assert_int_equal(restore_end(w), 0);
	assert_int_equal(syncs, 0);
	assert_value(w, "restored");
	assert_int_equal(opened(w).seq, 5);
	shell("for f in %s.damaged-*; do cmp -s $f %s/killed/p.tdb.2 && exit; done; false",
	      path_of(w), w->dir);
}

/* As far as it has come: the new file is in place, and the damaged log is still there */
static void the_node_stops_before_the_log_is_gone(void **state)
{
	struct world *w = *state;

	open_damaged(w);
	restore_begin(w);
	answer_wait(w, true);
	store_db_close(&w->engine, P);
	shell("for e in " WAL_SUFFIX " " WAL_CHECKPOINT_SUFFIX "; do mv %s$e.damaged-* %s$e; done",
	      path_of(w), path_of(w));
	assert_true(opened(w).is_damaged);
	restore_begin(w);
	assert_int_equal(restore_end(w), 0);
	assert_int_equal(opened(w).seq, 5);
}

static void the_start_saves_the_log_of_a_removed_file(void **state)
{
	struct world *w = *state;

	leave_log(w);
	assert_int_equal(unlink(path_of(w)), 0);
	assert_int_equal(store_find_persistent(&w->engine), 0);
	assert_int_equal(w->core.found, 0);
	syncs = 0;
	assert_int_equal(opened(w).seq, 0);
	assert_int_equal(syncs, 0);
	assert_int_equal(files_like(w, ".replaced-*", NULL, 0), 1);
}

static void a_file_that_appears_later_is_not_reshaped(void **state)
{
	struct world *w = *state;
	struct made m;

	assert_int_equal(store_find_persistent(&w->engine), 0);
	m = made_new(path_of(w)); /* with far too few chains */
	made_add_bytes(&m, KEY.p, KEY.len, "late", 4);
	(void)tdb_close(m.tdb);
	syncs = 0;
	assert_false(opened(w).is_damaged);
	assert_int_equal(syncs, 0);
	assert_value(w, "late");
}

/* libtdb itself ignores the last two */
static void each_failed_sync_fails_a_transaction(void **state)
{
	struct world *w = *state;
	uint8_t buf[512];
	const struct core_change change = { 9, 7, records_of(buf, sizeof(buf), 1, "new", 1), false,
					    false };

	for (failing = 1; failing <= 9; failing++) {
		struct made m = made_new(path_of(w));

		syncs = 0;
		assert_int_equal(records_commit(m.tdb, &change), failing <= 8 ? -EIO : 0);
		assert_true(rewritten_bytes >= tdb_map_size(m.tdb));
		(void)tdb_close(m.tdb);
		assert_int_equal(unlink(path_of(w)), 0);
	}
	failing = 0;
}

static void each_failed_sync_fails_a_recovery(void **state)
{
	struct world *w = *state;
	int rc = -EIO;

	leave_log(w);
	for (unsigned int n = 1; rc != 0; n++) {
		shell("cp -a %s/killed/* %s/persistent", w->dir, w->dir);
		syncs = 0;
		failing = n;
		rc = wal_recover(path_of(w));
		failing = 0;
		assert_int_equal(rc, syncs >= n ? -EIO : 0);
		assert_int_equal(opened(w).seq, 2);
		store_db_close(&w->engine, P);
	}
}

static void a_start_reports_no_version_that_it_cannot_sync(void **state)
{
	struct world *w = *state;

	(void)opened(w);
	for (failing = 1; failing <= 2; failing++) {
		syncs = 0;
		assert_int_equal(store_find_persistent(&w->engine), -EIO);
	}
	failing = 0;
}

static int tests_run(void)
{
	const struct CMUnitTest tests[] = {
		WORLD(each_failed_sync_fails_a_transaction),
		WORLD(each_failed_sync_fails_a_recovery),
		WORLD(a_start_reports_no_version_that_it_cannot_sync),
		WORLD(a_worker_restores_a_damaged_database),
		WORLD(a_worker_replaces_it_by_a_transfer),
		WORLD(the_worker_dies_before_it_has_answered),
		WORLD(the_node_stops_before_the_log_is_gone),
		WORLD(the_start_saves_the_log_of_a_removed_file),
		WORLD(a_file_that_appears_later_is_not_reshaped),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

int main(int argc, char **argv)
{
	return world_main(argc, argv, tests_run);
}
