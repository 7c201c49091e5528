/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * agreement.c: which node is wrong when two have different Unix accounts. That one fails the test "accounts", and so gives
 * up its service addresses. All of this runs in the job of accounts.c.
 *
 * With two nodes there is no majority, so each node remembers the ids that the cluster has had, in the file "accounts" of
 * state_dir. An id is *settled* on a node whose account has the remembered one.
 *
 *   Nobody contradicts an id that is not remembered yet       it is remembered
 *   Another node has the same id, and nobody contradicts it   it replaces the remembered one
 *   Two nodes differ, and the id is settled on only one       the other remembers that one's, and is wrong
 *   ... on both, or on neither                                 nobody knows, and only `cotdb health` reports it
 *
 * So when finance has gid 1001 on A and B, and groupmod gives it 1005 on B, B is wrong. It stays wrong through restarts, and
 * while A is down, until it has 1001 again or A has 1005, too.
 *
 * The members of a group change in everyday work, node by node, and then the node that was changed first is the right one.
 * So members, like missing users, count only against a *new* node: one that has never agreed with the others.
 *
 * The file is { "format": 1, "is_new": false, "has_met": true, "is_wrong": false, "ids": { "user bob": "1000:1000" } }.
 * A node that cannot read it is new.
 */
#include "config.h"
#include "watch.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "daemon/common/state_file.h"
#include "lib/cotdb.h"
#include "lib/protocol.h"
#include "lib/status/ask.h"

#define ASK_MS 3000
/* In place of a remembered id, so that a node cannot settle its own while it is alone */
#define DISPUTED	   "disputed"
#define UNSETTLED_MAX	   100	/* that are listed; with more, no id counts as settled */
#define SETTLED_GROUPS_MAX 2000 /* that are listed; the others do not count as settled */

/* ---- the other nodes ---- */

static void peer_ask(struct cotdb *h, uint32_t pnn, struct account_peers *peers)
{
	const struct cotdb_control question = { .pnn = pnn, .opcode = COTDB_CONTROL_SERVING };
	struct cotdb_reply reply;
	json *facts = NULL;

	if (cotdb_control(h, &question, &reply) != 0) {
		peers->has_silent = true;
	} else if (reply.status != 0 || status_parse(reply.data, reply.len_bytes, &facts) != 0) {
		peers->has_unknown = peers->has_older = true; /* releases before 0.4 refuse */
	} else if (strcmp(field_text(facts, "smbd", ""), "none") != 0) {
		peers->has_unknown |= field(facts, "agreement") == NULL;
		peers->has_older |=
		    field(facts, "smbd") != NULL && field(facts, "directories") == NULL;
		if (field(facts, "users") != NULL)
			json_object_array_add(peers->facts, json_object_get(facts));
	}
	json_object_put(facts);
}

void account_peers_ask(const struct watch *w, struct account_peers *peers)
{
	struct cotdb *h = NULL;
	json *status = NULL;

	*peers = (struct account_peers){ .facts = json_object_new_array() };
	peers->has_silent = !w->is_active ||
			    cotdb_connect(&h, w->options.text[OPTION_socket], ASK_MS) != 0 ||
			    status_ask(h, w->pnn, &status) != 0;
	FOR_EACH_IN (node, field(status, "nodes"))
		if (field_number(node, "pnn", w->pnn) != w->pnn &&
		    strcmp(field_text(node, "state", ""), "active") == 0)
			peer_ask(h, (uint32_t)field_number(node, "pnn", 0), peers);
	json_object_put(status);
	if (h != NULL)
		cotdb_close(h);
}

/* ---- ids ---- */

struct key {
	char text[300];
};

static struct key key_of(bool is_group, const char *name)
{
	struct key key;

	(void)snprintf(key.text, sizeof(key.text), "%s %s", is_group ? "group" : "user", name);
	return key;
}

static bool is_group_key(const char *key)
{
	return strncmp(key, "group ", strlen("group ")) == 0;
}

/* The ids of a table's users and groups, by key; null: the node lacks the account. With a scope, only its groups. The
 * caller's to put. */
static json *ids_of(json *table, json *scope)
{
	json *ids = json_object_new_object();
	char text[48];

	FOR_EACH_MEMBER (m, field(table, "users")) {
		(void)snprintf(text, sizeof(text), "%s:%s", field_text(lh_entry_v(m), "uid", ""),
			       field_text(lh_entry_v(m), "gid", ""));
		add_text(ids, key_of(false, member_name(m)).text,
			 lh_entry_v(m) != NULL ? text : NULL);
	}
	FOR_EACH_MEMBER (m, field(table, "groups"))
		if (scope == NULL || account_group_is_in(scope, member_name(m), lh_entry_v(m)))
			add_text(ids, key_of(true, member_name(m)).text,
				 field_text(lh_entry_v(m), "gid", NULL));
	return ids;
}

