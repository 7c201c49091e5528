/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * print.c: a plan as statements of crmsh or commands of pcs (layout.h). Each text is one quoted word: crmsh splits its
 * lines as a shell does.
 */
#include "config.h"
#include "plan.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include "tools/common/clean.h"
#include "tools/common/quote.h"
#include "tools/common/text_list.h"

#define WIDTH  118
#define INDENT "    "

/* One statement, which is continued on further lines if it is long */
struct line {
	FILE *out;
	size_t column;
	bool is_crm;
	bool is_alone; /* a command to type: it has one line, and changes the cluster at once */
};

static void line_break(struct line *l)
{
	if (l->is_alone)
		return;
	fputs(" \\\n" INDENT, l->out);
	l->column = strlen(INDENT);
}

/* Prints words that need no quotes, and stay on one line */
static void __attribute__((format(printf, 2, 3))) put(struct line *l, const char *format, ...)
{
	va_list args;
	char *text;

	va_start(args, format);
	text = text_vformat(format, args);
	va_end(args);
	if (l->column > strlen(INDENT) && l->column + strlen(text) >= WIDTH)
		line_break(l);
	l->column += (size_t)fprintf(l->out, "%s%s", l->column > strlen(INDENT) ? " " : "", text);
	free(text);
}

/* Prints any text as one word */
static void __attribute__((format(printf, 2, 3))) word(struct line *l, const char *format, ...)
{
	char *text, *quoted;
	va_list args;

	va_start(args, format);
	text = text_vformat(format, args);
	va_end(args);
	quoted = migrate_quote(text);
	put(l, "%s", quoted);
	free(quoted);
	free(text);
}

static void line_end(struct line *l)
{
	fputc('\n', l->out);
	l->column = 0;
}

/* keyword: "", or with a blank at its end */
static void pairs_put(struct line *l, const char *keyword, const struct layout_pairs *pairs)
{
	for (size_t i = 0; i < pairs->n; i++) {
		char *text = text_format("%s=%s", pairs->pair[i].name, pairs->pair[i].value),
		     *quoted = migrate_quote(text);

		put(l, "%s%s", i == 0 ? keyword : "", quoted);
		free(quoted);
		free(text);
	}
}

static void members_put(struct line *l, const struct layout_object *o)
{
	for (size_t i = 0; i < o->n_members; i++)
		word(l, "%s", o->members[i]);
}

/* Each part has a line, except for an address, of which there are many */
static void primitive_put(struct line *l, const struct layout_object *o)
{
	bool is_long = strcmp(o->agent, LAYOUT_IP_AGENT) != 0;

	word(l, "%s", o->id);
	word(l, "%s", o->agent);
	if (is_long && o->params.n > 0)
		line_break(l);
	pairs_put(l, l->is_crm ? "params " : "", &o->params);
	if (!is_long) {
		line_break(l);
		pairs_put(l, "meta ", &o->meta);
	}
	for (const struct layout_op *op = o->op; op < o->op + o->n_ops; op++) {
		if (is_long || op == o->op)
			line_break(l);
		if (op->interval_s == 0)
			put(l, "op %s timeout=%us interval=0s", op->name, op->timeout_s);
		else
			put(l, "op %s interval=%us timeout=%us", op->name, op->interval_s,
			    op->timeout_s);
		if (op->is_fenced)
			put(l, "on-fail=fence");
	}
	if (is_long && o->meta.n > 0) {
		line_break(l);
		pairs_put(l, "meta ", &o->meta);
	}
}

/* ---- crmsh ---- */

static void crm_head(struct line *l, const char *keyword, const struct layout_object *o)
{
	put(l, "%s", keyword);
	word(l, "%s", o->id);
}

static void crm_score(struct line *l, const char *score)
{
	put(l, "%s:",
	    strcmp(score, "INFINITY") == 0    ? "inf"
	    : strcmp(score, "-INFINITY") == 0 ? "-inf"
					      : score);
}

/* Resources in parentheses are independent of each other */
static void crm_set(struct line *l, const struct layout_object *o)
{
	if (o->n_members > 1)
		put(l, "(");
	members_put(l, o);
	if (o->n_members > 1)
		put(l, ")");
}

/* crmsh takes two resources for a pair, of which the first is placed by the second, and more for a set */
static void crm_apart(struct line *l, const struct layout_object *o)
{
	if (o->base != NULL) {
		word(l, "%s", o->base);
		crm_set(l, o);
	} else if (o->n_members == 2) {
		word(l, "%s", o->members[1]);
		word(l, "%s", o->members[0]);
	} else {
		members_put(l, o);
	}
}

