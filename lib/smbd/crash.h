/* SPDX-License-Identifier: GPL-3.0-or-later */
/* crash.h: how the engine learns that a process of smbd has crashed */
#ifndef COTDB_SMBD_CRASH_H
#define COTDB_SMBD_CRASH_H

#include <sys/types.h>

/* Of a message: u32 pid, u32 status as of wait(), u32 pid of smbd's main process. */
#define SMBD_CRASH_SRVID 0xC07DB00000000001ULL

/* Whether a process of smbd that has ended with this status of wait() has crashed */
bool smbd_has_crashed(int status);
/* Reports it at the daemon's socket. This never waits, so an engine that takes no connection misses it. */
void smbd_crash_report(const char *socket_path, pid_t pid, int status, pid_t main_pid);

#endif
