/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * shares.c: which share is on which storage. A job resolves the paths, and the table of mounts says the rest.
 *
 * A mount point with nothing mounted looks like any other directory. It is recognized because another node has a shared
 * filesystem there. So is an automount that is not mounted now; its probe shows whether it can be.
 */
#include "config.h"
#include "watch.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The deepest mount point above the path that other nodes have and this one lacks, or NULL */
static const char *mount_find_missing(const struct watch *w, const char *path,
				      const struct mount *m)
{
	const char *directory = m->directory;

	for (size_t i = 0; i < w->elsewhere.n; i++) {
		const char *other = w->elsewhere.list[i].directory;

		if (w->elsewhere.list[i].having > 0 && path_is_below(path, other) &&
		    strlen(other) > strlen(directory))
			directory = other;
	}
	return directory != m->directory ? directory : NULL;
}

static bool is_current(const struct watch *w, const struct storage *s)
{
	const struct mount *m = mounts_find(&w->mounts, s->directory);

	if (strcmp(m->directory, s->directory) != 0 && !mount_is_automatic(m))
		return !s->is_mounted;
	return strcmp(m->source, s->source) == 0 && strcmp(m->type, s->type) == 0;
}

/* by_directory has the storages as the user data of its members */
static void storage_index(json *by_directory, struct storage *s)
{
	json *entry = json_object_new_object();

	json_object_set_userdata(entry, s, NULL);
	json_object_object_add(by_directory, s->directory, entry);
}

static struct storage *storage_of(struct watch *w, json *by_directory, const char *path)
{
	const struct mount *m = mounts_find(&w->mounts, path);
	const char *missing = mount_find_missing(w, path, m);
	const char *directory = missing != NULL		  ? missing
				: m->directory[0] != '\0' ? m->directory
							  : "/";
	struct storage *s =
	    json_object_get_userdata(json_object_object_get(by_directory, directory));

	if (s == NULL) {
		s = storage_new(w, directory, missing != NULL && !mount_is_automatic(m) ? NULL : m);
		if (s->is_shared)
			json_object_object_add(w->had, directory, NULL);
		storage_index(by_directory, s);
	}
	return s;
}

static bool is_listed_optional(const struct watch *w, const char *mount)
{
	const char *list = smb_conf_text(&w->conf, 0, "cotdb:optional mounts", "");
	char slashed[PATH_MAX + 1];

	(void)snprintf(slashed, sizeof(slashed), "%s/", mount);
	return smb_list_has_exactly(list, mount) || smb_list_has_exactly(list, slashed);
}

/* Assigns the shares to storages. Those that have not changed keep their state. */
static void shares_place(struct watch *w)
{
	json *by_directory = json_object_new_object();
	const char *path = w->resolved;

	if (path == NULL && w->n_shares > 0) {
		json_object_put(by_directory);
		return;
	}
	TAILQ_EACH (s, &w->storages, link) {
		s->first = s->turn = NULL;
		s->n_shares = 0;
		if (is_current(w, s))
			storage_index(by_directory, s);
	}
	for (size_t i = 0; i < w->n_shares; i++, path += strlen(path) + 1) {
		struct share *share = &w->shares[i];
		struct storage *s = path[0] != '\0' ? storage_of(w, by_directory, path) : NULL;

		if (s == NULL)
			continue;
		if (s != share->storage) {
			share->state = STATE_UNTESTED;
			s->wants_all = true;
			s->all_due_ms = s->started_ms = 0;
		}
		share->storage = s;
		share->next = s->first;
		s->first = share;
		s->n_shares++;
	}
	TAILQ_EACH (s, &w->storages, link)
		if (s->n_shares == 0)
			storage_free(w, s);
		else
			s->is_optional = is_listed_optional(w, s->directory);
	json_object_put(by_directory);
	watch_shares_changed(w);
}

static int paths_print(void *arg)
{
	const struct watch *w = arg;
	char path[PATH_MAX];

	for (size_t i = 0; i < w->n_shares; i++) {
		path[0] = '\0';
		if (w->shares[i].path[0] != '\0')
			mounts_resolve(&w->mounts, w->shares[i].path, path);
		(void)fwrite(path, strlen(path) + 1, 1, stdout);
	}
	return ferror(stdout);
}

