/* SPDX-License-Identifier: GPL-3.0-or-later */
/* begin.c: cotdb begin: a first start goes on without the nodes that it waits for */
#include "commands.h"

#include "tools/cotdb/ask.h"
#include "lib/protocol.h"

int command_begin(struct tool *t)
{
	struct json_object *answer;
	int code = ask_control_or_fail(t, COTDB_CONTROL_BEGIN, 1);

	if (code != TOOL_EXIT_OK || !t->is_json)
		return code;
	answer = json_object_new_object();
	json_object_object_add(answer, "has_begun", json_object_new_boolean(true));
	return tool_print_json(t, answer, TOOL_EXIT_OK);
}
