/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * cib_fix_op.c: the commands that change one option of a resource's operation, and nothing else.
 *
 * crmsh has one for that, `configure set`. pcs has none: `resource update ID op NAME ...` removes the first operation of
 * that name and role, and makes a new one of what it is given (resource_update() in pcs/resource.py, 0.11 and 0.12). So
 * it is given all options that are set. That does not work for one of several such operations, or for one that contains
 * sets of values. And neither shell finds an operation that belongs to a template or to another resource. In these
 * cases the fix uses Pacemaker's own cibadmin.
 */
#include "config.h"
#include "cib_check.h"
#include "lib/cib/cib_xml.h"

#include <stdio.h>

struct words {
	char text[CIB_TEXT_SIZE / 2];
	size_t len;
	bool is_whole;
};

static void words_add(struct words *w, const char *name, const char *value)
{
	struct cib_word word = cib_word(value);
	int n = snprintf(w->text + w->len, sizeof(w->text) - w->len, " %s=%s", name, word.text);

	/* cib_word() writes NAME in place of a text that is too long */
	w->is_whole = w->is_whole && n > 0 && w->len + (size_t)n < sizeof(w->text) &&
		      (word.text[0] == '\'' || strcmp(word.text, value) == 0);
	if (w->is_whole)
		w->len += (size_t)n;
}

/* Whether the operation is defined in the resource itself */
static bool is_own(const struct cib_primitive *p, const struct cib_op *op)
{
	const xmlNode *of = op->xml->parent != NULL ? op->xml->parent->parent : NULL;
	const char *id = of != NULL && is_element(of, "primitive") ? attr_of(of, "id") : NULL;

	return id != NULL && p->id != NULL && strcmp(id, p->id) == 0;
}

static bool is_only_one(const struct cib_primitive *p, const struct cib_op *op)
{
	for (size_t i = 0; i < p->n_ops; i++) {
		const struct cib_op *other = &p->ops[i];

		if (other->xml != op->xml && other->name != NULL && op->name != NULL &&
		    strcmp(other->name, op->name) == 0)
			return false;
	}
	return true;
}

/* The arguments for pcs: all options of the operation, with the new value for this one */
static struct words options_of(const struct cib_primitive *p, const struct cib_op *op,
			       const char *option, const char *value)
{
	struct words w = { .is_whole = is_own(p, op) && is_only_one(p, op) &&
				       child_of(op->xml, NULL) == NULL };

	for (const xmlAttr *a = op->xml->properties; a != NULL; a = a->next) {
		const char *name = (const char *)a->name;

		if (strcmp(name, "id") != 0 && strcmp(name, "name") != 0 &&
		    strcmp(name, option) != 0)
			words_add(&w, name, attr_of(op->xml, name));
	}
	words_add(&w, option, value);
	return w;
}

void check_fix_op_alone(const struct check *c, const struct cib_op *op, const char *option,
			const char *value)
{
	const struct cib_word id = cib_word(attr_of(op->xml, "id"));

	if (id.text[0] != '\'') /* no valid id has anything to quote */
		cib_findings_cure(c->f, "cibadmin --modify --xml-text '<op id=\"%s\" %s=\"%s\"/>'",
				  id.text, option, value);
}

void check_fix_op(const struct check *c, const struct cib_primitive *p, const struct cib_op *op,
		  const char *op_name, const char *option, const char *value)
{
	struct cib_word id = cib_word(p->id);
	struct words w;

	if (op == NULL) {
		cib_findings_cure(c->f,
				  "add 'op %s interval=0 %s=%s' (crm configure edit %s); with pcs: "
				  "pcs resource update %s op %s %s=%s",
				  op_name, option, value, id.text, id.text, op_name, option, value);
		return;
	}
	w = options_of(p, op, option, value);
	if (w.is_whole)
		cib_findings_cure(c->f,
				  "crm configure set %s.%s.%s %s; with pcs: pcs resource update %s "
				  "op %s%s",
				  id.text, op_name, option, value, id.text, op_name, w.text);
	else
		check_fix_op_alone(c, op, option, value);
}
