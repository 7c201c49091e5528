/* SPDX-License-Identifier: GPL-3.0-or-later */
/* text_list.h: texts in memory, and lists of them. A command that runs out of memory aborts. */
#ifndef COTDB_TEXT_LIST_H
#define COTDB_TEXT_LIST_H

#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>

/* Returns the result of an allocation, and aborts if that has failed */
static inline void *allocated(void *p)
{
	if (p == NULL)
		abort();
	return p;
}

/* Appends to the *n texts of *list, which is NULL at first. The caller ends it with text_list_free(). */
void text_list_add(char ***list, size_t *n, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
void text_list_free(char **list, size_t n);

/* The caller frees the result. */
char *text_list_join(char *const *list, size_t n, const char *between);
char *text_copy(const char *text);
char *text_format(const char *format, ...) __attribute__((format(printf, 1, 2)));
char *text_vformat(const char *format, va_list args) __attribute__((format(printf, 1, 0)));

/* A stream that writes into *text, as with open_memstream(). The caller frees *text after closing the stream. */
FILE *text_stream_open(char **text, size_t *len_bytes);
void text_stream_close(FILE *stream);

#endif
