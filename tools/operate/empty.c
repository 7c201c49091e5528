/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * empty.c: cotdb addresses empty, which takes a node's service addresses and clients away before it is rebooted.
 *
 * Its constraints only prefer the new nodes, so that an address can come back if these fail while clients are waited for.
 */
#include "config.h"
#include "spread.h"

#include "daemon/cib/cib_passive.h"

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

/* The node that is emptied may have a fault */
static bool is_server(struct operation *o, const struct cib_node *n)
{
	return field_is(o->report, "node", n->name) || server_check(o, n);
}

static int node_find(struct operation *o, const struct cib_node **n)
{
	const struct tool_words *words = &o->t->operands;
	const struct cib *cib = o->state.cib;
	enum cib_hands_off why;

	*n = words->n > 1 ? cib_node_named(cib, words->word[1])
			  : cib_node_of(cib, (uint32_t)field_number(cluster_state_picture(o)->own,
								    "node.nodeid", 0));
	if (*n == NULL || cib_node_id(*n) == 0)
		return tool_fail(o->t, TOOL_EXIT_FAILED,
				 "there is no cluster node '%s'; see cotdb nodes",
				 words->n > 1 ? words->word[1] : "");
	add_text(o->report, "node", (*n)->name);
	if ((why = cib_hands_off(cib, NULL, *n)) != CIB_MANAGED)
		return tool_fail(o->t, TOOL_EXIT_FAILED,
				 "Pacemaker moves nothing off %s (%s); end that first", (*n)->name,
				 cib_hands_off_text(why));
	if (cib_is_active_passive(cib))
		return tool_fail(
		    o->t, TOOL_EXIT_FAILED,
		    "smbd runs on one node at a time, and moves with its addresses; put %s on "
		    "standby instead",
		    (*n)->name);
	return 0;
}

static int plan_make(struct spread *s, const struct cib_node *n)
{
	int code = spread_vacate(s, n, NULL, NULL);

	FOR_EACH_PRIMITIVE (p, s->cib)
		if (code == 0 && address_node(&s->o->state, p) == n && unit_moving(s, p) == NULL)
			code = tool_fail(
			    s->o->t, TOOL_EXIT_FAILED,
			    "Pacemaker would not leave %s on another serving node; see cotdb "
			    "check, or first ban %s from %s",
			    address_of(p), p->id, n->name);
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

static int plan_run(struct operation *o, const struct spread *s, json *moves, bool waits)
{
	static const char failure[] = "the addresses have not left";
	const struct cib_node *n;
	struct hold h;
	int code;

	hold_init(o, &h, 1 + grace_waits(o));
	hold_claim(o, &h);
	code = spread_run(s, &h, moves, failure);
	n = code == 0 ? cib_node_named(o->state.cib, field_text(o->report, "node", "")) : NULL;
	if (n != NULL && waits)
		code = clients_disconnect(o, n, o->report, NULL);
	code = hold_end(o, &h, code);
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
	    (code = node_find(o, &n)) != 0)
		return code;
	waits = runs_smbd(o->state.cib, n) && node_is_emptied(o, n);
	spread_read(o, &s, is_server);
	if ((code = plan_make(&s, n)) == 0) {
		spread_print(&s, moves);
		if (waits)
			disconnect_announce(o);
	}
	if (code == 0 && !is_dry_run(o) && (waits || list_at(moves, 0) != NULL) &&
	    (code = confirm(o)) == 0)
		code = plan_run(o, &s, moves, waits);
	spread_end(&s);
	if (code == 0 && !is_dry_run(o))
		say(o, "%s has no service address%s.", field_text(o->report, "node", "?"),
		    !waits ? ""
		    : field_bool(o->report, "emptied.is_empty", false)
			? ", and no client with open files"
			: ", but may still have clients, as at its own address");
	return code;
}
