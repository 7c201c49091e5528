/* SPDX-License-Identifier: GPL-3.0-or-later */
/* operate.c: the commands that become cotdb-operate (operate/main.c) */
#include "commands.h"

/* That program has several commands, so it gets the name too: the one word in front of the arguments */
int command_operate(struct tool *t)
{
	t->arguments.word--;
	t->arguments.n++;
	return tool_become(t, "cotdb-operate");
}

int command_rolling_restart(struct tool *t)
{
	return command_operate(t);
}

int command_wait_serving(struct tool *t)
{
	return command_operate(t);
}
