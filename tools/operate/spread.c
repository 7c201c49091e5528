/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * spread.c: plans moves of the service addresses (spread.h).
 *
 * Each subnet is spread by itself, because its clients can use no other. Then the totals are evened out, as far as that
 * leaves each subnet even. The next move is always the one that evens out most, and among equals one that takes no
 * other service along, and then the one that resets the fewest connections.
 *
 * A move is possible if Pacemaker would leave the address there without any constraint of ours, and stop nothing else.
 * The scheduler says so about a CIB in which the two nodes have exchanged their history of that address. So the admin's
 * constraints, scores and stickiness count without being read here. It is asked about many moves at once, and about
 * fewer only if its answer does not show which of them is at fault.
 *
 * The members of a group move together, and so do the resources that are colocated with them.
 */
#include "config.h"
#include "spread.h"

#include <limits.h>
#include "lib/cib/cib_graph.h"
#include "lib/cib/cib_status.h"
#include "lib/monotonic.h"

/* ---- what is ---- */

static long *load_of(const struct spread *s, size_t subnet, size_t node)
{
	return &s->load[subnet * s->cib->n_nodes + node];
}

bool is_companion(const struct spread *s, const struct cib_primitive *p,
		  const struct cib_primitive *address)
{
	const struct unit *u = s->unit_of[p - s->cib->primitives];

	return u != NULL && u->first->xml == address->xml && !is_service_address(&s->o->state, p);
}

static bool is_movable(const struct spread *s, const struct cib_primitive *address)
{
	FOR_EACH_PRIMITIVE (p, s->cib)
		if (p->xml == address->xml && is_service(p))
			return false;
	return cib_hands_off(s->cib, address, NULL) == CIB_MANAGED;
}

/* An unknown number counts as very many, but leaves the known ones to decide between such addresses */
static uint64_t count_capped(uint64_t n)
{
	return n < UINT32_MAX ? n : UINT32_MAX;
}

/* The members of a group follow each other among the primitives */
static void unit_note(struct spread *s, const struct cib_primitive *p, const size_t *subnet,
		      size_t node)
{
	const struct connection_count count = connections_of(s->o, p);
	struct unit *u;

	if (s->n_units == 0 || s->units[s->n_units - 1].first->xml != p->xml)
		s->units[s->n_units++] =
		    (struct unit){ p, subnet, 0, 0, 0, node, node, node, false };
	u = &s->units[s->n_units - 1];
	u->n_addresses++;
	*(count.are_kept ? &u->n_kept : &u->n_reset) += count_capped(count.reported);
	u->n_reset += count_capped(count.other);
	FOR_EACH_PRIMITIVE (member, s->cib)
		if (member->xml == p->xml)
			s->unit_of[member - s->cib->primitives] = u;
}

/* Adds to each unit the running resources that may run only where it does. A clone has no place to follow from. */
static void followers_note(struct spread *s)
{
	const struct cib *cib = s->cib;
	struct cib_graph *graph = cib_graph_new(cib, CIB_ONLY_WITH);
	bool *is_member = zeroed(cib->n_primitives, sizeof(bool)),
	     *follows = zeroed(cib->n_primitives, sizeof(bool));

	for (struct unit *u = s->units; u < s->units + s->n_units; u++) {
		for (size_t i = 0; i < cib->n_primitives; i++)
			is_member[i] = s->unit_of[i] == u;
		if (graph == NULL || cib_graph_reach(graph, is_member, follows) != 0)
			abort();
		FOR_EACH_PRIMITIVE (p, cib) {
			const size_t i = (size_t)(p - cib->primitives);

			if (!follows[i] || s->unit_of[i] != NULL || p->clone_id != NULL ||
			    is_service(p) || node_running(cib, p) != &cib->nodes[u->from])
				continue;
			s->unit_of[i] = u;
			u->has_followers = true;
		}
	}
	free(follows);
	free(is_member);
	cib_graph_free(graph);
}

static void addresses_read(struct spread *s)
{
	const struct cib *cib = s->cib;
	struct layout_address *running = zeroed(cib->n_primitives, sizeof(*running));
	size_t *primitives = zeroed(cib->n_primitives, sizeof(size_t)), n = 0;

	FOR_EACH_PRIMITIVE (p, cib) {
		if (address_node(&s->o->state, p) == NULL)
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
		if (s->is_server[node] && is_movable(s, p))
			unit_note(s, p, &s->subnets[i], node);
	}
	free(primitives);
	free(running);
}

void spread_read(struct operation *o, struct spread *s,
		 bool (*is_server)(struct operation *o, const struct cib_node *n))
{
	const struct cib *cib = o->state.cib;

	*s = (struct spread){ .o = o, .cib = cib };
	s->units = zeroed(cib->n_primitives, sizeof(*s->units));
	s->unit_of = zeroed(cib->n_primitives, sizeof(struct unit *));
	s->is_server = zeroed(cib->n_nodes, sizeof(bool));
	FOR_EACH_MEMBER_NODE (n, cib) {
		s->is_server[n - cib->nodes] = runs_smbd(cib, n) && is_server(o, n);
	}
	addresses_read(s);
	followers_note(s);
	s->is_refused = zeroed(s->n_units * cib->n_nodes, sizeof(bool));
}

void spread_end(struct spread *s)
{
	free(s->is_refused);
	free(s->is_server);
	free(s->load);
	free(s->subnets);
	free(s->unit_of);
	free(s->units);
}

bool spread_is_even(const struct spread *s)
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

static xmlNode *state_in(xmlDoc *doc, const struct cib_node *n)
{
	return child_named(child_of(xmlDocGetRootElement(doc), "status"), "node_state", n->id);
}

