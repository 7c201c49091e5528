/* SPDX-License-Identifier: GPL-3.0-or-later */
/* undo.c: --undo, for Pacemaker. It goes by the ids that setup gives. No file of a share or database is deleted. */
#include "config.h"
#include "setup.h"

#include <stdlib.h>
#include "daemon/cib/cib_xml.h"
#include "tools/layout/layout.h"

/* A resource that setup has made, or an address that was added to them */
static bool is_ours(const char *id)
{
	static const char *const ids[] = { LAYOUT_COTDB, LAYOUT_COTDB_CLONE, LAYOUT_SMBD,
					   LAYOUT_SMBD_CLONE, LAYOUT_GROUP };

	for (size_t i = 0; id != NULL && i < sizeof(ids) / sizeof(ids[0]); i++)
		if (strcmp(id, ids[i]) == 0)
			return true;
	return id != NULL && pacemaker_is_address_id(id);
}

static bool is_foreign(const char *id)
{
	return id != NULL && !is_ours(id);
}

/* Whether that member of a set is what the others of the constraint start after, or are placed with */
static bool is_base(const xmlNode *constraint, const xmlNode *set, const xmlNode *member)
{
	if (member != child_of(set, "resource_ref"))
		return false;
	if (is_element(constraint, "rsc_order"))
		return set == child_of(constraint, "resource_set");
	return is_element(constraint, "rsc_colocation") &&
	       next_of(set->next, "resource_set") == NULL;
}

/* Whether it goes with our resources. *is_needed: another resource would lose something that it depends on. */
static bool constraint_judge(const xmlNode *n, bool *is_needed)
{
	const char *pattern = attr_of(n, "rsc-pattern");
	bool has_ours = is_ours(attr_of(n, "rsc")) || is_ours(attr_of(n, "with-rsc")) ||
			is_ours(attr_of(n, "first")) || is_ours(attr_of(n, "then"));

	*is_needed = is_foreign(attr_of(n, "rsc")) || is_foreign(attr_of(n, "then"));
	FOR_EACH_CHILD (set, n, "resource_set") {
		FOR_EACH_CHILD (member, set, "resource_ref") {
			has_ours |= is_ours(attr_of(member, "id"));
			*is_needed |= is_foreign(attr_of(member, "id")) && !is_base(n, set, member);
		}
	}
	return has_ours || (pattern != NULL && (strcmp(pattern, LAYOUT_IPS_PATTERN) == 0 ||
						strstr(pattern, LAYOUT_COTDB_CLONE "|") != NULL));
}

/* Another resource that the constraint's pattern means; NULL: none */
static const char *foreign_match(const xmlNode *resources, const xmlNode *constraint)
{
	const char *pattern = attr_of(constraint, "rsc-pattern");

	FOR_EACH_CHILD (n, resources, NULL) {
		const char *id = attr_of(n, "id");

		if (pattern != NULL && is_foreign(id) && cib_pattern_matches(pattern, id))
			return id;
	}
	return NULL;
}

/* The outermost ids of the resources, and those of their constraints. notes may be NULL. */
static void objects_find(struct setup *s, struct texts *ids, struct texts *notes)
{
	const xmlNode *configuration = cib_configuration(s->cib);

	for (size_t i = 0; i < s->cib->n_primitives; i++) {
		const struct cib_primitive *p = &s->cib->primitives[i];
		const char *outer = attr_of(p->xml, "id");

		if (is_ours(p->id) != is_ours(outer))
			setup_lack(s, "setup has not put %s into %s; take it out first", p->id,
				   outer);
	}
	FOR_EACH_CHILD (n, child_of(configuration, "resources"), NULL)
		if (is_ours(attr_of(n, "id")))
			texts_add(ids, "%s", attr_of(n, "id"));
	FOR_EACH_CHILD (n, child_of(configuration, "constraints"), NULL) {
		const char *other;
		bool is_needed;

		if (!constraint_judge(n, &is_needed))
			continue;
		if ((other = foreign_match(child_of(configuration, "resources"), n)) != NULL) {
			if (notes != NULL)
				texts_add(notes,
					  "The constraint %s stays, because it also applies to %s.",
					  attr_of(n, "id"), other);
			continue;
		}
		texts_add(ids, "%s", attr_of(n, "id"));
		if (is_needed)
			setup_lack(s,
				   "%s ties another resource to the file server; delete that "
				   "constraint first",
				   attr_of(n, "id"));
	}
}

