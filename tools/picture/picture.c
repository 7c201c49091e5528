/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * picture.c: the nodes, each with its state and its role.
 *
 * A node's own engine knows its state best. Failing that, this node's engine knows whether it is a member; and only
 * Pacemaker knows why it is not.
 */
#include "config.h"
#include "picture.h"

#include <errno.h>
#include <stdlib.h>
#include "lib/protocol.h"
#include "tools/common/text_list.h"

json *field_find(json *object, const char *path, const char *member, const char *value)
{
	FOR_EACH_IN (one, field(object, path))
		if (field(one, member) != NULL && field_is(one, member, value))
			return one;
	return NULL;
}

const char *const node_state_names[NODE_STATES] = {
	[NODE_ONLINE] = "online",     [NODE_MAINTENANCE] = "maintenance",
	[NODE_DRAINING] = "draining", [NODE_STOPPING] = "stopping",
	[NODE_BLOCKED] = "blocked",   [NODE_UNRESPONSIVE] = "unresponsive",
	[NODE_JOINING] = "joining",   [NODE_STOPPED] = "stopped",
	[NODE_STANDBY] = "standby",   [NODE_BANNED] = "banned",
	[NODE_LOST] = "lost",	      [NODE_FENCED] = "fenced",
	[NODE_OFFLINE] = "offline",   [NODE_VOTER] = "voter",
};

/* ---- the list ---- */

/* Finds or adds the node; the list is sorted by pnn. NULL: no node has that pnn */
static struct node *node_get(struct picture *p, uint64_t pnn, const char *name)
{
	struct node *n = p->nodes, *end = p->nodes + p->nodes_n;

	if (pnn >= CTDB_MAX_NODES)
		return NULL;
	while (n < end && n->pnn < pnn)
		n++;
	if (n == end || n->pnn != pnn) {
		memmove(n + 1, n, (size_t)(end - n) * sizeof(*n));
		*n = (struct node){ .pnn = (uint32_t)pnn, .name = "?" };
		p->nodes_n++;
	}
	if (name != NULL)
		n->name = name;
	return n;
}

static struct node *node_of(struct picture *p, json *object)
{
	return node_get(p, field_number(object, "pnn", CTDB_MAX_NODES),
			field_text(object, "name", NULL));
}

static void nodes_list(struct picture *p)
{
	json *supervisor = field(p->facts, "supervisor");
	struct node *n;

	p->nodes = allocated(calloc(CTDB_MAX_NODES, sizeof(*p->nodes)));
	FOR_EACH_IN (cib, field(p->facts, "pacemaker.nodes"))
		if ((n = node_of(p, cib)) != NULL)
			n->cib = cib;
	/* An engine that has not joined yet takes all nodes for absent */
	FOR_EACH_IN (seen, field(p->own, "nodes"))
		if ((n = node_of(p, seen)) != NULL && !field_is(p->own, "view", "out"))
			n->seen = seen;
	FOR_EACH_IN (status, field(p->facts, "peers"))
		if ((n = node_of(p, field(status, "node"))) != NULL)
			n->status = status;
	FOR_EACH_IN (serving, field(p->facts, "serving"))
		FOR_EACH_NODE (known, p)
			if (field_number(serving, "pnn", CTDB_MAX_NODES) == known->pnn)
				known->serving = serving;
	n = node_of(p, field(p->own, "node"));
	if (n == NULL)
		n = node_get(p, field_number(supervisor, "pnn", CTDB_MAX_NODES),
			     field_text(supervisor, "node", NULL));
	if (n == NULL)
		n = node_of(p, field(p->facts, "corosync"));
	if (n != NULL) {
		n->is_self = true;
		n->status = p->own;
	}
}

/* ---- states ---- */

