/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_store_saved.c: the saved file of a persistent database that is replaced, and full disks */
#include "persistent_world.h"
#include "tests/unit/qemu.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/syscall.h>
#include <unistd.h>
#include "daemon/common/journal.h"
#include "daemon/files/save.h"
#include "tests/unit/not_run.h"

static void test_saved(void **state)
{
	struct world *w = *state;
	struct core_history past = past_make(1, 1);
	struct core_content content;
	char saved[320];
	TDB_DATA value;
	struct tdb_context *tdb;
	struct slice records;
	uint64_t events = journal_count(EVENT_DATABASE_REPLACED);

	assert_int_equal(opened(w).tag, 0);
	assert_int_equal(apply(w, 1, 9, 7), 0);
	store_transfer_send(&w->engine, P, 1, 77);
	assert_true(run_for(w, is_dumped, WAIT_MS));
	records = slice_of(w->core.part, w->core.part_len);
	/* of the same records no copy is needed, whatever their name */
	assert_int_equal(apply(w, 1, 10, 8), 0);
	store_transfer_keeps(&w->engine, P);
	assert_int_equal(replace(w, records), 0);
	assert_int_equal(content_of(w).generation, 9);
	assert_int_equal(files_like(w, ".replaced-*", NULL, 0), 0);
	/* nor when it was not asked for */
	assert_int_equal(apply(w, 2, 10, 8), 0);
	assert_int_equal(replace(w, records), 0);
	assert_int_equal(files_like(w, ".replaced-*", NULL, 0), 0);
	/* no room for it: nothing is replaced */
	assert_int_equal(apply(w, 3, 10, 8), 0);
	shell("mkdir %s.tmp", path_of(w));
	store_transfer_keeps(&w->engine, P);
	assert_int_equal(replace(w, records), -EISDIR);
	assert_value(w, "value 3");
	shell("rmdir %s.tmp", path_of(w));
	store_transfer_keeps(&w->engine, P);
	store_history_note(&w->engine, P, 9, 7, &past);
	assert_int_equal(replace(w, records), 0);
	assert_value(w, "value 1");
	assert_past(past_of(w), past);
	assert_int_equal(files_like(w, ".replaced-????????T??????Z", saved, sizeof(saved)), 1);
	assert_int_equal(journal_count(EVENT_DATABASE_REPLACED), events + 1);
	tdb = tdb_open(saved, 0, 0, O_RDONLY, 0);
	assert_non_null(tdb);
	value = tdb_fetch(tdb, records_data(KEY));
	assert_int_equal(value.dsize, RECORD_HEADER_SIZE + 7);
	assert_memory_equal(value.dptr + RECORD_HEADER_SIZE, "value 3", 7);
	free(value.dptr);
	tdb_close(tdb);
	/* What cotdb has not committed to does not get a name on its way */
	store_history_note(&w->engine, P, 0, 5, &(struct core_history){ 0 });
	assert_int_equal(replace(w, records), 0);
	content = opened(w);
	assert_int_equal(content.generation, 0);
	assert_int_equal(content.seq, 1);
	assert_int_not_equal(content.tag, 0);
}

/* Several of one second */
static void test_saved_names(void **state)
{
	struct world *w = *state;

	assert_int_equal(opened(w).tag, 0);
	assert_int_equal(apply(w, 1, 9, 7), 0);
	store_transfer_send(&w->engine, P, 1, 77);
	assert_true(run_for(w, is_dumped, WAIT_MS));
	for (uint64_t i = 2; i < 10; i++) {
		assert_int_equal(apply(w, i, 9, 7), 0);
		store_transfer_keeps(&w->engine, P);
		assert_int_equal(replace(w, slice_of(w->core.part, w->core.part_len)), 0);
		assert_int_equal(files_like(w, ".replaced-*", NULL, 0), i - 1);
	}
}

static bool is_saved(struct world *w)
{
	return files_like(w, ".replaced-*", NULL, 0) > 0;
}

static bool is_committer_blocked(struct world *w)
{
	struct store_worker *busy = committer_busy(w);
	struct store_blocked b;

	return is_saved(w) && busy != NULL && store_is_blocked(&w->engine, busy->channel.pid, &b);
}

