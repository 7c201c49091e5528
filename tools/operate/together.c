/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * together.c: has Pacemaker restart smbd or cotdb on all nodes, by changing the agent's parameter restart_stamp.
 *
 * A ban or `crm_resource --restart` would stop the service addresses too, and leave all nodes stopped if this one were
 * lost. A changed parameter is a single write, after which Pacemaker needs no help and there is nothing to undo.
 *
 * A clone stops all of its instances before it starts any (pcmk__clone_internal_constraints() of Pacemaker 3.0).
 * The scheduler's graph has to show that first, since groups and constraints have a say too.
 */
#include "config.h"
#include "operate.h"

#include <stdlib.h>
#include <time.h>
#include <libxml/xpath.h>

#define STAMP "restart_stamp"

/* ---- the change ---- */

static xmlNode *match_first(xmlNode *from, const char *xpath)
{
	xmlXPathContext *context = xmlXPathNewContext(from->doc);
	xmlXPathObject *found = xmlXPathNodeEval(from, BAD_CAST xpath, context);
	xmlNode *first = found != NULL ? xmlXPathNodeSetItem(found->nodesetval, 0) : NULL;

	xmlXPathFreeObject(found);
	xmlXPathFreeContext(context);
	return first;
}

static xmlNode *child_add(xmlNode *parent, const char *element, const char *suffix)
{
	xmlNode *child = xmlNewChild(parent, NULL, BAD_CAST element, NULL);
	char *id = text_format("%s-%s", attr_of(parent, "id"), suffix);

	if (xmlSetProp(child, BAD_CAST "id", BAD_CAST id) == NULL)
		abort();
	free(id);
	return child;
}

/* An XPath that matches only while the configuration is unchanged; the caller's to free() */
static char *xpath_of(const struct cluster_state *state, const struct cib_primitive *p)
{
	return text_format("/cib[@epoch=%ld]/configuration/resources//primitive[@id='%s']",
			   cluster_state_epoch(state), p->id);
}

/* Sets the stamp in a copy of the current CIB, and returns that <nvpair>; NULL: p is not found */
static xmlNode *parameter_set(const struct cluster_state *state, xmlDoc *copy,
			      const struct cib_primitive *p)
{
	char now[24], *xpath = xpath_of(state, p);
	xmlNode *primitive = match_first(xmlDocGetRootElement(copy), xpath), *set, *pair;

	free(xpath);
	if (primitive == NULL)
		return NULL;
	pair = match_first(primitive, "instance_attributes/nvpair[@name='" STAMP "']");
	if (pair == NULL) {
		set = match_first(primitive, "instance_attributes[@id][not(rule)]");
		pair = child_add(
		    set != NULL ? set : child_add(primitive, "instance_attributes", "parameters"),
		    "nvpair", STAMP);
	}
	(void)snprintf(now, sizeof(now), "%lld", (long long)time(NULL));
	(void)xmlSetProp(pair, BAD_CAST "name", BAD_CAST STAMP);
	(void)xmlSetProp(pair, BAD_CAST "value", BAD_CAST now);
	return pair;
}

int together_begin(struct operation *o, json *plan)
{
	const struct cluster_state *state = &o->state;
	const struct cib_primitive *p =
	    primitive_named(state->cib, field_text(plan, "resource", ""));
	xmlDoc *copy = edit_copy(state->cib->doc);
	xmlNode *pair = parameter_set(state, copy, p), *change = NULL;
	char why[WHY_SIZE], *xpath = xpath_of(state, p);
	bool is_done;

	/* Only the pair is sent, inside its set and its primitive */
	for (int i = 0; i < 3 && pair != NULL; i++, pair = pair->parent) {
		xmlNode *outer = xmlCopyNode(pair, 2);

		(void)xmlAddChild(outer, change);
		change = outer;
	}
	is_done = pacemaker_modify(o, xpath, change, why);
	xmlFreeNode(change);
	free(xpath);
	xmlFreeDoc(copy);
	return is_done
		   ? 0
		   : tool_fail(
			 o->t, TOOL_EXIT_FAILED,
			 "cannot request the restart, perhaps because the configuration has just "
			 "changed: %s; run this command again",
			 why);
}

/* ---- what it would do ---- */

static const xmlChar *action_id_in(const xmlNode *parent)
{
	return BAD_CAST attr_of(child_of(parent, NULL), "id");
}

