/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * cib_graph.h: the order and colocation of resources, from all that affects them in a CIB: constraints, resource
 * sets, groups, tags and templates.
 */
#ifndef COTDB_CIB_GRAPH_H
#define COTDB_CIB_GRAPH_H

#include "cib.h"

enum cib_relation {
	CIB_AFTER, /* it starts after the other one, if both are to start (kind=Optional and more) */
	CIB_NEEDS, /* it starts only after the other one, and stops before it (kind=Mandatory) */
	CIB_STOPS_FIRST, /* it stops before the other one, by an order that is about stops */
	CIB_WITH,	 /* it must or prefers to run where the other one does */
	CIB_ONLY_WITH,	 /* it runs only where the other one does */
	CIB_BESIDE, /* as CIB_WITH, or it is in one group with something that has the relation */
	CIB_UNDER,  /* as CIB_BESIDE, the other way: the other one runs where it does */
};

/* Whether all actions of the <rsc_order>, or of one of its sets, are stops */
bool cib_order_is_for_stops(const struct _xmlNode *order);

struct cib_graph;
/* Borrows the CIB for as long as it lives; NULL: no memory */
struct cib_graph *cib_graph_new(const struct cib *cib, enum cib_relation relation);
void cib_graph_free(struct cib_graph *g);
/* Sets reached[i] if cib->primitives[i] has the relation, directly or indirectly, to a primitive that is marked in
 * from[]. 0 or -ENOMEM. */
[[nodiscard]] int cib_graph_reach(const struct cib_graph *g, const bool *from, bool *reached);
/* bound[i]: cib->primitives[i] has the relation to anything, or anything to it. 0 or -ENOMEM */
[[nodiscard]] int cib_graph_bound(const struct cib_graph *g, bool *bound);

#endif
