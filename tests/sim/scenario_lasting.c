/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * scenario_lasting.c: single faults that last long, in some runs, when all other faults are over:
 * links that are cut, a lock that stays with a dead node or is broken, a node that has a lock file of its own
 */
#include "scenario.h"

bool sim_is_never(struct sim *s)
{
	(void)s;
	return false;
}

static bool sim_is_whole_but_cut(struct sim *s)
{
	const char *why;

	return check_is_whole_but_cut(s, &why);
}

void sim_outlast_slow_links(struct sim *s)
{
	bool is_slow =
	    s->options.focus == SIM_FOCUS_LOSSES || s->options.focus == SIM_FOCUS_SOURCES;

	for (uint32_t i = 0; i < s->n; i++)
		for (uint32_t k = 0; k < s->n; k++)
			is_slow |= s->blocked_us[i][k] > s->now_us + 500ULL * s->timeout_ms;
	if (is_slow)
		sim_run_until(s, s->now_us + 6000ULL * s->timeout_ms, sim_is_never);
}

static bool sim_becomes_whole_but_cut(struct sim *s, uint64_t limit_us)
{
	const char *why = "";

	if (sim_run_until(s, s->now_us + limit_us, sim_is_whole_but_cut))
		return true;
	check_is_whole_but_cut(s, &why);
	sim_fail(s, "liveness", "not whole with links that are cut: %s", why);
	return false;
}

void sim_outlast_cut(struct sim *s)
{
	uint64_t limit_us = (uint64_t)SIM_HEAL_TIMEOUTS * s->timeout_ms * 1000;
	const char *why = "";
	uint32_t evictions;
	bool was_waiting;

	fault_cut_links(s);
	sim_run_until(s, s->now_us + limit_us / 6, sim_is_never); /* an idle link has to notice */
	if (!sim_becomes_whole_but_cut(s, limit_us))
		return;
	was_waiting = vfloors_await_kept_out(s);
	evictions = s->evictions;
	sim_run_until(s, s->now_us + limit_us / 6, sim_is_never);
	/* A cold start that waited for a node that is kept out has not been whole yet. The admin may end that wait at
	 * any time: then it has to become whole, and stay so. */
	if (was_waiting && !sim_is_whole_but_cut(s)) {
		if (!sim_becomes_whole_but_cut(s, limit_us))
			return;
		if (!vfloors_await_kept_out(s))
			sim_run_until(s, s->now_us + limit_us / 6, sim_is_never);
	}
	if (s->evictions != evictions)
		sim_fail(s, "eviction", "%u members are evicted after the one that it took",
			 s->evictions - evictions);
	if (!check_is_whole_but_cut(s, &why) &&
	    !sim_run_until(s, s->now_us + limit_us, vfloors_await_kept_out))
		sim_fail(s, "liveness", "it does not stay whole with links that are cut: %s", why);
	fault_heal_links(s);
}

static bool sim_goes_on_without(struct sim *s, uint32_t one, uint64_t limit_us, const char **why)
{
	uint64_t end_us = s->now_us + limit_us;

	while (!s->has_failed && !check_is_whole_but(s, 1U << one, why)) {
		if (s->now_us >= end_us)
			return false;
		sim_run_until(s, s->now_us + (uint64_t)s->timeout_ms * 250, sim_is_never);
	}
	return true;
}

void sim_hurry(struct sim *s)
{
	uint64_t most_us = (uint64_t)s->timeout_ms * 1000 / 120;

	if (s->cpg_us > most_us)
		s->cpg_us = most_us;
}

/* The leader dies, is fenced and comes back, and the filesystem keeps its lock all the time: the
 * others go on, stay active when it is back, and let it in when the lock is free. */
static void sim_outlast_lock(struct sim *s)
{
	uint64_t timeout_us = (uint64_t)s->timeout_ms * 1000;
	uint32_t dead = s->lock_owner->node->pnn;
	const char *why = "";

	/* Whoever takes state_timeout for an answer is fenced, and waits for the lock as the dead one does. So no
	 * disk is writing still. */
	sim_hurry(s);
	sim_run_until(s, s->now_us + SIM_SLOW_WRITE_US, sim_is_never);
	/* A node that is joining just now would wait for the lock, too */
	if (s->has_failed || !sim_is_whole(s) || s->lock_owner == NULL ||
	    s->lock_owner->node->pnn != dead)
		return;
	s->is_orderly = false; /* it is fenced */
	s->is_lock_kept = true;
	vnode_power_off(s, &s->node[dead], "loses power, and its lock stays");
	if (!sim_goes_on_without(s, dead, SIM_HEAL_TIMEOUTS / 2 * timeout_us, &why))
		sim_fail(s, "liveness", "a dead leader's lock keeps the others from going on: %s",
			 why);
	sim_run_until(s, s->now_us + SIM_QUIET_TIMEOUTS * timeout_us, sim_is_never);
	if (!sim_goes_on_without(s, dead, 4 * timeout_us, &why)) /* the view may change just now */
		sim_fail(s, "liveness", "a dead leader's lock disturbs the others later: %s", why);
	s->is_lock_kept = false;
	if (!sim_run_until(s, s->now_us + SIM_HEAL_TIMEOUTS * timeout_us, sim_is_whole)) {
		check_is_whole(s, &why);
		sim_fail(s, "liveness", "not whole when the lock is free: %s", why);
	}
}

