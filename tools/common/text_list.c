/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "text_list.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

void text_list_add(char ***list, size_t *n, const char *format, ...)
{
	va_list args;

	*list = allocated(realloc(*list, (*n + 1) * sizeof(**list)));
	va_start(args, format);
	(*list)[(*n)++] = text_vformat(format, args);
	va_end(args);
}

void text_list_free(char **list, size_t n)
{
	for (size_t i = 0; i < n; i++)
		free(list[i]);
	free(list);
}

char *text_list_join(char *const *list, size_t n, const char *between)
{
	char *text = NULL;
	size_t len_bytes;
	FILE *out = text_stream_open(&text, &len_bytes);

	for (size_t i = 0; i < n; i++)
		fprintf(out, "%s%s", i > 0 ? between : "", list[i]);
	text_stream_close(out);
	return text;
}

char *text_copy(const char *text)
{
	return allocated(strdup(text));
}

char *text_vformat(const char *format, va_list args)
{
	char *text;

	if (vasprintf(&text, format, args) < 0)
		abort();
	return text;
}

char *text_format(const char *format, ...)
{
	char *text;
	va_list args;

	va_start(args, format);
	text = text_vformat(format, args);
	va_end(args);
	return text;
}

FILE *text_stream_open(char **text, size_t *len_bytes)
{
	return allocated(open_memstream(text, len_bytes));
}

void text_stream_close(FILE *stream)
{
	if (fclose(stream) != 0)
		abort();
}
