/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * account_scope.h: the Unix users and groups that decide what Samba's users may do. Other accounts, such as the group
 * sudo, may differ between nodes.
 *
 * A scope is a JSON object. Its first four members are sets: objects whose values are all true.
 *
 *   "users"          those of passdb.tdb, in lower case
 *   "forced"         those as whom smbd acts for others: "force user", "guest account"
 *   "groups"         those that shares or the username map name
 *   "gids"           of the groups that own shared directories, or that an ACL, a share's permissions or a mapping names
 *   "has_homes"      a share serves home directories
 *   "has_domain"     a group may have members from a domain
 *   "maps_to_guest"  a user without a Unix account gets into a share as the guest
 *   "is_partial"     there are too many groups
 */
#ifndef COTDB_ACCOUNT_SCOPE_H
#define COTDB_ACCOUNT_SCOPE_H

#include "lib/json_add.h"
#include "smb_conf.h"

struct tdb_context;

/* The caller's to put */
json *account_scope_new(void);
/* The users should be there already */
void account_scope_add_config(json *scope, const struct smb_conf *conf);
/* Adds what passdb.tdb, group_mapping.tdb or share_info.tdb names. Each record begins with a header of that size.
 * False: it cannot be read. */
bool account_scope_add_database(json *scope, struct tdb_context *tdb, size_t header_bytes);
/* Adds the groups of these directories, and of the nearest ones below them. It looks into the filesystems. */
void account_scope_add_directories(json *scope, const char *const *paths, size_t n);
/* Adds the groups in the text of a username map, which it modifies */
void account_scope_add_map(json *scope, char *map);
/* Adds all but "users" of another scope, which may be any JSON */
void account_scope_merge(json *scope, json *other);
/* name: "users", "forced", "groups" or "gids" */
bool account_scope_has(json *scope, const char *name, const char *key);

/* The key of a user: passdb.tdb has names in lower case. Modifies the name, and returns it. */
char *account_key(char *name);

#endif
