/* SPDX-License-Identifier: GPL-3.0-or-later */
/* failures.c: Pacemaker does not try a resource again where it has failed, even if setup has removed the cause */
#include "config.h"
#include "compare.h"

#include <stdlib.h>
#include "lib/cib/cib_status.h"

/* A failure is not cleared on a node that is still to be prepared, because the resource would fail again */
static bool is_to_clear(const struct setup *s, const struct cib_node *node,
			const struct cib_primitive *p)
{
	struct cib_history h = cib_history(node, p);

	return (h.has_failed || h.is_unfit) && !h.is_started && node->name != NULL &&
	       (s->is_local
		    ? is_same(node->name, s->node)
		    : texts_have(&s->servers, node->name) && !texts_have(&s->by_hand, node->name));
}

/* A node that ssh reaches has reported its own */
static void step_add(struct setup *s, const struct cib_primitive *p, const struct cib_node *node)
{
	char *step = text_format("Pacemaker: clear the failure of %s on %s", p->id, node->name);

	texts_add_once(&s->plan, step);
	free(step);
}

/* Takes the failed operation and the fail counts of that resource out of a copy of a node's status */
static void failure_forget(xmlNode *parent, const char *id)
{
	for (xmlNode *n = child_of(parent, NULL), *next; n != NULL; n = next) {
		const char *own = attr_of(n, "id");

		next = next_of(n->next, NULL);
		if (is_same(cib_fail_count_owner(n).text, id) ||
		    (cib_is_history_of(parent, id) && own != NULL &&
		     strstr(own, "_last_failure_") != NULL))
			edit_delete(n);
		else
			failure_forget(n, id);
	}
}

static void failure_forget_on(xmlDoc *doc, const struct cib_primitive *p,
			      const struct cib_node *node)
{
	FOR_EACH_CHILD (state, child_of(xmlDocGetRootElement(doc), "status"), "node_state")
		if (is_same(attr_of(state, "id"), node->id))
			failure_forget(state, p->id);
}

/* Clears the failures in that copy of the CIB, or else in the cluster. Unless n is NULL, it counts them and adds them to
 * the plan. */
static int failures_visit(struct setup *s, const struct cib *cib, xmlDoc *cleared, size_t *n)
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
			if (n != NULL) {
				++*n;
				step_add(s, p, node);
			}
			if (cleared != NULL)
				failure_forget_on(cleared, p, node);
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

void failures_forget(struct setup *s, xmlDoc *doc)
{
	(void)failures_visit(s, s->cib, doc, NULL);
}

/* Without its failure, a resource may move back */
void failures_find(struct setup *s)
{
	xmlDoc *cleared = edit_copy(s->after != NULL ? s->after : s->cib->doc);
	size_t n = 0;

	(void)failures_visit(s, s->cib, cleared, &n);
	if (n > 0 && s->refusals.n == 0)
		forecast_disturbances(s, cleared, &(struct texts){ .n = 0 });
	xmlFreeDoc(cleared);
}

int failures_clear(struct setup *s)
{
	struct cib *cib;
	int code = pacemaker_fetch(s, &cib);

	if (code != 0)
		return code;
	code = failures_visit(s, cib, NULL, NULL);
	cib_free(cib);
	return code;
}
