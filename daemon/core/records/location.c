/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * location.c: what the lmaster knows: which node has a record. Its table (location_table.c) begins
 * empty with each generation and is filled by the members' sweeps (sweep.c) and by what happens
 * since.
 *
 * An entry is definitive when its source is an owner's report, a giver's LOCATION or our own ADOPT
 * of this generation (R2); among those the highest rsn wins, and they replace an offer whatever its
 * rsn. An offer is the best copy that a member reported of a record that it does not own. Then:
 *
 *   definitive                   -> forward the request there, as definitive
 *   not, sweep not done          -> (or the slot is inherited: doubt.c)
 *                                   all members are asked for this record (resolve.c)
 *   offered, sweep done          -> an orphan: the holder of its highest rsn adopts it
 *   unknown, sweep done          -> the record is new: the asking node creates it
 *
 * Nor do orphans have to be asked for. When the sweep is done they are adopted, some in each tick,
 * beside the work: only a record with an owner is reported by a traverse, and deleted when it is
 * empty.
 */
#include "doubt.h"
#include "vacuum.h"

#define ADOPT_SLICE   128U   /* in one tick */
#define ADOPT_BUCKETS 16384U /* that are looked through for them */
#define ADOPT_WAIT_MS 100U   /* while much is queued for a node */

static void location_at(struct location *l, struct pnn pnn)
{
	l->holder = pnn.v & LOCATION_NOBODY;
}

static void location_forward(struct core *c, const struct location *l, struct slice key,
			     uint32_t orig)
{
	struct packet p = { .type = PACKET_FORWARD,
			    .db_id = location_db_id(c, l),
			    .orig = orig,
			    .rsn = l->rsn,
			    .forward = FORWARD_IS_DEFINITIVE,
			    .key = key };

	ASSERT(R3, l->is_definitive); /* the receiver will wait for the record on its word */
	packet_send(c, location_holder(l), &p);
}

/* It is definitive: the requests that waited for that are forwarded, and its key is needed no
 * longer */
static void location_settle(struct core *c, struct location *l)
{
	const struct resolution *r = l->is_awaited ? resolve_of(c, l) : NULL;

	for (size_t i = 0; r != NULL && i < r->n; i++)
		location_forward(c, l, location_key(l), r->orig[i]);
	if (r != NULL)
		resolve_forget(c, l);
	location_unname(l);
}

static void location_adopt(struct core *c, struct location *l, struct pnn asking)
{
	struct packet p = { .type = PACKET_ADOPT,
			    .db_id = location_db_id(c, l),
			    .key = location_key(l) };
	uint64_t base = (uint64_t)c->active.generation << 32;

	/* This makes an owner: so there is none, and every member has said so */
	ASSERT(R2, !l->is_definitive);
	ASSERT(R5, !c->is_recovering || (l->is_awaited && resolve_of(c, l)->awaited.n == 0));
	c->records->locations.orphans -= location_is_orphan(l);
	p.is_new = l->holder == LOCATION_NOBODY;
	if (p.is_new)
		location_at(l, asking);
	/* above every copy, of this and of older generations, and what was deleted in this one */
	l->rsn += l->rsn < UINT64_MAX; /* which a client may have written */
	if (l->rsn < base)
		l->rsn = base;
	if (p.is_new && c->records->locations.forgotten_rsn >= l->rsn)
		l->rsn = c->records->locations.forgotten_rsn + 1;
	ASSERT(R8,
	       !p.is_new || l->rsn > c->records->locations.forgotten_rsn ||
		   c->records->locations.forgotten_rsn == UINT64_MAX); /* which a peer may claim */
	l->is_sole = p.is_new;
	l->is_definitive = true;
	p.rsn = l->rsn;
	if (!p.is_new || !node_is_self(c, asking) || !deputy_claim(c, &p))
		packet_send(c, location_holder(l), &p);
	location_settle(c, l);
}

/* REQUEST, or BOUNCE from where we had forwarded it */
void location_request(struct core *c, struct pnn from, const struct packet *p)
{
	struct location *l;

	(void)from;
	struct pnn asking = orig_pnn(p->orig);

	if (!pnn_is_valid(asking) || c->node[asking.v] == NULL || !c->node[asking.v]->is_active ||
	    c->node[asking.v]->is_leaving || c->node[asking.v]->is_shunned)
		return;
	l = location_get(c, p->db_id, p->key);
	if (!l->is_definitive)
		location_name(c, l, p->key);
	if (!l->is_definitive && (c->is_recovering || doubt_is_inherited(c, p->db_id, p->key))) {
		resolve_wait(c, l, p->orig);
		return;
	}
	if (!l->is_definitive) {
		location_adopt(c, l, asking);
		if (pnn_equal(location_holder(l), asking))
			return; /* ADOPT is the answer */
	}
	/* The member in doubt may have given it away just before, and a later LOCATION may show that */
	if (c->records->doubt != NULL && pnn_equal(location_holder(l), c->records->doubt->lost))
		keystate_park(c, keystate_make(c, core_hash(p->db_id, p->key), p->db_id, p->key),
			      p->orig);
	else
		location_forward(c, l, p->key, p->orig);
}

