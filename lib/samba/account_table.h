/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * account_table.h: what one node's name service says about the accounts of a scope, and how two nodes differ.
 *
 * A table is a JSON object. A null in place of an account means that the node lacks it.
 *
 *   "users"   { KEY: { "uid", "gid", "home", "name", "is_looked_up" } }
 *   "groups"  { NAME: { "gid", "is_looked_up", "members": { KEY: null } } }  without "members" if there are too many
 *   "has_all_groups"  a group that is not in the table is not in /etc/group either
 *   "omitted"         how many users and lists of members are not in it
 *
 * It has the groups of the scope, and all of /etc/group, since another node's scope may have more. Only Samba's users
 * count as members.
 */
#ifndef COTDB_ACCOUNT_TABLE_H
#define COTDB_ACCOUNT_TABLE_H

#include "account_scope.h"
#include "lib/status/field.h"
#include "mounts.h"

struct account_source {
	/* Lines as in the file /etc/DATABASE: all of that file if keys is NULL, and otherwise what the name service has
	 * for that list of names and ids. The caller's to free(); NULL: there is no answer. */
	char *(*ask)(const void *arg, const char *database, json *keys);
	const void *arg;
	size_t lookups_max; /* of the users, and of the groups, that the files lack */
};

/* Asks this node, but not its winbindd, whose ids are the same on all nodes. Another name service may hang. */
char *account_source_here(const void *arg, const char *database, json *keys);

/* The caller's to put; NULL: the source does not answer */
json *account_table_read(const struct account_source *source, json *scope);
/* Adds the table to a node's facts (doc/design/serving.md), as far as there is room; the scope's groups first */
void account_table_pack(json *table, json *scope, json *facts);
/* The table in those facts, which may be anything; the caller's to put. NULL: they have none. */
json *account_table_unpack(json *facts);

/* ---- account_compare.c ---- */

enum account_origin {
	ORIGIN_UNKNOWN,	  /* the node lacks the account, or has not said */
	ORIGIN_FILES,	  /* /etc/passwd or /etc/group */
	ORIGIN_DIRECTORY, /* any other name service, such as sssd */
};

/* Of a table's entry, which may be NULL */
enum account_origin account_origin_of(json *account);

/* Whether two nodes have an account from a directory service, as far as is known */
static inline bool origins_are_directory(enum account_origin a, enum account_origin b)
{
	return (a == ORIGIN_DIRECTORY || b == ORIGIN_DIRECTORY) && a != ORIGIN_FILES &&
	       b != ORIGIN_FILES;
}

struct account_label {
	char text[300];
};

/* "user bob" or "group staff", as in the facts and in the file "accounts" */
struct account_label account_label(bool is_group, const char *name);

enum account_difference_kind {
	ACCOUNT_USER_MISSING,
	ACCOUNT_USER_IDS,
	ACCOUNT_USER_HOME,
	ACCOUNT_GROUP_MISSING,
	ACCOUNT_GROUP_ID,
	ACCOUNT_MEMBER,
	ACCOUNT_DIFFERENCES
};

/* All is lent by the tables */
struct account_difference {
	enum account_difference_kind kind;
	const char *name;    /* the key of the user or group */
	json *ours, *theirs; /* its entries; NULL: that node lacks it */
	const char *member;  /* whom only one node has in the group */
	/* It is in a membership or a primary group from a directory service, which each node caches for its own time */
	bool may_be_cached;
	bool is_ours_lacking; /* it is our node that lacks the account or the member */
	bool
	    changes_access; /* a user may do different things on the two nodes, and not merely fail to log in */
};

/* Whether the scope has the group with that name and entry, which may be NULL */
bool account_group_is_in(json *scope, const char *name, json *group);
/* What either table does not know is no difference */
void account_tables_compare(json *ours, json *theirs, json *scope,
			    void (*found)(const struct account_difference *d, void *arg),
			    void *arg);
struct account_label account_difference_label(const struct account_difference *d);
/* Whether either node has the account from a directory service, so that usermod and its kin do not mend it */
bool account_difference_has_directory(const struct account_difference *d);
bool account_difference_is_of_uid(const struct account_difference *d);
/* As part of a sentence, "bob has uid 1002 on B, but 1001 on A"; the caller's to free() */
char *account_difference_text(const struct account_difference *d, const char *our_node,
			      const char *their_node);

/* ---- homes.c ---- */

struct home {
	const char *user;
	const char *path; /* resolved, unless it is on a shared filesystem */
	const struct mount *mount;
	bool exists; /* not looked up on a shared filesystem, where it counts as existing */
};

/* Calls found() with the directory that a share of homes gives to each of Samba's users whom it admits. It looks into
 * local filesystems. */
void homes_find(const struct smb_conf *conf, size_t section, json *scope, json *table,
		const struct mounts *mounts, void (*found)(const struct home *home, void *arg),
		void *arg);
/* For a domain member: the mount of the homes that "template homedir" gives to the domain's users, lent from mounts.
 * NULL: the share serves none of them. It looks into local filesystems. */
const struct mount *homes_template_mount(const struct smb_conf *conf, size_t section, json *scope,
					 json *table, const struct mounts *mounts);

#endif
