/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * readonly.c: copies of a record that clients of other nodes may read. In a database in read-only
 * mode a client may say that a copy would do. Then the owner need not give the record away:
 *
 *   lend     the owner marks its own record as lent, and sends COPY. Clients of the owner do not
 *            write a record with that mark. The asking node stores the copy with a mark of its own;
 *            clients there read it as if it were theirs. The first copy raises the owner's rsn: so
 *            the copies are above all that is older (I3), and alike, as no client writes meanwhile.
 *            The lmaster is sent LOCATION, so that it does not take the record for one of which
 *            there is no other copy, when it is deleted (erase.c).
 *   revoke   a client wants to write, here or elsewhere: REVOKE goes to all nodes that may have a
 *            copy. Each takes its mark off, under the chain lock, keeps data and rsn, and answers
 *            REVOKED. The owner's mark goes when all have. Until then all requests for the record
 *            wait in line at the owner, and are served from there in order.
 *
 * So when a client writes a record, no node has a copy of it that can be read: only an owner
 * without the mark is written, and the mark goes after the last copy.
 *
 * Which nodes may have a copy: those that the owner has lent one to since it set the mark, in this
 * generation. The owner remembers that by the record's hash, in a small table that is overwritten
 * at will, and when it does not know, it asks all nodes. It never knows in a generation that is
 * new: then every member takes the mark off all copies that its sweep finds, before its DONE, and
 * off one that it is asked for, before it answers (resolve.c), and drops those of an older
 * generation that are still on their way (R1). So when a lost owner's record is adopted, no old
 * copy can be read, and a living owner revokes in the new generation, from all nodes. Revokes of
 * the old one are forgotten: a node that wanted the record asks again. A node that is out of sight
 * is in no new generation before its files are known to be retired (I5), and until there is one, a
 * revoke waits for it.
 *
 * COPY and REVOKE come in order on one session, and wait in one queue for the chain lock. So a
 * REVOKE never overtakes the copy that it is about, nor REVOKED the end of it.
 */
#include <stdlib.h>
#include "doubt.h"
#include "vacuum.h"

/* ---- which nodes it was lent to ---- */

static struct readers *readers_slot(struct core *c, uint64_t hash)
{
	return &c->records->readers[hash >> 16 & (READERS_COUNT - 1)];
}

/* is_first: no node has a copy yet */
static void readers_add(struct core *c, uint64_t hash, struct pnn pnn, bool is_first)
{
	struct readers *r = readers_slot(c, hash);
	bool is_known = r->n > 0 && r->hash == hash; /* of another key, perhaps: one too many */

	if (!is_known && !is_first)
		return;
	if (!is_known)
		*r = (struct readers){ .hash = hash };
	for (size_t i = 0; i < r->n; i++)
		if (r->pnn[i] == pnn.v)
			return;
	if (r->n == READERS_MAX)
		r->n = 0;
	else
		r->pnn[r->n++] = (uint16_t)pnn.v;
}

static void readers_forget(struct core *c, uint64_t hash)
{
	struct readers *r = readers_slot(c, hash);

	if (r->hash == hash)
		r->n = 0;
}

static bool readers_may_have(struct core *c, uint64_t hash, struct pnn pnn)
{
	const struct readers *r = readers_slot(c, hash);

	if (r->n == 0 || r->hash != hash)
		return true;
	for (size_t i = 0; i < r->n; i++)
		if (r->pnn[i] == pnn.v)
			return true;
	return false;
}

/* ---- at the owner ---- */

/* While Samba stores a persistent record, the data begins with the writer's server_id. Readers notice that only in
 * the owner's record, and the writer ignores RECORD_IS_LENT (db_ctdb_can_use_local_hdr() in dbwrap_ctdb.c, 4.25). */
