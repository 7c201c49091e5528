/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * wipe.c: a volatile database loses all of its records, on all nodes at once.
 *
 *   WIPE       one node asks, for a client; each active member freezes the file (the all-record
 *              lock: from there on nothing in it changes)
 *   WIPE_VOTE  it is frozen there; or why not, which ends it (ballot.c)
 *
 * With the last vote of the active members all begin a new view, and the file stays frozen, which
 * STATE reports. When all STATE is in, and that of every member that was active reports it, the
 * plan that follows brings the wipe with it; otherwise (a vote was delivered to a part of them
 * only) all let go. A member to which the plan is delivered owes the wipe: it does it when it next
 * becomes active, in that generation or a later one, before its sweep begins, and lets go of the
 * file.
 *
 * So to all that is on its way, is known or waits, a wipe is a recovery that finds nothing: what
 * belongs to the old generation is dropped (R1), what was asked is asked again, locations are
 * forgotten. A record is made in the new generation only when all members have looked for it, and
 * so have wiped.
 *
 * Why a member never wipes alone: the plan is sent when all that were active and are not here are
 * resolved, their files gone. All the others have reported that they are frozen, and none lets go any more,
 * for that takes a member that was active and does not report it. If any node becomes active, every node in
 * the plan has the plan, and owes the wipe. If none does, all that are left wipe with the next plan. (Where
 * allow_unfenced is set the first of these does not hold: a part that was cut off may have
 * its records still, older ones than it knows to be gone.)
 *
 * The client gets its answer when all members have reported their records: all have wiped then, and
 * the files of those that could not are gone.
 *
 * A client that keeps a chain lock is not waited for longer than FREEZE_MS. What a client has asked
 * to be pushed before (push.c) ends with the records.
 */
#include <errno.h>
#include "db.h"

#define FREEZE_MS 3000

static const struct fsm_state wipe_states[] = {
	[WIPE_NONE] = { "none", FSM_TO(WIPE_WATCHED) | FSM_TO(WIPE_FREEZING) },
	[WIPE_WATCHED] = { "watched", FSM_TO(WIPE_NONE) },
	[WIPE_FREEZING] = { "freezing", FSM_TO(WIPE_VOTED) | FSM_TO(WIPE_NONE) },
	[WIPE_VOTED] = { "voted", FSM_TO(WIPE_FROZEN) | FSM_TO(WIPE_NONE) },
	[WIPE_FROZEN] = { "frozen", FSM_TO(WIPE_OWED) | FSM_TO(WIPE_NONE) },
	[WIPE_OWED] = { "owed", FSM_TO(WIPE_NONE) },
};

static void wipe_invariant(const void *owner, const struct fsm *f)
{
	const struct db *db = FSM_OBJECT(f, struct db, wipe.fsm);
	bool is_voting =
	    f->state == WIPE_WATCHED || f->state == WIPE_FREEZING || f->state == WIPE_VOTED;
	const struct core *c = owner;

	ASSERT(wipe, !db_is_replicated(db) && db->wipe.ballot.is_open == is_voting);
	ASSERT(wipe, f->state != WIPE_FROZEN || node_set_has(&db->wipe.ballot.votes, c->self));
}

static const struct fsm_type wipe_fsm = { "wipedb", wipe_states, CORE_LOG_INFO, wipe_invariant };

static void wipe_move(struct core *c, struct db *db, enum wipe_state to, const char *cause)
{
	CORE_MOVE(c, &wipe_fsm, &db->wipe.fsm, to, "%s | db=%s", cause, db->name);
}

int core_wipe(struct core *c, uint32_t db_id)
{
	const struct db *db = db_get(c, db_id);

	if (db == NULL)
		return -ENOENT;
	if (db_is_replicated(db))
		return -EINVAL;
	if (!ballot_may_begin(c))
		return -EAGAIN;
	/* A node that is kept out for its version does not follow into a new view without a change of the
	 * group */
	for (size_t i = 0; i < c->view->n; i++)
		if (!c->view->member[i].is_compatible)
			return -EOPNOTSUPP;
	ballot_ask(c, MCAST_WIPE, db_id, ++c->databases->wipe_number);
	return -EINPROGRESS;
}

