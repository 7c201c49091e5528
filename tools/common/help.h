/* SPDX-License-Identifier: GPL-3.0-or-later */
/* help.h: --help, and the hints for a mistyped command or option */
#ifndef COTDB_HELP_H
#define COTDB_HELP_H

#include <stdio.h>
#include "command_table.h"

/* Describes the command that the words name, or those that begin with the one word, or all. Returns the exit code. */
int help_print(struct tool *t, const struct tool_words *words);
void help_command_print(const struct command_row *c);
/* Whether help_print() knows this one word */
bool help_has(const char *word);
/* The line by which a command's output points to `cotdb help NAME` */
void help_hint_print(FILE *out, const char *name);

/* Report wrong usage, with what was probably meant. They return the exit code. */
int help_unknown_command(struct tool *t, const struct tool_words *words);
int help_unknown_option(struct tool *t, const char *word);
/* name_at gives the names that are known besides the commands, and NULL after the last */
int help_unknown_name(struct tool *t, const char *word, const char *(*name_at)(size_t i));

#endif
