/* SPDX-License-Identifier: GPL-3.0-or-later */
/* colour.h: colour for people at a terminal. It only repeats what the words say. */
#ifndef COTDB_COLOUR_H
#define COTDB_COLOUR_H

#include <stdio.h>

enum colour { COLOUR_NONE, COLOUR_BOLD, COLOUR_GOOD, COLOUR_WARNING, COLOUR_BAD };

/* Whether out is a terminal that understands escape sequences */
bool is_terminal(FILE *out);
/* The sequence that switches to the colour; "" if out is no terminal, or NO_COLOR is set (no-color.org) */
const char *colour(FILE *out, enum colour which);

#endif
