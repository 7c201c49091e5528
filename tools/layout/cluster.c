/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * cluster.c: the resources of a correct cluster, and what ties them together (layout.h). doc/configure.md and
 * doc/filesystems.md have the reasons for the values.
 */
#include "config.h"
#include "plan.h"

#include <stdlib.h>
#include <string.h>
#include "tools/common/text_list.h"

#define DLM "p_dlm"
/* This score outweighs the stickiness of a filesystem and of all addresses together. A mandatory colocation would also
 * stop the filesystem whenever cotdb is stopped on all nodes. */
#define ANCHOR_SCORE "500000"

static unsigned int or_else(unsigned int value, unsigned int dflt)
{
	return value != 0 ? value : dflt;
}

struct layout_object *layout_clone(struct layout_plan *plan, const char *id, const char *inner,
				   long most)
{
	struct layout_object *o = layout_add(plan, LAYOUT_CLONE, id);
	char text[24];

	layout_member(o, inner);
	layout_set(&o->meta, "interleave", "true");
	(void)snprintf(text, sizeof(text), "%ld", most);
	if (most > 0)
		layout_set(&o->meta, "clone-max", text);
	return o;
}

/* Makes the second resource start after the first, and on the same node. The names are for the ids: o_fs_cotdb and
 * l_cotdb_fs. */
static void order_and_colocate(struct layout_plan *plan, const char *first, const char *first_name,
			       const char *then, const char *then_name, bool is_promoted)
{
	char *order = text_format("o_%s_%s", first_name, then_name),
	     *place = text_format("l_%s_%s", then_name, first_name);

	layout_order(plan, order, "Mandatory", first, then)->is_promoted = is_promoted;
	layout_colocation(plan, place, then, first)->is_promoted = is_promoted;
	free(order);
	free(place);
}

static void params_add(struct layout_object *o, const struct layout_setting *list, size_t n)
{
	for (size_t i = 0; i < n; i++)
		layout_set(&o->params, list[i].name, list[i].value);
}

/* ---- filesystems ---- */

struct fs_names {
	char stem[24], primitive[32], group[32], clone[32];
};

/* The ids of the spec's filesystem i: fs, p_fs, g_fs and c_fs, and then fs2 and so on */
static struct fs_names fs_names(size_t i)
{
	struct fs_names names = { .stem = "fs" };

	if (i > 0)
		(void)snprintf(names.stem, sizeof(names.stem), "fs%zu", i + 1);
	(void)snprintf(names.primitive, sizeof(names.primitive), "p_%s", names.stem);
	(void)snprintf(names.group, sizeof(names.group), "g_%s", names.stem);
	(void)snprintf(names.clone, sizeof(names.clone), "c_%s", names.stem);
	return names;
}

static bool is_type(const struct layout_filesystem *fs, const char *one, const char *other)
{
	return fs->id == NULL && (strcmp(fs->fstype, one) == 0 || strcmp(fs->fstype, other) == 0);
}

static bool needs_dlm(const struct layout_spec *spec, const struct layout_filesystem *fs)
{
	return !spec->is_active_passive && is_type(fs, "gfs2", "ocfs2");
}

static void dlm_primitive(struct layout_plan *plan)
{
	struct layout_object *o = layout_primitive(plan, DLM, "ocf:pacemaker:controld");

	layout_start_stop(o, 90, 100);
	layout_monitor(o, LAYOUT_MONITOR_S, LAYOUT_MONITOR_TIMEOUT_S)->is_fenced = true;
}

static void fs_primitive(struct layout_plan *plan, const struct layout_filesystem *fs,
			 const char *id)
{
	struct layout_object *o = layout_primitive(plan, id, "ocf:heartbeat:Filesystem");

	layout_set(&o->params, "device", fs->device);
	layout_set(&o->params, "directory", fs->directory);
	layout_set(&o->params, "fstype", fs->fstype);
	if (fs->options != NULL)
		layout_set(&o->params, "options", fs->options);
	layout_start_stop(o, 120, 120);
	layout_monitor(o, LAYOUT_MOUNT_MONITOR_S, LAYOUT_MOUNT_TIMEOUT_S);
	layout_set(&o->meta, "failure-timeout", LAYOUT_FAILURE_TIMEOUT);
}

