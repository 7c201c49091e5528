/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * shares.c: what makes the locks of a share local to a node (smbd.h).
 *
 * Samba finds share modes, leases and byte-range locks by a file's id: its device number and inode number. If two
 * nodes have different ids for one file, both give it to an exclusive opener. vfs_fileid replaces the device number
 * by a hash of the mount's source; some of its options then make ids local on purpose (fileid_connect(), the same in
 * Samba 4.17 and 4.25).
 *
 * The mount of a share is found as cotdb-watch finds it, without touching a cluster filesystem, which may hang.
 */
#include "config.h"
#include "smbd.h"

#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "lib/samba/share_root.h"

#define FILEID "fileid"

struct share {
	const struct smb_conf *conf;
	size_t section;
	enum share_reach reach;
	const struct mount *mount;
	struct share_root_verdict root;
};

static const char *text_of(const struct share *s, const char *name, const char *dflt)
{
	return smb_conf_text(s->conf, s->section, name, dflt);
}

static bool is_set(const struct share *s, const char *name, bool dflt)
{
	return smb_conf_bool(s->conf, s->section, name, dflt);
}

static bool has_module(const struct share *s, const char *name)
{
	return smb_list_has(text_of(s, "vfs objects", ""), name);
}

static bool matches(const char *text, const char *const *patterns)
{
	while (*patterns != NULL && fnmatch(*patterns, text, 0) != 0)
		patterns++;
	return *patterns != NULL;
}

/* ---- the rules: each gives the cause, or NULL ---- */

static const char *algorithm_of(const struct share *s)
{
	return share_fileid_algorithm(s->conf, s->section);
}

/* A filesystem without a block device gets the next free number at its mount, and a disk or a logical volume when
 * it appears. A DRBD device has the number that is in its name. */
static bool has_own_numbers(const struct mount *m)
{
	return mount_is_shared(m) && strncmp(m->source, "/dev/drbd", 9) != 0;
}

static const char *device_number_counts(const struct share *s)
{
	/* These modules do not use a mount's device number */
	static const char *const modules[] = { "ceph", "ceph_new", "glusterfs", "glusterfs_fuse" };
	bool is_wanted = smb_list_has(smb_conf_text(s->conf, 0, "vfs objects", ""), FILEID);

	for (size_t i = 0; i < sizeof(modules) / sizeof(modules[0]); i++) {
		if (has_module(s, modules[i]))
			return NULL;
	}
	if (!has_module(s, FILEID) && is_wanted && strncmp(s->mount->source, "/dev/drbd", 9) != 0)
		return "its 'vfs objects' lacks the fileid that [global] has";
	if (!has_own_numbers(s->mount))
		return NULL;
	if (!has_module(s, FILEID))
		return "'vfs objects' lacks fileid";
	if (strcmp(algorithm_of(s), "next_module") == 0)
		return "fileid:algorithm = next_module";
	if (share_fileid_skips(s->conf, s->section, s->mount))
		return "a fileid:fstype or fileid:mntdir list excludes its filesystem";
	return NULL;
}

static const char *source_counts(const struct share *s)
{
	/* These names depend on the order in which a node finds its disks */
	static const char *const names[] = { "/dev/sd*",  "/dev/vd*",  "/dev/xvd*", "/dev/nvme*",
					     "/dev/dm-*", "/dev/rbd*", "/dev/nbd*", NULL };

	if (!has_module(s, FILEID) || strncmp(algorithm_of(s), "fsname", 6) != 0 ||
	    !has_own_numbers(s->mount) || !matches(s->mount->source, names))
		return NULL;
	return s->mount->source;
}

static const char *all_are_local(const struct share *s)
{
	if (!has_module(s, FILEID))
		return NULL;
	if (strcmp(algorithm_of(s), "hostname") == 0)
		return "fileid:algorithm = hostname";
	return is_set(s, "fileid:nolock_all_inodes", false) ? "fileid:nolock_all_inodes" : NULL;
}

static bool directories_are_local(const struct share *s)
{
	return is_set(s, "fileid:nolock_all_dirs", strcmp(algorithm_of(s), "fsname_nodirs") == 0);
}

static const char *some_are_local(const struct share *s)
{
	const char *algorithm = algorithm_of(s), *paths = text_of(s, SHARE_ROOT_SETTING, "");

	if (!has_module(s, FILEID) || all_are_local(s) != NULL)
		return NULL;
	if (directories_are_local(s))
		return "all directories (fileid:nolock_all_dirs, or the algorithm fsname_nodirs)";
	/* check_root() has the last word on the root alone, if it can tell */
	if (paths[0] != '\0' && (strcmp(paths, ".") != 0 || s->root.risk == SHARE_ROOT_UNKNOWN))
		return "the files in fileid:nolock_paths";
	if (strcmp(text_of(s, "fileid:nolockinode", "0"), "0") != 0)
		return "the file in fileid:nolockinode";
	if (strncmp(algorithm, "fsname_norootdir", 16) == 0)
		return "the share's root directory (the algorithm fsname_norootdir)";
	return NULL;
}

/* Turning locking off is common, and harmless, on a share to which nobody writes */
static const char *locking_is_off(const struct share *s)
{
	return share_is_writable(s->conf, s->section) && !is_set(s, "locking", true)
		   ? "locking = no"
		   : NULL;
}

