/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * migrate_databases.c: cotdb migrate --databases: brings ctdbd's persistent databases into the running cluster.
 *
 * If a database has several copies, the one that ctdbd would choose is taken. It is imported as by `cotdb db restore`,
 * which saves the previous records. Then the live database is compared with the file, record by record. A database that
 * has been imported is skipped, and an interrupted import (db/restore_commit.c) is continued, so the command can be
 * repeated. A database that fails does not stop the others.
 */
#include "commands.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "tools/common/ask.h"
#include "tools/common/clean.h"
#include "db_restore.h"
#include "tools/common/json_print.h"
#include "lib/cotdb.h"
#include "tools/cotdb/db/migrate_copies.h"
#include "tools/common/progress.h"
#include "tools/common/text_list.h"

#define CTDB_PERSISTENT_DIR "/var/lib/ctdb/persistent"
#define MIGRATE_MS	    600000U /* timeout for all databases together */
#define MANY		    10000U  /* more records take a moment, so they are announced */

struct run {
	struct tool *t;
	struct json_object *status, *databases;
	bool may_replace;
	size_t refused, unreadable;
	char **failed; /* names of the databases that were not imported */
	size_t failed_n;
	int code; /* exit code of the first failure */
};

/* The report about one database */
struct report {
	struct json_object *object, *notes;
};

__attribute__((format(printf, 3, 4))) static void note(struct run *r, struct report *to,
						       const char *format, ...)
{
	char text[5000];
	va_list args;

	va_start(args, format);
	(void)vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	json_object_array_add(to->notes, json_object_new_string(text));
	progress_clear();
	if (!r->t->is_json)
		print_line(stdout, "    %s", text);
}

static void progress(struct run *r, const struct content *c, const char *what, const char *where)
{
	if (progress_is_shown(r->t))
		progress_show(r->t, what, c->database, 0, 0);
	else if (!r->t->is_json && c->n >= MANY)
		print_line(stderr, "%s: %s %zu records %s", c->database, what, c->n, where);
}

/* ---- which copy ---- */

static void copy_compare(struct run *r, struct report *to, const struct migrate_copy *copy,
			 const struct content *c, const struct content *best)
{
	struct content_difference d = content_difference(c, best);
	bool is_older = migrate_copy_is_newer(best, c);

	if (d.only_a + d.only_b + d.other == 0)
		return;
	note(r, to,
	     "%s is %s, and was not used: %zu records are only in it, %zu are missing from "
	     "it, %zu differ%s",
	     copy->path, is_older ? "older" : "equally new, but different", d.only_a, d.only_b,
	     d.other, is_older ? "" : "; see cotdb db diff");
}

/* Reads the newest of n copies into *best, and returns its index. Returns n if a copy cannot be read, since it may be
 * the newest. */
static size_t copy_choose(struct run *r, struct report *to, const struct migrate_copy *copy,
			  size_t n, struct content *best)
{
	struct content *c = allocated(calloc(n, sizeof(*c)));
	bool *is_good = allocated(calloc(n, sizeof(*is_good)));
	size_t chosen = n, unreadable = 0;
	char why[256];

	for (size_t i = 0; i < n; i++) {
		progress_show(r->t, "reading", copy->database, i, n);
		is_good[i] = content_of_file(&c[i], copy[i].path, why, sizeof(why)) == 0;
		if (!is_good[i]) {
			note(r, to, "cannot read %s: %s", copy[i].path, why);
			unreadable++;
		} else if (chosen == n || migrate_copy_is_newer(&c[i], &c[chosen]))
			chosen = i;
	}
	for (size_t i = 0; i < n; i++) {
		if (is_good[i] && i != chosen)
			copy_compare(r, to, &copy[i], &c[i], &c[chosen]);
		if (i != chosen || unreadable > 0)
			content_free(&c[i]);
	}
	if (unreadable > 0)
		chosen = n;
	else
		*best = c[chosen];
	free(is_good);
	free(c);
	return chosen;
}

/* ---- what is served ---- */

static int served_read(struct run *r, const char *database, struct content *c)
{
	struct cotdb_db *db = NULL;
	struct cotdb *h = NULL;
	int rc = ask_connect(r->t, &h);

	if (rc == 0)
		rc = cotdb_attach(h, database, COTDB_DB_PERSISTENT, &db);
	if (rc == 0)
		rc = content_of_db(c, db);
	cotdb_close(h); /* closes the database too, which a process can open only once */
	if (rc == -EREMOTEIO)
		return tool_fail(r->t, TOOL_EXIT_FAILED,
				 "the daemon does not serve %s; see cotdb status", database);
	return rc == 0 ? 0 : tool_fail_errno(r->t, rc, database);
}