/* A new DLM is grouped with the first filesystem that needs it. The other filesystems depend on that group's clone. */
void layout_filesystems(struct layout_plan *plan, const struct layout_spec *spec)
{
	const char *dlm = spec->dlm;

	for (size_t i = 0; i < spec->n_filesystems; i++) {
		const struct layout_filesystem *fs = &spec->filesystems[i];
		bool makes_dlm = needs_dlm(spec, fs) && dlm == NULL;
		struct fs_names names = fs_names(i);
		struct layout_object *group;

		if (fs->id != NULL)
			continue;
		if (makes_dlm)
			dlm_primitive(plan);
		fs_primitive(plan, fs, names.primitive);
		if (makes_dlm) {
			group = layout_add(plan, LAYOUT_GROUP_OF, names.group);
			layout_member(group, DLM);
			layout_member(group, names.primitive);
			dlm = layout_clone(plan, names.clone, names.group, 0)->id;
		} else if (!spec->is_active_passive) {
			(void)layout_clone(plan, names.clone, names.primitive, 0);
			if (needs_dlm(spec, fs))
				order_and_colocate(plan, dlm, "dlm", names.clone, names.stem,
						   false);
		}
	}
}

/* Adds the constraints with the spec's filesystems, from index `first` on */
static void filesystems_tie(struct layout_plan *plan, const struct layout_spec *spec, size_t first,
			    bool is_for_shares, const char *id, const char *name)
{
	for (size_t i = first; i < spec->n_filesystems; i++) {
		const struct layout_filesystem *fs = &spec->filesystems[i];
		struct fs_names names = fs_names(i);

		if (fs->is_for_shares == is_for_shares)
			order_and_colocate(plan, fs->id != NULL ? fs->id : names.clone, names.stem,
					   id, name, false);
	}
}

/* ---- the rest ---- */

static void property_add(struct layout_plan *plan, const char *name, const char *value)
{
	layout_add(plan, LAYOUT_PROPERTY, name)->value = text_copy(value);
}

void layout_properties(struct layout_plan *plan, const struct layout_spec *spec)
{
	bool has_dlm = spec->dlm != NULL;

	for (size_t i = 0; i < spec->n_filesystems; i++)
		has_dlm |= needs_dlm(spec, &spec->filesystems[i]);
	property_add(plan, "transition-delay", "300ms");
	if (has_dlm)
		property_add(plan, "no-quorum-policy", "freeze");
}

static void cotdb_add(struct layout_plan *plan, const struct layout_spec *spec)
{
	struct layout_object *o =
	    layout_primitive(plan, layout_ids(spec).cotdb, "ocf:cotdb:cotdbd");

	if (spec->lock != NULL)
		layout_set(&o->params, "recovery_lock", spec->lock);
	params_add(o, spec->cotdb_params, spec->n_cotdb_params);
	layout_start_stop(o, or_else(spec->start_s, LAYOUT_START_S),
			  or_else(spec->stop_s, LAYOUT_STOP_S));
	layout_monitor(o, LAYOUT_MONITOR_S,
		       or_else(spec->monitor_timeout_s, LAYOUT_MONITOR_TIMEOUT_S))
	    ->is_fenced = true;
	layout_set(&o->meta, "failure-timeout", LAYOUT_FAILURE_TIMEOUT);
	layout_mark(o, spec);
	(void)layout_clone(plan, layout_ids(spec).cotdb_clone, layout_ids(spec).cotdb,
			   spec->clone_max);
}

void layout_cotdb(struct layout_plan *plan, const struct layout_spec *spec)
{
	cotdb_add(plan, spec);
	if (!spec->is_active_passive)
		filesystems_tie(plan, spec, 0, false, layout_ids(spec).cotdb_clone, "cotdb");
}

static void smbd_add(struct layout_plan *plan, const struct layout_spec *spec)
{
	struct layout_object *o = layout_primitive(plan, layout_ids(spec).smbd, "ocf:cotdb:smbd");

	if (spec->has_winbindd)
		layout_set(&o->params, "winbindd", "true");
	params_add(o, spec->smbd_params, spec->n_smbd_params);
	layout_start_stop(o, LAYOUT_START_S, LAYOUT_STOP_S);
	/* smbd's monitor has to outlast the same pauses of corosync as cotdb's */
	(void)layout_monitor(o, or_else(spec->smbd_monitor_s, LAYOUT_MONITOR_S),
			     spec->monitor_timeout_s > LAYOUT_SMBD_TIMEOUT_S
				 ? spec->monitor_timeout_s
				 : LAYOUT_SMBD_TIMEOUT_S);
	layout_set(&o->meta, "failure-timeout", LAYOUT_FAILURE_TIMEOUT);
	layout_mark(o, spec);
	if (!spec->is_active_passive)
		o = layout_clone(plan, layout_ids(spec).smbd_clone, layout_ids(spec).smbd,
				 spec->clone_max);
	if (spec->is_smbd_stopped)
		layout_set(&o->meta, "target-role", "Stopped");
}

