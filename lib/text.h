/* SPDX-License-Identifier: GPL-3.0-or-later */
/* text.h: a text that was cut to fit */
#ifndef COTDB_TEXT_H
#define COTDB_TEXT_H

#include <string.h>

/* Removes an incomplete UTF-8 character from the end, because JSON and Pacemaker's XML do not allow one */
static inline void text_end(char *text)
{
	size_t len = strlen(text), first = len, bytes;
	unsigned char c;

	while (first > 0 && ((unsigned char)text[first - 1] & 0xC0U) == 0x80U)
		first--;
	if (first == 0)
		return;
	c = (unsigned char)text[--first];
	bytes = c >= 0xF0U ? 4 : c >= 0xE0U ? 3 : c >= 0xC0U ? 2 : 1;
	if (len - first < bytes)
		text[first] = '\0';
}

#endif
