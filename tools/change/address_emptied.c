/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * address_emptied.c: writes the rules by which addresses avoid a node that stays empty (address_config.h).
 *
 * A rule has no effect while no node has its attribute. So it is never taken out again, and a reboot needs no clean-up.
 */
#include "config.h"
#include "address_config.h"

/* The rule has to lower the score of a resource that has one. A group's score reaches only its first member
 * (pcmk__group_apply_location() of Pacemaker 2.1.5 and 3.0), so a later member may have none. */
static const char *scored_resource(xmlDoc *doc, const struct cib_primitive *address)
{
	FOR_EACH_CHILD (location, edit_section(doc, "constraints"), "rsc_location") {
		const xmlNode *rule = child_of(location, "rule");

		if (attr_is(location, "rsc", address->id) &&
		    cib_score(attr_of(rule != NULL ? rule : location, "score")) > 0)
			return address->id;
	}
	return outermost(address);
}

static bool has_rule(xmlDoc *doc, const struct layout_plan *plan, const char *resource)
{
	FOR_EACH_CHILD (location, edit_section(doc, "constraints"), "rsc_location") {
		const xmlNode *expression = child_of(child_of(location, "rule"), "expression");

		if (expression != NULL && attr_is(location, "rsc", resource) &&
		    attr_is(expression, "attribute", LAYOUT_EMPTIED))
			return true;
	}
	for (size_t i = 0; i < plan->n; i++)
		if (is_same(plan->object[i]->members[0], resource))
			return true;
	return false;
}

static void rule_plan(struct layout_plan *plan, xmlDoc *doc, const struct cib_primitive *address)
{
	const char *resource = scored_resource(doc, address);
	struct layout_object *rule;

	if (has_rule(doc, plan, resource))
		return;
	rule = layout_emptied_rule(plan, resource);
	while (edit_has_id(doc, rule->id)) {
		char *longer = text_format("%s_", rule->id);

		free(rule->id);
		rule->id = longer;
	}
}

xmlDoc *emptied_rules_add(xmlDoc *doc, const struct cib *except)
{
	struct cib *cib = edit_read(doc);
	bool *is_address = zeroed(cib->n_primitives, sizeof(bool));
	struct layout_plan plan = { .n = 0 };

	if (cib_movable(cib, is_address) != 0)
		abort();
	FOR_EACH_PRIMITIVE (p, cib)
		if (is_address[p - cib->primitives] &&
		    (except == NULL || primitive_named(except, p->id) == NULL))
			rule_plan(&plan, doc, p);
	if (plan.n > 0)
		doc = edit_merge(doc, &plan);
	layout_free(&plan);
	free(is_address);
	cib_free(cib);
	return doc;
}

xmlDoc *emptied_rules_extend(xmlDoc *after, const struct cib *before)
{
	FOR_EACH_MEMBER_NODE (n, before) {
		if (node_stays_empty(n))
			return emptied_rules_add(after, before);
	}
	return after;
}
