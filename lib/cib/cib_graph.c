/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * cib_graph.c: see cib_graph.h. A point is a resource of any kind, a tag, a template, or a resource
 * set. Two marks spread from the resource where a search begins:
 *
 *   done    what is complete only when that one is: whatever contains it
 *   after   what begins only then: what a constraint puts behind a point that is done, and all that
 *           is in it; and that is done later, too
 *
 * The same holds for colocation, with "runs there" for done and "goes there" for after.
 *
 * Resource sets, as the scheduler unpacks them (pcmk_sched_ordering.c, pcmk_sched_colocation.c): the
 * members of a set are each bound to the one before, unless it has sequential=false. Of two sets in
 * a row the second is ordered after the first, but the first is placed where the second is.
 */
#include "config.h"
#include "cib_graph.h"

#include <errno.h>
#include <stdlib.h>
#include <strings.h>
#include "cib_private.h"

enum step {
	UP,    /* done -> done */
	DOWN,  /* after -> after */
	ACROSS /* done -> after */
};

struct edge {
	size_t from, to;
	enum step step;
};

struct cib_graph {
	enum cib_relation relation;
	size_t n_points;
	size_t *primitive; /* the point of each of the CIB's primitives, in their order */
	size_t n_primitives;
	struct edge *edges; /* sorted by `from` once the graph is complete */
	size_t n_edges;
	xmlHashTable *points; /* by id: the point's number + 1 */
	bool is_out_of_memory;
};

static void edge_add(struct cib_graph *g, size_t from, size_t to, enum step step)
{
	struct edge *e = list_grow((void **)&g->edges, &g->n_edges, sizeof(*e));

	if (e == NULL)
		g->is_out_of_memory = true;
	else
		*e = (struct edge){ from, to, step };
}

/* Adds an edge: the point `to` is placed or ordered relative to `from` */
static void follow(struct cib_graph *g, size_t from, size_t to)
{
	bool is_turned = g->relation == CIB_UNDER;

	edge_add(g, is_turned ? to : from, is_turned ? from : to, ACROSS);
}

static void contain(struct cib_graph *g, size_t outer, size_t inner)
{
	edge_add(g, inner, outer, UP);
	edge_add(g, outer, inner, DOWN);
}

/* Finds or adds the point with that id. A NULL id always gets a new point. */
static size_t point_of(struct cib_graph *g, const char *id)
{
	const xmlChar *key = (const xmlChar *)id;
	void *known = id != NULL ? xmlHashLookup(g->points, key) : NULL;

	if (known != NULL)
		return (size_t)(uintptr_t)known - 1;
	if (id != NULL &&
	    xmlHashAddEntry(g->points, key, (void *)(uintptr_t)(g->n_points + 1)) != 0)
		g->is_out_of_memory = true;
	return g->n_points++;
}

/* ---- what is in what ---- */

static void members_add(struct cib_graph *g, size_t before, size_t then)
{
	follow(g, before, then);
	if (g->relation == CIB_BESIDE || g->relation == CIB_UNDER)
		follow(g, then, before);
}

static void resources_add(struct cib_graph *g, const xmlNode *parent, const size_t *outer)
{
	bool is_group = is_element(parent, "group");
	size_t before = SIZE_MAX;

	FOR_EACH_CHILD (n, parent, NULL) {
		bool is_primitive = is_element(n, "primitive");
		size_t point;

		if (!is_primitive && !is_element(n, "group") && !is_element(n, "clone") &&
		    !is_element(n, "master") && !is_element(n, "bundle"))
			continue;
		point = point_of(g, attr_of(n, "id"));
		if (outer != NULL)
			contain(g, *outer, point);
		if (is_group && before != SIZE_MAX)
			members_add(g, before, point);
		before = point;
		if (!is_primitive) {
			resources_add(g, n, &point);
			continue;
		}
		if (attr_of(n, "template") != NULL)
			contain(g, point_of(g, attr_of(n, "template")), point);
		size_t *at = list_grow((void **)&g->primitive, &g->n_primitives, sizeof(*at));
		if (at == NULL)
			g->is_out_of_memory = true;
		else
			*at = point;
	}
}

static void tags_add(struct cib_graph *g, const xmlNode *tags)
{
	FOR_EACH_CHILD (tag, tags, "tag") {
		size_t point = point_of(g, attr_of(tag, "id"));

		FOR_EACH_CHILD (ref, tag, "obj_ref")
			contain(g, point, point_of(g, attr_of(ref, "id")));
	}
}

