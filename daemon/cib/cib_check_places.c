/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * cib_check_places.c: the rules about where Pacemaker runs the daemon, and whether it does.
 *
 * Persistent databases go from node to node while both run. With fewer instances than servers Pacemaker
 * stops one before it starts the next, and the new one has nobody to get them from. That is refused when it
 * is proved: more nodes than clone-max are online and would run an instance (cib_lets_run()). Any other
 * node that is not kept off may be an arbitrator, on standby for good or without Pacemaker: that is a warning.
 */
#include "config.h"
#include "cib_check.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "cib_graph.h"

struct names {
	char text[CIB_TEXT_SIZE / 4];
	size_t n;
};

static void names_add(struct names *all, const char *name)
{
	size_t len = strlen(all->text);

	(void)snprintf(all->text + len, sizeof(all->text) - len, "%s%s", all->n++ > 0 ? ", " : "",
		       name);
}

/* ---- clone-max ------------------------------------------------------------------------------------
 */

/* SIZE_MAX: there is no limit, or it is open */
static size_t clone_max_of(const struct cib *cib, const struct cib_primitive *p)
{
	struct cib_value v = cib_clone_meta(cib, p, "clone-max");
	long max = cib_score(v.text);

	if (p->clone_id == NULL || v.text == NULL || v.open_set != NULL)
		return SIZE_MAX;
	return max > 0 ? (size_t)max : 0;
}

/* The cluster nodes that cib->primitives[i] is not kept off, and those of them that would run it */
static void servers_find(const struct check *c, size_t i, struct names *possible,
			 struct names *proved)
{
	for (size_t k = 0; k < c->cib->n_nodes; k++) {
		const struct cib_node *n = &c->cib->nodes[k];

		if (n->is_remote || n->id == NULL || n->name == NULL || !check_is_member(c, n) ||
		    cib_keeps_off(c->cib, i, n->name))
			continue;
		names_add(possible, n->name);
		if (cib_lets_run(c->cib, i, n))
			names_add(proved, n->name);
	}
}

static void clone_max_add(const struct check *c, enum cib_rule rule, const struct cib_primitive *p,
			  const struct names *nodes)
{
	const struct cib_word id = cib_word(p->clone_id);

	cib_findings_add(c->f, rule, 0, "%s has clone-max=%zu for %s", p->clone_id,
			 clone_max_of(c->cib, p), nodes->text);
	cib_findings_cure(
	    c->f,
	    "keep it off nodes that are not to serve by a location constraint, and then: "
	    "crm resource meta %s delete clone-max; with pcs: pcs resource meta %s "
	    "clone-max=",
	    id.text, id.text);
}

/* A daemon that Pacemaker has started goes on, also when its engine is restarted */
static void spare_if_started(const struct check *c, const struct cib_primitive *p)
{
	const struct cib_node *own = cib_node_of(c->cib, c->corosync->own_nodeid);

	if (!c->f->is_out_of_memory && own != NULL && cib_history(own, p).is_started)
		c->f->list[c->f->n - 1].is_only_reported = true;
}

/* Whether the daemon runs only where cib->primitives[k] does */
static bool is_below(const struct check *c, size_t k, size_t cotdb)
{
	bool *from = calloc(2 * c->cib->n_primitives, sizeof(bool)), is = false;
	struct cib_graph *g = cib_graph_new(c->cib, CIB_ONLY_WITH);

	if (from != NULL && g != NULL) {
		bool *reached = from + c->cib->n_primitives;

		from[k] = true;
		is = cib_graph_reach(g, from, reached) == 0 && reached[cotdb];
	}
	cib_graph_free(g);
	free(from);
	return is;
}

