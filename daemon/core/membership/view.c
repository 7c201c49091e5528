/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * view.c: from a change of the CPG group to an active generation.
 *
 *   OUT      not in the group yet
 *   GATHER   every member multicasts STATE
 *   GATED    all STATE is in, so all members have computed the same plan; the leader opens the
 *            gates one after the other (gate.c), then multicasts ACTIVATE; on its delivery each
 *            member keeps the plan, and multicasts ACCEPT when it is on disk
 *   ACTIVE   ACCEPT of every node in the plan was delivered
 *
 * Why two rounds: agreed delivery is not safe delivery. A leader that is cut off may be the only
 * one that its ACTIVATE reaches; others would then form a generation that knows nothing of the
 * joiners it let in. With ACCEPT, if any node is active in a generation, every node in its plan has
 * the plan and sends it in STATE, and the fencing gate waits for those in it. At worst, a plan that
 * was never activated makes the gate wait for a node that did no harm.
 *
 * A view has two names. STATE and RESTART name it by its members. Those may meet again (C comes
 * and goes, and A and B are as before), and a message that a member could not send for a while, or
 * that corosync was slow to order, may be delivered only then. So all later messages name the view
 * also by the STATE that each member has sent, which no other view has: an ACTIVATE, ACCEPT or
 * TRIED of an earlier view never counts. (The ring would not do: at a change of the group some
 * still know the old one, and one ring can see the same group twice.) A STATE of an earlier view
 * cannot be distinguished from that of this one when it is delivered, but that one follows on the
 * same sender's heels: the second STATE of a member begins the view anew, on all alike.
 *
 * Every change of the group, and RESTART, begin again at GATHER. A node that was active goes on
 * serving in its old generation meanwhile: the owner of a record still owns it, and packets of the
 * old generation are good until the receiver's own ACTIVATE (model: every receiver drops older
 * ones). What stops it is freezing (I4), eviction, or fencing.
 *
 * Which node leads: the leader of the last active generation if it is here, else the lowest pnn
 * among that generation's members, so a joiner never takes the lock from them; on a cold start the
 * lowest pnn.
 *
 * A member whose incarnation was active once and is not in the newest plan was evicted: it retires
 * and comes back as a new incarnation. A member that is in the newest plan goes on, even if the
 * last ACCEPT of that has not reached it.
 */
#include <stdlib.h>
#include "membership.h"

#define RELEAD_MS 2000

static const struct fsm_state view_states[] = {
	[CORE_VIEW_OUT] = { "out", FSM_TO(CORE_VIEW_GATHER) | FSM_TO(CORE_VIEW_OUT) },
	[CORE_VIEW_GATHER] = { "gather", FSM_TO(CORE_VIEW_GATHER) | FSM_TO(CORE_VIEW_GATED) |
					     FSM_TO(CORE_VIEW_OUT) },
	[CORE_VIEW_GATED] = { "gated", FSM_TO(CORE_VIEW_GATHER) | FSM_TO(CORE_VIEW_GATED) |
					   FSM_TO(CORE_VIEW_ACTIVE) | FSM_TO(CORE_VIEW_OUT) },
	[CORE_VIEW_ACTIVE] = { "active", FSM_TO(CORE_VIEW_GATHER) | FSM_TO(CORE_VIEW_OUT) },
};

static void view_invariant(const void *owner, const struct fsm *f)
{
	const struct core *c = owner;
	const struct view *v = c->view;

	ASSERT(view, f->state == CORE_VIEW_OUT ? v->n == 0 : view_member(c, c->self) != NULL);
	ASSERT(view, (v->plan_generation != 0) == (f->state == CORE_VIEW_ACTIVE));
	for (size_t i = 0; i < v->n; i++)
		ASSERT(view, v->member[i].has_state == (f->state != CORE_VIEW_GATHER));
	if (f->state != CORE_VIEW_ACTIVE)
		return;
	/* Whoever may be active beside this node has the plan, and will report it after any crash */
	for (size_t i = 0; i < v->n; i++)
		ASSERT(I5, !v->member[i].is_planned || v->member[i].has_accepted);
	ASSERT(I5, view_member(c, c->self)->is_planned);
	ASSERT(R1, c->active.generation > c->active.before_generation);
	ASSERT(I6, c->membership->writing_n == 0);
}

static const struct fsm_type view_fsm = { "view", view_states, CORE_LOG_INFO, view_invariant };

void view_init(struct core *c)
{
	c->view = core_alloc(sizeof(*c->view));
	c->view->candidate = PNN_UNKNOWN;
	c->view->relead_ms = UINT64_MAX;
}

