/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * lost.c: a record that this node owned, and that is not in its file any more (rule R9). libtdb
 * deletes a record before it looks for space for a longer one, so a client loses the record if it is
 * killed just then, or there is no space. To its owner that looks like one that is still on its way here
 * (rule R3), for which requests wait. The two are told apart, when something has waited for a while:
 *
 *   1. REQUEST to the lmaster, as if for this node. If the record is elsewhere, or deleted, it
 *      comes, or a new one does. If not, the lmaster answers with a definitive FORWARD: it is here,
 *      at that rsn. So it was on its way here before the lmaster answered, or it is lost. And no
 *      other node can get it: the entry is definitive, and only an owner's LOCATION would change
 *      it.
 *   2. WHOHAS to all members, this node included. A node that gave the record away did so before
 *      the lmaster knew, and its answer comes behind its GRANT, on one session. So when all have
 *      answered, and it is still not here, it is lost.
 *   3. The engine exits, as for a damaged file. This node's clients rely on the share modes and locks
 *      that only the lost record had. When they are gone, the newest stale record is right (I3).
 *
 * A new record that could not be stored looks the same, but no client has ever seen it. That one is
 * created instead, with an rsn above the lmaster's.
 */
#include <errno.h>
#include <stdlib.h>
#include "doubt.h"
#include "vacuum.h"

/* If another key displaces an entry, that only costs an exit of the engine */
static uint64_t *unstored_entry(struct core *c, uint64_t hash)
{
	return &c->records->unstored[hash % UNSTORED_N];
}

void lost_note_unstored(struct core *c, uint64_t hash)
{
	*unstored_entry(c, hash) = hash;
}

void lost_note_stored(struct core *c, uint64_t hash)
{
	if (*unstored_entry(c, hash) == hash)
		*unstored_entry(c, hash) = 0;
}

void lost_forget(struct keystate *k)
{
	free(k->missing);
	k->missing = NULL;
}

/* Step 1. Nothing of this key waits for its chain lock: so the lmaster's answer to this is newer
 * than any DELETE that has been done here. */
bool lost_begin(struct core *c, struct keystate *k)
{
	struct packet p = { .type = PACKET_REQUEST,
			    .db_id = k->db_id,
			    .orig = orig_of(c->self),
			    .key = keystate_key(k) };

	if (c->node[c->self.v]->is_leaving || k->is_blocked || !TAILQ_EMPTY(&k->ops) ||
	    k->claim_rsn != 0)
		return false;
	for (size_t i = 0; i < k->parked_n; i++)
		if (node_is_self(c, orig_pnn(k->parked[i])))
			k->parked[i] = k->parked[--k->parked_n];
	k->asked_generation = c->active.generation;
	k->missing = core_alloc(sizeof(*k->missing));
	packet_send(c, slot_lmaster(c, k->hash), &p);
	return true;
}

/* Step 2, with the rsn from the lmaster's answer */
static void lost_ask_all(struct core *c, struct keystate *k, uint64_t rsn)
{
	struct packet p = { .type = PACKET_WHOHAS, .db_id = k->db_id, .key = keystate_key(k) };
	struct missing *m = k->missing;

	m->rsn = rsn;
	m->has_asked_all = true;
	deputy_notify(c, k, 0);
	packet_ask_all(c, &p, &m->awaited);
}

bool lost_forward(struct core *c, struct pnn from, const struct packet *f)
{
	struct keystate *k = keystate_find(c, core_hash(f->db_id, f->key), f->db_id, f->key);

	if (k == NULL || k->missing == NULL || k->missing->awaited.n > 0 ||
	    !node_is_self(c, orig_pnn(f->orig)))
		return false;
	/* Behind a hand-off: begins again if that did not help */
	if (!pnn_equal(from, slot_lmaster(c, k->hash))) {
		lost_forget(k);
		return false;
	}
	lost_ask_all(c, k, f->rsn);
	return true;
}

void lost_has(struct core *c, struct pnn from, const struct packet *p, bool is_owner)
{
	struct keystate *k = keystate_find(c, core_hash(p->db_id, p->key), p->db_id, p->key);
	struct packet f = { .type = PACKET_FORWARD,
			    .db_id = p->db_id,
			    .orig = orig_of(c->self),
			    .forward = FORWARD_IS_LOST,
			    .key = p->key };
	struct missing *m = k != NULL ? k->missing : NULL;

	if (m == NULL || !node_set_remove(&m->awaited, from))
		return;
	if (p->rsn > m->rsn)
		m->rsn = p->rsn;
	m->has_owner |= is_owner;
	if (m->awaited.n == 0)
		packet_send(c, c->self, &f); /* in line for the chain lock */
}

/* With the chain lock held */
static void lost_create(struct core *c, struct keystate *k, const struct packet *f, uint64_t rsn)
{
	struct record_header h = { .rsn = rsn,
				   .dmaster = c->self,
				   .flags = RECORD_MIGRATED_WITH_DATA };
	struct packet p = { .type = PACKET_LOCATION,
			    .db_id = f->db_id,
			    .dmaster = c->self,
			    .rsn = rsn,
			    .key = f->key };
	int rc = record_put(c, f->db_id, f->key, &h, slice_of(NULL, 0));

	if (rc != 0) {
		record_refuse_all(c, k, f, "it is new, and cannot be stored", rc);
		return;
	}
	packet_send(c, slot_lmaster(c, k->hash), &p);
	vacuum_arrived(c, k->hash, f->db_id, f->key);
	void_schedule(c, f->db_id, f->key, rsn);
	record_arrived(c, &p, &h, slice_of(NULL, 0));
}

void lost_end(struct core *c, const struct packet *f, bool is_absent)
{
	struct keystate *k = keystate_find(c, core_hash(f->db_id, f->key), f->db_id, f->key);
	uint64_t rsn;
	bool is_lost;

	if (k == NULL || k->missing == NULL || k->missing->awaited.n > 0)
		return;
	ASSERT(R9, k->missing->has_asked_all);
	rsn = k->missing->rsn + 1;
	is_lost = is_absent && !k->missing->has_owner;
	lost_forget(k);
	k->asked_generation = 0;
	if (is_lost && *unstored_entry(c, k->hash) == k->hash)
		lost_create(c, k, f, rsn);
	else if (is_lost)
		record_lose(c, f, "a record has vanished from this node's file", -EUCLEAN);
	else if (!TAILQ_EMPTY(&k->waiters))
		request_ask(c, k); /* also retries the parked requests */
}
