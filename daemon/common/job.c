/* SPDX-License-Identifier: GPL-3.0-or-later */
/* job.c: see job.h */
#include "config.h"
#include "job.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>
#include "child.h"
#include "lib/compat.h"
#include "lib/fd.h"
#include "lib/monotonic.h"

#define KILL_PIPE_FD_MIN 10  /* the lower ones are left to the work, and to shell scripts */
#define POLL_MS		 10U /* without a pidfd */
#define STRAYS_MAX	 256U

static LIST_HEAD(, job) running;
/* Jobs that are running when STRAYS_MAX is reached may become strays too. One that does not fit stays a zombie. */
static pid_t strays[4 * STRAYS_MAX];
static size_t n_strays;

/* Linux shares the processors among sessions first (autogroup, sched(7)), so the nice value alone is not enough */
static bool group_begin(enum job_kind kind)
{
	if (kind != JOB_ORDINARY)
		return setpgid(0, 0) == 0;
	(void)setpriority(PRIO_PROCESS, 0, 0);
	return setsid() > 0;
}

/* Has SIGKILL sent when the pipe is closed, which counts as input (fcntl(2)). Unlike PR_SET_PDEATHSIG, this reaches the
 * job's children. */
static bool kill_pipe_arm(int fd)
{
	return fcntl(fd, F_SETOWN, -getpid()) == 0 && fcntl(fd, F_SETSIG, SIGKILL) == 0 &&
	       fcntl(fd, F_SETFL, O_ASYNC) == 0;
}

/* The child forgets its parent's other jobs, so that it holds none of their kill pipes and can have jobs of its own */
static bool child_prepare(enum job_kind kind, int out, int err, const int kill_pipe[2])
{
	int fd = fcntl(kill_pipe[0], F_DUPFD, KILL_PIPE_FD_MIN);

	if (fd < 0 || !group_begin(kind) || !kill_pipe_arm(fd))
		return false;
	(void)close(kill_pipe[0]);
	(void)close(kill_pipe[1]);
	LIST_EACH (j, &running, link)
		(void)close(j->kill_pipe);
	LIST_INIT(&running);
	n_strays = 0;
	if (fd_detach(err) != 0 || dup2(out, STDOUT_FILENO) < 0)
		return false;
	return kind == JOB_COMMAND ||
	       (close_range(STDERR_FILENO + 1, (unsigned int)fd - 1, 0) == 0 &&
		close_range((unsigned int)fd + 1, ~0U, 0) == 0);
}

int job_spawn(struct job *j, enum job_kind kind, int (*work)(void *arg), void *arg, uint64_t now_ms)
{
	int out = fd_memory(), err = fd_memory(), kill_pipe[2] = { -1, -1 };
	pid_t pid;

	if (kind == JOB_COMMAND) {
		(void)signal(SIGCHLD,
			     SIG_DFL); /* inherited as ignored, it would discard the exit code */
		(void)fflush(stdout);
	}
	pid = out < 0 || err < 0 || pipe2(kill_pipe, O_CLOEXEC) != 0 ? -errno
	      : n_strays >= STRAYS_MAX				     ? -EAGAIN
								     : child_fork();
	if (pid == 0) {
		int code =
		    child_prepare(kind, out, err, kill_pipe) ? work(arg) : JOB_EXIT_ERRNO + errno;

		_exit(fflush(stdout) == 0 ? code : EXIT_FAILURE);
	}
	(void)close(kill_pipe[0]);
	if (pid < 0) {
		(void)close(out);
		(void)close(err);
		(void)close(kill_pipe[1]);
		return pid;
	}
	*j = (struct job){
		.pid = pid, .out = out, .err = err, .kill_pipe = kill_pipe[1], .started_ms = now_ms
	};
	LIST_INSERT_HEAD(&running, j, link);
	return 0;
}

static uint64_t ms_of(struct timeval t)
{
	return (uint64_t)t.tv_sec * 1000 + (uint64_t)t.tv_usec / 1000;
}

void job_kill(const struct job *j)
{
	if (j->pid == 0 || j->has_ended)
		return;
	(void)kill(j->pid, SIGKILL); /* it may not have its group yet */
	(void)kill(-j->pid, SIGKILL);
}

/* A program may have closed the kill pipe, so its group is killed here, while the zombie still reserves the number */
static void job_reap(struct job *j)
{
	siginfo_t ended = { .si_pid = 0 };
	struct rusage usage = { 0 };

	if (waitid(P_PID, (id_t)j->pid, &ended, WEXITED | WNOHANG | WNOWAIT) == 0) {
		if (ended.si_pid == 0)
			return;
		job_kill(j);
	}
	if (wait4(j->pid, &j->status, WNOHANG, &usage) != j->pid)
		j->status = W_EXITCODE(JOB_EXIT_ERRNO + ECHILD, 0);
	LIST_REMOVE(j, link);
	j->has_ended = true;
	j->cpu_ms = ms_of(usage.ru_utime) + ms_of(usage.ru_stime);
}

void jobs_reap(void)
{
	LIST_EACH (j, &running, link)
		job_reap(j);
	for (size_t i = n_strays; i-- > 0;)
		if (waitpid(strays[i], NULL, WNOHANG) != 0)
			strays[i] = strays[--n_strays];
}

bool job_wait(struct job *j, uint64_t deadline_ms)
{
	int fd = pidfd_open(j->pid, 0);

	for (jobs_reap(); !j->has_ended && monotonic_ms() < deadline_ms; jobs_reap())
		(void)fd_wait(fd, POLLIN, fd >= 0 ? deadline_ms : monotonic_ms() + POLL_MS);
	(void)close(fd);
	return j->has_ended;
}

void job_drop(struct job *j)
{
	if (j->pid == 0)
		return;
	if (!j->has_ended) {
		job_kill(j);
		LIST_REMOVE(j, link);
		if (n_strays < sizeof(strays) / sizeof(strays[0]))
			strays[n_strays++] = j->pid;
	}
	(void)close(j->out);
	(void)close(j->err);
	(void)close(j->kill_pipe);
	*j = (struct job){ .pid = 0 };
}

size_t jobs_strays(void)
{
	return n_strays;
}

bool job_is_stray(pid_t pid)
{
	for (size_t i = 0; i < n_strays; i++)
		if (strays[i] == pid)
			return true;
	return false;
}

char *job_text(int fd, size_t *len)
{
	char *text = fd_text(fd, len);

	if (text == NULL && (text = strdup("")) == NULL)
		abort();
	return text;
}
