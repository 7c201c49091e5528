/* SPDX-License-Identifier: GPL-3.0-or-later */
/* transition.h: the actions that Pacemaker's scheduler would take with a CIB */
#ifndef COTDB_FORECAST_TRANSITION_H
#define COTDB_FORECAST_TRANSITION_H

#include <stdint.h>
#include <libxml/hash.h>
#include "lib/cib/cib_status.h"
#include "scheduler.h"

struct transition {
	xmlDoc *graph;
	xmlHashTable *actions; /* by operation, primitive and node */
};

/* Returns by deadline_ms of monotonic_ms(). The caller ends *t, also after a failure. */
bool transition_ask(xmlDoc *cib, uint64_t deadline_ms, struct transition *t,
		    char error[SCHEDULER_ERROR_SIZE]);
void transition_end(struct transition *t);
/* The graph's <rsc_op>, or NULL. A NULL node stands for any. */
xmlNode *transition_action(const struct transition *t, const char *operation, const char *id,
			   const char *node);
static inline bool transition_has(const struct transition *t, const char *operation, const char *id,
				  const char *node)
{
	return transition_action(t, operation, id, node) != NULL;
}
/* Whether the transition starts, stops, promotes or demotes anything, other than by a restart in place */
bool transition_moves(const struct transition *t);

/* The actions of a transition that are elements of that name; NULL: all */
#define FOR_EACH_ACTION(op, t, element)                                                            \
	FOR_EACH_CHILD (synapse, xmlDocGetRootElement((t)->graph), "synapse")                      \
		FOR_EACH_CHILD (op, child_of(synapse, "action_set"), element)

/* The primitive that an <rsc_op> is about. An instance of a clone may have ":0" and the like behind its id. */
struct cib_id action_id(const xmlNode *op);
/* A live migration counts as the start on its target; its source has a stop */
const char *action_operation(const xmlNode *op);

#endif
