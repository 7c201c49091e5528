/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * write_through.c: the shares on which the loss of a node can undo writes that smbd has acknowledged (smbd.h).
 *
 * Most filesystems hold a write in the node's memory at first. A client that reconnects after the loss of that node does
 * not send the write again, and its flush on the new node succeeds. With "sync always", smbd syncs each write before it
 * answers, but only while "strict sync" is on (sync_file(), pwrite_fsync_write_done()).
 */
#include "config.h"
#include "smbd.h"

#include <stdlib.h>
#include <string.h>
#include "daemon/samba/share.h"
#include "tools/smb_conf/load.h"

/* Without write-behind, which is judged elsewhere, GlusterFS answers a write only when the bricks have it */
static bool is_gluster(const char *type)
{
	return type != nullptr &&
	       (strcmp(type, "fuse.glusterfs") == 0 || strcmp(type, "glusterfs") == 0);
}

/* The type of the filesystem with a resolved path. Pacemaker may not have mounted it on this node yet. */
static const char *type_at(const struct cib *cib, const struct mounts *mounts, const char *path)
{
	const struct mount *m = mounts_find(mounts, path);
	const char *type = m->type;
	size_t len = strlen(m->directory);
	char point[PATH_MAX];

	for (const struct cib_primitive *p = cib->primitives;
	     p < cib->primitives + cib->n_primitives; p++) {
		if (!check_is_filesystem(p))
			continue;
		mounts_resolve(mounts, cib_param(p, "directory").text, point);
		if (strlen(point) > len && path_is_below(path, point)) {
			type = cib_param(p, "fstype").text;
			len = strlen(point);
		}
	}
	return type;
}

bool share_lacks_write_through(const struct cib *cib, const struct mounts *mounts,
			       const struct smb_conf *conf, size_t section)
{
	char path[PATH_MAX], resolved[PATH_MAX];
	const struct mount *below;
	size_t n;

	if (!share_has_own_files(conf, section) ||
	    smb_conf_bool(conf, section, SYNC_ALWAYS, false) ||
	    share_path(conf, section, path) == SHARE_VFS_GLUSTERFS)
		return false;
	if (path[0] == '\0')
		return true;
	mounts_resolve(mounts, path, resolved);
	below = mounts_below(mounts, resolved, &n);
	for (size_t i = 0; i < n; i++)
		if (!is_gluster(below[i].type))
			return true;
	return !is_gluster(type_at(cib, mounts, resolved));
}

static void fix_add(const char *share, enum samba_origin origin, const char *setting,
		    struct cib_findings *f)
{
	if (origin == SAMBA_IN_REGISTRY)
		cib_findings_cure(f,
				  "net conf setparm -- %s '%s' yes && smbcontrol all reload-config",
				  cib_word(share).text, setting);
}

void check_write_through(const struct cib *cib, const struct smb_conf *conf, const char *log,
			 const char *mounts_path, uint32_t nodeid, struct cib_findings *f)
{
	enum samba_origin *origins = samba_origins_find(conf, log, nullptr);
	enum samba_origin *chosen = samba_origins_find(conf, log, SYNC_ALWAYS);
	struct mounts mounts;

	(void)mounts_read(mounts_path, &mounts);
	for (size_t i = 1; i < conf->n_sections; i++) {
		const char *name = conf->sections[i].name;

		if (!share_has_own_files(conf, i) || !share_is_writable(conf, i))
			continue;
		if (!smb_conf_bool(conf, i, STRICT_SYNC, true)) {
			cib_findings_add(f, CIB_RULE_NO_STRICT_SYNC, nodeid, "[%.80s]", name);
			fix_add(name, origins[i], STRICT_SYNC, f);
		}
		if (chosen[0] == SAMBA_NOT_SET && chosen[i] == SAMBA_NOT_SET &&
		    share_lacks_write_through(cib, &mounts, conf, i)) {
			cib_findings_add(f, CIB_RULE_NO_WRITE_THROUGH, nodeid, "[%.80s]", name);
			fix_add(name, origins[i], SYNC_ALWAYS, f);
		}
	}
	mounts_free(&mounts);
	free(chosen);
	free(origins);
}
