/* SPDX-License-Identifier: GPL-3.0-or-later */
/* options_reload.c: see options_reload.h */
#include "options_reload.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "log.h"

static int lines_parse(struct options *next, char *error, size_t error_size)
{
	char *rest;

	for (char *line = strtok_r(next->lines, "\n", &rest); line != NULL;
	     line = strtok_r(NULL, "\n", &rest))
		if (options_parse(next, line, error, error_size) != 0)
			return -EINVAL;
	return 0;
}

static bool is_same(const struct options *a, const struct options *b, size_t i)
{
	enum option_type type = option_table[i].type;

	if (type == OPTION_BOOL || type == OPTION_MS || type == OPTION_PORT || type == OPTION_COUNT)
		return a->number[i] == b->number[i];
	return strcmp(a->text[i], b->text[i]) == 0;
}

static int restart_options_keep(const struct options *now, struct options *next, char *error,
				size_t error_size)
{
	for (size_t i = 0; i < OPTION_COUNT_OF; i++) {
		if (option_table[i].change == OPTION_RELOAD)
			continue;
		if (!is_same(now, next, i)) {
			snprintf(
			    error, error_size,
			    "option --%s changes only with a restart; the daemon runs with '%s'",
			    option_table[i].name, now->text[i]);
			return -EINVAL;
		}
		next->text[i] = now->text[i];
		next->is_set[i] = now->is_set[i];
	}
	return 0;
}

int options_next(const struct options *now, const char *lines, struct options *next, char *error,
		 size_t error_size)
{
	options_init(next);
	next->lines = strdup(lines);
	if (next->lines == NULL)
		snprintf(error, error_size, "out of memory");
	else if (lines_parse(next, error, error_size) == 0 &&
		 restart_options_keep(now, next, error, error_size) == 0)
		return 0;
	free(next->lines);
	return -EINVAL;
}

int options_receive(const struct options *now, struct cursor *c, struct options *next)
{
	char lines[OPTIONS_LINES_SIZE], error[512] = "malformed message";

	if (cursor_text(c, lines, sizeof(lines)) == 0 &&
	    options_next(now, lines, next, error, sizeof(error)) == 0)
		return 0;
	log_error("cannot apply the reloaded options: %s; this process keeps the old ones until "
		  "cotdb is restarted",
		  error);
	return -EINVAL;
}

void options_replace(struct options *o, const struct options *next)
{
	int level = log_level_by_name(next->text[OPTION_log_level]);

	if (level >= 0 && !is_same(o, next, OPTION_log_level))
		log_level_set(level);
	free(o->lines);
	*o = *next;
}

int options_reload(struct options *o, struct cursor *c)
{
	struct options next;
	int rc = options_receive(o, c, &next);

	if (rc == 0)
		options_replace(o, &next);
	return rc;
}
