/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * balance.c: cotdb addresses balance.
 *
 * Each subnet is spread by itself, because its clients can use no other. Then the totals are evened out, as far as that
 * leaves each subnet even. The next move is always the one that evens out most, and among equals the one that resets the
 * fewest connections.
 *
 * A move is possible if Pacemaker would leave the address there without any constraint of ours, and stop nothing else.
 * The scheduler says so about a CIB in which the two nodes have exchanged their history of that address. So the admin's
 * constraints, scores and stickiness count without being read here. It is asked about many moves at once, and about
 * fewer only if its answer does not show which of them is at fault.
 *
 * The members of a group move together. The report's "moves" is the plan.
 */
#include "config.h"
#include "address_config.h"

#include <limits.h>
#include <stdlib.h>
#include "lib/monotonic.h"

#define NEWCOMER_MS 15000U /* after the start of its smbd, a node needs some 5 s until it serves */

/* An address, or a group with addresses */
struct unit {
	const struct cib_primitive *first; /* of its addresses */
	const size_t *subnets;		   /* of each address */
	size_t n_addresses;
	uint64_t connections;
	size_t from, to; /* nodes of the CIB; the same until it is planned to move */
	size_t accepted; /* to, as far as the scheduler has agreed */
};

struct spread {
	struct operation *o;
	const struct cib *cib;
	struct unit *units;
	size_t n_units;
	struct unit **unit_of; /* by primitive */
	size_t *subnets;       /* by running address */
	size_t n_subnets;
	/* By subnet and node: the addresses after the planned moves. A further row has each node's total. */
	long *load;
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

static long *load_of(const struct spread *s, size_t subnet, size_t node)
{
	return &s->load[subnet * s->cib->n_nodes + node];
}

/* Whether p is in the address's group, and is no service address itself */
static bool is_companion(const struct look *l, const struct cib_primitive *p,
			 const struct cib_primitive *address)
{
	return p->xml == address->xml && !is_public(l, p);
}

/* moves_others: another service may move with the address, because the admin will see the plan */
static bool is_movable(const struct spread *s, const struct cib_primitive *address,
		       bool moves_others)
{
	FOR_EACH_PRIMITIVE(p, s->cib)
	if (is_companion(&s->o->look, p, address) && (is_service(p) || !moves_others))
		return false;
	return cib_hands_off(s->cib, address, NULL) == CIB_MANAGED;
}

/* The members of a group follow each other among the primitives */
static void unit_note(struct spread *s, const struct cib_primitive *p, const size_t *subnet,
		      size_t node)
{
	uint64_t connections = connections_of(s->o, p);
	struct unit *u;

	if (s->n_units == 0 || s->units[s->n_units - 1].first->xml != p->xml)
		s->units[s->n_units++] = (struct unit){ p, subnet, 0, 0, node, node, node };
	u = &s->units[s->n_units - 1];
	u->n_addresses++;
	u->connections =
	    connections > UINT64_MAX - u->connections ? UINT64_MAX : u->connections + connections;
	FOR_EACH_PRIMITIVE(member, s->cib)
	if (member->xml == p->xml)
		s->unit_of[member - s->cib->primitives] = u;
}

static void addresses_read(struct spread *s, bool moves_others)
{
	const struct cib *cib = s->cib;
	struct layout_address *running = zeroed(cib->n_primitives, sizeof(*running));
	size_t *primitives = zeroed(cib->n_primitives, sizeof(size_t)), n = 0;

	FOR_EACH_PRIMITIVE(p, cib)
	{
		if (!is_public(&s->o->look, p) || node_running(cib, p) == NULL)
			continue;
		primitives[n] = (size_t)(p - cib->primitives);
		running[n++] = address_describe(p);
	}
	s->subnets = layout_subnets(running, n);
	for (size_t i = 0; i < n; i++)
		s->n_subnets += s->subnets[i] == s->n_subnets;
	s->load = zeroed((s->n_subnets + 1) * cib->n_nodes, sizeof(*s->load));
	for (size_t i = 0; i < n; i++) {
		const struct cib_primitive *p = &cib->primitives[primitives[i]];
		size_t node = (size_t)(node_running(cib, p) - cib->nodes);

		++*load_of(s, s->subnets[i], node);
		++*load_of(s, s->n_subnets, node);
		if (s->is_server[node] && is_movable(s, p, moves_others))
			unit_note(s, p, &s->subnets[i], node);
	}
	free(primitives);
	free(running);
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

static void spread_read(struct operation *o, struct spread *s, bool moves_others)
{
	const struct cib *cib = o->look.cib;

	*s = (struct spread){ .o = o, .cib = cib };
	s->units = zeroed(cib->n_primitives, sizeof(*s->units));
	s->unit_of = zeroed(cib->n_primitives, sizeof(struct unit *));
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
	addresses_read(s, moves_others);
	s->is_refused = zeroed(s->n_units * cib->n_nodes, sizeof(bool));
}

static void spread_end(struct spread *s)
{
	free(s->is_refused);
	free(s->is_server);
	free(s->load);
	free(s->subnets);
	free(s->unit_of);
	free(s->units);
}

static bool is_even(const struct spread *s)
{
	for (size_t subnet = 0; subnet <= s->n_subnets; subnet++) {
		long least = LONG_MAX, most = 0;

		for (size_t k = 0; k < s->cib->n_nodes; k++) {
			long load = *load_of(s, subnet, k);

			if (s->is_server[k] && load < least)
				least = load;
			if (s->is_server[k] && load > most)
				most = load;
		}
		if (most - 1 > least)
			return false;
	}
	return true;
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

static struct unit *unit_moving(const struct spread *s, const struct cib_primitive *p)
{
	struct unit *u = s->unit_of[p - s->cib->primitives];

	return u != NULL && u->from != u->to ? u : NULL;
}

/* Whether the forecast has the resource elsewhere than the plan, or stops it without need */
static bool deviates(const struct spread *s, const struct forecast *f,
		     const struct cib_primitive *p, bool is_after)
{
	const struct unit *u = unit_moving(s, p);
	const char *to = u != NULL ? s->cib->nodes[u->to].name : NULL;

	if (u == NULL)
		return will_disturb(&s->o->look, f, p);
	return !p->is_stopped && !forecast_has(f, "start", p->id, to) &&
	       (!is_after || forecast_has(f, "stop", p->id, to));
}

static bool *refusal_of(const struct spread *s, const struct unit *u, size_t node)
{
	return &s->is_refused[(size_t)(u - s->units) * s->cib->n_nodes + node];
}

enum answer {
	STABLE,
	REFUSED, /* some of the new moves would not last, and are marked */
	UNCLEAR, /* something else would stop */
};

static enum answer forecast_judge(const struct spread *s, const struct forecast *f)
{
	enum answer answer = STABLE;

	FOR_EACH_PRIMITIVE(p, s->cib)
	{
		const struct unit *u = unit_moving(s, p);

		if (!deviates(s, f, p, true))
			continue;
		if (u != NULL && u->to != u->accepted) {
			*refusal_of(s, u, u->to) = true;
			answer = REFUSED;
		} else if (answer == STABLE) {
			answer = UNCLEAR;
		}
	}
	return answer;
}

/* Asks whether everything would stay where it is after the planned moves */
static int plan_try(const struct spread *s, enum answer *answer)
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
		*answer = forecast_judge(s, &f);
	else
		code = tool_fail(s->o->t, TOOL_EXIT_FAILED, "%s", why);
	forecast_end(&f);
	xmlFreeDoc(trial);
	return code;
}

/* ---- the plan ---- */

static void unit_place(const struct spread *s, struct unit *u, size_t node)
{
	for (size_t i = 0; i < u->n_addresses; i++) {
		--*load_of(s, u->subnets[i], u->to);
		++*load_of(s, u->subnets[i], node);
	}
	*load_of(s, s->n_subnets, u->to) -= (long)u->n_addresses;
	*load_of(s, s->n_subnets, node) += (long)u->n_addresses;
	u->to = node;
}

struct move {
	struct unit *unit;
	size_t to;
	/* By how much it lowers the sum of the squared loads, halved: of the subnets, and of the totals */
	long gain, total_gain;
};

static struct move move_rate(const struct spread *s, struct unit *u, size_t to)
{
	struct move m = { .unit = u, .to = to };
	long n = (long)u->n_addresses;

	for (size_t i = 0; i < u->n_addresses; i++) {
		m.gain += *load_of(s, u->subnets[i], u->to) - *load_of(s, u->subnets[i], to);
		for (size_t k = 0; k < u->n_addresses; k++)
			m.gain -= u->subnets[k] == u->subnets[i];
	}
	m.total_gain = n * (*load_of(s, s->n_subnets, u->to) - *load_of(s, s->n_subnets, to) - n);
	return m;
}

/* An address that moves anyway resets no further connections */
static uint64_t move_cost(const struct move *m)
{
	return m->unit->from != m->unit->to ? 0 : m->unit->connections;
}

static bool is_better(const struct move *m, const struct move *best)
{
	if (m->gain != best->gain)
		return m->gain > best->gain;
	if (m->total_gain != best->total_gain)
		return m->total_gain > best->total_gain;
	return best->unit != NULL && move_cost(m) < move_cost(best);
}

/* The best move that makes the spread more even, and has not been refused; without a unit if there is none */
static struct move move_find(const struct spread *s)
{
	struct move best = { .unit = NULL };

	for (struct unit *u = s->units; u < s->units + s->n_units; u++) {
		for (size_t k = 0; k < s->cib->n_nodes; k++) {
			struct move m;

			if (!s->is_server[k] || k == u->to || *refusal_of(s, u, k))
				continue;
			m = move_rate(s, u, k);
			if (is_better(&m, &best))
				best = m;
		}
	}
	return best;
}

static int plan_make(struct spread *s)
{
	uint64_t end_ms = monotonic_ms() + s->o->t->timeout_ms;

	for (size_t most = s->n_units;;) {
		enum answer answer = STABLE;
		struct move last = { .unit = NULL }, m;
		size_t n = 0;
		int code;

		for (; n < most && (m = move_find(s)).unit != NULL; n++) {
			unit_place(s, m.unit, m.to);
			last = m;
		}
		if (n == 0)
			return 0;
		if (monotonic_ms() > end_ms)
			return tool_fail(
			    s->o->t, TOOL_EXIT_TIMEOUT,
			    "the plan is not finished in time; give a longer --timeout");
		if ((code = plan_try(s, &answer)) != 0)
			return code;
		if (answer == UNCLEAR && n == 1)
			*refusal_of(s, last.unit, last.to) = true;
		if (answer != REFUSED)
			most = answer == STABLE ? 2 * n : (n + 1) / 2;
		for (struct unit *u = s->units; u < s->units + s->n_units; u++) {
			if (answer == STABLE)
				u->accepted = u->to;
			else
				unit_place(s, u, u->accepted);
		}
	}
}

/* Names what else the address's group has, also as the move's "also_moves" */
static void companions_print(const struct spread *s, const struct cib_primitive *address,
			     json *move)
{
	json *others = add_list(move, "also_moves");
	char *names;

	FOR_EACH_PRIMITIVE(p, s->cib)
	if (is_companion(&s->o->look, p, address) && !p->is_stopped)
		json_object_array_add(others, json_object_new_string(p->id));
	names = list_text(others);
	if (names[0] != '\0')
		say(s->o, "This also moves %s, in the group %s.", names, outermost(address));
	free(names);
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
		companions_print(s, p, move);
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
	char why[WHY_SIZE];
	struct forecast f;
	int code = 0;

	for (const struct unit *u = s->units; u < s->units + s->n_units; u++)
		if (u->from != u->to)
			hold_add(h, outermost(u->first), s->cib->nodes[u->to].name, "INFINITY");
	if (!hold_forecast(s->o, h, &f, why))
		code = tool_fail(s->o->t, TOOL_EXIT_FAILED, "%s", why);
	FOR_EACH_PRIMITIVE(p, s->cib)
	if (code == 0 && deviates(s, &f, p, false))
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

	hold_init(o, &h, 1);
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
	spread_read(o, &s, !is_confirmed);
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
