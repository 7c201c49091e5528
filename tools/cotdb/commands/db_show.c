/* SPDX-License-Identifier: GPL-3.0-or-later */
/* db_show.c: cotdb db show and diff: the records in a file, and how they differ from the live database */
#include "commands.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "lib/cotdb.h"
#include "lib/json_add.h"
#include "tools/common/ask.h"
#include "tools/common/clean.h"
#include "tools/cotdb/db/each.h"
#include "tools/cotdb/db/meaning.h"
#include "tools/cotdb/output/table.h"
#include "tools/common/text_list.h"

#define KEY_TEXT_SIZE	1024
#define VALUE_TEXT_SIZE 256 /* limit in text output; JSON has the whole value */
#define NAMES_SHOWN	8
#define KINDS_SHOWN	64

static void add_hex(struct json_object *to, const char *name, struct slice bytes)
{
	static const char digit[] = "0123456789abcdef";
	char *text = malloc(2 * bytes.len + 1);

	if (text == NULL)
		return;
	for (size_t i = 0; i < bytes.len; i++) {
		text[2 * i] = digit[bytes.p[i] >> 4];
		text[2 * i + 1] = digit[bytes.p[i] & 15];
	}
	text[2 * bytes.len] = '\0';
	add_text(to, name, text);
	free(text);
}

static struct json_object *record_json(const struct content_record *r, const struct meaning *m)
{
	struct json_object *to = json_object_new_object();
	char key[KEY_TEXT_SIZE];

	meaning_text(r->key, key, sizeof(key));
	add_text(to, "kind", m->kind);
	add_text(to, "name", m->name);
	add_text(to, "key", key);
	add_hex(to, "key_hex", r->key);
	return to;
}

static void add_what(struct table *table, const struct meaning *m)
{
	table_addf(table, "%s%s%s", m->kind, m->name[0] != '\0' ? " " : "", m->name);
}

/* ---- show ---- */

static void show_json(const struct db_source *s, const struct db_args *a,
		      struct json_object *answer)
{
	struct json_object *list = json_object_new_array();

	add_text(answer, "file", s->path);
	add_text(answer, "database", s->content.database);
	json_object_object_add(answer, "seqnum", json_object_new_uint64(s->content.seqnum));
	for (size_t i = 0; i < s->content.n; i++) {
		const struct content_record *r = &s->content.record[i];
		struct json_object *one;
		struct meaning m;

		if (!db_args_match(a, s->kind, r))
			continue;
		meaning_of(s->kind, r, &m);
		one = record_json(r, &m);
		json_object_object_add(one, "is_secret", json_object_new_boolean(m.is_secret));
		json_object_object_add(one, "value_bytes", json_object_new_uint64(r->value.len));
		if (!m.is_secret || a->has_secrets)
			add_hex(one, "value_hex", r->value);
		json_object_array_add(list, one);
	}
	json_object_object_add(answer, "records", list);
}

static void show_text(const struct db_source *s, const struct db_args *a)
{
	struct table table;
	bool has_hidden = false;

	if (s->member != NULL && a->database == NULL)
		putchar('\n');
	print_line(stdout, "%s: %zu records of %s, sequence number %" PRIu64, s->path, s->content.n,
		   s->content.database, s->content.seqnum);
	putchar('\n');
	table_init(&table, 3);
	table_add(&table, "WHAT");
	table_add(&table, "KEY");
	table_add(&table, "VALUE");
	for (size_t i = 0; i < s->content.n; i++) {
		const struct content_record *r = &s->content.record[i];
		char text[KEY_TEXT_SIZE];
		struct meaning m;

		if (!db_args_match(a, s->kind, r))
			continue;
		meaning_of(s->kind, r, &m);
		add_what(&table, &m);
		meaning_text(r->key, text, sizeof(text));
		table_add(&table, text);
		meaning_value(r->value, text, VALUE_TEXT_SIZE);
		if (m.is_secret && !a->has_secrets) {
			has_hidden = true;
			table_addf(&table, "(secret, %zu bytes)", r->value.len);
		} else {
			table_add(&table, text);
		}
	}
	table_print(&table, stdout, "");
	if (has_hidden)
		puts("\nPasswords, keys and unknown values are hidden; --secrets shows them.");
}

static int show_run(struct tool *t, const struct db_args *a, const struct db_source *s,
		    struct json_object *answer)
{
	if (t->is_json)
		show_json(s, a, answer);
	else
		show_text(s, a);
	return 0;
}

int command_db_show(struct tool *t)
{
	static const struct db_action show = { .failure = "read", .run = show_run };

	return db_each(t, &show);
}

/* ---- diff ---- */

enum where { IN_COPY, IN_SERVED, IN_BOTH, WHERES };
static const char *const where_name[WHERES] = { "copy", "served", "both" };
static const char *const where_column[WHERES] = { "file", "live", "both" };
static const char *const where_text[WHERES] = { "Only in the file", "Only in the live database",
						"Different" };

struct diff {
	const struct db_args *args;
	const char *database;
	enum db_kind db_kind;
	bool is_partial;       /* the live database is partial */
	size_t empty_mappings; /* in the live database */
	struct item {
		enum where where;
		const struct content_record *record;
	} * item;
	size_t n, size, in[WHERES];
	struct kind {
		const char *kind;
		enum where where;
		size_t n;
		char names[512]; /* of the first records */
	} kind[KINDS_SHOWN];
	size_t kinds;
};

