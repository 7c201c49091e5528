/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * lock_exposure.c: finds the shares whose users can reach the recovery lock's file (smbd.h).
 *
 * A user who deletes the file, or renames it or a directory above it, takes the data witness away and lets a second node
 * get the lock. One who can open it, even in a read-only share, can lock it and so keep the next leader from doing that.
 *
 * Each mount of the lock's filesystem may give the file another path. For each path that is in a share, the names from
 * the share's directory down to the file are judged in turn. Anybody but root counts as a user of the share. A child
 * process does all this, because the filesystem may hang.
 */
#include "config.h"
#include "smbd.h"

#include <errno.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include "lib/reclock_spec.h"
#include "lib/samba/share.h"
#include "tools/common/run.h"

struct search {
	const struct smb_conf *conf;
	const char *lock; /* its path in the CIB */

	/* Set by the child */
	struct mounts mounts;
	char real[PATH_MAX];
	const struct mount *mount;
	ino_t inode;
	size_t section;		  /* the share that is being judged */
	char directory[PATH_MAX]; /* of that share, without symbolic links */
};

/* The child writes one of these for each share that it finds */
struct exposure {
	size_t section;
	bool can_remove; /* otherwise users can open the file */
	char path[160];
	char veto[NAME_MAX + 1]; /* the name to hide */
};

static const char *setting(const struct search *s, const char *name)
{
	return smb_conf_text(s->conf, s->section, name, "");
}

/* smbd compares each name of a path with the list (IS_VETO_PATH()). Its patterns have no character classes. */
static bool is_vetoed(const struct search *s, const char *name)
{
	const int flags = strcasecmp(setting(s, "case sensitive"), "yes") == 0 ? 0 : FNM_CASEFOLD;
	const char *list = setting(s, "veto files");

	while (*(list += strspn(list, "/")) != '\0') {
		const size_t len = strcspn(list, "/");
		char pattern[NAME_MAX + 1];

		(void)snprintf(pattern, sizeof(pattern), "%.*s", (int)len, list);
		if (strpbrk(pattern, "[\\") != NULL ? strcmp(pattern, name) == 0
						    : fnmatch(pattern, name, flags) == 0)
			return true;
		list += len;
	}
	return false;
}

/* Whether users have the owner's rights, and so can give themselves any others */
static bool users_own(const struct search *s, const struct stat *st)
{
	return st->st_uid != 0 || setting(s, "admin users")[0] != '\0' ||
	       strcasecmp(setting(s, "force user"), "root") == 0;
}

/* The rights that some user may have, as bits of S_IRWXO. With an ACL, the group's bits are the mask of its entries. */
static mode_t users_rights(const struct search *s, const char *path, const struct stat *st)
{
	const char *acl_attribute = share_acl_attribute(s->conf, s->section);
	mode_t rights = users_own(s, st) ? S_IRWXO : st->st_mode;

	if (st->st_gid != 0 || strstr(setting(s, "force group"), "root") != NULL ||
	    getxattr(path, "system.posix_acl_access", NULL, 0) > 0)
		rights |= st->st_mode >> 3;
	/* smbd deletes as root what a Windows ACL lets a user delete (acl_common_remove_object()) */
	if (acl_attribute != NULL && getxattr(path, acl_attribute, NULL, 0) > 0)
		rights |= S_IWOTH;
	return rights & S_IRWXO;
}

/* Whether users can delete or rename an entry of a directory to which they may write */
static bool users_can_remove(const struct search *s, const struct stat *parent, const char *path,
			     const struct stat *st)
{
	return share_is_writable(s->conf, s->section) &&
	       strcmp(mounts_find(&s->mounts, path)->directory, path) != 0 &&
	       ((parent->st_mode & S_ISVTX) == 0 || users_own(s, parent) || users_own(s, st));
}

/* Returns 1 and fills in *found if the share exposes the lock under this path; otherwise 0 or -errno */
static int path_judge(const struct search *s, const char *lock, struct exposure *found)
{
	char path[PATH_MAX];
	struct stat st;

	if (!path_is_below(lock, s->directory))
		return 0;
	if (stat(lock, &st) != 0)
		return errno == ENOENT || errno == ENOTDIR ? 0 : -errno;
	if (st.st_ino != s->inode)
		return 0;
	*found = (struct exposure){ .section = s->section };
	strcpy(path, s->directory);
	if (stat(path, &st) != 0)
		return -errno;
	for (size_t len = strlen(path); lock[len] != '\0' && !found->can_remove;) {
		const mode_t rights = users_rights(s, path, &st);
		const struct stat parent = st;
		const char *name;

		len += 1 + strcspn(lock + len + 1, "/");
		(void)snprintf(path, sizeof(path), "%.*s", (int)len, lock);
		name = strrchr(path, '/') + 1;
		if ((rights & S_IXOTH) == 0 || is_vetoed(s, name))
			return 0;
		if (stat(path, &st) != 0)
			return -errno;
		/* A veto hides every file of that name, and users are least likely to miss one with a dot */
		if (found->veto[0] != '.')
			(void)snprintf(found->veto, sizeof(found->veto), "%s", name);
		found->can_remove =
		    (rights & S_IWOTH) != 0 && users_can_remove(s, &parent, path, &st);
	}
	(void)snprintf(found->path, sizeof(found->path), "%.159s", path);
	return found->can_remove || (users_rights(s, path, &st) & (S_IROTH | S_IWOTH)) != 0;
}