bool readonly_decline(struct core *c, const struct packet *f, const struct record_header *h)
{
	struct packet p = *f;

	if ((h->flags & (RECORD_IS_PERSISTENT | RECORD_IN_PROGRESS)) == 0)
		return false;
	p.orig = orig_of(orig_pnn(f->orig));
	packet_send(c, c->self, &p); /* it now has to wait for this node's readers */
	return true;
}

void readonly_lend(struct core *c, const struct packet *f, struct record_header h,
		   struct slice body)
{
	struct pnn to_pnn = orig_pnn(f->orig);
	struct node *to = record_receiver(c, f, body);
	uint64_t hash = core_hash(f->db_id, f->key);
	bool is_first = (h.flags & RECORD_IS_LENT) == 0;
	struct packet p = { .type = PACKET_COPY, .db_id = f->db_id, .key = f->key, .data = body };
	struct packet location = { .type = PACKET_LOCATION,
				   .db_id = f->db_id,
				   .dmaster = c->self,
				   .rsn = h.rsn + 1,
				   .key = f->key };

	if (to == NULL)
		return;
	h.rsn += is_first;
	if (body.len > 0)
		h.flags |= RECORD_MIGRATED_WITH_DATA;
	h.flags = (h.flags & ~RECORD_READONLY_FLAGS) | RECORD_IS_LENT;
	p.rsn = h.rsn;
	p.flags = (h.flags & ~RECORD_IS_LENT) | RECORD_IS_COPY;
	if (!is_first) {
		packet_send(c, to_pnn, &p);
	} else {
		if (!record_put_and_send(c, f, to, &p, &h, body))
			return;
		packet_send(c, slot_lmaster(c, hash), &location);
		if (body.len == 0)
			vacuum_schedule(c, hash, f->db_id, f->key, false, false);
	}
	readers_add(c, hash, to_pnn, is_first);
	c->count.copies_out++;
	db_get(c, f->db_id)->count.copies_out++;
}

/* This node is among them, so that the end of it is the same however many there are */
void readonly_revoke(struct core *c, struct keystate *k)
{
	struct packet p = { .type = PACKET_REVOKE, .db_id = k->db_id, .key = keystate_key(k) };

	if (k->revoke != NULL)
		return;
	k->revoke = core_alloc(sizeof(*k->revoke));
	for (size_t i = 0; i < c->active.n; i++) {
		struct pnn pnn = c->active.inc[i].pnn;

		if (!node_is_self(c, pnn) && !readers_may_have(c, k->hash, pnn))
			continue;
		packet_send(c, pnn, &p);
		node_set_add(&k->revoke->awaited, pnn);
	}
}

/* No node has a copy any more: the clients here may have the record, then the parked nodes */
static void revoke_end(struct core *c, struct keystate *k, const struct packet *p)
{
	struct record_header h = { .dmaster = PNN_UNKNOWN };
	struct slice body = { 0 };
	uint8_t *copy;
	int rc;

	ASSERT(I8, k->revoke->awaited.n == 0);
	free(k->revoke);
	k->revoke = NULL;
	if (c->ops->get(c->world, p->db_id, p->key, &h, &body) != 0 ||
	    !node_is_self(c, h.dmaster)) {
		record_forward_parked(c, k, c->self, h.rsn); /* and from here back */
		if (!TAILQ_EMPTY(&k->waiters))
			request_ask(c, k);
		return;
	}
	copy = record_body_keep(&body);
	h.flags &= ~RECORD_READONLY_FLAGS;
	rc = record_put(c, p->db_id, p->key, &h, body);
	if (rc == 0) {
		readers_forget(c, k->hash);
		c->count.revokes++;
		db_get(c, p->db_id)->count.revokes++;
		request_answer(c, k, &h, body);
		if (!keystate_is_held(k))
			record_forward_parked(c, k, c->self, h.rsn);
	} else {
		record_refuse_all(c, k, p, "its header cannot be written", rc); /* may end k */
	}
	free(copy);
}