/* A command to type passes through a shell, which must not see the parentheses */
static void crm_stop_order(struct line *l, const struct layout_object *o)
{
	if (o->n_members > 1)
		put(l, "%s", l->is_alone ? "'('" : "(");
	for (size_t i = 0; i < o->n_members; i++)
		word(l, "%s:stop", o->members[i]);
	if (o->n_members > 1)
		put(l, "%s", l->is_alone ? "')'" : ")");
	word(l, "%s:stop", o->base);
	put(l, "symmetrical=false");
}

static void crm_order(struct line *l, const struct layout_object *o)
{
	if (o->is_for_stops) {
		crm_stop_order(l, o);
		return;
	}
	if (o->base == NULL) {
		members_put(l, o);
		return;
	}
	word(l, "%s%s", o->base, o->is_promoted ? ":promote" : "");
	if (o->is_promoted)
		word(l, "%s:start", o->members[0]);
	else
		crm_set(l, o);
}

/* A chain has a set for each member. One set of all would be read from right to left, but only as long as it has
 * three: an admin who left one out would turn it around. */
static void crm_colocation(struct line *l, const struct layout_object *o)
{
	if (o->base != NULL) {
		if (o->role != NULL)
			word(l, "%s:%s", o->members[0], o->role);
		else
			crm_set(l, o);
		word(l, "%s%s", o->base, o->is_promoted ? ":Promoted" : "");
		return;
	}
	for (size_t i = o->n_members; i-- > 0;) {
		put(l, "(");
		word(l, "%s", o->members[i]);
		put(l, ")");
	}
}

static void crm_location(struct line *l, const struct layout_object *o)
{
	crm_head(l, "location", o);
	if (o->pattern != NULL)
		put(l, "/%s/", o->pattern);
	members_put(l, o);
	if (o->is_never_probed)
		put(l, "resource-discovery=never");
	put(l, "rule");
	crm_score(l, o->score);
	word(l, "%s", o->attribute);
	put(l, "%s", o->comparison);
	word(l, "%s", o->value);
}

static void crm_put(struct line *l, const struct layout_object *o)
{
	switch (o->kind) {
	case LAYOUT_PROPERTY:
		put(l, "property");
		word(l, "%s=%s", o->id, o->value);
		break;
	case LAYOUT_PRIMITIVE:
		put(l, "primitive");
		primitive_put(l, o);
		break;
	case LAYOUT_GROUP_OF:
	case LAYOUT_CLONE:
		crm_head(l, o->kind == LAYOUT_CLONE ? "clone" : "group", o);
		members_put(l, o);
		pairs_put(l, "meta ", &o->meta);
		break;
	case LAYOUT_ORDER:
		crm_head(l, "order", o);
		crm_score(l, o->score);
		crm_order(l, o);
		break;
	case LAYOUT_COLOCATION:
		crm_head(l, "colocation", o);
		crm_score(l, o->score);
		crm_colocation(l, o);
		break;
	case LAYOUT_APART:
		crm_head(l, "colocation", o);
		crm_score(l, o->score);
		crm_apart(l, o);
		break;
	case LAYOUT_LOCATION:
		crm_location(l, o);
		break;
	}
}

/* ---- pcs ---- */

static void pcs_head(struct line *l, const char *words)
{
	put(l, "pcs %s%s", l->is_alone ? "" : "-f \"$cib\" ", words);
}

/* Without an id, pcs chooses a free one */
static void pcs_id(struct line *l, const char *option, const struct layout_object *o)
{
	if (!l->is_alone)
		word(l, "%s=%s", option, o->id);
}

static void pcs_set(struct line *l, const struct layout_object *o, bool is_sequential)
{
	put(l, "set");
	members_put(l, o);
	if (!is_sequential)
		put(l, "sequential=false");
}

static void pcs_base_set(struct line *l, const struct layout_object *o)
{
	put(l, "set");
	word(l, "%s", o->base);
}

static void pcs_stop_order(struct line *l, const struct layout_object *o)
{
	if (o->n_members > 1) {
		pcs_set(l, o, false);
		put(l, "action=stop");
		pcs_base_set(l, o);
		put(l, "action=stop");
		line_break(l);
		put(l, "setoptions");
	} else {
		put(l, "stop");
		members_put(l, o);
		put(l, "then stop");
		word(l, "%s", o->base);
	}
	put(l, "symmetrical=false");
}

