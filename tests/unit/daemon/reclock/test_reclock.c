/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * test_reclock.c: the recovery lock, with two real helper processes as two nodes of a cluster file
 * system would be. The backends of a DLM need a kernel that has one: tests/system/vm.
 */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <syslog.h>
#include <cmocka.h>
#include "daemon/core/core.h"
#include "tests/unit/daemon/helper_process.h"
#include "lib/monotonic.h"
#include "tests/unit/not_run.h"

static const char *backend = "";
static char path[128], option[1400], text[256];
static struct helper_process a, b;

static void start(struct helper_process *h)
{
	assert_true(helper_process_start(h, "./cotdb-reclock", option));
}

static uint32_t ask_id(struct helper_process *h, enum ipc_type type, struct core_reclock_id *id)
{
	uint8_t buf[IPC_MAX];
	struct writer w = ipc_begin(buf, type);
	struct cursor c;
	uint32_t result = 99;
	uint64_t took_us = 0;
	int answer;

	assert_int_equal(ipc_send(h->fd, &w), 0);
	do
		answer = helper_process_next(h, &c, HELPER_BOUND_MS);
	while (answer == IPC_LOG);
	assert_int_equal(answer, IPC_LOCK_RESULT);
	assert_int_equal(cursor_u32(&c, &result) || cursor_u64(&c, &id->dev) ||
			     cursor_u64(&c, &id->ino) || cursor_u64(&c, &id->size) ||
			     cursor_u64(&c, &took_us) || cursor_text(&c, text, sizeof(text)) ||
			     cursor_end(&c),
			 0);
	assert_true(strlen(text) > 0);
	assert_true(took_us < HELPER_BOUND_MS * 1000U);
	return result;
}

static uint32_t ask(struct helper_process *h, enum ipc_type type)
{
	struct core_reclock_id id;

	return ask_id(h, type, &id);
}

static int set_up(void **state)
{
	static char dir[64];
	char here[1024];

	(void)state;
	strcpy(dir, "reclock-XXXXXX");
	if (mkdtemp(dir) == NULL || getcwd(here, sizeof(here)) == NULL)
		return -1;
	snprintf(path, sizeof(path), "%s/lock", dir);
	snprintf(option, sizeof(option), "--recovery_lock=%s%s/%s/lock%s", backend, here, dir,
		 backend[0] == '!' ? " one  $two" : "");
	start(&a);
	start(&b);
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	(void)helper_process_end(&a, false);
	(void)helper_process_end(&b, false);
	(void)unlink(path);
	*strrchr(path, '/') = '\0';
	return rmdir(path);
}

static void one_holds_it_and_the_other_is_refused(void **state)
{
	struct core_reclock_id id, other;
	struct stat st;

	(void)state;
	assert_int_equal(ask(&a, IPC_LOCK_CHECK), CORE_RECLOCK_REFUSED);
	assert_int_equal(ask_id(&a, IPC_LOCK_TRY, &id), CORE_RECLOCK_HELD);
	assert_int_equal(ask_id(&b, IPC_LOCK_PROBE, &other), CORE_RECLOCK_REFUSED);
	assert_memory_equal(&id, &other, sizeof(id));
	assert_int_equal(ask(&b, IPC_LOCK_TRY), CORE_RECLOCK_REFUSED);
	assert_int_equal(ask(&a, IPC_LOCK_TRY), CORE_RECLOCK_HELD);
	assert_int_equal(ask(&a, IPC_LOCK_CHECK), CORE_RECLOCK_HELD);
	assert_int_equal(ask(&b, IPC_LOCK_PROBE), CORE_RECLOCK_REFUSED);
	assert_int_equal(stat(path, &st), 0);
	assert_int_equal(st.st_size, 0);
	assert_int_equal(st.st_mode & 07777, 0600);
	assert_int_equal(id.dev, st.st_dev);
	assert_int_equal(id.ino, st.st_ino);
	assert_int_equal(id.size, 0);
}

