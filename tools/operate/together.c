/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * together.c: has Pacemaker restart Samba, and cotdb if that is wanted, on all nodes in one transition.
 *
 * A ban or `crm_resource --restart` would take two transitions, stop the service addresses in between, and leave all
 * nodes stopped if this one were lost. Instead, the digests of parameters in each instance's history are overwritten. To
 * the scheduler that is a changed parameter (pcmk__check_action_config(), lib/pacemaker/pcmk_sched_actions.c), and the
 * write itself triggers a transition (process_graph_event(), daemons/controld/controld_te_events.c). All constraints
 * hold, and the next start records true digests, so there is nothing to undo.
 *
 * A clone stops all of its instances before it starts any (pcmk__clone_internal_constraints()). None of this is taken on
 * trust: the scheduler's graph has to show it first.
 */
#include "config.h"
#include "operate.h"

#include <stdlib.h>
#include "daemon/cib/cib_operation.h"

#define DIGEST "cotdb-rolling-restart" /* Pacemaker logs it as the old one */

static bool is_restarted(const struct cib_primitive *p, const struct cib_node *n, bool with_cotdb)
{
	return is_service(p) && !cib_is_witness(p) && (with_cotdb || !cib_is_cotdb(p)) &&
	       cib_history(n, p).is_started;
}

/* ---- the change ---- */

/* Whether this <lrm_rsc_op> records the start of an instance to restart, or the probe that has found it running */
static bool is_last_start(const struct cib *cib, const struct cib_node *n, const xmlNode *op,
			  bool with_cotdb)
{
	const char *id = attr_of(op->parent, "id");
	char *name = text_copy(id != NULL ? id : ""), *last = text_format("%s_last_0", name);
	const struct cib_primitive *p;
	bool is_so;

	name[strcspn(name, ":")] = '\0';
	p = primitive_named(cib, name);
	is_so = p != NULL && is_restarted(p, n, with_cotdb) && is_same(attr_of(op, "id"), last);
	free(last);
	free(name);
	return is_so;
}

/* Returns the element below `status` that corresponds to an <lrm_rsc_op> of the look, and creates what is missing */
static xmlNode *counterpart_get(xmlNode *status, const xmlNode *op)
{
	const xmlNode *list = op->parent->parent;
	const xmlNode *path[] = { list->parent->parent, list->parent, list, op->parent, op };
	xmlNode *at = status;

	for (size_t i = 0; i < sizeof(path) / sizeof(path[0]); i++) {
		const char *name = (const char *)path[i]->name, *id = attr_of(path[i], "id");
		xmlNode *child = id != NULL ? child_named(at, name, id) : child_of(at, name);

		at = child != NULL ? child : xmlNewChild(at, NULL, BAD_CAST name, NULL);
		if (at == NULL ||
		    (id != NULL && xmlSetProp(at, BAD_CAST "id", BAD_CAST id) == NULL))
			abort();
	}
	return at;
}

/* Writes the digests into a <status>, which is empty or a copy of the look's. Returns an XPath that matches the CIB's
 * status while these operations and the configuration are unchanged; the caller frees it. */
static char *digests_write(const struct look *l, xmlNode *status, bool with_cotdb)
{
	char *xpath = text_format("/cib[@epoch=%ld]/status", look_epoch(l));

	FOR_EACH_MEMBER_NODE(n, l->cib)
	{
		const xmlNode *history = child_of(child_of(n->state, "lrm"), "lrm_resources");

		FOR_EACH_CHILD (resource, history, "lrm_resource") {
			FOR_EACH_CHILD (op, resource, "lrm_rsc_op") {
				char *shorter = xpath;
				xmlNode *to;

				if (!is_last_start(l->cib, n, op, with_cotdb))
					continue;
				to = counterpart_get(status, op);
				(void)xmlSetProp(to, BAD_CAST "op-digest", BAD_CAST DIGEST);
				/* A start renews this one only if the agent can reload */
				if (attr_of(op, "op-restart-digest") != NULL)
					(void)xmlSetProp(to, BAD_CAST "op-restart-digest",
							 BAD_CAST DIGEST);
				xpath = text_format(
				    "%s[node_state[@id=%u]//lrm_rsc_op[@call-id=%ld]]", shorter,
				    cib_node_id(n), number_of(op, "call-id", 0));
				free(shorter);
			}
		}
	}
	return xpath;
}

