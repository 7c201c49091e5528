/* SPDX-License-Identifier: GPL-3.0-or-later */
/* source.c: what the commands `cotdb db ...` share (source.h) */
#include "source.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "tools/cotdb/ask.h"
#include "daemon/common/kept.h"
#include "lib/status/field.h"
#include "lib/cotdb.h"

/* ---- arguments ---- */

int db_args_read(struct tool *t, struct db_args *a)
{
	*a = (struct db_args){ .file = t->operands.word[0],
			       .only = t->list.word,
			       .only_n = t->list.n,
			       .has_secrets = t->option[TOOL_OPTION_secrets] != NULL,
			       .is_missing = t->option[TOOL_OPTION_missing] != NULL,
			       .database = t->option[TOOL_OPTION_database] };
	if (*a->file == '\0')
		return tool_fail(t, TOOL_EXIT_USAGE,
				 "the file name is empty; cotdb db list shows the saved files");
	return 0;
}

/* ---- the file ---- */

int db_source_find(struct tool *t, const char *file, struct db_source *s)
{
	const char *dir = t->persistent_dir;
	int len;

	*s = (struct db_source){ .file = "" };
	if (ask_status(t, &s->status) == 0)
		dir = field_text(s->status, "persistent_dir", dir);
	len = strchr(file, '/') == NULL ? snprintf(s->path, sizeof(s->path), "%s/%s", dir, file)
					: snprintf(s->path, sizeof(s->path), "%s", file);
	if (len >= 0 && (size_t)len < sizeof(s->path) && access(s->path, F_OK) != 0 &&
	    errno == ENOENT && strchr(file, '/') == NULL && access(file, F_OK) == 0)
		len = snprintf(s->path, sizeof(s->path), "./%s", file);
	if (len < 0 || (size_t)len >= sizeof(s->path))
		return tool_fail(t, TOOL_EXIT_FAILED, "%.200s...: %s", file,
				 strerror(ENAMETOOLONG));
	if (access(s->path, F_OK) != 0)
		return tool_fail(t, TOOL_EXIT_FAILED,
				 "%s: %s; cotdb db list shows the saved files on this node",
				 s->path, strerror(errno));
	s->file = strrchr(s->path, '/') + 1;
	return 0;
}

/* passdb.tdb of passdb.tdb.0, or of a copy's name */
static void name_of_file(const char *file, char name[CONTENT_NAME_SIZE])
{
	struct kept k;
	size_t len;

	if (kept_read_name(file, &k))
		file = k.database;
	len = strlen(file);
	if (file != k.database) {
		size_t digits = len;

		while (digits > 0 && file[digits - 1] >= '0' && file[digits - 1] <= '9')
			digits--;
		if (digits < len && digits > 1 && file[digits - 1] == '.')
			len = digits - 1;
	}
	(void)snprintf(name, CONTENT_NAME_SIZE, "%.*s", (int)len, file);
}

int db_source_read(struct tool *t, const struct db_args *a, struct db_source *s)
{
	char why[256];

	if (content_of_file(&s->content, s->path, why, sizeof(why)) != 0)
		return tool_fail(t, TOOL_EXIT_FAILED, "cannot read %s: %s", s->path, why);
	if (a->database != NULL)
		(void)snprintf(s->content.database, sizeof(s->content.database), "%s", a->database);
	else if (s->content.database[0] == '\0')
		name_of_file(s->file, s->content.database);
	return 0;
}

int db_source_open(struct tool *t, const struct db_args *a, struct db_source *s)
{
	int code = db_source_find(t, a->file, s);

	return code != 0 ? code : db_source_read(t, a, s);
}

void db_source_close(struct db_source *s)
{
	content_free(&s->content);
	json_object_put(s->status);
	s->status = NULL;
}

/* ---- what is served ---- */

struct json_object *db_in_status(struct json_object *status, const char *database)
{
	for (size_t i = 0; i < field_count(status, "databases"); i++) {
		struct json_object *db = field_at(status, "databases", i);

		if (strcmp(field_text(db, "name", ""), database) == 0)
			return db;
	}
	return NULL;
}

const char *db_state(struct json_object *status, const char *database)
{
	struct json_object *db = db_in_status(status, database);

	return db != NULL ? field_text(db, "state", "") : NULL;
}

int db_is_served(struct tool *t, struct json_object *status, const char *database)
{
	const char *state = db_state(status, database);

	if (state == NULL)
		return tool_fail(t, TOOL_EXIT_FAILED,
				 "the cluster has no database %s; see cotdb db list", database);
	if (strcmp(state, "") == 0)
		return tool_fail(t, TOOL_EXIT_FAILED,
				 "%s is volatile: it cannot be saved or restored", database);
	if (strcmp(state, "fetching") == 0)
		return tool_fail(t, TOOL_EXIT_FAILED,
				 "this node is still fetching %s from another node: try again soon",
				 database);
	if (strcmp(state, "ok") != 0)
		return tool_fail(t, TOOL_EXIT_FAILED,
				 "%s is not served: no node has a good replica of it; restore a "
				 "whole saved file or backup with cotdb db restore FILE",
				 database);
	return 0;
}

int db_served(struct tool *t, struct cotdb *h, struct json_object *status, const char *database,
	      struct content *c)
{
	struct cotdb_db *db = NULL;
	int code = db_is_served(t, status, database), rc;

	if (code != 0)
		return code;
	rc = cotdb_attach(h, database, COTDB_DB_PERSISTENT, &db);
	if (rc == 0)
		rc = content_of_db(c, db);
	if (rc == -EREMOTEIO)
		return tool_fail(t, TOOL_EXIT_FAILED,
				 "the daemon does not serve %s; see cotdb status", database);
	return rc == 0 ? 0 : tool_fail_errno(t, rc, database);
}
