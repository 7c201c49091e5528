/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * supervisor.c: a node's supervisor: a struct supervise and a struct past, whose requests become events.
 * Supervisors are a process group of their own; each reports to its engine who is in it and what they
 * announce.
 */
#include <stdlib.h>
#include <string.h>
#include "sim.h"

enum { LINGER_POLL_US = 2000 };

/* ---- the supervisor's clock ------------------------------------------------------------------ */

static bool vsupervisor_can_run(const struct vnode *n)
{
	return n->is_up && n->supervisor.is_running && !n->is_paused;
}

static void vsupervisor_send(struct vnode *n, enum vipc_kind kind, struct incarnation inc)
{
	if (n->engine != NULL && n->engine->is_running)
		vengine_ipc(n->sim, n->engine, kind, inc, 0);
}

static void vsupervisor_after(struct vnode *n);

static void vsupervisor_on_tick(struct sim *s, void *object, void *data, uint64_t number)
{
	struct vnode *n = object;

	(void)data;
	if (!n->is_up || !n->supervisor.is_running || n->supervisor.tick_at_ms != number)
		return;
	if (n->is_paused) {
		event_after(s, PAUSED_POLL_US, vsupervisor_on_tick, n, NULL, number);
		return;
	}
	n->supervisor.tick_at_ms = UINT64_MAX;
	supervise_tick(n->supervisor.supervise);
	vsupervisor_after(n);
}

static void vsupervisor_after(struct vnode *n)
{
	struct sim *s = n->sim;
	uint64_t deadline_ms = supervise_deadline_ms(n->supervisor.supervise),
		 late_us = sim_delay(s, 1000);

	if (deadline_ms == UINT64_MAX || deadline_ms >= n->supervisor.tick_at_ms)
		return;
	n->supervisor.tick_at_ms = deadline_ms;
	if (deadline_ms * 1000 > s->now_us)
		late_us += deadline_ms * 1000 - s->now_us;
	event_after(s, late_us, vsupervisor_on_tick, n, NULL, deadline_ms);
}

/* ---- its disk -------------------------------------------------------------------------------- */

static void vsupervisor_write(struct sim *s, struct vnode *n);

static void vsupervisor_on_written(struct sim *s, void *object, void *data, uint64_t number)
{
	struct vnode *n = object;

	if (!n->is_up || !n->supervisor.is_running || n->supervisor.round != number)
		return;
	n->disk = *(struct persist *)data;
	past_written(&n->supervisor.past, true);
	vsupervisor_send(n, VIPC_WRITTEN, (struct incarnation){ .boot_id = n->disk.generation });
	vsupervisor_write(s, n);
}

static void vsupervisor_write(struct sim *s, struct vnode *n)
{
	const struct persist *disk = past_write(&n->supervisor.past, s->now_us / 1000, false);
	struct persist *copy;

	if (disk == NULL)
		return;
	copy = malloc(sizeof(*copy));
	if (copy == NULL)
		abort();
	*copy = *disk;
	event_after(s, sim_delay(s, n->is_slow ? 100000 : 2000), vsupervisor_on_written, n, copy,
		    n->supervisor.round);
}

/* After what may have marked somebody */
static void vsupervisor_marked(struct sim *s, struct vnode *n, bool is_marked)
{
	if (is_marked)
		sim_trace(s, "node %u: supervisor marks on disk who has ended", n->pnn);
	vsupervisor_write(s, n);
}

struct vpersist {
	struct persist plan;
	uint64_t number;
};

static void vsupervisor_on_persist(struct sim *s, void *object, void *data, uint64_t number)
{
	struct vnode *n = object;
	struct vsupervisor *v = &n->supervisor;
	const struct vpersist *p = data;

	if (!n->is_up || !v->is_running || v->round != number || p->number < v->persisted_number)
		return; /* the channel is in order: the newest stands */
	v->persisted_number = p->number;
	vsupervisor_marked(s, n, past_planned(&v->past, &p->plan, s->now_us / 1000));
}

