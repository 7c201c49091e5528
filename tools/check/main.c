/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * main.c: cotdb-check, the program behind `cotdb check`. It is one of its own because
 * Pacemaker's libraries take longer to load than all that `cotdb` does otherwise, and the agent's
 * monitor runs that every few seconds.
 */
#include "config.h"
#include "check.h"

#include <string.h>
#include "lib/cib/cib_fetch.h"
#include "tools/common/tool.h"

int main(int argc, char **argv)
{
	/* As cotdb health runs it, through tool_become(), which puts the common options first */
	const char *mode = argc >= 3 && strcmp(argv[argc - 2], "--") == 0 ? argv[argc - 1] : "";
	struct tool t;
	int code;

	if (strcmp(mode, "--survey") == 0) {
		check_survey(cib_file_named());
		return TOOL_EXIT_OK;
	}
	if (strcmp(mode, "--state") == 0) {
		check_state(cib_file_named());
		return TOOL_EXIT_OK;
	}
	/* As cotdb-watch runs it */
	if (argc == 2 && strcmp(argv[1], "--findings") == 0)
		return check_findings();
	code = tool_start(&t, "check", argc, argv);
	if (code == TOOL_CONTINUE)
		code = check_run(&t, t.option[TOOL_OPTION_cib] != NULL ? t.option[TOOL_OPTION_cib]
								       : cib_file_named());
	tool_end(&t);
	return code;
}