static void readonly_revoked(struct core *c, struct pnn from, const struct packet *p)
{
	struct keystate *k = keystate_find(c, core_hash(p->db_id, p->key), p->db_id, p->key);

	if (k == NULL || k->revoke == NULL || !node_set_remove(&k->revoke->awaited, from))
		return;
	if (k->revoke->awaited.n == 0)
		revoke_end(c, k, p);
}

/* ---- at a node that has a copy ---- */

static void readonly_copy(struct core *c, struct pnn from, const struct packet *p)
{
	struct keystate *k = keystate_find(c, core_hash(p->db_id, p->key), p->db_id, p->key);
	struct record_header own;
	struct record_header h = { .rsn = p->rsn,
				   .dmaster = from,
				   .flags = (p->flags & ~RECORD_READONLY_FLAGS) | RECORD_IS_COPY };
	struct slice body = { 0 };

	if (record_read(c, p, &own, &body) < 0)
		return;
	if (node_is_self(c, own.dmaster))
		return; /* cannot be: the owner gives it away behind this, on the same stream */
	c->count.copies_in++;
	/* One that cannot be stored does for those that wait for it now */
	if (pnn_is_known(own.dmaster) && own.rsn > h.rsn) {
		core_log(c, CORE_LOG_ERROR,
			 "ignored a read-only copy that is older than the local record; the local "
			 "record is kept | db=0x%08x",
			 p->db_id);
	} else if (record_put(c, p->db_id, p->key, &h, p->data) != 0) {
		/* libtdb may have deleted the stale record, which was a trace (R10) */
		if (pnn_equal(from, slot_lmaster(c, core_hash(p->db_id, p->key))) ||
		    doubt_is_inherited(c, p->db_id, p->key))
			location_trace_add(c, p->db_id, p->key, from);
		core_log(c, CORE_LOG_WARNING,
			 "cannot store a read-only copy; the next read fetches it again; check the "
			 "free space in volatile_dir | db=0x%08x",
			 p->db_id);
	}
	if (k != NULL)
		request_answer(c, k, &h, p->data);
}

/* Data and rsn stay: it is a copy like any other (I3) */
int readonly_close(struct core *c, const struct packet *p)
{
	struct record_header h;
	struct slice body = { 0 };
	uint8_t *copy;
	int rc = record_read(c, p, &h, &body);

	if (rc < 0)
		return rc;
	if (rc == 0 || node_is_self(c, h.dmaster) || (h.flags & RECORD_IS_COPY) == 0)
		return 0;
	copy = record_body_keep(&body);
	h.flags &= ~RECORD_READONLY_FLAGS;
	rc = record_put(c, p->db_id, p->key, &h, body);
	free(copy);
	if (rc != 0)
		record_lose(c, p, "cannot revoke a read-only copy",
			    rc); /* it could be read for ever */
	return rc;
}

void readonly_packet(struct core *c, struct pnn from, const struct packet *p)
{
	struct packet answer = { .type = PACKET_REVOKED, .db_id = p->db_id, .key = p->key };

	switch (p->type) {
	case PACKET_COPY:
		readonly_copy(c, from, p);
		break;
	case PACKET_REVOKED:
		readonly_revoked(c, from, p);
		break;
	case PACKET_REVOKE:
		(void)readonly_close(c, p);
		packet_send(c, from, &answer);
		break;
	default: /* UNCOPY */
		if (!node_is_self(c, from) || c->records->copies_n == 0)
			break;
		(void)readonly_close(c, p);
		c->records->copies_n--;
		sweep_check(c);
		break;
	}
}

void readonly_swept(struct core *c, uint32_t db_id, struct slice key)
{
	struct packet p = { .type = PACKET_UNCOPY, .db_id = db_id, .key = key };

	c->records->copies_n++;
	packet_send(c, c->self, &p);
}

void readonly_activate(struct core *c)
{
	c->records->copies_n = 0;
	for (size_t i = 0; i < READERS_COUNT; i++)
		c->records->readers[i].n = 0;
}
