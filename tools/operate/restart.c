/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * restart.c: cotdb rolling-restart.
 *
 * A node is restarted by a ban of cotdb's clone there. Pacemaker then stops what depends on cotdb and nothing else, so the
 * filesystem stays mounted. Before each ban all other nodes have to pass the gate, and the scheduler has to show that the
 * users stay served. The ban is added only to the configuration that was judged, so that a standby or a second command
 * cannot come between.
 *
 * Other services' resources may leave too, because they depend on cotdb, or only because of a score. Those that can stay
 * are pinned until the node is back. The plan names the rest, and a node is not restarted if more has come since.
 *
 * With keep_connections, a hold of its own first moves the node's addresses, and its clients are waited for (disconnect.c).
 * That can take minutes, so the gate is passed again afterwards.
 *
 * The report's "nodes" is the plan. A new Samba may need all nodes to restart together before that (update.c).
 */
#include "config.h"
#include "operate.h"

#include <stdlib.h>
#include <strings.h>
#include "lib/cib/cib_followers.h"
#include "lib/monotonic.h"

/* ---- what may be restarted ---- */

const char *node_skip_reason(struct operation *o, const struct cib_node *n)
{
	const struct node *node = cluster_state_node(o, n);

	if (node->role == ROLE_VOTER)
		return "cotdb never runs there";
	if (node->role == ROLE_OUT_OF_SERVICE)
		return !field_is(node->cib, "state", "online")	   ? "it is offline"
		       : field_bool(node->cib, "is_banned", false) ? "it is banned"
								   : "it is on standby";
	return cib_hands_off(o->state.cib, NULL, n) == CIB_NODE_MAINTENANCE ? "it is in maintenance"
									    : NULL;
}

static bool are_managed(const struct cib *cib, struct verdict *v)
{
	FOR_EACH_PRIMITIVE (p, cib) {
		enum cib_hands_off why = cib_hands_off(cib, p, NULL);

		if (is_service(p) && !p->is_stopped && why != CIB_MANAGED)
			return never(v, "Pacemaker does not manage %s (%s); end that first", p->id,
				     cib_hands_off_text(why));
	}
	return true;
}

bool all_serve(struct operation *o, const void *unused, struct verdict *v)
{
	const struct cib *cib = o->state.cib;
	struct verdict one = { .why = "" };

	if (!hold_is_free(cib, o->outer_hold, v) || !are_managed(cib, v))
		return false;
	FOR_EACH_MEMBER_NODE (n, cib) {
		if (node_skip_reason(o, n) != NULL || node_passes(o, n, &one))
			continue;
		*v = one;
		return one.is_final && never(v, "%s does not serve users: %s", n->name, one.why);
	}
	return is_settled(o, unused, v);
}

/* ---- what a restart would do ---- */

static bool will_be_served(const struct cib *cib, const struct transition *f,
			   const struct cib_primitive *address)
{
	FOR_EACH_MEMBER_NODE (n, cib) {
		if (will_run(f, address, n) && will_run_smbd(cib, f, n))
			return true;
	}
	return false;
}

/* What users would lose besides a connection, as the caller's to free(); NULL: nothing */
static char *outage_of(struct operation *o, const struct transition *f, const struct cib_node *node)
{
	const char *share = share_lost(o, f, cluster_state_node(o, node));
	const struct cluster_state *state = &o->state;

	if (!will_run_smbd(state->cib, f, NULL))
		return text_copy("no other node would serve meanwhile");
	FOR_EACH_PRIMITIVE (p, state->cib) {
		if (address_node(state, p) != NULL && !will_be_served(state->cib, f, p))
			return text_format("no other node would serve %s meanwhile", address_of(p));
		FOR_EACH_MEMBER_NODE (n, state->cib) {
			if (is_service(p) && n != node && transition_has(f, "stop", p->id, n->name))
				return text_format("Pacemaker would also stop %s on %s", p->id,
						   n->name);
		}
	}
	return share != NULL
		   ? text_format("no other node would serve the share %s meanwhile", share)
		   : NULL;
}

