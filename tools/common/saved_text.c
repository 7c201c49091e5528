/* SPDX-License-Identifier: GPL-3.0-or-later */
/* saved_text.c: see saved_text.h */
#include "saved_text.h"

#include <string.h>

#define MARK "\xEF\xBB\xBF" /* UTF-8's byte order mark */

static bool is_utf16(const char *text, size_t len)
{
	return len >= 2 && (memcmp(text, "\xFF\xFE", 2) == 0 || memcmp(text, "\xFE\xFF", 2) == 0);
}

/* Converts in place, since the characters of a configuration shrink to half their size. False: the text has characters
 * that need more space, or is truncated. */
static bool utf16_convert(char *text, size_t *len)
{
	size_t low = (unsigned char)text[0] == 0xFF ? 0 : 1, to = 0;

	for (size_t i = 2; i < *len; i += 2) {
		unsigned int c = (unsigned char)text[i + low] |
				 (unsigned int)(unsigned char)text[i + 1 - low] << 8;

		if (i + 1 == *len || c >= 0x800)
			return false;
		if (c >= 0x80)
			text[to++] = (char)(0xC0U | c >> 6);
		text[to++] = (char)(c < 0x80 ? c : 0x80U | (c & 0x3FU));
	}
	text[to] = '\0';
	*len = to;
	return true;
}

const char *saved_text_convert(char *text, size_t len)
{
	char *to = text;
	size_t i = 0;

	if (is_utf16(text, len) && !utf16_convert(text, &len))
		return "it is in UTF-16: save it as UTF-8, and try again";
	if (memchr(text, '\0', len) != NULL)
		return "not a text file";
	if (strncmp(text, MARK, strlen(MARK)) == 0)
		i = strlen(MARK);
	for (; i < len; i++) {
		if (text[i] == '\r' && text[i + 1] == '\n')
			continue;
		*to++ = text[i] == '\r' ? '\n' : text[i];
	}
	*to = '\0';
	return NULL;
}