static const char *mount_is_unknown(const struct share *s)
{
	return s->reach == SHARE_HOMES	     ? "it serves the users' home directories"
	       : s->reach == SHARE_VARIABLES ? "its path begins with a variable"
					     : NULL;
}

static const struct {
	enum cib_rule rule;
	const char *(*cause)(const struct share *s);
} rules[] = {
	{ CIB_RULE_FILEID_MISSING, device_number_counts },
	{ CIB_RULE_FILEID_SOURCE, source_counts },
	{ CIB_RULE_FILEID_LOCAL, all_are_local },
	{ CIB_RULE_FILEID_PARTLY, some_are_local },
	{ CIB_RULE_NO_LOCKING, locking_is_off },
	{ CIB_RULE_SHARE_UNCHECKED, mount_is_unknown },
};

/* The setting that gives each node its own record of the root, or NULL */
static const char *root_is_local(const struct share *s)
{
	if (smb_list_has(text_of(s, SHARE_ROOT_SETTING, ""), "."))
		return SHARE_ROOT_SETTING;
	if (strncmp(algorithm_of(s), "fsname_norootdir", 16) == 0)
		return "fsname_norootdir";
	return directories_are_local(s) ? "fileid:nolock_all_dirs or fsname_nodirs" : NULL;
}

static void check_root(const struct share *s, uint32_t nodeid, struct cib_findings *f)
{
	const char *name = s->conf->sections[s->section].name, *setting = root_is_local(s);

	if (!has_module(s, FILEID) || all_are_local(s) != NULL)
		return;
	if (setting != NULL && s->root.risk == SHARE_ROOT_HARMFUL)
		cib_findings_add(f, CIB_RULE_ROOT_LOCAL, nodeid, "[%.80s] has %s: %s", name,
				 setting, s->root.why);
	else if (setting == NULL && s->root.risk == SHARE_ROOT_HARMLESS &&
		 device_number_counts(s) == NULL)
		cib_findings_add(f, CIB_RULE_ROOT_CLUSTERED, nodeid, "[%.80s]", name);
}

/* ---- all of smb.conf ---- */

static const struct mount *mount_of(const struct mounts *mounts, const char *path)
{
	char resolved[PATH_MAX] = "";

	if (path[0] == '/')
		mounts_resolve(mounts, path, resolved);
	return mounts_find(mounts, resolved);
}

/* Local opens are in a file in that directory, whose mutexes work only within one kernel */
static void check_lock_directory(const struct smb_conf *conf, const struct mounts *mounts,
				 uint32_t nodeid, struct cib_findings *f)
{
	const char *path = smb_conf_text(conf, 0, "lock directory", "");
	const struct mount *m = mount_of(mounts, path);

	if (!smb_conf_bool(conf, 0, CLUSTERED_OPENS, true) && mount_is_shared(m))
		cib_findings_add(f, CIB_RULE_LOCAL_OPENS_DIRECTORY, nodeid, "%.160s is on %s", path,
				 m->type);
}

static void check_acls(const struct smb_conf *conf, const struct mounts *mounts, uint32_t nodeid,
		       struct cib_findings *f)
{
	size_t *bypassed = share_acls_find_bypassed(conf, mounts);

	f->is_out_of_memory |= bypassed == NULL;
	for (size_t i = 1; bypassed != NULL && i < conf->n_sections; i++)
		if (bypassed[i] != 0)
			cib_findings_add(f, CIB_RULE_ACLS_BYPASSED, nodeid,
					 "[%.80s] ignores the ACLs of [%.80s]",
					 conf->sections[i].name, conf->sections[bypassed[i]].name);
	free(bypassed);
}

void check_shares(const struct smb_conf *conf, const char *mounts_path, const char *version,
		  uint32_t nodeid, struct cib_findings *f)
{
	struct share s = { .conf = conf };
	struct share_roots *roots;
	struct mounts mounts;
	char path[PATH_MAX];

	(void)mounts_read(mounts_path, &mounts);
	check_databases(conf, nodeid, f);
	check_lock_directory(conf, &mounts, nodeid, f);
	check_acls(conf, &mounts, nodeid, f);
	roots = share_roots_new(conf, &mounts);
	f->is_out_of_memory |= roots == NULL;
	for (s.section = 1; roots != NULL && s.section < conf->n_sections; s.section++) {
		if (!share_has_files(conf, s.section))
			continue;
		s.reach = share_path(conf, s.section, path);
		s.mount = mount_of(&mounts, path);
		s.root = share_root_judge(roots, s.section);
		for (size_t i = 0; i < sizeof(rules) / sizeof(rules[0]); i++) {
			const char *cause = rules[i].cause(&s);

			if (cause != NULL)
				cib_findings_add(f, rules[i].rule, nodeid, "[%.80s]: %s",
						 conf->sections[s.section].name, cause);
		}
		check_root(&s, nodeid, f);
		check_handles(conf, s.section,
			      device_number_counts(&s) != NULL || all_are_local(&s) != NULL,
			      version, nodeid, f);
	}
	share_roots_free(roots);
	mounts_free(&mounts);
}
