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
#include <sys/sysmacros.h>
#include <unistd.h>

#define LINKS_MAX 40 /* as in Linux: path_resolution(7) */

static int mount_compare(const void *a, const void *b)
{
	const struct mount *x = a, *y = b;
	int order = strcmp(x->directory, y->directory);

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
	*to = (struct mount){ .directory = strdup(e->mnt_dir),
			      .source = strdup(e->mnt_fsname),
			      .type = strdup(e->mnt_type),
			      .line = m->n++ };
	return to->directory != NULL && to->source != NULL && to->type != NULL ? 0 : -ENOMEM;
}

/* Sorts and links the mounts. rc: the result of reading them, which is passed on */
static int mounts_finish(struct mounts *m, int rc)
{
	if (rc != 0)
		mounts_free(m);
	if (m->n > 0)
		qsort(m->list, m->n, sizeof(*m->list), mount_compare);
	for (struct mount *at = m->list; m->n > 0 && at < m->list + m->n; at++)
		at->lowest = at > m->list && strcmp(at[-1].directory, at->directory) == 0
				 ? at[-1].lowest
				 : at;
	return rc;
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
	return mounts_finish(m, rc);
}

void mounts_free(struct mounts *m)
{
	for (size_t i = 0; i < m->n; i++) {
		free(m->list[i].directory);
		free(m->list[i].source);
		free(m->list[i].type);
		free(m->list[i].root);
	}
	free(m->list);
	*m = (struct mounts){ NULL, 0 };
}

/* The number of mounts whose directories sort before this text, or are equal to it */
static size_t mounts_up_to(const struct mounts *m, const char *directory)
{
	size_t low = 0, high = m->n;

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (strcmp(m->list[middle].directory, directory) <= 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

/* The topmost mount at exactly this directory, or NULL */
static const struct mount *mount_at(const struct mounts *m, const char *directory)
{
	size_t n = mounts_up_to(m, directory);

	return n > 0 && strcmp(m->list[n - 1].directory, directory) == 0 ? &m->list[n - 1] : NULL;
}

const struct mount *mounts_below(const struct mounts *m, const char *path, size_t *n)
{
	char prefix[PATH_MAX + 1];
	size_t first;

	(void)snprintf(prefix, sizeof(prefix), "%s/", path[1] != '\0' ? path : "");
	first = mounts_up_to(m, prefix);
	for (*n = 0; first + *n < m->n && path_is_below(m->list[first + *n].directory, path);)
		++*n;
	return *n > 0 ? &m->list[first] : NULL;
}

/* Takes the next word off the line, and decodes its \ooo */
static char *word_take(char **line)
{
	char *word = strsep(line, " \n"), *to = word;

	for (const char *c = word; c != NULL && *c != '\0'; to++) {
		bool is_escape = c[0] == '\\' && strspn(c + 1, "01234567") >= 3;

		*to = (char)(is_escape ? (c[1] - '0') << 6 | (c[2] - '0') << 3 | (c[3] - '0') : *c);
		c += is_escape ? 4 : 1;
	}
	if (to != NULL)
		*to = '\0';
	return word;
}

/* "ID PARENT MAJOR:MINOR ROOT DIRECTORY OPTIONS [TAG...] - TYPE SOURCE OPTIONS": proc_pid_mountinfo(5) */
static int details_add(struct mounts *m, char *line)
{
	char *words[5], *rest = strstr(line, " - "), *minor;
	struct mntent e = { 0 };
	struct mount *added;
	unsigned long major;

	if (rest == NULL)
		return -EBADMSG;
	*rest = '\0';
	rest += strlen(" - ");
	for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++)
		words[i] = word_take(&line);
	e.mnt_dir = words[4];
	e.mnt_type = word_take(&rest);
	e.mnt_fsname = word_take(&rest);
	if (e.mnt_dir == NULL || e.mnt_fsname == NULL)
		return -EBADMSG;
	major = strtoul(words[2], &minor, 10);
	if (*minor != ':')
		return -EBADMSG;
	if (mount_add(m, &e) != 0)
		return -ENOMEM;
	added = &m->list[m->n - 1];
	added->dev = makedev((unsigned int)major, (unsigned int)strtoul(minor + 1, NULL, 10));
	added->root = strdup(words[3]);
	return added->root != NULL ? 0 : -ENOMEM;
}

struct shown {
	uint64_t dev; /* of the topmost mount at the directory */
	struct mount *mount;
};

static int shown_compare(const void *a, const void *b)
{
	const struct shown *x = a, *y = b;

	if (x->dev != y->dev)
		return x->dev < y->dev ? -1 : 1;
	return (x->mount->line > y->mount->line) - (x->mount->line < y->mount->line);
}

static int devices_link(struct mounts *m)
{
	struct shown *all = calloc(m->n + 1, sizeof(*all));

	if (all == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < m->n; i++)
		all[i] = (struct shown){ mount_at(m, m->list[i].directory)->dev, &m->list[i] };
	qsort(all, m->n, sizeof(*all), shown_compare);
	for (size_t i = 0; i < m->n; i++) {
		struct mount *last =
		    i > 0 && all[i - 1].dev == all[i].dev ? all[i - 1].mount : NULL;

		all[i].mount->first_of_device = last != NULL ? last->first_of_device : all[i].mount;
		if (last != NULL)
			last->next_of_device = all[i].mount;
	}
	free(all);
	return 0;
}

int mounts_read_details(const char *path, struct mounts *m)
{
	FILE *f = fopen(path, "re");
	int rc = f != NULL ? 0 : -errno;
	char *line = NULL;
	size_t size = 0;

	*m = (struct mounts){ NULL, 0 };
	while (rc == 0 && getline(&line, &size, f) > 0)
		rc = details_add(m, line);
	free(line);
	if (f != NULL)
		(void)fclose(f);
	rc = mounts_finish(m, rc);
	return rc != 0 ? rc : devices_link(m);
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
	static const struct mount none = {
		.directory = nothing, .source = nothing, .type = nothing, .lowest = &none
	};
	const struct mount *found = NULL;
	char directory[PATH_MAX];

	if (path[0] != '/')
		return &none;
	(void)snprintf(directory, sizeof(directory), "%s", path);
	while (directory[0] != '\0' && (found = mount_at(m, directory)) == NULL)
		path_go_up(directory);
	if (found == NULL)
		found = mount_at(m, "/");
	return found != NULL ? found : &none;
}

bool mount_is_shared(const struct mount *m)
{
	static const char *const types[] = { "gfs2",   "ocfs2",	   "ceph",  "fuse", "fuse.*",
					     "nfs",    "nfs4",	   "cifs",  "smb3", "gpfs",
					     "beegfs", "virtiofs", "lustre" };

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

/* If `done` is a link, puts its target in front of `rest`, and takes it off `done`. Returns whether it did. */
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

bool path_is_below(const char *path, const char *directory)
{
	size_t len = strlen(directory);

	return len > 0 && strncmp(path, directory, len) == 0 &&
	       (len == 1 || path[len] == '/' || path[len] == '\0');
}
