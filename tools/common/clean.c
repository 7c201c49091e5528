/* SPDX-License-Identifier: GPL-3.0-or-later */
/* clean.c: see clean.h */
#include "clean.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

/* Bytes of the character at p, and its number; 0: it is not in UTF-8 */
static size_t character(const uint8_t *p, size_t left, uint32_t *number)
{
	uint32_t c = p[0];
	size_t n = c < 0x80		 ? 1
		   : (c & 0xE0U) == 0xC0 ? 2
		   : (c & 0xF0U) == 0xE0 ? 3
		   : (c & 0xF8U) == 0xF0 ? 4
					 : 0;
	static const uint32_t least[] = { 0, 0, 0x80, 0x800, 0x10000 };

	if (n == 0 || n > left)
		return 0;
	if (n > 1)
		c &= 0x7FU >> n;
	for (size_t i = 1; i < n; i++) {
		if ((p[i] & 0xC0U) != 0x80)
			return 0;
		c = c << 6 | (p[i] & 0x3FU);
	}
	*number = c;
	return c < least[n] || (c >= 0xD800 && c < 0xE000) || c > 0x10FFFF ? 0 : n;
}

size_t utf8_length(const char *text)
{
	size_t len = 0;
	uint32_t c;

	while (text[len] != '\0') {
		size_t n =
		    character((const uint8_t *)text + len, 4, &c); /* the end is no part of one */

		if (n == 0)
			break;
		len += n;
	}
	return len;
}

size_t clean_character(const uint8_t *p, size_t left)
{
	uint32_t c = 0;
	size_t n = character(p, left, &c);

	/* no control characters, nor those that turn the direction of a line */
	if (c < 0x20 || (c >= 0x7F && c < 0xA0) || (c >= 0x2028 && c <= 0x202E) ||
	    (c >= 0x2066 && c <= 0x2069))
		return 0;
	return n;
}

void clean(char *text)
{
	for (size_t len = strlen(text), i = 0; i < len;) {
		size_t n = clean_character((const uint8_t *)text + i, len - i);

		if (n == 0)
			text[i++] = '?';
		i += n;
	}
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
