/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * engine_input.c: an engine's inputs, each kind in order: messages, members and rings of its CPG group,
 * quorum, and news of the supervisor and of the helper that talks to Pacemaker. An engine that stands
 * still receives nothing until vengine_resumed().
 */
#include <stdlib.h>
#include "sim.h"

struct vipc {
	struct vipc *next;
	enum vipc_kind kind;
	struct incarnation inc;
};

struct vquorum {
	struct vquorum *next;
	bool is_quorate;
	struct core_ring ring;
	struct pnn pnn[SIM_NODES];
	size_t n;
};

static bool core_ring_equal(struct core_ring a, struct core_ring b)
{
	return a.node.v == b.node.v && a.seq == b.seq;
}

static void vengine_on_deliver(struct sim *s, void *object, void *data, uint64_t number)
{
	struct vengine *e = object;
	struct vdelivery *d;

	(void)data;
	(void)number;
	e->inbox.is_pumping = false;
	if (!vengine_can_run(e)) /* vengine_resumed() goes on */
		return;
	d = vinbox_take(&e->inbox);
	if (d == NULL)
		return;
	switch (d->kind) {
	case VDELIVERY_MESSAGE:
		sim_trace(s, "node %u: hears node %u, type %u", e->node->pnn, d->entry->pnn,
			  d->entry->data[0]);
		core_multicast(e->core, pnn_of(d->entry->pnn), d->entry->pid,
			       slice_of(d->entry->data, d->entry->len));
		break;
	case VDELIVERY_MEMBERS:
		/* Members come with the ring that was told last, as from libcpg; the first ones
		 * wait for it */
		if (!e->has_ring) {
			e->has_ring = true;
			e->ring = d->ring;
		}
		core_membership(e->core, d->members.m, d->members.n, e->ring);
		break;
	case VDELIVERY_RING:
		if (e->has_ring && !core_ring_equal(e->ring, d->ring)) {
			e->ring = d->ring;
			core_ring_id(e->core, e->ring);
		}
		break;
	}
	free(d);
	vengine_deliver_later(s, e);
	vengine_after(e);
}

void vengine_deliver_later(struct sim *s, struct vengine *e)
{
	if (e->inbox.is_pumping || e->inbox.first == NULL || !e->is_running || e->is_quitting)
		return;
	e->inbox.is_pumping = true;
	event_after(s, sim_delay(s, e->node->is_slow ? 8 * s->cpg_us : s->cpg_us),
		    vengine_on_deliver, e, NULL, 0);
}

static void vengine_read_quorum_later(struct sim *s, struct vengine *e);

static void vengine_on_quorum(struct sim *s, void *object, void *data, uint64_t number)
{
	struct vengine *e = object;
	struct vquorum *q = e->quorum_first;

	(void)data;
	(void)number;
	e->is_reading_quorum = false;
	if (q == NULL || !vengine_can_run(e))
		return;
	e->quorum_first = q->next;
	if (e->quorum_first == NULL)
		e->quorum_last = &e->quorum_first;
	e->is_quorate = q->is_quorate;
	e->quorum_ring = q->ring;
	e->ring_nodes = 0;
	for (size_t i = 0; i < q->n; i++)
		e->ring_nodes |= 1U << q->pnn[i].v;
	core_quorum(e->core, q->is_quorate, q->ring, q->pnn, q->n);
	free(q);
	vengine_read_quorum_later(s, e);
	vengine_after(e);
}

static void vengine_read_quorum_later(struct sim *s, struct vengine *e)
{
	if (e->is_reading_quorum || e->quorum_first == NULL || !e->is_running)
		return;
	e->is_reading_quorum = true;
	event_after(s, sim_delay(s, s->cpg_us), vengine_on_quorum, e, NULL, 0);
}

void vengine_tell_quorum(struct sim *s, struct vengine *e)
{
	struct corosync *c = &e->node->corosync;
	struct vquorum *q;

	if (c->ring == NULL || !e->is_running)
		return;
	q = calloc(1, sizeof(*q));
	if (q == NULL)
		abort();
	q->is_quorate = c->is_quorate;
	q->ring = c->ring->id;
	for (uint32_t i = 0; i < s->n; i++)
		if (c->ring->is_node[i])
			q->pnn[q->n++] = pnn_of(i);
	*e->quorum_last = q;
	e->quorum_last = &q->next;
	vengine_read_quorum_later(s, e);
}

