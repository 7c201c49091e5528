/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * link.c: members that cannot exchange data although CPG works: a firewall, a cut of the network
 * that carries the data plane, a path that loses what is large. One member's report is not enough:
 * its peer may hang, which the peer's supervisor mends, and the member that reports it would be
 * evicted in its place.
 *
 * LINKS, sent over CPG, names the members with which the sender cannot exchange data; each replaces
 * its last one, so an empty one withdraws all. It counts in the view for which it was made, and
 * nowhere else.
 *
 * Active members. A pair moves when nothing waits to be acknowledged, or when an acknowledgement
 * has come since the last look. (Packets that come from the other end prove nothing about ours, nor
 * does a new connection: a path may lose what is large, and let each handshake through.) Each pair
 * carries large probes (probe.c), so that all pairs that have one cause are reported together.
 * A member reports each peer with which nothing has moved for peer_timeout. One
 * that is reported itself for half of that time, and lives, reports the pair, too: an
 * acknowledgement that never comes may be the fault of either end. A member that is about to leave
 * reports nothing: the other end would be evicted for a pair that is about to end. A pair is cut
 * when both ends report it. Half a peer_timeout after an own pair became cut, when others have had
 * the time to report theirs, its ends report that it is due. When the first such report is
 * delivered, all members judge by what was delivered before, which is the same on all: of those in
 * cut pairs the one with the most of them is evicted; of equals the highest pnn. So one is evicted
 * at a time, and the other end of each of its pairs stays.
 *
 * The victim retires as soon as that message is delivered to it. The others begin the view anew and
 * wait for it there: its engine leaves the group, its supervisor sends REVOKED, and the fencing
 * gate opens (I5). If it is silent, it is fenced after state_timeout (silent.c); if its supervisor
 * is, after revoke_timeout.
 *
 * Joiners. An evicted node comes back as a joiner. Each joiner needs a link to every member that
 * was active, one that a probe has passed; it reports when it has them all, or that it has waited in vain. Then it is kept out
 * (REASON_NO_LINK) while the others go on. When its links have been up for a moment it asks for
 * another round, and each time that this was in vain the moment is twice as long. No active member
 * is judged by this.
 *
 * Joiners need each other, too, in a cold start above all, where there are no other members. Of
 * those that lack one another the leader keeps out the one that lacks most, of equals the highest
 * pnn, until all that are left have each other: the rule for active members. If it is to go itself,
 * the next one leads.
 */
#include <stdio.h>
#include "membership.h"

static uint64_t link_interval_ms(const struct core *c)
{
	uint64_t ms = c->config.peer_timeout_ms / 8;

	return ms > 10 ? ms : 10;
}

void link_gather(struct core *c)
{
	struct view *v = c->view;

	memcpy(c->node[c->self.v]->address, c->config.address, sizeof(c->config.address));
	node_set_clear(&v->told_cut);
	v->has_told_links = v->has_told_due = false;
	v->due_ms = v->link_wait_ms = 0;
	for (uint32_t i = 0; i < CORE_MAX_NODES; i++)
		if (c->node[i] != NULL)
			c->node[i]->named_ms = 0;
}

/* For a member that was not active before, the time counts from now on: what was sent to it is read
 * only now, and of the joiners of a cold start, which may have needed no links, some may have
 * waited longer than others for one that has none. */
void link_activate(struct core *c)
{
	const struct member *self = view_member(c, c->self);

	for (size_t i = 0; i < c->view->n; i++) {
		const struct member *m = &c->view->member[i];

		if (m->active_generation == 0 || self->active_generation == 0)
			c->node[m->pnn.v]->moved_ms = core_now(c);
	}
}

/* ---- joiners ---- */

/* By a joiner: those that were active, and all others that may come in; later those that did */
static bool link_is_needed(const struct core *c, const struct member *m)
{
	if (node_is_self(c, m->pnn) || !m->is_compatible)
		return false;
	if (c->view->plan_generation != 0)
		return m->is_planned;
	return !m->is_joiner || m->kept_out == REASON_NONE || m->kept_out == REASON_NO_LINK;
}

/* The members that this node needs and has no link to; since when the last of them that may get one */
static uint64_t link_missing(struct core *c, struct node_set *cut)
{
	uint64_t since_ms = 0;

	for (size_t i = 0; i < c->view->n; i++) {
		const struct member *m = &c->view->member[i];
		const struct node *n = c->node[m->pnn.v];

		if (!link_is_needed(c, m) || probe_has_passed(c, n))
			continue;
		node_set_add(cut, m->pnn);
		if (n->moved_ms > since_ms)
			since_ms = n->moved_ms;
	}
	return since_ms;
}

