/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * stall.c: on GFS2 and OCFS2, no server grants a lock that a lost node has held (nfs.h).
 *
 * Their POSIX locks are dlm_controld's, which sends each request through corosync. From a node's loss until the new ring,
 * some seconds later, the requests wait there. With that ring it drops the lost node's locks (its confchg_cb()),
 * and grants them to those requests. They have passed Ganesha's test for the grace period before anyone knew of the loss.
 *
 * So the keeper multicasts all the time, and suspends Ganesha while its message is late. If a server's node was lost
 * meanwhile, that Ganesha is killed before it can answer, which frees what it has got. Otherwise it goes on.
 */
#include "config.h"
#include "nfs.h"

#include <mntent.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include "lib/monotonic.h"

/* Together less than corosync's token plus consensus, which are 6.6 s by default */
enum { PING_MS = 500, LATE_MS = 500 };

/* Unknown counts as yes */
static bool has_dlm_mount(void)
{
	FILE *mounts = setmntent("/proc/self/mounts", "re");
	const struct mntent *m;

	if (mounts == NULL)
		return true;
	do
		m = getmntent(mounts);
	while (m != NULL && strcmp(m->mnt_type, "gfs2") != 0 && strcmp(m->mnt_type, "ocfs2") != 0);
	(void)endmntent(mounts);
	return m != NULL;
}

void stall_watch(struct stall *s, const struct job *server)
{
	*s = (struct stall){ .server = has_dlm_mount() ? server : NULL };
}

static void server_suspend(struct stall *s, bool is_suspended)
{
	if (s->is_suspended == is_suspended || s->server->has_ended)
		return;
	(void)kill(s->server->pid, is_suspended ? SIGSTOP : SIGCONT);
	s->is_suspended = is_suspended;
	keeper_state_write(is_suspended ? "suspended" : "serving");
}

int stall_step(struct stall *s, struct group *g)
{
	const uint64_t now_ms = monotonic_ms();

	if (s->server == NULL)
		return -1;
	s->is_tainted |= s->is_suspended && g->n_losses != s->n_losses;
	s->n_losses = g->n_losses;
	if (s->is_tainted || g->fd < 0)
		return PING_MS;
	if (g->awaits_ping) {
		if (now_ms < s->sent_ms + LATE_MS)
			return (int)(s->sent_ms + LATE_MS - now_ms);
		s->is_late = true;
		server_suspend(s, true);
		return -1;
	}
	/* A late message can be the last one of the old ring, so only the next one shows that nobody is lost */
	if (!s->is_late) {
		server_suspend(s, false);
		if (now_ms < s->sent_ms + PING_MS)
			return (int)(s->sent_ms + PING_MS - now_ms);
	}
	s->is_late = false;
	s->sent_ms = now_ms;
	group_ping(g);
	return LATE_MS;
}
