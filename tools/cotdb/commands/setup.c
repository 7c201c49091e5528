/* SPDX-License-Identifier: GPL-3.0-or-later */
/* setup.c: cotdb setup: becomes cotdb-setup (setup/main.c) with the same arguments */

#include "commands.h"

int command_setup(struct tool *t)
{
	return tool_become(t, "cotdb-setup");
}