static int effect_judge(struct operation *o, const struct transition *f, const struct cib_node *n,
			json *step)
{
	const struct cluster_state *state = &o->state;
	char *outage;

	FOR_EACH_PRIMITIVE (p, state->cib) {
		if ((cib_is_cotdb(p) || cib_is_smbd(p)) && will_run(f, p, n))
			return tool_fail(o->t, TOOL_EXIT_FAILED,
					 "cannot restart %s: Pacemaker would not stop %s there; it "
					 "is not tied to cotdb, or a resource that needs it is "
					 "unmanaged; see cotdb check",
					 n->name, p->id);
	}
	outage = outage_of(o, f, n);
	add_text(step, "outage", outage);
	free(outage);
	if (field(step, "outage") == NULL || allows_outage(o))
		return 0;
	return tool_fail(o->t, TOOL_EXIT_FAILED,
			 "cannot restart %s without an outage: %s; see cotdb health, or accept "
			 "that with --allow-outage",
			 n->name, field_text(step, "outage", ""));
}

/* ---- other services' resources ---- */

/* NULL: the effect is on cotdb, Samba or a service address, or Pacemaker would stop the resource anyway */
static const struct cib_primitive *other_of(const struct cluster_state *state,
					    const struct forecast_effect *x)
{
	const struct cib_primitive *p = primitive_named(state->cib, x->resource);

	return p == NULL || is_service(p) || is_service_address(state, p) ||
		       transition_has(&state->next, "stop", x->resource, x->node)
		   ? NULL
		   : p;
}

static bool has_effect(const struct forecast_effects *e, const struct forecast_effect *x)
{
	for (const struct forecast_effect *y = e->list; y < e->list + e->n; y++)
		if (is_same(x->resource, y->resource) && is_same(x->node, y->node) &&
		    is_same(x->verb, y->verb))
			return true;
	return false;
}

/* Whether fewer resources are touched, and none in a new way: a mount that stays would stop smbd instead of moving it */
static bool is_milder(const struct forecast_effects *after, const struct forecast_effects *before)
{
	for (size_t i = 0; i < after->n; i++)
		if (!has_effect(before, &after->list[i]))
			return false;
	return after->n < before->n;
}

/* Adds a constraint for each resource that can stay where it is. *e: what is left of the effects, which the caller
 * frees */
static int others_pin(const struct operation *o, struct hold *h, struct forecast_effects *e)
{
	int code = hold_effects(o, h, e);

	for (size_t i = 0; i < e->n && code == 0;) {
		const struct cib_primitive *p = other_of(&o->state, &e->list[i]);
		const char *node = e->list[i].node;
		bool may_stay =
		    p != NULL && p->clone_id == NULL && is_same(e->list[i].verb, "move");
		struct forecast_effects pinned;

		i++;
		if (!may_stay)
			continue;
		hold_add(h, p->id, node, "INFINITY");
		code = hold_effects(o, h, &pinned);
		if (code == 0 && is_milder(&pinned, e)) {
			forecast_effects_free(e);
			*e = pinned;
			i = 0;
		} else {
			hold_drop_last(h);
			forecast_effects_free(&pinned);
		}
	}
	return code;
}

static bool is_in_plan(const struct operation *o, const char *id)
{
	FOR_EACH_IN (step, field(o->report, "nodes"))
		if (list_has(field(step, "also_stops"), id))
			return true;
	return false;
}

/* Adds to the step's "also_stops". is_accepted: the admin has accepted the plan. That covers a follower which has
 * recovered since. */
static int others_judge(struct operation *o, struct hold *h, json *step, bool is_accepted)
{
	json *others = field(step, "also_stops");
	struct forecast_effects e;
	int code = others_pin(o, h, &e);

	if (others == NULL)
		others = add_list(step, "also_stops");
	for (const struct forecast_effect *x = e.list; x < e.list + e.n && code == 0; x++) {
		const struct cib_primitive *p = other_of(&o->state, x);

		if (p == NULL || list_has(others, x->resource))
			continue;
		if (is_accepted && !is_in_plan(o, x->resource) && !cib_is_follower(p))
			code = tool_fail(o->t, TOOL_EXIT_FAILED,
					 "cannot restart %s: Pacemaker would now also %s %s, which "
					 "the plan does not name; run this command again",
					 field_text(step, "name", "?"), x->verb, x->resource);
		else
			json_object_array_add(others, json_object_new_string(x->resource));
	}
	forecast_effects_free(&e);
	return code;
}

static void ban_init(const struct operation *o, const struct cib_node *n, struct hold *h)
{
	hold_init(o, h, 2); /* what it keeps in place stays until the node serves again */
	hold_add(h, outermost(cib_cotdb(o->state.cib)), n->name, "-INFINITY");
}

