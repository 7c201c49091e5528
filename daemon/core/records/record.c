/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * record.c: giving and taking records (invariants I1 to I3). Ownership is what the file says: a
 * node whose copy has dmaster == itself owns the record, and only its clients write it.
 *
 * A request goes to the lmaster, which forwards it with the location it knows: FORWARD(orig, rsn,
 * definitive). What the receiver does, under the chain lock (rule R3):
 *
 *   it owns the record        -> (is it lent, or would a copy do: readonly.c; is it pushed: push.c)
 *                                give: own copy gets dmaster = orig and rsn + 1 and stays behind
 *                                (I3); GRANT with the data straight to orig, LOCATION to the
 *                                lmaster, and what is parked here follows, behind the data
 *   definitive, rsn above own -> the record is on its way here: park orig until it comes; if it
 *                                does not: lost.c
 *   else                      -> it was given away in this generation: back to the lmaster (BOUNCE),
 *                                which has the giver's LOCATION by then, for that went before on the
 *                                same stream
 *
 * GRANT and ADOPT make this node the owner. So does an empty record that is returned to its lmaster
 * (erase.c), and one that its owner's file has lost (lost.c); deleting and wiping end it. GRANT and
 * ADOPT belong to one generation and to one session, so neither comes twice nor late
 * (core_peer_input). The stream is written only after the store has taken the change: the packet
 * waits in the session's buffer meanwhile.
 *
 * An owner that cannot give (its file takes no header, or no lock) stays the owner and sends
 * REFUSED to orig, whose calls fail. Nothing has moved, so I1 to I3 hold, and the lmaster's entry is
 * right as it was. It does not try again by itself: a full or broken file may stay so, and a call
 * that is still wanted is made again.
 */
#include <errno.h>
#include <stdlib.h>
#include "doubt.h"
#include "drain.h"
#include "vacuum.h"

#define REFUSED_LOG_MS 10000

void records_init(struct core *c)
{
	struct records *r = core_alloc(sizeof(*r));

	r->parked_due_ms = UINT64_MAX;
	TAILQ_INIT(&r->keys.spare_waiters);
	TAILQ_INIT(&r->push_waits);
	for (int i = 0; i < KEYS_DUE_COUNT; i++)
		TAILQ_INIT(&r->keys_due[i]);
	for (int i = 0; i < PUSH_FOR_COUNT; i++)
		TAILQ_INIT(&r->push_queue[i].list);
	for (int i = 0; i < RESOLUTION_BUCKETS; i++)
		TAILQ_INIT(&r->resolution[i]);
	c->records = r;
}

/* Those parked here follow the record to its owner; the calls that wait on this node, if that is
 * the owner, have been answered */
void record_forward_parked(struct core *c, struct keystate *k, struct pnn to, uint64_t rsn)
{
	struct packet p = { .type = PACKET_FORWARD,
			    .db_id = k->db_id,
			    .rsn = rsn,
			    .forward = FORWARD_IS_DEFINITIVE,
			    .key = keystate_key(k) };

	for (size_t i = 0; i < k->parked_n; i++) {
		p.orig = k->parked[i];
		if (!node_is_self(c, orig_pnn(p.orig)) || !node_is_self(c, to))
			packet_send(c, to, &p);
	}
	k->parked_n = 0;
}

void record_forward_first(struct core *c, struct keystate *k)
{
	const size_t n = k->parked_n;

	k->parked_n = 1;
	record_forward_parked(c, k, c->self, 0);
	memmove(k->parked, k->parked + 1, (n - 1) * sizeof(*k->parked));
	k->parked_n = n - 1;
}

void record_release(struct core *c, struct keystate *k)
{
	if (!k->is_absent) /* else it was lost meanwhile (lost.c) */
		record_forward_parked(c, k, c->self, 0);
	keystate_drop_if_idle(c, k);
}

/* Reports to orig, which would wait for ever otherwise, that the record cannot be given to it. Its clients may ask
 * again at once, and will: so only some refusals are logged. */
static void record_refuse(struct core *c, const struct packet *f, const char *why, int rc)
{
	struct packet p = { .type = PACKET_REFUSED, .db_id = f->db_id, .key = f->key };
	struct pnn orig = orig_pnn(f->orig);

	c->records->refused_n++;
	if (core_now(c) >= c->records->refused_log_ms) {
		core_log(c, CORE_LOG_ERROR,
			 "cannot hand over a record: %s; it stays on this node, and Samba's "
			 "request is retried | db=0x%08x node=%s error=%s times=%u",
			 why, f->db_id, node_label(c, orig).text, strerror(-rc),
			 c->records->refused_n);
		c->records->refused_n = 0;
		c->records->refused_log_ms = core_now(c) + REFUSED_LOG_MS;
	}
	packet_send(c, orig, &p);
}

