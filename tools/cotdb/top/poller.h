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

/* Its last child is gone, and it has rested: ten times as long as its last run took, and two seconds at least */
bool poller_is_due(const struct poller *p);
/* In a child, work() prints its result and returns an exit code. It is killed if it takes ten seconds. */
void poller_start(struct poller *p, int (*work)(const void *arg), const void *arg);
/* Whether it has ended just now. Then *output is the caller's to free(), and NULL if it has failed. */
bool poller_has_ended(struct poller *p, char **output);
void poller_cancel(struct poller *p);

#endif
