/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * slot.c: which node is the lmaster of a key.
 *
 * A key's hash picks one of 1024 slots; a slot belongs to the active node with the highest random
 * weight for it. So the table is a function of the active set alone, the same on every node with
 * nothing to agree on, and a node that comes or goes moves only the slots that it gets or had.
 * The node with the second highest weight is the slot's deputy (records/deputy.c).
 */
#include "membership.h"

static uint64_t slot_weight(uint32_t slot, struct pnn pnn)
{
	uint64_t h = ((uint64_t)slot << 32 | pnn.v) + 0x9E3779B97F4A7C15ULL;

	h = (h ^ h >> 30) * 0xBF58476D1CE4E5B9ULL;
	h = (h ^ h >> 27) * 0x94D049BB133111EBULL;
	return h ^ h >> 31;
}

static uint32_t slot_of(uint64_t hash)
{
	return hash >> 32 & (SLOT_COUNT - 1);
}

void slot_assign(struct core *c)
{
	struct membership *m = c->membership;

	for (uint32_t slot = 0; slot < SLOT_COUNT; slot++) {
		uint64_t best = 0, second = 0;

		for (size_t i = 0; i < c->active.n; i++) {
			uint64_t w = slot_weight(slot, c->active.inc[i].pnn);

			if (i == 0 || w > best) {
				second = best;
				m->deputy[slot] = m->slot[slot];
				best = w;
				m->slot[slot] = (uint16_t)c->active.inc[i].pnn.v;
			} else if (i == 1 || w > second) {
				second = w;
				m->deputy[slot] = (uint16_t)c->active.inc[i].pnn.v;
			}
		}
	}
}

void slot_inherit(struct core *c, struct pnn lost)
{
	struct membership *m = c->membership;

	for (uint32_t slot = 0; slot < SLOT_COUNT; slot++)
		if (m->slot[slot] == lost.v)
			m->slot[slot] = m->deputy[slot];
}

bool slot_is_inherited(const struct core *c, uint64_t hash)
{
	const struct membership *m = c->membership;

	return m->has_deputies && m->slot[slot_of(hash)] == m->deputy[slot_of(hash)];
}

struct pnn slot_deputy(const struct core *c, uint64_t hash)
{
	if (!slot_has_deputies(c) || slot_is_inherited(c, hash))
		return PNN_UNKNOWN;
	return pnn_of(c->membership->deputy[slot_of(hash)]);
}

struct pnn slot_best(const struct core *c, uint64_t hash,
		     bool (*may)(const struct core *c, struct pnn pnn))
{
	uint32_t slot = slot_of(hash);
	struct pnn best_pnn = PNN_UNKNOWN;
	uint64_t best = 0;

	for (size_t i = 0; i < c->active.n; i++) {
		uint64_t w = slot_weight(slot, c->active.inc[i].pnn);

		if (may(c, c->active.inc[i].pnn) && (!pnn_is_known(best_pnn) || w > best)) {
			best = w;
			best_pnn = c->active.inc[i].pnn;
		}
	}
	return best_pnn;
}

struct pnn slot_lmaster(const struct core *c, uint64_t hash)
{
	return pnn_of(c->membership->slot[slot_of(hash)]);
}
