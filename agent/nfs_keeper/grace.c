/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * grace.c: no server grants a new open or lock while another one is away (nfs.h).
 *
 * The filesystem frees a server's locks when it stops or its node is lost, and its clients can reclaim them only from
 * its successor. So the keepers form a CPG group, and each change of it makes all servers hold their grace period until
 * Pacemaker has nothing left to do. A keeper that stops multicasts LEAVING first, and waits for everyone's IN_GRACE.
 */
#include "config.h"
#include "nfs.h"

#include <stdio.h>
#include <string.h>
#include <syslog.h>
#include <unistd.h>
#include "lib/monotonic.h"

#define GROUP "cotdb-nfs"

enum message { LEAVING = 'L', IN_GRACE = 'G' }; /* one byte; others are ignored */

enum {
	RENEW_MS = 5000, /* far below the agent's GRACE_S */
	RETRY_MS = 100,
	REMIND_MS = 60000,
	RETRIES_MS = 300000, /* for Pacemaker to try a server again that has not started */
	FAILURES_MAX = 20,
	JOIN_MS = 1000, /* between two attempts */
};

static struct grace *grace_of(cpg_handle_t cpg)
{
	void *g = NULL;

	(void)cpg_context_get(cpg, &g);
	return g;
}

/* What Pacemaker said before this event does not count, and it needs a moment to hear of it */
static void hold_begin(struct grace *g, const char *cause)
{
	const uint64_t now_ms = monotonic_ms();

	if (!g->is_holding) {
		keeper_log(LOG_NOTICE, "holding the grace period, because %s", cause);
		g->since_ms = g->reminded_ms = now_ms;
	}
	g->is_holding = true;
	g->event_ms = g->renew_ms = now_ms;
	g->ask_ms = now_ms + RENEW_MS;
	keeper_forget(&g->question);
}

static void awaited_remove(struct grace *g, uint32_t nodeid, uint32_t pid)
{
	for (size_t i = 0; i < g->n_awaited; i++)
		if (g->awaited[i].nodeid == nodeid && g->awaited[i].pid == pid)
			g->awaited[i] = g->awaited[--g->n_awaited];
}

static void message_deliver(cpg_handle_t cpg, const struct cpg_name *group, uint32_t nodeid,
			    uint32_t pid, void *message, size_t len)
{
	struct grace *g = grace_of(cpg);
	const int type = len > 0 ? *(const char *)message : 0;
	unsigned int own = 0;

	(void)group;
	if (type == IN_GRACE)
		awaited_remove(g, nodeid, pid);
	if (type != LEAVING)
		return;
	if (pid == (uint32_t)getpid() && cpg_local_get(cpg, &own) == CS_OK && own == nodeid) {
		memcpy(g->awaited, g->member, sizeof(g->awaited));
		g->n_awaited = g->n_members;
		awaited_remove(g, nodeid, pid);
		g->is_leaving = true;
		return;
	}
	hold_begin(g, "another server is about to stop");
	g->is_asked = true;
}

/* corosync reports the members of a lost node together with the new ring, and so before the node is fenced */
static void group_change(cpg_handle_t cpg, const struct cpg_name *group,
			 const struct cpg_address *members, size_t n,
			 const struct cpg_address *left, size_t n_left,
			 const struct cpg_address *joined, size_t n_joined)
{
	struct grace *g = grace_of(cpg);

	(void)group, (void)joined, (void)n_joined;
	g->n_members = n < CPG_MEMBERS_MAX ? n : CPG_MEMBERS_MAX;
	for (size_t i = 0; i < g->n_members; i++)
		g->member[i] = members[i];
	for (size_t i = 0; i < n_left; i++)
		awaited_remove(g, left[i].nodeid, left[i].pid);
	hold_begin(g, n_left > 0 ? "another server is gone" : "a server has started");
}

static void group_join(struct grace *g, uint64_t now_ms)
{
	cpg_model_v1_data_t model = { .model = CPG_MODEL_V1,
				      .cpg_deliver_fn = message_deliver,
				      .cpg_confchg_fn = group_change };
	const struct cpg_name group = { .length = sizeof(GROUP) - 1, .value = GROUP };

	g->join_ms = now_ms + JOIN_MS;
	if (cpg_model_initialize(&g->cpg, CPG_MODEL_V1, (cpg_model_data_t *)&model, g) == CS_OK &&
	    (cpg_join(g->cpg, &group) != CS_OK || cpg_fd_get(g->cpg, &g->fd) != CS_OK))
		(void)cpg_finalize(g->cpg);
}

void grace_join(struct grace *g)
{
	g->is_wanted = true;
	hold_begin(g, "this server has started");
}

