/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * supervisor_reclock.c: what the kernel keeps of the recovery lock when the engine's processes are gone. With dlm: that
 * is the lockspace, which would keep dlm_controld from stopping; with dlmfs: the lock itself, which no other node would
 * get. `cotdb-reclock --leave` removes both.
 *
 * It runs beside the retiring of the databases, as soon as the last holder is dead. The next engine, and the daemon's
 * end, wait for it, but no longer than lock_timeout: a DLM stands still until a lost node is fenced. What is
 * not done by then is left to the next cotdb-reclock, or to the admin: a process that did it later might take the
 * lockspace from under a new engine.
 */
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>
#include "daemon/common/child.h"
#include "daemon/common/log.h"
#include "lib/reclock_spec.h"
#include "lib/shell_word.h"
#include "supervisor.h"

static pid_t leave_start(const struct supervisor *s)
{
	char path[sizeof(s->engine_path) + 16], lock[4200], run_dir[4200], leave[] = RECLOCK_LEAVE;
	char *argv[] = { path, leave, lock, run_dir, NULL };

	snprintf(path, sizeof(path), "%.*s/cotdb-reclock",
		 (int)(strrchr(s->engine_path, '/') - s->engine_path), s->engine_path);
	snprintf(lock, sizeof(lock), "--recovery_lock=%s", s->options.text[OPTION_recovery_lock]);
	snprintf(run_dir, sizeof(run_dir), "--run_dir=%s", s->options.text[OPTION_run_dir]);
	return child_exec(path, argv, STDERR_FILENO, "0");
}

static bool has_child(idtype_t type, pid_t id)
{
	return waitid(type, (id_t)id, &(siginfo_t){ 0 }, WEXITED | WNOHANG | WNOWAIT) == 0;
}

static void leave_warn(const struct supervisor *s, const char *error)
{
	struct reclock_spec spec;

	(void)reclock_spec_parse(s->options.text[OPTION_recovery_lock], &spec);
	if (spec.kind == RECLOCK_DLM)
		log_warning("cannot leave the recovery lock's lockspace; if dlm_controld does not "
			    "stop, run `dlm_tool leave %.*s` on this node | error=%s",
			    (int)strcspn(spec.target, "/"), spec.target, error);
	else
		log_warning("cannot release the recovery lock; if no other node gets it, run `rm "
			    "%s` on this node | error=%s",
			    shell_word(spec.target).text, error);
}

void reclock_leave_begin(struct supervisor *s, pid_t engine_group)
{
	if (!reclock_spec_needs_leave(s->options.text[OPTION_recovery_lock]))
		return;
	s->leave = (struct reclock_leave){
		.engine_group = engine_group,
		.deadline_ms = monotonic_ms() + s->options.number[OPTION_lock_timeout],
	};
}

void reclock_leave_progress(struct supervisor *s)
{
	struct reclock_leave *l = &s->leave;

	if (!reclock_is_leaving(s))
		return;
	l->deadline_ms = shutdown_limit_ms(s, l->deadline_ms);
	if (l->pid == 0 && !has_child(P_PGID, l->engine_group))
		l->pid = leave_start(s);
	if (l->pid > 0 && !has_child(P_PID, l->pid)) {
		l->deadline_ms = 0;
	} else if (l->pid < 0 || monotonic_ms() >= l->deadline_ms) {
		leave_warn(s, l->pid < 0 ? strerror(-l->pid) : "timeout");
		if (l->pid > 0) /* it must not go on beside the next engine */
			(void)kill(l->pid, SIGKILL);
		l->deadline_ms = 0;
	}
}

bool reclock_is_leaving(const struct supervisor *s)
{
	return s->leave.deadline_ms != 0;
}