/* ---- constraints ---- */

static bool is_start(const char *action)
{
	return action == NULL || strcasecmp(action, "start") == 0 ||
	       strcasecmp(action, "promote") == 0;
}

static bool is_stop(const char *action)
{
	return action != NULL && strcasecmp(action, "stop") == 0;
}

/* then-action defaults to first-action (unpack_simple_rsc_order()) */
bool cib_order_is_for_stops(const xmlNode *order)
{
	const char *then = attr_of(order, "then-action");

	if (child_of(order, "resource_set") == NULL)
		return is_stop(attr_of(order, "action")) ||
		       (is_stop(attr_of(order, "first-action")) && (then == NULL || is_stop(then)));
	FOR_EACH_CHILD (set, order, "resource_set")
		if (!is_stop(attr_of(set, "action")))
			return false;
	return true;
}

/* Whether this order constraint, or one of its sets, counts. An order that is not symmetrical does not hold for
 * stopping. */
static bool order_counts(const struct cib_graph *g, const xmlNode *order)
{
	const char *kind = attr_of(order, "kind");

	if (kind == NULL && attr_of(order, "score") != NULL)
		kind = cib_score(attr_of(order, "score")) == 0 ? "Optional" : NULL;
	if (kind != NULL && strcasecmp(kind, "Serialize") == 0)
		return false;
	if (cib_order_is_for_stops(order) || g->relation == CIB_STOPS_FIRST)
		return cib_order_is_for_stops(order) && g->relation == CIB_STOPS_FIRST;
	if (!is_start(attr_of(order, "first-action")) || !is_start(attr_of(order, "then-action")) ||
	    !is_start(attr_of(order, "action")))
		return false;
	return g->relation == CIB_AFTER || ((kind == NULL || strcasecmp(kind, "Optional") != 0) &&
					    cib_is_true(attr_of(order, "symmetrical"), true));
}

static bool is_about_places(const struct cib_graph *g)
{
	return g->relation != CIB_AFTER && g->relation != CIB_NEEDS &&
	       g->relation != CIB_STOPS_FIRST;
}

/* Whether the colocation means the same node (not just the same value of a node attribute), and applies to any
 * instance (not just a promoted one) */
static bool is_plain(const xmlNode *colocation, const xmlNode *set)
{
	const char *by = attr_of(colocation, "node-attribute");
	const char *role = set != NULL ? attr_of(set, "role") : attr_of(colocation, "rsc-role");

	return (by == NULL || strcmp(by, "#uname") == 0) &&
	       (role == NULL || strcasecmp(role, "Started") == 0);
}

/* A colocation without a score has 0, and no effect. A resource set without one inherits its constraint's. */
static bool colocation_counts(const struct cib_graph *g, const xmlNode *colocation,
			      const xmlNode *set)
{
	const char *score = set != NULL ? attr_of(set, "score") : NULL;

	if (g->relation == CIB_ONLY_WITH && !is_plain(colocation, set))
		return false;
	return cib_score(score != NULL ? score : attr_of(colocation, "score")) >=
	       (g->relation == CIB_ONLY_WITH ? 1000000 : 1);
}

/* The same as follow() for a constraint. One about stops names the dependent resource first. */
static void link_add(struct cib_graph *g, size_t first, size_t then)
{
	if (g->relation == CIB_STOPS_FIRST)
		follow(g, then, first);
	else
		follow(g, first, then);
}

static void sets_add(struct cib_graph *g, const xmlNode *constraint)
{
	bool is_place = is_about_places(g);
	bool is_row = !is_place || colocation_counts(g, constraint, NULL);
	size_t last = SIZE_MAX;

	FOR_EACH_CHILD (set, constraint, "resource_set") {
		bool is_chain =
		    cib_is_true(attr_of(set, "sequential"), true) &&
		    (is_place ? colocation_counts(g, constraint, set) : order_counts(g, set));
		size_t point = point_of(g, NULL), before = SIZE_MAX;

		FOR_EACH_CHILD (ref, set, "resource_ref") {
			size_t member = point_of(g, attr_of(ref, "id"));

			contain(g, point, member);
			if (is_chain && before != SIZE_MAX)
				link_add(g, before, member);
			before = member;
		}
		if (is_row && last != SIZE_MAX)
			link_add(g, is_place ? point : last, is_place ? last : point);
		last = point;
	}
}

