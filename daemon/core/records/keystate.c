/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * keystate.c: what waits for a key on this node, in one place.
 *
 *   op      packets and calls that found the chain lock taken; they run in order when the store
 *           reports that it can be had, and whatever comes later for the key queues behind them
 *   waiter  calls that wait for the record to come here; the lmaster is asked once for all
 *   parked  nodes whose definitive forward overtook the record (rule R3), or that have to wait at its
 *           owner until the copies are called in
 *   revoke  the nodes that have not confirmed yet that they have no copy
 *   push    those that have not confirmed yet that they have one (push.c), or will be asked (push_queue.c)
 *   held    it stays here for a while (sticky.c, turn.c)
 *   missing the nodes that are asked for a record that should be here (lost.c)
 *
 * A keystate exists only while one of them does.
 */
#include <errno.h>
#include <stdlib.h>
#include "record.h"

#define SMALL_KEY 64  /* keystates with keys up to this are used again */
#define SPARE_MAX 256 /* of each kind */

static struct keychain *table_chain(const struct keytable *t, uint64_t hash)
{
	return &t->bucket[hash & (t->buckets - 1)];
}

struct keystate *keystate_find(struct core *c, uint64_t hash, uint32_t db_id, struct slice key)
{
	struct keystate *k;

	if (c->records->keys.n == 0)
		return NULL;
	LIST_FOREACH (k, table_chain(&c->records->keys, hash), link)
		if (k->hash == hash && k->db_id == db_id && slice_equal(keystate_key(k), key))
			return k;
	return NULL;
}

static void table_grow(struct keytable *t)
{
	size_t buckets = t->buckets ? t->buckets * 2 : 256;
	struct keychain *bucket = core_alloc(buckets * sizeof(*bucket));

	for (size_t i = 0; i < t->buckets; i++)
		LIST_EACH (k, &t->bucket[i], link)
			LIST_INSERT_HEAD(&bucket[k->hash & (buckets - 1)], k, link);
	free(t->bucket);
	t->bucket = bucket;
	t->buckets = buckets;
}

static struct keystate *keystate_alloc(struct core *c, size_t keylen)
{
	struct keystate *k = LIST_FIRST(&c->records->keys.spare);

	if (keylen > SMALL_KEY)
		return core_alloc(sizeof(*k) + keylen);
	if (k == NULL)
		return core_alloc(sizeof(*k) + SMALL_KEY);
	LIST_REMOVE(k, link);
	c->records->keys.spare_n--;
	memset(k, 0, sizeof(*k));
	return k;
}

struct keystate *keystate_make(struct core *c, uint64_t hash, uint32_t db_id, struct slice key)
{
	struct keystate *k = keystate_find(c, hash, db_id, key);
	struct keychain *chain;

	if (k != NULL)
		return k;
	if (c->records->keys.n >= c->records->keys.buckets)
		table_grow(&c->records->keys);
	k = keystate_alloc(c, key.len);
	k->hash = hash;
	k->db_id = db_id;
	k->keylen = key.len;
	TAILQ_INIT(&k->ops);
	TAILQ_INIT(&k->waiters);
	memcpy(k->key, key.p, key.len);
	chain = table_chain(&c->records->keys, hash);
	LIST_INSERT_HEAD(chain, k, link);
	c->records->keys.n++;
	return k;
}

static void keystate_free(struct core *c, struct keystate *k)
{
	struct keytable *t = &c->records->keys;

	LIST_REMOVE(k, link);
	t->n--;
	TAILQ_EACH (o, &k->ops, link)
		free(o);
	TAILQ_EACH (w, &k->waiters, link)
		free(w);
	free(k->parked);
	free(k->revoke);
	lost_forget(k);
	if (k->keylen > SMALL_KEY || t->spare_n == SPARE_MAX) {
		free(k);
		return;
	}
	LIST_INSERT_HEAD(&t->spare, k, link);
	t->spare_n++;
}

void keystate_drop_if_idle(struct core *c, struct keystate *k)
{
	if (!TAILQ_EMPTY(&k->ops) || !TAILQ_EMPTY(&k->waiters) || k->parked_n > 0 ||
	    k->is_blocked || k->revoke != NULL || k->push != NULL || k->is_push_due ||
	    k->missing != NULL || k->claim_rsn != 0 || k->due[KEYS_HELD].at_ms != 0 ||
	    k->due[KEYS_TURN].at_ms != 0)
		return;
	keystate_free(c, k);
}

void keystate_fail_waiters(struct core *c, struct keystate *k, bool may_pass, const char *why)
{
	TAILQ_EACH (w, &k->waiters, link) {
		struct core_call again = { .db_id = k->db_id,
					   .flags = w->is_readonly ? CALL_WANT_READONLY : 0,
					   .callid = w->callid,
					   .key = keystate_key(k) };

		c->ops->call_error(c->world, w->client, w->reqid, may_pass ? &again : NULL, why);
		keystate_drop_waiter(c, k, w);
	}
}

