/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * backend_flock.c: flock:/path: a lock on the whole file. GFS2 and OCFS2, with either cluster stack, keep it in their
 * DLM, which gives it to another node only when it has recovered from the loss of the holder (tests/system/vm).
 */
#include <sys/file.h>
#include "lock_file.h"

static int file_lock(const struct reclock *r, bool is_shared)
{
	(void)r;
	return flock(lock_file_fd(), (is_shared ? LOCK_SH : LOCK_EX) | LOCK_NB);
}

static enum core_reclock_result flock_take(struct reclock *r, bool is_probe)
{
	return lock_file_take(r, is_probe, file_lock);
}

/* Only the file is checked: such a lock cannot be queried, and locking again may release it first (flock(2)) */
const struct backend backend_flock = {
	.take = flock_take,
	.check = lock_file_check,
	.release = lock_file_close,
};
