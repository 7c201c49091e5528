/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * takeover_acls.c: see takeover_acls.h.
 *
 * The modules acl_xattr and nfs4acl_xattr store an ACL in an extended attribute of what a client creates. A copy with
 * rsync -a or cp -r has none, and Samba then goes by the mode, which these modules may have left open to all. So if most
 * of a share's first files lack the attribute, it was probably lost. A few that have it prove nothing: they may be newer
 * than the copy. Files that Unix programs have made lack it too, as do those that had nothing to inherit
 * (inherit_new_acl()). So this is a warning, and no refusal.
 */
#include "config.h"
#include "takeover_acls.h"

#include <dirent.h>
#include <errno.h>
#include <stdlib.h>
#include <strings.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>
#include "lib/samba/share.h"
#include "lib/monotonic.h"
#include "tools/common/run.h"

#define MOST_ENTRIES 200U   /* that are read in each share */
#define LIMIT_MS     10000U /* for all shares */

/* nfs4acl_connect(). NULL: the share stores no ACLs in an attribute. */
static const char *attribute_name(const struct smb_conf *conf, size_t section)
{
	const char *modules = smb_conf_text(conf, section, "vfs objects", "");
	const char *encoding = smb_conf_text(conf, section, "nfs4acl_xattr:encoding", "ndr");
	const char *of_windows = share_acl_attribute(conf, section);
	const char *usual = "security.nfs4acl_ndr";

	if (of_windows != NULL || !smb_list_has(modules, "nfs4acl_xattr"))
		return of_windows;
	if (strcasecmp(encoding, "xdr") == 0)
		usual = "security.nfs4acl_xdr";
	else if (strcasecmp(encoding, "nfs") == 0)
		usual = "system.nfs4_acl";
	return smb_conf_text(conf, section, "nfs4acl_xattr:xattr_name", usual);
}

/* The path of a share of homes is that of their whole filesystem, and a local directory is refused anyway */
static bool is_to_examine(const struct setup *s, const struct setup_share *share)
{
	return share->old != 0 && !share->is_homes &&
	       attribute_name(&s->old.conf, share->old) != NULL &&
	       storage_mount_point(s, share->path) != NULL;
}

/* ---- in a child, because the filesystem may hang ---- */

struct sample {
	const char *attribute;
	struct texts directories; /* in the order in which they were found */
	unsigned int n_entries, n_with, n_without;
};

static void file_examine(struct sample *sample, const char *path)
{
	struct stat st;

	if (lstat(path, &st) != 0 || !(S_ISDIR(st.st_mode) || S_ISREG(st.st_mode)))
		return;
	if (lgetxattr(path, sample->attribute, NULL, 0) >= 0)
		sample->n_with++;
	else if (errno == ENODATA || errno == ENOTSUP)
		sample->n_without++;
	if (S_ISDIR(st.st_mode))
		texts_add(&sample->directories, "%s", path);
}

/* Names with a dot, such as .snapshots and .cotdb, are rarely a client's work */
static void directory_examine(struct sample *sample, const char *path)
{
	DIR *directory = opendir(path);
	const struct dirent *entry;

	if (directory == NULL)
		return;
	while (sample->n_entries < MOST_ENTRIES && (entry = readdir(directory)) != NULL) {
		char *file = text_format("%s/%s", path, entry->d_name);

		sample->n_entries++;
		if (entry->d_name[0] != '.' && strcmp(entry->d_name, "lost+found") != 0)
			file_examine(sample, file);
		free(file);
	}
	(void)closedir(directory);
}

/* Prints a line for each share that is to be examined, as soon as it is known: how many files have an ACL, and how many
 * have none. The upper directories come first, because that is where admins set ACLs. */
static int samples_print(const void *arg)
{
	const struct setup *s = arg;

	for (const struct setup_share *share = s->share; share < s->share + s->n_shares; share++) {
		struct sample sample = { .n_entries = 0 };

		if (!is_to_examine(s, share))
			continue;
		sample.attribute = attribute_name(&s->old.conf, share->old);
		texts_add(&sample.directories, "%s", share->path);
		for (size_t i = 0; i < sample.directories.n && sample.n_entries < MOST_ENTRIES; i++)
			directory_examine(&sample, sample.directories.text[i]);
		(void)dprintf(STDOUT_FILENO, "%u %u\n", sample.n_with, sample.n_without);
		texts_free(&sample.directories);
	}
	return 0;
}

/* ---- the warning ---- */

/* lines: what samples_print() has printed in time */
static void samples_judge(struct setup *s, char *lines)
{
	struct texts lost = { .n = 0 }, late = { .n = 0 };

	for (const struct setup_share *share = s->share; share < s->share + s->n_shares; share++) {
		unsigned long n_with, n_without;

		if (!is_to_examine(s, share))
			continue;
		if (lines == NULL || lines[strspn(lines, "\n")] == '\0') {
			texts_add(&late, "[%s]", share->name);
			continue;
		}
		n_with = strtoul(lines, &lines, 10);
		n_without = strtoul(lines, &lines, 10);
		if (n_without > n_with)
			texts_add(&lost, "[%s] (%lu of %lu examined)", share->name, n_without,
				  n_with + n_without);
	}
	plan_add_list(s,
		      "Warning: a copy may have lost Windows ACLs, which can open files to all "
		      "users. If so, copy again as takeover.md says. Most files have no ACL in",
		      &lost);
	plan_add_list(s, "Warning: the filesystem is too slow to check for lost Windows ACLs in",
		      &late);
	texts_free(&lost);
	texts_free(&late);
}

void takeover_acls_check(struct setup *s)
{
	struct run r;

	if (s->stage == SETUP_DONE || s->mounts.n == 0)
		return;
	r = run_start(samples_print, s);
	(void)run_wait(&r, monotonic_ms() + LIMIT_MS);
	run_end(&r);
	samples_judge(s, r.output);
	free(r.output);
}
