/* SPDX-License-Identifier: GPL-3.0-or-later */
/* share.h: what smbd makes of a share's settings: the directory that it serves, and the ids of its files */
#ifndef COTDB_SHARE_H
#define COTDB_SHARE_H

#include <stdint.h>
#include "mounts.h"
#include "smb_conf.h"

#define SHARE_MOUNTS_SETTING "fileid:mntdir allow"

/* How much of a share's directory can be known without a client */
enum share_reach {
	SHARE_WHOLE,
	SHARE_PARENT, /* its path depends on the client; the directory above that does not */
	/* These have no path */
	SHARE_VARIABLES,
	SHARE_HOMES,
	SHARE_NO_PATH,
	SHARE_PROXY,
	SHARE_VFS_CEPH,
	SHARE_VFS_GLUSTERFS,
};
/* For JSON: "vfs-ceph". NULL for SHARE_WHOLE. */
const char *share_reach_name(enum share_reach reach);

/* Whether that section is neither a printer nor IPC$. It may be unavailable now. */
bool share_is_for_files(const struct smb_conf *conf, size_t section);
/* Whether clients can connect to that section for files */
bool share_has_files(const struct smb_conf *conf, size_t section);
/* The same, and it does not just send them to another server */
bool share_has_own_files(const struct smb_conf *conf, size_t section);
bool share_is_writable(const struct smb_conf *conf, size_t section);
/* Whether the share's own section turns that setting on; one in [global] does not count */
bool share_turns_on(const struct smb_conf *conf, size_t section, const char *name);
/* The extended attribute in which acl_xattr stores the share's ACLs, lent from conf; NULL: it lacks that module */
const char *share_acl_attribute(const struct smb_conf *conf, size_t section);
/* Sets path to the share's absolute but unresolved path, or to "" */
enum share_reach share_path(const struct smb_conf *conf, size_t section, char path[PATH_MAX]);
/* What follows the user's home directory in the share's path, lent from conf; NULL: the path does not begin with one */
const char *share_below_home(const struct smb_conf *conf, size_t section);
/* Takes off the quotes, and replaces %h, and %S if there is a share. Returns whether no other variable is left; if one
 * is, the text ends before it. */
bool smb_text_expand(const char *text, const char *share, char expanded[PATH_MAX]);

const char *share_fileid_algorithm(const struct smb_conf *conf, size_t section);
/* Whether the share's lists keep vfs_fileid from using that mount */
bool share_fileid_skips(const struct smb_conf *conf, size_t section, const struct mount *m);
/* The name of the list that does so, or NULL */
const char *share_fileid_excluding_list(const struct smb_conf *conf, size_t section,
					const struct mount *m);
bool share_fileid_has_lists(const struct smb_conf *conf, size_t section);
/* Whether vfs_fileid makes the share's ids, and does so from the table of mounts */
bool share_fileid_reads_mounts(const struct smb_conf *conf, size_t section);
/* Computes the device part of the ids of files on that mount, whose st_dev and f_fsid are given. 0, or -EINVAL: smbd
 * refuses the share, because it does not know the algorithm. */
[[nodiscard]] int share_device_id(const struct smb_conf *conf, size_t section,
				  const struct mount *m, uint64_t dev, uint64_t fsid, uint64_t *id);
/* Whether all of the share's files have ids for this node alone */
bool share_has_local_ids(const struct smb_conf *conf, size_t section);
/* Whether two shares agree in that, and in what makes those ids local */
bool share_nolock_alike(const struct smb_conf *conf, size_t a, size_t b);
/* Whether two shares' settings make the same ids on any mount, but for the files and directories that they exempt from
 * locking */
bool share_ids_alike(const struct smb_conf *conf, size_t a, size_t b);
/* The same, for the mounts that neither share's lists exclude */
bool share_algorithms_alike(const struct smb_conf *conf, size_t a, size_t b);
/* The fileid:nolock_paths that are in effect */
const char *share_nolock_paths(const struct smb_conf *conf, size_t section);
/* Takes the next path off that list, as an absolute path; false at its end. directory: the share's */
bool share_nolock_next(const char **list, const char *directory, char path[PATH_MAX]);
/* Whether the id of a named stream depends on st_dev, whatever stands for the device. hash_inode() makes the stream's
 * inode number from it, and vfs_fileid does not change that number (Samba 4.17 to 4.25). */
bool share_hashes_device(const struct smb_conf *conf, size_t section);

#endif
