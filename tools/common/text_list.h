/* SPDX-License-Identifier: GPL-3.0-or-later */
/* text_list.h: sentences that are collected, and printed at the end */
#ifndef COTDB_TEXT_LIST_H
#define COTDB_TEXT_LIST_H

#include <stdarg.h>
#include <stddef.h>

/* Appends to the *n texts of *list, which is NULL at first. The caller ends it with text_list_free(). */
void text_list_add(char ***list, size_t *n, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
void text_list_free(char **list, size_t n);

/* The caller frees the result. These functions end the program when there is no memory. */
char *text_copy(const char *text);
char *text_format(const char *format, ...) __attribute__((format(printf, 1, 2)));
char *text_vformat(const char *format, va_list args) __attribute__((format(printf, 1, 0)));

#endif