void vsupervisor_persist(struct sim *s, struct vnode *n, const struct core_past *plan)
{
	struct vpersist *p = calloc(1, sizeof(*p));

	if (p == NULL)
		abort();
	p->plan.generation = plan->generation;
	p->plan.is_outside = plan->is_outside;
	p->plan.n = plan->n;
	memcpy(p->plan.active, plan->active, plan->n * sizeof(*plan->active));
	p->number = ++n->supervisor.persists;
	event_after(s, sim_delay(s, 300), vsupervisor_on_persist, n, p, n->supervisor.round);
}

/* ---- what supervisors say to each other ---- */

struct vannounce {
	enum { VANNOUNCE_LEFT, VANNOUNCE_REVOKED, VANNOUNCE_ROSTER } kind;
	struct incarnation inc;
	size_t len; /* of what the roster says */
	uint8_t data[ROSTER_MESSAGE + 16];
};

static void op_roster_multicast(void *world, const void *msg, size_t len)
{
	struct vnode *n = world;
	struct vannounce a;

	memset(&a, 0, sizeof(a));
	a.kind = VANNOUNCE_ROSTER;
	a.len = len;
	memcpy(a.data, msg, len);
	corosync_send(n->sim, n, VENTRY_MESSAGE, VGROUP_SUPERVISORS, n->supervisor.pid, &a,
		      sizeof(a));
}

static void op_roster_started(void *world, struct incarnation inc)
{
	struct vnode *n = world;

	sim_trace(n->sim, "node %u: supervisor knows of boot %llx of node %u", n->pnn,
		  (unsigned long long)inc.boot_id, inc.pnn.v);
	vsupervisor_send(n, VIPC_STARTED, inc);
}

static void op_roster_resolved(void *world, struct incarnation inc, bool is_left)
{
	vsupervisor_send(world, is_left ? VIPC_LEFT : VIPC_REVOKED, inc);
}

static void op_roster_supervisor(void *world, struct pnn pnn, bool is_present, bool has_told)
{
	struct vnode *n = world;
	struct incarnation inc = { .pnn = { pnn.v }, .boot_id = is_present + has_told };

	sim_trace(n->sim, "node %u: supervisor of node %u is %s", n->pnn, pnn.v,
		  !is_present ? "gone"
		  : has_told  ? "here and has told"
			      : "here");
	vsupervisor_send(n, VIPC_SUPERVISOR, inc);
}

static const struct roster_ops vsupervisor_roster_ops = {
	.multicast = op_roster_multicast,
	.started = op_roster_started,
	.resolved = op_roster_resolved,
	.supervisor = op_roster_supervisor,
};

void vsupervisor_engine_active(struct vengine *e)
{
	if (e->node->supervisor.is_running)
		past_active(&e->node->supervisor.past, core_generation(e->core));
}

static void vsupervisor_received(struct sim *s, struct vnode *n, const struct ventry *entry)
{
	struct vsupervisor *v = &n->supervisor;
	struct vannounce a;
	struct resolved r;

	memcpy(&a, entry->data, sizeof(a));
	if (a.kind == VANNOUNCE_ROSTER) {
		if (roster_message(&v->past.roster, pnn_of(entry->pnn), slice_of(a.data, a.len)) !=
		    0)
			sim_fail(s, "supervisor", "node %u does not understand node %u", n->pnn,
				 entry->pnn);
		return;
	}
	r = (struct resolved){ a.inc, a.kind == VANNOUNCE_LEFT };
	vsupervisor_marked(s, n, past_resolved(&v->past, r, s->now_us / 1000));
	op_roster_resolved(n, r.inc, r.is_left);
}