/* Writes that table, or with NULL reads one into text */
static uint32_t witness(struct helper_process *h, uint64_t number, const char *table)
{
	uint8_t buf[IPC_MAX];
	struct writer w = ipc_begin(buf, table != NULL ? IPC_WITNESS_WRITE : IPC_WITNESS_READ);
	uint32_t result = 99;
	struct cursor c;

	if (table != NULL) {
		writer_u64(&w, number);
		writer_text(&w, table);
	} else {
		writer_u8(&w, false);
	}
	assert_int_equal(ipc_send(h->fd, &w), 0);
	assert_int_equal(helper_process_next(h, &c, HELPER_BOUND_MS), IPC_WITNESS_RESULT);
	assert_false(cursor_u32(&c, &result) || cursor_u64(&c, &number) ||
		     cursor_text(&c, text, sizeof(text)));
	return result;
}

static void a_late_table_replaces_no_newer_one(void **state)
{
	(void)state;
	assert_int_equal(ask(&a, IPC_LOCK_TRY), CORE_RECLOCK_HELD);
	if (setxattr(path, "user.other", "x", 1, 0) != 0) { /* a package may be built on tmpfs */
		assert_int_equal(witness(&a, 0, NULL), CORE_WITNESS_UNSUPPORTED);
		return;
	}
	assert_int_equal(witness(&b, 1, "one"), CORE_WITNESS_DONE);
	assert_int_equal(witness(&a, 2, "two"), CORE_WITNESS_DONE);
	for (uint64_t number = 1; number <= 2; number++)
		assert_int_equal(witness(&b, number, "late"), CORE_WITNESS_OUTDATED);
	assert_int_equal(witness(&b, 4, "of another file"), CORE_WITNESS_OUTDATED);
	assert_int_equal(witness(&b, 0, NULL), CORE_WITNESS_DONE);
	assert_string_equal(text, "two");
	assert_int_equal(getxattr(path, "user.cotdb.floors.1", NULL, 0), -1);
	assert_int_equal(ask(&b, IPC_LOCK_PROBE), CORE_RECLOCK_REFUSED);
	assert_int_equal(unlink(path), 0);
	assert_int_equal(witness(&a, 3, "unseen"), CORE_WITNESS_FAILED);
}

static void exactly_one_byte_is_locked(void **state)
{
	struct flock lock = { .l_type = F_WRLCK, .l_whence = SEEK_SET };
	int fd;

	(void)state;
	assert_int_equal(ask(&a, IPC_LOCK_TRY), CORE_RECLOCK_HELD);
	fd = open(path, O_RDWR | O_CLOEXEC);
	assert_true(fd >= 0);
	assert_int_equal(fcntl(fd, F_GETLK, &lock), 0);
	assert_int_equal(lock.l_type, F_WRLCK);
	assert_int_equal(lock.l_pid, strcmp(backend, "ofd:") == 0 ? -1 : a.pid);
	assert_int_equal(lock.l_start, 0);
	assert_int_equal(lock.l_len, 1);
	close(fd);
}

static void a_probe_lets_go_at_once(void **state)
{
	(void)state;
	assert_int_equal(ask(&a, IPC_LOCK_PROBE), CORE_RECLOCK_HELD);
	assert_int_equal(ask(&a, IPC_LOCK_CHECK), CORE_RECLOCK_REFUSED);
	assert_int_equal(ask(&b, IPC_LOCK_TRY), CORE_RECLOCK_HELD);
}

static void probes_do_not_refuse_each_other(void **state)
{
	struct flock other = { .l_type = F_RDLCK, .l_whence = SEEK_SET, .l_len = 1 };
	int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);

	(void)state;
	assert_int_equal(fcntl(fd, F_SETLK, &other), 0); /* as a joiner that probes now */
	assert_int_equal(flock(fd, LOCK_SH), 0);
	assert_int_equal(ask(&a, IPC_LOCK_PROBE), CORE_RECLOCK_HELD);
	assert_int_equal(ask(&a, IPC_LOCK_TRY), CORE_RECLOCK_REFUSED);
	close(fd);
}

static void it_is_free_when_released_or_its_holder_is_killed(void **state)
{
	(void)state;
	assert_int_equal(ask(&a, IPC_LOCK_TRY), CORE_RECLOCK_HELD);
	(void)ask(&a, IPC_LOCK_RELEASE);
	assert_int_equal(ask(&b, IPC_LOCK_TRY), CORE_RECLOCK_HELD);
	assert_int_equal(ask(&a, IPC_LOCK_TRY), CORE_RECLOCK_REFUSED);
	(void)helper_process_end(&b, true);
	assert_int_equal(ask(&a, IPC_LOCK_TRY), CORE_RECLOCK_HELD);
	start(&b);
	assert_int_equal(ask(&b, IPC_LOCK_PROBE), CORE_RECLOCK_REFUSED);
}

