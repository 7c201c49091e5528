/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * scenario_witness.c: when all is whole, the witness is replaced or cannot be written, in the orders of events that
 * random faults hardly ever produce. One node x comes and goes, and another, y, commits. If x serves without one of
 * those commits, commit.c finds it out.
 */
#include "daemon/core/replicas/floor.h"
#include "scenario.h"

#define ALL_NODES UINT32_MAX

static uint64_t sim_after(const struct sim *s, uint32_t timeouts)
{
	return s->now_us + 1000ULL * timeouts * s->timeout_ms;
}

static void sim_serve_without(struct sim *s, uint32_t nodes)
{
	sim_stop_daemons(s, nodes);
	if (!sim_run_until(s, sim_after(s, SIM_HEAL_TIMEOUTS), sim_wanted_serve))
		sim_fail(s, "liveness", "the cluster does not serve without the nodes %#x", nodes);
}

static bool sim_commits(struct sim *s, const struct vnode *n)
{
	vcommit_now(s, n->engine);
	return sim_run_until(s, sim_after(s, 10), sim_is_quiet) && n->engine->committer.has_done;
}

static void sim_expect_commit(struct sim *s, const struct vnode *n)
{
	if (!sim_commits(s, n))
		sim_fail(s, "I9 (needless wait)", "node %u cannot commit", n->pnn);
}

/* The witness has the newest floor if it can be written, and the status of every node says whether it has */
static bool sim_witness_is_known(struct sim *s)
{
	for (const struct vnode *n = s->node; n < s->node + s->n; n++) {
		struct core_floors_status status;

		if (!n->is_wanted)
			continue;
		if (!n->engine->is_running)
			return false;
		core_floors_status(n->engine->core, &status);
		if (s->witness_writes_left == 0
			? status.witness != CORE_WITNESS_NONE
			: status.witness != CORE_WITNESS_CURRENT ||
			      version_of_floor(s, &s->witness) != n->pfile.version)
			return false;
	}
	return true;
}

static void sim_expect_witness(struct sim *s, uint32_t within_ms)
{
	if (!sim_run_until(s, s->now_us + 1000ULL * within_ms, sim_witness_is_known) &&
	    !sim_witness_is_known(s))
		sim_fail(s, "I9 (witness)", "after %u ms it is old, or a node's status is wrong",
			 within_ms);
}

static void sim_replace_witness(struct sim *s, struct vnode *x, struct vnode *y)
{
	struct vtable old = s->witness;

	sim_serve_without(s, 1U << x->pnn);
	sim_expect_commit(s, y);
	sim_expect_witness(s, 4000);
	vwitness_replace(s, &(struct vtable){ 0 });
	sim_expect_witness(s, 5000);
	vwitness_replace(s, &(struct vtable){ .number = s->witness.number });
	sim_expect_witness(s, 5000);

	/* It is put back, and cannot be mended for a while */
	vwitness_replace(s, &old);
	s->witness_writes_left = 0;
	sim_expect_witness(s, 5000);
	if (sim_commits(s, y))
		sim_fail(s, "I9 (witness)", "node %u commits, though it is known to be old",
			 y->pnn);
	s->witness_writes_left = UINT32_MAX;
	sim_run_until(s, sim_after(s, SIM_QUIET_TIMEOUTS), sim_is_quiet);
	sim_expect_witness(s, 5000);

	/* The leader loses its lock too. If it is alone, it takes it again before its next poll. */
	vwitness_replace(s, &old);
	vlock_lose(s->lock_owner);
	sim_expect_witness(s, s->n == 2 ? 1500 : 5000);
}

/* A further node has never run cotdb */
static void sim_list_voter(struct sim *s, bool is_listed)
{
	for (uint32_t i = 0; i < s->n && !s->has_failed; i++) {
		core_node_listed(s->node[i].engine->core, pnn_of(SIM_NODES), is_listed);
		core_node_kept_off(s->node[i].engine->core, pnn_of(SIM_NODES), is_listed);
	}
}

