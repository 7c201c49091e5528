/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * account_compare.c: how two nodes differ in their accounts (account_table.h).
 *
 * Files have their owners by number, and shares name groups. So a group counts if the scope has its name, or its gid on
 * either node: a directory of finance, with gid 1001, is open to the trainees on a node where they have that gid.
 */
#include "config.h"
#include "account_table.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct comparison {
	json *ours, *theirs, *scope;
	void (*found)(const struct account_difference *d, void *arg);
	void *arg;
};

static bool fields_differ(json *a, json *b, const char *name)
{
	return field(a, name) != NULL && field(b, name) != NULL &&
	       strcmp(field_text(a, name, ""), field_text(b, name, "")) != 0;
}

enum account_origin account_origin_of(json *account)
{
	if (field(account, "is_looked_up") == NULL)
		return ORIGIN_UNKNOWN;
	return field_bool(account, "is_looked_up", false) ? ORIGIN_DIRECTORY : ORIGIN_FILES;
}

static bool is_from_directory(const struct account_difference *d)
{
	return origins_are_directory(account_origin_of(d->ours), account_origin_of(d->theirs));
}

static void difference_report(const struct comparison *c, struct account_difference d,
			      enum account_difference_kind kind)
{
	d.kind = kind;
	d.changes_access = kind == ACCOUNT_USER_MISSING
			       ? field_bool(c->scope, "maps_to_guest", false)
			       : kind != ACCOUNT_GROUP_MISSING;
	if (kind != ACCOUNT_MEMBER)
		d.is_ours_lacking = d.ours == NULL;
	d.may_be_cached = is_from_directory(&d) &&
			  (kind == ACCOUNT_MEMBER ||
			   (kind == ACCOUNT_USER_IDS && !account_difference_is_of_uid(&d)));
	c->found(&d, c->arg);
}

static void user_compare(const struct comparison *c, struct account_difference d)
{
	if ((d.ours == NULL) != (d.theirs == NULL))
		difference_report(c, d, ACCOUNT_USER_MISSING);
	if (fields_differ(d.ours, d.theirs, "uid") || fields_differ(d.ours, d.theirs, "gid"))
		difference_report(c, d, ACCOUNT_USER_IDS);
	if (field_bool(c->scope, "has_homes", false) && fields_differ(d.ours, d.theirs, "home"))
		difference_report(c, d, ACCOUNT_USER_HOME);
}

/* Whether a member on the other node is no member in that table. A user whom a node lacks is reported as such, and one in
 * neither table belongs to a domain. */
static bool lacks_member(json *table, json *group, json *other_table, const char *key)
{
	json *user, *other_user;
	const bool is_known = json_object_object_get_ex(field(table, "users"), key, &user);

	if (is_known != json_object_object_get_ex(field(other_table, "users"), key, &other_user) ||
	    (is_known && (user == NULL || other_user == NULL)))
		return false;
	if (group == NULL)
		return true;
	return field(group, "members") != NULL &&
	       !json_object_object_get_ex(field(group, "members"), key, NULL) &&
	       field_number(user, "gid", UINT64_MAX) != field_number(group, "gid", 0);
}

/* With Active Directory, sssd lists as members of a primary group, such as Domain Users, the users that happen to be in
 * this node's cache (its sdap_dn_by_primary_gid()). They look like other members. So in a group from a directory service,
 * only the table's users count, whom all nodes look up. The others are still published, for a node that has
 * the group in /etc/group. */
static void members_compare(const struct comparison *c, struct account_difference d)
{
	const bool counts_all = !is_from_directory(&d);

	FOR_EACH_MEMBER (m, field(d.is_ours_lacking ? d.theirs : d.ours, "members")) {
		d.member = member_name(m);
		if (!counts_all &&
		    !json_object_object_get_ex(field(c->ours, "users"), d.member, NULL))
			continue;
		if (d.is_ours_lacking ? lacks_member(c->ours, d.ours, c->theirs, d.member)
				      : lacks_member(c->theirs, d.theirs, c->ours, d.member))
			difference_report(c, d, ACCOUNT_MEMBER);
	}
}

bool account_group_is_in(json *scope, const char *name, json *group)
{
	return account_scope_has(scope, "groups", name) ||
	       account_scope_has(scope, "gids", field_text(group, "gid", ""));
}

