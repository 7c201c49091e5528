/* SPDX-License-Identifier: GPL-3.0-or-later */
/* cluster_state.c: what the cluster does now, and what Pacemaker's scheduler would do next */
#include "config.h"
#include "change.h"

#include "lib/cib/cib_operation.h"
#include "lib/monotonic.h"
#include "tools/common/ask.h"

static_assert(WHY_SIZE >= SCHEDULER_ERROR_SIZE, "the scheduler's error is passed on");

/* ---- the scheduler ---- */

bool forecast_make(const struct operation *o, xmlDoc *cib, struct transition *f, char why[WHY_SIZE])
{
	return transition_ask(cib, monotonic_ms() + answer_ms(o), f, why);
}

bool will_run(const struct transition *f, const struct cib_primitive *p, const struct cib_node *n)
{
	return transition_has(f, "start", p->id, n->name) ||
	       (!transition_has(f, "stop", p->id, n->name) && cib_history(n, p).is_started);
}

bool will_run_smbd(const struct cib *cib, const struct transition *f, const struct cib_node *n)
{
	FOR_EACH_PRIMITIVE (p, cib) {
		for (size_t i = 0; i < cib->n_nodes && cib_is_smbd(p); i++)
			if ((n == NULL || n == &cib->nodes[i]) && will_run(f, p, &cib->nodes[i]))
				return true;
	}
	return false;
}

bool will_stop(const struct cluster_state *state, const struct transition *f,
	       const struct cib_primitive *p)
{
	for (const struct cib_node *n = state->cib->nodes;
	     n < state->cib->nodes + state->cib->n_nodes; n++)
		if (transition_has(f, "stop", p->id, n->name) &&
		    !transition_has(&state->next, "stop", p->id, n->name))
			return true;
	return false;
}

bool will_disturb(const struct cluster_state *state, const struct transition *f,
		  const struct cib_primitive *p)
{
	FOR_EACH_MEMBER_NODE (n, state->cib) {
		if (transition_has(f, "demote", p->id, n->name) &&
		    !transition_has(&state->next, "demote", p->id, n->name))
			return true;
	}
	return will_stop(state, f, p);
}

/* ---- the CIB ---- */

static long version_of(const struct cib *cib, const char *name)
{
	return number_of(xmlDocGetRootElement(cib->doc), name, 0);
}

long cluster_state_epoch(const struct cluster_state *state)
{
	return version_of(state->cib, "epoch");
}

const struct cib_primitive *primitive_named(const struct cib *cib, const char *id)
{
	FOR_EACH_PRIMITIVE (p, cib)
		if (is_same(p->id, id))
			return p;
	return NULL;
}

const struct cib_node *node_running(const struct cib *cib, const struct cib_primitive *p)
{
	FOR_EACH_MEMBER_NODE (n, cib) {
		if (cib_history(n, p).is_started)
			return n;
	}
	return NULL;
}

const struct cib_node *address_node(const struct cluster_state *state,
				    const struct cib_primitive *p)
{
	return is_service_address(state, p) ? node_running(state->cib, p) : NULL;
}

bool runs_smbd(const struct cib *cib, const struct cib_node *n)
{
	FOR_EACH_PRIMITIVE (p, cib)
		if (cib_is_smbd(p) && cib_history(n, p).is_started)
			return true;
	return false;
}

/* The actions that depend on a fencing stay in the transition for as long as that fails */
static bool not_idle(const struct cluster_state *state, const struct cib_primitive *p,
		     const char *doing, const struct cib_node *n, struct verdict *v)
{
	FOR_EACH_ACTION (op, &state->next, "crm_event")
		if (attr_is(op, "operation", "stonith") && attr_of(op, "on_node") != NULL)
			return not_yet(
			    v, "%s is not fenced yet (see cotdb health), and %s is %s on %s",
			    attr_of(op, "on_node"), p->id, doing, n->name);
	return not_yet(v, "%s is %s on %s", p->id, doing, n->name);
}

bool is_idle(const struct cluster_state *state, const struct cib_node *node, struct verdict *v)
{
	FOR_EACH_PRIMITIVE (p, state->cib) {
		if (p->id == NULL || (!is_service(p) && !is_service_address(state, p)))
			continue;
		FOR_EACH_MEMBER_NODE (n, state->cib) {
			if (node != NULL && n != node)
				continue;
			if (transition_has(&state->next, "stop", p->id, n->name))
				return not_idle(state, p, "stopping", n, v);
			if (transition_has(&state->next, "start", p->id, n->name))
				return not_idle(state, p, "starting", n, v);
			/* The graph does not repeat an action that is under way */
			if (cib_history(n, p).is_pending)
				return not_idle(state, p, "in transition", n, v);
		}
	}
	return true;
}

/* ---- the daemons ---- */

const struct picture *cluster_state_picture(struct operation *o)
{
	struct cluster_state *state = &o->state;

	if (state->picture.facts == NULL)
		picture_take(&state->picture, o->t, facts_of_pacemaker(state->cib));
	return &state->picture;
}

const struct node *cluster_state_node(struct operation *o, const struct cib_node *n)
{
	return picture_node(cluster_state_picture(o), cib_node_id(n) - 1);
}

int engine_require(const struct operation *o)
{
	struct tool brief = *o->t;
	json *status = NULL;
	int code;

	brief.timeout_ms = answer_ms(o);
	brief.deadline_ms = monotonic_ms() + brief.timeout_ms;
	code = ask_status_or_fail(&brief, &status);
	json_object_put(status);
	return code;
}

/* ---- all of it ---- */

void cluster_state_end(struct cluster_state *state)
{
	picture_end(&state->picture);
	transition_end(&state->next);
	free(state->is_address);
	cib_free(state->cib);
	*state = (struct cluster_state){ .cib = NULL };
}

/* While the CIB stays as it is, so does the forecast. A rule that runs out makes Pacemaker act, which changes the CIB. */
bool cluster_state_read(struct operation *o, char why[WHY_SIZE])
{
	struct cluster_state *state = &o->state;
	struct cib *cib = NULL;

	picture_end(&state->picture);
	if (!pacemaker_read(o, &cib, why))
		return false;
	if (state->next.graph != NULL && version_of(cib, "epoch") == cluster_state_epoch(state) &&
	    version_of(cib, "num_updates") == version_of(state->cib, "num_updates")) {
		cib_free(cib);
		return true;
	}
	cluster_state_end(state);
	state->cib = cib;
	state->is_address = calloc(cib->n_primitives + 1, sizeof(bool));
	if (state->is_address == NULL || cib_movable(cib, state->is_address) != 0)
		abort();
	return forecast_make(o, cib->doc, &state->next, why);
}

static bool is_free(struct operation *o, const void *unused, struct verdict *v)
{
	const struct cib *cib = o->state.cib;

	if (!hold_is_free(cib, o->outer_hold, v))
		return false;
	if (cib_cotdb(cib) == NULL)
		return never(v, "cotdb is not a resource of Pacemaker");
	if (!cib_is_true(attr_of(xmlDocGetRootElement(cib->doc), "have-quorum"), false))
		return never(v, "this node has no quorum; see cotdb health");
	return is_settled(o, unused, v);
}

int cluster_state_await_idle(struct operation *o)
{
	char why[WHY_SIZE];

	if (!cluster_state_read(o, why))
		return tool_fail(o->t, TOOL_EXIT_FAILED, "%s", why);
	return await(o, is_free, NULL, "nothing was changed");
}
