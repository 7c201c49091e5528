/* SPDX-License-Identifier: GPL-3.0-or-later */
/* place.c: see place.h */
#include "config.h"
#include "place.h"

#include <stdlib.h>
#include <string.h>
#include "lib/samba/share.h"
#include "tools/common/text_list.h"

char *place_tidy(char *place)
{
	char *to = place;

	for (const char *from = place; *from != '\0'; from++)
		if (from[0] != '/' || (from[1] != '/' && from[1] != '\0'))
			*to++ = *from;
	*to = '\0';
	return place;
}

char *place_in_ceph(const char *directory, const char *path)
{
	return place_tidy(text_format("/ceph/%s/%s", directory, path));
}

const struct mount *place_mount_of(const struct mounts *mounts, const char *path,
				   char real[PATH_MAX])
{
	if (realpath(path, real) == nullptr)
		mounts_resolve(mounts, path, real);
	return mounts_find(mounts, real);
}

/* The source of the kernel's CephFS ends with the directory that is mounted. ceph-fuse does not show that. */
char *place_of(const struct mounts *mounts, const char *path)
{
	char real[PATH_MAX], *place;
	const struct mount *m = place_mount_of(mounts, path, real);
	char *inner = text_format("%s/%s", m->root, real + strlen(m->directory));

	if (strcmp(m->type, "ceph") == 0 || strncmp(m->type, "fuse.ceph", strlen("fuse.ceph")) == 0)
		place = place_in_ceph(strchrnul(m->source, '/'), inner);
	else
		place = place_tidy(text_format("/%llu/%s", (unsigned long long)m->dev, inner));
	free(inner);
	return place;
}

char *place_of_share(const struct mounts *mounts, const struct smb_conf *conf, size_t section)
{
	char path[PATH_MAX];

	if (share_path(conf, section, path) != SHARE_VFS_CEPH)
		return path[0] == '/' ? place_of(mounts, path) : nullptr;
	(void)smb_text_expand(smb_conf_text(conf, section, "path", "/"),
			      conf->sections[section].name, path);
	return place_in_ceph("", path);
}

bool places_overlap(const char *a, const char *b)
{
	return a != nullptr && b != nullptr && (path_is_below(a, b) || path_is_below(b, a));
}
