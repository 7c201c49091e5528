/* SPDX-License-Identifier: GPL-3.0-or-later */
/* nfs_exports.c: see nfs_exports.h. The syntax is that of ganesha-config(8) and conf_lex.l; what is wrong in it is for
 * Ganesha to report. */
#include "config.h"
#include "nfs_exports.h"

#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>
#include "lib/fd.h"
#include "tools/common/text_list.h"

#define BLANKS " \t\r\n\f"
#define SIGNS  "{}=;,"

struct token {
	const char *p;
	size_t len;
	char sign; /* one of SIGNS; 'w' for a word or a quoted string; 0 at the end */
};

static struct token token_next(const char **text)
{
	const char *at = *text + strspn(*text, BLANKS);
	struct token t = { .sign = 'w' };

	while (*at == '#') {
		at += strcspn(at, "\n");
		at += strspn(at, BLANKS);
	}
	if (*at == '"' || *at == '\'') {
		const char quote = *at++;

		for (t.p = at; *at != '\0' && *at != quote; at++)
			at += quote == '"' && at[0] == '\\' && at[1] != '\0';
		t.len = (size_t)(at - t.p);
		*text = at + (*at != '\0');
		return t;
	}
	t.p = at;
	t.len = strcspn(at, BLANKS SIGNS "#\"'");
	if (t.len == 0)
		t.sign = *at;
	*text = at + (t.len > 0 ? t.len : *at != '\0');
	return t;
}

static bool token_is(struct token t, const char *word)
{
	return t.sign == 'w' && t.len == strlen(word) && strncasecmp(t.p, word, t.len) == 0;
}

static void problem_set(struct nfs_exports *e, const char *file, const char *what)
{
	if (e->problem == NULL)
		e->problem = text_format("%s: %s", file, what);
}

static void value_set(char **field, struct token value)
{
	char *to;

	free(*field);
	to = *field = text_format("%.*s", (int)value.len, value.p);
	for (const char *from = to; *from != '\0'; from++) {
		from += from[0] == '\\' && from[1] != '\0';
		*to++ = *from;
	}
	*to = '\0';
}

static void export_add(struct nfs_exports *e)
{
	if ((e->n & (e->n - 1)) == 0 &&
	    (e->list = reallocarray(e->list, 2 * e->n + 1, sizeof(*e->list))) == NULL)
		abort();
	e->list[e->n++] = (struct nfs_export){ .path = NULL };
}

void nfs_exports_parse(struct nfs_exports *e, const char *file, const char *text)
{
	bool is_in_export = false, is_in_module = false;
	struct token name = { .sign = 0 };
	size_t depth = 0;

	for (struct token t; (t = token_next(&text)).sign != 0; name = t) {
		struct nfs_export *x = is_in_export ? &e->list[e->n - 1] : NULL;

		if (t.sign == '{') {
			if (depth == 0 && (is_in_export = token_is(name, "EXPORT")))
				export_add(e);
			if (++depth == 2)
				is_in_module = token_is(name, "FSAL");
		} else if (t.sign == '}') {
			depth -= depth > 0;
		} else if (depth == 0 && t.p[0] == '%') {
			problem_set(e, file,
				    "the servers do not start with %include, %dir or %url");
		} else if (t.sign == '=' && x != NULL && depth == 1 && token_is(name, "Path")) {
			value_set(&x->path, token_next(&text));
		} else if (t.sign == '=' && x != NULL && depth == 2 && is_in_module &&
			   token_is(name, "Name")) {
			value_set(&x->module, token_next(&text));
		}
	}
	if (depth > 0)
		problem_set(e, file, "a block is not closed");
}

void nfs_exports_read(struct nfs_exports *e, const char *file)
{
	char *text = NULL;
	size_t len = 0;
	const int fd = open(file, O_RDONLY | O_NONBLOCK | O_CLOEXEC);

	if (fd < 0 || (text = fd_text(fd, &len)) == NULL)
		problem_set(e, file, strerror(errno));
	if (fd >= 0)
		(void)close(fd);
	if (text != NULL && (strlen(text) != len || strncmp(text, "\xEF\xBB\xBF", 3) == 0))
		problem_set(e, file, "Ganesha reads neither UTF-16 nor a byte order mark");
	else if (text != NULL)
		nfs_exports_parse(e, file, text);
	free(text);
}

void nfs_exports_free(struct nfs_exports *e)
{
	for (struct nfs_export *x = e->list; x != NULL && x < e->list + e->n; x++) {
		free(x->path);
		free(x->module);
	}
	free(e->list);
	free(e->problem);
	*e = (struct nfs_exports){ .n = 0 };
}
