/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * model_status.c: the scheduler's transitions, and what they and failures leave in a model's status section.
 *
 * crm_simulate --simulate could record a transition too, but it copies the whole CIB for each action. Only the last
 * action of a resource on a node is recorded here. A resource without a history gets no digest of its parameters, so the
 * scheduler restarts it in place ever after (pcmk__check_action_config()), which changes no placement.
 */
#include "config.h"
#include "model.h"

#include <stdio.h>
#include "lib/cib/cib_operation.h"
#include "lib/cib/cib_status.h"
#include "tools/common/text_list.h"

#define SCORE_INFINITY 1000000

static void number_set(xmlNode *n, const char *name, long value)
{
	char text[24];

	(void)snprintf(text, sizeof(text), "%ld", value);
	attr_set(n, name, text);
}

/* ---- the status section ---- */

/* Pacemaker's later versions write times instead, and still read these words (unpack_node_member()) */
void status_set_up(xmlNode *state, bool is_up)
{
	attr_set(state, "in_ccm", is_up ? "true" : "false");
	attr_set(state, "crmd", is_up ? "online" : "offline");
	attr_set(state, "join", is_up ? "member" : "down");
	attr_set(state, "expected", is_up ? "member" : "down");
}

static xmlNode *state_named(const xmlNode *root, const char *node)
{
	FOR_EACH_CHILD (state, child_of(root, "status"), "node_state") {
		if (attr_is(state, "uname", node))
			return state;
	}
	return NULL;
}

/* The first child of that name, which is added if there is none */
static xmlNode *child_get(xmlNode *parent, const char *name)
{
	xmlNode *n = child_of(parent, name);

	if (n == NULL && parent != NULL) {
		n = element_add(parent, name);
		attr_set(n, "id", name);
	}
	return n;
}

/* ---- the node attribute that cotdb's agent sets while smbd runs, and that the addresses' rules ask for ---- */

/* resource: an <lrm_resource>, or an action's <primitive> */
static bool has_smbd_agent(const xmlNode *resource)
{
	return attr_is(resource, "provider", "cotdb") && attr_is(resource, "type", "smbd") &&
	       attr_of(resource, "id") != NULL;
}

/* The caller frees the result. */
static char *smbd_attribute(const char *id)
{
	return text_format("smbd-%s", cib_instance_owner(id).text);
}

static bool smbd_is_announced(const xmlNode *state, const char *id)
{
	char *name = smbd_attribute(id);
	bool is_set = false;

	FOR_EACH_CHILD (set, child_of(state, "transient_attributes"), "instance_attributes") {
		FOR_EACH_CHILD (v, set, "nvpair")
			is_set |= attr_is(v, "name", name) && attr_is(v, "value", "1");
	}
	free(name);
	return is_set;
}

static void smbd_announce(xmlNode *state, const char *id, bool runs)
{
	char *name = smbd_attribute(id);

	FOR_EACH_CHILD (set, child_of(state, "transient_attributes"), "instance_attributes") {
		for (xmlNode *v = child_of(set, "nvpair"), *next; v != NULL; v = next) {
			next = next_of(v->next, "nvpair");
			if (attr_is(v, "name", name))
				element_remove(v);
		}
	}
	if (runs) {
		xmlNode *set =
		    child_get(child_get(state, "transient_attributes"), "instance_attributes");
		xmlNode *v = element_add(set, "nvpair");

		attr_set(v, "id", name);
		attr_set(v, "name", name);
		attr_set(v, "value", "1");
	}
	free(name);
}

void status_lose_smbd(xmlNode *root, const struct cib_primitive *smbd, const struct cib_node *node)
{
	smbd_announce(state_named(root, node->name), smbd->id, false);
}

void status_announce_pending(xmlNode *state, const xmlNode *op)
{
	if (has_smbd_agent(op->parent) && !is_probe(op))
		smbd_announce(state, attr_of(op->parent, "id"), !is_stop(op));
}

/* ---- the history ---- */

/* The action replaces all earlier ones but failures. Without the time of its change, a failure never expires. */
static void history_add(xmlNode *resource, const char *operation, int code, int expected)
{
	static const char *const digests[] = { "op-digest", "op-force-restart", "op-restart-digest",
					       "crm_feature_set" };
	xmlNode *last = element_add(resource, "lrm_rsc_op");
	char text[CIB_NAME_SIZE + 32];
	long call = 0;

	for (xmlNode *op = child_of(resource, "lrm_rsc_op"), *next; op != last; op = next) {
		next = next_of(op->next, "lrm_rsc_op");
		if (number_of(op, "call-id", 0) > call && number_of(op, "call-id", 0) < INT32_MAX)
			call = number_of(op, "call-id", 0);
		for (size_t i = 0; i < sizeof(digests) / sizeof(digests[0]); i++) {
			if (number_of(op, "interval", 0) == 0 && attr_of(op, digests[i]) != NULL)
				attr_set(last, digests[i], attr_of(op, digests[i]));
		}
		if (!has_failed(op))
			element_remove(op);
	}
	(void)snprintf(text, sizeof(text), "cotdb-model-%ld", call + 1);
	attr_set(last, "id", text);
	(void)snprintf(text, sizeof(text), "%s_%s_0", attr_of(resource, "id"), operation);
	attr_set(last, "operation_key", text);
	attr_set(last, "operation", operation);
	attr_set(last, "interval", "0");
	attr_set(last, "op-status", "0");
	number_set(last, "call-id", call + 1);
	number_set(last, "rc-code", code);
	(void)snprintf(text, sizeof(text), "1:0:%d:00000000-0000-0000-0000-000000000000", expected);
	attr_set(last, "transition-key", text);
}

