/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * constraints.c: compares the cluster's constraints with the wanted ones. A constraint cannot have a mark, so it is
 * known by what it says about the marked resources:
 *
 *   - One with the wanted options and resources is the wanted one, whatever its id.
 *   - One with the wanted id and options, and no foreign resource, is outdated: crmsh and pcs take a deleted resource
 *     out of its sets. It is written again. So is one of an earlier release (old_layout.c).
 *   - One with other options, or with foreign resources, is the admin's version of the wanted one, and stays.
 */
#include "config.h"
#include "old_layout.h"

#include <stdlib.h>
#include "lib/cib/cib_graph.h"
#include "lib/cib/link_attribute.h"
#include "tools/change/address_config.h"

struct comparison {
	struct setup *s;
	struct texts own; /* ids of the file server's resources */
	struct constraints existing;
	struct layout_plan written; /* borrows its objects */
	struct texts added, updated, deleted, kept;
};

static const char *const resource_attributes[] = { "rsc", "with-rsc", "first", "then" };

void constraint_resources(xmlDoc *doc, const xmlNode *constraint, struct texts *ids)
{
	const char *pattern = attr_of(constraint, "rsc-pattern");

	for (size_t i = 0; i < COUNT(resource_attributes); i++)
		if (attr_of(constraint, resource_attributes[i]) != NULL)
			texts_add_once(ids, attr_of(constraint, resource_attributes[i]));
	FOR_EACH_CHILD (set, constraint, "resource_set")
		FOR_EACH_CHILD (member, set, "resource_ref")
			if (attr_of(member, "id") != NULL)
				texts_add_once(ids, attr_of(member, "id"));
	FOR_EACH_CHILD (n, pattern != NULL ? edit_section(doc, "resources") : NULL, NULL)
		if (attr_of(n, "id") != NULL && cib_pattern_matches(pattern, attr_of(n, "id")))
			texts_add_once(ids, attr_of(n, "id"));
}

static const char *attr_or(const xmlNode *n, const char *name, const char *dflt)
{
	const char *value = n != NULL ? attr_of(n, name) : NULL;

	return value != NULL ? value : dflt;
}

/* The node attributes of cotdb's agents end with the id of a resource */
static const char *attribute_stem(const char *attribute)
{
	static const char *const stems[] = { LINK_ATTRIBUTE, CIB_SMBD_ATTRIBUTE };

	for (size_t i = 0; i < COUNT(stems); i++)
		if (strncmp(attribute, stems[i], strlen(stems[i])) == 0)
			return stems[i];
	return attribute;
}

static const char *action_of(const xmlNode *order)
{
	return attr_or(order, "first-action",
		       attr_or(child_of(order, "resource_set"), "action", "start"));
}

static long score_of(const xmlNode *n)
{
	return cib_score(attr_or(n, "score", attr_or(child_of(n, "rule"), "score", NULL)));
}

const char *constraint_base(const xmlNode *n)
{
	const xmlNode *set = child_of(n, "resource_set");
	const bool is_for_stops = cib_order_is_for_stops(n);

	if (set == NULL)
		return attr_or(n, is_for_stops ? "then" : "first", attr_of(n, "with-rsc"));
	while ((is_for_stops || is_element(n, "rsc_colocation")) &&
	       next_of(set->next, "resource_set") != NULL)
		set = next_of(set->next, "resource_set");
	return is_element(n, "rsc_location") ? NULL
					     : attr_or(child_of(set, "resource_ref"), "id", NULL);
}

static struct constraint constraint_read(xmlDoc *resources, xmlNode *n)
{
	xmlNode *rule = child_of(n, "rule"), *expression = child_of(rule, NULL);
	struct constraint c = { n, attr_or(n, "id", ""),
				.attribute = attr_or(expression, "attribute", ""),
				.action = action_of(n), .score = score_of(n) };

