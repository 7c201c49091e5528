/* SPDX-License-Identifier: GPL-3.0-or-later */
/* help.c: cotdb help */
#include "commands.h"

#include "tools/common/help.h"

int command_help(struct tool *t)
{
	return help_print(t, &t->operands);
}