/* As joiner: once in a view, and before the leader gives up on it. A link that comes and goes must not put that off:
 * if all joiners were late, none would be left to begin. */
void link_tell(struct core *c)
{
	struct node_set cut = { 0 };
	uint64_t since_ms;
	const struct member *self = view_member(c, c->self);

	if (c->view->fsm.state != CORE_VIEW_GATED || c->view->has_told_links || self == NULL ||
	    c->view->n == 1 || !self->is_joiner)
		return;
	since_ms = link_missing(c, &cut);
	if (since_ms > c->view->gated_ms)
		since_ms = c->view->gated_ms;
	if (cut.n > 0 && core_now(c) - since_ms < c->config.peer_timeout_ms / 4)
		return; /* it may be coming */
	c->view->has_told_links = true;
	mcast_send_links(c, &cut, false);
}

/* Kept out, and now there is a link to each active member: another round */
static void link_ask_again(struct core *c)
{
	const struct member *self = view_member(c, c->self);
	uint64_t wait_ms;

	if (c->view->fsm.state != CORE_VIEW_GATED || c->view->plan_generation == 0 ||
	    self->is_planned || self->kept_out != REASON_NO_LINK || c->view->has_asked_again)
		return;
	wait_ms = c->config.peer_timeout_ms / 16
		  << (c->membership->link_asks < 6 ? c->membership->link_asks : 6);
	for (size_t i = 0; i < c->view->n; i++) {
		const struct member *m = &c->view->member[i];
		const struct node *n = c->node[m->pnn.v];

		if (m->is_planned && (!probe_has_passed(c, n) || core_now(c) - n->up_ms < wait_ms))
			return;
	}
	c->membership->link_asks++;
	c->view->has_asked_again = true;
	mcast_send_restart(c);
}

void link_state_in(struct core *c)
{
	c->view->has_asked_again = false;
	c->view->gated_ms = core_now(c);
	link_tell(c);
}

bool link_is_missing(const struct core *c, const struct member *m)
{
	if (!m->has_told_links)
		return false;
	for (size_t i = 0; i < c->view->n; i++)
		if (!c->view->member[i].is_joiner && node_set_has(&m->cut, c->view->member[i].pnn))
			return true;
	return false;
}

static void link_joiner_told(struct core *c, struct member *from)
{
	from->has_told_links = true;
	/* Too late for the plan, which has kept it out for want of an answer */
	if (c->view->is_activate_sent && from->kept_out == REASON_NO_LINK)
		mcast_send_restart(c);
	if (from->kept_out == REASON_NONE && link_is_missing(c, from))
		from->kept_out = REASON_NO_LINK;
	view_lead(c);
}

static bool joiners_lack_link(const struct member *a, const struct member *b)
{
	return a != b && a->is_joiner && b->is_joiner && a->kept_out == REASON_NONE &&
	       b->kept_out == REASON_NONE &&
	       (node_set_has(&a->cut, b->pnn) || node_set_has(&b->cut, a->pnn));
}

/* The next joiner to keep out; NULL: all that are left have links to each other */
static struct member *joiner_without_links(const struct core *c)
{
	struct member *out = NULL;
	size_t most = 1;

	for (size_t i = 0; i < c->view->n; i++) {
		size_t n = 0;

		for (size_t k = 0; k < c->view->n; k++)
			n += joiners_lack_link(&c->view->member[i], &c->view->member[k]);
		if (n < most)
			continue;
		out = &c->view->member[i];
		most = n;
	}
	return out;
}

/* False: this node is to go itself, and another leads */
static bool link_settle_joiners(struct core *c)
{
	struct member *out, *self = view_member(c, c->self);

	while ((out = joiner_without_links(c)) != NULL)
		out->kept_out = REASON_NO_LINK;
	if (self->kept_out != REASON_NO_LINK)
		return true;
	if (!c->view->is_lock_failed_sent)
		mcast_send_lock_failed(c, REASON_NO_LINK);
	c->view->is_lock_failed_sent = true;
	return false;
}

