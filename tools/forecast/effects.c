/* SPDX-License-Identifier: GPL-3.0-or-later */
/* effects.c: follows the transitions of a model, and lists what they stop (effects.h) */
#include "config.h"
#include "effects.h"
#include "model.h"

#include <stdio.h>
#include <stdlib.h>
#include "lib/monotonic.h"
#include "tools/common/text_list.h"

/* Returns NULL if the resource is not affected */
static const char *verb_of(const struct transition *t, const char *id, const char *node)
{
	if (!transition_has(t, "stop", id, node))
		return transition_has(t, "demote", id, node) ? "demote" : NULL;
	if (transition_has(t, "start", id, node))
		return "restart";
	return transition_has(t, "start", id, NULL) ? "move" : "stop";
}

static bool is_listed(const struct forecast_effects *e, const char *id, const char *node)
{
	for (const struct forecast_effect *x = e->list; x < e->list + e->n; x++) {
		if (strcmp(x->resource, id) == 0 && strcmp(x->node, node) == 0)
			return true;
	}
	return false;
}

static bool runs_now(const struct cib *cib, const char *id, const char *name)
{
	const struct cib_node *node = cib_node_named(cib, name);

	return node != NULL && cib_history(node, &(struct cib_primitive){ .id = id }).is_started;
}

/* Restarts in a later transition may come from the model's missing digests (model_status.c) */
static void effects_add(const struct cib *cib, const struct transition *t, bool is_first,
			struct forecast_effects *e)
{
	FOR_EACH_ACTION (op, t, "rsc_op") {
		const char *node = attr_of(op, "on_node"), *verb;
		struct cib_id id = action_id(op);

		verb = node != NULL ? verb_of(t, id.text, node) : NULL;
		if (verb == NULL || (!is_first && strcmp(verb, "restart") == 0) ||
		    is_listed(e, id.text, node) || !runs_now(cib, id.text, node))
			continue;
		e->list = allocated(reallocarray(e->list, e->n + 1, sizeof(*e->list)));
		e->list[e->n++] =
		    (struct forecast_effect){ text_copy(id.text), text_copy(node), verb };
	}
}

bool forecast_effects_find(const struct cib *planned, unsigned int timeout_ms,
			   struct forecast_effects *e)
{
	uint64_t deadline_ms = monotonic_ms() + timeout_ms;
	xmlDoc *model = model_new(planned);
	bool is_answered = model != NULL, is_moving = true;

	*e = (struct forecast_effects){ .error = "out of memory" };
	for (int round = 0; round < TRANSITIONS_MAX && is_answered && is_moving; round++) {
		struct transition t;

		is_answered = transition_ask(model, deadline_ms, &t, e->error);
		is_moving = transition_moves(&t);
		effects_add(planned, &t, round == 0, e);
		transition_apply(&t, xmlDocGetRootElement(model));
		transition_end(&t);
	}
	xmlFreeDoc(model);
	return is_answered;
}

void forecast_effects_free(struct forecast_effects *e)
{
	for (size_t i = 0; i < e->n; i++) {
		free(e->list[i].resource);
		free(e->list[i].node);
	}
	free(e->list);
	*e = (struct forecast_effects){ .n = 0 };
}
