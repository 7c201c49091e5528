/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * scenario_end.c: the end of a run, without faults. Everything has to be whole within SIM_HEAL_TIMEOUTS of
 * the daemon's time-outs: every member active in one generation, and every request answered. Last, each
 * node fetches each record and commits, and messages and datagrams go from each to each.
 */
#include "scenario.h"

bool sim_is_whole(struct sim *s)
{
	const char *why;

	return check_is_whole(s, &why);
}

bool sim_is_quiet(struct sim *s)
{
	for (uint32_t i = 0; i < s->n; i++) {
		const struct vengine *e = s->node[i].engine;

		if (e != NULL && e->committer.state > VCOMMITTER_IDLE)
			return false;
		/* A commit outlives its client, and Samba's next one waits for it */
		if (e != NULL && vcommit_has_orphan(e))
			return false;
		for (uint32_t k = 0; e != NULL && k < SIM_CLIENTS; k++) {
			if (e->client[k].state != VCLIENT_IDLE &&
			    e->client[k].state != VCLIENT_NONE &&
			    e->client[k].state != VCLIENT_DEAD)
				return false;
		}
	}
	return true;
}

static bool sim_has_traversed(struct sim *s)
{
	for (uint32_t i = 0; i < s->n; i++)
		if (s->node[i].engine != NULL && s->node[i].engine->traverse.is_going)
			return false;
	return true;
}

/* Nothing moves, and nobody leaves: each node is told all, and that it is all */
static void sim_traverse(struct sim *s)
{
	uint64_t limit_us = (uint64_t)SIM_QUIET_TIMEOUTS * s->timeout_ms * 1000;

	if (!sim_run_until(s, s->now_us + limit_us, sim_has_traversed))
		sim_fail(s, "liveness", "a traverse does not end");
	for (uint32_t d = 0; d < s->dbs && !s->has_failed; d++) {
		for (uint32_t i = 0; i < s->n; i++)
			if (!vtraverse_begin(s, s->node[i].engine, d))
				sim_fail(s, "traverse", "node %u does not begin one", i);
		if (!sim_run_until(s, s->now_us + limit_us, sim_has_traversed))
			sim_fail(s, "liveness", "a traverse does not end");
		for (uint32_t i = 0; i < s->n; i++)
			if (!s->node[i].engine->traverse.is_complete)
				sim_fail(s, "traverse", "one of node %u is not complete", i);
	}
}

static void sim_report_unanswered(struct sim *s)
{
	for (uint32_t i = 0; i < s->n; i++) {
		const struct vengine *e = s->node[i].engine;

		if (e != NULL && e->committer.state > VCOMMITTER_IDLE)
			sim_fail(s, "liveness", "commit %u of node %u is not answered for %llu ms",
				 e->committer.commit, i,
				 (unsigned long long)((s->now_us - e->committer.since_us) / 1000));
		if (e != NULL && vcommit_has_orphan(e))
			sim_fail(s, "liveness", "a dead client's commit on node %u does not end",
				 i);
		for (uint32_t k = 0; e != NULL && k < SIM_CLIENTS; k++) {
			const struct vclient *c = &e->client[k];

			if (c->state == VCLIENT_WAITING || c->state == VCLIENT_LOCKING ||
			    c->state == VCLIENT_HOLDING)
				sim_fail(s, "liveness",
					 "a client of node %u has not got db %u key %u for %llu ms "
					 "(state %d, tries %u)",
					 i, c->db, c->key,
					 (unsigned long long)((s->now_us - c->since_us) / 1000),
					 (int)c->state, c->tries);
		}
	}
}

static bool sim_has_messages(struct sim *s)
{
	for (uint32_t i = 0; i < s->n; i++) {
		if (s->node[i].engine->messages_in < s->n ||
		    s->node[i].engine->forwards_in < s->n - 1)
			return false;
	}
	return true;
}

