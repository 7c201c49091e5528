/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * remove.c: cotdb addresses remove.
 *
 * An address is stopped before its resource is deleted. The daemon then still knows it, and makes smbd close its
 * connections, so that their files do not stay locked.
 *
 * The report's "addresses" is the plan.
 */
#include "config.h"
#include "operate.h"

#include <stdlib.h>
#include "tools/common/service_address.h"

/* ---- the plan ---- */

static bool is_step(json *steps, const char *id)
{
	FOR_EACH_IN (step, steps)
		if (is_same(field_text(step, "resource", NULL), id))
			return true;
	return false;
}

int others_report(struct operation *o, const struct transition *f, json *steps)
{
	json *others = add_list(o->report, "also_stops");
	char *names;

	FOR_EACH_PRIMITIVE (p, o->state.cib) {
		if (is_step(steps, p->id) || !will_disturb(&o->state, f, p))
			continue;
		if (is_service(p))
			return tool_fail(o->t, TOOL_EXIT_FAILED,
					 "nothing was changed: Pacemaker would also stop %s; check "
					 "its constraints",
					 p->id);
		json_object_array_add(others, json_object_new_string(p->id));
	}
	names = list_text(others);
	if (names[0] != '\0')
		say(o, "Pacemaker will also stop or move %s.", names);
	free(names);
	return 0;
}

static int step_add(struct operation *o, const struct cib_primitive *p, json *steps)
{
	const struct cib_node *n = node_running(o->state.cib, p);
	enum cib_hands_off why = cib_hands_off(o->state.cib, p, n);
	json *step;
	char *text;

	if (why != CIB_MANAGED)
		return tool_fail(o->t, TOOL_EXIT_FAILED,
				 "Pacemaker would not stop %s, because %s; end that first", p->id,
				 cib_hands_off_text(why));
	if (is_step(steps, p->id))
		return 0;
	json_object_array_add(steps, step = json_object_new_object());
	add_text(step, "address", address_of(p));
	add_text(step, "resource", p->id);
	add_text(step, "node", n != NULL ? n->name : NULL);
	connections_add(step, connections_of(o, p));
	text = connections_text(connections_of(o, p));
	say(o, "Remove %s (%s), which ends %s.", address_of(p), p->id, text);
	free(text);
	return 0;
}

/* A marked address is still cotdb's when it has lost its tie to smbd. */
static bool is_removable(const struct cluster_state *state, const struct cib_primitive *p)
{
	return is_service_address(state, p) ||
	       (cib_is_address(p) && cib_is_true(cib_meta(state->cib, p, LAYOUT_MARK).text, false));
}

static int steps_add(struct operation *o, const struct service_addresses *all, json *steps)
{
	for (const struct service_address *a = all->of; a < all->of + all->n; a++) {
		bool is_found = false;
		int code = 0;

		FOR_EACH_PRIMITIVE (p, o->state.cib) {
			if (code != 0 || !is_removable(&o->state, p) ||
			    !service_address_is(a, address_of(p)))
				continue;
			is_found = true;
			code = step_add(o, p, steps);
		}
		if (code != 0)
			return code;
		if (!is_found)
			return tool_fail(
			    o->t, TOOL_EXIT_FAILED,
			    "%s is not a service address of Pacemaker; see cotdb addresses",
			    a->text);
	}
	return 0;
}

/* An address may be tied to smbd only by way of another one */
static int ties_judge(struct operation *o, xmlDoc *after)
{
	bool *is_tied = calloc(o->state.cib->n_primitives + 1, sizeof(bool)), has_any = false;
	struct cib *cib = NULL;
	char why[WHY_SIZE];
	int code = 0;

	if (is_tied == NULL ||
	    cib_of_tree(xmlDocGetRootElement(after), &cib, why, sizeof(why)) != 0 ||
	    cib_movable(cib, is_tied) != 0)
		abort();
	FOR_EACH_PRIMITIVE (p, cib) {
		const struct cib_primitive *old =
		    cib_is_address(p) ? primitive_named(o->state.cib, p->id) : NULL;

		has_any |= is_tied[p - cib->primitives];
		if (old != NULL && is_service_address(&o->state, old) &&
		    !is_tied[p - cib->primitives])
			code = tool_fail(o->t, TOOL_EXIT_FAILED,
					 "nothing was changed: %s would no longer follow smbd; "
					 "colocate it with smbd first",
					 p->id);
	}
	if (code == 0 && !has_any)
		say(o, "No service address will be left, so clients cannot fail over.");
	cib_free(cib);
	free(is_tied);
	return code;
}

/* Whether the id is that of a resource, or of a group or clone with one, that is neither an address of smbd nor a
 * service */
static bool is_foreign(const struct cluster_state *state, const char *id)
{
	bool is_known = false;

	FOR_EACH_PRIMITIVE (p, state->cib) {
		if (!is_same(p->id, id) && !is_same(p->group_id, id) && !is_same(p->clone_id, id))
			continue;
		if (is_service(p) || is_removable(state, p))
			return false;
		is_known = true;
	}
	return is_known;
}

