/* SPDX-License-Identifier: GPL-3.0-or-later */
/* command.c: commands and comments (write.h) */
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include "tools/common/clean.h"
#include "write.h"
#include "tools/common/text_list.h"

#define WIDTH	   110
#define VALUE_MOST 300

/* ---- comments ---- */

/* Prints wrapped lines, each after a '#'. No character of a value can end a line or move the cursor. */
static void comment_put(FILE *out, const char *indent, const char *raw)
{
	char *whole = text_copy(raw), *text = whole;

	clean(whole);
	while (*text != '\0') {
		size_t len = strlen(text), columns = WIDTH - strlen(indent);

		if (len > columns) {
			for (len = columns; len > 0 && text[len] != ' ';)
				len--;
			if (len == 0)
				len = strcspn(text, " ");
		}
		fprintf(out, "#%s%.*s\n", indent, (int)len, text);
		text += len;
		text += strspn(text, " ");
	}
	free(whole);
}

void migrate_comment(struct migrate_writer *w, const char *format, ...)
{
	char *text;
	va_list args;

	va_start(args, format);
	text = text_vformat(format, args);
	va_end(args);
	if (*text == '\0')
		fputs("#\n", w->out);
	comment_put(w->out, " ", text);
	free(text);
}

static void item_print(struct migrate_writer *w, const struct migrate_item *i)
{
	const char *slash = strchr(i->name, '/');
	bool is_parameter = i->row != NULL && i->row->kind == MIGRATE_PARAMETER;
	bool is_file = i->line == 0 && !is_parameter, is_conf = !is_file && slash != NULL;
	char *text, where[600];

	if (i->line == 0)
		(void)snprintf(where, sizeof(where), "%s", i->file);
	else
		(void)snprintf(where, sizeof(where), "%s:%u", i->file, i->line);
	if (is_file)
		text = text_copy(where);
	else if (*i->name == '\0')
		text = text_format("%s: %.*s", where, VALUE_MOST, i->value);
	else if (is_conf)
		text = text_format("%s: [%.*s] %s = %.*s", where, (int)(slash - i->name), i->name,
				   slash + 1, VALUE_MOST, i->value);
	else
		text = text_format("%s: %s=%.*s", where, i->name, VALUE_MOST, i->value);
	comment_put(w->out, " ", text);
	free(text);
}

void migrate_explain(struct migrate_writer *w, enum migrate_place place)
{
	const char *text = NULL;

	for (size_t i = 0; i < w->c->items; i++) {
		const struct migrate_item *item = &w->c->item[i];

		if ((item->row != NULL ? item->row->place : MIGRATE_OTHER) != place)
			continue;
		if (text != NULL && strcmp(text, migrate_item_text(item)) !=
					0) /* once for a run of such settings */
			comment_put(w->out, "     ", text);
		text = migrate_item_text(item);
		item_print(w, item);
	}
	if (text != NULL)
		comment_put(w->out, "     ", text);
}

/* ---- commands ---- */

bool migrate_has_odd_characters(const char *text)
{
	size_t left = strlen(text);

	for (size_t n; left > 0; text += n, left -= n) {
		n = clean_character((const uint8_t *)text, left);
		if (n == 0)
			return true;
	}
	return false;
}

void migrate_param(struct migrate_writer *w, struct layout_object *p, const struct migrate_item *i,
		   const char *name, const char *value)
{
	const char *wrong = NULL;

	if (i != NULL && i->is_open)
		wrong = "the value needs shell expansion: write the expanded value instead";
	else if (migrate_has_odd_characters(value))
		wrong =
		    "the value contains a control character or a newline, or is not valid UTF-8";
	else if (strstr(value, " #") != NULL)
		wrong = "ctdbd reads the comment as part of the value: put it on a line of its own";
	else if (w->spec->output == LAYOUT_CRM && !migrate_crm_takes(value))
		wrong = "crmsh changes or refuses such a value: use --output=pcs, or another name";
	if (wrong != NULL) {
		migrate_problem(w->c, i != NULL ? i->file : name, i != NULL ? i->line : 0, "%s",
				wrong);
		return;
	}
	layout_set(&p->params, name, value);
}

void migrate_write_plan(struct migrate_writer *w, struct layout_plan *plan)
{
	char *problem = layout_problem(plan, w->spec->output);

	if (problem != NULL)
		migrate_problem(w->c, "Pacemaker's configuration", 0, "%s", problem);
	else
		layout_print(w->out, plan, w->spec->output);
	for (size_t i = 0; i < plan->n; i++) {
		const struct layout_object *o = plan->object[i];

		if (o->kind == LAYOUT_PRIMITIVE)
			text_list_add(&w->id, &w->ids, "%s", o->id);
		if (o->kind != LAYOUT_PROPERTY)
			text_list_add(&w->made, &w->mades, "%s", o->id);
	}
	free(problem);
	layout_free(plan);
}

void migrate_writer_free(struct migrate_writer *w)
{
	text_list_free(w->id, w->ids);
	text_list_free(w->made, w->mades);
}
