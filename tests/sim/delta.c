/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * delta.c: in some runs records are long, and travel as differences, with little memory that is soon freed. Now and
 * then a difference is damaged on its way. What arrives is judged by the checks of records; here only that no sound
 * difference is refused, and that the memory is bounded.
 */
#include "daemon/core/wire/delta.h"
#include "sim.h"

#define FRAME_OFFSET (CORE_PACKET_HEADER + 10)

struct core_delta_limits vdelta_limits(const struct sim *s)
{
	if (!sim_has_deltas(s))
		return (struct core_delta_limits){ 0 };
	/* A long record's packet has some 330 bytes */
	return (struct core_delta_limits){ .min_bytes = 72,
					   .total_bytes = 1200U << s->seed / 3 % 3,
					   .idle_ms = s->timeout_ms };
}

static void vdelta_check_memory(struct sim *s, const struct vengine *e, uint32_t peer)
{
	const struct delta *d = e->core->node[peer]->session.delta;
	size_t in = 0, out = 0;

	for (size_t i = 0; d != NULL && i < DELTA_SLOTS; i++) {
		in += d->in.slot[i].len;
		out += d->out.slot[i].len;
	}
	if (in > vdelta_limits(s).total_bytes / 2 || out > vdelta_limits(s).total_bytes / 2)
		sim_fail(s, "delta", "node %u keeps %zu bytes from node %u, and %zu for it",
			 e->node->pnn, in, peer, out);
}

int vdelta_input(struct sim *s, struct vconn *c, int from, size_t len)
{
	struct vengine *e = c->end[1 - from];
	uint32_t peer = c->end[from]->node->pnn;
	/* The receiver has freed its slots; its clock counts whole milliseconds */
	const bool is_late = s->now_us / 1000 >= c->delta_us[from] / 1000 + 2ULL * s->timeout_ms &&
			     c->delta_us[from] != 0;
	struct packet p;
	bool may_fail;
	int rc;

	if (packet_decode(slice_of(c->pipe[from].p, len), &p) != 0)
		return -1;
	/* The sender has not, so it was long on its way. Any later difference may refer to one of these slots. */
	c->has_lost_slots[from] |= is_late && p.kept != 0;
	may_fail = c->has_lost_slots[from];
	if (!p.is_whole && s->damages_delta && !s->is_healing) {
		sim_trace(s, "fault: a difference from node %u to node %u is damaged", peer,
			  e->node->pnn);
		c->pipe[from].p[FRAME_OFFSET + sim_below(s, (uint32_t)p.data.len)] ^=
		    (uint8_t)(1U << sim_below(s, 8));
		s->damages_delta = false;
		may_fail = true;
	}
	c->delta_us[from] = s->now_us;
	rc = core_peer_input(e->core, pnn_of(peer), p.raw);
	vdelta_check_memory(s, e, peer);
	s->deltas += rc == CORE_TAKEN && !p.is_whole;
	s->deltas_refused += rc < 0;
	return rc < 0 && may_fail ? VDELTA_REFUSED : rc;
}
