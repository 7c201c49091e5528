/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * failover_model.c: the CIB that the scheduler is asked about, and what its answer means for the addresses.
 *
 * The model lacks what changes without effect on placement: version numbers, and transient attributes that neither
 * Pacemaker nor a rule reads. Equal models therefore have equal answers, until a rule or a failure-timeout runs out.
 *
 * An address is served if it runs on a node where smbd runs. A resource runs there after the transition if the graph
 * starts it, or if it runs now and the graph does not stop it. The graph has no action that cannot be carried out.
 */
#include "config.h"
#include "failover_private.h"

#include <stdio.h>
#include <stdlib.h>
#include "daemon/cib/cib_operation.h"
#include "daemon/common/link_attribute.h"

/* The version for a file that states none. Pacemaker knows it from 2.0 on. */
#define SCHEMA "pacemaker-3.0"

static void attr_unset(xmlNode *n, const char *name)
{
	(void)xmlUnsetProp(n, (const xmlChar *)name);
}

/* ---- the model ---- */

bool model_is_up(const xmlNode *state)
{
	const char *peer = attr_of(state, "crmd");

	FOR_EACH_CHILD (set, child_of(state, "transient_attributes"), "instance_attributes") {
		FOR_EACH_CHILD (v, set, "nvpair") {
			const char *name = attr_of(v, "name");

			if (name != NULL && strcmp(name, "shutdown") == 0 &&
			    number_of(v, "value", 0) != 0)
				return false;
		}
	}
	return (has_prefix(peer, "online") || number_of(state, "crmd", 0) > 0) &&
	       has_prefix(attr_of(state, "join"), "member") &&
	       has_prefix(attr_of(state, "expected"), "member");
}

/* The node attributes that the scheduler reads by itself ("Special Node Attributes" in Pacemaker Explained) */
static bool is_pacemakers(const char *attribute)
{
	static const char *const prefixes[] = {
		"#",	       "fail-count-", "last-failure-",
		"maintenance", "master-",     "resource-discovery-enabled",
		"shutdown",    "site-name",   "standby",
		"terminate"
	};

	for (size_t i = 0; i < sizeof(prefixes) / sizeof(prefixes[0]); i++) {
		if (has_prefix(attribute, prefixes[i]))
			return true;
	}
	return false;
}

bool model_is_for_rules(const char *attribute)
{
	return !is_pacemakers(attribute) || has_prefix(attribute, "#health");
}

/* Collects the node attributes that the configuration names. False: they cannot be listed, as when rsc-pattern's
 * matches are part of a name (%1). LINK_ATTRIBUTE alone stands for all that begin with it. */
static bool names_collect(const xmlNode *configuration, xmlHashTable *names)
{
	static const char *const uses[] = { "attribute", "score-attribute", "node-attribute" };

	FOR_EACH_BELOW (n, configuration) {
		for (size_t i = 0; i < sizeof(uses) / sizeof(uses[0]); i++) {
			const char *name = attr_of(n, uses[i]);

			if (name != NULL && strchr(name, '%') != NULL) {
				if (!has_prefix(name, LINK_ATTRIBUTE))
					return false;
				name = LINK_ATTRIBUTE;
			}
			if (name != NULL)
				(void)xmlHashAddEntry(names, (const xmlChar *)name, n);
		}
	}
	return true;
}

/* The graph does not repeat an action that is under way, so it is taken to end as expected. Its transition-key is
 * "action:transition:expected exit code:controller". */
static void pending_end(xmlNode *state, xmlNode *op)
{
	const char *key = attr_of(op, "transition-key");
	char code[8];

	if (number_of(op, "op-status", 0) != -1 || key == NULL ||
	    sscanf(key, "%*[^:]:%*[^:]:%7[0-9]", code) != 1)
		return;
	attr_set(op, "op-status", "0");
	attr_set(op, "rc-code", code);
	attr_set(op, "call-id", number_of(op, "interval", 0) == 0 ? "2000000001" : "2000000000");
	status_announce_pending(state, op);
}

