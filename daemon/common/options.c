/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * options.c: one row of options.def becomes its parser and its line of --help. Values are checked
 * against their type here; options_usable.c judges the rest.
 */
#include "options.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "lib/duration.h"
#include "lib/reclock_spec.h"
#include "lib/text.h"
#include "tunable_table.h"

#define COUNT_MAX 1000000U
#define VALUE_MAX 4095U

const struct option_row option_table[OPTION_COUNT_OF] = {
#define OPTION(name, type, change, dflt, metavar, text)                                            \
	[OPTION_##name] = { #name, OPTION_##type, OPTION_##change, dflt, metavar, text },
#include "options.def"
#undef OPTION
};

/* Decimal digits, up to max */
static bool number_parse(const char *text, uint64_t max, uint64_t *number)
{
	uint64_t n = 0;

	if (*text == '\0')
		return false;
	for (; *text >= '0' && *text <= '9' && n <= max; text++)
		n = n * 10 + (uint64_t)(*text - '0');
	*number = n;
	return *text == '\0' && n <= max;
}

static int bool_parse(const char *text, uint64_t *number)
{
	static const char *const words[2][6] = {
		{ "false", "no", "off", "0", "n", "f" },
		{ "true", "yes", "on", "1", "y", "t" },
	};

	for (unsigned int v = 0; v < 2; v++) {
		for (size_t i = 0; i < 6; i++) {
			if (strcmp(text, words[v][i]) == 0) {
				*number = v;
				return 0;
			}
		}
	}
	return -EINVAL;
}

static const char *tunables_complaint(const char *list)
{
	struct tunable_setting setting;
	int rc;

	while ((rc = tunable_setting_next(&list, &setting)) > 0)
		;
	return rc == 0	       ? NULL
	       : rc == -ENOENT ? "a list of tunables that `ctdb listvars` shows"
			       : "a list like VacuumInterval=5,ControlTimeout=90";
}

/* What would be right, or NULL when the value is */
static const char *value_complaint(const struct option_row *row, const char *value,
				   uint64_t *number)
{
	struct reclock_spec spec;
	unsigned int ms;

	*number = 0;
	if (strlen(value) > VALUE_MAX)
		return "at most 4095 characters long";
	for (const char *p = value; *p != '\0'; p++) {
		if ((unsigned char)*p < ' ' || *p == 0x7f)
			return "free of control characters";
	}
	if (*value == '\0' && *row->dflt == '\0')
		return NULL;
	switch (row->type) {
	case OPTION_PATH:
		if (*value == '/' ||
		    (strcmp(row->name, "log_file") == 0 && strcmp(value, "-") == 0))
			return NULL;
		return "an absolute path";
	case OPTION_TEXT:
		return *value != '\0' ? NULL : "non-empty";
	case OPTION_PORT:
		if (number_parse(value, 65535, number) && *number != 0)
			return NULL;
		return "a port from 1 to 65535";
	case OPTION_BOOL:
		return bool_parse(value, number) == 0 ? NULL : "true or false";
	case OPTION_MS:
		if (duration_parse(value, &ms) == 0 && ms != 0) {
			*number = ms;
			return NULL;
		}
		return "a time like 500ms, 5s or 2min, from 1ms to 24h";
	case OPTION_COUNT:
		if (number_parse(value, COUNT_MAX, number))
			return NULL;
		return "a number from 0 to 1000000";
	case OPTION_LOCK:
		return reclock_spec_parse(value, &spec);
	case OPTION_TUNABLES:
		return tunables_complaint(value);
	}
	return "a value of a known type";
}

uint64_t option_default(enum option_id id)
{
	uint64_t number;

	(void)value_complaint(&option_table[id], option_table[id].dflt, &number);
	return number;
}

void options_init(struct options *o)
{
	o->lines = NULL;
	for (size_t i = 0; i < OPTION_COUNT_OF; i++) {
		o->text[i] = option_table[i].dflt;
		o->number[i] = option_default((enum option_id)i);
		o->is_set[i] = false;
	}
}

static int same_name(const char *name, const char *arg, size_t len)
{
	for (size_t i = 0; i < len; i++) {
		char c = arg[i] == '-' ? '_' : arg[i];

		if (name[i] != c) /* also ends at name's NUL */
			return 0;
	}
	return name[len] == '\0';
}

int options_parse(struct options *o, const char *arg, char *error, size_t error_size)
{
	const char *name = arg + 2, *equals = strchr(arg, '=');
	size_t len = equals != NULL && equals >= name ? (size_t)(equals - name) : strlen(arg);

	if (strncmp(arg, "--", 2) != 0 || len == 0) {
		snprintf(error, error_size, "'%s' is not an option; options are --name=VALUE", arg);
		return -ENOENT;
	}
	if (equals == NULL)
		len = strlen(name);
	for (size_t i = 0; i < OPTION_COUNT_OF; i++) {
		const struct option_row *row = &option_table[i];
		const char *complaint;
		char shown[65];
		uint64_t number;

		if (!same_name(row->name, name, len))
			continue;
		if (equals == NULL) {
			snprintf(error, error_size, "option --%s needs a value: --%s=%s", row->name,
				 row->name, *row->metavar ? row->metavar : "true");
			return -EINVAL;
		}
		complaint = value_complaint(row, equals + 1, &number);
		if (complaint != NULL) {
			snprintf(shown, sizeof(shown), "%s", equals + 1);
			text_end(shown);
			snprintf(error, error_size,
				 "option --%s: invalid value '%s', it must be %s", row->name, shown,
				 complaint);
			return -EINVAL;
		}
		o->text[i] = equals + 1;
		o->number[i] = number;
		o->is_set[i] = true;
		return 0;
	}
	snprintf(error, error_size, "unknown option --%.*s; see --help", (int)len, name);
	return -ENOENT;
}

static void text_append(char *text, size_t size, size_t *len, const char *format, ...)
    __attribute__((format(printf, 4, 5)));

static void text_append(char *text, size_t size, size_t *len, const char *format, ...)
{
	va_list ap;
	int n;

	if (*len >= size)
		return;
	va_start(ap, format);
	n = vsnprintf(text + *len, size - *len, format, ap);
	va_end(ap);
	if (n > 0)
		*len += (size_t)n;
}

int options_lines(const struct options *o, char lines[OPTIONS_LINES_SIZE])
{
	size_t len = 0;

	*lines = '\0';
	for (size_t i = 0; i < OPTION_COUNT_OF; i++)
		if (o->is_set[i])
			text_append(lines, OPTIONS_LINES_SIZE, &len, "--%s=%s\n",
				    option_table[i].name, o->text[i]);
	return len < OPTIONS_LINES_SIZE ? 0 : -EMSGSIZE;
}

char **options_argv(const struct options *o)
{
	enum { SLOTS = OPTION_COUNT_OF + 3 };
	char **argv = calloc(1, SLOTS * sizeof(*argv) + OPTIONS_LINES_SIZE), *rest;
	size_t n = 1;

	if (argv == NULL || options_lines(o, (char *)(argv + SLOTS)) != 0) {
		free(argv);
		return NULL;
	}
	for (char *line = strtok_r((char *)(argv + SLOTS), "\n", &rest); line != NULL;
	     line = strtok_r(NULL, "\n", &rest))
		argv[n++] = line;
	return argv;
}

void options_help(char *text, size_t size)
{
	size_t len = 0;

	if (size > 0)
		*text = '\0';
	for (size_t i = 0; i < OPTION_COUNT_OF; i++) {
		const struct option_row *row = &option_table[i];

		text_append(text, size, &len, "  --%s=%s\n        %s", row->name,
			    *row->metavar ? row->metavar : "true|false", row->text);
		if (*row->dflt != '\0')
			text_append(text, size, &len, " [%s]", row->dflt);
		text_append(text, size, &len, "\n");
	}
}
