/* SPDX-License-Identifier: GPL-3.0-or-later */
/* poller.c: see poller.h */
#include "poller.h"

#include <stdlib.h>
#include "lib/monotonic.h"

#define LIMIT_MS    10000U
#define REST_MS	    2000U
#define REST_FACTOR 10U

bool poller_is_due(const struct poller *p)
{
	return p->run.job == NULL && !job_is_stray(p->pid) && monotonic_ms() >= p->next_ms;
}

void poller_start(struct poller *p, int (*work)(const void *arg), const void *arg)
{
	p->run = run_start(work, arg);
	p->pid = p->run.job->pid;
}

bool poller_has_ended(struct poller *p, char **output)
{
	uint64_t now_ms = monotonic_ms(), took_ms = now_ms - p->run.begin_ms;

	jobs_reap();
	if (p->run.job == NULL || (!run_wait(&p->run, 0) && took_ms <= LIMIT_MS))
		return false;
	run_end(&p->run);
	*output = p->run.failure[0] == '\0' ? p->run.output : NULL;
	if (*output == NULL)
		free(p->run.output);
	p->next_ms = now_ms + (took_ms * REST_FACTOR > REST_MS ? took_ms * REST_FACTOR : REST_MS);
	return true;
}

void poller_cancel(struct poller *p)
{
	if (p->run.job == NULL)
		return;
	run_end(&p->run);
	free(p->run.output);
}
