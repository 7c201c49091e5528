/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * group.c: the keepers of all servers, as a group of corosync (nfs.h).
 *
 * A message's first byte is its type, and unknown types are ignored. HELLO goes on with the sender's standing and its
 * address; each member sends it whenever one joins. A keeper that stops sends LEAVING, and waits for everyone's IN_GRACE.
 */
#include "config.h"
#include "nfs.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include "lib/monotonic.h"

#define GROUP "cotdb-nfs"

enum message { HELLO = 'H', LEAVING = 'L', IN_GRACE = 'G', PING = 'P' };

enum {
	JOIN_MS = 1000, /* between two attempts */
	/* A new member that is silent for so long counts as SOUND. Keepers of 0.6 send no HELLO, and without this the others
	 * would grant locks that their clients are about to reclaim. It renews the others' patience for minutes, so a
	 * failing server on a busy node must have time to answer. Below grace.c's EXPIRY_MS. */
	HELLO_MS = 5000,
};

static struct group *group_of(cpg_handle_t cpg)
{
	void *g = NULL;

	(void)cpg_context_get(cpg, &g);
	return g;
}

static struct member *member_find(struct group *g, uint32_t nodeid, uint32_t pid)
{
	for (size_t i = 0; i < g->n_members; i++)
		if (g->member[i].nodeid == nodeid && g->member[i].pid == pid)
			return &g->member[i];
	return NULL;
}

static bool member_is_self(const struct group *g, const struct member *m)
{
	unsigned int own = 0;

	return m->pid == (uint32_t)getpid() && cpg_local_get(g->cpg, &own) == CS_OK &&
	       own == m->nodeid;
}

static void start_report(struct group *g, struct member *m)
{
	if (m->joined_ms != 0)
		g->event(g, MEMBER_STARTED, m->standing);
	m->joined_ms = 0;
}

static void hello_take(struct group *g, struct member *m, const char *text, size_t len)
{
	if (len < 2 || len - 1 >= sizeof(m->address))
		return;
	m->standing = text[0] == FAILING ? FAILING : text[0] == UNPROTECTED ? UNPROTECTED : SOUND;
	(void)snprintf(m->address, sizeof(m->address), "%.*s", (int)len - 1, text + 1);
	start_report(g, m);
	if (member_is_self(g, m))
		g->event(g, GROUP_ENTERED, m->standing);
}

static void message_deliver(cpg_handle_t cpg, const struct cpg_name *group, uint32_t nodeid,
			    uint32_t pid, void *message, size_t len)
{
	struct group *g = group_of(cpg);
	struct member *m = member_find(g, nodeid, pid);
	const char *text = message;
	const int type = len > 0 && m != NULL ? text[0] : 0;

	(void)group;
	if (type == HELLO) {
		hello_take(g, m, text + 1, len - 1);
	} else if (type == IN_GRACE) {
		m->is_awaited = false;
	} else if (type == PING && member_is_self(g, m)) {
		g->awaits_ping = false;
	} else if (type == LEAVING && !member_is_self(g, m)) {
		g->event(g, MEMBER_LEAVING, m->standing);
	} else if (type == LEAVING) {
		for (size_t i = 0; i < g->n_members; i++)
			g->member[i].is_awaited = &g->member[i] != m;
		g->is_leaving = true;
	}
}

/* corosync reports the members of a lost node together with the new ring, and so before the node is fenced */
static void group_change(cpg_handle_t cpg, const struct cpg_name *group,
			 const struct cpg_address *members, size_t n,
			 const struct cpg_address *left, size_t n_left,
			 const struct cpg_address *joined, size_t n_joined)
{
	struct group *g = group_of(cpg);

	(void)group, (void)joined;
	for (size_t i = 0; i < n_left; i++) {
		struct member *m = member_find(g, left[i].nodeid, left[i].pid);

		g->n_losses += left[i].reason == CPG_REASON_NODEDOWN;
		g->event(g, MEMBER_GONE, m != NULL ? m->standing : SOUND);
		if (m != NULL)
			*m = g->member[--g->n_members];
	}
	for (size_t i = 0; i < n && g->n_members < CPG_MEMBERS_MAX; i++)
		if (member_find(g, members[i].nodeid, members[i].pid) == NULL)
			g->member[g->n_members++] = (struct member){ .nodeid = members[i].nodeid,
								     .pid = members[i].pid,
								     .standing = SOUND,
								     .joined_ms = monotonic_ms() };
	g->owes_hello |= n_joined > 0;
}

