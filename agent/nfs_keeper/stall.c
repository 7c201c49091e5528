/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * stall.c: no request that is stalled in the filesystem gets a lock that another server has held (nfs.h).
 *
 * Such a request has passed Ganesha's test for the grace period long before. So the keeper suspends that Ganesha, and
 * kills it before it can answer, which frees what it has got. That is needed in two cases:
 *
 * - Another server is leaving or gone, and the grace period cannot begin, because it waits for such a request.
 * - On GFS2 and OCFS2, dlm_controld sends each request through corosync. From a node's loss until the new ring, the
 *   requests wait there. With that ring it drops the lost node's locks (its confchg_cb()), and grants them. So the keeper
 *   multicasts all the time, and suspends Ganesha while its message is late. If nobody was lost, Ganesha goes on.
 */
#include "config.h"
#include "nfs.h"

#include <mntent.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include "lib/monotonic.h"

enum {
	ASKED_MS = 5000, /* for the grace period to begin */
	/* Together less than corosync's token plus consensus, which are 6.6 s by default */
	PING_MS = 500,
	LATE_MS = 500,
	/* Linux renews a lease when 10 s of it are left. A Ganesha that goes on too late ends the leases, whereas a new one
	 * lets the clients reclaim. */
	SUSPENDED_MS = 8000,
};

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
	*s = (struct stall){ .server = server, .has_dlm = has_dlm_mount() };
}

static void server_suspend(struct stall *s, bool is_suspended)
{
	if ((s->suspended_ms != 0) == is_suspended || s->server->has_ended)
		return;
	(void)kill(s->server->pid, is_suspended ? SIGSTOP : SIGCONT);
	s->suspended_ms = is_suspended ? monotonic_ms() : 0;
	keeper_state_write(is_suspended ? "suspended" : "serving");
}

static int ping_step(struct stall *s, struct group *g, uint64_t now_ms)
{
	if (s->suspended_ms != 0 && g->n_losses != s->n_losses)
		s->taint = "the filesystem may have given it the locks of a lost node";
	s->n_losses = g->n_losses;
	if (s->taint != NULL || g->fd < 0)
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
		if (s->suspended_ms != 0 && now_ms >= s->suspended_ms + SUSPENDED_MS) {
			s->taint =
			    "corosync was silent for so long that its clients' leases would end";
			return 0;
		}
		server_suspend(s, false);
		if (now_ms < s->sent_ms + PING_MS)
			return (int)(s->sent_ms + PING_MS - now_ms);
	}
	s->is_late = false;
	s->sent_ms = now_ms;
	group_ping(g);
	return LATE_MS;
}

int stall_step(struct stall *s, struct grace *g)
{
	const uint64_t now_ms = monotonic_ms();

	if (s->server == NULL)
		return -1;
	if (s->taint == NULL && g->asked_ms != 0 && now_ms >= g->asked_ms + ASKED_MS) {
		server_suspend(s, true);
		s->taint = "another instance is away, and a stalled request may get its locks";
	}
	if (s->taint == NULL)
		return s->has_dlm ? ping_step(s, &g->group, now_ms) : -1;
	grace_confirm(g);
	return PING_MS;
}
