/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * gate.c: what has to be true before a generation is activated. The leader opens the gates in this
 * order; each reports what it waits for.
 *
 *   quorum    corosync's, reported for the same ring as the group
 *   topology  a joiner whose corosync and CIB disagree about it is kept out; no other node is
 *   fencing   what was active and is gone can write no more (fencing.c)
 *   link      a joiner has a link to each active member (link.c), or is kept out
 *   lock      the leader holds the recovery lock, and every joiner's try was refused (admission.c)
 *   data      the members know the floors of the persistent databases (replicas/data_gate.c)
 */
#include <stdarg.h>
#include <stdio.h>
#include "membership.h"
#include "lib/text.h"

void gate_set(struct core *c, enum core_gate which, bool is_open, enum reason why,
	      const char *format, ...)
{
	struct gate *g = &c->membership->gate[which];
	char text[sizeof(g->text)];
	va_list ap;

	va_start(ap, format);
	vsnprintf(text, sizeof(text), format, ap);
	va_end(ap);
	text_end(text);
	if (g->is_open != is_open || g->reason != why || g->since_ms == 0)
		g->since_ms = core_now(c);
	else if (strcmp(g->text, text) == 0)
		return;
	if (!is_open)
		core_log(c, g->reason != why ? CORE_LOG_NOTICE : CORE_LOG_INFO,
			 "%s | %s waited_ms=%llu", reason_row(why)->text, text,
			 (unsigned long long)(core_now(c) - c->view->begin_ms));
	if (which == CORE_GATE_FENCING)
		progress_fencing(c, is_open);
	g->is_open = is_open;
	g->reason = is_open ? REASON_NONE : why;
	memcpy(g->text, text, sizeof(g->text));
	c->ops->status_changed(c->world);
}

bool gate_is_closed(const struct core *c, enum core_gate g)
{
	return !c->membership->gate[g].is_open && c->membership->gate[g].since_ms != 0;
}

/* ---- quorum ---- */

bool gate_quorum(struct core *c)
{
	const struct view *v = c->view;
	bool is_same = view_has_one_ring(v);

	if (!is_same)
		gate_set(c, CORE_GATE_QUORUM, false, REASON_RING_CHANGING,
			 "group_ring=%u.%llu quorum_ring=%u.%llu", v->ring.node.v,
			 (unsigned long long)v->ring.seq, v->quorum_ring.node.v,
			 (unsigned long long)v->quorum_ring.seq);
	else if (!v->is_quorate)
		gate_set(c, CORE_GATE_QUORUM, false, REASON_NO_QUORUM, "members=%zu", v->n);
	else
		gate_set(c, CORE_GATE_QUORUM, true, REASON_NONE, "%s", "");
	return is_same && v->is_quorate;
}

/* I4: without quorum a node stops its clients until it knows more. Quorum in a ring that the group has not seen yet is
 * not enough: that ring may bring engines that have gone on without this one. */
void gate_freeze(struct core *c)
{
	if (c->is_retired || !c->is_active)
		return;
	if (!c->view->is_quorate && !c->is_frozen) {
		c->is_frozen = true;
		c->view->frozen_ms =
		    c->view->fsm.state == CORE_VIEW_ACTIVE ? core_now(c) : c->view->begin_ms;
		core_log(c, CORE_LOG_WARNING,
			 "quorum lost: clients are blocked until it returns | generation=%u",
			 c->membership->generation);
		c->ops->freeze(c->world);
		c->ops->status_changed(c->world);
	} else if (c->view->is_quorate && c->is_frozen && c->view->fsm.state == CORE_VIEW_ACTIVE &&
		   view_has_one_ring(c->view)) {
		c->is_frozen = false;
		c->view->serving_ms = core_now(c);
		core_log(c, CORE_LOG_NOTICE, "quorum regained: clients continue | generation=%u",
			 c->membership->generation);
		c->ops->unfreeze(c->world);
		c->ops->status_changed(c->world);
	}
}

void core_frozen(struct core *c)
{
	core_log(c, CORE_LOG_NOTICE, "all volatile databases are frozen | generation=%u",
		 c->membership->generation);
}

/* ---- topology ---- */

void core_topology(struct core *c, enum reason verdict, const char *text)
{
	bool is_changed = c->membership->topology != verdict;
	size_t len = strlen(text);

	if (len >= sizeof(c->membership->topology_text))
		len = sizeof(c->membership->topology_text) - 1;
	memcpy(c->membership->topology_text, text, len);
	c->membership->topology_text[len] = '\0';
	c->membership->topology = verdict;
	gate_set(c, CORE_GATE_TOPOLOGY, verdict == REASON_NONE, verdict, "%s",
		 c->membership->topology_text);
	if (is_changed && !c->is_active && c->view->n > 0 && !c->is_retired)
		mcast_send_restart(c);
	core_run(c);
}

/* ---- data ---- */

void core_begin(struct core *c)
{
	if (!c->is_retired)
		mcast_send_begin(c);
	core_run(c);
}

/* ---- for all members ---- */

/* The leader is about to send the plan. Only the leader can assert this: the others have to take its word. */
void gate_assert_open(const struct core *c)
{
	const struct view *v = c->view;
	const struct membership *all = c->membership;

	ASSERT(I4, v->is_quorate && view_has_one_ring(v));
	for (size_t i = 0; i < all->known_n && !c->config.allow_unfenced; i++) {
		const struct incarnation inc = all->known[i];
		const struct member *m = view_member(c, inc.pnn);

		if (incarnation_equal(inc, c->config.self) || awaited_is_voter(c, inc))
			continue;
		ASSERT(I5, m == NULL ? fact_known(c, inc)
				     : m->boot_id != inc.boot_id || m->kept_out != REASON_EVICTED);
	}
	for (size_t i = 0; i < v->n && c->config.has_lock && !c->is_retired; i++) {
		const struct member *m = &v->member[i];

		if (!m->is_joiner || m->kept_out != REASON_NONE)
			continue;
		if (node_is_self(c, m->pnn))
			ASSERT(I7, all->reclock.fsm.state != RECLOCK_FREE);
		else
			ASSERT(I7, m->has_tried && all->reclock.fsm.state == RECLOCK_CHECKED);
	}
}

void gate_observe(struct core *c)
{
	struct pnn who = c->view->candidate;
	bool is_open = false;

	if (gate_quorum(c))
		is_open = gate_fencing(c); /* the leader may have no fencer */
	else
		fencing_check(c);
	(void)parts_data_gate(c, is_open);
	gate_link_observe(c);
	if (c->config.has_lock && pnn_is_known(who))
		gate_set(c, CORE_GATE_LOCK, false, REASON_LOCK_PENDING, "leader=%s",
			 node_label(c, who).text);
	else if (c->config.has_lock) /* this node among them: its own reason may have a cure */
		gate_set(c, CORE_GATE_LOCK, false,
			 c->membership->reclock.failure != REASON_NONE
			     ? c->membership->reclock.failure
			     : REASON_LOCK_BUSY,
			 "no member could acquire it%s%s",
			 c->membership->reclock.error_text[0] ? ", here: " : "",
			 c->membership->reclock.error_text);
}

uint64_t gate_deadline(const struct core *c)
{
	uint64_t t = reclock_deadline(c);

	if (!view_is_leading(c) && !asker_is_self(c))
		return t;
	return fencing_deadline(c) < t ? fencing_deadline(c) : t;
}
