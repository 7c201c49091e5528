/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * redact_text.c: learns what may be secret, and takes it out of free text (redact.h).
 *
 * Most removed values are harmless, and to blank each of their words would leave little of a log. So the terms that are
 * searched for are: a whole value, unless it is short and its name does not suggest a secret; its words that mix letters
 * with other characters; a word that follows one like "password"; and all arguments of a recovery lock's helper.
 */
#include "config.h"
#include "redact.h"

#include <ctype.h>
#include <fnmatch.h>
#include <regex.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "daemon/common/options.h"
#include "terms.h"
#include "tools/common/text_list.h"

#define SECRET_NAME "pass|pwd|secret|key|token|community|credential|auth"
#define SEPARATORS  " \t\n=:@/,;&?\"'"
#define LETTERS	    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define SHORTEST    3U /* minimum length of a term, in bytes */

/* In each line, what the last group matches is removed */
static const char *const forms[] = {
	/* The arguments of a mutex helper, and what it has printed (daemon/reclock/backend_mutex.c) */
	"!/[^ ]* (.*)",
	"mutex helper \\| text=(.*)",
	"the helper [a-z0-9_ ]+: (.*)",
	"[a-z0-9]://([^ ]+)",
	"([^ /:=]+:[^ ]+)@",
	"(passw|passphrase|pwd|secret|community|credential|key)[a-z_]* ?= ?(.*)",
};
#define FORMS (sizeof(forms) / sizeof(forms[0]))

struct redactor {
	struct terms terms;
	regex_t secret_name, form[FORMS];
};

struct redactor *redactor_new(void)
{
	struct redactor *r = calloc(1, sizeof(*r));

	if (r == NULL || regcomp(&r->secret_name, SECRET_NAME, REG_EXTENDED | REG_ICASE) != 0)
		abort();
	for (size_t i = 0; i < FORMS; i++)
		if (regcomp(&r->form[i], forms[i], REG_EXTENDED | REG_ICASE) != 0)
			abort();
	redact_publish(r, REDACTED);
	/* The usual names of a helper's pool or user */
	redact_publish(r, "ctdb");
	redact_publish(r, "cotdb");
	return r;
}

void redactor_free(struct redactor *r)
{
	regfree(&r->secret_name);
	for (size_t i = 0; i < FORMS; i++)
		regfree(&r->form[i]);
	terms_free(&r->terms);
	free(r);
}

/* ---- names ---- */

static bool name_is_among(const char *name, const char *patterns)
{
	char pattern[64];

	for (size_t len; *patterns != '\0'; patterns += len + (patterns[len] == '|')) {
		len = strcspn(patterns, "|");
		(void)snprintf(pattern, sizeof(pattern), "%.*s", (int)len, patterns);
		if (fnmatch(pattern, name, FNM_CASEFOLD) == 0)
			return true;
	}
	return false;
}

bool redact_is_public(enum redact_place place, const char *name)
{
	static const struct {
		enum redact_place place;
		const char *names;
	} rows[] = {
#define PUBLIC(where, names) { REDACT_##where, names },
#include "public.def"
#undef PUBLIC
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
		if (rows[i].place == place && name_is_among(name, rows[i].names))
			return true;
	for (size_t i = 0; i < OPTION_COUNT_OF && (place == REDACT_CIB || place == REDACT_JSON);
	     i++)
		if (strcmp(option_table[i].name, name) == 0)
			return true;
	return false;
}

/* ---- learning ---- */

static bool suggests_secret(const struct redactor *r, const char *name)
{
	return regexec(&r->secret_name, name, 0, NULL, 0) == 0;
}

static void term_add(struct redactor *r, const char *term)
{
	if (strlen(term) >= SHORTEST)
		terms_add(&r->terms, term, TERM_SECRET);
}

static bool word_is_mixed(const char *word)
{
	return strlen(word) >= TERM_DISTINCT && strpbrk(word, LETTERS) != NULL &&
	       word[strspn(word, LETTERS ".")] != '\0';
}

static void words_learn(struct redactor *r, const char *value, bool are_all_secret)
{
	char *copy = text_copy(value), *rest = NULL;
	bool is_announced = false;

	for (const char *word = strtok_r(copy, SEPARATORS, &rest); word != NULL;
	     word = strtok_r(NULL, SEPARATORS, &rest)) {
		if (are_all_secret || is_announced || word_is_mixed(word))
			term_add(r, word);
		is_announced = suggests_secret(r, word) || strcasecmp(word, "-p") == 0;
	}
	free(copy);
}

/* The parts of a path, such as "usr", are everywhere */
static void arguments_learn(struct redactor *r, const char *arguments)
{
	char *copy = text_copy(arguments), *rest = NULL;

	for (const char *word = strtok_r(copy, " ", &rest); word != NULL;
	     word = strtok_r(NULL, " ", &rest)) {
		term_add(r, word);
		if (word[0] != '/')
			words_learn(r, word, true);
	}
	free(copy);
}

void redact_publish(struct redactor *r, const char *value)
{
	terms_add(&r->terms, value, TERM_PUBLIC);
}

char *redact_setting(struct redactor *r, const char *name, const char *value, bool is_public)
{
	char *shown;

	/* A helper's arguments, also if its '!' was forgotten */
	if (value[0] == '!' || strstr(name, "recovery_lock") != NULL)
		arguments_learn(r, value + strcspn(value, " "));
	if (is_public) {
		shown = redact_text(r, value);
		if (strpbrk(value, SEPARATORS) == NULL)
			redact_publish(r, value);
		return shown;
	}
	if (strlen(value) >= TERM_DISTINCT || suggests_secret(r, name))
		term_add(r, value);
	words_learn(r, value, false);
	return text_copy(value[0] != '\0' ? REDACTED : "");
}

/* ---- free text. All that is found is marked first, so that one secret cannot hide another. ---- */

static void form_mark(const regex_t *form, const char *line, char *marks)
{
	regmatch_t group[3];
	const regmatch_t *last = &group[form->re_nsub];

	for (regoff_t at = 0; regexec(form, line + at, 3, group, 0) == 0; at += group[0].rm_eo)
		memset(marks + at + last->rm_so, 1, (size_t)(last->rm_eo - last->rm_so));
}

static void forms_mark(const struct redactor *r, const char *text, char *marks)
{
	char *copy = text_copy(text), *rest = NULL;

	for (const char *line = strtok_r(copy, "\n", &rest); line != NULL;
	     line = strtok_r(NULL, "\n", &rest))
		for (size_t i = 0; i < FORMS; i++)
			form_mark(&r->form[i], line, marks + (line - copy));
	free(copy);
}

char *redact_text(struct redactor *r, const char *text)
{
	char *marks = allocated(calloc(strlen(text) + 1, 1)), *shown = NULL;
	size_t len;
	FILE *out = text_stream_open(&shown, &len);

	terms_mark(&r->terms, text, marks);
	forms_mark(r, text, marks);
	for (size_t i = 0; text[i] != '\0'; i++) {
		/* Somebody will read it at a terminal */
		bool is_control = iscntrl((unsigned char)text[i]) && !strchr("\t\n", text[i]);

		if (!marks[i])
			fputc(is_control ? '?' : text[i], out);
		else if (i == 0 || !marks[i - 1])
			fputs(REDACTED, out);
	}
	free(marks);
	text_stream_close(out);
	return shown;
}
