/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * registry_mounts.c: each share's list of mounts for vfs_fileid (registry.h). Without one, the module asks every mount
 * of the node for each new connection, and waits for any that hangs (fileid_load_mount_entries()).
 *
 * Files on a mount outside the list get ids that differ between nodes. So the list is never in [global], where a share
 * that is added by hand would inherit it, and a share gets none if its mounts cannot be foreseen.
 *
 * A first list changes no id, so it may be written while smbd runs. A longer one does.
 */
#include "config.h"
#include "registry.h"

#include <errno.h>
#include <stdlib.h>
#include "daemon/samba/share.h"
#include "lib/monotonic.h"
#include "tools/common/name.h"
#include "tools/common/run.h"
#include "tools/cotdb/health/picture.h"
#include "tools/smb_conf/load.h"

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
	struct tool brief = *s->t;
	struct picture picture;

	brief.deadline_ms = monotonic_ms() + PICTURE_MS;
	picture_make(&picture, picture_gather(&brief, false));
	known->is_partial = picture.inside == NULL;
	FOR_EACH_NODE (n, &picture) {
		if (n->is_self || !node_has_clients(n) || field_is(n->serving, "smbd", "stopped") ||
		    field_is(n->serving, "smbd", "none"))
			continue;
		known->is_partial |=
		    !n->is_recent || field_bool(n->serving, "file_ids.is_partial", true);
		elsewhere_add(known, field(n->serving, "storage"));
		elsewhere_add(known, field(n->serving, "file_ids.nested"));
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

/* A copy would inherit the list, whatever its own path */
static bool is_copied(const struct smb_conf *conf, const char *share)
{
	for (size_t i = 1; i < conf->n_sections; i++) {
		const char *source = smb_section_text(&conf->sections[i], "copy");

		if (source != NULL && name_equal(source, share))
			return true;
	}
	return false;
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

/* Prints each share's resolved directory and a NUL. It is empty if the share is to get no list. */
static int directories_print(const void *arg)
{
	const struct smb_conf *conf = arg;
	char path[PATH_MAX], parent[PATH_MAX], resolved[PATH_MAX];

	for (size_t i = 1; i < conf->n_sections; i++) {
		resolved[0] = '\0';
		if (share_has_files(conf, i) && share_fileid_reads_mounts(conf, i) &&
		    !smb_conf_bool(conf, i, "wide links", false) &&
		    share_path(conf, i, path) == SHARE_WHOLE)
			existing_resolve(strcpy(parent, path), resolved);
		if (resolved[0] != '\0')
			printf("%s%s", resolved, path + strlen(parent));
		putchar('\0');
	}
	return 0;
}

/* Whether a list that has this mount gives its files the ids that they have without a list */
static bool is_listable(const struct mount *m)
{
	/* These bring further mounts or devices by themselves */
	if (smb_list_has("autofs nfs nfs4 cifs smb3 btrfs", m->type))
		return false;
	/* The module takes the source of the device's first mount */
	for (const struct mount *other = m->first_of_device; other != NULL;
	     other = other->next_of_device)
		if (strcmp(other->lowest->source, m->lowest->source) != 0)
			return false;
	/* smb.conf cannot express these */
	return strpbrk(m->directory, "\"\\\t\n\v\f\r") == NULL &&
	       strstr(m->directory, "  ") == NULL;
}

/* Adds the mounts that the directory reaches and the share's list lacks. False: a list would not be safe. */
static bool missing_find(const struct mounts *mounts, const char *directory, const char *list,
			 struct texts *missing)
{
	size_t n;
	const struct mount *below = mounts_below(mounts, directory, &n);
	bool is_safe = true;

	for (size_t i = 0; i <= n; i++) {
		const struct mount *m =
		    mounts_find(mounts, i == 0 ? directory : below[i - 1].directory);
		const char *quote = strpbrk(m->directory, " ,;") != NULL ? "\"" : "";
		char *word = text_format("%s%s%s", quote, m->directory, quote);

		is_safe = is_safe && is_listable(m);
		if (!smb_list_has_exactly(list, m->directory))
			texts_add_once(missing, word);
		free(word);
	}
	return is_safe;
}

static void list_write(struct setup *s, const char *share, const char *list, const char *more,
		       struct registry_changes *changes)
{
	const size_t in_own = samba_section_find(&s->registry.own, share);
	struct registry_change *change = registry_change_find(changes, share);
	const bool is_new = change != NULL && change->is_new;
	char *text;

	if (!is_new && in_own == 0) /* it is in smb.conf */
		return;
	if (is_new || list == NULL || s->may_change_ids) {
		text = list != NULL ? text_format("%s %s", list, more) : text_copy(more);
		if (change == NULL)
			change =
			    registry_change_add(changes, s->registry.own.sections[in_own].name);
		layout_set(&change->pairs, SHARE_MOUNTS_SETTING, text);
	} else {
		text = text_format("registry: [%s] lacks %s in " SHARE_MOUNTS_SETTING
				   ", but file ids must not change while smbd runs; to add it, "
				   "stop smbd with crm resource stop, and run setup again",
				   share, more);
		texts_add_once(&s->kept, text);
	}
	free(text);
}

static void list_compare(struct setup *s, const struct smb_conf *conf, size_t section,
			 const struct known_mounts *known, const char *directory,
			 struct registry_changes *changes)
{
	const char *list = smb_conf_text(conf, section, SHARE_MOUNTS_SETTING, NULL);
	const char *name = conf->sections[section].name;
	const bool exists = samba_section_find(&s->registry.own, name) != 0;
	struct texts missing = { .n = 0 };
	bool is_safe;

	/* An empty list allows all mounts, and is the admin's way to say so */
	if (directory[0] == '\0' || text_is(list, "") || !storage_is_for_shares(s, directory))
		return;
	/* With other lists, the module may find the device by a mount that the share does not reach */
	if (list == NULL &&
	    (share_fileid_has_lists(conf, section) ||
	     (exists && (is_copied(conf, name) || is_copied(&s->registry.own, name)))))
		return;
	if (!has_all_mounts(s, known, directory) || known->is_partial) {
		if (list == NULL)
			texts_add_once(&s->notes,
				       "Some shares get no " SHARE_MOUNTS_SETTING
				       " yet. Run setup on a node that has all their mounts, when "
				       "all nodes are upgraded and healthy.");
		return;
	}
	is_safe = missing_find(&known->here, directory, list != NULL ? list : "", &missing);
	if (missing.n > 0 && (is_safe || list != NULL)) {
		char *more = texts_join(&missing, " ");

		list_write(s, name, list, more, changes);
		free(more);
	}
	texts_free(&missing);
}

void mount_lists_compare(struct setup *s, const struct smb_conf *conf,
			 struct registry_changes *changes)
{
	struct run r = run_function(directories_print, conf, SETUP_COMMAND_MS);
	struct known_mounts known = { .is_partial = false };

	if (mounts_read_details(MOUNT_DETAILS_PATH, &known.here) != 0 || r.output == NULL ||
	    r.failure[0] != '\0') {
		texts_add_once(&s->notes,
			       "The shares' mounts could not be examined, so " SHARE_MOUNTS_SETTING
			       " was not updated.");
	} else {
		if (!s->may_change_ids)
			nodes_ask(s, &known);
		for (size_t i = 1, at = 0; i < conf->n_sections && at < r.len_bytes; i++) {
			list_compare(s, conf, i, &known, r.output + at, changes);
			at += strlen(r.output + at) + 1;
		}
	}
	mounts_free(&known.here);
	texts_free(&known.elsewhere);
	free(r.output);
}
