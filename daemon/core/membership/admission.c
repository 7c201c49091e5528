/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * admission.c: the refused try. The leader holds the recovery lock and multicasts HELD; each joiner
 * tries it and has to be refused. One that gets it sees another lock than the leader does, and stays
 * out; so does one that does not answer in lock_timeout. Then the leader makes sure that it holds the
 * lock still (reclock.c), else the refusals prove nothing. A joiner that was admitted once does not try
 * again.
 *
 * Which side is right when a joiner gets the lock? The larger one: a leader yields when the joiners that share one
 * other file outnumber the nodes that share its own, and is kept out by the next one. No node may lead alone before
 * others had the time to come, for the first node to start may be the one whose filesystem is not mounted. If it is
 * active already it has to go, unless something was committed that only these nodes have. Whether they share a file is
 * seen from its inode number, which a cluster filesystem gives it on all nodes; where none is mounted each node has a
 * file of its own, and the one that serves is to stay.
 */
#include <stdio.h>
#include "membership.h"

#define COMPANY_MS 1000 /* how long a cold start waits for other nodes */

size_t admission_joiners(const struct core *c)
{
	size_t n = 0;

	for (size_t i = 0; i < c->view->n; i++)
		n += c->view->member[i].is_joiner && c->view->member[i].kept_out == REASON_NONE;
	return n;
}

static void admission_ask(struct core *c)
{
	c->view->is_held_sent = true;
	c->view->held_ms = core_now(c);
	mcast_send_held(c);
}

/* A mutex helper has no shared locks, so a joiner may have been refused by one that got the lock in the same moment.
 * Those that were refused try again, without the others, until a round finds no more. Returns whether any has to. */
static bool admission_ask_again(struct core *c)
{
	struct view *v = c->view;
	size_t got = 0, again = 0;

	for (size_t i = 0; i < v->n; i++)
		got += member_got_lock(&v->member[i]);
	for (size_t i = 0; i < v->n && got > v->got_lock_n; i++) {
		if (v->member[i].has_tried && v->member[i].kept_out == REASON_NONE) {
			v->member[i].has_tried = false;
			again++;
		}
	}
	v->got_lock_n = got;
	if (again > 0)
		admission_ask(c);
	return again > 0;
}

/* The lock may be held by someone else, such as a dead node, while the leader has a local file */
bool admission_check_file(struct core *c, struct pnn leader, uint64_t ino)
{
	const struct member *m = view_member(c, leader);
	struct member *self = view_member(c, c->self);

	if (m == NULL || m->held_ino == 0 || ino == 0 || ino == m->held_ino)
		return true;
	if (self != NULL)
		self->has_other_inode = true;
	core_log(c, CORE_LOG_ERROR,
		 "the recovery lock is busy, but the leader holds another file; check the mounts | "
		 "leader=%s inode=%llu leader_inode=%llu",
		 node_label(c, leader).text, (unsigned long long)ino,
		 (unsigned long long)m->held_ino);
	return false;
}

/* Whether every other joiner has answered, or is late and stays out */
bool admission_is_over(struct core *c)
{
	struct view *v = c->view;
	bool is_late = v->is_held_sent && core_now(c) - v->held_ms >= c->config.lock_timeout_ms;
	size_t joiners = 0, missing = 0;
	struct pnn who = PNN_UNKNOWN;

	for (size_t i = 0; i < v->n; i++) {
		struct member *m = &v->member[i];

		if (!m->is_joiner || node_is_self(c, m->pnn) ||
		    (m->kept_out != REASON_NONE && !m->has_tried))
			continue;
		joiners++;
		if (m->has_tried)
			continue;
		if (is_late) {
			m->kept_out = REASON_ADMISSION_NO_ANSWER;
			continue;
		}
		missing++;
		who = m->pnn;
	}
	if (joiners > 0 && !v->is_held_sent)
		admission_ask(c);
	if (missing > 0)
		gate_set(c, CORE_GATE_LOCK, false, REASON_ADMISSION_PENDING, "node=%s and %zu more",
			 node_label(c, who).text, missing - 1);
	return missing == 0 && !admission_ask_again(c);
}