void record_refuse_all(struct core *c, struct keystate *k, const struct packet *f, const char *why,
		       int rc)
{
	struct packet one = *f;

	for (size_t i = 0; i < k->parked_n; i++) {
		one.orig = k->parked[i];
		record_refuse(c, &one, why, rc);
	}
	k->parked_n = 0;
	request_refused(c, c->self, f);
}

struct node *record_receiver(struct core *c, const struct packet *f, struct slice body)
{
	struct node *to = c->node[orig_pnn(f->orig).v];

	if (!node_takes_records(to))
		return NULL; /* gone meanwhile */
	if (body.len > CORE_MAX_RECORD) {
		record_refuse(c, f, "it is too large", -EFBIG);
		return NULL;
	}
	return to;
}

bool record_put_and_send(struct core *c, const struct packet *f, struct node *to,
			 const struct packet *p, const struct record_header *h, struct slice body)
{
	struct writer w;
	int rc;

	ASSERT(I3, p->rsn == h->rsn && p->data.len == body.len); /* both nodes have the same */
	packet_prepare(c, to, p, &w);
	rc = record_put(c, f->db_id, f->key, h, body);
	if (rc != 0) {
		/* The number that was taken for the packet goes to the next */
		to->session.next_seq--;
		record_refuse(c, f, "its header cannot be written", rc);
		return false;
	}
	session_commit(c, to, &w);
	return true;
}

uint8_t *record_body_keep(struct slice *body)
{
	uint8_t *copy = core_alloc(body->len + 1);

	if (body->len > 0)
		memcpy(copy, body->p, body->len);
	body->p = copy;
	return copy;
}

/* was: the header that this node has read under the lock, and checked; h: the one that it is about to write */
static void record_assert_handoff(const struct core *c, const struct packet *f,
				  const struct keystate *k, const struct record_header *was,
				  const struct record_header *h)
{
	ASSERT(I1, node_is_self(c, was->dmaster) && !node_is_self(c, h->dmaster));
	ASSERT(I2, h->rsn > was->rsn);
	ASSERT(I8, (was->flags & RECORD_IS_LENT) == 0 && (k == NULL || k->revoke == NULL));
	ASSERT(R8, k == NULL || k->push == NULL);
	ASSERT(R8, (was->flags & RECORD_IN_PROGRESS) == 0 || (f->forward & FORWARD_IS_PUSHED) != 0);
}

/* A request does not say how often it was forwarded, but its sender shows the least number: the lmaster forwards it
 * once, and a former owner only has it from the lmaster. What comes from this node itself was parked, or it is the
 * lmaster. */
static void record_count_given(struct core *c, struct pnn from, const struct packet *f,
			       struct pnn lmaster)
{
	struct db *db = db_get(c, f->db_id);
	int hops = pnn_equal(from, orig_pnn(f->orig))
		       ? 0
		       : !node_is_self(c, from) + !pnn_equal(from, lmaster);

	c->count.handoffs_out++;
	db->count.handoffs_out++;
	if (hops == 0) {
		c->count.hops_0++;
		db->count.hops_0++;
	} else if (hops == 1) {
		c->count.hops_1++;
		db->count.hops_1++;
	} else {
		c->count.hops_2++;
		db->count.hops_2++;
	}
}

/* This node owns the record; the lock is held. k may be NULL. */
static void record_give(struct core *c, struct pnn from, const struct packet *f, struct keystate *k,
			const struct record_header *was, struct slice body)
{
	struct node *to = record_receiver(c, f, body);
	uint64_t hash = core_hash(f->db_id, f->key);
	struct packet p = { .type = PACKET_GRANT, .db_id = f->db_id, .key = f->key, .data = body };
	struct record_header h = *was;
	struct pnn lmaster = slot_lmaster(c, hash);

	if (to == NULL)
		return;
	if (h.rsn == UINT64_MAX) { /* a client wrote that */
		record_refuse(c, f, "its rsn cannot be raised", -ERANGE);
		return;
	}
	turn_leaves(c, hash, body);
	h.rsn++;
	h.dmaster = orig_pnn(f->orig);
	h.flags &= ~RECORD_READONLY_FLAGS;
	/* A drained record gets the flag too, so that a node which never used it does not cache it */
	if (body.len > 0 || (f->forward & FORWARD_IS_DRAIN) != 0)
		h.flags |= RECORD_MIGRATED_WITH_DATA;
	p.rsn = h.rsn;
	p.flags = h.flags;
	record_assert_handoff(c, f, k, was, &h);
	if (!record_put_and_send(c, f, to, &p, &h, body))
		return; /* it is kept */
	record_count_given(c, from, f, lmaster);
	p = (struct packet){ .type = PACKET_LOCATION,
			     .db_id = f->db_id,
			     .dmaster = orig_pnn(f->orig),
			     .rsn = h.rsn,
			     .key = f->key };
	packet_send(c, lmaster, &p);
	if ((f->forward & FORWARD_IS_DRAIN) != 0)
		drain_given(c);
	if (k == NULL)
		return;
	record_forward_parked(c, k, h.dmaster, h.rsn);
	if (!TAILQ_EMPTY(&k->waiters)) /* the turn was too short for them */
		request_ask(c, k);
}

