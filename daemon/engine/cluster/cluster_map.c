/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * cluster_map.c: what corosync's configuration map (cmap) says: nodes, their names and addresses,
 * and the few settings that we must know. Read when the engine starts, and again whenever the
 * nodelist changes (corosync-cfgtool -R).
 *
 * The nodelist need not have names. Pacemaker then calls a node by a ring0_addr that is a name, or by its own uname -n
 * (its pcmk__corosync_name() and get_node_name()), which no other node can tell from the nodelist: it comes from that
 * node's STATE, or from Pacemaker.
 */
#include "cluster_private.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include "lib/cib/corosync_crypto.h"
#include "daemon/common/log.h"
#include "daemon/engine/children/helpers.h"

enum { MAP_CONNECT_TRIES = 40, MAP_CONNECT_PAUSE_NS = 50 * 1000 * 1000 };

/* cmap has a type for each width; we only want the number */
static int map_number(cmap_handle_t cmap, const char *key, uint32_t *number)
{
	union {
		uint8_t u8;
		uint16_t u16;
		uint32_t u32;
		uint64_t u64;
	} value;
	size_t len = sizeof(value);
	cmap_value_types_t type;

	if (cmap_get(cmap, key, &value, &len, &type) != CS_OK)
		return -ENOENT;
	switch (type) {
	case CMAP_VALUETYPE_INT8:
	case CMAP_VALUETYPE_UINT8:
		*number = value.u8;
		return 0;
	case CMAP_VALUETYPE_INT16:
	case CMAP_VALUETYPE_UINT16:
		*number = value.u16;
		return 0;
	case CMAP_VALUETYPE_INT32:
	case CMAP_VALUETYPE_UINT32:
		*number = value.u32;
		return 0;
	case CMAP_VALUETYPE_INT64:
	case CMAP_VALUETYPE_UINT64:
		*number = value.u64 > UINT32_MAX ? UINT32_MAX : (uint32_t)value.u64;
		return 0;
	default:
		return -EINVAL;
	}
}

static bool map_is_set(cmap_handle_t cmap, const char *key)
{
	uint32_t number;

	return map_number(cmap, key, &number) == 0 && number != 0;
}

static int map_text(cmap_handle_t cmap, const char *key, char *text, size_t size)
{
	char *value;
	int n;

	if (cmap_get_string(cmap, key, &value) != CS_OK)
		return -ENOENT;
	n = snprintf(text, size, "%s", value);
	free(value);
	return n < 0 || (size_t)n >= size ? -ENAMETOOLONG : 0;
}

bool cluster_is_numeric(const char *address)
{
	struct in6_addr a;

	return inet_pton(AF_INET, address, &a) == 1 || inet_pton(AF_INET6, address, &a) == 1;
}

static void map_node_name(struct cluster *c, uint32_t position, struct cluster_node *node)
{
	char key[CMAP_KEYNAME_MAXLEN + 1];

	snprintf(key, sizeof(key), "nodelist.node.%u.name", position);
	if (map_text(c->cmap, key, node->name, sizeof(node->name)) != 0)
		node->name[0] = '\0';
}

static int node_compare(const void *a, const void *b)
{
	const struct cluster_node *x = a, *y = b;

	return x->nodeid < y->nodeid ? -1 : x->nodeid > y->nodeid;
}

/* The positions of the nodelist, which need not be without gaps */
static int map_positions(cmap_handle_t cmap, uint32_t **positions, size_t *n)
{
	char key[CMAP_KEYNAME_MAXLEN + 1];
	cmap_iter_handle_t iter;
	size_t len, room = 0;
	cmap_value_types_t type;

	*positions = NULL;
	*n = 0;
	if (cmap_iter_init(cmap, "nodelist.node.", &iter) != CS_OK)
		return -EIO;
	while (cmap_iter_next(cmap, iter, key, &len, &type) == CS_OK) {
		uint32_t position, *more;
		int end = 0;

		if (sscanf(key, "nodelist.node.%u.nodeid%n", &position, &end) != 1 || end == 0 ||
		    key[end] != '\0')
			continue;
		if (*n == room) {
			room = room == 0 ? 16 : room * 2;
			more = realloc(*positions, room * sizeof(*more));
			if (more == NULL) {
				cmap_iter_finalize(cmap, iter);
				return -ENOMEM;
			}
			*positions = more;
		}
		(*positions)[(*n)++] = position;
	}
	cmap_iter_finalize(cmap, iter);
	return 0;
}

