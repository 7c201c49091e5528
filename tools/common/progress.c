/* SPDX-License-Identifier: GPL-3.0-or-later */
/* progress.c: see progress.h. The line never reaches the last column: after a wrap, \r would not find its beginning. */
#include "progress.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>
#include "clean.h"
#include "colour.h"
#include "lib/monotonic.h"
#include "lib/text.h"
#include "text_list.h"
#include "tool.h"

#define REDRAW_MS     100U
#define USUAL_COLUMNS 80U
#define LABEL_COLUMNS 40U
#define BAR_COLUMNS   30U
#define FRAME_COLUMNS sizeof(" [] 100%") /* with the last column */

/* There is one bar per process, as there is one standard error */
static struct {
	char label[LABEL_COLUMNS + 1]; /* "": nothing is drawn */
	uint64_t drawn_ms;
} bar;

bool progress_is_shown(const struct tool *t)
{
	return !t->is_json && is_terminal(stderr);
}

static size_t least(size_t a, size_t b)
{
	return a < b ? a : b;
}

/* The label is cut by bytes, of which no character has fewer than it has columns */
static void bar_draw(char *label, uint64_t done, uint64_t total)
{
	struct winsize size = { .ws_col = 0 };
	size_t columns = ioctl(STDERR_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0
			     ? size.ws_col
			     : USUAL_COLUMNS;
	size_t usable = columns > FRAME_COLUMNS ? columns - FRAME_COLUMNS : 0;
	size_t label_columns = least(LABEL_COLUMNS, usable * 2 / 3);
	size_t width = least(BAR_COLUMNS, usable - label_columns);
	double part = done < total ? (double)done / (double)total : 1;
	char filled[BAR_COLUMNS + 1] = "";

	label[label_columns] = '\0';
	text_end(label);
	clean(label);
	memset(filled, '#', (size_t)(part * (double)width));
	(void)fflush(stdout);
	if (total == 0 || usable == 0)
		fprintf(stderr, "\r%s\033[K", label);
	else
		fprintf(stderr, "\r%-*s [%-*s] %3u%%\033[K", (int)label_columns, label, (int)width,
			filled, (unsigned int)(part * 100));
}

void progress_show(const struct tool *t, const char *what, const char *name, uint64_t done,
		   uint64_t total)
{
	char label[sizeof(bar.label)];
	uint64_t now_ms = monotonic_ms();
	bool is_complete = total > 0 && done >= total;

	if (snprintf(label, sizeof(label), "%s %s", what, name) < 0 ||
	    (strcmp(label, bar.label) == 0 && now_ms - bar.drawn_ms < REDRAW_MS && !is_complete) ||
	    !progress_is_shown(t))
		return;
	memcpy(bar.label, label, sizeof(label));
	bar.drawn_ms = now_ms;
	bar_draw(label, done, total);
}

void progress_clear(void)
{
	if (bar.label[0] != '\0')
		fputs("\r\033[K", stderr);
	bar.label[0] = '\0';
}

void progress_say(const struct tool *t, const char *format, ...)
{
	va_list args;
	char *text;

	if (t->is_json)
		return;
	va_start(args, format);
	text = text_vformat(format, args);
	va_end(args);
	progress_clear();
	print_line(stdout, "%s", text);
	(void)fflush(stdout);
	free(text);
}