static void paths_take(struct watch *w)
{
	size_t len, n = 0;
	char *paths = job_text(w->resolve.job.out, &len);
	bool is_good;

	for (size_t i = 0; i < len; i++)
		n += paths[i] == '\0';
	is_good = w->resolve.job.status == 0 && n == w->n_shares;
	task_end(&w->resolve, is_good, w->now_ms);
	if (!is_good || (w->resolved != NULL && len == w->resolved_len &&
			 memcmp(paths, w->resolved, len) == 0)) {
		free(paths);
		return;
	}
	free(w->resolved);
	w->resolved = paths;
	w->resolved_len = len;
	shares_place(w);
}

void shares_settle(struct watch *w)
{
	if (task_has_ended(&w->resolve, w->now_ms))
		paths_take(w);
	if (w->n_shares > 0 && w->smbd == SMBD_STARTED)
		task_start_if_due(&w->resolve, paths_print, w, w->now_ms);
}

bool shares_are_probed(const struct watch *w)
{
	for (size_t i = 0; i < w->n_shares; i++)
		if (share_state(&w->shares[i]) == STATE_UNTESTED)
			return false;
	return w->conf.n_sections > 0;
}

void shares_renew(struct watch *w)
{
	char path[PATH_MAX];

	for (size_t i = 0; i < w->n_shares; i++)
		free(w->shares[i].path);
	free(w->shares);
	free(w->resolved);
	w->resolved = NULL;
	w->shares = must_alloc(w->conf.n_sections, sizeof(*w->shares));
	w->n_shares = 0;
	for (size_t section = 1; section < w->conf.n_sections; section++) {
		struct share *s = &w->shares[w->n_shares];

		if (!share_has_files(&w->conf, section))
			continue;
		s->section = section;
		s->reach = share_path(&w->conf, section, path);
		s->is_optional = smb_conf_bool(&w->conf, section, "cotdb:optional", false);
		s->path = must_copy(path);
		w->n_shares++;
	}
	TAILQ_EACH (s, &w->storages, link)
		s->first = s->turn = NULL;
	w->plan++;
	job_drop(&w->resolve.job);
	task_request(&w->resolve, w->now_ms);
	shares_place(w);
	watch_shares_changed(w);
}

void shares_mounts_changed(struct watch *w, const char *mounts_path)
{
	struct mounts mounts;

	if (mounts_read(mounts_path, &mounts) != 0)
		return;
	mounts_free(&w->mounts);
	w->mounts = mounts;
	w->plan++;
	task_request(&w->resolve, w->now_ms);
	task_request(&w->check, w->now_ms);
	shares_place(w);
}

static bool has_any_more(const struct serving_mounts *a, const struct serving_mounts *b)
{
	for (size_t i = 0; i < a->n; i++)
		if (a->list[i].having > 0 &&
		    serving_mount_find(b, a->list[i].directory)->having == 0)
			return true;
	return false;
}

/* Another node's mount counts once it has worked, and then for as long as it stays mounted */
void shares_elsewhere(struct watch *w, struct serving_mounts *mounts)
{
	bool are_others;

	for (struct serving_mount *m = mounts->list; m < mounts->list + mounts->n; m++)
		if (m->working == 0 && serving_mount_find(&w->elsewhere, m->directory)->having == 0)
			m->having = 0;
	TAILQ_EACH (s, &w->storages, link)
		if (serving_mount_find(mounts, s->directory)->failing !=
		    serving_mount_find(&w->elsewhere, s->directory)->failing)
			storage_doubt(w, s);
	are_others = has_any_more(mounts, &w->elsewhere) || has_any_more(&w->elsewhere, mounts);
	w->elsewhere = *mounts;
	if (are_others)
		shares_place(w);
}

void shares_init(struct watch *w)
{
	static const struct task_rules rules = { "the lookup of the shares' paths", 60000, 10000,
						 1000 };

	w->resolve.rules = &rules;
	w->had = json_object_new_object();
	TAILQ_INIT(&w->storages);
}
