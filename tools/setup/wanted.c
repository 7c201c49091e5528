/* SPDX-License-Identifier: GPL-3.0-or-later */
/* wanted.c: describes the wanted cluster to tools/layout: what was asked for, and what the cluster has already */
#include "config.h"
#include "compare.h"

#include <stdlib.h>
#include "lib/cib/cib_corosync.h"
#include "tools/common/address_agent.h"

/* A monitor has to outlast a pause that corosync tolerates. 0: the default does. */
static unsigned int monitor_timeout_s(void)
{
	struct cib_corosync corosync;
	unsigned int token_s = cib_corosync_read(&corosync) == 0 ? corosync.token_ms / 1000 : 0;

	cib_corosync_free(&corosync);
	return token_s >= LAYOUT_MONITOR_TIMEOUT_S ? token_s + LAYOUT_MONITOR_TIMEOUT_S : 0;
}

static void surroundings_describe(const struct cib *cib, struct layout_spec *spec)
{
	for (size_t i = 0; i < cib->n_nodes; i++)
		spec->has_remote_nodes |= cib->nodes[i].is_remote;
	for (size_t i = 0; i < cib->n_primitives; i++) {
		const struct cib_primitive *p = &cib->primitives[i];
		const char *kind;

		spec->has_remote_nodes |= p->is_in_bundle || cib_remote_node(cib, p, &kind) != NULL;
		if (is_same(p->type, "controld"))
			spec->dlm = p->clone_id;
	}
	spec->monitor_timeout_s = monitor_timeout_s();
}

/* The admin may have renamed any of them */
static struct layout_ids ids_find(const struct setup *s)
{
	const struct cib_primitive *cotdb = s->owned.cotdb, *smbd = s->owned.smbd;
	struct layout_ids ids = { .cotdb = cotdb != NULL ? cotdb->id : NULL,
				  .cotdb_clone = cotdb != NULL ? cotdb->clone_id : NULL,
				  .smbd = smbd != NULL ? smbd->id : NULL,
				  .smbd_clone = smbd != NULL ? smbd->clone_id : NULL,
				  .group = smbd != NULL ? smbd->group_id : NULL };

	for (size_t i = 0; i < s->cib->n_primitives && smbd == NULL; i++)
		if (s->owned.is_own[i] && ids.group == NULL)
			ids.group = s->cib->primitives[i].group_id;
	return ids;
}

/* The existing addresses come first, in the CIB's order. ids owns the names of the new ones. Returns their number. */
static size_t addresses_list(const struct setup *s, struct layout_address *list, struct texts *ids)
{
	unsigned int number = 0;
	char id[32];
	size_t n = 0;

	for (size_t i = 0; i < s->cib->n_primitives; i++) {
		const struct cib_primitive *p = &s->cib->primitives[i];
		const char *prefix = cib_param(p, "cidr_netmask").text;

		if (s->owned.is_own[i] && cib_is_address(p))
			list[n++] = (struct layout_address){
				p->id, cib_param(p, cib_address_param(p)).text,
				prefix != NULL ? (unsigned int)strtoul(prefix, NULL, 10) : 0,
				.exists = true
			};
	}
	for (const struct service_address *a = s->new_addresses.of;
	     a < s->new_addresses.of + s->new_addresses.n; a++) {
		do
			(void)snprintf(id, sizeof(id), "p_ip%u", ++number);
		while (edit_has_id(s->cib->doc, id));
		texts_add(ids, "%s", id);
		list[n++] = (struct layout_address){ ids->text[ids->n - 1], a->text, a->prefix,
						     a->nic, false };
	}
	return n;
}

