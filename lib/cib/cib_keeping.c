/* SPDX-License-Identifier: GPL-3.0-or-later */
/* cib_keeping.c: see cib_keeping.h */
#include "config.h"
#include "cib_keeping.h"

#include <stdlib.h>
#include <string.h>
#include "cib_graph.h"
#include "cib_passive.h"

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
