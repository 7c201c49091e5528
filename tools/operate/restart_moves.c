/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * restart_moves.c: where the service addresses go in a rolling restart.
 *
 * Each move can cost clients their files. So an address goes to a node that has been restarted or will not be, and stays
 * there. The first node's addresses may have no such place, and then move twice. The same goes for an address that the
 * admin keeps off those nodes: its second move can always lead back to its first node.
 *
 * The last node is left without addresses. Filling it would move another node's share a second time, and with fewer than
 * five nodes most addresses would then no longer move just once. The next rolling restart begins with the empty node.
 * Only with keep_connections, where a move need not cost anything, are the addresses spread again.
 */
#include "config.h"
#include "spread.h"

#include <inttypes.h>
#include "lib/cib/cib_passive.h"
#include "tools/cotdb/top/top.h"

/* The names of the nodes that are still to be restarted; the caller's to put */
static json *pending_nodes(const struct operation *o)
{
	json *names = json_object_new_array();

	FOR_EACH_IN (step, field(o->report, "nodes"))
		if (field_is(step, "result", "planned"))
			json_object_array_add(names, json_object_get(field(step, "name")));
	return names;
}

/* Whether a node with a fault can take an address is left to the scheduler. */
static bool is_managed(struct operation *o, const struct cib_node *n)
{
	return cib_hands_off(o->state.cib, NULL, n) == CIB_MANAGED;
}

static bool is_meant_to_have_addresses(struct operation *o, const struct cib_node *n)
{
	return is_managed(o, n) && !node_stays_empty(n);
}

/* except: names of nodes, or NULL */
static size_t servers_count(struct operation *o, json *except)
{
	size_t count = 0;

	FOR_EACH_MEMBER_NODE (n, o->state.cib) {
		count +=
		    runs_smbd(o->state.cib, n) && is_managed(o, n) && !list_has(except, n->name);
	}
	return count;
}

bool restart_empties(const struct operation *o)
{
	return (is_gentle(o) || keeping_is_on(o->state.cib)) &&
	       !cib_is_active_passive(o->state.cib);
}

/* The list of clients that follows has only those of SMB */
static void other_connections_announce(struct operation *o, json *step)
{
	json *counts = json_object_new_object();

	json_object_object_add(step, "other_connections", counts);
	FOR_EACH_PRIMITIVE (p, o->state.cib) {
		struct connection_count count;

		if (!is_service_address(&o->state, p) ||
		    !list_has(field(step, "addresses"), address_of(p)))
			continue;
		count = connections_of(o, p);
		if (restart_empties(o) && count.why_not != NULL)
			say(o, "A move of %s resets its connections, because %s.", address_of(p),
			    count.why_not);
		add_count(counts, address_of(p), count.other);
		if (count.other == UINT64_MAX)
			say(o,
			    "%s has an unknown number of connections to ports other than smbd's.",
			    address_of(p));
		else if (count.other > 0)
			say(o, "%s has %" PRIu64 " connection%s to ports other than smbd's.",
			    address_of(p), count.other, count.other == 1 ? "" : "s");
	}
}

void moves_announce(struct operation *o)
{
	json *pending = pending_nodes(o), *first = NULL, *last = NULL;

	FOR_EACH_IN (step, field(o->report, "nodes")) {
		if (!field_is(step, "result", "planned") || field_bool(step, "is_passive", false))
			continue;
		first = first != NULL ? first : step;
		last = step;
	}
	if (restart_empties(o)) {
		say(o, "A node's addresses move first, and are spread again at the end.");
		disconnect_announce(o);
		keeping_remarks_print(o);
	} else if (field_count(last, "addresses") > 0 && servers_count(o, NULL) > 1) {
		bool has_detour =
		    field_count(first, "addresses") > 0 && servers_count(o, pending) == 0;

		say(o,
		    "If Pacemaker's constraints allow it, these addresses move once%s%s%s, and %s "
		    "ends up with none.",
		    has_detour ? ", those of " : "",
		    has_detour ? field_text(first, "name", "?") : "", has_detour ? " twice" : "",
		    field_text(last, "name", "?"));
	}
	FOR_EACH_MEMBER_NODE (n, o->state.cib) {
		if (node_stays_empty(n))
			say(o,
			    "Note: %s stays empty, so it has addresses only while no other node "
			    "can take them. If it gets any, empty it again before its reboot.",
			    n->name);
	}
	if (!restart_empties(o))
		say(o, "Clients reconnect whenever their address moves.");
	FOR_EACH_IN (step, field(o->report, "nodes"))
		if (field_is(step, "result", "planned"))
			other_connections_announce(o, step);
	clients_report(o, update_is_together(o) ? NULL : pending, NULL);
	json_object_put(pending);
}

