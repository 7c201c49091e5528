/* SPDX-License-Identifier: GPL-3.0-or-later */
/* task.h: a job that is repeated when its input has changed, and now and then */
#ifndef COTDB_TASK_H
#define COTDB_TASK_H

#include "daemon/common/job.h"

/* As calloc(), but never NULL: the engine starts another cotdb-watch */
void *must_alloc(size_t n, size_t size);
char *must_copy(const char *text);

struct task_rules {
	const char *name;  /* for its error */
	uint64_t limit_ms; /* a longer run is killed */
	uint64_t
	    period_ms; /* without a change; longer if it would take more than 1/share of a core */
	uint64_t share;
};

struct task {
	const struct task_rules *rules;
	struct job job;
	uint64_t done_ms;      /* when the last good run began; 0: there was none */
	uint64_t outdated_ms;  /* the first change that the result lacks; 0: none */
	uint64_t requested_ms; /* the first change since the last start; 0: none */
	uint64_t changed_ms;   /* the last change */
	uint64_t rested_ms, due_ms;
	char error[256]; /* of the last run; "": none */
};

void task_request(struct task *t, uint64_t now_ms);
/* Starts the task if it is due. A run that cannot be killed keeps the next one from starting. */
void task_start_if_due(struct task *t, int (*work)(void *arg), void *arg, uint64_t now_ms);
/* Whether a run has ended; then task_end() has to follow. Kills one that takes too long. */
bool task_has_ended(struct task *t, uint64_t now_ms);
/* is_good: its output was usable */
void task_end(struct task *t, bool is_good, uint64_t now_ms);

#endif
