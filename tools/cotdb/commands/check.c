/* SPDX-License-Identifier: GPL-3.0-or-later */
/* check.c: cotdb check: becomes cotdb-check (check/main.c) with the same arguments */
#include "tools/common/tool.h"

int command_check(struct tool *t, int argc, char **argv)
{
	return tool_become(t, "cotdb-check", argc, argv);
}
