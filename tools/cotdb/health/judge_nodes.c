/* SPDX-License-Identifier: GPL-3.0-or-later */
/* judge_nodes.c: the problems that follow from each node's state */
#include "config.h"
#include "judge.h"

#include <stdlib.h>
#include "lib/protocol.h"
#include "floors_text.h"
#include "tools/cotdb/output/status_text.h"

/* The node may only be slow, which is no reason to have it fenced */
#define OWN_ENGINE_ADVICE                                                                          \
	"check this node's load, and try a longer --timeout; cotdbd restarts an engine that hangs"
#define START_ADVICE                                                                               \
	"ask another node whether users can work; to start this one: systemctl start pacemaker"

/* The status of a node that serves beside one in doubt; NULL: there is none, or another node's clients are blocked */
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

/* Takes the veto from any status, because nodes without Pacemaker report none */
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

static void confirm_off_advise(json *seen, struct instance *one)
{
	one->advice = "Pacemaker does not know the missing node, and cannot fence it; only if you "
		      "are sure that it is powered off";
	one->command = "cotdb confirm-off NODE";
	one->word = field_text(seen, "name", field_text(seen, "pnn", "?"));
}

/* Judges by the status of a node that waits for a fencing, preferably one that has seen it fail. False: no node is
 * named. */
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
			confirm_off_advise(seen, &one);
		}
		problem_add(j, which, one);
	}
	free(doubt);
	return json_object_array_length(j->problems[which]) > 0;
}

static void unfenced_advise(struct judge *j, json *status, struct instance *one)
{
	one->advice = "start the missing nodes, or wait until they are fenced";
	FOR_EACH_IN (seen, field(status, "nodes"))
		if (field_bool(seen, "is_fencing_pending", false) && !pacemaker_may_know(j, seen))
			confirm_off_advise(seen, one);
}

/* Both the fencing gate and the data gate give the reason cold-start, and each is overruled in its own way */
static void start_judge(struct judge *j, json *status, struct instance *one)
{
	struct instance awaited = { .for_ms = one->for_ms };

	if (field_count(status, "floors.awaited") == 0) {
		if (field_is(field_find(status, "gates", "name", "fencing"), "reason",
			     "cold-start"))
			unfenced_advise(j, status, one);
		return;
	}
	if (field_is(status, "reason", "first-start") &&
	    field_count(status, "floors.missing") == 0) {
		awaited.advice = "start cotdb on the missing nodes; or, only if the cluster is new";
		awaited.command = "cotdb begin";
	} else if (field_number(status, "floors.awaited_unlisted", 0) >=
		   field_count(status, "floors.awaited")) {
		awaited.advice =
		    "the cluster no longer has these nodes; to continue without their data";
		awaited.command = "cotdb accept-loss";
	}
	char *nodes = floors_text_nodes(status, field(status, "floors.awaited"));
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

static void emptied_judge(struct judge *j, const struct node *n)
{
	struct instance one = { .node = n->name, .word = n->name };
	struct names addresses = { .n = 0 };

	if (!field_bool(n->cib, "stays_empty", false))
		return;
	FOR_EACH_IN (address, field(j->inside, "addresses"))
		if (node_has_address(n, address))
			names_add(&addresses, field_text(address, "address", "?"));
	if (addresses.n > 0)
		problem_addf(j, PROBLEM_NODE_EMPTIED, one, "but it has %s now", addresses.text);
	else
		problem_add(j, PROBLEM_NODE_EMPTIED, one);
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

/* Like fencing_judge(), but by Pacemaker's word, when no engine answers. cotdb does not wait for a lost voter, but
 * Pacemaker starts nothing until every lost node is fenced, so a voter counts while no node serves. */
static bool lost_nodes_judge(struct judge *j, bool has_clients)
{
	FOR_EACH_NODE (n, j) {
		struct instance one = { .node = n->name, .word = n->name };

		if (n->state != NODE_LOST || !field_bool(j->facts, "corosync.is_quorate", true) ||
		    (has_clients && field_bool(n->cib, "is_voter", false)))
			continue;
		if (!has_clients) {
			one.affected = "all users, because Pacemaker starts nothing until then";
			one.advice =
			    "bring the node back; or, if crm_mon shows that its fencing has "
			    "failed, and only if you are sure that it is powered off";
			one.command = problem_table[PROBLEM_FENCING_FAILED].command;
		}
		problem_add(j, PROBLEM_FENCING_PENDING, one);
	}
	return json_object_array_length(j->problems[PROBLEM_FENCING_PENDING]) > 0;
}

/* Judges this node when there is no answer from its engine */
static void without_engine_judge(struct judge *j)
{
	bool is_quorate = field_bool(j->facts, "corosync.is_quorate", true), has_self = false;
	bool hangs = own_engine_hangs(j->facts);

	FOR_EACH_NODE (n, j) {
		has_self |= n->is_self;
		if (n->is_self && !is_quorate)
			problem_add(j, PROBLEM_NO_QUORUM, (struct instance){ .node = n->name });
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
	bool has_clients = false, is_start_held;

	FOR_EACH_NODE (n, j)
		has_clients |= node_has_clients(n);
	j->awaits_fencing =
	    fencing_judge(j) || (j->own == NULL && lost_nodes_judge(j, has_clients));
	is_start_held = j->awaits_fencing && j->own == NULL && !has_clients;
	FOR_EACH_NODE (n, j) {
		/* While Pacemaker may not start it, a stopped daemon has no fault of its own */
		if (n->state != NODE_STOPPED || !is_start_held)
			node_judge(j, n);
		emptied_judge(j, n);
		links_judge(j, n);
	}
	if (j->own == NULL)
		without_engine_judge(j);
	if (has_clients || field(j->facts, "pacemaker") == NULL)
		return;
	if (j->own == NULL && field_bool(j->facts, "pacemaker.is_joining", false))
		unknown_addf(
		    j, "whether other nodes serve: this one has not joined Pacemaker's cluster");
	else
		cluster_down_judge(j);
}
