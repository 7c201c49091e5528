/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * judge_nodes.c: the state of each node as an admin means it, and the problems that follow from it.
 *
 * A node's own engine knows best. Failing that, this node's engine knows whether it is a member; and only Pacemaker knows
 * why it is not.
 */
#include "config.h"
#include "judge.h"

#include <errno.h>
#include <stdlib.h>
#include "lib/protocol.h"
#include "tools/cotdb/output/status_text.h"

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

/* Adds it if it is new; the list is sorted by pnn. NULL: no node has that pnn */
static struct node *node_get(struct judge *j, uint64_t pnn, const char *name)
{
	struct node *n = j->nodes, *end = j->nodes + j->nodes_n;

	if (pnn >= CTDB_MAX_NODES)
		return NULL;
	while (n < end && n->pnn < pnn)
		n++;
	if (n == end || n->pnn != pnn) {
		memmove(n + 1, n, (size_t)(end - n) * sizeof(*n));
		*n = (struct node){ .pnn = (uint32_t)pnn, .name = "?" };
		j->nodes_n++;
	}
	if (name != NULL)
		n->name = name;
	return n;
}

static struct node *node_of(struct judge *j, json *object)
{
	return node_get(j, field_number(object, "pnn", CTDB_MAX_NODES),
			field_text(object, "name", NULL));
}

static void nodes_list(struct judge *j)
{
	json *supervisor = field(j->facts, "supervisor");
	struct node *n;

	j->nodes = calloc(CTDB_MAX_NODES, sizeof(*j->nodes));
	if (j->nodes == NULL)
		abort();
	FOR_EACH_IN (cib, field(j->facts, "pacemaker.nodes"))
		if ((n = node_of(j, cib)) != NULL)
			n->cib = cib;
	/* An engine that has not joined yet takes all nodes for absent */
	FOR_EACH_IN (seen, field(j->own, "nodes"))
		if ((n = node_of(j, seen)) != NULL && !field_is(j->own, "view", "out"))
			n->seen = seen;
	FOR_EACH_IN (status, field(j->facts, "peers"))
		if ((n = node_of(j, field(status, "node"))) != NULL)
			n->status = status;
	FOR_EACH_IN (serving, field(j->facts, "serving"))
		FOR_EACH_NODE (known, j)
			if (field_number(serving, "pnn", CTDB_MAX_NODES) == known->pnn)
				known->serving = serving;
	n = node_of(j, field(j->own, "node"));
	if (n == NULL)
		n = node_get(j, field_number(supervisor, "pnn", CTDB_MAX_NODES),
			     field_text(supervisor, "node", NULL));
	if (n == NULL)
		n = node_of(j, field(j->facts, "corosync"));
	if (n != NULL) {
		n->is_self = true;
		n->status = j->own;
	}
}

/* ---- states ---- */

/* For how long n has acknowledged nothing of what the sender sent it; 0 unless that is a problem */
static uint64_t link_stalled_ms(const struct node *sender, const struct node *n)
{
	FOR_EACH_IN (seen, field(sender->status, "nodes")) {
		uint64_t ms = field_number(seen, "silent_ms", 0);

		if (field_number(seen, "pnn", CTDB_MAX_NODES) == n->pnn)
			return field_is(seen, "state", "active") && ms >= STALLED_MS ? ms : 0;
	}
	return 0;
}

