/* SPDX-License-Identifier: GPL-3.0-or-later */
/* run.c: see run.h */
#include "config.h"
#include "run.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>
#include "daemon/common/child.h"
#include "lib/compat.h"
#include "lib/fd.h"
#include "lib/monotonic.h"

#define OUTPUT_MOST (64U << 20)
#define NOT_FOUND   127 /* as a shell has it */

/* In a process group of its own, so that its children can be killed with it. The pid or -errno */
static pid_t program_start(const char *const *argv, struct slice input, int out)
{
	int in = memfd_create("input", MFD_CLOEXEC), null;
	pid_t pid = in < 0 ? -errno : fd_write(in, input.p, input.len);

	if (pid == 0)
		pid = child_fork();
	if (pid != 0) {
		if (in >= 0)
			close(in);
		return pid;
	}
	null = open("/dev/null", O_WRONLY | O_CLOEXEC);
	if (setpgid(0, 0) == 0 && lseek(in, 0, SEEK_SET) == 0 && dup2(in, STDIN_FILENO) >= 0 &&
	    dup2(out, STDOUT_FILENO) >= 0 && dup2(null, STDERR_FILENO) >= 0)
		(void)execvp(argv[0], (char *const *)(uintptr_t)argv);
	_exit(NOT_FOUND);
}

static int output_read(int fd, struct run *r, uint64_t deadline_ms)
{
	FILE *out = open_memstream(&r->output, &r->len_bytes);
	size_t total = 0;
	char part[65536];
	ssize_t n = 1;
	int rc = 0;

	if (out == NULL)
		return -ENOMEM;
	while (n > 0 && rc == 0 && (rc = fd_wait(fd, POLLIN, deadline_ms)) == 0) {
		n = read(fd, part, sizeof(part));
		if (n < 0)
			rc = -errno;
		else if ((total += fwrite(part, 1, (size_t)n, out)) > OUTPUT_MOST)
			rc = -EFBIG;
	}
	return fclose(out) == 0 ? rc : -ENOMEM;
}

static int program_wait(pid_t pid, int *status, uint64_t deadline_ms)
{
	int fd = pidfd_open(pid, 0), rc;

	if (fd < 0)
		return -errno;
	rc = fd_wait(fd, POLLIN, deadline_ms);
	close(fd);
	return rc == 0 && waitpid(pid, status, 0) < 0 ? -errno : rc;
}

struct run run_program(const char *const *argv, struct slice input, unsigned int timeout_ms)
{
	uint64_t deadline_ms = monotonic_ms() + timeout_ms;
	struct run r = { NULL, 0, "" };
	int fds[2], status = 0, rc = pipe2(fds, O_CLOEXEC) == 0 ? 0 : -errno;
	pid_t pid = 0;

	if (rc == 0) {
		pid = program_start(argv, input, fds[1]);
		close(fds[1]);
		rc = pid < 0 ? pid : output_read(fds[0], &r, deadline_ms);
		close(fds[0]);
	}
	if (rc == 0)
		rc = program_wait(pid, &status, deadline_ms);
	if (rc != 0 && pid > 0) /* not waited for: it may hang in a file system */
		(void)kill(-pid, SIGKILL);
	if (rc == -ETIMEDOUT)
		(void)snprintf(r.failure, sizeof(r.failure), "killed after %u ms", timeout_ms);
	else if (rc != 0)
		(void)snprintf(r.failure, sizeof(r.failure), "%s", strerror(-rc));
	else if (WIFSIGNALED(status))
		(void)snprintf(r.failure, sizeof(r.failure), "signal %d", WTERMSIG(status));
	else if (WEXITSTATUS(status) == NOT_FOUND)
		(void)snprintf(r.failure, sizeof(r.failure), "not installed");
	else if (WEXITSTATUS(status) != 0)
		(void)snprintf(r.failure, sizeof(r.failure), "exit code %d", WEXITSTATUS(status));
	/* A text that is cut may end in half a secret, which no search finds */
	if (rc != 0 || WIFSIGNALED(status)) {
		free(r.output);
		r.output = NULL;
	}
	return r;
}
