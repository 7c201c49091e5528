/* SPDX-License-Identifier: GPL-3.0-or-later */
/* source.c: what the commands `cotdb db ...` share (source.h) */
#include "source.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>
#include "tools/common/answer_text.h"
#include "tools/common/ask.h"
#include "backup_file.h"
#include "restore_plan.h"
#include "daemon/common/saved_file.h"
#include "daemon/files/checksum.h"
#include "lib/client.h"
#include "lib/status/field.h"
#include "lib/cotdb.h"
#include "lib/json_add.h"
#include "lib/shell_word.h"
#include "tools/common/progress.h"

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

/* ---- a file of cotdb db backup ---- */

static void verify_progress(void *arg, uint64_t done_bytes, uint64_t all_bytes)
{
	progress_show(arg, "verifying", "the backup", done_bytes, all_bytes);
}

int db_archive_verify(struct tool *t, struct archive *archive, const char *path)
{
	struct archive_reading reading = { .progress = verify_progress, .arg = t };

	if (archive_read(archive, &reading) != 0)
		return tool_fail(t, TOOL_EXIT_FAILED, "verification of %s failed: %s", path,
				 reading.why);
	progress_clear();
	return 0;
}

struct json_object *db_archive_json(const struct archive *archive, const char *path)
{
	struct json_object *to = json_object_new_object(), *configs = json_object_new_array();
	time_t when = (time_t)archive->time_s;
	char text[32] = "";
	struct tm tm;

	if (gmtime_r(&when, &tm) != NULL)
		(void)strftime(text, sizeof(text), "%Y-%m-%dT%H:%M:%SZ", &tm);
	add_text(to, "file", path);
	add_text(to, "node", archive->node);
	add_text(to, "time", text);
	for (size_t i = 0; i < archive->config_n; i++) {
		struct json_object *one = json_object_new_object();

		add_text(one, "path", archive->config[i].path);
		add_number(one, "bytes", archive->config[i].len_bytes);
		json_object_array_add(configs, one);
	}
	json_object_object_add(to, "configuration", configs);
	return to;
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
	    (errno == ENOENT || errno == EACCES) && strchr(file, '/') == NULL &&
	    access(file, F_OK) == 0)
		len = snprintf(s->path, sizeof(s->path), "./%s", file);
	if (len < 0 || (size_t)len >= sizeof(s->path))
		return tool_fail(t, TOOL_EXIT_FAILED, "%.200s...: %s", file,
				 strerror(ENAMETOOLONG));
	if (access(s->path, F_OK) != 0)
		return tool_fail(t, TOOL_EXIT_FAILED, "%s: %s; %s", s->path, strerror(errno),
				 errno == EACCES
				     ? "saved files and backups belong to root"
				     : "cotdb db list shows the saved files on this node");
	s->file = strrchr(s->path, '/') + 1;
	return 0;
}