static void resources_look(struct setup *s)
{
	const struct cib_primitive *cotdb = cib_cotdb(s->cib);
	struct texts ids = { .n = 0 };
	char *all;

	if (!local_is_prepared() || !is_ours(cotdb->id))
		setup_lack(s, "cotdb was not configured by setup, or %s does not serve", s->node);
	if (cib_hands_off(s->cib, cotdb, NULL) != CIB_MANAGED)
		setup_lack(s, "Pacemaker would not stop cotdb; end the maintenance first");
	objects_find(s, &ids, &s->notes);
	all = texts_join(&ids, " ");
	texts_add(&s->plan, "Pacemaker: stop the file server, which disconnects all clients");
	texts_add(&s->plan, "Pacemaker: delete %s", all);
	texts_add(&s->notes,
		  "The shares' files, cotdb's databases and the cluster's properties stay. "
		  "A later setup serves the same shares and users. No service of systemd is "
		  "enabled again.");
	free(all);
	texts_free(&ids);
}

void undo_look(struct setup *s)
{
	const bool is_prepared = local_is_prepared();

	/* The dry run is how another node's undo asks, before it has deleted the resources */
	if (s->is_local && !s->is_dry && is_prepared && s->stage != SETUP_NEW &&
	    !cib_keeps_cotdb_off(s->cib, s->node))
		setup_lack(s, "Pacemaker still has cotdb; run cotdb setup --undo first");
	if (!s->is_local && s->stage != SETUP_NEW)
		resources_look(s);
	if (is_prepared)
		texts_add(&s->plan, "%s: restore smb.conf", s->node);
	if (s->is_local || !is_prepared || s->lacks.n > 0)
		return;
	for (size_t i = 0; i < s->cib->n_nodes; i++) {
		const struct cib_node *node = &s->cib->nodes[i];

		if (!node->is_remote && node->name != NULL &&
		    (s->stage == SETUP_NEW || !cib_keeps_cotdb_off(s->cib, node->name)))
			texts_add(&s->servers, "%s", node->name);
	}
	peers_look(s);
}

/* In one transaction. An id is a name of XML, so it has no quote. */
static int objects_delete(struct setup *s)
{
	struct texts ids = { .n = 0 };
	char *any, *xpath;
	int code;

	objects_find(s, &ids, NULL);
	any = texts_join(&ids, "' or @id='");
	xpath = text_format(
	    "/cib/configuration/*[self::resources or self::constraints]/*[@id='%s']", any);
	code =
	    command_change(s, WORDS("cibadmin", "--delete-all", "--force", "--xpath", xpath), NULL);
	free(xpath);
	free(any);
	texts_free(&ids);
	return code;
}

/* All else depends on cotdb, so Pacemaker stops it too */
int undo_resources(struct setup *s)
{
	struct texts ids = { .n = 0 };
	int code;

	if (s->stage == SETUP_NEW)
		return 0;
	for (size_t i = 0; i < s->cib->n_primitives; i++)
		if (is_ours(s->cib->primitives[i].id))
			texts_add(&ids, "%s", s->cib->primitives[i].id);
	code =
	    command_change(s,
			   WORDS("crm_resource", "--resource", LAYOUT_COTDB_CLONE, "--meta",
				 "--set-parameter", "target-role", "--parameter-value", "Stopped"),
			   NULL);
	if (code == 0 && (code = wait_for_stop(s, &ids)) == 0 && (code = objects_delete(s)) == 0)
		report_step(s, "the resources are deleted");
	texts_free(&ids);
	return code;
}
