/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * successor.c: whether an active node could take another one's users. That its engine is active does not say so: smbd
 * starts later, and may fail to.
 *
 * Any active node will do if the first one runs no smbd, and so has no users; or with active and passive nodes, where
 * smbd can only start after it has stopped on the first.
 */
#include "address_book.h"
#include "daemon/engine/engine.h"

static bool is_needed(const struct engine *e, uint32_t from)
{
	return from < CORE_MAX_NODES && e->runs_smbd[from] && !e->is_active_passive;
}

bool successor_is_started(const struct engine *e, uint32_t from, uint32_t to)
{
	return !is_needed(e, from) || (to < CORE_MAX_NODES && e->runs_smbd[to]);
}

static bool has_any_link(const struct address_book *b, uint32_t pnn)
{
	for (size_t i = 0; i < b->n; i++)
		if (book_claim_find(b, CLAIM_NO_LINK, pnn, &b->list[i].ip) == NULL)
			return true;
	return b->n == 0;
}

/* A node may have sent no tests yet, so only a failed test counts */
static bool is_useless(const struct address_book *b, uint32_t pnn)
{
	const struct book_node *n = pnn == b->self ? &b->own : book_node_find(b, pnn);

	return (n != NULL && serving_admits_nobody(serving_fault(&n->tests))) ||
	       !has_any_link(b, pnn);
}

bool successor_serves(const struct engine *e, uint32_t from, uint32_t to)
{
	const struct address_book *b = addresses_book(e);

	if (!successor_is_started(e, from, to))
		return false;
	return !is_needed(e, from) || b == NULL || !is_useless(b, to);
}
