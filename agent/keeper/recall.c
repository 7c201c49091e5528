/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * recall.c: a start that has given up waiting for the daemon is tried again once the daemon is active.
 *
 * While one start is in progress, Pacemaker begins no other, not even the daemon's on a node that has just come back.
 * After a restart of the whole cluster, the local daemon may be waiting for exactly that node. So the start has to give
 * up soon. Pacemaker would try it again after the failure-timeout, long after the daemon is active: so a process stays
 * behind that waits for the daemon and then has Pacemaker forget the failure. It belongs to no smbd, and the stop that
 * follows a failed start leaves it alone.
 *
 * It also waits for persistent databases whose newest version is missing. That may take an admin hours, so it has no
 * timeout, and ends with the daemon.
 */
#include "config.h"
#include "keeper.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>
#include "lib/compat.h"
#include "lib/fd.h"
#include "daemon/common/supervisor_ask.h"

#define NOTED_MS   2000U /* time for Pacemaker to record the failure, before it is cleared */
#define REQUEST_MS 1000U

static bool lacks_data(const char *run_dir)
{
	char text[1];

	return keeper_engine_lacks_data(run_dir, 2 * REQUEST_MS, text, sizeof(text)) > 0;
}

/* False: the daemon was stopped. If the cause of the failure is over and data is missing instead, the next start has to
 * fail again, so that crm_mon shows the new cause. */
static bool wait_ready(const char *run_dir)
{
	struct supervisor_answer a;
	char request[32];
	bool is_for_data = supervisor_ask(run_dir, "status", REQUEST_MS, &a) == 0 &&
			   a.state == SUPERVISOR_ACTIVE && lacks_data(run_dir);

	(void)snprintf(request, sizeof(request), "wait %u", REQUEST_MS);
	for (;;) {
		uint64_t next_ms = monotonic_ms() + REQUEST_MS;
		int error = supervisor_ask(run_dir, request, 2 * REQUEST_MS, &a);

		if (error == 0 && a.state == SUPERVISOR_ACTIVE &&
		    !(is_for_data && lacks_data(run_dir)))
			return true;
		if (error != 0 && error != -ETIMEDOUT && supervisor_is_locked(run_dir) == 0)
			return false; /* the daemon was stopped; smbd will start after its next start */
		/* The daemon answers at once if waiting cannot help, but an admin may still fix the cause */
		(void)process_wait(-1, next_ms);
	}
}

static void recall(const struct keeper_options *o)
{
	char *argv[] = { (char *)(uintptr_t) "crm_resource",
			 (char *)(uintptr_t) "--cleanup",
			 (char *)(uintptr_t) "--resource",
			 (char *)(uintptr_t)o->name,
			 (char *)(uintptr_t) "--node",
			 (char *)(uintptr_t)o->node,
			 NULL };
	uint64_t begin_ms = monotonic_ms();

	if (setsid() < 0 || chdir("/") < 0 || fd_detach(-1) != 0)
		return;
	if (!wait_ready(o->run_dir))
		return;
	(void)process_wait(-1, begin_ms + NOTED_MS);
	(void)execvp(argv[0], argv);
}

int keeper_recall(const struct keeper_options *o)
{
	struct keeper_options waiter = *o;
	char name[NAME_MAX];
	pid_t pid;
	int fd;

	if (o->node == NULL)
		return 0;
	/* A lock on a separate file ensures that only one such process exists */
	(void)snprintf(name, sizeof(name), "%s.recall", o->name);
	waiter.name = name;
	pid = fork();
	if (pid != 0)
		return pid > 0 ? 0 : 1;
	fd = keeper_file_lock(waiter.run_dir, waiter.name);
	if (fd < 0)
		_exit(EXIT_SUCCESS); /* another process is already waiting */
	for (int other = STDERR_FILENO + 1; other < fd; other++)
		(void)close(other);
	(void)close_range((unsigned int)fd + 1, ~0U, 0);
	recall(o);
	_exit(EXIT_FAILURE);
}
