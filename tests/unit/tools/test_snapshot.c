/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_snapshot.c: whatever goes wrong in the process that reads a live database, the backup fails and says why */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <errno.h>
#include <signal.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>
#include "lib/cotdb.h"
#include "lib/monotonic.h"
#include "tools/common/ask.h"
#include "tools/cotdb/db/content.h"
#include "tools/cotdb/db/snapshot.h"

static struct tool_failure failure;
static struct tool tool = { .failure = &failure };

/* ---- libcotdb, on a database of one record ---- */

enum fault { NONE, NOT_ROOT, NOT_SERVED, PARTIAL, SHRINKS, GROWS, KILLED, PIPE_FAILS };
static enum fault fault;

int ask_connect(struct tool *t, struct cotdb **h)
{
	(void)t, (void)h;
	return fault == NOT_ROOT ? -EACCES : 0;
}

int cotdb_attach(struct cotdb *h, const char *name, uint32_t flags, struct cotdb_db **db)
{
	(void)h, (void)name, (void)flags, (void)db;
	return fault == NOT_SERVED ? -EREMOTEIO : 0;
}

int cotdb_each(struct cotdb_db *db, int (*each)(void *arg, const struct cotdb_record *r), void *arg)
{
	static const uint8_t value[3U << 20]; /* more than the pipe holds */
	static int passes;
	struct cotdb_record r = { .key = { "key", 3 },
				  .data = value,
				  .len_bytes = sizeof(value) - 1 };

	(void)db;
	if (fault == PARTIAL)
		r.key = (struct cotdb_key){ CONTENT_PARTIAL, sizeof(CONTENT_PARTIAL) };
	if (++passes == 1)
		return each(arg, &r);
	if (fault == KILLED)
		(void)raise(SIGKILL);
	for (int fd = STDERR_FILENO + 1; fault == PIPE_FAILS && fd < 1024; fd++)
		(void)close(fd);
	r.len_bytes += (size_t)(fault == GROWS) - (fault == SHRINKS);
	return each(arg, &r);
}

/* The first attempt comes during a recovery */
int cotdb_transaction_begin(struct cotdb_db *db, struct cotdb_transaction **t)
{
	static int attempts;

	(void)db, (void)t;
	return ++attempts == 1 ? -ETIMEDOUT : 0;
}

void cotdb_transaction_end(struct cotdb_transaction *t)
{
	(void)t;
}

void cotdb_set_timeout(struct cotdb *h, int timeout_ms)
{
	(void)h, (void)timeout_ms;
}

void cotdb_close(struct cotdb *h)
{
	(void)h;
}

/* ---- */

static int all_read(struct snapshot *s)
{
	static uint8_t file[4U << 20];
	int code;

	failure.text[0] = '\0';
	tool.deadline_ms = monotonic_ms() + 60000;
	code = snapshot_open(s, &tool, "a.tdb", 1);
	assert_in_range(s->len_bytes, 0, sizeof(file));
	return code != 0 ? code : snapshot_read(s, file, (size_t)s->len_bytes);
}

static void test_faults(void **state)
{
	static const struct {
		int code;
		const char *why;
	} expected[] = { [NONE] = { 0, "" },
			 [NOT_ROOT] = { TOOL_EXIT_NOT_PERMITTED, "belong to root" },
			 [NOT_SERVED] = { TOOL_EXIT_FAILED, "does not serve it" },
			 [PARTIAL] = { TOOL_EXIT_FAILED, "only partly restored" },
			 [SHRINKS] = { TOOL_EXIT_FAILED, "replaced meanwhile" },
			 [GROWS] = { TOOL_EXIT_FAILED, "replaced meanwhile" },
			 [KILLED] = { TOOL_EXIT_FAILED, "Interrupted" },
			 [PIPE_FAILS] = { TOOL_EXIT_FAILED, "Bad file descriptor" } };

	(void)state;
	for (fault = NONE; fault <= PIPE_FAILS; fault++) {
		struct snapshot s;
		int code = all_read(&s);

		assert_int_equal(code != 0 ? code : snapshot_finish(&s), expected[fault].code);
		assert_non_null(strstr(failure.text, expected[fault].why));
		snapshot_close(&s);
	}
	fault = NONE;
}

/* All bytes have come, but only the exit code says that they are of one moment */
static void test_no_exit_code(void **state)
{
	struct snapshot s;

	(void)state;
	assert_int_equal(all_read(&s), 0);
	assert_int_equal(waitpid(s.source.pid, NULL, 0), s.source.pid);
	assert_int_equal(snapshot_finish(&s), TOOL_EXIT_FAILED);
	snapshot_close(&s);
}

static void test_no_descriptors(void **state)
{
	struct rlimit limit;
	struct snapshot s;
	int code;

	(void)state;
	assert_int_equal(getrlimit(RLIMIT_NOFILE, &limit), 0);
	assert_int_equal(setrlimit(RLIMIT_NOFILE, &(struct rlimit){ 0, limit.rlim_max }), 0);
	code = all_read(&s);
	assert_int_equal(setrlimit(RLIMIT_NOFILE, &limit), 0);
	assert_int_equal(code, TOOL_EXIT_FAILED);
	assert_string_equal(failure.text, "cannot save a.tdb: Too many open files");
	snapshot_close(&s);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_faults),
		cmocka_unit_test(test_no_exit_code),
		cmocka_unit_test(test_no_descriptors),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
