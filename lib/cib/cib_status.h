/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * cib_status.h: where a <node_state> has the resources' histories and fail counts, and whose they are. cib_history() in
 * cib.h sums them up. A state may be NULL, and all that is returned is lent by its tree.
 */
#ifndef COTDB_CIB_STATUS_H
#define COTDB_CIB_STATUS_H

#include "cib_xml.h"

/* The id of a primitive, or "" */
struct cib_id {
	char text[CIB_NAME_SIZE];
};

/* For the name of a history, or of the resource in a transition's action */
struct cib_id cib_instance_owner(const char *name);

/* ---- histories: <lrm_resource>, with an <lrm_rsc_op> for each result that Pacemaker keeps ---- */

/* Also true if it has no resource. A fencing erases it. */
bool cib_state_has_history(const xmlNode *state);
/* Their parent; NULL: there is none */
xmlNode *cib_histories(const xmlNode *state);

#define FOR_EACH_HISTORY(history, state)                                                           \
	FOR_EACH_CHILD (history, cib_histories(state), "lrm_resource")
#define FOR_EACH_RESULT(op, history) FOR_EACH_CHILD (op, history, "lrm_rsc_op")

/* These two take any element. A clone whose instances differ has a history for each. */
bool cib_is_history_of(const xmlNode *n, const char *id);
struct cib_id cib_history_owner(const xmlNode *n);
/* The first one, or NULL */
xmlNode *cib_history_find(const xmlNode *state, const char *id);
/* The failed operation with the highest call-id, or NULL. *is_last: no other operation has ended since. */
const xmlNode *cib_history_failure(const xmlNode *history, bool *is_last);

/* ---- fail counts: an <nvpair> for each resource and operation ---- */

/* Takes any element */
struct cib_id cib_fail_count_owner(const xmlNode *n);
/* Whether they add up to INFINITY, so that the resource is not tried there again. operation: such as "start_0"; NULL: all */
bool cib_fail_count_is_infinite(const xmlNode *state, const char *id, const char *operation);

#endif