static struct core_status sim_status(const struct sim *s)
{
	struct core_status status;

	core_status(s->node[0].engine->core, &status);
	return status;
}

bool sim_leader_has_lock(struct sim *s)
{
	return s->lock_owner != NULL && sim_is_whole(s) &&
	       s->lock_owner->node->pnn == sim_status(s).leader.v;
}

static bool sim_last_leads(struct sim *s)
{
	return sim_is_whole(s) && sim_status(s).leader.v == s->n - 1;
}

/* The lock fails or hangs on all nodes but the last, which comes to lead. Then it does there, too: no engine ends,
 * and generations do not follow each other for ever. When it is mended the leader takes it. */
static void sim_outlast_broken_lock(struct sim *s)
{
	uint64_t timeout_us = (uint64_t)s->timeout_ms * 1000;
	/* A node may have stepped down before; each one notices within two checks and lock_timeout */
	uint64_t limit_us = 200 * timeout_us + s->n * (2000000 + 2 * timeout_us);
	bool is_hung = random_next(&s->locks) % 4 == 0;
	uint32_t engines, generation;

	sim_hurry(s);
	sim_run_until(s, s->now_us + SIM_SLOW_WRITE_US, sim_is_never);
	if (!sim_run_until(s, s->now_us + limit_us, sim_leader_has_lock))
		sim_fail(s, "lock", "the leader does not hold the lock");
	engines = s->engines_n;
	sim_trace(s, "the lock %s on all nodes but the last", is_hung ? "hangs" : "fails");
	for (uint32_t i = 0; i + 1 < s->n; i++) {
		s->node[i].is_lock_hung = is_hung;
		s->node[i].is_lock_broken = !is_hung;
	}
	if (!sim_run_until(s, s->now_us + limit_us, sim_last_leads))
		sim_fail(s, "lock", "the only node that can use the lock does not come to lead");
	if (s->has_failed)
		return;
	generation = sim_status(s).generation;
	s->node[s->n - 1].is_lock_broken = true;
	sim_run_until(s, s->now_us + 10 * timeout_us, sim_is_never);
	for (uint32_t i = 0; i < s->n; i++)
		s->node[i].is_lock_hung = s->node[i].is_lock_broken = false;
	if (!sim_run_until(s, s->now_us + limit_us, sim_leader_has_lock))
		sim_fail(s, "lock", "the lock is mended, and the leader does not take it");
	else if (s->engines_n != engines)
		sim_fail(s, "eviction", "an engine ends because of a broken lock");
	else if (sim_status(s).generation > generation + s->n + 1)
		sim_fail(s, "lock", "%u generations begin because of a broken lock",
			 sim_status(s).generation - generation);
}

/* Stops the daemons that are not wanted */
static bool sim_is_stopped(struct sim *s)
{
	bool is_stopped = true;

	for (uint32_t i = 0; i < s->n; i++) {
		if (s->node[i].is_wanted || !vnode_has_daemon(&s->node[i]))
			continue;
		vnode_stop_daemon(s, &s->node[i]);
		is_stopped = false;
	}
	return is_stopped;
}

void sim_stop_daemons(struct sim *s, uint32_t nodes)
{
	uint64_t limit_us = (uint64_t)SIM_HEAL_TIMEOUTS * s->timeout_ms * 1000;

	s->is_orderly = false;
	for (uint32_t i = 0; i < s->n; i++)
		s->node[i].is_wanted = (nodes & 1U << i) == 0;
	if (!sim_run_until(s, s->now_us + limit_us, sim_is_stopped))
		sim_fail(s, "liveness", "daemons do not stop");
}

/* The others serve without the node that has a lock file of its own, or have a reason to wait for it. Each restart of
 * that node can turn the wait into service. */
static bool sim_odd_is_out(struct sim *s)
{
	const char *why = "";
	uint32_t odd = 0;

	for (uint32_t i = 0; i < s->n; i++)
		odd |= (uint32_t)s->node[i].is_local_lock << i;
	return check_is_whole_but(s, odd, &why) || vfloors_await_kept_out(s);
}

/* All daemons are stopped, the shared filesystem is not mounted on one node, and all start again:
 * that one is kept out, though it may start first and lead. It may stay if it has committed
 * something alone. */
