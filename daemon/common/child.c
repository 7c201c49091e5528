/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * child.c: processes that end with the one that started them (child.h).
 *
 * PR_SET_PDEATHSIG is set in the child, after fork(): a parent that died in between is noticed by
 * its changed pid. Between fork and exec only calls that are safe there are made.
 */
#include "child.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>
#include "ipc.h"
#include "lib/compat.h"
#include "lib/fd.h"
#include "log_queue.h"

static void signals_reset(void)
{
	sigset_t none;

	for (int sig = 1; sig < NSIG; sig++)
		(void)signal(sig, SIG_DFL); /* fails for a few, which are right already */
	sigemptyset(&none);
	sigprocmask(SIG_SETMASK, &none, NULL);
}

pid_t child_fork(void)
{
	pid_t parent = getpid(), pid = fork();

	if (pid < 0)
		return -errno;
	if (pid > 0)
		return pid;
	if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != parent)
		_exit(127);
	signals_reset();
	return 0;
}

int oom_score_set(const char *score)
{
	int fd = open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC), rc;

	if (fd < 0)
		return -errno;
	rc = fd_write(fd, score, strlen(score));
	close(fd);
	return rc;
}

pid_t child_exec(const char *path, char *const *argv, int fd, const char *oom_score)
{
	const int *log = log_queue_descriptors();
	unsigned int next = LOG_QUEUE_FD;
	pid_t pid = child_fork();

	if (pid != 0)
		return pid;
	setpgid(0, 0);
	(void)oom_score_set(oom_score); /* not allowed here: then no protection */
	if (fd == IPC_FD ? fcntl(fd, F_SETFD, 0) < 0 : dup2(fd, IPC_FD) < 0)
		_exit(127);
	for (int i = 0; log != NULL && i < LOG_QUEUE_FDS; i++)
		if (dup2(log[i], (int)next++) < 0)
			_exit(127);
	if (close_range(next, ~0U, 0) != 0)
		_exit(127);
	execv(path, argv);
	_exit(127);
}
