/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * file_ids.c: whether each file has one id through all shares of this node. Samba finds the opens of a file by its id,
 * so clients that have different ids for it can both open it exclusively.
 *
 * Sorted by their keys, the places that contain a place come before it, and are kept on a stack. Each is compared with
 * the nearest of them only: if any two of a chain differ, so do two neighbours.
 *
 * Health compares the ids in a share's own directory between the nodes. For the mounts below that directory, it gets them
 * from here.
 *
 * Directories that a share exempts from locking are left to `cotdb check`: that is recommended for a share's root.
 */
#include "config.h"
#include "places.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/vfs.h>

#define CONFLICTS_MAX 5U
#define OUTERS_MAX    64U /* that a place is compared with, if the nearest do not settle it */
#define MOUNTS_BYTES  (8U << 10)

struct comparison {
	const struct smb_conf *conf;
	struct mounts mounts;
	bool *is_reported; /* by section */
	json *conflicts;
	size_t omitted;
};

/* vfs_fileid goes by the first line of the table that it may use, and whose directory has the file's device */
static const struct mount *line_of(const struct smb_conf *conf, const struct place *p)
{
	const struct mount *m = p->mount->first_of_device;

	while (m->next_of_device != NULL && share_fileid_skips(conf, p->section, m))
		m = m->next_of_device;
	return m;
}

/* Whether the share's lists leave the device number in the ids */
static bool is_excluded(const struct smb_conf *conf, const struct place *p)
{
	return share_fileid_skips(conf, p->section, p->mount) &&
	       share_fileid_reads_mounts(conf, p->section) &&
	       share_fileid_skips(conf, p->section, line_of(conf, p));
}

static uint64_t device_id_of(const struct smb_conf *conf, const struct place *p)
{
	struct mount alone = *line_of(conf, p);
	struct statfs fs = { 0 };
	uint64_t fsid, id;

	alone.lowest = &alone;
	if (strcmp(share_fileid_algorithm(conf, p->section), "fsid") == 0)
		(void)statfs(p->path, &fs);
	memcpy(&fsid, &fs.f_fsid, sizeof(fsid));
	(void)share_device_id(conf, p->section, &alone, p->mount->dev, fsid, &id);
	return id;
}

/* Whether the share of `outer` exempts that file from locking, too */
static bool is_listed(const struct smb_conf *conf, const struct place *outer,
		      const struct place *file)
{
	const char *list = share_nolock_paths(conf, outer->section);
	struct stat wanted, st;
	char path[PATH_MAX];

	if (share_has_local_ids(conf, outer->section) || stat(file->path, &wanted) != 0)
		return true;
	while (share_nolock_next(&list, outer->path, path))
		if (stat(path, &st) == 0 && st.st_dev == wanted.st_dev &&
		    st.st_ino == wanted.st_ino)
			return true;
	return false;
}

static bool ids_differ(const struct smb_conf *conf, const struct place *outer,
		       const struct place *inner)
{
	if (inner->is_file)
		return !is_listed(conf, outer, inner);
	if (outer->mount->dev == inner->mount->dev &&
	    share_ids_alike(conf, outer->section, inner->section))
		return false;
	if (!share_nolock_alike(conf, outer->section, inner->section))
		return true;
	/* No line of the table has a subvolume's device, so vfs_fileid leaves that as it is */
	return !inner->is_subvolume && device_id_of(conf, outer) != device_id_of(conf, inner);
}

/* Whether another mount covers the inner place where the outer share would reach it */
static bool is_covered(const struct mounts *mounts, const struct place *outer,
		       const struct place *inner)
{
	char path[2 * PATH_MAX];

	(void)snprintf(path, sizeof(path), "%s/%s", outer->path[1] != '\0' ? outer->path : "",
		       inner->key + strlen(outer->key));
	return mounts_find(mounts, path) != outer->mount;
}

static bool has_fileid(const struct smb_conf *conf, const struct place *p)
{
	return smb_list_has(smb_conf_text(conf, p->section, "vfs objects", ""), "fileid");
}

