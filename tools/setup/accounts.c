/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * accounts.c: whether the servers agree on the Unix accounts that decide access (lib/samba/account_scope.h).
 *
 * Before there is a cluster, this node's accounts are compared with those that ssh finds on the others. Once cotdb runs,
 * each node publishes its own, whether or not smbd runs there. So a node that ssh does not reach is compared before smbd
 * first starts, and one that is added later before it is prepared.
 */
#include "config.h"
#include "takeover.h"

#include <poll.h>
#include <stdlib.h>
#include "lib/samba/account_table.h"
#include "lib/monotonic.h"
#include "tools/cotdb/health/health.h"
#include "tools/picture/picture.h"

#define LOOKUPS_MAX 10000U
#define POLL_MS	    250
/* A node notices a change of its accounts within this time, so a difference that ends sooner is none */
#define NOTICE_MS 4000U

/* ---- this node ---- */

/* The shares that the cluster gets from the old server; the caller frees its sections */
static struct smb_conf taken_conf(const struct setup *s)
{
	struct smb_conf conf = { .sections =
				     allocated(calloc(s->n_shares + 1, sizeof(*conf.sections))) };

	if (s->old.conf.n_sections > 0)
		conf.sections[conf.n_sections++] = s->old.conf.sections[0];
	for (size_t i = 0; i < s->n_shares; i++)
		if (s->share[i].old != 0)
			conf.sections[conf.n_sections++] = s->old.conf.sections[s->share[i].old];
	return conf;
}

/* In a child: what the old server and the directories of the shares that are asked for bring */
static int scope_print(const void *arg)
{
	const struct setup *s = arg;
	const char **paths = calloc(s->n_shares + 1, sizeof(*paths));
	const struct smb_conf conf = taken_conf(s);
	json *scope = account_scope_new();
	char *map = takeover_map_text(s);
	size_t n = 0;

	if (paths == NULL ||
	    (conf.n_sections > 0 && !old_server_scope_add(&s->old.all.conf, scope)))
		return 1;
	account_scope_add_config(scope, &conf);
	if (map != NULL)
		account_scope_add_map(scope, map);
	for (size_t i = 0; i < s->n_shares; i++)
		if (!s->share[i].is_homes && storage_mount_point(s, s->share[i].path) != NULL)
			paths[n++] = s->share[i].path;
	account_scope_add_directories(scope, paths, n);
	return fputs(json_object_to_json_string(scope), stdout) < 0;
}

/* The caller's to put; NULL after a refusal */
static json *scope_read(struct setup *s)
{
	json *scope = command_json(scope_print, s);

	if (scope == NULL)
		setup_refuse(
		    s,
		    "cannot read Samba's users, or the groups of the shares' directories, on %s; "
		    "see whether pdbedit -L and ls work",
		    s->node);
	return scope;
}

static int table_print(const void *scope)
{
	static const struct account_source here = { account_source_here, NULL, LOOKUPS_MAX };
	json *table = account_table_read(&here, (json *)(uintptr_t)scope);

	return table == NULL || fputs(json_object_to_json_string(table), stdout) < 0;
}

json *accounts_here(json *scope)
{
	return command_json(table_print, scope);
}

/* ---- differences ---- */

struct differences {
	const char *our_node, *their_node;
	struct texts texts[2]; /* by whether it is our node that lacks a user */
};

static void difference_add(const struct account_difference *d, void *arg)
{
	struct differences *all = arg;
	char *text = account_difference_text(d, all->our_node, all->their_node);

	/* A group that only the other node has counts by its members */
	if (d->kind != ACCOUNT_GROUP_MISSING || !d->is_ours_lacking)
		texts_add(&all->texts[d->kind == ACCOUNT_USER_MISSING && d->is_ours_lacking], "%s",
			  text);
	free(text);
}

