/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * lost.c: a record that this node owned, and that is not in its file any more (rule R9). libtdb
 * deletes a record before it looks for room for a longer one, so a client's store into a full
 * folder loses the record. To its owner that looks like one that is still on its way here (rule
 * R3), for which requests wait. The two are told apart, when something has waited for a while:
 *
 *   1. REQUEST to the lmaster, as if for this node. If the record is elsewhere, or deleted, it
 *      comes, or a new one does. If not, the lmaster answers with a definitive FORWARD: it is here,
 *      at that rsn. So it was on its way here before the lmaster answered, or it is lost. And no
 *      other node can get it: the entry is definitive, and only an owner's LOCATION would change
 *      it.
 *   2. WHOHAS to all members, this node included. A node that gave the record away did so before
 *      the lmaster knew, and its answer comes behind its GRANT, on one session. So when all have
 *      answered, and it is still not here, it is lost.
 *   3. It is made anew, empty, with an rsn above that of the lmaster and of every copy. Those that
 *      were lent are closed by the question (resolve.c).
 *
 * Empty, and not with the content of the newest copy: an older copy may name clients of this and of
 * other nodes, which live and have removed their entries since. Nothing would remove them again. An
 * older copy counts only when the owner is gone, and its clients with it (I3).
 */
#include <stdlib.h>
#include "doubt.h"
#include "vacuum.h"

#define LOST_LOG_MS 10000U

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

/* Step 2: f is what the lmaster has answered */
static void lost_ask_all(struct core *c, struct keystate *k, uint64_t rsn)
{
	struct packet p = { .type = PACKET_WHOHAS, .db_id = k->db_id, .key = keystate_key(k) };
	struct missing *m = k->missing;

	m->rsn = rsn;
	m->has_asked_all = true;
	deputy_tell(c, k, 0);
	packet_ask_all(c, &p, &m->awaited);
}

bool lost_forward(struct core *c, struct pnn from, const struct packet *f)
{
	struct keystate *k = keystate_find(c, core_hash(f->db_id, f->key), f->db_id, f->key);

	if (k == NULL || k->missing == NULL || k->missing->awaited.n > 0 ||
	    !node_is_self(c, orig_pnn(f->orig)))
		return false;
	if (!pnn_equal(from,
		       slot_lmaster(
			   c, k->hash))) { /* behind a hand-off: begins anew if that did not help */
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

/* Step 3, with the chain lock held */
static void lost_make(struct core *c, struct keystate *k, const struct packet *f, uint64_t rsn)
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
		record_refuse_all(c, k, f, "it has vanished, and cannot be created again", rc);
		return;
	}
	c->count.lost++;
	if (core_now(c) >= c->records->lost_log_ms) {
		c->records->lost_log_ms = core_now(c) + LOST_LOG_MS;
		core_log(c, CORE_LOG_ERROR,
			 "record lost: it vanished from this node's file and was created again, "
			 "empty; check the free space in volatile_dir | db=0x%08x lost=%llu",
			 f->db_id, (unsigned long long)c->count.lost);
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
	if (is_lost)
		lost_make(c, k, f, rsn);
	else if (!TAILQ_EMPTY(&k->waiters))
		request_ask(c, k); /* and the parked are looked at again */
}
