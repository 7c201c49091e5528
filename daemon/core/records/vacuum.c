/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * vacuum.c: which records may be deleted. Clients delete a record by emptying it, and report that;
 * a record is also created empty, or comes empty, and may never be filled. Each of them is a
 * candidate, and is looked at when it has rested for a while: a record that is used again soon is
 * worth more than its room. How it is deleted is in erase.c.
 *
 * The cache. An empty record that this node owns is a cached lock: its clients can use it again without asking. So in
 * databases whose keys recur, a candidate that has rested is kept, until it is too old or the oldest of too many. For
 * the protocol this is only a later deletion.
 *
 * What a node has cached waits if that node is lost. So a key that several nodes use, such as a share's root, is not
 * cached. That has to outlast its record, because the next one may be created for any node: the receiver and the lmaster
 * note a hand-off, and the others hear of it with ERASE.
 *
 * The set of candidates is bounded. What does not fit, or could not be dealt with, is found by a
 * pass over the files: a worker reads some hash chains at a time and reports the empty records in
 * them. So does what a change of the view has left half done, and copies without an owner.
 *
 * All is done in slices, from core_tick(): at most VACUUM_SLICE records in each.
 */
#include <stdlib.h>
#include "doubt.h"
#include "vacuum.h"

#define CANDIDATES_MAX	    65536U
#define CANDIDATE_KEY_BYTES (16UL << 20)
#define CANDIDATE_TRIES	    8U
#define CANDIDATE_BUCKETS   65536U
#define CACHED_KEY_BYTES    64U /* at most; Samba's have 24 or 32 */
#define SHARED_TIMES	    12U /* how long a key counts as shared, in the cache's idle_ms */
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

static struct candidate *candidate_new(uint64_t hash, uint32_t db_id, struct slice key)
{
	struct candidate *k = core_alloc(sizeof(*k) + key.len);

	k->hash = hash;
	k->db_id = db_id;
	k->keylen = key.len;
	memcpy(k->key, key.p, key.len);
	return k;
}

static void candidate_enqueue(struct core *c, struct candidate *k, enum candidate_place place)
{
	struct vacuum *v = c->records->vacuum;

	k->place = place;
	k->since_ms = core_now(c);
	TAILQ_INSERT_TAIL(&v->queue[place], k, in_queue);
	if (place == CANDIDATE_SOON)
		v->pause_ms = 0;
	if (place == CANDIDATE_CACHED) {
		v->cached_n++;
	} else {
		v->n++;
		v->key_bytes += k->keylen;
	}
}

static void candidate_dequeue(struct vacuum *v, struct candidate *k)
{
	TAILQ_REMOVE(&v->queue[k->place], k, in_queue);
	if (k->place == CANDIDATE_CACHED) {
		v->cached_n--;
	} else {
		v->n--;
		v->key_bytes -= k->keylen;
	}
}

/* A client's write makes it rest anew. So does a return to the cache: it may have left data behind. */
static void candidate_add(struct core *c, uint64_t hash, uint32_t db_id, struct slice key,
			  bool is_soon, bool is_orphan, enum core_use use)
{
	struct vacuum *v = c->records->vacuum;
	const struct db *db = db_get(c, db_id);
	const enum candidate_place place = is_soon ? CANDIDATE_SOON : CANDIDATE_RESTING;
	struct candidate *k;

	if (v == NULL || v->interval_ms == 0 || db == NULL || db_is_replicated(db) ||
	    key.len == 0 || key.len > CORE_MAX_KEY)
		return;
	k = candidate_find(v, hash, db_id, key);
	if (k != NULL) {
		bool is_fresh = use == CORE_USE_EMPTIED ||
				(use == CORE_USE_FETCHED && k->place == CANDIDATE_CACHED);

		k->is_orphan |= is_orphan;
		if (is_fresh || use > k->use) {
			k->use = use;
			k->tries = 0;
		}
		if (is_fresh || (is_soon && k->place != place)) {
			candidate_dequeue(v, k);
			candidate_enqueue(c, k, place);
		}
		return;
	}
	if (v->n >= CANDIDATES_MAX || v->key_bytes + key.len > CANDIDATE_KEY_BYTES) {
		v->is_something_left = true;
		c->count.vacuum_overflows++;
		return;
	}
	k = candidate_new(hash, db_id, key);
	k->is_orphan = is_orphan;
	k->use = use;
	LIST_INSERT_HEAD(candidate_chain(v, hash), k, in_bucket);
	candidate_enqueue(c, k, place);
}

