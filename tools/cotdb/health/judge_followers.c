/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * judge_followers.c: the NFS servers and CTDB's event scripts, by what Pacemaker has noted of them.
 *
 * They have no part in a node's readiness, so their faults keep no command from working on SMB.
 */
#include "config.h"
#include "judge.h"

#define START_MS 30000U /* for Pacemaker to start one, once its address or cotdb is there */

/* An NFS instance stays degraded for these reasons until the next reload (reload_judge() in agent/nfs_keeper/steps.in) */
static void reload_explain(const char *why, struct instance *one)
{
	if (strstr(why, "not reloaded: ") == why)
		one->affected = "NFS clients still get the old exports, including any access that "
				"you meant to remove";
	else if (strstr(why, " is not served since the reload") != NULL)
		one->affected = "the NFS clients of that export";
	else
		return;
	one->advice = "correct what cotdb check reports, and then reload again on each node";
	one->command = "pkill -HUP -x ganesha.nfsd";
}

static void follower_judge(struct judge *j, json *follower)
{
	const enum problem which =
	    field_is(follower, "agent", "nfs") ? PROBLEM_NFS_DOWN : PROBLEM_SCRIPTS_FAILING;
	const char *id = field_text(follower, "resource", "?");
	const char *why = field_text(follower, "why", "see Pacemaker's log");
	struct instance one = { .node = field_text(follower, "node", "?"),
				.for_ms = field_number(follower, "for_ms", 0),
				.word = id };

	if (field_is(follower, "state", "failed")) {
		problem_addf(j, which, one, "%s has failed: %s", id, why);
	} else if (field_is(follower, "state", "restarted")) {
		/* One that keeps failing soon after its start is nearly always in this state */
		one.advice = "fix the cause; this ends after the failure-timeout, or at once after";
		problem_addf(j, which, one, "%s was restarted after a failure: %s", id, why);
	} else if (field_is(follower, "state", "degraded")) {
		one.advice = "fix the cause; the next monitor then ends this";
		if (which == PROBLEM_NFS_DOWN)
			reload_explain(why, &one);
		problem_addf(j, which, one, "%s is degraded: %s", id, why);
	} else if (field_number(follower, "for_ms", START_MS) < START_MS) {
		note_addf(j, "%s is stopping or starting on %s", id, one.node);
		j->is_pending = true;
	} else {
		one.advice = "look for a ban or another constraint that keeps it from its place";
		one.command = "crm_resource --constraints --resource RESOURCE";
		problem_addf(j, which, one, "%s should run, but does not", id);
	}
}

void judge_followers(struct judge *j)
{
	FOR_EACH_IN (follower, field(j->facts, "pacemaker.followers"))
		if (!field_is(follower, "state", "runs"))
			follower_judge(j, follower);
}
