/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * caches.c: which mounts have to be tested (caches.h).
 *
 * The kernel's client for CephFS and Samba's module ceph need no test: they cache only while the MDS allows it. The module
 * glusterfs has no page cache, and turns write-behind off or refuses the share (vfs_gluster_connect()). But each smbd has
 * the volume's other caches.
 */
#include "config.h"
#include "caches.h"

#include <stdio.h>
#include <string.h>
#include "lib/reclock_spec.h"
#include "lib/status/field.h"
#include "share.h"

#define GLUSTER_TYPE "fuse.glusterfs"

bool caches_may_lose_writes(const char *mount_type)
{
	return smb_list_has_exactly(GLUSTER_TYPE " fuse.ceph-fuse fuse.ceph", mount_type);
}

bool mount_is_gluster(const struct mount *m)
{
	return strcmp(m->type, GLUSTER_TYPE) == 0;
}

void mount_volume(const struct mount *m, char volume[NAME_MAX + 1])
{
	const char *name = mount_is_gluster(m) ? strrchr(m->source, ':') : nullptr;

	name = name != nullptr ? name + strspn(name, ":/") : "";
	(void)snprintf(volume, NAME_MAX + 1, "%.*s", (int)strcspn(name, "/"), name);
}

/* A bind mount of a directory has the settings of the mount that it was made from */
static const struct mount *origin_of(const struct mount *m)
{
	const struct mount *origin = m->first_of_device;

	while (origin != nullptr && strcmp(origin->root, "/") != 0)
		origin = origin->next_of_device;
	return origin;
}

/* directory and volume may be nullptr */
static void list_add(json *list, const char *directory, const char *volume, bool is_bypassed,
		     const char *why)
{
	json *mount;

	FOR_EACH_IN (known, list) {
		if (strcmp(field_text(known, "mount", ""), directory != nullptr ? directory : "") !=
			0 ||
		    strcmp(field_text(known, "volume", ""), volume != nullptr ? volume : "") != 0)
			continue;
		if (!is_bypassed)
			add_bool(known, "is_bypassed", false);
		return;
	}
	mount = json_object_new_object();
	add_text(mount, "mount", directory);
	add_text(mount, "volume", volume);
	add_bool(mount, "is_bypassed", is_bypassed);
	add_text(mount, "why", why);
	json_object_array_add(list, mount);
}

static void mount_add(json *list, const struct mount *m, bool is_bypassed)
{
	const struct mount *origin;
	char volume[NAME_MAX + 1];

	if (!caches_may_lose_writes(m->type))
		return;
	origin = origin_of(m);
	mount_volume(m, volume);
	list_add(list, origin != nullptr ? origin->directory : m->directory,
		 mount_is_gluster(m) ? volume : nullptr, is_bypassed,
		 origin != nullptr ? nullptr
				   : "only a bind mount of one of its directories is left");
}

static void volume_add(json *list, const struct mounts *mounts, const char *volume)
{
	char mounted[NAME_MAX + 1];

	for (const struct mount *m = mounts->list; m < mounts->list + mounts->n; m++) {
		mount_volume(m, mounted);
		if (mount_is_gluster(m) && strcmp(mounted, volume) == 0) {
			mount_add(list, m, true);
			return;
		}
	}
	list_add(list, nullptr, volume, true,
		 "it is not mounted, and only a mount shows its settings");
}

void caches_add_directory(json *list, const struct mounts *mounts, const char *directory)
{
	char resolved[PATH_MAX];
	const struct mount *below;
	size_t n;

	mounts_resolve(mounts, directory, resolved);
	mount_add(list, mounts_find(mounts, resolved), false);
	below = mounts_below(mounts, resolved, &n);
	for (size_t i = 0; i < n; i++)
		mount_add(list, mounts_find(mounts, below[i].directory), false);
}

void caches_add_shares(json *list, const struct mounts *mounts, const struct smb_conf *conf,
		       const char *recovery_lock)
{
	struct reclock_spec lock;
	char path[PATH_MAX];

	(void)reclock_spec_parse(recovery_lock, &lock);
	for (size_t i = 1; i < conf->n_sections; i++) {
		enum share_reach reach;

		if (!share_has_files(conf, i) || !share_is_writable(conf, i))
			continue;
		reach = share_path(conf, i, path);
		if (reach <= SHARE_PARENT)
			caches_add_directory(list, mounts, path);
		else if (reach == SHARE_VFS_GLUSTERFS)
			volume_add(
			    list, mounts,
			    smb_conf_text(conf, i, "glusterfs:volume", conf->sections[i].name));
		else if (share_below_home(conf, i) != nullptr &&
			 reclock_spec_is_file(recovery_lock))
			caches_add_directory(list, mounts, lock.target);
	}
}

void caches_read(json *mount)
{
	if (field(mount, "why") != nullptr)
		return;
	if (field(mount, "volume") != nullptr)
		gluster_caches_read(mount);
	else
		ceph_caches_read(mount, CEPH_SOCKETS);
}