/* Fills in the ban, the addresses' new nodes and the pins, and notes in the step what they would do. */
static int ban_prepare(struct operation *o, const struct cib_node *n, struct hold *h, json *step,
		       bool is_accepted)
{
	struct transition f;
	char why[WHY_SIZE];
	int code;

	ban_init(o, n, h);
	if ((is_accepted && (code = moves_steer(o, n, h, h)) != 0) ||
	    (code = others_judge(o, h, step, is_accepted)) != 0)
		return code;
	code = hold_forecast(o, h, &f, why) ? effect_judge(o, &f, n, step)
					    : tool_fail(o->t, TOOL_EXIT_FAILED, "%s", why);
	transition_end(&f);
	return code;
}

/* ---- the plan ---- */

bool node_is_chosen(const struct tool *t, const struct cib_node *n)
{
	for (int i = 0; i < t->operands.n; i++)
		if (strcasecmp(t->operands.word[i], n->name) == 0)
			return true;
	return t->operands.n == 0;
}

static int step_plan(struct operation *o, const struct cib_node *n, json *steps)
{
	const char *excuse = node_skip_reason(o, n);
	json *step = json_object_new_object(), *addresses;
	struct hold h;
	int code = 0;

	json_object_array_add(steps, step);
	add_text(step, "name", n->name);
	add_text(step, "result", excuse != NULL ? "skipped" : "planned");
	add_text(step, "why", excuse);
	add_bool(step, "is_passive", !runs_smbd(o->state.cib, n));
	addresses = add_list(step, "addresses");
	FOR_EACH_PRIMITIVE (p, o->state.cib)
		if (is_service_address(&o->state, p) && cib_history(n, p).is_started)
			json_object_array_add(addresses, json_object_new_string(address_of(p)));
	if (excuse != NULL || (code = moves_check_gentle(o, n)) != 0)
		return code;
	return hold_end(o, &h, ban_prepare(o, n, &h, step, false));
}

static bool is_planned(json *step)
{
	return is_same(field_text(step, "result", NULL), "planned");
}

static void step_print(const struct operation *o, json *step)
{
	char *addresses = list_text(field(step, "addresses"));
	char *others = list_text(field(step, "also_stops"));

	if (is_planned(step))
		say(o, "  %s%s%s%s%s%s%s", field_text(step, "name", "?"),
		    addresses[0] != '\0' ? ", which has " : "", addresses,
		    others[0] != '\0' ? "; this also stops or moves " : "", others,
		    field(step, "outage") != NULL ? "; OUTAGE: " : "",
		    field_text(step, "outage", ""));
	else
		say(o, "  not %s: %s", field_text(step, "name", "?"), field_text(step, "why", "?"));
	free(others);
	free(addresses);
}

static int plan_make(struct operation *o, json *steps)
{
	bool has_work = false;
	int code = 0;

	for (int i = 0; i < o->t->operands.n; i++) {
		const struct cib_node *n = cib_node_named(o->state.cib, o->t->operands.word[i]);

		if (n == NULL || cib_node_id(n) == 0)
			return tool_fail(o->t, TOOL_EXIT_FAILED,
					 "there is no cluster node '%s'; see cotdb nodes",
					 o->t->operands.word[i]);
	}
	code = update_plan(o);
	FOR_EACH_MEMBER_NODE (n, o->state.cib) {
		if (code == 0 && node_is_chosen(o->t, n) && !update_covers(o, n))
			code = step_plan(o, n, steps);
	}
	if (code != 0)
		return code;
	faults_accept(o);
	followers_announce(o);
	if (update_is_together(o) && list_at(steps, 0) == NULL) {
		clients_report(o, NULL, NULL);
		return 0;
	}
	steps_order(o, steps);
	say(o, "%s cotdb and Samba on one node after the other:",
	    update_is_together(o) ? "Then restart" : "Restart");
	FOR_EACH_IN (step, steps) {
		step_print(o, step);
		has_work |= is_planned(step);
	}
	if (!has_work)
		return tool_fail(o->t, TOOL_EXIT_FAILED, "there is no node to restart");
	moves_announce(o);
	return 0;
}

/* ---- one node ---- */

