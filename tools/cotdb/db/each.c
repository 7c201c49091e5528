/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * each.c: see each.h.
 *
 * Whatever can be refused is refused before the first database is run: a damaged file, an unknown --database, a pattern
 * that matches nothing, and what the action's check() finds. After that, a database that fails does not stop the
 * others. One database is in memory at a time.
 */
#include "each.h"

#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "array.h"
#include "lib/cotdb.h"
#include "lib/json_add.h"
#include "lib/shell_word.h"
#include "lib/status/field.h"
#include "tools/common/ask.h"
#include "tools/common/clean.h"
#include "tools/common/json_print.h"
#include "tools/common/name.h"
#include "tools/common/progress.h"
#include "tools/common/text_list.h"

/* Databases that describe what was running at the time. An old version of them does harm: Samba brings the handles
 * back with their locks (db_ctdb_migrate_persistent_recs() in source3/lib/dbwrap/dbwrap_ctdb.c), and decides by the
 * nodes' records whether the level can be raised (source3/lib/cluster_level_db.c). */
static const struct {
	const char *pattern, *what;
} runtime_rows[] = {
	{ "*_persistent.tdb", "the files that clients had open" },
	{ "cluster_level.tdb", "the functional levels of the Samba that was running" },
	{ "ctdb.tdb", "the NFS clients that held locks" },
};

struct each {
	struct tool *t;
	const struct db_action *action;
	struct db_args args;
	struct db_source source;
	bool is_many;
	bool is_chosen[ARCHIVE_MAX_DATABASES]; /* by member; [0] for a file of one database */
	size_t n;
	bool *has_matched, *has_matched_skipped; /* by pattern */
	const char **skipped_match; /* by pattern: the first skipped database with a match */
};

/* ---- which databases ---- */

/* Why a database is taken only if --database names it; NULL: it is always taken */
static const char *runtime_what(const struct each *e, const char *database)
{
	if (!e->is_many || !e->action->needs_cluster)
		return NULL;
	for (size_t i = 0; i < sizeof(runtime_rows) / sizeof(runtime_rows[0]); i++)
		if (fnmatch(runtime_rows[i].pattern, database, 0) == 0)
			return runtime_rows[i].what;
	return NULL;
}

static const char *known_name(const struct db_source *s, size_t i)
{
	return s->archive.n > 0 ? s->archive.member[i].database
				: field_text(field_at(s->status, "databases", i), "name", "");
}

/* Spells --database as the backup does, or else the cluster. A file of one database may get a new name. */
static int database_resolve(struct each *e)
{
	const struct db_source *s = &e->source;
	size_t n = s->archive.n > 0 ? s->archive.n : field_count(s->status, "databases"), found = 0;
	const char *typed = e->args.database;

	for (size_t i = 0; i < n; i++) {
		if (!name_equal(known_name(s, i), typed))
			continue;
		e->args.database = known_name(s, i);
		if (strcmp(e->args.database, typed) == 0)
			return 0;
		found++;
	}
	if (found > 1)
		return tool_fail(e->t, TOOL_EXIT_USAGE,
				 "more than one database is called '%s': type it in its exact case",
				 typed);
	if (found == 0 && s->archive.n > 0)
		return tool_fail(e->t, TOOL_EXIT_FAILED, "%s has no database '%s'", s->path, typed);
	return 0;
}

static int databases_choose(struct each *e)
{
	const struct archive *archive = &e->source.archive;
	int code = e->args.database != NULL ? database_resolve(e) : 0;

	e->is_many = archive->n > 0 && e->args.database == NULL;
	e->n = archive->n > 0 ? archive->n : 1;
	e->is_chosen[0] = true;
	for (size_t i = 0; i < archive->n; i++)
		e->is_chosen[i] = e->is_many
				      ? runtime_what(e, archive->member[i].database) == NULL
				      : strcmp(archive->member[i].database, e->args.database) == 0;
	return code;
}

/* Selects the database in the source. False: it is not among the chosen ones. */
static bool database_enter(struct each *e, size_t i)
{
	if (e->is_chosen[i] && e->source.archive.n > 0)
		db_source_select(&e->source, &e->source.archive.member[i]);
	return e->is_chosen[i];
}

/* ---- Samba's configuration files ---- */