static void map_node_links(struct cluster *c, uint32_t position, struct cluster_node *node)
{
	char key[CMAP_KEYNAME_MAXLEN + 1];
	int rc;

	for (uint32_t i = 0; i < CLUSTER_LINKS; i++) {
		snprintf(key, sizeof(key), "nodelist.node.%u.ring%u_addr", position, i);
		rc = map_text(c->cmap, key, node->link[i], sizeof(node->link[i]));
		if (rc == 0 && cluster_is_numeric(node->link[i]))
			continue;
		node->link[i][0] = '\0';
		if (rc != -ENOENT)
			node->named_links |= (uint8_t)(1U << i);
	}
}

/* Of the first link that it has: that need not be ring0 */
static void map_node_address(struct cluster *c, uint32_t position, struct cluster_node *node)
{
	char key[CMAP_KEYNAME_MAXLEN + 1];

	for (uint32_t i = 0; i < CLUSTER_LINKS; i++) {
		snprintf(key, sizeof(key), "nodelist.node.%u.ring%u_addr", position, i);
		if (map_text(c->cmap, key, node->address, sizeof(node->address)) == 0)
			return;
	}
	node->address[0] = '\0';
}

static int map_read_nodes(struct cluster *c)
{
	char key[CMAP_KEYNAME_MAXLEN + 1];
	struct cluster_node *nodes = NULL;
	uint32_t *positions = NULL;
	size_t n, used = 0;
	int rc;

	rc = map_positions(c->cmap, &positions, &n);
	if (rc != 0)
		goto out;
	nodes = calloc(n + 1, sizeof(*nodes));
	if (nodes == NULL) {
		rc = -ENOMEM;
		goto out;
	}
	for (size_t i = 0; i < n; i++) {
		struct cluster_node *node = &nodes[used];

		snprintf(key, sizeof(key), "nodelist.node.%u.nodeid", positions[i]);
		if (map_number(c->cmap, key, &node->nodeid) != 0 || node->nodeid == 0)
			continue;
		if (node->nodeid > CORE_MAX_NODES && node->nodeid != c->local_nodeid) {
			log_warning("ignoring a node whose nodeid is above %u; it cannot join; "
				    "lower it in corosync.conf | nodeid=%u",
				    CORE_MAX_NODES, node->nodeid);
			continue;
		}
		node->pnn = node->nodeid - 1;
		map_node_address(c, positions[i], node);
		map_node_links(c, positions[i], node);
		map_node_name(c, positions[i], node);
		used++;
	}
	qsort(nodes, used, sizeof(*nodes), node_compare);
	free(c->nodes);
	c->nodes = nodes;
	c->nodes_n = used;
	nodes = NULL;
	cluster_resolve_links(c);
	cluster_links_read(c);
out:
	free(nodes);
	free(positions);
	return rc;
}

static void map_read_settings(struct cluster *c)
{
	struct cluster_settings *s = &c->settings;

	s->has_two_node = map_is_set(c->cmap, "quorum.two_node") ||
			  map_is_set(c->cmap, "runtime.votequorum.two_node");
	s->has_auto_tie_breaker = map_is_set(c->cmap, "quorum.auto_tie_breaker");
	s->is_encrypted = c->is_encrypted_by_default || corosync_is_encrypted(c->cmap);
	if (map_number(c->cmap, "runtime.config.totem.token", &s->token_ms) != 0)
		s->token_ms = 0;
	if (map_number(c->cmap, "runtime.config.totem.consensus", &s->consensus_ms) != 0)
		s->consensus_ms = 0;
}

/* The nodeid of this node: the nodelist's, or what votequorum uses */
static int map_read_local(struct cluster *c)
{
	char key[CMAP_KEYNAME_MAXLEN + 1];
	uint32_t position;

	if (map_number(c->cmap, "runtime.votequorum.this_node_id", &c->local_nodeid) == 0)
		return 0;
	if (map_number(c->cmap, "nodelist.local_node_pos", &position) != 0)
		return -ENOENT;
	snprintf(key, sizeof(key), "nodelist.node.%u.nodeid", position);
	return map_number(c->cmap, key, &c->local_nodeid);
}

static void map_changed(cmap_handle_t handle, cmap_track_handle_t track, int32_t event,
			const char *key, struct cmap_notify_value new_value,
			struct cmap_notify_value old_value, void *data)
{
	struct cluster *c = data;

	(void)handle, (void)track, (void)event, (void)key, (void)new_value, (void)old_value;
	c->is_map_stale = true;
}

static cs_error_t cmap_step(struct cluster *c)
{
	return cmap_dispatch(c->cmap, CS_DISPATCH_ALL);
}