struct judgement {
	json *ours;	  /* ids, of all groups */
	json *remembered; /* ids */
	json *disputed, *shared,
	    *unknown; /* sets of keys: a peer has another id, the same, or has not said */
	bool is_new, is_wrong, has_difference;
	bool has_met; /* another node, ever */

	/* The peer that is being compared */
	json *agreement, *theirs;
};

static void judgement_free(struct judgement *j)
{
	json_object_put(j->ours);
	json_object_put(j->remembered);
	json_object_put(j->disputed);
	json_object_put(j->shared);
	json_object_put(j->unknown);
}

static bool is_equal_in(json *a, json *b, const char *key)
{
	return json_object_equal(json_object_object_get(a, key), json_object_object_get(b, key));
}

/* A node publishes all of /etc/group, but remembers only the groups that have counted there */
static bool is_settled_there(json *agreement, const char *key)
{
	return field(agreement, "unsettled") != NULL &&
	       !json_object_object_get_ex(field(agreement, "unsettled"), key, NULL) &&
	       (!is_group_key(key) ||
		json_object_object_get_ex(field(agreement, "settled_groups"), key, NULL));
}

static void difference_judge(const struct account_difference *d, void *arg)
{
	struct judgement *j = arg;
	const struct key key = key_of(d->kind == ACCOUNT_GROUP_ID, d->name);

	j->has_difference |= d->changes_access;
	if (d->kind != ACCOUNT_USER_IDS && d->kind != ACCOUNT_GROUP_ID) {
		j->is_wrong |= d->changes_access && j->is_new &&
			       !field_bool(j->agreement, "is_new", true) &&
			       (d->kind != ACCOUNT_USER_MISSING || d->is_ours_lacking);
		return;
	}
	json_object_object_add(j->disputed, key.text, NULL);
	if (is_equal_in(j->ours, j->remembered, key.text) ||
	    !is_settled_there(j->agreement, key.text))
		return;
	json_object_object_add(j->remembered, key.text,
			       json_object_get(json_object_object_get(j->theirs, key.text)));
	j->is_wrong = true;
}

static void peer_judge(struct judgement *j, json *table, json *scope, json *facts)
{
	json *their_table = account_table_unpack(facts);

	j->agreement = field(facts, "agreement");
	j->theirs = ids_of(their_table, NULL);
	account_tables_compare(table, their_table, scope, difference_judge, j);
	FOR_EACH_MEMBER (m, j->ours) {
		const char *key = member_name(m);

		if (is_equal_in(j->ours, j->theirs, key))
			json_object_object_add(j->shared, key, NULL);
		else if (!is_group_key(key) && j->agreement != NULL &&
			 field_number(their_table, "omitted", 0) == 0 &&
			 account_scope_has(scope, "users", key + 5) &&
			 !json_object_object_get_ex(j->theirs, key, NULL))
			json_object_object_add(j->unknown, key, NULL);
	}
	json_object_put(j->theirs);
	json_object_put(their_table);
}

static bool set_has(json *set, const char *key)
{
	return json_object_object_get_ex(set, key, NULL);
}

/* Remembers the ids of the scope that nobody contradicts, and forgets those of accounts that are gone */
static void ids_settle(struct judgement *j, json *in_scope, bool is_complete)
{
	json *kept = json_object_new_object();

	FOR_EACH_MEMBER (m, j->ours) {
		const char *key = member_name(m);
		json *id = json_object_object_get(j->remembered, key);

		if (is_complete && lh_entry_v(m) != NULL && !set_has(j->disputed, key) &&
		    !set_has(j->unknown, key) && set_has(id == NULL ? in_scope : j->shared, key))
			id = lh_entry_v(m);
		if (id != NULL)
			json_object_object_add(kept, key, json_object_get(id));
		else if (set_has(j->disputed, key))
			add_text(kept, key, DISPUTED);
	}
	json_object_put(j->remembered);
	j->remembered = kept;
}

/* A set of keys; the caller's to put. *deviates: an id differs from the remembered one. */
static json *unsettled_find(const struct judgement *j, json *in_scope, bool *deviates)
{
	json *unsettled = json_object_new_object();

	FOR_EACH_MEMBER (m, j->ours) {
		const char *key = member_name(m);
		const char *remembered =
		    json_object_get_string(json_object_object_get(j->remembered, key));

		if (lh_entry_v(m) == NULL || is_equal_in(j->ours, j->remembered, key) ||
		    !(set_has(in_scope, key) || set_has(j->disputed, key) ||
		      set_has(j->remembered, key)))
			continue;
		*deviates |= remembered != NULL && strcmp(remembered, DISPUTED) != 0;
		add_bool(unsettled, key, true);
	}
	return unsettled;
}

