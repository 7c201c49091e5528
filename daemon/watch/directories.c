/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * directories.c: what the shares' directories say about Unix accounts: the groups that own them, and the homes that are on
 * a filesystem of this node alone. The username map is read here too, since it may be on the same storage.
 */
#include "config.h"
#include "watch.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "lib/fd.h"
#include "lib/jenkins.h"

#define MOUNTS_MAX 8U /* with homes */
#define USERS_MAX  4U /* that are named for each */

struct homes {
	const char *share;
	json *list;
};

/* NULL: the mount is not local, or is reported for another share, or the list is full */
static json *mount_entry(struct homes *h, const struct mount *m)
{
	const char *mount = m->directory;
	json *entry;

	if (mount_is_shared(m) || mount_is_automatic(m))
		return NULL;
	FOR_EACH_IN (one, h->list)
		if (strcmp(field_text(one, "mount", ""), mount) == 0)
			return strcmp(field_text(one, "share", ""), h->share) == 0 ? one : NULL;
	if (json_object_array_length(h->list) == MOUNTS_MAX)
		return NULL;
	json_object_array_add(h->list, entry = json_object_new_object());
	add_text(entry, "mount", mount);
	add_text(entry, "share", h->share);
	(void)add_list(entry, "users");
	return entry;
}

static void home_add(const struct home *home, void *arg)
{
	json *entry = home->exists ? mount_entry(arg, home->mount) : NULL;

	if (entry == NULL)
		return;
	add_number(entry, "count", field_number(entry, "count", 0) + 1);
	if (field_count(entry, "users") < USERS_MAX)
		json_object_array_add(field(entry, "users"), json_object_new_string(home->user));
}

static void template_add(struct homes *h, const struct mount *m)
{
	json *entry = m != NULL ? mount_entry(h, m) : NULL;

	if (entry != NULL)
		add_bool(entry, "has_template", true);
}

/* False: the users cannot be read */
static bool homes_add(const struct watch *w, json *list)
{
	json *scope = account_scope_new(), *table = account_table_unpack(w->accounts_json);
	const bool is_read = accounts_scope_read(w, scope);

	for (const struct share *s = w->shares; is_read && s < w->shares + w->n_shares; s++) {
		struct homes h = { w->conf.sections[s->section].name, list };

		homes_find(&w->conf, s->section, scope, table, &w->mounts, home_add, &h);
		if (domain_is_member(w))
			template_add(&h, homes_template_mount(&w->conf, s->section, scope, table,
							      &w->mounts));
	}
	json_object_put(table);
	json_object_put(scope);
	return is_read;
}

/* The storage of the shares that has that path; NULL: none has */
static const struct storage *storage_with(const struct watch *w, const char *path)
{
	const char *mount = mounts_find(&w->mounts, path)->directory;

	TAILQ_EACH (s, &w->storages, link)
		if (strcmp(s->directory, mount) == 0)
			return s;
	return NULL;
}

bool username_map_is_local(const struct watch *w, char path[PATH_MAX])
{
	if (w->conf.n_sections == 0 ||
	    !smb_text_expand(smb_conf_text(&w->conf, 0, "username map", ""), NULL, path) ||
	    path[0] != '/')
		path[0] = '\0';
	return path[0] != '\0' && !mount_is_shared(mounts_find(&w->mounts, path)) &&
	       (storage_with(w, path) == NULL ||
		strcmp(storage_with(w, path)->directory, "/") == 0);
}

/* smbd maps nobody if the file is missing (map_username()) */
static void map_add(const struct watch *w, json *scope, json *to)
{
	char path[PATH_MAX], digest[9], *text;
	const bool is_local = username_map_is_local(w, path);
	const struct storage *storage = storage_with(w, path);
	size_t len = 0;
	int fd;

	if (path[0] == '\0' || (storage != NULL && storage->state != STATE_OK))
		return;
	fd = open(path, O_RDONLY | O_CLOEXEC);
	text = fd >= 0 ? fd_text(fd, &len) : NULL;
	(void)snprintf(digest, sizeof(digest), "%08" PRIx32,
		       jenkins_hash(slice_of(text != NULL ? text : "", len)));
	add_text(to, "username_map", is_local ? digest : NULL);
	if (text != NULL)
		account_scope_add_map(scope, text);
	free(text);
	if (fd >= 0)
		(void)close(fd);
}

static int directories_print(void *arg)
{
	const struct watch *w = arg;
	const char **paths = must_alloc(w->n_shares, sizeof(*paths));
	json *to = json_object_new_object(), *scope = account_scope_new();
	size_t n = 0;
	int code;

	for (size_t i = 0; i < w->n_shares; i++)
		if (share_has_ids(&w->shares[i]))
			paths[n++] = w->shares[i].path;
	account_scope_add_directories(scope, paths, n);
	map_add(w, scope, to);
	json_object_object_add(to, "scope", scope);
	code = !homes_add(w, add_list(to, "local_homes")) ||
	       fputs(json_object_to_json_string(to), stdout) < 0;
	json_object_put(to);
	free(paths);
	return code;
}

/* The last result stays while smbd is stopped, and the job ends, so that Pacemaker can unmount the filesystem */
void directories_settle(struct watch *w)
{
	if (w->smbd != SMBD_STARTED) {
		job_drop(&w->directories.job);
		w->directories = (struct task){ .rules = w->directories.rules };
		return;
	}
	if (task_has_ended(&w->directories, w->now_ms)) {
		json *before = json_object_get(w->directories_json);

		task_take_json(w, &w->directories, &w->directories_json, PART_NOW);
		if (!json_object_equal(field(before, "scope"), field(w->directories_json, "scope")))
			task_request(&w->accounts, w->now_ms);
		json_object_put(before);
	}
	if (shares_are_probed(w))
		task_start_if_due(&w->directories, directories_print, w, w->now_ms);
}

void directories_init(struct watch *w)
{
	static const struct task_rules rules = { "the search of the shares' directories", 60000,
						 300000, 1000 };

	w->directories.rules = &rules;
}
