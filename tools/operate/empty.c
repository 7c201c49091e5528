/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * empty.c: cotdb addresses empty, which takes a node's service addresses and clients away before it is rebooted; and
 * cotdb addresses allow.
 *
 * Its constraints only prefer the new nodes, so that an address can come back if these fail while clients are waited for.
 * With --until-reboot they last only for the moves, and stay_empty.c then keeps the addresses away.
 */
#include "config.h"
#include "spread.h"

#include "lib/cib/cib_passive.h"

int moves_check_gentle(struct operation *o, const struct cib_node *n)
{
	if (!is_gentle(o))
		return 0;
	if (cib_is_active_passive(o->state.cib))
		return tool_fail(
		    o->t, TOOL_EXIT_FAILED,
		    "--gentle cannot spare any client, because smbd runs on one node at a time");
	FOR_EACH_PRIMITIVE (p, o->state.cib) {
		char *text;
		int code;

		if (address_node(&o->state, p) != n || !move_resets(connections_of(o, p)))
			continue;
		text = move_text(connections_of(o, p));
		code = tool_fail(
		    o->t, TOOL_EXIT_FAILED, "cannot empty %s gently: a move of %s %s%s", n->name,
		    address_of(p), text,
		    keeping_is_on(o->state.cib) ? "" : "; see cotdb setup --keep-connections");
		free(text);
		return code;
	}
	return 0;
}

bool node_is_emptied(struct operation *o, const struct cib_node *n)
{
	return is_gentle(o) ||
	       (field_bool(cluster_state_node(o, n)->status, "keep_connections", false) &&
		!cib_is_active_passive(o->state.cib));
}

static bool is_until_reboot(const struct operation *o)
{
	return o->t->option[TOOL_OPTION_until_reboot] != NULL;
}

/* The node that is emptied may have a fault */
static bool is_server(struct operation *o, const struct cib_node *n)
{
	return field_is(o->report, "node", n->name) || server_check(o, n);
}

static int node_find(struct operation *o, const struct cib_node **n)
{
	const struct tool_words *words = &o->t->operands;
	const struct cib *cib = o->state.cib;

	*n = words->n > 1 ? cib_node_named(cib, words->word[1])
			  : cib_node_of(cib, (uint32_t)field_number(cluster_state_picture(o)->own,
								    "node.nodeid", 0));
	if (*n == NULL || cib_node_id(*n) == 0)
		return tool_fail(o->t, TOOL_EXIT_FAILED,
				 "there is no cluster node '%s'; see cotdb nodes",
				 words->n > 1 ? words->word[1] : "");
	add_text(o->report, "node", (*n)->name);
	return 0;
}

static int node_check(const struct operation *o, const struct cib_node *n)
{
	const struct cib *cib = o->state.cib;
	const enum cib_hands_off why = cib_hands_off(cib, NULL, n);

	if (why != CIB_MANAGED)
		return tool_fail(o->t, TOOL_EXIT_FAILED,
				 "Pacemaker moves nothing off %s (%s); end that first", n->name,
				 cib_hands_off_text(why));
	if (cib_is_active_passive(cib))
		return tool_fail(
		    o->t, TOOL_EXIT_FAILED,
		    "smbd runs on one node at a time, and moves with its addresses; put %s on "
		    "standby instead",
		    n->name);
	return 0;
}

/* A ban would send the address to a node that is waiting for its reboot */
static int no_place_fail(const struct spread *s, const struct cib_primitive *p,
			 const struct cib_node *n)
{
	FOR_EACH_MEMBER_NODE (other, s->cib) {
		if (other != n && node_stays_empty(other))
			return tool_fail(s->o->t, TOOL_EXIT_FAILED,
					 "no other node would take %s while %s stays empty; first "
					 "reboot that node, or run: cotdb addresses allow %s",
					 address_of(p), other->name, other->name);
	}
	return tool_fail(s->o->t, TOOL_EXIT_FAILED,
			 "Pacemaker would not leave %s on another serving node; see cotdb "
			 "check, or first ban %s from %s",
			 address_of(p), p->id, n->name);
}

