/* SPDX-License-Identifier: GPL-3.0-or-later */
/* colour.c: see colour.h */
#include "colour.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

bool is_terminal(FILE *out)
{
	const char *term = getenv("TERM");

	return term != NULL && *term != '\0' && strcmp(term, "dumb") != 0 && isatty(fileno(out));
}

const char *colour(FILE *out, enum colour which)
{
	static const char *const sequence[] = {
		[COLOUR_NONE] = "\033[0m",   [COLOUR_BOLD] = "\033[1m",
		[COLOUR_GOOD] = "\033[32m",  [COLOUR_WARNING] = "\033[1;33m",
		[COLOUR_BAD] = "\033[1;31m",
	};
	const char *unwanted = getenv("NO_COLOR");

	return (unwanted == NULL || *unwanted == '\0') && is_terminal(out) ? sequence[which] : "";
}
