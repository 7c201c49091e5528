/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * confirm_off.c: cotdb confirm-off NODE: for a node that is waited for and that Pacemaker
 * cannot fence, mostly because it was taken out of the cluster. The engine checks whether that is plausible.
 */
#include "commands.h"

#include <stdio.h>
#include "lib/json_add.h"
#include "lib/protocol.h"
#include "tools/common/ask.h"
#include "tools/common/clean.h"

int command_confirm_off(struct tool *t)
{
	struct asked_node node;
	uint32_t pnn;
	int code = ask_node_or_fail(t, t->operands.word[0], &pnn);

	if (code != TOOL_EXIT_OK)
		return code;
	node = ask_node_name(t, pnn); /* before the daemon forgets it */
	code = ask_control_or_fail(t, COTDB_CONTROL_CONFIRM_OFF, pnn);
	if (code != TOOL_EXIT_OK)
		return code;
	if (t->is_json) {
		struct json_object *answer = json_object_new_object();

		json_object_object_add(answer, "pnn", json_object_new_int64(pnn));
		add_text(answer, "name", node.name[0] != '\0' ? node.name : NULL);
		json_object_object_add(answer, "is_off", json_object_new_boolean(true));
		return tool_print_json(t, answer, TOOL_EXIT_OK);
	}
	print_line(stdout, "%s is confirmed to be off: the other nodes no longer wait for it",
		   node.label);
	return fflush(stdout) == 0 ? TOOL_EXIT_OK : TOOL_EXIT_FAILED;
}
