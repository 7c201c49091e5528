/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * failover_resources.c: would the addresses be served if a resource that they need could not start on a node?
 *
 * Each resource fails alone, since a failed filesystem moves and so hides that it would not follow a failed cotdb. But
 * it fails on half of its nodes at once: what is served then is also served if it fails on one of them. Only a half that
 * loses an address is halved again. So a sound cluster takes two trials for each resource, with any number of nodes.
 *
 * The addresses fail together, as one resource. Of those in a group only the last one fails, which has to pull all the
 * others along. A cloned group is one resource too: Pacemaker bans the whole clone from a node where a member has failed.
 *
 * An address is reported once, for the first loss that it does not survive.
 */
#include "config.h"
#include "failover_private.h"

#include <stdlib.h>
#include "lib/cib/cib_graph.h"

struct search {
	struct simulation *s;
	struct cib_findings *f;
	struct cib_graph *after, *with; /* CIB_NEEDS, CIB_ONLY_WITH */
	bool *is_address, *is_needed;	/* by primitive */
	bool *is_one, *is_reached;	/* buffers for a search in a graph */
	size_t *nodes;			/* on which the failing resource runs */
	struct loss loss;
};

/* Fills x->is_reached with what has the graph's relation to that primitive */
static void dependents_find(struct search *x, const struct cib_graph *g, size_t i)
{
	x->is_one[i] = true;
	x->f->is_out_of_memory |= cib_graph_reach(g, x->is_one, x->is_reached) != 0;
	x->is_one[i] = false;
}

static bool has_served_dependent(struct search *x, const struct cib_graph *g, size_t i)
{
	const struct cib *cib = x->s->cib;

	dependents_find(x, g, i);
	for (size_t j = 0; j < cib->n_primitives; j++) {
		if (x->is_reached[j] && (x->is_address[j] || cib_is_smbd(&cib->primitives[j])))
			return true;
	}
	return false;
}

static void needed_find(struct search *x)
{
	const struct cib *cib = x->s->cib;

	for (size_t i = 0; i < cib->n_primitives; i++) {
		const struct cib_primitive *p = &cib->primitives[i];

		x->is_needed[i] = p->id != NULL && !x->is_address[i] && !p->is_in_bundle &&
				  (cib_is_smbd(p) || has_served_dependent(x, x->with, i) ||
				   has_served_dependent(x, x->after, i));
	}
}

/* Suspects each needed resource that picks one node, and does not follow the failed one. A colocation in the other
 * direction would make a loop. */
static void colocations_suspect(struct search *x, size_t failed)
{
	const struct cib *cib = x->s->cib;
	const struct cib_primitive *with = &cib->primitives[failed];
	const xmlNode *last = NULL;

	for (size_t i = 0; i < cib->n_primitives && with->clone_id != NULL; i++) {
		const struct cib_primitive *p = &cib->primitives[i];

		if (!x->is_needed[i] || p->xml == last || p->xml == with->xml ||
		    (p->clone_id != NULL && !is_promotable(cib, p)))
			continue;
		last = p->xml;
		dependents_find(x, x->with, i);
		if (!x->is_reached[failed] && !x->loss.is_gone[i])
			obstacle_add_colocation(x->s, p, with);
	}
}

static void loss_explain(struct search *x, size_t node)
{
	struct simulation *s = x->s;
	size_t before = s->n_obstacles;

	x->loss.node = &s->cib->nodes[node];
	colocations_suspect(x, row_first(s->cib, x->loss.is_failed));
	loss_report(s, &x->loss, x->f);
	obstacles_free(s, before);
	addresses_drop(s, &x->loss);
}

