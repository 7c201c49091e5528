/* SPDX-License-Identifier: GPL-3.0-or-later */
/* progress.h: a progress bar on the last line of standard error, for people at a terminal */
#ifndef COTDB_PROGRESS_H
#define COTDB_PROGRESS_H

#include <stdint.h>

struct tool;

/* Whether the bar is drawn at all: not with --json, and not into a file or pipe */
bool progress_is_shown(const struct tool *t);
/* Draws "WHAT NAME [####      ]  40%", or without the bar if total is 0. May be called as often as there is news. */
void progress_show(const struct tool *t, const char *what, const char *name, uint64_t done,
		   uint64_t total);
/* Erases the bar. Call this before printing anything else; tool_fail() does. */
void progress_clear(void);
/* Prints a line that stays, on standard output and at once; nothing with --json */
void progress_say(const struct tool *t, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

#endif
