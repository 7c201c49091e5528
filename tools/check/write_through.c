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
#include "lib/samba/share.h"
#include "tools/common/caches.h"
#include "tools/smb_conf/load.h"

/* The resource that will mount a filesystem between that mount and a resolved path; nullptr: none */
static const struct cib_primitive *pending_mount_find(const struct write_through *w,
						      const struct mount *m, const char *path)
{
	const struct cib_primitive *found = nullptr;
	size_t len = strlen(m->directory);
	char point[PATH_MAX];

	for (const struct cib_primitive *p = w->cib->primitives;
	     p < w->cib->primitives + w->cib->n_primitives; p++) {
		if (!check_is_filesystem(p))
			continue;
		mounts_resolve(w->mounts, cib_param(p, "directory").text, point);
		if (strlen(point) > len && path_is_below(path, point)) {
			found = p;
			len = strlen(point);
		}
	}
	return found;
}

/* GlusterFS without write-behind answers a write only when all replicas have it (afr_writev_wind_cbk()) */
static bool mount_replicates(struct write_through *w, const struct mount *m)
{
	json *known;

	if (!mount_is_gluster(m) || w->timeout_ms == 0)
		return mount_is_gluster(m);
	if (w->replicates == nullptr)
		w->replicates = json_object_new_object();
	if (!json_object_object_get_ex(w->replicates, m->directory, &known)) {
		known =
		    json_object_new_boolean(caches_replicate_writes(m->directory, w->timeout_ms));
		json_object_object_add(w->replicates, m->directory, known);
	}
	return json_object_get_boolean(known);
}

bool share_lacks_write_through(struct write_through *w, const struct smb_conf *conf, size_t section)
{
	char path[PATH_MAX], resolved[PATH_MAX];
	const struct cib_primitive *pending;
	const struct mount *m, *below;
	size_t n;

	if (!share_has_own_files(conf, section) || smb_conf_bool(conf, section, SYNC_ALWAYS, false))
		return false;
	(void)share_path(conf, section, path);
	if (path[0] == '\0')
		return true;
	mounts_resolve(w->mounts, path, resolved);
	m = mounts_find(w->mounts, resolved);
	/* A volume that is not mounted here is judged on the nodes that have it */
	if ((pending = pending_mount_find(w, m, resolved)) != nullptr) {
		const char *type = cib_param(pending, "fstype").text;

		return type == nullptr || strcmp(type, "glusterfs") != 0;
	}
	below = mounts_below(w->mounts, resolved, &n);
	for (size_t i = 0; i < n; i++)
		if (!mount_replicates(w, &below[i]))
			return true;
	return !mount_replicates(w, m);
}

void write_through_end(struct write_through *w)
{
	json_object_put(w->replicates);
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
			 unsigned int timeout_ms, uint32_t nodeid, struct cib_findings *f)
{
	enum samba_origin *origins = samba_origins_find(conf, log, nullptr);
	enum samba_origin *chosen = samba_origins_find(conf, log, SYNC_ALWAYS);
	struct mounts mounts;
	struct write_through w = { .cib = cib, .mounts = &mounts, .timeout_ms = timeout_ms };

	(void)mounts_read(MOUNTS_PATH, &mounts);
	for (size_t i = 1; i < conf->n_sections; i++) {
		const char *name = conf->sections[i].name;

		if (!share_has_own_files(conf, i) || !share_is_writable(conf, i))
			continue;
		if (!smb_conf_bool(conf, i, STRICT_SYNC, true)) {
			cib_findings_add(f, CIB_RULE_NO_STRICT_SYNC, nodeid, "[%.80s]", name);
			fix_add(name, origins[i], STRICT_SYNC, f);
		}
		if (chosen[0] == SAMBA_NOT_SET && chosen[i] == SAMBA_NOT_SET &&
		    share_lacks_write_through(&w, conf, i)) {
			cib_findings_add(f, CIB_RULE_NO_WRITE_THROUGH, nodeid, "[%.80s]", name);
			fix_add(name, origins[i], SYNC_ALWAYS, f);
		}
	}
	write_through_end(&w);
	mounts_free(&mounts);
	free(chosen);
	free(origins);
}
