/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * grace.c: no server grants a new open or lock while another one is away (nfs.h).
 *
 * The filesystem frees a server's locks when it stops or its node is lost, and its clients can reclaim them only from
 * its successor. So each change of the group makes all servers hold their grace period until Pacemaker has nothing left
 * to do. Before that period runs out, the records of the servers that are still away are marked as expired.
 */
#include "config.h"
#include "nfs.h"

#include <stdio.h>
#include <syslog.h>
#include <sys/wait.h>
#include "lib/monotonic.h"

/* Ganesha's grace period is 45 s from each renewal, and it looks at the clock every 10 s */
enum {
	RENEW_MS = 5000,
	CERTAIN_MS = 40000, /* after a renewal, the grace period has not ended for so long */
	EXPIRE_MS = 30000,  /* after the last renewal */
	EXPIRY_MS = 8000,   /* for that to succeed, or else the grace period is held again */
	/* For Pacemaker to try a server again that has not started. With the grace period, it is below six minutes. */
	PATIENCE_MS = 285000,
	/* A server that has run for so long has got over its failures; the agent's SOUND_S */
	SOUND_MS = 120000,
	RETRY_MS = 100,
	REMIND_MS = 60000,
	FAILURES_MAX = 20,
};

#define UNMARKED "unmarked" /* the monitor reports this file */

enum { SETTLED_NODE_LOST = 2 }; /* an exit code of that step */

/* What Pacemaker said before this event does not count, and it needs a moment to hear of it */
static void hold_restart(struct grace *g, const char *cause)
{
	const uint64_t now_ms = monotonic_ms();

	if (!g->is_holding) {
		keeper_log(LOG_NOTICE, "holding the grace period, because %s", cause);
		g->since_ms = g->reminded_ms = now_ms;
	}
	g->is_holding = true;
	g->renew_ms = now_ms;
	g->ask_ms = now_ms + RENEW_MS;
	g->expire_ms = 0;
	keeper_forget(&g->question);
	job_kill(&g->expiry);
}

static void group_event(struct group *group, enum group_event event, enum standing of)
{
	static const char *const causes[] = { [MEMBER_STARTED] = "an instance has started",
					      [MEMBER_LEAVING] =
						  "another instance is about to stop",
					      [MEMBER_GONE] = "another instance is gone",
					      [GROUP_LOST] = "corosync is gone" };
	struct grace *g = (struct grace *)group;

	if (of == UNPROTECTED)
		return;
	/* While corosync was away, the others may have taken this server for gone */
	if (event == GROUP_ENTERED) {
		if (g->has_recovered)
			g->validate_ms = monotonic_ms();
		return;
	}
	if (of == SOUND)
		g->patience_ms = monotonic_ms() + PATIENCE_MS;
	if ((event == MEMBER_LEAVING || event == MEMBER_GONE) && g->asked_ms == 0)
		g->asked_ms = monotonic_ms();
	hold_restart(g, causes[event]);
}

void grace_join(struct grace *g)
{
	g->group.event = group_event;
	g->group.is_wanted = true;
	g->patience_ms = monotonic_ms() + PATIENCE_MS;
	if (g->group.standing != SOUND)
		g->sound_ms = monotonic_ms() + SOUND_MS;
	if (g->group.standing == UNPROTECTED)
		keeper_log(LOG_WARNING,
			   "this instance keeps failing; until it has run for %u s, the others no "
			   "longer wait for it, and its clients cannot reclaim their locks",
			   SOUND_MS / 1000U);
	hold_restart(g, "this instance has started");
}

void grace_confirm(struct grace *g)
{
	if (g->asked_ms != 0)
		group_confirm(&g->group);
	g->asked_ms = 0;
}

void grace_reset(struct grace *g)
{
	const struct grace fresh = {
		.group = { .address = g->group.address, .standing = g->group.standing, .fd = -1 },
		.bus = g->bus
	};

	group_leave(&g->group);
	keeper_forget(&g->renewal);
	keeper_forget(&g->question);
	keeper_forget(&g->expiry);
	keeper_forget(&g->validation);
	*g = fresh;
}

/*
 * Event 0 only begins the grace period, or makes it begin anew. The call waits for the opens and locks in progress, as
 * long as the filesystem stalls, but the server already refuses new ones (nfs_start_grace() of NFS-Ganesha 4.3 to 9).
 *
 * Ganesha keeps the list of clients that it has read at its start, so one that has lost its locks since then could
 * reclaim them in any later grace period. Event 5 replaces that list with the records of an address, here with none,
 * but only if the grace period had ended. Ganesha 6 also skips that if it has to wait for a request (doc/limits.md).
 */
static void renewal_step(struct grace *g, uint64_t now_ms)
{
	const bool may_have_ended = g->renewed_ms == 0 || now_ms - g->renewed_ms >= CERTAIN_MS;
	const char *const argv[] = { "dbus-send",
				     g->bus,
				     "--print-reply",
				     "--reply-timeout=2147483647",
				     "--dest=org.ganesha.nfsd",
				     "/org/ganesha/nfsd/admin",
				     "org.ganesha.nfsd.admin.grace",
				     may_have_ended ? "string:5:0.0.0.0" : "string:0:",
				     NULL };

	if (g->renewal.has_ended) {
		g->failures = g->renewal.status == 0 ? 0 : g->failures + 1;
		if (g->failures > 0) {
			g->renew_ms = now_ms + RETRY_MS;
		} else {
			g->renewed_ms = g->renewal.started_ms;
			grace_confirm(g);
		}
		keeper_forget(&g->renewal);
	}
	if (g->renewal.pid == 0 && g->renew_ms != 0 && now_ms >= g->renew_ms) {
		g->renew_ms = g->is_holding ? now_ms + RENEW_MS : 0;
		keeper_spawn(&g->renewal, JOB_COMMAND, program_exec, argv);
	}
}