static void view_move(struct core *c, enum core_view to, const char *why)
{
	CORE_MOVE(c, &view_fsm, &c->view->fsm, to, "%s | members=%zu generation=%u", why,
		  c->view->n, c->membership->generation);
	c->ops->status_changed(c->world);
}

struct member *view_member(const struct core *c, struct pnn pnn)
{
	for (size_t i = 0; i < c->view->n; i++)
		if (pnn_equal(c->view->member[i].pnn, pnn))
			return &c->view->member[i];
	return NULL;
}

static uint64_t digest_add(uint64_t h, uint64_t v)
{
	h = (h ^ v) * 0x9E3779B97F4A7C15ULL;
	return h ^ h >> 32;
}

static void member_forget(struct member *m)
{
	free(m->known);
	free(m->active);
	free(m->started);
	free(m->dbs);
	free(m->pasts);
	free(m->floors);
	free(m->checksums);
	free(m->held);
}

static void view_gather(struct core *c, const char *why)
{
	struct view *v = c->view;

	parts_gather(c);
	v->group = digest_add(0x636f746462ULL, v->restarts);
	v->digest = 0;
	v->round++;
	for (size_t i = 0; i < v->n; i++) {
		struct member *m = &v->member[i];

		v->group = digest_add(v->group, (uint64_t)m->pnn.v << 32 | m->pid);
		member_forget(m);
		*m = (struct member){ .pnn = m->pnn, .pid = m->pid };
	}
	v->plan_generation = 0;
	v->owes_accept = v->is_plan_active = v->may_begin = v->is_loss_accepted = false;
	v->candidate = PNN_UNKNOWN;
	v->is_held_sent = v->is_activate_sent = v->is_lock_failed_sent = false;
	v->relead_ms = UINT64_MAX;
	v->gather_ms = core_now(c);
	/* The wait is as old as the last active view, however often all begin again */
	if (v->fsm.state == CORE_VIEW_ACTIVE || v->fsm.state == CORE_VIEW_OUT)
		v->begin_ms = v->gather_ms;
	silent_begin(c);
	v->settle_ms = v->begin_ms + SETTLE_MS;
	reclock_gather(c);
	link_gather(c);
	c->count.views++;
	progress_gather(c);
	view_move(c, v->n == 0 ? CORE_VIEW_OUT : CORE_VIEW_GATHER, why);
	/* It reports what is in the files: what was decided goes there first */
	v->owes_state = v->n > 0 && c->membership->writing_n > 0;
	if (v->n > 0 && !v->owes_state)
		mcast_send_state(c);
	gate_freeze(c);
}

static int member_order(const void *a, const void *b)
{
	const struct core_member *x = a, *y = b;

	if (!pnn_equal(x->pnn, y->pnn))
		return x->pnn.v < y->pnn.v ? -1 : 1;
	return x->pid < y->pid ? -1 : x->pid > y->pid;
}

static bool member_is_among(const struct member *m, const struct core_member *list, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (pnn_equal(list[i].pnn, m->pnn))
			return true;
	return false;
}

void core_membership(struct core *c, const struct core_member *m, size_t n, struct core_ring ring)
{
	struct view *v = c->view;
	struct core_member *sorted;

	if (c->is_retired)
		return;
	v->ring = ring;
	v->restarts = 0;
	sorted = core_alloc((n + 1) * sizeof(*sorted));
	if (n > 0)
		memcpy(sorted, m, n * sizeof(*sorted));
	qsort(sorted, n, sizeof(*sorted), member_order);
	for (size_t i = 0; i < v->n; i++) {
		if (!member_is_among(&v->member[i], sorted, n))
			v->company_ms = core_now(c);
		member_forget(&v->member[i]);
	}
	free(v->member);
	v->member = core_alloc((n + 1) * sizeof(*v->member));
	v->n = 0;
	for (size_t i = 0; i < n; i++)
		if (node_get(c, sorted[i].pnn) != NULL)
			v->member[v->n++] =
			    (struct member){ .pnn = sorted[i].pnn, .pid = sorted[i].pid };
	free(sorted);
	for (uint32_t i = 0; i < CORE_MAX_NODES; i++) {
		struct node *node = c->node[i];

		if (node == NULL || !node->is_member || node_is_self(c, node->pnn) ||
		    view_member(c, node->pnn) != NULL)
			continue;
		/* Its session stays: it may come back as the incarnation that it was */
		node->is_member = node->is_connected = node->is_held = false;
		node->is_shunned = true;
		c->ops->peer_set(c->world, node->pnn, NULL);
	}
	c->node[c->self.v]->is_member = true;
	if (view_member(c, c->self) == NULL)
		v->n = 0;
	view_gather(c, "the group has changed");
	core_run(c);
}

