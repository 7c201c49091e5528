/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * pacemaker.c: plans the changes to Pacemaker's configuration, and commits them.
 *
 * The registry can be written only when cotdb runs, and smbd must not start before that. So a new smbd begins with
 * target-role=Stopped, beside the meta attribute HOLD, which tells that from an admin's stop. A restart holds a running
 * smbd in the same way, so that it is not forgotten if the run is interrupted.
 */
#include "config.h"
#include "compare.h"

#include <stdlib.h>
#include "lib/monotonic.h"
#include "tools/check/keeping.h"

#define HOLD	   "cotdb-setup"
#define HOLD_FIRST "unfinished" /* smbd has never served */
#define HOLD_AGAIN "paused"

static const char *hold_of(const struct cib *cib)
{
	const struct cib_primitive *smbd = owned_smbd(cib);

	return smbd != NULL ? cib_meta(cib, smbd, HOLD).text : NULL;
}

bool pacemaker_holds_new_smbd(const struct cib *cib)
{
	return hold_of(cib) != NULL && strcmp(hold_of(cib), HOLD_AGAIN) != 0;
}

bool pacemaker_holds_smbd(const struct cib *cib)
{
	return hold_of(cib) != NULL;
}

bool pacemaker_runs_smbd(const struct cib *cib)
{
	const struct cib_primitive *smbd = owned_smbd(cib);

	if (smbd == NULL)
		return false;
	for (size_t i = 0; i < cib->n_nodes; i++) {
		struct cib_history h = cib_last_history(&cib->nodes[i], smbd);

		if (h.is_probed && !h.is_stopped && !h.is_absent && !h.is_unfit)
			return true;
	}
	return !smbd->is_stopped;
}

/* Sets the hold in a doc that has smbd; NULL clears it */
static void hold_set(xmlDoc *doc, const char *hold)
{
	struct cib *cib = edit_read(doc);
	const struct cib_primitive *smbd = owned_smbd(cib);
	xmlNode *holder = edit_find(doc, smbd->clone_id != NULL ? smbd->clone_id : smbd->id);

	edit_meta(holder, HOLD, hold);
	edit_meta(holder, "target-role", hold != NULL ? "Stopped" : NULL);
	cib_free(cib);
}

char *pacemaker_commands(struct setup *s)
{
	const enum layout_tool tool = s->is_pcs ? LAYOUT_PCS : LAYOUT_CRM;
	struct layout_plan plan = { .object = allocated(calloc(s->wanted.n + 1, sizeof(void *))) };
	char *text = NULL;
	size_t size;
	FILE *out = text_stream_open(&text, &size);

	for (size_t i = 0; i < s->wanted.n; i++) {
		struct layout_object *o = s->wanted.object[i];

		if (o->kind == LAYOUT_PROPERTY ? cib_property(s->cib, o->id) == NULL
					       : edit_find(s->cib->doc, o->id) == NULL)
			plan.object[plan.n++] = o;
	}
	if (tool == LAYOUT_PCS)
		layout_print_begin(out, tool);
	layout_print(out, &plan, tool);
	if (tool == LAYOUT_PCS)
		layout_print_end(out, tool);
	text_stream_close(out);
	free(plan.object);
	return text;
}

/* Constraints name a group as a whole */
static void mount_group_describe(struct setup *s, const struct cib_primitive *mount)
{
	struct texts others = { .n = 0 };
	char *all;

	for (size_t i = 0; i < s->cib->n_primitives; i++)
		if (s->cib->primitives[i].xml == mount->xml && &s->cib->primitives[i] != mount)
			texts_add(&others, "%s", s->cib->primitives[i].id);
	all = texts_join(&others, ", ");
	if (others.n > 0)
		texts_add(&s->plan, "Pacemaker: Samba then needs the whole group %s, also %s",
			  mount->group_id, all);
	free(all);
	texts_free(&others);
}

static void new_cluster_describe(struct setup *s)
{
	char *servers = texts_join(&s->servers, ", "), *lock = storage_lock(s);
	const struct cib_primitive *mount = s->base.resource;

	if (s->base.is_single)
		texts_add(&s->plan, "Pacemaker: run cotdb on %s, and smbd where %s mounts %s",
			  servers, mount->id, s->base.mount_point);
	else
		texts_add(&s->plan, "Pacemaker: run cotdb and smbd on %s%s%s, with the lock %s",
			  servers, mount != NULL ? ", after " : "", mount != NULL ? mount->id : "",
			  lock);
	if (s->base.is_single)
		texts_add(&s->plan,
			  "Pacemaker: move %s off a node on which cotdb or smbd cannot run",
			  mount->id);
	if (mount != NULL)
		mount_group_describe(s, mount);
	free(lock);
	free(servers);
}

static void request_describe(struct setup *s)
{
	struct texts voters = { .n = 0 };

	if (s->stage == SETUP_NEW)
		new_cluster_describe(s);
	for (size_t i = 0; i < s->voters.n; i++)
		if (s->owned.cotdb == NULL || !cib_keeps_cotdb_off(s->cib, s->voters.text[i]))
			texts_add(&voters, "%s", s->voters.text[i]);
	plan_add_list(s, "Pacemaker: keep cotdb and smbd off", &voters);
	texts_free(&voters);
	for (size_t i = 0; i < s->new_addresses.n; i++)
		texts_add(&s->plan, "Pacemaker: add the address %s/%u on %s",
			  s->new_addresses.of[i].text, s->new_addresses.of[i].prefix,
			  s->new_addresses.of[i].nic);
}

