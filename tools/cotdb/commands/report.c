/* SPDX-License-Identifier: GPL-3.0-or-later */
/* report.c: cotdb report: becomes cotdb-report (report/main.c) with the same arguments */

#include "commands.h"

int command_report(struct tool *t)
{
	return tool_become(t, "cotdb-report");
}