/* The worker dies between the copy and the transaction: the next one makes no other copy */
static void test_saved_once(void **state)
{
	struct world *w = *state;
	struct tdb_context *tdb;

	not_with_qemu("/proc/PID/syscall has the host's numbers");
	assert_int_equal(opened(w).tag, 0);
	assert_int_equal(apply(w, 1, 9, 7), 0);
	store_transfer_send(&w->engine, P, 1, 77);
	assert_true(run_for(w, is_dumped, WAIT_MS));
	assert_int_equal(apply(w, 2, 9, 7), 0);
	store_db_attached(&w->engine, P);
	tdb = store_db_by_id(w->engine.store, P)->tdb;
	assert_int_equal(tdb_transaction_start(tdb), 0); /* others' have to wait */
	w->core.written = 0;
	store_transfer_keeps(&w->engine, P);
	store_transfer_receive(&w->engine, P, 5, slice_of(w->core.part, w->core.part_len), true);
	assert_true(run_for(w, is_committer_blocked, WAIT_MS));
	assert_int_equal(kill(committer_busy(w)->channel.pid, SIGKILL), 0);
	assert_int_equal(tdb_transaction_cancel(tdb), 0);
	assert_true(run_for(w, is_written, WAIT_MS));
	assert_int_equal(w->core.rc, 0);
	assert_value(w, "value 1");
	assert_int_equal(files_like(w, ".replaced-*", NULL, 0), 1);
}

/* No node has a good file: the whole content that a client brings takes its place */
static void test_restored(void **state)
{
	struct core_content becomes = { .generation = 10, .tag = 7 };
	struct world *w = *state;
	uint8_t buf[512];

	assert_int_equal(opened(w).tag, 0);
	assert_int_equal(apply(w, 1, 9, 7), 0);
	store_db_close(&w->engine, P);
	shell("printf garbage | dd of=%s conv=notrunc status=none", path_of(w));
	assert_true(opened(w).is_damaged);
	w->core.applied = 0;
	store_commit_apply(&w->engine, P, 6,
			   &(struct core_change){ becomes.generation, becomes.tag,
						  records_of(buf, sizeof(buf), 5, "restored", 5),
						  true, false });
	assert_true(run_for(w, is_applied, WAIT_MS));
	assert_int_equal(w->core.rc, 0);
	assert_null(store_db_damage(&w->engine, P));
	assert_value(w, "restored");
	assert_int_equal(opened(w).generation, 10);
	assert_int_equal(files_like(w, ".damaged-*", NULL, 0), 1);
}

static bool has_own_mounts(void)
{
	return unshare(CLONE_NEWNS) == 0 && mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) == 0;
}

static int check_lost(struct world *w, struct slice records)
{
	w->core.checked = 0;
	store_commit_check(&w->engine, P, 5, records, true);
	assert_true(run_for(w, is_checked, WAIT_MS));
	return w->core.rc;
}

/* A damaged file stays what the node has until all of another one is on the disk, where there may be
 * little room, or none */
static void test_restored_in_little_space(void **state)
{
	struct core_content becomes = { .generation = 10, .tag = 7 };
	struct world *w = *state;
	uint8_t buf[512];
	struct slice records = records_of(buf, sizeof(buf), 5, "restored", 5);

	if (!has_own_mounts())
		not_run("it needs root, to mount a tmpfs");
	shell("mount -t tmpfs -o size=20m none %s/persistent", w->dir);
	assert_int_equal(opened(w).tag, 0);
	store_db_close(&w->engine, P);
	shell("printf garbage | dd of=%s conv=notrunc status=none", path_of(w));
	assert_true(opened(w).is_damaged);
	shell("cat /dev/zero >%s/persistent/x 2>/dev/null; :", w->dir);
	assert_int_equal(check_lost(w, records), -ENOSPC);
	w->core.applied = 0; /* there was room when that was asked */
	store_commit_apply(
	    &w->engine, P, 6,
	    &(struct core_change){ becomes.generation, becomes.tag, records, true, false });
	assert_true(run_for(w, is_applied, WAIT_MS));
	assert_int_equal(w->core.rc, -ENOSPC);
	assert_true(opened(w).is_damaged);
	assert_int_equal(files_like(w, "*", NULL, 0), 1);
	shell("truncate -s -12M %s/persistent/x", w->dir);
	assert_int_equal(check_lost(w, records), 0);
	assert_int_equal(files_like(w, "*", NULL, 0), 1);
	w->core.applied = 0;
	store_commit_apply(
	    &w->engine, P, 6,
	    &(struct core_change){ becomes.generation, becomes.tag, records, true, false });
	assert_true(run_for(w, is_applied, WAIT_MS));
	assert_int_equal(w->core.rc, 0);
	assert_value(w, "restored");
	assert_int_equal(opened(w).generation, 10);
	assert_int_equal(files_like(w, ".damaged-*", NULL, 0), 1);
	assert_int_equal(files_like(w, "*", NULL, 0), 2);
	store_db_close(&w->engine, P);
	shell("umount -l %s/persistent", w->dir);
}

