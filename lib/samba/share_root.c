/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * share_root.c: see share_root.h. With the setting, vfs_fileid adds a number for the node to the id of one inode, and only
 * for that share's clients (fileid_file_id_create(), the same in Samba 4.17 to 4.25). So opens of the root no longer meet
 * those on other nodes or in other shares. A directory has no data and no byte-range locks, its streams have inode numbers
 * of their own, notifications go by path, and no client can delete or rename the root of its share. Three things remain
 * that need the root's record:
 *
 *   directory leases     a change breaks only the leases in its own node's record (contend_dirleases())
 *   an outer share       there the root is a plain directory, which can be renamed or deleted while it is open
 *   persistent handles   vfs_default_durable_reconnect() refuses a directory that has another id now. In 4.25.4 that makes
 *                        no difference, because it stumbles over the root's name before.
 *
 * tests/system/samba/test_root.py shows each of these.
 */
#include "config.h"
#include "share_root.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct place {
	char *path; /* resolved; if the share's depends on the client, the directory above that */
	const struct mount *mount;
	size_t section;
};

struct places {
	struct place *list; /* by path */
	size_t n;
};

struct share_roots {
	const struct smb_conf *conf;
	const struct mounts *mounts;
	struct places whole, parents; /* of the writable shares */
	/* Unknown if a share may contain any root */
	struct share_root_verdict at_best;
};

/* Appends the name of the share `section` to the text, unless that is 0 */
static struct share_root_verdict verdict_of(const struct share_roots *r, enum share_root_risk risk,
					    const char *text, size_t section)
{
	struct share_root_verdict v = { .risk = risk };

	if (section > 0)
		(void)snprintf(v.why, sizeof(v.why), "%s [%.80s]", text,
			       r->conf->sections[section].name);
	else
		(void)snprintf(v.why, sizeof(v.why), "%s", text);
	return v;
}

static int path_order(const void *a, const void *b)
{
	return strcmp(((const struct place *)a)->path, ((const struct place *)b)->path);
}

static int source_order(const void *a, const void *b)
{
	const struct mount *x = ((const struct place *)a)->mount;
	const struct mount *y = ((const struct place *)b)->mount;
	const int by_type = strcmp(x->type, y->type);

	return by_type != 0 ? by_type : strcmp(x->source, y->source);
}

/* The section of a share above that resolved path, or at it if is_above; 0: none */
static size_t places_find_outer(const struct places *p, const char *path, bool is_above)
{
	char directory[PATH_MAX];
	const struct place wanted = { .path = directory };

	(void)snprintf(directory, sizeof(directory), "%s", path);
	for (;; is_above = true) {
		const struct place *found =
		    is_above ? bsearch(&wanted, p->list, p->n, sizeof(wanted), path_order) : NULL;
		char *slash = strrchr(directory, '/');

		if (found != NULL)
			return found->section;
		if (slash == NULL || strcmp(directory, "/") == 0)
			return 0;
		slash[slash == directory] = '\0';
	}
}

/* A bind mount has the device of its filesystem. CephFS and GlusterFS can be mounted from any of their servers, and from
 * a subdirectory. The table of mounts does not say how the directories of such mounts are related. */
static bool mounts_may_be_one(const struct mount *a, const struct mount *b)
{
	return strcmp(a->type, b->type) == 0 &&
	       (strcmp(a->source, b->source) == 0 ||
		(mount_is_shared(a) && strncmp(a->source, "/dev/", strlen("/dev/")) != 0));
}

static void roots_note_mounts(struct share_roots *r, struct places *all)
{
	qsort(all->list, all->n, sizeof(*all->list), source_order);
	for (size_t i = 1; i < all->n; i++) {
		const struct mount *a = all->list[i - 1].mount, *b = all->list[i].mount;

		if (a != b && mounts_may_be_one(a, b))
			r->at_best = verdict_of(r, SHARE_ROOT_UNKNOWN,
						"a filesystem may be mounted twice, once for",
						all->list[i].section);
	}
}