/* Whether the mounts, and not the settings, make the ids differ */
static bool has_two_sources(const struct smb_conf *conf, const struct place *outer,
			    const struct place *inner)
{
	return !inner->is_file && outer->mount != inner->mount &&
	       share_algorithms_alike(conf, outer->section, inner->section) &&
	       is_excluded(conf, outer) == is_excluded(conf, inner);
}

static void conflict_add(struct comparison *c, const struct place *outer, const struct place *inner)
{
	bool is_swapped = has_fileid(c->conf, inner) && !has_fileid(c->conf, outer);
	char name[104];
	json *to;

	c->is_reported[inner->section] = true;
	if (json_object_array_length(c->conflicts) == CONFLICTS_MAX) {
		c->omitted++;
		return;
	}
	json_object_array_add(c->conflicts, to = json_object_new_object());
	(void)snprintf(name, sizeof(name), "%s",
		       c->conf->sections[(is_swapped ? inner : outer)->section].name);
	add_text(to, "share", name);
	(void)snprintf(name, sizeof(name), "%s",
		       c->conf->sections[(is_swapped ? outer : inner)->section].name);
	add_text(to, "other", name);
	add_text(to, "cause",
		 has_fileid(c->conf, outer) != has_fileid(c->conf, inner) ? "module"
		 : has_two_sources(c->conf, outer, inner)		  ? "mounts"
									  : "settings");
}

/* outers: the n places that contain p, the nearest last. False: no client reaches p. */
static bool place_judge(struct comparison *c, struct place *p, struct place **outers, size_t n)
{
	for (size_t i = 1; i <= n && i <= OUTERS_MAX; i++) {
		struct place *outer = outers[n - i];

		if (!ids_differ(c->conf, outer, p)) {
			if (!p->is_file)
				break;
		} else if (!is_covered(&c->mounts, outer, p) && place_has_client(c->conf, outer)) {
			if (!place_has_client(c->conf, p))
				return false;
			conflict_add(c, outer, p);
			break;
		}
	}
	return true;
}

static void places_compare(struct comparison *c, const struct places *all)
{
	struct place **stack = must_alloc(all->n + 1, sizeof(*stack));
	size_t n = 0;

	for (size_t i = 0; i < all->n; i++) {
		struct place *p = &all->list[i];

		while (n > 0 && strncmp(p->key, stack[n - 1]->key, strlen(stack[n - 1]->key)) != 0)
			n--;
		if ((c->is_reported[p->section] || place_judge(c, p, stack, n)) && !p->is_file)
			stack[n++] = p;
	}
	free(stack);
}

/* Other FUSE filesystems may be a node's own, as that of a desktop or of containers is */
static bool is_of_cluster(const struct mount *m)
{
	return mount_is_shared(m) &&
	       (strncmp(m->type, "fuse", 4) != 0 || strstr(m->type, "gluster") != NULL ||
		strstr(m->type, "ceph") != NULL);
}

/* Lists the nested mounts that have no share of their own. False: not all of them fit. */
static bool nested_list(const struct comparison *c, const struct places *all, json *list)
{
	bool *is_done = must_alloc(c->mounts.n + 1, sizeof(*is_done));
	size_t bytes = 0;
	char id[17];

	for (size_t i = 0; i < all->n; i++)
		is_done[all->list[i].mount->line] |= !all->list[i].is_nested;
	for (size_t i = 0; i < all->n && bytes < MOUNTS_BYTES; i++) {
		const struct place *p = &all->list[i];
		json *to;

		if (is_done[p->mount->line] || !is_of_cluster(p->mount))
			continue;
		is_done[p->mount->line] = true;
		(void)snprintf(id, sizeof(id), "%016" PRIx64, device_id_of(c->conf, p));
		json_object_array_add(list, to = json_object_new_object());
		add_text(to, "mount", p->path);
		add_text(to, "share", c->conf->sections[p->section].name);
		add_text(to, "device_id", id);
		bytes += strlen(json_object_to_json_string_ext(to, REPORT_STYLE));
	}
	free(is_done);
	return bytes < MOUNTS_BYTES;
}

