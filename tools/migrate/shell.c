/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * shell.c: settings in shell scripts: script.options, /etc/default/ctdb and /etc/sysconfig/ctdb.
 *
 * They "should include simple shell-style variable assignments" (ctdb-script.options(5)), and nothing in them is run
 * here. Variables that the file has set before are put into values; what else a shell would put in is not known. Lines
 * that are no assignments are noted as they are.
 *
 * A=$A$A doubles the value each time, so what variables put into the values of a file has a limit: PUT_MOST.
 */
#include <search.h>
#include <stdlib.h>
#include <string.h>
#include "migrate.h"
#include "tools/common/text_list.h"

#define PUT_MOST (1U << 20) /* bytes */

struct shell {
	struct migrate_config *c;
	const char *file, *p;
	unsigned int line;
	void **names; /* where the file's variables are noted, for migrate_number() */
	bool is_open; /* the word has something that is not known */
	size_t put;   /* bytes from variables */
};

static size_t name_length(const char *p)
{
	static const char letters[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz_";

	return strchr(letters, *p) != NULL && *p != '\0'
		   ? strspn(p, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz_0123456789")
		   : 0;
}

static void take(struct shell *s, FILE *to)
{
	s->line += *s->p == '\n';
	fputc(*s->p++, to);
}

/* Where a variable was set last, in this file or in one before; NULL: nowhere */
static const struct migrate_item *variable_find(struct shell *s, const char *name, size_t len)
{
	char *text = allocated(strndup(name, len));
	size_t number;

	number = *migrate_number(s->names, text);
	if (number == 0)
		number = *migrate_number(&s->c->by_variable, text);
	free(text);
	return number > 0 ? &s->c->item[number - 1] : NULL;
}

/* Expands a word that begins with $ or ` */
static void expand(struct shell *s, FILE *to)
{
	bool has_brace = s->p[0] == '$' && s->p[1] == '{';
	const char *name = s->p + 1 + has_brace;
	size_t len = *s->p == '$' ? name_length(name) : 0;
	const struct migrate_item *i =
	    len > 0 && (!has_brace || name[len] == '}') ? variable_find(s, name, len) : NULL;
	const char *ends = s->p[0] == '`' ? "`" : has_brace ? "}" : s->p[1] == '(' ? ")" : "";
	unsigned int depth = 1;

	if (i == NULL && len == 9 && memcmp(name, "CTDB_BASE", len) == 0 &&
	    (!has_brace || name[len] == '}')) { /* ctdbd sets it */
		fputs("/etc/ctdb", to);
		s->p = name + len + has_brace;
		return;
	}
	if (i != NULL) {
		s->put += strlen(i->value);
		if (s->put <= PUT_MOST)
			fputs(i->value, to);
		s->is_open |= i->is_open;
		s->p = name + len + has_brace;
		return;
	}
	s->is_open = true; /* and stays as it is written */
	take(s, to);
	if (*ends == ')')
		take(s, to);
	while (*ends != '\0' && *s->p != '\0') {
		depth += *ends == ')' && *s->p == '(';
		depth -= *s->p == *ends;
		take(s, to);
		if (depth == 0)
			break;
	}
}

/* Reads up to the closing quote. False: there is none. */
static bool quoted_read(struct shell *s, FILE *to)
{
	char quote = *s->p++;

	while (*s->p != '\0' && *s->p != quote) {
		if (quote == '"' && (*s->p == '$' || *s->p == '`')) {
			expand(s, to);
			continue;
		}
		if (quote == '"' && *s->p == '\\' && s->p[1] != '\0' &&
		    strchr("$`\"\\\n", s->p[1]) != NULL) {
			s->p++;
			if (*s->p == '\n') {
				s->p++;
				s->line++;
				continue;
			}
		}
		take(s, to);
	}
	if (*s->p == '\0')
		return false;
	s->p++;
	return true;
}

/* Reads the value after '=', which the caller frees. NULL: a quote is not closed. */
static char *word_read(struct shell *s)
{
	char *text = NULL;
	size_t size;
	FILE *to = text_stream_open(&text, &size);
	bool is_whole = true;

	s->is_open = false;
	while (is_whole && *s->p != '\0' && strchr(" \t\n;&|<>()", *s->p) == NULL) {
		if (*s->p == '"' || *s->p == '\'') {
			is_whole = quoted_read(s, to);
		} else if (*s->p == '$' || *s->p == '`') {
			expand(s, to);
		} else if (*s->p == '\\' && s->p[1] == '\n') {
			s->p += 2;
			s->line++;
		} else {
			s->p += *s->p == '\\' && s->p[1] != '\0';
			take(s, to);
		}
	}
	text_stream_close(to);
	if (is_whole)
		return text;
	free(text);
	return NULL;
}

static void other_line(struct shell *s)
{
	size_t len = strcspn(s->p, "\n");
	bool is_limit = strncmp(s->p, "ulimit", 6) == 0;
	char *text = allocated(strndup(s->p, len));

	migrate_add(s->c, MIGRATE_VARIABLE, s->file, s->line, is_limit ? "ulimit" : "",
		    is_limit ? text + 6 + strspn(text + 6, " \t") : text, false);
	free(text);
	s->p += len;
}

/* Parses NAME=VALUE. False: there is a problem, and nothing after it is read. */
static bool assignment_parse(struct shell *s, size_t len)
{
	unsigned int line = s->line;
	char *name = allocated(strndup(s->p, len)), *value;
	bool is_good;

	s->p += len + 1;
	value = word_read(s);
	is_good = value != NULL && s->put <= PUT_MOST;
	if (is_good) {
		migrate_add(s->c, MIGRATE_VARIABLE, s->file, line, name, value, s->is_open);
		*migrate_number(s->names, name) = s->c->items;
	} else if (value != NULL) {
		migrate_problem(s->c, s->file, line,
				"at %.80s, the variables in this file expand to more than 1 MiB",
				name);
	} else {
		migrate_problem(s->c, s->file, line, "the value of %.80s has an unterminated quote",
				name);
	}
	free(name);
	free(value);
	return is_good;
}

static void shell_parse(struct migrate_config *c, const char *file, const char *text, void **names)
{
	struct shell s = { .c = c, .file = file, .p = text, .line = 1, .names = names };

	while (*s.p != '\0') {
		size_t len = name_length(s.p);

		if (strchr(" \t;", *s.p) != NULL) {
			s.p++;
		} else if (*s.p == '\n') {
			s.p++;
			s.line++;
		} else if (*s.p == '#') {
			s.p += strcspn(s.p, "\n");
		} else if (len == 6 && memcmp(s.p, "export", len) == 0 &&
			   (s.p[len] == ' ' || s.p[len] == '\t')) {
			s.p += len;
		} else if (len > 0 && s.p[len] == '=') {
			if (!assignment_parse(&s, len))
				return;
		} else {
			other_line(&s);
		}
	}
}

void migrate_parse_shell(struct migrate_config *c, const char *file, char *text)
{
	shell_parse(c, file, text, &c->by_variable);
}

void migrate_parse_shell_apart(struct migrate_config *c, const char *file, char *text)
{
	void *names = NULL;

	shell_parse(c, file, text, &names);
	tdestroy(names, free);
}