static int plan_make(struct spread *s, const struct cib_node *n)
{
	int code = spread_vacate(s, n, NULL, NULL);

	FOR_EACH_PRIMITIVE (p, s->cib)
		if (code == 0 && address_node(&s->o->state, p) == n && unit_moving(s, p) == NULL)
			code = no_place_fail(s, p, n);
	if (code == 0 && is_until_reboot(s->o))
		code = stay_empty_judge(s, n);
	return code != 0 ? code : moves_check_gentle(s->o, n);
}

static bool has_no_address(struct operation *o, const void *unused, struct verdict *v)
{
	if (!is_settled(o, unused, v))
		return false;
	FOR_EACH_PRIMITIVE (p, o->state.cib) {
		const struct cib_node *n = address_node(&o->state, p);

		if (n != NULL && field_is(o->report, "node", n->name))
			return never(v, "%s has come to %s meanwhile; see cotdb health",
				     address_of(p), n->name);
	}
	return true;
}

static int clients_await(struct operation *o, disconnect_guard *may_end)
{
	const struct cib_node *n = cib_node_named(o->state.cib, field_text(o->report, "node", ""));

	return n != NULL ? clients_disconnect(o, n, o->report, may_end) : 0;
}

static int plan_run(struct operation *o, const struct spread *s, json *moves, bool waits)
{
	static const char failure[] = "the addresses have not left";
	const bool stays_empty = is_until_reboot(o);
	struct hold h;
	int code;

	hold_init(o, &h, stays_empty ? 3 : 2 + grace_waits(o));
	hold_claim(o, &h);
	code = spread_begin(s, &h);
	if (code == 0 && stays_empty)
		code = stay_empty_begin(o);
	if (code == 0)
		code = await(o, have_moved, moves, failure);
	if (code == 0)
		code = followers_await(o, "the addresses have left, but " FOLLOWERS_FAILURE);
	if (code == 0 && waits && !stays_empty)
		code = clients_await(o, NULL);
	code = hold_end(o, &h, code);
	if (code == 0 && waits && stays_empty)
		code = clients_await(o, stay_empty_lasts);
	return code != 0 ? code : await(o, has_no_address, NULL, failure);
}

int addresses_empty(struct operation *o)
{
	json *moves = add_list(o->report, "moves");
	const struct cib_node *n;
	struct spread s;
	bool waits;
	int code;

	if ((code = engine_require(o)) != 0 || (code = cluster_state_await_idle(o)) != 0 ||
	    (code = node_find(o, &n)) != 0 || (code = node_check(o, n)) != 0)
		return code;
	add_bool(o->report, "stays_empty", node_stays_empty(n));
	waits = runs_smbd(o->state.cib, n) && node_is_emptied(o, n);
	spread_read(o, &s, is_server);
	if ((code = plan_make(&s, n)) == 0) {
		spread_print(&s, moves);
		if (is_until_reboot(o))
			say(o,
			    "Until it reboots, %s then gets an address only if no other node can "
			    "take it.",
			    n->name);
		if (waits)
			disconnect_announce(o);
	}
	if (code == 0 && !is_dry_run(o) &&
	    (waits || is_until_reboot(o) || list_at(moves, 0) != NULL) && (code = confirm(o)) == 0)
		code = plan_run(o, &s, moves, waits);
	spread_end(&s);
	if (code == 0 && !is_dry_run(o))
		say(o, "%s has no service address%s.", field_text(o->report, "node", "?"),
		    !waits ? ""
		    : field_bool(o->report, "emptied.is_empty", false)
			? ", and no client with open files"
			: ", but may still have clients, as at its own address; its reboot would "
			  "cut them off");
	return code;
}

/* It moves nothing itself, so it need not wait for Pacemaker or for another command. But an address may prefer the node. */
int addresses_allow(struct operation *o)
{
	const struct cib_node *n;
	char why[WHY_SIZE];
	int code;

	if (o->t->operands.n == 1 && (code = engine_require(o)) != 0)
		return code;
	if (!cluster_state_read(o, why))
		return tool_fail(o->t, TOOL_EXIT_FAILED, "%s", why);
	if ((code = node_find(o, &n)) != 0)
		return code;
	if (node_stays_empty(n) && !is_dry_run(o))
		followers_record(o);
	code = stay_empty_end(o, n);
	return code != 0 ? code : followers_await(o, FOLLOWERS_FAILURE);
}
