/* SPDX-License-Identifier: GPL-3.0-or-later */
/* takeover.h: --take-over, which makes a cluster of the single server that this node has been */
#ifndef COTDB_SETUP_TAKEOVER_H
#define COTDB_SETUP_TAKEOVER_H

#include "setup.h"

struct layout_pairs;

/* ---- takeover.c ---- */

/* Reads local_old_conf() into s->old, and adds its shares to s->share. Refuses what a cluster cannot reproduce. */
void takeover_read(struct setup *s);
/* Sets all that the registry needs for a section of s->old; 0 is [global], on which the shares rely */
void takeover_settings(const struct setup *s, size_t section, struct layout_pairs *pairs);
/* A value of "vfs objects" that has fileid; the caller's to free() */
char *takeover_with_fileid(const char *modules);
/* Whether the setting is about one machine, or about how the configuration is read */
bool takeover_leaves_out(const char *name);
/* The file with the old server's users, if "passdb backend" names one; otherwise NULL. Lent by s->old. */
const char *takeover_passdb(const struct setup *s);

/* ---- takeover_proof.c; both do nothing without --take-over ---- */

/* Compares what a scratch registry makes of [global] and all of s->share with the old server. A difference that a
 * cluster needs is added to the plan; any other is a refusal. It needs s->storage. */
void takeover_prove(struct setup *s, const struct smb_conf *cluster);
/* The same comparison for the cluster's registry, before smbd is released. Returns 0, or the exit code */
int takeover_prove_live(struct setup *s);

/* ---- takeover_groups.c ---- */

/* Compares the groups that restrict a share with those of the other servers */
void takeover_groups_compare(struct setup *s);

/* ---- takeover_users.c; all need cotdb ---- */

/* The SID of the server with that smb.conf; NULL: it has none. The caller frees the result. */
char *takeover_sid(const char *conf);
void takeover_users_check(struct setup *s);
/* Copies the users, with the groups, the SID and the permissions of all shares */
int takeover_users(struct setup *s);
/* Copies the permissions of all shares; in a finished cluster, of those that the registry lacks. `net conf delshare`
 * deletes them, and a share without them grants all. So they have to be there before the share is, if smbd is running. */
int takeover_share_permissions(struct setup *s);

#endif
