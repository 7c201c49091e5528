/* SPDX-License-Identifier: GPL-3.0-or-later */
/* db.c: cotdb db list, keep and remove: the databases and their saved files */
#include "commands.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "daemon/common/saved_file.h"
#include "lib/cotdb.h"
#include "lib/shell_word.h"
#include "lib/status/field.h"
#include "tools/common/ask.h"
#include "tools/common/clean.h"
#include "tools/cotdb/db/source.h"
#include "tools/cotdb/output/status_text.h"
#include "tools/cotdb/output/table.h"

/* ---- list ---- */

static void add_count(struct json_object *to, const char *name, size_t n)
{
	json_object_object_add(to, name, json_object_new_uint64(n));
}

/* Reads a saved file, and adds to its entry in the status the number of records and how they differ from the live
 * database */
static void copy_inspect(struct tool *t, struct json_object *status, struct json_object *copy)
{
	const char *database = field_text(copy, "database", ""),
		   *state = db_state(status, database);
	struct content c = { .n = 0 }, served = { .n = 0 };
	struct cotdb_db *db = NULL;
	struct cotdb *h = NULL;
	char path[4096], why[256];

	(void)snprintf(path, sizeof(path), "%s/%s", field_text(status, "persistent_dir", ""),
		       field_text(copy, "file", ""));
	if (content_of_file(&c, path, why, sizeof(why)) != 0) {
		json_object_object_add(copy, "error", json_object_new_string(why));
		content_free(&c);
		return;
	}
	add_count(copy, "records", c.n);
	if (state != NULL && strcmp(state, "ok") == 0 && ask_connect(t, &h) == 0 &&
	    cotdb_attach(h, database, COTDB_DB_PERSISTENT, &db) == 0 &&
	    content_of_db(&served, db) == 0) {
		struct content_difference d = content_difference(&c, &served);

		add_count(copy, "only_in_copy", d.only_a);
		add_count(copy, "only_served", d.only_b);
		add_count(copy, "different", d.other);
	}
	cotdb_close(h); /* closes the database too, which a process can open only once */
	content_free(&served);
	content_free(&c);
}

static void copies_print(struct json_object *status, FILE *out)
{
	size_t n = field_count(status, "copies");
	struct table t;

	if (n == 0)
		return;
	fputc('\n', out);
	print_line(out,
		   "Saved files on this node, in %s:", field_text(status, "persistent_dir", "?"));
	table_init(&t, 5);
	table_add(&t, "FILE");
	table_add(&t, "WHY");
	table_add(&t, "BYTES");
	table_add(&t, "RECORDS");
	table_add(&t, "COMPARED WITH THE LIVE DATABASE");
	for (size_t i = 0; i < n; i++) {
		struct json_object *copy = field_at(status, "copies", i);
		const char *error = field_text(copy, "error", NULL);

		table_add(&t, shell_word(field_text(copy, "file", "?")).text);
		table_addf(&t, "%s%s", field_text(copy, "why", "?"),
			   field_bool(copy, "is_acknowledged", false) ? ", acknowledged" : "");
		table_add(&t, field_text(copy, "bytes", "?"));
		table_add(&t, field_text(copy, "records", "-"));
		if (error != NULL)
			table_add(&t, error);
		else if (field(copy, "different") == NULL)
			table_add(&t, "the database is not being served");
		else
			table_addf(&t, "%s only in the file, %s only live, %s different",
				   field_text(copy, "only_in_copy", "?"),
				   field_text(copy, "only_served", "?"),
				   field_text(copy, "different", "?"));
	}
	table_print(&t, out, "");
	fputs("Run cotdb db diff FILE; then cotdb db restore, keep or remove FILE.\n", out);
}

int command_db_list(struct tool *t)
{
	struct json_object *status = NULL, *answer;
	int code;

	code = ask_status_or_fail(t, &status);
	if (code != TOOL_EXIT_OK)
		return code;
	for (size_t i = 0; i < field_count(status, "copies"); i++)
		copy_inspect(t, status, field_at(status, "copies", i));
	if (t->is_json) {
		answer = json_object_new_object();
		json_object_object_add(answer, "databases",
				       json_object_get(field(status, "databases")));
		json_object_object_add(answer, "copies", json_object_get(field(status, "copies")));
		code = tool_print_json(t, answer, TOOL_EXIT_OK);
	} else {
		status_text_databases(status, stdout, "");
		copies_print(status, stdout);
		code = fflush(stdout) == 0 ? TOOL_EXIT_OK : TOOL_EXIT_FAILED;
	}
	json_object_put(status);
	return code;
}

/* ---- what the admin has decided ---- */

static int decided_print(struct tool *t, const struct db_source *s, const char *what)
{
	struct json_object *answer;

	if (t->is_json) {
		answer = json_object_new_object();
		json_object_object_add(answer, what, json_object_new_string(s->path));
		return tool_print_json(t, answer, TOOL_EXIT_OK);
	}
	print_line(stdout, "%s is %s", s->path, what);
	return fflush(stdout) == 0 ? TOOL_EXIT_OK : TOOL_EXIT_FAILED;
}

/* Finds a saved file. A database in use or a backup does not count. */
static int copy_find(struct tool *t, struct db_source *s)
{
	struct db_args a;
	struct saved_file k;
	int code = db_args_read(t, &a);

	*s = (struct db_source){ .file = "" };
	if (code == 0)
		code = db_source_find(t, a.file, s);
	if (code == 0 && !saved_file_parse_name(s->file, &k))
		code = tool_fail(t, TOOL_EXIT_USAGE,
				 "%s is not a saved file (NAME.PNN.replaced-TIME or .damaged-TIME)",
				 s->path);
	return code;
}

int command_db_keep(struct tool *t)
{
	struct db_source s;
	int code = copy_find(t, &s);

	if (code == 0)
		code = chmod(s.path, S_IRUSR) == 0
			   ? decided_print(t, &s, "acknowledged")
			   : tool_fail(t, TOOL_EXIT_FAILED, "%s: %s", s.path, strerror(errno));
	db_source_close(&s);
	return code;
}

int command_db_remove(struct tool *t)
{
	struct db_source s;
	int code = copy_find(t, &s);

	if (code == 0)
		code = unlink(s.path) == 0
			   ? decided_print(t, &s, "removed")
			   : tool_fail(t, TOOL_EXIT_FAILED, "%s: %s", s.path, strerror(errno));
	db_source_close(&s);
	return code;
}