/* The report's "address_resources" ran at the beginning, and have to go on */
bool addresses_run(const struct operation *o, struct verdict *v)
{
	const struct cib *cib = o->state.cib;

	FOR_EACH_IN (id, field(o->report, "address_resources")) {
		const struct cib_primitive *p = primitive_named(cib, json_object_get_string(id));

		if (p != NULL && !p->is_stopped && node_running(cib, p) == NULL)
			return never(v, "no node has taken %s; see crm_mon -1rf", address_of(p));
	}
	return true;
}

static const struct cib_node *node_of(const struct operation *o, const void *step,
				      struct verdict *v)
{
	const char *name = field_text((json *)(uintptr_t)step, "name", "");
	const struct cib_node *n = cib_node_named(o->state.cib, name);

	if (n != NULL && cib_cotdb(o->state.cib) != NULL)
		return n;
	(void)never(v, "the node or cotdb is no longer in Pacemaker's configuration");
	return NULL;
}

static bool has_stopped(struct operation *o, const void *step, struct verdict *v)
{
	const struct cib_node *n = node_of(o, step, v);
	const struct cib *cib = o->state.cib;
	struct cib_history history;

	if (n == NULL || !is_settled(o, NULL, v))
		return false;
	history = cib_history(n, cib_cotdb(cib));
	if (!history.is_stopped && !history.is_absent)
		return never(v, "Pacemaker has not stopped cotdb there; see crm_mon -1rf");
	if (field((json *)(uintptr_t)step, "outage") != NULL)
		return true;
	if (!will_run_smbd(cib, &o->state.next, NULL))
		return never(v, "smbd has not started on another node; see crm_mon -1rf");
	return addresses_run(o, v);
}

static bool is_back(struct operation *o, const void *step, struct verdict *v)
{
	const struct cib_node *n = node_of(o, step, v);

	return n != NULL && node_passes(o, n, v) && is_settled(o, NULL, v) && addresses_run(o, v) &&
	       update_has_reached(o, n, v);
}

static int node_restart(struct operation *o, const struct cib_node *n, json *step)
{
	const char *name = field_text(step, "name", "");
	char *stop_failure = text_format("cannot take %s out of service", name);
	char *start_failure = text_format("%s does not serve users again", name);
	struct hold h;
	int code = ban_prepare(o, n, &h, step, true);

	if (code == 0 && (code = hold_begin(o, &h)) == 0) {
		moves_note(o);
		say(o, "%s: stopping", name);
		add_text(step, "result", "unfinished");
		code = await(o, has_stopped, step, stop_failure);
	}
	if (code == 0)
		code = xmlChildElementCount(h.constraints) > 1 ? hold_lift_first(o, &h)
							       : hold_end(o, &h, 0);
	if (code == 0) {
		moves_note(o);
		say(o, "%s: starting", name);
		code = await(o, is_back, step, start_failure);
	}
	free(start_failure);
	free(stop_failure);
	return hold_end(o, &h, code);
}

/* Fills in the constraints that move the addresses to where the ban would */
static int vacate_prepare(struct operation *o, const struct cib_node *n, struct hold *h, json *step)
{
	struct hold ban;
	int code;

	ban_init(o, n, &ban);
	code = hold_end(o, &ban, moves_steer(o, n, &ban, h));
	hold_claim(o, h);
	return code != 0 ? code : others_judge(o, h, step, true);
}

/* Unless clients have to be spared, the ban may move what a preference could not */
static bool is_vacated(struct operation *o, const void *step, struct verdict *v)
{
	const struct cib_node *n = node_of(o, step, v);

	if (n == NULL || !is_settled(o, NULL, v))
		return false;
	FOR_EACH_PRIMITIVE (p, o->state.cib)
		if (is_gentle(o) && address_node(&o->state, p) == n)
			return never(v, "Pacemaker leaves %s there; see its constraints",
				     address_of(p));
	return addresses_run(o, v);
}

static bool may_stop(struct operation *o, const void *step, struct verdict *v)
{
	return all_may_restart(o, NULL, v) && is_vacated(o, step, v);
}