/* This node owns the record */
static void record_ask_owner(struct core *c, struct pnn from, const struct packet *f,
			     const struct record_header *h, struct slice body)
{
	uint64_t hash = core_hash(f->db_id, f->key);
	struct keystate *k = keystate_find(c, hash, f->db_id, f->key);

	if (node_is_self(c, orig_pnn(f->orig))) {
		if (k == NULL)
			return;
		turn_resumed(c, k, body);
		request_answer(c, k, h, body);
		return;
	}
	if (orig_is_readonly(f->orig) && readonly_decline(c, f, h))
		return;
	k = turn_asked(c, k, f, h, body);
	if (k != NULL && (k->revoke != NULL || k->push != NULL || keystate_is_held(k))) {
		keystate_park(c, k, f->orig);
	} else if (orig_is_readonly(f->orig)) {
		readonly_lend(c, f, *h, body);
	} else if ((h->flags & RECORD_IS_LENT) != 0) {
		k = keystate_make(c, hash, f->db_id, f->key);
		keystate_park(c, k, f->orig);
		readonly_revoke(c, k);
	} else if (push_is_due(f, h, k)) {
		push_before_giving(c, f, h, body);
	} else {
		record_give(c, from, f, k, h, body);
	}
}

static void record_forward(struct core *c, struct pnn from, const struct packet *f)
{
	uint64_t hash = core_hash(f->db_id, f->key);
	struct record_header h = { .dmaster = PNN_UNKNOWN };
	struct slice body = { 0 };
	struct packet p = *f;
	bool is_coming;
	int rc;

	if (!pnn_is_valid(orig_pnn(f->orig)))
		return;
	rc = c->ops->get(c->world, f->db_id, f->key, &h, &body);
	if (rc == -EUCLEAN) { /* the file is damaged */
		record_lose(c, f, "cannot read a record", rc);
		return;
	}
	if (rc != 0 && rc != -ENOENT) {
		record_refuse(c, f, "it cannot be read", rc);
		return;
	}
	if (rc != 0)
		h = (struct record_header){ .dmaster = PNN_UNKNOWN };
	is_coming = f->forward != 0 && f->rsn > h.rsn;
	if (node_is_self(c, h.dmaster)) {
		record_ask_owner(c, from, f, &h, body);
	} else if ((f->forward & FORWARD_IS_LOST) != 0) {
		if (node_is_self(c, from))
			lost_end(c, f, rc == -ENOENT);
	} else if (is_coming && rc == -ENOENT && lost_forward(c, from, f)) {
		return;
	} else if (is_coming) {
		struct keystate *k = keystate_make(c, hash, f->db_id, f->key);

		keystate_park(c, k, f->orig);
		k->is_absent = rc == -ENOENT;
		c->count.parked++;
	} else if ((f->forward & FORWARD_IS_DRAIN) == 0) {
		p.type = PACKET_BOUNCE;
		c->count.forwards++;
		packet_send(c, slot_lmaster(c, hash), &p);
	}
}

/* The record has come, and was stored as h and body: first the clients here, then the parked
 * nodes */
void record_arrived(struct core *c, const struct packet *p, const struct record_header *h,
		    struct slice body)
{
	const uint64_t hash = core_hash(p->db_id, p->key);
	struct keystate *k = keystate_find(c, hash, p->db_id, p->key);

	lost_note_stored(c, hash);
	if (k == NULL)
		return;
	lost_forget(k);
	k->is_absent = false;
	turn_arrived(c, k, body);
	request_answer(c, k, h, body);
	/* The first of the parked gets it through our own queue, and the others follow it */
	if (!keystate_is_held(k))
		record_forward_parked(c, k, c->self, h->rsn);
}

/* A record that came has no owner now, or what is here cannot be read: only a new generation, without
 * this engine's files, finds the newest copy of it */
void record_lose(struct core *c, const struct packet *p, const char *what, int rc)
{
	core_log(
	    c, CORE_LOG_ERROR,
	    "%s: %s; restarting cotdb-engine, which disconnects this node's clients | db=0x%08x",
	    what, strerror(-rc), p->db_id);
	c->is_retired = true;
	c->ops->retire(c->world, store_reason(rc), what);
}

