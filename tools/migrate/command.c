/* SPDX-License-Identifier: GPL-3.0-or-later */
/* command.c: single commands and comments (write.h) */
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include "tools/common/clean.h"
#include "write.h"
#include "tools/common/text_list.h"

#define WIDTH	   110
#define VALUE_MOST 300

/* ---- comments ---- */

/* In lines of a fair width, each behind '#'; no character of a value can end a line or move the cursor */
static void comment_put(FILE *out, const char *indent, const char *raw)
{
	char *whole = text_copy(raw), *text = whole;

	clean(whole);
	while (*text != '\0') {
		size_t len = strlen(text), room = WIDTH - strlen(indent);

		if (len > room) {
			for (len = room; len > 0 && text[len] != ' ';)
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
					0) /* once for all that follow one another */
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

void migrate_param(struct migrate_writer *w, struct migrate_primitive *p,
		   const struct migrate_item *i, const char *name, const char *value)
{
	const char *wrong = NULL;
	char *text;

	if (i != NULL && i->is_open)
		wrong = "the value needs shell expansion: write the expanded value instead";
	else if (migrate_has_odd_characters(value))
		wrong =
		    "the value contains a control character or a newline, or is not valid UTF-8";
	else if (strstr(value, " #") != NULL)
		wrong = "ctdbd reads the comment as part of the value: put it on a line of its own";
	else if (w->wish->output == MIGRATE_CRM && !migrate_crm_takes(value))
		wrong = "crmsh changes or refuses such a value: use --output=pcs, or another name";
	if (wrong != NULL) {
		migrate_problem(w->c, i != NULL ? i->file : name, i != NULL ? i->line : 0, "%s",
				wrong);
		return;
	}
	if (p->params == sizeof(p->param) / sizeof(p->param[0]))
		abort();
	text = text_format("%s=%s", name, value);
	p->param[p->params++] = migrate_quote(text);
	free(text);
}

void migrate_write_primitive(struct migrate_writer *w, struct migrate_primitive *p)
{
	bool is_crm = w->wish->output == MIGRATE_CRM;

	text_list_add(&w->id, &w->ids, "%s", p->id);
	text_list_add(&w->made, &w->mades, "%s", p->id);
	fprintf(w->out, is_crm ? "primitive %s %s" : "pcs -f \"$cib\" resource create %s %s", p->id,
		p->agent);
	if (p->params > 0)
		fputs(is_crm ? " \\\n    params" : " \\\n   ", w->out);
	for (size_t i = 0; i < p->params; i++) {
		fprintf(w->out, " %s", p->param[i]);
		free(p->param[i]);
	}
	fprintf(w->out, " \\\n    %s", is_crm ? p->crm_op : p->pcs_op);
	if (p->meta != NULL)
		fprintf(w->out, " \\\n    meta %s", p->meta);
	fputc('\n', w->out);
	p->params = 0;
}

void migrate_write_clone(struct migrate_writer *w, const char *id, const char *primitive,
			 const char *meta)
{
	text_list_add(&w->made, &w->mades, "%s", id);
	if (w->wish->output == MIGRATE_CRM)
		fprintf(w->out, "clone %s %s meta %s", id, primitive, meta);
	else
		fprintf(w->out, "pcs -f \"$cib\" resource clone %s %s meta %s", primitive, id,
			meta);
	if (w->carried.clone_max > 0)
		fprintf(w->out, " clone-max=%ld", w->carried.clone_max);
	fputc('\n', w->out);
}

void migrate_write_order(struct migrate_writer *w, const char *id, const char *kind,
			 const char *first, const char *then)
{
	text_list_add(&w->made, &w->mades, "%s", id);
	if (w->wish->output == MIGRATE_CRM)
		fprintf(w->out, "order %s %s: %s %s\n", id, kind, first, then);
	else
		fprintf(w->out, "pcs -f \"$cib\" constraint order %s then %s kind=%s id=%s\n",
			first, then, kind, id);
}

void migrate_write_colocation(struct migrate_writer *w, const char *id, const char *resource,
			      const char *with)
{
	text_list_add(&w->made, &w->mades, "%s", id);
	if (w->wish->output == MIGRATE_CRM)
		fprintf(w->out, "colocation %s inf: %s %s\n", id, resource, with);
	else
		fprintf(w->out, "pcs -f \"$cib\" constraint colocation add %s with %s id=%s\n",
			resource, with, id);
}

void migrate_writer_free(struct migrate_writer *w)
{
	text_list_free(w->id, w->ids);
	text_list_free(w->made, w->mades);
}