uint64_t link_stalled_ms(const struct node *sender, const struct node *n)
{
	FOR_EACH_IN (seen, field(sender->status, "nodes")) {
		uint64_t ms = field_number(seen, "silent_ms", 0);

		if (field_number(seen, "pnn", CTDB_MAX_NODES) == n->pnn)
			return field_is(seen, "state", "active") && ms >= STALLED_MS ? ms : 0;
	}
	return 0;
}

/* Whether none of the nodes that have answered reaches this one. */
static bool node_is_cut_off(const struct picture *p, const struct node *n)
{
	bool is_any = false;

	FOR_EACH_NODE (sender, p) {
		if (!field_bool(sender->status, "was_active", false))
			continue;
		if (link_stalled_ms(sender, n) == 0)
			return false;
		is_any = true;
	}
	return is_any;
}

static enum node_state state_of_serving(const struct node *n)
{
	return field_is(n->status, "draining.state", "leaving") ? NODE_STOPPING
	       : field_bool(n->cib, "is_in_maintenance", false) ? NODE_MAINTENANCE
	       : field_bool(n->seen, "is_draining", false)	? NODE_DRAINING
								: NODE_ONLINE;
}

static enum node_state state_without_daemon(const struct node *n)
{
	if (field_bool(n->seen, "is_fencing_pending", false) || field_is(n->cib, "state", "lost"))
		return NODE_LOST;
	if (field_is(n->cib, "state", "fenced"))
		return NODE_FENCED;
	if (field_is(n->cib, "state", "offline"))
		return NODE_OFFLINE;
	if (field_bool(n->cib, "is_voter", field_bool(n->seen, "is_kept_off", false)))
		return NODE_VOTER;
	if (field_bool(n->cib, "is_banned", false))
		return NODE_BANNED;
	if (field_bool(n->cib, "is_standby", field_bool(n->seen, "is_standby", false)))
		return NODE_STANDBY;
	/* Its cotdbd runs without an engine, so only Pacemaker's monitor hears from it */
	if (!n->is_self && field(n->cib, "cotdb.degraded") != NULL)
		return NODE_JOINING;
	return n->cib != NULL || n->is_self ? NODE_STOPPED : NODE_OFFLINE;
}

bool own_engine_hangs(json *facts)
{
	return field(facts, "status") == NULL &&
	       field_number(facts, "engine_error", ETIMEDOUT) == ETIMEDOUT;
}

static enum node_state state_of(const struct picture *p, const struct node *n)
{
	if (status_serves(n->status))
		return state_of_serving(n);
	if (n->status != NULL)
		return field_bool(n->status, "was_active", false) ? NODE_BLOCKED : NODE_JOINING;
	if (n->is_self && own_engine_hangs(p->facts))
		return NODE_UNRESPONSIVE;
	if (n->is_self)
		return field(p->facts, "supervisor") != NULL ? NODE_JOINING
							     : state_without_daemon(n);
	if (field_is(n->seen, "state", "active"))
		return node_is_cut_off(p, n)   ? NODE_UNRESPONSIVE
		       : status_serves(p->own) ? state_of_serving(n)
					       : NODE_BLOCKED;
	if (field_is(n->seen, "state", "absent") ||
	    (n->seen == NULL && !field_bool(n->cib, "cotdb.is_started", false)))
		return state_without_daemon(n);
	/* To an engine that is kept out, the active nodes are mere members */
	if (field_bool(p->own, "was_active", false) ||
	    !field_bool(n->cib, "cotdb.is_started", false))
		return NODE_JOINING;
	return state_of_serving(n);
}

/* An engine sees which processes are connected to it. For a silent one, Pacemaker's word is taken. */
enum service service_of(const struct node *n, const char *program)
{
	json *process = field_find(n->status, "processes", "program", program);
	json *resource = field(n->cib, program);

