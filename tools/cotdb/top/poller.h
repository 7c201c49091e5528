/* SPDX-License-Identifier: GPL-3.0-or-later */
/* poller.h: work that may be slow or hang, done now and then by a child process that nobody waits for */
#ifndef COTDB_POLLER_H
#define COTDB_POLLER_H

#include "tools/common/run.h"

struct poller {
	struct run run; /* job NULL: it is not running */
	pid_t pid;	/* of its last child */
	uint64_t next_ms;
};

/* Whether the last child is gone and the pause is over. The pause is ten times as long as the last run, and at least
 * two seconds. */
bool poller_is_due(const struct poller *p);
/* In a child, work() prints its result and returns an exit code. It is killed if it takes ten seconds. */
void poller_start(struct poller *p, int (*work)(const void *arg), const void *arg);
/* Whether the child has ended just now. Then *output is the caller's to free(), and NULL if it has failed. */
bool poller_has_ended(struct poller *p, char **output);
void poller_cancel(struct poller *p);

#endif
