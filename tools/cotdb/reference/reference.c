/* SPDX-License-Identifier: GPL-3.0-or-later */
/* reference.c: see reference.h. tests/system/docs/reference.py lays out the same words for doc/reference.md. */
#include "config.h"
#include "reference.h"

#include <string.h>
#include "tools/common/clean.h"
#include "tools/common/colour.h"

#define INDENT 14 /* width of the labels' column */

#define KIND_WAIT	  "waiting may help"
#define KIND_FINAL	  "waiting does not help"
#define SEVERITY_CRITICAL "critical"
#define SEVERITY_ERROR	  "error"
#define SEVERITY_WARNING  "warning"
#define SEVERITY_INFO	  "info"

static const struct entry {
	const char *table, *command_name, *name;
	const char *remark; /* NULL: there is none */
	const char *meaning, *affected, *fix, *command;
} entries[] = {
#define ENTRY(table, command_name, ...) { #table, #command_name, __VA_ARGS__ },
#define REASON(id, name, cure, ocf, text)                                                          \
	ENTRY(reason, status, name, (ocf) != 0 ? KIND_##cure "; OCF exit code " #ocf : NULL, text, \
	      "", "", "")
#define PROBLEM(id, name, severity, ...)                                                           \
	ENTRY(problem, health, name, SEVERITY_##severity, __VA_ARGS__)
#define CIB_RULE(id, name, severity, reason, sentence, affected, cure)                             \
	ENTRY(finding, check, name, SEVERITY_##severity "; keeps a node from serving", sentence,   \
	      affected, cure, "")
#define CHECK_RULE(id, name, severity, sentence, affected, cure)                                   \
	ENTRY(finding, check, name, SEVERITY_##severity, sentence, affected, cure, "")
#define EVENT(id, name, severity, peer, subject, text)                                             \
	ENTRY(event, events, name, #severity, text, "", "", "")
/* The entries, in the order in which they are printed */
#include "lib/reason.def"

#include "tools/cotdb/health/problems.def"

#include "lib/cib/cib_rules.def"
#include "tools/check/rules.def"

#include "lib/event.def"
};
#define ENTRIES (sizeof(entries) / sizeof(entries[0]))

static const struct note {
	const char *table, *name, *details, *fix;
} notes[] = {
#define NOTE(table, ...) { #table, __VA_ARGS__ },
#include "notes.def"
};

static struct note note_of(const struct entry *e)
{
	for (size_t i = 0; i < sizeof(notes) / sizeof(notes[0]); i++)
		if (strcmp(notes[i].table, e->table) == 0 && strcmp(notes[i].name, e->name) == 0)
			return notes[i];
	return (struct note){ e->table, e->name, "", "" };
}

/* Prints nothing for an empty text */
static void item_print(FILE *out, size_t columns, const char *label, const char *text)
{
	char lead[INDENT + 1];

	(void)snprintf(lead, sizeof(lead), "    %-*s", INDENT - 4, label);
	print_wrapped(out, lead, INDENT, columns - INDENT, text);
}

static void entry_print(const struct entry *e, size_t columns, FILE *out)
{
	const struct note note = note_of(e);

	fprintf(out, "%s%s%s: %s in cotdb %s", colour(out, COLOUR_BOLD), e->name,
		colour(out, COLOUR_NONE), e->table, e->command_name);
	if (e->remark != NULL)
		fprintf(out, " (%s)", e->remark);
	fputc('\n', out);
	item_print(out, columns, "Meaning:", e->meaning);
	item_print(out, columns, "Affects:", e->affected);
	item_print(out, columns, "Details:", note.details);
	item_print(out, columns, "Fix:", *e->fix != '\0' ? e->fix : note.fix);
	item_print(out, SIZE_MAX, "Run:", e->command); /* in one piece, to be copied */
}

const char *reference_name(size_t i)
{
	return i < ENTRIES ? entries[i].name : NULL;
}

bool reference_has(const char *name)
{
	for (size_t i = 0; i < ENTRIES; i++)
		if (strcmp(entries[i].name, name) == 0)
			return true;
	return false;
}

void reference_print(const char *name, size_t columns, FILE *out)
{
	const char *between = "";

	for (size_t i = 0; i < ENTRIES; i++) {
		if (strcmp(entries[i].name, name) != 0)
			continue;
		fputs(between, out);
		entry_print(&entries[i], columns, out);
		between = "\n";
	}
}
