/* SPDX-License-Identifier: GPL-3.0-or-later */
/* trace.c: the trace of a run: each step, and each violated invariant */
#include <stdarg.h>
#include <stdio.h>
#include "sim.h"

#define IGNORED_MAX 1000

void sim_trace(struct sim *s, const char *format, ...)
{
	struct trace *t = s->options.trace;
	char buf[240], *line;
	size_t n;
	va_list ap;

	if (t == NULL)
		return;
	line = t->is_printing ? buf : t->line[t->n % t->size];
	n = (size_t)snprintf(line, sizeof(buf), "%7llu %11.3f ms  ", (unsigned long long)s->step,
			     (double)s->now_us / 1000);
	va_start(ap, format);
	vsnprintf(line + n, sizeof(buf) - n, format, ap);
	va_end(ap);
	t->n++;
	if (t->is_printing)
		puts(line);
}

void sim_fail(struct sim *s, const char *what, const char *format, ...)
{
	va_list ap;
	int n;

	if (s->has_failed)
		return;
	/* Not for ever: some loops end only by failing */
	s->has_failed = !s->options.is_unchecked || ++s->ignored == IGNORED_MAX;
	if (s->ignored > 1)
		return;
	n = snprintf(s->failure, sizeof(s->failure), "%s: ", what);
	va_start(ap, format);
	vsnprintf(s->failure + n, sizeof(s->failure) - (size_t)n, format, ap);
	va_end(ap);
	sim_trace(s, "VIOLATED %s", s->failure);
}
