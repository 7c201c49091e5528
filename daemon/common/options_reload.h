/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * options_reload.h: a running process takes new options. They come as the text of options_lines(), which names all that
 * are set: one that is missing has its default again. Two steps, so that a refusal changes nothing.
 */
#ifndef COTDB_OPTIONS_RELOAD_H
#define COTDB_OPTIONS_RELOAD_H

#include "lib/cursor.h"
#include "options.h"

/* Parses the new options into next, which then owns next->lines. Options that need a restart keep their old strings.
 * 0; or -EINVAL with a sentence in error, if a value is invalid or such an option has changed */
int options_next(const struct options *now, const char *lines, struct options *next, char *error,
		 size_t error_size);
/* The same from the packet IPC_OPTIONS; the sentence is logged */
int options_receive(const struct options *now, struct cursor *c, struct options *next);
/* Takes next, and frees the old texts. The log level is set if its option has changed: else that of `ctdb setdebug`
 * stays. */
void options_replace(struct options *o, const struct options *next);
/* Both steps at once, for a helper that keeps no state derived from the options. 0 or -EINVAL */
int options_reload(struct options *o, struct cursor *c);

#endif
