/* SPDX-License-Identifier: GPL-3.0-or-later */
/* settings.c: the table of ctdbd's settings, and the list of those that were read */
#include <fnmatch.h>
#include <search.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include "migrate.h"
#include "tools/common/text_list.h"

#define SET "CTDB_SET_" /* prefix of a tunable's variable, from before ctdb.tunables */

static const struct migrate_row rows[] = {
#define SETTING(kind, name, place, use, text)                                                      \
	{ MIGRATE_##kind, name, MIGRATE_##place, MIGRATE_##use, text },
#include "settings.def"
#undef SETTING
};

/* Tunables may be written in any case. Of ctdb.conf only sections may, which ini.c points out. */
static bool row_fits(const struct migrate_row *row, const char *name)
{
	bool is_any_case = row->kind == MIGRATE_TUNABLE || row->kind == MIGRATE_CONF;

	return fnmatch(row->name, name, is_any_case ? FNM_CASEFOLD : 0) == 0;
}

const struct migrate_row *migrate_row(enum migrate_kind kind, const char *name)
{
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
		if (rows[i].kind == kind && row_fits(&rows[i], name))
			return &rows[i];
	return NULL;
}

void *migrate_grow(void *p, size_t n, size_t size)
{
	/* The capacity doubles at each power of two */
	if ((n & (n - 1)) != 0)
		return p;
	return allocated(reallocarray(p, n != 0 ? 2 * n : 1, size));
}

struct numbered {
	size_t number;
	char name[];
};

static int numbered_order(const void *a, const void *b)
{
	const struct numbered *x = a, *y = b;

	return strcmp(x->name, y->name);
}

size_t *migrate_number(void **names, const char *name)
{
	struct numbered *new = allocated(calloc(1, sizeof(*new) + strlen(name) + 1)), **found;

	strcpy(new->name, name);
	found = allocated(tsearch(new, names, numbered_order));
	if (*found != new)
		free(new);
	return &(*found)->number;
}

struct migrate_item *migrate_add(struct migrate_config *c, enum migrate_kind kind, const char *file,
				 unsigned int line, const char *name, const char *value,
				 bool is_open)
{
	bool is_tunable = kind == MIGRATE_VARIABLE && strncmp(name, SET, strlen(SET)) == 0;

	c->item = migrate_grow(c->item, c->items, sizeof(*c->item));
	c->item[c->items++] = (struct migrate_item){
		.file = text_copy(file),
		.line = line,
		.name = text_copy(name),
		.value = text_copy(value),
		.row = is_tunable ? migrate_row(MIGRATE_TUNABLE, name + strlen(SET))
				  : migrate_row(kind, name),
		.is_open = is_open,
	};
	return &c->item[c->items - 1];
}

void migrate_void(struct migrate_item *i, const char *why)
{
	if (!i->is_void)
		i->why_void = why;
	i->is_void = true;
}

const char *migrate_item_text(const struct migrate_item *i)
{
	if (i->why_void != NULL)
		return i->why_void;
	if (i->row != NULL)
		return i->row->text;
	if (*i->name == '\0')
		return "This is shell code, which was not run: check whether it changes a setting.";
	return "Unknown setting: check what it is for, and whether it needs a replacement.";
}

void migrate_problem(struct migrate_config *c, const char *file, unsigned int line,
		     const char *format, ...)
{
	char *what, *text;
	va_list args;

	va_start(args, format);
	what = text_vformat(format, args);
	va_end(args);
	text = line > 0 ? text_format("%s:%u: %s", file, line, what)
			: text_format("%s: %s", file, what);
	free(what);
	c->problem = migrate_grow(c->problem, c->problems, sizeof(*c->problem));
	c->problem[c->problems++] = text;
}

const struct migrate_item *migrate_find(const struct migrate_config *c, enum migrate_use use)
{
	for (size_t i = c->items; i-- > 0;)
		if (c->item[i].row != NULL && c->item[i].row->use == use && !c->item[i].is_void)
			return &c->item[i];
	return NULL;
}

void migrate_config_free(struct migrate_config *c)
{
	for (size_t i = 0; i < c->items; i++) {
		free(c->item[i].file);
		free(c->item[i].name);
		free(c->item[i].value);
	}
	for (size_t i = 0; i < c->nodes; i++)
		free(c->node[i].address);
	for (size_t i = 0; i < c->addresses; i++) {
		free(c->address[i].ip);
		free(c->address[i].nic);
	}
	for (size_t i = 0; i < c->problems; i++)
		free(c->problem[i]);
	free(c->item);
	free(c->node);
	free(c->address);
	free(c->problem);
	tdestroy(c->by_variable, free);
	tdestroy(c->by_ip, free);
	*c = (struct migrate_config){ .items = 0 };
}