/* libtdb tells it by errno only */
static void test_full(void **state)
{
	struct core_history past = past_make(1, 1);
	struct world *w = *state;
	struct record_header h = { .rsn = 1, .dmaster = { 2 } };
	static uint8_t much[1U << 20];
	char other[128];

	if (!has_own_mounts())
		not_run("it needs root, to mount a tmpfs");
	store_db_close(&w->engine, P);
	shell("mount -t tmpfs -o size=17m none %s/persistent", w->dir);
	assert_int_equal(opened(w).tag, 0);
	shell("cat /dev/zero >%s/persistent/x 2>/dev/null; :", w->dir);
	assert_int_equal(apply(w, 1, 9, 7), -ENOSPC);
	store_history_note(&w->engine, P, 9, 7, &past);
	assert_int_equal(apply(w, 1, 9, 7), -ENOSPC);
	assert_int_equal(content_of(w).generation, 0);
	shell("rm %s/persistent/x", w->dir);
	assert_int_equal(apply(w, 1, 9, 7), 0);
	assert_value(w, "value 1");
	store_db_close(&w->engine, P);
	shell("umount -l %s/persistent", w->dir);
	/* ... and of a volatile one */
	shell("mkdir %s/a/other && mount -t tmpfs -o size=17m none %s/a/other", w->dir, w->dir);
	w->options.text[OPTION_volatile_dir] = other;
	snprintf(other, sizeof(other), "%s/a/other", w->dir);
	assert_int_equal(store_db_open(&w->engine, P, "p.tdb", 0), 0);
	assert_int_equal(store_lock(&w->engine, P, KEY), 0);
	assert_int_equal(store_put(&w->engine, P, KEY, &h, slice_of("old", 3)), 0);
	shell("cat /dev/zero >%s/x 2>/dev/null; :", other);
	assert_int_equal(store_put(&w->engine, P, KEY, &h, slice_of(much, sizeof(much))), -ENOSPC);
	store_unlock(&w->engine, P, KEY);
	store_db_close(&w->engine, P);
	shell("umount -l %s", other);
}

static bool lacks_noreplace;

/* Takes the place of libc's. Some filesystems refuse RENAME_NOREPLACE. */
int renameat2(int from_dir, const char *from, int to_dir, const char *to, unsigned int flags)
{
	if (!lacks_noreplace)
		return (int)syscall(SYS_renameat2, from_dir, from, to_dir, to, flags);
	errno = EINVAL;
	return -1;
}

/* The kernel does not copy from a memfd to another filesystem, so the bytes are read and written here */
static void a_copy_is_whole_and_replaces_nothing(void **state)
{
	enum { BYTES = 300000 };
	struct world *w = *state;
	int fd = memfd_create("source", 0), directory = open(w->dir, O_RDONLY);
	char saved_path[SAVE_PATH_SIZE], missing[SAVE_PATH_SIZE];

	(void)snprintf(missing, sizeof(missing), "%s/none", w->dir); /* on the same filesystem */
	shell("mkdir -p %s/persistent", w->dir);
	for (int i = 0; i < 2; i++) {
		lacks_noreplace = i;
		shell("head -c %d /dev/urandom | tee %s/source >/dev/fd/%d", BYTES, w->dir, fd);
		assert_int_equal(file_copy_to(directory, path_of(w), NULL), -EISDIR);
		assert_int_equal(files_like(w, "*", NULL, 0), 0);
		assert_int_equal(file_copy_to(fd, path_of(w), NULL), 0);
		assert_int_equal(ftruncate(fd, 1), 0);
		assert_int_equal(file_copy_to(fd, path_of(w), NULL), -EEXIST);
		assert_int_equal(files_like(w, "*", NULL, 0), 1);
		assert_int_equal(file_take_place(missing, path_of(w), NULL, saved_path), -ENOENT);
		assert_int_equal(save_and_replace(missing, path_of(w), SAVE_REPLACED, saved_path),
				 -ENOENT);
		shell("cmp %s/source %s && rm %s*", w->dir, path_of(w), path_of(w));
	}
	lacks_noreplace = false;
	(void)close(directory);
	(void)close(fd);
}

static int tests_run(void)
{
	const struct CMUnitTest tests[] = {
		WORLD(test_saved),
		WORLD(test_saved_names),
		WORLD(test_saved_once),
		WORLD(test_restored),
		WORLD(test_restored_in_little_space),
		WORLD(test_full),
		WORLD(a_copy_is_whole_and_replaces_nothing),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

int main(int argc, char **argv)
{
	return world_main(argc, argv, tests_run);
}
