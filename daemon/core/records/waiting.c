/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * waiting.c: calls of this node's clients that are not answered yet: those that wait for a record,
 * and those that wait for a chain lock (which a freeze holds, too). How many, and since when. And
 * which other nodes wait for this one: what keeps them waiting is known here only.
 */
#include "record.h"

static void waiting_add(struct core_waiting *w, uint64_t since_ms)
{
	if (w->n++ == 0 || since_ms < w->oldest_ms)
		w->oldest_ms = since_ms;
}

void core_waiting(const struct core *c, struct core_waiting *w)
{
	*w = (struct core_waiting){ 0 };
	for (size_t i = 0; i < c->records->keys.buckets; i++) {
		LIST_EACH (k, &c->records->keys.bucket[i], link) {
			TAILQ_EACH (x, &k->waiters, link)
				waiting_add(w, x->since_ms);
			TAILQ_EACH (o, &k->ops, link)
				if (o->is_call)
					waiting_add(w, o->since_ms);
		}
	}
}

/* ---- key by key ---- */

static void waiters_add_node(const struct core *c, struct core_waiters *w, struct pnn pnn)
{
	size_t i = 0;

	while (i < w->node_n && !pnn_equal(w->node[i], pnn))
		i++;
	if (i == w->node_n && i < CORE_WAITERS_TOLD && !node_is_self(c, pnn) && pnn_is_valid(pnn))
		w->node[w->node_n++] = pnn;
}

static void waiters_add_call(struct core_waiters *w, uint64_t since_ms)
{
	if (w->calls++ == 0 || since_ms < w->oldest_ms)
		w->oldest_ms = since_ms;
}

/* The node that waits for what a blocked packet is about: the one that is to get the record, else
 * the sender */
static void waiters_add_packet(const struct core *c, struct core_waiters *w, const struct op *o)
{
	struct packet p;

	if (o->generation != c->active.generation ||
	    packet_decode(slice_of(o->data, o->len), &p) != 0)
		return;
	if (p.type != PACKET_FORWARD)
		waiters_add_node(c, w, o->from);
	else if ((p.forward & FORWARD_IS_DRAIN) == 0)
		waiters_add_node(c, w, orig_pnn(p.orig));
}

static void waiters_of(const struct core *c, const struct keystate *k, struct core_waiters *w)
{
	w->is_locked = k->is_blocked;
	TAILQ_EACH (x, &k->waiters, link)
		waiters_add_call(w, x->since_ms);
	TAILQ_EACH (o, &k->ops, link) {
		if (o->is_call)
			waiters_add_call(w, o->since_ms);
		else
			waiters_add_packet(c, w, o);
	}
	for (size_t i = 0; i < k->parked_n; i++)
		waiters_add_node(c, w, orig_pnn(k->parked[i]));
}

void core_waiters(struct core *c, uint32_t db_id, struct slice key, struct core_waiters *w)
{
	const struct keystate *k = keystate_find(c, core_hash(db_id, key), db_id, key);
	const struct location *l = location_known(c, db_id, key);
	const struct resolution *r = l != NULL ? resolve_of(c, l) : NULL;

	*w = (struct core_waiters){ 0 };
	if (k != NULL)
		waiters_of(c, k, w);
	for (uint32_t i = 0; r != NULL && i < r->n; i++)
		waiters_add_node(c, w, orig_pnn(r->orig[i]));
}

void core_waiting_each(const struct core *c, uint64_t since_ms,
		       void (*f)(void *arg, uint32_t db_id, struct slice key,
				 const struct core_waiters *w),
		       void *arg)
{
	for (size_t i = 0; i < c->records->keys.buckets; i++) {
		LIST_EACH (k, &c->records->keys.bucket[i], link) {
			struct core_waiters w = { 0 };

			waiters_of(c, k, &w);
			if (w.calls > 0 && w.oldest_ms <= since_ms)
				f(arg, k->db_id, keystate_key(k), &w);
		}
	}
}