uint64_t view_company_ms(const struct core *c)
{
	return c->view->begin_ms > c->view->company_ms ? c->view->begin_ms : c->view->company_ms;
}

void core_ring_id(struct core *c, struct core_ring ring)
{
	c->view->ring = ring;
	gate_freeze(c);
	view_lead(c);
	core_run(c);
}

static void view_accept_if_kept(struct core *c);

void core_quorum(struct core *c, bool is_quorate, struct core_ring ring, const struct pnn *pnn,
		 size_t n)
{
	if (c->is_retired)
		return;
	for (size_t i = 0; i < n; i++) {
		const struct node *in = node_get(c, pnn[i]);

		if (in != NULL && !in->is_in_ring)
			c->view->company_ms = core_now(c);
	}
	for (uint32_t i = 0; i < CORE_MAX_NODES; i++)
		if (c->node[i] != NULL)
			c->node[i]->is_in_ring = false;
	for (size_t i = 0; i < n; i++) {
		struct node *in = node_get(c, pnn[i]);

		if (in != NULL)
			in->is_in_ring = true;
	}
	c->view->is_quorate = is_quorate;
	c->view->quorum_ring = ring;
	if (!is_quorate)
		fencing_reset_waits(c);
	gate_freeze(c);
	ASSERT(I4, is_quorate || !c->is_active || c->is_frozen);
	view_accept_if_kept(c);
	view_lead(c);
	core_run(c);
}

void view_restart(struct core *c, const char *why)
{
	c->view->restarts++;
	view_gather(c, why);
}

static bool member_was_active(const struct core *c, const struct member *m)
{
	return m->active_generation != 0 && !known_is_evicted(c, m);
}

/* May m lead rather than best? */
static bool member_leads(const struct core *c, const struct member *m, const struct member *best)
{
	if (m->has_failed_lock || !m->is_compatible)
		return false;
	if (!member_was_active(c, m) &&
	    (m->topology != REASON_NONE || m->active_generation != 0 || m->has_other_db))
		return false;
	if (best == NULL)
		return true;
	if (member_was_active(c, m) != member_was_active(c, best))
		return member_was_active(c, m);
	if (member_was_active(c, m) && m->is_leader != best->is_leader)
		return m->is_leader;
	return m->pnn.v < best->pnn.v;
}

static void view_plan(struct core *c)
{
	struct view *v = c->view;
	struct member *best = NULL, *self = view_member(c, c->self);

	for (size_t i = 0; i < v->n; i++)
		v->member[i].is_joiner = !member_was_active(c, &v->member[i]);
	if (!version_check(c))
		return;
	for (size_t i = 0; i < v->n; i++) {
		struct member *m = &v->member[i];

		m->has_tried = m->has_other_inode = false;
		m->kept_out = REASON_NONE;
		if (m->is_joiner)
			m->kept_out = m->active_generation != 0 || m->has_other_db ? REASON_EVICTED
				      : !m->is_compatible			   ? REASON_VERSION
										   : m->topology;
		if (m->is_joiner && m->kept_out == REASON_NONE && link_is_missing(c, m))
			m->kept_out = REASON_NO_LINK;
		if (member_leads(c, m, best))
			best = m;
	}
	v->got_lock_n = 0;
	v->candidate = best != NULL ? best->pnn : PNN_UNKNOWN;
	if (!node_is_self(c, v->candidate)) /* the node that is to lead now needs it */
		reclock_drop(c);
	if (best == NULL)
		v->relead_ms = core_now(c) + RELEAD_MS;
	if (self->kept_out == REASON_EVICTED) {
		c->is_retired = true;
		c->ops->retire(c->world, REASON_EVICTED,
			       self->has_other_db
				   ? "a database has a different type here than on the other nodes"
				   : "the cluster has continued without this node");
	}
}

/* It is made from the STATE of every member: the same members may meet again, but not with the same
 * STATE */
static uint64_t view_digest(const struct view *v)
{
	uint64_t digest = v->group;

	for (size_t i = 0; i < v->n; i++)
		digest = digest_add(digest_add(digest, v->member[i].boot_id), v->member[i].round);
	return digest;
}

void view_state_in(struct core *c)
{
	for (size_t i = 0; i < c->view->n; i++)
		if (!c->view->member[i].has_state)
			return;
	if (c->is_retired)
		return;
	c->view->digest = view_digest(c->view);
	known_settle(c);
	if (!parts_settle(c))
		return;
	view_plan(c);
	if (c->is_retired)
		return;
	parts_state_in(c);
	progress_gated(c);
	view_move(c, CORE_VIEW_GATED, "every member has reported its state");
	link_state_in(c);
	view_lead(c);
}

