/* SPDX-License-Identifier: GPL-3.0-or-later */
/* realtime.h: the engine's real-time priority. It belongs to the process, which has one thread. */
#ifndef COTDB_REALTIME_H
#define COTDB_REALTIME_H

#include <sys/types.h>

enum { REALTIME_UPDATE_MS = 1000 };

/* Takes or drops the priority, and logs a change; to be called every REALTIME_UPDATE_MS. corosync_pid 0: unknown */
void realtime_update(bool is_enabled, pid_t corosync_pid);
/* A child that is started between these two inherits neither the priority nor its limit. */
void realtime_suspend(void);
void realtime_resume(void);
/* "on", or why not: "off", "busy", "corosync" or "refused" */
const char *realtime_name(void);
/* The same for people */
const char *realtime_text(void);

#endif