int together_begin(struct operation *o, bool with_cotdb)
{
	xmlNode *status = xmlNewNode(NULL, BAD_CAST "status");
	char why[WHY_SIZE], *xpath = digests_write(&o->look, status, with_cotdb);
	bool is_done = pacemaker_modify(o, xpath, status, why);

	free(xpath);
	xmlFreeNode(status);
	return is_done
		   ? 0
		   : tool_fail(o->t, TOOL_EXIT_FAILED,
			       "cannot request the restart, perhaps because the cluster has just "
			       "changed: %s; run this command again",
			       why);
}

/* ---- what it would do ---- */

static const xmlChar *action_id_in(const xmlNode *parent)
{
	return BAD_CAST attr_of(child_of(parent, NULL), "id");
}

/* The ids of an action and of all that wait for it, directly or not; the caller frees the table */
static xmlHashTable *followers_find(const struct forecast *f, xmlNode *action)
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
static bool precedes_starts(const struct cib *cib, const struct forecast *f, xmlNode *stop,
			    bool (*is_kind)(const struct cib_primitive *p))
{
	xmlHashTable *followers = followers_find(f, stop);
	bool is_so = true;

	FOR_EACH_PRIMITIVE(p, cib)
	{
		FOR_EACH_MEMBER_NODE(n, cib)
		{
			const xmlNode *start = forecast_action(f, "start", p->id, n->name);

			if (start != NULL && is_kind(p))
				is_so &=
				    xmlHashLookup(followers, BAD_CAST attr_of(start, "id")) != NULL;
		}
	}
	xmlHashFree(followers, NULL);
	return is_so;
}

static bool instance_judge(const struct cib *cib, const struct forecast *f,
			   const struct cib_primitive *p, const struct cib_node *n,
			   struct verdict *v)
{
	xmlNode *stop = forecast_action(f, "stop", p->id, n->name);

	if (stop == NULL || !forecast_has(f, "start", p->id, n->name))
		return never(
		    v,
		    "Pacemaker would not restart %s on %s; a resource that is tied to it may "
		    "be unmanaged; see crm_mon -1rf",
		    p->id, n->name);
	if ((cib_is_cotdb(p) && !precedes_starts(cib, f, stop, cib_is_cotdb)) ||
	    (cib_is_smbd(p) && !precedes_starts(cib, f, stop, cib_is_smbd)))
		return never(v,
			     "Pacemaker would not wait for %s to stop on %s before it starts the "
			     "others; stop them all by hand, and start them again",
			     p->id, n->name);
	return true;
}

bool together_judge(struct operation *o, bool with_cotdb, json *also_stops, struct verdict *v)
{
	const struct look *l = &o->look;
	xmlDoc *trial = look_copy(l);
	struct forecast f;
	bool is_possible;

	free(digests_write(l, child_of(xmlDocGetRootElement(trial), "status"), with_cotdb));
	is_possible = forecast_make(o, trial, &f, v->why);
	FOR_EACH_PRIMITIVE(p, l->cib)
	{
		bool is_demoted = false;

		FOR_EACH_MEMBER_NODE(n, l->cib)
		{
			if (is_possible && is_restarted(p, n, with_cotdb))
				is_possible = instance_judge(l->cib, &f, p, n, v);
			is_demoted |= forecast_has(&f, "demote", p->id, n->name);
		}
		if (!is_service(p) && (is_demoted || will_stop(l, &f, p)))
			json_object_array_add(also_stops, json_object_new_string(p->id));
	}
	forecast_end(&f);
	xmlFreeDoc(trial);
	return is_possible;
}
