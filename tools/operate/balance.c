/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * balance.c: cotdb addresses balance.
 *
 * Each move goes from a node with the most addresses to one with the fewest, so no plan has fewer; of the possible ones
 * it takes the address with the fewest connections. A move is possible if Pacemaker would leave the address there without
 * any constraint of ours, and stop nothing else. The scheduler says so about a CIB in which the two nodes have exchanged
 * their history of that address. So the admin's constraints, scores and stickiness count without being read here.
 *
 * The addresses of a group move together. The report's "moves" is the plan.
 */
#include "config.h"
#include "operate.h"

#include <stdlib.h>
#include "lib/monotonic.h"

#define NEWCOMER_MS 15000U /* after the start of its smbd, a node needs some 5 s until it serves */

/* An address, or a group with addresses */
struct unit {
	const struct cib_primitive *first; /* of its addresses */
	size_t n_addresses;
	uint64_t connections;
	size_t from, to; /* nodes of the CIB; the same until it is planned to move */
};

struct spread {
	struct operation *o;
	const struct cib *cib;
	struct unit *units;
	size_t n_units;
	size_t *load;	  /* by node: its addresses after the planned moves */
	bool *is_server;  /* by node: it may give and take addresses */
	bool *is_refused; /* by unit and node */
};

static void *zeroed(size_t n, size_t size)
{
	void *p = calloc(n + 1, size);

	if (p == NULL)
		abort();
	return p;
}

/* ---- what is ---- */

static bool is_with_smbd(const struct cib *cib, const struct cib_primitive *address)
{
	FOR_EACH_PRIMITIVE(p, cib)
	if (p->xml == address->xml && is_service(p))
		return true;
	return false;
}

/* The members of a group follow each other among the primitives */
static void unit_note(struct spread *s, const struct cib_primitive *p, size_t node)
{
	uint64_t connections = connections_of(s->o, p);
	struct unit *u;

	s->load[node]++;
	if (!s->is_server[node] || cib_hands_off(s->cib, p, NULL) != CIB_MANAGED ||
	    is_with_smbd(s->cib, p))
		return;
	if (s->n_units == 0 || s->units[s->n_units - 1].first->xml != p->xml)
		s->units[s->n_units++] = (struct unit){ p, 0, 0, node, node };
	u = &s->units[s->n_units - 1];
	u->n_addresses++;
	u->connections =
	    connections > UINT64_MAX - u->connections ? UINT64_MAX : u->connections + connections;
}

/* A goal: no node that runs smbd is about to serve, or it is too late to wait for one */
static bool servers_are_known(struct operation *o, const void *end_ms, struct verdict *v)
{
	const struct cib *cib = o->look.cib;

	FOR_EACH_MEMBER_NODE(n, cib)
	{
		struct verdict one = { .why = "" };

		if (monotonic_ms() < *(const uint64_t *)end_ms && runs_smbd(cib, n) &&
		    cib_hands_off(cib, NULL, n) == CIB_MANAGED && !node_serves_users(o, n, &one) &&
		    !one.is_final)
			return not_yet(v, "%s", one.why);
	}
	return true;
}

/* Ends with a new look, as the cluster may have changed during the wait */
static int servers_await(struct operation *o)
{
	uint64_t half_ms = o->t->timeout_ms / 2;
	uint64_t end_ms = monotonic_ms() + (half_ms < NEWCOMER_MS ? half_ms : NEWCOMER_MS);
	int code = await(o, servers_are_known, &end_ms, "nothing was changed");

	return code != 0 ? code : look_begin(o);
}

static void spread_read(struct operation *o, struct spread *s)
{
	const struct cib *cib = o->look.cib;

	*s = (struct spread){ .o = o, .cib = cib };
	s->units = zeroed(cib->n_primitives, sizeof(*s->units));
	s->load = zeroed(cib->n_nodes, sizeof(*s->load));
	s->is_server = zeroed(cib->n_nodes, sizeof(bool));
	FOR_EACH_MEMBER_NODE(n, cib)
	{
		struct verdict v = { .why = "" };

		if (!runs_smbd(cib, n))
			continue;
		if (cib_hands_off(cib, NULL, n) != CIB_MANAGED)
			(void)never(&v, "it is in maintenance");
		else
			s->is_server[n - cib->nodes] = node_serves_users(o, n, &v);
		if (v.why[0] != '\0')
			say(o, "%s is left out: %s.", n->name, v.why);
	}
	FOR_EACH_PRIMITIVE(p, cib)
	{
		const struct cib_node *n = is_public(&o->look, p) ? node_running(cib, p) : NULL;

		if (n != NULL)
			unit_note(s, p, (size_t)(n - cib->nodes));
	}
	s->is_refused = zeroed(s->n_units * cib->n_nodes, sizeof(bool));
}