static void wipe_told(struct core *c, struct pnn asker, uint32_t db_id, int status, struct pnn pnn,
		      const char *why)
{
	if (node_is_self(c, asker))
		c->ops->wiped(c->world, db_id, status, pnn, why);
}

/* The clients of this node go on */
static void wipe_end(struct core *c, struct db *db, int status, struct pnn pnn, const char *why)
{
	bool is_frozen = db->wipe.fsm.state != WIPE_WATCHED;

	db->wipe.ballot.is_open = false;
	wipe_move(c, db, WIPE_NONE,
		  status == -EBUSY ? "a node has refused" : "the view has changed");
	if (is_frozen)
		c->ops->db_thaw(c->world, db->db_id);
	wipe_told(c, db->wipe.ballot.asker, db->db_id, status, pnn, why);
}

static void wipe_vote(struct core *c, const struct db *db, bool is_frozen, const char *why)
{
	ballot_vote(c, MCAST_WIPE_VOTE, db->db_id, &db->wipe.ballot, is_frozen, why);
}

/* Why this node's file cannot be frozen; NULL: it can */
static const char *wipe_obstacle(const struct core *c)
{
	if (c->is_recovering)
		return "a recovery is in progress" CORE_VOTE_LATER;
	if (c->is_frozen)
		return "it has no quorum";
	return c->node[c->self.v]->is_leaving ? "it is being stopped" : NULL;
}

void wipe_asked(struct core *c, const struct question *q)
{
	struct db *db = db_get(c, q->db_id);
	struct ballot ballot;
	int rc = ballot_begin(c, q, &ballot);
	const char *why;

	if (rc != 0) {
		wipe_told(c, q->asker, q->db_id, rc, q->asker, "");
		return;
	}
	db->wipe.ballot = ballot;
	why = wipe_obstacle(c);
	if (!view_member(c, c->self)->is_planned) {
		wipe_move(c, db, WIPE_WATCHED, "this node is not admitted");
	} else if (why != NULL) {
		wipe_move(c, db, WIPE_WATCHED, why);
		wipe_vote(c, db, false, why);
	} else {
		wipe_move(c, db, WIPE_FREEZING, "a client has requested it");
		db->wipe.until_ms = core_now(c) + FREEZE_MS;
		c->ops->db_freeze(c->world, q->db_id);
	}
}

void core_db_frozen(struct core *c, uint32_t db_id)
{
	struct db *db = db_get(c, db_id);

	if (c->is_retired || db == NULL || db->wipe.fsm.state != WIPE_FREEZING)
		return;
	wipe_move(c, db, WIPE_VOTED, "the file is frozen");
	wipe_vote(c, db, true, "");
	core_run(c);
}

/* All have reported that they are frozen */
static void wipe_agreed(struct core *c, struct db *db)
{
	struct pnn asker = db->wipe.ballot.asker;

	/* A node that is kept out has no records */
	wipe_move(c, db, db->wipe.fsm.state == WIPE_WATCHED ? WIPE_NONE : WIPE_FROZEN,
		  "all nodes agree");
	core_log(c, CORE_LOG_NOTICE,
		 "wipedb agreed: the database is emptied when the next generation begins "
		 "| db=%s asked_by=%s",
		 db->name, node_label(c, asker).text);
	view_restart(c, "wipedb was agreed");
}

void wipe_voted(struct core *c, const struct question *vote)
{
	struct db *db = db_get(c, vote->db_id);
	enum ballot_result result;

	/* This node has not voted yet: that is its vote on an earlier question, whose number the asker has repeated */
	if (db == NULL || (db->wipe.fsm.state == WIPE_FREEZING && node_is_self(c, vote->from->pnn)))
		return;
	result = ballot_count(c, &db->wipe.ballot, vote);
	if (result == BALLOT_NO)
		wipe_end(c, db, -EBUSY, vote->from->pnn, vote->why);
	else if (result == BALLOT_YES)
		wipe_agreed(c, db);
}

