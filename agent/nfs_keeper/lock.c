/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * lock.c: the lock that one server of an address hands to the next (nfs.h).
 *
 * A client whose old lock is still in the filesystem cannot reclaim it. That lock goes when the filesystem gives up the
 * former server's node, and so does this one. The file is empty only after an orderly stop.
 */
#include "config.h"
#include "nfs.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <sys/stat.h>
#include "lib/fd.h"
#include "lib/monotonic.h"

enum {
	RETRY_MS = 200,
	HANDOVER_MS = 2000, /* for an orderly stop's unlock to arrive */
	/* A filesystem gives up each connection of a lost node by its own timer, so the server's locks may outlast ours */
	LOST_LOCKS_MS = 10000,
};

static void pause_for(unsigned int ms)
{
	(void)fd_wait(-1, POLLIN, monotonic_ms() + ms);
}

/* False: with errno */
static bool lock_take(int fd)
{
	const uint64_t late_ms = monotonic_ms() + HANDOVER_MS;
	struct flock whole = { .l_type = F_WRLCK };
	struct stat st;

	while (fcntl(fd, F_SETLK, &whole) != 0) {
		if (errno != EAGAIN && errno != EACCES)
			return false;
		if (monotonic_ms() >= late_ms)
			keeper_state_write("waiting");
		pause_for(RETRY_MS);
	}
	if (fstat(fd, &st) != 0)
		return false;
	if (st.st_size > 0) {
		keeper_state_write("waiting");
		pause_for(LOST_LOCKS_MS);
	}
	return ftruncate(fd, 1) == 0 && fsync(fd) == 0;
}

int records_lock_hold(void *records)
{
	const pid_t keeper = getppid();
	char path[PATH_MAX];
	sigset_t exited;
	int fd, caught;

	(void)snprintf(path, sizeof(path), "%s/lock", (const char *)records);
	fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	if (fd < 0 || !lock_take(fd)) {
		fprintf(stderr, "cannot lock %s: %s\n", path, strerror(errno));
		return EXIT_FAILURE;
	}
	(void)sigemptyset(&exited);
	(void)sigaddset(&exited, SIGUSR2);
	(void)sigprocmask(SIG_BLOCK, &exited, NULL);
	(void)kill(keeper, SIGUSR1);
	return sigwait(&exited, &caught) == 0 && ftruncate(fd, 0) == 0 && fsync(fd) == 0
		   ? EXIT_SUCCESS
		   : EXIT_FAILURE;
}
