/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * drain_pass.c: a node that drains looks for what it owns in its files, pass after pass, and gives each record to
 * another node (drain.c says how, and when that is enough).
 */
#include "drain.h"

#define READ_MS		500U /* a client may hold one of the chains for ever */
#define CONGESTED_MS	50U
#define LEAVING_REST_MS 50U   /* after a pass that could not hand over all */
#define STAYING_REST_MS 1000U /* after a pass that found records */
#define DRAINED_REST_MS 5000U

/* ---- which node gets a record ---- */

static bool node_is_other(const struct core *c, const struct node *n)
{
	return node_is_there(n) && !node_is_self(c, n->pnn);
}

/* A record that would otherwise be lost may go to a draining node that stays, but not to one that is congested or
 * takes no records */
static bool target_is_possible(const struct core *c, struct pnn pnn)
{
	const struct node *n = c->node[pnn.v];

	return node_is_other(c, n) && n->is_connected && node_takes_records(n) &&
	       !core_is_peer_congested(c, pnn);
}

bool drain_is_target(const struct core *c, struct pnn pnn)
{
	return target_is_possible(c, pnn) && !c->node[pnn.v]->is_draining;
}

static struct pnn drain_target(const struct core *c, uint64_t hash)
{
	struct pnn to = slot_best(c, hash, drain_is_target);

	return !pnn_is_known(to) && drain_is_leaving(c) ? slot_best(c, hash, target_is_possible)
							: to;
}

static bool drain_has_target(const struct core *c)
{
	for (size_t i = 0; i < c->active.n; i++)
		if (target_is_possible(c, c->active.inc[i].pnn))
			return true;
	return false;
}

bool drain_has_heir(const struct core *c)
{
	for (size_t i = 0; i < c->active.n; i++) {
		const struct node *n = c->node[c->active.inc[i].pnn.v];

		if (node_is_other(c, n) && !n->is_leaving)
			return true;
	}
	return false;
}

/* ---- giving it ---- */

void drain_given(struct core *c)
{
	if (c->records->drain == NULL)
		return;
	c->records->drain->given++;
	c->records->drain->total++;
}

/* Hands over a record as if the target node had asked for it */
static void drain_record(struct core *c, uint32_t db_id, struct slice key)
{
	struct drain *d = c->records->drain;
	uint64_t hash = core_hash(db_id, key);
	struct packet p = { .type = PACKET_FORWARD,
			    .db_id = db_id,
			    .orig = orig_of(drain_target(c, hash)),
			    .forward = FORWARD_IS_DRAIN,
			    .key = key };
	int rc;

	d->found++;
	if (p.orig == orig_of(PNN_UNKNOWN)) {
		d->homeless++;
		return;
	}
	if (keystate_find(c, hash, db_id, key) != NULL) {
		d->pending++;
		return;
	}
	/* Do not queue behind a client that holds the lock for long: the store waits for few locks at once */
	rc = record_trylock(c, db_id, key);
	if (rc != 0) {
		d->locked++;
		return;
	}
	record_unlock(c, db_id, key);
	packet_send(c, c->self, &p);
}

static void drain_records(struct core *c, uint32_t db_id, const struct core_traverse_entry *e,
			  size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (e[i].key.len <=
		    CORE_MAX_KEY) /* a client can write a longer one, but no packet holds it */
			drain_record(c, db_id, e[i].key);
	core_run(c);
}

static void drain_read_end(struct core *c, int status)
{
	c->records->drain->unread += status != 0;
	drain_tick(c);
}

static const struct pass_reader drain_reader = { .records = drain_records,
						 .read_end = drain_read_end };

/* ---- the pass ---- */

static const struct fsm_state pass_states[] = {
	[DRAIN_PASS_RESTS] = { "rests", FSM_TO(DRAIN_PASS_RESTS) | FSM_TO(DRAIN_PASS_UNSURE) |
					    FSM_TO(DRAIN_PASS_SURE) },
	[DRAIN_PASS_UNSURE] = { "unsure", FSM_TO(DRAIN_PASS_RESTS) },
	[DRAIN_PASS_SURE] = { "sure", FSM_TO(DRAIN_PASS_RESTS) | FSM_TO(DRAIN_PASS_UNSURE) |
					  FSM_TO(DRAIN_PASS_CLEAN) },
	[DRAIN_PASS_CLEAN] = { "clean", FSM_TO(DRAIN_PASS_RESTS) },
};