static void pendings_end(xmlNode *status)
{
	FOR_EACH_CHILD (state, status, "node_state") {
		FOR_EACH_BELOW (n, child_of(state, "lrm")) {
			if (is_element(n, "lrm_rsc_op"))
				pending_end(state, n);
		}
	}
}

static bool is_named(xmlHashTable *names, const char *name)
{
	return xmlHashLookup(names, (const xmlChar *)name) != NULL ||
	       (has_prefix(name, LINK_ATTRIBUTE) &&
		xmlHashLookup(names, (const xmlChar *)LINK_ATTRIBUTE) != NULL);
}

static void status_prune(xmlNode *status, const xmlNode *configuration)
{
	xmlHashTable *names = xmlHashCreate(64);
	bool are_listed = names != NULL && names_collect(configuration, names);

	for (xmlNode *n = child_of(status, NULL), *next; n != NULL; n = next) {
		const char *name = is_element(n, "nvpair") ? attr_of(n, "name") : NULL;

		next = element_after(n, status, name == NULL);
		attr_unset(n, "crm-debug-origin");
		if (name != NULL && are_listed && !is_pacemakers(name) && !is_named(names, name))
			element_remove(n);
	}
	xmlHashFree(names, NULL);
}

/* A configuration without any status is judged with all nodes up */
static void states_add(const struct cib *cib, xmlNode *status)
{
	bool is_up = child_of(status, "node_state") == NULL;

	for (const struct cib_node *n = cib->nodes; n < cib->nodes + cib->n_nodes; n++) {
		xmlNode *state;

		if (n->state != NULL || n->is_remote || n->id == NULL || n->name == NULL)
			continue;
		state = element_add(status, "node_state");
		attr_set(state, "id", n->id);
		attr_set(state, "uname", n->name);
		status_set_up(state, is_up);
	}
}

xmlDoc *model_new(const struct cib *cib)
{
	static const char *const kept[] = { "validate-with", "crm_feature_set", "execution-date" };
	const xmlNode *from = xmlDocGetRootElement(cib->doc);
	xmlNode *old_status = child_of(from, "status"), *root, *configuration, *status;
	xmlDoc *model = xmlNewDoc((const xmlChar *)"1.0");

	root = model != NULL ? xmlNewDocNode(model, NULL, (const xmlChar *)"cib", NULL) : NULL;
	(void)xmlDocSetRootElement(model, root);
	configuration = xmlAddChild(
	    root, xmlDocCopyNode((xmlNode *)(uintptr_t)cib_configuration(cib), model, 1));
	status = old_status != NULL ? xmlAddChild(root, xmlDocCopyNode(old_status, model, 1))
				    : element_add(root, "status");
	if (configuration == NULL || status == NULL) {
		xmlFreeDoc(model);
		return NULL;
	}
	attr_set(root, "admin_epoch", "0");
	attr_set(root, "epoch", "1");
	attr_set(root, "num_updates", "0");
	attr_set(root, "have-quorum", "1"); /* votes.c judges that */
	attr_set(root, "validate-with", SCHEMA);
	for (size_t i = 0; i < sizeof(kept) / sizeof(kept[0]); i++) {
		if (attr_of(from, kept[i]) != NULL)
			attr_set(root, kept[i], attr_of(from, kept[i]));
	}
	pendings_end(status);
	status_prune(status, configuration);
	states_add(cib, status);
	return model;
}

/* ---- a trial ---- */

/* A lifted obstacle's elements go, but a node that was away comes back as after a boot */
static void obstacles_lift(const struct simulation *s, xmlNode *root)
{
	for (xmlNode *n = child_of(root, NULL), *next; n != NULL; n = next) {
		size_t i = (size_t)number_of(n, OBSTACLE_MARK, -1);
		bool is_lifted = i < s->n_obstacles && s->obstacles[i].is_lifted;

		next = element_after(n, root, !is_lifted);
		attr_unset(n, OBSTACLE_MARK);
		if (is_lifted && is_element(n, "node_state")) {
			while (n->children != NULL)
				element_remove(n->children);
			status_set_up(n, true);
		} else if (is_lifted) {
			element_remove(n);
		}
	}
	for (const struct obstacle *o = s->obstacles; o < s->obstacles + s->n_obstacles; o++) {
		if (o->is_lifted && o->missing != NULL)
			(void)xmlAddChild(child_of(child_of(root, "configuration"), "constraints"),
					  xmlDocCopyNode(o->missing, root->doc, 1));
	}
}

