/* SPDX-License-Identifier: GPL-3.0-or-later */
/* share_root.h: whether a share may have "fileid:nolock_paths = .", which gives each node its own record of the root */
#ifndef COTDB_SHARE_ROOT_H
#define COTDB_SHARE_ROOT_H

#include "share.h"

#define SHARE_ROOT_SETTING "fileid:nolock_paths"

enum share_root_risk { SHARE_ROOT_HARMLESS, SHARE_ROOT_UNKNOWN, SHARE_ROOT_HARMFUL };

struct share_root_verdict {
	enum share_root_risk risk;
	char why[160]; /* unless it is harmless; may have the name of a share */
};

/* Where the shares of one configuration are. Borrows conf and mounts until share_roots_free(). NULL: out of memory */
struct share_roots *share_roots_new(const struct smb_conf *conf, const struct mounts *mounts);
void share_roots_free(struct share_roots *roots);

/* What the setting would do to that share, whether it has it or not. It takes effect only with the module fileid,
 * and from Samba 4.17 on. Symbolic links on a shared filesystem are not seen (mounts_resolve()). */
struct share_root_verdict share_root_judge(const struct share_roots *roots, size_t section);

#endif
