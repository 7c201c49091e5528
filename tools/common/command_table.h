/* SPDX-License-Identifier: GPL-3.0-or-later */
/* command_table.h: the rows of commands.def, for the parser and for help */
#ifndef COTDB_COMMAND_TABLE_H
#define COTDB_COMMAND_TABLE_H

#include "tool.h"

/* In a command's set of options: words that begin with '-' are operands, too */
#define AS_TYPED (UINT64_C(1) << TOOL_OPTIONS)
static_assert(TOOL_OPTIONS < 64, "a set of options is 64 bits");

struct tool_option_row {
	const char *name, *metavar, *help;
};

struct command_row {
	const char *name, *operands, *help, *danger, *example;
	const char *group; /* its title; rows of one group have the same pointer */
	int least, most;
	uint64_t options;
};

extern const struct tool_option_row option_rows[TOOL_OPTIONS];
extern const struct command_row command_rows[TOOL_COMMANDS];
extern const uint64_t common_options;

static inline bool option_is_in(uint64_t set, int option)
{
	return (set >> option & 1) != 0;
}

/* How many words at the beginning of w are the command's name; 0: they are not */
int command_match(const struct command_row *c, const struct tool_words *w);

#endif
