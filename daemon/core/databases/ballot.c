/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * ballot.c: a question about a volatile database, on which all members vote: may it be closed (detach.c), is it
 * frozen (wipe.c)? There is one question at a time about each.
 *
 * Question and votes go over CPG, so every member counts the same votes in the same order. At the last active member's
 * yes, each knows, at the same point in the order of messages, that all agree. A single no ends it; so does a change of
 * the view. A vote names the question by the asker's number for it, because a late vote may arrive during the next
 * question.
 */
#include <errno.h>
#include "db.h"

bool ballot_may_begin(const struct core *c)
{
	return !c->is_retired && c->is_active && c->view->fsm.state == CORE_VIEW_ACTIVE &&
	       !c->is_recovering;
}

/* The view's generation, once all members of its plan have accepted; 0 before that. It is the same on every member,
 * even one that is kept out. Such a member has no clients (one that was ever active is in the plan, or evicted) and
 * no vote, but counts the others' votes and follows their decision. */
static uint32_t ballot_generation(const struct core *c, size_t *planned_n)
{
	const struct view *v = c->view;

	*planned_n = 0;
	for (size_t i = 0; i < v->n; i++) {
		if (v->member[i].is_planned && !v->member[i].has_accepted)
			return 0;
		*planned_n += v->member[i].is_planned;
	}
	return v->plan_generation;
}

int ballot_begin(struct core *c, const struct question *q, struct ballot *b)
{
	const struct db *db = db_get(c, q->db_id);
	size_t planned_n;

	if (q->generation == 0 || q->generation != ballot_generation(c, &planned_n) ||
	    !q->from->is_planned)
		return -EAGAIN;
	if (db == NULL)
		return -ENOENT;
	if (db_is_replicated(db) || db->detach.is_open || db->wipe.fsm.state != WIPE_NONE)
		return -EALREADY;
	*b = (struct ballot){ .is_open = true, .asker = q->from->pnn, .number = q->number };
	return 0;
}

enum ballot_result ballot_count(const struct core *c, struct ballot *b, const struct question *vote)
{
	size_t planned_n;

	if (!b->is_open || !pnn_equal(b->asker, vote->asker) || b->number != vote->number ||
	    !vote->from->is_planned || vote->generation != ballot_generation(c, &planned_n) ||
	    node_set_has(&b->votes, vote->from->pnn))
		return BALLOT_GOES_ON;
	if (!vote->is_yes) {
		b->is_open = false;
		return BALLOT_NO;
	}
	node_set_add(&b->votes, vote->from->pnn);
	if (b->votes.n < planned_n)
		return BALLOT_GOES_ON;
	b->is_open = false;
	return BALLOT_YES;
}

/* ---- the messages ---- */

void ballot_ask(struct core *c, enum mcast_type type, uint32_t db_id, uint64_t number)
{
	struct writer w = mcast_begin(c, type, 24);

	writer_u32(&w, c->active.generation);
	writer_u32(&w, db_id);
	writer_u64(&w, number);
	mcast_send(c, &w);
}

void ballot_vote(struct core *c, enum mcast_type type, uint32_t db_id, const struct ballot *b,
		 bool is_yes, const char *why)
{
	struct writer w = mcast_begin(c, type, 40 + CORE_NAME_SIZE);

	writer_u32(&w, c->active.generation);
	writer_u32(&w, db_id);
	writer_u32(&w, b->asker.v);
	writer_u64(&w, b->number);
	writer_u8(&w, is_yes);
	writer_text(&w, why);
	mcast_send(c, &w);
}

static int question_read(struct cursor *s, struct question *q)
{
	return cursor_u32(s, &q->generation) || cursor_u32(s, &q->db_id) ||
		       cursor_u64(s, &q->number)
		   ? -EBADMSG
		   : 0;
}

static int vote_read(struct cursor *s, struct question *q)
{
	uint8_t is_yes;

	if (cursor_u32(s, &q->generation) || cursor_u32(s, &q->db_id) ||
	    cursor_u32(s, &q->asker.v) || cursor_u64(s, &q->number) || cursor_u8(s, &is_yes) ||
	    cursor_text(s, q->why, sizeof(q->why)))
		return -EBADMSG;
	q->is_yes = is_yes != 0;
	return 0;
}

int ballot_in(struct core *c, struct member *from, uint8_t type, struct cursor *s)
{
	struct question q = { .from = from, .asker = from->pnn };
	bool is_vote = type == MCAST_VOTE || type == MCAST_WIPE_VOTE;
	int rc = is_vote ? vote_read(s, &q) : question_read(s, &q);

	if (rc != 0)
		return rc;
	if (type == MCAST_DETACH)
		detach_asked(c, &q);
	else if (type == MCAST_VOTE)
		detach_voted(c, &q);
	else if (type == MCAST_WIPE)
		wipe_asked(c, &q);
	else
		wipe_voted(c, &q);
	return 0;
}
