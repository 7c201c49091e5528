/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * agreement_json.c: makes the input of agreement_decide() from the nodes' facts and the file "accounts" of state_dir, and
 * writes its verdict back to both. All of this runs in the job of accounts.c. The file is
 *
 *   { "format": 1, "is_new": false, "has_met": true, "is_wrong": false,
 *     "ids": { "user bob": "1000:100", "group staff": "50", "group clerks": "disputed" } }
 *
 * A node that cannot read it is new.
 */
#include "config.h"
#include "agreement.h"
#include "watch.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "daemon/common/state_file.h"

#define DISPUTED	   "disputed"
#define UNSETTLED_MAX	   100	/* that are listed; with more, no id counts as settled */
#define SETTLED_GROUPS_MAX 2000 /* that are listed; the others do not count as settled */

/* ---- the file ---- */

struct id_text {
	char text[24];
};

static struct id_text id_format(struct account_id id, bool is_group)
{
	struct id_text t = { DISPUTED };

	if (id.state == ID_KNOWN && is_group)
		(void)snprintf(t.text, sizeof(t.text), "%" PRIu32, id.gid);
	else if (id.state == ID_KNOWN)
		(void)snprintf(t.text, sizeof(t.text), "%" PRIu32 ":%" PRIu32, id.uid, id.gid);
	return t;
}

/* Any text that id_format() does not make of an id counts as disputed. text may be NULL. */
static struct account_id id_parse(const char *text, bool is_group)
{
	struct account_id id = { .state = ID_KNOWN };
	const char *colon;

	if (text == NULL)
		return (struct account_id){ .state = ID_NONE };
	colon = strchr(text, ':');
	id.uid = is_group ? 0 : (uint32_t)strtoul(text, NULL, 10);
	id.gid = (uint32_t)strtoul(colon != NULL ? colon + 1 : text, NULL, 10);
	if (strcmp(id_format(id, is_group).text, text) != 0)
		return (struct account_id){ .state = ID_DISPUTED };
	return id;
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

/* Accounts that have left the table are forgotten. Without the file the node is new at its next start, which only makes it
 * give way to others. */
static void memory_write(const char *path, json *before, const struct agreement *in,
			 const struct agreement_verdict *v)
{
	json *now = json_object_new_object(), *ids = json_object_new_object();
	char *text;

	add_number(now, "format", 1);
	add_bool(now, "is_new", v->standing.is_new);
	add_bool(now, "has_met", v->standing.has_met);
	add_bool(now, "is_wrong", v->standing.is_wrong);
	json_object_object_add(now, "ids", ids);
	for (size_t i = 0; i < in->n_accounts; i++) {
		const struct agreement_account *a = &in->accounts[i];

		if (v->accounts[i].remembered.state != ID_NONE)
			add_text(ids, account_label(a->is_group, a->name).text,
				 id_format(v->accounts[i].remembered, a->is_group).text);
	}
	if (!json_object_equal(before, now)) {
		text = must_copy(json_object_to_json_string_ext(now, JSON_C_TO_STRING_PRETTY));
		(void)state_file_replace(path,
					 &(struct state_text){ .p = text, .len = strlen(text) });
		free(text);
	}
	json_object_put(now);
}

/* ---- the input ---- */

static json *accounts_of(json *table, bool are_groups)
{
	return field(table, are_groups ? "groups" : "users");
}

static struct account_entry entry_read(const struct agreement_account *a, json *table, json *scope)
{
	json *account = json_object_object_get(accounts_of(table, a->is_group), a->name);