/* The last renewal gives the clients of a server that has just started a whole grace period */
static void question_step(struct grace *g, uint64_t now_ms)
{
	char members[24];
	const char *argv[] = { NULL, "settled", now_ms < g->patience_ms ? members : NULL, NULL };

	(void)snprintf(members, sizeof(members), "%zu", g->group.n_members);
	if (g->question.has_ended) {
		if (g->question.status == W_EXITCODE(SETTLED_NODE_LOST, 0))
			g->patience_ms = now_ms + PATIENCE_MS;
		g->is_holding = g->question.status != 0;
		g->renew_ms = now_ms;
		g->ask_ms = now_ms + RENEW_MS;
		keeper_forget(&g->question);
		if (!g->is_holding) {
			g->expire_ms = now_ms + EXPIRE_MS;
			keeper_log(LOG_NOTICE, "Pacemaker has settled; the grace period runs out");
		}
	}
	if (g->is_holding && g->question.pid == 0 && now_ms >= g->ask_ms && g->group.fd >= 0)
		keeper_spawn(&g->question, JOB_ORDINARY, step_exec, argv);
	if (g->is_holding && now_ms - g->reminded_ms >= REMIND_MS) {
		g->reminded_ms = now_ms;
		keeper_log(
		    LOG_WARNING,
		    "new opens and locks have waited for %u s, until Pacemaker has fenced all "
		    "lost nodes and started the NFS instances; see crm_mon",
		    (unsigned int)((now_ms - g->since_ms) / 1000));
	}
}

/* While a member has not said which server it is, no records can be told to be those of an absent one */
static void expiry_spawn(struct grace *g)
{
	const char *argv[2 + CPG_MEMBERS_MAX + 1] = { NULL, "expire" };

	for (size_t i = 0; i < g->group.n_members; i++) {
		argv[2 + i] = g->group.member[i].address;
		if (argv[2 + i][0] == '\0') {
			g->expiry = (struct job){ .has_ended = true };
			return;
		}
	}
	keeper_spawn(&g->expiry, JOB_ORDINARY, step_exec, argv);
}

/* An expiry that an event has overtaken is killed, but stays in its place for as long as the filesystem holds it */
static void expiry_step(struct grace *g, uint64_t now_ms)
{
	const bool is_due = g->expire_ms != 0 && now_ms >= g->expire_ms;

	if (g->expiry.has_ended) {
		const bool is_done = is_due && g->expiry.status == 0 &&
				     (g->expiry.pid == 0 || g->expiry.started_ms >= g->expire_ms);

		keeper_forget(&g->expiry);
		if (is_done) {
			g->expire_ms = 0;
			g->has_recovered = true;
			keeper_flag_write(UNMARKED, false);
			g->validate_ms = g->group.standing != UNPROTECTED ? now_ms : 0;
			return;
		}
		g->retry_ms = now_ms + 10 * RETRY_MS;
	}
	if (is_due && now_ms >= g->expire_ms + EXPIRY_MS) {
		keeper_flag_write(UNMARKED, true);
		hold_restart(g,
			     "the filesystem does not let this instance mark the records of absent "
			     "ones; it may be stalled, full or read-only");
	} else if (is_due && g->expiry.pid == 0 && now_ms >= g->retry_ms &&
		   !group_is_busy(&g->group)) {
		expiry_spawn(g);
	}
}

/* From here on, this server's clients may reclaim from its successor */
static void validation_step(struct grace *g, uint64_t now_ms)
{
	const char *argv[] = { NULL, "validate", NULL };

	if (g->validation.has_ended) {
		if (g->validation.status != 0)
			g->validate_ms = now_ms + RENEW_MS;
		keeper_forget(&g->validation);
	}
	if (g->validation.pid == 0 && g->validate_ms != 0 && now_ms >= g->validate_ms) {
		g->validate_ms = 0;
		keeper_spawn(&g->validation, JOB_ORDINARY, step_exec, argv);
	}
}

int grace_step(struct grace *g)
{
	if (g->sound_ms != 0 && monotonic_ms() >= g->sound_ms) {
		g->sound_ms = 0;
		group_standing_set(&g->group, SOUND);
	}
	group_step(&g->group);
	question_step(g, monotonic_ms());
	expiry_step(g, monotonic_ms());
	validation_step(g, monotonic_ms());
	renewal_step(g, monotonic_ms());
	return g->is_holding || g->renew_ms != 0 || g->expire_ms != 0 || g->validate_ms != 0 ||
		       g->sound_ms != 0 || group_is_busy(&g->group)
		   ? RETRY_MS
		   : -1;
}

bool grace_is_broken(const struct grace *g)
{
	return g->failures >= FAILURES_MAX;
}
