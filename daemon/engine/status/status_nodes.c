/* SPDX-License-Identifier: GPL-3.0-or-later */
/* status_nodes.c: the cluster's nodes, for status.c */
#include "daemon/common/ipc.h"
#include "daemon/engine/addresses/addresses.h"
#include "daemon/engine/cluster/cluster.h"
#include "daemon/engine/transport/transport.h"
#include "status_json.h"

static const char *peer_transport(const struct engine *e, const struct core_node_status *n)
{
	const struct transport_ops *ops = e->transport_ops;

	if (n->pnn.v == e->pnn || !n->is_connected)
		return NULL;
	return ops->name_for == NULL ? ops->name : ops->name_for(e, n->pnn.v);
}

static json *links_down_json(const struct engine *e, uint32_t pnn)
{
	json *list = json_object_new_array();

	for (int link = 0; link < CLUSTER_LINKS; link++)
		if (cluster_links_down(e, pnn) & 1U << link)
			json_object_array_add(list, json_object_new_int(link));
	return list;
}

static json *veto_json(const struct core_node_status *n)
{
	json *to;

	if (n->veto == NULL)
		return NULL;
	to = json_object_new_object();
	add_text(to, "name", n->veto);
	add_text(to, "text", n->veto_text);
	return to;
}

static json *peer_json(struct engine *e, const struct core_node_status *n)
{
	static const char *const state[] = {
		[CORE_NODE_ABSENT] = "absent",
		[CORE_NODE_MEMBER] = "member",
		[CORE_NODE_KEPT_OUT] = "kept-out",
		[CORE_NODE_ACTIVE] = "active",
	};
	const struct cluster_node *known = cluster_node_by_pnn(e, n->pnn.v);
	json *to = json_object_new_object();

	add_number(to, "pnn", n->pnn.v);
	add_number(to, "nodeid", pnn_to_nodeid(n->pnn).v);
	add_node_name(to, e->core, n->pnn.v);
	add_text(to, "address", n->address[0] || known == NULL ? n->address : known->address);
	add_bool(to, "is_self", n->pnn.v == e->pnn);
	add_text(to, "state", state[n->state]);
	add_reason(to, n->reason);
	add_boot_id(to, n->boot_id);
	add_bool(to, "is_connected", n->is_connected);
	add_text(to, "transport", peer_transport(e, n));
	add_bool(to, "is_fencing_pending", n->is_pending);
	json_object_object_add(to, "fencing_veto", veto_json(n));
	add_bool(to, "is_draining", n->is_draining);
	add_bool(to, "is_standby", e->standby[n->pnn.v] != STANDBY_OFF);
	add_bool(to, "is_kept_off", e->is_kept_off[n->pnn.v]);
	add_number(to, "queued_bytes", n->queued_bytes);
	add_number(to, "silent_ms", ms_since(monotonic_ms(), n->silent_since_ms));
	json_object_object_add(to, "corosync_links_down", links_down_json(e, n->pnn.v));
	add_bool(to, "tells_addresses", addresses_has_report(e, n->pnn.v));
	return to;
}

/* Nodes of corosync's nodelist that the core has not met are listed as absent */
json *status_nodes_json(struct engine *e)
{
	const struct cluster_node *known;
	size_t n_known = cluster_nodes(e, &known), k = 0;
	json *list = json_object_new_array();
	struct core_node_status n;

	for (size_t i = 0;; i++) {
		bool has_more = core_node_status(e->core, i, &n) == 0;
		for (; k < n_known && (!has_more || known[k].pnn <= n.pnn.v); k++) {
			struct core_node_status absent = { .pnn = { known[k].pnn } };
			if (!has_more || known[k].pnn < n.pnn.v)
				json_object_array_add(list, peer_json(e, &absent));
		}
		if (!has_more)
			return list;
		/* A node that was removed from the cluster is reported for as long as it is waited
		 * for */
		if (n.state != CORE_NODE_ABSENT || n.is_pending ||
		    cluster_node_by_pnn(e, n.pnn.v) != NULL)
			json_object_array_add(list, peer_json(e, &n));
	}
}