static void sim_commit_among_all(struct sim *s, struct vnode *x, struct vnode *y)
{
	s->witness_writes_left = 0;
	sim_turn_of(s, ALL_NODES, true);
	sim_list_voter(s, true);
	sim_expect_commit(s, y);
	sim_expect_witness(s, 4000);
	sim_list_voter(s, false);
	for (uint32_t i = 0; i < s->n && !s->has_failed; i++)
		if (s->node[i].engine->core->membership->reclock.pause_end_ms != 0)
			sim_fail(s, "liveness", "node %u steps down, though no commit waits", i);
	sim_turn_of(s, 1U << x->pnn, true);
}

/* x is below the floor, then catches up unknown to the witness, and is finally excluded by the CIB */
static void sim_return_and_ban(struct sim *s, struct vnode *x, struct vnode *y)
{
	sim_serve_without(s, 1U << x->pnn);
	sim_expect_commit(s, y);
	if (s->has_failed)
		return;
	s->witness_writes_left = 0;
	mcast_send_restart(y->engine->core);
	vengine_after(y->engine);
	sim_run_until(s, sim_after(s, 2), sim_is_never);
	sim_expect_commit(s, y);
	sim_serve_without(s, 0);
	sim_serve_without(s, 1U << x->pnn);
	(void)sim_commits(s, y);
	x->is_kept_off = true;
	sim_turn_of(s, ~(1U << x->pnn), true);
	(void)sim_commits(s, y);
	x->is_kept_off = false;
	sim_turn_of(s, 1U << x->pnn, true);
}

/* x counts generations that the witness never sees, and the others commit in one with a lower number */
static void sim_count_ahead(struct sim *s, struct vnode *x, struct vnode *y)
{
	const uint64_t ways = random_next(&s->floors);
	const bool is_floor_saved = (ways & 1) != 0, is_write_late = (ways & 2) != 0,
		   is_witness_lost = (ways & 12) != 0;

	s->witness_writes_left = 0;
	for (int i = 0; i < 4; i++)
		sim_turn_of(s, 1U << x->pnn, true);
	x->engine->replica.save_from_us = is_floor_saved ? 0 : sim_after(s, 20);
	(void)sim_commits(s, x);
	if (is_floor_saved)
		sim_turn_of(s, 1U << x->pnn, true);
	sim_stop_daemons(s, ALL_NODES);
	s->witness_file++; /* nor does a late write of x arrive */
	s->is_witness_full = (ways & 12) == 12;
	s->witness_writes_left = is_write_late ? 0 : UINT32_MAX;
	sim_turn_of(s, 1U << y->pnn, true);
	s->witness_writes_left = UINT32_MAX;
	y->engine->replica.save_from_us = sim_after(s, 2);
	sim_expect_commit(s, y);
	sim_stop_daemons(s, ALL_NODES);
	s->is_witness_full = false;
	if (is_witness_lost)
		vwitness_replace(s, &(struct vtable){ 0 });
	else
		sim_turn_of(s, 1U << x->pnn, false);
}

/* x serves alone, is excluded by the CIB, and the witness is lost */
static void sim_ban_the_last(struct sim *s, struct vnode *x, struct vnode *y)
{
	(void)y;
	sim_serve_without(s, 1U << x->pnn);
	sim_turn_of(s, 1U << x->pnn, true);
	sim_expect_commit(s, x);
	sim_stop_daemons(s, ALL_NODES);
	vwitness_replace(s, &(struct vtable){ 0 });
	x->is_kept_off = true;
	sim_turn_of(s, ~(1U << x->pnn), false);
	x->is_kept_off = false;
	sim_stop_daemons(s, ALL_NODES);
}

