/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * request.c: calls of this node's clients. A call whose record is here is answered at once. Any
 * other waits as the key's waiter; the lmaster is asked once, however many wait. There is no
 * time-out: a request is answered, refused by an owner that cannot give, or asked again in the next
 * generation.
 */
#include <errno.h>
#include <stdlib.h>
#include "record.h"

/* Would a copy do for all calls that wait? */
static bool waiters_are_readonly(const struct keystate *k)
{
	TAILQ_EACH (w, &k->waiters, link)
		if (!w->is_readonly)
			return false;
	return !TAILQ_EMPTY(&k->waiters);
}

void request_ask(struct core *c, struct keystate *k)
{
	struct packet p = { .type = PACKET_REQUEST,
			    .db_id = k->db_id,
			    .orig = orig_of(c->self),
			    .key = keystate_key(k) };
	struct pnn lmaster, to;

	if (!c->is_active || k->asked_generation == c->active.generation ||
	    c->node[c->self.v]->is_leaving)
		return;
	k->asked_generation = c->active.generation;
	if (waiters_are_readonly(k))
		p.orig |= ORIG_READONLY;
	to = lmaster = slot_lmaster(c, k->hash);
	if (!node_is_self(c, lmaster) && pnn_is_known(hint_giver(c, k->hash))) {
		to = hint_giver(c, k->hash);
		if (!pnn_equal(to, lmaster))
			p.type = PACKET_FORWARD; /* not definitive */
	}
	packet_send(c, to, &p);
}

void request_resume(struct core *c, const struct keystate *k)
{
	struct packet p = { .type = PACKET_FORWARD,
			    .db_id = k->db_id,
			    .orig = orig_of(c->self),
			    .key = keystate_key(k) };

	if (!TAILQ_EMPTY(&k->waiters) && k->asked_generation != c->active.generation)
		packet_send(c, c->self, &p);
}

static void call_answer(struct core *c, uint64_t client, uint32_t reqid, uint32_t callid,
			const struct record_header *h, struct slice body)
{
	struct writer w;

	if (callid == CALL_FETCH) {
		c->ops->call_reply(c->world, client, reqid, body);
		return;
	}
	if (callid != CALL_FETCH_WITH_HEADER) {
		c->ops->call_reply(c->world, client, reqid, slice_of(NULL, 0));
		return;
	}
	if (c->scratch_size < RECORD_HEADER_SIZE + body.len) {
		free(c->scratch);
		c->scratch_size = RECORD_HEADER_SIZE + body.len;
		c->scratch = core_alloc(c->scratch_size);
	}
	w = writer_of(c->scratch, c->scratch_size);
	writer_u64(&w, h->rsn);
	writer_u32(&w, h->dmaster.v);
	writer_u32(&w, 0);
	writer_u32(&w, h->flags);
	writer_u32(&w, 0);
	writer_bytes(&w, body.p, body.len);
	c->ops->call_reply(c->world, client, reqid, slice_of(w.p, w.len));
}

void request_answer(struct core *c, struct keystate *k, const struct record_header *h,
		    struct slice body)
{
	bool is_owner = node_is_self(c, h->dmaster);
	bool is_whole = is_owner && (h->flags & RECORD_IS_LENT) == 0;
	uint32_t left = is_whole ? turn_admit(c, k, h, body) : UINT32_MAX;

	TAILQ_EACH (w, &k->waiters, link) {
		if (is_whole ? w->callid == CALL_NULL && left == 0 : !w->is_readonly)
			continue;
		left -= w->callid == CALL_NULL;
		call_answer(c, w->client, w->reqid, w->callid, h, body);
		keystate_drop_waiter(c, k, w);
	}
	k->asked_generation = 0;
	if (TAILQ_EMPTY(&k->waiters) || is_whole) /* the turn sees to the others */
		return;
	if (is_owner)
		readonly_revoke(c, k);
	else
		request_ask(c, k);
}

void request_refused(struct core *c, struct pnn from, const struct packet *p)
{
	struct keystate *k = keystate_find(c, core_hash(p->db_id, p->key), p->db_id, p->key);

	c->count.refusals += !node_is_self(c, from);
	if (k == NULL)
		return;
	keystate_fail_waiters(c, k, true, "the record's owner cannot hand it over");
	k->asked_generation = 0;
	lost_forget(k);
	keystate_drop_if_idle(c, k);
}

