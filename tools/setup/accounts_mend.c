/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * accounts_mend.c: the commands that give another node this one's Unix accounts (setup.h).
 *
 * groupmod and usermod refuse an id that is taken, as it is when two groups have each other's gid. So an account that is in
 * the way first gets a free id. A system's own group is never moved like that, since its files and services need their gid.
 * Nor is a user that Samba lacks: usermod then names it.
 *
 * These commands cannot change an account from a directory service, and a local copy would hide it. So it gets none.
 */
#include "config.h"
#include "setup.h"

#include <stdlib.h>
#include "lib/samba/account_table.h"
#include "lib/shell_word.h"

/* Debian and Fedora give people and their groups the ids between these (login.defs(5)) */
#define ID_MIN 1000U
#define ID_MAX 60000U

struct mending {
	json *ours, *theirs;
	bool only_users;
	json *groups, *users; /* our entries that their node is to get, by name */
	struct texts members; /* commands */
	bool has_directory;   /* an account from a directory service differs */
};

static json *entry_of(json *table, const char *kind, const char *name)
{
	return json_object_object_get(field(table, kind), name);
}

/* The names of a table's users or groups, by their id; the caller's to put */
static json *names_by_id(json *table, const char *kind, const char *id)
{
	json *names = json_object_new_object();

	FOR_EACH_MEMBER (m, field(table, kind))
		if (field(lh_entry_v(m), id) != NULL)
			add_text(names, field_text(lh_entry_v(m), id, ""), member_name(m));
	return names;
}

static const char *name_with_id(json *names, json *entry, const char *id)
{
	return json_object_get_string(json_object_object_get(names, field_text(entry, id, "")));
}

static bool is_from_directory(json *entry)
{
	return account_origin_of(entry) == ORIGIN_DIRECTORY;
}

static void difference_note(const struct account_difference *d, void *arg)
{
	struct mending *m = arg;

	if (m->only_users && d->kind != ACCOUNT_USER_MISSING)
		return;
	if (account_difference_has_directory(d))
		m->has_directory |= d->ours != NULL || d->kind == ACCOUNT_MEMBER;
	else if (d->kind == ACCOUNT_MEMBER)
		texts_add(&m->members, "gpasswd %s %s %s", d->is_ours_lacking ? "-d" : "-a",
			  shell_word(field_text(entry_of(m->theirs, "users", d->member), "name",
						d->member))
			      .text,
			  shell_word(d->name).text);
	else if (d->ours != NULL)
		json_object_object_add(d->kind >= ACCOUNT_GROUP_MISSING ? m->groups : m->users,
				       d->name, json_object_get(d->ours));
}

/* A user's primary group has to exist with its gid */
static void primary_groups_note(struct mending *m)
{
	json *names = names_by_id(m->ours, "groups", "gid");

	FOR_EACH_MEMBER (user, m->users) {
		const char *name = name_with_id(names, lh_entry_v(user), "gid");

		if (name != NULL && !is_from_directory(entry_of(m->ours, "groups", name)) &&
		    !is_from_directory(entry_of(m->theirs, "groups", name)) &&
		    field_number(entry_of(m->theirs, "groups", name), "gid", UINT64_MAX) !=
			field_number(lh_entry_v(user), "gid", 0))
			json_object_object_add(m->groups, name,
					       json_object_get(entry_of(m->ours, "groups", name)));
	}
	json_object_put(names);
}

/* A new user has no groups yet, so the comparison has not looked at them */
static void new_members_note(struct mending *m, json *scope)
{
	FOR_EACH_MEMBER (group, field(m->ours, "groups")) {
		json *theirs = entry_of(m->theirs, "groups", member_name(group));

		if (!account_group_is_in(scope, member_name(group), lh_entry_v(group)) ||
		    is_from_directory(lh_entry_v(group)) || is_from_directory(theirs))
			continue;
		FOR_EACH_MEMBER (member, field(lh_entry_v(group), "members")) {
			json *user = json_object_object_get(m->users, member_name(member));

			if (user == NULL ||
			    entry_of(m->theirs, "users", member_name(member)) != NULL ||
			    (m->only_users && theirs == NULL))
				continue;
			if (theirs == NULL)
				json_object_object_add(m->groups, member_name(group),
						       json_object_get(lh_entry_v(group)));
			texts_add(&m->members, "gpasswd -a %s %s",
				  shell_word(field_text(user, "name", "")).text,
				  shell_word(member_name(group)).text);
		}
	}
}

/* Counts down to an id that neither node's table has */
static unsigned int id_find(unsigned int *last, json *our_names, json *their_names)
{
	char text[16];

	do
		(void)snprintf(text, sizeof(text), "%u", --*last);
	while (json_object_object_get_ex(our_names, text, NULL) ||
	       json_object_object_get_ex(their_names, text, NULL));
	return *last;
}