/* Whether this is a cold start that still waits for nodes of the ring */
bool admission_is_early(const struct core *c)
{
	if (!view_member(c, c->self)->is_joiner ||
	    c->ops->now_ms(c->world) >= view_company_ms(c) + COMPANY_MS)
		return false;
	for (uint32_t i = 0; i < CORE_MAX_NODES; i++)
		if (c->node[i] != NULL && c->node[i]->is_in_ring &&
		    view_member(c, c->node[i]->pnn) == NULL)
			return true;
	return false;
}

/* Whether the member sees another lock file than this leader, and may lead. While no node is active, it may simply
 * try. An active leader would have to stop, and so needs proof: if the file is the same, locks may be local on all
 * nodes. */
static bool member_sees_other_lock(const struct core *c, const struct member *m)
{
	return member_got_lock(m) && !m->has_failed_lock &&
	       (view_member(c, c->self)->is_joiner ||
		(m->lock_ino != 0 && m->lock_ino != c->membership->reclock.id.ino));
}

/* Whether the possible leaders that share another lock file outnumber the nodes that share this leader's */
static bool leader_is_outnumbered(const struct core *c)
{
	const struct view *v = c->view;
	size_t here = 0, most = 0;

	for (size_t i = 0; i < v->n; i++) {
		size_t sharing = 0;

		here += v->member[i].kept_out == REASON_NONE;
		for (size_t k = 0; k < v->n && member_sees_other_lock(c, &v->member[i]); k++)
			sharing += member_sees_other_lock(c, &v->member[k]) &&
				   v->member[k].lock_ino == v->member[i].lock_ino;
		most = sharing > most ? sharing : most;
	}
	return most > here;
}

/* Lets another node lead, which will then keep this one out. False: this node stays the leader. */
bool admission_step_aside(struct core *c)
{
	static const char *const odd =
	    "recovery lock mismatch: most nodes see a different lock than this node, where the "
	    "file is not on the shared cluster filesystem or its locks are local";

	if (!leader_is_outnumbered(c))
		return false;
	if (view_member(c, c->self)->is_joiner) {
		if (!c->view->is_lock_failed_sent)
			core_log(c, CORE_LOG_ERROR, "%s; another node becomes the leader", odd);
		reclock_give_up(c, REASON_LOCK_NOT_SHARED);
		return true;
	}
	if (!parts_leader_may_yield(c)) {
		core_log(c, CORE_LOG_ERROR,
			 "%s; this node continues, because no other node has its commits", odd);
		return false;
	}
	core_log(c, CORE_LOG_ERROR, "%s; this node leaves, so that the others can start", odd);
	c->is_retired = true;
	c->ops->retire(c->world, REASON_EVICTED, odd);
	return true;
}

/* The reason that a joiner reports when it is kept out. If it got the lock, that depends on whether it is clearly
 * the faulty side. */
enum reason admission_verdict(struct core *c, enum reason why)
{
	const struct view *v = c->view;
	struct reclock *l = &c->membership->reclock;
	size_t here = 0, there = 0;
	bool is_clear;

	for (size_t i = 0; i < v->n; i++) {
		here += member_got_lock(&v->member[i]);
		there += v->member[i].is_planned;
	}
	is_clear = why != REASON_LOCK_NOT_SHARED || there > here;
	l->text[0] = '\0';
	if (why == REASON_LOCK_ERROR || admission_is_unanswered(why))
		snprintf(l->text, sizeof(l->text), "%s", l->error_text);
	else if (why == REASON_LOCK_NOT_SHARED && view_member(c, c->self)->has_other_inode)
		/* An agent's exit reason ends at the semicolon (lib/exit_reason.h) */
		snprintf(l->text, sizeof(l->text),
			 "the inode number must be the same on all nodes; it differs between this "
			 "node and %.150s",
			 node_name(c, v->plan_leader));
	else if (!is_clear)
		snprintf(l->text, sizeof(l->text), "here or on %.200s",
			 node_name(c, v->plan_leader));
	if (is_clear)
		return why;
	return v->n < awaited_servers(c) ? REASON_LOCK_UNDECIDED : REASON_LOCK_UNCLEAR;
}

uint64_t admission_deadline(const struct core *c)
{
	if (admission_is_early(c))
		return view_company_ms(c) + COMPANY_MS;
	return c->view->is_held_sent ? c->view->held_ms + c->config.lock_timeout_ms : UINT64_MAX;
}