bool view_is_leading(const struct core *c)
{
	return c->view->fsm.state == CORE_VIEW_GATED && node_is_self(c, c->view->candidate) &&
	       !c->is_retired;
}

void view_lead(struct core *c)
{
	struct view *v = c->view;

	if (c->is_retired || v->fsm.state != CORE_VIEW_GATED)
		return;
	if (!view_is_leading(c)) {
		gate_observe(c);
		return;
	}
	if (v->is_activate_sent || !parts_data_gate(c, gate_quorum(c) && gate_fencing(c) &&
							   gate_link(c) && gate_reclock(c)))
		return;
	gate_assert_open(c);
	v->is_activate_sent = true;
	mcast_send_activate(c);
}

/* Ends the old generation's sessions with those that are gone: a node that comes back is another
 * incarnation. One that was never active may come back as the one that it was, and go on with its
 * session. */
static void view_forget(struct core *c)
{
	for (uint32_t i = 0; i < CORE_MAX_NODES; i++) {
		struct node *n = c->node[i];

		if (n == NULL)
			continue;
		if (n->is_active && !n->is_member) {
			session_reset(&n->session);
			n->boot_id = 0;
		}
		n->is_active = n->is_shunned = false;
	}
}

uint32_t view_tag(const struct incarnation *in, size_t n)
{
	uint64_t tag = 0;

	for (size_t i = 0; i < n; i++)
		tag = digest_add(digest_add(tag, in[i].pnn.v), in[i].boot_id);
	return (uint32_t)(tag ^ tag >> 32);
}

static void view_activate(struct core *c)
{
	struct view *v = c->view;
	struct member *self = view_member(c, c->self);
	const struct incarnation *in = c->membership->known;
	struct pnn leader = v->plan_leader;
	uint32_t generation = v->plan_generation;
	size_t n = c->membership->known_n;

	for (size_t i = 0; i < v->n; i++)
		c->node[v->member[i].pnn.v]->kept_out = v->member[i].kept_out;
	v->candidate = leader;
	v->is_plan_active = true;
	/* A failure to take the lock while the plan was made counts no longer: the leader gets it in
	 * time, or all begin again */
	v->is_lock_failed_sent = false;
	if (!self->is_planned) {
		c->membership->reason = admission_verdict(c, self->kept_out);
		core_log(c, CORE_LOG_ERROR,
			 "this node is not admitted: %s%s%s | leader=%s generation=%u",
			 reason_row(c->membership->reason)->text,
			 c->membership->reclock.text[0] ? ": " : "", c->membership->reclock.text,
			 node_label(c, leader).text, generation);
		c->ops->status_changed(c->world);
		return;
	}
	if (!c->is_active || core_now(c) >= v->settle_ms)
		v->serving_ms = core_now(c);
	view_forget(c);
	for (size_t i = 0; i < n; i++)
		c->node[in[i].pnn.v]->is_active = true;
	free(c->active.inc);
	c->active.inc = core_alloc(n * sizeof(*in));
	memcpy(c->active.inc, in, n * sizeof(*in));
	c->active.n = n;
	c->active.before_generation = c->active.generation;
	c->active.before_tag = c->active.tag;
	c->active.tag = view_tag(in, n);
	c->active.generation = generation;
	c->is_active = true;
	c->active.leader = leader;
	c->membership->reason = REASON_NONE;
	fencing_reset_waits(c);
	free(c->membership->departed);
	c->membership->departed = NULL;
	c->membership->departed_n = 0;
	view_move(c, CORE_VIEW_ACTIVE, "the leader has activated it");
	for (int g = 0; g < CORE_GATE_COUNT; g++)
		gate_set(c, (enum core_gate)g, true, REASON_NONE, "%s", "");
	core_log(c, CORE_LOG_NOTICE,
		 "generation is active | generation=%u leader=%s nodes=%zu after_ms=%llu",
		 generation, node_label(c, leader).text, n,
		 (unsigned long long)(core_now(c) - v->begin_ms));
	link_activate(c);
	reclock_activate(c);
	slot_assign(c);
	c->membership->has_deputies = n >= 3;
	c->count.last_recovery_start_ms = self->is_joiner ? v->gather_ms : v->begin_ms;
	progress_active(c);
	if (!parts_activate(c))
		return;
	ASSERT(I4, v->is_quorate || c->is_frozen);
	ASSERT(I7, node_is_self(c, leader) || c->membership->reclock.fsm.state == RECLOCK_FREE);
	/* R1: what waited for this generation can be had now */
	peers_resume(c);
}

