/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * engine.c: one incarnation: a struct core in its world, from its start to its end. What it is told is
 * in engine_input.c, what it asks for in engine_ops.c. One that stands still (paused) is given nothing;
 * what is meant for it waits.
 */
#include <stdio.h>
#include <stdlib.h>
#include "daemon/core/base.h" /* whether a sweep goes on */
#include "lib/jenkins.h"
#include "sim.h"

enum { HEARTBEAT_US = 50000 };

bool vengine_can_run(const struct vengine *e)
{
	return e->is_running && !e->is_quitting && e->node->is_up && !e->node->is_paused &&
	       !e->node->is_engine_paused;
}

bool vengine_serves(const struct vengine *e)
{
	return vengine_can_run(e) && !e->is_leaving;
}

bool vengine_has_files(const struct vengine *e)
{
	return e->node->is_up && !e->file.is_retired;
}

bool vengine_can_write(const struct vengine *e)
{
	return vengine_has_files(e) && !e->is_taken_over;
}

struct vengine *sim_engine_of(struct sim *s, struct incarnation inc)
{
	for (struct vengine *v = s->engines; v != NULL; v = v->next) {
		if (v->node->pnn == inc.pnn.v && v->boot_id == inc.boot_id)
			return v;
	}
	return NULL;
}

static void vengine_on_tick(struct sim *s, void *object, void *data, uint64_t number)
{
	struct vengine *e = object;

	(void)data;
	if (e->tick_at_ms != number || !e->is_running || e->is_quitting)
		return;
	if (!vengine_can_run(e)) {
		event_after(s, PAUSED_POLL_US, vengine_on_tick, e, NULL, number);
		return;
	}
	e->tick_at_ms = UINT64_MAX;
	core_tick(e->core);
	vengine_after(e);
}

void vengine_after(struct vengine *e)
{
	struct sim *s = e->sim;
	uint64_t deadline_ms, late_us;

	vstore_event_done(s, e);
	if (e->core != NULL && core_generation(e->core) != e->generation) {
		s->resweeps += e->was_sweeping;
		check_activate(s, e, core_generation(e->core), e->plan, e->plan_n);
		vsupervisor_engine_active(e);
		vdetach_activated(s, e);
	}
	e->was_sweeping = e->core != NULL && e->core->is_recovering;
	check_replica(s, e);
	if (e->is_quitting || !e->is_running)
		return;
	check_freeze(s, e);
	check_leaving(s, e);
	check_void(s, e);
	check_cache(s, e);
	deadline_ms = core_deadline_ms(e->core);
	if (deadline_ms == UINT64_MAX || deadline_ms == e->tick_at_ms ||
	    (e->tick_at_ms != UINT64_MAX && e->tick_at_ms < deadline_ms))
		return;
	e->tick_at_ms = deadline_ms;
	late_us = sim_delay(s, e->node->is_slow ? 8000 : 1000);
	if (deadline_ms * 1000 > s->now_us)
		late_us += deadline_ms * 1000 - s->now_us;
	event_after(s, late_us, vengine_on_tick, e, NULL, deadline_ms);
}

static void vengine_on_quit(struct sim *s, void *object, void *data, uint64_t number)
{
	struct vengine *e = object;

	(void)data;
	(void)number;
	if (e->is_running)
		vengine_end(s, e, e->last_reason);
}

void vengine_quit(struct vengine *e, enum reason why)
{
	e->is_quitting = true;
	e->last_reason = why;
	event_after(e->sim, sim_delay(e->sim, 5000), vengine_on_quit, e, NULL, 0);
}

void vengine_join(struct vengine *e)
{
	if (!e->is_running || e->is_quitting || e->is_joined)
		return;
	e->is_joined = true;
	corosync_send(e->sim, e->node, VENTRY_JOIN, VGROUP_ENGINES, e->pid, NULL, 0);
}