/* ---- a new view ---- */

void wipe_gather(struct core *c)
{
	for (size_t i = 0; i < c->databases->n; i++)
		if (c->databases->db[i]->wipe.ballot.is_open)
			wipe_end(c, c->databases->db[i], -EAGAIN, c->self, "");
}

bool wipe_is_told(const struct db *db)
{
	return db->wipe.fsm.state == WIPE_FROZEN || db->wipe.fsm.state == WIPE_OWED;
}

static bool member_tells_wipe(const struct member *m, uint32_t db_id)
{
	for (size_t i = 0; i < m->dbs_n; i++)
		if (m->dbs[i].db_id == db_id)
			return m->dbs[i].is_wiping;
	return false;
}

void wipe_state_in(struct core *c)
{
	for (size_t i = 0; i < c->databases->n; i++) {
		struct db *db = c->databases->db[i];
		bool is_told = true;

		if (db->wipe.fsm.state != WIPE_FROZEN)
			continue;
		for (size_t k = 0; k < c->view->n; k++)
			is_told &= c->view->member[k].is_joiner ||
				   member_tells_wipe(&c->view->member[k], db->db_id);
		if (!is_told)
			wipe_end(c, db, -EAGAIN, c->self, "");
	}
}

void wipe_promise(struct core *c)
{
	for (size_t i = 0; i < c->databases->n; i++)
		if (c->databases->db[i]->wipe.fsm.state == WIPE_FROZEN)
			wipe_move(c, c->databases->db[i], WIPE_OWED,
				  "the next generation is planned");
}

void wipe_activate(struct core *c)
{
	for (size_t i = 0; i < c->databases->n; i++) {
		struct db *db = c->databases->db[i];
		int rc;

		if (db->wipe.fsm.state != WIPE_OWED)
			continue;
		rc = c->ops->db_wipe(c->world, db->db_id);
		if (rc != 0) {
			core_log(c, CORE_LOG_ERROR,
				 "cannot empty a database for wipedb; restarting cotdb-engine | "
				 "db=%s error=%s",
				 db->name, strerror(-rc));
			c->is_retired = true;
			c->ops->retire(c->world, REASON_ENGINE_RESTARTING,
				       "cannot empty a database for wipedb");
			return;
		}
		db->wiped_generation = c->active.generation;
		core_log(c, CORE_LOG_NOTICE, "database wiped | db=%s id=0x%08x generation=%u",
			 db->name, db->db_id, c->active.generation);
		db->is_wipe_untold |= node_is_self(c, db->wipe.ballot.asker);
		wipe_move(c, db, WIPE_NONE, "the file is empty");
		c->ops->db_thaw(c->world, db->db_id);
	}
}

void wipe_swept(struct core *c)
{
	for (size_t i = 0; i < c->databases->n; i++) {
		if (!c->databases->db[i]->is_wipe_untold)
			continue;
		c->databases->db[i]->is_wipe_untold = false;
		c->ops->wiped(c->world, c->databases->db[i]->db_id, 0, c->self, "");
	}
}

/* ---- time ---- */

void wipe_tick(struct core *c)
{
	for (size_t i = 0; i < c->databases->n; i++) {
		struct db *db = c->databases->db[i];

		if (db->wipe.fsm.state != WIPE_FREEZING || core_now(c) < db->wipe.until_ms)
			continue;
		wipe_move(c, db, WIPE_VOTED, "the file cannot be frozen in time");
		wipe_vote(c, db, false, "a client holds a record lock");
	}
}

uint64_t wipe_deadline(const struct core *c)
{
	uint64_t t = UINT64_MAX;

	for (size_t i = 0; i < c->databases->n; i++)
		if (c->databases->db[i]->wipe.fsm.state == WIPE_FREEZING &&
		    c->databases->db[i]->wipe.until_ms < t)
			t = c->databases->db[i]->wipe.until_ms;
	return t;
}