/* Takes the advice */
static void differences_describe(struct texts *texts, char *advice, struct texts *to)
{
	enum { MOST_NAMED = 8 };
	const size_t n = texts->n;
	char *all =
	    texts_join(&(struct texts){ texts->text, n < MOST_NAMED ? n : MOST_NAMED }, ", ");

	if (n > 0)
		texts_add(to, "the Unix accounts differ: %s%s; %s", all,
			  n > MOST_NAMED ? ", and more" : "", advice);
	free(all);
	free(advice);
	texts_free(texts);
}

/* Adds a sentence for each of the two nodes that has to change */
static void tables_compare(const char *our_node, json *ours, const char *their_node, json *theirs,
			   json *scope, struct texts *to)
{
	struct differences all = { .our_node = our_node, .their_node = their_node };

	account_tables_compare(ours, theirs, scope, difference_add, &all);
	differences_describe(&all.texts[0], accounts_advice(ours, theirs, their_node, scope, false),
			     to);
	differences_describe(&all.texts[1], accounts_advice(theirs, ours, our_node, scope, true),
			     to);
}

/* ---- through ssh ---- */

/* getent fails if it does not find a key, so a last line shows that the command has run */
static char *peer_ask(const void *node, const char *database, json *keys)
{
	static const char end[] = "\nend\n";
	char *command = text_format(
	    keys == NULL ? "cat /etc/%s && printf '\\nend\\n'"
			 : "_NO_WINBINDD=1 xargs -d '\\n' getent -- %s; printf '\\nend\\n'",
	    database);
	struct texts lines = { .n = 0 };
	char *input, *answer;
	size_t len;

	FOR_EACH_IN (key, keys)
		texts_add(&lines, "%s\n", json_object_get_string(key));
	input = texts_join(&lines, "");
	answer = peers_run(node, command, input);
	len = answer != NULL ? strlen(answer) : 0;
	if (len >= strlen(end) && strcmp(answer + len - strlen(end), end) == 0) {
		answer[len - strlen(end)] = '\0';
	} else {
		free(answer);
		answer = NULL;
	}
	free(input);
	free(command);
	texts_free(&lines);
	return answer;
}

static void peer_compare(struct setup *s, const char *node, json *ours, json *scope)
{
	json *theirs =
	    account_table_read(&(struct account_source){ peer_ask, node, LOOKUPS_MAX }, scope);

	if (theirs != NULL)
		tables_compare(s->node, ours, node, theirs, scope, &s->refusals);
	else
		setup_refuse(s,
			     "cannot read the Unix accounts of %s through ssh; see whether getent "
			     "works there",
			     node);
	json_object_put(theirs);
}

static void new_cluster_check(struct setup *s, json *scope)
{
	json *ours = accounts_here(scope);

	if (ours == NULL)
		setup_refuse(s, "cannot read the Unix accounts of %s; see whether getent works",
			     s->node);
	for (size_t i = 0; ours != NULL && i < s->servers.n; i++) {
		const char *node = s->servers.text[i];

		if (texts_have(&s->reached, node))
			peer_compare(s, node, ours, scope);
		else if (strcmp(node, s->node) != 0 && s->is_takeover)
			texts_add(
			    &s->plan,
			    "compare the Unix accounts of %s, which ssh does not reach; smbd stays "
			    "stopped while they differ",
			    node);
	}
	json_object_put(ours);
}

/* ---- by what the nodes publish ---- */

struct round {
	struct texts refusals, notes;
	char *awaited; /* a node that has not published its accounts yet; NULL: none */
};

static void round_free(struct round *r)
{
	texts_free(&r->refusals);
	texts_free(&r->notes);
	free(r->awaited);
}

/* Whether this run would let users get to that node, or to more of its files */
static bool is_opened(const struct setup *s, const struct node *n)
{
	if (s->stage != SETUP_DONE || (s->n_shares > 0 && !s->is_local && s->plan.n > 0))
		return true;
	return n->is_self
		   ? s->writes_conf
		   : texts_have(&s->peers, n->name) && !field_is(n->serving, "smbd", "started");
}

