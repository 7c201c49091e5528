/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * cib_places.c: the rules about where Pacemaker runs the daemon, and whether it does.
 *
 * The daemon itself refuses a clone-max that is proved to be too low (lib/cib/cib_verdict.c). Any other node that is
 * not kept off may be an arbitrator, on standby for good or without Pacemaker: that is a warning.
 */
#include "config.h"
#include "cib_check.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "fix_layout.h"
#include "lib/cib/cib_graph.h"
#include "tools/common/fix_text.h"

/* ---- clone-max ---- */

void check_cure_clone_max(const struct check *c, const struct cib_primitive *p)
{
	const struct cib_word id = cib_word(p->clone_id);

	cib_findings_cure(c->f,
			  "ban it with a location constraint from nodes that should not serve, and "
			  "then: " FIX_DELETE_META("clone-max") "%s",
			  id.text);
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
		size_t max = cib_clone_max(c->cib, p), at = (size_t)(cotdb - all);
		struct cib_names possible = { .n = 0 }, proved = { .n = 0 };

		/* A cloned group is reported once */
		if (max >= c->cib->n_nodes ||
		    (p != cotdb && (p->xml == cotdb->xml || p->xml == last->xml ||
				    (!cib_is_smbd(p) && !is_below(c, i, at)))))
			continue;
		last = p;
		cib_servers_find(c->cib, c->corosync, cib_is_smbd(p) ? i : at, &possible, &proved);
		if (possible.n <= max || (p == cotdb && proved.n > max))
			continue;
		cib_findings_add(c->f,
				 cib_is_smbd(p) ? CIB_RULE_CLONE_MAX_SMBD : CIB_RULE_CLONE_MAX_OPEN,
				 0, "%s has clone-max=%zu for %s", p->clone_id, max, possible.text);
		check_cure_clone_max(c, p);
	}
}

/* ---- nodes without corosync ---- */

/* The nodes of a bundle need no constraint: Pacemaker gives them the score -INFINITY for all other resources
 * (create_remote_resource() of Pacemaker) */
static void check_remote_nodes(const struct check *c, const struct cib_primitive *cotdb)
{
	struct cib_names nodes = { .n = 0 };

	for (size_t i = 0; i < c->cib->n_primitives && cotdb->clone_id != NULL; i++) {
		const char *kind, *name = cib_remote_node(c->cib, &c->cib->primitives[i], &kind);

		if (name != NULL && !cib_keeps_cotdb_off(c->cib, name))
			cib_names_add(&nodes, name);
	}
	if (nodes.n == 0)
		return;
	cib_findings_add(c->f, CIB_RULE_REMOTE_ALLOWED, 0, "%s on %s", cotdb->clone_id, nodes.text);
	fix_add_remote_ban(c->f, cotdb->clone_id);
}

/* ---- maintenance ---- */

static void check_managed(const struct check *c, const struct cib_primitive *cotdb)
{
	enum cib_hands_off why = cib_hands_off(c->cib, cotdb, NULL);
	const struct cib_word id = cib_word(cotdb->clone_id != NULL ? cotdb->clone_id : cotdb->id);

	if (why != CIB_MANAGED)
		cib_findings_add(c->f, CIB_RULE_UNMANAGED, 0, "%s", cib_hands_off_text(why));
	if (why == CIB_RESOURCE_MAINTENANCE)
		cib_findings_cure(
		    c->f,
		    "when the maintenance is finished: " FIX_SET_META("maintenance", "false") "%s",
		    id.text);
	if (why == CIB_RESOURCE_UNMANAGED)
		cib_findings_cure(
		    c->f,
		    "when the maintenance is finished: " FIX_SET_META("is-managed", "true") "%s",
		    id.text);
	for (size_t i = 0; i < c->cib->n_nodes && why == CIB_MANAGED; i++) {
		const struct cib_node *n = &c->cib->nodes[i];

		if (cib_node_id(n) == 0 || n->name == NULL ||
		    cib_hands_off(c->cib, cotdb, n) == CIB_MANAGED ||
		    cib_keeps_cotdb_off(c->cib, n->name))
			continue;
		cib_findings_add(c->f, CIB_RULE_UNMANAGED, cib_node_id(n), "%s is in maintenance",
				 n->name);
		cib_findings_cure(c->f,
				  "when the maintenance is finished: " FIX_END_MAINTENANCE "%s",
				  cib_word(n->name).text);
	}
}

void check_places(const struct check *c, const struct cib_primitive *cotdb)
{
	check_clone_max(c, cotdb);
	check_remote_nodes(c, cotdb);
	check_managed(c, cotdb);
}
