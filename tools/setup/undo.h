/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * undo.h: what the files share that give a server that was taken over the cluster's users and shares (undo_server.c). They
 * read this node's replicas, so they also work when cotdb no longer runs.
 */
#ifndef COTDB_SETUP_UNDO_H
#define COTDB_SETUP_UNDO_H

#include "old_files.h"
#include "takeover.h"

/* The end of a refusal, so that the way back is never closed */
#define UNDO_BY_HAND                                                                               \
	"; to go back without copying anything, move " SMB_CONF_BEFORE                             \
	" away, run this command again, and then make that file smb.conf"

/* ---- undo_databases.c ---- */

/* Whether a cluster has left Samba's registry in that persistent_dir */
bool replica_exists(const struct setup *s, const char *directory);
/* Reads this node's replica in that persistent_dir; the caller ends *c with content_free() in any case. Returns NULL, or
 * why it cannot be read, for the caller to free(). A database that the cluster has never had is empty. */
char *replica_read(const struct setup *s, const char *directory, const char *name,
		   struct content *c);
/* Writes a new file as a single server has it. 0 or -errno */
int replica_write(const struct content *c, const char *path);
/* What the cluster has left on this node */
struct replicas {
	struct content contents[OLD_COPIED_N]; /* in the order of old_copied_name() */
	struct samba_config cluster;
};
/* Adds to the plan which id mappings of either side the old server will not have */
void replicas_warn(struct setup *s, const struct replicas *r);
/* Gives the old server one of these databases, unless it has those records already. 0 or -errno */
int replica_hand_back(const struct setup *s, const struct replicas *r, size_t i);
/* A name that is free beside that file, for what it had before; the caller's to free() */
char *undo_kept_path(const char *path);

/* ---- undo_conf.c ---- */

/* Whether the old server has that setting of [global], and the cluster has the same value */
bool undo_conf_has_same(const struct setup *s, const struct smb_conf *cluster, const char *name);
/* The single server's smb.conf with the cluster's settings and shares; the caller's to free(). NULL: the old one still
 * has them all, or there is a refusal. Adds what is not carried back to `lost`. It needs s->old.conf and s->old.all. */
char *undo_conf_make(struct setup *s, const struct samba_config *cluster, struct texts *lost);

#endif
