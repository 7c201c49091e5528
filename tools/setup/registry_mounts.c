/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * registry_mounts.c: deletes the lists of mounts for vfs_fileid that the setup of release 0.5 has written (registry.h).
 * Files on a mount outside a share's list get ids that differ between nodes, so their locks do not hold.
 *
 * Such a list looks like one of the admin's. So a cluster property records that none of 0.5's is left, and later lists
 * stay. That property is in the set that the setup of 0.5 deletes at the end of each run (unfinished.c), so it is also
 * right after a downgrade.
 *
 * Deleting a list changes no file id if the list has all that its share reaches, on every node. Any other list stays
 * while smbd runs, because old and new connections would not see each other's locks.
 */
#include "config.h"
#include "registry.h"

#include <errno.h>
#include <stdlib.h>
#include "lib/samba/share.h"
#include "tools/common/run.h"
#include "tools/picture/picture.h"

#define PROPERTY "cotdb-setup-mount-lists"

/* What is known about the mounts of all nodes */
struct known_mounts {
	struct mounts here;
	struct texts elsewhere; /* the mount points that only other nodes' shares reach */
	bool is_partial;	/* a node that may run smbd has not reported its mounts */
};

static void elsewhere_add(struct known_mounts *known, json *list)
{
	FOR_EACH_IN (one, list) {
		const char *point = field_text(one, "mount", "");

		if (strcmp(mounts_find(&known->here, point)->directory, point) != 0)
			texts_add_once(&known->elsewhere, point);
	}
}

static void nodes_ask(const struct setup *s, struct known_mounts *known)
{
	struct picture picture;

	picture_take(&picture, s->t, NULL);
	known->is_partial = picture.inside == NULL;
	FOR_EACH_NODE (n, &picture) {
		if (n->is_self || !node_has_clients(n) || field_is(n->serving, "smbd", "stopped") ||
		    field_is(n->serving, "smbd", "none"))
			continue;
		known->is_partial |=
		    !n->is_recent || field_bool(n->serving, "file_ids.is_partial", true);
		elsewhere_add(known, field(n->serving, "storage"));
		elsewhere_add(known, field(n->serving, "file_ids.nested"));
		elsewhere_add(known, field(n->serving, "file_ids.excluded"));
	}
	picture_end(&picture);
}

static bool has_all_mounts(const struct setup *s, const struct known_mounts *known,
			   const char *directory)
{
	for (size_t i = 0; i < known->elsewhere.n; i++)
		if (path_is_below(known->elsewhere.text[i], directory) ||
		    path_is_below(directory, known->elsewhere.text[i]))
			return false;
	return storage_is_all_mounted(s, directory);
}

/* Whether the share has a list of its own in the registry, which no other would replace. A server that is taken over may
 * bring one. */
static bool has_setups_list(const struct setup *s, size_t section)
{
	const struct smb_conf *own = &s->registry.own;
	const char *name = s->registry.effective.sections[section].name;
	const size_t in_own = samba_index_find(&s->registry.own_index, name);
	const size_t in_old = samba_index_find(&s->old.index, name);
	const char *list =
	    in_own != 0 ? smb_section_text(&own->sections[in_own], SHARE_MOUNTS_SETTING) : NULL;

	return list != NULL && list[0] != '\0' &&
	       smb_conf_text(&s->registry.effective, 0, SHARE_MOUNTS_SETTING, "")[0] == '\0' &&
	       (in_old == 0 ||
		!is_same(list, smb_conf_text(&s->old.conf, in_old, SHARE_MOUNTS_SETTING, "")));
}

/* Resolves the path, or else its nearest parent that exists. "": it cannot be resolved. */
static void existing_resolve(char *path, char resolved[PATH_MAX])
{
	while (realpath(path, resolved) == NULL) {
		char *slash = strrchr(path, '/');

		resolved[0] = '\0';
		if (errno != ENOENT || slash == NULL)
			return;
		*slash = '\0';
	}
}

/* Prints a resolved directory and a NUL for each share with such a list. It is empty if it is not known. */
static int directories_print(const void *arg)
{
	const struct setup *s = arg;
	const struct smb_conf *conf = &s->registry.effective;
	char path[PATH_MAX], parent[PATH_MAX], resolved[PATH_MAX];

	for (size_t i = 1; i < conf->n_sections; i++) {
		if (!has_setups_list(s, i))
			continue;
		resolved[0] = '\0';
		if (share_path(conf, i, path) == SHARE_WHOLE &&
		    !smb_conf_bool(conf, i, "wide links", false))
			existing_resolve(strcpy(parent, path), resolved);
		if (resolved[0] != '\0')
			printf("%s%s", resolved, path + strlen(parent));
		putchar('\0');
	}
	return 0;
}

