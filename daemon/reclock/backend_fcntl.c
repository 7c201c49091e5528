/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * backend_fcntl.c: /path, file:/path and ofd:/path: a record lock on the file's first byte. It belongs to the process,
 * or with ofd: to the open file description. The two kinds exclude each other (fcntl(2)).
 */
#include <errno.h>
#include <fcntl.h>
#include "lock_file.h"

static int byte_lock(const struct reclock *r, bool is_shared)
{
	struct flock byte = { .l_type = is_shared ? F_RDLCK : F_WRLCK,
			      .l_whence = SEEK_SET,
			      .l_len = 1 };

	return fcntl(lock_file_fd(), r->spec.kind == RECLOCK_OFD ? F_OFD_SETLK : F_SETLK, &byte);
}

static enum core_reclock_result fcntl_take(struct reclock *r, bool is_probe)
{
	return lock_file_take(r, is_probe, byte_lock);
}

/* Taking the lock again changes nothing for its holder, and takes it back where the filesystem has dropped it. F_GETLK
 * would report the same for a lock that is held here and for one that nobody holds. */
static enum core_reclock_result fcntl_check(struct reclock *r)
{
	if (byte_lock(r, false) != 0)
		return backend_fail(r, errno, "this node no longer holds the lock on the file");
	return lock_file_check(r);
}

const struct backend backend_fcntl = {
	.take = fcntl_take,
	.check = fcntl_check,
	.release = lock_file_close,
};
