/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * env_file.c: see env_file.h. The rules are those of systemd.exec(5) and parse_env_file_internal(), and not a shell's:
 *
 * - Blanks may surround a name and a value. A line ends at CR as well as at LF.
 * - Only a whole line is a comment. One without "=" is ignored, and "export NAME" is no valid name.
 * - A value begins with any number of quoted parts. After its first other character, quotes are ordinary characters.
 * - A backslash at the end of a line continues a value. Before systemd 254 it also continued a comment, so the text is
 *   read both ways.
 */
#include "env_file.h"

#include <stdlib.h>
#include <string.h>
#include "lib/utf8.h"
#include "tools/common/text_list.h"

#define BLANKS	  " \t"
#define LINE_ENDS "\r\n"

struct reader {
	const char *at;
	char *value; /* as large as the text */
	size_t len;
	bool do_comments_continue;
};

static bool is_one_of(char c, const char *set)
{
	return c != '\0' && strchr(set, c) != NULL;
}

static bool is_line_end(char c)
{
	return c == '\0' || is_one_of(c, LINE_ENDS);
}

static bool is_utf8(const char *text, size_t len)
{
	for (size_t i = 0, n; i < len; i += n) {
		uint32_t c;

		n = utf8_character((const uint8_t *)text + i, len - i, &c);
		/* systemd also refuses Unicode's noncharacters */
		if (n == 0 || (c >= 0xfdd0 && c <= 0xfdef) || (c & 0xfffe) == 0xfffe)
			return false;
	}
	return true;
}

static void comment_skip(struct reader *r)
{
	while (!is_line_end(*r->at))
		r->at += r->do_comments_continue && r->at[0] == '\\' && r->at[1] != '\0' ? 2 : 1;
}

/* A quote that is not closed lasts to the end of the text */
static void quoted_read(struct reader *r)
{
	const char quote = *r->at++;

	while (*r->at != '\0' && *r->at != quote) {
		const char c = *r->at++;

		if (c != '\\' || quote == '\'')
			r->value[r->len++] = c;
		else if (*r->at == '\n')
			r->at++;
		else if (is_one_of(*r->at, "\"\\`$"))
			r->value[r->len++] = *r->at++;
		else if (*r->at != '\0')
			r->value[r->len++] = c;
	}
	r->at += *r->at == quote;
}

static void unquoted_read(struct reader *r)
{
	size_t kept = r->len; /* without the blanks at the end */

	while (!is_line_end(*r->at)) {
		const char c = *r->at++;

		if (c != '\\')
			r->value[r->len++] = c;
		else if (!is_line_end(*r->at))
			r->value[r->len++] = *r->at++;
		else if (*r->at != '\0')
			r->at++;
		if (!is_one_of(c, BLANKS))
			kept = r->len;
	}
	r->len = kept;
}

static void value_read(struct reader *r)
{
	r->len = 0;
	for (r->at += strspn(r->at, BLANKS); is_one_of(*r->at, "'\"");
	     r->at += strspn(r->at, BLANKS))
		quoted_read(r);
	unquoted_read(r);
	r->value[r->len] = '\0';
}

/* Returns false for a name or a value that is not UTF-8 */
static bool assignments_read(struct reader *r, const char *const *names, char **values, size_t n)
{
	for (;;) {
		const char *name = r->at += strspn(r->at, BLANKS LINE_ENDS);
		size_t name_len;

		if (*name == '\0')
			return true;
		if (is_one_of(*name, "#;")) {
			comment_skip(r);
			continue;
		}
		name_len = 1 + strcspn(name + 1, "=" LINE_ENDS);
		r->at += name_len;
		if (*r->at != '=')
			continue;
		r->at++;
		value_read(r);
		if (!is_utf8(name, name_len) || !is_utf8(r->value, r->len))
			return false;
		while (is_one_of(name[name_len - 1], BLANKS))
			name_len--;
		for (size_t i = 0; i < n; i++) {
			if (strlen(names[i]) != name_len || memcmp(names[i], name, name_len) != 0)
				continue;
			free(values[i]);
			values[i] = text_copy(r->value);
		}
	}
}

static bool are_same(char *const *a, char *const *b, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		if (a[i] == NULL || b[i] == NULL ? a[i] != b[i] : strcmp(a[i], b[i]) != 0)
			return false;
	}
	return true;
}

static void values_clear(char **values, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		free(values[i]);
		values[i] = NULL;
	}
}

const char *env_file_parse(const char *text, size_t len, const char *const *names, char **values,
			   size_t n)
{
	char *buffer = text_copy(text), **old_values = calloc(n, sizeof(*old_values));
	struct reader now = { .at = text, .value = buffer };
	struct reader old = { .at = text, .value = buffer, .do_comments_continue = true };
	const char *problem = NULL;

	memset(values, 0, n * sizeof(*values));
	if (old_values == NULL)
		problem = "there is no memory to read it";
	else if (strlen(text) != len)
		problem = "systemd ignores it, because it has a NUL byte, as in UTF-16";
	else if (!assignments_read(&now, names, values, n))
		problem = "systemd ignores it, because a setting is not in UTF-8";
	else if (!assignments_read(&old, names, old_values, n) || !are_same(values, old_values, n))
		problem = "a comment ends in a backslash, which hides the next line from systemd "
			  "before 254";
	if (problem != NULL)
		values_clear(values, n);
	if (old_values != NULL)
		values_clear(old_values, n);
	free(old_values);
	free(buffer);
	return problem;
}

char *env_word_next(char **at)
{
	char *word = *at + strspn(*at, BLANKS LINE_ENDS), *from = word, *to = word;
	char quote = '\0';

	if (*word == '\0')
		return NULL;
	while (*from != '\0' && (quote != '\0' || !is_one_of(*from, BLANKS LINE_ENDS))) {
		const char c = *from++;

		if (c == '\\' && *from != '\0')
			*to++ = *from++;
		else if (c == quote)
			quote = '\0';
		else if (quote == '\0' && is_one_of(c, "'\""))
			quote = c;
		else if (c != '\\')
			*to++ = c;
	}
	*at = from + (*from != '\0');
	*to = '\0';
	return word;
}
