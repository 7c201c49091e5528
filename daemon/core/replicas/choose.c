/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * choose.c: which version of a persistent or replicated database counts when members meet. Every member computes it
 * from the same STATE, and so gets the same result.
 *
 * Only a version that covers the floor may be chosen (I9). Where a member serves the database, its version is the
 * floor. Among the rest history decides (content.c): a version that another one covers, and that does not cover it in
 * turn, is out. Then the one that is served counts, and then the highest. A member whose version the chosen one does
 * not cover saves its file before it is replaced (transfer.c).
 */
#include <stdlib.h>
#include "replica.h"

/* A version that members have */
struct candidate {
	const struct member *source; /* the first of them */
	struct core_content content;
	const struct core_history *past;
	bool is_served;
};

static bool candidate_covers(const struct candidate *a, const struct candidate *b)
{
	return content_covers(&a->content, a->past, &b->content);
}

const struct db_told *member_reported_db(const struct member *m, uint32_t db_id)
{
	for (size_t i = 0; i < m->dbs_n; i++)
		if (m->dbs[i].db_id == db_id)
			return &m->dbs[i];
	return NULL;
}

uint64_t choose_highest_seq(const struct core *c, const struct db *db)
{
	uint64_t seq = db->replica->content.seq;

	if (!db->replica->is_lost) /* all have the same version */
		return seq;
	for (size_t i = 0; i < c->view->n; i++) {
		const struct db_told *t = member_reported_db(&c->view->member[i], db->db_id);

		if (t != NULL && t->content.seq > seq)
			seq = t->content.seq;
	}
	return seq;
}

/* Adds a candidate, or merges it with the one of the same version */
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

uint32_t plan_newest(const struct view *v)
{
	uint32_t newest = 0;

	VIEW_EACH (m, v)
		if (m->is_planned && m->active_generation > newest)
			newest = m->active_generation;
	return newest;
}

/* newest: plan_newest() */
static struct candidate candidate_of(const struct member *m, uint32_t db_id, uint32_t newest)
{
	static const struct core_history no_past;
	const struct db_told *t = member_reported_db(m, db_id);
	struct candidate x = { .source = m, .past = &no_past };

	if (t != NULL) {
		x.content = t->content;
		x.past = t->past != NULL ? t->past : &no_past;
	}
	x.is_served = newest != 0 && m->active_generation == newest && (t == NULL || !t->is_behind);
	return x;
}

static size_t candidates_find(const struct core *c, const struct db *db, bool with_kept_out,
			      struct candidate *list)
{
	const uint32_t newest = plan_newest(c->view);
	size_t n = 0;

	for (size_t i = 0; i < c->view->n; i++) {
		const struct candidate x = candidate_of(&c->view->member[i], db->db_id, newest);

		if ((with_kept_out || x.source->is_planned) && !x.content.is_damaged)
			n = candidate_add(list, n, &x);
	}
	return n;
}

/* An empty database has a floor after its first commit was settled as not stored. That commit must not come back. */
static bool candidate_reaches(const struct candidate *x, const struct core_content *floor)
{
	const struct core_content *own = &x->content;

	/* There is no floor, or a stored one names a file from ctdbd by its sequence number alone */
	if (!content_is_named(floor))
		return own->seq >= floor->seq;
	/* Once the floor of an empty database has risen, its first records may have been stored */
	if (content_is_none(own))
		return content_descends(own, x->past, floor);
	if (floor->seq == 0 && own->seq != 0 && own->generation != 0 &&
	    own->generation < floor->generation)
		return false;
	return content_is_same(own, floor) || content_covers(own, x->past, floor);
}

bool member_covers(const struct member *m, uint32_t db_id, const struct core_content *floor)
{
	const struct candidate x = candidate_of(m, db_id, 0);

	return !x.content.is_damaged && candidate_reaches(&x, floor);
}

