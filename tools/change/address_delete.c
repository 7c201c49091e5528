/* SPDX-License-Identifier: GPL-3.0-or-later */
/* address_delete.c: takes addresses out of all constraints, sets, bans, groups and tags, in one transaction */
#include "config.h"
#include "address_config.h"

#include <stdlib.h>
#include <strings.h>

bool refers_to(const xmlNode *constraint, const char *id)
{
	return is_same(attr_of(constraint, "rsc"), id) ||
	       is_same(attr_of(constraint, "with-rsc"), id) ||
	       is_same(attr_of(constraint, "first"), id) ||
	       is_same(attr_of(constraint, "then"), id);
}

/* Whether the set orders or colocates its own members. Sets are sequential by default. */
static bool relates_members(const xmlNode *set)
{
	const char *sequential = attr_of(set, "sequential");
	const xmlNode *first = child_of(set, "resource_ref");

	return !is_same(sequential, "false") && !is_same(sequential, "0") && first != NULL &&
	       next_of(first->next, "resource_ref") != NULL;
}

/* Whether the constraint says nothing any more */
static bool sets_prune(xmlNode *constraint, const char *id)
{
	bool is_changed = false;
	size_t left = 0;

	for (xmlNode *set = child_of(constraint, "resource_set"), *next; set != NULL; set = next) {
		xmlNode *member = child_named(set, "resource_ref", id);

		next = next_of(set->next, "resource_set");
		is_changed |= member != NULL;
		if (member != NULL)
			edit_delete(member);
		if (member != NULL && child_of(set, "resource_ref") == NULL)
			edit_delete(set);
		else
			left++;
	}
	if (left == 1 &&
	    (is_element(constraint, "rsc_order") || is_element(constraint, "rsc_colocation")))
		return is_changed && !relates_members(child_of(constraint, "resource_set"));
	return is_changed && left == 0;
}

static void references_delete(xmlDoc *doc, const char *id);

/* Deletes the member of a group or tag, and that too if it was the last */
static void member_delete(xmlDoc *doc, xmlNode *parent, const char *element, const char *id)
{
	xmlNode *member = child_named(parent, element, id);
	char *parent_id;

	if (member == NULL)
		return;
	edit_delete(member);
	if (child_of(parent, element) != NULL || attr_of(parent, "id") == NULL)
		return;
	parent_id = text_copy(attr_of(parent, "id"));
	edit_delete(parent);
	references_delete(doc, parent_id);
	free(parent_id);
}

static xmlNode *parent_find(xmlNode *section, const char *element, const char *id)
{
	FOR_EACH_CHILD (parent, section, NULL)
		if (child_named(parent, element, id) != NULL)
			return parent;
	return NULL;
}

static void references_delete(xmlDoc *doc, const char *id)
{
	xmlNode *tag;

	for (xmlNode *n = child_of(edit_section(doc, "constraints"), NULL), *next; n != NULL;
	     n = next) {
		next = next_of(n->next, NULL);
		if (refers_to(n, id) || sets_prune(n, id))
			edit_delete(n);
	}
	while ((tag = parent_find(edit_section(doc, "tags"), "obj_ref", id)) != NULL)
		member_delete(doc, tag, "obj_ref", id);
}

static void primitive_delete(xmlDoc *doc, const char *id)
{
	xmlNode *resources = edit_section(doc, "resources");
	xmlNode *group = parent_find(resources, "primitive", id);

	member_delete(doc, group != NULL ? group : resources, "primitive", id);
	references_delete(doc, id);
	bans_drop(doc, id);
}

bool goes_with_addresses(const struct cib_primitive *p, json *steps)
{
	const char *ip = cib_is_nfs(p) || cib_is_events(p) ? cib_param(p, "ip").text : NULL;

	FOR_EACH_IN (step, ip != NULL ? steps : NULL)
		if (strcasecmp(ip, field_text(step, "address", "")) == 0)
			return true;
	return false;
}

xmlDoc *addresses_delete(const struct cluster_state *state, json *steps)
{
	xmlDoc *after = edit_copy(state->cib->doc);

	FOR_EACH_IN (step, steps)
		primitive_delete(after, field_text(step, "resource", ""));
	FOR_EACH_PRIMITIVE (p, state->cib)
		if (goes_with_addresses(p, steps))
			primitive_delete(after, p->id);
	return after;
}

bool resources_delete(const struct operation *o, json *steps, char why[WHY_SIZE])
{
	xmlDoc *after = addresses_delete(&o->state, steps);
	bool is_done = pacemaker_change(o, o->state.cib->doc, after, why);

	xmlFreeDoc(after);
	return is_done;
}
