/* SPDX-License-Identifier: GPL-3.0-or-later */
/* begin.c: cotdb begin: a first start goes on without the nodes that it waits for */
#include "commands.h"

#include <unistd.h>
#include "tools/cotdb/ask.h"
#include "lib/protocol.h"
#include "lib/status/field.h"

int command_begin(struct tool *t)
{
	struct json_object *answer;
	int code;

	/* A person sees first what is known to be missing. Scripts continue without a question. */
	if (!t->is_json && isatty(STDIN_FILENO)) {
		bool is_loss;

		code = ask_status_or_fail(t, &answer);
		if (code != TOOL_EXIT_OK)
			return code;
		is_loss = field_count(answer, "floors.awaited") > 0 &&
			  field_count(answer, "floors.missing") > 0;
		json_object_put(answer);
		if (is_loss)
			return command_accept_loss(t);
	}
	code = ask_control_or_fail(t, COTDB_CONTROL_BEGIN, 1);
	if (code != TOOL_EXIT_OK || !t->is_json)
		return code;
	answer = json_object_new_object();
	json_object_object_add(answer, "has_begun", json_object_new_boolean(true));
	return tool_print_json(t, answer, TOOL_EXIT_OK);
}