static int32_t map_dispatch(int32_t fd, int32_t revents, void *data)
{
	struct cluster *c = data;

	(void)fd;
	if (!cluster_dispatch(c, "cmap", revents, cmap_step))
		return -1;
	if (c->is_map_stale) {
		int rc;

		map_read_settings(c); /* first: the transport gets them with the nodes */
		rc = map_read_nodes(c);
		c->is_map_stale = rc != 0; /* then with the next change */
		if (rc != 0)
			log_error("cannot reload corosync's nodelist; retrying at its next change "
				  "| error=%s",
				  strerror(-rc));
		log_notice("corosync's configuration changed | nodes=%zu two_node=%d", c->nodes_n,
			   c->settings.has_two_node);
		cluster_tell_names(c->engine);
		if (cluster_own_address(c->engine)[0] != '\0')
			core_set_address(c->engine->core, cluster_own_address(c->engine));
		helpers_nodes_changed(c->engine);
		engine_settings_changed(c->engine);
		engine_after_event(c->engine);
	}
	return 0;
}

static cs_error_t map_connect(cmap_handle_t *cmap)
{
	const struct timespec pause = { .tv_nsec = MAP_CONNECT_PAUSE_NS };
	cs_error_t err = CS_ERR_TRY_AGAIN;

	/* Before the loop runs: no client is served yet, so a short wait does no harm */
	for (int i = 0; i < MAP_CONNECT_TRIES && err == CS_ERR_TRY_AGAIN; i++) {
		if (i > 0)
			nanosleep(&pause, NULL);
		err = cmap_initialize(cmap);
	}
	return err;
}

int cluster_map_open(struct cluster *c)
{
	static const char *const tracked[CLUSTER_TRACKS] = { "nodelist.", "quorum.",
							     "runtime.votequorum.two_node",
							     "runtime.config.totem." };
	cs_error_t err = map_connect(&c->cmap);
	int rc;

	if (err != CS_OK) {
		log_error(
		    "cannot connect to corosync (cmap); check that corosync is running | error=%s",
		    cs_strerror(err));
		return cluster_errno(err);
	}
	if (map_read_local(c) != 0) {
		log_error("cannot find this node in corosync's nodelist; add it to corosync.conf");
		return -ENOENT;
	}
	for (size_t i = 0; i < sizeof(tracked) / sizeof(tracked[0]) && err == CS_OK; i++)
		err = cmap_track_add(c->cmap, tracked[i],
				     CMAP_TRACK_ADD | CMAP_TRACK_DELETE | CMAP_TRACK_MODIFY |
					 CMAP_TRACK_PREFIX,
				     map_changed, c, &c->track[i]);
	if (err == CS_OK)
		err = cmap_fd_get(c->cmap, &c->cmap_fd);
	if (err != CS_OK)
		return cluster_errno(err);
	/* Only now, so that no change is missed */
	rc = map_read_nodes(c);
	if (rc != 0)
		return rc;
	c->is_encrypted_by_default = corosync_encrypts_by_default(c->cmap); /* may wait */
	map_read_settings(c);
	return loop_add(c->engine->loop, c->cmap_fd, POLLIN, c, map_dispatch);
}

void cluster_map_close(struct cluster *c)
{
	if (c->cmap_fd >= 0)
		loop_del(c->engine->loop, c->cmap_fd);
	if (c->cmap != 0)
		cmap_finalize(c->cmap);
	free(c->nodes);
}

void cluster_tell_names(struct engine *e)
{
	for (uint32_t pnn = 0; pnn < CORE_MAX_NODES; pnn++)
		core_node_listed(e->core, pnn_of(pnn), cluster_node_by_pnn(e, pnn) != NULL);
	for (size_t i = 0; i < e->cluster->nodes_n; i++) {
		const struct cluster_node *node = &e->cluster->nodes[i];

		if (node->name[0] != '\0')
			core_node_named(e->core, pnn_of(node->pnn), node->name);
	}
}

int cluster_local_address(const struct engine *e, char *address, size_t size)
{
	const struct cluster *c = e->cluster;
	char key[CMAP_KEYNAME_MAXLEN + 1], text[1024], *ip;

	if (cluster_own_address(e)[0] != '\0') {
		snprintf(address, size, "%s", cluster_own_address(e));
		return 0;
	}
	/* A host name, on a node that is alone or without knet. What corosync made of it when it started, and has not
	 * updated since (member_object_joined()): "r(0) ip(10.0.0.1) r(1) ...". It admits no client before that
	 * (corosync_sync_completed()), so the resolver, which could wait, is not needed. */
	snprintf(key, sizeof(key), "runtime.members.%u.ip", c->local_nodeid);
	if (map_text(c->cmap, key, text, sizeof(text)) != 0 || (ip = strstr(text, "ip(")) == NULL)
		return -EADDRNOTAVAIL;
	ip += strlen("ip(");
	ip[strcspn(ip, ")")] = '\0';
	if (!cluster_is_numeric(ip))
		return -EADDRNOTAVAIL;
	snprintf(address, size, "%s", ip);
	return 0;
}
