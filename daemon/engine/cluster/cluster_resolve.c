/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * cluster_resolve.c: the addresses of links that the nodelist gives as host names. corosync has resolved them, so it is
 * asked: a resolver may block, and may answer differently. knet reports both ends of each link to another node, in
 * numbers, whether the link is connected or not (totemknet_nodestatus_get()). The other transports have one link, whose
 * address is in the node's STATE and never changes.
 */
#include "cluster_private.h"

#include <corosync/cfg.h>
#include <stdio.h>
#include <string.h>
#include "daemon/common/log.h"

/* knet appends the index of a local interface to each IPv6 address, as in 2001:db8::1%2 */
static void link_fill(struct cluster_node *node, uint32_t link, const char *reported)
{
	char address[INET6_ADDRSTRLEN];

	snprintf(address, sizeof(address), "%.*s", (int)strcspn(reported, "%"), reported);
	if ((node->named_links & 1U << link) != 0 && cluster_is_numeric(address))
		memcpy(node->link[link], address, sizeof(address));
}

static void node_resolve(corosync_cfg_handle_t cfg, struct cluster_node *self,
			 struct cluster_node *node)
{
	struct corosync_cfg_node_status_v1 status = { .version = CFG_NODE_STATUS_V1 };

	if (corosync_cfg_node_status_get(cfg, node->nodeid, CFG_NODE_STATUS_V1, &status) != CS_OK)
		return;
	for (uint32_t i = 0; i < CLUSTER_LINKS; i++) {
		if (status.link_status[i].dst_ipaddr[0] == '\0') /* not knet */
			continue;
		link_fill(self, i, status.link_status[i].src_ipaddr);
		link_fill(node, i, status.link_status[i].dst_ipaddr);
	}
}

void cluster_resolve_links(struct cluster *c)
{
	struct cluster_node *self = NULL;
	corosync_cfg_handle_t cfg;
	bool has_names = false;
	cs_error_t err;

	for (size_t i = 0; i < c->nodes_n; i++) {
		has_names |= c->nodes[i].named_links != 0;
		if (c->nodes[i].nodeid == c->local_nodeid)
			self = &c->nodes[i];
	}
	if (!has_names || self == NULL)
		return;
	err = corosync_cfg_initialize(&cfg, NULL);
	if (err != CS_OK) {
		log_warning("cannot get the addresses of corosync's links; links that the nodelist "
			    "gives as host names may not be used | error=%s",
			    cs_strerror(err));
		return;
	}
	for (size_t i = 0; i < c->nodes_n; i++)
		if (&c->nodes[i] != self)
			node_resolve(cfg, self, &c->nodes[i]);
	corosync_cfg_finalize(cfg);
}