static void pcs_order(struct line *l, const struct layout_object *o)
{
	pcs_head(l, "constraint order");
	if (o->is_for_stops) {
		pcs_stop_order(l, o);
	} else if (o->n_members > 1) {
		if (o->base != NULL)
			pcs_base_set(l, o);
		pcs_set(l, o, o->base == NULL);
		put(l, "setoptions");
	} else {
		put(l, o->is_promoted ? "promote" : "start");
		word(l, "%s", o->base);
		put(l, "then start");
		members_put(l, o);
	}
	put(l, "kind=%s", o->score);
	pcs_id(l, "id", o);
}

static void pcs_pair(struct line *l, const struct layout_object *o, const char *resource,
		     const char *with)
{
	put(l, "add");
	if (o->role != NULL)
		word(l, "%s", o->role);
	word(l, "%s", resource);
	put(l, o->is_promoted ? "with Promoted" : "with");
	word(l, "%s", with);
}

static void pcs_colocation(struct line *l, const struct layout_object *o)
{
	bool is_apart = o->kind == LAYOUT_APART;

	pcs_head(l, "constraint colocation");
	if (o->base == NULL && !is_apart) {
		for (size_t i = o->n_members; i-- > 0;) {
			put(l, "set");
			word(l, "%s", o->members[i]);
			put(l, "sequential=false");
		}
		put(l, "setoptions");
	} else if (o->base == NULL && o->n_members == 2) {
		pcs_pair(l, o, o->members[1], o->members[0]);
	} else if (o->n_members == 1) {
		pcs_pair(l, o, is_apart ? o->base : o->members[0],
			 is_apart ? o->members[0] : o->base);
	} else {
		if (is_apart && o->base != NULL)
			pcs_base_set(l, o);
		pcs_set(l, o, o->base == NULL);
		if (!is_apart)
			pcs_base_set(l, o);
		put(l, "setoptions");
	}
	if (o->n_members > 1 || strcmp(o->score, "INFINITY") != 0)
		put(l, "score=%s", o->score);
	pcs_id(l, "id", o);
}

static void pcs_rule(struct line *l, const struct layout_object *o)
{
	pcs_head(l, "constraint location");
	if (o->pattern != NULL)
		word(l, "regexp%%%s", o->pattern);
	members_put(l, o);
	put(l, "rule");
	pcs_id(l, "constraint-id", o);
	if (o->is_never_probed)
		put(l, "resource-discovery=never");
	put(l, "score=%s", o->score);
	line_break(l);
}

/* pcs 0.11.5 takes the expression only as several words. 0.12 deprecates that, and 1.0 refuses it (its change log). */
static void pcs_location(struct line *l, const struct layout_object *o)
{
	pcs_rule(l, o);
	word(l, "%s %s %s", o->attribute, o->comparison, o->value);
	put(l, "2>/dev/null ||");
	if (!l->is_alone) {
		fputs("\n" INDENT, l->out);
		l->column = strlen(INDENT);
	}
	pcs_rule(l, o);
	word(l, "%s", o->attribute);
	put(l, "%s", o->comparison);
	word(l, "%s", o->value);
}

static void pcs_put(struct line *l, const struct layout_object *o)
{
	if (o->replaces && o->kind >= LAYOUT_ORDER) {
		pcs_head(l, "constraint delete");
		word(l, "%s", o->id);
		put(l, "2>/dev/null || true");
		line_end(l);
	}
	switch (o->kind) {
	case LAYOUT_PROPERTY:
		pcs_head(l, "property set");
		word(l, "%s=%s", o->id, o->value);
		if (strcmp(o->id, "transition-delay") == 0)
			put(l, "--force"); /* pcs knows no milliseconds */
		break;
	case LAYOUT_PRIMITIVE:
		pcs_head(l, "resource create");
		primitive_put(l, o);
		break;
	case LAYOUT_GROUP_OF:
		pcs_head(l, "resource group add");
		word(l, "%s", o->id);
		members_put(l, o);
		break;
	case LAYOUT_CLONE:
		pcs_head(l, "resource clone");
		members_put(l, o);
		word(l, "%s", o->id);
		pairs_put(l, "meta ", &o->meta);
		break;
	case LAYOUT_ORDER:
		pcs_order(l, o);
		break;
	case LAYOUT_COLOCATION:
	case LAYOUT_APART:
		pcs_colocation(l, o);
		break;
	case LAYOUT_LOCATION:
		pcs_location(l, o);
		break;
	}
}

/* ---- what cannot be said ---- */

enum role { VALUE, ID, NODE };