static void sim_send_messages(struct sim *s)
{
	for (uint32_t i = 0; i < s->n; i++) {
		struct vengine *e = s->node[i].engine;

		e->messages_in = e->forwards_in = 0;
		core_register(e->core, 1, 0x5151);
	}
	for (uint32_t i = 0; i < s->n; i++) {
		struct vengine *e = s->node[i].engine;

		for (uint32_t k = 0; k < s->n; k++) {
			core_message(e->core, k == i ? CORE_CURRENT_NODE : k, 0x5151,
				     slice_of("hello", 5));
			if (k != i && core_forward(e->core, pnn_of(k), slice_of("datagram", 8)) < 0)
				sim_fail(s, "message", "node %u cannot forward to node %u", i, k);
		}
		vengine_after(e);
	}
}

struct vclient *sim_idle_client(struct sim *s, uint32_t i)
{
	struct vengine *e = s->node[i].engine;

	for (uint32_t k = 0; k < SIM_CLIENTS; k++) {
		if (e->client[k].state == VCLIENT_IDLE)
			return &e->client[k];
	}
	e->client[0].state = VCLIENT_IDLE;
	e->client[0].id += SIM_CLIENTS;
	return &e->client[0];
}

static bool sim_is_vacuumed(struct sim *s)
{
	const char *why;

	return check_is_vacuumed(s, vdetach_use_all(s), &why);
}

static bool sim_is_owned(struct sim *s)
{
	const char *why;

	return check_is_owned(s, &why);
}

/* Somebody empties each record; after a while no file has anything of them */
static void sim_vacuum(struct sim *s)
{
	uint64_t limit_us = (uint64_t)SIM_QUIET_TIMEOUTS * s->timeout_ms * 1000;
	const char *why;

	s->is_emptying = true;
	for (uint32_t d = 0; d < vdetach_use_all(s); d++) {
		for (uint32_t k = 0; k < s->keys && !s->has_failed; k++) {
			vclient_fetch(
			    s, sim_idle_client(s, (uint32_t)random_next(&s->vacuums) % s->n), d, k);
			if (!sim_run_until(s, s->now_us + limit_us, sim_is_quiet))
				sim_report_unanswered(s);
		}
	}
	s->is_emptying = false;
	/* at worst a pass, 60 intervals after the last, finds it; then it rests, and is tried again */
	limit_us = 70ULL * (s->vacuum_interval_ms + s->vacuum_delay_ms + 100) * 1000;
	if (!s->has_failed && !sim_run_until(s, s->now_us + limit_us, sim_is_vacuumed)) {
		check_is_vacuumed(s, vdetach_use_all(s), &why);
		sim_fail(s, "liveness", "what is left of %s is not deleted", why);
	}
}

static bool sim_is_everywhere(struct sim *s)
{
	const char *why;

	return check_is_everywhere(s, &why);
}

/* Whatever clients want they get, and each record that was ever there is to be had */
static void sim_settle(struct sim *s)
{
	uint64_t limit_us = (uint64_t)SIM_QUIET_TIMEOUTS * s->timeout_ms * 1000;
	const char *why = "";

	if (!sim_run_until(s, s->now_us + limit_us, sim_is_quiet))
		sim_report_unanswered(s);
	if (!s->has_failed && !sim_run_until(s, s->now_us + limit_us, sim_is_owned)) {
		check_is_owned(s, &why);
		sim_fail(s, "liveness", "nobody owns %s", why);
	}
	if (!s->has_failed && !sim_run_until(s, s->now_us + limit_us, check_is_voided))
		sim_fail(s, "liveness",
			 "the stale records of an emptied record do not become void");
	if (!s->has_failed && !sim_run_until(s, s->now_us + limit_us, sim_is_everywhere)) {
		check_is_everywhere(s, &why);
		sim_fail(s, "push", "%s was pushed, and not every node has a copy", why);
	}
}

/* Each node fetches each record */
static void sim_fetch_all(struct sim *s)
{
	uint64_t limit_us = (uint64_t)SIM_QUIET_TIMEOUTS * s->timeout_ms * 1000;

	for (uint32_t d = 0; d < vdetach_use_all(s); d++) {
		for (uint32_t k = 0; k < s->keys; k++) {
			for (uint32_t i = 0; i < s->n && !s->has_failed; i++) {
				vclient_fetch(s, sim_idle_client(s, (i + k) % s->n), d, k);
				if (!sim_run_until(s, s->now_us + limit_us, sim_is_quiet))
					sim_report_unanswered(s);
			}
		}
	}
}