static void vengine_on_join(struct sim *s, void *object, void *data, uint64_t number)
{
	(void)s;
	(void)data;
	(void)number;
	vengine_join(object);
}

static void vengine_on_topology(struct sim *s, void *object, void *data, uint64_t number)
{
	struct vengine *e = object;

	(void)data;
	(void)number;
	if (!e->is_running || e->is_quitting)
		return;
	if (!vengine_can_run(e)) {
		event_after(s, PAUSED_POLL_US, vengine_on_topology, e, NULL, 0);
		return;
	}
	core_topology(e->core, REASON_NONE, "");
	vengine_after(e);
}

void vengine_beat(const struct vengine *e)
{
	if (vengine_can_run(e) && e->node->supervisor.is_running)
		supervise_engine_heartbeat(e->node->supervisor.supervise);
}

static void vengine_on_heartbeat(struct sim *s, void *object, void *data, uint64_t number)
{
	struct vengine *e = object;

	(void)data;
	(void)number;
	if (!e->is_running || e->is_quitting)
		return;
	vengine_beat(e);
	event_after(s, HEARTBEAT_US, vengine_on_heartbeat, e, NULL, 0);
}

static struct core *vengine_core_new(struct vengine *e)
{
	const struct sim *s = e->sim;
	const struct vnode *n = e->node;
	const struct persist *disk = &n->supervisor.past.disk;
	struct core_config *config = calloc(1, sizeof(*config));
	struct core *core;

	if (config == NULL)
		abort();
	config->self = (struct incarnation){ .pnn = { n->pnn }, .boot_id = e->boot_id };
	snprintf(config->node_name, sizeof(config->node_name), "node%u", n->pnn + 1);
	snprintf(config->address, sizeof(config->address), "192.0.2.%u", n->pnn + 1);
	config->port = 4379;
	for (size_t i = 0; i < sizeof(config->key); i++)
		config->key[i] = (uint8_t)(e->boot_id >> (8 * (i % 8)));
	config->has_lock = s->has_lock;
	config->has_witness = s->witness_kind != VWITNESS_NONE;
	config->state_timeout_ms = config->peer_timeout_ms = config->lock_timeout_ms =
	    s->timeout_ms;
	config->recover_pause_ms = s->timeout_ms / 4;
	config->fence_grace_ms = config->revoke_timeout_ms = 2 * s->timeout_ms;
	config->fences_at_once = s->seed % 2 == 0;
	config->has_two_node = s->is_two_node;
	config->round_ms = s->seed % 3 == 1 ? 40 : s->seed % 3 == 2 ? 2 : 0;
	config->share_modes_db_id = jenkins_db_id("db0.tdb");
	config->probe_bytes = SIM_MTU_BYTES;
	config->part_bytes = s->seed % 7 == 3 ? 50 : 0;
	config->delta = vdelta_limits(s);
	config->nodes = s->n;
	config->past =
	    (struct core_past){ disk->generation, disk->is_outside, disk->active, disk->n };
	core = core_new(config, &vengine_ops, e);
	for (uint32_t i = 0; i < s->n; i++) {
		core_node_listed(core, pnn_of(i), true);
		core_node_kept_off(core, pnn_of(i), s->node[i].is_kept_off);
	}
	(void)core_floors_found(core, slice_of(n->pdisk.floors.bytes, n->pdisk.floors.len));
	(void)core_members_found(core, slice_of(n->pdisk.members.bytes, n->pdisk.members.len));
	core_accept_losses(core, s->accepts_losses);
	free(config);
	return core;
}

struct vengine *vengine_start(struct sim *s, struct vnode *n, uint64_t boot_id)
{
	struct vengine *e = calloc(1, sizeof(*e));

