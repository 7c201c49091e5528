/* SPDX-License-Identifier: GPL-3.0-or-later */
/* clean.c: see clean.h */
#include "clean.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include "lib/utf8.h"

size_t clean_character(const uint8_t *p, size_t left)
{
	return utf8_printable(p, left);
}

void clean(char *text)
{
	utf8_clean(text);
}

void print_line(FILE *out, const char *format, ...)
{
	char *text;
	va_list args;

	va_start(args, format);
	if (vasprintf(&text, format, args) < 0)
		abort();
	va_end(args);
	clean(text);
	fprintf(out, "%s\n", text);
	free(text);
}

void print_clean(FILE *out, const char *text)
{
	char *copy = strdup(text);

	if (copy == NULL)
		abort();
	clean(copy);
	fputs(copy, out);
	free(copy);
}