static void vsupervisor_on_deliver(struct sim *s, void *object, void *data, uint64_t number)
{
	struct vnode *n = object;
	struct vdelivery *d;
	struct pnn pnn[2 * SIM_NODES];
	size_t count = 0;

	(void)data;
	(void)number;
	n->supervisor.inbox.is_pumping = false;
	if (!vsupervisor_can_run(n))
		return;
	d = vinbox_take(&n->supervisor.inbox);
	if (d == NULL)
		return;
	if (d->kind == VDELIVERY_RING || !n->supervisor.has_ring) { /* one comes with joining */
		n->supervisor.has_ring = true;
		for (uint32_t i = 0; i < s->n; i++) {
			if (d->is_in_ring[i])
				pnn[count++] = pnn_of(i);
		}
		past_ring(&n->supervisor.past, pnn, count);
		count = 0;
	}
	if (d->kind == VDELIVERY_MESSAGE) {
		vsupervisor_received(s, n, d->entry);
	} else if (d->kind == VDELIVERY_MEMBERS) {
		for (size_t i = 0; i < d->members.n; i++) {
			pnn[count++] = d->members.m[i].pnn;
		}
		if (d->entry != NULL && d->entry->kind == VENTRY_LEAVE)
			roster_leave(&n->supervisor.past.roster, pnn_of(d->entry->pnn));
		roster_group(&n->supervisor.past.roster, pnn, count);
	}
	free(d);
	vsupervisor_deliver_later(s, n);
}

void vsupervisor_deliver_later(struct sim *s, struct vnode *n)
{
	struct vinbox *b = &n->supervisor.inbox;

	if (b->is_pumping || b->first == NULL)
		return;
	b->is_pumping = true;
	event_after(s, sim_delay(s, s->cpg_us), vsupervisor_on_deliver, n, NULL, 0);
}

/* ---- ops ------------------------------------------------------------------------------------- */

static uint64_t op_now_ms(void *world)
{
	return ((struct vnode *)world)->sim->now_us / 1000;
}

static void op_log(void *world, enum core_log level, const char *text)
{
	struct vnode *n = world;

	(void)level;
	sim_trace(n->sim, "node %u: supervisor: %s", n->pnn, text);
}

static void vsupervisor_on_engine_start(struct sim *s, void *object, void *data, uint64_t number)
{
	struct vnode *n = object;
	struct vsupervisor *v = &n->supervisor;

	(void)data;
	if (!n->is_up || !v->is_running || v->round != number)
		return;
	if (n->is_paused) {
		event_after(s, PAUSED_POLL_US, vsupervisor_on_engine_start, n, NULL, number);
		return;
	}
	if (n->engine != NULL && (n->engine->is_running || vengine_has_files(n->engine))) {
		sim_fail(s, "supervisor",
			 "node %u starts an engine while another runs or its files are not retired",
			 n->pnn);
		return;
	}
	vengine_start(s, n, v->boot_id);
	past_tell(&v->past);
	supervise_engine_started(v->supervise, n->engine->boot_id);
	vsupervisor_after(n);
}

static void op_engine_start(void *world)
{
	struct vnode *n = world;

	/* no order in boot ids: nothing may depend on it */
	n->supervisor.boot_id = (++n->sim->next_boot_id * 0x9E3779B97F4A7C15U) | 1;
	n->supervisor.boot_id &= ~BOOT_ID_MADE_UP;
	roster_engine(&n->supervisor.past.roster, n->supervisor.boot_id);
	event_after(n->sim, sim_delay(n->sim, 10000), vsupervisor_on_engine_start, n, NULL,
		    n->supervisor.round);
}

/* number: round << 1 | whether it is killed */
static void vsupervisor_on_engine_end(struct sim *s, void *object, void *data, uint64_t number)
{
	struct vnode *n = object;
	bool is_killed = number & 1;

	(void)data;
	if (!n->is_up || !n->supervisor.is_running || n->supervisor.round != number >> 1 ||
	    n->engine == NULL)
		return;
	if (is_killed)
		vengine_end(s, n->engine, REASON_NONE);
	else if (vengine_can_run(n->engine))
		vengine_leave(s, n->engine);
	else
		event_after(s, PAUSED_POLL_US, vsupervisor_on_engine_end, n, NULL, number);
}

static void op_engine_ask_stop(void *world)
{
	struct vnode *n = world;
	const uint64_t delay_us = sim_delay(n->sim, 10000);

	/* If the signal takes this long, the nodes no longer stop at once: the others linger only for timeout_ms */
	n->sim->is_orderly &= delay_us < 500ULL * n->sim->timeout_ms;
	event_after(n->sim, delay_us, vsupervisor_on_engine_end, n, NULL, n->supervisor.round << 1);
}

