/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * cluster_probe.c: whether corosync delivers messages.
 *
 * Its token is small, and keeps going round a ring that loses all large packets. So corosync reports no fault, although
 * nothing is delivered behind the first message that was lost. An idle engine would not notice, so it sends itself a
 * message now and then, one at a time. Nothing depends on the result but the status.
 */
#include "cluster_private.h"

#include <string.h>

enum { PROBE_INTERVAL_MS = 2000 };

/* A type that the core does not have, and LATER_MARK (core/membership/mcast.c): every release drops it silently */
static const uint8_t probe[] = { 0xFF, 0x21, 0x79, 0x72, 0x6F, 0x74, 0x73, 0x69, 0x68 };

static void probe_tick(void *data)
{
	struct cluster *c = data;

	c->is_probe_armed = false;
	if (c->engine->is_stopping)
		return;
	if (c->probe_ms == 0 && c->has_members) {
		c->probe_ms = monotonic_ms();
		cluster_multicast(c->engine, probe, sizeof(probe));
	}
	cluster_probe_start(c);
}

void cluster_probe_start(struct cluster *c)
{
	c->is_probe_armed =
	    loop_timer_add(c->engine->loop, PROBE_INTERVAL_MS, c, probe_tick, &c->probe_timer) == 0;
}

bool cluster_probe_take(struct cluster *c, uint32_t nodeid, struct slice msg)
{
	if (nodeid == c->local_nodeid)
		c->probe_ms = 0;
	return msg.len == sizeof(probe) && memcmp(msg.p, probe, sizeof(probe)) == 0;
}

uint64_t cluster_undelivered_ms(const struct engine *e)
{
	return ms_since(monotonic_ms(), e->cluster->probe_ms);
}
