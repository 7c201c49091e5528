/* SPDX-License-Identifier: GPL-3.0-or-later */
/* judge_daemons.c: what each engine reports about its processes, corosync, Pacemaker, the recovery lock and long waits */
#include "config.h"
#include "judge.h"

#include <inttypes.h>

#define SLOW_RECOVERY_MS 60000U
#define REPEATED_CRASHES 3U

static void restart_judge(struct judge *j, const struct node *n, struct instance one)
{
	enum problem which = strcmp(one.detail, "cotdb-engine") == 0 ? PROBLEM_ENGINE_RESTARTED
								     : PROBLEM_HELPER_RESTARTED;
	const char *log_file = field_text(n->status, "options.log_file", "");

	if (log_file[0] == '/') {
		one.advice = problem_table[which].advice;
		one.command = "tail -n 100 FILE";
		one.word = log_file;
	}
	problem_add(j, which, one);
}

static void processes_judge(struct judge *j, const struct node *n)
{
	uint64_t window_ms = field_number(n->status, "timeouts_ms.restart_window", 0);
	uint64_t crashes = field_number(n->status, "samba.recent_crashes", 0);

	if (crashes >= REPEATED_CRASHES)
		problem_addf(j, PROBLEM_SMBD_CRASHED, (struct instance){ .node = n->name },
			     "%" PRIu64 " within the last hour", crashes);
	FOR_EACH_IN (process, field(n->status, "processes")) {
		const char *program = field_text(process, "program", "?");
		struct instance one = { .node = n->name,
					.word = field_text(process, "pid", NULL),
					.detail = program };

		if (field_bool(process, "is_suspended", false))
			problem_add(j,
				    strncmp(program, "cotdb", 5) == 0 ? PROBLEM_PROCESS_SUSPENDED
								      : PROBLEM_SMBD_SUSPENDED,
				    one);
		one.for_ms = field_number(process, "age_ms", 0);
		if (field_bool(process, "is_restarted", false) && one.for_ms < window_ms)
			restart_judge(j, n, one);
	}
}

static void corosync_judge(struct judge *j, const struct node *n)
{
	struct instance one = { .node = n->name };

	FOR_EACH_IN (peer, field(n->status, "nodes")) {
		/* If a node is down, so are all links to it */
		if (field_is(peer, "state", "absent"))
			continue;
		FOR_EACH_IN (link, field(peer, "corosync_links_down"))
			problem_addf(j, PROBLEM_COROSYNC_LINK_DOWN, one, "link %d to %s",
				     json_object_get_int(link), field_text(peer, "name", "?"));
	}
	one.for_ms = field_number(n->status, "corosync.undelivered_ms", 0);
	if (one.for_ms >= STALLED_MS)
		problem_add(j, PROBLEM_COROSYNC_STALLED, one);
}

/* The gate may be closed on an active node, whose view began without the lock */
static void recovery_lock_judge(struct judge *j, const struct node *n)
{
	json *gate = field_find(n->status, "gates", "name", "recovery-lock");
	struct instance one = { .node = n->name,
				.for_ms = field_number(n->status, "recovery_lock.waiting_ms", 0) };

	if (one.for_ms > field_number(n->status, "recovery_lock.timeout_ms", UINT64_MAX)) {
		problem_addf(j, PROBLEM_RECOVERY_LOCK, one, "no answer from %s",
			     field_text(n->status, "recovery_lock.path", "?"));
	} else if (field_is(n->status, "view", "active") && !field_bool(gate, "is_open", true) &&
		   !field_is(gate, "reason", "none") && !field_is(gate, "reason", "lock-pending")) {
		one.for_ms = field_number(gate, "waiting_ms", 0);
		problem_addf(j, PROBLEM_RECOVERY_LOCK, one, "%s: %s",
			     field_text(gate, "sentence", "?"), field_text(gate, "text", ""));
	}
}

/* The holder's node and the nodes that wait for it report the same lock */
static void wait_judge(struct judge *j, const struct node *n, json *wait)
{
	struct instance one = { .node = n->name, .for_ms = field_number(wait, "waited_ms", 0) };
	const char *fix = field_text(wait, "cure", "");
	/* A lock of the daemon itself has no fix */
	bool is_of_client = field(wait, "holder") != NULL && fix[0] != '\0';

	if (one.for_ms < LONG_WAIT_MS)
		return;
	if (is_of_client &&
	    (field_is(wait, "holder.state", "?") || field_is(wait, "holder.state", "Z"))) {
		one.node = one.word = field_text(wait, "holder.node", NULL);
		one.advice = "if this persists, have that node fenced";
		one.command = "stonith_admin --reboot NODE";
		problem_addf(
		    j, PROBLEM_LOCK_HELD, one, "process %s has ended, and left a lock in %s",
		    field_text(wait, "holder.pid", "?"), field_text(wait, "database", "?"));
	} else if (is_of_client &&
		   !field_is(wait, "holder.state", "D")) { /* D: no signal ends it */
		one.node = field_text(wait, "holder.node", NULL);
		one.word = field_text(wait, "holder.pid", NULL);
		problem_addf(j, PROBLEM_LOCK_HELD, one, "process %s (%s) has a lock in %s%s",
			     field_text(wait, "holder.pid", "?"),
			     field_text(wait, "holder.program", "?"),
			     field_text(wait, "database", "?"),
			     field_is(wait, "holder.state", "T") ? ", and is suspended" : "");
	} else if (node_serves(n) && !j->awaits_fencing) { /* else the cause has been reported */
		one.advice = fix[0] != '\0' ? fix : NULL;
		one.detail = field_text(wait, "sentence", NULL);
		problem_add(j, PROBLEM_LONG_WAIT, one);
	}
}

static void daemon_judge(struct judge *j, const struct node *n)
{
	struct instance one = { .node = n->name };

	processes_judge(j, n);
	corosync_judge(j, n);
	recovery_lock_judge(j, n);
	FOR_EACH_IN (wait, field(n->status, "waiting.list"))
		wait_judge(j, n, wait);
	if (!node_serves(n))
		return;
	if (!field_bool(n->status, "pacemaker.is_connected", true))
		problem_addf(j, PROBLEM_PACEMAKER_DOWN, one, "%s",
			     field_text(n->status, "pacemaker.text", ""));
	one.for_ms = j->awaits_fencing ? 0 : field_number(n->status, "recovery.since_ms", 0);
	if (!field_bool(n->status, "recovery.is_over", true) && one.for_ms >= SLOW_RECOVERY_MS)
		problem_addf(j, PROBLEM_SLOW_RECOVERY, one, "in phase %s",
			     field_text(n->status, "recovery.phase", "?"));
}

void judge_daemons(struct judge *j)
{
	const char *version = NULL, *first = NULL;

	FOR_EACH_NODE (n, j) {
		const char *other = field_text(n->status, "version", NULL);

		daemon_judge(j, n);
		if (version == NULL) {
			version = other;
			first = n->name;
		}
		if (texts_differ(other, version))
			problem_addf(j, PROBLEM_MIXED_VERSIONS,
				     (struct instance){ .node = n->name }, "%s, while %s has %s",
				     other, first, version);
	}
}
