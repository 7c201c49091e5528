/* SPDX-License-Identifier: GPL-3.0-or-later */
/* clean.c: see clean.h */
#include "clean.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include "lib/utf8.h"
#include "text_list.h"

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
	text = text_vformat(format, args);
	va_end(args);
	clean(text);
	fprintf(out, "%s\n", text);
	free(text);
}

void print_clean(FILE *out, const char *text)
{
	char *copy = text_copy(text);

	clean(copy);
	fputs(copy, out);
	free(copy);
}

void print_wrapped(FILE *out, const char *lead, int indent, size_t width, const char *text)
{
	for (bool is_first = true; *text != '\0'; is_first = false) {
		size_t len = strcspn(text, "\n");

		if (len > width) {
			const char *blank = memrchr(text, ' ', width + 1);

			len = blank != NULL && blank > text ? (size_t)(blank - text)
							    : 1 + strcspn(text + 1, " \n");
		}
		print_line(out, "%*s%.*s", is_first ? 0 : indent, is_first ? lead : "", (int)len,
			   text);
		text += len + strspn(text + len, " \n");
	}
}