static bool is_clean(const char *text)
{
	size_t left = strlen(text);

	for (size_t n; left > 0; text += n, left -= n) {
		n = clean_character((const uint8_t *)text, left);
		if (n == 0)
			return false;
	}
	return true;
}

static const char *fault_of(const char *text, enum role role, enum layout_tool tool)
{
	if (!is_clean(text))
		return "contains a control character or a newline, or is not valid UTF-8";
	if (tool == LAYOUT_CRM && !migrate_crm_takes(text))
		return "would be changed or refused by crmsh: use pcs, or another name";
	if (tool != LAYOUT_XML && role != VALUE && (*text == '\0' || *text == '-'))
		return "is not a valid name";
	if (tool != LAYOUT_XML && role == NODE && !migrate_is_name(text))
		return "is not a name that crmsh and pcs take in a rule";
	return NULL;
}

/* Sets *problem, unless there is one already */
static void text_check(char **problem, const struct layout_object *o, const char *text,
		       enum role role, enum layout_tool tool)
{
	const char *fault = *problem == NULL && text != NULL ? fault_of(text, role, tool) : NULL;

	if (fault == NULL)
		return;
	*problem = text_format("%.80s: '%.200s' %s", o->id, text, fault);
	clean(*problem);
}

char *layout_problem(const struct layout_plan *plan, enum layout_tool tool)
{
	char *problem = NULL;

	for (size_t i = 0; i < plan->n; i++) {
		const struct layout_object *o = plan->object[i];

		text_check(&problem, o, o->id, ID, tool);
		text_check(&problem, o, o->agent, ID, tool);
		text_check(&problem, o, o->base, ID, tool);
		text_check(&problem, o, o->attribute, ID, tool);
		text_check(&problem, o, o->value, NODE, tool);
		for (size_t k = 0; k < o->n_members; k++)
			text_check(&problem, o, o->members[k], ID, tool);
		for (size_t k = 0; k < o->params.n; k++) {
			text_check(&problem, o, o->params.pair[k].name, ID, tool);
			text_check(&problem, o, o->params.pair[k].value, VALUE, tool);
		}
		for (size_t k = 0; k < o->meta.n; k++)
			text_check(&problem, o, o->meta.pair[k].value, VALUE, tool);
	}
	return problem;
}

/* ---- all of it ---- */

static void objects_print(FILE *out, const struct layout_object *const *list, size_t n, bool is_crm)
{
	struct line l = { .out = out, .is_crm = is_crm };

	for (size_t i = 0; i < n; i++) {
		(is_crm ? crm_put : pcs_put)(&l, list[i]);
		/* crmsh takes all properties for one object, so they are one statement */
		while (is_crm && list[i]->kind == LAYOUT_PROPERTY && i + 1 < n &&
		       list[i + 1]->kind == LAYOUT_PROPERTY) {
			i++;
			line_break(&l);
			word(&l, "%s=%s", list[i]->id, list[i]->value);
		}
		line_end(&l);
	}
}

char *layout_command(const struct layout_object *o, enum layout_tool tool)
{
	char *text = NULL;
	size_t size;
	struct line l = { .out = text_stream_open(&text, &size),
			  .is_crm = tool == LAYOUT_CRM,
			  .is_alone = true };

	if (l.is_crm)
		put(&l, "crm configure");
	(l.is_crm ? crm_put : pcs_put)(&l, o);
	text_stream_close(l.out);
	return text;
}

void layout_print(FILE *out, const struct layout_plan *plan, enum layout_tool tool)
{
	if (tool == LAYOUT_XML)
		layout_print_xml(out, plan);
	else
		objects_print(out, (const struct layout_object *const *)plan->object, plan->n,
			      tool == LAYOUT_CRM);
}

void layout_print_begin(FILE *out, enum layout_tool tool)
{
	if (tool == LAYOUT_CRM)
		fputs("grep -v '^ *#' <<'END' | crm configure load update -\n", out);
	else if (tool == LAYOUT_PCS)
		fputs("cib=$(mktemp) && trap 'rm -f \"$cib\" \"$cib.before\"' EXIT\n"
		      "pcs cluster cib \"$cib\"\n"
		      "cp \"$cib\" \"$cib.before\"\n\n",
		      out);
	else
		fputs("cibadmin --modify --allow-create --scope configuration --xml-pipe <<'END'\n",
		      out);
}

void layout_print_end(FILE *out, enum layout_tool tool)
{
	fputs(tool == LAYOUT_PCS ? "\npcs cluster cib-push \"$cib\" diff-against=\"$cib.before\"\n"
				 : "END\n",
	      out);
}