static void group_join(struct group *g)
{
	cpg_model_v1_data_t model = { .model = CPG_MODEL_V1,
				      .cpg_deliver_fn = message_deliver,
				      .cpg_confchg_fn = group_change };
	const struct cpg_name group = { .length = sizeof(GROUP) - 1, .value = GROUP };

	g->join_ms = monotonic_ms() + JOIN_MS;
	if (cpg_model_initialize(&g->cpg, CPG_MODEL_V1, (cpg_model_data_t *)&model, g) == CS_OK &&
	    (cpg_join(g->cpg, &group) != CS_OK || cpg_fd_get(g->cpg, &g->fd) != CS_OK))
		(void)cpg_finalize(g->cpg);
}

void group_leave(struct group *g)
{
	if (g->fd >= 0)
		(void)cpg_finalize(g->cpg);
	g->fd = -1;
	g->n_members = 0;
	g->owes_ping = g->awaits_ping = false;
	g->n_losses++;
}

/* False: it has to be repeated, as while corosync forms a ring */
static bool message_send(const struct group *g, enum message type)
{
	char text[2 + INET6_ADDRSTRLEN];
	struct iovec iov = { text, 1 };

	(void)snprintf(text, sizeof(text), "%c%c%s", type, g->standing, g->address);
	if (type == HELLO)
		iov.iov_len = strlen(text);
	return cpg_mcast_joined(g->cpg, CPG_TYPE_AGREED, &iov, 1) != CS_ERR_TRY_AGAIN;
}

/* Without corosync this node is about to be fenced, or is in maintenance. Either way the server keeps its locks. */
static void group_poll(struct group *g)
{
	const cs_error_t rc = cpg_dispatch(g->cpg, CS_DISPATCH_ALL);

	if (rc == CS_OK || rc == CS_ERR_TRY_AGAIN) {
		g->owes_hello = g->owes_hello && !message_send(g, HELLO);
		g->owes_leaving = g->owes_leaving && !message_send(g, LEAVING);
		g->owes_in_grace = g->owes_in_grace && !message_send(g, IN_GRACE);
		g->owes_ping = g->owes_ping && !message_send(g, PING);
		return;
	}
	group_leave(g);
	g->owes_leaving |= g->is_leaving;
	g->is_leaving = false;
	g->event(g, GROUP_LOST, SOUND);
}

void group_step(struct group *g)
{
	if (g->is_wanted && g->fd < 0 && monotonic_ms() >= g->join_ms)
		group_join(g);
	if (g->fd >= 0)
		group_poll(g);
	for (size_t i = 0; i < g->n_members; i++)
		if (monotonic_ms() - g->member[i].joined_ms >= HELLO_MS)
			start_report(g, &g->member[i]);
}

bool group_is_busy(const struct group *g)
{
	for (size_t i = 0; i < g->n_members; i++)
		if (g->member[i].joined_ms != 0)
			return true;
	return g->owes_hello || g->owes_leaving || g->owes_in_grace || g->owes_ping;
}

void group_standing_set(struct group *g, enum standing standing)
{
	g->standing = standing;
	g->owes_hello = true;
}

void group_ping(struct group *g)
{
	g->awaits_ping = true;
	g->owes_ping = !message_send(g, PING);
}

void group_confirm(struct group *g)
{
	g->owes_in_grace = true;
}

static bool is_protected(const struct group *g)
{
	return g->is_wanted && g->standing != UNPROTECTED;
}

void group_announce_leaving(struct group *g)
{
	g->owes_leaving = is_protected(g);
}

bool group_has_confirmed(const struct group *g)
{
	for (size_t i = 0; i < g->n_members; i++)
		if (g->member[i].is_awaited)
			return false;
	return g->is_leaving || !is_protected(g);
}