void vacuum_arrived(struct core *c, uint64_t hash, uint32_t db_id, struct slice key)
{
	candidate_add(c, hash, db_id, key, false, false, CORE_USE_FETCHED);
}

void vacuum_schedule(struct core *c, uint64_t hash, uint32_t db_id, struct slice key, bool is_soon,
		     bool is_orphan)
{
	candidate_add(c, hash, db_id, key, is_soon, is_orphan, CORE_USE_NONE);
}

void core_vacuum_schedule(struct core *c, uint32_t db_id, struct slice key)
{
	if (c->is_retired)
		return;
	c->count.vacuum_scheduled++;
	turn_used(c, db_id, key);
	candidate_add(c, core_hash(db_id, key), db_id, key, false, false, CORE_USE_EMPTIED);
}

/* ---- the cache ---- */

void core_cache(struct core *c, const struct core_cache *cache)
{
	c->records->cache = *cache;
}

static struct shared_key *shared_key_of(const struct vacuum *v, uint64_t hash)
{
	return &v->shared[hash >> 16 & (SHARED_KEYS - 1)];
}

void vacuum_note_shared(struct core *c, uint64_t hash)
{
	if (c->records->vacuum != NULL)
		*shared_key_of(c->records->vacuum, hash) = (struct shared_key){ hash, core_now(c) };
}

/* A drain says nothing about who uses a record */
void vacuum_moved(struct core *c, uint64_t hash, struct pnn giver)
{
	if (!c->node[giver.v]->is_draining)
		vacuum_note_shared(c, hash);
}

bool vacuum_is_shared(struct core *c, uint64_t hash)
{
	const struct shared_key *k = shared_key_of(c->records->vacuum, hash);

	return k->hash == hash &&
	       (core_now(c) - k->since_ms) / SHARED_TIMES < c->records->cache.idle_ms;
}

/* Not while other nodes may have stale records with data, which only a deletion empties: if this node were lost, a
 * closed file's old state, such as delete-on-close, would come back (I3). Samba sets the same flag on a record that
 * it has pushed (prepare_local_header_for_push_record() in its dbwrap_ctdb.c). */
bool vacuum_may_cache(struct core *c, const struct candidate *k, const struct record_header *h)
{
	const struct core_cache *cache = &c->records->cache;
	const char *name = db_get(c, k->db_id)->name;

	if (cache->records == 0 || k->keylen > CACHED_KEY_BYTES ||
	    (h->flags & RECORD_MIGRATED_WITH_DATA) != 0 || vacuum_is_shared(c, k->hash))
		return false;
	for (const struct core_cached_db *db = cache->dbs; db->name != NULL; db++)
		if (strcmp(db->name, name) == 0)
			return k->use >= db->use;
	return false;
}

/* ---- a slice ---- */

/* When the first of a queue is due */
static uint64_t queue_due_ms(const struct core *c, enum candidate_place place)
{
	const struct vacuum *v = c->records->vacuum;
	const struct core_cache *cache = &c->records->cache;
	const struct candidate *k = TAILQ_FIRST(&v->queue[place]);

	if (k == NULL)
		return UINT64_MAX;
	if (place == CANDIDATE_RESTING)
		return k->since_ms + v->delay_ms;
	if (place == CANDIDATE_CACHED && v->cached_n <= cache->records)
		return k->since_ms + cache->idle_ms;
	return k->since_ms;
}

/* Out of the table while it is looked at. The cache is trimmed before more is added to it. */
static struct candidate *candidate_take_due(struct core *c)
{
	static const enum candidate_place order[] = { CANDIDATE_SOON, CANDIDATE_CACHED,
						      CANDIDATE_RESTING };
	struct vacuum *v = c->records->vacuum;
	const uint64_t now = core_now(c);