/* Counts the records of each kind for the summary, and keeps the first names */
static void diff_count(struct diff *d, enum where where, const struct meaning *m)
{
	struct kind *k = d->kind;
	size_t len;

	while (k < d->kind + d->kinds && (k->where != where || strcmp(k->kind, m->kind) != 0))
		k++;
	if (k == d->kind + KINDS_SHOWN)
		return;
	if (k == d->kind + d->kinds) {
		*k = (struct kind){ .kind = m->kind, .where = where };
		d->kinds++;
	}
	len = strlen(k->names);
	if (k->n++ < NAMES_SHOWN && m->name[0] != '\0' &&
	    len + strlen(m->name) + 3 < sizeof(k->names))
		(void)snprintf(k->names + len, sizeof(k->names) - len, "%s%s", len > 0 ? ", " : "",
			       m->name);
}

static void diff_add(void *arg, const struct content_change *c)
{
	struct diff *d = arg;
	const struct content_record *r = c->a != NULL ? c->a : c->b;
	enum where where = c->b == NULL ? IN_COPY : c->a == NULL ? IN_SERVED : IN_BOTH;
	struct meaning m;

	if (!db_args_match(d->args, d->db_kind, r))
		return;
	if (d->n == d->size) {
		size_t size = d->size != 0 ? 2 * d->size : 64;

		d->item = allocated(realloc(d->item, size * sizeof(*d->item)));
		d->size = size;
	}
	d->item[d->n++] = (struct item){ where, r };
	d->in[where]++;
	meaning_of(d->db_kind, r, &m);
	diff_count(d, where, &m);
}

static void diff_json(const struct db_source *s, const struct diff *d, struct json_object *answer)
{
	struct json_object *list = json_object_new_array();

	add_text(answer, "file", s->path);
	add_text(answer, "database", d->database);
	json_object_object_add(answer, "is_partial", json_object_new_boolean(d->is_partial));
	add_number(answer, "empty_mappings", d->empty_mappings);
	json_object_object_add(answer, "only_in_copy", json_object_new_uint64(d->in[IN_COPY]));
	json_object_object_add(answer, "only_served", json_object_new_uint64(d->in[IN_SERVED]));
	json_object_object_add(answer, "different", json_object_new_uint64(d->in[IN_BOTH]));
	for (size_t i = 0; i < d->n; i++) {
		struct json_object *one;
		struct meaning m;

		meaning_of(d->db_kind, d->item[i].record, &m);
		one = record_json(d->item[i].record, &m);
		add_text(one, "in", where_name[d->item[i].where]);
		json_object_array_add(list, one);
	}
	json_object_object_add(answer, "records", list);
}

static void diff_text(const struct db_source *s, const struct diff *d)
{
	struct table table;

	if (d->is_partial)
		printf("The live database is only partly restored: run the "
		       "interrupted restore again.\n");
	if (d->empty_mappings > 0)
		print_line(stdout,
			   "The live %s has %zu empty records, whose SIDs winbindd cannot map: "
			   "a restore removes them, also with --missing.",
			   d->database, d->empty_mappings);
	if (d->n == 0) {
		print_line(stdout, "%s has the same records as the live %s.", s->path, d->database);
		return;
	}
	print_line(stdout, "%s, compared with the live %s:", s->path, d->database);
	for (enum where where = IN_COPY; where < WHERES; where++) {
		printf("  %s: %zu\n", where_text[where], d->in[where]);
		for (const struct kind *k = d->kind; k < d->kind + d->kinds; k++)
			if (k->where == where)
				printf("    %zu x %s%s%s%s\n", k->n, k->kind,
				       k->names[0] != '\0' ? ": " : "", k->names,
				       k->n > NAMES_SHOWN && k->names[0] != '\0' ? ", ..." : "");
	}
	putchar('\n');
	table_init(&table, 3);
	table_add(&table, "IN");
	table_add(&table, "WHAT");
	table_add(&table, "KEY");
	for (size_t i = 0; i < d->n; i++) {
		char key[KEY_TEXT_SIZE];
		struct meaning m;

		meaning_of(d->db_kind, d->item[i].record, &m);
		table_add(&table, where_column[d->item[i].where]);
		add_what(&table, &m);
		meaning_text(d->item[i].record->key, key, sizeof(key));
		table_add(&table, key);
	}
	table_print(&table, stdout, "");
	if (s->member != NULL && d->args->database == NULL)
		putchar('\n');
}

/* A database that a restore of the whole backup would create is compared as an empty one */
static int live_read(struct tool *t, const struct db_source *s, struct content *live)
{
	struct cotdb *h = NULL;
	int rc, code;

	if (s->member != NULL && db_state(s->status, s->content.database) == NULL)
		return 0;
	if (s->is_name_guessed && s->status != NULL &&
	    db_state(s->status, s->content.database) == NULL &&
	    kind_expected(s->content.database) == KIND_UNKNOWN)
		return db_source_unnamed(t, s, TOOL_EXIT_FAILED);
	rc = ask_connect(t, &h);
	code = rc == 0 ? db_served(t, h, s->status, s->content.database, live) : ask_failed(t, rc);
	cotdb_close(h);
	return code;
}

static int diff_run(struct tool *t, const struct db_args *a, const struct db_source *s,
		    struct json_object *answer)
{
	struct diff d = { .args = a, .database = s->content.database };
	struct content served = { .n = 0 };
	int code = live_read(t, s, &served);

	if (code == 0) {
		d.is_partial = served.is_partial;
		d.db_kind = kind_of_both(&s->content, &served);
		d.empty_mappings = kind_is_idmap(d.db_kind) ? served.empty_n : 0;
		content_compare(&s->content, &served, diff_add, &d);
		if (t->is_json)
			diff_json(s, &d, answer);
		else
			diff_text(s, &d);
	}
	free(d.item);
	content_free(&served);
	return code;
}

int command_db_diff(struct tool *t)
{
	static const struct db_action diff = {
		.needs_cluster = true, .matches_live = true, .failure = "compared", .run = diff_run
	};

	return db_each(t, &diff);
}
