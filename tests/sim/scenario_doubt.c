/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * scenario_doubt.c: one node is lost while clients work, and its fencing fails for as long as the others need to show
 * that they serve every record that it cannot have (R11). It has no power, is cut off, or has not even noticed.
 */
#include <string.h>
#include "daemon/core/records/record.h" /* where a lost packet was to go */
#include "scenario.h"

static struct vengine *survivor_at(struct sim *s, uint32_t i)
{
	return s->node[(s->doubted->pnn + 1 + i % (s->n - 1)) % s->n].engine;
}

static bool survivors_serve(struct sim *s)
{
	struct core_status status;

	for (uint32_t i = 0; i + 1 < s->n; i++) {
		if (survivor_at(s, i) == NULL || !vengine_serves(survivor_at(s, i)))
			return false;
		core_status(survivor_at(s, i)->core, &status);
		if (!status.doubt.is_counted || status.doubt.lost.v != s->doubted->pnn)
			return false;
	}
	return true;
}

/* Whether the record may have to wait for the lost node */
static bool record_is_in_doubt(struct sim *s, uint32_t db, uint32_t key)
{
	const struct slice name = slice_of(s->key_name[key], strlen(s->key_name[key]));
	bool has_trace = s->loser[db][key].engine != NULL, has_owner = false;

	for (uint32_t i = 0; i + 1 < s->n; i++) {
		struct vengine *e = survivor_at(s, i);
		const uint32_t db_id = e->file.db[db].db_id;
		const struct vrecord *r = vrecord_of(e, db, key);
		const struct location *l = location_known(e->core, db_id, name);
		const struct keystate *k =
		    keystate_find(e->core, core_hash(db_id, name), db_id, name);
		const bool is_owner = r->is_present && r->header.dmaster.v == e->node->pnn;

		if ((l != NULL && l->holder == s->doubted->pnn) || (k != NULL && k->push != NULL) ||
		    (is_owner && (r->header.flags & RECORD_IS_LENT) != 0))
			return true;
		has_owner |= is_owner;
		has_trace |= r->is_present || location_trace_is_known(e->core, db_id, name) ||
			     (l != NULL && l->is_definitive && !l->is_sole);
	}
	return has_trace && !has_owner;
}

/* Clients that wait with good reason give up. True: no other one is still waiting or working. */
static bool survivors_are_answered(struct sim *s)
{
	bool is_answered = true;

	if (!survivors_serve(s))
		return true; /* a second fault */
	for (uint32_t i = 0; i + 1 < s->n; i++) {
		for (uint32_t k = 0; k < SIM_CLIENTS; k++) {
			struct vclient *c = &survivor_at(s, i)->client[k];

			if (c->state == VCLIENT_WAITING &&
			    (c->db == s->dbs || record_is_in_doubt(s, c->db, c->key)))
				vclient_end(s, c);
			is_answered &= c->state <= VCLIENT_IDLE || c->state == VCLIENT_DEAD;
		}
	}
	return is_answered;
}

static bool survivors_work_on(struct sim *s)
{
	survivors_are_answered(s);
	return false;
}

static void survivors_fetch_all(struct sim *s)
{
	const uint64_t limit_us = (uint64_t)SIM_HEAL_TIMEOUTS * s->timeout_ms * 1000;

	for (uint32_t i = 0; !s->has_failed; i++) {
		if (!sim_run_until(s, s->now_us + limit_us, survivors_are_answered))
			sim_fail(s, "R11 (liveness)",
				 "a client waits for a record that node %u cannot have",
				 s->doubted->pnn);
		if (i == s->dbs * s->keys || s->has_failed || !survivors_serve(s))
			return;
		vclient_fetch(s, sim_idle_client(s, survivor_at(s, i)->node->pnn), i / s->keys,
			      i % s->keys);
	}
}

static void node_lose(struct sim *s, struct vnode *n, bool is_lost)
{
	if (is_lost && sim_chance(s, 30))
		vnode_power_off(s, n, "loses power, and cannot be fenced");
	else
		corosync_stall(s, n, is_lost && sim_chance(s, 50));
	s->fencing = is_lost ? VFENCING_FAILING : VFENCING_PROMPT;
	s->parted_us = s->now_us;
	n->corosync.part = is_lost;
	corosync_network_changed(s);
}

void sim_outlast_doubt(struct sim *s)
{
	const uint64_t timeout_us = (uint64_t)s->timeout_ms * 1000;
	uint64_t generations;
	const char *why = "";

	sim_hurry(s);
	sim_run_until(s, s->now_us + SIM_SLOW_WRITE_US, sim_is_never);
	if (s->has_failed || !sim_is_whole(s))
		return;
	s->is_orderly = false;
	s->doubted = &s->node[sim_below(s, s->n)];
	generations = s->generations_begun;
	sim_trace(s, "node %u is lost, and fencing fails", s->doubted->pnn);
	node_lose(s, s->doubted, true);
	if (!sim_run_until(s, s->now_us + SIM_HEAL_TIMEOUTS * timeout_us, survivors_serve) &&
	    s->generations_begun == generations)
		sim_fail(s, "R11 (liveness)", "the others do not serve without node %u",
			 s->doubted->pnn);
	sim_run_until(s, s->now_us + timeout_us, survivors_work_on);
	s->is_quiet = true;
	survivors_fetch_all(s);
	sim_trace(s, "node %u comes back, or is fenced", s->doubted->pnn);
	node_lose(s, s->doubted, false);
	if (!sim_run_until(s, s->now_us + SIM_HEAL_TIMEOUTS * timeout_us, sim_is_whole)) {
		check_is_whole(s, &why);
		sim_fail(s, "liveness", "not whole after a node was in doubt: %s", why);
	}
}