/* A new resource has the parameter from its layout */
static void keeping_compare(struct setup *s)
{
	if (!s->keeps_connections || keeping_is_on(s->cib))
		return;
	if (s->base.is_single)
		setup_refuse(s, "--keep-connections needs smbd on several nodes at once, and so a "
				"cluster filesystem");
	texts_add(&s->plan, "Pacemaker: set keep_connections=true; cotdb verify --failover tests "
			    "whether the network allows that");
	texts_add(&s->plan,
		  "From then on, a saved firewall loads only without cotdb's tables, so save "
		  "it with: (echo flush ruleset; nft list ruleset) | sed " KEEPING_SED " >FILE");
	texts_add(&s->plan,
		  "Turning keep_connections off again resets the connections that are kept, "
		  "so first empty their nodes with cotdb addresses empty");
	if (s->owned.cotdb != NULL)
		edit_param(edit_find(s->after, s->owned.cotdb->id), "keep_connections", "true");
}

/* The constraints that the admin has changed do not get a new address */
static void addresses_check(struct setup *s)
{
	struct cib *cib = edit_read(s->after);
	struct setup_owned owned;

	owned_find(cib, &owned);
	for (size_t i = 0; i < cib->n_primitives; i++) {
		const struct cib_primitive *p = &cib->primitives[i];

		if (cib_is_address(p) && !owned.is_tied[i] && edit_find(s->cib->doc, p->id) == NULL)
			setup_refuse(
			    s,
			    "the constraints of the addresses are not setup's any more; add "
			    "%s with cotdb addresses add",
			    cib_param(p, "ip").text);
	}
	owned_free(&owned);
	cib_free(cib);
}

void pacemaker_compare(struct setup *s)
{
	char *problem;

	s->wanted = wanted_objects(s);
	s->after = edit_copy(s->cib->doc);
	request_describe(s);
	keeping_compare(s);
	resources_compare(s, &s->wanted);
	if (s->refusals.n > 0)
		return;
	constraints_compare(s, &s->wanted);
	s->after = emptied_rules_extend(s->after, s->cib);
	addresses_check(s);
	problem = layout_problem(&s->wanted, !s->is_dry || s->stage != SETUP_NEW ? LAYOUT_XML
					     : s->is_pcs			 ? LAYOUT_PCS
										 : LAYOUT_CRM);
	if (problem != NULL)
		setup_refuse(s, "%s", problem);
	free(problem);
}

void pacemaker_plan(struct setup *s)
{
	const bool is_held = pacemaker_holds_smbd(s->cib);
	xmlDoc *released;

	pacemaker_compare(s);
	if (is_held)
		texts_add(&s->plan,
			  "Pacemaker: start smbd, which an interrupted setup has left stopped");
	if (is_held || (s->stage == SETUP_DONE && s->adds_resources))
		cluster_properties_check(s);
	if (s->refusals.n > 0 || edit_is_same(s->cib->doc, s->after))
		return;
	released = edit_copy(s->after);
	if (is_held)
		hold_set(released, NULL);
	forecast_disturbances(s, released, &(struct texts){ .n = 0 });
	failures_forget(s, released);
	forecast_failover(s, released);
	xmlFreeDoc(released);
}

int pacemaker_fetch(struct setup *s, struct cib **cib)
{
	char why[WHY_SIZE];

	return pacemaker_read(&s->operation, cib, why)
		   ? 0
		   : tool_fail(s->t, TOOL_EXIT_FAILED, "%s", why);
}

int pacemaker_check_unchanged(struct setup *s)
{
	char why[WHY_SIZE];

	return pacemaker_is_unchanged(&s->operation, s->cib->doc, why)
		   ? 0
		   : tool_fail(s->t, TOOL_EXIT_FAILED, "%s", why);
}

int pacemaker_apply(struct setup *s, xmlDoc *before, xmlDoc *after)
{
	const uint64_t end_ms = monotonic_ms() + s->operation.patch_ms;
	char why[WHY_SIZE];

	if (pacemaker_change(&s->operation, before, after, why))
		return 0;
	if (monotonic_ms() >= end_ms)
		return tool_fail(s->t, TOOL_EXIT_TIMEOUT,
				 "%s (see --timeout); run this command again", why);
	return tool_fail(s->t, TOOL_EXIT_FAILED, "%s", why);
}

int pacemaker_configure(struct setup *s)
{
	int code;

	if (s->owned.smbd == NULL)
		hold_set(s->after, s->stage == SETUP_NEW ? HOLD_FIRST : HOLD_AGAIN);
	if ((code = pacemaker_apply(s, s->cib->doc, s->after)) == 0 &&
	    !edit_is_same(s->cib->doc, s->after))
		report_step(s, "Pacemaker is configured");
	return code;
}

static int hold_change(struct setup *s, const char *hold)
{
	struct cib *cib;
	int code = pacemaker_fetch(s, &cib);
	xmlDoc *after;

	if (code != 0)
		return code;
	if (hold != NULL || hold_of(cib) != NULL) {
		after = edit_copy(cib->doc);
		hold_set(after, hold);
		code = pacemaker_apply(s, cib->doc, after);
		xmlFreeDoc(after);
	}
	cib_free(cib);
	return code;
}

int pacemaker_hold(struct setup *s)
{
	struct texts ids = { .n = 0 };
	int code = pacemaker_holds_smbd(s->cib) ? 0 : hold_change(s, HOLD_AGAIN);

	texts_add(&ids, "%s", s->owned.smbd->id);
	if (code == 0 && (code = wait_for_stop(s, &ids)) == 0)
		report_step(s, "smbd is stopped");
	texts_free(&ids);
	return code;
}

int pacemaker_release(struct setup *s)
{
	return hold_change(s, NULL);
}
