/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * void.c: when a client has emptied a record, the older stale records on other nodes are emptied too (rule R12).
 *
 * If the owner is lost, the newest stale record counts (I3). One from before the emptying describes something that has
 * ended: a deleted file's delete-on-close flag would apply to the next file with that inode. Vacuuming (erase.c) prevents
 * this only if the record stays empty for a while.
 *
 * The client reports the rsn at which it emptied the record. Handing over and lending raise the rsn first, so a stale
 * record with at most that rsn is older. This stays true wherever the record goes and whatever is written to it, so
 * neither the record nor a client waits. VOID carries keys and rsns to all members. Each drops the data of such a stale
 * record, and keeps its rsn and dmaster, on which R3, R5 and R10 rely. VOIDED says which keys found their chain locked.
 * Those are sent again, and so is everything that is unanswered when a generation ends.
 */
#include <errno.h>
#include <stdlib.h>
#include "drain.h"
#include "vacuum.h"

/* The client reports while it holds the chain lock. This also lets a packet fill, and a busy record's reports merge. */
#define VOID_DELAY_MS	20U
#define VOIDS_MAX	65536U
#define VOID_KEY_BYTES	(16UL << 20)
#define VOID_BUCKETS	16384U
#define ROUND_BYTES	(32U * 1024U)
#define ROUNDS_PER_TICK 8
#define ENTRY_FIXED	13U

struct emptied {
	LIST_ENTRY(emptied) in_bucket;
	TAILQ_ENTRY(emptied) in_queue; /* of its round, or of the unsent ones */
	struct round *round;	       /* NULL: unsent */
	uint64_t hash, rsn, due_ms;
	uint32_t db_id, index; /* in its round's packet */
	size_t keylen;
	uint8_t key[];
};
TAILQ_HEAD(emptied_queue, emptied);

/* One VOID that was sent to all members */
struct round {
	TAILQ_ENTRY(round) link;
	uint64_t ticket;
	uint32_t n;
	struct node_set awaited;
	struct emptied_queue sent; /* the round ends when this is empty */
};

struct voids {
	struct emptied_queue unsent;	  /* the oldest first */
	TAILQ_HEAD(rounds, round) rounds; /* the newest first */
	uint64_t last_ticket;
	size_t key_bytes;
	LIST_HEAD(, emptied) bucket[VOID_BUCKETS];
	uint8_t entries[ROUND_BYTES + ENTRY_FIXED + CORE_MAX_KEY];
};

/* ---- records that were emptied here ---- */

static struct slice emptied_key(const struct emptied *e)
{
	return slice_of(e->key, e->keylen);
}

static struct emptied *emptied_find(const struct voids *v, uint64_t hash, uint32_t db_id,
				    struct slice key)
{
	LIST_EACH (e, &v->bucket[hash % VOID_BUCKETS], in_bucket)
		if (e->hash == hash && e->db_id == db_id && slice_equal(emptied_key(e), key))
			return e;
	return NULL;
}

static void emptied_enqueue(struct core *c, struct emptied *e)
{
	e->round = NULL;
	e->due_ms = core_now(c) + VOID_DELAY_MS;
	TAILQ_INSERT_TAIL(&c->records->voids->unsent, e, in_queue);
}

/* May end its round */
static void emptied_dequeue(struct voids *v, struct emptied *e)
{
	struct round *r = e->round;

	TAILQ_REMOVE(r != NULL ? &r->sent : &v->unsent, e, in_queue);
	if (r == NULL || !TAILQ_EMPTY(&r->sent))
		return;
	TAILQ_REMOVE(&v->rounds, r, link);
	free(r);
}

static void emptied_retry(struct core *c, struct emptied *e)
{
	emptied_dequeue(c->records->voids, e);
	emptied_enqueue(c, e);
}

static void emptied_free(struct core *c, struct emptied *e)
{
	emptied_dequeue(c->records->voids, e);
	LIST_REMOVE(e, in_bucket);
	c->records->voids->key_bytes -= e->keylen;
	c->count.voids_pending--;
	free(e);
}

/* The list fills while a member does not answer. The others have long dealt with what was sent first. */
static void void_drop_oldest(struct core *c, size_t keylen)
{
	struct voids *v = c->records->voids;

	while (c->count.voids_pending >= VOIDS_MAX || v->key_bytes + keylen > VOID_KEY_BYTES) {
		struct round *oldest = TAILQ_LAST(&v->rounds, rounds);

		emptied_free(c, TAILQ_FIRST(oldest != NULL ? &oldest->sent : &v->unsent));
		c->count.void_overflows++;
	}
}

