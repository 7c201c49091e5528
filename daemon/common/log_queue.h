/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * log_queue.h: the way of a log line to cotdb-log, the only process that waits for syslog, the log file or standard
 * error. The supervisor starts it. The engine and cotdb-pacemaker inherit its queue. A line that does not fit is dropped
 * and counted.
 */
#ifndef COTDB_LOG_QUEUE_H
#define COTDB_LOG_QUEUE_H

#include <stdint.h>
#include "ipc.h"
#include "options.h"
#include "space.h"

/* A program inherits the queue as LOG_QUEUE_FDS descriptors, from LOG_QUEUE_FD on */
enum { LOG_QUEUE_FD = IPC_FD + 1, LOG_QUEUE_FDS = 2 };

/* Uses the inherited queue, or starts cotdb-log. 0 or -errno, such as that of opening the log file */
int log_queue_open(const struct options *o);
/* If this process has started cotdb-log, that gets a second for the remaining lines */
void log_queue_close(void);
/* Never waits. text: the whole line, without its end */
void log_queue_put(const char *ident, int level, const char *text);
/* Call it often: restarts a cotdb-log that has exited, once a second at most */
void log_queue_watch(void);
/* What a child has to inherit, lent; none is among the numbers that it gets them as. NULL: no queue is open */
const int *log_queue_descriptors(void);

/* Lines of all processes that were dropped since the supervisor's start */
uint64_t log_queue_dropped(void);
/* space_look() for SPACE_LOG, as cotdb-log has last done it. 0; -ENOENT: there is no recent result */
int log_queue_space(struct space *s);

#endif
