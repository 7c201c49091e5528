/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * anchors.c: finds the resources that decide where a mount runs (layout.h).
 *
 * Pacemaker places a resource after those with which it is colocated, so a preference has to be given to the start of
 * that chain. A clone that runs on all nodes decides nothing, but its promoted instance does. cib_graph.c says how
 * resource sets are read.
 */
#include "config.h"
#include "plan.h"

#include <strings.h>
#include "lib/cib/cib_xml.h"

#define CHAIN_MAX 64

struct chain {
	const struct cib *cib;
	struct layout_anchor link[CHAIN_MAX];
	size_t n;
	size_t at;	/* the link whose colocations are being read */
	bool is_placed; /* ... and whether another resource places it */
};

static bool is_id(const char *id, const char *other)
{
	return id != NULL && other != NULL && strcmp(id, other) == 0;
}

/* Returns a primitive that has this id or is inside it, or NULL. */
static const struct cib_primitive *primitive_in(const struct cib *cib, const char *id)
{
	for (size_t i = 0; i < cib->n_primitives; i++) {
		const struct cib_primitive *p = &cib->primitives[i];

		if (is_id(id, p->id) || is_id(id, p->group_id) || is_id(id, p->clone_id))
			return p;
	}
	return NULL;
}

static bool is_promoted(const char *role)
{
	return role != NULL &&
	       (strcasecmp(role, "Promoted") == 0 || strcasecmp(role, "Master") == 0);
}

static bool is_mandatory(const char *score)
{
	return cib_score(score) >= cib_score("INFINITY");
}

/* Follows one colocation, if its dependent resource is the current link. */
static void colocation_follow(struct chain *c, const char *dependent, const char *primary,
			      const char *role)
{
	const struct cib_primitive *p = primitive_in(c->cib, dependent), *with;
	const char *id;

	if (p == NULL || !is_id(attr_of(p->xml, "id"), c->link[c->at].id))
		return;
	with = primitive_in(c->cib, primary);
	if (with == NULL || with->xml == p->xml || with->is_in_bundle ||
	    (with->clone_id != NULL && !is_promoted(role)))
		return;
	id = attr_of(with->xml, "id");
	c->is_placed = true;
	for (size_t i = 0; i < c->n; i++)
		if (is_id(id, c->link[i].id))
			return;
	if (id != NULL && c->n < CHAIN_MAX)
		c->link[c->n++] =
		    (struct layout_anchor){ id, with->clone_id != NULL ? role : NULL };
}

static void set_follow(struct chain *c, const xmlNode *colocation, const xmlNode *set)
{
	const char *score = attr_of(colocation, "score"), *own = attr_of(set, "score");
	const xmlNode *next = is_mandatory(score) ? next_of(set->next, "resource_set") : NULL;
	bool is_chain = cib_is_true(attr_of(set, "sequential"), true) &&
			is_mandatory(own != NULL ? own : score);
	const char *before = NULL;

	FOR_EACH_CHILD (member, set, "resource_ref") {
		const char *id = attr_of(member, "id");

		if (is_chain)
			colocation_follow(c, id, before, attr_of(set, "role"));
		FOR_EACH_CHILD (primary, next, "resource_ref")
			colocation_follow(c, id, attr_of(primary, "id"), attr_of(next, "role"));
		before = id;
	}
}

size_t layout_anchors_find(const struct cib *cib, const struct cib_primitive *mount,
			   struct layout_anchor anchors[LAYOUT_ANCHORS_MAX])
{
	const xmlNode *constraints = child_of(cib_configuration(cib), "constraints");
	struct chain c = { .cib = cib, .link = { { attr_of(mount->xml, "id"), NULL } }, .n = 1 };
	size_t n = 0;

	for (; c.at < c.n && n < LAYOUT_ANCHORS_MAX && mount->clone_id == NULL; c.at++) {
		c.is_placed = false;
		FOR_EACH_CHILD (colocation, constraints, "rsc_colocation") {
			if (is_mandatory(attr_of(colocation, "score")))
				colocation_follow(&c, attr_of(colocation, "rsc"),
						  attr_of(colocation, "with-rsc"),
						  attr_of(colocation, "with-rsc-role"));
			FOR_EACH_CHILD (set, colocation, "resource_set")
				set_follow(&c, colocation, set);
		}
		if (!c.is_placed)
			anchors[n++] = c.link[c.at];
	}
	return n;
}