/* Every call that waits is answered with this error, and nothing is awaited any more: may end k */
static void keystate_fail(struct core *c, struct keystate *k, const char *why)
{
	keystate_fail_waiters(c, k, false, why);
	TAILQ_EACH (o, &k->ops, link) {
		if (o->is_call)
			c->ops->call_error(c->world, o->client, o->reqid, NULL, why);
		free(o);
	}
	TAILQ_INIT(&k->ops);
	k->parked_n = 0;
	k->is_blocked = false;
	k->turn.state = TURN_NONE;
	free(k->revoke);
	k->revoke = NULL;
	k->push = NULL;
	k->is_push_due = false;
	k->claim_rsn = 0;
	lost_forget(k);
	keystate_drop_if_idle(c, k);
}

void keystate_free_all(struct core *c)
{
	keystate_each(c, keystate_free);
	LIST_EACH (k, &c->records->keys.spare, link)
		free(k);
	TAILQ_EACH (w, &c->records->keys.spare_waiters, link)
		free(w);
	free(c->records->keys.bucket);
}

void keystate_each(struct core *c, void (*f)(struct core *c, struct keystate *k))
{
	for (size_t i = 0; i < c->records->keys.buckets; i++)
		LIST_EACH (k, &c->records->keys.bucket[i], link)
			f(c, k);
}

void keystate_add_waiter(struct core *c, struct keystate *k, uint64_t client, uint32_t reqid,
			 uint32_t callid, bool is_readonly, uint64_t since_ms)
{
	struct keytable *t = &c->records->keys;
	struct waiter *w = TAILQ_FIRST(&t->spare_waiters);

	if (w == NULL) {
		w = core_alloc(sizeof(*w));
	} else {
		TAILQ_REMOVE(&t->spare_waiters, w, link);
		t->spare_waiter_n--;
	}
	w->client = client;
	w->since_ms = since_ms;
	w->reqid = reqid;
	w->callid = callid;
	w->is_readonly = is_readonly;
	TAILQ_INSERT_TAIL(&k->waiters, w, link);
	c->count.calls_pending++;
}

void keystate_drop_waiter(struct core *c, struct keystate *k, struct waiter *w)
{
	struct keytable *t = &c->records->keys;

	TAILQ_REMOVE(&k->waiters, w, link);
	c->count.calls_pending--;
	if (t->spare_waiter_n == SPARE_MAX) {
		free(w);
		return;
	}
	TAILQ_INSERT_HEAD(&t->spare_waiters, w, link);
	t->spare_waiter_n++;
}

void keystate_park(struct core *c, struct keystate *k, uint32_t orig)
{
	for (size_t i = 0; i < k->parked_n; i++) {
		if (!pnn_equal(orig_pnn(k->parked[i]), orig_pnn(orig)))
			continue;
		k->parked[i] &= orig; /* the record itself, if one of the two wants it */
		return;
	}
	if (k->parked_n == 0)
		parked_begin(c, k);
	k->parked = core_realloc(k->parked, (k->parked_n + 1) * sizeof(*k->parked));
	k->parked[k->parked_n++] = orig;
}

static struct op *op_append(struct keystate *k, size_t len)
{
	struct op *o = core_alloc(sizeof(*o) + len);

	o->len = len;
	TAILQ_INSERT_TAIL(&k->ops, o, link);
	return o;
}

int keystate_lock(struct core *c, uint64_t hash, uint32_t db_id, struct slice key,
		  struct keystate **k)
{
	int rc;

	*k = keystate_find(c, hash, db_id, key);
	rc = *k != NULL && (*k)->is_blocked ? -EAGAIN : record_lock(c, db_id, key);
	if (rc == -EAGAIN) {
		*k = keystate_make(c, hash, db_id, key);
		(*k)->is_blocked = true;
	}
	return rc;
}

void keystate_block_packet(struct keystate *k, struct pnn from, const struct packet *p)
{
	struct op *o = op_append(k, p->raw.len);

	o->from = from;
	o->generation = p->generation;
	memcpy(o->data, p->raw.p, p->raw.len);
}

void keystate_block_call(struct keystate *k, uint64_t client, uint32_t reqid, uint32_t callid,
			 bool is_readonly, uint64_t since_ms)
{
	struct op *o = op_append(k, 0);

	o->is_call = true;
	o->client = client;
	o->since_ms = since_ms;
	o->reqid = reqid;
	o->callid = callid;
	o->is_readonly = is_readonly;
}

void keystate_db_closed(struct core *c, const struct db *db)
{
	for (size_t i = 0; i < c->records->keys.buckets; i++)
		LIST_EACH (k, &c->records->keys.bucket[i], link)
			if (k->db_id == db->db_id)
				keystate_fail(c, k, "the database was detached");
}
