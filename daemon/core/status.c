/* SPDX-License-Identifier: GPL-3.0-or-later */
/* status.c: what the node is doing, for people and for the controls. */
#include <errno.h>
#include <stdio.h>
#include "daemon/core/records/doubt.h"
#include "daemon/core/records/drain.h"
#include "daemon/core/replicas/replica.h"
#include "daemon/core/records/traverse.h"
#include "daemon/core/records/vacuum.h"

/* A node serves on in its old generation while a view is being agreed; that is worth reporting only
 * when it takes long */
static bool status_is_serving(const struct core *c)
{
	if (!c->is_active || c->is_frozen)
		return false;
	return c->view->fsm.state == CORE_VIEW_ACTIVE ||
	       c->ops->now_ms(c->world) < c->view->settle_ms;
}

/* All begin again, and wait for what they have waited for before */
static bool status_is_another_try(const struct core *c)
{
	return c->view->gather_ms != c->view->begin_ms &&
	       c->ops->now_ms(c->world) < c->view->gather_ms + SETTLE_MS;
}

static enum reason status_reason(const struct core *c, const char **text)
{
	*text = "";
	if (c->is_retired)
		return REASON_EVICTED;
	if (status_is_serving(c))
		return REASON_NONE;
	if (c->view->fsm.state == CORE_VIEW_OUT)
		return REASON_JOINING;
	/* The last gate: only the leader sees the lock's gate open, and an earlier plan's verdict is out of date */
	if (gate_is_closed(c, CORE_GATE_DATA) && c->membership->topology == REASON_NONE) {
		*text = c->membership->gate[CORE_GATE_DATA].text;
		return c->membership->gate[CORE_GATE_DATA].reason;
	}
	if (!c->is_active && c->membership->reason != REASON_STARTING &&
	    c->membership->reason != REASON_NONE) {
		*text = c->membership->reason == REASON_NO_LINK
			    ? c->membership->gate[CORE_GATE_LINK].text
			: c->membership->reclock.text[0] ? c->membership->reclock.text
							 : c->membership->topology_text;
		return c->membership->reason; /* kept out */
	}
	if (c->view->silent_text[0] != '\0' && c->view->is_quorate &&
	    silent_deadline(c) != UINT64_MAX) {
		*text = c->view->silent_text;
		return REASON_STATE_MISSING;
	}
	if (c->view->fsm.state == CORE_VIEW_GATHER) {
		for (size_t i = 0; i < c->view->n; i++)
			if (!c->view->member[i].has_state &&
			    c->node[c->view->member[i].pnn.v] != NULL)
				*text = c->node[c->view->member[i].pnn.v]->name;
		/* Quorum is unknown until corosync first reports it; no ring has the nodeid 0 */
		if (c->view->quorum_ring.node.v == 0) {
			*text = "";
			return REASON_RING_CHANGING;
		}
		if (!c->view->is_quorate) {
			*text = c->membership->gate[CORE_GATE_QUORUM].text;
			return REASON_NO_QUORUM;
		}
		if (!status_is_another_try(c))
			return REASON_STATE_MISSING;
	}
	/* What keeps this node out for good, or keeps it from leading alone, comes before what it
	 * waits for meanwhile */
	if (!c->is_active && c->membership->topology != REASON_NONE &&
	    (reason_row(c->membership->topology)->cure == REASON_CURE_FINAL ||
	     !pnn_is_known(c->view->candidate))) {
		*text = c->membership->topology_text;
		return c->membership->topology;
	}
	for (int g = 0; g < CORE_GATE_COUNT; g++) {
		if (!gate_is_closed(c, (enum core_gate)g))
			continue;
		*text = c->membership->gate[g].text;
		return c->membership->gate[g].reason;
	}
	return c->is_frozen ? REASON_NO_QUORUM : REASON_STATE_MISSING;
}

static void drain_status(const struct core *c, struct core_status *s)
{
	const struct drain *d = c->records->drain;

	if (d == NULL || d->mode.state == DRAIN_OFF || d->mode.state == DRAIN_SHORT)
		return;
	s->drain = d->mode.state == DRAIN_LEAVING ? CORE_DRAIN_LEAVING
		   : d->is_empty		  ? CORE_DRAIN_DRAINED
						  : CORE_DRAIN_DRAINING;
	s->drain_since_ms = d->begin_ms;
	s->drain_given = d->total;
	s->drain_left = d->left;
	s->drain_passes = d->passes;
	if (d->mode.state == DRAIN_LEAVING && s->reason == REASON_NONE)
		snprintf(s->text, sizeof(s->text), "%llu records handed over, %llu pending",
			 (unsigned long long)d->total, (unsigned long long)d->left);
}