/* Whether the table says if the node has that group. One that the other node has from a directory service is in it only
 * once it has been looked up. */
static bool group_find(json *table, json *other, const char *name, json **group)
{
	*group = NULL;
	return json_object_object_get_ex(field(table, "groups"), name, group) ||
	       (field_bool(table, "has_all_groups", false) &&
		!field_bool(json_object_object_get(field(other, "groups"), name), "is_looked_up",
			    false));
}

static void group_compare(const struct comparison *c, const char *name)
{
	struct account_difference d = { .name = name };

	if (!group_find(c->ours, c->theirs, name, &d.ours) ||
	    !group_find(c->theirs, c->ours, name, &d.theirs) ||
	    !(account_group_is_in(c->scope, name, d.ours) ||
	      account_group_is_in(c->scope, name, d.theirs)))
		return;
	if (fields_differ(d.ours, d.theirs, "gid"))
		difference_report(c, d, ACCOUNT_GROUP_ID);
	/* A group without members gives nothing by its gid alone */
	if ((d.ours == NULL) != (d.theirs == NULL) &&
	    (account_scope_has(c->scope, "groups", name) ||
	     first_member(field(d.ours != NULL ? d.ours : d.theirs, "members")) != NULL))
		difference_report(c, d, ACCOUNT_GROUP_MISSING);
	members_compare(c, d);
	d.is_ours_lacking = true;
	members_compare(c, d);
}

void account_tables_compare(json *ours, json *theirs, json *scope,
			    void (*found)(const struct account_difference *d, void *arg), void *arg)
{
	const struct comparison c = { ours, theirs, scope, found, arg };

	FOR_EACH_MEMBER (m, field(ours, "users")) {
		struct account_difference d = { .name = member_name(m), .ours = lh_entry_v(m) };

		if (json_object_object_get_ex(field(theirs, "users"), d.name, &d.theirs))
			user_compare(&c, d);
	}
	FOR_EACH_MEMBER (m, field(ours, "groups"))
		group_compare(&c, member_name(m));
	FOR_EACH_MEMBER (m, field(theirs, "groups"))
		if (!json_object_object_get_ex(field(ours, "groups"), member_name(m), NULL))
			group_compare(&c, member_name(m));
}

struct account_label account_label(bool is_group, const char *name)
{
	struct account_label label;

	(void)snprintf(label.text, sizeof(label.text), "%s %s", is_group ? "group" : "user", name);
	return label;
}

struct account_label account_difference_label(const struct account_difference *d)
{
	return account_label(d->kind >= ACCOUNT_GROUP_MISSING, d->name);
}

bool account_difference_has_directory(const struct account_difference *d)
{
	return account_origin_of(d->ours) == ORIGIN_DIRECTORY ||
	       account_origin_of(d->theirs) == ORIGIN_DIRECTORY;
}

bool account_difference_is_of_uid(const struct account_difference *d)
{
	return d->kind == ACCOUNT_USER_IDS && fields_differ(d->ours, d->theirs, "uid");
}

char *account_difference_text(const struct account_difference *d, const char *our_node,
			      const char *their_node)
{
	const char *lacking = d->is_ours_lacking ? our_node : their_node;
	const char *having = d->is_ours_lacking ? their_node : our_node;
	const char *kind = d->kind >= ACCOUNT_GROUP_MISSING ? "group" : "user";
	const char *what = d->kind == ACCOUNT_USER_HOME		      ? "home"
			   : fields_differ(d->ours, d->theirs, "uid") ? "uid"
								      : "gid";
	char *text;
	int len;

	if (d->kind == ACCOUNT_MEMBER)
		len = asprintf(&text, "%s is in the group %s on %s, but not on %s", d->member,
			       d->name, having, lacking);
	else if (d->ours == NULL || d->theirs == NULL)
		len = asprintf(&text, "%s lacks the %s %s", lacking, kind, d->name);
	else
		len = asprintf(&text, "the %s %s has %s %s on %s, but %s on %s", kind, d->name,
			       what, field_text(d->theirs, what, "?"), their_node,
			       field_text(d->ours, what, "?"), our_node);
	if (len < 0)
		abort();
	return text;
}