/* What it asks for does not need the record itself */
static bool call_is_read(const struct core_call *call)
{
	return (call->flags & CALL_WANT_READONLY) != 0 || call->callid == CALL_FETCH ||
	       call->callid == CALL_FETCH_WITH_HEADER;
}

/* Would a copy do? */
static bool call_is_readonly(const struct core *c, const struct core_call *call)
{
	const struct db *db = db_get(c, call->db_id);

	return call->may_copy || ((call->flags & CALL_WANT_READONLY) != 0 && db != NULL &&
				  (db->flags & DB_READONLY) != 0);
}

static void call_wait(struct core *c, uint64_t hash, const struct core_call *call, uint64_t client,
		      uint32_t reqid, bool is_lent, uint64_t since_ms)
{
	struct keystate *k = keystate_make(c, hash, call->db_id, call->key);

	keystate_add_waiter(c, k, client, reqid, call->callid, call_is_readonly(c, call), since_ms);
	if (is_lent)
		readonly_revoke(c, k);
	else
		request_ask(c, k);
}

void core_prefetch(struct core *c, uint32_t first_db_id, uint32_t next_db_id)
{
	c->records->prefetch.first_db_id = first_db_id;
	c->records->prefetch.next_db_id = next_db_id;
}

/* Like the call of a client that is gone at once: a call that comes before the record asks again */
static void request_prefetch(struct core *c, struct slice key)
{
	const struct db *db = db_get(c, c->records->prefetch.next_db_id);
	struct record_header h = { 0 };
	struct slice body = { 0 };
	const uint64_t hash = core_hash(c->records->prefetch.next_db_id, key);
	struct keystate *k;
	int rc;

	if (db == NULL || db_is_replicated(db) || keystate_find(c, hash, db->db_id, key) != NULL ||
	    record_trylock(c, db->db_id, key) != 0)
		return;
	rc = c->ops->get(c->world, db->db_id, key, &h, &body);
	record_unlock(c, db->db_id, key);
	if (rc == 0 && (node_is_self(c, h.dmaster) || (db->flags & DB_READONLY) != 0 ||
			(h.flags & RECORD_IS_COPY) != 0))
		return; /* a copy may do */
	k = keystate_make(c, hash, db->db_id, key);
	request_ask(c, k);
	keystate_drop_if_idle(c, k);
}

/* With the chain lock held */
static void call_do(struct core *c, const struct db *db, uint64_t hash,
		    const struct core_call *call, uint64_t client, uint32_t reqid,
		    uint64_t since_ms)
{
	struct record_header h = { 0 };
	struct slice body = { 0 };
	int rc = c->ops->get(c->world, call->db_id, call->key, &h, &body);
	bool is_owner = rc == 0 && node_is_self(c, h.dmaster);
	bool is_lent = is_owner && (h.flags & RECORD_IS_LENT) != 0;
	bool is_copy = rc == 0 && !is_owner && (h.flags & RECORD_IS_COPY) != 0;

	if (rc != 0 && rc != -ENOENT && db != NULL && db_is_replicated(db)) {
		c->ops->call_error(c->world, client, reqid, NULL, "the record cannot be read");
		return;
	}
	if ((db != NULL && db_is_replicated(db)) ||
	    (is_owner && (!is_lent || call_is_read(call))) ||
	    (is_copy && (call->may_copy || (call->flags & CALL_WANT_READONLY) != 0))) {
		call_answer(c, client, reqid, call->callid, &h, body);
		return;
	}
	call_wait(c, hash, call, client, reqid, is_lent, since_ms);
	if (call->db_id == c->records->prefetch.first_db_id && body.len == 0 && !call_is_read(call))
		request_prefetch(c, call->key);
}

