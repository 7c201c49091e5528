/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * place.h: where a directory is, whichever path leads to it.
 *
 * A directory may have several paths, through mounts or a module for CephFS. Its place is "/FILESYSTEM/PATH", without
 * empty parts. These functions touch the filesystem, which may hang, so only a child process calls them. They need the
 * mounts of mounts_read_details(). The caller frees a place.
 */
#ifndef COTDB_CHECK_PLACE_H
#define COTDB_CHECK_PLACE_H

#include "lib/samba/mounts.h"
#include "lib/samba/smb_conf.h"

/* Removes the empty parts of a path, and returns it */
char *place_tidy(char *place);
/* Resolves the path, and lends its mount */
const struct mount *place_mount_of(const struct mounts *mounts, const char *path,
				   char real[PATH_MAX]);
char *place_of(const struct mounts *mounts, const char *path);
/* For a path below a directory of CephFS. All CephFS counts as one filesystem. */
char *place_in_ceph(const char *directory, const char *path);
/* NULL: it is not known, which the rule share-unchecked reports */
char *place_of_share(const struct mounts *mounts, const struct smb_conf *conf, size_t section);
/* Whether both are known, and one contains the other */
bool places_overlap(const char *a, const char *b);

#endif
