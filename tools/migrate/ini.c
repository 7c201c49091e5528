/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * ini.c: ctdb.conf and the files of tunables, as ctdbd 4.17 to 4.25 reads them. Both go through one reader of
 * lines (lib/util/tini.c of Samba); ctdb/conf/conf.c and ctdb/common/tunable.c decide what a line does.
 *
 * A line that ctdbd ignores is void here, since the cluster has run without it. A line that would keep ctdbd from
 * working cannot have been in force: it is taken if its meaning is plain (a value in quotes), and a problem otherwise.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include "migrate.h"

#define BLANKS " \t\v\f"

static bool is_blank(char c)
{
	return c != '\0' && strchr(BLANKS, c) != NULL;
}

/* Skips empty lines and comments, which are whole lines and are never continued; false: nothing else is left */
static bool line_find(char **text, unsigned int *line)
{
	while (**text != '\0') {
		(*line)++;
		*text += strspn(*text, BLANKS);
		if (strchr("#;\n", **text) == NULL)
			return true;
		*text += strcspn(*text, "\n");
		*text += **text != '\0';
	}
	return false;
}

/* The next line, in place; NULL: none. Of several blanks the first stays. A backslash at its end joins the next one. */
static char *line_take(char **text, unsigned int *line)
{
	char *begin, *to, *p;

	if (!line_find(text, line))
		return NULL;
	for (begin = to = p = *text; *p != '\0'; p++) {
		bool is_behind_blank = to > begin && is_blank(to[-1]);
		char *end = to - is_behind_blank;

		if (*p != '\n') {
			if (!is_behind_blank || !is_blank(*p))
				*to++ = *p;
			continue;
		}
		if (end == begin || end[-1] != '\\')
			break;
		to = end - 1;
		*line += p[1] != '\0';
	}
	*text = p + (*p != '\0');
	*to = '\0';
	return begin;
}

static char *trimmed(char *text)
{
	size_t len = strlen(text);

	while (len > 0 && is_blank(text[len - 1]))
		text[--len] = '\0';
	return text + strspn(text, BLANKS);
}

static char *unquoted(char *value)
{
	size_t len = strlen(value);

	if (len < 2 || (value[0] != '"' && value[0] != '\'') || value[len - 1] != value[0])
		return value;
	value[len - 1] = '\0';
	return value + 1;
}

/* ---- ctdb.conf ---- */

struct conf {
	struct migrate_config *c;
	const char *file, *section;
	unsigned int line;
	bool is_section_padded; /* [ cluster ] is not [cluster] */
	bool has_cluster_lock;
	bool has_own_failover, has_own_databases; /* a value that is not the default */
};

static bool is_among(const char *value, const char *a, const char *b, const char *c)
{
	return strcasecmp(value, a) == 0 || strcasecmp(value, b) == 0 || strcasecmp(value, c) == 0;
}

/* conf_load_option() drops a value that equals the default, so that does not undo an earlier line */
static void default_judge(struct migrate_item *i, bool is_default, bool *has_own)
{
	if (is_default && *has_own)
		migrate_void(
		    i, "In ctdbd, a line with the default does not override an earlier line.");
	*has_own |= !is_default;
}

static void value_judge(struct conf *f, struct migrate_item *i)
{
	if (i->row->use == MIGRATE_NO_ADDRESSES) {
		bool is_off = is_among(i->value, "false", "no", "0");

		if (!is_off && !is_among(i->value, "true", "yes", "1"))
			migrate_problem(f->c, f->file, f->line,
					"ctdbd does not start with '%.80s': write true or false",
					i->value);
		default_judge(i, is_off, &f->has_own_failover);
	}
	if (i->row->use == MIGRATE_DATABASES)
		default_judge(i, strcmp(i->value, "/var/lib/ctdb/persistent") == 0,
			      &f->has_own_databases);
	f->has_cluster_lock |= strcmp(i->row->name, "cluster/cluster lock") == 0;
}

