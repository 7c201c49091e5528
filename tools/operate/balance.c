/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * balance.c: cotdb addresses balance. spread.c finds the moves. The report's "moves" is the plan.
 */
#include "config.h"
#include "spread.h"

#include <stdlib.h>
#include "lib/monotonic.h"

#define NEWCOMER_MS 15000U /* after the start of its smbd, a node needs some 5 s until it serves */

/* ---- the plan ---- */

/* A goal: no node that runs smbd is about to serve, or it is too late to wait for one */
static bool servers_are_known(struct operation *o, const void *end_ms, struct verdict *v)
{
	const struct cib *cib = o->state.cib;

	FOR_EACH_MEMBER_NODE (n, cib) {
		struct verdict one = { .why = "" };

		if (monotonic_ms() < *(const uint64_t *)end_ms && runs_smbd(cib, n) &&
		    cib_hands_off(cib, NULL, n) == CIB_MANAGED && !node_serves_users(o, n, &one) &&
		    !one.is_final)
			return not_yet(v, "%s", one.why);
	}
	return true;
}

/* Reads the cluster's state again at the end, since it may have changed during the wait */
static int servers_await(struct operation *o)
{
	uint64_t half_ms = o->t->timeout_ms / 2;
	uint64_t end_ms = monotonic_ms() + (half_ms < NEWCOMER_MS ? half_ms : NEWCOMER_MS);
	int code = await(o, servers_are_known, &end_ms, "nothing was changed");

	return code != 0 ? code : cluster_state_await_idle(o);
}

/* Whether the node may give and take addresses. If not, this prints why. */
static bool server_check(struct operation *o, const struct cib_node *n)
{
	struct verdict v = { .why = "it is in maintenance" };

	if (cib_hands_off(o->state.cib, NULL, n) == CIB_MANAGED && node_serves_users(o, n, &v))
		return true;
	say(o, "%s is left out: %s.", n->name, v.why);
	return false;
}

/* Names what moves with the address, also as the move's "also_moves" */
static void companions_print(const struct spread *s, const struct cib_primitive *address,
			     json *move)
{
	json *others = add_list(move, "also_moves");
	char *names;

	FOR_EACH_PRIMITIVE (p, s->cib)
		if (is_companion(s, p, address) && !p->is_stopped)
			json_object_array_add(others, json_object_new_string(p->id));
	names = list_text(others);
	if (names[0] != '\0')
		say(s->o, "This also moves %s.", names);
	free(names);
}

static void plan_print(const struct spread *s, json *moves)
{
	json *addresses = json_object_new_array();

	FOR_EACH_PRIMITIVE (p, s->cib) {
		const struct unit *u =
		    is_service_address(&s->o->state, p) ? unit_moving(s, p) : NULL;
		json *move;
		char *text;

		if (u == NULL)
			continue;
		json_object_array_add(moves, move = json_object_new_object());
		add_text(move, "address", address_of(p));
		add_text(move, "resource", p->id);
		add_text(move, "from", s->cib->nodes[u->from].name);
		add_text(move, "to", s->cib->nodes[u->to].name);
		connections_add(move, connections_of(s->o, p));
		text = connections_text(move);
		say(s->o, "Move %s from %s to %s, which resets %s.", address_of(p),
		    field_text(move, "from", "?"), field_text(move, "to", "?"), text);
		free(text);
		companions_print(s, p, move);
		json_object_array_add(addresses, json_object_new_string(address_of(p)));
	}
	if (json_object_array_length(addresses) > 0)
		clients_report(s->o, NULL, addresses);
	json_object_put(addresses);
}

/* ---- the moves ---- */

static bool have_moved(struct operation *o, const void *unused, struct verdict *v)
{
	if (!is_settled(o, unused, v))
		return false;
	FOR_EACH_IN (move, field(o->report, "moves")) {
		const struct cib *cib = o->state.cib;
		const struct cib_primitive *p =
		    primitive_named(cib, field_text(move, "resource", ""));
		const struct cib_node *n = p != NULL ? node_running(cib, p) : NULL;

		if (n == NULL || !is_same(n->name, field_text(move, "to", NULL)))
			return never(v, "%s is not on %s; see crm_mon -1rf",
				     field_text(move, "address", "?"), field_text(move, "to", "?"));
	}
	return true;
}

static int moves_prepare(const struct spread *s, struct hold *h)
{
	char why[WHY_SIZE];
	struct transition f;
	int code = 0;

	spread_hold(s, h);
	if (!hold_forecast(s->o, h, &f, why))
		code = tool_fail(s->o->t, TOOL_EXIT_FAILED, "%s", why);
	FOR_EACH_PRIMITIVE (p, s->cib)
		if (code == 0 && spread_deviates(s, &f, p, false))
			code = tool_fail(
			    s->o->t, TOOL_EXIT_FAILED,
			    "no address was moved: Pacemaker would not keep %s where the plan "
			    "has it; check the constraints of that resource",
			    p->id);
	transition_end(&f);
	return code;
}

/* The spread borrows from the cluster's state, so it is invalid after a wait */
static int moves_run(struct operation *o, const struct spread *s)
{
	static const char failure[] = "the addresses are not balanced";
	struct hold h;
	int code;

	hold_init(o, &h, 1);
	code = moves_prepare(s, &h);
	if (code == 0 && (code = hold_begin(o, &h)) == 0)
		code = await(o, have_moved, NULL, failure);
	code = hold_end(o, &h, code);
	return code != 0 ? code : await(o, have_moved, NULL, failure);
}

int addresses_balance(struct operation *o)
{
	json *moves = add_list(o->report, "moves");
	struct spread s;
	bool has_moves;
	int code;

	if ((code = engine_require(o)) != 0 || (code = cluster_state_await_idle(o)) != 0 ||
	    (code = servers_await(o)) != 0)
		return code;
	if (cib_hands_off(o->state.cib, NULL, NULL) != CIB_MANAGED)
		return tool_fail(o->t, TOOL_EXIT_FAILED,
				 "Pacemaker moves nothing in maintenance-mode; end that first");
	spread_read(o, &s, server_check);
	code = spread_plan(&s);
	if (code == 0) {
		plan_print(&s, moves);
		add_bool(o->report, "is_even", spread_is_even(&s));
	}
	has_moves = json_object_array_length(moves) > 0;
	if (has_moves && !is_dry_run(o) && (code = confirm(o)) == 0)
		code = moves_run(o, &s);
	spread_end(&s);
	if (code == 0 && !field_bool(o->report, "is_even", false))
		say(o,
		    "The addresses stay uneven: Pacemaker's constraints and scores allow no%s "
		    "move.",
		    has_moves ? " further" : "");
	else if (code == 0 && !(has_moves && is_dry_run(o)))
		say(o, "The addresses are balanced.");
	return code;
}