/* The witness does not learn that the admin has accepted a loss */
static void sim_accept_unwitnessed(struct sim *s, struct vnode *x, struct vnode *y)
{
	uint32_t losses;

	sim_serve_without(s, 1U << x->pnn);
	sim_expect_commit(s, y);
	sim_stop_daemons(s, ALL_NODES);
	for (struct vnode *n = s->node; n < s->node + s->n; n++)
		if (n != x)
			vdisk_damage(s, n);
	s->witness_writes_left = 0;
	sim_serve_without(s, 0);
	sim_expect_commit(s, y);
	losses = s->losses_accepted;
	sim_turn_of(s, ALL_NODES, true);
	if (s->losses_accepted != losses)
		sim_fail(s, "I9 (needless wait)", "a loss has to be accepted twice");
}

/* The admin deletes the database everywhere, with its floors */
static void sim_start_empty(struct sim *s)
{
	sim_stop_daemons(s, ALL_NODES);
	vwitness_replace(s, &(struct vtable){ 0 });
	for (struct vnode *n = s->node; n < s->node + s->n; n++) {
		vdisk_remove(s, n);
		n->pdisk.floors.len = 0;
	}
	s->told_n = 0;
	sim_serve_without(s, 0);
	sim_expect_witness(s, 4000);
}

/* The witness does not know the database, and x loses its replica, or its tables too */
static void sim_create_unwitnessed(struct sim *s, struct vnode *x, struct vnode *y)
{
	sim_start_empty(s);
	s->witness_writes_left = 0;
	sim_expect_commit(s, y);
	sim_turn_of(s, ALL_NODES, true);
	sim_stop_daemons(s, ALL_NODES);
	vdisk_remove(s, x);
	if (random_next(&s->floors) % 2 == 0)
		x->pdisk.floors.len = 0;
	sim_turn_of(s, 1U << x->pnn, false);
}

/* Only y is left with a database that the witness does not know. x has a damaged file, and the other disks are new. */
static void sim_damage_unwitnessed(struct sim *s, struct vnode *x, struct vnode *y)
{
	const bool keeps_table = random_next(&s->floors) % 2 == 0;

	sim_start_empty(s);
	s->witness_writes_left = 0;
	sim_expect_commit(s, y);
	sim_stop_daemons(s, ALL_NODES);
	for (struct vnode *n = s->node; n < s->node + s->n; n++) {
		if (n == y)
			continue;
		vdisk_remove(s, n);
		if (n != x || !keeps_table)
			n->pdisk.floors.len = 0;
	}
	vdisk_damage(s, x);
	sim_turn_of(s, ~(1U << y->pnn), false);
}

/* The witness fails between the empty commit and the database's first records */
static void sim_create_without(struct sim *s, struct vnode *x, struct vnode *y)
{
	sim_start_empty(s);
	sim_serve_without(s, 1U << x->pnn);
	sim_run_until(s, sim_after(s, 1), sim_is_never);
	s->witness_writes_left = 1;
	(void)sim_commits(s, y);
	sim_turn_of(s, 1U << x->pnn, false);
}

void sim_trouble_witness(struct sim *s)
{
	static void (*const troubles[])(struct sim * s, struct vnode * x, struct vnode * y) = {
		sim_replace_witness,	sim_replace_witness, sim_commit_among_all,
		sim_return_and_ban,	sim_ban_the_last,    sim_accept_unwitnessed,
		sim_create_unwitnessed, sim_create_without,  sim_count_ahead,
		sim_damage_unwitnessed,
	};
	const uint64_t x = random_next(&s->floors) % s->n,
		       trouble = random_next(&s->floors) % (sizeof(troubles) / sizeof(troubles[0]));

	sim_expect_witness(s, 5000);
	sim_trace(s, "trouble %u with the witness, x is node %u", (unsigned)trouble, (unsigned)x);
	if (!s->has_failed)
		troubles[trouble](s, &s->node[x], &s->node[(x + 1) % s->n]);
	s->witness_writes_left = UINT32_MAX;
	sim_serve_without(s, 0);
}
