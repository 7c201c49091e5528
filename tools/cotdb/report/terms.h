/* SPDX-License-Identifier: GPL-3.0-or-later */
/* terms.h: a set of texts that are searched for all at once, in a time that does not depend on their number */
#ifndef COTDB_TERMS_H
#define COTDB_TERMS_H

#include <stddef.h>
#include <stdint.h>

#define TERM_DISTINCT                                                                              \
	7U /* from so many bytes on, a term does not occur by chance, even inside a word */

/* All zero is an empty set */
struct terms {
	struct term_node *node;
	uint32_t n, size;
};

enum term_kind { TERM_SECRET = 1, TERM_PUBLIC = 2 };

/* Copies the text. One that is added as both kinds, in any order, is public. */
void terms_add(struct terms *t, const char *text, enum term_kind kind);
/* Sets marks[i] to 1 for each byte of the text that is part of a secret term. A short one has to be a whole word. */
void terms_mark(const struct terms *t, const char *text, char *marks);
void terms_free(struct terms *t);

#endif
