/* SPDX-License-Identifier: GPL-3.0-or-later */
/* takeover.h: --take-over, which makes a cluster of the single server that this node has been */
#ifndef COTDB_SETUP_TAKEOVER_H
#define COTDB_SETUP_TAKEOVER_H

#include "setup.h"
#include "tools/smb_conf/compare.h"

/* ---- takeover.c ---- */

#define USERSHARES	"usershare max shares"
#define KERBEROS_METHOD "kerberos method"
/* The end of a refusal */
#define TAKEOVER_BY_HAND "; see \"What setup cannot take over\" in takeover.md"

/* Reads local_old_conf() into s->old.conf, and adds its shares to s->share. Refuses what a cluster cannot reproduce. */
void takeover_read(struct setup *s);
void takeover_free(struct takeover *takeover);
/* Sets all that the registry needs for a section of s->old.conf; 0 is [global], on which the shares rely */
void takeover_settings(const struct setup *s, size_t section, struct layout_pairs *pairs);
/* A value of "vfs objects" that has fileid; the caller's to free() */
char *takeover_with_fileid(const char *modules);
/* Whether the setting is about one machine, or about how the configuration is read */
bool takeover_leaves_out(const char *name);

/* ---- takeover_shares.c ---- */

/* Adds the old server's shares to s->share, or says in the plan why not */
void takeover_shares_read(struct setup *s);
/* Adds PER_USER_SETTING, if shares with a directory for each client are taken over */
void takeover_shares_record(const struct setup *s, struct layout_pairs *pairs);
/* Whether the take-over that has made this cluster has left out that section of the old server */
bool takeover_has_left_out(const struct setup *s, const struct smb_conf *cluster, size_t section);
/* Adds the names of the old server's usershares */
void takeover_usershares_list(const struct smb_conf *all, struct texts *names);

/* ---- takeover_machine.c: what the old server had on its own machine ---- */

#define PER_USER_SETTING "cotdb:per-user shares" /* that were taken over; for --undo */
#define NONLOCAL_SETTING "cotdb:nonlocal bind"	 /* for smbd's agent */

/* Decides about the username map and the interfaces; it needs s->storage and the addresses */
void takeover_machine_plan(struct setup *s);
/* Sets what follows from that in [global] */
void takeover_machine_settings(const struct setup *s, struct layout_pairs *pairs);
/* The text of the old server's username map; the caller's to free(). NULL: it has none. */
char *takeover_map_text(const struct setup *s);
int takeover_map_copy(struct setup *s);

/* ---- takeover_proof.c; both do nothing without --take-over ---- */

/* Compares what a scratch registry makes of [global] and all of s->share with the old server. A difference that a
 * cluster needs is added to the plan; any other is a refusal. It needs s->storage. */
void takeover_prove(struct setup *s, const struct smb_conf *cluster);
/* Whether that difference from an old server is one that makes a cluster */
bool takeover_is_cluster_change(const struct samba_difference *d);
/* The same comparison for the cluster's registry, before smbd is released. Returns 0, or the exit code */
int takeover_prove_live(struct setup *s);

/* ---- takeover_member.c ---- */

/* For a member of Active Directory: decides about its account, and refuses what the nodes could not do alike */
void takeover_member_plan(struct setup *s);
/* For any server that gets winbindd: refuses the ways to ids that setup cannot compare */
void takeover_idmap_check(struct setup *s);

/* ---- takeover_databases.c; all need cotdb ---- */

/* Refuses what the cluster would lose by the copy */
void takeover_databases_check(struct setup *s);
/* Copies the databases of old_files.def and the SID, compares them, and records that as SMB_COPIED_SETTING */
int takeover_databases_copy(struct setup *s);
/* For a new cluster without --take-over: an old server may have gone on since an earlier one had copied its databases */
int takeover_databases_forget(struct setup *s);
/* The end of a refusal for what an earlier setup has left */
const char *takeover_alternative(const struct setup *s);
/* Copies the permissions of the old server's shares that the registry lacks. `net conf delshare` deletes them, and a
 * share without them grants all. So they have to be there before the share is, if smbd is running. */
int takeover_share_permissions(struct setup *s);

#endif
