/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * cib_rule.c: whether a set of values with a <rule> applies (Pacemaker Explained,
 * "Rules"), and so which value a setting has.
 *
 * Expressions about the resource's agent or the operation are evaluated here. The time and the
 * attributes of a node are not: such a set may count, and the setting's value is then open. In meta
 * attributes and in the cluster's options an expression about a node never holds, as there is none.
 *
 * An expression without a provider holds for all providers from Pacemaker 3.0 on, before that only
 * for agents that have none: open as well.
 */
#include "config.h"
#include "cib_private.h"

static bool is_other(const char *wanted, const char *has)
{
	return wanted != NULL && (has == NULL || strcmp(wanted, has) != 0);
}

static enum truth resource_matches(const xmlNode *e, const struct cib_about *about)
{
	const struct cib_primitive *p = about->primitive;
	const char *provider = attr_of(e, "provider");

	if (!about->is_resource || is_other(attr_of(e, "class"), p != NULL ? p->cls : NULL) ||
	    is_other(provider, p != NULL ? p->provider : NULL) ||
	    is_other(attr_of(e, "type"), p != NULL ? p->type : NULL))
		return NO;
	return provider == NULL && p != NULL && p->provider != NULL ? MAYBE : YES;
}

static enum truth operation_matches(const xmlNode *e, const struct cib_about *about)
{
	const char *name = attr_of(e, "name"), *interval = attr_of(e, "interval");

	if (about->op == NULL || name == NULL || strcmp(name, about->op) != 0)
		return NO;
	return interval == NULL || cib_time_ms(interval, 0) == about->interval_ms ? YES : NO;
}

static enum truth rule_holds(const xmlNode *rule, const struct cib_about *about)
{
	const char *combine = attr_of(rule, "boolean-op");
	bool is_or = combine != NULL && strcmp(combine, "or") == 0;
	enum truth all = is_or ? NO : YES;

	if (attr_of(rule, "id-ref") != NULL)
		return MAYBE;
	FOR_EACH_CHILD (e, rule, NULL) {
		enum truth one = is_element(e, "rule")		   ? rule_holds(e, about)
				 : is_element(e, "rsc_expression") ? resource_matches(e, about)
				 : is_element(e, "op_expression")  ? operation_matches(e, about)
				 : is_element(e, "expression")	   ? about->is_on_node ? MAYBE : NO
								   : MAYBE;

		if (is_or ? one > all : one < all)
			all = one;
	}
	return all;
}

static enum truth set_counts(const xmlNode *set, const struct cib_about *about)
{
	enum truth any = NO;

	if (set == NULL)
		return YES;
	FOR_EACH_CHILD (rule, set, "rule") {
		enum truth one = rule_holds(rule, about);

		if (one > any)
			any = one;
	}
	return any;
}

bool cib_value_find(const struct cib_pair *pairs, size_t n, const char *name,
		    const struct cib_about *about, struct cib_value *value)
{
	for (size_t i = 0; i < n && value->text == NULL; i++) {
		enum truth counts;

		if (strcmp(pairs[i].name, name) != 0)
			continue;
		counts = set_counts(pairs[i].ruled, about);
		if (counts == YES)
			value->text = pairs[i].value;
		else if (counts == MAYBE && value->open_set == NULL)
			value->open_set = attr_of(pairs[i].ruled, "id");
	}
	return value->text != NULL;
}

struct cib_value cib_meta(const struct cib *cib, const struct cib_primitive *p, const char *name)
{
	const struct cib_about about = { .is_resource = true, .primitive = p };
	struct cib_value value = { .text = NULL };

	if (!cib_value_find(p->meta, p->n_meta, name, &about, &value))
		(void)cib_value_find(cib->rsc_defaults, cib->n_rsc_defaults, name, &about, &value);
	return value;
}

struct cib_value cib_clone_meta(const struct cib *cib, const struct cib_primitive *p,
				const char *name)
{
	const struct cib_about about = { .is_resource = true };
	struct cib_value value = { .text = NULL };

	if (!cib_value_find(p->clone_meta, p->n_clone_meta, name, &about, &value))
		(void)cib_value_find(cib->rsc_defaults, cib->n_rsc_defaults, name, &about, &value);
	return value;
}

struct cib_value cib_param(const struct cib_primitive *p, const char *name)
{
	const struct cib_about about = { .is_resource = true, .is_on_node = true, .primitive = p };
	struct cib_value value = { .text = NULL };

	(void)cib_value_find(p->params, p->n_params, name, &about, &value);
	return value;
}

struct cib_value cib_op_value(const struct cib *cib, const struct cib_primitive *p,
			      const struct cib_op *op, const char *op_name, const char *name)
{
	const struct cib_about about = {
		.is_resource = true,
		.primitive = p,
		.op = op_name,
		.interval_ms = op != NULL ? cib_time_ms(op->interval, 0) : 0,
	};
	struct cib_value value = { .text = NULL };

	if (op != NULL)
		value.text = strcmp(name, "timeout") == 0 ? op->timeout : op->on_fail;
	if (value.text == NULL && op != NULL)
		(void)cib_value_find(op->meta, op->n_meta, name, &about, &value);
	if (value.text == NULL)
		(void)cib_value_find(cib->op_defaults, cib->n_op_defaults, name, &about, &value);
	return value;
}
