/* SPDX-License-Identifier: GPL-3.0-or-later */
/* check_whole.c: the state that the cluster has to reach when the faults are over */
#include <string.h>
#include "daemon/core/records/record.h" /* what is known to have ended, and traces */
#include "scenario.h"

bool check_is_whole(struct sim *s, const char **why)
{
	struct core_status first = { 0 }, status;

	*why = "corosync is not one ring";
	if (!corosync_is_whole(s))
		return false;
	for (uint32_t i = 0; i < s->n; i++) {
		struct vengine *e = s->node[i].engine;

		*why = "a node is still to be fenced";
		if (s->node[i].is_unclean || s->fencings_now > 0)
			return false;
		*why = "an engine does not run";
		if (e == NULL || !vengine_can_run(e) || e->is_leaving ||
		    !vnode_has_daemon(&s->node[i]) ||
		    supervise_state(s->node[i].supervisor.supervise) != SUPERVISE_RUNNING)
			return false;
		core_status(e->core, &status);
		*why = "a node is not active";
		if (!status.is_active || status.view != CORE_VIEW_ACTIVE)
			return false;
		*why = "a sweep is not done";
		if (status.is_recovering)
			return false;
		*why = "a node is frozen";
		if (status.is_frozen)
			return false;
		/* A link that has healed a moment ago may still cost one of its ends an eviction */
		*why = "a node reports that it cannot exchange data";
		if (e->core->view->told_cut.n > 0)
			return false;
		if (i == 0)
			first = status;
		*why = "generation or leader differ";
		if (status.generation != first.generation ||
		    !pnn_equal(status.leader, first.leader))
			return false;
		*why = "a node does not know of another that it is active";
		for (uint32_t k = 0; k < s->n; k++) {
			if (!core_node_is_active(e->core, pnn_of(k)))
				return false;
		}
		*why = "an engine runs whose fencing would count again";
		for (uint32_t k = 0; k < s->n; k++) {
			const struct vengine *v = s->node[k].engine;

			if (v != NULL &&
			    fact_known(e->core, (struct incarnation){ { k }, v->boot_id }))
				return false;
		}
		*why = "the persistent database is not attached";
		if (!e->replica.is_attached)
			return false;
		*why = "a database is not attached";
		for (uint32_t d = 0; d < s->dbs; d++) {
			if (!e->is_attached[d])
				return false;
		}
	}
	return check_detach(s, why) && check_wipe(s, why);
}

bool check_is_whole_but_cut(struct sim *s, const char **why)
{
	struct core_status status;
	uint32_t generation = 0;
	bool is_active[SIM_NODES] = { 0 };

	if (vfloors_await_kept_out(s))
		return true;
	*why = "corosync is not one ring";
	if (!corosync_is_whole(s))
		return false;
	for (uint32_t i = 0; i < s->n; i++) {
		struct vengine *e = s->node[i].engine;

		*why = "a node is still to be fenced";
		if (s->node[i].is_unclean || s->fencings_now > 0)
			return false;
		*why = "an engine does not run";
		if (e == NULL || !vengine_can_run(e) || e->is_leaving ||
		    !vnode_has_daemon(&s->node[i]) ||
		    supervise_state(s->node[i].supervisor.supervise) != SUPERVISE_RUNNING)
			return false;
		core_status(e->core, &status);
		is_active[i] = status.is_active && status.view == CORE_VIEW_ACTIVE;
		*why = "a node is neither active nor kept out";
		if (!is_active[i] && status.reason != REASON_NO_LINK)
			return false;
		*why = "a sweep is not done, or a node is frozen";
		if (status.is_recovering || status.is_frozen)
			return false;
		*why = "generations differ";
		if (is_active[i] && generation != 0 && status.generation != generation)
			return false;
		generation = is_active[i] ? status.generation : generation;
	}
	*why = "nobody is active";
	if (generation == 0)
		return false;
	for (uint32_t i = 0; i < s->n; i++) {
		bool is_cut = false;

		for (uint32_t k = 0; k < s->n; k++)
			is_cut |= is_active[k] && (s->is_blocked[i][k] || s->is_blocked[k][i]);
		*why =
		    is_cut ? "two that exchange no data are active" : "one is kept out for nothing";
		if (is_active[i] == is_cut)
			return false;
	}
	return true;
}

