/* SPDX-License-Identifier: GPL-3.0-or-later */
/* help.c: cotdb help, for a command or for a name of the reference */
#include "commands.h"

#include <stdint.h>
#include <sys/ioctl.h>
#include <unistd.h>
#include "tools/common/help.h"
#include "tools/cotdb/reference/reference.h"

/* Only a terminal gets wrapped lines */
static size_t columns_of_output(void)
{
	struct winsize size;

	return ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > REFERENCE_COLUMNS_MIN
		   ? size.ws_col - 1U
		   : SIZE_MAX;
}

int command_help(struct tool *t)
{
	const struct tool_words *words = &t->operands;
	bool is_command;

	if (words->n != 1)
		return help_print(t, words);
	is_command = help_has(words->word[0]);
	if (!reference_has(words->word[0]))
		return is_command ? help_print(t, words)
				  : help_unknown_name(t, words->word[0], reference_name);
	if (is_command) {
		(void)help_print(t, words);
		putchar('\n');
	}
	reference_print(words->word[0], columns_of_output(), stdout);
	return TOOL_EXIT_OK;
}
