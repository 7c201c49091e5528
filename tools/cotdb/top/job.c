/* SPDX-License-Identifier: GPL-3.0-or-later */
/* job.c: see job.h */
#include "job.h"

#include <stdlib.h>
#include "lib/monotonic.h"

#define LIMIT_MS    10000U
#define REST_MS	    2000U
#define REST_FACTOR 10U

bool job_is_due(const struct job *j)
{
	return j->run.pid == 0 && j->run.stray == 0 && monotonic_ms() >= j->next_ms;
}

void job_start(struct job *j, int (*work)(const void *arg), const void *arg)
{
	j->run = run_start(work, arg);
}

bool job_has_ended(struct job *j, char **output)
{
	uint64_t now_ms = monotonic_ms(), took_ms = now_ms - j->run.begin_ms;

	run_reap(&j->run);
	if (j->run.pid == 0 || (!run_wait(&j->run, 0) && took_ms <= LIMIT_MS))
		return false;
	run_end(&j->run);
	*output = j->run.failure[0] == '\0' ? j->run.output : NULL;
	if (*output == NULL)
		free(j->run.output);
	j->next_ms = now_ms + (took_ms * REST_FACTOR > REST_MS ? took_ms * REST_FACTOR : REST_MS);
	return true;
}

void job_cancel(struct job *j)
{
	if (j->run.pid == 0)
		return;
	run_end(&j->run);
	free(j->run.output);
}