/* Derives the database's name, such as passdb.tdb, from passdb.tdb.0 or from a saved file's name */
static void name_of_file(const char *file, char name[CONTENT_NAME_SIZE])
{
	struct saved_file k;
	size_t len;

	if (saved_file_parse_name(file, &k))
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

int db_source_open(struct tool *t, const char *file, struct db_source *s)
{
	int code = db_source_find(t, file, s);

	if (code == 0)
		code = input_open(&s->input, t, s->path);
	if (code != 0 || !s->input.is_tar)
		return code;
	tool_default_timeout(t, DB_ARCHIVE_MS);
	s->archive.fd = s->input.fd;
	return db_archive_verify(t, &s->archive, s->path);
}

void db_source_select(struct db_source *s, const struct archive_member *m)
{
	if (s->member == m)
		return;
	content_free(&s->content);
	s->is_read = false;
	s->member = m;
}

static int source_backup(const struct db_source *s, struct backup *b)
{
	return s->member != NULL ? archive_member_open(&s->archive, s->member, b)
				 : backup_open(b, s->input.path);
}

static int member_read(struct db_source *s, char *why, size_t why_size)
{
	struct backup b;
	int rc = source_backup(s, &b);

	if (rc == 0)
		rc = content_of_backup(&s->content, &b);
	backup_close(&b);
	(void)snprintf(why, why_size, "%s", content_strerror(rc));
	return rc;
}

int db_source_read(struct tool *t, const struct db_args *a, struct db_source *s)
{
	const char *database = s->member != NULL ? s->member->database : a->database;
	char why[256];

	if (s->is_read)
		return 0;
	progress_show(t, "reading", database != NULL ? database : s->file, 0, 0);
	if ((s->member != NULL ? member_read(s, why, sizeof(why))
			       : content_of_file_as(&s->content, CONTENT_EITHER, s->input.path, why,
						    sizeof(why))) != 0)
		return tool_fail(t, TOOL_EXIT_FAILED, "cannot read %s: %s", s->path, why);
	s->kind = kind_of(&s->content);
	s->is_name_guessed = database == NULL && s->content.database[0] == '\0';
	if (database != NULL)
		(void)snprintf(s->content.database, sizeof(s->content.database), "%s", database);
	else if (s->is_name_guessed)
		name_of_file(s->file, s->content.database);
	s->is_read = true;
	return 0;
}

bool db_source_outline(const struct db_source *s, const struct db_args *a, uint64_t harmless_bytes,
		       struct db_outline *o)
{
	const char *database = s->member != NULL ? s->member->database : a->database;
	struct backup b;
	int rc = source_backup(s, &b);

	*o = (struct db_outline){ .flags = b.flags };
	if (database == NULL && rc == 0 && b.database[0] != '\0')
		database = b.database;
	if (database != NULL)
		(void)snprintf(o->database, sizeof(o->database), "%s", database);
	else
		name_of_file(s->file, o->database);
	while (rc >= 0 && (rc = backup_next(&b)) > 0)
		o->bytes += plan_record_bytes(b.key_len, b.data_len - CTDB_RECORD_HEADER_SIZE);
	backup_close(&b);
	if (rc == -ENOMSG && s->member == NULL)
		rc = content_outline_tdb(s->input.fd, harmless_bytes, &o->flags, &o->bytes);
	return rc == 0;
}

int db_source_unnamed(struct tool *t, const struct db_source *s, enum tool_exit code)
{
	const char *usual = kind_database(s->kind, &s->content);

	return tool_fail(
	    t, code,
	    "cannot determine which database %s belongs to: it holds %s; use --database %s",
	    s->path, kind_text(s->kind), usual != NULL ? usual : "NAME");
}

void db_source_close(struct db_source *s)
{
	input_close(&s->input);
	archive_free(&s->archive);
	content_free(&s->content);
	json_object_put(s->status);
	s->status = NULL;
}

/* ---- what is served ---- */

bool db_is_tdb_name(const char *name)
{
	size_t len = strlen(name);

	return len > 4 && strcmp(name + len - 4, ".tdb") == 0;
}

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

bool db_is_lost(struct json_object *status, const char *database)
{
	const char *state = db_state(status, database);

	return state != NULL && (strcmp(state, "lost") == 0 || strcmp(state, "damaged") == 0);
}

static json *version_find(json *versions, const char *database)
{
	FOR_EACH_IN (one, versions)
		if (strcmp(field_text(one, "database", ""), database) == 0)
			return one;
	return NULL;
}

struct json_object *db_awaited(struct json_object *status, const char *database)
{
	return version_find(field(status, "floors.missing"), database);
}

struct json_object *db_given_up(struct json_object *status, const char *database)
{
	return version_find(field(status, "floors.given_up"), database);
}

/* Without a version there is no floor, and nothing that `cotdb accept-loss` could give up */
bool db_is_awaited(struct json_object *status, const char *database)
{
	json *missing = db_awaited(status, database);

	return field(missing, "version") != NULL && field_count(missing, "nodes") > 0;
}

static int awaited_fail(struct tool *t, struct json_object *status, const char *database)
{
	char *nodes = answer_text_list(field(db_awaited(status, database), "nodes"), " or ");
	int code = tool_fail(
	    t, TOOL_EXIT_FAILED,
	    "%s is waiting for its newest version: start cotdb on %s; or, only if that is "
	    "impossible, give that version up: cotdb accept-loss %s",
	    database, nodes, shell_word(database).text);

	free(nodes);
	return code;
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
	if (db_is_lost(status, database) && db_is_awaited(status, database))
		return awaited_fail(t, status, database);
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

int db_verify(struct tool *t, struct cotdb_db *db, const char *database)
{
	uint64_t sum;
	int rc = checksum_verify(db->tdb, &sum);

	if (rc != -EBADMSG)
		return rc == 0 ? 0 : tool_fail_errno(t, rc, database);
	return tool_fail(t, TOOL_EXIT_FAILED,
			 "nothing was changed: this node's replica of %s does not match its "
			 "checksum; restart cotdb "
			 "on this node, which replaces the replica or sets it aside, and try again",
			 database);
}

/* Uses a separate connection, because a process can attach a database only once at a time */
static int served_sample(struct tool *t, const char *database, struct content *sample)
{
	struct cotdb_db *db = NULL;
	struct cotdb *h = NULL;
	int rc = ask_connect(t, &h);

	if (rc == 0)
		rc = cotdb_attach(h, database, COTDB_DB_PERSISTENT, &db);
	if (rc == 0)
		rc = content_sample_db(sample, db);
	cotdb_close(h);
	return rc == 0 ? 0 : tool_fail_errno(t, rc, database);
}

int db_kind_sample(struct tool *t, struct json_object *status, const char *database,
		   enum db_kind *kind)
{
	json *listed = db_in_status(status, database);
	const char *state = field_text(listed, "state", "");
	struct content sample = { .n = 0 };
	int code = 0;

	if (strcmp(field_text(listed, "type", ""), "persistent") != 0)
		return 0;
	/* An attach would wait for the transfer, and the older file is of the same kind */
	if (strcmp(state, "fetching") == 0)
		content_sample_file(&sample, field_text(listed, "path", ""));
	else if (strcmp(state, "ok") == 0)
		code = served_sample(t, database, &sample);
	*kind = kind_of(&sample);
	content_free(&sample);
	return code;
}
