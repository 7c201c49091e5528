/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * preload_crash.c: the part of cotdb-preload.so that reports crashes of smbd's children (lib/smbd/crash.h).
 *
 * Only smbd's main process learns how a child has ended, and it tells nobody. It collects them with waitpid(-1)
 * (smbd_sig_chld_handler(), source3/smbd/server.c), so this library wraps that call. Samba waits for a script by its
 * pid, so one that fails does not count. Samba's "panic action" stays the admin's.
 */
#include "config.h"
#include "preload.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>
#include "lib/smbd/crash.h"

static char socket_path[PATH_MAX];
static pid_t main_pid; /* 0: this is not smbd */

void preload_crashes_watch(void)
{
	const char *path = getenv(PRELOAD_SOCKET);

	if (path == NULL)
		return;
	(void)snprintf(socket_path, sizeof(socket_path), "%s", path);
	main_pid = getpid();
	(void)unsetenv(PRELOAD_SOCKET);
}

__attribute__((visibility("default"))) pid_t waitpid(pid_t pid, int *status, int options)
{
	pid_t ended = wait4(pid, status, options, NULL);
	int error = errno;

	if (ended > 0 && pid == -1 && status != NULL && smbd_has_crashed(*status) &&
	    getpid() == main_pid)
		smbd_crash_report(socket_path, ended, *status, main_pid);
	errno = error;
	return ended;
}