/* A set of keys; the caller's to put */
static json *settled_groups_find(const struct judgement *j)
{
	json *settled = json_object_new_object();

	FOR_EACH_MEMBER (m, j->remembered)
		if (is_group_key(member_name(m)) &&
		    is_equal_in(j->ours, j->remembered, member_name(m)) &&
		    json_object_object_length(settled) < SETTLED_GROUPS_MAX)
			add_bool(settled, member_name(m), true);
	return settled;
}

/* ---- the file ---- */

/* Without the file the node is new at its next start, which only makes it give way to others */
static void memory_write(const char *path, json *before, const struct judgement *j)
{
	json *now = json_object_new_object();
	char *text;

	add_number(now, "format", 1);
	add_bool(now, "is_new", j->is_new);
	add_bool(now, "has_met", j->has_met);
	add_bool(now, "is_wrong", j->is_wrong);
	json_object_object_add(now, "ids", json_object_get(j->remembered));
	if (!json_object_equal(before, now)) {
		text = must_copy(json_object_to_json_string_ext(now, JSON_C_TO_STRING_PRETTY));
		(void)state_file_replace(path,
					 &(struct state_text){ .p = text, .len = strlen(text) });
		free(text);
	}
	json_object_put(now);
}

/* The caller's to put; NULL: there is none */
static json *memory_read(const char *path)
{
	json *memory = json_object_from_file(path);

	if (field_number(memory, "format", 0) == 1)
		return memory;
	json_object_put(memory);
	return NULL;
}

/* ---- the verdict ---- */

/* Whether this node knows which groups count, including those that own directories */
static bool knows_scope(const struct watch *w, const struct account_peers *peers)
{
	FOR_EACH_IN (facts, peers->facts)
		if (!field_bool(facts, "agreement.is_new", true) &&
		    field(facts, "directories.local_homes") != NULL)
			return true;
	return w->directories_json != NULL;
}

/* Whether no node could contradict this one without having done so. One that is alone speaks for the cluster only if it
 * serves, and has either agreed with the others before, or never met them. */
static bool has_heard_all(const struct watch *w, const struct account_peers *peers,
			  const struct judgement *j)
{
	if (peers->has_silent || peers->has_unknown)
		return false;
	return json_object_array_length(peers->facts) > 0 ||
	       (w->smbd == SMBD_STARTED && !(j->is_new && j->has_met));
}

json *agreement_judge(const struct watch *w, json *table, json *scope,
		      const struct account_peers *peers)
{
	struct judgement j = { .ours = ids_of(table, NULL),
			       .remembered = json_object_new_object(),
			       .disputed = json_object_new_object(),
			       .shared = json_object_new_object(),
			       .unknown = json_object_new_object() };
	json *to = json_object_new_object(), *in_scope = ids_of(table, scope), *memory, *unsettled;
	bool is_complete, deviates = false;
	char path[PATH_MAX];

	(void)snprintf(path, sizeof(path), "%s/accounts", w->options.text[OPTION_state_dir]);
	memory = memory_read(path);
	j.is_new = field_bool(memory, "is_new", true);
	j.has_met =
	    field_bool(memory, "has_met", false) || json_object_array_length(peers->facts) > 0;
	FOR_EACH_MEMBER (m, field(memory, "ids"))
		json_object_object_add(j.remembered, member_name(m),
				       json_object_get(lh_entry_v(m)));
	FOR_EACH_IN (facts, peers->facts)
		peer_judge(&j, table, scope, facts);
	is_complete = has_heard_all(w, peers, &j);
	ids_settle(&j, in_scope, is_complete);
	unsettled = unsettled_find(&j, in_scope, &deviates);
	j.is_wrong |= field_bool(memory, "is_wrong", false) && deviates;
	j.is_new &= !is_complete || j.has_difference || !knows_scope(w, peers);
	memory_write(path, memory, &j);

	add_text(to, "result",
		 serving_result_names[j.is_wrong		      ? SERVING_FAILS
				      : j.is_new && peers->has_silent ? SERVING_UNKNOWN
								      : SERVING_WORKS]);
	add_bool(to, "is_new", j.is_new);
	add_bool(to, "is_open",
		 j.is_wrong || first_member(j.unknown) != NULL ||
		     (j.is_new && w->smbd == SMBD_STARTED && !peers->has_older));
	json_object_object_add(to, "unsettled",
			       json_object_object_length(unsettled) <= UNSETTLED_MAX
				   ? json_object_get(unsettled)
				   : NULL);
	json_object_object_add(to, "settled_groups", settled_groups_find(&j));
	json_object_put(unsettled);
	json_object_put(memory);
	json_object_put(in_scope);
	judgement_free(&j);
	return to;
}