/* Removes the candidates that are below the floor */
static size_t candidates_prove(struct candidate *list, size_t n, struct core_content floor)
{
	bool is_served = false;
	size_t kept = 0;

	for (const struct candidate *x = list; x < list + n; x++) {
		if (x->is_served && (!is_served || content_is_higher(&x->content, &floor)))
			floor = x->content;
		is_served |= x->is_served;
	}
	for (size_t i = 0; i < n; i++)
		if (candidate_reaches(&list[i], &floor))
			list[kept++] = list[i];
	return kept;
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

/* x is NULL if nobody has a good replica */
static struct choice choice_of(const struct candidate *x)
{
	struct choice choice = { .source = PNN_UNKNOWN };

	if (x != NULL) {
		choice.source = x->source->pnn;
		choice.content = x->content;
		choice.past = *x->past;
	}
	return choice;
}

/* The sum is 0 if the member has another version, or does not know */
static struct core_checksum member_checksum(const struct member *m, const struct db *db,
					    const struct choice *x)
{
	const struct db_told *t = member_reported_db(m, db->db_id);

	return m->is_planned && t != NULL && content_is_same(&t->content, &x->content)
		   ? t->checksum
		   : (struct core_checksum){ 0 };
}

/* Decides between replicas of one version that differ. The majority's records win; then records that match their
 * stored checksum, though a lost write can take that along; then those that are served. The last is no evidence, so
 * a member that loses by it may still have the good replica. */
static void choice_compare(const struct core *c, const struct db *db, struct choice *x)
{
	const uint32_t newest = plan_newest(c->view);
	const uint64_t own = member_checksum(view_member(c, c->self), db, x).sum;
	struct core_checksum *all = core_alloc(c->view->n * sizeof(*all));
	size_t best = 0, own_evidence = 0;

	for (size_t i = 0; i < c->view->n; i++)
		all[i] = member_checksum(&c->view->member[i], db, x);
	for (size_t i = 0; i < c->view->n; i++) {
		size_t evidence = all[i].is_stored, rank;

		for (size_t k = 0; k < c->view->n; k++)
			evidence += all[k].sum == all[i].sum ? 2 : 0;
		if (all[i].sum == own && evidence > own_evidence)
			own_evidence = evidence;
		rank =
		    2 * evidence + candidate_of(&c->view->member[i], db->db_id, newest).is_served;
		if (all[i].sum == 0 || rank <= best)
			continue;
		best = rank;
		x->source = c->view->member[i].pnn;
		x->differs = own != 0 && own != all[i].sum;
	}
	x->is_outvoted = x->differs && own_evidence < best / 2;
	free(all);
}

bool choose(struct core *c, const struct db *db, const struct core_content *floor,
	    struct choice *choice)
{
	struct candidate *list = core_alloc((c->view->n + 1) * sizeof(*list));
	size_t n = candidates_find(c, db, false, list);

	*choice = choice_of(candidates_best(list, candidates_prove(list, n, *floor)));
	if (pnn_is_known(choice->source))
		choice_compare(c, db, choice);
	free(list);
	return pnn_is_known(choice->source);
}

struct core_content choose_among_all(const struct core *c, const struct db *db,
				     const struct core_content *floor)
{
	struct candidate *list = core_alloc((c->view->n + 1) * sizeof(*list));
	size_t n = candidates_prove(list, candidates_find(c, db, true, list), *floor);
	const struct candidate *best = candidates_best(list, n);
	const struct core_content version = best != NULL ? best->content : *floor;

	free(list);
	return version;
}

bool choose_is_told(const struct core *c, const struct db *db)
{
	return member_reported_db(view_member(c, c->self), db->db_id) != NULL;
}

/* ---- a leader that is to make way for the joiners that got its lock (admission.c) ---- */

static bool content_is_elsewhere(const struct core *c, const struct db *db)
{
	for (size_t i = 0; i < c->view->n; i++)
		if (member_got_lock(&c->view->member[i]) &&
		    member_covers(&c->view->member[i], db->db_id, &db->replica->content))
			return true;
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
