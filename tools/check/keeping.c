/* SPDX-License-Identifier: GPL-3.0-or-later */
/* keeping.c: see the header */
#include "config.h"
#include "keeping.h"

#include <stdlib.h>
#include <string.h>
#include "daemon/cib/cib_graph.h"
#include "daemon/cib/cib_passive.h"
#include "lib/status/field.h"

bool keeping_is_on(const struct cib *cib)
{
	const struct cib_primitive *cotdb = cib_cotdb(cib);

	return cotdb != NULL && cib_is_true(cib_param(cotdb, "keep_connections").text, false);
}

static bool is_route(const struct cib_primitive *p)
{
	return p->type != NULL && p->clone_id == NULL &&
	       (strcmp(p->type, "Route") == 0 || strcmp(p->type, "IPsrcaddr") == 0);
}

/* The old node needs its routes to answer. Without memory, the address counts as having none. */
static bool has_routes(const struct cib *cib, const struct cib_primitive *address)
{
	const size_t n = cib->n_primitives;
	struct cib_graph *graph;
	bool *marks, has_one = false;

	for (size_t i = 0; i < n; i++)
		has_one |= is_route(&cib->primitives[i]);
	if (!has_one)
		return false;
	has_one = false;
	graph = cib_graph_new(cib, CIB_ONLY_WITH);
	marks = calloc(2 * n, sizeof(bool));
	if (graph != NULL && marks != NULL) {
		for (size_t i = 0; i < n; i++)
			marks[i] = cib->primitives[i].xml == address->xml;
		(void)cib_graph_reach(graph, marks, marks + n);
		for (size_t i = 0; i < n; i++)
			has_one |= (marks[i] || marks[n + i]) && is_route(&cib->primitives[i]);
	}
	free(marks);
	cib_graph_free(graph);
	return has_one;
}

const char *keeping_obstacle(const struct cib *cib, const struct cib_primitive *address)
{
	if (cib_is_active_passive(cib))
		return "smbd runs on one node at a time";
	if (address->clone_id != NULL)
		return "the address is cloned";
	if (cib_is_true(cib_param(address, "lvs_support").text, false))
		return "the address has lvs_support";
	/* swn_service_add_or_update_interface(), source3/rpc_server/witness */
	for (size_t i = 0; i < cib->n_primitives; i++)
		if (cib_is_witness(&cib->primitives[i]) && !cib->primitives[i].is_stopped)
			return "Samba's witness service tells its clients to reconnect";
	return has_routes(cib, address) ? "a route moves with the address" : NULL;
}

void keeping_remark(const struct cib *cib, uint32_t nodeid, const char *text,
		    struct cib_findings *f)
{
	const size_t before = f->n;

	if (keeping_is_on(cib))
		cib_findings_add(f, CIB_RULE_CANNOT_KEEP, nodeid, "%s", text);
	if (f->n > before)
		f->list[before].severity = CIB_INFO;
}

/* A cloned address is none of those that move with smbd, though clients may use it */
void check_keeping(const struct cib *cib, struct cib_findings *f)
{
	bool *is_movable;

	if (!keeping_is_on(cib))
		return;
	is_movable = calloc(cib->n_primitives + 1, sizeof(bool));
	if (is_movable == NULL || cib_movable(cib, is_movable) != 0)
		f->is_out_of_memory = true;
	for (size_t i = 0; i < cib->n_primitives && !f->is_out_of_memory; i++) {
		const struct cib_primitive *p = &cib->primitives[i];
		const char *why =
		    is_movable[i] || (p->clone_id != NULL && cib_address_param(p) != NULL)
			? keeping_obstacle(cib, p)
			: NULL;

		if (why != NULL)
			cib_findings_add(f, CIB_RULE_CANNOT_KEEP, 0, "%s: %s", p->id, why);
	}
	free(is_movable);
}

void check_forwarding(const struct cib *cib, json *statuses, struct cib_findings *f)
{
	if (!keeping_is_on(cib))
		return;
	FOR_EACH_IN (status, statuses) {
		FOR_EACH_IN (a, field(status, "addresses")) {
			const char *why = field(a, "move_keeps") == NULL
					      ? "its cotdb is release 0.5 or older"
					      : field_text(a, "forward_error", NULL);

			if (why == NULL)
				continue;
			cib_findings_add(f, CIB_RULE_CANNOT_KEEP,
					 (uint32_t)field_number(status, "node.nodeid", 0),
					 "%s on %s: %s", field_text(a, "address", "?"),
					 field_text(status, "node.name", "?"), why);
			break;
		}
	}
}
