/* SPDX-License-Identifier: GPL-3.0-or-later */
/* spread_run.c: prints and makes the moves that spread.c has planned (spread.h) */
#include "config.h"
#include "spread.h"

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

void spread_print(const struct spread *s, json *moves)
{
	json *moving = json_object_new_array(), *addresses = json_object_new_array();

	FOR_EACH_PRIMITIVE (p, s->cib) {
		const struct unit *u =
		    is_service_address(&s->o->state, p) ? unit_moving(s, p) : NULL;
		struct connection_count count;
		json *move;
		char *text;

		if (u == NULL)
			continue;
		count = connections_of(s->o, p);
		json_object_array_add(moves, move = json_object_new_object());
		add_text(move, "address", address_of(p));
		add_text(move, "resource", p->id);
		add_text(move, "from", s->cib->nodes[u->from].name);
		add_text(move, "to", s->cib->nodes[u->to].name);
		connections_add(move, count);
		add_bool(move, "keeps_connections", count.are_kept);
		text = move_text(count);
		say(s->o, "Move %s from %s to %s, which %s.", address_of(p),
		    field_text(move, "from", "?"), field_text(move, "to", "?"), text);
		free(text);
		companions_print(s, p, move);
		json_object_array_add(moving, json_object_new_string(address_of(p)));
		if (!count.are_kept && !s->spares_clients)
			json_object_array_add(addresses, json_object_new_string(address_of(p)));
	}
	if (list_at(moves, 0) != NULL)
		keeping_remarks_print(s->o);
	if (json_object_array_length(addresses) > 0)
		clients_report(s->o, NULL, addresses);
	if (nfs_runs_with(s->o, NULL, moving) && !nfs_runs_with(s->o, NULL, addresses))
		say(s->o, NFS_PAUSE);
	if (list_at(moves, 0) != NULL)
		followers_announce(s->o);
	json_object_put(addresses);
	json_object_put(moving);
}

bool have_moved(struct operation *o, const void *moves, struct verdict *v)
{
	if (!is_settled(o, NULL, v))
		return false;
	FOR_EACH_IN (move, (json *)(uintptr_t)moves) {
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

/* The admin may have taken long to answer */
static int gentleness_check(const struct spread *s)
{
	picture_end(&s->o->state.picture);
	FOR_EACH_PRIMITIVE (p, s->cib)
		if (is_service_address(&s->o->state, p) && unit_moving(s, p) != NULL &&
		    move_resets(connections_of(s->o, p)))
			return tool_fail(
			    s->o->t, TOOL_EXIT_FAILED,
			    "no address was moved: a move of %s would now reset a connection",
			    address_of(p));
	return 0;
}

int spread_begin(const struct spread *s, struct hold *h)
{
	int code = moves_prepare(s, h);

	if (code != 0 || (is_gentle(s->o) && (code = gentleness_check(s)) != 0))
		return code;
	followers_record(s->o);
	return hold_begin(s->o, h);
}