/* Every node in the plan has it: so all know which may be active from now on.
 *
 * Quorum may have gone since this node's ACCEPT. It activates all the same, as the other members do, and is then like
 * one that lost quorum a moment later: frozen by the same call, with every commit waiting. Others go on only when it is
 * fenced, and if it outlives that, it does not replace their floors (floor_write.c). */
static void view_activate_if_accepted(struct core *c)
{
	struct view *v = c->view;

	if (v->fsm.state != CORE_VIEW_GATED || v->plan_generation == 0)
		return;
	for (size_t i = 0; i < v->n; i++)
		if (v->member[i].is_planned && !v->member[i].has_accepted)
			return;
	view_activate(c);
}

void view_accepted(struct core *c, struct member *from, uint32_t generation)
{
	if (generation != c->view->plan_generation)
		return;
	from->has_accepted = true;
	if (node_is_self(c, from->pnn))
		silent_begin(c);
	view_activate_if_accepted(c);
}

/* ACCEPT promises that a start after a loss of power knows the plan, too: so the disk comes first. And it needs quorum,
 * which may have gone since ACTIVATE without a change of the group. */
static void view_accept_if_kept(struct core *c)
{
	struct view *v = c->view;

	if (!v->owes_accept || c->is_retired || !v->is_quorate || c->membership->writing_n > 0 ||
	    c->membership->persisted_generation != v->plan_generation)
		return;
	v->owes_accept = false;
	mcast_send_accept(c, v->plan_generation);
}

void view_written(struct core *c)
{
	if (c->view->owes_state)
		mcast_send_state(c);
	c->view->owes_state = false;
	view_accept_if_kept(c);
}

void core_persisted(struct core *c, uint32_t generation)
{
	c->membership->persisted_generation = generation;
	view_accept_if_kept(c);
	core_run(c);
}

/* ACTIVATE was delivered. A member that was not active, or not as this incarnation, may be from now
 * on. */
void view_promise(struct core *c, struct pnn leader, uint32_t generation,
		  const struct incarnation *in, size_t n)
{
	struct view *v = c->view;

	for (size_t i = 0; i < v->n; i++)
		v->member[i].is_planned = v->member[i].has_accepted = false;
	for (size_t i = 0; i < n; i++) {
		view_member(c, in[i].pnn)->is_planned = true;
	}
	known_replace(c, generation, in, n);
	parts_promise(c);
	v->plan_generation = generation;
	v->plan_leader = leader;
	silent_begin(c);
	v->owes_accept = view_member(c, c->self)->is_planned;
	view_accept_if_kept(c);
}

void view_tick(struct core *c)
{
	struct view *v = c->view;
	uint64_t now = core_now(c);

	if (v->fsm.state == CORE_VIEW_GATED && now >= v->relead_ms) {
		v->relead_ms = now + RELEAD_MS;
		if (v->n > 0 && node_is_self(c, v->member[0].pnn))
			mcast_send_restart(c); /* every node has failed to lead: once more */
	}
	if (v->fsm.state != CORE_VIEW_ACTIVE && now >= v->settle_ms &&
	    c->membership->tick_settled_ms < v->settle_ms) {
		c->membership->tick_settled_ms = v->settle_ms;
		c->ops->status_changed(c->world);
	}
	silent_tick(c);
	reclock_tick(c);
	view_lead(c);
}

uint64_t view_deadline(const struct core *c)
{
	uint64_t t = gate_deadline(c);

	if (c->view->fsm.state == CORE_VIEW_GATED && c->view->relead_ms < t)
		t = c->view->relead_ms;
	if (c->view->fsm.state != CORE_VIEW_ACTIVE &&
	    c->membership->tick_settled_ms < c->view->settle_ms && c->view->settle_ms < t)
		t = c->view->settle_ms;
	if (view_is_leading(c) && c->view->link_wait_ms != 0 &&
	    !c->membership->gate[CORE_GATE_LINK].is_open &&
	    c->view->link_wait_ms + c->config.peer_timeout_ms / 2 < t)
		t = c->view->link_wait_ms + c->config.peer_timeout_ms / 2;
	return silent_deadline(c) < t ? silent_deadline(c) : t;
}

void view_free(struct core *c)
{
	for (size_t i = 0; i < c->view->n; i++)
		member_forget(&c->view->member[i]);
	free(c->view->member);
	free(c->view);
}