void layout_smbd(struct layout_plan *plan, const struct layout_spec *spec)
{
	smbd_add(plan, spec);
	if (spec->is_active_passive)
		return;
	order_and_colocate(plan, layout_ids(spec).cotdb_clone, "cotdb", layout_ids(spec).smbd_clone,
			   "smbd", false);
	filesystems_tie(plan, spec, 0, true, layout_ids(spec).smbd_clone, "smbd");
}

static void stack_tie(struct layout_plan *plan, const struct layout_spec *spec,
		      enum layout_kind kind, const char *id, const char *score,
		      const char *filesystem)
{
	struct layout_object *o = layout_add(plan, kind, id);

	o->score = text_copy(score);
	layout_member(o, filesystem);
	layout_member(o, layout_ids(spec).cotdb_clone);
	layout_member(o, layout_ids(spec).smbd_clone);
}

/* Adds cotdb and smbd on the spec's first filesystem, with one order and one colocation for all three */
static void stack_add(struct layout_plan *plan, const struct layout_spec *spec)
{
	struct fs_names names = fs_names(0);
	const char *id = spec->filesystems[0].id != NULL ? spec->filesystems[0].id : names.clone;

	cotdb_add(plan, spec);
	smbd_add(plan, spec);
	stack_tie(plan, spec, LAYOUT_ORDER, "o_stack", "Mandatory", id);
	stack_tie(plan, spec, LAYOUT_COLOCATION, "l_stack", "INFINITY", id);
	filesystems_tie(plan, spec, 1, false, layout_ids(spec).cotdb_clone, "cotdb");
	filesystems_tie(plan, spec, 1, true, layout_ids(spec).smbd_clone, "smbd");
}

static void anchor_tie(struct layout_plan *plan, const struct layout_spec *spec, size_t i,
		       struct layout_anchor anchor)
{
	char *id = i == 0 ? text_copy("l_storage_cotdb") : text_format("l_storage%zu_cotdb", i + 1);
	struct layout_object *o =
	    layout_colocation(plan, id, anchor.id, layout_ids(spec).cotdb_clone);

	free(o->score);
	o->score = text_copy(ANCHOR_SCORE);
	o->role = anchor.role != NULL ? text_copy(anchor.role) : NULL;
	free(id);
}

/* The group follows the storage, so the storage has to prefer a node that runs cotdb. Pacemaker already takes into
 * account where the group's own members cannot run. */
static void anchors_tie(struct layout_plan *plan, const struct layout_spec *spec)
{
	for (size_t i = 0; i < spec->n_anchors; i++)
		if (strcmp(spec->anchors[i].id, layout_ids(spec).group) != 0)
			anchor_tie(plan, spec, i, spec->anchors[i]);
	for (size_t i = 0; i < spec->n_filesystems && spec->n_anchors == 0; i++) {
		const struct layout_filesystem *fs = &spec->filesystems[i];

		if (fs->id != NULL)
			anchor_tie(plan, spec, i,
				   (struct layout_anchor){ fs->id,
							   fs->is_promotable ? "Promoted" : NULL });
	}
}

/* Adds the group that fails over as a whole between active and passive nodes */
static void group_add(struct layout_plan *plan, const struct layout_spec *spec)
{
	struct layout_object *o = layout_add(plan, LAYOUT_GROUP_OF, layout_ids(spec).group);
	char **ids = layout_address_ids(spec);

	for (size_t i = 0; i < spec->n_filesystems; i++) {
		const struct layout_filesystem *fs = &spec->filesystems[i];
		struct fs_names names = fs_names(i);

		if (fs->id == NULL)
			layout_member(o, names.primitive);
		else
			order_and_colocate(plan, fs->id, names.stem, layout_ids(spec).group,
					   "files", fs->is_promotable);
	}
	layout_member(o, layout_ids(spec).smbd);
	for (size_t i = 0; i < spec->n_addresses; i++)
		layout_member(o, ids[i]);
	order_and_colocate(plan, layout_ids(spec).cotdb_clone, "cotdb", layout_ids(spec).group,
			   "files", false);
	anchors_tie(plan, spec);
	text_list_free(ids, spec->n_addresses);
}

