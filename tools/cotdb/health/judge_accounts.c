/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * judge_accounts.c: whether a user is the same person, with the same rights and the same home, on every node.
 *
 * Nodes whose smbd is stopped are compared too, because they may have to take over. The names of users and groups are
 * not for `cotdb report`, so they are only in a problem's "users".
 */
#include "config.h"
#include "judge.h"

#include <stdlib.h>
#include "daemon/samba/account_table.h"
#include "tools/common/text_list.h"

/* cotdb-watch notices a new SID this much later at most, and smbd may have started in between */
#define SID_NOTICE_MS 3000U

/* ---- Unix accounts ---- */

struct differences {
	const struct node *first, *n;
	struct names texts[2]; /* by whether they change access */
	bool is_first_lacking[2], is_n_concerned[2], makes_guest;
	struct names uids; /* the texts of those in a uid */
};

static void difference_add(const struct account_difference *d, void *arg)
{
	struct differences *all = arg;
	char *text = account_difference_text(d, all->first->name, all->n->name);
	const bool is_of_first = d->is_ours_lacking && d->kind != ACCOUNT_MEMBER;

	names_add(&all->texts[d->changes_access], text);
	all->is_first_lacking[d->changes_access] |= is_of_first;
	all->is_n_concerned[d->changes_access] |= !is_of_first;
	all->makes_guest |= d->changes_access && d->kind == ACCOUNT_USER_MISSING;
	if (account_difference_is_of_uid(d))
		names_add(&all->uids, text);
	free(text);
}

static void differences_report(struct judge *j, const struct differences *all, bool changes_access)
{
	const size_t count = all->texts[changes_access].n;
	const enum problem which =
	    changes_access ? PROBLEM_ACCOUNTS_DIFFER : PROBLEM_ACCOUNT_MISSING;
	char *detail = text_format(
	    "%zu difference%s between %s and %s%s", count, count > 1 ? "s" : "", all->first->name,
	    all->n->name,
	    changes_access && all->makes_guest ? "; 'map to guest' lets a missing user in" : "");
	struct instance one = { .node = all->n->name,
				.detail = detail,
				.users = all->texts[changes_access].text };

	if (all->is_n_concerned[changes_access])
		problem_add(j, which, one);
	one.node = all->first->name;
	if (all->is_first_lacking[changes_access])
		problem_add(j, which, one);
	free(detail);
}

/* Alerts that were written for release 0.5 know a differing uid only by this name */
static void uids_report(struct judge *j, const struct differences *all)
{
	const struct instance one = { .node = all->n->name,
				      .users = all->uids.text,
				      .advice = "give these users the same uid on all nodes" };

	if (all->uids.n > 0)
		problem_addf(j, PROBLEM_SETTINGS_DIFFER, one, "uids differ from those on %s",
			     all->first->name);
}

static bool has_table(const struct node *n)
{
	return n->is_tested ? n->has_accounts
			    : n->is_recent && field(n->serving, "agreement") != NULL &&
				  field(n->serving, "accounts.error") == NULL &&
				  field(n->serving, "accounts.outdated_ms") == NULL;
}

bool node_has_wrong_accounts(const struct node *n)
{
	return field_is(n->serving, "agreement.result", "fails");
}

/* The node with the highest rank is the one that the others are compared with */
static int rank_of(const struct node *n)
{
	return 8 * !node_has_wrong_accounts(n) + 4 * (field(n->serving, "agreement") != NULL) +
	       2 * !field_bool(n->serving, "agreement.is_new", true) + n->is_tested;
}

const struct node *accounts_reference(const struct node *nodes, size_t n_nodes)
{
	const struct node *best = NULL;

	for (const struct node *n = nodes; n < nodes + n_nodes; n++)
		if (n->is_recent && field(n->serving, "users") != NULL &&
		    (best == NULL || rank_of(n) > rank_of(best)))
			best = n;
	return best;
}

/* Returns whether a difference changes access. *lacks_some: the first node lacks an account that the other has. */
static bool tables_compare(struct judge *j, const struct node *first, const struct node *n,
			   json *scope, bool *lacks_some)
{
	json *ours = account_table_unpack(first->serving),
	     *theirs = account_table_unpack(n->serving);
	struct differences all = { .first = first, .n = n };

	account_tables_compare(ours, theirs, scope, difference_add, &all);
	differences_report(j, &all, true);
	differences_report(j, &all, false);
	uids_report(j, &all);
	if (field_number(ours, "omitted", 0) + field_number(theirs, "omitted", 0) > 0 ||
	    field_bool(scope, "is_partial", false))
		not_tested_addf(
		    j, "whether the nodes agree on all users and groups: there are too many");
	json_object_put(theirs);
	json_object_put(ours);
	*lacks_some = all.is_first_lacking[false];
	return all.texts[true].n > 0;
}

