/* SPDX-License-Identifier: GPL-3.0-or-later */
/* version.c: cotdb version */
#include "config.h"
#include "commands.h"

#include <stdio.h>

int command_version(struct tool *t)
{
	if (t->is_json) {
		struct json_object *answer = json_object_new_object();

		json_object_object_add(answer, "version", json_object_new_string(PACKAGE_VERSION));
		return tool_print_json(t, answer, TOOL_EXIT_OK);
	}
	return puts("cotdb " PACKAGE_VERSION) == EOF ? TOOL_EXIT_FAILED : TOOL_EXIT_OK;
}
