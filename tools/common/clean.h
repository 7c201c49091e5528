/* SPDX-License-Identifier: GPL-3.0-or-later */
/* clean.h: text from elsewhere (files, names, other nodes) for a terminal, which would take control characters in it
 * for its own */
#ifndef COTDB_CLEAN_H
#define COTDB_CLEAN_H

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

/* Bytes of the UTF-8 character at p that a terminal may be given; 0: none */
size_t clean_character(const uint8_t *p, size_t left);
/* Puts '?' in place of all others */
void clean(char *text);
void print_clean(FILE *out, const char *text);
/* One line, with its end */
void print_line(FILE *out, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* The text, broken at newlines and at blanks into pieces of that width. The first follows lead, the others indent
 * blanks. Prints nothing for an empty text. */
void print_wrapped(FILE *out, const char *lead, int indent, size_t width, const char *text);

#endif
