/* SPDX-License-Identifier: GPL-3.0-or-later */
/* main.c: the admin's command */
#include "config.h"

#include <signal.h>
#include "commands/commands.h"

int main(int argc, char **argv)
{
	static int (*const run[TOOL_COMMANDS])(struct tool *) = {
#define COMMAND(function, ...) command_##function,
#include "tools/common/commands.def"
	};
	struct tool t;
	int code;

	(void)signal(SIGPIPE, SIG_IGN);
	code = tool_start(&t, NULL, argc, argv);
	if (code == TOOL_CONTINUE)
		code = run[t.command](&t);
	tool_end(&t);
	return code;
}