	if (process != NULL)
		return field_bool(process, "is_suspended", false) ? SERVICE_SUSPENDED : SERVICE_UP;
	if (n->status != nullptr || !node_has_clients(n))
		return SERVICE_DOWN;
	if (resource == NULL || n->state == NODE_UNRESPONSIVE)
		return SERVICE_UNKNOWN;
	return field_bool(resource, "is_started", false) ? SERVICE_UP : SERVICE_DOWN;
}

/* The CIB changes a node's role at once; its state follows when Pacemaker has acted */
static enum serving_role role_of(const struct picture *p, const struct node *n)
{
	if (n->status == NULL && field_bool(p->facts, "pacemaker.is_joining", false))
		return ROLE_JOINING;
	if (field_bool(n->cib, "is_voter", field_bool(n->seen, "is_kept_off", false)))
		return ROLE_VOTER;
	if (field_bool(n->cib, "is_standby", field_bool(n->seen, "is_standby", false)) ||
	    field_is(n->cib, "state", "offline") || field_is(n->cib, "state", "fenced"))
		return ROLE_OUT_OF_SERVICE;
	if (n->state == NODE_JOINING)
		return ROLE_JOINING;
	if (n->cib != NULL && field(n->cib, "smbd") == NULL &&
	    field(p->facts, "pacemaker.smbd") != NULL)
		return ROLE_PASSIVE;
	return ROLE_SERVER;
}

/* ---- the whole ---- */

void picture_make(struct picture *p, json *facts)
{
	*p = (struct picture){ .facts = facts };
	p->inside = p->own = field(facts, "status");
	nodes_list(p);
	FOR_EACH_NODE (n, p) {
		if (status_serves(n->status) && !status_serves(p->inside))
			p->inside = n->status;
		n->state = state_of(p, n);
		n->role = role_of(p, n);
		n->is_recent = n->status != NULL && node_has_clients(n) &&
			       field_number(n->serving, "age_ms", UINT64_MAX) < SERVING_RECENT_MS;
		n->is_tested = n->is_recent && field_is(n->serving, "smbd", "started");
	}
	picture_judge(p);
}

void picture_end(struct picture *p)
{
	for (size_t i = 0; i < p->nodes_n; i++) {
		free(p->nodes[i].why);
		free(p->judged[i].tests.list);
	}
	free(p->judged);
	free(p->nodes);
	json_object_put(p->facts);
	*p = (struct picture){ .facts = NULL };
}

const struct node *picture_node(const struct picture *p, uint32_t pnn)
{
	static char why[] = "cotdb cannot run with its node id; see cotdb check";
	static const struct node none = { .name = "?",
					  .state = NODE_VOTER,
					  .role = ROLE_VOTER,
					  .readiness = UNREADY_FINAL,
					  .why = why };

	FOR_EACH_NODE (n, p)
		if (n->pnn == pnn)
			return n;
	return &none;
}

json *node_json(const struct node *n)
{
	static const char *const roles[] = { [ROLE_SERVER] = "server",
					     [ROLE_JOINING] = "joining",
					     [ROLE_PASSIVE] = "passive",
					     [ROLE_VOTER] = "voter",
					     [ROLE_OUT_OF_SERVICE] = "out-of-service" };
	static const char *const readiness[] = { [READY] = "ready",
						 [UNREADY_PENDING] = "pending",
						 [UNREADY_FAULT] = "faulty",
						 [UNREADY_CONFIG] = "faulty",
						 [UNREADY_FINAL] = "stopped" };
	json *to = json_object_new_object();

	add_text(to, "name", n->name);
	add_number(to, "pnn", n->pnn);
	add_bool(to, "is_self", n->is_self);
	add_text(to, "state", node_state_names[n->state]);
	add_bool(to, "is_serving", node_serves(n) && n->verdict.extent != SERVES_NOBODY);
	add_text(to, "role", roles[n->role]);
	add_text(to, "readiness", readiness[n->readiness]);
	add_text(to, "why", n->why);
	add_text(to, "version", field_text(n->status, "version", NULL));
	return to;
}