	if (e == NULL)
		abort();
	e->next = s->engines;
	s->engines = e;
	e->sim = s;
	e->node = n;
	e->number = s->engines_n++;
	if (e->number >= SIM_WRITERS)
		sim_fail(s, "simulator", "more than %d incarnations", SIM_WRITERS);
	e->boot_id = boot_id;
	e->pid = ++n->next_pid;
	vinbox_init(&e->inbox);
	e->ipc_last = &e->ipc_first;
	e->quorum_last = &e->quorum_first;
	e->tick_at_ms = UINT64_MAX;
	e->is_running = true;
	n->engine = e;
	sim_trace(s, "node %u: engine starts, boot %llx, incarnation %u", n->pnn,
		  (unsigned long long)e->boot_id, e->number);
	e->core = vengine_core_new(e);
	core_vacuum_tune(e->core, s->vacuum_delay_ms, s->vacuum_interval_ms);
	core_cache(e->core, &s->cache);
	if (s->seed % 7 < 2)
		core_prefetch(e->core, jenkins_db_id("db0.tdb"), jenkins_db_id("db1.tdb"));
	core_sticky(e->core, &(struct core_sticky){ 10, 2000, 20 });
	if (n->pfile.exists)
		core_db_found(e->core, SIM_PERSISTENT, DB_PERSISTENT);
	event_after(s, sim_delay(s, 5000), vengine_on_topology, e, NULL, 0);
	event_after(s, sim_delay(s, 5000), vengine_on_join, e, NULL, 0);
	event_after(s, HEARTBEAT_US, vengine_on_heartbeat, e, NULL, 0);
	vadmin_tell_all(s);
	vengine_attach_all(s, e);
	vengine_tell_quorum(s, e);
	vclient_start_all(s, e);
	vtraverse_start_all(s, e);
	vcommit_start(s, e);
	vdetach_start(s, e);
	vwipe_start(s, e);
	vengine_after(e);
	return e;
}

static void vengine_on_reaped(struct sim *s, void *object, void *data, uint64_t number)
{
	struct vnode *n = object;

	(void)data;
	if (!n->is_up || !n->supervisor.is_running || n->supervisor.round != number >> 32)
		return;
	if (n->is_paused) {
		event_after(s, PAUSED_POLL_US, vengine_on_reaped, n, NULL, number);
		return;
	}
	vsupervisor_engine_ended(s, n, (enum reason)(number & 0xFFFFFFFFU));
}

void vengine_end(struct sim *s, struct vengine *e, enum reason why)
{
	if (!e->is_running)
		return;
	sim_trace(s, "node %u: engine boot %llx is gone", e->node->pnn,
		  (unsigned long long)e->boot_id);
	e->is_running = false;
	e->is_quitting = true;
	s->has_lost |= e->first_generation != 0 && !e->is_drained;
	core_free(e->core);
	e->core = NULL;
	vengine_forget_input(e);
	vcommit_engine_gone(s, e);
	if (e->node->is_up) {
		if (e->is_joined)
			corosync_send(s, e->node, VENTRY_DEATH, VGROUP_ENGINES, e->pid, NULL, 0);
		vstore_workers_died(s, e);
		vclient_engine_gone(s, e);
		event_after(s, sim_delay(s, 5000), vengine_on_reaped, e->node, NULL,
			    e->node->supervisor.round << 32 | (uint32_t)why);
	}
	vlock_engine_gone(s, e);
	vlink_engine_gone(s, e);
}

/* Its sockets first, and whatever its clients had sent */
void vengine_leave(struct sim *s, struct vengine *e)
{
	if (e->is_leaving)
		return;
	sim_trace(s, "node %u: engine is to end", e->node->pnn);
	e->is_leaving = true;
	vclient_engine_leaves(s, e);
	vtraverse_engine_leaves(e);
	vcommit_engine_leaves(s, e);
	core_leave(e->core, s->drain_timeout_ms);
	vengine_after(e);
}

void vengine_free_all(struct sim *s)
{
	struct vengine *e;

	while ((e = s->engines) != NULL) {
		s->engines = e->next;
		if (e->core != NULL)
			core_free(e->core);
		vengine_forget_input(e);
		free(e->replica.coming.p);
		free(e);
	}
}
