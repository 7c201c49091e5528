/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * left.c: processes without a keeper.
 *
 * The keeper knows every process of its smbd. A keeper that was killed leaves them to somebody
 * else; then they are found by the locks that they hold in Samba's lock directory, and are ours if
 * they are in a session that the run file names, or have the keeper's mark in their environment.
 * smbd, winbindd and their children stay in their session, whose number is given to no other
 * process as long as one is in it; some of them write their title over the environment.
 * samba-dcerpcd and what it starts make a session of their own, and have the mark. Any other holder
 * of such a lock is foreign: somebody else has started a smbd with the same lock directory. Such a process is reported,
 * and never touched.
 */
#include "config.h"
#include "keeper.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include "lib/smbd/process.h"

#define PASS_MS 50U /* interval of checks on the killed processes */

static enum keeper_whose owner_of(const struct process *p, const struct keeper_id *by)
{
	const pid_t sessions[] = { by->keeper.pid, by->session[KEEPER_SMBD],
				   by->session[KEEPER_WINBINDD], by->session[KEEPER_DCERPCD] };
	char mark[KEEPER_MARK];
	struct process leader;

	if (by->keeper.pid == 0 || p->start < by->keeper.start)
		return KEEPER_FOREIGNERS;
	keeper_mark(&by->keeper, mark);
	if (process_has_variable(p, mark))
		return KEEPER_OURS;
	for (size_t i = 0; i < sizeof(sessions) / sizeof(sessions[0]); i++) {
		if (sessions[i] == 0 || p->session != sessions[i])
			continue;
		/* A session's id may be reused after its last process has exited */
		return !process_find(sessions[i], &leader) || process_has_variable(&leader, mark) ||
			       (leader.pid == by->keeper.pid && leader.start == by->keeper.start)
			   ? KEEPER_OURS
			   : KEEPER_FOREIGNERS;
	}
	return KEEPER_FOREIGNERS;
}

/* Finds the lock holders. If this resource runs no winbindd, somebody else's winbindd is ignored. */
int keeper_holders(const char *lock_dir, bool has_winbindd, const struct keeper_id *started_by,
		   enum keeper_whose which, struct process_list *l)
{
	const char *const programs[] = {
		"smbd", "samba-dcerpcd", "rpcd_*", "samba-bgqd", has_winbindd ? "winbindd" : NULL,
		NULL
	};
	char directory[PATH_MAX + 16];
	size_t n = 0;
	int error;

	l->n = 0;
	if (lock_dir == NULL || lock_dir[0] != '/')
		return 0;
	(void)snprintf(directory, sizeof(directory), "%s/msg.lock", lock_dir);
	error = process_lock_holders(directory, programs, l);
	for (size_t i = 0; i < l->n; i++) {
		if (owner_of(&l->p[i], started_by) == which)
			l->p[n++] = l->p[i];
	}
	l->n = n;
	return error;
}

/* Whether the run file names an smbd that may have left processes behind */
bool keeper_may_have_left(const struct keeper_file *f)
{
	return f->state != KEEPER_STATE_NONE && f->state != KEEPER_STATE_STOPPED;
}

/* Finds the remaining processes of the smbd that the run file names */
int keeper_left_of(const struct keeper_options *o, const struct keeper_file *f,
		   struct process_list *l)
{
	l->n = 0;
	return keeper_may_have_left(f) ? keeper_holders(f->lock_dir, o->winbindd != NULL,
							&f->started_by, KEEPER_OURS, l)
				       : 0;
}

/* Adds the processes of *killed that still exist and are not in *l. An exiting process releases its locks first, and
 * stays visible for a moment. */
static int add_living(struct process_list *l, const struct process_list *killed)
{
	for (size_t i = 0; i < killed->n; i++) {
		struct process *more;
		bool is_there = !process_lives(&killed->p[i]);

		for (size_t k = 0; k < l->n && !is_there; k++)
			is_there = l->p[k].pid == killed->p[i].pid;
		if (is_there)
			continue;
		if (l->n == l->size) {
			more = reallocarray(l->p, l->n + 16, sizeof(*more));
			if (more == NULL)
				return -ENOMEM;
			l->p = more;
			l->size = l->n + 16;
		}
		l->p[l->n++] = killed->p[i];
	}
	return 0;
}

/* Kills the remaining processes until none is left or the time is up. *l then lists the survivors. */
int keeper_kill_left(const struct keeper_options *o, const struct keeper_file *f,
		     struct process_list *l, uint64_t deadline_ms)
{
	struct process_list killed = { 0 };
	int error;

	for (;;) {
		error = keeper_left_of(o, f, l);
		if (error == 0)
			error = add_living(l, &killed);
		if (error != 0 || l->n == 0)
			break;
		for (size_t i = 0; i < l->n; i++)
			process_signal(&l->p[i], SIGKILL);
		if (monotonic_ms() >= deadline_ms) {
			error = -EBUSY;
			break;
		}
		killed.n = 0;
		error = add_living(&killed, l);
		if (error != 0)
			break;
		(void)process_wait(-1, keeper_earlier(monotonic_ms() + PASS_MS, deadline_ms));
	}
	process_list_free(&killed);
	return error;
}
