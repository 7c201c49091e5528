/* SPDX-License-Identifier: GPL-3.0-or-later */
/* job.c: see job.h */
#include "config.h"
#include "job.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>
#include "daemon/common/child.h"
#include "lib/compat.h"
#include "lib/fd.h"

#define LEASH_FD   3
#define STRAYS_MAX 256U
#define RETRY_MS   5000U
#define REST_TIMES                                                                                 \
	4U /* the CPU time of a run: the pause after it, however often its input changes */

static LIST_HEAD(, job) running;
static size_t strays;

void *must_alloc(size_t n, size_t size)
{
	void *p = calloc(n + 1, size);

	if (p == NULL)
		abort();
	return p;
}

char *must_copy(const char *text)
{
	return memcpy(must_alloc(strlen(text), 1), text, strlen(text));
}

/* Linux shares the processors among sessions first (autogroup, sched(7)), so the nice value alone is not enough */
static bool group_begin(enum job_priority priority)
{
	if (priority == JOB_PROMPT)
		return setpgid(0, 0) == 0;
	(void)setpriority(PRIO_PROCESS, 0, 0);
	return setsid() > 0;
}

/* The end of the pipe is signalled as input (fcntl(2)). Unlike PR_SET_PDEATHSIG, this reaches the job's children. */
static bool leash_take(int fd)
{
	return dup2(fd, LEASH_FD) >= 0 && fcntl(LEASH_FD, F_SETFD, 0) == 0 &&
	       fcntl(LEASH_FD, F_SETOWN, -getpid()) == 0 &&
	       fcntl(LEASH_FD, F_SETSIG, SIGKILL) == 0 && fcntl(LEASH_FD, F_SETFL, O_ASYNC) == 0;
}

int job_spawn(struct job *j, enum job_priority priority, int (*work)(void *arg), void *arg,
	      uint64_t now_ms)
{
	int out = fd_memory(), err = fd_memory(), leash[2] = { -1, -1 };
	pid_t pid = out < 0 || err < 0 || pipe2(leash, O_CLOEXEC) != 0 ? -errno
		    : strays >= STRAYS_MAX			       ? -EAGAIN
								       : child_fork();

	if (pid == 0) {
		/* The channel must end with cotdb-watch, even if this process cannot */
		if (dup2(out, STDOUT_FILENO) < 0 || dup2(err, STDERR_FILENO) < 0 ||
		    !group_begin(priority) || !leash_take(leash[0]) ||
		    close_range(LEASH_FD + 1, ~0U, 0) != 0)
			_exit(127);
		_exit(work(arg) != 0 || fflush(stdout) != 0);
	}
	(void)close(leash[0]);
	if (pid < 0) {
		(void)close(out);
		(void)close(err);
		(void)close(leash[1]);
		return pid;
	}
	*j = (struct job){
		.pid = pid, .out = out, .err = err, .leash = leash[1], .started_ms = now_ms
	};
	LIST_INSERT_HEAD(&running, j, link);
	return 0;
}

static uint64_t ms_of(struct timeval t)
{
	return (uint64_t)t.tv_sec * 1000 + (uint64_t)t.tv_usec / 1000;
}

void jobs_reap(void)
{
	struct rusage usage;
	struct job *j;
	int status;
	pid_t pid;

	while ((pid = wait4(-1, &status, WNOHANG, &usage)) > 0) {
		for (j = LIST_FIRST(&running); j != NULL && j->pid != pid;)
			j = LIST_NEXT(j, link);
		if (j == NULL) {
			strays -= strays > 0;
			continue;
		}
		LIST_REMOVE(j, link);
		j->has_ended = true;
		j->status = status;
		j->cpu_ms = ms_of(usage.ru_utime) + ms_of(usage.ru_stime);
	}
}

void job_drop(struct job *j)
{
	if (j->pid == 0)
		return;
	if (!j->has_ended) {
		(void)kill(j->pid, SIGKILL);
		LIST_REMOVE(j, link);
		strays++;
	}
	(void)close(j->out);
	(void)close(j->err);
	(void)close(j->leash);
	*j = (struct job){ .pid = 0 };
}

size_t jobs_strays(void)
{
	return strays;
}

char *job_text(int fd, size_t *len)
{
	char *text = fd_text(fd, len);

	return text != NULL ? text : must_copy("");
}

void task_request(struct task *t, uint64_t now_ms)
{
	t->changed_ms = now_ms;
	if (t->requested_ms == 0)
		t->requested_ms = now_ms;
	if (t->outdated_ms == 0)
		t->outdated_ms = now_ms;
}

void task_start_if_due(struct task *t, int (*work)(void *arg), void *arg, uint64_t now_ms)
{
	int rc;

	if (t->job.pid != 0 || now_ms < (t->requested_ms != 0 ? t->rested_ms : t->due_ms))
		return;
	t->requested_ms = 0;
	rc = job_spawn(&t->job, JOB_ORDINARY, work, arg, now_ms);
	if (rc == 0)
		return;
	(void)snprintf(t->error, sizeof(t->error), "cannot start %s: %s", t->rules->name,
		       strerror(-rc));
	t->due_ms = now_ms + RETRY_MS;
}

static bool is_late(const struct task *t, uint64_t now_ms)
{
	return now_ms - t->job.started_ms >= t->rules->limit_ms;
}

bool task_has_ended(struct task *t, uint64_t now_ms)
{
	if (t->job.pid != 0 && !t->job.has_ended && is_late(t, now_ms)) {
		(void)kill(t->job.pid, SIGKILL);
		(void)snprintf(t->error, sizeof(t->error), "%s has not finished in %u s",
			       t->rules->name, (unsigned int)(t->rules->limit_ms / 1000));
	}
	return t->job.has_ended;
}

/* With the last line of its errors */
static void error_note(struct task *t)
{
	size_t len;
	char *text = job_text(t->job.err, &len), *line;

	while (len > 0 && text[len - 1] == '\n')
		text[--len] = '\0';
	line = strrchr(text, '\n');
	(void)snprintf(t->error, sizeof(t->error), "%s has failed%s%.160s", t->rules->name,
		       len > 0 ? ": " : "", line != NULL ? line + 1 : text);
	free(text);
}

void task_end(struct task *t, bool is_good, uint64_t now_ms)
{
	uint64_t period_ms = t->job.cpu_ms * t->rules->share;

	t->rested_ms = now_ms + t->job.cpu_ms * REST_TIMES;
	if (is_good) {
		t->error[0] = '\0';
		t->done_ms = t->job.started_ms;
		t->outdated_ms = t->requested_ms;
		t->due_ms =
		    now_ms + (period_ms > t->rules->period_ms ? period_ms : t->rules->period_ms);
	} else {
		if (!is_late(t, now_ms))
			error_note(t);
		t->due_ms = t->rested_ms + RETRY_MS;
	}
	job_drop(&t->job);
}
