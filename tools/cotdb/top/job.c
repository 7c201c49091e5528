/* SPDX-License-Identifier: GPL-3.0-or-later */
/* job.c: see job.h */
#include "job.h"

#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>
#include "lib/monotonic.h"

#define LIMIT_MS     10000U
#define REST_MS	     2000U
#define REST_FACTOR  10U
#define OUTPUT_BYTES (64U << 20)

bool job_is_due(const struct job *j)
{
	return j->pid == 0 && monotonic_ms() >= j->next_ms;
}

/* It gets a session of its own, so that Ctrl-Z cannot stop it while it holds a lock that smbd needs */
static bool child_prepare(int out)
{
	int null = open("/dev/null", O_RDWR | O_CLOEXEC);
	sigset_t none;

	sigemptyset(&none);
	return null >= 0 && setsid() > 0 && prctl(PR_SET_PDEATHSIG, SIGKILL) == 0 &&
	       sigprocmask(SIG_SETMASK, &none, NULL) == 0 && dup2(out, STDOUT_FILENO) >= 0 &&
	       dup2(null, STDIN_FILENO) >= 0 && dup2(null, STDERR_FILENO) >= 0;
}

void job_start(struct job *j, int (*work)(const void *arg), const void *arg)
{
	j->begin_ms = monotonic_ms();
	j->next_ms = j->begin_ms + REST_MS;
	j->fd = memfd_create("cotdb-top", MFD_CLOEXEC);
	if (j->fd < 0)
		return;
	(void)fflush(stdout);
	j->pid = fork();
	if (j->pid == 0)
		_exit(child_prepare(j->fd) && work(arg) == 0 && fflush(stdout) == 0 ? 0 : 1);
	if (j->pid < 0) {
		j->pid = 0;
		(void)close(j->fd);
	}
}

/* -1: it is more than is read */
static ssize_t output_size(const struct job *j)
{
	struct stat s;

	return fstat(j->fd, &s) == 0 && s.st_size <= OUTPUT_BYTES ? (ssize_t)s.st_size : -1;
}

static char *output_read(const struct job *j)
{
	ssize_t size = output_size(j);
	char *text = size >= 0 ? calloc((size_t)size + 1, 1) : NULL;

	if (text != NULL && pread(j->fd, text, (size_t)size, 0) == size)
		return text;
	free(text);
	return NULL;
}

bool job_has_ended(struct job *j, char **output)
{
	uint64_t now_ms = monotonic_ms(), took_ms = now_ms - j->begin_ms;
	int status = -1;

	if (j->pid == 0)
		return false;
	if (waitpid(j->pid, &status, WNOHANG) == 0) {
		if (took_ms > LIMIT_MS || output_size(j) < 0)
			(void)kill(j->pid, SIGKILL);
		return false;
	}
	*output = status == 0 ? output_read(j) : NULL;
	(void)close(j->fd);
	j->pid = 0;
	j->next_ms = now_ms + (took_ms * REST_FACTOR > REST_MS ? took_ms * REST_FACTOR : REST_MS);
	return true;
}

void job_cancel(struct job *j)
{
	if (j->pid == 0)
		return;
	(void)kill(j->pid, SIGKILL);
	(void)close(j->fd);
	j->pid = 0;
}
