/* SPDX-License-Identifier: GPL-3.0-or-later */
/* text.c: the report of `cotdb top` for people. Headings begin in the first column, and nothing else does. */
#include "top.h"

#include <inttypes.h>
#include <stdlib.h>
#include "tools/common/clean.h"
#include "tools/common/text_list.h"
#include "tools/cotdb/output/status_text.h"
#include "tools/cotdb/output/table.h"

#define NAMES_SHOWN  3
#define ROWS_OF_REST 18 /* rows that the other sections usually need */

/* A newline in a file's name must not end the line, so the text is cleaned before it is wrapped */
static void sentence_print(FILE *out, const char *text, unsigned int columns)
{
	char *copy = text_copy(text);

	clean(copy);
	print_wrapped(out, "  ", 4, columns > 24 ? columns - 5 : SIZE_MAX, copy);
	free(copy);
}

static void sentences_print(FILE *out, const char *heading, json *list, unsigned int columns)
{
	if (list_at(list, 0) != NULL)
		fprintf(out, "\n%s\n", heading);
	FOR_EACH_IN (one, list)
		sentence_print(out, json_object_get_string(one), columns);
}

/* Prints the label and "a, b, c and 2 more", unless the list is empty. member: the field of each element to print, or
 * NULL */
static void names_print(FILE *out, const char *label, json *list, const char *member)
{
	size_t n = list_at(list, 0) != NULL ? json_object_array_length(list) : 0;

	for (size_t i = 0; i < n && i < NAMES_SHOWN; i++) {
		json *one = list_at(list, i);

		fputs(i == 0 ? label : ", ", out);
		print_clean(out, member != NULL ? field_text(one, member, "?")
				 : one != NULL	? json_object_get_string(one)
						: "?");
	}
	if (n > NAMES_SHOWN)
		fprintf(out, " and %zu more", n - NAMES_SHOWN);
}

/* The record's most readable name; the caller's to put */
static json *record_name(json *record)
{
	const char *path = field_text(record, "path", NULL);
	const char *cut = field_bool(record, "is_key_cut", false) ? "..." : "";
	json *name = json_object_new_array();

	if (field(record, "share") != NULL)
		list_add_text(name, "[%s] %s", field_text(record, "share", ""),
			      field_text(record, "path", ""));
	else if (path != NULL)
		list_add_text(name, "%s/%s", field_text(record, "directory", ""), path);
	else if (field(record, "inode") != NULL)
		list_add_text(name, "inode %s, key %s", field_text(record, "inode", ""),
			      field_text(record, "key", ""));
	else if (field(record, "key_text") != NULL)
		list_add_text(name, "key \"%s\"%s", field_text(record, "key_text", ""), cut);
	else
		list_add_text(name, "key %s%s", field_text(record, "key", ""), cut);
	return name;
}

static void records_print(FILE *out, json *records, size_t most)
{
	json *record;

	fputs("\nHOTTEST RECORDS\n", out);
	if (list_at(records, 0) == NULL)
		fputs("  No record keeps moving between nodes.\n", out);
	for (size_t i = 0; i < most && (record = list_at(records, i)) != NULL; i++) {
		json *name = record_name(record), *programs = json_object_new_array();

		print_line(out, "%7" PRIu64 " moves/s  %s  %s",
			   field_number(record, "moves_per_second", 0),
			   field_text(record, "database", ""),
			   json_object_get_string(list_at(name, 0)));
		FOR_EACH_IN (process, field(record, "processes"))
			if (field(process, "client") == NULL)
				list_add_text(programs, "%s", field_text(process, "program", "?"));
		names_print(out, "        on ", field(record, "nodes"), "name");
		names_print(out, "; users ", field(record, "users"), NULL);
		names_print(out, "; clients ", field(record, "clients"), NULL);
		names_print(out, "; programs ", programs, NULL);
		fputc('\n', out);
		json_object_put(programs);
		json_object_put(name);
	}
}

static void processes_print(FILE *out, const char *label, json *processes)
{
	FOR_EACH_IN (process, processes) {
		fprintf(out, "    %s process %" PRIu64 " on ", label,
			field_number(process, "pid", 0));
		print_clean(out, field_text(process, "node", "?"));
		names_print(out, ", user ", field(process, "users"), NULL);
		fputc('\n', out);
	}
}

