/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * choose.c: members meet, and have different contents of a persistent or replicated database: which
 * one counts? Every member computes it from the same STATE, and so comes to the same.
 *
 * History decides (content.c): a content that another one covers, and that does not cover it in
 * turn, is out, whoever has it. So a database that is empty, or old, gives way to the one that has
 * its commits, also where it is served already. Of those that are left, which no member can put in
 * an order, the one that is served counts, because clients go on with it; then the one with the
 * highest name. Who has another one than that keeps a copy of its own before it is replaced
 * (replica.c).
 *
 * A member may have been told that another content counts, and may have lost its source before that
 * had come. Then nothing that lacks what it awaits is served in its place, unless others serve
 * something: the database waits for a node that has it, or for a backup. The same goes for what a
 * node has that is kept out, if all others have is only the past of that.
 *
 * A member of protocol 5 knows no history, and would choose for itself: while one is here all
 * choose as it does. The members that were active in the newest generation, and had the database
 * themselves, decide: they have every commit that a client was told of there. Without such members
 * the highest name counts. Such a member tells no past; but one that this node was active with
 * before it was started anew, and that has gone on ever since, has all that was committed in their
 * generation.
 */
#include <stdlib.h>
#include "replica.h"

struct candidate {
	const struct member *source; /* the first that has it */
	struct core_content content;
	const struct core_history *past;
	bool is_served;
};

static const struct core_history no_past;

static const struct db_told *member_told(const struct member *m, uint32_t db_id)
{
	for (size_t i = 0; i < m->dbs_n; i++)
		if (m->dbs[i].db_id == db_id)
			return &m->dbs[i];
	return NULL;
}

uint64_t choose_highest_seq(const struct core *c, const struct db *db)
{
	uint64_t seq = db->replica->content.seq;

	if (!db->replica->is_lost) /* all have the same content */
		return seq;
	for (size_t i = 0; i < c->view->n; i++) {
		const struct db_told *t = member_told(&c->view->member[i], db->db_id);

		if (t != NULL && t->content.seq > seq)
			seq = t->content.seq;
	}
	return seq;
}

/* Of equal contents one is enough; what any of its members knows of it counts */
static size_t candidate_add(struct candidate *list, size_t n, const struct candidate *x)
{
	struct candidate *same = list;

	while (same < list + n && !content_is_same(&same->content, &x->content))
		same++;
	if (same == list + n) {
		*same = *x;
		return n + 1;
	}
	if (x->is_served && !same->is_served)
		same->source = x->source;
	same->is_served |= x->is_served;
	same->content.has_all |= x->content.has_all;
	if (x->past->n > same->past->n)
		same->past = x->past;
	return n;
}

static size_t candidates_find(const struct core *c, const struct db *db, uint32_t newest,
			      struct candidate *list)
{
	size_t n = 0;

	for (size_t i = 0; i < c->view->n; i++) {
		const struct member *m = &c->view->member[i];
		const struct db_told *t = member_told(m, db->db_id);
		struct candidate x = { .source = m, .past = &no_past };

		if (!m->is_planned || (t != NULL && t->content.is_damaged))
			continue;
		if (t != NULL) {
			x.content = t->content;
			x.past = t->past != NULL ? t->past : &no_past;
		}
		x.is_served =
		    newest != 0 && m->active_generation == newest && (t == NULL || !t->is_behind);
		n = candidate_add(list, n, &x);
	}
	return n;
}

static bool candidate_covers(const struct candidate *a, const struct candidate *b)
{
	return content_covers(&a->content, a->past, &b->content);
}

static bool candidate_is_out(const struct candidate *list, size_t n, const struct candidate *x)
{
	for (const struct candidate *o = list; o < list + n; o++)
		if (o != x && candidate_covers(o, x) && !candidate_covers(x, o))
			return true;
	return false;
}

static bool candidate_is_better(const struct candidate *a, const struct candidate *b)
{
	return a->is_served != b->is_served ? a->is_served
					    : content_is_higher(&a->content, &b->content);
}

static const struct candidate *candidates_best(const struct candidate *list, size_t n)
{
	const struct candidate *best = NULL;

	for (const struct candidate *x = list; x < list + n; x++)
		if (!candidate_is_out(list, n, x) && (best == NULL || candidate_is_better(x, best)))
			best = x;
	return best;
}

/* As a member of protocol 5 does: only the names count, of those that serve it if there are any */
static const struct candidate *candidates_highest(const struct candidate *list, size_t n)
{
	const struct candidate *best = NULL;

	for (const struct candidate *x = list; x < list + n; x++)
		if (best == NULL || candidate_is_better(x, best))
			best = x;
	return best;
}

/* a's history does not reach back to b. Members of older protocols do not consider that. */
static bool candidate_may_cover(const struct core *c, const struct candidate *a,
				const struct candidate *b)
{
	uint32_t first = a->past->n > 0 ? a->past->epoch[0].generation : a->content.generation;

	return view_speaks(c, PROTOCOL_DEPUTY) && b->content.generation < first;
}