/* Marks the node as after a power loss: gone, but expected to be up, so that the scheduler fences it first */
static void node_lose(xmlNode *root, const struct cib_node *node)
{
	FOR_EACH_CHILD (state, child_of(root, "status"), "node_state") {
		const char *id = attr_of(state, "id");

		if (id == NULL || strcmp(id, node->id) != 0)
			continue;
		status_set_up(state, false);
		attr_set(state, "expected", "member");
	}
}

/* A start of cotdb on a remote node would fail, which the scheduler cannot know; remote-allowed reports that */
static void remotes_exclude(xmlNode *root, const struct cib_primitive *cotdb)
{
	xmlNode *constraints = child_of(child_of(root, "configuration"), "constraints"), *n;

	if (cotdb == NULL || cotdb->clone_id == NULL || constraints == NULL)
		return;
	n = element_add(constraints, "rsc_location");
	attr_set(n, "id", MODEL_LOCATION);
	attr_set(n, "rsc", cotdb->clone_id);
	n = element_add(n, "rule");
	attr_set(n, "id", "cotdb-model-rule");
	attr_set(n, "score", "-INFINITY");
	n = element_add(n, "expression");
	attr_set(n, "id", "cotdb-model-expression");
	attr_set(n, "attribute", "#kind");
	attr_set(n, "operation", "ne");
	attr_set(n, "value", "cluster");
}

/* k is the index of a node in `now`, which has the nodes and primitives of s->cib in the same order */
static bool will_run(const struct transition *t, const struct cib *now, const struct loss *l,
		     size_t i, size_t k)
{
	const struct cib_primitive *p = &now->primitives[i];
	const struct cib_node *n = &now->nodes[k];

	if (l->is_hit != NULL && l->is_hit[k] && l->is_gone[i])
		return false;
	return transition_has(t, "start", p->id, n->name) ||
	       (!transition_has(t, "stop", p->id, n->name) && cib_history(n, p).is_started);
}

/* Returns whether all wanted addresses are served */
static bool served_find(struct simulation *s, const struct cib *now, const struct transition *t,
			const struct loss *l)
{
	size_t n = now->n_primitives;

	memset(l->is_served, 0, n * sizeof(bool));
	s->has_smbd = false;
	for (size_t k = 0; k < now->n_nodes; k++) {
		bool has_smbd = false;

		for (size_t i = 0; i < n && s->is_server[k] && !has_smbd; i++)
			has_smbd = cib_is_smbd(&now->primitives[i]) && will_run(t, now, l, i, k);
		for (size_t i = 0; i < n && has_smbd; i++)
			l->is_served[i] =
			    l->is_served[i] || (s->is_wanted[i] && will_run(t, now, l, i, k));
		s->has_smbd |= has_smbd;
	}
	return memcmp(l->is_served, s->is_wanted, n * sizeof(bool)) == 0;
}

static bool model_read(struct simulation *s, const xmlDoc *model, struct cib **cib)
{
	cib_free(*cib);
	*cib = NULL;
	return cib_of_tree(xmlDocGetRootElement(model), cib, s->error, sizeof(s->error)) == 0 &&
	       (*cib)->n_nodes == s->cib->n_nodes && (*cib)->n_primitives == s->cib->n_primitives;
}