static void a_file_that_is_not_empty_is_refused(void **state)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	struct core_reclock_id id;

	(void)state;
	assert_int_equal(write(fd, "x", 1), 1);
	assert_int_equal(ask_id(&a, IPC_LOCK_TRY, &id), CORE_RECLOCK_NOT_EMPTY);
	assert_int_equal(id.size, 1);
	assert_int_equal(ask(&a, IPC_LOCK_PROBE), CORE_RECLOCK_NOT_EMPTY);
	assert_int_equal(ftruncate(fd, 0), 0);
	assert_int_equal(ask(&a, IPC_LOCK_TRY), CORE_RECLOCK_HELD);
	close(fd);
}

static void a_file_that_was_replaced_is_noticed(void **state)
{
	char aside[160];

	(void)state;
	assert_int_equal(ask(&a, IPC_LOCK_TRY), CORE_RECLOCK_HELD);
	snprintf(aside, sizeof(aside), "%s.aside", path);
	assert_int_equal(rename(path, aside), 0);
	assert_int_equal(ask(&a, IPC_LOCK_CHECK), CORE_RECLOCK_ERROR);
	assert_int_equal(ask(&a, IPC_LOCK_CHECK), CORE_RECLOCK_REFUSED);
	assert_int_equal(unlink(aside), 0);
	assert_int_equal(ask(&a, IPC_LOCK_TRY), CORE_RECLOCK_HELD);
	assert_int_equal(unlink(path), 0);
	assert_int_equal(ask(&b, IPC_LOCK_TRY), CORE_RECLOCK_HELD);
	assert_int_equal(ask(&a, IPC_LOCK_CHECK), CORE_RECLOCK_ERROR);
}

static void what_is_no_file_is_an_error(void **state)
{
	(void)state;
	assert_int_equal(mkdir(path, 0700), 0);
	assert_int_equal(ask(&a, IPC_LOCK_TRY), CORE_RECLOCK_ERROR);
	assert_int_equal(rmdir(path), 0);
	assert_int_equal(mkfifo(path, 0600), 0);
	assert_int_equal(ask(&a, IPC_LOCK_TRY), CORE_RECLOCK_ERROR);
	assert_int_equal(ask(&a, IPC_LOCK_PROBE), CORE_RECLOCK_ERROR);
}

static void it_ends_with_its_channel_and_on_nonsense(void **state)
{
	uint8_t buf[IPC_MAX];
	struct writer w = ipc_begin(buf, IPC_WORK_SWEEP);
	struct cursor c;
	int status;

	(void)state;
	status = helper_process_end(&a, false);
	assert_true(WIFEXITED(status) && WEXITSTATUS(status) == 0);
	start(&a);
	assert_int_equal(ipc_send(a.fd, &w), 0);
	assert_true(helper_process_logs(&a, LOG_ERR));
	assert_int_equal(helper_process_next(&a, &c, HELPER_BOUND_MS), 0);
	status = helper_process_end(&a, false);
	assert_true(WIFEXITED(status) && WEXITSTATUS(status) == 1);
	start(&a);
}

/* `cotdb reclock test` may ask a node that has just become the leader */
static void a_probe_of_the_holder_keeps_it(void **state)
{
	(void)state;
	assert_int_equal(ask(&a, IPC_LOCK_TRY), CORE_RECLOCK_HELD);
	assert_int_equal(ask(&a, IPC_LOCK_PROBE), CORE_RECLOCK_HELD);
	assert_int_equal(ask(&b, IPC_LOCK_TRY), CORE_RECLOCK_REFUSED);
}

static void flock_is_no_record_lock(void **state)
{
	int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);

	(void)state;
	assert_int_equal(ask(&a, IPC_LOCK_TRY), CORE_RECLOCK_HELD);
	assert_int_equal(flock(fd, LOCK_SH | LOCK_NB), -1);
	assert_int_equal(lockf(fd, F_TEST, 1), 0);
	close(fd);
}

