/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * scenario_server.c: the recovery lock's server is down for long, for some nodes or for all, and meanwhile no daemon
 * starts, or one, or all. Nodes that were active stay so. One that starts becomes active if it has the server, and
 * otherwise waits, which costs the others nothing. When the server is back, all join without help.
 */
#include "scenario.h"

/* How long it is watched: several of a joiner's tries, which are a second apart, and of the time-outs */
enum { WATCH_US = 3000000, WATCH_TIMEOUTS = 20 };
/* Of one leader in that time, after 0, 12 and 36 time-outs; a joiner's longest pause between two tries */
enum { STEPS_DOWN = 3, LONGEST_PAUSE_US = 32000000 };

static bool server_is_outlasted(struct sim *s)
{
	const char *why;

	return check_is_whole_but(s, s->waiting_for_server, &why);
}

static void server_expect_outlasted(struct sim *s, uint64_t limit_us, const char *when)
{
	const char *why = "";

	if (sim_run_until(s, s->now_us + limit_us, server_is_outlasted))
		return;
	check_is_whole_but(s, s->waiting_for_server, &why);
	sim_fail(s, "lock server", "%s: %s", when, why);
}

/* Where the leader has the lock, a joiner knows that the fault is its own */
static void server_expect_reasons(struct sim *s)
{
	struct core_status status;

	for (uint32_t i = 0; i < s->n && s->lock_owner != NULL && !s->has_failed; i++) {
		if ((s->waiting_for_server & 1U << i) == 0)
			continue;
		core_status(s->node[i].engine->core, &status);
		if (status.reason != REASON_LOCK_HUNG &&
		    (status.reason != REASON_ADMISSION_NO_ANSWER ||
		     s->node[i].lock_server != VLOCK_SERVER_SILENT))
			sim_fail(s, "lock server", "node %u has none, and reports: %s", i,
				 status.text);
	}
}

/* A joiner may need a view or two until its Pacemaker has answered and its links are up. That is not the server's doing. */
static bool only_server_is_missing(struct sim *s)
{
	for (uint32_t i = 0; i < s->n; i++) {
		const struct vengine *e = s->node[i].engine;
		struct core_status status;

		if ((s->waiting_for_server & 1U << i) == 0)
			continue;
		if (e == NULL || e->core == NULL)
			return false;
		core_status(e->core, &status);
		if (status.reason != REASON_LOCK_HUNG && status.reason != REASON_LOCK_BUSY &&
		    status.reason != REASON_ADMISSION_NO_ANSWER)
			return false;
	}
	return true;
}

/* leaders: how many active nodes have no server */
static void server_watch(struct sim *s, uint32_t leaders)
{
	uint64_t timeout_us = (uint64_t)s->timeout_ms * 1000;
	uint64_t generations;
	uint32_t detached = s->detached;

	sim_run_until(s, s->now_us + 4 * timeout_us, only_server_is_missing);
	generations = s->generations_begun;
	sim_run_until(s, s->now_us + WATCH_US + WATCH_TIMEOUTS * timeout_us, sim_is_never);
	generations = s->generations_begun - generations;
	if (generations > SIM_LATE_GENERATIONS + STEPS_DOWN * leaders && s->detached == detached)
		sim_fail(s, "lock server", "%llu generations begin while it is down",
			 (unsigned long long)generations);
	server_expect_outlasted(s, SIM_QUIET_TIMEOUTS * timeout_us, "it has been down for long");
	if (generations == 0)
		server_expect_reasons(s);
}

void sim_outlast_server(struct sim *s)
{
	uint64_t limit_us = (uint64_t)SIM_HEAL_TIMEOUTS * s->timeout_ms * 1000;
	uint32_t all = (1U << s->n) - 1, one = 1U << random_next(&s->locks) % s->n;
	const uint32_t downs[] = { one, all, one | ((uint32_t)random_next(&s->locks) & all) };
	const uint32_t starts[] = { 0, one, one, all };
	uint32_t down = downs[random_next(&s->locks) % 3];
	uint32_t starting = starts[random_next(&s->locks) % 4];
	enum vlock_server how = vlock_draw_outage(s);
	uint32_t engines;

	sim_hurry(s);
	sim_run_until(s, s->now_us + SIM_SLOW_WRITE_US, sim_is_never);
	if (!sim_run_until(s, s->now_us + limit_us, sim_is_whole))
		sim_fail(s, "liveness", "it does not stay whole");
	sim_stop_daemons(s, starting);
	sim_trace(s, "the lock's server is %s for nodes 0x%x, and nodes 0x%x start",
		  how == VLOCK_SERVER_DOWN ? "down" : "silent", down, starting);
	engines = s->engines_n - s->overtaken_n + (uint32_t)__builtin_popcount(starting);
	s->waiting_for_server = down & starting;
	for (uint32_t i = 0; i < s->n; i++) {
		s->node[i].lock_server = (down & 1U << i) != 0 ? how : VLOCK_SERVER_UP;
		s->node[i].is_wanted = true;
	}
	sim_run_until(s, s->now_us + limit_us, server_is_outlasted);
	if (server_is_outlasted(s) ||
	    !sim_run_until(s, s->now_us + limit_us, vfloors_await_kept_out)) {
		server_expect_outlasted(s, 1, "it is down");
		server_watch(s, (uint32_t)__builtin_popcount(down & ~starting));
	}
	sim_trace(s, "the lock's server is back");
	for (uint32_t i = 0; i < s->n; i++)
		s->node[i].lock_server = VLOCK_SERVER_UP;
	if (!sim_run_until(s, s->now_us + limit_us + LONGEST_PAUSE_US, sim_leader_has_lock))
		sim_fail(s, "lock server",
			 "it is back, and a node waits or no leader has the lock");
	else if (s->engines_n - s->overtaken_n != engines)
		sim_fail(s, "lock server", "an engine ends because it is down");
}
