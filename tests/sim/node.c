/* SPDX-License-Identifier: GPL-3.0-or-later */
/* node.c: a host: it has power or not, and may stand still */
#include "sim.h"

enum { BOOT_US = 300000 };

bool vnode_has_daemon(const struct vnode *n)
{
	return n->is_up && n->supervisor.is_running;
}

void vnode_kill_engine(struct sim *s, struct vnode *n)
{
	if (n->engine != NULL && n->engine->is_running)
		vengine_end(s, n->engine, REASON_NONE);
}

static void vnode_on_corosync(struct sim *s, void *object, void *data, uint64_t number)
{
	struct vnode *n = object;

	(void)data;
	if (n->is_up && n->boots == number)
		corosync_start(s, n);
}

void vnode_power_on(struct sim *s, struct vnode *n)
{
	if (n->is_up)
		return;
	n->is_up = true;
	n->boots++;
	sim_trace(s, "node %u: boots", n->pnn);
	event_after(s, sim_delay(s, 20000), vnode_on_corosync, n, NULL, n->boots);
}

static void vnode_on_boot(struct sim *s, void *object, void *data, uint64_t number)
{
	struct vnode *n = object;

	(void)data;
	if (!n->is_up && n->boots == number)
		vnode_power_on(s, n);
}

void vnode_power_off(struct sim *s, struct vnode *n, const char *why)
{
	struct vengine *e = n->engine;

	if (!n->is_up)
		return;
	sim_trace(s, "node %u: %s", n->pnn, why);
	n->is_up = false;
	n->off_us = s->now_us;
	n->is_paused = n->is_engine_paused = n->had_daemon = n->is_off_storage = false;
	if (e != NULL) {
		e->file.is_retired = true; /* it was in memory */
		vengine_end(s, e, REASON_NONE);
		for (uint32_t i = 0; i < SIM_CLIENTS; i++) {
			if (e->client[i].state != VCLIENT_NONE)
				e->client[i].state = VCLIENT_DEAD;
			e->client[i].turn++;
		}
	}
	vsupervisor_gone(s, n, VENTRY_DEATH);
	corosync_kill(s, n);
	n->corosync.is_stalled = false;
	event_after(s, BOOT_US + sim_between(s, 0, s->is_healing ? BOOT_US : s->timeout_ms * 10000),
		    vnode_on_boot, n, NULL, n->boots);
}

void vnode_pause(struct sim *s, struct vnode *n, bool is_paused)
{
	if (n->is_paused == is_paused || !n->is_up)
		return;
	sim_trace(s, "node %u: %s", n->pnn, is_paused ? "stands still" : "goes on");
	n->is_paused = is_paused;
	n->stalled_us = s->now_us;
	corosync_stall(s, n, is_paused);
	if (is_paused)
		return;
	if (n->engine != NULL && n->engine->is_running)
		vengine_resumed(s, n->engine);
	if (n->supervisor.is_running)
		vsupervisor_deliver_later(s, n);
}

void vnode_pause_engine(struct sim *s, struct vnode *n, bool is_paused)
{
	if (n->is_engine_paused == is_paused)
		return;
	sim_trace(s, "node %u: engine %s", n->pnn, is_paused ? "stands still" : "goes on");
	n->is_engine_paused = is_paused;
	n->stalled_us = s->now_us;
	if (!is_paused && n->engine != NULL && n->engine->is_running)
		vengine_resumed(s, n->engine);
}