static void op_engine_kill(void *world)
{
	struct vnode *n = world;

	event_after(n->sim, sim_delay(n->sim, 2000), vsupervisor_on_engine_end, n, NULL,
		    n->supervisor.round << 1 | 1);
}

/* data: present when holders are to be killed */
static void vsupervisor_on_retire(struct sim *s, void *object, void *data, uint64_t number)
{
	struct vnode *n = object;

	if (!n->is_up || !n->supervisor.is_running || n->supervisor.round != number)
		return;
	if (supervise_state(n->supervisor.supervise) != SUPERVISE_RETIRING &&
	    supervise_state(n->supervisor.supervise) != SUPERVISE_RETIRING_LEFTOVERS)
		return; /* an earlier request has done it */
	if (n->engine != NULL && n->engine->is_running) {
		sim_fail(s, "supervisor", "node %u retires the files of an engine that runs",
			 n->pnn);
		return;
	}
	if (n->engine != NULL && vengine_has_files(n->engine))
		vstore_retire(s, n->engine, data != NULL);
	else
		vsupervisor_retired(s, n, true);
}

static void op_retire(void *world, bool kill_holders)
{
	struct vnode *n = world;
	void *kill = kill_holders ? calloc(1, 1) : NULL;

	event_after(n->sim, sim_delay(n->sim, 5000), vsupervisor_on_retire, n, kill,
		    n->supervisor.round);
}

void vsupervisor_retired(struct sim *s, struct vnode *n, bool is_done)
{
	(void)s;
	supervise_retired(n->supervisor.supervise, is_done);
	vsupervisor_after(n);
}

void vsupervisor_engine_ended(struct sim *s, struct vnode *n, enum reason why)
{
	(void)s;
	supervise_engine_ended(n->supervisor.supervise, why);
	vsupervisor_after(n);
}

static void op_announce(void *world, struct incarnation inc, bool is_left)
{
	struct vnode *n = world;
	struct vannounce a;

	memset(&a, 0, sizeof(a));
	a.inc.pnn = inc.pnn;
	a.inc.boot_id = inc.boot_id;
	a.kind = is_left ? VANNOUNCE_LEFT : VANNOUNCE_REVOKED;
	sim_trace(n->sim, "node %u: supervisor announces that boot %llx %s", n->pnn,
		  (unsigned long long)inc.boot_id, is_left ? "has left" : "is revoked");
	corosync_send(n->sim, n, VENTRY_MESSAGE, VGROUP_SUPERVISORS, n->supervisor.pid, &a,
		      sizeof(a));
	roster_engine(&n->supervisor.past.roster, 0);
}

void vsupervisor_gone(struct sim *s, struct vnode *n, enum ventry_kind how)
{
	struct vsupervisor *v = &n->supervisor;

	if (!v->is_running)
		return;
	v->is_running = false;
	v->round++;
	supervise_free(v->supervise);
	v->supervise = NULL;
	vinbox_clear(&v->inbox);
	if (n->is_up)
		corosync_send(s, n, how, VGROUP_SUPERVISORS, v->pid, NULL, 0);
}

static void vsupervisor_on_exit(struct sim *s, void *object, void *data, uint64_t number)
{
	struct vnode *n = object;
	struct vsupervisor *v = &n->supervisor;

	(void)data;
	if (!n->is_up || !v->is_running || v->round != number)
		return;
	if (!past_is_written(&v->past) ||
	    (s->now_us < v->linger_until_us && past_lingers(&v->past, v->why))) {
		event_after(s, LINGER_POLL_US, vsupervisor_on_exit, n, NULL, number);
		return;
	}
	sim_trace(s, "node %u: supervisor exits", n->pnn);
	vsupervisor_gone(s, n, supervise_is_clean(v->why) ? VENTRY_LEAVE : VENTRY_DEATH);
	n->had_daemon = false;
	if (n->engine == NULL)
		return;
	if (n->engine->is_running) {
		sim_fail(s, "supervisor", "node %u exits and leaves its engine behind", n->pnn);
		return;
	}
	if (vengine_has_files(n->engine)) {
		vstore_retire_abort(s, n->engine);
		vfencer_stop_failed(s, n);
	}
}