static struct layout_object *ban_add(struct layout_plan *plan, const char *id,
				     const char *attribute, const char *comparison,
				     const char *value)
{
	struct layout_object *o = layout_rule(plan, id, "-INFINITY", attribute, comparison, value);

	o->is_never_probed = true;
	return o;
}

struct layout_object *layout_remote_ban(struct layout_plan *plan, const char *id,
					const char *resource)
{
	struct layout_object *o = ban_add(plan, id, "#kind", "ne", "cluster");

	if (resource != NULL)
		layout_member(o, resource);
	return o;
}

/* The bans cover the clones that the plan has so far, and the resources that serve clients. A banned node may lack the
 * agents, so nothing is probed there. */
void layout_bans(struct layout_plan *plan, const struct layout_spec *spec)
{
	char **addresses = layout_address_ids(spec), **ids = NULL, *pattern;
	size_t n = 0;

	for (size_t i = 0; i < plan->n; i++)
		if (plan->object[i]->kind == LAYOUT_CLONE)
			text_list_add(&ids, &n, "%s", plan->object[i]->id);
	if (spec->is_active_passive)
		text_list_add(&ids, &n, "%s", layout_ids(spec).group);
	for (size_t i = 0; i < spec->n_addresses && !spec->is_active_passive; i++)
		text_list_add(&ids, &n, "%s", addresses[i]);
	pattern = layout_pattern(ids, n);
	for (size_t i = 0; i < spec->n_voters; i++) {
		char id[32];

		(void)snprintf(id, sizeof(id), "l_voter%zu", i + 1);
		ban_add(plan, id, "#uname", "eq", spec->voters[i])->pattern = text_copy(pattern);
	}
	if (spec->has_remote_nodes)
		layout_remote_ban(plan, "l_kind", NULL)->pattern = text_copy(pattern);
	text_list_free(addresses, spec->n_addresses);
	text_list_free(ids, n);
	free(pattern);
}

void layout_cluster(struct layout_plan *plan, const struct layout_spec *spec)
{
	layout_properties(plan, spec);
	layout_filesystems(plan, spec);
	if (spec->is_active_passive || spec->n_filesystems == 0 ||
	    spec->filesystems[0].is_for_shares) {
		layout_cotdb(plan, spec);
		layout_smbd(plan, spec);
	} else {
		stack_add(plan, spec);
	}
	layout_addresses(plan, spec);
	if (spec->is_active_passive)
		group_add(plan, spec);
	layout_bans(plan, spec);
}

/* What starts after an address stops before it. Optional: an address that moves alone leaves the clone as it is. */
void layout_witness(struct layout_plan *plan, const struct layout_spec *spec)
{
	struct layout_object *o = layout_primitive(plan, "p_witness", "ocf:cotdb:witness");
	char **ids = layout_address_ids(spec);

	layout_start_stop(o, 20, 20);
	(void)layout_monitor(o, 60, 20);
	(void)layout_clone(plan, "c_witness", "p_witness", spec->clone_max);
	(void)layout_colocation(plan, "l_witness_smbd", "c_witness", layout_ids(spec).smbd_clone);
	for (size_t i = 0; i < spec->n_addresses; i++) {
		char *id = text_format("o_%s_witness", ids[i] + (strncmp(ids[i], "p_", 2) ? 0 : 2));

		(void)layout_order(plan, id, "Optional", ids[i], "c_witness");
		free(id);
	}
	text_list_free(ids, spec->n_addresses);
}

/* Uses Pacemaker's default times for systemd services. nmbd directs clients to its own node, so it runs only where
 * smbd does. */
void layout_nmbd(struct layout_plan *plan, const struct layout_spec *spec, const char *agent)
{
	struct layout_object *o = layout_primitive(plan, "p_nmbd", agent);

	layout_start_stop(o, 100, 100);
	(void)layout_monitor(o, 60, 100);
	layout_set(&o->meta, "failure-timeout", LAYOUT_FAILURE_TIMEOUT);
	(void)layout_clone(plan, "c_nmbd", "p_nmbd", spec->clone_max);
	(void)layout_order(plan, "o_cotdb_nmbd", "Mandatory", layout_ids(spec).cotdb_clone,
			   "c_nmbd");
	(void)layout_colocation(plan, "l_nmbd_smbd", "c_nmbd", layout_ids(spec).smbd_clone);
}
