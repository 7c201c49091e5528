/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * thrash.c: a record that leaves again before the client that it came for has used it. The answer to a call only
 * says "look again", so after such a miss the client asks anew, and under contention it may do so hundreds of times.
 * A record that was missed several times in a row is thrashing on this node. For a while it is kept for up to a
 * millisecond whenever it comes. One that comes again for more clients than are answered at once (crowd.c) is kept for
 * a few, while they wait. Requests of other nodes are parked meanwhile, as for a sticky record.
 *
 * It is not kept from the start: a millisecond, the shortest time that the core knows, is ten times as long as a client
 * of Samba needs. Without all this, half of the calls for a contended record miss it, and the longest wait is four
 * times as long. Keeping it after one miss makes SMB's byte-range locks slower by a fifth.
 *
 * No message says that a client has used a record, so a miss is a guess: the record leaves at once, and unchanged.
 * Only the moment of a hand-off depends on it. So the table is small, keyed by hash alone, and overwritten at will.
 */
#include "record.h"

#define THRASHING_MS   200
#define KEEP_MS	       1
#define KEEP_MAX_MS    4    /* two batches of crowd.c, and time for the second to use it */
#define COMPARED_BYTES 1024 /* and the length */

static struct visit *visit_of(struct core *c, uint64_t hash)
{
	return &c->records->visit[hash >> 16 & (VISITS_COUNT - 1)];
}

static uint64_t body_hash(struct slice body)
{
	return core_hash((uint32_t)body.len,
			 slice_of(body.p, body.len < COMPARED_BYTES ? body.len : COMPARED_BYTES));
}

void thrash_arrived(struct core *c, struct keystate *k, struct slice body)
{
	struct visit *v = visit_of(c, k->hash);

	/* Other calls get the data with their answer */
	if (TAILQ_EMPTY(&k->waiters) || TAILQ_FIRST(&k->waiters)->callid != CALL_NULL ||
	    c->config.thrashing_misses == 0)
		return;
	if (v->hash != k->hash) { /* most records come only once */
		*v = (struct visit){ .hash = k->hash };
		return;
	}
	v->came_ms = core_now(c);
	v->is_watched = v->came_ms >= v->until_ms && !crowd_waits(c, k);
	if (v->is_watched)
		v->body_hash = body_hash(body);
	else
		keys_due_add(c, KEYS_KEPT, k, KEEP_MS);
}

void thrash_leaves(struct core *c, uint64_t hash, struct slice body)
{
	struct visit *v = visit_of(c, hash);

	if (v->hash != hash || !v->is_watched)
		return;
	v->is_watched = false;
	if (body_hash(body) != v->body_hash || core_now(c) > v->came_ms + KEEP_MS) {
		v->misses = 0;
	} else if (++v->misses == c->config.thrashing_misses) {
		v->misses = 0;
		v->until_ms = core_now(c) + THRASHING_MS;
	}
}

static bool stays_longer(struct core *c, const struct keystate *k)
{
	const struct visit *v = visit_of(c, k->hash);

	return !TAILQ_EMPTY(&k->waiters) && v->hash == k->hash &&
	       core_now(c) < v->came_ms + KEEP_MAX_MS;
}

void thrash_tick(struct core *c)
{
	struct keystate *k;

	while ((k = keys_due_take(c, KEYS_KEPT)) != NULL) {
		if (stays_longer(c, k))
			keys_due_add(c, KEYS_KEPT, k, KEEP_MS);
		else
			record_release(c, k);
	}
}

uint64_t thrash_deadline(const struct core *c)
{
	return keys_due_ms(c, KEYS_KEPT);
}