/* The ids of an action and of all that wait for it, directly or not; the caller frees the table */
static xmlHashTable *followers_find(const struct transition *f, xmlNode *action)
{
	xmlHashTable *ids = xmlHashCreate(64);
	bool has_grown = xmlHashAddEntry(ids, BAD_CAST attr_of(action, "id"), action) == 0;

	while (has_grown) {
		has_grown = false;
		FOR_EACH_CHILD (synapse, xmlDocGetRootElement(f->graph), "synapse") {
			const xmlChar *id = action_id_in(child_of(synapse, "action_set"));

			FOR_EACH_CHILD (trigger, child_of(synapse, "inputs"), "trigger")
				if (xmlHashLookup(ids, action_id_in(trigger)) != NULL)
					has_grown |= xmlHashAddEntry(ids, id, synapse) == 0;
		}
	}
	return ids;
}

/* Whether no resource of that kind starts anywhere until this stop has finished */
static bool precedes_starts(const struct cib *cib, const struct transition *f, xmlNode *stop,
			    bool (*is_kind)(const struct cib_primitive *p))
{
	xmlHashTable *followers = followers_find(f, stop);
	bool is_so = true;

	FOR_EACH_PRIMITIVE (p, cib) {
		FOR_EACH_MEMBER_NODE (n, cib) {
			const xmlNode *start = transition_action(f, "start", p->id, n->name);

			if (start != NULL && is_kind(p))
				is_so &=
				    xmlHashLookup(followers, BAD_CAST attr_of(start, "id")) != NULL;
		}
	}
	xmlHashFree(followers, NULL);
	return is_so;
}

static bool instance_judge(const struct cib *cib, const struct transition *f,
			   const struct cib_primitive *p, const struct cib_node *n,
			   struct verdict *v)
{
	xmlNode *stop = transition_action(f, "stop", p->id, n->name);

	if (stop == NULL)
		return never(v,
			     "a changed parameter would not restart %s on %s; if its constraints "
			     "let it start, use crm_resource --restart",
			     p->id, n->name);
	if (!transition_has(f, "start", p->id, n->name))
		return never(v, "Pacemaker would not start %s again on %s; check its constraints",
			     p->id, n->name);
	if ((cib_is_cotdb(p) && !precedes_starts(cib, f, stop, cib_is_cotdb)) ||
	    (cib_is_smbd(p) && !precedes_starts(cib, f, stop, cib_is_smbd)))
		return never(v,
			     "Pacemaker would not wait for %s to stop on %s before it starts the "
			     "others; stop them all by hand, and start them again",
			     p->id, n->name);
	return true;
}

static bool change_judge(struct operation *o, const struct cib_primitive *changed, json *plan,
			 struct verdict *v)
{
	const struct cluster_state *state = &o->state;
	json *also_stops = add_list(plan, "also_stops");
	xmlDoc *trial = edit_copy(state->cib->doc);
	struct transition f;
	bool is_possible;

	add_text(plan, "resource", changed->id);
	add_text(plan, "parameter", STAMP);
	(void)parameter_set(state, trial, changed);
	is_possible = forecast_make(o, trial, &f, v->why);
	FOR_EACH_PRIMITIVE (p, state->cib) {
		bool is_demoted = false;

		FOR_EACH_MEMBER_NODE (n, state->cib) {
			if (is_possible && (p == changed || cib_is_smbd(p)) &&
			    cib_history(n, p).is_started)
				is_possible = instance_judge(state->cib, &f, p, n, v);
			is_demoted |= transition_has(&f, "demote", p->id, n->name);
		}
		if (!is_service(p) && (is_demoted || will_stop(state, &f, p)))
			json_object_array_add(also_stops, json_object_new_string(p->id));
	}
	transition_end(&f);
	xmlFreeDoc(trial);
	return is_possible;
}

bool together_judge(struct operation *o, bool with_cotdb, json *plan, struct verdict *v)
{
	const struct cib *cib = o->state.cib;

	FOR_EACH_PRIMITIVE (p, cib)
		if ((with_cotdb ? cib_is_cotdb(p) : cib_is_smbd(p)) && node_running(cib, p) != NULL)
			return change_judge(o, p, plan, v);
	return never(v, "Pacemaker has not started it; see crm_mon -1rf");
}