static void vengine_read_ipc_later(struct sim *s, struct vengine *e);

static void vengine_on_ipc(struct sim *s, void *object, void *data, uint64_t number)
{
	struct vengine *e = object;
	struct vipc *i = e->ipc_first;

	(void)data;
	(void)number;
	e->is_reading_ipc = false;
	if (i == NULL || !vengine_can_run(e))
		return;
	e->ipc_first = i->next;
	if (e->ipc_first == NULL)
		e->ipc_last = &e->ipc_first;
	switch (i->kind) {
	case VIPC_LEFT:
		core_left(e->core, i->inc);
		break;
	case VIPC_REVOKED:
		core_revoked(e->core, i->inc);
		break;
	case VIPC_SUPERVISOR:
		core_supervisor(e->core, i->inc.pnn, i->inc.boot_id != 0, i->inc.boot_id == 2);
		break;
	case VIPC_STARTED:
		core_started(e->core, i->inc);
		break;
	case VIPC_WRITTEN:
		core_persisted(e->core, (uint32_t)i->inc.boot_id);
		break;
	case VIPC_FENCED:
		sim_trace(s, "node %u hears: boot %llx of node %u was fenced", e->node->pnn,
			  (unsigned long long)i->inc.boot_id, i->inc.pnn.v);
		core_fenced(e->core, i->inc);
		break;
	case VIPC_FENCE_FAILED:
		core_fence_failed(e->core, i->inc, "the device did not answer");
		break;
	case VIPC_PACEMAKER:
		vadmin_deliver(s, e);
		break;
	}
	free(i);
	vengine_read_ipc_later(s, e);
	vengine_after(e);
}

static void vengine_read_ipc_later(struct sim *s, struct vengine *e)
{
	if (e->is_reading_ipc || e->ipc_first == NULL || !e->is_running)
		return;
	e->is_reading_ipc = true;
	event_after(s, sim_delay(s, 1000), vengine_on_ipc, e, NULL, 0);
}

static void vengine_on_ipc_sent(struct sim *s, void *object, void *data, uint64_t number)
{
	struct vengine *e = object;
	struct vipc *i = malloc(sizeof(*i));

	if (i == NULL)
		abort();
	*i = *(struct vipc *)data;
	(void)number;
	if (!e->is_running) {
		free(i);
		return;
	}
	*e->ipc_last = i;
	e->ipc_last = &i->next;
	vengine_read_ipc_later(s, e);
}

void vengine_ipc(struct sim *s, struct vengine *e, enum vipc_kind kind, struct incarnation inc,
		 uint64_t delay_us)
{
	struct vipc *i = calloc(1, sizeof(*i));

	if (i == NULL)
		abort();
	i->kind = kind;
	i->inc = inc;
	if (kind == VIPC_FENCED)
		vadmin_news(s, inc, delay_us);
	if (delay_us > 0) {
		event_after(s, delay_us, vengine_on_ipc_sent, e, i, 0);
		return;
	}
	vengine_on_ipc_sent(s, e, i, 0);
	free(i);
}

void vengine_resumed(struct sim *s, struct vengine *e)
{
	vengine_beat(e); /* its timer is overdue */
	vengine_deliver_later(s, e);
	vengine_read_ipc_later(s, e);
	vengine_read_quorum_later(s, e);
}

void vengine_forget_input(struct vengine *e)
{
	struct vquorum *q;
	struct vipc *i;

	vinbox_clear(&e->inbox);
	while ((i = e->ipc_first) != NULL) {
		e->ipc_first = i->next;
		free(i);
	}
	e->ipc_last = &e->ipc_first;
	while ((q = e->quorum_first) != NULL) {
		e->quorum_first = q->next;
		free(q);
	}
	e->quorum_last = &e->quorum_first;
}
