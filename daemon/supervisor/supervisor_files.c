/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * supervisor_files.c: recreates the run file, the pid file and the socket when they have been removed or replaced.
 * Without them the agent would report a running daemon as stopped, and could not stop it.
 *
 * The run file comes first. If another supervisor has locked a new one, the other names are its own too.
 */
#include "supervisor.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include "daemon/common/directory.h"
#include "daemon/common/log.h"
#include "lib/run_file.h"

/* Logs a recreated file. Returns rc if it is an error, and otherwise 0. */
static int restored_log(const struct supervisor *s, const char *name, int rc)
{
	if (rc > 0)
		log_warning(
		    "a file of cotdbd was removed or replaced; created it again | file=%s/%s",
		    s->options.text[OPTION_run_dir], name);
	return rc < 0 ? rc : 0;
}

static int file_restore(const struct supervisor *s, int *fd, const char *name, bool is_locked)
{
	const char *dir = s->options.text[OPTION_run_dir];
	char path[PATH_MAX];
	int rc;

	snprintf(path, sizeof(path), "%s/%s", dir, name);
	rc = run_file_restore(fd, path, is_locked);
	if (rc == -ENOENT && folder_make(dir, 0755) == 0)
		rc = run_file_restore(fd, path, is_locked);
	return restored_log(s, name, rc);
}

void supervisor_files_restore(struct supervisor *s)
{
	int rc;

	if (monotonic_ms() < s->files_look_ms)
		return;
	s->files_look_ms = monotonic_ms() + RUN_FILE_LOOK_MS;
	rc = file_restore(s, &s->run_lock_fd, SUPERVISOR_RUN_FILE, true);
	if (rc == 0)
		rc = restored_log(s, SUPERVISOR_SOCKET, supervisor_socket_restore(s));
	if (rc == 0)
		rc = file_restore(s, &s->pid_fd, SUPERVISOR_PID_FILE, false);
	if (rc != 0 && rc != s->files_error)
		log_error(
		    "cannot create cotdbd's files again; Pacemaker cannot monitor or stop this "
		    "daemon; retrying | dir=%s error=%s",
		    s->options.text[OPTION_run_dir],
		    rc == -EBUSY ? "another cotdbd uses this directory" : strerror(-rc));
	s->files_error = rc;
}
