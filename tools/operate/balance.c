/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * balance.c: cotdb addresses balance. spread.c finds the moves. The report's "moves" is the plan.
 */
#include "config.h"
#include "spread.h"

#include "lib/monotonic.h"

#define NEWCOMER_MS 15000U /* after the start of its smbd, a node needs some 5 s until it serves */

/* A goal: no node that runs smbd is about to serve, or it is too late to wait for one */
static bool servers_are_known(struct operation *o, const void *end_ms, struct verdict *v)
{
	const struct cib *cib = o->state.cib;

	FOR_EACH_MEMBER_NODE (n, cib) {
		struct verdict one = { .why = "" };

		if (monotonic_ms() < *(const uint64_t *)end_ms && runs_smbd(cib, n) &&
		    !node_stays_empty(n) && cib_hands_off(cib, NULL, n) == CIB_MANAGED &&
		    !node_serves_users(o, n, &one) && !one.is_final)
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

bool server_check(struct operation *o, const struct cib_node *n)
{
	struct verdict v = { .why = "it is in maintenance" };

	if (node_stays_empty(n))
		(void)never(&v,
			    "it stays empty until it reboots, or until cotdb addresses allow %s",
			    n->name);
	else if (cib_hands_off(o->state.cib, NULL, n) == CIB_MANAGED && node_serves_users(o, n, &v))
		return true;
	say(o, "%s is left out: %s.", n->name, v.why);
	return false;
}

/* The spread borrows from the cluster's state, so it is invalid after a wait */
static int moves_run(struct operation *o, const struct spread *s, json *moves)
{
	static const char failure[] = "the addresses are not balanced";
	struct hold h;
	int code;

	hold_init(o, &h, 1);
	if ((code = spread_begin(s, &h)) == 0)
		code = await(o, have_moved, moves, failure);
	code = hold_end(o, &h, code);
	return code != 0 ? code : await(o, have_moved, moves, failure);
}

static int balance(struct operation *o, json *moves, bool spares_clients, bool asks)
{
	struct spread s;
	int code;

	spread_read(o, &s, server_check);
	if (spares_clients)
		spread_spare(&s);
	code = spread_plan(&s);
	if (code == 0) {
		spread_print(&s, moves);
		add_bool(o->report, "is_even", spread_is_even(&s));
	}
	if (list_at(moves, 0) != NULL && !is_dry_run(o) && (!asks || (code = confirm(o)) == 0))
		code = moves_run(o, &s, moves);
	spread_end(&s);
	return code;
}

int addresses_balance_gently(struct operation *o, json *moves)
{
	return balance(o, moves, true, false);
}

int addresses_balance(struct operation *o)
{
	json *moves = add_list(o->report, "moves");
	bool has_moves;
	int code;

	if ((code = engine_require(o)) != 0 || (code = cluster_state_await_idle(o)) != 0 ||
	    (code = servers_await(o)) != 0)
		return code;
	if (cib_hands_off(o->state.cib, NULL, NULL) != CIB_MANAGED)
		return tool_fail(o->t, TOOL_EXIT_FAILED,
				 "Pacemaker moves nothing in maintenance-mode; end that first");
	code = balance(o, moves, is_gentle(o), true);
	if (code == 0)
		code = followers_await(o, "the addresses have moved, but " FOLLOWERS_FAILURE);
	has_moves = json_object_array_length(moves) > 0;
	if (code == 0 && !field_bool(o->report, "is_even", false))
		say(o,
		    "The addresses stay uneven: Pacemaker's constraints and scores "
		    "allow no%s move%s.",
		    has_moves ? " further" : "",
		    is_gentle(o) ? " that resets nobody and restarts no other resource" : "");
	else if (code == 0 && !(has_moves && is_dry_run(o)))
		say(o, "The addresses are balanced.");
	return code;
}
