/* SPDX-License-Identifier: GPL-3.0-or-later */
/* hex.h: bytes as hexadecimal text, and back */
#ifndef COTDB_HEX_H
#define COTDB_HEX_H

#include <stdlib.h>
#include "slice.h"

#define HEX_DIGITS "0123456789abcdef"

/* The caller's to free(); NULL: no memory */
static inline char *hex_encode(struct slice bytes)
{
	char *text = calloc(2 * bytes.len + 1, 1);

	for (size_t i = 0; text != NULL && i < bytes.len; i++) {
		text[2 * i] = HEX_DIGITS[bytes.p[i] >> 4];
		text[2 * i + 1] = HEX_DIGITS[bytes.p[i] & 15];
	}
	return text;
}

/* Decodes into buffer, until that is full or the digits end */
static inline struct slice hex_decode(const char *text, uint8_t *buffer, size_t size)
{
	const char *digits = HEX_DIGITS;
	size_t len = strspn(text, digits) / 2;

	if (len > size)
		len = size;
	for (size_t i = 0; i < len; i++)
		buffer[i] = (uint8_t)((strchr(digits, text[2 * i]) - digits) * 16 +
				      (strchr(digits, text[2 * i + 1]) - digits));
	return slice_of(buffer, len);
}

#endif
