/* SPDX-License-Identifier: GPL-3.0-or-later */
/* begin.c: cotdb begin: lets a first start continue without the nodes that it waits for */
#include "commands.h"

#include <unistd.h>
#include "lib/protocol.h"
#include "lib/status/field.h"
#include "tools/common/ask.h"

/* Whether the witness lists databases that only the missing nodes have */
static int begin_is_loss(struct tool *t, bool *is_loss)
{
	struct json_object *status;
	int code = ask_status_or_fail(t, &status);

	if (code != TOOL_EXIT_OK)
		return code;
	*is_loss =
	    field_count(status, "floors.awaited") > 0 && field_count(status, "floors.missing") > 0;
	json_object_put(status);
	return TOOL_EXIT_OK;
}

int command_begin(struct tool *t)
{
	struct json_object *answer;
	bool is_loss;
	int code = begin_is_loss(t, &is_loss);

	if (code != TOOL_EXIT_OK)
		return code;
	/* A person sees first what is known to be missing. Scripts continue without a question. */
	if (is_loss && !t->is_json && isatty(STDIN_FILENO))
		return command_accept_loss(t);
	code = ask_control_or_fail(t, COTDB_CONTROL_BEGIN, 1);
	if (code == TOOL_EXIT_OK && is_loss)
		(void)fputs("cotdb: warning: this cluster was not new; its earlier databases "
			    "were given up; see cotdb health\n",
			    stderr);
	if (code != TOOL_EXIT_OK || !t->is_json)
		return code;
	answer = json_object_new_object();
	json_object_object_add(answer, "has_begun", json_object_new_boolean(true));
	return tool_print_json(t, answer, TOOL_EXIT_OK);
}