void void_schedule(struct core *c, uint32_t db_id, struct slice key, uint64_t rsn)
{
	const uint64_t hash = core_hash(db_id, key);
	struct voids *v = c->records->voids;
	struct emptied *e;

	if (v == NULL) {
		v = c->records->voids = core_alloc(sizeof(*v));
		TAILQ_INIT(&v->unsent);
		TAILQ_INIT(&v->rounds);
	}
	e = emptied_find(v, hash, db_id, key);
	if (e == NULL) {
		void_drop_oldest(c, key.len);
		e = core_alloc(sizeof(*e) + key.len);
		*e = (struct emptied){ .hash = hash, .db_id = db_id, .keylen = key.len };
		memcpy(e->key, key.p, key.len);
		LIST_INSERT_HEAD(&v->bucket[hash % VOID_BUCKETS], e, in_bucket);
		v->key_bytes += key.len;
		c->count.voids_pending++;
		emptied_enqueue(c, e);
	} else if (e->round != NULL) {
		emptied_retry(c, e);
	}
	if (e->rsn < rsn)
		e->rsn = rsn;
}

void core_emptied(struct core *c, uint32_t db_id, struct slice key, const struct record_header *h)
{
	const struct db *db;

	if ((h->flags & RECORD_MIGRATED_WITH_DATA) == 0 || c->is_retired)
		return; /* no other node has had its data */
	db = db_get(c, db_id);
	if (db != NULL && !db_is_replicated(db) && node_is_self(c, h->dmaster) && h->rsn > 0 &&
	    key.len > 0 && key.len <= CORE_MAX_KEY)
		void_schedule(c, db_id, key, h->rsn);
}

bool void_is_pending(const struct core *c, uint32_t db_id, struct slice key)
{
	return c->count.voids_pending > 0 &&
	       emptied_find(c->records->voids, core_hash(db_id, key), db_id, key) != NULL;
}

/* ---- sending ---- */

/* The highest rsn that is void. 0; -ENOENT: the record has been deleted or wiped; another error: not now.
 *
 * Samba pushes a record with the rsn that it had before, so newer data may be on other nodes with the rsn of the
 * emptying. A flag shows that: Samba sets it for a push, and clears it when it empties the record (db_ctdb_storev() in
 * dbwrap_ctdb.c of 4.25). That push replaces the stale records with this rsn. A later one follows VOID on its session. */
static int emptied_limit(struct core *c, const struct emptied *e, uint64_t *rsn)
{
	const struct slice key = emptied_key(e);
	const struct keystate *k = keystate_find(c, e->hash, e->db_id, key);
	struct record_header h = { 0 };
	struct slice body = { 0 };
	int rc;

	if (k != NULL && (k->push != NULL || k->is_blocked))
		return -EAGAIN; /* a push of older data must arrive first */
	rc = record_trylock(c, e->db_id, key);
	if (rc != 0)
		return rc;
	rc = c->ops->get(c->world, e->db_id, key, &h, &body);
	record_unlock(c, e->db_id, key);
	*rsn = e->rsn - (body.len > 0 && (h.flags & RECORD_IS_PERSISTENT) != 0);
	return rc == 0 && h.rsn < e->rsn ? -ENOENT : rc;
}

/* Fills the round with the due records of that database */
static void round_fill(struct core *c, struct round *r, uint32_t db_id, struct writer *w)
{
	struct voids *v = c->records->voids;
	const uint64_t now = core_now(c);
	const bool is_alone = c->active.n == 1;
	size_t seen = 0;

	TAILQ_EACH (e, &v->unsent, in_queue) {
		uint64_t rsn = 0;
		int rc;

		if (e->due_ms > now || r->n == VACUUM_SLICE || w->len > ROUND_BYTES ||
		    ++seen > 4 * VACUUM_SLICE)
			break;
		if (e->db_id != db_id)
			continue;
		/* This node may be alone now, but a push that is under way can still reach one that joins */
		rc = is_alone && c->records->pushes_n == 0 ? -ENOENT : emptied_limit(c, e, &rsn);
		if (rc == -ENOENT || (rc == 0 && is_alone)) {
			emptied_free(c, e);
		} else if (rc != 0) {
			emptied_retry(c, e);
		} else {
			TAILQ_REMOVE(&v->unsent, e, in_queue);
			TAILQ_INSERT_TAIL(&r->sent, e, in_queue);
			e->round = r;
			e->index = r->n++;
			writer_u64(w, rsn);
			writer_u8(w, 0);
			writer_block(w, e->key, e->keylen);
		}
	}
}