/* How the live database compares with a copy */
struct served {
	size_t n;
	bool is_partial;
	struct content_difference difference;
};

/* Returns 0, or the exit code of the reported error */
static int served_compare(struct run *r, const struct content *c, struct served *s)
{
	struct content served = { .n = 0 };
	int code = served_read(r, c->database, &served);

	*s = (struct served){ served.n, served.is_partial, content_difference(c, &served) };
	content_free(&served);
	return code;
}

static bool is_same(const struct served *s)
{
	const struct content_difference *d = &s->difference;

	return d->only_a + d->only_b + d->other == 0 && !s->is_partial;
}

/* ---- one database ---- */

/* Scripts can tell the outcome only by these words: "is there already", "it is empty" and "not brought: " must stay */
static void result_report(struct run *r, struct report *to, const struct content *c,
			  const char *what)
{
	json_object_object_add(to->object, "records", json_object_new_uint64(c->n));
	json_object_object_add(to->object, "result", json_object_new_string(what));
	progress_clear();
	if (!r->t->is_json)
		print_line(stdout, "    %s", what);
}

__attribute__((format(printf, 4, 5))) static void
failed(struct run *r, struct report *to, const struct content *c, const char *format, ...)
{
	char text[1200] = "not brought: ";
	size_t len = strlen(text);
	va_list args;

	va_start(args, format);
	(void)vsnprintf(text + len, sizeof(text) - len, format, args);
	va_end(args);
	result_report(r, to, c, text);
	text_list_add(&r->failed, &r->failed_n, "%s",
		      json_object_get_string(json_object_object_get(to->object, "name")));
}

static int database_import(struct run *r, struct report *to, const struct migrate_copy *copy,
			   const struct content *c)
{
	const char *state = db_state(r->status, c->database);
	struct db_args args = { .file = copy->path, .database = c->database, .is_import = true };
	struct served served = { .n = 0 };
	const struct content_difference *d = &served.difference;
	struct db_restored done;
	char text[200];
	int code = 0;

	/* A database that is damaged on all nodes is not served. A new one is created by this comparison. */
	if (!db_is_lost(r->status, c->database)) {
		code = state != NULL ? db_is_served(r->t, r->status, c->database) : 0;
		if (code == 0)
			code = served_compare(r, c, &served);
		if (code != 0)
			return code;
		if (is_same(&served)) {
			result_report(r, to, c, "is there already");
			return 0;
		}
		if (served.is_partial) {
			note(r, to, "resuming an interrupted restore");
		} else if (served.n > 0 && !r->may_replace) {
			r->refused++;
			failed(r, to, c,
			       "the cluster already has %zu records (compared with the file: %zu "
			       "missing, %zu extra, %zu different)",
			       served.n, d->only_a, d->only_b, d->other);
			return 0;
		}
	}
	progress(r, c, "storing", "on all nodes");
	code = db_restore(r->t, &args, &done);
	if (code != 0)
		return code;
	progress(r, c, "comparing", "with the live database");
	code = served_compare(r, c, &served);
	if (code != 0)
		return code;
	if (!is_same(&served))
		return tool_fail(
		    r->t, TOOL_EXIT_FAILED,
		    "%s was changed during the import: %zu records are missing, %zu are extra, %zu "
		    "differ; stop smbd and winbindd on all nodes, and try again",
		    c->database, d->only_a, d->only_b, d->other);
	(void)snprintf(text, sizeof(text), "%zu records imported on all nodes, and verified", c->n);
	result_report(r, to, c, text);
	if (done.kept[0] != '\0') {
		json_object_object_add(to->object, "kept", json_object_new_string(done.kept));
		note(r, to, "the previous records are saved in %s", done.kept);
	}
	return 0;
}

static void database_migrate(struct run *r, const struct migrate_copy *copy, size_t n)
{
	struct report to = { json_object_new_object(), json_object_new_array() };
	struct tool_failure failure = { .code = 0 };
	struct content c = { .n = 0 };
	size_t chosen;

	json_object_array_add(r->databases, to.object);
	json_object_object_add(to.object, "name", json_object_new_string(copy->database));
	json_object_object_add(to.object, "notes", to.notes);
	if (!r->t->is_json)
		print_line(stdout, "%s", copy->database);
	chosen = copy_choose(r, &to, copy, n, &c);
	progress_clear();
	if (chosen == n) {
		r->unreadable++;
		failed(r, &to, &c, "%s",
		       n == 1 ? "the file is unreadable"
			      : "an unreadable file may be the newest one");
		return;
	}
	copy += chosen;
	(void)snprintf(c.database, sizeof(c.database), "%s", copy->database);
	json_object_object_add(to.object, "from", json_object_new_string(copy->path));
	if (!r->t->is_json)
		print_line(stdout, "    from %s", copy->path);
	if ((c.flags & COTDB_DB_PERSISTENT) == 0)
		result_report(r, &to, &c,
			      "not needed: it is volatile or replicated, and Samba recreates it");
	else if (c.n == 0)
		result_report(r, &to, &c, "it is empty");
	else {
		r->t->failure = &failure;
		if (database_import(r, &to, copy, &c) != 0)
			failed(r, &to, &c, "%s", failure.text);
		r->t->failure = NULL;
	}
	if (r->code == 0)
		r->code = (int)failure.code;
	(void)fflush(stdout);
	content_free(&c);
}

