/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * hint.c: which node to ask for a record before the lmaster. Records often go the same way round:
 * back and forth between two nodes, or in a ring. So when a key came from the same giver twice
 * running, the next request goes straight to that node, as a FORWARD that is not definitive. If it
 * still owns the record this saves the hop over the lmaster; if not, it sends the request back to
 * the lmaster (R3), which costs one hop. Nothing depends on a hint being right, so the table is
 * small, keyed by hash alone, and overwritten at will.
 */
#include "record.h"

static struct hint *hint_of(struct core *c, uint64_t hash)
{
	return &c->records->hint[hash >> 16 & (HINT_COUNT - 1)];
}

void hint_learn(struct core *c, uint64_t hash, struct pnn giver)
{
	struct hint *h = hint_of(c, hash);

	h->is_steady = h->hash == hash && h->giver == giver.v;
	h->hash = hash;
	h->giver = (uint16_t)giver.v;
}

struct pnn hint_giver(struct core *c, uint64_t hash)
{
	const struct hint *h = hint_of(c, hash);

	if (h->hash != hash || !h->is_steady || !node_is_there(c->node[h->giver]) ||
	    c->node[h->giver]->is_shunned)
		return PNN_UNKNOWN;
	return pnn_of(h->giver);
}
