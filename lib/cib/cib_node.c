/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * cib_node.c: a node as Pacemaker's scheduler sees it: its kind, its attributes, and whether it is online.
 *
 * Permanent attributes are in the configuration, transient ones in the status, and a transient one overrides a
 * permanent one of the same name (unpack_transient_attributes()).
 */
#include "config.h"
#include "cib_private.h"
#include "cib_status.h"

#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

uint32_t cib_node_id(const struct cib_node *n)
{
	unsigned long nodeid = n->id != NULL && !n->is_remote ? strtoul(n->id, NULL, 10) : 0;

	return nodeid <= CIB_MAX_NODES ? (uint32_t)nodeid : 0;
}

static const xmlNode *child_with_id(const xmlNode *parent, const char *element, uint32_t nodeid)
{
	char id[16];

	(void)snprintf(id, sizeof(id), "%u", nodeid);
	FOR_EACH_CHILD (n, parent, element) {
		const char *is = attr_of(n, "id");

		if (is != NULL && strcmp(is, id) == 0)
			return n;
	}
	return NULL;
}

const xmlNode *cib_status(const struct cib *cib)
{
	return child_of(xmlDocGetRootElement(cib->doc), "status");
}

const xmlNode *cib_node_state(const struct cib *cib, uint32_t nodeid)
{
	return child_with_id(cib_status(cib), "node_state", nodeid);
}

const struct cib_node *cib_node_named(const struct cib *cib, const char *name)
{
	for (size_t i = 0; i < cib->n_nodes; i++) {
		if (cib->nodes[i].name != NULL && strcasecmp(cib->nodes[i].name, name) == 0)
			return &cib->nodes[i];
	}
	return NULL;
}

const struct cib_node *cib_node_of(const struct cib *cib, uint32_t nodeid)
{
	for (size_t i = 0; i < cib->n_nodes && nodeid != 0; i++) {
		if (cib_node_id(&cib->nodes[i]) == nodeid)
			return &cib->nodes[i];
	}
	return NULL;
}

const char *cib_node_value(const struct cib_node *node, const char *name)
{
	const char *value = cib_pair_value(node->transient, node->n_transient, name);

	return value != NULL ? value : cib_pair_value(node->permanent, node->n_permanent, name);
}

const char *cib_node_attribute(const struct cib *cib, uint32_t nodeid, const char *name)
{
	const struct cib_node *node = cib_node_of(cib, nodeid);

	return node != NULL ? cib_node_value(node, name) : NULL;
}

/* From Pacemaker 2.1.7 on, crmd holds the time when the node came online (unpack_node_online()) */
bool cib_node_is_online(const struct cib_node *node)
{
	const char *state = node->state != NULL ? attr_of(node->state, "crmd") : NULL;

	return state != NULL && strcmp(state, "offline") != 0 && strcmp(state, "0") != 0;
}

/* A node is expected to be down after a shutdown and after a fencing (determine_online_status_fencing()). Only the
 * latter erases its history (send_stonith_update()). */
enum cib_presence cib_node_presence(const struct cib_node *node)
{
	const char *expected = node->state != NULL ? attr_of(node->state, "expected") : NULL;

	if (cib_node_is_online(node))
		return CIB_NODE_ONLINE;
	if (expected == NULL)
		return CIB_NODE_OFFLINE;
	if (strcasecmp(expected, "down") != 0)
		return CIB_NODE_LOST;
	return cib_state_has_history(node->state) ? CIB_NODE_OFFLINE : CIB_NODE_FENCED;
}

const char *cib_remote_node(const struct cib *cib, const struct cib_primitive *p, const char **kind)
{
	bool is_connection = p->provider != NULL && p->type != NULL &&
			     strcmp(p->provider, "pacemaker") == 0 &&
			     strcmp(p->type, "remote") == 0;

	*kind = is_connection ? "remote" : "container";
	return is_connection ? p->id : cib_meta(cib, p, "remote-node").text;
}

/* The node's #kind; NULL: there is no such node */
static const char *kind_of(const struct cib *cib, const char *name)
{
	const struct cib_node *node = cib_node_named(cib, name);

	if (node != NULL && !node->is_remote)
		return "cluster";
	for (size_t i = 0; i < cib->n_primitives; i++) {
		const char *kind, *remote = cib_remote_node(cib, &cib->primitives[i], &kind);

		if (remote != NULL && strcasecmp(remote, name) == 0)
			return kind;
	}
	return NULL;
}

/* Whether the attribute is only ever set permanently, by the admin. Then its absence on a node is certain too. */
static bool is_permanent(const struct cib *cib, const char *name)
{
	bool is_anywhere = false;

	for (const struct cib_node *n = cib->nodes; n < cib->nodes + cib->n_nodes; n++) {
		if (cib_pair_value(n->transient, n->n_transient, name) != NULL)
			return false;
		for (size_t i = 0; i < n->n_permanent; i++) {
			if (strcmp(n->permanent[i].name, name) != 0)
				continue;
			if (n->permanent[i].ruled != NULL)
				return false;
			is_anywhere = true;
		}
	}
	return is_anywhere;
}

bool cib_attribute_is_fixed(const struct cib *cib, const char *node, const char *name,
			    const char **value)
{
	const struct cib_node *n = cib_node_named(cib, node);

	if (name[0] != '#') {
		*value = n != NULL ? cib_node_value(n, name) : NULL;
		return is_permanent(cib, name);
	}
	*value = strcmp(name, "#uname") == 0		 ? node
		 : strcmp(name, "#kind") == 0		 ? kind_of(cib, node)
		 : strcmp(name, "#id") == 0 && n != NULL ? n->id
							 : NULL;
	return *value != NULL;
}

/* As in pe__unpack_resource(): maintenance overrides is-managed, which is false unless it is true or "default" */
enum cib_hands_off cib_primitive_hands_off(const struct cib *cib, const struct cib_primitive *p)
{
	const char *managed = cib_meta(cib, p, "is-managed").text;

	if (cib_is_true(cib_meta(cib, p, "maintenance").text, false))
		return CIB_RESOURCE_MAINTENANCE;
	if (managed != NULL && strcasecmp(managed, "default") != 0 && !cib_is_true(managed, false))
		return CIB_RESOURCE_UNMANAGED;
	return CIB_MANAGED;
}

enum cib_hands_off cib_hands_off(const struct cib *cib, const struct cib_primitive *p,
				 const struct cib_node *node)
{
	enum cib_hands_off own = p != NULL ? cib_primitive_hands_off(cib, p) : CIB_MANAGED;

	if (cib_is_true(cib_property(cib, "maintenance-mode"), false))
		return CIB_CLUSTER_MAINTENANCE;
	if (own != CIB_MANAGED)
		return own;
	if (node != NULL && cib_is_true(cib_node_value(node, "maintenance"), false))
		return CIB_NODE_MAINTENANCE;
	return CIB_MANAGED;
}

const char *cib_hands_off_text(enum cib_hands_off why)
{
	static const char *const texts[] = {
		[CIB_MANAGED] = "the resource is managed",
		[CIB_CLUSTER_MAINTENANCE] = "the cluster is in maintenance-mode",
		[CIB_RESOURCE_MAINTENANCE] = "the resource has maintenance=true",
		[CIB_RESOURCE_UNMANAGED] = "the resource has is-managed=false",
		[CIB_NODE_MAINTENANCE] = "the node is in maintenance",
	};

	return texts[why];
}
