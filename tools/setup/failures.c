/* SPDX-License-Identifier: GPL-3.0-or-later */
/* failures.c: Pacemaker does not try a resource again where it has failed, even if setup has removed the cause */
#include "config.h"
#include "setup.h"

#include <stdlib.h>

/* Not on a node that is still to be prepared: it would fail again */
static bool is_to_clear(const struct setup *s, const struct cib_node *node,
			const struct cib_primitive *p)
{
	struct cib_history h = cib_history(node, p);

	return (h.has_failed || h.is_unfit) && !h.is_started && node->name != NULL &&
	       (s->is_local
		    ? text_is(node->name, s->node)
		    : texts_have(&s->servers, node->name) && !texts_have(&s->by_hand, node->name));
}

/* A node that ssh reaches has reported its own */
static void step_add(struct setup *s, const struct cib_primitive *p, const struct cib_node *node)
{
	char *step = text_format("Pacemaker: clear the failure of %s on %s", p->id, node->name);

	texts_add_once(&s->plan, step);
	free(step);
}

/* With is_plan it changes nothing */
static int failures_visit(struct setup *s, const struct cib *cib, bool is_plan)
{
	struct setup_owned owned;
	int code = 0;

	owned_find(cib, &owned);
	for (size_t i = 0; i < cib->n_primitives; i++) {
		const struct cib_primitive *p = &cib->primitives[i];

		for (size_t k = 0; owned.is_own[i] && code == 0 && k < cib->n_nodes; k++) {
			const struct cib_node *node = &cib->nodes[k];

			if (!is_to_clear(s, node, p))
				continue;
			if (is_plan)
				step_add(s, p, node);
			else
				code =
				    command_change(s,
						   WORDS("crm_resource", "--cleanup", "--resource",
							 p->id, "--node", node->name),
						   NULL);
		}
	}
	owned_free(&owned);
	return code;
}

void failures_find(struct setup *s)
{
	(void)failures_visit(s, s->cib, true);
}

int failures_clear(struct setup *s)
{
	struct cib *cib;
	int code = pacemaker_read(s, &cib);

	if (code != 0)
		return code;
	code = failures_visit(s, cib, false);
	cib_free(cib);
	return code;
}
