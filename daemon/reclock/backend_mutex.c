/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * backend_mutex.c: !/path/helper arguments: one of CTDB's cluster mutex helpers (cluster_mutex_helper.txt in the
 * documentation of the package ctdb). It is started for each try, and answers with one character on standard output:
 * 0 held, 1 busy, 2 timed out, 3 failed. It holds the lock until SIGTERM. Its standard error goes to the log.
 *
 * It has a process group of its own, and gets SIGTERM when this process ends. If it were killed with the engine's
 * group, its lease in RADOS or etcd would have to run out first. That signal does not reach the children of a script,
 * and this process ends by SIGKILL at every stop. So a guard waits in the helper's group, and kills what is left of it.
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>
#include "backend.h"
#include "daemon/common/child.h"
#include "daemon/common/ipc.h"
#include "daemon/common/log.h"
#include "lib/compat.h"
#include "lib/fd.h"
#include "lib/monotonic.h"

enum {
	PIPE_BYTES = 65536, /* what a pipe holds (pipe(7)) */
	LOG_LINES = 20,	    /* of the helper's, for each request */
	EAGER_TRIES = 3,
	EAGER_AGAIN_MS = 60000,
	TURN_S = 12,
	TURN_OPEN_S = 2,
	EXIT_NOT_EXECUTABLE = 126, /* both as with a shell */
	EXIT_NOT_FOUND = 127,
};

static struct {
	pid_t pid, guard; /* 0: none runs */
	int pidfd, out, err;
	unsigned int lines; /* logged during this request */
	char last_line[160];
} helper;

static unsigned int refusals; /* in a row */
static uint64_t refused_us;

/* ctdb_etcd_lock leaves each refused try in the lock's queue for 9 s, where it refuses the next one. So after a few
 * refusals all nodes keep the same 10 s of the wall clock free of tries. */
static bool is_time_to_try(void)
{
	if ((monotonic_us() - refused_us) / 1000 > EAGER_AGAIN_MS)
		refusals = 0;
	return refusals < EAGER_TRIES || time(NULL) % TURN_S < TURN_OPEN_S;
}

/* In the child. Arguments are separated by spaces, without quotes or a shell, as with ctdbd. */
static _Noreturn void helper_exec(const struct reclock *r, int out, int err)
{
	char line[PATH_MAX], *argv[PATH_MAX / 2 + 1], *rest;
	size_t n = 0;

	snprintf(line, sizeof(line), "%s", r->spec.target);
	for (char *at = line; (argv[n] = strtok_r(at, " ", &rest)) != NULL; at = NULL)
		n++;
	/* The helper keeps the reading ends, too: otherwise a write after this process has ended would raise SIGPIPE */
	(void)fcntl(helper.out, F_SETFD, 0);
	(void)fcntl(helper.err, F_SETFD, 0);
	/* ctdb_etcd_lock runs `ctdb pnn` */
	if (setpgid(0, 0) == 0 && prctl(PR_SET_PDEATHSIG, SIGTERM) == 0 &&
	    dup2(out, STDOUT_FILENO) >= 0 && dup2(err, STDERR_FILENO) >= 0 && close(IPC_FD) == 0 &&
	    setenv("CTDB_SOCKET", r->options->text[OPTION_socket], 1) == 0)
		execv(line, argv);
	fprintf(stderr, "%s: %s\n", line, strerror(errno));
	_exit(EXIT_NOT_FOUND);
}

/* Waits for the helper to exit after SIGTERM; returns whether it did in time */
static bool helper_ends(const struct reclock *r)
{
	(void)kill(-helper.pid, SIGCONT);
	return fd_wait(helper.pidfd, POLLIN,
		       monotonic_ms() + r->options->number[OPTION_lock_timeout] / 2) == 0;
}

