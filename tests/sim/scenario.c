/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * scenario.c: one run: a cluster whose size and temper come from the seed, faults for a number of steps,
 * then none, and sim_finish() (scenario_end.c)
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "scenario.h"

bool sim_run_until(struct sim *s, uint64_t until_us, bool (*is_done)(struct sim *s))
{
	uint32_t look = 0;

	while (!s->has_failed && s->now_us < until_us) {
		const bool is_last = s->queue.n > 0 && s->queue.heap[0].at_us >= until_us;

		if ((look++ % 64 == 0 || is_last) && is_done(s))
			return true;
		if (!event_run(s))
			return is_done(s);
	}
	return false;
}

static void sim_set_up(struct sim *s)
{
	static const uint32_t sizes[] = { 1, 2, 3, 3, 3, 5, 5 };

	s->n = s->options.nodes != 0 ? s->options.nodes : sizes[sim_below(s, 7)];
	s->has_hangs = s->seed % 16 == 7;
	if (s->has_hangs && s->options.nodes == 0)
		s->n = 2; /* whom one that hangs could take along */
	s->has_doubts = s->seed % 8 == 5 || s->options.focus == SIM_FOCUS_DOUBTS;
	if (s->has_doubts && s->n < 3 && s->options.nodes == 0)
		s->n = 3;
	s->is_two_node = s->n == 2;
	s->dbs = 1 + sim_below(s, SIM_DBS);
	s->keys = s->has_doubts ? SIM_KEYS : 1 + sim_below(s, SIM_KEYS);
	s->chains = 1 + sim_below(s, s->keys);
	for (uint32_t i = 0; i < s->dbs; i++)
		snprintf(s->db_name[i], sizeof(s->db_name[i]), "db%u.tdb", i);
	s->files = s->dbs + s->has_detaches;
	memcpy(s->db_name[s->dbs], SIM_DETACHED, sizeof(SIM_DETACHED));
	for (uint32_t i = 0; i < s->keys; i++)
		snprintf(s->key_name[i], sizeof(s->key_name[i]), "key%u-%08x", i,
			 sim_below(s, UINT32_MAX));
	s->think_us = sim_between(s, 200, 20000);
	s->hold_us = sim_between(s, 20, 3000);
	s->long_hold_percent = sim_chance(s, 50) ? 0 : sim_below(s, 4);
	s->latency_us = sim_between(s, 50, 3000);
	s->cpg_us = sim_between(s, 100, 6000);
	s->store_us = sim_between(s, 10, 300);
	/* as of many records: requests do not wait for the sweeps */
	s->sweep_us = s->has_long_sweeps ? 50 * s->store_us : s->store_us;
	s->timeout_ms = (uint32_t)sim_between(s, 200, 800);
	s->fault_us = sim_between(s, 20000, 600000);
	/* What is only on its way takes long; of records there are more by more calls */
	if (s->options.focus == SIM_FOCUS_LOSSES || s->options.focus == SIM_FOCUS_SOURCES)
		s->latency_us *= 10;
	if (s->options.focus == SIM_FOCUS_LINKS)
		s->think_us *= 30; /* some pairs are idle */
	if (s->options.focus == SIM_FOCUS_READERS)
		s->fault_us /= 4;
	if (s->has_hangs)
		s->fault_us = 8000ULL * s->timeout_ms;
	if (s->has_doubts) {
		s->think_us += 40000; /* records are deleted between their uses */
		s->empty_percent += 30;
		s->fault_us += 1000ULL * s->timeout_ms;
	}
	if (s->options.focus == SIM_FOCUS_LOSSES)
		s->think_us /= 8; /* last, because fault_end() undoes it */
	s->has_lock = sim_chance(s, 80);
	s->is_lock_hung_without_quorum = sim_chance(s, 50);
	s->is_commit_lock_loose = sim_chance(s, 25);
	for (uint32_t i = 0; i < s->n; i++) {
		struct vnode *n = &s->node[i];

		n->sim = s;
		n->pnn = i;
		n->next_pid = 100 * (i + 1);
		n->corosync.send_last = &n->corosync.send_first;
		n->is_wanted = true;
	}
}

static void sim_on_power(struct sim *s, void *object, void *data, uint64_t number)
{
	(void)data;
	(void)number;
	vnode_power_on(s, object);
}

