/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * cib_waits.c: orders that start addresses after smbd's clone, and so make them wait for the starts on all nodes.
 * tools/layout/addresses.c has what replaces them. An order that is about other resources too is left alone.
 */
#include "config.h"
#include "cib_check.h"

#include <stdlib.h>
#include "fix_layout.h"
#include "lib/cib/cib_graph.h"
#include "lib/cib/cib_xml.h"
#include "tools/layout/layout.h"

struct waits {
	const struct check *c;
	const struct cib_primitive *smbd;
	const bool *is_with_smbd;
	struct layout_plan plan; /* the rules that the addresses lack */
	struct layout_object *order;
	bool is_by_setup;
};

static bool is_start(const xmlNode *n, const char *name)
{
	return attr_of(n, name) == NULL || attr_is(n, name, "start");
}

static bool is_marked(const struct waits *w, const struct cib_primitive *p)
{
	return cib_is_true(cib_meta(w->c->cib, p, LAYOUT_MARK).text, false);
}

/* Adds the resource to the order of stops. False: it is neither a service address nor a group of them. */
static bool address_add(struct waits *w, const xmlNode *order, const char *id)
{
	const struct cib *cib = w->c->cib;
	bool has_any = false, has_rule = true;

	for (size_t i = 0; i < cib->n_primitives; i++) {
		const struct cib_primitive *p = &cib->primitives[i];

		if (!attr_is(p->xml, "id", id))
			continue;
		if (!cib_is_address(p) || p->clone_id != NULL || !w->is_with_smbd[i])
			return false;
		has_any = true;
		has_rule &= cib_has_ready_rule(cib, p, w->smbd);
		w->is_by_setup &= is_marked(w, p) && !p->is_in_group;
	}
	if (!has_any)
		return false;
	if (w->order == NULL)
		w->order = layout_stop_order(&w->plan, attr_of(order, "id"), id, w->smbd->clone_id);
	else
		layout_member(w->order, id);
	if (!has_rule)
		fix_plan_ready_rule(&w->plan, id, w->smbd->id);
	return true;
}

static bool names_smbd(const struct waits *w, const xmlNode *n, const char *attribute)
{
	return attr_is(n, attribute, w->smbd->clone_id) || attr_is(n, attribute, w->smbd->id);
}

/* Whether the order does nothing but start service addresses after smbd */
static bool order_read(struct waits *w, const xmlNode *order)
{
	const xmlNode *first = child_of(order, "resource_set"), *second, *smbd;

	if (first == NULL)
		return names_smbd(w, order, "first") && is_start(order, "first-action") &&
		       is_start(order, "then-action") &&
		       address_add(w, order, attr_of(order, "then"));
	second = next_of(first->next, "resource_set");
	smbd = child_of(first, "resource_ref");
	if (second == NULL || next_of(second->next, "resource_set") != NULL || smbd == NULL ||
	    !names_smbd(w, smbd, "id") || next_of(smbd->next, "resource_ref") != NULL ||
	    !is_start(first, "action") || !is_start(second, "action"))
		return false;
	FOR_EACH_CHILD (member, second, "resource_ref")
		if (!address_add(w, order, attr_of(member, "id")))
			return false;
	return w->order != NULL;
}

void check_start_orders(const struct check *c, const struct cib_primitive *smbd,
			const bool *is_with_smbd)
{
	FOR_EACH_CHILD (n, child_of(cib_configuration(c->cib), "constraints"), "rsc_order") {
		struct waits w = { c, smbd, is_with_smbd, .order = NULL };

		w.is_by_setup = is_marked(&w, smbd) && attr_is(n, "kind", "Optional") &&
				cib_is_true(attr_of(n, "symmetrical"), true);
		if (attr_of(n, "id") != NULL && order_read(&w, n)) {
			cib_findings_add(c->f, CIB_RULE_ADDRESS_WAITS, 0, "%s",
					 shown(attr_of(n, "id")));
			if (w.is_by_setup)
				cib_findings_cure(c->f, "%s", "cotdb setup");
			else
				fix_replace_order(c->f, &w.plan);
		}
		layout_free(&w.plan);
	}
}