static int node_empty(struct operation *o, const struct cib_node *n, struct hold *h, json *step)
{
	const char *name = field_text(step, "name", "");
	char *failure = text_format("cannot empty %s", name);
	int code = moves_check_gentle(o, n);

	if (code == 0 && (code = vacate_prepare(o, n, h, step)) == 0)
		code = hold_begin(o, h);
	if (code == 0) {
		say(o, "%s: emptying", name);
		code = await(o, is_vacated, step, failure);
	}
	if (code == 0)
		code = followers_await(o, failure);
	if (code == 0) {
		moves_note(o);
		code = clients_disconnect(o, cib_node_named(o->state.cib, name), step, NULL);
	}
	if (code == 0)
		code = await(o, may_stop, step, "cannot continue");
	free(failure);
	return code;
}

/* The node, if it is still to be restarted; otherwise this skips the step */
static const struct cib_node *step_node(struct operation *o, json *step)
{
	const char *name = field_text(step, "name", "");
	const struct cib_node *n = cib_node_named(o->state.cib, name);
	const char *excuse = n != NULL ? node_skip_reason(o, n) : "it has been removed";

	if (excuse == NULL)
		return n;
	say(o, "%s: skipped, because %s", name, excuse);
	add_text(step, "result", "skipped");
	add_text(step, "why", excuse);
	return NULL;
}

static int node_empty_and_restart(struct operation *o, const struct cib_node *n, json *step)
{
	struct hold h;
	int code;

	hold_init(o, &h, 3 + grace_waits(o));
	o->outer_hold = &h;
	code = node_empty(o, n, &h, step);
	if (code == 0 && (n = step_node(o, step)) != NULL && (code = update_check(o)) == 0)
		code = node_restart(o, n, step);
	o->outer_hold = NULL;
	return hold_end(o, &h, code);
}

static int step_run(struct operation *o, json *step)
{
	const char *name = field_text(step, "name", "");
	int code = await(o, all_may_restart, NULL, "cannot continue");
	uint64_t begin_ms = monotonic_ms();
	const struct cib_node *n;

	if (code != 0 || (n = step_node(o, step)) == NULL || (code = update_check(o)) != 0)
		return code;
	followers_record(o);
	code = restart_empties(o) && field(step, "outage") == NULL && node_is_emptied(o, n)
		   ? node_empty_and_restart(o, n, step)
		   : node_restart(o, n, step);
	if (code != 0 || field_is(step, "result", "skipped"))
		return code;
	n = cib_node_named(o->state.cib, name);
	add_text(step, "result", "restarted");
	add_text(step, "version", field_text(cluster_state_node(o, n)->status, "version", NULL));
	say(o, "%s: %s after %.0f s, with cotdb %s", name,
	    cluster_state_node(o, n)->readiness != READY     ? "runs, but still has its fault"
	    : cluster_state_node(o, n)->role == ROLE_PASSIVE ? "is ready to take over"
							     : "serves users",
	    (double)(monotonic_ms() - begin_ms) / 1000, field_text(step, "version", "?"));
	return followers_await(o, FOLLOWERS_FAILURE);
}

/* ---- all nodes ---- */

static void rest_print(const struct operation *o, json *steps)
{
	json *rest = json_object_new_array();
	char *names;

	FOR_EACH_IN (step, steps) {
		if (is_planned(step))
			json_object_array_add(rest, json_object_get(field(step, "name")));
		if (is_same(field_text(step, "result", NULL), "unfinished"))
			say(o, "%s: unfinished; cotdb wait-serving shows whether it is back",
			    field_text(step, "name", "?"));
	}
	names = list_text(rest);
	if (names[0] != '\0')
		say(o, "Not restarted: %s.", names);
	free(names);
	json_object_put(rest);
}

int rolling_restart(struct operation *o)
{
	json *steps = add_list(o->report, "nodes"),
	     *addresses = add_list(o->report, "address_resources");
	int code;

	if ((code = engine_require(o)) != 0 || (code = cluster_state_await_idle(o)) != 0 ||
	    (code = await(o, all_may_restart, NULL, "nothing was changed")) != 0 ||
	    (code = plan_make(o, steps)) != 0)
		return code;
	FOR_EACH_PRIMITIVE (p, o->state.cib)
		if (address_node(&o->state, p) != NULL)
			json_object_array_add(addresses, json_object_new_string(p->id));
	if (is_dry_run(o) || (code = confirm(o)) != 0)
		return code;
	moves_note(o);
	if (update_is_together(o))
		code = update_run(o);
	FOR_EACH_IN (step, steps)
		if (code == 0 && is_planned(step))
			code = step_run(o, step);
	if (code == 0)
		return moves_conclude(o);
	rest_print(o, steps);
	return code;
}
