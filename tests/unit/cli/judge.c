/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * judge.c: judge json|text|status|warnings READS: for each line of facts on standard input, what cotdb health makes of them,
 * or what cotdb status and cotdb recovery print; "warnings" only reads what cotdb status needs for those.
 *
 * The functions of field.h are replaced by ones that also write a line to the file READS: the function, the place of
 * the object in the facts or in the report ("-": neither), and the path. real_fields.py checks these lines.
 */
#include "config.h"

#include <stdlib.h>
#include <string.h>
#include "lib/status/field.h"
#include "tools/common/json_print.h"
#include "tools/common/text_list.h"
#include "tools/cotdb/health/health.h"
#include "tools/cotdb/output/recovery_text.h"
#include "tools/cotdb/output/status_text.h"

static typeof(field) plain_field;
static typeof(field_text) plain_text;
static typeof(field_number) plain_number;
static typeof(field_bool) plain_bool;
static typeof(field_count) plain_count;
static typeof(field_at) plain_at;
#define field	     plain_field
#define field_text   plain_text
#define field_number plain_number
#define field_bool   plain_bool
#define field_count  plain_count
#define field_at     plain_at
#include "lib/status/field.c"
#undef field
#undef field_text
#undef field_number
#undef field_bool
#undef field_count
#undef field_at

static FILE *reads;

/* Notes in each object where it is: ".status.nodes[]". Takes the text. */
static void place_set(json *value, char *place)
{
	if (json_object_is_type(value, json_type_object)) {
		json_object_object_foreach (value, name, member) {
			place_set(member, text_format("%s.%s", place, name));
		}
		json_object_set_userdata(value, place, json_object_free_userdata);
		return;
	}
	FOR_EACH_IN (element, value)
		place_set(element, text_format("%s[]", place));
	free(place);
}

/* json-c 0.19 frees the user data of the outermost object twice (its issue 934) */
static void placed_put(json *value)
{
	if (json_object_is_type(value, json_type_object))
		json_object_set_userdata(value, NULL, NULL);
	json_object_put(value);
}

static json *noted(const char *function, json *object, const char *path)
{
	const char *place = json_object_get_userdata(object);

	if (json_object_is_type(object, json_type_object))
		fprintf(reads, "%s\t%s\t%s\n", function, place != NULL ? place : "-", path);
	return object;
}

json *field(json *object, const char *path)
{
	return plain_field(noted(__func__, object, path), path);
}

const char *field_text(json *object, const char *path, const char *missing)
{
	return plain_text(noted(__func__, object, path), path, missing);
}

uint64_t field_number(json *object, const char *path, uint64_t missing)
{
	return plain_number(noted(__func__, object, path), path, missing);
}

bool field_bool(json *object, const char *path, bool missing)
{
	return plain_bool(noted(__func__, object, path), path, missing);
}

size_t field_count(json *object, const char *path)
{
	return plain_count(noted(__func__, object, path), path);
}

json *field_at(json *object, const char *path, size_t i)
{
	return plain_at(noted(__func__, object, path), path, i);
}

static void status_print(json *facts)
{
	json *status = field(facts, "status");

	status_text(status, stdout);
	status_text_databases(status, stdout, "");
	recovery_text(status, stdout);
	status_text_supervisor(field(facts, "supervisor"), "", stdout);
}

static void health_print(json *facts, bool is_text)
{
	json *report = health_judge(facts);

	place_set(report, text_copy(".report"));
	if (is_text)
		health_text(report, stdout);
	else
		(void)json_print(stdout, json_object_get(report), JSON_ON_A_LINE);
	placed_put(report);
}

int main(int argc, char **argv)
{
	char *line = NULL;
	size_t size = 0;

	if (argc != 3 || (reads = fopen(argv[2], "we")) == NULL)
		return 2;
	while (getline(&line, &size, stdin) > 0) {
		json *facts = json_tokener_parse(line);

		place_set(facts, text_copy(""));
		if (strcmp(argv[1], "status") == 0)
			status_print(facts);
		else if (strcmp(argv[1], "warnings") == 0)
			health_warnings_add(field(facts, "status"));
		else
			health_print(facts, strcmp(argv[1], "text") == 0);
		placed_put(facts);
	}
	free(line);
	return fclose(reads) == 0 ? 0 : 1;
}