static enum core_phase progress_phase(const struct core *c, uint64_t fetching)
{
	const struct member *self = view_member(c, c->self);

	switch (c->view->fsm.state) {
	case CORE_VIEW_OUT:
		return CORE_PHASE_OUT;
	case CORE_VIEW_GATHER:
		return CORE_PHASE_GATHER;
	case CORE_VIEW_GATED:
		return c->view->plan_generation != 0 && self != NULL && self->is_planned
			   ? CORE_PHASE_ACTIVATION
			   : CORE_PHASE_GATES;
	default:
		return c->is_recovering			   ? CORE_PHASE_SWEEP
		       : c->records->locations.orphans > 0 ? CORE_PHASE_ADOPTION
		       : fetching > 0			   ? CORE_PHASE_CONTENT
							   : CORE_PHASE_OVER;
	}
}

static void progress_status(const struct core *c, struct core_status *s)
{
	s->resolutions_now = c->records->resolutions_n;
	s->sweep_dbs = s->sweep_dbs_done = s->fetching = s->writing = 0;
	for (size_t i = 0; i < c->databases->n; i++) {
		const struct db *db = c->databases->db[i];

		if (!db_is_replicated(db)) {
			s->sweep_dbs++;
			s->sweep_dbs_done += db->is_swept;
			continue;
		}
		s->fetching += db->replica->is_behind && !db->replica->is_lost;
		s->writing += db->replica->is_writing;
	}
	s->phase = progress_phase(c, s->fetching);
}

static enum core_owes progress_owes(const struct core *c, const struct node *n)
{
	const struct member *m = view_member(c, n->pnn);

	if (m == NULL)
		return CORE_OWES_NOTHING;
	if (c->view->fsm.state == CORE_VIEW_GATHER)
		return m->has_state ? CORE_OWES_NOTHING : CORE_OWES_STATE;
	if (c->view->fsm.state == CORE_VIEW_GATED)
		return c->view->plan_generation != 0 && m->is_planned && !m->has_accepted
			   ? CORE_OWES_ACCEPT
			   : CORE_OWES_NOTHING;
	return c->is_recovering && n->is_active && !node_set_has(&c->records->done, n->pnn)
		   ? CORE_OWES_REPORT
		   : CORE_OWES_NOTHING;
}

void core_status(const struct core *c, struct core_status *s)
{
	const char *text;

	*s = c->count;
	s->view = (enum core_view)c->view->fsm.state;
	s->reason = status_reason(c, &text);
	snprintf(s->text, sizeof(s->text), "%s", text);
	s->is_active = s->reason == REASON_NONE;
	s->is_frozen = c->is_frozen;
	s->is_recovering = c->is_recovering;
	s->generation = c->active.generation;
	s->leader = c->is_active && !c->is_frozen ? c->active.leader : PNN_UNKNOWN;
	s->has_lock_held = c->membership->reclock.fsm.state != RECLOCK_FREE;
	s->since_ms = s->is_active   ? c->view->serving_ms
		      : c->is_frozen ? c->view->frozen_ms
				     : c->view->begin_ms;
	if (s->last_recovery_start_ms != 0 && s->last_recovery_end_ms > s->last_recovery_start_ms)
		s->last_recovery_ms = s->last_recovery_end_ms - s->last_recovery_start_ms;
	s->locations = c->records->locations.n;
	s->orphans = c->records->locations.orphans;
	progress_status(c, s);
	s->traverses_now = traverse_count(c);
	drain_status(c, s);
	doubt_status(c, &s->doubt);
	s->vacuum_candidates = c->records->vacuum != NULL ? c->records->vacuum->n : 0;
	s->vacuum_cached = c->records->vacuum != NULL ? c->records->vacuum->cached_n : 0;
	for (int g = 0; g < CORE_GATE_COUNT; g++) {
		const struct gate *gate = &c->membership->gate[g];

		s->gate[g].is_open = gate->is_open;
		s->gate[g].reason = gate->is_open ? REASON_NONE : gate->reason;
		s->gate[g].since_ms = gate->since_ms;
		snprintf(s->gate[g].text, sizeof(s->gate[g].text), "%s", gate->text);
	}
}

static bool node_is_pending(const struct core *c, struct pnn pnn)
{
	for (size_t i = 0; i < c->membership->departed_n; i++)
		if (pnn_equal(c->membership->departed[i].inc.pnn, pnn))
			return true;
	return false;
}

