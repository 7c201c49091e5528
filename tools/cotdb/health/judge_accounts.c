/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * judge_accounts.c: whether a user is the same person, with the same rights and the same home, on every node.
 *
 * Nodes whose smbd is stopped are compared too, because they may have to take over. The names of users and groups are
 * not for `cotdb report`, so they are only in a problem's "users", and in notes.
 */
#include "config.h"
#include "judge.h"

#include <stdlib.h>
#include <strings.h>
#include "lib/samba/account_table.h"
#include "tools/common/text_list.h"

/* cotdb-watch notices a new SID this much later at most, and smbd may have started in between */
#define SID_NOTICE_MS 3000U

/* ---- Unix accounts ---- */

/* Differences that are reported together, because they have the same effect and the same fix */
struct bundle {
	struct names texts;
	bool is_first_lacking, is_n_concerned, makes_guest, has_missing;
};

struct differences {
	const struct node *first, *n;
	struct bundle local[2], directory[2]; /* by whether they change access */
	struct names lagging; /* the texts of those that caches explain, which are in no bundle */
	struct names uids;    /* the users who have another uid on one node */
	struct names missing; /* the users whom one node lacks */
};

/* Whether the nodes' caches explain the difference. That takes a node which times it. */
static bool is_lagging(const struct differences *all, const struct account_difference *d)
{
	const struct node *const both[] = { all->first, all->n };
	bool is_timed = false;

	if (!d->may_be_cached)
		return false;
	for (size_t i = 0; i < 2; i++) {
		json *lag = field(both[i]->serving, "cache_lag");

		if (field_bool(both[i]->serving, "agreement.is_new", true) ||
		    json_object_object_get_ex(field(lag, "overdue"),
					      account_difference_label(d).text, NULL))
			return false;
		is_timed |= lag != NULL;
	}
	return is_timed;
}

static void difference_add(const struct account_difference *d, void *arg)
{
	struct differences *all = arg;
	struct bundle *by_access =
	    account_difference_has_directory(d) ? all->directory : all->local;
	struct bundle *b = &by_access[d->changes_access];
	char *text = account_difference_text(d, all->first->name, all->n->name);
	const bool is_of_first = d->is_ours_lacking && d->kind != ACCOUNT_MEMBER;

	if (is_lagging(all, d)) {
		names_add(&all->lagging, text);
	} else {
		names_add(&b->texts, text);
		b->is_first_lacking |= is_of_first;
		b->is_n_concerned |= !is_of_first;
		b->makes_guest |= d->changes_access && d->kind == ACCOUNT_USER_MISSING;
		b->has_missing |= d->ours == NULL || d->theirs == NULL;
	}
	if (account_difference_is_of_uid(d))
		names_add(&all->uids, d->name);
	if (d->kind == ACCOUNT_USER_MISSING)
		names_add(&all->missing, d->name);
	free(text);
}

/* one: its fix, if that is not the usual one */
static void bundle_report(struct judge *j, const struct differences *all, const struct bundle *b,
			  enum problem which, struct instance one)
{
	char *detail = text_format("%zu difference%s between %s and %s%s", b->texts.n,
				   b->texts.n > 1 ? "s" : "", all->first->name, all->n->name,
				   b->makes_guest ? "; 'map to guest' lets a missing user in" : "");

	one.detail = detail;
	one.users = b->texts.text;
	one.node = all->n->name;
	if (b->is_n_concerned)
		problem_add(j, which, one);
	one.node = all->first->name;
	if (b->is_first_lacking)
		problem_add(j, which, one);
	free(detail);
}

#define DIRECTORY_ADVICE                                                                           \
	"see that all nodes get these accounts from the same directory service, and not from "     \
	"/etc/passwd or /etc/group; then empty the cache on each node, with sssd"

/* A node whose sssd has died lacks all of its accounts, and emptying its cache does not help */
static struct instance directory_fix(const struct bundle *b)
{
	return (struct instance){
		.advice = b->has_missing
			      ? "first see whether the directory service's client, such as sssd, "
				"runs on the node that lacks them, and start it if not; "
				"next " DIRECTORY_ADVICE
			      : DIRECTORY_ADVICE,
		.command = "sss_cache -E"
	};
}