/* Follows the transitions in that model, until nothing moves; or, if may_end_early, until all addresses are served */
static bool model_run(struct simulation *s, xmlDoc *model, const struct loss *l, bool may_end_early)
{
	bool is_answered = true, is_over = false;
	struct cib *now = NULL;

	for (int round = 0; round < TRANSITIONS_MAX && is_answered && !is_over; round++) {
		struct transition t = { NULL, NULL };

		is_answered = model_read(s, model, &now) &&
			      transition_ask(model, s->deadline_ms, &t, s->error);
		if (is_answered) {
			/* When a rule or a failure-timeout next changes something; from Pacemaker 2.0.3 on */
			int64_t recheck_s =
			    number_of(xmlDocGetRootElement(t.graph), "recheck-by", 0);

			if (recheck_s > 0 && recheck_s < s->end_s)
				s->end_s = recheck_s;
			/* An smbd that restarts in place moves nothing, but its attribute may */
			is_over = (served_find(s, now, &t, l) && may_end_early) ||
				  (!transition_moves(&t) &&
				   !transition_announces(&t, xmlDocGetRootElement(model)));
		}
		if (is_answered && !is_over)
			transition_apply(&t, xmlDocGetRootElement(model));
		transition_end(&t);
	}
	cib_free(now);
	return is_answered;
}

static bool is_lone_address(const struct cib *cib, const char *id)
{
	for (const struct cib_primitive *p = cib->primitives;
	     id != NULL && p < cib->primitives + cib->n_primitives; p++) {
		if (p->id != NULL && strcmp(p->id, id) == 0)
			return cib_is_address(p) && !p->is_in_group;
	}
	return false;
}

/* Whether a colocation only keeps addresses apart, by a finite score */
static bool is_for_spreading(const struct cib *cib, const xmlNode *colocation)
{
	long score = cib_score(attr_of(colocation, "score"));

	if (score >= 0 || score <= cib_score("-INFINITY"))
		return false;
	FOR_EACH_BELOW (n, colocation) {
		if (attr_of(n, "score") != NULL ||
		    (is_element(n, "resource_ref") && !is_lone_address(cib, attr_of(n, "id"))))
			return false;
	}
	return child_of(colocation, "resource_set") != NULL ||
	       (is_lone_address(cib, attr_of(colocation, "rsc")) &&
		is_lone_address(cib, attr_of(colocation, "with-rsc")));
}

/* Colocations that spread addresses take most of the scheduler's time with many addresses, and stop none: Pacemaker
 * ignores a finite colocation that would leave no node (pcmk__apply_coloc_to_weights()) */
static void spreading_remove(const struct cib *cib, xmlNode *root)
{
	xmlNode *constraints = child_of(child_of(root, "configuration"), "constraints");

	for (xmlNode *n = child_of(constraints, "rsc_colocation"), *next; n != NULL; n = next) {
		next = next_of(n->next, "rsc_colocation");
		if (is_for_spreading(cib, n))
			element_remove(n);
	}
}

bool model_settle(struct simulation *s, const struct loss *l)
{
	spreading_remove(s->cib, xmlDocGetRootElement(s->model));
	remotes_exclude(xmlDocGetRootElement(s->model), cib_cotdb(s->cib));
	return model_run(s, s->model, l, false) && model_read(s, s->model, &s->settled);
}

static bool resources_lose(struct simulation *s, xmlDoc *trial, const struct loss *l)
{
	struct cib *now = NULL;
	bool is_read = model_read(s, trial, &now);

	for (size_t k = 0; is_read && k < now->n_nodes; k++) {
		for (size_t i = 0; l->is_hit[k] && i < now->n_primitives; i++) {
			if (l->is_gone[i] && cib_is_smbd(&now->primitives[i]))
				status_lose_smbd(xmlDocGetRootElement(trial), &now->primitives[i],
						 &now->nodes[k]);
			if (l->is_failed[i])
				status_fail(now, xmlDocGetRootElement(trial), &now->primitives[i],
					    &now->nodes[k]);
		}
	}
	cib_free(now);
	return is_read;
}

bool model_try(struct simulation *s, const struct loss *l)
{
	xmlDoc *trial = xmlCopyDoc(s->model, 1);
	xmlNode *root = xmlDocGetRootElement(trial);
	bool is_answered = false;

	(void)snprintf(s->error, sizeof(s->error), "out of memory");
	if (root != NULL) {
		obstacles_lift(s, root);
		if (l->is_hit == NULL && l->node != NULL)
			node_lose(root, l->node);
		is_answered = (l->is_hit == NULL || resources_lose(s, trial, l)) &&
			      model_run(s, trial, l, true);
	}
	xmlFreeDoc(trial);
	return is_answered;
}
