/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * migrate.c: cotdb migrate. With --databases and --back see migrate_data.h; all else is the work of
 * cotdb-migrate (migrate/main.c).
 */
#include <string.h>
#include "migrate_data.h"
#include "tools/common/tool.h"

/* What is asked for by --databases or --back; -1: neither is there */
static int data_command(struct tool *t, int argc, char **argv)
{
	const char *folder;

	for (int i = 1; i < argc; i++) {
		int at = i;

		if (strcmp(argv[i], "--databases") == 0) {
			memmove(&argv[i], &argv[i + 1], (size_t)(argc - i) * sizeof(*argv));
			return migrate_databases(t, argc - 1, argv);
		}
		if (!tool_option_is("--back", argc, argv, &i, &folder))
			continue;
		if (at > 1 || i + 1 < argc)
			return tool_fail(t, TOOL_EXIT_USAGE,
					 "--back takes a folder, and nothing else");
		return migrate_back(t, folder);
	}
	return -1;
}

int command_migrate(struct tool *t, int argc, char **argv)
{
	int code = data_command(t, argc, argv);

	return code >= 0 ? code : tool_become(t, "cotdb-migrate", argc, argv);
}