static void spread_end(struct spread *s)
{
	free(s->is_refused);
	free(s->is_server);
	free(s->load);
	free(s->units);
}

static bool is_even(const struct spread *s)
{
	size_t least = SIZE_MAX, most = 0;

	for (size_t k = 0; k < s->cib->n_nodes; k++) {
		if (s->is_server[k] && s->load[k] < least)
			least = s->load[k];
		if (s->is_server[k] && s->load[k] > most)
			most = s->load[k];
	}
	return most <= 1 || most - 1 <= least;
}

/* ---- whether Pacemaker agrees ---- */

static xmlNode *histories_of(xmlDoc *doc, const struct cib_node *n)
{
	xmlNode *state =
	    child_named(child_of(xmlDocGetRootElement(doc), "status"), "node_state", n->id);

	return child_of(child_of(state, "lrm"), "lrm_resources");
}

static void history_give(xmlNode *history, xmlNode *to)
{
	if (history == NULL || to == NULL)
		return;
	xmlUnlinkNode(history);
	(void)xmlAddChild(to, history);
}

static const struct unit *unit_moving(const struct spread *s, const struct cib_primitive *p)
{
	for (const struct unit *u = s->units; u < s->units + s->n_units; u++)
		if (u->first->xml == p->xml && u->from != u->to)
			return u;
	return NULL;
}

/* The first resource that the forecast has elsewhere than the plan, or stops without need; NULL: none */
static const struct cib_primitive *deviation(const struct spread *s, const struct forecast *f,
					     bool is_after)
{
	FOR_EACH_PRIMITIVE(p, s->cib)
	{
		const struct unit *u = unit_moving(s, p);
		const char *to = u != NULL ? s->cib->nodes[u->to].name : NULL;

		if (u == NULL ? will_stop(&s->o->look, f, p)
			      : !p->is_stopped && !forecast_has(f, "start", p->id, to) &&
				    (!is_after || forecast_has(f, "stop", p->id, to)))
			return p;
	}
	return NULL;
}

/* Whether everything would stay where it is after the planned moves */
static int plan_try(const struct spread *s, bool *is_stable)
{
	xmlDoc *trial = look_copy(&s->o->look);
	char why[WHY_SIZE];
	struct forecast f;
	int code = 0;

	FOR_EACH_PRIMITIVE(p, s->cib)
	{
		const struct unit *u = unit_moving(s, p);
		xmlNode *from, *to, *was_there;

		if (u == NULL)
			continue;
		from = histories_of(trial, &s->cib->nodes[u->from]);
		to = histories_of(trial, &s->cib->nodes[u->to]);
		was_there = child_named(to, "lrm_resource", p->id);
		history_give(child_named(from, "lrm_resource", p->id), to);
		history_give(was_there, from);
	}
	if (forecast_make(s->o, trial, &f, why))
		*is_stable = deviation(s, &f, true) == NULL;
	else
		code = tool_fail(s->o->t, TOOL_EXIT_FAILED, "%s", why);
	forecast_end(&f);
	xmlFreeDoc(trial);
	return code;
}

/* ---- the plan ---- */

/* The best move that makes the spread more even, and has not been refused; NULL: there is none */
static struct unit *move_find(const struct spread *s, size_t *to)
{
	struct unit *best = NULL;
	size_t best_gap = 0;

	for (size_t i = 0; i < s->n_units; i++) {
		struct unit *u = &s->units[i];

		for (size_t k = 0; k < s->cib->n_nodes && u->from == u->to; k++) {
			size_t gap = s->load[u->from] - s->load[k];

			if (!s->is_server[k] || s->is_refused[i * s->cib->n_nodes + k] ||
			    s->load[u->from] <= s->load[k] + u->n_addresses)
				continue;
			if (best != NULL && (gap != best_gap ? gap < best_gap
							     : u->connections >= best->connections))
				continue;
			best = u;
			best_gap = gap;
			*to = k;
		}
	}
	return best;
}

