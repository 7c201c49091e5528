/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * stay_empty.c: the state that `cotdb addresses empty --until-reboot` begins, and `cotdb addresses allow` ends.
 *
 * It is a transient node attribute, and a rule for each address that lowers the score of such a node. Pacemaker deletes
 * these attributes when it stops on the node or loses it (attrd_peer_remove() in pacemaker-attrd 2.1.5 and 3.0). So no
 * process of ours has to wait for the reboot.
 *
 * A higher score for the other nodes would let an address onto those that the admin keeps it off, by a negative score or
 * by symmetric-cluster=false. The lower score can go wrong too, since a negative sum is a ban. So the scheduler first has
 * to show that the node would still take the addresses if it were the last one.
 */
#include "config.h"
#include "spread.h"

#include "lib/cib/cib_status.h"

/* ---- what it would do ---- */

static xmlNode *status_of(xmlDoc *doc, const struct cib_node *n)
{
	return child_named(child_of(xmlDocGetRootElement(doc), "status"), "node_state", n->id);
}

/* The node is online, so it has a status */
static void attribute_pretend(xmlDoc *doc, const struct cib_node *n, const char *value)
{
	xmlNode *attributes = child_of(status_of(doc, n), "transient_attributes");

	if (attributes == NULL) {
		attributes =
		    xmlNewChild(status_of(doc, n), NULL, BAD_CAST "transient_attributes", NULL);
		(void)xmlSetProp(attributes, BAD_CAST "id", BAD_CAST n->id);
	}
	edit_param(attributes, LAYOUT_EMPTIED, value);
}

/* Without its history a resource runs nowhere, so no stickiness counts */
static void history_delete(xmlDoc *doc, const struct cib_node *n, const struct cib_primitive *p)
{
	xmlNode *history = cib_history_find(status_of(doc, n), p->id);

	if (history != NULL)
		edit_delete(history);
}

/* A CIB with the rules, in which the addresses have to start, and only n may take them. The caller frees it. */
static xmlDoc *last_node_trial(const struct spread *s, const struct cib_node *n)
{
	xmlDoc *trial;
	struct hold h;

	hold_init(s->o, &h, 1);
	FOR_EACH_PRIMITIVE (p, s->cib) {
		FOR_EACH_MEMBER_NODE (other, s->cib) {
			if (other != n && is_service_address(&s->o->state, p))
				hold_add(&h, p->id, other->name, "-INFINITY");
		}
	}
	trial = emptied_rules_add(hold_trial(s->o, &h), NULL);
	(void)hold_end(s->o, &h, 0);
	FOR_EACH_PRIMITIVE (p, s->cib) {
		FOR_EACH_MEMBER_NODE (any, s->cib) {
			if (is_service_address(&s->o->state, p) ||
			    s->unit_of[p - s->cib->primitives] != NULL)
				history_delete(trial, any, p);
		}
	}
	return trial;
}

static int last_node_judge(const struct spread *s, const struct cib_node *n)
{
	struct transition usual = { NULL, NULL }, emptied = { NULL, NULL };
	xmlDoc *trial = last_node_trial(s, n);
	char why[WHY_SIZE];
	bool is_known;
	int code = 0;

	attribute_pretend(trial, n, NULL);
	is_known = forecast_make(s->o, trial, &usual, why);
	attribute_pretend(trial, n, "true");
	if (!is_known || !forecast_make(s->o, trial, &emptied, why))
		code = tool_fail(s->o->t, TOOL_EXIT_FAILED, "%s", why);
	FOR_EACH_PRIMITIVE (p, s->cib)
		if (code == 0 && transition_has(&usual, "start", p->id, n->name) &&
		    !transition_has(&emptied, "start", p->id, n->name))
			code = tool_fail(
			    s->o->t, TOOL_EXIT_FAILED,
			    "--until-reboot would keep %s off %s even if no other node served, "
			    "because its score there is too low; raise that by 1000 on all nodes "
			    "where it may run, as l_ip1_served does in the example cotdb.crm",
			    p->id, n->name);
	transition_end(&emptied);
	transition_end(&usual);
	xmlFreeDoc(trial);
	return code;
}

/* Scores also reach the resources that an address is colocated with */
static int others_judge(const struct spread *s, const struct cib_node *n)
{
	char why[WHY_SIZE];
	struct transition f;
	struct hold h;
	xmlDoc *trial;
	int code = 0;

	hold_init(s->o, &h, 1);
	spread_hold(s, &h);
	trial = emptied_rules_add(hold_trial(s->o, &h), NULL);
	attribute_pretend(trial, n, "true");
	if (!forecast_make(s->o, trial, &f, why))
		code = tool_fail(s->o->t, TOOL_EXIT_FAILED, "%s", why);
	FOR_EACH_PRIMITIVE (p, s->cib)
		if (code == 0 && spread_deviates(s, &f, p, false))
			code =
			    tool_fail(s->o->t, TOOL_EXIT_FAILED,
				      "with --until-reboot, Pacemaker would not keep %s where the "
				      "plan has it; check the constraints of that resource",
				      p->id);
	transition_end(&f);
	xmlFreeDoc(trial);
	return hold_end(s->o, &h, code);
}