/* A node remembers the ids of the others, which may be down, or may not have found the group yet */
static void lone_report(struct judge *j, const struct node *n)
{
	struct names names = { 0 };

	FOR_EACH_MEMBER (key, field(n->serving, "agreement.unsettled"))
		names_add(&names, member_name(key));
	problem_add(j, PROBLEM_ACCOUNTS_DIFFER,
		    (struct instance){ .node = n->name,
				       .detail = "its ids are not those that the other nodes had",
				       .users = names.n > 0 ? names.text : NULL,
				       .advice =
					   "give these accounts the ids in the file 'accounts' of "
					   "state_dir on that node" });
}

/* Accounts that the first node lacks are compared with the next one that has some of them */
static void tables_judge(struct judge *j)
{
	const struct node *first = accounts_reference(j->nodes, j->nodes_n), *second = NULL;
	json *scope = account_scope_new();
	bool has_difference = false;

	FOR_EACH_NODE (n, j)
		account_scope_merge(scope, n->is_recent ? field(n->serving, "scope") : NULL);
	FOR_EACH_NODE (n, j) {
		bool lacks_some = false, differs;

		if (first == NULL || n == first || !has_table(first) || !has_table(n))
			continue;
		differs = tables_compare(j, first, n, scope, &lacks_some);
		if (lacks_some && !differs && second != NULL)
			differs = tables_compare(j, second, n, scope, &lacks_some);
		else if (lacks_some && !differs)
			second = n;
		has_difference |= differs;
	}
	FOR_EACH_NODE (n, j)
		if (!has_difference && has_table(n) && node_has_wrong_accounts(n))
			lone_report(j, n);
	json_object_put(scope);
}

/* ---- homes ---- */

/* A filesystem that Pacemaker mounts goes with the server, whatever its type */
static bool is_mounted_by_pacemaker(const struct node *n, const char *mount)
{
	FOR_EACH_IN (resource, field(n->cib, "mounts")) {
		const char *path = field_text(resource, "directory", "");

		if (path_is_below(path, mount) &&
		    path[strlen(mount) + strspn(path + strlen(mount), "/")] == '\0')
			return true;
	}
	return false;
}

static void homes_judge(struct judge *j, const struct node *n, json *homes)
{
	const char *mount = field_text(homes, "mount", "?");
	const uint64_t count = field_number(homes, "count", 1);
	struct names users = { 0 };

	if (n->cib == NULL || is_mounted_by_pacemaker(n, mount))
		return;
	FOR_EACH_IN (user, field(homes, "users"))
		names_add(&users, json_object_get_string(user));
	problem_addf(
	    j, PROBLEM_HOME_LOCAL, (struct instance){ .node = n->name, .users = users.text },
	    "share %.100s: %zu home%s on the local filesystem %s", field_text(homes, "share", "?"),
	    (size_t)count, count > 1 ? "s are" : " is", mount);
}

/* ---- the SID ---- */

/* The SID with which the node's smbd has started, if that is no longer the server's; otherwise NULL */
static const char *stale_sid_find(const struct node *n)
{
	const uint64_t age_ms =
	    field_number(field_find(n->status, "processes", "program", "smbd"), "age_ms", 0);

	FOR_EACH_IN (former, field(n->serving, "changes.former_sids")) {
		const char *sid = field_text(former, "sid", NULL);

		if (field_number(former, "ago_ms", 0) + field_number(n->serving, "age_ms", 0) +
			SID_NOTICE_MS <
		    age_ms)
			return texts_differ(sid, field_text(n->serving, "sid", NULL)) ? sid : NULL;
	}
	return NULL;
}

static void sid_judge(struct judge *j, const struct node *n)
{
	const char *expected = field_text(n->serving, "expected_sid", NULL),
		   *sid = field_text(n->serving, "sid", "not set"), *stale = stale_sid_find(n);
	struct instance one = { .node = n->name, .word = expected };

	if (texts_differ(expected, sid)) {
		problem_addf(j, PROBLEM_SID_CHANGED, one, "the SID of %.20s is %s, and was %.80s",
			     field_text(n->serving, "settings.netbios name", "the server"), sid,
			     expected);
	} else if (stale != NULL) {
		one.advice = "smbd reads the SID only when it starts";
		one.command = "cotdb rolling-restart";
		one.word = NULL;
		problem_addf(j, PROBLEM_SID_CHANGED, one, "the SID is %s, but smbd still has %s",
			     sid, stale);
	}
}

void judge_accounts(struct judge *j)
{
	tables_judge(j);
	FOR_EACH_NODE (n, j) {
		if (n->has_accounts)
			sid_judge(j, n);
		FOR_EACH_IN (
		    homes, n->has_directories ? field(n->serving, "directories.local_homes") : NULL)
			homes_judge(j, n, homes);
	}
}