/* Configuration files belong to each node, so what becomes of them is up to the admin */
static void configs_print(const struct each *e)
{
	const struct archive *a = &e->source.archive;

	if (a->config_n == 0 || e->args.only_n > 0)
		return;
	print_line(
	    stdout,
	    "Samba's configuration files in the backup were not %s. These commands print them:",
	    e->action->failure);
	for (size_t i = 0; i < a->config_n; i++)
		print_line(stdout, "  cotdb db show %s --only %s", shell_path(e->source.path).text,
			   shell_word(a->config[i].path).text);
}

/* The configuration file that `cotdb db show --only PATH` names, or NULL */
static struct archive_config *config_named(const struct each *e)
{
	const struct archive *a = &e->source.archive;

	if (e->action->needs_cluster || e->args.only_n != 1 || e->t->is_json)
		return NULL;
	for (size_t i = 0; i < a->config_n; i++)
		if (strcmp(a->config[i].path, e->args.only[0]) == 0)
			return &a->config[i];
	return NULL;
}

/* Prints the file byte for byte, except to a terminal. Changes the data. */
static int config_show(struct archive_config *c)
{
	char *rest = c->data;

	progress_clear();
	if (!isatty(STDOUT_FILENO))
		(void)fwrite(c->data, 1, c->len_bytes, stdout);
	else
		while (rest != NULL && *rest != '\0')
			print_line(stdout, "%s", strsep(&rest, "\n"));
	return fflush(stdout) == 0 && !ferror(stdout) ? TOOL_EXIT_OK : TOOL_EXIT_FAILED;
}

/* ---- the patterns ---- */

/* Whether any pattern matches a record of the live database. If that cannot be read, run() will say so. */
static bool live_match(struct each *e)
{
	const char *database = e->source.content.database;
	struct content live = { .n = 0 };
	struct cotdb_db *db = NULL;
	struct cotdb *h = NULL;
	bool has_match;

	if (db_state(e->source.status, database) == NULL) /* attaching would create it */
		return false;
	has_match = strcmp(db_state(e->source.status, database), "ok") == 0 &&
		    ask_connect(e->t, &h) == 0 &&
		    cotdb_attach(h, database, COTDB_DB_PERSISTENT, &db) == 0 &&
		    content_of_db(&live, db) == 0 &&
		    db_args_find(&e->args, kind_of(&live), &live, e->has_matched);
	cotdb_close(h);
	content_free(&live);
	return has_match;
}

/* Why the database that has been read is not run; NULL: it is */
static const char *why_skipped(const struct each *e)
{
	return e->is_many && e->action->why_skipped != NULL
		   ? e->action->why_skipped(&e->args, &e->source)
		   : NULL;
}

/* The command that restores a skipped database; the caller's to free */
static char *command_naming(const struct each *e, const char *database)
{
	char *text =
	    text_format("cotdb db restore %s --database=%s%s", shell_path(e->source.path).text,
			shell_word(database).text, e->args.is_missing ? " --missing" : "");

	for (int i = 0; i < e->args.only_n; i++) {
		char *shorter = text;

		text = text_format("%s%s %s", shorter, i == 0 ? " --only" : "",
				   shell_word(e->args.only[i]).text);
		free(shorter);
	}
	return text;
}

/* A pattern matches only in databases that are skipped: names the first of them */
static int skipped_fail(struct each *e, int pattern)
{
	const char *database = e->skipped_match[pattern];
	char *command;
	int code;

	e->args.only += pattern;
	e->args.only_n = 1;
	command = command_naming(e, database);
	code = tool_fail(e->t, TOOL_EXIT_USAGE,
			 "nothing was changed: --only '%.200s' matches only in %s, whose kind is "
			 "unknown; to restore "
			 "that anyway: %s",
			 e->args.only[0], database, command);
	free(command);
	return code;
}