static void node_status(const struct core *c, const struct node *n, struct core_node_status *s)
{
	const struct veto_row *veto;

	memset(s, 0, sizeof(*s));
	s->pnn = n->pnn;
	s->boot_id = n->boot_id;
	snprintf(s->name, sizeof(s->name), "%s", core_node_name(c, n->pnn));
	memcpy(s->address, n->address, sizeof(s->address));
	s->is_connected = n->is_connected;
	s->is_pending = node_is_pending(c, n->pnn);
	/* Without Pacemaker the vetoes are out of date */
	veto = s->is_pending && !c->membership->lacks_fencer ? asker_veto(c, n->pnn) : NULL;
	if (veto != NULL) {
		s->veto = veto->name;
		(void)asker_text(c, n->pnn, s->veto_text, sizeof(s->veto_text));
	}
	s->is_draining = n->is_draining;
	s->owes = progress_owes(c, n);
	s->queued_bytes = n->session.end - n->session.acked;
	s->silent_since_ms = link_is_silent(c, n) ? n->moved_ms : 0;
	s->reason = n->is_member ? n->kept_out : REASON_NONE;
	s->state = !n->is_member		  ? CORE_NODE_ABSENT
		   : n->is_active && c->is_active ? CORE_NODE_ACTIVE
		   : n->kept_out != REASON_NONE	  ? CORE_NODE_KEPT_OUT
						  : CORE_NODE_MEMBER;
}

int core_node_status(const struct core *c, size_t i, struct core_node_status *s)
{
	for (uint32_t pnn = 0; pnn < CORE_MAX_NODES; pnn++) {
		if (c->node[pnn] == NULL || i-- > 0)
			continue;
		node_status(c, c->node[pnn], s);
		return 0;
	}
	return -ENOENT;
}

bool core_node_is_active(const struct core *c, struct pnn pnn)
{
	return pnn_is_valid(pnn) && c->node[pnn.v] != NULL && c->node[pnn.v]->is_active &&
	       c->node[pnn.v]->is_member;
}

static bool may_live(const struct core *c, struct incarnation inc)
{
	const struct member *m = view_member(c, inc.pnn);

	return m != NULL ? m->boot_id == 0 || m->boot_id == inc.boot_id : !fact_known(c, inc);
}

bool core_may_live(const struct core *c, struct pnn pnn)
{
	for (size_t i = 0; i < c->membership->known_n; i++)
		if (pnn_equal(c->membership->known[i].pnn, pnn) &&
		    may_live(c, c->membership->known[i]))
			return true;
	/* Beside an active node nothing becomes active without it */
	for (size_t i = 0; i < c->membership->started_n && c->active.generation == 0; i++)
		if (pnn_equal(c->membership->started[i].pnn, pnn) &&
		    may_live(c, c->membership->started[i]))
			return true;
	return c->is_retired;
}

uint32_t core_generation(const struct core *c)
{
	return c->active.generation;
}

int core_db_info(const struct core *c, size_t i, struct core_db_info *info)
{
	const struct replica *r;

	if (i >= c->databases->n)
		return -ENOENT;
	r = c->databases->db[i]->replica;
	info->content = r->content;
	info->is_behind = r->is_behind;
	info->is_lost = r->is_lost;
	info->source = r->source;
	info->count = c->databases->db[i]->count;
	info->db_id = c->databases->db[i]->db_id;
	info->flags = c->databases->db[i]->flags;
	memcpy(info->name, c->databases->db[i]->name, sizeof(info->name));
	return 0;
}

bool core_db_by_id(const struct core *c, uint32_t db_id, struct core_db_info *info)
{
	const struct db *db = db_get(c, db_id);

	return db != NULL && core_db_info(c, db_index(c, db), info) == 0;
}

void core_commit_waits(const struct core *c, uint64_t client, struct core_waiters *w)
{
	const struct commit *m = LIST_FIRST(&c->replicas->commits);

	*w = (struct core_waiters){ 0 };
	while (m != NULL && m->client != client)
		m = LIST_NEXT(m, link);
	if (m != NULL && commit_awaits_floor(c, m))
		w->node[w->node_n++] = c->active.leader;
	if (m != NULL && m->fsm.state == COMMIT_PREPARING && !m->is_spread)
		return; /* no other node has been asked yet */
	for (size_t i = 0; m != NULL && commit_is_sent(m) && i < c->active.n; i++) {
		struct pnn pnn = c->active.inc[i].pnn;

		if (!node_set_has(&m->answered, pnn) && w->node_n < CORE_WAITERS_TOLD)
			w->node[w->node_n++] = pnn;
	}
}
