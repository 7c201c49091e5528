/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * backend_dlmfs.c: dlmfs:/dlm/DOMAIN/NAME: a lock of OCFS2's own DLM, through its filesystem (Linux's
 * fs/ocfs2/dlmfs). mkdir() joins a domain. open() locks, exclusively if it is for writing; with O_NONBLOCK a busy lock
 * is ETXTBSY.
 *
 * A lock belongs to the node. After close(), or the death of the process, the node keeps it cached, and tries of other
 * nodes are refused for ever. Only unlink() lets it go.
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>
#include "backend.h"
#include "lib/monotonic.h"

#define DLMFS_MAGIC	0x76a9f425 /* in no header for programs */
#define UNLINK_AGAIN_MS 10

static int domain = -1, lock = -1;

static const char *lock_name(const struct reclock *r)
{
	return strrchr(r->spec.target, '/') + 1;
}

/* Writes the domain's path. Returns whether it is in a dlmfs: anywhere else no file is made or removed. */
static bool domain_find(const struct reclock *r, char path[PATH_MAX])
{
	char mount[PATH_MAX];
	struct statfs fs;

	snprintf(path, PATH_MAX, "%.*s", (int)(lock_name(r) - 1 - r->spec.target), r->spec.target);
	snprintf(mount, sizeof(mount), "%.*s", (int)(strrchr(path, '/') - path), path);
	return statfs(mount, &fs) == 0 && fs.f_type == DLMFS_MAGIC;
}

static enum core_reclock_result dlmfs_take(struct reclock *r, bool is_probe)
{
	char path[PATH_MAX];

	if (!domain_find(r, path))
		return backend_down(r, 0, "no ocfs2_dlmfs is mounted above %.200s", path);
	if (mkdir(path, 0700) != 0 && errno != EEXIST)
		return backend_down(r, errno,
				    "cannot join the domain (is o2cb's heartbeat running?)");
	domain = open(path, O_PATH | O_DIRECTORY | O_CLOEXEC);
	if (domain >= 0)
		lock =
		    openat(domain, lock_name(r),
			   (is_probe ? O_RDONLY : O_RDWR) | O_CREAT | O_NONBLOCK | O_CLOEXEC, 0600);
	if (lock >= 0)
		return CORE_RECLOCK_HELD;
	if (errno == ETXTBSY)
		return CORE_RECLOCK_REFUSED;
	return backend_fail(r, errno, "cannot open the lock");
}

static enum core_reclock_result dlmfs_check(struct reclock *r)
{
	struct stat held, named;

	if (fstat(lock, &held) != 0 || stat(r->spec.target, &named) != 0 ||
	    held.st_dev != named.st_dev || held.st_ino != named.st_ino)
		return backend_fail(r, 0, "the lock's dlmfs is no longer mounted");
	return CORE_RECLOCK_HELD;
}

static void dlmfs_release(struct reclock *r)
{
	if (lock >= 0)
		close(lock);
	if (domain >= 0) {
		(void)unlinkat(domain, lock_name(r), 0);
		close(domain);
	}
	domain = lock = -1;
}

/* A domain keeps o2cb's heartbeat from stopping. It stays if somebody else has a lock in it. */
static void dlmfs_leave(struct reclock *r)
{
	uint64_t end_ms = monotonic_ms() + r->options->number[OPTION_lock_timeout];
	char path[PATH_MAX];

	if (!domain_find(r, path))
		return;
	/* A process that was just killed may still have it open, and nothing reports when that is over */
	while (unlink(r->spec.target) != 0 && errno == EBUSY && monotonic_ms() < end_ms)
		(void)poll(NULL, 0, UNLINK_AGAIN_MS);
	(void)rmdir(path);
}

const struct backend backend_dlmfs = {
	.take = dlmfs_take,
	.check = dlmfs_check,
	.release = dlmfs_release,
	.leave = dlmfs_leave,
};