/* False: out of memory */
static bool roots_add(struct share_roots *r, size_t section, struct places *all)
{
	char path[PATH_MAX], resolved[PATH_MAX];
	const enum share_reach reach = share_path(r->conf, section, path);
	const bool is_writable = share_is_writable(r->conf, section);
	struct places *p = reach == SHARE_WHOLE ? &r->whole : &r->parents;
	struct place place = { .section = section };

	if (reach == SHARE_NO_PATH || reach == SHARE_PROXY)
		return true;
	if (is_writable &&
	    (path[0] == '\0' || smb_conf_bool(r->conf, section, "wide links", false)))
		r->at_best =
		    verdict_of(r, SHARE_ROOT_UNKNOWN, "any directory may be inside", section);
	if (path[0] == '\0')
		return true;
	mounts_resolve(r->mounts, path, resolved);
	place.mount = mounts_find(r->mounts, resolved);
	all->list[all->n++] = place;
	if (!is_writable)
		return true;
	place.path = strdup(resolved);
	p->list[p->n++] = place;
	return place.path != NULL;
}

struct share_roots *share_roots_new(const struct smb_conf *conf, const struct mounts *mounts)
{
	struct share_roots *r = calloc(1, sizeof(*r));
	struct places all = { 0 };
	bool is_ok;

	if (r == NULL)
		return NULL;
	r->conf = conf;
	r->mounts = mounts;
	r->whole.list = calloc(conf->n_sections, sizeof(struct place));
	r->parents.list = calloc(conf->n_sections, sizeof(struct place));
	all.list = calloc(conf->n_sections, sizeof(struct place));
	is_ok = r->whole.list != NULL && r->parents.list != NULL && all.list != NULL;
	for (size_t section = 1; is_ok && section < conf->n_sections; section++)
		is_ok = !share_has_files(conf, section) || roots_add(r, section, &all);
	if (is_ok) {
		qsort(r->whole.list, r->whole.n, sizeof(struct place), path_order);
		qsort(r->parents.list, r->parents.n, sizeof(struct place), path_order);
		roots_note_mounts(r, &all);
	} else {
		share_roots_free(r);
		r = NULL;
	}
	free(all.list);
	return r;
}

static void places_free(struct places *p)
{
	for (size_t i = 0; i < p->n; i++)
		free(p->list[i].path);
	free(p->list);
}

void share_roots_free(struct share_roots *roots)
{
	if (roots == NULL)
		return;
	places_free(&roots->whole);
	places_free(&roots->parents);
	free(roots);
}

/* lp_smb3_directory_leases(), since 4.22. Its default, auto, is no in a cluster. */
static bool has_directory_leases(const struct smb_conf *conf)
{
	return smb_conf_bool(conf, 0, "smb3 directory leases", false) &&
	       smb_conf_bool(conf, 0, "smb2 leases", true) &&
	       smb_conf_bool(conf, 0, "oplocks", true) &&
	       !smb_conf_bool(conf, 0, "kernel oplocks", false);
}

static bool has_persistent_handles(const struct smb_conf *conf, size_t section)
{
	return smb_conf_bool(conf, 0, "persistent handles", false) &&
	       (smb_conf_bool(conf, section, "continuous availability", false) ||
		smb_conf_bool(conf, section, "smb3 share cap:CONTINUOUS AVAILABILITY", false));
}

struct share_root_verdict share_root_judge(const struct share_roots *roots, size_t section)
{
	char path[PATH_MAX], resolved[PATH_MAX] = "";
	const enum share_reach reach = share_path(roots->conf, section, path);
	size_t outer;

	if (has_directory_leases(roots->conf))
		return verdict_of(roots, SHARE_ROOT_HARMFUL,
				  "with directory leases, clients keep outdated listings", 0);
	if (path[0] != '\0')
		mounts_resolve(roots->mounts, path, resolved);
	outer = places_find_outer(&roots->whole, resolved, reach == SHARE_PARENT);
	if (outer > 0)
		return verdict_of(roots, SHARE_ROOT_HARMFUL,
				  "while it is open, it can be renamed or deleted through", outer);
	if (has_persistent_handles(roots->conf, section))
		return verdict_of(roots, SHARE_ROOT_UNKNOWN, "it has persistent handles", 0);
	if (reach != SHARE_WHOLE)
		return verdict_of(roots, SHARE_ROOT_UNKNOWN, "its directory is not known", 0);
	outer = places_find_outer(&roots->parents, resolved, false);
	if (outer > 0)
		return verdict_of(roots, SHARE_ROOT_UNKNOWN, "it may be inside", outer);
	return roots->at_best;
}