static void constraints_add(struct cib_graph *g, const xmlNode *constraints)
{
	bool is_place = is_about_places(g);

	FOR_EACH_CHILD (n, constraints, is_place ? "rsc_colocation" : "rsc_order") {
		const char *first = attr_of(n, is_place ? "with-rsc" : "first");
		const char *then = attr_of(n, is_place ? "rsc" : "then");

		if (!is_place && !order_counts(g, n))
			continue;
		if (first == NULL || then == NULL)
			sets_add(g, n);
		else if (!is_place || colocation_counts(g, n, NULL))
			link_add(g, point_of(g, first), point_of(g, then));
	}
}

static int compare_edges(const void *a, const void *b)
{
	const struct edge *x = a, *y = b;

	return x->from < y->from ? -1 : x->from > y->from;
}

struct cib_graph *cib_graph_new(const struct cib *cib, enum cib_relation relation)
{
	const xmlNode *configuration = cib_configuration(cib);
	const xmlNode *resources = child_of(configuration, "resources");
	struct cib_graph *g = calloc(1, sizeof(*g));

	if (g == NULL)
		return NULL;
	g->relation = relation;
	g->points = xmlHashCreate(64);
	if (g->points != NULL) {
		if (resources != NULL)
			resources_add(g, resources, NULL);
		tags_add(g, child_of(configuration, "tags"));
		constraints_add(g, child_of(configuration, "constraints"));
	}
	if (g->points == NULL || g->is_out_of_memory || g->n_primitives != cib->n_primitives) {
		cib_graph_free(g);
		return NULL;
	}
	if (g->n_edges > 0)
		qsort(g->edges, g->n_edges, sizeof(*g->edges), compare_edges);
	return g;
}

void cib_graph_free(struct cib_graph *g)
{
	if (g == NULL)
		return;
	xmlHashFree(g->points, NULL);
	free(g->primitive);
	free(g->edges);
	free(g);
}

/* ---- searching ---- */

static size_t first_edge(const struct cib_graph *g, size_t from)
{
	size_t low = 0, high = g->n_edges;

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (g->edges[middle].from < from)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

/* The two marks of each point, and the points still to visit. A point is queued once for each mark. */
struct search {
	bool *is_done, *is_after;
	size_t *todo, n_todo;
};

static void spread(struct search *s, size_t point, bool is_after)
{
	if (is_after && !s->is_after[point]) {
		s->is_after[point] = true;
		s->todo[s->n_todo++] = point;
	}
	if (!s->is_done[point]) {
		s->is_done[point] = true;
		s->todo[s->n_todo++] = point;
	}
}

int cib_graph_reach(const struct cib_graph *g, const bool *from, bool *reached)
{
	struct search s = {
		.is_done = calloc(g->n_points + 1, sizeof(bool)),
		.is_after = calloc(g->n_points + 1, sizeof(bool)),
		.todo = calloc(2 * g->n_points + 1, sizeof(size_t)),
	};
	int error = s.is_done == NULL || s.is_after == NULL || s.todo == NULL ? -ENOMEM : 0;

	for (size_t i = 0; i < g->n_primitives && error == 0; i++) {
		if (from[i])
			spread(&s, g->primitive[i], false);
	}
	while (s.n_todo > 0) {
		size_t point = s.todo[--s.n_todo];

		for (size_t i = first_edge(g, point); i < g->n_edges && g->edges[i].from == point;
		     i++) {
			const struct edge *e = &g->edges[i];

			if (e->step != DOWN || s.is_after[point])
				spread(&s, e->to, e->step != UP);
		}
	}
	for (size_t i = 0; i < g->n_primitives && error == 0; i++)
		reached[i] = s.is_after[g->primitive[i]];
	free(s.is_done);
	free(s.is_after);
	free(s.todo);
	return error;
}

int cib_graph_bound(const struct cib_graph *g, bool *bound)
{
	bool *is_bound = calloc(g->n_points + 1, sizeof(bool));

	if (is_bound == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < g->n_edges; i++) {
		const struct edge *e = &g->edges[i];

		/* Being in something is enough: a group, a clone, a resource set */
		if (e->step != DOWN)
			is_bound[e->from] = true;
		if (e->step == ACROSS)
			is_bound[e->to] = true;
	}
	for (size_t i = 0; i < g->n_primitives; i++)
		bound[i] = is_bound[g->primitive[i]];
	free(is_bound);
	return 0;
}