	for (size_t i = 0; i < CANDIDATE_PLACES; i++) {
		struct candidate *k = TAILQ_FIRST(&v->queue[order[i]]);

		if (k == NULL || queue_due_ms(c, order[i]) > now)
			continue;
		if (k->place == CANDIDATE_CACHED)
			k->use = CORE_USE_NONE;
		candidate_dequeue(v, k);
		LIST_REMOVE(k, in_bucket);
		return k;
	}
	return NULL;
}

/* Takes it */
static void candidate_put_back(struct core *c, struct candidate *k, enum erase_verdict verdict)
{
	struct vacuum *v = c->records->vacuum;

	if (verdict == ERASE_LATER && ++k->tries >= CANDIDATE_TRIES) {
		v->is_something_left = true;
		verdict = ERASE_DONE;
	}
	/* It may have become one again meanwhile */
	if (verdict == ERASE_DONE ||
	    candidate_find(v, k->hash, k->db_id, candidate_key(k)) != NULL) {
		free(k);
		return;
	}
	LIST_INSERT_HEAD(candidate_chain(v, k->hash), k, in_bucket);
	candidate_enqueue(c, k, verdict == ERASE_CACHE ? CANDIDATE_CACHED : CANDIDATE_RESTING);
}

struct due {
	struct candidate *candidate;
	uint64_t group; /* its database, lmaster and deputy: those of one group share packets */
};

static struct due due_of(const struct core *c, struct candidate *k)
{
	uint32_t nodes = slot_lmaster(c, k->hash).v << 16 | (uint16_t)deputy_of(c, k->hash).v;

	return (struct due){ k, (uint64_t)k->db_id << 32 | nodes };
}

static int due_order(const void *a, const void *b)
{
	const struct due *x = a, *y = b;

	if (x->group != y->group)
		return x->group < y->group ? -1 : 1;
	return (x->candidate->hash > y->candidate->hash) -
	       (x->candidate->hash < y->candidate->hash);
}

static void vacuum_slice(struct core *c)
{
	struct vacuum *v = c->records->vacuum;
	struct due due[VACUUM_SLICE];
	struct candidate *k;
	size_t n = 0;

	if (erase_is_full(v) || core_now(c) < v->pause_ms)
		return;
	if (core_is_congested(c)) {
		v->pause_ms = core_now(c) + PASS_WAIT_MS;
		return;
	}
	while (n < VACUUM_SLICE && (k = candidate_take_due(c)) != NULL)
		due[n++] = due_of(c, k);
	qsort(due, n, sizeof(due[0]), due_order);
	for (size_t i = 0; i < n; i++)
		candidate_put_back(c, due[i].candidate, erase_candidate(c, due[i].candidate));
	erase_flush(c);
	/* Let the next slice fill: each one wakes this engine and the lmasters */
	if (n > 0 && n < VACUUM_SLICE)
		v->pause_ms = core_now(c) +
			      (v->delay_ms / 16 < PASS_WAIT_MS ? v->delay_ms / 16 : PASS_WAIT_MS);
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
		v->shared = core_alloc(SHARED_KEYS * sizeof(*v->shared));
		for (int i = 0; i < CANDIDATE_PLACES; i++)
			TAILQ_INIT(&v->queue[i]);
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

void vacuum_wanted(struct core *c, uint32_t db_id, struct slice key)
{
	const uint64_t hash = core_hash(db_id, key);
	struct candidate *k = candidate_find(c->records->vacuum, hash, db_id, key);

	if ((k != NULL && k->use != CORE_USE_NONE) || key.len == 0 ||
	    db_is_replicated(db_get(c, db_id)))
		return; /* it was used meanwhile, or cannot be a candidate */
	k = candidate_new(hash, db_id, key);
	k->is_wanted = true;
	if (!vacuum_may_work(c) || erase_candidate(c, k) == ERASE_LATER)
		vacuum_schedule(c, hash, db_id, key, false, false);
	free(k);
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
		for (enum candidate_place place = 0; place < CANDIDATE_PLACES; place++)
			if (queue_due_ms(c, place) < t)
				t = queue_due_ms(c, place);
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
	for (int i = 0; i < CANDIDATE_PLACES; i++)
		TAILQ_EACH (k, &v->queue[i], in_queue)
			free(k);
	erase_free(v);
	free(v->bucket);
	free(v->shared);
	free(v);
	c->records->vacuum = NULL;
}
