/* SPDX-License-Identifier: GPL-3.0-or-later */
/* task.c: see task.h */
#include "config.h"
#include "task.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define RETRY_MS 5000U
/* The pause after a run, as a multiple of its CPU time, however often its input changes */
#define REST_TIMES 4U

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
		job_kill(&t->job);
		(void)snprintf(t->error, sizeof(t->error), "%s has not finished in %u s",
			       t->rules->name, (unsigned int)(t->rules->limit_ms / 1000));
	}
	return t->job.has_ended;
}

/* Notes a failure, with the last line of the job's standard error */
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