/* ---- the command ---- */

static int path_add(struct run *r, const char *path, struct migrate_copies *copies)
{
	int rc = migrate_copies_add(copies, path);

	return rc == 0 ? 0 : tool_fail(r->t, TOOL_EXIT_FAILED, "%s: %s", path, strerror(-rc));
}

static int copies_read(struct run *r, struct migrate_copies *copies)
{
	int code = 0;

	for (int i = 0; i < r->t->operands.n && code == 0; i++)
		code = path_add(r, r->t->operands.word[i], copies);
	if (r->t->operands.n == 0)
		code = path_add(r, CTDB_PERSISTENT_DIR, copies);
	if (code != 0)
		return code;
	migrate_copies_sort(copies);
	if (copies->n > 0)
		return 0;
	return tool_fail(r->t, TOOL_EXIT_FAILED, "found no persistent database of ctdbd%s%s",
			 copies->skipped_n > 0 ? ": " : "",
			 copies->skipped_n > 0 ? copies->skipped[0] : "");
}

/* Names the databases that were not imported, and the fix. The caller frees the result. */
static char *failed_text(const struct run *r)
{
	char *text = NULL;
	size_t size;
	FILE *to = text_stream_open(&text, &size);

	fprintf(to, "%zu databases were not imported: ", r->failed_n);
	for (size_t i = 0; i < r->failed_n; i++)
		fprintf(to, "%s%s", i > 0 ? ", " : "", r->failed[i]);
	if (r->refused > 0)
		fputs("; --replace moves the cluster's current records to a saved file, and "
		      "replaces them",
		      to);
	if (r->unreadable > 0)
		fputs("; to continue without an unreadable file, name the other files "
		      "instead of directories",
		      to);
	text_stream_close(to);
	return text;
}

static struct json_object *list_json(char *const *text, size_t n)
{
	struct json_object *list = json_object_new_array();

	for (size_t i = 0; i < n; i++)
		json_object_array_add(list, json_object_new_string(text[i]));
	return list;
}

static int run_end(struct run *r, const struct migrate_copies *copies)
{
	int code = r->failed_n == 0 ? TOOL_EXIT_OK : r->code != 0 ? r->code : TOOL_EXIT_FAILED;
	char *why = code != 0 ? failed_text(r) : NULL;
	struct json_object *answer;

	if (!r->t->is_json) {
		for (size_t i = 0; i < copies->skipped_n; i++)
			print_line(stdout, "skipped: %s", copies->skipped[i]);
		if (code != 0)
			(void)tool_fail(r->t, (enum tool_exit)code, "%s", why);
		else if (fflush(stdout) != 0)
			code = TOOL_EXIT_FAILED;
	} else {
		answer = json_object_new_object();
		if (code != 0)
			json_object_object_add(answer, "error", json_outcome(code, why));
		json_object_object_add(answer, "databases", json_object_get(r->databases));
		json_object_object_add(answer, "failed", list_json(r->failed, r->failed_n));
		json_object_object_add(answer, "skipped",
				       list_json(copies->skipped, copies->skipped_n));
		code = tool_print_json(r->t, answer, (enum tool_exit)code);
	}
	free(why);
	return code;
}

int migrate_databases(struct tool *t)
{
	struct run r = { .t = t,
			 .may_replace = t->option[TOOL_OPTION_replace] != NULL,
			 .databases = json_object_new_array() };
	struct migrate_copies copies = { .n = 0 };
	int code = copies_read(&r, &copies);

	tool_default_timeout(t, MIGRATE_MS);
	if (code == 0)
		code = ask_status_or_fail(t, &r.status);
	for (size_t i = 0, n; i < copies.n && code == 0; i += n) {
		for (n = 1; i + n < copies.n &&
			    strcmp(copies.copy[i + n].database, copies.copy[i].database) == 0;)
			n++;
		database_migrate(&r, &copies.copy[i], n);
	}
	if (code == 0)
		code = run_end(&r, &copies);
	json_object_put(r.databases);
	json_object_put(r.status);
	text_list_free(r.failed, r.failed_n);
	migrate_copies_free(&copies);
	return code;
}
