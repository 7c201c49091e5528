/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * model.h: a copy of the CIB that the scheduler can be asked about again and again, with the results of its transitions.
 *
 * The model lacks what changes without effect on placement: version numbers, and transient attributes that neither
 * Pacemaker nor a rule reads. Equal models therefore have equal answers, until a rule or a failure-timeout runs out.
 */
#ifndef COTDB_FORECAST_MODEL_H
#define COTDB_FORECAST_MODEL_H

#include "lib/cib/cib.h"
#include "transition.h"

/* The id of a constraint that only the model has */
#define MODEL_LOCATION "cotdb-model-location"

/* Maximum number of transitions to follow. A real cluster needs several when stickiness or a node attribute changes on
 * the way. */
#define TRANSITIONS_MAX 4

static inline bool has_prefix(const char *text, const char *prefix)
{
	return text != NULL && strncmp(text, prefix, strlen(prefix)) == 0;
}

static inline void attr_set(xmlNode *n, const char *name, const char *value)
{
	(void)xmlSetProp(n, (const xmlChar *)name, (const xmlChar *)value);
}

static inline void attr_unset(xmlNode *n, const char *name)
{
	(void)xmlUnsetProp(n, (const xmlChar *)name);
}

static inline xmlNode *element_add(xmlNode *parent, const char *name)
{
	return xmlNewChild(parent, NULL, (const xmlChar *)name, NULL);
}

static inline void element_remove(xmlNode *n)
{
	xmlUnlinkNode(n);
	xmlFreeNode(n);
}

/* The element after n in document order, within top; NULL: there is none. may_enter: also n's own children */
static inline xmlNode *element_after(const xmlNode *n, const xmlNode *top, bool may_enter)
{
	xmlNode *next = may_enter ? child_of(n, NULL) : NULL;

	for (; next == NULL && n != top; n = n->parent)
		next = next_of(n->next, NULL);
	return next;
}

#define FOR_EACH_BELOW(n, top)                                                                     \
	for (xmlNode *n = child_of(top, NULL); n != NULL; n = element_after(n, top, true))

/* ---- model.c ---- */

/* A copy of the CIB without what does not matter to the scheduler, in which each cluster node has a <node_state>. The
 * caller frees it; NULL: no memory */
xmlDoc *model_new(const struct cib *cib);
/* Whether the node of this <node_state> has joined, and is not leaving */
bool model_is_up(const xmlNode *state);
/* Whether a transient attribute that the model has kept is there for rules or for node health */
bool model_is_for_rules(const char *attribute);

/* ---- model_status.c; root is a model's ---- */

void status_set_up(xmlNode *state, bool is_up);
/* Records that all actions of the transition have succeeded */
void transition_apply(const struct transition *t, xmlNode *root);
/* Whether it sets the node attribute which says that smbd runs, on a node that lacks it */
bool transition_announces(const struct transition *t, const xmlNode *root);
/* Sets or removes that attribute, as the operation that is under way on this node will */
void status_announce_pending(xmlNode *state, const xmlNode *op);
/* Removes that attribute */
void status_lose_smbd(xmlNode *root, const struct cib_primitive *smbd, const struct cib_node *node);
/* Records that p cannot start on that node; cib was read from root */
void status_fail(const struct cib *cib, xmlNode *root, const struct cib_primitive *p,
		 const struct cib_node *node);

#endif