/* In a plain folder every open() would succeed, and the release would delete somebody's file */
static void dlmfs_touches_no_other_filesystem(void **state)
{
	(void)state;
	assert_int_equal(mknod(path, S_IFREG | 0600, 0), 0);
	(void)helper_process_end(&a, true);
	start(&a);
	assert_int_equal(ask(&a, IPC_LOCK_TRY), CORE_RECLOCK_DOWN);
	assert_non_null(strstr(text, "no ocfs2_dlmfs is mounted"));
	assert_int_equal(access(path, F_OK), 0);
}

/* dlm_controld may be about to start; but waiting does not help a build without libdlm */
static void a_node_without_a_dlm_may_get_one(void **state)
{
	(void)state;
	if (access("/dev/misc/dlm-control", F_OK) == 0)
		not_run("it needs a machine without /dev/misc/dlm-control");
	(void)helper_process_end(&a, true);
	strcpy(option, "--recovery_lock=dlm:cotdb/lock");
	start(&a);
#ifdef WITHOUT_DLM
	assert_int_equal(ask(&a, IPC_LOCK_TRY), CORE_RECLOCK_ERROR);
	assert_non_null(strstr(text, "--without-dlm"));
#else
	assert_int_equal(ask(&a, IPC_LOCK_TRY), CORE_RECLOCK_DOWN);
	assert_non_null(strstr(text, "dlm_controld"));
#endif
}

/* ---- mutex helpers: path is a script. Those of the package ctdb are in tests/system/cluster. ---- */

static void script(const char *body)
{
	FILE *f = fopen(path, "we");

	assert_non_null(f);
	fprintf(f, "#!/bin/sh\n%s\n", body);
	assert_int_equal(fclose(f) || chmod(path, 0700), 0);
}

static void each_answer_of_a_helper_has_its_result(void **state)
{
	static const struct {
		const char *script, *text;
		enum core_reclock_result result;
	} rows[] = {
		{ "echo 0; sleep 60", "acquired", CORE_RECLOCK_HELD },
		{ "trap '' TERM; printf 0; sleep 60", "acquired", CORE_RECLOCK_HELD },
		{ "printf 1", "another process", CORE_RECLOCK_REFUSED },
		{ "printf 1; sleep 60", "another process", CORE_RECLOCK_REFUSED },
		{ "printf 2", "timed out", CORE_RECLOCK_TIMEOUT },
		{ "yes >&2", "lock_timeout", CORE_RECLOCK_TIMEOUT },
		{ "echo \"$#:$1:$2\" >&2; printf 3", "failed: 2:one:$two", CORE_RECLOCK_DOWN },
		{ "printf 'a\\33\\377' >&2", "exited: a??", CORE_RECLOCK_DOWN },
		{ "/nonexistent", "cannot be run", CORE_RECLOCK_ERROR },
		{ "yes", "something other", CORE_RECLOCK_ERROR },
	};

	(void)state;
	assert_int_equal(ask(&a, IPC_LOCK_TRY), CORE_RECLOCK_ERROR);
	assert_non_null(strstr(text, "No such file"));
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		script(rows[i].script);
		if (ask(&a, IPC_LOCK_PROBE) != rows[i].result || strstr(text, rows[i].text) == NULL)
			fail_msg("%s: %s", rows[i].script, text);
	}
}

static void wait_until(bool (*is_so)(void))
{
	uint64_t end_ms = monotonic_ms() + HELPER_BOUND_MS;

	while (!is_so()) {
		assert_true(monotonic_ms() < end_ms);
		(void)poll(NULL, 0, 5);
	}
}

static bool is_lost(void)
{
	return ask(&a, IPC_LOCK_CHECK) == CORE_RECLOCK_ERROR;
}

static void a_helper_that_ends_or_reports_a_loss_has_lost_it(void **state)
{
	static const char *const scripts[] = {
		"while [ -e \"$0\" ]; do printf 0; sleep 0.01; done",
		"while [ -e \"$0\" ]; do printf 0; sleep 0.01; done; printf 1; sleep 60",
	};

	(void)state;
	for (size_t i = 0; i < sizeof(scripts) / sizeof(scripts[0]); i++) {
		script(scripts[i]);
		assert_int_equal(ask(&a, IPC_LOCK_TRY), CORE_RECLOCK_HELD);
		assert_int_equal(ask(&a, IPC_LOCK_CHECK), CORE_RECLOCK_HELD);
		assert_int_equal(unlink(path), 0);
		wait_until(is_lost);
	}
}