int moves_steer(struct operation *o, const struct cib_node *n, const struct hold *ban,
		struct hold *h)
{
	struct spread s;
	json *pending;
	int code;

	if (h == ban && servers_count(o, NULL) <= 2) /* there is no choice */
		return 0;
	pending = pending_nodes(o);
	spread_read(o, &s, is_managed);
	code = spread_vacate(&s, n, ban, pending);
	if (code == 0)
		spread_hold(&s, h);
	spread_end(&s);
	json_object_put(pending);
	return code;
}

/* Finds or adds the address's element of the report's "addresses". */
static json *place_of(struct operation *o, const struct cib_primitive *p)
{
	json *places = field(o->report, "addresses"), *place;

	FOR_EACH_IN (known, places)
		if (field_is(known, "resource", p->id))
			return known;
	place = list_add_object(places);
	add_text(place, "address", address_of(p));
	add_text(place, "resource", p->id);
	connections_add(place, connections_of(o, p));
	return place;
}

void moves_note(struct operation *o)
{
	if (field(o->report, "addresses") == NULL) {
		(void)add_list(o->report, "addresses");
		(void)add_list(o->report, "moves");
	}
	FOR_EACH_PRIMITIVE (p, o->state.cib) {
		const struct cib_node *n = address_node(&o->state, p);
		json *place, *move;

		if (n == NULL)
			continue;
		place = place_of(o, p);
		if (field(place, "node") != NULL && !field_is(place, "node", n->name)) {
			move = list_add_object(field(o->report, "moves"));
			add_text(move, "address", address_of(p));
			add_text(move, "resource", p->id);
			add_text(move, "from", field_text(place, "node", NULL));
			add_text(move, "to", n->name);
			json_object_object_add(move, "connections",
					       json_object_get(field(place, "connections")));
			json_object_object_add(move, "other_connections",
					       json_object_get(field(place, "other_connections")));
		}
		add_text(place, "node", n->name);
	}
}

static void places_print(const struct operation *o, const struct cib_node *n)
{
	json *addresses = json_object_new_array();
	char *text;

	FOR_EACH_IN (place, field(o->report, "addresses"))
		if (field_is(place, "node", n->name))
			json_object_array_add(addresses, json_object_get(field(place, "address")));
	text = list_text(addresses);
	say(o, "%s now has %s.", n->name, text[0] != '\0' ? text : "no service address");
	free(text);
	json_object_put(addresses);
}

static int rest_await(struct operation *o)
{
	return await(o, is_settled, NULL, "the nodes are restarted, but Pacemaker is still busy");
}

/* All nodes have been restarted, so a failure here is only noted */
static int moves_balance(struct operation *o)
{
	moves_note(o);
	if (addresses_balance_gently(o, add_list(o->report, "balance")) == 0)
		return 0;
	say(o, "Note: %s.", o->t->failure->text);
	return rest_await(o);
}

int moves_conclude(struct operation *o)
{
	int code = rest_await(o);
	struct spread s;

	if (code == 0 && restart_empties(o) && field_count(o->report, "nodes") > 0)
		code = moves_balance(o);
	if (code == 0)
		code = followers_await(o, "the nodes are restarted, but " FOLLOWERS_FAILURE);
	if (code != 0)
		return code;
	moves_note(o);
	FOR_EACH_MEMBER_NODE (n, o->state.cib) {
		if (runs_smbd(o->state.cib, n) && field_count(o->report, "moves") > 0)
			places_print(o, n);
	}
	spread_read(o, &s, is_meant_to_have_addresses);
	add_bool(o->report, "is_even", spread_is_even(&s));
	if (!spread_is_even(&s))
		say(o, "To spread the addresses, at a time when their clients may reconnect again: "
		       "cotdb addresses balance");
	spread_end(&s);
	return 0;
}