	c.topic = text_format("%s %d %s %s", (const char *)n->name, score_of(n) < 0,
			      attribute_stem(c.attribute), attr_or(expression, "value", ""));
	c.options = text_format(
	    "%s %ld %s %s %s %s %s %s %s %s %lu", c.topic, score_of(n),
	    attr_or(n, "kind", "Mandatory"), attr_or(n, "symmetrical", "true"), action_of(n),
	    attr_or(n, "rsc-role", "Started"), attr_or(n, "with-rsc-role", "Started"),
	    attr_or(n, "influence", ""), attr_or(n, "resource-discovery", "always"),
	    attr_or(expression, "operation", ""), rule != NULL ? xmlChildElementCount(rule) : 0);
	constraint_resources(resources, n, &c.resources);
	c.base = score_of(n) >= 0 ? constraint_base(n) : NULL;
	return c;
}

static struct constraints constraints_read(xmlDoc *resources, xmlNode *section)
{
	struct constraints all = { allocated(calloc(
				       (section != NULL ? xmlChildElementCount(section) : 0) + 1,
				       sizeof(*all.of))),
				   0 };

	FOR_EACH_CHILD (n, section, NULL)
		all.of[all.n++] = constraint_read(resources, n);
	return all;
}

static void constraints_free(struct constraints *all)
{
	for (size_t i = 0; i < all->n; i++) {
		free(all->of[i].topic);
		free(all->of[i].options);
		texts_free(&all->of[i].resources);
	}
	free(all->of);
}

static bool has_same_options(const struct constraint *c, const struct constraint *wanted)
{
	const bool is_reversed = wanted->base != NULL && texts_have(&c->resources, wanted->base) &&
				 !is_same(c->base, wanted->base);

	return !is_reversed && strcmp(c->options, wanted->options) == 0;
}

/* How many of the constraint's resources are in the list */
static size_t common_count(const struct constraint *c, const struct texts *ids)
{
	size_t n = 0;

	for (size_t i = 0; i < c->resources.n; i++)
		n += texts_have(ids, c->resources.text[i]);
	return n;
}

/* wanted may be NULL */
static bool has_foreign_resource(const struct comparison *cmp, const struct constraint *c,
				 const struct constraint *wanted)
{
	for (size_t i = 0; i < c->resources.n; i++) {
		const char *id = c->resources.text[i];

		if (!texts_have(&cmp->own, id) &&
		    (wanted == NULL || !texts_have(&wanted->resources, id)) &&
		    !old_layout_matches_name(c, id))
			return true;
	}
	return false;
}

static void obsolete_delete(struct comparison *cmp, const struct constraints *wanted)
{
	for (size_t i = 0; i < cmp->existing.n; i++) {
		struct constraint *c = &cmp->existing.of[i];

		if (!old_layout_is_obsolete(cmp->s, c, wanted) ||
		    has_foreign_resource(cmp, c, nullptr))
			continue;
		texts_add(&cmp->deleted, "%s", c->id);
		edit_delete(c->xml);
		c->xml = NULL;
	}
}

/* Takes id */
static void object_write(struct comparison *cmp, struct layout_object *o, char *id,
			 struct texts *list)
{
	free(o->id);
	o->id = id;
	cmp->written.object[cmp->written.n++] = o;
	texts_add(list, "%s", id);
}

static bool same_match(struct comparison *cmp, const struct constraint *w, struct layout_object *o)
{
	for (struct constraint *c = cmp->existing.of; c < cmp->existing.of + cmp->existing.n; c++) {
		if (c->xml == NULL || c->is_matched || !has_same_options(c, w) ||
		    c->resources.n != w->resources.n ||
		    common_count(c, &w->resources) != c->resources.n)
			continue;
		c->is_matched = true;
		if (strcmp(c->attribute, w->attribute) != 0 || constraint_has_old_pattern(c->xml))
			object_write(cmp, o, text_copy(c->id), &cmp->updated);
		return true;
	}
	return false;
}

