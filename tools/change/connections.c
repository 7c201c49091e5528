/* SPDX-License-Identifier: GPL-3.0-or-later */
/* connections.c: the connections of a service address, and what a move does to them */
#include "config.h"
#include "change.h"

#include <inttypes.h>

/* NULL: the status has no such address */
static json *address_in(json *status, const struct cib_primitive *p)
{
	FOR_EACH_IN (address, field(status, "addresses"))
		if (is_same(field_text(address, "resource", NULL), p->id))
			return address;
	return NULL;
}

/* Only the node with the address knows whether its own faults let it keep anything */
static const char *keeping_refusal(struct operation *o, const struct cib_primitive *p,
				   const struct cib_node *n)
{
	const char *obstacle = keeping_obstacle(o->state.cib, p);
	json *address = address_in(cluster_state_node(o, n)->status, p);

	if (obstacle != NULL || field_bool(address, "move_keeps", false))
		return obstacle;
	return field_text(address, "move_resets_because", "its node does not answer");
}

struct connection_count connections_of(struct operation *o, const struct cib_primitive *p)
{
	const struct cib_node *n = node_running(o->state.cib, p);
	struct connection_count count = { .reported = 0 };
	const struct picture *picture;
	json *address;

	if (n == NULL)
		return count;
	picture = cluster_state_picture(o);
	address = address_in(picture->own, p);
	count.reported = field_number(address, "connections", UINT64_MAX);
	count.other = address != NULL ? picture_other_connections(picture, address) : UINT64_MAX;
	if (keeping_is_on(o->state.cib)) {
		count.why_not = keeping_refusal(o, p, n);
		count.are_kept = count.why_not == NULL;
	}
	return count;
}

void connections_add(json *step, struct connection_count count)
{
	add_count(step, "connections", count.reported);
	add_count(step, "other_connections", count.other);
}

/* verb: what happens to the connections to other ports, with its space; "": the same */
static char *counts_text(struct connection_count count, const char *verb)
{
	const char *plural = count.reported == 1 ? "" : "s";
	char other[32] = "an unknown number";

	if (count.reported == UINT64_MAX)
		return text_copy("each connection");
	if (count.other == 0)
		return text_format("%" PRIu64 " connection%s", count.reported, plural);
	if (count.other != UINT64_MAX)
		(void)snprintf(other, sizeof(other), "%" PRIu64, count.other);
	return text_format("%" PRIu64 " connection%s, and %s%s to other ports", count.reported,
			   plural, verb, other);
}

char *connections_text(struct connection_count count)
{
	return counts_text(count, "");
}

char *move_text(struct connection_count count)
{
	char *counts = counts_text(count, count.are_kept ? "resets " : "");
	char *text = count.why_not != NULL
			 ? text_format("resets %s, because %s", counts, count.why_not)
			 : text_format("%s %s", count.are_kept ? "keeps" : "resets", counts);

	free(counts);
	return text;
}
