/* SPDX-License-Identifier: GPL-3.0-or-later */
/* transition.c: see transition.h */
#include "config.h"
#include "transition.h"

#include <stdio.h>

#define ANY_NODE "#any"

struct cib_id action_id(const xmlNode *op)
{
	const xmlNode *primitive = child_of(op, "primitive");
	const char *id = primitive != NULL ? attr_of(primitive, "id") : NULL;

	return cib_instance_owner(id != NULL ? id : "");
}

const char *action_operation(const xmlNode *op)
{
	return attr_is(op, "operation", "migrate_from") ? "start" : attr_of(op, "operation");
}

bool transition_ask(xmlDoc *cib, uint64_t deadline_ms, struct transition *t,
		    char error[SCHEDULER_ERROR_SIZE])
{
	(void)snprintf(error, SCHEDULER_ERROR_SIZE, "out of memory");
	t->actions = xmlHashCreate(256);
	t->graph = t->actions != NULL ? scheduler_ask(cib, deadline_ms, error) : NULL;
	FOR_EACH_ACTION (op, t, "rsc_op") {
		const xmlChar *operation = BAD_CAST action_operation(op);
		struct cib_id id = action_id(op);

		(void)xmlHashAddEntry3(t->actions, operation, BAD_CAST id.text,
				       BAD_CAST attr_of(op, "on_node"), op);
		(void)xmlHashAddEntry3(t->actions, operation, BAD_CAST id.text, BAD_CAST ANY_NODE,
				       op);
	}
	return t->graph != NULL;
}

void transition_end(struct transition *t)
{
	xmlHashFree(t->actions, NULL);
	xmlFreeDoc(t->graph);
	*t = (struct transition){ NULL, NULL };
}

xmlNode *transition_action(const struct transition *t, const char *operation, const char *id,
			   const char *node)
{
	return xmlHashLookup3(t->actions, BAD_CAST operation, BAD_CAST id,
			      BAD_CAST(node != NULL ? node : ANY_NODE));
}

bool transition_moves(const struct transition *t)
{
	FOR_EACH_ACTION (op, t, "rsc_op") {
		const char *node = attr_of(op, "on_node");
		struct cib_id id = action_id(op);

		if (transition_has(t, "start", id.text, node) !=
			transition_has(t, "stop", id.text, node) ||
		    transition_has(t, "promote", id.text, node) !=
			transition_has(t, "demote", id.text, node))
			return true;
	}
	return false;
}