/* Whether no node that has answered reaches it. One of an older release does not say. */
static bool node_is_cut_off(const struct judge *j, const struct node *n)
{
	bool is_any = false;

	FOR_EACH_NODE (sender, j) {
		if (field(sender->status, "processes") == NULL ||
		    !field_bool(sender->status, "was_active", false))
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

/* It may only be slow, which is no reason to have it fenced */
#define OWN_ENGINE_ADVICE                                                                          \
	"check this node's load, and try a longer --timeout; cotdbd restarts an engine that hangs"
#define START_ADVICE                                                                               \
	"ask another node whether users can work; to start this one: systemctl start pacemaker"

/* It neither answers nor refuses */
static bool own_engine_hangs(const struct judge *j)
{
	return j->own == NULL && field_number(j->facts, "engine_error", ETIMEDOUT) == ETIMEDOUT;
}

static enum node_state state_of(const struct judge *j, const struct node *n)
{
	if (status_serves(n->status))
		return state_of_serving(n);
	if (n->status != NULL)
		return field_bool(n->status, "was_active", false) ? NODE_BLOCKED : NODE_JOINING;
	if (n->is_self && own_engine_hangs(j))
		return NODE_UNRESPONSIVE;
	if (n->is_self)
		return field(j->facts, "supervisor") != NULL ? NODE_JOINING
							     : state_without_daemon(n);
	if (field_is(n->seen, "state", "active"))
		return node_is_cut_off(j, n)   ? NODE_UNRESPONSIVE
		       : status_serves(j->own) ? state_of_serving(n)
					       : NODE_BLOCKED;
	if (field_is(n->seen, "state", "absent") ||
	    (n->seen == NULL && !field_bool(n->cib, "cotdb.is_started", false)))
		return state_without_daemon(n);
	/* To an engine that is kept out, the active nodes are mere members */
	if (field_bool(j->own, "was_active", false) ||
	    !field_bool(n->cib, "cotdb.is_started", false))
		return NODE_JOINING;
	return state_of_serving(n);
}

/* ---- problems ---- */

/* Of a node that serves beside one in doubt; NULL: there is none, or another node's clients are blocked */
static json *doubt_status(const struct judge *j)
{
	json *status = NULL;

	FOR_EACH_NODE (n, j) {
		if (n->state == NODE_BLOCKED)
			return NULL;
		if (field(n->status, "doubt") != NULL && field(status, "doubt.records") == NULL)
			status = n->status;
	}
	return status;
}

/* Without a name there is only a pnn, which Pacemaker's tools would take for another node's ID */
static bool pacemaker_may_know(const struct judge *j, json *seen)
{
	const char *pnn = field_text(seen, "pnn", "");

	if (field(seen, "name") == NULL)
		return false;
	return field(j->facts, "pacemaker.nodes") == NULL ||
	       field_find(j->facts, "pacemaker.nodes", "pnn", pnn) != NULL;
}

/* From any status: nodes without Pacemaker, or of an older release, report none */
static json *veto_of(const struct judge *j, json *seen)
{
	const char *pnn = field_text(seen, "pnn", "");

	FOR_EACH_NODE (n, j) {
		json *veto = field(field_find(n->status, "nodes", "pnn", pnn), "fencing_veto");

		/* "starting" only keeps the reporting node from asking */
		if (veto != NULL && !field_is(veto, "name", "starting"))
			return veto;
	}
	return field(seen, "fencing_veto");
}

/* By the status of one node that waits for a fencing, or rather of one that has seen it fail. False: no node is named. */
static bool fencing_judge(struct judge *j)
{
	enum problem which = PROBLEM_FENCING_PENDING;
	json *status = NULL;
	char *doubt = status_text_doubt(doubt_status(j));

	FOR_EACH_NODE (n, j) {
		if (field_is(n->status, "reason", "fencing-failed"))
			which = PROBLEM_FENCING_FAILED;
		if (field_is(n->status, "reason", problem_table[which].name))
			status = n->status;
	}
	FOR_EACH_IN (seen, field(status, "nodes")) {
		const char *name = field_text(seen, "name", field_text(seen, "pnn", "?"));
		struct instance one = { name, field_number(status, "waiting_ms", 0), .word = name,
					.detail = field_text(status, "text", NULL),
					.affected = doubt };
		json *veto;

		if (!field_bool(seen, "is_fencing_pending", false))
			continue;
		veto = veto_of(j, seen);
		if (veto != NULL) {
			one.detail = field_text(veto, "name", NULL);
			one.advice = field_text(veto, "text", "bring the node back");
		} else if (!pacemaker_may_know(j, seen)) {
			one.advice =
			    "bring the node back; or, only if you are sure that it is powered off";
			one.command = "cotdb confirm-off NODE";
		}
		problem_add(j, which, one);
	}
	free(doubt);
	return json_object_array_length(j->problems[which]) > 0;
}

/* Both the fencing gate and the data gate give the reason cold-start, and each is overruled in its own way */
static void start_judge(struct judge *j, json *status, struct instance *one)
{
	struct instance awaited = { .for_ms = one->for_ms };

	if (field_count(status, "floors.awaited") == 0) {
		if (field_is(field_find(status, "gates", "name", "fencing"), "reason",
			     "cold-start"))
			one->advice = "start the missing nodes, or wait until they are fenced";
		return;
	}
	if (field_is(status, "reason", "first-start") &&
	    field_count(status, "floors.missing") == 0) {
		awaited.advice = "start cotdb on the missing nodes; or, only if the cluster is new";
		awaited.command = "cotdb begin";
	}
	char *nodes = status_text_list(field(status, "floors.awaited"), ", ");
	problem_addf(j, PROBLEM_DATA_AWAITED, awaited, "missing: %s", nodes);
	free(nodes);
}

/* of: an object with a reason */
static void waiting_judge(struct judge *j, const struct node *n, enum problem which, json *of)
{
	const char *duration = of == field(j->facts, "supervisor") ? "since_ms" : "waiting_ms";
	struct instance one = { .node = n->name, .for_ms = field_number(of, duration, 0) };
	const char *text = field_text(of, "text", "");

	start_judge(j, of, &one);
	if (field_is(of, "reason", "no-quorum"))
		problem_add(j, PROBLEM_NO_QUORUM, one);
	else if (field_is(of, "reason", "none"))
		problem_add(j, which, one);
	else
		problem_addf(j, which, one, "%s%s%s [%s]", field_text(of, "sentence", ""),
			     field(of, "sentence") != NULL && text[0] != '\0' ? ": " : "", text,
			     field_text(of, "reason", "unknown"));
}

static bool is_out_of_reach(const struct node *n)
{
	return !n->is_self && n->status == NULL && field_is(n->seen, "state", "absent");
}

static void node_judge(struct judge *j, const struct node *n)
{
	uint64_t for_ms = field_number(n->seen, "silent_ms", 0);
	struct instance one = {
		.node = n->name,
		.for_ms = for_ms != 0 ? for_ms : field_number(n->cib, "cotdb.stopped_ms", 0),
		.word = n->name,
	};
	json *status = n->status != NULL ? n->status : j->own;
	char pnn[16];

	switch (n->state) {
	case NODE_DRAINING:
		one.for_ms = field_number(n->status, "draining.for_ms", 0);
		problem_add(j, PROBLEM_NODE_DRAINING, one);
		break;
	case NODE_BLOCKED:
		if (!j->awaits_fencing ||
		    strncmp(field_text(status, "reason", ""), "fencing-", 8) != 0)
			waiting_judge(j, n, PROBLEM_NODE_BLOCKED, status);
		break;
	case NODE_UNRESPONSIVE:
		one.for_ms = for_ms;
		if (n->is_self)
			one.advice = OWN_ENGINE_ADVICE;
		problem_add(j, PROBLEM_NODE_UNRESPONSIVE, one);
		break;
	case NODE_JOINING:
		one.detail = field_text(n->cib, "cotdb.degraded", NULL);
		if (one.detail != NULL && is_out_of_reach(n))
			problem_add(j, PROBLEM_NODE_INACTIVE, one);
		else
			waiting_judge(j, n, PROBLEM_NODE_INACTIVE,
				      n->status != NULL ? n->status
				      : n->is_self	? field(j->facts, "supervisor")
							: n->seen);
		break;
	case NODE_STOPPED:
		/* A cleanup does nothing for a resource that has not failed */
		if (!n->is_self && field_bool(n->cib, "cotdb.is_started", false)) {
			one.advice = "Pacemaker has not noticed it yet; see why, on that node";
			one.command = "cotdb status";
		}
		if (!field_bool(j->facts, "pacemaker.cotdb.is_disabled", false))
			problem_add(j, PROBLEM_DAEMON_DOWN, one);
		break;
	case NODE_STANDBY:
		problem_add(j, PROBLEM_NODE_STANDBY, one);
		break;
	case NODE_BANNED:
		(void)snprintf(pnn, sizeof(pnn), "%u", n->pnn);
		one.word = pnn;
		problem_add(j, PROBLEM_NODE_BANNED, one);
		break;
	case NODE_LOST:
	case NODE_FENCED:
	case NODE_OFFLINE:
		if (n->state != NODE_LOST || !j->awaits_fencing)
			problem_addf(j, PROBLEM_NODE_DOWN, one, "%s", node_state_names[n->state]);
		break;
	default:
		break;
	}
}

static void links_judge(struct judge *j, const struct node *sender)
{
	FOR_EACH_NODE (n, j) {
		struct instance one = { sender->name, link_stalled_ms(sender, n), .word = n->name };

		if (one.for_ms != 0 && n->state != NODE_UNRESPONSIVE)
			problem_addf(j, PROBLEM_LINK_STALLED, one, "%s acknowledges nothing",
				     n->name);
	}
}

/* What corosync and Pacemaker have to say in its place */
static void without_engine_judge(struct judge *j)
{
	bool is_quorate = field_bool(j->facts, "corosync.is_quorate", true), has_self = false;
	bool hangs = own_engine_hangs(j);

	FOR_EACH_NODE (n, j) {
		has_self |= n->is_self;
		if (n->is_self && !is_quorate)
			problem_add(j, PROBLEM_NO_QUORUM, (struct instance){ .node = n->name });
		if (n->state == NODE_LOST && is_quorate && !field_bool(n->cib, "is_voter", false))
			problem_add(j, PROBLEM_FENCING_PENDING,
				    (struct instance){ .node = n->name, .word = n->name });
	}
	if (!has_self)
		problem_add(
		    j, hangs ? PROBLEM_NODE_UNRESPONSIVE : PROBLEM_DAEMON_DOWN,
		    (struct instance){ .detail = "this node",
				       .advice = hangs ? OWN_ENGINE_ADVICE : START_ADVICE });
}

static void cluster_down_judge(struct judge *j)
{
	json *cotdb = field(j->facts, "pacemaker.cotdb");
	struct instance one = { .for_ms = field_number(j->own, "waiting_ms", 0) };

	if (field_bool(cotdb, "is_disabled", false)) {
		one = instance_disabled(cotdb);
		one.detail = "its resource is stopped";
	}
	problem_add(j, PROBLEM_CLUSTER_DOWN, one);
}

void judge_nodes(struct judge *j)
{
	bool has_clients = false;

	nodes_list(j);
	j->inside = j->own;
	FOR_EACH_NODE (n, j) {
		/* Release 0.1 does not list the addresses */
		if (status_serves(n->status) &&
		    (!status_serves(j->inside) ||
		     (j->inside != j->own && field(j->inside, "addresses") == NULL)))
			j->inside = n->status;
		n->state = state_of(j, n);
		has_clients |= node_has_clients(n);
	}
	j->awaits_fencing = fencing_judge(j);
	FOR_EACH_NODE (n, j) {
		node_judge(j, n);
		links_judge(j, n);
	}
	if (j->own == NULL)
		without_engine_judge(j);
	if (!has_clients && field(j->facts, "pacemaker") != NULL)
		cluster_down_judge(j);
}

json *node_json(const struct node *n)
{
	json *to = json_object_new_object();

	add_text(to, "name", n->name);
	add_number(to, "pnn", n->pnn);
	add_bool(to, "is_self", n->is_self);
	add_text(to, "state", node_state_names[n->state]);
	add_bool(to, "is_serving", node_serves(n));
	add_text(to, "version", field_text(n->status, "version", NULL));
	return to;
}
