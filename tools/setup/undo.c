/* SPDX-License-Identifier: GPL-3.0-or-later */
/* undo.c: --undo, for Pacemaker: it deletes what owned.c finds. No file of a share or database is deleted. */
#include "config.h"
#include "old_layout.h"

#include <stdlib.h>
#include "lib/cib/cib_followers.h"
#include "lib/cib/cib_graph.h"

#define FOLLOWERS_LEFT                                                                             \
	"the resources for NFS or for event scripts cannot run without the file service"

static bool is_foreign(const struct texts *own, const char *id)
{
	return id != NULL && !texts_have(own, id);
}

/* Whether another resource would lose something that it cannot run without. A preference, such as that of a single
 * mount for a node with cotdb, is not that. */
static bool is_needed(const struct texts *own, const xmlNode *n)
{
	bool is_dependent =
	    is_foreign(own, attr_of(n, "rsc")) ||
	    is_foreign(own, attr_of(n, cib_order_is_for_stops(n) ? "first" : "then"));

	if (is_element(n, "rsc_colocation") && cib_score(attr_of(n, "score")) > 0 &&
	    cib_score(attr_of(n, "score")) < cib_score("INFINITY"))
		return false;
	FOR_EACH_CHILD (set, n, "resource_set")
		FOR_EACH_CHILD (member, set, "resource_ref")
			is_dependent |= is_foreign(own, attr_of(member, "id")) &&
					!is_same(attr_of(member, "id"), constraint_base(n));
	return is_dependent;
}

/* Whether the constraint goes with the file server's resources */
static bool constraint_goes(struct setup *s, const struct texts *own, const xmlNode *n)
{
	struct texts named = { .n = 0 };
	const char *other = NULL;
	bool goes = false;

	constraint_resources(s->cib->doc, n, &named);
	for (size_t i = 0; i < named.n; i++) {
		if (texts_have(own, named.text[i]))
			goes = true;
		else
			other = named.text[i];
	}
	if (goes && other != NULL && attr_of(n, "rsc-pattern") != NULL) {
		texts_add(&s->notes, "The constraint %s stays, because it also applies to %s.",
			  attr_of(n, "id"), other);
		goes = false;
	} else if (goes && is_needed(own, n)) {
		setup_refuse(
		    s, "%s ties another resource to the file service; delete that constraint first",
		    attr_of(n, "id"));
	}
	texts_free(&named);
	return goes;
}

/* The outermost ids of the resources, and those of their constraints */
static void objects_find(struct setup *s, const struct texts *own)
{
	for (size_t i = 0; i < s->cib->n_primitives; i++) {
		const struct cib_primitive *p = &s->cib->primitives[i];
		const char *outer = attr_of(p->xml, "id");

		if (s->owned.is_own[i] && !texts_have(own, outer))
			setup_refuse(
			    s,
			    "%s is in %s with resources that setup has not made; take it out first",
			    p->id, outer);
	}
	FOR_EACH_CHILD (n, edit_section(s->cib->doc, "resources"), NULL)
		if (texts_have(own, attr_of(n, "id")))
			texts_add(&s->undo.to_delete, "%s", attr_of(n, "id"));
	FOR_EACH_CHILD (n, edit_section(s->cib->doc, "constraints"), NULL)
		if (constraint_goes(s, own, n))
			texts_add(&s->undo.to_delete, "%s", attr_of(n, "id"));
}

/* Makes s->after the CIB in which the file server is stopped */
static void stop_plan(struct setup *s, const struct texts *own)
{
	s->after = edit_copy(s->cib->doc);
	for (size_t i = 0; i < own->n; i++) {
		xmlNode *resource = edit_find(s->after, own->text[i]);

		edit_meta(resource, "target-role",
			  is_element(resource->parent, "resources") ? "Stopped" : NULL);
	}
	forecast_disturbances(s, s->after, own);
}

/* What to type to remove the NFS servers and the event scripts, which would fail without the file server. Both programs
 * delete their constraints too, and a clone with its primitive. The caller frees it; NULL: there are none. */