int stay_empty_judge(const struct spread *s, const struct cib_node *n)
{
	int code;

	if (cib_node_presence(n) != CIB_NODE_ONLINE || !runs_smbd(s->cib, n))
		return tool_fail(s->o->t, TOOL_EXIT_FAILED,
				 "smbd does not run on %s, so there is nothing to empty", n->name);
	code = last_node_judge(s, n);
	return code != 0 ? code : others_judge(s, n);
}

/* ---- beginning and ending it ---- */

/* A goal. pacemaker-attrd writes to the CIB only after it has answered. */
static bool is_as_wanted(struct operation *o, const void *stays_empty, struct verdict *v)
{
	const char *name = field_text(o->report, "node", "");
	const struct cib_node *n = cib_node_named(o->state.cib, name);

	return (n != NULL && node_stays_empty(n)) == *(const bool *)stays_empty ||
	       not_yet(v, "Pacemaker has not changed the attribute " LAYOUT_EMPTIED " of %s", name);
}

static int attribute_change(struct operation *o, bool stays_empty, const char *failure)
{
	char why[WHY_SIZE];

	if (!pacemaker_set_transient(o, field_text(o->report, "node", ""), LAYOUT_EMPTIED,
				     stays_empty ? "true" : NULL, why))
		return tool_fail(o->t, TOOL_EXIT_FAILED, "%s: %s", failure, why);
	add_bool(o->report, "stays_empty", stays_empty);
	return await(o, is_as_wanted, &stays_empty, failure);
}

int stay_empty_begin(struct operation *o)
{
	static const char failure[] = "cannot keep the addresses off the node";
	const char *name = field_text(o->report, "node", "");
	char why[WHY_SIZE];
	xmlDoc *after;
	bool is_added;
	int code;

	if (!cluster_state_read(o, why))
		return tool_fail(o->t, TOOL_EXIT_FAILED, "%s: %s", failure, why);
	after = emptied_rules_add(edit_copy(o->state.cib->doc), NULL);
	is_added = pacemaker_change(o, o->state.cib->doc, after, why);
	xmlFreeDoc(after);
	if (!is_added)
		return tool_fail(o->t, TOOL_EXIT_FAILED, "%s: %s", failure, why);
	if ((code = attribute_change(o, true, failure)) == 0)
		say(o,
		    "%s now stays empty, even if you interrupt. To end that before its reboot: "
		    "cotdb addresses allow %s",
		    name, name);
	return code;
}

int stay_empty_end(struct operation *o, const struct cib_node *n)
{
	const char *name = field_text(o->report, "node", "");
	int code = 0;

	add_bool(o->report, "stays_empty", node_stays_empty(n));
	if (!node_stays_empty(n))
		say(o, "%s may take service addresses already.", name);
	else if (is_dry_run(o))
		say(o, "Let %s take service addresses again.", name);
	else if ((code = attribute_change(o, false, "the node still stays empty")) == 0)
		say(o,
		    "%s may take service addresses again. To give it some: cotdb addresses balance",
		    name);
	return code;
}

/* ---- the long wait ---- */

static bool node_judge(const struct operation *o, const struct cib *cib, struct verdict *v)
{
	const char *name = field_text(o->report, "node", "");
	const struct cib_node *n = cib_node_named(cib, name);
	bool *is_address;

	if (n == NULL || !node_stays_empty(n))
		return never(
		    v, "%s may take addresses again, after cotdb addresses allow or a restart",
		    name);
	if (!runs_smbd(cib, n))
		return never(v, "smbd has stopped on %s", name);
	is_address = zeroed(cib->n_primitives, sizeof(bool));
	if (cib_movable(cib, is_address) != 0)
		abort();
	FOR_EACH_PRIMITIVE (p, cib)
		if (is_address[p - cib->primitives] && cib_history(n, p).is_started)
			(void)not_yet(v,
				      "%s has come to %s, and has to leave first; see cotdb health",
				      address_of(p), name);
	free(is_address);
	return v->why[0] == '\0';
}

/* It does not use cluster_state_read(), which would run the scheduler after each change in the cluster */
bool stay_empty_lasts(struct operation *o, struct verdict *v)
{
	struct cib *cib = NULL;
	const bool lasts = pacemaker_read(o, &cib, v->why) && node_judge(o, cib, v);

	cib_free(cib);
	return lasts;
}