/* Leaves chosen only the databases in which something matches */
static int patterns_check(struct each *e)
{
	const struct content *c = &e->source.content;

	for (size_t i = 0; i < e->n; i++) {
		int code;

		if (!database_enter(e, i))
			continue;
		code = db_source_read(e->t, &e->args, &e->source);
		if (code != 0)
			return code;
		e->is_chosen[i] =
		    db_args_find(&e->args, e->source.kind, c,
				 why_skipped(e) != NULL ? e->has_matched_skipped : e->has_matched);
		for (int k = 0; k < e->args.only_n; k++)
			if (e->has_matched_skipped[k] && e->skipped_match[k] == NULL)
				e->skipped_match[k] = e->source.member->database;
		if (e->action->matches_live && live_match(e))
			e->is_chosen[i] = true;
	}
	for (int i = 0; i < e->args.only_n; i++) {
		if (e->has_matched[i])
			continue;
		if (e->has_matched_skipped[i])
			return skipped_fail(e, i);
		return tool_fail(
		    e->t, TOOL_EXIT_FAILED,
		    "--only '%.200s' matches no record in %s%s; cotdb db show lists them",
		    e->args.only[i], e->source.path,
		    e->action->matches_live ? ", and no live one" : "");
	}
	return 0;
}

static int databases_check(struct each *e)
{
	int code = 0;

	for (size_t i = 0; i < e->n && code == 0 && e->action->check != NULL; i++)
		if (database_enter(e, i))
			code = e->action->check(e->t, &e->args, &e->source);
	return code;
}

static int each_prepare(struct each *e)
{
	struct db_source *s = &e->source;
	int code = db_source_open(e->t, e->args.file, s);

	if (code == 0 && config_named(e) != NULL)
		return 0;
	if (code == 0 && s->status == NULL && e->action->needs_cluster &&
	    (s->archive.n > 0 || e->args.only_n > 0))
		code = ask_status_or_fail(e->t, &s->status);
	if (code == 0)
		code = databases_choose(e);
	/* Matching the patterns reads the records. With many databases, the matches decide which ones to check. */
	if (code == 0 && !e->is_many)
		code = databases_check(e);
	if (code == 0 && e->args.only_n > 0)
		code = patterns_check(e);
	return code == 0 && e->is_many ? databases_check(e) : code;
}

/* ---- running ---- */

static int database_run(struct each *e, json *answer)
{
	int code = db_source_read(e->t, &e->args, &e->source);

	progress_clear();
	return code != 0 ? code : e->action->run(e->t, &e->args, &e->source, answer);
}

/* Returns the database's element of the list */
static json *skipped_add(const struct each *e, json *list, const char *database, const char *why)
{
	json *one = json_object_new_object();

	add_text(one, "database", database);
	add_text(one, "why", why);
	add_bool(one, "is_waiting",
		 field(db_awaited(e->source.status, database), "version") != NULL);
	json_object_array_add(list, one);
	if (!e->t->is_json)
		print_line(stdout, "%s was skipped: %s", database, why);
	return one;
}

static int database_try(struct each *e, json *list, json *skipped)
{
	const char *database = e->source.member->database, *why = NULL;
	struct tool_failure failure = { .code = 0 };
	json *one = json_object_new_object();
	int code;

	add_text(one, "database", database);
	e->t->failure = &failure;
	code = db_source_read(e->t, &e->args, &e->source);
	progress_clear();
	if (code == 0)
		why = why_skipped(e);
	if (code == 0 && why == NULL)
		code = database_run(e, one);
	e->t->failure = NULL;
	if (why != NULL) {
		char *command = command_naming(e, database);

		json_object_put(one);
		add_text(skipped_add(e, skipped, database, why), "command", command);
		free(command);
		return 0;
	}
	json_object_array_add(list, one);
	if (code == 0)
		return 0;
	json_object_object_add(one, "error", json_outcome(code, failure.text));
	if (!e->t->is_json)
		print_line(stdout, "%s was not %s: %s", database, e->action->failure, failure.text);
	return code;
}

static bool archive_has(const struct archive *archive, const char *database)
{
	for (size_t i = 0; i < archive->n; i++)
		if (strcmp(archive->member[i].database, database) == 0)
			return true;
	return false;
}

