/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * judge_serving.c: whether each node can serve its shares, by what it publishes (doc/design/serving.md).
 *
 * A node tests again after each change, which takes a moment. Meanwhile its last facts still count, and the report is
 * pending, so that the command can wait for the new ones. Facts that are missing or stay out of date are unknown.
 */
#include "config.h"
#include "judge.h"

#include "lib/smbd/claim.h"

void names_add(struct names *names, const char *name)
{
	char *end = names->text + names->len;
	size_t free_bytes = sizeof(names->text) - names->len;

	if (++names->n <= NAMES_SHOWN)
		names->len +=
		    (size_t)snprintf(end, free_bytes, "%s%.100s", names->n > 1 ? ", " : "", name);
	else
		(void)snprintf(end, free_bytes, " and %zu more", names->n - NAMES_SHOWN);
}

static struct names names_of(json *group)
{
	struct names names = { 0 };

	FOR_EACH_MEMBER (share, field(group, "names"))
		names_add(&names, member_name(share));
	return names;
}

/* ---- what is known ---- */

bool task_judge(struct judge *j, const struct node *n, json *task, const char *what)
{
	const char *error = field_text(task, "error", NULL);
	bool is_first = field(task, "age_ms") == NULL;

	j->is_pending |= error == NULL && (is_first || field(task, "outdated_ms") != NULL);
	if (error == NULL && !is_first && field_number(task, "outdated_ms", 0) < RETEST_MS)
		return true;
	unknown_addf(j, "%s of %s: %s", what, n->name,
		     error != NULL ? error
		     : is_first	   ? "not read yet"
				   : "not read since the last change");
	return false;
}

/* Whether the node's facts are recent */
static bool publishes(struct judge *j, const struct node *n)
{
	uint64_t age_ms = field_number(n->serving, "age_ms", UINT64_MAX);

	if (n->is_recent)
		return true;
	j->is_pending |= n->serving != NULL && (age_ms == UINT64_MAX || age_ms < RETEST_MS);
	unknown_addf(j, "what %s serves: %s", n->name,
		     n->serving == NULL	    ? "no answer in time"
		     : age_ms == UINT64_MAX ? "its cotdb-watch has not reported yet"
					    : "its cotdb-watch has stopped reporting; see its log");
	return false;
}

/* Whether the node has results for its shares. They are tested while Pacemaker has smbd started there. */
static bool tests_shares(struct judge *j, const struct node *n)
{
	bool has_smbd = field_find(n->status, "processes", "program", "smbd") != NULL;

	if (n->is_tested) {
		/* The last configuration is still tested: the file may be on the storage that hangs */
		(void)task_judge(j, n, field(n->serving, "config"), "Samba's configuration");
		return true;
	}
	if (has_smbd && field_is(n->serving, "smbd", "none")) {
		unknown_addf(
		    j,
		    "the shares of %s: they are tested only where smbd is a resource of Pacemaker",
		    n->name);
	} else if (has_smbd) {
		unknown_addf(j, "the shares of %s: Pacemaker has not reported smbd as started",
			     n->name);
		j->is_pending = true;
	}
	return false;
}

static void gaps_judge(struct judge *j, const struct node *n)
{
	FOR_EACH_IN (group, field(n->serving, "shares")) {
		if (field_is(group, "state", "unchecked"))
			not_tested_addf(j, "%s (%s)", names_of(group).text,
					field_text(group, "why", "?"));
		if (!field_is(group, "state", "untested"))
			continue;
		unknown_addf(j, "%s on %s: not tested yet", names_of(group).text, n->name);
		j->is_pending = true;
	}
	if (field_number(n->serving, "shares_omitted", 0) > 0)
		not_tested_addf(j, "whether the nodes agree on all shares: there are too many");
}

/* ---- what does not work ---- */

static const struct fault {
	const char *state, *what, *advice;
	bool is_of_mount;
} faults[] = {
	{ "hangs", "does not answer",
	  "repair the storage, its hosts or its network; users continue when it answers", true },
	{ "not-mounted", "is not mounted",
	  "mount it; if Pacemaker should do that, crm_mon -1rf shows why it has not; if only some "
	  "nodes are "
	  "meant to have it, set 'cotdb:optional = yes' for its shares",
	  true },
	{ "read-only", "is read-only",
	  "repair the filesystem and mount it for writing, or set 'read only = yes' for the share",
	  true },
	{ "missing", "does not exist", "restore the directory, or correct the share's path",
	  false },
	{ "failed", "cannot be used", NULL, false },
};

/* A state from a newer release counts as the last one in the table. */
static const struct fault *fault_of(json *group)
{
	const struct fault *f = faults, *last = faults + sizeof(faults) / sizeof(faults[0]) - 1;

	while (f < last && !field_is(group, "state", f->state))
		f++;
	return f;
}

bool node_has_fault(const struct node *n)
{
	FOR_EACH_IN (group, field(n->serving, "shares"))
		if (shares_state_of(n, group) == SHARES_FAIL)
			return true;
	if (field(n->serving, "awaited_mount") != NULL)
		return true;
	return !field_bool(n->serving, "socket.is_there", true);
}

/* Without service addresses, clients use the nodes' own */
static bool node_is_in_use(const struct judge *j, const struct node *n)
{
	FOR_EACH_IN (address, field(j->inside, "addresses"))
		if (node_has_address(n, address) ||
		    (field(address, "node") == NULL &&
		     !field_bool(address_resource(j, address), "is_disabled", false)))
			return true;
	return field_count(j->inside, "addresses") == 0 ||
	       field_number(n->status, "samba.connections", 0) > 0;
}

