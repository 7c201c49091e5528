/* SPDX-License-Identifier: GPL-3.0-or-later */
/* screen.h: the whole terminal on standard output, for a display that is drawn again and again */
#ifndef COTDB_SCREEN_H
#define COTDB_SCREEN_H

#include <termios.h>

struct screen {
	unsigned int columns, rows;
	int signal_fd;
	bool has_keyboard;
	struct termios saved;
};

enum screen_event { SCREEN_NOTHING, SCREEN_REDRAW, SCREEN_QUIT };

/* Returns 0 or -errno. From now on the signals that end or stop the process only act in screen_wait(). */
int screen_open(struct screen *s);
/* Leaves the terminal as it was found */
void screen_close(struct screen *s);
/* Lines without control characters. What does not fit is cut off. */
void screen_draw(const struct screen *s, const char *text);
enum screen_event screen_wait(struct screen *s, unsigned int ms);

#endif