static void sim_start_with_odd(struct sim *s)
{
	uint64_t limit_us = (uint64_t)SIM_HEAL_TIMEOUTS * s->timeout_ms * 1000;
	struct vnode *odd = &s->node[random_next(&s->locks) % 2]; /* these lead first */
	const char *why = "";
	uint32_t commits;

	sim_hurry(s);
	sim_stop_daemons(s, UINT32_MAX);
	sim_trace(s, "node %u has a lock file of its own, and all start", odd->pnn);
	odd->is_local_lock = true;
	commits = s->next_commit;
	for (uint32_t i = 0; i < s->n; i++)
		s->node[i].is_wanted = true;
	if (s->seed % 4 == 0) { /* at first, someone else holds the shared lock */
		s->is_lock_alien = true;
		if (sim_run_until(s, s->now_us + 6000ULL * s->timeout_ms, sim_wanted_serve))
			sim_fail(s, "odd leader", "node %u admits nodes with another lock file",
				 odd->pnn);
		s->is_lock_alien = false;
	}
	if (!sim_goes_on_without(s, odd->pnn, limit_us - limit_us / 6, &why) &&
	    !sim_run_until(s, s->now_us + limit_us / 6, sim_odd_is_out) &&
	    (s->next_commit == commits || odd->engine == NULL ||
	     odd->engine->first_generation == 0))
		sim_fail(s, "odd leader",
			 "node %u has another lock file than all others, and they wait: %s",
			 odd->pnn, why);
	odd->is_local_lock = false;
	vnode_stop_daemon(s, odd);
	if (!sim_run_until(s, s->now_us + limit_us, sim_is_whole)) {
		check_is_whole(s, &why);
		sim_fail(s, "liveness", "not whole when all share the lock: %s", why);
	}
}

/* The shared filesystem is on one node only, which serves. All others start without it: that many
 * of them get the lock is no reason for this one to go, because each sees a file of its own. */
static void sim_start_unmounted(struct sim *s)
{
	uint64_t limit_us = (uint64_t)SIM_HEAL_TIMEOUTS * s->timeout_ms * 1000;
	struct vengine *mounted = s->node[random_next(&s->locks) % s->n].engine;
	uint64_t since_us;
	const char *why = "";

	/* what was committed there alone would keep it */
	sim_run_until(s, s->now_us + limit_us, sim_is_quiet);
	sim_trace(s, "only node %u has the shared file system", mounted->node->pnn);
	since_us = s->now_us;
	for (uint32_t i = 0; i < s->n; i++) {
		if (s->node[i].engine == mounted)
			continue;
		s->node[i].is_local_lock = true;
		vnode_stop_daemon(s, &s->node[i]);
	}
	sim_run_until(s, s->now_us + limit_us / 6, sim_is_never);
	/* a member whose messages take state_timeout is fenced */
	if (!s->has_failed && mounted->node->off_us < since_us &&
	    (mounted->node->engine != mounted || !vengine_serves(mounted)))
		sim_fail(s, "liveness", "node %u goes, and has the shared file system alone",
			 mounted->node->pnn);
	for (uint32_t i = 0; i < s->n; i++) {
		if (!s->node[i].is_local_lock)
			continue;
		s->node[i].is_local_lock = false;
		vnode_stop_daemon(s, &s->node[i]);
	}
	if (!sim_run_until(s, s->now_us + limit_us, sim_is_whole)) {
		check_is_whole(s, &why);
		sim_fail(s, "liveness", "not whole when all have the file system: %s", why);
	}
}

/* All start together, and some exchange no data: who cannot be here never becomes active */
static void sim_start_cut(struct sim *s)
{
	uint64_t limit_us = (uint64_t)SIM_HEAL_TIMEOUTS * s->timeout_ms * 1000;
	uint32_t evictions = s->evictions;
	const char *why = "";

	sim_stop_daemons(s, UINT32_MAX);
	fault_cut_links(s);
	s->cut_off = NULL; /* nobody is to be evicted */
	for (uint32_t i = 0; i < s->n; i++)
		s->node[i].is_wanted = true;
	if (!sim_run_until(s, s->now_us + limit_us, sim_is_whole_but_cut)) {
		check_is_whole_but_cut(s, &why);
		sim_fail(s, "liveness", "not whole after a start with links that are cut: %s", why);
	}
	if (s->evictions != evictions)
		sim_fail(s, "eviction",
			 "%u nodes that started without links became active, and were evicted",
			 s->evictions - evictions);
	fault_heal_links(s);
	if (!sim_run_until(s, s->now_us + limit_us, sim_is_whole)) {
		check_is_whole(s, &why);
		sim_fail(s, "liveness", "not whole when links are back: %s", why);
	}
}

void sim_outlast_rest(struct sim *s)
{
	if (s->has_lasting_lock && s->lock_owner != NULL)
		sim_outlast_lock(s);
	if (!s->has_failed && s->has_broken_lock)
		sim_outlast_broken_lock(s);
	if (!s->has_failed && s->has_odd_lock)
		sim_start_with_odd(s);
	if (!s->has_failed && s->has_cold_cut)
		sim_start_cut(s);
	if (!s->has_failed && s->has_lasting_doubt)
		sim_outlast_doubt(s);
	s->is_quiet = true;
	if (!s->has_failed && s->has_server_down && s->engines_n < SIM_WRITERS / 2)
		sim_outlast_server(s);
	if (!s->has_failed && s->n > 1 && !s->is_rolling && s->engines_n < SIM_WRITERS / 2 &&
	    random_next(&s->floors) % 3 == 0)
		sim_take_turns(s);
	/* who is kept out for good is started again and again here */
	if (!s->has_failed && s->has_odd_lock && s->engines_n < SIM_WRITERS / 2)
		sim_start_unmounted(s);
}
