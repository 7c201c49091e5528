/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * restart_order.c: the order of the nodes in a rolling restart, which resets as few connections as possible twice.
 *
 * A node's restart ends the connections that it serves, and their clients reconnect to the node that has the address by
 * then. They are reset again if that node's turn is still to come. That happens in two cases:
 *
 *  - No node is done yet, so the addresses can only go to nodes that are not. All clients of the first node pay for that.
 *  - The node keeps connections to an address of a later node, as after an emptying that has stopped.
 *
 * The next node is always the one with the fewest such connections. A client of a node's own address does not count,
 * because it is reset once in any order.
 */
#include "config.h"
#include "operate.h"

#include "tools/cotdb/top/top.h"

struct ordering {
	struct operation *o;
	json *steps;
	size_t n_placed; /* the first steps have their places */
	/* The nodes whose addresses had no node to go to that is done */
	json *early;
};

/* Decides between equals. A node with few addresses comes first, so that few addresses move twice. */
static int step_compare(const void *a, const void *b)
{
	json *x = *(json *const *)a, *y = *(json *const *)b;
	uint64_t of_x = field_count(x, "addresses") + !field_bool(x, "is_passive", false);
	uint64_t of_y = field_count(y, "addresses") + !field_bool(y, "is_passive", false);

	return of_x != of_y ? (of_x < of_y ? -1 : 1)
			    : strcmp(field_text(x, "name", ""), field_text(y, "name", ""));
}

static bool is_pending(const struct ordering *g, const char *name)
{
	for (size_t i = g->n_placed; list_at(g->steps, i) != NULL; i++)
		if (field_is(list_at(g->steps, i), "name", name))
			return field_is(list_at(g->steps, i), "result", "planned");
	return false;
}

/* Whether a node takes addresses, and needs no further restart */
static bool has_refuge(const struct ordering *g)
{
	const struct cib *cib = g->o->state.cib;

	FOR_EACH_MEMBER_NODE (n, cib) {
		if (runs_smbd(cib, n) && cib_hands_off(cib, NULL, n) == CIB_MANAGED &&
		    !node_stays_empty(n) && !is_pending(g, n->name))
			return true;
	}
	return false;
}

/* A number that is unknown counts as none */
static uint64_t known(uint64_t n)
{
	return n != UINT64_MAX ? n : 0;
}

/* The connections that would be reset twice, of those that the node of that name serves, if it went next */
static uint64_t twice_count(const struct ordering *g, const char *name)
{
	const struct picture *picture = cluster_state_picture(g->o);
	const bool is_early = !has_refuge(g);
	uint64_t n = 0;

	FOR_EACH_IN (address, is_pending(g, name) ? field(picture->own, "addresses") : NULL) {
		const char *holder = field_text(address, "node.name", "");
		uint64_t all = field_number(address, "connections", 0), kept = 0, kept_here = 0;

		FOR_EACH_IN (node, field(address, "kept_on")) {
			kept += field_number(node, "connections", 0);
			if (field_is(node, "name", name))
				kept_here = field_number(node, "connections", 0);
		}
		if (is_same(holder, name) && is_early)
			n += (all > kept ? all - kept : 0) +
			     known(picture_other_connections(picture, address));
		else if (is_pending(g, holder) || list_has(g->early, holder))
			n += kept_here;
	}
	return n;
}

/* The steps that it passes keep their order */
static void step_place(struct ordering *g, size_t from)
{
	json *step = json_object_get(list_at(g->steps, from));

	for (size_t i = from; i > g->n_placed; i--)
		(void)json_object_array_put_idx(g->steps, i,
						json_object_get(list_at(g->steps, i - 1)));
	(void)json_object_array_put_idx(g->steps, g->n_placed++, step);
}

void steps_order(struct operation *o, json *steps)
{
	struct ordering g = { o, steps, 0, json_object_new_array() };
	const size_t n = json_object_array_length(steps);

	json_object_array_sort(steps, step_compare);
	while (g.n_placed < n) {
		uint64_t least = UINT64_MAX;
		size_t next = g.n_placed;

		for (size_t i = g.n_placed; i < n && least > 0; i++) {
			uint64_t count = twice_count(&g, field_text(list_at(steps, i), "name", ""));

			if (count < least) {
				least = count;
				next = i;
			}
		}
		if (!has_refuge(&g))
			list_add_text(g.early, "%s", field_text(list_at(steps, next), "name", ""));
		step_place(&g, next);
	}
	json_object_put(g.early);
}
