/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * pacemaker.c: turns what was found into a wish for tools/layout, and gives the result to Pacemaker.
 *
 * The registry can be written only when cotdb runs, and smbd must not start before that. So smbd begins with
 * target-role=Stopped, beside the meta attribute HOLD, which tells that from an admin's stop.
 */
#include "config.h"
#include "setup.h"

#include <stdlib.h>
#include "daemon/cib/cib_corosync.h"
#include "daemon/cib/cib_xml.h"
#include "tools/layout/layout.h"

#define HOLD "cotdb-setup"

bool pacemaker_holds_smbd(const struct cib *cib)
{
	const struct cib_primitive *smbd = cluster_smbd(cib);

	return smbd != NULL && cib_meta(cib, smbd, HOLD).text != NULL;
}

/* A monitor has to outlast a pause that corosync tolerates. 0: the default does. */
static unsigned int monitor_timeout_s(void)
{
	struct cib_corosync corosync;
	unsigned int token_s = cib_corosync_read(&corosync) == 0 ? corosync.token_ms / 1000 : 0;

	cib_corosync_free(&corosync);
	return token_s >= LAYOUT_MONITOR_TIMEOUT_S ? token_s + LAYOUT_MONITOR_TIMEOUT_S : 0;
}

static void wish_complete(const struct cib *cib, struct layout_wish *wish)
{
	for (size_t i = 0; i < cib->n_nodes; i++)
		wish->has_remote_nodes |= cib->nodes[i].is_remote;
	for (size_t i = 0; i < cib->n_primitives; i++) {
		const struct cib_primitive *p = &cib->primitives[i];
		const char *kind;

		wish->has_remote_nodes |= p->is_in_bundle || cib_remote_node(cib, p, &kind) != NULL;
		if (p->type != NULL && strcmp(p->type, "controld") == 0)
			wish->dlm = p->clone_id;
	}
	wish->monitor_timeout_s = monitor_timeout_s();
}

/* What the admin has chosen stays */
static void properties_drop(const struct cib *cib, struct layout_plan *plan)
{
	struct layout_plan dropped = { .object = calloc(plan->n, sizeof(*plan->object)) };
	size_t kept = 0;

	if (dropped.object == NULL)
		abort();
	for (size_t i = 0; i < plan->n; i++) {
		struct layout_object *o = plan->object[i];

		if (o->kind == LAYOUT_PROPERTY && cib_property(cib, o->id) != NULL)
			dropped.object[dropped.n++] = o;
		else
			plan->object[kept++] = o;
	}
	plan->n = kept;
	layout_free(&dropped);
}

static struct layout_plan plan_make(const struct setup *s, bool is_held)
{
	const struct cib_primitive *mount = s->storage.resource;
	const struct layout_filesystem fs = { .id = mount != NULL ? attr_of(mount->xml, "id")
								  : NULL };
	struct layout_address addresses[PUBLIC_ADDRESSES_MAX];
	struct layout_anchor anchors[LAYOUT_ANCHORS_MAX];
	struct layout_plan plan = { .n = 0 };
	char *lock = storage_lock(s);
	struct layout_wish wish = {
		.is_active_passive = s->storage.is_single,
		.is_marked = true,
		.lock = lock,
		.filesystems = &fs,
		.n_filesystems = mount != NULL,
		.anchors = anchors,
		.n_anchors = mount != NULL ? layout_anchors_find(s->cib, mount, anchors) : 0,
		.has_winbindd = s->realm != NULL,
		.is_smbd_stopped = is_held,
		.addresses = addresses,
		.n_addresses = s->addresses.n,
		.voters = (const char *const *)s->voters.text,
		.n_voters = s->voters.n,
	};

	for (size_t i = 0; i < s->addresses.n; i++)
		addresses[i] = (struct layout_address){ .ip = s->addresses.of[i].text,
							.prefix = s->addresses.of[i].prefix,
							.nic = s->addresses.of[i].nic };
	wish_complete(s->cib, &wish);
	layout_cluster(&plan, &wish);
	properties_drop(s->cib, &plan);
	if (is_held)
		layout_set(
		    &layout_find(&plan, s->storage.is_single ? LAYOUT_SMBD : LAYOUT_SMBD_CLONE)
			 ->meta,
		    HOLD, "unfinished");
	free(lock);
	return plan;
}

