/* SPDX-License-Identifier: GPL-3.0-or-later */
/* migrate.c: cotdb migrate. All but --databases and --back is the work of cotdb-migrate (migrate/main.c). */
#include "commands.h"

int command_migrate(struct tool *t)
{
	int code;

	if (t->option[TOOL_OPTION_databases] != NULL) {
		code =
		    tool_allow_only(t, TOOL_SET(databases) | TOOL_SET(replace), "with --databases");
		return code != 0 ? code : migrate_databases(t);
	}
	if (t->operands.n > 0 || t->option[TOOL_OPTION_replace] != NULL)
		return tool_fail(t, TOOL_EXIT_USAGE, "'%s' can only be used with --databases",
				 t->operands.n > 0 ? t->operands.word[0] : "--replace");
	if (t->option[TOOL_OPTION_back] == NULL)
		return tool_become(t, "cotdb-migrate");
	code = tool_allow_only(t, TOOL_SET(back), "with --back");
	return code != 0 ? code : migrate_back(t, t->option[TOOL_OPTION_back]);
}
