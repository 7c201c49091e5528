/* SPDX-License-Identifier: GPL-3.0-or-later */
/* cib_filesystem.h: shares on GlusterFS and CephFS */
#ifndef COTDB_CHECK_CIB_FILESYSTEM_H
#define COTDB_CHECK_CIB_FILESYSTEM_H

#include "findings.h"
#include "smbd.h"

/* Points to `cotdb verify` for the first share on each of them. mount_type: as in the table of mounts, or "";
 * *reported: 0 before the first share */
void check_share_caches(const struct smb_conf *conf, size_t section, const char *mount_type,
			unsigned int *reported, uint32_t nodeid, struct cib_findings *f);

#endif
