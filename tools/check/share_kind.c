/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * share_kind.c: whether a share is for SMB alone, or also for NFS and local programs (smbd.h).
 *
 * Samba's default suits neither. With POSIX locks, a file with a byte-range lock cannot be reclaimed after a move
 * (vfs_default_durable_cookie()), and Samba 4.17 panics at the attempt. With leases, a client keeps its locks and data to
 * itself, so other programs do not see them. cotdb cannot see local programs, so only the admin can choose.
 */
#include "config.h"
#include "smbd.h"

#include <stdlib.h>
#include "lib/samba/share.h"
#include "tools/smb_conf/load.h"

enum share_kind share_kind_of(const struct smb_conf *conf, size_t section)
{
	if (!smb_conf_bool(conf, section, POSIX_LOCKING, true) ||
	    !smb_conf_bool(conf, section, "locking", true) || share_is_time_machine(conf, section))
		return SHARE_SMB_ONLY;
	return smb_conf_bool(conf, section, OPLOCKS, true) ? SHARE_UNDECIDED : SHARE_MIXED;
}

bool share_lacks_kind(const struct smb_conf *conf, size_t section)
{
	return share_has_own_files(conf, section) &&
	       share_kind_of(conf, section) == SHARE_UNDECIDED;
}

static void fix_add(const struct smb_conf *conf, size_t section, enum samba_origin origin,
		    struct cib_findings *f)
{
	const struct cib_word name = cib_word(conf->sections[section].name);

	if (origin != SAMBA_IN_REGISTRY)
		return;
	if (smb_conf_text(conf, 0, SMB_SID_SETTING, nullptr) != nullptr)
		cib_findings_cure(
		    f,
		    "cotdb setup --smb-only %s; or, if NFS clients or local programs "
		    "use its files, cotdb setup --mixed %s. Both disconnect its clients",
		    name.text, name.text);
	else
		cib_findings_cure(
		    f,
		    "net conf setparm -- %1$s '" POSIX_LOCKING "' no; or, if NFS clients or local "
		    "programs use its files, net conf setparm -- %1$s " OPLOCKS " no && net conf "
		    "setparm -- %1$s 'durable handles' no. Then at once disconnect its clients: "
		    "smbcontrol all close-share -- %1$s && smbcontrol all reload-config",
		    name.text);
}

void check_share_kinds(const struct smb_conf *conf, const char *log, uint32_t nodeid,
		       struct cib_findings *f)
{
	enum samba_origin *origins = samba_origins_find(conf, log, nullptr);

	for (size_t i = 1; i < conf->n_sections; i++) {
		if (!share_lacks_kind(conf, i))
			continue;
		cib_findings_add(f, CIB_RULE_SHARE_KIND, nodeid, "[%.80s]", conf->sections[i].name);
		fix_add(conf, i, origins[i], f);
	}
	free(origins);
}