/* Reports the databases of the backup and of the cluster that were skipped, and that an admin might take for done */
static void skipped_report(const struct each *e, json *list)
{
	const struct db_source *s = &e->source;
	char why[200];

	if (!e->action->needs_cluster || e->args.only_n > 0)
		return;
	for (size_t i = 0; i < e->n; i++) {
		const char *what = runtime_what(e, s->archive.member[i].database);

		if (what == NULL)
			continue;
		(void)snprintf(why, sizeof(why), "it has %s; --database includes it", what);
		skipped_add(e, list, s->archive.member[i].database, why);
	}
	for (size_t i = 0; i < field_count(s->status, "databases"); i++) {
		json *db = field_at(s->status, "databases", i);

		if (strcmp(field_text(db, "type", ""), "persistent") == 0 &&
		    !archive_has(&s->archive, field_text(db, "name", "")))
			skipped_add(e, list, field_text(db, "name", ""), "it is not in the backup");
	}
}

/* The commands are printed last, so that they are not overlooked */
static void commands_print(json *skipped)
{
	size_t n = 0;

	FOR_EACH_IN (one, skipped) {
		if (field(one, "command") == NULL)
			continue;
		if (n++ == 0)
			puts("\nDatabases of an unknown kind were NOT restored. To restore them, "
			     "run:");
		print_line(stdout, "  %s", field_text(one, "command", ""));
	}
}

/* Prints only the databases that no node can bring back: for the others, cotdb health names the node to start */
static void waiting_print(const struct each *e, json *skipped)
{
	size_t n = 0;

	FOR_EACH_IN (one, skipped) {
		const char *database = field_text(one, "database", "");

		if (!field_bool(one, "is_waiting", false) ||
		    db_is_awaited(e->source.status, database))
			continue;
		if (n++ == 0)
			puts("\nSkipped databases still wait for their newest version, and keep "
			     "smbd from starting. To give that version up, run:");
		print_line(stdout, "  cotdb accept-loss %s", shell_word(database).text);
	}
}

static int many_run(struct each *e, json *answer)
{
	json *list = json_object_new_array(), *skipped = json_object_new_array();
	size_t failed = 0;
	char why[100];
	int code = 0;

	progress_clear();
	if (!e->t->is_json)
		print_line(stdout, "%s is a backup of %zu databases, made on %s at %s.",
			   e->source.path, e->n, e->source.archive.node,
			   field_text(answer, "time", "?"));
	for (size_t i = 0; i < e->n; i++) {
		int its = database_enter(e, i) ? database_try(e, list, skipped) : 0;

		failed += its != 0;
		code = code != 0 ? code : its;
	}
	json_object_object_add(answer, "databases", list);
	skipped_report(e, skipped);
	if (!e->t->is_json) {
		configs_print(e);
		commands_print(skipped);
		waiting_print(e, skipped);
	}
	json_object_object_add(answer, "skipped", skipped);
	if (code == 0)
		return 0;
	(void)snprintf(why, sizeof(why), "%zu of %zu databases were not %s", failed,
		       json_object_array_length(list), e->action->failure);
	json_object_object_add(answer, "error", json_outcome(code, why));
	return e->t->is_json ? code : tool_fail(e->t, (enum tool_exit)code, "%s", why);
}

static int each_run(struct each *e)
{
	json *answer = e->is_many ? db_archive_json(&e->source.archive, e->source.path)
				  : json_object_new_object();
	int code = e->is_many ? many_run(e, answer) : 0;

	for (size_t i = 0; i < e->n && !e->is_many; i++)
		if (database_enter(e, i))
			code = database_run(e, answer);
	if (e->t->is_json && (code == 0 || e->is_many))
		return tool_print_json(e->t, answer, (enum tool_exit)code);
	json_object_put(answer);
	return code != 0 ? code : fflush(stdout) == 0 ? TOOL_EXIT_OK : TOOL_EXIT_FAILED;
}

int db_each(struct tool *t, const struct db_action *action)
{
	struct each e = { .t = t, .action = action };
	int code = db_args_read(t, &e.args);

	if (code != 0)
		return code;
	e.has_matched = array_zeroed(2 * (size_t)e.args.only_n + 1, sizeof(*e.has_matched));
	e.has_matched_skipped = e.has_matched + e.args.only_n;
	e.skipped_match = array_zeroed((size_t)e.args.only_n + 1, sizeof(*e.skipped_match));
	code = each_prepare(&e);
	if (code == 0)
		code = config_named(&e) != NULL ? config_show(config_named(&e)) : each_run(&e);
	db_source_close(&e.source);
	free(e.has_matched);
	free(e.skipped_match);
	return code;
}
