/* SPDX-License-Identifier: GPL-3.0-or-later */
/* utf8.h: the characters of a text from elsewhere, and which of them a terminal may be given */
#ifndef COTDB_UTF8_H
#define COTDB_UTF8_H

#include <stddef.h>
#include <stdint.h>
#include <string.h>

/* Decodes the character at p into *number, and returns its length; 0: invalid UTF-8 */
static inline size_t utf8_character(const uint8_t *p, size_t left, uint32_t *number)
{
	uint32_t c = p[0];
	size_t n = c < 0x80		 ? 1
		   : (c & 0xE0U) == 0xC0 ? 2
		   : (c & 0xF0U) == 0xE0 ? 3
		   : (c & 0xF8U) == 0xF0 ? 4
					 : 0;
	static const uint32_t least[] = { 0, 0, 0x80, 0x800, 0x10000 };

	if (n == 0 || n > left)
		return 0;
	if (n > 1)
		c &= 0x7FU >> n;
	for (size_t i = 1; i < n; i++) {
		if ((p[i] & 0xC0U) != 0x80)
			return 0;
		c = c << 6 | (p[i] & 0x3FU);
	}
	*number = c;
	return c < least[n] || (c >= 0xD800 && c < 0xE000) || c > 0x10FFFF ? 0 : n;
}

/* The same, but 0 also for a control character, and for one that changes the direction of text */
static inline size_t utf8_printable(const uint8_t *p, size_t left)
{
	uint32_t c = 0;
	size_t n = utf8_character(p, left, &c);

	if (c < 0x20 || (c >= 0x7F && c < 0xA0) || (c >= 0x2028 && c <= 0x202E) ||
	    (c >= 0x2066 && c <= 0x2069))
		return 0;
	return n;
}

/* Puts '?' in place of each byte that is not part of a printable character */
static inline void utf8_clean(char *text)
{
	for (size_t len = strlen(text), i = 0; i < len;) {
		size_t n = utf8_printable((const uint8_t *)text + i, len - i);

		if (n == 0)
			text[i++] = '?';
		i += n;
	}
}

#endif