/* A failed start counts as infinitely many failures, unless start-failure-is-fatal is off: then it is repeated up to the
 * migration-threshold, by default a million times. The threshold 0 is never reached. */
static bool is_given_up(const struct cib *cib, const struct cib_primitive *p)
{
	const char *text = cib_meta(cib, p, "migration-threshold").text;
	long threshold = text != NULL ? cib_score(text) : SCORE_INFINITY;

	return threshold != 0 && (threshold < SCORE_INFINITY ||
				  cib_is_true(cib_property(cib, "start-failure-is-fatal"), true));
}

/* The failed start is there for its on-fail. A ban stands for the fail count, which a missing digest would clear. It has
 * the same effect, also on the whole of a clone (pcmk__threshold_reached()). */
void status_fail(const struct cib *cib, xmlNode *root, const struct cib_primitive *p,
		 const struct cib_node *node)
{
	xmlNode *constraints = child_of(child_of(root, "configuration"), "constraints"), *ban;
	char *id;

	FOR_EACH_HISTORY (r, state_named(root, node->name)) {
		if (cib_is_history_of(r, p->id) && cib_history(node, p).is_started)
			history_add(r, "start", OCF_GENERIC_ERROR, OCF_OK);
	}
	if (!is_given_up(cib, p))
		return;
	id = text_format(MODEL_LOCATION "-%s-%u", p->id, cib_node_id(node));
	ban = element_add(constraints, "rsc_location");
	attr_set(ban, "id", id);
	attr_set(ban, "rsc", p->clone_id != NULL ? p->clone_id : p->id);
	attr_set(ban, "node", node->name);
	attr_set(ban, "score", "-INFINITY");
	free(id);
}

/* ---- transitions ---- */

static bool action_is_probe(const xmlNode *op)
{
	const char *key = attr_of(op, "operation_key");

	return attr_is(op, "operation", "monitor") && key != NULL && strrchr(key, '_') != NULL &&
	       strcmp(strrchr(key, '_'), "_0") == 0;
}

/* The agent sets the attribute in its start and in each monitor, but it may reach the CIB later than the start's result.
 * So it is not missed until the first monitor has ended, and so has left the graph. */
static bool action_announces(const xmlNode *op)
{
	return is_element(op, "rsc_op") && has_smbd_agent(child_of(op, "primitive")) &&
	       (attr_is(op, "operation", "start") ||
		(attr_is(op, "operation", "monitor") && !action_is_probe(op)));
}

bool transition_announces(const struct transition *t, const xmlNode *root)
{
	FOR_EACH_ACTION (op, t, "rsc_op") {
		if (action_announces(op) &&
		    !smbd_is_announced(state_named(root, attr_of(op, "on_node")),
				       action_id(op).text))
			return true;
	}
	return false;
}

/* Whether no other action of the resource on that node follows it. Recurring monitors do not count. */
static bool is_last(const struct transition *t, const xmlNode *op)
{
	static const char *const latest_first[] = { "promote", "start", "stop", "demote" };
	const char *operation = action_operation(op);
	struct cib_id id = action_id(op);

	for (size_t i = 0; i < sizeof(latest_first) / sizeof(latest_first[0]); i++) {
		if (transition_has(t, latest_first[i], id.text, attr_of(op, "on_node")))
			return operation != NULL && strcmp(operation, latest_first[i]) == 0;
	}
	return action_is_probe(op);
}

static xmlNode *history_get(xmlNode *state, const xmlNode *primitive)
{
	static const char *const names[] = { "id", "class", "provider", "type" };
	xmlNode *all = child_get(child_get(state, "lrm"), "lrm_resources"), *resource;

	FOR_EACH_HISTORY (r, state) {
		if (attr_is(r, "id", attr_of(primitive, "id")))
			return r;
	}
	resource = element_add(all, "lrm_resource");
	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
		if (attr_of(primitive, names[i]) != NULL)
			attr_set(resource, names[i], attr_of(primitive, names[i]));
	}
	return resource;
}

static void action_apply(xmlNode *state, const xmlNode *op)
{
	const xmlNode *primitive = child_of(op, "primitive");
	const char *operation = action_operation(op);
	int code = strcmp(operation, "monitor") == 0 ? OCF_NOT_RUNNING : OCF_OK;

	history_add(history_get(state, primitive), operation, code, code);
	if (has_smbd_agent(primitive))
		smbd_announce(state, action_id(op).text, action_announces(op));
}

void transition_apply(const struct transition *t, xmlNode *root)
{
	FOR_EACH_ACTION (op, t, NULL) {
		xmlNode *state = state_named(root, attr_of(op, "on_node"));

		if (state == NULL)
			continue;
		if (is_element(op, "rsc_op") && action_id(op).text[0] != '\0' && is_last(t, op)) {
			action_apply(state, op);
		} else if (action_announces(op)) {
			smbd_announce(state, action_id(op).text, true);
		} else if (attr_is(op, "operation", "stonith") && child_of(op, "downed") != NULL) {
			while (state->children != NULL)
				element_remove(state->children);
			status_set_up(state, false);
		}
	}
}