static void differences_report(struct judge *j, const struct differences *all)
{
	static const struct instance local = { .advice = NULL };
	const struct bundle *directory = all->directory;

	bundle_report(j, all, &all->local[true], PROBLEM_ACCOUNTS_DIFFER, local);
	bundle_report(j, all, &directory[true], PROBLEM_ACCOUNTS_DIFFER,
		      directory_fix(&directory[true]));
	bundle_report(j, all, &all->local[false], PROBLEM_ACCOUNT_MISSING, local);
	bundle_report(j, all, &directory[false], PROBLEM_ACCOUNT_MISSING,
		      directory_fix(&directory[false]));
	if (all->lagging.n > 0)
		note_addf(
		    j,
		    "a change in the directory service has not reached each node's cache yet: %s",
		    all->lagging.text);
	/* Alerts that were written for release 0.5 know these only by this name */
	if (all->uids.n > 0)
		problem_addf(
		    j, PROBLEM_SETTINGS_DIFFER,
		    (struct instance){ .node = all->n->name,
				       .users = all->uids.text,
				       .advice = "give these users the same uid on all nodes, as "
						 "accounts-differ says" },
		    "uids differ from those on %s", all->first->name);
	if (all->missing.n > 0)
		problem_addf(j, PROBLEM_SETTINGS_DIFFER,
			     (struct instance){
				 .node = all->n->name,
				 .users = all->missing.text,
				 .advice = "follow the fix of account-missing or accounts-differ, "
					   "which names the node that lacks these users" },
			     "some users exist either there or on %s, but not on both",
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
	differences_report(j, &all);
	if (field_number(ours, "omitted", 0) + field_number(theirs, "omitted", 0) > 0 ||
	    field_bool(scope, "is_partial", false))
		not_tested_addf(
		    j, "whether the nodes agree on all users and groups: there are too many");
	json_object_put(theirs);
	json_object_put(ours);
	*lacks_some = all.local[false].is_first_lacking || all.directory[false].is_first_lacking;
	return all.local[true].texts.n + all.directory[true].texts.n > 0;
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

/* The nodes find Samba's users only in passdb.tdb */
static void backend_judge(struct judge *j, const struct node *n)
{
	const char *backend = json_object_get_string(
	    json_object_object_get(field(n->serving, "settings"), "passdb backend"));

	if (backend != NULL && strcasecmp(backend, "tdbsam") != 0)
		not_tested_addf(
		    j, "the ids, groups and homes of Samba's users (passdb backend = %.40s)",
		    backend);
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

static void users_homes_report(struct judge *j, const struct node *n, json *homes,
			       const char *mount)
{
	const uint64_t count = field_number(homes, "count", 1);
	struct names users = { 0 };
	struct instance one = { .node = n->name, .users = users.text };
	json *table = account_table_unpack(n->serving);

	FOR_EACH_IN (user, field(homes, "users")) {
		char *name = text_copy(json_object_get_string(user));

		names_add(&users, name);
		if (account_origin_of(json_object_object_get(
			field(table, "users"), account_key(name))) == ORIGIN_DIRECTORY)
			one.advice = "move the directory to the cluster filesystem, and enter the "
				     "new path where the "
				     "account is kept, in the directory service or in /etc/passwd; "
				     "or add the user to "
				     "the share's 'invalid users'";
		free(name);
	}
	json_object_put(table);
	problem_addf(
	    j, PROBLEM_HOME_LOCAL, one, "share %.100s: %zu home%s on the local filesystem %s",
	    field_text(homes, "share", "?"), (size_t)count, count > 1 ? "s are" : " is", mount);
}

static void homes_judge(struct judge *j, const struct node *n, json *homes)
{
	const char *mount = field_text(homes, "mount", "?");
	const struct instance template = {
		.node = n->name,
		.affected =
		    "the domain's users find other files, or none, after an address has moved",
		.advice = "move the homes to the cluster filesystem, and set 'template homedir' "
			  "in [global] to their new path, such as /clusterfs/home/%U; then run "
			  "this on each node",
		.command = "smbcontrol all reload-config"
	};

	if (n->cib == NULL || is_mounted_by_pacemaker(n, mount))
		return;
	if (field(homes, "count") != NULL)
		users_homes_report(j, n, homes, mount);
	if (field_bool(homes, "has_template", false))
		problem_addf(j, PROBLEM_HOME_LOCAL, template,
			     "share %.100s: 'template homedir' is on the local filesystem %s",
			     field_text(homes, "share", "?"), mount);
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
			     field_text(n->serving, "settings.netbios name", "the cluster"), sid,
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
		if (n->has_accounts) {
			backend_judge(j, n);
			sid_judge(j, n);
		}
		FOR_EACH_IN (
		    homes, n->has_directories ? field(n->serving, "directories.local_homes") : NULL)
			homes_judge(j, n, homes);
	}
}
