/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * push.c: PUSH_RECORD: a client that owns a record wants every active node to have a copy of it as it is
 * now (Samba's persistent handles). Its owner stays the same.
 *
 *   PUSH    owner -> all others: each stores the record as a copy like any other (I3), under the chain
 *           lock, unless it owns the record or has a newer one, and answers PUSHED. Of one rsn the
 *           pushed content is the newer: the other is what the owner's giver has left behind.
 *
 * The record stays with its owner until all have answered; a node that wants it meanwhile is parked
 * there, as while copies are called in. So no PUSH is on its way when the record moves on or is
 * deleted, and none can bring back an old content (R8). The lmaster is sent LOCATION, so that it
 * does not take the record for one of which there is no other copy.
 *
 * A client may wait for an answer (push_wait.c), or take its next commit as the sign that all have the copy: no
 * commit of this node reaches the others before those pushes are through that were asked for before it
 * (commit_prepare.c).
 *
 * A client stores the record with a mark (RECORD_IN_PROGRESS) before it asks, under the chain lock, and
 * lets go then. A request may come first and find the lock free. So a record with the mark is pushed
 * before it is given away, asked for or not; and when the client's request comes then, the record is
 * not here any more, and all is done.
 *
 * In a new generation what is not through is pushed anew, to its members. What was pushed before is pushed
 * again for a node that joins later (push_queue.c).
 */
#include <errno.h>
#include <stdlib.h>
#include "record.h"

#define PUSHES_BYTES (64UL << 20) /* that wait for an answer */
#define PUSHES_COUNT 4096U

static struct slice push_key(const struct push *x)
{
	return slice_of(x->data, x->keylen);
}

static size_t push_bytes(const struct push *x)
{
	return sizeof(*x) + x->keylen + x->len;
}

/* Takes nothing. It waits for no node yet. */
static struct push *push_new(struct core *c, uint32_t db_id, struct slice key,
			     const struct record_header *h, struct slice body)
{
	struct push *x = core_alloc(sizeof(*x) + key.len + body.len);

	x->number = x->order = ++c->records->push_number;
	x->db_id = db_id;
	x->hash = core_hash(db_id, key);
	x->header = *h;
	x->keylen = key.len;
	x->len = body.len;
	memcpy(x->data, key.p, key.len);
	if (body.len > 0)
		memcpy(x->data + key.len, body.p, body.len);
	c->records->push_bytes += push_bytes(x);
	c->records->pushes_n++;
	LIST_INSERT_HEAD(&c->records->pushes, x, link);
	return x;
}

static struct push *push_find(const struct core *c, uint64_t ticket)
{
	LIST_EACH (x, &c->records->pushes, link)
		if (x->ticket == ticket)
			return x;
	return NULL;
}

static void push_free(struct core *c, struct push *x)
{
	LIST_REMOVE(x, link);
	c->records->push_bytes -= push_bytes(x);
	c->records->pushes_n--;
	free(x);
}

/* All have it, or it is not here any more: what has waited for that goes on */
static void push_end(struct core *c, struct push *x)
{
	struct keystate *k = keystate_find(c, x->hash, x->db_id, push_key(x));
	struct packet p = { .type = PACKET_FORWARD,
			    .db_id = x->db_id,
			    .rsn = x->own_rsn,
			    .forward = x->is_latest ? FORWARD_IS_DEFINITIVE | FORWARD_IS_PUSHED
						    : FORWARD_IS_DEFINITIVE,
			    .key = push_key(x) };

	if (k != NULL && k->push == x) {
		k->push = NULL;
		for (size_t i = 0; i < k->parked_n; i++) {
			p.orig = k->parked[i];
			packet_send(c, c->self, &p);
		}
		k->parked_n = 0;
		keystate_drop_if_idle(c, k);
	}
	push_free(c, x);
	push_queue_go_on(c);
	parts_pushed(c);
}

bool push_is_pending(const struct core *c, uint64_t number)
{
	if (push_queue_is_pending(c, number))
		return true;
	LIST_EACH (x, &c->records->pushes, link)
		if (x->number <= number)
			return true;
	return false;
}

/* This node owns the record; the lock is held */
static void push_begin(struct core *c, struct push *x, uint64_t own_rsn, struct slice body)
{
	struct keystate *k = keystate_make(c, x->hash, x->db_id, push_key(x));
	struct packet p = { .type = PACKET_LOCATION,
			    .db_id = x->db_id,
			    .dmaster = c->self,
			    .rsn = own_rsn,
			    .key = push_key(x) };

	if (k->push != NULL &&
	    k->push != x) { /* an older content: what waits for that waits for this */
		if (k->push->number < x->number)
			x->number = k->push->number;
		push_free(c, k->push);
	}
	k->push = x;
	k->is_push_due = false;
	x->own_rsn = own_rsn;
	/* Else its client has written more since, and that is pushed before the record is given away */
	x->is_latest = slice_equal(body, slice_of(x->data + x->keylen, x->len));
	x->ticket = ++c->records->push_ticket;
	packet_send(c, slot_lmaster(c, x->hash), &p);
	p = (struct packet){ .type = PACKET_PUSH,
			     .db_id = x->db_id,
			     .rsn = x->header.rsn,
			     .ticket = x->ticket,
			     .flags = x->header.flags,
			     .key = push_key(x),
			     .data = slice_of(x->data + x->keylen, x->len) };
	packet_ask_others(c, &p, &x->awaited);
	if (x->awaited.n == 0)
		push_end(c, x);
}

/* To this node itself: its turn comes with the chain lock, which the client may still hold */
static void push_ask(struct core *c, struct push *x)
{
	struct packet p = { .type = PACKET_PUSH, .db_id = x->db_id, .key = push_key(x) };

	p.ticket = x->ticket = ++c->records->push_ticket;
	packet_send(c, c->self, &p);
}

int core_push(struct core *c, uint32_t db_id, struct slice key, const struct record_header *h,
	      struct slice body)
{
	const struct db *db = db_get(c, db_id);
	struct push *x;

	if (c->is_retired)
		return 0;
	if (db == NULL)
		return -ENOENT;
	if (db_is_replicated(db) || key.len == 0 || key.len > CORE_MAX_KEY ||
	    body.len > CORE_MAX_RECORD)
		return -EINVAL;
	if (!node_is_self(c, h->dmaster))
		return 0; /* not the owner's: no node would store it */
	if (c->records->push_bytes > PUSHES_BYTES || c->records->pushes_n >= PUSHES_COUNT) {
		push_for_client(c, db_id, key);
		return core_is_congested(c);
	}
	x = push_new(c, db_id, key, h, body);
	if (c->is_active)
		push_ask(c, x); /* else with the next generation */
	core_run(c);
	return core_is_congested(c);
}

void push_by_key(struct core *c, uint32_t db_id, struct slice key, uint64_t number)
{
	struct record_header h = { .dmaster = c->self };
	struct push *x = push_new(c, db_id, key, &h, slice_of(NULL, 0));

	x->number = number;
	x->is_by_key = true;
	push_ask(c, x);
}

bool push_is_due(const struct packet *f, const struct record_header *h, const struct keystate *k)
{
	bool is_pushed = (f->forward & FORWARD_IS_PUSHED) != 0 && f->rsn == h->rsn;
	bool is_queued = k != NULL && k->is_push_due;

	return ((h->flags & RECORD_IN_PROGRESS) != 0 || is_queued) && !is_pushed;
}

void push_before_giving(struct core *c, const struct packet *f, const struct record_header *h,
			struct slice body)
{
	struct keystate *k = keystate_make(c, core_hash(f->db_id, f->key), f->db_id, f->key);

	keystate_park(c, k, f->orig);
	push_begin(c, push_new(c, f->db_id, f->key, h, body), h->rsn, body);
}

/* ---- with the chain lock held ---- */

/* Its owner writes a record again and again under one rsn */
static bool push_is_newer(const struct push *x, const struct push *than)
{
	return x->header.rsn > than->header.rsn ||
	       (x->header.rsn == than->header.rsn && x->order > than->order);
}

/* The record has gone with all others (wipe.c). What is here now was made later, and its rsn begins with
 * that generation. */
static bool push_is_wiped(const struct core *c, const struct push *x)
{
	return x->header.rsn >> 32 < db_get(c, x->db_id)->wiped_generation;
}

/* By its key: now it has a content, the newest */
static struct push *push_fill(struct core *c, struct push *x, const struct record_header *own,
			      struct slice body)
{
	struct push *full = push_new(c, x->db_id, push_key(x), own, body);

	full->number = x->number;
	push_free(c, x);
	return full;
}

/* This node's own, whose turn has come */
static void push_turn(struct core *c, const struct packet *p, const struct record_header *own,
		      struct slice body)
{
	struct push *x = push_find(c, p->ticket);
	struct keystate *k;

	if (x == NULL)
		return; /* a newer one has taken its place */
	k = keystate_find(c, x->hash, x->db_id, push_key(x));
	if (x->is_by_key && k != NULL)
		k->is_push_due = false;
	if (x->is_by_key && node_is_self(c, own->dmaster))
		x = push_fill(c, x, own, body);
	if (!node_is_self(c, own->dmaster) || push_is_wiped(c, x)) {
		push_end(c, x);
	} else if (k != NULL && k->push != NULL && k->push != x &&
		   push_is_newer(k->push, x)) { /* late: what waits for it waits for that */
		if (x->number < k->push->number)
			k->push->number = x->number;
		push_free(c, x);
	} else {
		push_begin(c, x, own->rsn, body);
	}
}

/* True: the copy is here, or a newer record */
static bool push_store(struct core *c, struct pnn from, const struct packet *p,
		       const struct record_header *own)
{
	struct record_header h = { .rsn = p->rsn,
				   .dmaster = from,
				   .flags = (p->flags & ~RECORD_READONLY_FLAGS) |
					    RECORD_MIGRATED_WITH_DATA };
	int rc;

	if (node_is_self(c, own->dmaster) || (pnn_is_known(own->dmaster) && own->rsn > p->rsn))
		return true;
	rc = record_put(c, p->db_id, p->key, &h, p->data);
	if (rc != 0)
		record_lose(c, p, "cannot store a pushed record", rc); /* a client counts on it */
	return rc == 0;
}

void push_packet(struct core *c, struct pnn from, const struct packet *p)
{
	struct packet answer = { .type = PACKET_PUSHED, .db_id = p->db_id, .ticket = p->ticket };
	struct record_header own = { 0 };
	struct slice body = { 0 };

	if (record_read(c, p, &own, &body) < 0)
		return;
	if (node_is_self(c, from)) {
		push_turn(c, p, &own, body);
		return;
	}
	if (push_store(c, from, p, &own))
		packet_send(c, from, &answer);
}

/* ---- answers, and ends ---- */

void push_pushed(struct core *c, struct pnn from, const struct packet *p)
{
	struct push *x = push_find(c, p->ticket);

	if (x == NULL || !node_set_remove(&x->awaited, from))
		return;
	if (x->awaited.n == 0)
		push_end(c, x);
}

void push_activate(struct core *c)
{
	LIST_EACH (x, &c->records->pushes, link) {
		node_set_clear(&x->awaited);
		push_ask(c, x);
	}
	push_queue_activate(c);
}

void push_db_closed(struct core *c, const struct db *db)
{
	push_queue_db_closed(c, db->db_id);
	LIST_EACH (x, &c->records->pushes, link)
		if (x->db_id == db->db_id)
			push_free(c, x);
	push_queue_go_on(c); /* those of other databases, if they waited for these */
	parts_pushed(c);
}

void push_free_all(struct core *c)
{
	push_queue_free_all(c);
	LIST_EACH (x, &c->records->pushes, link)
		push_free(c, x);
}
