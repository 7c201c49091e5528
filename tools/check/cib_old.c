/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * cib_old.c: resources that were left when a cluster came from ctdbd.
 *
 * Stopping such a resource is not enough. What depends on it stays stopped, too, and Pacemaker still probes it: the
 * agent of ctdbd takes cotdb for a ctdbd that runs, and Samba's init scripts take the smbd of cotdb's agent for theirs,
 * and end it. No node is kept out for this, since nothing is lost by it.
 */
#include "config.h"
#include "cib_check.h"
#include "fix_layout.h"

#include <stdlib.h>
#include <string.h>
#include "lib/cib/cib_graph.h"
#include "tools/common/text_list.h"

static bool is_own_smbd(const struct cib_primitive *p)
{
	return cib_is_smbd(p) && strcmp(p->cls, "ocf") == 0;
}

/* Whether cotdb's resource "own" does what the other one does */
static bool replaces(const struct cib_primitive *own, const struct cib_primitive *other)
{
	if (cib_is_cotdb(own))
		return cib_is_ctdbd(other);
	if (!is_own_smbd(own) || is_own_smbd(other))
		return false;
	return cib_is_smbd(other) ||
	       (cib_is_winbindd(other) && cib_is_true(cib_param(own, "winbindd").text, false));
}

/* Another file server may have nodes of its own in the same cluster */
static bool may_meet(const struct cib *cib, size_t a, size_t b)
{
	for (size_t i = 0; i < cib->n_nodes; i++) {
		const char *node = cib->nodes[i].name;

		if (node == NULL || (!cib_keeps_off(cib, a, node) && !cib_keeps_off(cib, b, node)))
			return true;
	}
	return cib->n_nodes == 0;
}

static bool is_replaced(const struct cib *cib, size_t old)
{
	for (size_t i = 0; i < cib->n_primitives; i++)
		if (replaces(&cib->primitives[i], &cib->primitives[old]) && may_meet(cib, i, old))
			return true;
	return false;
}

/* The first address that runs only where the old resource does; NULL: none, or no memory */
static const struct cib_primitive *address_of(const struct cib *cib, size_t old)
{
	bool *from = calloc(2 * cib->n_primitives, sizeof(bool));
	struct cib_graph *g = cib_graph_new(cib, CIB_ONLY_WITH);
	const struct cib_primitive *found = NULL;

	if (from != NULL && g != NULL) {
		bool *reached = from + cib->n_primitives;

		from[old] = true;
		if (cib_graph_reach(g, from, reached) == 0)
			for (size_t i = cib->n_primitives; i-- > 0;)
				if (reached[i] && cib_address_param(&cib->primitives[i]) != NULL)
					found = &cib->primitives[i];
	}
	cib_graph_free(g);
	free(from);
	return found;
}

void check_old(const struct check *c)
{
	bool has_cotdb = cib_cotdb(c->cib) != NULL;

	for (size_t i = 0; i < c->cib->n_primitives; i++) {
		const struct cib_primitive *p = &c->cib->primitives[i], *address;
		bool is_to_migrate = !has_cotdb && cib_is_ctdbd(p);

		if (!is_to_migrate && (!(cib_is_ctdbd(p) || cib_is_smbd(p) || cib_is_winbindd(p)) ||
				       p->is_in_bundle || !is_replaced(c->cib, i)))
			continue;
		address = address_of(c->cib, i);
		cib_findings_add(c->f, CIB_RULE_OLD_RESOURCE, 0, "%s (%s:%s%s%s)%s%s", shown(p->id),
				 p->cls, p->provider != NULL ? p->provider : "",
				 p->provider != NULL ? ":" : "", p->type,
				 address != NULL ? "; this address depends on it: " : "",
				 address != NULL ? shown(address->id) : "");
		if (is_to_migrate)
			cib_findings_cure(
			    c->f, "%s",
			    "cotdb migrate prints the commands that replace it; see migration.md");
		else
			fix_by_shell(c->f,
				     "move its constraints to the clone of ocf:cotdb:smbd; then: ",
				     text_format("crm resource stop %1$s && crm_resource --wait && "
						 "crm configure delete %1$s",
						 cib_word(p->id).text),
				     text_format("pcs resource delete %s", cib_word(p->id).text));
	}
}
