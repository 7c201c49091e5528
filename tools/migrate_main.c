/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * migrate_main.c: cotdb-migrate, the program behind `cotdb migrate`: the configuration of a ctdbd as commands for
 * Pacemaker. It needs no daemon. It is a program of its own for the same reason as cotdb-check (check_main.c).
 */
#include <stdlib.h>
#include <string.h>
#include "clean.h"
#include "json_print.h"
#include "migrate_config.h"
#include "tool.h"

#define FOLDER "/etc/ctdb"

static int wish_read(struct tool *t, int argc, char **argv, struct migrate_wish *wish)
{
	const char *value;

	for (int i = 1; i < argc; i++) {
		const char *name = argv[i];

		if (tool_option_is("--config", argc, argv, &i, &value))
			wish->folder = value;
		else if (tool_option_is("--filesystem", argc, argv, &i, &value))
			wish->filesystem = value;
		else if (!tool_option_is("--output", argc, argv, &i, &value))
			return tool_fail(
			    t, TOOL_EXIT_USAGE,
			    "migrate does not understand '%s'; see cotdb migrate --help", name);
		else if (value != NULL && strcmp(value, "pcs") == 0)
			wish->output = MIGRATE_PCS;
		else if (value == NULL || strcmp(value, "crm") != 0)
			return tool_fail(t, TOOL_EXIT_USAGE, "--output is crm or pcs");
		if (value == NULL)
			return tool_fail(t, TOOL_EXIT_USAGE, "%s needs a value", name);
	}
	if (wish->filesystem != NULL &&
	    strspn(wish->filesystem,
		   "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._-") !=
		strlen(wish->filesystem))
		return tool_fail(t, TOOL_EXIT_USAGE,
				 "--filesystem is the name of a clone in Pacemaker, as c_fs");
	return 0;
}

static int problems_print(struct tool *t, const struct migrate_config *c)
{
	struct json_object *answer, *list;

	if (!t->is_json) {
		for (size_t i = 0; i < c->problems; i++)
			print_line(stderr, "%s", c->problem[i]);
		return tool_fail(
		    t, TOOL_EXIT_FAILED,
		    "no commands were written; correct that, or a copy (--config=DIR)");
	}
	answer = json_object_new_object();
	list = json_object_new_array();
	for (size_t i = 0; i < c->problems; i++)
		json_object_array_add(list, json_object_new_string(c->problem[i]));
	json_object_object_add(answer, "error", json_outcome(TOOL_EXIT_FAILED, c->problem[0]));
	json_object_object_add(answer, "problems", list);
	return tool_print_json(t, answer, TOOL_EXIT_FAILED);
}

static int commands_print(struct tool *t, const char *text)
{
	struct json_object *answer;

	if (t->is_json) {
		answer = json_object_new_object();
		json_object_object_add(answer, "commands", json_object_new_string(text));
		return tool_print_json(t, answer, TOOL_EXIT_OK);
	}
	return fputs(text, stdout) != EOF && fflush(stdout) == 0 ? TOOL_EXIT_OK : TOOL_EXIT_FAILED;
}

int main(int argc, char **argv)
{
	struct tool tool = { .is_json = argc > 1 && strcmp(argv[1], TOOL_AS_JSON) == 0 },
		    *t = &tool;
	struct migrate_wish wish = { .folder = FOLDER };
	struct migrate_config c = { .items = 0 };
	char *text = NULL;
	size_t size;
	FILE *out;
	int code = wish_read(t, argc - t->is_json, argv + t->is_json, &wish);

	if (code != 0)
		return code;
	migrate_load(&c, wish.folder);
	out = open_memstream(&text, &size);
	if (out == NULL)
		abort();
	migrate_write(&c, &wish, out);
	if (fclose(out) != 0)
		abort();
	code = c.problems > 0 ? problems_print(t, &c) : commands_print(t, text);
	free(text);
	migrate_config_free(&c);
	return code;
}
