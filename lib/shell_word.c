/* SPDX-License-Identifier: GPL-3.0-or-later */
/* shell_word.c: see shell_word.h */
#include "shell_word.h"

#include <stdio.h>
#include "utf8.h"

#define PLAIN	   "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-.:/@%+,"
#define ESCAPE_LEN 4U /* of \ooo, and of '\'' */

static bool is_printable(const char *name)
{
	size_t len = strlen(name), n = 1;

	for (size_t i = 0; i < len && n != 0; i += n)
		n = utf8_printable((const uint8_t *)name + i, len - i);
	return n != 0;
}

/* In $'...' a quote is written in octal, too: dash does not know these quotes, and would end the word at \' */
static char *byte_put(char *to, unsigned char c, bool has_escapes)
{
	if (has_escapes && (c < ' ' || c > '~' || c == '\'' || c == '\\'))
		return to + snprintf(to, ESCAPE_LEN + 1, "\\%03o", c);
	if (c == '\'')
		return stpcpy(to, "'\\''");
	*to = (char)c;
	return to + 1;
}

static struct shell_word word_make(const char *prefix, const char *name)
{
	bool is_plain = name[0] != '\0' && name[strspn(name, PLAIN)] == '\0';
	bool has_escapes = !is_printable(name);
	struct shell_word w = { "" };
	char *to = stpcpy(stpcpy(w.text, prefix), is_plain ? "" : has_escapes ? "$'" : "'");

	for (; *name != '\0'; name++) {
		if ((size_t)(to - w.text) + ESCAPE_LEN + sizeof("'") > sizeof(w.text))
			return (struct shell_word){ SHELL_WORD_MISSING };
		to = byte_put(to, (unsigned char)*name, has_escapes);
	}
	if (!is_plain)
		*to = '\'';
	return w;
}

struct shell_word shell_word(const char *name)
{
	return word_make("", name);
}

struct shell_word shell_path(const char *path)
{
	return word_make(path[0] == '-' ? "./" : "", path);
}
