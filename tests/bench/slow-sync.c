/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * A slow disk, as a library for `sandbox up --preload`: while a node has the file /run/slow-sync, each fsync() and
 * fdatasync() of its programs does its work, and returns no sooner than 5 ms after it was called.
 *
 * Nothing else is delayed, and syncs of several processes wait side by side. libtdb calls msync() behind each
 * fdatasync() (transaction_sync()); that finds nothing left to write, so it keeps the real disk's time. A program that
 * waits for the disk by msync() alone, or by O_DSYNC, would not be slowed down, and must not be measured with this.
 */
#include <errno.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#define SWITCH	  "/run/slow-sync"
#define SYNC_NS	  5000000L
#define SECOND_NS 1000000000L

static int sync_slowly(long call, int fd)
{
	struct timespec end;
	int rc, error;

	clock_gettime(CLOCK_MONOTONIC, &end);
	end.tv_sec += (end.tv_nsec + SYNC_NS) / SECOND_NS;
	end.tv_nsec = (end.tv_nsec + SYNC_NS) % SECOND_NS;
	rc = (int)syscall(call, fd);
	error = errno;
	if (access(SWITCH, F_OK) == 0) {
		while (clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &end, NULL) == EINTR)
			continue;
	}
	errno = error;
	return rc;
}

int fsync(int fd)
{
	return sync_slowly(SYS_fsync, fd);
}

int fdatasync(int fildes)
{
	return sync_slowly(SYS_fdatasync, fildes);
}