/* Whether the node's facts have all users of the scope, as they are now */
static bool is_current(const struct node *n, json *scope)
{
	if (!n->is_recent || field(n->serving, "users") == NULL ||
	    field(n->serving, "accounts.outdated_ms") != NULL)
		return false;
	FOR_EACH_MEMBER (m, field(scope, "users"))
		if (!json_object_object_get_ex(field(n->serving, "users"), member_name(m), NULL))
			return field_number(n->serving, "users_omitted", 0) > 0;
	return true;
}

static bool will_publish(const struct node *n)
{
	return node_has_clients(n) && n->role != ROLE_VOTER &&
	       !field_is(n->serving, "smbd", "none");
}

static void node_compare(const struct setup *s, const struct node *first, const struct node *n,
			 json *scope, struct round *r)
{
	json *ours = account_table_unpack(first->serving),
	     *theirs = account_table_unpack(n->serving);

	if (ours != NULL && theirs != NULL)
		tables_compare(first->name, ours, n->name, theirs, scope,
			       is_opened(s, n) || is_opened(s, first) ? &r->refusals : &r->notes);
	json_object_put(theirs);
	json_object_put(ours);
}

/* A new cluster goes by this node, as ssh does */
static struct round round_make(const struct setup *s, json *scope)
{
	struct round r = { .awaited = NULL };
	const struct node *first;
	struct picture picture;

	picture_take(&picture, s->t, NULL);
	first = accounts_reference(picture.nodes, picture.nodes_n);
	FOR_EACH_NODE (n, &picture) {
		account_scope_merge(scope, field(n->serving, "scope"));
		if (n->is_self && s->stage != SETUP_DONE)
			first = n;
		if (r.awaited == NULL && is_opened(s, n) && will_publish(n) &&
		    !is_current(n, scope))
			r.awaited = text_copy(n->name);
	}
	FOR_EACH_NODE (n, &picture)
		if (first != NULL && n != first && n->is_recent && (!s->is_local || n->is_self))
			node_compare(s, first, n, scope, &r);
	picture_end(&picture);
	return r;
}

static void texts_move(struct texts *to, const struct texts *from)
{
	for (size_t i = 0; i < from->n; i++)
		texts_add_once(to, from->text[i]);
}

static void published_check(struct setup *s, json *scope)
{
	const uint64_t begin_ms = monotonic_ms();
	struct round r;

	for (;; (void)poll(NULL, 0, POLL_MS)) {
		r = round_make(s, scope);
		if (monotonic_ms() - begin_ms >= (r.awaited != NULL  ? command_query_ms()
						  : r.refusals.n > 0 ? NOTICE_MS
								     : 0))
			break;
		progress_show(s->t, "comparing", "the Unix accounts", 0, 0);
		round_free(&r);
	}
	if (r.awaited != NULL)
		setup_refuse(s, "%s has not published its Unix accounts; see cotdb health",
			     r.awaited);
	texts_move(&s->refusals, &r.refusals);
	texts_move(&s->notes, &r.notes);
	round_free(&r);
}

void accounts_check(struct setup *s)
{
	const bool is_new = s->stage == SETUP_NEW;
	json *scope;

	if (s->stage == SETUP_HELD || (s->is_local && (is_new || !s->writes_conf)) ||
	    (is_new ? s->servers.n < 2 : !cluster_has_active_cotdb()))
		return;
	if ((scope = s->is_local ? account_scope_new() : scope_read(s)) == NULL)
		return;
	if (is_new) {
		new_cluster_check(s, scope);
	} else {
		/* An old server's users may have been deleted since */
		json_object_object_add(scope, "users", json_object_new_object());
		published_check(s, scope);
	}
	json_object_put(scope);
}

int accounts_check_live(struct setup *s)
{
	json *scope = s->servers.n > 1 ? scope_read(s) : NULL;

	if (scope != NULL)
		published_check(s, scope);
	json_object_put(scope);
	return s->refusals.n > 0 ? report_refusals(s, "smbd stays stopped") : 0;
}