/* In the child. As a member of the group it keeps the group's number from being used again. */
static _Noreturn void guard_run(const struct reclock *r, int parent_pidfd)
{
	struct pollfd parent = { .fd = parent_pidfd, .events = POLLIN };
	sigset_t all;

	sigfillset(&all);
	sigprocmask(SIG_SETMASK, &all, NULL); /* a script may signal its whole group */
	close(IPC_FD);
	(void)prctl(PR_SET_NAME, "cotdb-guard");
	if (setpgid(0, helper.pid) == 0 && poll(&parent, 1, -1) == 1) {
		(void)helper_ends(r);
		(void)kill(-helper.pid, SIGKILL);
	}
	_exit(0);
}

static int guard_start(const struct reclock *r)
{
	int self = pidfd_open(getpid(), 0);
	pid_t pid = self >= 0 ? fork() : -1;
	int rc = pid < 0 ? -errno : 0;

	if (pid == 0)
		guard_run(r, self);
	close(self);
	if (pid > 0) {
		(void)setpgid(pid, helper.pid);
		helper.guard = pid;
	}
	return rc;
}

static int helper_start(const struct reclock *r)
{
	int out[2] = { -1, -1 }, err[2] = { -1, -1 };
	pid_t pid =
	    pipe2(out, O_CLOEXEC) == 0 && pipe2(err, O_CLOEXEC) == 0 ? child_fork() : -errno;

	helper.out = out[0];
	helper.err = err[0];
	if (pid == 0)
		helper_exec(r, out[1], err[1]);
	close(out[1]);
	close(err[1]);
	helper.last_line[0] = '\0';
	if (pid < 0)
		return pid;
	(void)setpgid(pid, pid); /* both sides do it: whoever comes first */
	helper.pid = pid;
	helper.pidfd = pidfd_open(pid, 0);
	return helper.pidfd >= 0 ? guard_start(r) : -errno;
}

/* Reads a ready pipe as printable text, and closes it at end of file */
static char *pipe_read(int *fd, char text[PIPE_BYTES + 1])
{
	ssize_t len = read(*fd, text, PIPE_BYTES);

	if (len <= 0) {
		close(*fd);
		*fd = -1;
		len = 0;
	}
	for (ssize_t i = 0; i < len; i++)
		if (text[i] != '\n' && (text[i] < ' ' || text[i] > '~'))
			text[i] = '?';
	text[len] = '\0';
	return text;
}

static void helper_log(char *text)
{
	char *rest;

	for (const char *line; (line = strtok_r(text, "\n", &rest)) != NULL; text = NULL) {
		snprintf(helper.last_line, sizeof(helper.last_line), "%s", line);
		if (helper.lines++ < LOG_LINES)
			log_warning("output of the recovery lock's mutex helper | text=%.500s",
				    line);
	}
}

enum { SILENT = 0, ENDED = -1 };

/* Waits for the helper, and returns its status character, SILENT or ENDED. ctdb_etcd_lock repeats the 0 whenever it
 * renews its lease. */
static int helper_poll(int timeout_ms)
{
	struct pollfd p[] = { { .fd = helper.err, .events = POLLIN },
			      { .fd = helper.out, .events = POLLIN },
			      { .fd = helper.pidfd, .events = POLLIN } };
	char text[PIPE_BYTES + 1];
	const char *out = "", *other;

	if (poll(p, 3, timeout_ms) <= 0)
		return SILENT;
	if (p[2].revents != 0)
		(void)poll(p, 2, 0); /* what it wrote just before its end */
	if (p[0].revents != 0)
		helper_log(pipe_read(&helper.err, text));
	if (p[1].revents != 0)
		out = pipe_read(&helper.out, text);
	other = out + strspn(out, "0\n");
	if (*other != '\0')
		return *other;
	if (p[2].revents != 0)
		return ENDED;
	return strchr(out, '0') != NULL ? '0' : SILENT;
}

static enum core_reclock_result helper_failed(struct reclock *r, enum core_reclock_result result,
					      const char *what)
{
	(void)backend_fail(r, 0, "the helper %s%s%s", what, helper.last_line[0] ? ": " : "",
			   helper.last_line);
	return result;
}