static void option_add(struct conf *f, const char *option, const char *value)
{
	struct migrate_item *i;
	char name[192];

	/* a name that is truncated here cannot be a known one */
	(void)snprintf(name, sizeof(name), "%.60s/%.120s", f->section, option);
	i = migrate_add(f->c, MIGRATE_CONF, f->file, f->line, name, value, false);
	if (i->row == NULL)
		migrate_void(i, "Unknown setting; ctdbd 4.17 to 4.25 ignores it.");
	else if (f->is_section_padded)
		migrate_void(
		    i,
		    "ctdbd ignores it, because of the blank inside the brackets of its section.");
	else if (strcmp(option, strchr(i->row->name, '/') + 1) != 0)
		migrate_void(i, "ctdbd ignores it: option names must be in lower case.");
	else if (*value == '\0')
		migrate_void(i, "ctdbd does not start with an empty value. It is left out here.");
	else
		value_judge(f, i);
}

static void conf_line(struct conf *f, char *p)
{
	char *end = strchr(p, *p == '[' ? ']' : '=');

	if (*p == '=' || (*p == '[' && end == NULL)) {
		/* conf_load_internal() forgets all that it has read, and reports no error */
		migrate_problem(f->c, f->file, f->line, "%s, so ctdbd ignores the whole file",
				*p == '[' ? "this section has no ]" : "this option has no name");
	} else if (*p == '[') {
		*end = '\0';
		f->is_section_padded = is_blank(p[1]) || is_blank(end[-1]);
		f->section = trimmed(p + 1);
	} else if (end != NULL) {
		*end = '\0';
		option_add(f, trimmed(p), unquoted(trimmed(end + 1)));
	} else if (*trimmed(p) != '\0') {
		migrate_void(migrate_add(f->c, MIGRATE_CONF, f->file, f->line, "", p, false),
			     "This is not a setting, and ctdbd ignores it.");
	}
}

void migrate_parse_conf(struct migrate_config *c, const char *file, char *text)
{
	struct conf f = { .c = c, .file = file, .section = "" };
	size_t first = c->items;
	char *p;

	while ((p = line_take(&text, &f.line)) != NULL)
		conf_line(&f, p);
	/* The order of the two lines does not matter: main() in ctdb/server/ctdbd.c */
	for (size_t k = first; f.has_cluster_lock && k < c->items; k++)
		if (c->item[k].row != NULL &&
		    strcmp(c->item[k].row->name, "cluster/recovery lock") == 0)
			migrate_void(&c->item[k], "ctdbd uses cluster lock instead.");
}

/* ---- tunables: ctdbd logs what is wrong with them, and starts all the same ---- */

static void tunable_judge(struct migrate_item *i)
{
	uint32_t value;

	if (i->row == NULL)
		migrate_void(i, "Unknown setting; ctdbd 4.17 to 4.25 ignores it.");
	else if (!migrate_tunable(i, &value))
		migrate_void(i, "ctdbd ignores it: the value must be only a number, without quotes "
				"or a comment.");
	else if (i->row->use == MIGRATE_NO_ADDRESSES)
		migrate_void(i, "ctdbd ignores it: from 4.9 on, that is [failover] "
				"disabled in ctdb.conf.");
}

void migrate_parse_tunables(struct migrate_config *c, const char *file, char *text)
{
	unsigned int line = 0;
	bool has_ended = false;
	char *p;

	while ((p = line_take(&text, &line)) != NULL) {
		char *equals = strchr(p, '=');

		has_ended |= *p == '=' || (*p == '[' && strchr(p, ']') == NULL);
		if (*p != '[' && equals != NULL && !has_ended) {
			*equals = '\0';
			tunable_judge(migrate_add(c, MIGRATE_TUNABLE, file, line, trimmed(p),
						  trimmed(equals + 1), false));
		} else if (*trimmed(p) != '\0') {
			migrate_void(migrate_add(c, MIGRATE_TUNABLE, file, line, "", p, false),
				     has_ended
					 ? "ctdbd stops reading the file at a line without a name, "
					   "or with [ and no ]."
					 : "ctdbd ignores it: it is not a tunable with a value, "
					   "such as MonitorInterval=20.");
		}
	}
}
