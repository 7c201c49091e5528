/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * failover_model.c: asks the scheduler about a model after a loss, and says what its answer means for the addresses.
 *
 * An address is served if it runs on a node where smbd runs. A resource runs there after the transition if the graph
 * starts it, or if it runs now and the graph does not stop it. The graph has no action that cannot be carried out.
 */
#include "config.h"
#include "failover_private.h"

#include <stdio.h>
#include <stdlib.h>
#include "lib/cib/cib_operation.h"
#include "lib/cib/link_attribute.h"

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