	return (struct account_entry){
		.id = { .state = account != NULL ? ID_KNOWN : ID_NONE,
			.uid = (uint32_t)field_number(account, "uid", 0),
			.gid = (uint32_t)field_number(account, "gid", UINT32_MAX) },
		.origin = account_origin_of(account),
		.counts = !a->is_group || account_group_is_in(scope, a->name, account),
	};
}

/* The input borrows the names from the table */
static void accounts_read(struct agreement *in, json *table, json *scope, json *memory,
			  bool are_groups)
{
	FOR_EACH_MEMBER (m, accounts_of(table, are_groups)) {
		struct agreement_account *a = &in->accounts[in->n_accounts++];
		json *id = json_object_object_get(field(memory, "ids"),
						  account_label(are_groups, member_name(m)).text);

		a->name = member_name(m);
		a->is_group = are_groups;
		a->own = entry_read(a, table, scope);
		a->remembered = id_parse(json_object_get_string(id), are_groups);
		a->claims = must_alloc(in->n_peers, sizeof(*a->claims));
	}
}

/* A node publishes all of /etc/group, but remembers only the groups that have counted there */
static bool is_settled_there(const struct agreement_account *a, json *agreement)
{
	const struct account_label label = account_label(a->is_group, a->name);

	return field(agreement, "unsettled") != NULL &&
	       !json_object_object_get_ex(field(agreement, "unsettled"), label.text, NULL) &&
	       (!a->is_group ||
		json_object_object_get_ex(field(agreement, "settled_groups"), label.text, NULL));
}

static void difference_note(const struct account_difference *d, void *arg)
{
	struct agreement_peer *peer = arg;

	if (!d->changes_access)
		return;
	peer->has_other_members_or_homes |=
	    d->kind == ACCOUNT_MEMBER || d->kind == ACCOUNT_USER_HOME;
	peer->has_more_users |= d->kind == ACCOUNT_USER_MISSING && d->is_ours_lacking;
	peer->has_fewer_users |= d->kind == ACCOUNT_USER_MISSING && !d->is_ours_lacking;
}

static void peer_read(struct agreement *in, size_t k, json *table, json *scope, json *facts)
{
	json *theirs = account_table_unpack(facts), *agreement = field(facts, "agreement");
	const bool lists_all_users = agreement != NULL && field_number(theirs, "omitted", 0) == 0;

	in->peers[k].is_new = field_bool(agreement, "is_new", true);
	in->peers[k].knows_scope = field(facts, "directories.local_homes") != NULL;
	account_tables_compare(table, theirs, scope, difference_note, &in->peers[k]);
	for (struct agreement_account *a = in->accounts; a < in->accounts + in->n_accounts; a++)
		a->claims[k] = (struct account_claim){
			.entry = entry_read(a, theirs, scope),
			.is_settled = is_settled_there(a, agreement),
			.is_awaited =
			    !a->is_group && lists_all_users && a->own.id.state == ID_KNOWN &&
			    account_scope_has(scope, "users", a->name) &&
			    !json_object_object_get_ex(field(theirs, "users"), a->name, NULL),
		};
	json_object_put(theirs);
}

/* The caller's to input_free() */
static struct agreement input_read(const struct watch *w, json *table, json *scope,
				   const struct account_peers *peers, json *memory)
{
	struct agreement in = { .before = { .is_new = field_bool(memory, "is_new", true),
					    .has_met = field_bool(memory, "has_met", false),
					    .is_wrong = field_bool(memory, "is_wrong", false) },
				.is_serving = w->smbd == SMBD_STARTED,
				.knows_scope = w->directories_json != NULL,
				.n_peers = json_object_array_length(peers->facts),
				.has_silent = peers->has_silent,
				.has_unknown = peers->has_unknown };

	in.peers = must_alloc(in.n_peers, sizeof(*in.peers));
	in.accounts = must_alloc((size_t)json_object_object_length(field(table, "users")) +
				     (size_t)json_object_object_length(field(table, "groups")),
				 sizeof(*in.accounts));
	accounts_read(&in, table, scope, memory, false);
	accounts_read(&in, table, scope, memory, true);
	for (size_t k = 0; k < in.n_peers; k++)
		peer_read(&in, k, table, scope, list_at(peers->facts, k));
	return in;
}

static void input_free(struct agreement *in)
{
	for (size_t i = 0; i < in->n_accounts; i++)
		free(in->accounts[i].claims);
	free(in->accounts);
	free(in->peers);
}

/* ---- the verdict ---- */

/* The caller's to put */
static json *verdict_json(const struct agreement *in, const struct agreement_verdict *v)
{
	json *to = json_object_new_object(), *unsettled = json_object_new_object(),
	     *settled = json_object_new_object();

	for (size_t i = 0; i < in->n_accounts; i++) {
		const struct agreement_account *a = &in->accounts[i];

		if (v->accounts[i].settlement == SETTLEMENT_UNSETTLED)
			add_bool(unsettled, account_label(a->is_group, a->name).text, true);
		else if (v->accounts[i].settlement == SETTLEMENT_SETTLED && a->is_group &&
			 json_object_object_length(settled) < SETTLED_GROUPS_MAX)
			add_bool(settled, account_label(a->is_group, a->name).text, true);
	}
	if (json_object_object_length(unsettled) > UNSETTLED_MAX) {
		json_object_put(unsettled);
		unsettled = NULL;
	}
	add_text(to, "result", serving_result_names[v->result]);
	add_bool(to, "is_new", v->standing.is_new);
	add_bool(to, "is_open", v->is_open);
	json_object_object_add(to, "unsettled", unsettled);
	json_object_object_add(to, "settled_groups", settled);
	return to;
}

json *agreement_judge(const struct watch *w, json *table, json *scope,
		      const struct account_peers *peers)
{
	struct agreement_verdict verdict;
	struct agreement in;
	char path[PATH_MAX];
	json *memory, *to;

	(void)snprintf(path, sizeof(path), "%s/accounts", w->options.text[OPTION_state_dir]);
	memory = memory_read(path);
	in = input_read(w, table, scope, peers, memory);
	verdict = agreement_decide(&in);
	memory_write(path, memory, &in, &verdict);
	to = verdict_json(&in, &verdict);
	free(verdict.accounts);
	input_free(&in);
	json_object_put(memory);
	return to;
}
