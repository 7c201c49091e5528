/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * resources.c: compares the cluster's resources and properties with the wanted ones. One that is missing is made. One
 * that exists only gets its mark, and an address also a failure-timeout, because meta attributes restart nothing. Any
 * other difference is the admin's, and a new parameter would restart the resource.
 */
#include "config.h"
#include "compare.h"

#include <stdlib.h>

static bool has_operation(const struct cib *cib, const struct cib_primitive *p,
			  const struct layout_op *wanted)
{
	for (size_t i = 0; i < p->n_ops; i++) {
		const struct cib_op *op = &p->ops[i];

		if (op->is_enabled && is_same(op->name, wanted->name) &&
		    cib_time_ms(op->interval, 0) == wanted->interval_s * UINT64_C(1000) &&
		    cib_timeout_ms(cib_op_value(cib, p, op, op->name, "timeout").text, 0) ==
			wanted->timeout_s * UINT64_C(1000) &&
		    (!wanted->is_fenced ||
		     is_same(cib_op_value(cib, p, op, op->name, "on-fail").text, "fence")))
			return true;
	}
	return false;
}

static void setting_compare(struct texts *changes, const struct layout_pair *wanted,
			    const char *value)
{
	if (value == NULL)
		texts_add(changes, "no %s", wanted->name);
	else if (strcmp(value, wanted->value) != 0)
		texts_add(changes, "%s=%s", wanted->name, value);
}

/* winbindd.c sees to the parameter winbindd */
static void primitive_compare(struct setup *s, const struct cib_primitive *p,
			      const struct layout_object *o)
{
	struct texts changes = { .n = 0 };
	char *all;

	for (const struct layout_pair *a = o->params.pair; a < o->params.pair + o->params.n; a++)
		if (strcmp(a->name, "winbindd") != 0)
			setting_compare(&changes, a, cib_param(p, a->name).text);
	for (const struct layout_pair *a = o->meta.pair; a < o->meta.pair + o->meta.n; a++)
		if (strcmp(a->name, LAYOUT_MARK) != 0)
			setting_compare(&changes, a, cib_meta(s->cib, p, a->name).text);
	if (p->clone_id != NULL &&
	    !cib_is_true(cib_clone_meta(s->cib, p, "interleave").text, false))
		texts_add(&changes, "no interleave");
	for (size_t i = 0; i < o->n_ops; i++)
		if (!has_operation(s->cib, p, &o->op[i]))
			texts_add(&changes, "its own %s operation", o->op[i].name);
	if (p->is_stopped && !pacemaker_holds_smbd(s->cib))
		texts_add(&changes, "target-role=Stopped");
	all = texts_join(&changes, ", ");
	if (changes.n > 0)
		texts_add(&s->kept, "Pacemaker: %s has %s", p->id, all);
	free(all);
	texts_free(&changes);
}

/* Whether the cluster has the object, which is a resource */
static bool resource_exists(struct setup *s, const struct layout_object *o,
			    const struct texts *existing, struct texts *unmarked)
{
	const struct cib_primitive *p = primitive_named(s->cib, o->id);

	if (!texts_have(existing, o->id)) {
		if (edit_has_id(s->after, o->id))
			setup_refuse(
			    s, "Pacemaker has a %s already, and setup needs that name; rename it",
			    o->id);
		return false;
	}
	if (p != NULL)
		primitive_compare(s, p, o);
	if (p != NULL && !owned_has_mark(s->cib, p)) {
		edit_meta(edit_find(s->after, o->id), LAYOUT_MARK, "true");
		texts_add(unmarked, "%s", o->id);
	}
	return true;
}

/* Any value of the admin's stays, also one from the defaults or from a group */
static void failure_timeouts_add(struct setup *s)
{
	struct texts ids = { .n = 0 };

	for (size_t i = 0; i < s->cib->n_primitives; i++) {
		const struct cib_primitive *p = &s->cib->primitives[i];
		const struct cib_value v = cib_meta(s->cib, p, "failure-timeout");

		if (!s->owned.is_own[i] || !cib_is_address(p) || v.text != NULL ||
		    v.open_set != NULL)
			continue;
		edit_meta(edit_find(s->after, p->id), "failure-timeout",
			  layout_address_failure_timeout(s->cib, p));
		texts_add(&ids, "%s", p->id);
	}
	plan_add_list(s, "Pacemaker: set the meta attribute failure-timeout on", &ids);
	texts_free(&ids);
}

static bool property_exists(struct setup *s, const struct layout_object *o)
{
	const char *value = cib_property(s->cib, o->id);

	if (value == NULL)
		texts_add(&s->plan, "Pacemaker: set %s=%s", o->id, o->value);
	else if (strcmp(value, o->value) != 0)
		texts_add(&s->kept, "Pacemaker: the property %s=%s", o->id, value);
	return value != NULL;
}

/* Puts the new members into a group that exists: smbd before all addresses, and an address at the end */
static void group_complete(struct setup *s, const struct layout_object *o,
			   const struct texts *existing)
{
	xmlNode *group = edit_find(s->after, o->id);

	for (size_t i = 0; i < o->n_members; i++) {
		xmlNode *member = edit_find(s->after, o->members[i]), *next = NULL;

		if (texts_have(existing, o->members[i]))
			continue;
		FOR_EACH_CHILD (n, i == 0 ? group : NULL, "primitive")
			if (next == NULL && texts_have(existing, attr_of(n, "id")))
				next = n;
		xmlUnlinkNode(member);
		(void)(next != NULL ? xmlAddPrevSibling(next, member) : xmlAddChild(group, member));
	}
}

/* The file server's primitives, and whatever they are in */
static void existing_list(const struct setup *s, struct texts *ids)
{
	for (size_t i = 0; i < s->cib->n_primitives; i++) {
		const struct cib_primitive *p = &s->cib->primitives[i];

		if (!s->owned.is_own[i])
			continue;
		texts_add(ids, "%s", p->id);
		texts_add_once(ids, attr_of(p->xml, "id"));
	}
}

void resources_compare(struct setup *s, struct layout_plan *wanted)
{
	struct layout_plan missing = { .object = allocated(calloc(wanted->n + 1, sizeof(void *))) };
	struct texts existing = { .n = 0 }, unmarked = { .n = 0 };
	const struct layout_object *group = NULL;

	existing_list(s, &existing);
	for (size_t i = 0; i < wanted->n; i++) {
		struct layout_object *o = wanted->object[i];

		if (o->kind >= LAYOUT_ORDER)
			continue;
		if (o->kind == LAYOUT_PROPERTY ? property_exists(s, o)
					       : resource_exists(s, o, &existing, &unmarked)) {
			group = o->kind == LAYOUT_GROUP_OF ? o : group;
			continue;
		}
		missing.object[missing.n++] = o;
		s->adds_resources |= o->kind != LAYOUT_PROPERTY;
		if (o->kind != LAYOUT_PROPERTY && s->stage != SETUP_NEW &&
		    (o->kind != LAYOUT_PRIMITIVE || strncmp(o->agent, "ocf:cotdb:", 10) == 0))
			texts_add(&s->plan, "Pacemaker: add %s, which is missing", o->id);
	}
	plan_add_list(s, "Pacemaker: set the meta attribute " LAYOUT_MARK " on", &unmarked);
	failure_timeouts_add(s);
	if (s->refusals.n == 0) {
		s->after = edit_merge(s->after, &missing);
		if (group != NULL)
			group_complete(s, group, &existing);
	}
	free(missing.object);
	texts_free(&existing);
	texts_free(&unmarked);
}
