/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * push_queue.c: records of this node that are to be pushed (push.c) as they are when their turn comes. Only
 * their keys are kept, and some are under way at a time.
 *
 *   for a joined node   Samba marks a record that it has pushed (RECORD_IS_PERSISTENT), and counts on it that
 *                       every active node has a copy. CTDB's recovery copies every record to all. Here the
 *                       sweep of a generation with a new member finds those with the mark, and they are
 *                       pushed again. One that moves meanwhile is pushed by the node that it comes to:
 *                       it leaves either after it was found, and is pushed first, or before its owner
 *                       is DONE, and then the other side still recovers. One whose owner was lost is
 *                       pushed by the node that adopts it.
 *   for clients         when more is being pushed at once than the limit allows. A client that wants no
 *                       answer takes its next commit for the proof; so none is refused.
 *                       It has stored the record before, and what is in the file now is that or newer.
 */
#include <stdlib.h>
#include "record.h"

#define UNDER_WAY  256U
#define QUEUE_FULL 4096U

struct push_due {
	TAILQ_ENTRY(push_due) link;
	uint64_t number; /* see struct push */
	uint32_t db_id;
	size_t keylen;
	uint8_t key[];
};

static struct slice due_key(const struct push_due *d)
{
	return slice_of(d->key, d->keylen);
}

static void due_append(struct core *c, enum push_for whom, uint32_t db_id, struct slice key,
		       uint64_t number)
{
	struct push_queue *q = &c->records->push_queue[whom];
	struct push_due *d = core_alloc(sizeof(*d) + key.len);

	d->number = number;
	d->db_id = db_id;
	d->keylen = key.len;
	memcpy(d->key, key.p, key.len);
	TAILQ_INSERT_TAIL(&q->list, d, link);
	q->n++;
	keystate_make(c, core_hash(db_id, key), db_id, key)->is_push_due = true;
}

/* The entry's record has been pushed, or no longer exists */
static void due_over(struct core *c, const struct push_due *d)
{
	struct keystate *k =
	    keystate_find(c, core_hash(d->db_id, due_key(d)), d->db_id, due_key(d));

	if (k == NULL)
		return;
	k->is_push_due = false;
	keystate_drop_if_idle(c, k);
}

/* Clients have to pause when too many of their pushes are queued */
static void queue_changed(struct core *c)
{
	c->wire->sessions.is_held_up = c->records->push_queue[PUSH_FOR_CLIENT].n >= QUEUE_FULL;
}

static struct push_due *due_take(struct push_queue *q)
{
	struct push_due *d = TAILQ_FIRST(&q->list);

	if (d != NULL) {
		TAILQ_REMOVE(&q->list, d, link);
		q->n--;
	}
	return d;
}

void push_queue_go_on(struct core *c)
{
	struct push_due *d;

	while (c->is_active && !c->is_retired && c->records->pushes_n < UNDER_WAY &&
	       ((d = due_take(&c->records->push_queue[PUSH_FOR_CLIENT])) != NULL ||
		(d = due_take(&c->records->push_queue[PUSH_FOR_JOINER])) != NULL)) {
		queue_changed(c);
		push_by_key(c, d->db_id, due_key(d), d->number);
		free(d);
	}
}

void push_for_client(struct core *c, uint32_t db_id, struct slice key)
{
	due_append(c, PUSH_FOR_CLIENT, db_id, key, ++c->records->push_number);
	queue_changed(c);
}

/* No commit waits for such a push */
static void push_for_joiner(struct core *c, uint32_t db_id, struct slice key)
{
	due_append(c, PUSH_FOR_JOINER, db_id, key, UINT64_MAX);
	push_queue_go_on(c);
}

void push_swept(struct core *c, uint32_t db_id, const struct core_sweep_entry *e)
{
	if (c->records->has_joiner && node_is_self(c, e->header.dmaster) &&
	    (e->header.flags & RECORD_IS_PERSISTENT) != 0)
		push_for_joiner(c, db_id, e->key);
}

void push_arrived(struct core *c, const struct packet *p, const struct record_header *h)
{
	if ((h->flags & RECORD_IS_PERSISTENT) != 0 &&
	    (p->type == PACKET_ADOPT || (c->records->has_joiner && c->is_recovering)))
		push_for_joiner(c, p->db_id, p->key);
}

/* ---- for nodes that have joined ---- */

void push_queue_activate(struct core *c)
{
	c->records->has_joiner = false;
	for (size_t i = 0; i < c->active.n; i++)
		c->records->has_joiner |=
		    !incarnation_is_in(c->records->swept, c->records->swept_n, c->active.inc[i]);
	push_queue_go_on(c);
}

/* A record that was given to this node before its former owner was DONE may still wait for its chain lock here.
 * push_arrived() will not recognise it as one that no node has swept */
static void push_blocked(struct core *c, struct keystate *k)
{
	TAILQ_EACH (o, &k->ops, link) {
		struct packet p;

		if (o->is_call || o->generation != c->active.generation ||
		    packet_decode(slice_of(o->data, o->len), &p) != 0 || p.type != PACKET_GRANT ||
		    (p.flags & RECORD_IS_PERSISTENT) == 0)
			continue;
		push_for_joiner(c, k->db_id, keystate_key(k)); /* runs after the GRANT */
		return;
	}
}

/* Every member has swept its files, so all records that the joiners lack are queued */
void push_all_swept(struct core *c)
{
	if (c->records->has_joiner)
		keystate_each(c, push_blocked);
	memcpy(c->records->swept, c->active.inc, c->active.n * sizeof(c->active.inc[0]));
	c->records->swept_n = c->active.n;
}

/* ---- ends ---- */

bool push_queue_is_pending(const struct core *c, uint64_t number)
{
	const struct push_due *d = TAILQ_FIRST(&c->records->push_queue[PUSH_FOR_CLIENT].list);

	return d != NULL && d->number <= number;
}

void push_queue_db_closed(struct core *c, uint32_t db_id)
{
	for (int i = 0; i < PUSH_FOR_COUNT; i++) {
		struct push_queue *q = &c->records->push_queue[i];

		TAILQ_EACH (d, &q->list, link) {
			if (d->db_id != db_id)
				continue;
			TAILQ_REMOVE(&q->list, d, link);
			q->n--;
			due_over(c, d);
			free(d);
		}
	}
	queue_changed(c);
}

void push_queue_free_all(struct core *c)
{
	struct push_due *d;

	for (int i = 0; i < PUSH_FOR_COUNT; i++)
		while ((d = due_take(&c->records->push_queue[i])) != NULL)
			free(d);
}
