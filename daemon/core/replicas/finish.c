/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * finish.c: whether the survivors store the commit of a coordinator that is gone (I6; tests/model/commit.pml).
 *
 * node1 has decided a commit and stored it, and its clients read it. The link fails before node2 hears of the decision,
 * and node1 is fenced. Whoever has repeated the command on node1 was told of success, because the change was there. So
 * node2 has to store it, although it cannot know whether there was a decision.
 *
 * A decision needs all members to hold the commit, and a client is refused only when none does (commit.c). So if all
 * survivors hold it, it may have been read and cannot have been refused. If one does not, it was never decided.
 */
#include <errno.h>
#include <stdlib.h>
#include "replica.h"

/* Nobody can read anything in an empty commit */
bool finish_applies(const struct db *db)
{
	const struct prepared *w = &db->replica->prepared;

	return w->fsm.state == PREPARED_HELD && w->len > 0;
}

bool finish_holding_send(struct core *c)
{
	struct writer w = mcast_view(c, MCAST_HOLDING, 12 + 16 * c->databases->n), head;
	uint32_t n = 0;

	writer_u64(&w, c->view->round);
	head = w;
	writer_u32(&w, 0);
	for (size_t i = 0; i < c->databases->n; i++) {
		const struct db *db = c->databases->db[i];

		if (!finish_applies(db))
			continue;
		writer_u32(&w, db->db_id);
		writer_u32(&w, db->replica->prepared.coordinator.v);
		writer_u64(&w, db->replica->prepared.id);
		n++;
	}
	writer_u32(&head, n);
	if (n > 0)
		mcast_send(c, &w);
	return n > 0;
}

int finish_holding_in(struct core *c, struct member *m, uint8_t type, struct cursor *s)
{
	uint32_t n;

	(void)c, (void)type;
	if (m->has_state)
		return 0; /* the STATE that follows restarts the view */
	m->held_n = 0;
	if (cursor_u64(s, &m->held_round) || cursor_u32(s, &n) || n > CORE_MAX_DBS)
		return -EBADMSG;
	free(m->held);
	m->held = core_alloc((n + 1) * sizeof(*m->held));
	for (; m->held_n < n; m->held_n++) {
		struct held_commit *h = &m->held[m->held_n];

		if (cursor_u32(s, &h->db_id) || cursor_u32(s, &h->coordinator.v) ||
		    cursor_u64(s, &h->id))
			return -EBADMSG;
	}
	return 0;
}

/* A view has the same name whenever it has the same members. So if a node has come and gone, a STATE from before that
 * counts, although the HOLDING before it was dropped in between. That member's next STATE comes before its ACCEPT and
 * restarts the view, so this plan never becomes active. */
bool finish_lacks_holding(const struct core *c)
{
	VIEW_EACH (m, c->view)
		if (m->is_planned && m->has_sent_holding && m->held_round != m->round)
			return true;
	return false;
}

static bool member_holds(const struct core *c, const struct member *m, const struct db *db)
{
	const struct prepared *w = &db->replica->prepared;

	if (m->held_round != m->round || m->active_generation != c->active.generation)
		return false;
	for (const struct held_commit *h = m->held; h < m->held + m->held_n; h++)
		if (h->db_id == db->db_id)
			return pnn_equal(h->coordinator, w->coordinator) && h->id == w->id;
	return false;
}

static bool version_is_anywhere(const struct core *c, const struct db *db,
				const struct core_content *version)
{
	VIEW_EACH (m, c->view) {
		const struct db_told *t = member_reported_db(m, db->db_id);

		if (t != nullptr && content_is_same(&t->content, version))
			return true;
	}
	return false;
}

bool finish_is_due(const struct core *c, const struct db *db, const struct core_content *becomes)
{
	VIEW_EACH (m, c->view) {
		if (!m->is_planned || m->is_joiner)
			continue;
		if (!member_holds(c, m, db))
			return false;
		/* A coordinator that survives has stored whatever it has decided. But if it was fenced and has run on, the
		 * others may have finished its commit, and come back as joiners. */
		if (pnn_equal(m->pnn, db->replica->prepared.coordinator) &&
		    !version_is_anywhere(c, db, becomes))
			return false;
	}
	return true;
}
