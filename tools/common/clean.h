/* SPDX-License-Identifier: GPL-3.0-or-later */
/* clean.h: makes outside text (files, names, other nodes) safe for a terminal, which obeys control characters */
#ifndef COTDB_CLEAN_H
#define COTDB_CLEAN_H

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

/* Length in bytes of the UTF-8 character at p; 0 if it is not safe for a terminal */
size_t clean_character(const uint8_t *p, size_t left);
/* Replaces each unsafe character with '?' */
void clean(char *text);
void print_clean(FILE *out, const char *text);
/* Prints one line and a newline */
void print_line(FILE *out, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Prints the text, broken at newlines and at blanks into pieces of that width. The first follows lead, the others
 * indent blanks. Prints nothing for an empty text. */
void print_wrapped(FILE *out, const char *lead, int indent, size_t width, const char *text);

#endif