static bool sim_has_data(struct sim *s)
{
	return sim_is_whole(s) && !vreplica_is_lost(s->node[0].engine);
}

/* Each node commits */
static void sim_commit_all(struct sim *s)
{
	uint64_t limit_us = (uint64_t)SIM_QUIET_TIMEOUTS * s->timeout_ms * 1000;

	for (uint32_t i = 0; i < s->n && !s->has_failed; i++) {
		vcommit_now(s, s->node[i].engine);
		if (!sim_run_until(s, s->now_us + limit_us, sim_is_quiet))
			sim_report_unanswered(s);
		else if (!s->node[i].engine->committer.has_done)
			sim_fail(s, "liveness", "node %u cannot commit", i);
	}
}

/* False: it does not */
static bool sim_becomes_whole(struct sim *s)
{
	uint64_t limit_us = (uint64_t)SIM_HEAL_TIMEOUTS * s->timeout_ms * 1000;
	const char *why = "";

	s->heal_us = s->now_us;
	if (!sim_run_until(s, s->now_us + limit_us, sim_is_whole)) {
		check_is_whole(s, &why);
		sim_fail(s, "liveness", "not whole %llu ms after the last fault: %s",
			 (unsigned long long)((s->now_us - s->heal_us) / 1000), why);
		return false;
	}
	sim_trace(s, "whole again after %llu ms",
		  (unsigned long long)((s->now_us - s->heal_us) / 1000));
	return true;
}

/* A late write to the witness makes the leader leave once (doc/design/floors.md, "Remaining gaps"). That has to be over
 * before the checks that need every node to stay. Writes that are still pending never arrive. */
static void sim_end_late_writes(struct sim *s)
{
	s->witness_file++;
	if (s->has_failed || s->now_us >= s->late_write_noticed_us)
		return;
	sim_run_until(s, s->late_write_noticed_us, sim_is_never);
	(void)sim_becomes_whole(s);
}

void sim_finish(struct sim *s)
{
	uint64_t limit_us = (uint64_t)SIM_QUIET_TIMEOUTS * s->timeout_ms * 1000;
	const char *why = "";
	uint64_t generations;
	uint32_t detached;

	fault_end(s);
	vlost_outlast(s);
	sim_outlast_slow_links(s);
	if (s->has_lasting_cut)
		sim_outlast_cut(s);
	if (!sim_becomes_whole(s))
		return;
	sim_outlast_rest(s);
	sim_end_late_writes(s);
	if (s->has_failed)
		return;
	/* From here on every node has to stay, and one that takes state_timeout for an answer is rightly fenced */
	sim_hurry(s);
	/* The admin of floors.c looks only now and then */
	sim_run_until(s, s->now_us + limit_us, sim_has_data);
	generations = s->generations_begun;
	detached = s->detached;
	sim_settle(s);
	sim_fetch_all(s);
	if (!s->has_failed && s->has_vacuum)
		sim_vacuum(s);
	if (!s->has_failed && s->has_traverses)
		sim_traverse(s);
	sim_commit_all(s);
	if (s->has_failed)
		return;
	check_replicas_equal(s);
	check_stored(s);
	check_properties(s);
	if (s->has_failed)
		return;
	sim_send_messages(s);
	if (!sim_run_until(s, s->now_us + limit_us, sim_has_messages))
		sim_fail(s, "message", "not every message has arrived");
	if (s->generations_begun > generations) /* a late one may still be recovering */
		sim_run_until(s, s->now_us + limit_us, sim_is_whole);
	if (!s->has_failed && !check_is_whole(s, &why))
		sim_fail(s, "liveness", "it does not stay whole: %s", why);
	if (!s->has_failed &&
	    s->generations_begun > generations + SIM_LATE_GENERATIONS + (s->detached - detached))
		sim_fail(s, "liveness", "%llu generations begin when all is whole",
			 (unsigned long long)(s->generations_begun - generations));
}