bool check_is_whole_but(struct sim *s, uint32_t out, const char **why)
{
	struct core_status status;
	uint32_t generation = 0;

	for (uint32_t i = 0; i < s->n; i++) {
		struct vengine *e = s->node[i].engine;

		if ((out & 1U << i) != 0)
			continue;
		*why = "an engine does not run";
		if (e == NULL || !vengine_can_run(e))
			return false;
		core_status(e->core, &status);
		*why = "a node is not active, or has not recovered";
		if (!status.is_active || status.view != CORE_VIEW_ACTIVE || status.is_recovering)
			return false;
		*why = "a node counts as active that has to be out";
		for (uint32_t k = 0; k < s->n; k++)
			if ((out & 1U << k) != 0 && core_node_is_active(e->core, pnn_of(k)))
				return false;
		*why = "generations differ";
		if (generation != 0 && status.generation != generation)
			return false;
		generation = status.generation;
	}
	return true;
}

static bool owned_is_key(struct sim *s, uint32_t db, uint32_t key)
{
	bool is_copied = false;

	if (s->loser[db][key].engine != NULL)
		return true; /* until somebody asks for it */
	for (uint32_t i = 0; i < s->n; i++) {
		const struct vrecord *r = vrecord_of(s->node[i].engine, db, key);

		if (r->is_present && r->header.dmaster.v == s->node[i].pnn)
			return true;
		/* an empty one may be left of a record that was deleted */
		is_copied |= r->is_present && (r->n > 0 || !s->has_vacuum);
	}
	return !is_copied;
}

bool check_is_owned(struct sim *s, const char **why)
{
	for (uint32_t d = 0; d < s->files; d++) {
		for (uint32_t k = 0; k < s->keys; k++) {
			*why = s->key_name[k];
			if (!owned_is_key(s, d, k))
				return false;
		}
	}
	return true;
}

static bool vacuumed_is_key(struct sim *s, uint32_t db, uint32_t key)
{
	bool is_full = false, is_copied = false;

	for (uint32_t i = 0; i < s->n; i++) {
		struct vengine *e = s->node[i].engine;
		const struct vrecord *r = vrecord_of(e, db, key);

		is_copied |=
		    e->core != NULL &&
		    location_trace_is_known(e->core, e->file.db[db].db_id,
					    slice_of(s->key_name[key], strlen(s->key_name[key])));
		if (!r->is_present)
			continue;
		is_copied = true;
		is_full |= r->header.dmaster.v == s->node[i].pnn && r->n > 0;
	}
	return is_full || !is_copied;
}

bool check_is_vacuumed(struct sim *s, uint32_t dbs, const char **why)
{
	for (uint32_t d = 0; d < dbs; d++) {
		for (uint32_t k = 0; k < s->keys; k++) {
			*why = s->key_name[k];
			if (!vacuumed_is_key(s, d, k))
				return false;
		}
	}
	return true;
}

static bool properties_agree(struct sim *s)
{
	struct core_db_info first, info;

	for (size_t i = 0; core_db_info(s->node[0].engine->core, i, &first) == 0; i++)
		for (uint32_t n = 1; n < s->n; n++)
			for (size_t k = 0; core_db_info(s->node[n].engine->core, k, &info) == 0;
			     k++)
				if (info.db_id == first.db_id && info.flags != first.flags)
					return false;
	return true;
}

/* A client's attach may just be on its way to some of the nodes */
void check_properties(struct sim *s)
{
	if (!properties_agree(s) &&
	    !sim_run_until(s, s->now_us + 1000ULL * s->timeout_ms, properties_agree))
		sim_fail(s, "attach", "nodes have a database with different flags");
}