static int plan_make(struct spread *s)
{
	uint64_t end_ms = monotonic_ms() + s->o->t->timeout_ms;
	bool is_stable = false;
	struct unit *u;
	size_t to = 0;

	while ((u = move_find(s, &to)) != NULL) {
		int code;

		if (monotonic_ms() > end_ms)
			return tool_fail(
			    s->o->t, TOOL_EXIT_TIMEOUT,
			    "the plan is not finished in time; give a longer --timeout");
		u->to = to;
		code = plan_try(s, &is_stable);
		if (code != 0)
			return code;
		if (is_stable) {
			s->load[u->from] -= u->n_addresses;
			s->load[to] += u->n_addresses;
		} else {
			u->to = u->from;
			s->is_refused[(size_t)(u - s->units) * s->cib->n_nodes + to] = true;
		}
	}
	return 0;
}

static void plan_print(const struct spread *s, json *moves)
{
	FOR_EACH_PRIMITIVE(p, s->cib)
	{
		const struct unit *u = is_public(&s->o->look, p) ? unit_moving(s, p) : NULL;
		uint64_t n = u != NULL ? connections_of(s->o, p) : 0;
		json *move;

		if (u == NULL)
			continue;
		json_object_array_add(moves, move = json_object_new_object());
		add_text(move, "address", address_of(p));
		add_text(move, "resource", p->id);
		add_text(move, "from", s->cib->nodes[u->from].name);
		add_text(move, "to", s->cib->nodes[u->to].name);
		json_object_object_add(move, "connections",
				       n != UINT64_MAX ? json_object_new_uint64(n) : NULL);
		say(s->o, "Move %s from %s to %s, which resets %s connection%s.", address_of(p),
		    field_text(move, "from", "?"), field_text(move, "to", "?"),
		    field_text(move, "connections", "each"), n == 1 || n == UINT64_MAX ? "" : "s");
	}
}

/* ---- the moves ---- */

static bool have_moved(struct operation *o, const void *unused, struct verdict *v)
{
	if (!is_settled(o, unused, v))
		return false;
	FOR_EACH_IN (move, field(o->report, "moves")) {
		const struct cib *cib = o->look.cib;
		const struct cib_primitive *p =
		    primitive_named(cib, field_text(move, "resource", ""));
		const struct cib_node *n = p != NULL ? node_running(cib, p) : NULL;

		if (n == NULL || !is_same(n->name, field_text(move, "to", NULL)))
			return never(v, "%s is not on %s; see crm_mon -1rf",
				     field_text(move, "address", "?"), field_text(move, "to", "?"));
	}
	return true;
}

/* A preference, unlike a ban, lets an address go back if it cannot start on the new node */
static int moves_prepare(const struct spread *s, struct hold *h)
{
	const struct cib_primitive *p;
	char why[WHY_SIZE];
	struct forecast f;
	int code = 0;

	for (const struct unit *u = s->units; u < s->units + s->n_units; u++)
		if (u->from != u->to)
			hold_add(h, outermost(u->first), s->cib->nodes[u->to].name, "INFINITY");
	if (!hold_forecast(s->o, h, &f, why))
		code = tool_fail(s->o->t, TOOL_EXIT_FAILED, "%s", why);
	else if ((p = deviation(s, &f, false)) != NULL)
		code = tool_fail(s->o->t, TOOL_EXIT_FAILED,
				 "no address was moved: Pacemaker would not keep %s where the plan "
				 "has it; check the constraints of that resource",
				 p->id);
	forecast_end(&f);
	return code;
}

/* The spread lends from the look, so it is of no use after a wait */
static int moves_run(struct operation *o, const struct spread *s)
{
	static const char failure[] = "the addresses are not balanced";
	struct hold h;
	int code;

	hold_init(o, &h);
	code = moves_prepare(s, &h);
	if (code == 0 && (code = hold_begin(o, &h)) == 0)
		code = await(o, have_moved, NULL, failure);
	code = hold_end(o, &h, code);
	return code != 0 ? code : await(o, have_moved, NULL, failure);
}

int addresses_balance(struct operation *o, bool is_confirmed)
{
	json *moves = add_list(o->report, "moves");
	struct spread s;
	bool has_moves;
	int code;

	if ((code = engine_require(o)) != 0 || (code = look_begin(o)) != 0 ||
	    (code = servers_await(o)) != 0)
		return code;
	if (cib_hands_off(o->look.cib, NULL, NULL) != CIB_MANAGED)
		return tool_fail(o->t, TOOL_EXIT_FAILED,
				 "Pacemaker moves nothing in maintenance-mode; end that first");
	spread_read(o, &s);
	code = plan_make(&s);
	if (code == 0) {
		plan_print(&s, moves);
		add_bool(o->report, "is_even", is_even(&s));
	}
	has_moves = json_object_array_length(moves) > 0;
	if (has_moves && !is_dry_run(o) && (is_confirmed || (code = confirm(o)) == 0))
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