/* Without a list, the module takes the source of the device's first mount */
static bool has_one_source(const struct mount *m)
{
	for (const struct mount *other = m->first_of_device; other != NULL;
	     other = other->next_of_device)
		if (strcmp(other->lowest->source, m->lowest->source) != 0)
			return false;
	return true;
}

/* Whether the files that the directory reaches have the same ids with the list as without it */
static bool keeps_ids(const struct setup *s, const struct known_mounts *known,
		      const char *directory, const char *list)
{
	const struct mount *below;
	size_t n;

	if (directory[0] == '\0' || known->is_partial || !has_all_mounts(s, known, directory))
		return false;
	below = mounts_below(&known->here, directory, &n);
	for (size_t i = 0; i <= n; i++) {
		const struct mount *m =
		    mounts_find(&known->here, i == 0 ? directory : below[i - 1].directory);

		if (!smb_list_has_exactly(list, m->directory) || !has_one_source(m))
			return false;
	}
	return true;
}

/* directory: NULL while no smbd runs */
static void list_compare(struct setup *s, size_t section, const struct known_mounts *known,
			 const char *directory, struct registry_changes *changes)
{
	const struct smb_conf *conf = &s->registry.effective;
	const char *name = conf->sections[section].name;
	struct registry_change *change;
	char *text;

	if (directory == NULL ||
	    keeps_ids(s, known, directory,
		      smb_conf_text(conf, section, SHARE_MOUNTS_SETTING, ""))) {
		change = registry_change_of(changes, name);
		change->deleted = SHARE_MOUNTS_SETTING;
		layout_set(&change->pairs, SHARE_MOUNTS_SETTING, "");
		s->deletes_mount_lists = true;
		return;
	}
	s->keeps_mount_lists = true;
	text = text_format("registry: [%s] has a " SHARE_MOUNTS_SETTING
			   ", so locks on other mounts do not hold. Deleting it may change file "
			   "ids, which must not change while smbd runs; %s",
			   name,
			   known->is_partial
			       ? "run setup again when all nodes are upgraded and healthy"
			       : "stop smbd with crm resource stop, and run setup again");
	kept_add_once(s, text);
	free(text);
}

static bool is_done(const struct setup *s)
{
	return cib_property(s->cib, PROPERTY) != NULL;
}

static void admins_lists_name(struct setup *s)
{
	const struct smb_conf *own = &s->registry.own;

	for (const struct smb_section *at = own->sections; at < own->sections + own->n_sections;
	     at++) {
		const char *list = smb_section_text(at, SHARE_MOUNTS_SETTING);
		char *text;

		if (list == NULL || list[0] == '\0')
			continue;
		text = text_format("registry: [%s] " SHARE_MOUNTS_SETTING " = %s", at->name, list);
		kept_add_once(s, text);
		free(text);
	}
}

void mount_lists_compare(struct setup *s, struct registry_changes *changes)
{
	const struct smb_conf *conf = &s->registry.effective;
	struct known_mounts known = { .is_partial = false };
	struct run r = { .output = NULL };
	bool has_any = false;

	s->keeps_mount_lists = false;
	if (is_done(s)) {
		admins_lists_name(s);
		return;
	}
	for (size_t i = 1; i < conf->n_sections; i++)
		has_any |= has_setups_list(s, i);
	if (has_any && !s->may_change_ids) {
		r = run_function(directories_print, s, command_query_ms());
		if (mounts_read_details(MOUNT_DETAILS_PATH, &known.here) == 0 &&
		    r.failure[0] == '\0')
			nodes_ask(s, &known);
		else
			known.is_partial = true;
	}
	for (size_t i = 1, at = 0; has_any && i < conf->n_sections; i++) {
		const char *directory = at < r.len_bytes ? r.output + at : "";

		if (!has_setups_list(s, i))
			continue;
		list_compare(s, i, &known, s->may_change_ids ? NULL : directory, changes);
		at += strlen(directory) + 1;
	}
	mounts_free(&known.here);
	texts_free(&known.elsewhere);
	free(r.output);
}

void mount_lists_plan(struct setup *s)
{
	if (s->stage == SETUP_DONE && !is_done(s) && !s->keeps_mount_lists)
		texts_add(&s->plan, "Pacemaker: record in the property " PROPERTY
				    " that any " SHARE_MOUNTS_SETTING " is yours from now on");
}

int mount_lists_end(struct setup *s)
{
	/* fileid_connect() copies the list */
	if (s->deletes_mount_lists && !s->may_change_ids)
		texts_add(&s->notes,
			  "Connected clients keep their share's " SHARE_MOUNTS_SETTING
			  ". Before you mount anything below a share, let them reconnect: cotdb "
			  "rolling-restart does that.");
	return is_done(s) || s->keeps_mount_lists ? 0 : property_set(s, PROPERTY, "admin");
}
