/* SPDX-License-Identifier: GPL-3.0-or-later */
/* old_files.c: finds and reads the databases of a single server (old_files.h) */
#include "config.h"
#include "old_files.h"

#include <dirent.h>
#include <errno.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <sys/stat.h>

#define MOST_NAMED   20	    /* unknown files */
#define MOST_ENTRIES 10000U /* of one directory */

enum fate { FATE_COPIED, FATE_SETTINGS, FATE_TRANSIENT, FATE_UNUSABLE };

static const struct old_file {
	const char *name, *directory;
	enum fate fate;
	const char *what;
} files[] = {
#define OLD_FILE(name, directory, fate, what) { name, directory, FATE_##fate, what },
#include "old_files.def"
};

/* Returns NULL if the table does not know that name, which is relative to one of the directories. They are not told
 * apart, because distributions and admins let them coincide. */
static const struct old_file *file_find(const char *name)
{
	for (size_t i = 0; i < COUNT(files); i++)
		if (fnmatch(files[i].name, name, FNM_PATHNAME) == 0)
			return &files[i];
	return NULL;
}

const char *old_copied_name(size_t i)
{
	for (const struct old_file *f = files; f < files + COUNT(files); f++)
		if (f->fate == FATE_COPIED && i-- == 0)
			return f->name;
	abort();
}

char *old_file_path(const struct smb_conf *conf, const char *name)
{
	const char *backend = smb_conf_text(conf, 0, "passdb backend", "");

	if (strcmp(name, PASSDB) == 0 && strncmp(backend, "tdbsam:/", strlen("tdbsam:/")) == 0)
		return text_copy(strchr(backend, '/'));
	return text_format("%s/%s", smb_conf_text(conf, 0, file_find(name)->directory, ""), name);
}

/* libtdb, too, takes an empty file for a new database */
char *old_file_read(const struct smb_conf *conf, const char *name, struct content *c)
{
	char *path = old_file_path(conf, name), *failure = NULL;
	struct stat st;
	const bool is_empty = stat(path, &st) == 0 ? st.st_size == 0 : errno == ENOENT;
	char why[256];

	*c = (struct content){ .n = 0 };
	if (!is_empty && content_of_file_as(c, CONTENT_PLAIN, path, why, sizeof(why)) != 0)
		failure = text_format("%s: %s", path, why);
	free(path);
	return failure;
}

/* ---- the plan ---- */

struct survey {
	struct setup *s;
	char *passdb; /* which may have any name */
	struct texts unknown;
	size_t n_unknown;
};

/* What --undo and tdbbackup leave beside a database */
static bool is_backup(const char *name)
{
	return fnmatch("*.before-undo*", name, 0) == 0 || fnmatch("*.tdb.bak", name, 0) == 0;
}

static void file_survey(struct survey *v, const char *path, const char *name)
{
	const struct old_file *f = file_find(name);

	if (f != NULL && f->fate == FATE_UNUSABLE)
		texts_add(&v->s->plan, "%s is not taken over: a cluster cannot use the %s", path,
			  f->what);
	else if (f == NULL && !is_backup(name) && strcmp(path, v->passdb) != 0 &&
		 v->n_unknown++ < MOST_NAMED)
		texts_add(&v->unknown, "%s", path);
}

/* below: "", or a directory that the table names, with a slash */
static void directory_survey(struct survey *v, const char *top, const char *below)
{
	char *directory = text_format("%s/%s", top, below);
	DIR *entries = opendir(directory);
	const struct dirent *entry;

	for (size_t n = 0;
	     entries != NULL && n < MOST_ENTRIES && (entry = readdir(entries)) != NULL; n++) {
		char *path = text_format("%s%s", directory, entry->d_name);
		struct stat st;

		if (stat(path, &st) == 0 && S_ISREG(st.st_mode))
			file_survey(v, path, path + strlen(top) + 1);
		free(path);
	}
	if (entries != NULL)
		(void)closedir(entries);
	free(directory);
}

static void others_plan(struct setup *s)
{
	struct survey v = { .s = s, .passdb = old_file_path(&s->old.all.conf, PASSDB) };
	struct texts seen = { .n = 0 };
	char *all;

	for (const struct old_file *f = files; f < files + COUNT(files); f++) {
		const char *top = smb_conf_text(&s->old.all.conf, 0, f->directory, "");
		const char *slash = strchr(f->name, '/');
		char *below =
		    text_format("%.*s", slash != NULL ? (int)(slash - f->name) + 1 : 0, f->name);
		char *directory = text_format("%s/%s", top, below);

		/* Other programs have their files in the pid directory, too */
		if (strcmp(f->directory, "pid directory") != 0 && !texts_have(&seen, directory))
			directory_survey(&v, top, below);
		texts_add_once(&seen, directory);
		free(directory);
		free(below);
	}
	all = texts_join(&v.unknown, ", ");
	if (v.n_unknown > 0)
		texts_add(&s->plan, "setup does not know these files, and leaves them on %s: %s%s",
			  s->node, all, v.n_unknown > MOST_NAMED ? ", and more" : "");
	free(all);
	texts_free(&v.unknown);
	texts_free(&seen);
	free(v.passdb);
}

void old_files_plan(struct setup *s)
{
	struct texts copied = { .n = 0 };
	char *all;

	for (size_t i = 0; i < OLD_COPIED_N; i++) {
		const char *name = old_copied_name(i);
		struct content c;
		char *failure = old_file_read(&s->old.all.conf, name, &c);

		if (failure != NULL)
			setup_refuse(s, "cannot read %s; restore that file from a backup", failure);
		else if (c.n > 0)
			texts_add(&copied, "%s (%s)", name, file_find(name)->what);
		s->takeover.has_id_mappings |= c.n > 0 && handover_is_idmap(name);
		content_free(&c);
		free(failure);
	}
	all = texts_join(&copied, ", ");
	if (copied.n > 0)
		texts_add(&s->plan, "copy and compare the databases of %s: %s", s->node, all);
	free(all);
	texts_free(&copied);
	others_plan(s);
}
