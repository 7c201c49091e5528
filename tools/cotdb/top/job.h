/* SPDX-License-Identifier: GPL-3.0-or-later */
/* job.h: work that may be slow or hang, done now and then by a child process that nobody waits for */
#ifndef COTDB_JOB_H
#define COTDB_JOB_H

#include "tools/common/run.h"

struct job {
	struct run run; /* pid 0: it is not running */
	uint64_t next_ms;
};

/* Its last child is gone, and it has rested: ten times as long as its last run took, and two seconds at least */
bool job_is_due(const struct job *j);
/* In a child, work() prints its result and returns an exit code. It is killed if it takes ten seconds. */
void job_start(struct job *j, int (*work)(const void *arg), const void *arg);
/* Whether it has ended just now. Then *output is the caller's to free(), and NULL if it has failed. */
bool job_has_ended(struct job *j, char **output);
void job_cancel(struct job *j);

#endif
