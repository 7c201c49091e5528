/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * confirm_off.c: cotdb confirm-off NODE: for a node that is waited for and that Pacemaker
 * cannot fence, mostly because it was taken out of the cluster. The engine judges whether it may be
 * so.
 */
#include <stdio.h>
#include "tools/cotdb/ask.h"
#include "tools/common/clean.h"
#include "lib/protocol.h"

int command_confirm_off(struct tool *t, int argc, char **argv)
{
	uint32_t pnn;
	int code;

	if (argc != 2)
		return tool_fail(t, TOOL_EXIT_USAGE,
				 "confirm-off takes one node: its name or pnn in cotdb status");
	code = ask_node_or_fail(t, argv[1], &pnn);
	if (code == TOOL_EXIT_OK)
		code = ask_control_or_fail(t, COTDB_CONTROL_CONFIRM_OFF, pnn);
	if (code != TOOL_EXIT_OK)
		return code;
	if (t->is_json) {
		struct json_object *answer = json_object_new_object();

		json_object_object_add(answer, "pnn", json_object_new_int64(pnn));
		json_object_object_add(answer, "is_off", json_object_new_boolean(true));
		return tool_print_json(t, answer, TOOL_EXIT_OK);
	}
	print_line(stdout, "%s (pnn %u) is taken for off: nobody waits for it any more", argv[1],
		   pnn);
	return fflush(stdout) == 0 ? TOOL_EXIT_OK : TOOL_EXIT_FAILED;
}