/* A filesystem of an unknown type may be shared all the same. Then its root has the same time of birth on all nodes.
 * 0: it has none, or is the system's own, which cloned machines have in common. */
static uint64_t birth_ns_of(const struct mount *m)
{
	struct statx st;

	if (m->directory[1] == '\0' ||
	    statx(AT_FDCWD, m->directory, AT_STATX_DONT_SYNC, STATX_BTIME, &st) != 0 ||
	    (st.stx_mask & STATX_BTIME) == 0)
		return 0;
	return (uint64_t)st.stx_btime.tv_sec * 1000000000U + st.stx_btime.tv_nsec;
}

/* Adds the mounts, of shared types or of the others, that a share reaches but excludes */
static void excluded_list(const struct comparison *c, const struct places *all, bool is_shared,
			  json *list)
{
	bool *is_done = must_alloc(c->mounts.n + 1, sizeof(*is_done));

	for (size_t i = 0; i < all->n && json_object_array_length(list) < CONFLICTS_MAX; i++) {
		struct place *p = &all->list[i];
		uint64_t birth_ns = 0;
		const char *setting;
		char birth[17];
		json *to;

		if (is_done[p->mount->line] || !is_excluded(c->conf, p) ||
		    mount_is_shared(p->mount) != is_shared || !place_has_client(c->conf, p))
			continue;
		is_done[p->mount->line] = true;
		if (!is_shared && (birth_ns = birth_ns_of(p->mount)) == 0)
			continue;
		(void)snprintf(birth, sizeof(birth), "%016" PRIx64, birth_ns);
		setting = share_fileid_excluding_list(c->conf, p->section, p->mount);
		json_object_array_add(list, to = json_object_new_object());
		add_text(to, "mount", p->mount->directory);
		add_text(to, "type", p->mount->type);
		add_text(to, "share", c->conf->sections[p->section].name);
		add_text(to, "setting", setting);
		add_text(to, "birth", is_shared ? NULL : birth);
	}
	free(is_done);
}

static int file_ids_print(void *arg)
{
	const struct watch *w = arg;
	struct comparison c = { .conf = &w->conf };
	int rc = mounts_read_details(w->mount_details_path, &c.mounts);
	struct places all;
	json *to, *excluded;

	if (rc != 0) {
		fprintf(stderr, "%s: %s\n", w->mount_details_path, strerror(-rc));
		return 1;
	}
	to = json_object_new_object();
	c.conflicts = add_list(to, "conflicts");
	c.is_reported = must_alloc(w->conf.n_sections, sizeof(*c.is_reported));
	places_find(w, &c.mounts, &all);
	places_compare(&c, &all);
	add_number(to, "conflicts_omitted", c.omitted);
	excluded = add_list(to, "excluded");
	excluded_list(&c, &all, true, excluded);
	excluded_list(&c, &all, false, excluded);
	add_bool(to, "is_partial",
		 !nested_list(&c, &all, add_list(to, "nested")) || all.is_partial);
	rc = fputs(json_object_to_json_string(to), stdout) < 0;
	json_object_put(to);
	free(c.is_reported);
	places_free(&all);
	mounts_free(&c.mounts);
	return rc;
}

void file_ids_settle(struct watch *w)
{
	if (w->smbd != SMBD_STARTED) {
		task_forget(&w->file_ids, &w->file_ids_json);
		return;
	}
	if (task_has_ended(&w->file_ids, w->now_ms))
		task_take_json(w, &w->file_ids, &w->file_ids_json, PART_NOW);
	if (shares_are_probed(w))
		task_start_if_due(&w->file_ids, file_ids_print, w, w->now_ms);
}

void file_ids_init(struct watch *w)
{
	static const struct task_rules rules = { "the comparison of file ids", 60000, 60000, 1000 };

	w->file_ids.rules = &rules;
	w->mount_details_path = MOUNT_DETAILS_PATH;
}