static void round_begin(struct core *c, uint32_t db_id)
{
	struct voids *v = c->records->voids;
	struct writer w = writer_of(v->entries, sizeof(v->entries));
	struct packet p = { .type = PACKET_VOID, .db_id = db_id };
	struct round *r = core_alloc(sizeof(*r));

	TAILQ_INIT(&r->sent);
	round_fill(c, r, db_id, &w);
	if (r->n == 0) {
		free(r);
		return;
	}
	TAILQ_INSERT_HEAD(&v->rounds, r, link);
	p.ticket = r->ticket = ++v->last_ticket;
	p.n = r->n;
	p.data = slice_of(w.p, w.len);
	packet_ask_others(c, &p, &r->awaited);
}

uint64_t void_deadline(const struct core *c)
{
	const struct voids *v = c->records->voids;

	if (v == NULL || TAILQ_EMPTY(&v->unsent) || !c->is_active || c->is_frozen || c->is_retired)
		return UINT64_MAX;
	return TAILQ_FIRST(&v->unsent)->due_ms;
}

void void_tick(struct core *c)
{
	for (int i = 0; i < ROUNDS_PER_TICK && void_deadline(c) <= c->tick_ms; i++)
		round_begin(c, TAILQ_FIRST(&c->records->voids->unsent)->db_id);
}

void void_answered(struct core *c, struct pnn from, const struct packet *p)
{
	struct voids *v = c->records->voids;
	struct round *r = v != NULL ? TAILQ_FIRST(&v->rounds) : NULL;
	bool is_last;

	while (r != NULL && r->ticket != p->ticket)
		r = TAILQ_NEXT(r, link);
	if (r == NULL || p->data.len != (r->n + 7) / 8 || !node_set_remove(&r->awaited, from))
		return;
	is_last = r->awaited.n == 0;
	TAILQ_EACH (e, &r->sent, in_queue) {
		if ((p->data.p[e->index / 8] & 1U << e->index % 8) != 0)
			emptied_retry(c, e);
		else if (is_last)
			emptied_free(c, e);
	}
	if (c->node[c->self.v]->is_leaving)
		drain_tick(c);
}

/* ---- at the other members ---- */

/* Empties a stale record. False: try again later */
static bool stale_void(struct core *c, uint32_t db_id, const struct packet_entry *e)
{
	struct record_header h = { 0 };
	struct slice body = { 0 };
	int rc;

	if (record_trylock(c, db_id, e->key) != 0)
		return false;
	rc = c->ops->get(c->world, db_id, e->key, &h, &body);
	if (rc == 0 && body.len > 0 && h.rsn <= e->rsn && !node_is_self(c, h.dmaster) &&
	    (h.flags & RECORD_IS_COPY) == 0) {
		h.flags = RECORD_MIGRATED_WITH_DATA; /* Samba's flags describe the data */
		rc = record_put(c, db_id, e->key, &h, slice_of(NULL, 0));
		c->count.voided += rc == 0;
	}
	record_unlock(c, db_id, e->key);
	return rc == 0 || rc == -ENOENT;
}

void void_packet(struct core *c, struct pnn from, const struct packet *p)
{
	struct cursor s = cursor_of(p->data.p, p->data.len);
	uint8_t refused[VACUUM_SLICE / 8] = { 0 };
	struct packet answer = {
		.type = PACKET_VOIDED, .db_id = p->db_id, .ticket = p->ticket, .n = p->n
	};
	struct packet_entry e;

	if (p->n > VACUUM_SLICE || db_is_replicated(db_get(c, p->db_id)))
		return;
	for (uint32_t i = 0; i < p->n; i++)
		if (packet_entry_next(&s, &e) != 0 || !stale_void(c, p->db_id, &e))
			refused[i / 8] |= (uint8_t)(1U << i % 8);
	answer.data = slice_of(refused, (p->n + 7) / 8);
	packet_send(c, from, &answer);
}

/* ---- its life ---- */

void void_activate(struct core *c)
{
	if (c->records->voids == NULL)
		return;
	TAILQ_EACH (r, &c->records->voids->rounds, link)
		TAILQ_EACH (e, &r->sent, in_queue)
			emptied_retry(c, e);
}

void void_db_closed(struct core *c, const struct db *db)
{
	for (size_t i = 0; i < VOID_BUCKETS && c->count.voids_pending > 0; i++)
		LIST_EACH (e, &c->records->voids->bucket[i], in_bucket)
			if (db == NULL || e->db_id == db->db_id)
				emptied_free(c, e);
}

void void_free(struct core *c)
{
	void_db_closed(c, NULL);
	free(c->records->voids);
	c->records->voids = NULL;
}
