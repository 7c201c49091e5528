/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * vacuum.c: which records may be deleted. Clients delete a record by emptying it, and report that;
 * a record is also created empty, or comes empty, and may never be filled. Each of them is a
 * candidate, and is looked at when it has rested for a while: a record that is used again soon is
 * worth more than its room. How it is deleted is in erase.c.
 *
 * The set of candidates is bounded. What does not fit, or could not be dealt with, is found by a
 * pass over the files: a worker reads some hash chains at a time and reports the empty records in
 * them. So does what a change of the view has left half done, and copies without an owner.
 *
 * All is done in slices, from core_tick(): at most VACUUM_SLICE records in each.
 */
#include <stdlib.h>
#include "vacuum.h"

#define CANDIDATES_MAX	    65536U
#define CANDIDATE_KEY_BYTES (16UL << 20)
#define CANDIDATE_TRIES	    8U
#define CANDIDATE_BUCKETS   16384U
#define PASS_WAIT_MS	    100U
#define PASS_READ_MS	    60000U /* a client may hold one of the chains */
#define PASS_IDLE	    60U	   /* intervals between passes when nothing is known to be left */

/* ---- candidates ---- */

static struct slice candidate_key(const struct candidate *k)
{
	return slice_of(k->key, k->keylen);
}

static struct candidate_chain *candidate_chain(const struct vacuum *v, uint64_t hash)
{
	return &v->bucket[hash & (CANDIDATE_BUCKETS - 1)];
}

static struct candidate *candidate_find(const struct vacuum *v, uint64_t hash, uint32_t db_id,
					struct slice key)
{
	LIST_EACH (k, candidate_chain(v, hash), in_bucket)
		if (k->hash == hash && k->db_id == db_id && slice_equal(candidate_key(k), key))
			return k;
	return NULL;
}

static void candidate_enqueue(struct core *c, struct candidate *k, bool is_soon)
{
	struct vacuum *v = c->records->vacuum;
	struct candidate_queue *q = is_soon ? &v->soon : &v->resting;

	k->is_soon = is_soon;
	k->due_ms = core_now(c) + (is_soon ? 0 : v->delay_ms);
	TAILQ_INSERT_TAIL(q, k, in_queue);
}

static void candidate_dequeue(struct vacuum *v, struct candidate *k)
{
	struct candidate_queue *q = k->is_soon ? &v->soon : &v->resting;

	TAILQ_REMOVE(q, k, in_queue);
}

static void candidate_free(struct vacuum *v, struct candidate *k)
{
	v->n--;
	v->key_bytes -= k->keylen;
	free(k);
}

/* is_fresh: it was used just now, so that it begins to rest anew */
static void candidate_add(struct core *c, uint64_t hash, uint32_t db_id, struct slice key,
			  bool is_soon, bool is_orphan, bool is_fresh)
{
	struct vacuum *v = c->records->vacuum;
	const struct db *db = db_get(c, db_id);
	struct candidate *k;

	if (v == NULL || v->interval_ms == 0 || db == NULL || db_is_replicated(db) ||
	    key.len == 0 || key.len > CORE_MAX_KEY)
		return;
	k = candidate_find(v, hash, db_id, key);
	if (k != NULL) {
		k->is_orphan |= is_orphan;
		if (is_fresh || (is_soon && !k->is_soon)) {
			candidate_dequeue(v, k);
			candidate_enqueue(c, k, is_soon);
		}
		return;
	}
	if (v->n >= CANDIDATES_MAX || v->key_bytes + key.len > CANDIDATE_KEY_BYTES) {
		v->is_something_left = true;
		c->count.vacuum_overflows++;
		return;
	}
	k = core_alloc(sizeof(*k) + key.len);
	k->hash = hash;
	k->db_id = db_id;
	k->is_orphan = is_orphan;
	k->keylen = key.len;
	memcpy(k->key, key.p, key.len);
	LIST_INSERT_HEAD(candidate_chain(v, hash), k, in_bucket);
	v->n++;
	v->key_bytes += key.len;
	candidate_enqueue(c, k, is_soon);
}