static void op_exit(void *world, enum reason why)
{
	struct vnode *n = world;

	sim_trace(n->sim, "node %u: supervisor ends: %s", n->pnn, reason_row(why)->name);
	n->supervisor.why = why;
	n->supervisor.linger_until_us = n->sim->now_us + (uint64_t)n->sim->timeout_ms * 1000;
	event_after(n->sim, sim_delay(n->sim, 2000), vsupervisor_on_exit, n, NULL,
		    n->supervisor.round);
}

static void op_state_changed(void *world)
{
	(void)world;
}

static bool op_has_room(void *world)
{
	const struct vnode *n = world;

	return !n->is_short || n->sim->is_healing;
}

static const struct supervise_ops vsupervisor_ops = {
	.now_ms = op_now_ms,
	.log = op_log,
	.engine_start = op_engine_start,
	.engine_ask_stop = op_engine_ask_stop,
	.engine_kill = op_engine_kill,
	.retire = op_retire,
	.announce = op_announce,
	.exit = op_exit,
	.state_changed = op_state_changed,
	.has_room = op_has_room,
};

/* ---- the daemon ------------------------------------------------------------------------------ */

void vnode_start_daemon(struct sim *s, struct vnode *n)
{
	struct vsupervisor *v = &n->supervisor;
	struct supervise_config config = {
		.pnn = { n->pnn },
		.drain_timeout_ms = s->drain_timeout_ms,
		.stop_timeout_ms = s->timeout_ms,
		.retire_timeout_ms = s->timeout_ms,
		.hang_timeout_ms = (s->has_hangs ? 4 : 2) * s->timeout_ms,
		.restart_limit = 5,
		.restart_window_ms = 10 * s->timeout_ms,
	};
	struct pnn ring[SIM_NODES];
	size_t ring_n = 0;

	if (v->is_running || !n->is_up || !n->corosync.is_running)
		return;
	sim_trace(s, "node %u: daemon starts", n->pnn);
	v->is_running = true;
	v->round++;
	v->pid = ++n->next_pid;
	v->tick_at_ms = UINT64_MAX;
	v->has_ring = false;
	v->persists = v->persisted_number = 0;
	v->past.disk = n->disk;
	past_init(&v->past, pnn_of(n->pnn), (uint64_t)v->pid << 32 | s->now_us << 8, 0,
		  &vsupervisor_roster_ops, n);
	vinbox_init(&v->inbox);
	/* as corosync tells before the group is joined */
	for (uint32_t i = 0; n->corosync.ring != NULL && i < s->n; i++) {
		if (n->corosync.ring->is_node[i])
			ring[ring_n++] = pnn_of(i);
	}
	roster_ring(&v->past.roster, ring, ring_n);
	v->supervise = supervise_new(&config, &vsupervisor_ops, n);
	corosync_send(s, n, VENTRY_JOIN, VGROUP_SUPERVISORS, v->pid, NULL, 0);
	supervise_start(v->supervise);
	vsupervisor_after(n);
}

void vnode_stop_daemon(struct sim *s, struct vnode *n)
{
	if (!vsupervisor_can_run(n))
		return;
	sim_trace(s, "node %u: daemon is to stop", n->pnn);
	supervise_stop(n->supervisor.supervise);
	vsupervisor_after(n);
}

void vnode_kill_daemon(struct sim *s, struct vnode *n)
{
	if (!vnode_has_daemon(n))
		return;
	sim_trace(s, "node %u: supervisor and engine are killed", n->pnn);
	vsupervisor_gone(s, n, VENTRY_DEATH);
	vnode_kill_engine(s, n);
	if (n->engine != NULL)
		vstore_retire_abort(s, n->engine);
}

void vsupervisor_free(struct vnode *n)
{
	if (n->supervisor.supervise != NULL)
		supervise_free(n->supervisor.supervise);
	if (n->supervisor.is_running)
		vinbox_clear(&n->supervisor.inbox);
}