static bool names_foreign(const struct cluster_state *state, const xmlNode *constraint)
{
	static const char *const attributes[] = { "rsc", "with-rsc", "first", "then" };

	for (size_t i = 0; i < sizeof(attributes) / sizeof(attributes[0]); i++)
		if (is_foreign(state, attr_of(constraint, attributes[i])))
			return true;
	FOR_EACH_CHILD (set, constraint, "resource_set")
		FOR_EACH_CHILD (member, set, "resource_ref")
			if (is_foreign(state, attr_of(member, "id")))
				return true;
	return false;
}

/* Names the constraints of other resources that go with the addresses, also as the report's "also_deletes". */
static void constraints_report(struct operation *o, xmlDoc *after)
{
	json *ids = add_list(o->report, "also_deletes");
	const xmlNode *left = child_of(edit_section(after, "constraints"), NULL);
	char *names;

	/* The remaining constraints have kept their order */
	FOR_EACH_CHILD (n, edit_section(o->state.cib->doc, "constraints"), NULL) {
		if (left != NULL && is_same(attr_of(left, "id"), attr_of(n, "id")))
			left = next_of(left->next, NULL);
		else if (attr_of(n, "id") != NULL && names_foreign(&o->state, n))
			json_object_array_add(ids, json_object_new_string(attr_of(n, "id")));
	}
	names = list_text(ids);
	if (names[0] != '\0')
		say(o, "This also deletes constraints that name other resources: %s.", names);
	free(names);
}

static int deletion_judge(struct operation *o, json *steps)
{
	xmlDoc *after = addresses_delete(&o->state, steps);
	struct transition f = { NULL, NULL };
	int code = ties_judge(o, after);
	char why[WHY_SIZE];

	FOR_EACH_PRIMITIVE (p, o->state.cib)
		if (code == 0 && goes_with_addresses(p, steps))
			say(o, "This also deletes %s.", p->id);
	if (code == 0)
		constraints_report(o, after);
	if (code == 0)
		code = forecast_make(o, after, &f, why)
			   ? others_report(o, &f, steps)
			   : tool_fail(o->t, TOOL_EXIT_FAILED, "%s", why);
	if (code == 0)
		clients_report_forecast(o, &f);
	transition_end(&f);
	xmlFreeDoc(after);
	return code;
}

/* Whether the hold stops these addresses, and nothing that the deletion would not. In a group it may. */
static bool hold_is_harmless(struct operation *o, const struct hold *h, json *steps)
{
	char why[WHY_SIZE];
	struct transition f;
	bool is_harmless = hold_forecast(o, h, &f, why);

	FOR_EACH_PRIMITIVE (p, o->state.cib) {
		bool is_reported = is_step(steps, p->id);

		FOR_EACH_IN (id, field(o->report, "also_stops"))
			is_reported |= is_same(json_object_get_string(id), p->id);
		is_harmless = is_harmless && (is_reported || !will_disturb(&o->state, &f, p));
	}
	transition_end(&f);
	return is_harmless;
}

/* ---- the change ---- */

/* Also checks the history, which Pacemaker keeps for a deleted resource until that has stopped */
static bool have_stopped(struct operation *o, const void *unused, struct verdict *v)
{
	FOR_EACH_IN (step, field(o->report, "addresses")) {
		const struct cib_primitive p = { .id = field_text(step, "resource", "") };

		FOR_EACH_MEMBER_NODE (n, o->state.cib) {
			struct cib_history h = cib_history(n, &p);

			if (h.is_probed && !h.is_stopped && !h.is_absent)
				return not_yet(v, "%s has not stopped on %s", p.id, n->name);
		}
	}
	return is_settled(o, unused, v);
}

static int change_run(struct operation *o, json *steps)
{
	static const char failure[] = "cannot remove the addresses";
	char why[WHY_SIZE];
	struct hold h;
	int code = 0;

	followers_record(o);
	hold_init(o, &h, 1);
	FOR_EACH_IN (step, steps)
		hold_add(&h, field_text(step, "resource", ""), NULL, "-INFINITY");
	if (hold_is_harmless(o, &h, steps) && (code = hold_begin(o, &h)) == 0)
		code = await(o, have_stopped, NULL, failure);
	if (code == 0 && !resources_delete(o, steps, why))
		code = tool_fail(o->t, TOOL_EXIT_FAILED, "%s: %s", failure, why);
	say(o, code != 0 ? "The addresses stay in Pacemaker's configuration."
			 : "Removed from Pacemaker's configuration.");
	code = hold_end(o, &h, code);
	return code != 0 ? code : await(o, have_stopped, NULL, "the addresses have not stopped");
}

int addresses_remove(struct operation *o)
{
	static struct service_addresses all;
	json *steps = add_list(o->report, "addresses");
	char why[WHY_SIZE];
	int code;

	for (int i = 1; i < o->t->operands.n; i++)
		if (!service_addresses_parse(&all, o->t->operands.word[i], why))
			return tool_fail(o->t, TOOL_EXIT_USAGE, "%s", why);
	if ((code = cluster_state_await_idle(o)) != 0 || (code = steps_add(o, &all, steps)) != 0 ||
	    (code = deletion_judge(o, steps)) != 0 || is_dry_run(o) || (code = confirm(o)) != 0)
		return code;
	return change_run(o, steps);
}