void vacuum_arrived(struct core *c, uint64_t hash, uint32_t db_id, struct slice key)
{
	candidate_add(c, hash, db_id, key, false, false, false);
}

void vacuum_schedule(struct core *c, uint64_t hash, uint32_t db_id, struct slice key, bool is_soon,
		     bool is_orphan)
{
	candidate_add(c, hash, db_id, key, is_soon, is_orphan, false);
}

void core_vacuum_schedule(struct core *c, uint32_t db_id, struct slice key)
{
	if (c->is_retired)
		return;
	c->count.vacuum_scheduled++;
	candidate_add(c, core_hash(db_id, key), db_id, key, false, false, true);
}

/* ---- a slice ---- */

static struct candidate *candidate_next(const struct vacuum *v)
{
	return TAILQ_FIRST(TAILQ_EMPTY(&v->soon) ? &v->resting : &v->soon);
}

/* Out of the table while it is looked at */
static struct candidate *candidate_take_due(struct core *c)
{
	struct vacuum *v = c->records->vacuum;
	struct candidate *k = candidate_next(v);

	if (k == NULL || k->due_ms > core_now(c))
		return NULL;
	candidate_dequeue(v, k);
	LIST_REMOVE(k, in_bucket);
	return k;
}

static void candidate_put_back(struct core *c, struct candidate *k)
{
	struct vacuum *v = c->records->vacuum;

	if (++k->tries >= CANDIDATE_TRIES) {
		v->is_something_left = true;
		candidate_free(v, k);
		return;
	}
	/* It may have become one again meanwhile */
	if (candidate_find(v, k->hash, k->db_id, candidate_key(k)) != NULL) {
		candidate_free(v, k);
		return;
	}
	LIST_INSERT_HEAD(candidate_chain(v, k->hash), k, in_bucket);
	candidate_enqueue(c, k, false);
}

/* Those of one database and one lmaster together: they share packets */
static int candidate_order(const void *a, const void *b)
{
	const struct candidate *x = *(struct candidate *const *)a,
			       *y = *(struct candidate *const *)b;

	if (x->db_id != y->db_id)
		return x->db_id < y->db_id ? -1 : 1;
	if (x->hash == y->hash)
		return 0;
	return x->hash < y->hash ? -1 : 1;
}

static void vacuum_slice(struct core *c)
{
	struct vacuum *v = c->records->vacuum;
	struct candidate *k[VACUUM_SLICE];
	size_t n = 0;

	if (erase_is_full(v) || core_now(c) < v->pause_ms)
		return;
	if (core_is_congested(c)) {
		v->pause_ms = core_now(c) + PASS_WAIT_MS;
		return;
	}
	while (n < VACUUM_SLICE && (k[n] = candidate_take_due(c)) != NULL)
		n++;
	qsort(k, n, sizeof(k[0]), candidate_order);
	for (size_t i = 0; i < n; i++) {
		if (erase_candidate(c, k[i]) == ERASE_LATER)
			candidate_put_back(c, k[i]);
		else
			candidate_free(v, k[i]);
	}
	erase_flush(c);
}

/* ---- the pass over the files ---- */

static void vacuum_records(struct core *c, uint32_t db_id, const struct core_traverse_entry *e,
			   size_t n)
{
	for (size_t i = 0; i < n; i++) {
		struct cursor s = cursor_of(e[i].value.p, e[i].value.len);
		uint64_t rsn;
		struct pnn dmaster;

		if (e[i].value.len != RECORD_HEADER_SIZE || cursor_u64(&s, &rsn) ||
		    cursor_u32(&s, &dmaster.v))
			continue;
		vacuum_schedule(c, core_hash(db_id, e[i].key), db_id, e[i].key, false,
				!node_is_self(c, dmaster));
	}
}

static const struct pass_reader vacuum_reader = { .records = vacuum_records };

static void vacuum_pass_end(struct core *c)
{
	struct vacuum *v = c->records->vacuum;

	pass_rewind(&v->pass);
	v->pass.due_ms =
	    core_now(c) + (uint64_t)v->interval_ms * (v->is_something_left ? 1 : PASS_IDLE);
	v->is_something_left = false;
	c->count.vacuum_passes++;
}