/* Moves the accounts of their node that have an id which one of `wanted` is to get */
static void way_clear(const struct mending *m, json *wanted, const char *kind, const char *id,
		      const char *command, struct texts *commands)
{
	json *our_names = names_by_id(m->ours, kind, id), *names = names_by_id(m->theirs, kind, id);
	unsigned int last = ID_MAX;

	FOR_EACH_MEMBER (one, wanted) {
		const char *holder = name_with_id(names, lh_entry_v(one), id);

		if (holder != NULL && strcmp(holder, member_name(one)) != 0 &&
		    !is_from_directory(entry_of(m->theirs, kind, holder)))
			texts_add(commands, "%s %u %s", command, id_find(&last, our_names, names),
				  shell_word(
				      field_text(entry_of(m->theirs, kind, holder), "name", holder))
				      .text);
	}
	json_object_put(names);
	json_object_put(our_names);
}

static void user_commands_add(const struct mending *m, json *scope, const char *key, json *user,
			      struct texts *commands)
{
	const bool is_new = entry_of(m->theirs, "users", key) == NULL;
	const bool sets_home =
	    field(user, "home") != NULL && (is_new || field_bool(scope, "has_homes", false));

	texts_add(commands, "%s -u %s -g %s%s%s %s", is_new ? "useradd -M -N" : "usermod",
		  field_text(user, "uid", "?"), field_text(user, "gid", "?"),
		  sets_home ? " -d " : "",
		  sets_home ? shell_word(field_text(user, "home", "")).text : "",
		  shell_word(field_text(user, "name", key)).text);
}

/* What to do if a group is to get the gid of one of their system's own; the caller's to free(). NULL: none is. */
static char *collision_explain(const struct mending *m, const char *node)
{
	json *names = names_by_id(m->theirs, "groups", "gid");
	char *text = NULL;

	FOR_EACH_MEMBER (one, m->groups) {
		const char *holder = name_with_id(names, lh_entry_v(one), "gid");

		if (text == NULL && holder != NULL &&
		    field_number(lh_entry_v(one), "gid", 0) < ID_MIN &&
		    !json_object_object_get_ex(m->groups, holder, NULL))
			text =
			    text_format("gid %s belongs to %s on %s, so give %s a gid that is free "
					"on all nodes, with "
					"groupmod on each, and give its files that gid with chgrp",
					field_text(lh_entry_v(one), "gid", "?"), holder, node,
					member_name(one));
	}
	json_object_put(names);
	return text;
}

/* The caller's to free() */
static char *commands_explain(const struct mending *m, const char *node, const char *commands)
{
	static const char directory[] =
	    "see that all nodes get these accounts from the same directory service, and not from "
	    "/etc/passwd or "
	    "/etc/group; then empty the cache on each node, with sssd: sss_cache -E";

	if (m->has_directory && commands[0] == '\0')
		return text_copy(directory);
	return text_format(
	    "%s%srun this on %s: %s",
	    m->has_directory ? "some are from a directory service, so begin with the others; " : "",
	    strstr(commands, "mod -") != NULL
		? "local files keep their old ids, so see to those afterwards; "
		: "",
	    node, commands);
}

char *accounts_advice(json *wanted, json *present, const char *node, json *scope, bool only_users)
{
	struct mending m = { .ours = wanted,
			     .theirs = present,
			     .only_users = only_users,
			     .groups = json_object_new_object(),
			     .users = json_object_new_object() };
	struct texts commands = { .n = 0 };
	char *all, *advice;

	account_tables_compare(wanted, present, scope, difference_note, &m);
	primary_groups_note(&m);
	new_members_note(&m, scope);
	/* Our node is the one to be followed, so none of its accounts gives way to a user that only the other has */
	if (!only_users)
		way_clear(&m, m.groups, "groups", "gid", "groupmod -g", &commands);
	FOR_EACH_MEMBER (group, m.groups)
		if (!only_users || entry_of(present, "groups", member_name(group)) == NULL)
			texts_add(&commands, "%s -g %s %s",
				  entry_of(present, "groups", member_name(group)) == NULL
				      ? "groupadd"
				      : "groupmod",
				  field_text(lh_entry_v(group), "gid", "?"),
				  shell_word(member_name(group)).text);
	if (!only_users)
		way_clear(&m, m.users, "users", "uid", "usermod -u", &commands);
	FOR_EACH_MEMBER (user, m.users)
		user_commands_add(&m, scope, member_name(user), lh_entry_v(user), &commands);
	for (size_t i = 0; i < m.members.n; i++)
		texts_add(&commands, "%s", m.members.text[i]);
	all = texts_join(&commands, " && ");
	if ((advice = collision_explain(&m, node)) == NULL)
		advice = commands_explain(&m, node, all);
	free(all);
	texts_free(&commands);
	texts_free(&m.members);
	json_object_put(m.users);
	json_object_put(m.groups);
	return advice;
}
