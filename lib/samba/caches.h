/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * caches.h: whether a mount of GlusterFS or ceph-fuse caches file data in a way that loses writes.
 *
 * With Samba's locks, one node may write just after another. It then has to see that write, but the filesystem's client
 * knows nothing of these locks. Both clients say what they really use, which may not be what is configured.
 *
 * A mount is a JSON object, because it passes between processes and nodes:
 *
 *   "mount"          its directory; null: the volume of a share with the module glusterfs is not mounted
 *   "volume"         of GlusterFS; null: it is ceph-fuse
 *   "is_bypassed"    only shares with that module use the volume. The mount just shows the volume's settings.
 *   "why"            why it is not tested; null: it is
 *   "caches"         the harmful ones that were seen: CACHE_PAGES, or translators of GlusterFS
 *   "socket"         ceph-fuse's admin socket
 *   "is_replicated"  when a write returns, the loss of one host cannot undo it
 */
#ifndef COTDB_CACHES_H
#define COTDB_CACHES_H

#include "lib/json_add.h"
#include "mounts.h"
#include "smb_conf.h"

#define CACHE_PAGES	   "page-cache"
#define CACHE_WRITE_BEHIND "write-behind"
#define CACHE_QUICK_READ   "quick-read"
#define CEPH_NO_PAGES	   "fuse_disable_pagecache"

/* Whether mounts of that type have to be tested */
bool caches_may_lose_writes(const char *mount_type);
bool mount_is_gluster(const struct mount *m);
/* The GlusterFS volume in a source such as "fs1:/files/directory"; "" for any other mount */
void mount_volume(const struct mount *m, char volume[NAME_MAX + 1]);

/* These two add untested mounts to a list, each once. They touch no cluster filesystem. mounts: of
 * mounts_read_details() */

/* Adds the mounts that a share of that directory reaches */
void caches_add_directory(json *list, const struct mounts *mounts, const char *directory);
/* Adds those of all writable shares. Home directories are taken to be on the filesystem of the recovery lock, which may
 * be "". */
void caches_add_shares(json *list, const struct mounts *mounts, const struct smb_conf *conf,
		       const char *recovery_lock);

/* Tests one of a list's mounts. It may hang, so it is for a job. */
void caches_read(json *mount);

/* caches_gluster.c: these two set "why" and the members that follow it */
void gluster_caches_read(json *mount);
/* Changes the text. False: it is not the complete volfile of a client. */
bool gluster_volfile_judge(char *text, json *mount);

/* caches_ceph.c */
#define CEPH_SOCKETS "/run/ceph/*client*.asok"
void ceph_caches_read(json *mount, const char *sockets_pattern);

#endif