static void vacuum_pass_go_on(struct core *c)
{
	struct vacuum *v = c->records->vacuum;
	const struct core_traverse_read r = { .dmaster = PNN_UNKNOWN,
					      .with_empty = true,
					      .only_empty = true };

	if (core_now(c) < v->pass.due_ms)
		return;
	if (pass_cancel(c, &v->pass)) { /* the rest of this database waits for the next one */
		v->is_something_left = true;
		pass_skip_db(&v->pass);
	}
	if (v->n > CANDIDATES_MAX / 2)
		v->pass.due_ms = core_now(c) + PASS_WAIT_MS;
	else if (pass_is_at_end(c, &v->pass))
		vacuum_pass_end(c);
	else
		pass_read(c, &v->pass, &vacuum_reader, r, PASS_READ_MS);
}

/* ---- its life ---- */

void core_vacuum_tune(struct core *c, uint32_t delay_ms, uint32_t interval_ms)
{
	struct vacuum *v = c->records->vacuum;

	if (v == NULL) {
		v = c->records->vacuum = core_alloc(sizeof(*v));
		v->bucket = core_alloc(CANDIDATE_BUCKETS * sizeof(*v->bucket));
		TAILQ_INIT(&v->soon);
		TAILQ_INIT(&v->resting);
		erase_init(v);
	}
	v->delay_ms = delay_ms;
	v->interval_ms = interval_ms;
	if (pass_is_at_begin(&v->pass))
		v->pass.due_ms = core_now(c) + interval_ms;
}

/* What was under way belonged to the old generation. What it has left is found by a pass. */
void vacuum_activate(struct core *c)
{
	struct vacuum *v = c->records->vacuum;

	if (v == NULL)
		return;
	erase_drop_all(v);
	v->is_something_left = true;
	if (pass_is_at_begin(&v->pass))
		v->pass.due_ms = core_now(c) + v->interval_ms;
}

/* Candidates of it find no record any more. Whatever else is under way ends with the generation, which is
 * about to. */
void vacuum_db_closed(struct core *c, const struct db *db)
{
	struct vacuum *v = c->records->vacuum;

	if (v == NULL)
		return;
	erase_drop_all(v);
	if (db_index(c, db) > v->pass.db)
		return;
	pass_cancel(c, &v->pass);
	pass_rewind(&v->pass);
	v->pass.due_ms = core_now(c);
	v->is_something_left = true;
}

/* Nothing is deleted while not all is known, nor while this node may not go on. One that is about to
 * leave asks for no orphan to be adopted, and gives nothing back. */
static bool vacuum_may_work(const struct core *c)
{
	return c->records->vacuum != NULL && c->records->vacuum->interval_ms != 0 && c->is_active &&
	       !c->is_recovering && !c->is_frozen && !c->is_retired &&
	       !c->node[c->self.v]->is_leaving;
}

void vacuum_tick(struct core *c)
{
	if (!vacuum_may_work(c))
		return;
	vacuum_slice(c);
	vacuum_pass_go_on(c);
}

uint64_t vacuum_deadline(const struct core *c)
{
	const struct vacuum *v = c->records->vacuum;
	uint64_t t = UINT64_MAX;

	if (!vacuum_may_work(c))
		return UINT64_MAX;
	if (!erase_is_full(v)) { /* if it is, an answer makes room, and time goes on */
		if (candidate_next(v) != NULL)
			t = candidate_next(v)->due_ms;
		if (t < v->pause_ms)
			t = v->pause_ms;
	}
	return v->pass.due_ms < t ? v->pass.due_ms : t;
}

void vacuum_free(struct core *c)
{
	struct vacuum *v = c->records->vacuum;

	if (v == NULL)
		return;
	for (size_t i = 0; i < CANDIDATE_BUCKETS; i++)
		LIST_EACH (k, &v->bucket[i], in_bucket)
			free(k);
	erase_free(v);
	free(v->bucket);
	free(v);
	c->records->vacuum = NULL;
}