void location_learn(struct core *c, uint32_t db_id, struct slice key, struct pnn dmaster,
		    uint64_t rsn)
{
	struct location *l;

	if (!pnn_is_valid(dmaster))
		return;
	l = location_get(c, db_id, key);
	if (l->is_definitive && rsn < l->rsn)
		return;
	c->records->locations.orphans -= location_is_orphan(l);
	location_at(l, dmaster);
	l->rsn = rsn;
	l->is_definitive = true;
	l->is_sole = false;
	location_settle(c, l);
}

void location_packet(struct core *c, struct pnn from, const struct packet *p)
{
	if (!pnn_equal(from, p->dmaster))
		vacuum_moved(c, core_hash(p->db_id, p->key), from);
	location_learn(c, p->db_id, p->key, p->dmaster, p->rsn);
}

void location_offer(struct core *c, uint32_t db_id, struct slice key, struct pnn holder,
		    uint64_t rsn)
{
	struct location *l = location_get(c, db_id, key);

	if (l->is_definitive || (l->holder != LOCATION_NOBODY && rsn <= l->rsn))
		return;
	location_name(c, l, key);
	c->records->locations.orphans += !location_is_orphan(l);
	location_at(l, holder);
	l->rsn = rsn;
}

void location_decide(struct core *c, struct location *l)
{
	if (!l->is_definitive)
		location_adopt(c, l, resolve_first(c, l));
}

/* ---- orphans ---- */

static bool location_may_adopt(const struct core *c)
{
	return c->records->locations.orphans > 0 && c->is_active && !c->is_recovering &&
	       !c->is_frozen;
}

/* The table may grow between two ticks: a bucket's second half is then behind all of the first
 * halves, so that nothing is passed over */
void location_tick(struct core *c)
{
	struct location_table *t = &c->records->locations;
	size_t adopted = 0;

	if (!location_may_adopt(c) || core_now(c) < t->adopt_ms)
		return;
	if (core_is_congested(c)) {
		t->adopt_ms = core_now(c) + ADOPT_WAIT_MS;
		return;
	}
	for (size_t looked = 0; looked < ADOPT_BUCKETS && adopted < ADOPT_SLICE; looked++) {
		struct location *l;

		if (t->adopt_bucket >=
		    t->buckets) { /* the rest are those whose holder has gone, too */
			t->adopt_bucket = 0;
			t->adopt_ms = core_now(c) + ADOPT_WAIT_MS;
			return;
		}
		l = location_in_bucket(c, t->adopt_bucket++);
		for (; l != NULL; l = location_next(c, l)) {
			if (!location_is_orphan(l) || !node_is_there(c->node[l->holder]))
				continue;
			location_adopt(c, l, location_holder(l));
			adopted++;
		}
		if (t->orphans == 0)
			return;
	}
}

uint64_t location_deadline(const struct core *c)
{
	return location_may_adopt(c) ? c->records->locations.adopt_ms : UINT64_MAX;
}

/* ---- deletion (erase.c) ---- */

bool location_is_settled(struct core *c, uint32_t db_id, struct slice key, struct pnn holder,
			 bool *is_sole)
{
	const struct location *l = location_known(c, db_id, key);

	if (l == NULL || !l->is_definitive || !pnn_equal(location_holder(l), holder) ||
	    l->is_awaited)
		return false;
	*is_sole = l->is_sole;
	return true;
}

void location_raise(struct core *c, uint32_t db_id, struct slice key, uint64_t rsn)
{
	struct location *l = location_known(c, db_id, key);

	if (l != NULL && l->rsn < rsn)
		l->rsn = rsn;
}

void location_forget(struct core *c, uint32_t db_id, struct slice key, uint64_t rsn)
{
	struct location_table *t = &c->records->locations;
	const struct location *l = location_known(c, db_id, key);

	if (t->forgotten_rsn < rsn)
		t->forgotten_rsn = rsn;
	if (t->forgotten_rsn < l->rsn)
		t->forgotten_rsn = l->rsn;
	location_remove(c, l);
}

bool location_orphan(struct core *c, uint32_t db_id, struct slice key, struct pnn from,
		     uint64_t rsn)
{
	struct location *l = location_known(c, db_id, key);

	if (l == NULL) {
		if (c->records->locations.forgotten_rsn < rsn)
			c->records->locations.forgotten_rsn = rsn;
		return true;
	}
	if (!l->is_definitive)
		location_adopt(c, l, from);
	return false;
}