/* Whether the helper has exited because its program, a library, or a command of its script cannot be run */
static bool helper_is_missing(void)
{
	siginfo_t end = { 0 };

	(void)waitid(P_PID, (id_t)helper.pid, &end, WEXITED | WNOHANG | WNOWAIT);
	return end.si_code == CLD_EXITED &&
	       (end.si_status == EXIT_NOT_EXECUTABLE || end.si_status == EXIT_NOT_FOUND);
}

static enum core_reclock_result helper_answer(struct reclock *r)
{
	uint64_t end_ms = monotonic_ms() + r->options->number[OPTION_lock_timeout];
	int status = SILENT;

	for (uint64_t now; status == SILENT && (now = monotonic_ms()) < end_ms;)
		status = helper_poll(monotonic_wait_ms((int)(end_ms - now)));
	switch (status) {
	case '0':
		return CORE_RECLOCK_HELD;
	case '1':
		return CORE_RECLOCK_REFUSED;
	case '2':
		return helper_failed(r, CORE_RECLOCK_TIMEOUT, "timed out");
	case SILENT:
		return helper_failed(r, CORE_RECLOCK_TIMEOUT, "did not answer within lock_timeout");
	case '3': /* it has no other way to report that its server is down */
		return helper_failed(r, CORE_RECLOCK_DOWN, "failed");
	case ENDED:
		if (helper_is_missing())
			return helper_failed(r, CORE_RECLOCK_ERROR, "cannot be run");
		return helper_failed(r, CORE_RECLOCK_DOWN, "exited");
	default:
		return helper_failed(r, CORE_RECLOCK_ERROR,
				     "wrote something other than a status from 0 to 3");
	}
}

static enum core_reclock_result mutex_take(struct reclock *r, bool is_probe)
{
	enum core_reclock_result result;
	int rc;

	helper.pidfd = helper.out = helper.err = -1;
	helper.lines = 0;
	if (!is_probe && !is_time_to_try())
		return CORE_RECLOCK_REFUSED;
	rc = helper_start(r);
	if (rc != 0)
		return backend_down(r, -rc, "cannot start the helper");
	result = helper_answer(r);
	if (!is_probe) {
		refusals = result == CORE_RECLOCK_REFUSED ? refusals + 1 : 0;
		refused_us = monotonic_us();
	}
	return result;
}

/* The contract has no heartbeat, so this is the only hang that can be seen */
static bool helper_is_stopped(void)
{
	siginfo_t stop = { 0 };

	(void)waitid(P_PID, (id_t)helper.pid, &stop, WSTOPPED | WNOHANG | WNOWAIT);
	return stop.si_pid != 0;
}

static enum core_reclock_result mutex_check(struct reclock *r)
{
	int status;

	helper.lines = 0;
	status = helper_poll(0);
	if (helper_is_stopped())
		return helper_failed(r, CORE_RECLOCK_ERROR, "was stopped by a signal");
	if (status == SILENT || status == '0')
		return CORE_RECLOCK_HELD;
	return helper_failed(r, CORE_RECLOCK_ERROR, status == ENDED ? "exited" : "lost the lock");
}

/* A helper that hangs in the kernel is waited for, like a filesystem: no second one is started beside it */
static void mutex_release(struct reclock *r)
{
	if (helper.pid != 0) {
		(void)kill(helper.pid, SIGTERM);
		if (!helper_ends(r))
			log_warning(
			    "killing the recovery lock's mutex helper: it does not exit | pid=%d",
			    (int)helper.pid);
		(void)kill(-helper.pid, SIGKILL); /* with the guard, and a script's children */
		(void)helper_poll(0);
		(void)waitpid(helper.pid, NULL, 0);
		if (helper.guard != 0)
			(void)waitpid(helper.guard, NULL, 0);
		helper.pid = helper.guard = 0;
	}
	close(helper.pidfd);
	close(helper.out);
	close(helper.err);
}

const struct backend backend_mutex = {
	.take = mutex_take,
	.check = mutex_check,
	.release = mutex_release,
};