bool gate_link(struct core *c)
{
	struct view *v = c->view;
	uint64_t now = core_now(c);
	bool is_late;
	size_t missing = 0;
	struct pnn who = PNN_UNKNOWN;

	if (v->link_wait_ms == 0)
		v->link_wait_ms = now;
	is_late = now - v->link_wait_ms >= c->config.peer_timeout_ms / 2;
	/* A joiner that is alone has nothing to report */
	for (size_t i = 0; i < v->n && v->n > 1; i++) {
		struct member *m = &v->member[i];

		if (!m->is_joiner || m->has_told_links || m->kept_out != REASON_NONE)
			continue;
		if (is_late) {
			m->kept_out = REASON_NO_LINK;
			continue;
		}
		missing++;
		who = m->pnn;
	}
	if (missing > 0)
		gate_set(c, CORE_GATE_LINK, false, REASON_LINK_PENDING, "node=%s and %zu more",
			 node_label(c, who).text, missing - 1);
	else if (!link_settle_joiners(c))
		gate_link_observe(c);
	else
		gate_set(c, CORE_GATE_LINK, true, REASON_NONE, "%s", "");
	return c->membership->gate[CORE_GATE_LINK].is_open;
}

/* What an admin needs to look for */
void link_text(struct core *c, const struct node *n, char *text, size_t size)
{
	if (n->is_connected && core_now(c) - n->session.echo_ms < link_interval_ms(c))
		snprintf(text, size, "the connection to %.100s is being tested",
			 node_name(c, n->pnn));
	else if (n->is_connected)
		snprintf(text, size,
			 "large packets to or from %.64s (%.64s) are lost: check the MTU of the "
			 "interfaces and switch ports",
			 node_name(c, n->pnn), n->address);
	else
		snprintf(text, size, "no TCP connection to %.100s (%.100s port %u): firewall?",
			 node_name(c, n->pnn), n->address, n->port);
}

void gate_link_observe(struct core *c)
{
	struct node_set cut = { 0 };
	const struct member *self = view_member(c, c->self);
	char text[256];

	if (self != NULL && self->is_joiner)
		link_missing(c, &cut);
	for (struct pnn i = { 0 }; pnn_is_valid(i); i.v++) {
		if (!node_set_has(&cut, i))
			continue;
		link_text(c, c->node[i.v], text, sizeof(text));
		gate_set(c, CORE_GATE_LINK, false,
			 c->membership->reason == REASON_NO_LINK ? REASON_NO_LINK
								 : REASON_LINK_PENDING,
			 "%s", text);
		return;
	}
	gate_set(c, CORE_GATE_LINK, true, REASON_NONE, "%s", "");
}

/* ---- active members ---- */

static bool pair_is_cut(const struct member *a, const struct member *b)
{
	if (a == b || !a->is_planned || !b->is_planned)
		return false;
	return node_set_has(&a->cut, b->pnn) && node_set_has(&b->cut, a->pnn);
}

static size_t member_cut_pairs(const struct core *c, const struct member *m)
{
	size_t n = 0;

	for (size_t i = 0; i < c->view->n; i++)
		n += pair_is_cut(m, &c->view->member[i]);
	return n;
}

/* The same on all: members are sorted by pnn */
static const struct member *link_victim(const struct core *c, size_t *pairs)
{
	const struct member *victim = NULL;

	*pairs = 0;
	for (size_t i = 0; i < c->view->n; i++) {
		size_t n = member_cut_pairs(c, &c->view->member[i]);

		if (n == 0 || n < *pairs)
			continue;
		victim = &c->view->member[i];
		*pairs = n;
	}
	return victim;
}

static void link_judge(struct core *c)
{
	size_t pairs;
	const struct member *victim = link_victim(c, &pairs);

	if (victim == NULL)
		return;
	core_log(c, CORE_LOG_ERROR,
		 "evicting a node that cannot exchange data with others: check its network | "
		 "node=%s address=%s unreachable_nodes=%zu",
		 node_label(c, victim->pnn).text, c->node[victim->pnn.v]->address, pairs);
	if (node_is_self(c, victim->pnn)) {
		char text[128];

		snprintf(text, sizeof(text), LINK_EVICTED_TEXT " with %zu of %zu active nodes",
			 pairs, c->membership->known_n);
		c->is_retired = true;
		c->ops->retire(c->world, REASON_EVICTED, text);
		return;
	}
	view_restart(c, "a member is evicted");
}

static void link_named(struct core *c, const struct member *from)
{
	const struct member *self = view_member(c, c->self);
	struct node *n = c->node[from->pnn.v];
	struct view *v = c->view;
	bool is_named = node_set_has(&from->cut, c->self);

	if (from == self)
		n = NULL;
	if (n != NULL && !is_named)
		n->named_ms = 0;
	else if (n != NULL && n->named_ms == 0)
		n->named_ms = core_now(c);
	if (member_cut_pairs(c, self) == 0)
		v->due_ms = 0;
	else if (v->due_ms == 0)
		v->due_ms = core_now(c) + c->config.peer_timeout_ms / 2;
	v->has_told_due &= v->due_ms != 0;
}

