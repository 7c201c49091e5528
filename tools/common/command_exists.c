/* SPDX-License-Identifier: GPL-3.0-or-later */
/* command_exists.c: see fix_text.h. It has a file of its own, so that a test can replace it. */
#include "config.h"
#include "fix_text.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "text_list.h"

bool command_exists(const char *name)
{
	const char *path = getenv("PATH");

	while (path != NULL && *path != '\0') {
		size_t len = strcspn(path, ":");
		char *file = text_format("%.*s/%s", (int)len, path, name);
		bool is_there = access(file, X_OK) == 0;

		free(file);
		if (is_there)
			return true;
		path += len + (path[len] == ':');
	}
	return false;
}