static void drain_pass_invariant(const void *owner, const struct fsm *f)
{
	const struct core *c = owner;
	const struct drain *d = c->records->drain;

	/* Nothing can arrive any more: not from a member, and not by an adoption */
	if (f->state == DRAIN_PASS_SURE || f->state == DRAIN_PASS_CLEAN)
		ASSERT(I3, !c->is_recovering && c->records->locations.orphans == 0);
	ASSERT(I3, f->state != DRAIN_PASS_SURE || d->awaited.n == 0);
	ASSERT(I3, f->state != DRAIN_PASS_CLEAN || d->found + d->unread == 0);
}

static const struct fsm_type drain_pass_fsm = { "drain pass", pass_states, CORE_LOG_DEBUG,
						drain_pass_invariant };

static void drain_pass_move(struct core *c, enum drain_pass_state to, const char *cause)
{
	CORE_MOVE(c, &drain_pass_fsm, &c->records->drain->pass_fsm, to, "%s", cause);
}

static void drain_pass_begin(struct core *c)
{
	struct drain *d = c->records->drain;

	drain_pass_move(c, drain_is_sure(c) ? DRAIN_PASS_SURE : DRAIN_PASS_UNSURE, "a pass begins");
	pass_rewind(&d->pass);
	d->found = d->given = 0;
	d->locked = d->pending = d->homeless = d->unread = 0;
}

static void drain_pass_end(struct core *c)
{
	struct drain *d = c->records->drain;
	bool was_empty = d->is_empty;

	d->passes++;
	d->is_empty = d->found == 0 && d->unread == 0;
	d->left = d->found > d->given ? d->found - d->given : 0;
	d->left += d->unread;
	drain_pass_move(c,
			d->pass_fsm.state == DRAIN_PASS_SURE && d->is_empty && drain_is_settled(c)
			    ? DRAIN_PASS_CLEAN
			    : DRAIN_PASS_RESTS,
			"the pass is complete");
	if (d->mode.state == DRAIN_STAYING)
		d->pass.due_ms = core_now(c) + (d->found > 0 ? STAYING_REST_MS : DRAINED_REST_MS);
	else
		d->pass.due_ms = core_now(c) + (d->left > 0 || d->found == 0 ? LEAVING_REST_MS : 0);
	if (d->mode.state == DRAIN_STAYING && was_empty != d->is_empty)
		core_log(c, CORE_LOG_NOTICE, "%s | given=%llu left=%llu passes=%llu",
			 d->is_empty ? "this node is drained: it owns no record"
				     : "draining continues: some records have remained or returned",
			 (unsigned long long)d->total, (unsigned long long)d->left,
			 (unsigned long long)d->passes);
	c->ops->status_changed(c->world);
}

void drain_pass_go_on(struct core *c)
{
	struct drain *d = c->records->drain;
	struct core_traverse_read r = { .dmaster = c->self, .with_empty = true };

	if (core_now(c) < d->pass.due_ms || d->pass_fsm.state == DRAIN_PASS_CLEAN)
		return;
	/* The read takes too long. The locked chain is left to the next pass, and this one continues after it. */
	if (pass_cancel(c, &d->pass))
		d->unread += pass_avoid(&d->pass);
	if (core_is_congested(c) && !drain_has_target(c)) {
		d->pass.due_ms = core_now(c) + CONGESTED_MS;
		return;
	}
	if (d->pass_fsm.state == DRAIN_PASS_RESTS)
		drain_pass_begin(c);
	if (pass_is_at_end(c, &d->pass))
		drain_pass_end(c);
	else
		pass_read(c, &d->pass, &drain_reader, r, READ_MS);
}

/* A pass of the previous generation does not prove that no record arrives in this one */
void drain_pass_activate(struct core *c)
{
	struct drain *d = c->records->drain;

	if (d->pass_fsm.state == DRAIN_PASS_SURE)
		drain_pass_move(c, DRAIN_PASS_UNSURE, "a new generation has begun");
	else if (d->pass_fsm.state == DRAIN_PASS_CLEAN)
		drain_pass_move(c, DRAIN_PASS_RESTS, "a new generation has begun");
	if (!d->pass.is_reading)
		d->pass.due_ms = core_now(c);
}

/* The other databases have moved up in the table, so the pass starts again */
void drain_db_closed(struct core *c, const struct db *db)
{
	struct drain *d = c->records->drain;

	(void)db;
	if (d == NULL || d->mode.state == DRAIN_OFF)
		return;
	pass_cancel(c, &d->pass);
	drain_pass_move(c, DRAIN_PASS_RESTS, "a database was detached");
	d->pass.due_ms = core_now(c);
}
