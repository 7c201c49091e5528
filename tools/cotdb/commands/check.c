/* SPDX-License-Identifier: GPL-3.0-or-later */
/* check.c: cotdb check: becomes cotdb-check (check/main.c) with the same arguments */

#include "commands.h"

int command_check(struct tool *t)
{
	return tool_become(t, "cotdb-check");
}
