/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * pacemaker_program.c: runs one of Pacemaker's own programs, which are its public interface where its libraries have
 * none. The program ends with this process, and is killed when it takes too long.
 */
#include "config.h"
#include "pacemaker.h"

#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <crm/common/results.h>
#include "daemon/common/log.h"

static gboolean program_timed_out(gpointer arg)
{
	struct program *r = arg;

	r->limit_timer = 0;
	(void)kill(r->pid, SIGKILL); /* the end is noticed by program_ended() */
	return G_SOURCE_REMOVE;
}

static void program_ended(GPid pid, gint status, gpointer arg)
{
	struct program *r = arg;

	g_spawn_close_pid(pid);
	if (r->limit_timer != 0)
		(void)g_source_remove(r->limit_timer);
	r->limit_timer = 0;
	r->pid = 0;
	r->ended(r->owner, status);
}

static void end_with_parent(gpointer arg)
{
	(void)arg;
	(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
}

bool program_run(struct program *r, char **argv, guint limit_ms)
{
	GError *error = NULL;

	if (!g_spawn_async(NULL, argv, NULL,
			   G_SPAWN_SEARCH_PATH | G_SPAWN_DO_NOT_REAP_CHILD |
			       G_SPAWN_STDOUT_TO_DEV_NULL | G_SPAWN_STDERR_TO_DEV_NULL,
			   end_with_parent, NULL, &r->pid, &error)) {
		log_info("cannot run %s: %s", argv[0], error->message);
		g_error_free(error);
		r->pid = 0;
		return false;
	}
	(void)g_child_watch_add(r->pid, program_ended, r);
	r->limit_timer = g_timeout_add(limit_ms, program_timed_out, r);
	return true;
}

const char *program_failure(int status)
{
	return WIFEXITED(status) ? crm_exit_str((crm_exit_t)WEXITSTATUS(status))
				 : "killed, perhaps after a timeout";
}
