/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * cluster_links.c: corosync's links. Nodes may have up to eight (ring0_addr, ring1_addr, ...), and
 * corosync goes on over those that work. So does the data plane: a node's STATE has one address,
 * the nodelist has the others, and corosync's statistics say which link is connected.
 *
 * The statistics are a map of their own, stats.knet.node<nodeid>.link<number>.connected
 * (cmap_keys(7)); a change of a key that is watched by its full name is reported within two
 * seconds. With another transport than knet there are no such keys, and no second link. Reading
 * would wait for corosync, so it is done only when the nodelist is read.
 */
#include "cluster_private.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include "daemon/common/log.h"
#include "daemon/engine/transport/transport.h"

/* The links are read before there is a core */
static struct node_text label_of(const struct cluster *c, uint32_t pnn)
{
	const struct cluster_node *node = cluster_node_by_pnn(c->engine, pnn);

	return c->engine->core == NULL && node != NULL ? node_text_of(node->name, pnn)
						       : engine_node(c->engine, pnn);
}

static void link_set(struct cluster *c, uint32_t pnn, uint32_t link, bool is_connected)
{
	uint8_t bit = (uint8_t)(1U << link);

	if (is_connected == ((c->links_down[pnn] & bit) == 0))
		return;
	c->links_down[pnn] ^= bit;
	c->is_link_changed = true;
	log_notice("corosync link %s | node=%s link=%u", is_connected ? "up" : "down",
		   label_of(c, pnn).text, link);
}

static void link_changed(cmap_handle_t handle, cmap_track_handle_t track, int32_t event,
			 const char *key, struct cmap_notify_value new_value,
			 struct cmap_notify_value old_value, void *data)
{
	uint32_t nodeid, link;

	(void)handle, (void)track, (void)event, (void)old_value;
	if (sscanf(key, "stats.knet.node%u.link%u.connected", &nodeid, &link) != 2 || nodeid == 0 ||
	    nodeid > CORE_MAX_NODES || link >= CLUSTER_LINKS || new_value.len < 1 ||
	    new_value.data == NULL)
		return;
	link_set(data, nodeid - 1, link, *(const uint8_t *)new_value.data != 0);
}

static cs_error_t links_step(struct cluster *c)
{
	return cmap_dispatch(c->stats, CS_DISPATCH_ALL);
}

static void links_notify_transport(struct cluster *c)
{
	struct engine *e = c->engine;

	if (!c->is_link_changed || e->transport == NULL)
		return;
	c->is_link_changed = false;
	e->transport_ops->links_changed(e);
}

static int32_t links_dispatch(int32_t fd, int32_t revents, void *data)
{
	struct cluster *c = data;

	(void)fd;
	if (!cluster_dispatch(c, "cmap", revents, links_step))
		return -1;
	links_notify_transport(c);
	engine_after_event(c->engine);
	return 0;
}

static int links_open(struct cluster *c)
{
	if (cmap_initialize_map(&c->stats, CMAP_MAP_STATS) != CS_OK) {
		c->stats = 0;
		return -EIO;
	}
	if (cmap_fd_get(c->stats, &c->stats_fd) != CS_OK ||
	    loop_add(c->engine->loop, c->stats_fd, POLLIN, c, links_dispatch) != 0) {
		cmap_finalize(c->stats);
		c->stats = 0;
		c->stats_fd = -1;
		return -EIO;
	}
	return 0;
}

/* Tracks a link, and returns whether it is connected. A link without a state in corosync counts as connected. */
static bool link_watch(struct cluster *c, const struct cluster_node *node, uint32_t link)
{
	char key[CMAP_KEYNAME_MAXLEN + 1];
	cmap_track_handle_t track;
	uint8_t is_connected;

	if (c->stats_fd < 0 && links_open(c) != 0) {
		log_warning("cannot get the state of a corosync link; assuming that it is up | "
			    "node=%s link=%u",
			    label_of(c, node->pnn).text, link);
		return true;
	}
	snprintf(key, sizeof(key), "stats.knet.node%u.link%u.connected", node->nodeid, link);
	return cmap_track_add(c->stats, key, CMAP_TRACK_MODIFY, link_changed, c, &track) != CS_OK ||
	       cmap_get_uint8(c->stats, key, &is_connected) != CS_OK || is_connected != 0;
}

static void node_watch(struct cluster *c, const struct cluster_node *node)
{
	size_t links = 0;

	for (uint32_t i = 0; i < CLUSTER_LINKS; i++)
		links += node->link[i][0] != '\0';
	for (uint32_t i = 0; i < CLUSTER_LINKS; i++)
		if (links > 1 && node->link[i][0] != '\0')
			link_set(c, node->pnn, i, link_watch(c, node, i));
		else
			c->links_down[node->pnn] &= (uint8_t) ~(1U << i);
}

/* Renews all trackers. Otherwise corosync would compare a link that was removed and added again with the last state of
 * the old one (stats_trigger_trackers()), and might never report that it is connected */
void cluster_links_read(struct cluster *c)
{
	cluster_links_close(c);
	for (size_t i = 0; i < c->nodes_n; i++)
		if (c->nodes[i].nodeid != c->local_nodeid)
			node_watch(c, &c->nodes[i]);
	c->is_link_changed = true; /* any node may have new addresses */
	links_notify_transport(c);
}

uint8_t cluster_links_down(const struct engine *e, uint32_t pnn)
{
	return e->cluster->links_down[pnn];
}

void cluster_links_close(struct cluster *c)
{
	if (c->stats_fd >= 0)
		loop_del(c->engine->loop, c->stats_fd);
	if (c->stats != 0)
		cmap_finalize(c->stats);
	c->stats = 0;
	c->stats_fd = -1;
}
