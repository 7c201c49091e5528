/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * options_reload.h: a running process takes new options. They come as the text of options_lines(), which names all that
 * are set: one that is missing has its default again. Two steps, so that a refusal changes nothing.
 */
#ifndef COTDB_OPTIONS_RELOAD_H
#define COTDB_OPTIONS_RELOAD_H

#include "lib/cursor.h"
#include "options.h"

/* Reads the successors of now into next, which owns next->lines then. The texts of options that need a restart stay
 * where they are. 0; or -EINVAL, with a sentence in error, for a wrong value or another one of such an option */
int options_next(const struct options *now, const char *lines, struct options *next, char *error,
		 size_t error_size);
/* The same from the packet IPC_OPTIONS; the sentence is logged */
int options_receive(const struct options *now, struct cursor *c, struct options *next);
/* Takes next, and frees the old texts. The log level is set if its option has changed: else that of `ctdb setdebug`
 * stays. */
void options_replace(struct options *o, const struct options *next);
/* For a helper, which keeps nothing that follows from them: both steps. 0 or -EINVAL */
int options_reload(struct options *o, struct cursor *c);

#endif
