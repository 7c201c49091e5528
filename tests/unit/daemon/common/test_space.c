/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_space.c: how much free space is needed, and the messages when there is less */
#include <errno.h>
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>
#include <unistd.h>
#include <cmocka.h>
#include "daemon/common/space.h"
#include "tests/unit/not_run.h"

#define MIB (1ULL << 20)

static char dir[] = "/tmp/cotdb-space-XXXXXX";

static struct options options(void)
{
	struct options o;

	options_init(&o);
	o.text[OPTION_volatile_dir] = dir;
	o.text[OPTION_persistent_dir] = dir;
	o.text[OPTION_state_dir] = dir;
	return o;
}

static uint64_t free_now(void)
{
	struct statvfs v;

	assert_int_equal(statvfs(dir, &v), 0);
	return (uint64_t)v.f_bavail * v.f_frsize;
}

/* A file that would need more than there is to grow */
static void short_for_the_largest_file(void **state)
{
	const struct options o = options();
	struct space_files files = { .largest_bytes = 400 * free_now() };
	struct space s;
	char text[4400];

	(void)state;
	assert_int_equal(space_look(&o, SPACE_VOLATILE, &files, &s), 0);
	assert_int_equal(s.level, SPACE_SHORT);
	assert_true(s.need_bytes >= files.largest_bytes / 10);
	space_text(&s, text, sizeof(text));
	assert_non_null(strstr(text, dir));
	assert_non_null(strstr(text, "volatile_dir"));
	assert_non_null(strstr(text, "MiB are needed"));
	assert_int_equal(space_look(&o, SPACE_PERSISTENT, &files, &s), 0);
	assert_int_equal(s.level, SPACE_SHORT);
	assert_int_equal(space_look(&o, SPACE_STATE, &files, &s), 0);
	assert_int_not_equal(s.level, SPACE_SHORT);
}

static void low_before_short(void **state)
{
	const struct options o = options();
	struct space_files files = { .largest_bytes = 5 * free_now() };
	struct space s;

	(void)state;
	if (free_now() < 200 * MIB)
		not_run("/tmp has less than 200 MiB free");
	assert_int_equal(space_look(&o, SPACE_VOLATILE, &files, &s), 0);
	assert_int_equal(s.level, SPACE_LOW);
}

static void log_is_never_short(void **state)
{
	struct options o = options();
	struct space_files files = { 0 };
	struct space s;
	char path[64];

	(void)state;
	assert_int_equal(space_look(&o, SPACE_LOG, &files, &s), -ENOENT); /* syslog */
	snprintf(path, sizeof(path), "%s/cotdb.log", dir);
	o.text[OPTION_log_file] = path;
	assert_int_equal(space_look(&o, SPACE_LOG, &files, &s), 0);
	assert_string_equal(s.path, dir);
	assert_int_not_equal(s.level, SPACE_SHORT);
	o.text[OPTION_log_file] = "-";
	assert_int_equal(space_look(&o, SPACE_LOG, &files, &s), -ENOENT);
}

/* What the databases had must fit again, but never more than the filesystem has */
static void back_with_what_it_had(void **state)
{
	const struct options o = options();
	struct space_files had = { .largest_bytes = 400 * free_now(), .bytes = 400 * free_now() };
	char text[4400] = "";

	(void)state;
	assert_false(space_is_back(&o, &had, text, sizeof(text)));
	assert_non_null(strstr(text, "are needed"));
	if (free_now() < 200 * MIB)
		not_run("/tmp has less than 200 MiB free");
	had = (struct space_files){ 0 };
	assert_true(space_is_back(&o, &had, text, sizeof(text)));
}

static void commit_needs_space(void **state)
{
	char path[128];
	int fd;

	(void)state;
	snprintf(path, sizeof(path), "%s/x.tdb.0", dir);
	fd = open(path, O_RDWR | O_CREAT, 0600);
	assert_true(fd >= 0);
	assert_int_equal(space_for_commit(fd, free_now(), false), -ENOSPC);
	assert_int_equal(space_for_replace(fd, 2 * free_now()), -ENOSPC);
	if (free_now() > 200 * MIB) {
		assert_int_equal(space_for_commit(fd, 100, false), 0);
		assert_int_equal(space_for_replace(fd, 100), 0);
	}
	/* There is room for a transaction, but not for a copy before it */
	assert_int_equal(ftruncate(fd, (off_t)(free_now() / 2)), 0);
	assert_int_equal(space_for_commit(fd, 100, true), -ENOSPC);
	if (free_now() > 200 * MIB)
		assert_int_equal(space_for_commit(fd, 100, false), 0);
	assert_int_equal(ftruncate(fd, 32 * MIB), 0);
	assert_int_equal(space_for_undo(fd, 100, 1), 0);
	assert_int_equal(space_for_undo(fd, free_now() + 16 * MIB, 1), -ENOSPC);
	assert_int_equal(ftruncate(fd, 0), 0);
	assert_int_equal(write(fd, path, sizeof(path)), sizeof(path));
	assert_true(space_files(dir).bytes <= 1 * MIB);
	assert_true(space_files(dir).bytes > 0);
	close(fd);
	assert_int_equal(space_for_commit(fd, 100, false), -EBADF);
	unlink(path);
	/* A copy that is kept does not grow, and needs no room */
	snprintf(path, sizeof(path), "%s/x.tdb.0.replaced-20261218T174000Z", dir);
	fd = open(path, O_RDWR | O_CREAT, 0600);
	assert_int_equal(write(fd, path, sizeof(path)), sizeof(path));
	close(fd);
	assert_int_equal(space_files(dir).largest_bytes, 0);
	unlink(path);
}

/* The sentence tells what there is too little of */
static void text_names_the_shortage(void **state)
{
	struct space s = {
		.name = "volatile_dir", .path = "/x", .need_bytes = 16 * MIB, .need_inodes = 32
	};
	char text[4400];

	(void)state;
	s.free_inodes = 100;
	space_text(&s, text, sizeof(text));
	assert_string_equal(text, "0.0 MiB are free in /x (volatile_dir), 16.0 MiB are needed");
	s.free_bytes = 100 * MIB;
	space_text(&s, text, sizeof(text));
	assert_string_equal(text, "100 inodes are free in /x (volatile_dir), 32 are needed");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(short_for_the_largest_file),
		cmocka_unit_test(low_before_short),
		cmocka_unit_test(log_is_never_short),
		cmocka_unit_test(back_with_what_it_had),
		cmocka_unit_test(commit_needs_space),
		cmocka_unit_test(text_names_the_shortage),
	};
	int rc;

	if (mkdtemp(dir) == NULL)
		return 99;
	rc = cmocka_run_group_tests(tests, NULL, NULL);
	rmdir(dir);
	return rc;
}