static char *followers_advice(const struct cib *cib)
{
	struct texts ids = { .n = 0 };
	char *all, *crm, *pcs, *advice;

	for (size_t i = 0; i < cib->n_primitives; i++)
		if (cib_is_follower(&cib->primitives[i]))
			texts_add(&ids, "%s", cib->primitives[i].id);
	if (ids.n == 0)
		return NULL;
	all = texts_join(&ids, " ");
	crm = text_format(
	    "crm resource stop %1$s && crm_resource --wait && crm configure delete %1$s", all);
	pcs = text_format("for id in %s; do pcs resource delete $id; done", all);
	advice = fix_for_shell(crm, pcs);
	free(pcs);
	free(crm);
	free(all);
	texts_free(&ids);
	return advice;
}

/* Returns whether there are any */
static bool followers_plan(struct setup *s)
{
	char *advice = followers_advice(s->cib);

	if (advice == NULL)
		return false;
	if (s->stage != SETUP_NEW)
		setup_refuse(s, FOLLOWERS_LEFT "; first remove them: %s", advice);
	else
		texts_add(&s->notes, "Warning: " FOLLOWERS_LEFT "; remove them: %s", advice);
	free(advice);
	return true;
}

static void resources_plan(struct setup *s)
{
	struct texts own = { .n = 0 };
	char *all;

	if (old_layout_is_unmarked(&s->owned)) {
		setup_refuse(s, "the resources lack the meta attribute " LAYOUT_MARK
				", as in release 0.4; run cotdb setup first");
		return;
	}
	if (!local_is_prepared())
		setup_refuse(s, "cotdb was not configured by setup, or %s does not serve", s->node);
	if (cib_hands_off(s->cib, s->owned.cotdb, NULL) != CIB_MANAGED)
		setup_refuse(s, "Pacemaker would not stop cotdb; end the maintenance first");
	owned_list(s->cib, &s->owned, &own);
	objects_find(s, &own);
	all = texts_join(&s->undo.to_delete, " ");
	texts_add(&s->plan, "Pacemaker: stop the file service, which disconnects all clients");
	if (s->refusals.n == 0)
		stop_plan(s, &own);
	texts_add(&s->plan, "Pacemaker: delete %s", all);
	texts_add(&s->notes,
		  "The shares' files, cotdb's databases and the cluster's properties stay. "
		  "A later setup serves the same shares and users. No service of systemd is "
		  "enabled again.");
	free(all);
	texts_free(&own);
}

void undo_plan(struct setup *s)
{
	const bool is_prepared = local_is_prepared();

	/* The dry run is how another node's undo asks, before it has deleted the resources */
	if (s->is_local && !s->is_dry && is_prepared && s->stage != SETUP_NEW &&
	    !cib_keeps_cotdb_off(s->cib, s->node))
		setup_refuse(s, "Pacemaker still has cotdb; run cotdb setup --undo first");
	if (!s->is_local && !followers_plan(s) && s->stage != SETUP_NEW)
		resources_plan(s);
	if (!s->is_local)
		unfinished_find(s);
	if (is_prepared)
		undo_server_plan(s);
	if (s->is_local || !is_prepared || s->refusals.n > 0)
		return;
	for (size_t i = 0; i < s->cib->n_nodes; i++) {
		const struct cib_node *node = &s->cib->nodes[i];

		if (!node->is_remote && node->name != NULL &&
		    (s->stage == SETUP_NEW || !cib_keeps_cotdb_off(s->cib, node->name)))
			texts_add(&s->servers, "%s", node->name);
	}
	peers_check(s);
	undo_server_warn(s);
}

/* Deletes the objects in one transaction. An id is a name of XML, so it has no quote. */
static int objects_delete(struct setup *s)
{
	char *any = texts_join(&s->undo.to_delete, "' or @id='");
	char *xpath = text_format(
	    "/cib/configuration/*[self::resources or self::constraints]/*[@id='%s']", any);
	int code =
	    command_change(s, WORDS("cibadmin", "--delete-all", "--force", "--xpath", xpath), NULL);
	free(xpath);
	free(any);
	return code;
}

int undo_resources(struct setup *s)
{
	struct texts ids = { .n = 0 };
	int code;

	if (s->stage == SETUP_NEW)
		return 0;
	owned_list(s->cib, &s->owned, &ids);
	code = pacemaker_apply(s, s->cib->doc, s->after);
	if (code == 0 && (code = wait_for_stop(s, &ids)) == 0 && (code = objects_delete(s)) == 0)
		report_step(s, "the resources are deleted");
	texts_free(&ids);
	return code;
}