static void check_clone_max(const struct check *c, const struct cib_primitive *cotdb)
{
	const struct cib_primitive *all = c->cib->primitives, *last = cotdb;

	for (size_t i = 0; i < c->cib->n_primitives; i++) {
		const struct cib_primitive *p = &all[i];
		size_t max = clone_max_of(c->cib, p), at = (size_t)(cotdb - all);
		struct names possible = { .n = 0 }, proved = { .n = 0 };

		/* A cloned group is reported once */
		if (max >= c->cib->n_nodes ||
		    (p != cotdb && (p->xml == cotdb->xml || p->xml == last->xml ||
				    (!cib_is_smbd(p) && !is_below(c, i, at)))))
			continue;
		last = p;
		servers_find(c, cib_is_smbd(p) ? i : at, &possible, &proved);
		if (p == cotdb && proved.n > max) {
			clone_max_add(c, CIB_RULE_CLONE_MAX, p, &proved);
			spare_if_started(c, p);
		} else if (possible.n > max) {
			clone_max_add(
			    c, cib_is_smbd(p) ? CIB_RULE_CLONE_MAX_SMBD : CIB_RULE_CLONE_MAX_OPEN,
			    p, &possible);
		}
	}
}

/* ---- nodes without corosync -------------------------------------------------------------------------
 */

/* The nodes of a bundle need no constraint: Pacemaker gives them the score -INFINITY for all other resources
 * (create_remote_resource() of Pacemaker) */
static void check_remote_nodes(const struct check *c, const struct cib_primitive *cotdb)
{
	const struct cib_word id = cib_word(cotdb->clone_id);
	struct names nodes = { .n = 0 };

	for (size_t i = 0; i < c->cib->n_primitives && cotdb->clone_id != NULL; i++) {
		const char *kind, *name = cib_remote_node(c->cib, &c->cib->primitives[i], &kind);

		if (name != NULL && !cib_keeps_cotdb_off(c->cib, name))
			names_add(&nodes, name);
	}
	if (nodes.n == 0)
		return;
	cib_findings_add(c->f, CIB_RULE_REMOTE_ALLOWED, 0, "%s on %s", cotdb->clone_id, nodes.text);
	cib_findings_cure(c->f,
			  "crm configure location l_%s_kind %s resource-discovery=never rule -inf: "
			  "'#kind' ne cluster; with pcs: pcs constraint location %s rule "
			  "resource-discovery=never score=-INFINITY '#kind' ne cluster",
			  id.text, id.text, id.text);
}

/* ---- maintenance ------------------------------------------------------------------------------------
 */

static void check_managed(const struct check *c, const struct cib_primitive *cotdb)
{
	enum cib_hands_off why = cib_hands_off(c->cib, cotdb, NULL);
	const struct cib_word id = cib_word(cotdb->clone_id != NULL ? cotdb->clone_id : cotdb->id);

	if (why != CIB_MANAGED)
		cib_findings_add(c->f, CIB_RULE_UNMANAGED, 0, "%s", cib_hands_off_text(why));
	if (why == CIB_RESOURCE_MAINTENANCE)
		cib_findings_cure(
		    c->f,
		    "when the work is done: crm resource maintenance %s off; with pcs: "
		    "pcs resource meta %s maintenance=",
		    id.text, id.text);
	if (why == CIB_RESOURCE_UNMANAGED)
		cib_findings_cure(c->f,
				  "when the work is done: crm resource manage %s; with pcs: pcs "
				  "resource manage %s",
				  id.text, id.text);
	for (size_t i = 0; i < c->cib->n_nodes && why == CIB_MANAGED; i++) {
		const struct cib_node *n = &c->cib->nodes[i];

		if (cib_node_id(n) == 0 || n->name == NULL ||
		    cib_hands_off(c->cib, cotdb, n) == CIB_MANAGED ||
		    cib_keeps_cotdb_off(c->cib, n->name))
			continue;
		cib_findings_add(c->f, CIB_RULE_UNMANAGED, cib_node_id(n), "%s is in maintenance",
				 n->name);
		cib_findings_cure(c->f,
				  "when the work is done: crm node ready %s; with pcs: pcs node "
				  "unmaintenance %s",
				  cib_word(n->name).text, cib_word(n->name).text);
	}
}

void check_places(const struct check *c, const struct cib_primitive *cotdb)
{
	check_clone_max(c, cotdb);
	check_remote_nodes(c, cotdb);
	check_managed(c, cotdb);
}
