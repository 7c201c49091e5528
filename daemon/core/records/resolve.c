/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * resolve.c: a request in a recovery, for a record whose owner its lmaster does not know yet. It
 * does not wait for the sweeps, which take the longer the more records there are: the lmaster
 * asks all members, itself among them, for this one (WHOHAS), once, however many want it. Each
 * looks under the chain lock and answers HAS (rule R5):
 *
 *   owner        -> that is where it is, and all there is to know
 *   copy, none   -> when all have answered, the holder of the highest rsn adopts it; when none has
 *                   a copy, it is new, and the asking node creates it
 *
 * A report of the sweep or a giver's LOCATION that comes meanwhile counts as much as an answer, and
 * an owner's ends it (R4). The end of all sweeps ends it, too. Answers that come later count for
 * nothing: the entry is definitive by then.
 *
 * No record can slip through: a node that answers that it does not own the record may get it afterwards
 * only from an owner. That one has not answered yet, and will report it; or it has given the record
 * away before it answered, and then its LOCATION came before its answer, on the same stream.
 *
 * A deputy searches in the same way for each record of a slot that it has inherited (doubt.c), among the survivors. But
 * nothing is adopted there: a copy or a trace without an owner means that the member in doubt may own the record.
 *
 * Copies that were lent by a lost owner can be read until they are closed. So each node that is asked
 * closes its copy, before the record is adopted and can be written.
 */
#include <stdlib.h>
#include "doubt.h"

enum has { HAS_NOTHING, HAS_COPY, HAS_IT };

static struct resolutions *resolve_bucket(struct core *c, const struct location *l)
{
	return &c->records->resolution[l->print % RESOLUTION_BUCKETS];
}

struct resolution *resolve_of(struct core *c, const struct location *l)
{
	if (!l->is_awaited)
		return NULL;
	TAILQ_EACH (r, resolve_bucket(c, l), link)
		if (r->location == l)
			return r;
	return NULL;
}

struct pnn resolve_first(struct core *c, struct location *l)
{
	return orig_pnn(resolve_of(c, l)->orig[0]);
}

void resolve_forget(struct core *c, struct location *l)
{
	struct resolution *r = resolve_of(c, l);

	if (r == NULL)
		return;
	TAILQ_REMOVE(resolve_bucket(c, l), r, link);
	l->is_awaited = false;
	c->records->resolutions_n--;
	free(r->orig);
	free(r);
}

void resolve_forget_all(struct core *c)
{
	for (size_t i = 0; i < RESOLUTION_BUCKETS && c->records->resolutions_n > 0; i++)
		TAILQ_EACH (r, &c->records->resolution[i], link)
			resolve_forget(c, r->location);
}

static bool resolve_is_inherited(const struct core *c, const struct resolution *r)
{
	return doubt_is_inherited(c, location_db_id(c, r->location), location_key(r->location));
}

void resolve_settle(struct core *c)
{
	for (size_t i = 0; i < RESOLUTION_BUCKETS && c->records->resolutions_n > 0; i++)
		TAILQ_EACH (r, &c->records->resolution[i], link)
			if (!resolve_is_inherited(c, r))
				location_decide(c, r->location);
}

static void resolve_ask(struct core *c, struct resolution *r)
{
	const struct location *l = r->location;
	struct packet p = { .type = PACKET_WHOHAS,
			    .db_id = location_db_id(c, l),
			    .key = location_key(l) };

	packet_ask_all(c, &p, &r->awaited);
	if (resolve_is_inherited(c, r))
		node_set_remove(&r->awaited, c->records->doubt->lost);
	c->count.resolutions++;
}

void resolve_wait(struct core *c, struct location *l, uint32_t orig)
{
	struct resolution *r = resolve_of(c, l);

	ASSERT(R2, !l->is_definitive);
	if (r == NULL) {
		r = core_alloc(sizeof(*r));
		r->location = l;
		l->is_awaited = true;
		TAILQ_INSERT_TAIL(resolve_bucket(c, l), r, link);
		c->records->resolutions_n++;
		resolve_ask(c, r);
	}
	for (size_t i = 0; i < r->n; i++) {
		if (!pnn_equal(orig_pnn(r->orig[i]), orig_pnn(orig)))
			continue;
		r->orig[i] &= orig; /* the record itself, if one of the two wants it */
		return;
	}
	r->orig = core_realloc(r->orig, (r->n + 1) * sizeof(*r->orig));
	r->orig[r->n++] = orig;
}

void resolve_whohas(struct core *c, struct pnn from, const struct packet *p)
{
	struct packet answer = { .type = PACKET_HAS, .db_id = p->db_id, .key = p->key };
	struct record_header h = { 0 };
	struct slice body = { 0 };
	int rc = record_read(c, p, &h, &body);

	if (rc < 0)
		return; /* what cannot be read must not be taken for nothing */
	if (rc == 1) {
		answer.rsn = h.rsn;
		answer.has = node_is_self(c, h.dmaster) ? HAS_IT : HAS_COPY;
		if (readonly_close(c, p) != 0)
			return;
	} else if (doubt_has_trace(c, p->db_id, p->key)) {
		answer.has = HAS_COPY;
	}
	packet_send(c, from, &answer);
}

void resolve_has(struct core *c, struct pnn from, const struct packet *p)
{
	struct location *l = location_known(c, p->db_id, p->key);
	struct resolution *r = l != NULL ? resolve_of(c, l) : NULL;

	lost_has(c, from, p, p->has == HAS_IT);
	if (r != NULL && resolve_is_inherited(c, r) &&
	    node_set_has(&c->records->doubt->awaited, from))
		return; /* it answers an earlier question of lost.c, and the sender did not shun yet */
	if (r == NULL || !node_set_remove(&r->awaited, from))
		return;
	if (p->has == HAS_IT) {
		location_learn(c, p->db_id, p->key, from, p->rsn);
		ASSERT(R4, l->is_definitive && !l->is_awaited);
		return;
	}
	if (p->has == HAS_COPY && resolve_is_inherited(c, r))
		r->has_trace = true;
	else if (p->has == HAS_COPY)
		location_offer(c, p->db_id, p->key, from, p->rsn);
	if (r->awaited.n == 0 && !r->has_trace)
		location_decide(c, l);
}
