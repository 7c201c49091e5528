/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * cache.c: an engine that has taken an empty record from another node does not cache that key for a while, not even if
 * the record is deleted and created again meanwhile.
 */
#include <string.h>
#include "daemon/core/records/vacuum.h" /* what is cached */
#include "sim.h"

#define SHARED_TIMES 12U

void vcache_acquired(struct sim *s, struct vengine *e, uint32_t db, uint32_t key)
{
	const struct record_header *h = &vrecord_of(e, db, key)->header;

	/* Vacuuming, drains and recoveries set this flag, and a draining node's hand-offs do not count */
	if ((h->flags & RECORD_MIGRATED_WITH_DATA) != 0)
		return;
	for (uint32_t i = 0; i < s->n; i++)
		if (e->core->node[i] != NULL && e->core->node[i]->is_draining)
			return;
	for (uint32_t i = 0; i < 16 && i < s->given_n[db][key]; i++)
		if (s->given[db][key][i].rsn == h->rsn && s->given[db][key][i].to == e->node->pnn)
			e->taken_ms[db][key] = core_now(e->core);
}

/* Two keys may have the same place in the table of shared keys, and take it from each other */
static bool vcache_was_displaced(const struct vengine *e, const struct candidate *k)
{
	const struct shared_key *found =
	    &e->core->records->vacuum->shared[k->hash >> 16 & (SHARED_KEYS - 1)];

	return found->hash != 0 && (found->hash != k->hash || found->since_ms >= k->since_ms);
}

void check_cache(struct sim *s, const struct vengine *e)
{
	if (!s->has_vacuum || e->core->records->vacuum == NULL)
		return;
	TAILQ_EACH (k, &e->core->records->vacuum->queue[CANDIDATE_CACHED], in_queue) {
		for (uint32_t i = 0; i < s->files * s->keys; i++) {
			const uint32_t db = i / s->keys, key = i % s->keys;
			const uint64_t taken_ms = e->taken_ms[db][key];

			if (taken_ms != 0 && taken_ms < k->since_ms &&
			    k->since_ms < taken_ms + SHARED_TIMES * s->cache.idle_ms &&
			    k->db_id == e->file.db[db].db_id &&
			    slice_equal(slice_of(k->key, k->keylen),
					slice_of(s->key_name[key], strlen(s->key_name[key]))) &&
			    !vcache_was_displaced(e, k))
				sim_fail(s, "cache (shared key)",
					 "node %u caches db %u key %u, which it has just taken "
					 "from another node",
					 e->node->pnn, db, key);
		}
	}
}
