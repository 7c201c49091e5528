/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * run.c: see run.h. The child prints into a file in memory, so it never waits for its reader, and several children can
 * run while the parent waits for one.
 */
#include "config.h"
#include "run.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>
#include "daemon/common/child.h"
#include "lib/compat.h"
#include "lib/fd.h"
#include "lib/monotonic.h"

#define LOOK_MS	  50U /* between two looks at the size of the output */
#define DEATH_MS  20U /* no longer: a child that hangs in a file system cannot be killed */
#define NOT_FOUND 127 /* as a shell has it */

/* A process group of its own lets its children be killed with it. It also keeps Ctrl-Z from stopping it while it holds
 * a lock that smbd needs. It has none of our output, whose reader would wait for it. */
static bool child_prepare(int out)
{
	return setpgid(0, 0) == 0 && fd_detach(-1) == 0 && dup2(out, STDOUT_FILENO) >= 0;
}

struct run run_start(int (*work)(const void *arg), const void *arg)
{
	struct run r = { .pidfd = -1, .begin_ms = monotonic_ms() };

	(void)signal(SIGCHLD, SIG_DFL); /* inherited as ignored, it would discard the exit code */
	(void)fflush(stdout);
	r.out = fd_memory();
	r.pid = r.out >= 0 ? child_fork() : -errno;
	if (r.pid == 0) {
		int code = child_prepare(r.out) ? work(arg) : EXIT_FAILURE;

		_exit(fflush(stdout) == 0 ? code : EXIT_FAILURE);
	}
	if (r.pid < 0)
		r.error = -r.pid;
	else if ((r.pidfd = pidfd_open(r.pid, 0)) < 0)
		r.error = errno;
	return r;
}

int run_exec(const void *argv)
{
	char *const *words = argv;

	(void)execvp(words[0], words);
	return NOT_FOUND;
}

bool run_wait(struct run *r, uint64_t deadline_ms)
{
	struct pollfd p = { .fd = r->pidfd, .events = POLLIN };
	struct stat st;

	for (;;) {
		uint64_t left_ms = ms_since(deadline_ms, monotonic_ms());

		if (fstat(r->out, &st) == 0 && st.st_size > FD_TEXT_MAX_BYTES)
			r->error = EFBIG;
		if (r->error != 0 || poll(&p, 1, (int)(left_ms < LOOK_MS ? left_ms : LOOK_MS)) > 0)
			return true;
		if (left_ms == 0)
			return false;
	}
}

static void failure_set(struct run *r, bool is_late, int status)
{
	if (r->error != 0)
		(void)snprintf(r->failure, sizeof(r->failure), "%s", strerror(r->error));
	else if (is_late)
		(void)snprintf(r->failure, sizeof(r->failure), "no answer in time");
	else if (WIFSIGNALED(status))
		(void)snprintf(r->failure, sizeof(r->failure), "signal %d", WTERMSIG(status));
	else if (WEXITSTATUS(status) == NOT_FOUND)
		(void)snprintf(r->failure, sizeof(r->failure), "not installed");
	else if (WEXITSTATUS(status) != 0)
		(void)snprintf(r->failure, sizeof(r->failure), "exit code %d", WEXITSTATUS(status));
	r->has_exited = r->error == 0 && !is_late && WIFEXITED(status);
}

void run_end(struct run *r)
{
	bool is_late = !run_wait(r, 0);
	int status = 0;

	if (r->pid > 0) {
		(void)kill(r->pid, SIGKILL); /* it may not have its group yet */
		(void)kill(-r->pid, SIGKILL);
		(void)fd_wait(r->pidfd, POLLIN, monotonic_ms() + DEATH_MS);
		if (waitpid(r->pid, &status, WNOHANG) != r->pid)
			r->stray = r->pid;
	}
	r->output = fd_text(r->out, &r->len_bytes);
	if (r->output == NULL && r->error == 0)
		r->error = errno;
	if (r->output == NULL && (r->output = strdup("")) == NULL)
		abort();
	failure_set(r, is_late || r->stray != 0, status);
	(void)close(r->pidfd);
	(void)close(r->out);
	r->pid = 0;
}

void run_reap(struct run *r)
{
	if (r->stray != 0 && waitpid(r->stray, NULL, WNOHANG) != 0)
		r->stray = 0;
}

struct run run_function(int (*work)(const void *arg), const void *arg, unsigned int timeout_ms)
{
	struct run r = run_start(work, arg);
	bool has_ended = run_wait(&r, r.begin_ms + timeout_ms);

	run_end(&r);
	if (!has_ended && !r.has_exited)
		(void)snprintf(r.failure, sizeof(r.failure), "killed after %u ms", timeout_ms);
	/* A text that is cut may end in half a secret, which no search finds */
	if (!r.has_exited) {
		free(r.output);
		r.output = NULL;
		r.len_bytes = 0;
	}
	return r;
}

struct program {
	const char *const *argv;
	struct slice input;
};

static int program_exec(const void *arg)
{
	const struct program *p = arg;
	int in = fd_memory();

	if (in < 0 || fd_write(in, p->input.p, p->input.len) != 0 || lseek(in, 0, SEEK_SET) != 0 ||
	    dup2(in, STDIN_FILENO) < 0)
		return EXIT_FAILURE;
	return run_exec(p->argv);
}

struct run run_program(const char *const *argv, struct slice input, unsigned int timeout_ms)
{
	return run_function(program_exec, &(struct program){ argv, input }, timeout_ms);
}