static void group_judge(struct judge *j, const struct node *n, enum problem which, json *group)
{
	const struct fault *f = fault_of(group);
	const char *place = field_text(group, "mount", "?"), *why = field_text(group, "why", "");
	json *storage = field_find(n->serving, "storage", "mount", place);
	struct lh_entry *path = first_member(field(group, "paths"));
	struct instance one = { .node = n->name, .advice = f->advice };
	struct names names = names_of(group);

	if (!field_is(storage, "state", "ok"))
		one.for_ms = field_number(storage, "for_ms", 0);
	else if (!f->is_of_mount && path != NULL && lh_entry_v(path) != NULL)
		place = json_object_get_string(lh_entry_v(path));
	if (f->advice != NULL)
		why = "";
	problem_addf(j, which, one, "%s %s: %s %s%s%s", names.n > 1 ? "shares" : "share",
		     names.text, place, f->what, why[0] != '\0' ? ": " : "", why);
}

static void awaited_mount_judge(struct judge *j, const struct node *n, enum problem which)
{
	json *awaited = field(n->serving, "awaited_mount");
	const struct instance one = {
		.node = n->name,
		.affected = which == PROBLEM_SHARE_UNUSABLE
				? "users who connect to it on these nodes wait"
				: NULL,
		.advice = "repair that mount, or detach it with umount --lazy",
	};

	if (awaited != NULL)
		problem_addf(j, which, one, "share %s%s: smbd waits for %s, which does not answer",
			     field_text(awaited, "share", "?"),
			     field_number(awaited, "shares", 1) > 1 ? " and others" : "",
			     field_text(awaited, "mount", "?"));
}

static void faults_judge(struct judge *j, const struct node *n, enum problem which)
{
	FOR_EACH_IN (group, field(n->serving, "shares"))
		if (shares_state_of(n, group) == SHARES_FAIL)
			group_judge(j, n, which, group);
	awaited_mount_judge(j, n, which);
	if (!field_bool(n->serving, "socket.is_there", true))
		problem_addf(j, which,
			     (struct instance){
				 .node = n->name,
				 .advice = "keep other programs from removing it; if it does not "
					   "come back, restart cotdb on that node" },
			     "all shares: cotdb's socket %s is missing",
			     field_text(n->serving, "socket.path", "?"));
}

/* All engines know this, also `cotdb status` */
static void given_up_judge(struct judge *j, const struct node *n)
{
	FOR_EACH_IN (node, field(j->inside, "not_serving"))
		if (field_number(node, "pnn", UINT64_MAX) == n->pnn &&
		    field_bool(node, "has_fault", false))
			problem_addf(j, PROBLEM_NODE_UNFIT, (struct instance){ .node = n->name },
				     "it has given up its service addresses: %s",
				     field_text(node, "why", "?"));
}

static void installed_judge(struct judge *j, const struct node *n)
{
	const char *running = field_text(n->serving, "samba.running", "?"),
		   *installed = field_text(n->serving, "samba.installed", NULL),
		   *error = field_text(n->serving, "samba.error", NULL);
	const struct instance one = { .node = n->name };

	if (error != NULL)
		unknown_addf(j, "which Samba is installed on %s: %s", n->name, error);
	if (!field_bool(n->serving, "samba.is_replaced", false))
		return;
	if (texts_differ(running, installed))
		problem_addf(j, PROBLEM_SAMBA_RESTART_DUE, one, "%s runs, %s is installed",
			     smbd_claim_brief(running), smbd_claim_brief(installed));
	else
		problem_addf(j, PROBLEM_SAMBA_RESTART_DUE, one, "the files of %s were replaced",
			     smbd_claim_brief(running));
}

void judge_serving(struct judge *j)
{
	enum problem which = PROBLEM_NODE_UNFIT;

	FOR_EACH_NODE (n, j) {
		if (n->status == NULL || !node_has_clients(n) || !publishes(j, n))
			continue;
		installed_judge(j, n);
		if (task_judge(j, n, field(n->serving, "check"), "the findings"))
			judge_findings(j, n->status, field(n->serving, "findings"));
		if (!tests_shares(j, n))
			continue;
		n->has_accounts = task_judge(j, n, field(n->serving, "accounts"), "the users");
		n->has_file_ids = task_judge(j, n, field(n->serving, "file_ids"), "the file ids");
		n->has_directories =
		    task_judge(j, n, field(n->serving, "directories"), "the directories");
		if (field(n->serving, "keytab") != NULL)
			(void)task_judge(j, n, field(n->serving, "keytab"), "the keytab");
		if (field(n->serving, "dns_name") != NULL &&
		    task_judge(j, n, field(n->serving, "dns_name"), "the view of DNS"))
			dns_name_judge(j, n);
		gaps_judge(j, n);
		FOR_EACH_IN (group, field(n->serving, "shares"))
			if (shares_state_of(n, group) == SHARES_EXCUSED)
				group_judge(j, n, PROBLEM_SHARE_LIMITED, group);
		if (node_has_fault(n) && node_is_in_use(j, n))
			which = PROBLEM_SHARE_UNUSABLE;
	}
	FOR_EACH_NODE (n, j) {
		bool is_refusing = admission_judge(j, n, node_is_in_use(j, n));

		if (n->is_tested && node_has_fault(n))
			faults_judge(j, n, which);
		else if (!is_refusing && !node_has_wrong_accounts(n))
			given_up_judge(j, n);
	}
}
