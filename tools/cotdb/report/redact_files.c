/* SPDX-License-Identifier: GPL-3.0-or-later */
/* redact_files.c: corosync.conf, the output of testparm, and cotdb's JSON (redact.h) */
#include "config.h"
#include "redact.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "tools/common/json_print.h"
#include "tools/common/text_list.h"

/* ---- lines of NAME: VALUE or NAME = VALUE. Any other line is left out, unless it begins or ends a section. ---- */

static char *trimmed(char *text)
{
	size_t len = strlen(text);

	while (len > 0 && isspace((unsigned char)text[len - 1]))
		text[--len] = '\0';
	return text + strspn(text, " \t");
}

/* A value with a brace in it does not count */
static bool is_corosync_section(const char *line)
{
	line += strspn(line, "abcdefghijklmnopqrstuvwxyz_ \t");
	return strcmp(line, "{") == 0 || strcmp(line, "}") == 0;
}

/* testparm prints an option of a module, whose name has a colon, as it was written */
static bool is_samba_boolean(const char *name, const char *value)
{
	return strchr(name, ':') == NULL && (strcmp(value, "Yes") == 0 || strcmp(value, "No") == 0);
}

static void line_redact(struct redactor *r, enum redact_place place, char *line, FILE *out)
{
	bool is_samba = place == REDACT_SAMBA;
	char *name = trimmed(line), *value = strchr(name, is_samba ? '=' : ':'), *shown;

	if (is_samba ? line[0] == '[' : is_corosync_section(name)) {
		fprintf(out, "%s\n", line);
		return;
	}
	if (value == NULL || name[0] == '#')
		return;
	*value = '\0';
	value = trimmed(value + 1);
	name = trimmed(name);
	shown = redact_setting(r, name, value,
			       redact_is_public(place, name) ||
				   (is_samba && is_samba_boolean(name, value)));
	fprintf(out, "%s%s%s\n", line, is_samba ? " = " : ": ", shown);
	free(shown);
}

static char *lines_redact(struct redactor *r, enum redact_place place, const char *text)
{
	char *copy = text_copy(text), *rest = NULL, *shown = NULL;
	size_t len;
	FILE *out = text_stream_open(&shown, &len);

	for (char *line = strtok_r(copy, "\n", &rest); line != NULL;
	     line = strtok_r(NULL, "\n", &rest))
		line_redact(r, place, line, out);
	free(copy);
	text_stream_close(out);
	return shown;
}

char *redact_corosync(struct redactor *r, const char *text)
{
	return lines_redact(r, REDACT_COROSYNC, text);
}

char *redact_samba(struct redactor *r, const char *text)
{
	return lines_redact(r, REDACT_SAMBA, text);
}

/* ---- JSON ---- */

static void string_redact(struct redactor *r, enum redact_place place, const char *name,
			  struct json_object *value)
{
	char *shown = redact_is_public(place, name)
			  ? redact_setting(r, name, json_object_get_string(value), true)
			  : text_copy(REDACTED);

	if (!json_object_set_string(value, shown))
		abort();
	free(shown);
}

/* The elements of a list have the list's name. The parser limits the depth. NOLINTNEXTLINE(misc-no-recursion) */
static void value_redact(struct redactor *r, enum redact_place place, const char *name,
			 struct json_object *value)
{
	if (json_object_is_type(value, json_type_string)) {
		if (json_object_get_string_len(value) > 0)
			string_redact(r, place, name, value);
	} else if (json_object_is_type(value, json_type_array)) {
		for (size_t i = 0; i < json_object_array_length(value); i++)
			value_redact(r, place, name, json_object_array_get_idx(value, i));
	} else if (json_object_is_type(value, json_type_object)) {
		for (struct lh_entry *m = json_object_get_object(value)->head; m != NULL;
		     m = m->next)
			value_redact(r, place, lh_entry_k(m), lh_entry_v(m));
	}
}

static char *document_redact(struct redactor *r, enum redact_place place, const char *text)
{
	struct json_object *document = json_tokener_parse(text);
	char *shown = NULL;
	size_t len;
	FILE *out;

	if (document == NULL)
		return NULL;
	value_redact(r, place, "", document);
	out = text_stream_open(&shown, &len);
	if (!json_print(out, document, JSON_ON_LINES))
		abort();
	text_stream_close(out);
	return shown;
}

char *redact_json(struct redactor *r, const char *text)
{
	return document_redact(r, REDACT_JSON, text);
}

char *redact_top(struct redactor *r, const char *text)
{
	return document_redact(r, REDACT_TOP, text);
}