int sim_run(struct sim *s, uint64_t seed, const struct sim_options *options)
{
	memset(s, 0, sizeof(*s));
	s->options = *options;
	s->seed = seed;
	random_seed(&s->random, seed);
	random_seed(&s->bad_files, ~seed);
	random_seed(&s->traverses, seed ^ 0x7A7A7A7A);
	random_seed(&s->readers, seed ^ 0x5E5E5E5E);
	s->has_readers = random_next(&s->readers) % 2 == 0;
	random_seed(&s->detaches, seed ^ 0xDE7AC4);
	random_seed(&s->wipes, seed ^ 0x319E);
	s->has_wipes = random_next(&s->wipes) % 4 == 0;
	random_seed(&s->restores, seed ^ 0x2E5702E);
	random_seed(&s->pushes, seed ^ 0x9A51);
	random_seed(&s->links, seed ^ 0x11A4);
	random_seed(&s->drains, seed ^ 0xD2A14);
	random_seed(&s->delays, seed ^ 0xDE1A7);
	s->is_late = random_next(&s->delays) % 4 == 0;
	s->has_pushes = random_next(&s->pushes) % 3 == 0;
	s->has_long_sweeps = seed % 4 == 0;
	s->has_detaches = random_next(&s->detaches) % 4 == 3;
	s->has_traverses = random_next(&s->traverses) % 3 == 0;
	s->has_bad_files = random_next(&s->bad_files) % 8 == 7;
	random_seed(&s->vacuums, seed ^ 0x56565656);
	s->empty_percent = 6;
	s->has_vacuum = random_next(&s->vacuums) % 4 != 0;
	if (s->has_vacuum) {
		static const struct core_cached_db cached[] = { { "db0.tdb", CORE_USE_FETCHED },
								{ SIM_DETACHED, CORE_USE_EMPTIED },
								{ 0 } };

		s->cache = (struct core_cache){ cached, seed / 4 % 3, 10U << seed / 12 % 6 };
		s->vacuum_delay_ms = 1U << random_next(&s->vacuums) % 9;
		s->vacuum_interval_ms = 10U << random_next(&s->vacuums) % 6;
		s->empty_percent += (uint32_t)(random_next(&s->vacuums) % 40);
	}
	s->has_readers |= options->focus == SIM_FOCUS_READERS;
	s->has_long_sweeps |= options->focus == SIM_FOCUS_READERS;
	s->has_wipes |= options->focus == SIM_FOCUS_WIPES;
	s->has_pushes |= options->focus == SIM_FOCUS_WIPES;
	s->has_detaches |= options->focus == SIM_FOCUS_DETACHES;
	s->has_traverses &= options->focus != SIM_FOCUS_LINKS; /* whose clients take too long */
	sim_set_up(s);
	vdrain_set_up(s);
	vlost_set_up(s);
	s->is_late &= !s->is_rolling;
	random_seed(&s->locks, seed ^ 0x10C4);
	s->has_lasting_lock =
	    random_next(&s->locks) % 4 == 0 && s->n > 1 && s->has_lock && !s->is_rolling;
	s->has_cold_cut = random_next(&s->locks) % 4 == 0 && s->n > 1 && !s->is_rolling;
	s->has_odd_lock =
	    random_next(&s->locks) % 4 == 0 && s->n > 2 && s->has_lock && !s->is_rolling;
	s->has_broken_lock =
	    random_next(&s->locks) % 8 == 0 && s->n > 1 && s->has_lock && !s->is_rolling;
	s->has_server_down = random_next(&s->locks) % 4 == 0 && s->has_lock && !s->is_rolling;
	s->has_lasting_doubt =
	    (random_next(&s->locks) % 4 == 0 || s->has_doubts) && s->n > 2 && !s->is_rolling;
	s->has_lasting_cut =
	    (random_next(&s->links) % 4 == 0 || options->focus == SIM_FOCUS_LINKS) && s->n > 1 &&
	    !s->is_rolling;
	for (uint32_t i = 0; i < s->n; i++)
		event_after(s, sim_delay(s, 50000), sim_on_power, &s->node[i], NULL, 0);
	vfencer_start(s);
	fault_begin(s);
	vfloors_begin(s);
	vdisk_begin(s);
	vdrain_begin(s);
	vrecover_begin(s);
	vadmin_begin(s);
	vroom_begin(s);
	while (!s->has_failed && s->step < s->options.steps && event_run(s))
		;
	if (!s->has_failed)
		sim_finish(s);
	return s->has_failed;
}

void sim_free(struct sim *s)
{
	event_free_all(s);
	vlink_free_all(s);
	vengine_free_all(s);
	for (uint32_t i = 0; i < s->n; i++) {
		vsupervisor_free(&s->node[i]);
		vreplica_free(&s->node[i]);
	}
	corosync_free_all(s);
	free(s->generations);
	s->generations = NULL;
}
