/* SPDX-License-Identifier: GPL-3.0-or-later */
/* help.h: --help, and what a user is told who has mistyped a command or an option */
#ifndef COTDB_HELP_H
#define COTDB_HELP_H

#include "command_table.h"

/* Describes the command that the words name, or those that begin with the one word, or all. Returns the exit code. */
int help_print(struct tool *t, const struct tool_words *words);
void help_command_print(const struct command_row *c);

/* Report wrong usage, with what was probably meant. They return the exit code. */
int help_unknown_command(struct tool *t, const struct tool_words *words);
int help_unknown_option(struct tool *t, const char *word);

#endif