void grace_leave(struct grace *g)
{
	if (g->fd >= 0)
		(void)cpg_finalize(g->cpg);
	g->fd = -1;
}

/* False: it has to be repeated, as while corosync forms a ring */
static bool message_send(const struct grace *g, enum message type)
{
	char byte = (char)type;
	const struct iovec iov = { &byte, 1 };

	return cpg_mcast_joined(g->cpg, CPG_TYPE_AGREED, &iov, 1) != CS_ERR_TRY_AGAIN;
}

/* Without corosync this node is about to be fenced, or is in maintenance. Either way the server keeps its locks. */
static void group_poll(struct grace *g)
{
	const cs_error_t rc = cpg_dispatch(g->cpg, CS_DISPATCH_ALL);

	if (rc == CS_OK || rc == CS_ERR_TRY_AGAIN) {
		g->owes_leaving = g->owes_leaving && !message_send(g, LEAVING);
		g->owes_in_grace = g->owes_in_grace && !message_send(g, IN_GRACE);
		return;
	}
	grace_leave(g);
	g->owes_leaving |= g->is_leaving;
	g->is_leaving = false;
	hold_begin(g, "corosync is gone");
}

/*
 * Event 0 only begins the grace period, or makes it begin anew. The call waits for the opens and locks in progress, as
 * long as the filesystem stalls, but the server already refuses new ones (nfs_start_grace() of NFS-Ganesha 4.3 and 6).
 */
static void renewal_step(struct grace *g, uint64_t now_ms)
{
	const char *const argv[] = { "dbus-send",
				     g->bus,
				     "--print-reply",
				     "--reply-timeout=2147483647",
				     "--dest=org.ganesha.nfsd",
				     "/org/ganesha/nfsd/admin",
				     "org.ganesha.nfsd.admin.grace",
				     "string:0:",
				     NULL };

	if (g->renewal.has_ended) {
		g->failures = g->renewal.status == 0 ? 0 : g->failures + 1;
		if (g->failures > 0)
			g->renew_ms = now_ms + RETRY_MS;
		g->owes_in_grace |= g->is_asked && g->failures == 0;
		g->is_asked &= g->failures > 0;
		keeper_forget(&g->renewal);
	}
	if (g->renewal.pid == 0 && g->renew_ms != 0 && now_ms >= g->renew_ms) {
		g->renew_ms = g->is_holding ? now_ms + RENEW_MS : 0;
		keeper_spawn(&g->renewal, argv);
	}
}

/* The last renewal gives the clients of a server that has just started a whole grace period */
static void question_step(struct grace *g, uint64_t now_ms)
{
	char members[24];
	const char *const argv[] = { g->agent, "settled",
				     now_ms - g->event_ms < RETRIES_MS ? members : NULL, NULL };

	(void)snprintf(members, sizeof(members), "%zu", g->n_members);
	if (g->question.has_ended) {
		g->is_holding = g->question.status != 0;
		g->renew_ms = now_ms;
		g->ask_ms = now_ms + RENEW_MS;
		keeper_forget(&g->question);
		if (!g->is_holding)
			keeper_log(LOG_NOTICE, "Pacemaker has settled; the grace period runs out");
	}
	if (g->is_holding && g->question.pid == 0 && now_ms >= g->ask_ms && g->fd >= 0)
		keeper_spawn(&g->question, argv);
	if (g->is_holding && now_ms - g->reminded_ms >= REMIND_MS) {
		g->reminded_ms = now_ms;
		keeper_log(
		    LOG_WARNING,
		    "new opens and locks have waited for %u s, until Pacemaker has fenced all "
		    "lost nodes and started the NFS servers; see crm_mon",
		    (unsigned int)((now_ms - g->since_ms) / 1000));
	}
}

int grace_step(struct grace *g)
{
	if (g->is_wanted && g->fd < 0 && monotonic_ms() >= g->join_ms)
		group_join(g, monotonic_ms());
	if (g->fd >= 0)
		group_poll(g);
	question_step(g, monotonic_ms());
	renewal_step(g, monotonic_ms());
	return g->is_holding || g->renew_ms != 0 || g->owes_leaving || g->owes_in_grace ? RETRY_MS
											: -1;
}

bool grace_is_broken(const struct grace *g)
{
	return g->failures >= FAILURES_MAX;
}

void grace_announce_leaving(struct grace *g)
{
	g->owes_leaving = g->is_wanted;
}

bool grace_is_everywhere(const struct grace *g)
{
	return !g->is_wanted || (g->is_leaving && g->n_awaited == 0);
}