static char *plan_text(const struct setup *s, bool is_held, enum layout_tool tool)
{
	struct layout_plan plan = plan_make(s, is_held);
	char *text = NULL;
	size_t size;
	FILE *out = open_memstream(&text, &size);

	if (out == NULL)
		abort();
	if (tool == LAYOUT_PCS)
		layout_print_begin(out, tool);
	layout_print(out, &plan, tool);
	if (tool == LAYOUT_PCS)
		layout_print_end(out, tool);
	if (fclose(out) != 0)
		abort();
	layout_free(&plan);
	return text;
}

char *pacemaker_commands(const struct setup *s)
{
	return plan_text(s, false, s->is_pcs ? LAYOUT_PCS : LAYOUT_CRM);
}

bool pacemaker_is_address_id(const char *id)
{
	return cib_pattern_matches(LAYOUT_IPS_PATTERN, id);
}

/* cibadmin would merge two objects of one id, and the rules for addresses would apply to any that has such a name */
static void ids_look(struct setup *s, const struct layout_plan *plan, const xmlNode *parent)
{
	FOR_EACH_CHILD (n, parent, NULL) {
		const char *id = attr_of(n, "id");

		if (id != NULL && !is_element(n, "resource_ref") &&
		    (layout_find(plan, id) != NULL || pacemaker_is_address_id(id)))
			setup_lack(
			    s, "Pacemaker has a %s already, and setup needs that name; rename it",
			    id);
		ids_look(s, plan, n);
	}
}

static void plan_describe(struct setup *s, const struct layout_plan *plan)
{
	char *servers = texts_join(&s->servers, ", "), *voters = texts_join(&s->voters, ", ");
	char *lock = storage_lock(s);
	const struct cib_primitive *mount = s->storage.resource;

	if (s->storage.is_single)
		texts_add(&s->plan, "Pacemaker: run cotdb on %s, and smbd where %s mounts %s",
			  servers, mount->id, s->storage.folder);
	else
		texts_add(&s->plan, "Pacemaker: run cotdb and smbd on %s%s%s, with the lock %s",
			  servers, mount != NULL ? ", after " : "", mount != NULL ? mount->id : "",
			  lock);
	if (s->voters.n > 0)
		texts_add(&s->plan, "Pacemaker: keep them off %s", voters);
	for (size_t i = 0; i < s->addresses.n; i++)
		texts_add(&s->plan, "Pacemaker: add the address %s/%u on %s",
			  s->addresses.of[i].text, s->addresses.of[i].prefix,
			  s->addresses.of[i].nic);
	for (size_t i = 0; i < plan->n; i++)
		if (plan->object[i]->kind == LAYOUT_PROPERTY)
			texts_add(&s->plan, "Pacemaker: set %s=%s", plan->object[i]->id,
				  plan->object[i]->value);
	free(lock);
	free(voters);
	free(servers);
}

static void held_look(struct setup *s)
{
	bool is_member = cib_is_true(cib_param(cluster_smbd(s->cib), "winbindd").text, false);

	if (is_member != (s->realm != NULL))
		setup_lack(s, "setup was begun %s --join; continue so, or run cotdb setup --undo",
			   is_member ? "with" : "without");
	texts_add(&s->plan, "Pacemaker: start smbd, which an interrupted setup has left stopped");
}

void pacemaker_look(struct setup *s)
{
	struct layout_plan plan;
	char *problem;

	if (s->stage == SETUP_HELD)
		held_look(s);
	if (s->stage != SETUP_NEW)
		return;
	plan = plan_make(s, true);
	problem = layout_problem(&plan, !s->is_dry  ? LAYOUT_XML
					: s->is_pcs ? LAYOUT_PCS
						    : LAYOUT_CRM);
	if (problem != NULL)
		setup_lack(s, "%s", problem);
	ids_look(s, &plan, cib_configuration(s->cib));
	plan_describe(s, &plan);
	free(problem);
	layout_free(&plan);
}

int pacemaker_configure(struct setup *s)
{
	char *xml = plan_text(s, true, LAYOUT_XML);
	int code = command_change(s,
				  WORDS("cibadmin", "--modify", "--allow-create", "--scope",
					"configuration", "--xml-pipe"),
				  xml);

	free(xml);
	if (code == 0)
		report_step(s, "Pacemaker is configured");
	return code;
}

int pacemaker_release(struct setup *s)
{
	static const char both[] = "//meta_attributes[nvpair/@name='" HOLD "']/nvpair[@name='" HOLD
				   "' or @name='target-role']";

	return command_change(s, WORDS("cibadmin", "--delete-all", "--force", "--xpath", both),
			      NULL);
}
