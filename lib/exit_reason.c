/* SPDX-License-Identifier: GPL-3.0-or-later */
/* exit_reason.c: see exit_reason.h */
#include "exit_reason.h"

#include <stdio.h>
#include <string.h>

#define WORD_MIN 26U /* a word that is not longer is left whole */
#define MORE	 " ..."

static const char *const short_texts[REASON_COUNT] = {
#define SHORT(id, text) [REASON_##id] = text,
#include "exit_reason.def"
#undef SHORT
};

/* Replaces the middle of a word by two dots, to shorten it by `excess` bytes. More of the end is kept, because a
 * path's end says more. No UTF-8 character is split. */
static void cut_middle(char *text, size_t begin, size_t len, size_t excess)
{
	size_t from = begin + (len - excess - 2) / 3, to = from + excess + 2;

	while (from > begin && ((unsigned char)text[from] & 0xC0U) == 0x80U)
		from--;
	while (to < begin + len && ((unsigned char)text[to] & 0xC0U) == 0x80U)
		to++;
	memcpy(text + from, "..", 2);
	memmove(text + from + 2, text + to, strlen(text + to) + 1);
}

static size_t longest_word(const char *text, size_t *begin)
{
	size_t longest = 0;

	for (size_t at = 0; text[at] != '\0';) {
		size_t len = strcspn(text + at, " ");

		if (len > longest) {
			longest = len;
			*begin = at;
		}
		at += len + (text[at + len] == ' ');
	}
	return longest;
}

/* Drops the end that would not fit even if all long words were abbreviated */
static void cut_end(char *text, size_t max)
{
	size_t least = 0, clause_end = 0, word_end = 0;

	for (size_t at = 0;; at++, least++) {
		size_t len = strcspn(text + at, " ");

		least += len < WORD_MIN ? len : WORD_MIN;
		at += len;
		if (least > max)
			break;
		if (text[at] == '\0')
			return;
		if (len > 0 && text[at - 1] == ';')
			clause_end = at - 1;
		if (len > 0 && text[at - 1] == ':') /* keep some of the details that follow */
			clause_end = 0;
		if (least + strlen(MORE) <= max && strlen(text + at) >= strlen(MORE))
			word_end = at;
	}
	if (clause_end > 0 || word_end == 0)
		text[clause_end] = '\0';
	else
		memcpy(text + word_end, MORE, sizeof(MORE));
}

void exit_reason_fit(char *text, size_t max)
{
	size_t len, begin = 0;

	cut_end(text, max);
	while ((len = strlen(text)) > max) {
		size_t word = longest_word(text, &begin), excess = len - max;

		cut_middle(text, begin, word, excess < word - WORD_MIN ? excess : word - WORD_MIN);
	}
}

void exit_reason_of(enum reason reason, const char *sentence, char *text, size_t size)
{
	const struct reason_row *row = reason_row(reason);
	const char *brief = short_texts[reason] != NULL ? short_texts[reason] : row->text;
	size_t len = strlen(row->text), max = size <= EXIT_REASON_MAX ? size - 1 : EXIT_REASON_MAX;
	bool has_details =
	    strncmp(sentence, row->text, len) == 0 && strncmp(sentence + len, ": ", 2) == 0;
	char part[1024];

	if (strlen(sentence) <= max || (!has_details && strcmp(sentence, row->text) != 0)) {
		(void)snprintf(part, sizeof(part), "%s", sentence);
		exit_reason_fit(part, max);
		(void)snprintf(text, size, "%s", part);
		return;
	}
	(void)snprintf(part, sizeof(part), "%s", has_details ? sentence + len + 2 : "");
	exit_reason_fit(part, max - 2 - strlen(brief));
	(void)snprintf(text, size, "%s%s%s", part, part[0] != '\0' ? ": " : "", brief);
}
