/* SPDX-License-Identifier: GPL-3.0-or-later */
/* command_table.c: see command_table.h */
#include "command_table.h"

#include <limits.h>
#include <string.h>

/* The words of commands.def */
#define TAKES(id) TOOL_SET(id)
#define ANY	  INT_MAX

#define COMMAND_GROUP(id, title) static const char group_##id[] = title;
#include "commands.def"

const struct tool_option_row option_rows[TOOL_OPTIONS] = {
#define COMMON(id, name, metavar, help) { name, metavar, help },
#define OWN(id, name, metavar, help)	{ name, metavar, help },
#include "commands.def"
};

const uint64_t common_options = 0
#define COMMON(id, name, metavar, help) | TOOL_SET(id)
#include "commands.def"
    ;

const struct command_row command_rows[TOOL_COMMANDS] = {
#define COMMAND(function, name, operands, least, most, options, help, group, danger, example)      \
	{ name, operands, help, danger, example, group_##group, least, most, options },
#include "commands.def"
};

int command_match(const struct command_row *c, const struct tool_words *w)
{
	const char *name = c->name;

	for (int i = 0; i < w->n; i++) {
		size_t len = strcspn(name, " ");

		if (strlen(w->word[i]) != len || memcmp(w->word[i], name, len) != 0)
			return 0;
		if (name[len] == '\0')
			return i + 1;
		name += len + 1;
	}
	return 0;
}
