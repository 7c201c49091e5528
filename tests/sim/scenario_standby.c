/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * scenario_standby.c: when all is whole, nodes take turns. One goes on standby, the others go on and stop too, and then
 * the first starts alone. If the others have committed meanwhile, commit.c finds it out if it serves. If they have not,
 * it has to take over by itself, given a witness. Without one, the nodes that were active last have to.
 */
#include "scenario.h"

bool sim_wanted_serve(struct sim *s)
{
	uint32_t out = 0;
	const char *why;

	for (uint32_t i = 0; i < s->n; i++) {
		const struct vengine *e = s->node[i].engine;

		if (!s->node[i].is_wanted)
			out |= 1U << i;
		else if (e == NULL || !e->is_running || e->generation == 0 ||
			 e->replica.checked_generation != e->generation)
			return false;
	}
	return check_is_whole_but(s, out, &why);
}

void sim_turn_of(struct sim *s, uint32_t nodes, bool must_serve)
{
	uint64_t timeout_us = 1000ULL * s->timeout_ms;

	sim_stop_daemons(s, UINT32_MAX);
	/* A supervisor that corosync still lists may be taken for running, as doc/design/fencing.md says */
	sim_run_until(s, s->now_us + 2 * timeout_us, sim_is_never);
	sim_trace(s, "only the nodes %#x start", nodes);
	sim_stop_daemons(s, ~nodes);
	if (!sim_run_until(s, s->now_us + (must_serve ? SIM_HEAL_TIMEOUTS : 12) * timeout_us,
			   sim_wanted_serve) &&
	    must_serve)
		sim_fail(s, "I9 (take-over)", "the nodes %#x have every commit, and do not serve",
			 nodes);
}

static void sim_commit_on(struct sim *s, const struct vnode *n)
{
	uint64_t limit_us = 1000ULL * SIM_QUIET_TIMEOUTS * s->timeout_ms;

	if (!sim_run_until(s, s->now_us + limit_us, sim_wanted_serve))
		return;
	vcommit_now(s, n->engine);
	sim_run_until(s, s->now_us + limit_us, sim_is_quiet);
}

static bool sim_floor_has_followed(struct sim *s)
{
	return vwitness_floor(s, s->node[0].pfile.generation) == s->node[0].pfile.n;
}

/* The witness learns of a generation's later commits too, within the time that doc/limits.md names */
static void sim_commit_again(struct sim *s, const struct vnode *n)
{
	const uint32_t generation = n->pfile.generation;

	if (s->witness_kind != VWITNESS_GOOD || s->was_lock_local)
		return;
	sim_commit_on(s, n);
	if (!sim_run_until(s, s->now_us + 2000000 + 1000ULL * s->timeout_ms,
			   sim_floor_has_followed) &&
	    n->engine != NULL && n->engine->generation == generation)
		sim_fail(s, "I9 (snapshot)", "the floor does not follow commit %u.%u", generation,
			 n->pfile.n);
}

/* A record changes in a node's file while it is on standby */
static void sim_return_altered(struct sim *s, struct vnode *n)
{
	uint64_t limit_us = 1000ULL * SIM_HEAL_TIMEOUTS * s->timeout_ms;
	const bool as_others = n->pfile.is_altered;

	sim_stop_daemons(s, 1U << n->pnn);
	n->pfile.is_altered = !as_others;
	sim_stop_daemons(s, 0);
	if (!sim_run_until(s, s->now_us + limit_us, sim_wanted_serve) ||
	    n->pfile.is_altered != as_others)
		sim_fail(s, "I6 (equal)", "the altered replica of node %u is not replaced", n->pnn);
}

void sim_take_turns(struct sim *s)
{
	uint64_t limit_us = 1000ULL * SIM_HEAL_TIMEOUTS * s->timeout_ms;
	uint32_t first = (uint32_t)(random_next(&s->floors) % s->n);
	bool misses = random_next(&s->floors) % 2 == 0;
	bool has_witness = s->witness_kind == VWITNESS_GOOD || s->witness_kind == VWITNESS_FAULTY;
	const char *why = "";

	sim_hurry(s);
	s->has_vetoes = true; /* engines learn where Pacemaker has stopped the daemon */
	if (!sim_run_until(s, s->now_us + limit_us, sim_is_quiet))
		return;
	sim_commit_on(s, &s->node[first]);
	if (s->witness_kind == VWITNESS_GOOD && !s->was_lock_local && !s->accepts_losses &&
	    sim_wanted_serve(s) && random_next(&s->floors) % 3 != 0) {
		sim_trouble_witness(s);
		return;
	}
	if (random_next(&s->floors) % 4 == 0)
		sim_commit_again(s, &s->node[first]);
	if (random_next(&s->floors) % 4 == 0)
		sim_return_altered(s, &s->node[first]);
	sim_stop_daemons(s, 1U << first);
	sim_run_until(s, s->now_us + limit_us, sim_wanted_serve);
	if (misses) {
		sim_commit_on(s, &s->node[(first + 1) % s->n]);
		sim_turn_of(s, 1U << first, false);
	}
	if (!misses && has_witness) {
		sim_turn_of(s, 1U << first, true);
		sim_commit_on(s, &s->node[first]);
		if (s->witness_kind == VWITNESS_FAULTY) {
			sim_stop_daemons(s, UINT32_MAX);
			s->witness.len = 0;
		}
	}
	sim_turn_of(s, ~(1U << first), (misses || !has_witness) && !s->accepts_losses);
	sim_stop_daemons(s, 0);
	if (!sim_run_until(s, s->now_us + limit_us, sim_is_whole)) {
		check_is_whole(s, &why);
		sim_fail(s, "liveness", "not whole after the nodes have taken turns: %s", why);
	}
}
