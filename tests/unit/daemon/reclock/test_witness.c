/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * test_witness.c: a table is on disk when its write is reported. The file is real, and the NFS server is a model of
 * Linux's: it syncs a file's extended attributes only when it is asked to set another attribute.
 */
#include "config.h"

#include <errno.h>
#include <linux/magic.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <sys/xattr.h>
#include <cmocka.h>
#include "daemon/reclock/lock_file.h"
#include "daemon/reclock/witness.h"
#include "tests/unit/not_run.h"

static FILE *file;
static bool is_nfs, is_synced;
static int server_error;

int fstatfs(int fd, struct statfs *st)
{
	(void)fd;
	*st = (struct statfs){ .f_type = is_nfs ? NFS_SUPER_MAGIC : EXT4_SUPER_MAGIC };
	return 0;
}

int fchmod(int fd, mode_t mode)
{
	assert_true(is_nfs);
	assert_int_equal(mode, 0600);
	is_synced = server_error == 0 && fgetxattr(fd, "user.cotdb.floors.1", nullptr, 0) > 0;
	errno = server_error;
	return server_error == 0 ? 0 : -1;
}

int lock_file_fd(void)
{
	return fileno(file);
}

enum core_reclock_result lock_file_open(struct reclock *r)
{
	(void)r;
	return CORE_RECLOCK_HELD;
}

enum core_reclock_result lock_file_check(struct reclock *r)
{
	return lock_file_open(r);
}

void lock_file_close(struct reclock *r)
{
	(void)r;
}

enum core_reclock_result backend_fail(struct reclock *r, int error, const char *format, ...)
{
	(void)r, (void)error, (void)format;
	return CORE_RECLOCK_ERROR;
}

static enum core_witness_result first_write(void)
{
	struct reclock r = {};
	enum core_witness_result result;

	file = tmpfile();
	assert_non_null(file);
	is_synced = false;
	result = witness_write(&r, 1, slice_of("table", 5)).result;
	(void)fclose(file);
	return result;
}

static void the_nfs_server_syncs_a_table(void **state)
{
	(void)state;
	if (first_write() == CORE_WITNESS_UNSUPPORTED)
		not_run("/tmp has no extended attributes");
	is_nfs = true;
	assert_int_equal(first_write(), CORE_WITNESS_DONE);
	assert_true(is_synced);
	server_error = EIO;
	assert_int_equal(first_write(), CORE_WITNESS_FAILED);
	server_error = EPERM;
	assert_int_equal(first_write(), CORE_WITNESS_DONE);
}

int main(void)
{
	const struct CMUnitTest tests[] = { cmocka_unit_test(the_nfs_server_syncs_a_table) };

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
