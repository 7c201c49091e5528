/* SPDX-License-Identifier: GPL-3.0-or-later */
/* mounts.c: see mounts.h */
#include "config.h"
#include "mounts.h"

#include <errno.h>
#include <fnmatch.h>
#include <mntent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define LINKS_MAX 40 /* as in Linux: path_resolution(7) */

static int mount_compare(const void *a, const void *b)
{
	const struct mount *x = a, *y = b;
	int order = strcmp(x->folder, y->folder);

	return order != 0 ? order : (x->line > y->line) - (x->line < y->line);
}

static int mount_add(struct mounts *m, const struct mntent *e)
{
	struct mount *to;

	if ((m->n & (m->n - 1)) == 0) {
		to = reallocarray(m->list, 2 * m->n + 1, sizeof(*to));
		if (to == NULL)
			return -ENOMEM;
		m->list = to;
	}
	to = &m->list[m->n];
	*to = (struct mount){ strdup(e->mnt_dir), strdup(e->mnt_fsname), strdup(e->mnt_type), NULL,
			      m->n++ };
	return to->folder != NULL && to->source != NULL && to->type != NULL ? 0 : -ENOMEM;
}

int mounts_read(const char *path, struct mounts *m)
{
	FILE *f = setmntent(path, "re");
	const struct mntent *e;
	int rc = f != NULL ? 0 : -errno;

	*m = (struct mounts){ NULL, 0 };
	while (rc == 0 && (e = getmntent(f)) != NULL)
		rc = mount_add(m, e);
	if (f != NULL)
		(void)endmntent(f);
	if (rc != 0)
		mounts_free(m);
	if (m->n > 0)
		qsort(m->list, m->n, sizeof(*m->list), mount_compare);
	for (struct mount *at = m->list; m->n > 0 && at < m->list + m->n; at++)
		at->lowest =
		    at > m->list && strcmp(at[-1].folder, at->folder) == 0 ? at[-1].lowest : at;
	return rc;
}

void mounts_free(struct mounts *m)
{
	for (size_t i = 0; i < m->n; i++) {
		free(m->list[i].folder);
		free(m->list[i].source);
		free(m->list[i].type);
	}
	free(m->list);
	*m = (struct mounts){ NULL, 0 };
}

/* The topmost one at exactly this folder, or NULL */
static const struct mount *mount_at(const struct mounts *m, const char *folder)
{
	size_t low = 0, high = m->n;

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (strcmp(m->list[middle].folder, folder) <= 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low > 0 && strcmp(m->list[low - 1].folder, folder) == 0 ? &m->list[low - 1] : NULL;
}

/* "/a" becomes "" */
static void path_go_up(char *path)
{
	char *slash = strrchr(path, '/');

	*(slash != NULL ? slash : path) = '\0';
}

const struct mount *mounts_find(const struct mounts *m, const char *path)
{
	static char nothing[] = "";
	static const struct mount none = { nothing, nothing, nothing, &none, 0 };
	const struct mount *found = NULL;
	char folder[PATH_MAX];

	if (path[0] != '/')
		return &none;
	(void)snprintf(folder, sizeof(folder), "%s", path);
	while (folder[0] != '\0' && (found = mount_at(m, folder)) == NULL)
		path_go_up(folder);
	if (found == NULL)
		found = mount_at(m, "/");
	return found != NULL ? found : &none;
}

bool mount_is_shared(const struct mount *m)
{
	static const char *const types[] = {
		"gfs2", "ocfs2", "ceph", "fuse", "fuse.*", "nfs",
		"nfs4", "cifs",	 "smb3", "gpfs", "beegfs", "virtiofs"
	};

	for (size_t i = 0; i < sizeof(types) / sizeof(types[0]); i++)
		if (fnmatch(types[i], m->type, 0) == 0)
			return true;
	return false;
}

bool mount_is_automatic(const struct mount *m)
{
	return strcmp(m->type, "autofs") == 0;
}

static bool may_hang(const struct mount *m)
{
	return mount_is_shared(m) || mount_is_automatic(m) || strcmp(m->type, "lustre") == 0;
}

/* If `done` is a link, puts its target in front of `rest`, and takes it off `done`. Whether it has. */
static bool link_follow(const struct mounts *m, char *done, const char *rest, char todo[PATH_MAX])
{
	char target[PATH_MAX];
	ssize_t len = may_hang(mounts_find(m, done)) ? -1 : readlink(done, target, sizeof(target));

	if (len <= 0 || (size_t)len + strlen(rest) >= sizeof(target))
		return false;
	memcpy(target + len, rest, strlen(rest) + 1);
	memcpy(todo, target, strlen(target) + 1);
	if (target[0] == '/')
		done[0] = '\0';
	path_go_up(done);
	return true;
}

void mounts_resolve(const struct mounts *m, const char *path, char resolved[PATH_MAX])
{
	char todo[PATH_MAX];
	const char *at = todo;
	int links = 0;

	(void)snprintf(todo, sizeof(todo), "%s", path);
	resolved[0] = '\0';
	while (*(at += strspn(at, "/")) != '\0') {
		size_t len = strcspn(at, "/"), done = strlen(resolved);
		const char *name = at;

		at += len;
		if (len == 2 && strncmp(name, "..", 2) == 0) {
			path_go_up(resolved);
		} else if (len != 1 || name[0] != '.') {
			(void)snprintf(resolved + done, PATH_MAX - done, "/%.*s", (int)len, name);
			if (links < LINKS_MAX && link_follow(m, resolved, at, todo)) {
				at = todo;
				links++;
			}
		}
	}
	if (resolved[0] == '\0')
		memcpy(resolved, "/", 2);
}

bool path_is_below(const char *path, const char *folder)
{
	size_t len = strlen(folder);

	return len > 0 && strncmp(path, folder, len) == 0 &&
	       (len == 1 || path[len] == '/' || path[len] == '\0');
}
