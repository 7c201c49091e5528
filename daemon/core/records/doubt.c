/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * doubt.c: while the next generation waits for a lost member to be fenced, the present one serves all that this member
 * cannot have (rule R11). Nothing is taken over from it, so it may be alive, and may come back.
 *
 * Owners and lmasters that are still here need nothing from it. But its slots have no lmaster, and nobody answers the
 * claims that it is the deputy for. So a survivor, once in a generation:
 *
 *   1. shuns it: no packet of this generation goes there or is taken from there. So no record comes or goes, and the
 *      traces of what it has (deputy.c) stay as they are.
 *   2. sends DOUBT to the others, which do the same when they get it. Every later packet is behind that. One that
 *      doubts another member is shunned, too.
 *   3. gives each of its slots to the deputy, and asks again for all that its clients wait for.
 *
 * The deputy has no locations for these inherited slots, and searches for each record among all survivors (resolve.c).
 * If one owns it, it is served as usual. If none has a trace of it, it is new. Otherwise the request waits for the next
 * generation.
 *
 * Two members cannot both be stood in for: each would need the DOUBT of a third one, which doubts only one. That is why
 * this takes three members, and why neither quorum nor time matters for safety.
 */
#include "doubt.h"

#include <stdlib.h>
#include "vacuum.h"

#define DOUBT_AFTER_MS 100U /* REVOKED and LEFT come sooner, as a rule */

/* The key's request may have gone to the lost member, and a search of lost.c relies on that lmaster's answer */
static void doubt_ask_again(struct core *c, struct keystate *k)
{
	if (slot_is_inherited(c, k->hash))
		lost_forget(k);
	if (k->missing != NULL || k->asked_generation == 0)
		return;
	k->asked_generation = 0;
	if (!TAILQ_EMPTY(&k->waiters))
		request_ask(c, k);
	else
		keystate_drop_if_idle(c, k);
}

static void doubt_begin(struct core *c, struct pnn lost)
{
	struct doubt *d = core_alloc(sizeof(*d));
	struct packet p = { .type = PACKET_DOUBT, .dmaster = lost };
	/* The lost member may have a stale record of one that a survivor's file has lost (R9) */
	uint64_t above_rsn = (uint64_t)c->active.generation << 32 | 1U << 31;

	ASSERT(R11, c->records->doubt == NULL && slot_has_deputies(c));
	c->records->doubt = d;
	d->lost = lost;
	d->since_ms = core_now(c);
	c->node[lost.v]->is_shunned = true;
	packet_ask_others(c, &p, &d->awaited);
	node_set_remove(&d->awaited, lost);
	slot_inherit(c, lost);
	if (c->records->locations.forgotten_rsn < above_rsn)
		c->records->locations.forgotten_rsn = above_rsn;
	vacuum_activate(c); /* a round in progress may wait for the lost member */
	keystate_each(c, doubt_ask_again);
}

void doubt_packet(struct core *c, struct pnn from, const struct packet *p)
{
	bool is_third = false;
	struct doubt *d;

	for (size_t i = 0; i < c->active.n; i++)
		is_third |= pnn_equal(c->active.inc[i].pnn, p->dmaster);
	if (!is_third || node_is_self(c, p->dmaster) || pnn_equal(from, p->dmaster) ||
	    !slot_has_deputies(c))
		return;
	if (c->records->doubt == NULL)
		doubt_begin(c, p->dmaster);
	d = c->records->doubt;
	if (!pnn_equal(d->lost, p->dmaster)) {
		c->node[from.v]->is_shunned = true; /* it has other lmasters than this node */
		return;
	}
	if (!node_set_remove(&d->awaited, from) || d->awaited.n > 0)
		return;
	core_log(c, CORE_LOG_NOTICE,
		 "serving without a lost node until it is fenced; its records and all commits wait "
		 "| node=%s generation=%u",
		 node_label(c, d->lost).text, c->active.generation);
	keystate_each(c, deputy_claim_end);
	c->ops->status_changed(c->world);
}

bool doubt_has_trace(struct core *c, uint32_t db_id, struct slice key)
{
	return doubt_is_inherited(c, db_id, key) &&
	       (!node_set_has(&c->records->done, c->records->doubt->lost) ||
		location_trace_is_known(c, db_id, key));
}

/* The former owner may have sent LOCATION to the lost lmaster, and a search may have found only the stale record */
void doubt_arrived(struct core *c, const struct packet *grant)
{
	struct packet p;

	if (!doubt_is_inherited(c, grant->db_id, grant->key))
		return;
	p = (struct packet){ .type = PACKET_LOCATION,
			     .db_id = grant->db_id,
			     .dmaster = c->self,
			     .rsn = grant->rsn,
			     .key = grant->key };
	packet_send(c, slot_lmaster(c, core_hash(p.db_id, p.key)), &p);
}

/* The only member that is out of reach, if the fencing gate waits for it; else NULL */
static const struct departed *doubt_departed(const struct core *c)
{
	const struct incarnation *lost = NULL;

	for (size_t i = 0; i < c->active.n; i++) {
		if (!c->node[c->active.inc[i].pnn.v]->is_shunned)
			continue;
		if (lost != NULL)
			return NULL;
		lost = &c->active.inc[i];
	}
	return lost != NULL ? departed_find(c, *lost) : NULL;
}

void doubt_status(const struct core *c, struct core_doubt *s)
{
	const struct doubt *d = c->records->doubt;

	*s = (struct core_doubt){ 0 };
	if (doubt_is_agreed(c) && !c->is_frozen && !c->is_recovering && doubt_departed(c) != NULL)
		*s = (struct core_doubt){ .is_serving = true,
					  .is_counted = d->counted.n == c->active.n - 1,
					  .lost = d->lost,
					  .since_ms = d->since_ms,
					  .records = d->records };
}

uint64_t doubt_deadline(const struct core *c)
{
	const struct departed *lost;

	if (c->records->doubt != NULL)
		return doubt_count_deadline(c);
	if (c->view->fsm.state != CORE_VIEW_GATED || !c->is_active || c->is_frozen ||
	    c->membership->gate[CORE_GATE_FENCING].is_open || !slot_has_deputies(c))
		return UINT64_MAX;
	lost = doubt_departed(c);
	return lost != NULL ? lost->since_ms + DOUBT_AFTER_MS : UINT64_MAX;
}

void doubt_tick(struct core *c)
{
	if (c->is_retired || core_now(c) < doubt_deadline(c))
		return;
	if (c->records->doubt != NULL)
		doubt_count_tick(c);
	else
		doubt_begin(c, doubt_departed(c)->inc.pnn);
}

void doubt_free(struct core *c)
{
	free(c->records->doubt);
	c->records->doubt = NULL;
}

void doubt_activate(struct core *c)
{
	if (c->records->doubt != NULL)
		pass_cancel(c, &c->records->doubt->pass);
	doubt_free(c);
}
