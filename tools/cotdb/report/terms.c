/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * terms.c: a trie, which is followed from each byte of a text. Terms are added between searches, so an automaton that
 * has to be built first (Aho-Corasick) would not do. Instead the depth is bounded: a long term is stored as pieces.
 */
#include "terms.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#define PIECE_BYTES 128U

/* Number 0 is the root, and as a link it means none */
struct term_node {
	uint32_t child, sibling;
	char byte;
	uint8_t kinds; /* of the term that ends here */
};

static uint32_t node_find(const struct terms *t, uint32_t parent, char byte)
{
	uint32_t i = t->node[parent].child;

	while (i != 0 && t->node[i].byte != byte)
		i = t->node[i].sibling;
	return i;
}

static uint32_t node_new(struct terms *t, char byte)
{
	if (t->n == t->size) {
		t->size = t->size > 0 ? 2 * t->size : 1024;
		t->node = t->size > t->n ? reallocarray(t->node, t->size, sizeof(*t->node)) : NULL;
	}
	if (t->node == NULL)
		abort();
	t->node[t->n] = (struct term_node){ .byte = byte };
	return t->n++;
}

static void piece_add(struct terms *t, const char *text, size_t len, enum term_kind kind)
{
	uint32_t at = t->n > 0 ? 0 : node_new(t, '\0');

	for (size_t i = 0; i < len; i++) {
		uint32_t next = node_find(t, at, text[i]);

		if (next == 0) {
			next = node_new(t, text[i]);
			t->node[next].sibling = t->node[at].child;
			t->node[at].child = next;
		}
		at = next;
	}
	t->node[at].kinds |= (uint8_t)kind;
}

void terms_add(struct terms *t, const char *text, enum term_kind kind)
{
	size_t len = strlen(text), piece = len < PIECE_BYTES ? len : PIECE_BYTES;

	for (size_t at = 0; at + piece < len; at += piece)
		piece_add(t, text + at, piece, kind);
	/* The last piece overlaps, since a short one would be found by chance */
	piece_add(t, text + len - piece, piece, kind);
}

/* Length of the longest secret term that begins there; 0 if there is none */
static size_t longest_at(const struct terms *t, const char *text, bool begins_word)
{
	size_t longest = 0;
	uint32_t at = 0;

	for (size_t len = 1; (at = node_find(t, at, text[len - 1])) != 0; len++)
		if (t->node[at].kinds == TERM_SECRET &&
		    (len >= TERM_DISTINCT || (begins_word && !isalnum((unsigned char)text[len]))))
			longest = len;
	return longest;
}

void terms_mark(const struct terms *t, const char *text, char *marks)
{
	for (size_t i = 0; t->n > 0 && text[i] != '\0'; i++)
		memset(marks + i, 1,
		       longest_at(t, text + i, i == 0 || !isalnum((unsigned char)text[i - 1])));
}

void terms_free(struct terms *t)
{
	free(t->node);
	*t = (struct terms){ 0 };
}
