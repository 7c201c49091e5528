/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * cluster_route.c: the nodelist's nodes, and the addresses at which they are reached.
 *
 * A node's STATE has one address. If that is the address of one of its links, the node listens on all of its links.
 * Otherwise it comes from the option address, and the node listens only there.
 *
 * When its first link changes, a node announces the new address.
 */
#include "cluster_private.h"

#include <string.h>

const struct cluster_node *cluster_node_by_pnn(const struct engine *e, uint32_t pnn)
{
	for (size_t i = 0; e->cluster != NULL && i < e->cluster->nodes_n; i++)
		if (e->cluster->nodes[i].pnn == pnn)
			return &e->cluster->nodes[i];
	return NULL;
}

const char *cluster_own_address(const struct engine *e)
{
	const struct cluster_node *node = cluster_node_by_pnn(e, e->pnn);

	if (node == NULL || e->options->text[OPTION_address][0] != '\0')
		return "";
	for (uint32_t i = 0; i < CLUSTER_LINKS; i++)
		if (node->link[i][0] != '\0')
			return node->link[i];
	return "";
}

static bool node_has_address(const struct cluster_node *node, const char *address)
{
	for (uint32_t i = 0; node != NULL && address[0] != '\0' && i < CLUSTER_LINKS; i++)
		if (strcmp(node->link[i], address) == 0)
			return true;
	return false;
}

const char *cluster_route_address(const struct engine *e, const struct core_peer *peer,
				  uint32_t route)
{
	const struct cluster_node *node = cluster_node_by_pnn(e, peer->inc.pnn.v);
	bool is_on_link = node_has_address(node, peer->address);

	if (route == CLUSTER_NO_LINK)
		return is_on_link ? "" : peer->address;
	return is_on_link ? node->link[route] : "";
}

static bool link_is_up(const struct engine *e, uint32_t pnn, uint32_t link)
{
	return (e->cluster->links_down[pnn] & 1U << link) == 0;
}

bool cluster_address_is_up(const struct engine *e, const struct core_peer *peer,
			   const char *address)
{
	bool has_links = false;

	for (uint32_t i = 0; i < CLUSTER_LINKS; i++) {
		const char *link = cluster_route_address(e, peer, i);

		if (link[0] == '\0')
			continue;
		if (strcmp(link, address) == 0)
			return link_is_up(e, peer->inc.pnn.v, i);
		has_links = true;
	}
	return !has_links && strcmp(peer->address, address) == 0;
}

uint32_t cluster_route_to_try(const struct engine *e, const struct core_peer *peer, uint32_t tries)
{
	uint32_t found[CLUSTER_ROUTES], n = 0;

	for (int is_up = 1; is_up >= 0 && n == 0; is_up--)
		for (uint32_t i = 0; i < CLUSTER_LINKS; i++)
			if (cluster_route_address(e, peer, i)[0] != '\0' &&
			    link_is_up(e, peer->inc.pnn.v, i) == (is_up != 0))
				found[n++] = i;
	if (n == 0 || cluster_route_address(e, peer, CLUSTER_NO_LINK)[0] != '\0')
		found[n++] = CLUSTER_NO_LINK;
	return found[tries % n];
}

bool cluster_has_address(const struct engine *e, const char *address)
{
	for (size_t i = 0; e->cluster != NULL && i < e->cluster->nodes_n; i++)
		if (node_has_address(&e->cluster->nodes[i], address))
			return true;
	return false;
}