/* The addresses keep their start order while smbd runs somewhere without the node attribute that the rules ask for */
static bool needs_start_order(const struct setup *s)
{
	const struct cib_primitive *smbd = s->owned.smbd;

	if (smbd == NULL || smbd->clone_id == NULL || cib_smbd_is_announced(s->cib, smbd))
		return false;
	for (size_t i = 0; i < s->cib->n_primitives; i++)
		if (s->owned.is_own[i] && cib_has_ready_rule(s->cib, &s->cib->primitives[i], smbd))
			return false;
	return true;
}

/* An existing address is wanted as it is; resources.c gives it its mark and a failure-timeout */
static void addresses_keep(struct layout_plan *plan, const struct layout_spec *spec)
{
	for (size_t i = 0; i < spec->n_addresses; i++)
		if (spec->addresses[i].exists)
			(void)layout_add(plan, LAYOUT_PRIMITIVE, spec->addresses[i].id);
}

/* Whether cotdb or smbd is in another kind of group or clone than the layout has */
static bool is_rearranged(const struct setup *s, bool is_pair)
{
	const struct cib_primitive *cotdb = s->owned.cotdb, *smbd = s->owned.smbd;

	return (cotdb != NULL && cotdb->group_id != NULL) ||
	       (smbd != NULL && (is_pair ? smbd->clone_id : smbd->group_id) != NULL);
}

/* Leaves only the objects that do not depend on how the resources are grouped */
static void arrangement_drop(struct layout_plan *plan)
{
	struct layout_plan dropped = { .object = allocated(calloc(plan->n + 1, sizeof(void *))) };
	size_t n_left = 0;

	for (size_t i = 0; i < plan->n; i++) {
		struct layout_object *o = plan->object[i];

		if (o->kind == LAYOUT_PROPERTY || o->kind == LAYOUT_PRIMITIVE ||
		    o->kind == LAYOUT_LOCATION)
			plan->object[n_left++] = o;
		else
			dropped.object[dropped.n++] = o;
	}
	plan->n = n_left;
	layout_free(&dropped);
}

struct layout_plan wanted_objects(struct setup *s)
{
	const struct cib_primitive *mount = s->base.resource;
	const struct layout_filesystem fs = { .id = mount != NULL ? attr_of(mount->xml, "id")
								  : NULL };
	struct layout_address *addresses =
	    allocated(calloc(s->cib->n_primitives + s->new_addresses.n + 1, sizeof(*addresses)));
	struct layout_anchor anchors[LAYOUT_ANCHORS_MAX];
	struct layout_plan plan = { .n = 0 };
	struct texts ids = { .n = 0 };
	char *lock = storage_lock(s);
	struct layout_spec spec = {
		.is_active_passive = s->base.is_single,
		.is_marked = true,
		.ids = ids_find(s),
		.lock = lock,
		.filesystems = &fs,
		.anchors = anchors,
		.n_anchors = mount != NULL ? layout_anchors_find(s->cib, mount, anchors) : 0,
		.has_winbindd = s->realm != NULL || s->takeover.realm != NULL,
		.cotdb_params = &(const struct layout_setting){ "keep_connections", "true" },
		.n_cotdb_params = s->keeps_connections && s->owned.cotdb == NULL,
		.addresses = addresses,
		.has_link_check =
		    s->new_addresses.n > 0 && address_agent_link_check() != LINK_CHECK_ABSENT,
		.has_start_order = needs_start_order(s),
		.voters = (const char *const *)s->voters.text,
		.n_voters = s->voters.n,
	};

	spec.n_filesystems = mount != NULL && !is_same(fs.id, spec.ids.group);
	spec.n_addresses = addresses_list(s, addresses, &ids);
	surroundings_describe(s->cib, &spec);
	addresses_keep(&plan, &spec);
	layout_cluster(&plan, &spec);
	if (is_rearranged(s, spec.is_active_passive)) {
		arrangement_drop(&plan);
		texts_add(&s->kept, "Pacemaker: the groups and clones that cotdb and smbd are in, "
				    "with their orders and colocations");
	}
	texts_free(&ids);
	free(addresses);
	free(lock);
	return plan;
}