static bool is_script_gone(void)
{
	return access(path, F_OK) != 0;
}

/* It renews no lease any more */
static void a_helper_that_is_stopped_has_lost_it_and_may_release(void **state)
{
	(void)state;
	script("trap 'rm \"$0\"; exit' TERM; printf 0; kill -STOP $$; sleep 60 & wait");
	assert_int_equal(ask(&a, IPC_LOCK_TRY), CORE_RECLOCK_HELD);
	wait_until(is_lost);
	assert_non_null(strstr(text, "stopped"));
	assert_true(is_script_gone());
}

static void a_helper_may_release_when_the_engines_group_is_killed(void **state)
{
	(void)state;
	script("trap 'echo bye >&2; rm \"$0\"; kill $!' TERM; sleep 60 & printf 0; wait");
	assert_int_equal(ask(&a, IPC_LOCK_TRY), CORE_RECLOCK_HELD);
	assert_int_equal(kill(-a.pid, SIGKILL), 0);
	wait_until(is_script_gone);
}

static bool is_script_unlocked(void)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	bool is_free = flock(fd, LOCK_EX | LOCK_NB) == 0;

	close(fd);
	return is_free;
}

/* The parent's death signals the script alone, and its child kept the lock */
static void nothing_of_a_helper_outlives_the_engines_group(void **state)
{
	static const char *const scripts[] = {
		"flock \"$0\" sh -c 'printf 0; sleep 60'; exit",
		"trap '' TERM; flock \"$0\" sh -c 'printf 0; sleep 60'; exit",
	};

	(void)state;
	for (size_t i = 0; i < sizeof(scripts) / sizeof(scripts[0]); i++) {
		script(scripts[i]);
		assert_int_equal(ask(&a, IPC_LOCK_TRY), CORE_RECLOCK_HELD);
		assert_false(is_script_unlocked());
		assert_int_equal(kill(-a.pid, SIGKILL), 0);
		wait_until(is_script_unlocked);
		(void)helper_process_end(&a, true);
		start(&a);
	}
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
#define RUN(prefix, tests)                                                                         \
	(backend = (prefix), cmocka_run_group_tests_name(prefix, tests, NULL, NULL))

int main(void)
{
	const struct CMUnitTest file[] = {
		TEST(one_holds_it_and_the_other_is_refused),
		TEST(a_late_table_replaces_no_newer_one),
		TEST(a_probe_lets_go_at_once),
		TEST(a_probe_of_the_holder_keeps_it),
		TEST(probes_do_not_refuse_each_other),
		TEST(it_is_free_when_released_or_its_holder_is_killed),
		TEST(a_file_that_is_not_empty_is_refused),
		TEST(a_file_that_was_replaced_is_noticed),
		TEST(what_is_no_file_is_an_error),
		TEST(it_ends_with_its_channel_and_on_nonsense),
	};
	const struct CMUnitTest byte[] = { TEST(exactly_one_byte_is_locked) };
	const struct CMUnitTest whole[] = { TEST(flock_is_no_record_lock) };
	const struct CMUnitTest dlm[] = {
		TEST(dlmfs_touches_no_other_filesystem),
		TEST(a_node_without_a_dlm_may_get_one),
	};
	const struct CMUnitTest mutex[] = {
		TEST(each_answer_of_a_helper_has_its_result),
		TEST(a_helper_that_ends_or_reports_a_loss_has_lost_it),
		TEST(a_helper_that_is_stopped_has_lost_it_and_may_release),
		TEST(a_helper_may_release_when_the_engines_group_is_killed),
		TEST(nothing_of_a_helper_outlives_the_engines_group),
	};

	return RUN("", file) || RUN("", byte) || RUN("file:", byte) || RUN("ofd:", file) ||
	       RUN("ofd:", byte) || RUN("flock:", file) || RUN("flock:", whole) ||
	       RUN("dlmfs:", dlm) || RUN("!", mutex);
}
