/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * choose_older.c: the choice of a version while a member of the plan knows no floors. All members have to agree, so
 * they choose as that member does.
 *
 * Releases 0.2 and 0.3 decide by history. Unless a member serves the database, they wait for a version that a member
 * was fetching when its source was lost, and for a node that is kept out and ahead of all others.
 *
 * Release 0.1 knows no history. The members that served the database last decide, and without any the highest version
 * counts. Such a member reports no history; but one that was active with this node before this engine started, and
 * has continued ever since, has all that was committed in their generation.
 */
#include "choose.h"

/* Chooses as a member of protocol 5 does: by version alone, among the members that serve the database if there are
 * any */
static const struct candidate *candidates_highest(const struct candidate *list, size_t n)
{
	const struct candidate *best = NULL;

	for (const struct candidate *x = list; x < list + n; x++)
		if (best == NULL || candidate_is_better(x, best))
			best = x;
	return best;
}

/* Whether a's history is too short to reach back to b. Members of older protocols do not consider that. */
static bool candidate_may_cover(const struct core *c, const struct candidate *a,
				const struct candidate *b)
{
	uint32_t first = a->past->n > 0 ? a->past->epoch[0].generation : a->content.generation;

	return view_speaks(c, PROTOCOL_DEPUTY) && b->content.generation < first;
}

/* Whether a member that is kept out has all commits of the others, and more */
static bool member_is_ahead(const struct core *c, const struct member *m, uint32_t db_id,
			    const struct candidate *list, size_t n)
{
	const struct candidate own = candidate_of(m, db_id, 0);

	for (const struct candidate *x = list; x < list + n; x++)
		if (candidate_covers(x, &own) ||
		    !(candidate_covers(&own, x) || candidate_may_cover(c, &own, x)))
			return false;
	return n > 0 && !own.content.is_damaged;
}

/* Of several such versions the highest is awaited, because the awaited one wins when their nodes join */
static bool kept_out_is_ahead(const struct core *c, uint32_t db_id, const struct candidate *list,
			      size_t n, struct core_awaited *highest)
{
	bool is_any = false;

	for (size_t i = 0; i < c->view->n; i++) {
		const struct member *m = &c->view->member[i];
		const struct db_told *t = member_reported_db(m, db_id);

		if (t == NULL || m->is_planned || !member_is_ahead(c, m, db_id, list, n))
			continue;
		if (!is_any || content_is_higher(&t->content, &highest->content))
			*highest = (struct core_awaited){ t->content, m->pnn };
		is_any = true;
	}
	return is_any;
}

/* If no member serves the database, a version that members await counts as served. True: no member has that version */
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
		const struct db_told *t = member_reported_db(m, db_id);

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

/* Adds this node's last generation to the chosen history, so that its file is not saved needlessly when it rejoins a
 * cluster of release 0.1 */
static void choice_recall(const struct core *c, const struct db *db, uint32_t newest,
			  struct choice *x)
{
	for (size_t i = 0; i < c->view->n && newest != 0 && c->membership->past_n > 0; i++) {
		const struct member *m = &c->view->member[i];
		const struct db_told *t = member_reported_db(m, db->db_id);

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

struct choice choose_as_older(const struct core *c, const struct db *db, struct candidate *list,
			      size_t n)
{
	struct choice x = choice_of(NULL);

	if (view_speaks(c, PROTOCOL_HISTORY))
		return candidates_await(c, db->db_id, list, n, &x.awaited)
			   ? x
			   : choice_of(candidates_best(list, n));
	x = choice_of(candidates_highest(list, n));
	if (n > 0)
		choice_recall(c, db, plan_newest(c->view), &x);
	return x;
}