/* A member that is kept out judges, too: all begin the view anew, or none */
void link_told(struct core *c, struct member *from, const struct node_set *cut, bool is_due)
{
	bool is_active = c->view->is_plan_active;

	if (is_active ? !from->is_planned
		      : !from->is_joiner || c->view->fsm.state != CORE_VIEW_GATED ||
			    c->view->plan_generation != 0)
		return;
	from->cut = *cut;
	if (!is_active) {
		link_joiner_told(c, from);
		return;
	}
	link_named(c, from);
	if (is_due)
		link_judge(c);
}

/* All that this node has sent has arrived, and so has the answer to its probe */
static bool link_is_idle(const struct session *s)
{
	return s->acked_seq + 1 == s->next_seq && !s->awaits_echo;
}

/* Since the last look */
static void link_look(struct core *c, struct node *n, bool has_slept)
{
	const struct session *s = &n->session;

	if (has_slept || (n->is_connected && (link_is_idle(s) || s->acked_seq != n->looked_seq)))
		n->moved_ms = core_now(c);
	n->looked_seq = s->acked_seq;
	if (n->is_connected && c->is_active && node_is_there(n))
		probe_send(c, n);
}

bool link_is_silent(const struct core *c, const struct node *n)
{
	if (node_is_self(c, n->pnn))
		return false;
	return !n->is_member || n->moved_ms < c->membership->link_looked_ms;
}

static void link_report(struct core *c)
{
	struct view *v = c->view;
	struct node_set cut = { 0 };
	uint64_t now = core_now(c);
	bool is_due = v->due_ms != 0 && now >= v->due_ms && !v->has_told_due;

	for (size_t i = 0; i < v->n; i++) {
		const struct member *m = &v->member[i];
		const struct node *n = c->node[m->pnn.v];

		if (node_is_self(c, m->pnn) || !m->is_planned)
			continue;
		if (now - n->moved_ms >= c->config.peer_timeout_ms ||
		    (n->named_ms != 0 && now - n->named_ms >= c->config.peer_timeout_ms / 2))
			node_set_add(&cut, m->pnn);
	}
	if (c->node[c->self.v]->is_leaving) /* reports no peer, which might be evicted for it */
		node_set_clear(&cut);
	if (!is_due && node_set_equal(&cut, &v->told_cut))
		return;
	if (cut.n > 0)
		core_log(c, CORE_LOG_WARNING,
			 "cannot exchange data with some active nodes; reporting that to all "
			 "members, which may evict a node; check the network | is_due=%d",
			 is_due);
	v->told_cut = cut;
	v->has_told_due |= is_due;
	mcast_send_links(c, &cut, is_due);
}

void link_tick(struct core *c)
{
	struct view *v = c->view;
	const struct member *self = view_member(c, c->self);
	uint64_t now = core_now(c);
	bool has_slept;

	if (now < c->membership->link_due_ms || self == NULL)
		return;
	/* A node that stood still itself knows nothing about the others */
	has_slept = now - c->membership->link_due_ms >= 2 * link_interval_ms(c);
	c->membership->link_due_ms = now + link_interval_ms(c);
	c->membership->link_looked_ms = now;
	for (size_t i = 0; i < v->n; i++)
		if (!node_is_self(c, v->member[i].pnn))
			link_look(c, c->node[v->member[i].pnn.v], has_slept);
	link_tell(c);
	link_ask_again(c);
	if (v->plan_generation != 0 && self->kept_out == REASON_NO_LINK)
		gate_link_observe(c);
	if (v->fsm.state == CORE_VIEW_ACTIVE && self->is_planned && v->is_quorate &&
	    view_has_one_ring(v))
		link_report(c);
}

uint64_t link_deadline(const struct core *c)
{
	return c->view->n > 1 ? c->membership->link_due_ms : UINT64_MAX;
}

/* ---- what the transport reports ---- */

void link_up(struct core *c, struct node *n)
{
	n->up_ms = core_now(c);
	/* A handshake that came through proves nothing about what waits: each new connection may
	 * stick */
	if (link_is_idle(&n->session))
		n->moved_ms = core_now(c);
	/* Where one direction loses what is large, each handshake acknowledges what took the other */
	if (n->session.awaits_echo)
		n->looked_seq = n->session.acked_seq;
	probe_link_up(c, n);
	link_tell(c);
}

void link_down(struct core *c, struct node *n)
{
	/* A joiner waits for it from now on. Progress since the last look counts now: see link_up(). */
	if (!c->is_active || !n->is_active ||
	    (n->session.awaits_echo && n->session.acked_seq != n->looked_seq))
		n->moved_ms = core_now(c);
}