/* Returns whether the scheduler has answered. is_suspect: the loss on all n nodes need not be tried. */
static bool nodes_narrow(struct search *x, const size_t *nodes, size_t n, bool is_suspect)
{
	const struct cib *cib = x->s->cib;

	if (n == 0 || is_row_empty(cib, x->s->is_wanted))
		return true;
	if (n == 1 || !is_suspect) {
		memset(x->loss.is_hit, 0, cib->n_nodes * sizeof(bool));
		for (size_t k = 0; k < n; k++)
			x->loss.is_hit[nodes[k]] = true;
		if (!loss_try(x->s, &x->loss, x->f))
			return false;
		if (is_row_empty(cib, x->loss.is_down))
			return true;
	}
	if (n > 1)
		return nodes_narrow(x, nodes, n / 2, false) &&
		       nodes_narrow(x, nodes + n / 2, n - n / 2, false);
	loss_explain(x, nodes[0]);
	return true;
}

/* Tries x->loss.is_failed, and clears it. Pacemaker does not react where it does not manage, as health shows. */
static bool failure_try(struct search *x)
{
	const struct cib *cib = x->s->settled;
	struct loss *l = &x->loss;
	bool is_answered;
	size_t n = 0;

	x->f->is_out_of_memory |= cib_graph_reach(x->with, l->is_failed, l->is_gone) != 0;
	for (size_t i = 0; i < cib->n_primitives; i++)
		l->is_gone[i] |= l->is_failed[i];
	for (size_t k = 0; k < cib->n_nodes; k++) {
		const struct cib_node *node = &cib->nodes[k];
		bool runs = false;

		for (size_t i = 0; i < cib->n_primitives && !runs; i++)
			runs = l->is_failed[i] &&
			       cib_history(node, &cib->primitives[i]).is_started &&
			       cib_hands_off(cib, &cib->primitives[i], node) == CIB_MANAGED;
		if (runs && cib_node_id(node) != 0 && node->name != NULL)
			x->nodes[n++] = k;
	}
	is_answered = nodes_narrow(x, x->nodes, n, true);
	memset(l->is_failed, 0, cib->n_primitives * sizeof(bool));
	return is_answered;
}

static bool failures_try(struct search *x)
{
	const struct cib_primitive *all = x->s->cib->primitives;
	size_t n = x->s->cib->n_primitives;
	const xmlNode *last = NULL;

	needed_find(x);
	for (size_t i = 0; i < n; i++) {
		if (!x->is_needed[i] || (all[i].clone_id != NULL && all[i].xml == last))
			continue;
		last = all[i].xml;
		x->loss.is_failed[i] = true;
		if (!failure_try(x))
			return false;
	}
	last = NULL;
	for (size_t i = n; i-- > 0;) {
		x->loss.is_failed[i] = x->s->is_wanted[i] && all[i].xml != last;
		if (x->loss.is_failed[i])
			last = all[i].xml;
	}
	return failure_try(x);
}

bool resources_try(struct simulation *s, struct cib_findings *f)
{
	struct search x = { .s = s,
			    .f = f,
			    .after = cib_graph_new(s->cib, CIB_NEEDS),
			    .with = cib_graph_new(s->cib, CIB_ONLY_WITH),
			    .nodes = calloc(s->cib->n_nodes + 1, sizeof(size_t)),
			    .loss.is_hit = calloc(s->cib->n_nodes + 1, sizeof(bool)) };
	bool **rows[] = { &x.is_address,     &x.is_needed,    &x.is_one,       &x.is_reached,
			  &x.loss.is_failed, &x.loss.is_gone, &x.loss.is_down, &x.loss.is_served };
	size_t n_rows = sizeof(rows) / sizeof(rows[0]), width = s->cib->n_primitives + 1;
	bool *storage = calloc(n_rows, width * sizeof(bool)), is_answered = false;

	for (size_t i = 0; i < n_rows && storage != NULL; i++)
		*rows[i] = storage + i * width;
	if (x.after == NULL || x.with == NULL || x.nodes == NULL || x.loss.is_hit == NULL ||
	    storage == NULL || cib_movable(s->cib, x.is_address) != 0)
		f->is_out_of_memory = true;
	else
		is_answered = failures_try(&x);
	cib_graph_free(x.after);
	cib_graph_free(x.with);
	free(x.nodes);
	free(x.loss.is_hit);
	free(storage);
	return is_answered;
}