static void history_give(xmlNode *history, const xmlNode *state)
{
	xmlNode *to = cib_histories(state);

	if (history == NULL || to == NULL)
		return;
	xmlUnlinkNode(history);
	(void)xmlAddChild(to, history);
}

struct unit *unit_moving(const struct spread *s, const struct cib_primitive *p)
{
	struct unit *u = s->unit_of[p - s->cib->primitives];

	return u != NULL && u->from != u->to ? u : NULL;
}

bool spread_deviates(const struct spread *s, const struct transition *f,
		     const struct cib_primitive *p, bool is_after)
{
	const struct unit *u = unit_moving(s, p);
	const char *to = u != NULL ? s->cib->nodes[u->to].name : NULL;

	if (u == NULL)
		return will_disturb(&s->o->state, f, p) &&
		       (s->unsteered == NULL || !will_disturb(&s->o->state, s->unsteered, p));
	return !p->is_stopped && !transition_has(f, "start", p->id, to) &&
	       (!is_after || transition_has(f, "stop", p->id, to));
}

static bool *refusal_of(const struct spread *s, const struct unit *u, size_t node)
{
	return &s->is_refused[(size_t)(u - s->units) * s->cib->n_nodes + node];
}

void spread_spare(struct spread *s)
{
	s->spares_clients = true;
	FOR_EACH_PRIMITIVE (p, s->cib) {
		const struct unit *u = s->unit_of[p - s->cib->primitives];

		if (u == NULL ||
		    (u->n_reset == 0 && (p->is_stopped || !is_companion(s, p, u->first))))
			continue;
		for (size_t k = 0; k < s->cib->n_nodes; k++)
			*refusal_of(s, u, k) = true;
	}
}

enum answer {
	STABLE,
	REFUSED, /* some of the new moves would not last, and are marked */
	UNCLEAR, /* something else would stop */
};

static enum answer forecast_judge(const struct spread *s, const struct transition *f)
{
	enum answer answer = STABLE;

	FOR_EACH_PRIMITIVE (p, s->cib) {
		const struct unit *u = unit_moving(s, p);

		if (!spread_deviates(s, f, p, true))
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
	xmlDoc *trial = s->ban != NULL ? hold_trial(s->o, s->ban) : edit_copy(s->o->state.cib->doc);
	char why[WHY_SIZE];
	struct transition f;
	int code = 0;

	FOR_EACH_PRIMITIVE (p, s->cib) {
		const struct unit *u = unit_moving(s, p);
		xmlNode *from, *to, *was_there;

		if (u == NULL)
			continue;
		from = state_in(trial, &s->cib->nodes[u->from]);
		to = state_in(trial, &s->cib->nodes[u->to]);
		was_there = cib_history_find(to, p->id);
		history_give(cib_history_find(from, p->id), to);
		history_give(was_there, from);
	}
	if (forecast_make(s->o, trial, &f, why))
		*answer = forecast_judge(s, &f);
	else
		code = tool_fail(s->o->t, TOOL_EXIT_FAILED, "%s", why);
	transition_end(&f);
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
	bool is_final;	    /* it leaves a vacated node for one that will not be vacated */
	bool has_followers; /* that would otherwise stay where they are */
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
	m.is_final = s->leaving != NULL && !list_has(s->pending, s->cib->nodes[to].name);
	m.has_followers = u->has_followers && s->leaving == NULL && u->from == u->to;
	return m;
}

/* An address that moves anyway affects no further connections */
static bool is_cheaper(const struct unit *u, const struct unit *other)
{
	if (u->from != u->to || other->from != other->to)
		return other->from == other->to && other->n_reset + other->n_kept > 0;
	return u->n_reset != other->n_reset ? u->n_reset < other->n_reset
					    : u->n_kept < other->n_kept;
}

static bool is_better(const struct move *m, const struct move *best)
{
	if (m->is_final != best->is_final)
		return m->is_final;
	if (m->gain != best->gain)
		return m->gain > best->gain;
	if (m->total_gain != best->total_gain)
		return m->total_gain > best->total_gain;
	if (m->has_followers != best->has_followers)
		return best->has_followers;
	return best->unit != NULL && is_cheaper(m->unit, best->unit);
}

/* The best move that has not been refused, and makes the spread more even or leaves the vacated node. It has no unit if
 * there is none. */
static struct move move_find(const struct spread *s)
{
	struct move best = { .gain = s->leaving != NULL ? LONG_MIN : 0 };

	for (struct unit *u = s->units; u < s->units + s->n_units; u++) {
		if (s->leaving != NULL && s->leaving != &s->cib->nodes[u->to])
			continue;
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

int spread_plan(struct spread *s)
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

int spread_vacate(struct spread *s, const struct cib_node *n, const struct hold *ban, json *pending)
{
	struct spread vacating = *s;
	char why[WHY_SIZE];
	struct transition f;
	int code;

	vacating.leaving = n;
	if (ban == NULL)
		return spread_plan(&vacating);
	vacating.ban = ban;
	vacating.unsteered = &f;
	vacating.pending = pending;
	code = hold_forecast(s->o, ban, &f, why) ? spread_plan(&vacating)
						 : tool_fail(s->o->t, TOOL_EXIT_FAILED, "%s", why);
	transition_end(&f);
	return code;
}

/* A preference, unlike a ban, lets an address go back if it cannot start on the new node */
void spread_hold(const struct spread *s, struct hold *h)
{
	for (const struct unit *u = s->units; u < s->units + s->n_units; u++)
		if (u->from != u->to)
			hold_add(h, outermost(u->first), s->cib->nodes[u->to].name, "INFINITY");
}
