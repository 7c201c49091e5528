/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * detach.c: the end of a volatile database, on all nodes at once.
 *
 *   DETACH  one node asks, for a client
 *   VOTE    each active member reports whether the database is free there: no process has it open,
 *           and none will open it before an ATTACH that follows
 *
 * With the last vote (ballot.c) each member closes the database, at the same place among all messages. An
 * attach that is delivered before that ends the question.
 *
 * During a recovery every member votes no: records are being reported to lmasters, where requests
 * of clients that are gone wait for the last report, and would be settled in a closed database.
 *
 * When the database is closed the members begin a new view. Packets about it may be on their way
 * (R1 would keep them, for a database that is about to be attached): until the next generation they
 * are dropped, here and at every other member, and then as all of an old one.
 *
 * So it can be attached again at any time; the order of the messages decides. What a client asks of
 * it before the next generation waits for that: no record of the new database can come to be in the
 * old one's generation, in which others may still move.
 *
 * One limit: a member that is cut off just then may be the only one that has all votes. When they
 * meet, the others still have the database and it gets it anew, empty. No process has it open
 * (all members have reported that); the records are those that the others have, and DETACH can be
 * asked for again.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include "db.h"

int core_detach(struct core *c, uint32_t db_id)
{
	const struct db *db = db_get(c, db_id);

	if (db == NULL)
		return -ENOENT;
	if (db_is_replicated(db))
		return -EINVAL;
	if (!ballot_may_begin(c))
		return -EAGAIN;
	ballot_ask(c, MCAST_DETACH, db_id, ++c->databases->detach_number);
	return -EINPROGRESS;
}

static void detach_told(struct core *c, struct pnn asker, uint32_t db_id, int status,
			struct pnn pnn, const char *why)
{
	if (node_is_self(c, asker))
		c->ops->detached(c->world, db_id, status, pnn, why);
}

/* It will not be */
static void detach_end(struct core *c, struct db *db, int status, struct pnn pnn, const char *why)
{
	db->detach.is_open = false;
	detach_told(c, db->detach.asker, db->db_id, status, pnn, why);
}

/* Does this node agree? Else why not */
static bool detach_is_possible(struct core *c, uint32_t db_id, char *why, size_t size)
{
	if (c->is_recovering) {
		snprintf(why, size, "a recovery is in progress" CORE_VOTE_LATER);
		return false;
	}
	return c->ops->db_is_free(c->world, db_id, why, size);
}

void detach_asked(struct core *c, const struct question *q)
{
	char why[CORE_NAME_SIZE] = "";
	struct ballot ballot;
	int rc = ballot_begin(c, q, &ballot);
	bool is_free;

	if (rc != 0) {
		detach_told(c, q->asker, q->db_id, rc, q->asker, "");
		return;
	}
	db_get(c, q->db_id)->detach = ballot;
	if (!view_member(c, c->self)->is_planned)
		return;
	is_free = detach_is_possible(c, q->db_id, why, sizeof(why));
	ballot_vote(c, MCAST_VOTE, q->db_id, &ballot, is_free, why);
}

static void detach_close(struct core *c, struct db *db)
{
	size_t i = db_index(c, db);

	parts_db_closed(c, db);
	c->databases->detached_id = db->db_id;
	c->databases->detached_generation = c->active.generation;
	c->ops->db_close(c->world, db->db_id);
	memmove(&c->databases->db[i], &c->databases->db[i + 1],
		(c->databases->n - i - 1) * sizeof(c->databases->db[0]));
	c->databases->n--;
	core_log(c, CORE_LOG_NOTICE, "database detached | db=%s id=0x%08x asked_by=%s", db->name,
		 db->db_id, node_label(c, db->detach.asker).text);
	db_free(db);
}

void detach_voted(struct core *c, const struct question *vote)
{
	struct db *db = db_get(c, vote->db_id);
	enum ballot_result result =
	    db != NULL ? ballot_count(c, &db->detach, vote) : BALLOT_GOES_ON;

	if (result == BALLOT_NO)
		detach_end(c, db, -EBUSY, vote->from->pnn, vote->why);
	if (result != BALLOT_YES)
		return;
	detach_close(c, db);
	detach_told(c, vote->asker, vote->db_id, 0, vote->asker, "");
	view_restart(c, "a database was detached");
}

void detach_attach_in(struct core *c, struct db *db, struct pnn from)
{
	if (db->detach.is_open)
		detach_end(c, db, -EBUSY, from, "a client is attaching it");
}

void detach_forget(struct core *c)
{
	for (size_t i = 0; i < c->databases->n; i++)
		if (c->databases->db[i]->detach.is_open)
			detach_end(c, c->databases->db[i], -EAGAIN, c->self, "");
}

bool detach_is_past(const struct core *c, const struct packet *p)
{
	return packet_is_of_generation(p->type) && p->type != PACKET_DONE &&
	       p->db_id == c->databases->detached_id &&
	       p->generation == c->databases->detached_generation;
}