/* FUSE and network filesystems get a new device number with each mount */
static bool is_same_filesystem(const struct mount *a, const struct mount *b)
{
	return a->dev == b->dev || (mount_is_shared(a) && strcmp(a->source, b->source) == 0);
}

/* The part of a path below that directory, with its leading slash */
static const char *path_after(const char *path, const char *directory)
{
	return directory[1] != '\0' ? path + strlen(directory) : path;
}

/* Replaces the directory `from` at the beginning of a path. False: the path is not in it, or becomes too long. */
static bool path_move(const char *old, const char *from, const char *to, char moved[PATH_MAX])
{
	return path_is_below(old, from) &&
	       snprintf(moved, PATH_MAX, "%s%s", to[1] != '\0' ? to : "", path_after(old, from)) <
		   PATH_MAX;
}

/* Returns the same as path_judge(). No shared filesystem is touched but the lock's. */
static int share_judge(struct search *s, struct exposure *found)
{
	char path[PATH_MAX], in_filesystem[PATH_MAX];
	int rc;

	if (!share_has_files(s->conf, s->section) ||
	    share_path(s->conf, s->section, path) != SHARE_WHOLE)
		return 0;
	mounts_resolve(&s->mounts, path, s->directory);
	if (is_same_filesystem(s->mount, mounts_find(&s->mounts, s->directory)) &&
	    realpath(path, s->directory) == NULL)
		return errno == ENOENT || errno == ENOTDIR ? 0 : -errno;
	if (!path_move(s->real, s->mount->directory, s->mount->root, in_filesystem))
		return -ENAMETOOLONG;
	/* Users might also replace a symbolic link in the configured path */
	mounts_resolve(&s->mounts, s->lock, path);
	rc = path_judge(s, path, found);
	for (size_t i = 0; rc == 0 && i < s->mounts.n; i++) {
		const struct mount *m = &s->mounts.list[i];

		if (is_same_filesystem(s->mount, m) &&
		    path_move(in_filesystem, m->root, m->directory, path))
			rc = path_judge(s, path, found);
	}
	return rc;
}

/* Returns 0 or -errno */
static int shares_judge(struct search *s)
{
	struct exposure found;
	struct stat st;
	int error = 0;

	if (realpath(s->lock, s->real) == NULL || stat(s->real, &st) != 0)
		return errno == ENOENT ? 0 : -errno;
	s->inode = st.st_ino;
	s->mount = mounts_find(&s->mounts, s->real);
	for (s->section = 1; s->section < s->conf->n_sections; s->section++) {
		const int rc = share_judge(s, &found);

		if (rc < 0)
			error = rc;
		else if (rc > 0 && fwrite(&found, sizeof(found), 1, stdout) != 1)
			return -EIO;
	}
	return error;
}

static int search_run(const void *search)
{
	struct search s = *(const struct search *)search;
	int rc = mounts_read_details(MOUNT_DETAILS_PATH, &s.mounts);

	if (rc == 0)
		rc = shares_judge(&s);
	if (rc != 0)
		(void)fputs(strerror(-rc), stderr);
	mounts_free(&s.mounts);
	return rc != 0;
}

/* The recovery lock's file. Active and passive nodes have none, but may have the map in the same directory. */
static const char *guarded_file(const struct cib *cib, const struct smb_conf *conf)
{
	const struct cib_primitive *cotdb = cib_cotdb(cib);
	const char *lock = cotdb != NULL ? cib_param(cotdb, "recovery_lock").text : NULL;
	const char *map = smb_conf_text(conf, 0, "username map", "");

	if (lock != NULL && reclock_spec_is_file(lock))
		return strchr(lock, '/');
	return map[0] == '/' && strstr(map, "/" RECLOCK_DIRECTORY "/") != NULL ? map : NULL;
}

void check_lock_exposure(const struct cib *cib, const struct smb_conf *conf,
			 unsigned int timeout_ms, uint32_t nodeid, struct cib_findings *f)
{
	struct search s = { .conf = conf };
	struct exposure found;
	struct run r;

	if (conf->n_sections < 2 || (s.lock = guarded_file(cib, conf)) == NULL)
		return;
	r = run_function(search_run, &s, timeout_ms);
	for (size_t at = 0; at + sizeof(found) <= r.len_bytes; at += sizeof(found)) {
		memcpy(&found, r.output + at, sizeof(found));
		cib_findings_add(f, CIB_RULE_LOCK_EXPOSED, nodeid, "in [%.60s] they may %s %s",
				 conf->sections[found.section].name,
				 found.can_remove ? "delete or rename" : "open", found.path);
		cib_findings_cure(f,
				  "add /%s/ to the share's 'veto files', which hides all files "
				  "of that name from clients that connect afterwards",
				  found.veto);
	}
	if (r.failure[0] != '\0')
		cib_findings_add(f, CIB_RULE_LOCK_UNCHECKED, nodeid, "%.160s: %s", s.lock,
				 r.errors[0] != '\0' ? r.errors : r.failure);
	free(r.output);
}
