/* SPDX-License-Identifier: GPL-3.0-or-later */
/* run.c: see run.h */
#include "config.h"
#include "run.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>
#include "lib/fd.h"
#include "lib/monotonic.h"
#include "lib/text.h"
#include "text_list.h"

#define POLL_MS	  50U /* interval of checks on the output's size */
#define DEATH_MS  20U /* short, because a child that hangs in a filesystem cannot be killed */
#define NOT_FOUND 127 /* a shell's exit code for a missing program */

struct call {
	int (*work)(const void *arg);
	const void *arg;
};

static int call_make(void *arg)
{
	const struct call *c = arg;

	return c->work(c->arg);
}

struct run run_start(int (*work)(const void *arg), const void *arg)
{
	struct run r = { .job = malloc(sizeof(*r.job)), .begin_ms = monotonic_ms() };

	if (r.job == NULL)
		abort();
	*r.job = (struct job){ .out = -1, .err = -1 };
	r.error =
	    -job_spawn(r.job, JOB_COMMAND, call_make, &(struct call){ work, arg }, r.begin_ms);
	return r;
}

int run_exec(const void *argv)
{
	char *const *words = argv;

	(void)execvp(words[0], words);
	return NOT_FOUND;
}

static bool is_too_large(int fd)
{
	struct stat st;

	return fstat(fd, &st) == 0 && st.st_size > FD_TEXT_MAX_BYTES;
}

bool run_wait(struct run *r, uint64_t deadline_ms)
{
	for (;;) {
		uint64_t next_ms = monotonic_ms() + POLL_MS;

		if (is_too_large(r->job->out) || is_too_large(r->job->err))
			r->error = EFBIG;
		if (r->error != 0 ||
		    job_wait(r->job, next_ms < deadline_ms ? next_ms : deadline_ms))
			return true;
		if (next_ms >= deadline_ms)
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

static void output_take(struct run *r)
{
	size_t len;
	char *errors = job_text(r->job->err, &len), *output = fd_text(r->job->out, &r->len_bytes);

	if (output == NULL && r->error == 0)
		r->error = errno;
	r->output = allocated(realloc(output, r->len_bytes + len + 2));
	r->output[r->len_bytes] = '\0';
	r->errors = memcpy(r->output + r->len_bytes + 1, errors, len + 1);
	free(errors);
}

void run_end(struct run *r)
{
	bool is_late = !run_wait(r, 0);

	job_kill(r->job);
	(void)job_wait(r->job, monotonic_ms() + DEATH_MS);
	output_take(r);
	failure_set(r, is_late || !r->job->has_ended, r->job->status);
	job_drop(r->job);
	free(r->job);
	r->job = NULL;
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
		r.errors = "";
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

	if (dup2(fd_memory_of(p->input.p, p->input.len), STDIN_FILENO) < 0)
		return EXIT_FAILURE;
	return run_exec(p->argv);
}

struct run run_program(const char *const *argv, struct slice input, unsigned int timeout_ms)
{
	return run_function(program_exec, &(struct program){ argv, input }, timeout_ms);
}

const char *run_complaint(const struct run *r)
{
	return r->errors[0] != '\0' || r->output == NULL ? r->errors : r->output;
}

void run_explain(const struct run *r, const char *program, char *text, size_t size)
{
	const char *said = run_complaint(r);

	(void)snprintf(text, size, "%s failed (%s)%s%.*s", program, r->failure,
		       said[0] != '\0' ? ": " : "", (int)strcspn(said, "\n"), said);
	text_end(text);
}