int record_read(struct core *c, const struct packet *p, struct record_header *h, struct slice *body)
{
	int rc = c->ops->get(c->world, p->db_id, p->key, h, body);

	if (rc == 0)
		return 1;
	*h = (struct record_header){ .dmaster = PNN_UNKNOWN };
	*body = slice_of(NULL, 0);
	if (rc == -ENOENT)
		return 0;
	record_lose(c, p, "cannot read a record", rc);
	return rc;
}

/* A new one that finds no room is in no file, and nothing is lost with it: what waits for it is
 * refused, and for later requests lost.c makes it */
static void record_refuse_new(struct core *c, const struct packet *p, int rc)
{
	const uint64_t hash = core_hash(p->db_id, p->key);
	struct keystate *k = keystate_find(c, hash, p->db_id, p->key);

	lost_note_unstored(c, hash);
	if (k != NULL)
		record_refuse_all(c, k, p, "it is new, and cannot be stored", rc);
}

static void record_store(struct core *c, const struct packet *p, struct record_header *h,
			 struct slice body)
{
	int rc;

	h->dmaster = c->self;
	h->rsn = p->rsn;
	h->flags &= ~RECORD_READONLY_FLAGS;
	rc = record_put(c, p->db_id, p->key, h, body);
	if (rc != 0) {
		/* a file that is broken is not kept for that */
		if (p->type == PACKET_ADOPT && p->is_new && store_reason(rc) == REASON_NO_SPACE)
			record_refuse_new(c, p, rc);
		else
			record_lose(c, p, "cannot store an incoming record", rc);
		return;
	}
	if (body.len == 0)
		vacuum_arrived(c, core_hash(p->db_id, p->key), p->db_id, p->key);
	push_arrived(c, p, h);
	record_arrived(c, p, h, body);
}

static void record_adopt(struct core *c, const struct packet *p)
{
	struct record_header h = { 0 };
	struct slice body = { 0 };
	uint8_t *copy = NULL;

	if (!p->is_new && record_read(c, p, &h, &body) < 0)
		return;
	if (body.len > 0) {
		copy = record_body_keep(&body);
	} else {
		body.len = 0;
		h.flags = 0;
	}
	if (p->is_new) {
		c->count.created++;
	} else {
		c->count.adopted++;
		h.flags |= RECORD_MIGRATED_WITH_DATA; /* older copies may have some */
	}
	record_store(c, p, &h, body);
	free(copy);
}

/* FORWARD, GRANT, ADOPT, WHOHAS, and those of readonly.c; waits its turn where the chain lock is taken */
void record_take_packet(struct core *c, struct pnn from, const struct packet *p)
{
	uint64_t hash = core_hash(p->db_id, p->key);
	struct record_header h = { 0 };
	struct keystate *k;
	struct db *db;
	int rc;

	ASSERT(R1, p->generation == c->active.generation); /* also after a wait for the lock */
	rc = keystate_lock(c, hash, p->db_id, p->key, &k);
	if (rc == -EAGAIN) {
		keystate_block_packet(k, from, p);
		return;
	}
	if (rc != 0) {
		if (p->type == PACKET_FORWARD)
			record_refuse(c, p, "its database cannot be locked", rc);
		else
			record_lose(c, p, "cannot lock a record", rc);
		return;
	}
	switch (p->type) {
	case PACKET_FORWARD:
		record_forward(c, from, p);
		break;
	case PACKET_GRANT:
		h.flags = p->flags;
		c->count.handoffs_in++;
		db = db_get(c, p->db_id);
		db->count.handoffs_in++;
		hot_arrived(c, db, hash, p->key, k);
		hint_learn(c, hash, from);
		if (!node_is_self(c, from))
			vacuum_moved(c, hash, from);
		sticky_arrived(c, db, p);
		record_store(c, p, &h, p->data);
		doubt_arrived(c, p);
		break;
	case PACKET_ADOPT:
		record_adopt(c, p);
		break;
	case PACKET_WHOHAS:
		resolve_whohas(c, from, p);
		break;
	case PACKET_PUSH:
		push_packet(c, from, p);
		break;
	default:
		readonly_packet(c, from, p);
		break;
	}
	record_unlock(c, p->db_id, p->key);
	k = keystate_find(c, hash, p->db_id, p->key);
	if (k != NULL)
		keystate_drop_if_idle(c, k);
}

bool record_is_being_read(struct core *c, const struct packet *p)
{
	const bool is_taken =
	    p->type == PACKET_REVOKE || (p->type == PACKET_FORWARD && !orig_is_readonly(p->orig) &&
					 !node_is_self(c, orig_pnn(p->orig)));

	return is_taken && c->ops->hold_record(c->world, p->db_id, p->key);
}

void record_packet(struct core *c, struct pnn from, const struct packet *p)
{
	if (record_is_being_read(c, p))
		keystate_make(c, core_hash(p->db_id, p->key), p->db_id, p->key)->is_blocked = true;
	record_take_packet(c, from, p);
}
