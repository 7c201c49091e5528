/* SPDX-License-Identifier: GPL-3.0-or-later */
/* version.c: cotdb version */
#include "config.h"
#include "commands.h"

#include <stdio.h>
#include "lib/json_add.h"
#include "lib/version.h"

int command_version(struct tool *t)
{
	if (t->is_json) {
		struct json_object *answer = json_object_new_object();

		add_text(answer, "version", PACKAGE_VERSION);
		add_text(answer, "commit", version_commit[0] != '\0' ? version_commit : NULL);
		return tool_print_json(t, answer, TOOL_EXIT_OK);
	}
	return printf("cotdb %s\n", version_text()) < 0 ? TOOL_EXIT_FAILED : TOOL_EXIT_OK;
}