static void lock_print(FILE *out, json *lock)
{
	json *name = record_name(lock);

	if (field(lock, "transaction") != NULL)
		print_line(out, "  g_lock.tdb  the transaction lock of %s",
			   field_text(lock, "transaction", ""));
	else
		print_line(out, "  %s  %s", field_text(lock, "database", ""),
			   json_object_get_string(list_at(name, 0)));
	json_object_put(name);
	processes_print(out, "held by", field(lock, "holders"));
	/* These wait on the same record: defer_open(), smbd_smb2_lock_try() */
	if (field_count(lock, "holders") == 0 && field(lock, "inode") != NULL)
		fputs("    held by another open of the file: a lease, a share mode or "
		      "a byte-range lock\n",
		      out);
	processes_print(out, "awaited by", field(lock, "waiters"));
	if (field_number(lock, "more_waiters", 0) > 0)
		fprintf(out, "    and by %" PRIu64 " more\n",
			field_number(lock, "more_waiters", 0));
}

static void waits_print(FILE *out, json *waits, unsigned int columns)
{
	if (list_at(waits, 0) != NULL)
		fputs("\nWAITS\n", out);
	FOR_EACH_IN (wait, waits) {
		const char *fix = field_text(wait, "cure", "");
		char text[2048], duration[32];

		if (strcmp(field_text(wait, "kind", ""), "g_lock") == 0) {
			lock_print(out, wait);
			continue;
		}
		status_text_duration(field_number(wait, "waited_ms", 0), duration,
				     sizeof(duration));
		snprintf(text, sizeof(text), "%s, for %s: %s%s%s", field_text(wait, "node", "?"),
			 duration, field_text(wait, "sentence", ""), fix[0] != '\0' ? "; " : "",
			 fix);
		sentence_print(out, text, columns);
		if (field(wait, "locked_file") != NULL)
			print_line(out, "    file: %s", field_text(wait, "locked_file", ""));
	}
}

static void duration_add(struct table *t, json *load, const char *path)
{
	double us = (double)field_number(load, path, 0);

	if (field(load, path) == NULL)
		table_add(t, "-");
	else if (us < 999500)
		table_addf(t, "%.3g ms", us / 1e3);
	else
		table_addf(t, "%.1f s", us / 1e6);
}

static void loads_print(FILE *out, const char *heading, json *list)
{
	static const char *const column[] = { "",     "CALLS/S", "IN/S",      "OUT/S",
					      "MEAN", "P99",	 "COMMITS/S", "MEAN" };
	struct table t;

	if (list_at(list, 0) == NULL)
		return;
	table_init(&t, sizeof(column) / sizeof(column[0]));
	for (size_t i = 0; i < t.columns; i++)
		table_add(&t, i == 0 ? heading : column[i]);
	FOR_EACH_IN (one, list) {
		const char *state = field_text(one, "state", "active");

		if (strcmp(state, "active") == 0)
			table_addf(&t, "  %s", field_text(one, "name", "?"));
		else
			table_addf(&t, "  %s (%s)", field_text(one, "name", "?"), state);
		table_add(&t, field_text(one, "calls_per_second", "-"));
		table_add(&t, field_text(one, "received_per_second", "-"));
		table_add(&t, field_text(one, "given_per_second", "-"));
		duration_add(&t, one, "call_latency.mean_us");
		duration_add(&t, one, "call_latency.p99_us");
		table_add(&t, field_text(one, "commits_per_second", "-"));
		duration_add(&t, one, "commit_latency.mean_us");
	}
	fputc('\n', out);
	table_print(&t, out, "");
}

void top_text(json *report, FILE *out, unsigned int columns, unsigned int rows)
{
	uint64_t calls = 0, moves = 0;
	size_t active = 0, records = rows == 0		       ? SIZE_MAX
				     : rows > ROWS_OF_REST + 2 ? (rows - ROWS_OF_REST) / 2
							       : 1;

	FOR_EACH_IN (node, field(report, "nodes")) {
		active += strcmp(field_text(node, "state", ""), "active") == 0;
		calls += field_number(node, "calls_per_second", 0);
		moves += field_number(node, "received_per_second", 0);
	}
	fprintf(out, "%zu of %zu nodes active", active, field_count(report, "nodes"));
	if (field_number(report, "interval_ms", 0) > 0)
		fprintf(out, ", %" PRIu64 " calls/s, %" PRIu64 " moves/s", calls, moves);
	fputs(rows != 0 ? "  (q quits)\n" : "\n", out);
	records_print(out, field(report, "records"), records);
	waits_print(out, field(report, "waits"), columns);
	loads_print(out, "NODES", field(report, "nodes"));
	loads_print(out, "DATABASES", field(report, "databases"));
	sentences_print(out, "WHAT HELPS AGAINST THE HOTTEST RECORD", field(report, "advice"),
			columns);
	sentences_print(out, "NOTES", field(report, "notes"), columns);
}