/* A ban is known by its node, because its number depends on the order of the voters */
static bool similar_match(struct comparison *cmp, const struct constraint *w,
			  struct layout_object *o)
{
	for (struct constraint *c = cmp->existing.of; c < cmp->existing.of + cmp->existing.n; c++) {
		size_t n_common;
		bool is_namesake;

		if (c->xml == NULL || c->is_matched || strcmp(c->topic, w->topic) != 0)
			continue;
		n_common = common_count(c, &w->resources);
		is_namesake =
		    n_common > 0 && (o->pattern != NULL ? attr_of(c->xml, "rsc-pattern") != NULL
							: strcmp(c->id, w->id) == 0);
		if (!is_namesake && n_common < w->resources.n)
			continue;
		if ((old_layout_is_start_order(c, w) && n_common == c->resources.n) ||
		    (is_namesake && has_same_options(c, w) && !has_foreign_resource(cmp, c, w))) {
			c->is_matched = true;
			object_write(cmp, o, text_copy(c->id), &cmp->updated);
		} else {
			texts_add_once(&cmp->kept, c->id);
		}
		return true;
	}
	return false;
}

static char *id_choose(const struct comparison *cmp, const char *wanted)
{
	char *id = text_copy(wanted);

	for (unsigned int n = 2; edit_has_id(cmp->s->after, id) || texts_have(&cmp->added, id);
	     n++) {
		free(id);
		id = text_format("%s_%u", wanted, n);
	}
	return id;
}

static void objects_match(struct comparison *cmp, const struct layout_plan *objects)
{
	xmlDoc *doc = edit_merge(NULL, objects);
	struct constraints wanted =
	    constraints_read(cmp->s->after, edit_section(doc, "constraints"));

	obsolete_delete(cmp, &wanted);
	for (size_t i = 0; i < wanted.n; i++)
		wanted.of[i].is_matched = same_match(cmp, &wanted.of[i], objects->object[i]);
	for (size_t i = 0; i < wanted.n; i++)
		if (!wanted.of[i].is_matched &&
		    !similar_match(cmp, &wanted.of[i], objects->object[i]))
			object_write(cmp, objects->object[i], id_choose(cmp, wanted.of[i].id),
				     &cmp->added);
	constraints_free(&wanted);
	xmlFreeDoc(doc);
}

static void own_list(xmlDoc *doc, struct texts *ids)
{
	struct cib *cib = edit_read(doc);
	struct setup_owned owned;

	owned_find(cib, &owned);
	owned_list(cib, &owned, ids);
	owned_free(&owned);
	cib_free(cib);
}

void constraints_compare(struct setup *s, struct layout_plan *wanted)
{
	struct layout_plan objects = { .object = allocated(calloc(wanted->n + 1, sizeof(void *))) };
	struct comparison cmp = {
		.s = s,
		.existing = constraints_read(s->after, edit_section(s->after, "constraints")),
		.written.object = allocated(calloc(wanted->n + 1, sizeof(void *))),
	};
	struct texts *lists[] = { &cmp.own, &cmp.added, &cmp.updated, &cmp.deleted, &cmp.kept };

	for (size_t i = 0; i < wanted->n; i++)
		if (wanted->object[i]->kind >= LAYOUT_ORDER)
			objects.object[objects.n++] = wanted->object[i];
	own_list(s->after, &cmp.own);
	objects_match(&cmp, &objects);
	constraints_free(&cmp.existing);
	s->after = edit_merge(s->after, &cmp.written);
	if (s->stage != SETUP_NEW) {
		plan_add_list(s, "Pacemaker: delete the outdated constraints", &cmp.deleted);
		plan_add_list(s, "Pacemaker: add the constraints", &cmp.added);
	}
	plan_add_list(s, "Pacemaker: update the constraints", &cmp.updated);
	for (size_t i = 0; i < cmp.kept.n; i++)
		texts_add(&s->kept, "Pacemaker: the constraint %s", cmp.kept.text[i]);
	for (size_t i = 0; i < COUNT(lists); i++)
		texts_free(lists[i]);
	free(cmp.written.object);
	free(objects.object);
}