/* Of one that is kept out: has it more than all others, and all that they have? */
static bool told_is_ahead(const struct core *c, const struct db_told *t,
			  const struct candidate *list, size_t n)
{
	const struct candidate own = { .content = t->content,
				       .past = t->past != NULL ? t->past : &no_past };

	for (const struct candidate *x = list; x < list + n; x++)
		if (candidate_covers(x, &own) ||
		    !(candidate_covers(&own, x) || candidate_may_cover(c, &own, x)))
			return false;
	return n > 0 && !t->content.is_damaged;
}

/* Of several the highest is awaited, since what is awaited wins when they join */
static bool kept_out_is_ahead(const struct core *c, uint32_t db_id, const struct candidate *list,
			      size_t n, struct core_awaited *highest)
{
	bool is_any = false;

	for (size_t i = 0; i < c->view->n; i++) {
		const struct member *m = &c->view->member[i];
		const struct db_told *t = member_told(m, db_id);

		if (t == NULL || m->is_planned || !told_is_ahead(c, t, list, n))
			continue;
		if (!is_any || content_is_higher(&t->content, &highest->content))
			*highest = (struct core_awaited){ t->content, m->pnn };
		is_any = true;
	}
	return is_any;
}

/* Where nobody serves the database: what members await counts as served. True: nobody here has it
 */
static bool candidates_await(const struct core *c, uint32_t db_id, struct candidate *list, size_t n,
			     struct core_awaited *missing)
{
	bool is_missing = false, is_here = false;

	for (const struct candidate *x = list; x < list + n; x++)
		if (x->is_served)
			return false;
	if (kept_out_is_ahead(c, db_id, list, n, missing))
		return true;
	for (size_t i = 0; i < c->view->n; i++) {
		const struct member *m = &c->view->member[i];
		const struct db_told *t = member_told(m, db_id);

		if (!m->is_planned || t == NULL || !content_is_named(&t->awaited.content))
			continue;
		*missing = t->awaited;
		is_missing = true;
		for (struct candidate *x = list; x < list + n; x++) {
			if (!content_covers(&x->content, x->past, &t->awaited.content))
				continue;
			x->is_served = is_here = true;
		}
	}
	return is_missing && !is_here;
}

/* So no copy of that is kept when a node comes back into a cluster of the first release */
static void choice_recall(const struct core *c, const struct db *db, uint32_t newest,
			  struct choice *x)
{
	for (size_t i = 0; i < c->view->n && newest != 0 && c->membership->past_n > 0; i++) {
		const struct member *m = &c->view->member[i];
		const struct db_told *t = member_told(m, db->db_id);

		if (m->active_generation != newest || t == NULL || t->is_behind ||
		    !content_is_same(&t->content, &x->content) ||
		    !incarnation_is_in(c->membership->past, c->membership->past_n,
				       (struct incarnation){ m->pnn, m->boot_id }))
			continue;
		history_add(&x->past, (struct core_epoch){
					  c->config.past.generation,
					  view_tag(c->membership->past, c->membership->past_n),
					  CORE_EPOCH_ALL });
		return;
	}
}

bool choose(struct core *c, const struct db *db, uint32_t newest, struct choice *choice)
{
	struct candidate *list = core_alloc((c->view->n + 1) * sizeof(*list));
	size_t n = candidates_find(c, db, newest, list);
	bool by_name = !view_speaks(c, PROTOCOL_HISTORY);
	struct core_awaited awaited;
	bool is_awaited = !by_name && candidates_await(c, db->db_id, list, n, &awaited);
	const struct candidate *best =
	    by_name ? candidates_highest(list, n) : candidates_best(list, n);

	*choice = (struct choice){ .source = PNN_UNKNOWN };
	if (is_awaited)
		choice->awaited = awaited;
	else if (best != NULL)
		*choice = (struct choice){ .source = best->source->pnn,
					   .content = best->content,
					   .past = *best->past };
	if (best != NULL && by_name)
		choice_recall(c, db, newest, choice);
	free(list);
	return pnn_is_known(choice->source);
}

bool choose_is_told(const struct core *c, const struct db *db)
{
	return member_told(view_member(c, c->self), db->db_id) != NULL;
}

/* ---- a leader that is to make way for the joiners that got its lock (admission.c) ---- */

static bool content_is_elsewhere(const struct core *c, const struct db *db)
{
	static const struct core_history none;

	for (size_t i = 0; i < c->view->n; i++) {
		const struct member *m = &c->view->member[i];

		for (size_t k = 0; k < m->dbs_n && member_got_lock(m); k++) {
			const struct db_told *t = &m->dbs[k];

			if (t->db_id == db->db_id && !t->content.is_damaged &&
			    content_covers(&t->content, t->past != NULL ? t->past : &none,
					   &db->replica->content))
				return true;
		}
	}
	return false;
}

bool choose_is_all_elsewhere(const struct core *c)
{
	for (size_t i = 0; i < c->databases->n; i++) {
		const struct db *db = c->databases->db[i];

		if (db_is_replicated(db) && content_is_named(&db->replica->content) &&
		    !content_is_elsewhere(c, db))
			return false;
	}
	return true;
}