int core_call(struct core *c, uint64_t client, uint32_t reqid, const struct core_call *call)
{
	uint64_t hash = core_hash(call->db_id, call->key);
	struct db *db = db_get(c, call->db_id);
	struct keystate *k;
	int rc;

	if (c->is_retired)
		return 0;
	c->count.calls++;
	if (db == NULL || call->key.len == 0 || call->key.len > CORE_MAX_KEY) {
		c->ops->call_error(c->world, client, reqid, NULL,
				   "no such database, or invalid key length");
		return 0;
	}
	db->count.calls++;
	rc = keystate_lock(c, hash, call->db_id, call->key, &k);
	if (rc == -EAGAIN) {
		keystate_block_call(k, client, reqid, call->callid, call_is_readonly(c, call),
				    core_now(c));
	} else if (rc != 0) {
		c->ops->call_error(c->world, client, reqid, NULL, "the database cannot be locked");
	} else {
		call_do(c, db, hash, call, client, reqid, core_now(c));
		record_unlock(c, call->db_id, call->key);
	}
	core_run(c);
	return core_is_congested(c);
}

/* ---- what waited for the chain lock ---- */

static void blocked_call(struct core *c, struct keystate *k, const struct op *o)
{
	struct core_call call = { .db_id = k->db_id,
				  .flags = o->is_readonly ? CALL_WANT_READONLY : 0,
				  .callid = o->callid,
				  .may_copy = o->is_readonly,
				  .key = keystate_key(k) };

	call_do(c, db_get(c, k->db_id), k->hash, &call, o->client, o->reqid, o->since_ms);
}

void core_key_unlocked(struct core *c, uint32_t db_id, struct slice key)
{
	struct keystate *k =
	    c->is_retired ? NULL : keystate_find(c, core_hash(db_id, key), db_id, key);
	struct op *o;

	if (k == NULL || !k->is_blocked)
		return;
	k->is_blocked = false;
	while ((o = TAILQ_FIRST(&k->ops)) != NULL && !k->is_blocked && !c->is_retired) {
		struct packet p;

		TAILQ_REMOVE(&k->ops, o, link);
		if (o->is_call) {
			if (record_lock(c, db_id, key) == 0) {
				blocked_call(c, k, o);
				record_unlock(c, db_id, key);
			} else {
				c->ops->call_error(c->world, o->client, o->reqid, NULL,
						   "the database cannot be locked");
			}
		} else if (packet_decode(slice_of(o->data, o->len), &p) == 0 &&
			   o->generation == c->active.generation) {
			if (record_is_being_read(c, &p)) {
				TAILQ_INSERT_HEAD(&k->ops, o, link);
				k->is_blocked = true;
				break;
			}
			record_take_packet(c, o->from, &p); /* may end k */
			k = keystate_find(c, core_hash(db_id, key), db_id, key);
		}
		free(o);
		if (k == NULL)
			break;
	}
	if (k != NULL) {
		turn_unblocked(c, k);
		keystate_drop_if_idle(c, k);
	}
	core_run(c);
}

/* ---- a new generation ---- */

/* What waited for the old one is forgotten, and what is still wanted is asked for again. Blocked
 * packets of the old generation are dropped when their turn comes. */
static void request_again(struct core *c, struct keystate *k)
{
	k->parked_n = 0;
	free(k->revoke);
	k->revoke = NULL;
	k->push = NULL;
	k->claim_rsn = 0;
	lost_forget(k);
	if (!TAILQ_EMPTY(&k->waiters))
		request_ask(c, k);
	else
		keystate_drop_if_idle(c, k);
}

void request_activate(struct core *c)
{
	keystate_each(c, request_again);
}

/* ---- clients that are gone ---- */

static void keystate_drop_client(struct core *c, struct keystate *k, uint64_t client)
{
	TAILQ_EACH (o, &k->ops, link) {
		if (!o->is_call || o->client != client)
			continue;
		TAILQ_REMOVE(&k->ops, o, link);
		free(o);
	}
	TAILQ_EACH (w, &k->waiters, link)
		if (w->client == client)
			keystate_drop_waiter(c, k, w);
	keystate_drop_if_idle(c, k);
}

void request_client_gone(struct core *c, uint64_t client)
{
	for (size_t i = 0; i < c->records->keys.buckets; i++)
		LIST_EACH (k, &c->records->keys.bucket[i], link)
			keystate_drop_client(c, k, client);
}
