/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * commit.c: commits of this node's clients to persistent and replicated databases (I6), as their
 * coordinator; replica.c is the member's part.
 *
 *   WAITING    for quorum and a view in which all is agreed; PAUSED: for the next attempt
 *   PREPARING  PREPARE with the records goes to every active member (commit_prepare.c); each
 *              answers PREPARED when it holds them and may store them.
 *   ABORTING   one has DECLINED, or not answered in time. Members store what they hold if this node
 *              is lost (finish.c), so the client is refused only when all have answered ABORTED.
 *   DECIDED    all have prepared, and were sent DECIDED. Each member stores the records, and
 *              answers APPLIED when they are on its disk.
 *
 * If the database's floor has to rise first (floor.c), the prepared commit is aborted, and begins
 * again after an empty one. Preparing it has shown that the members have space, which they do not
 * check for an empty commit, and keeps a refused commit from raising the floor.
 *
 * The decision counts only where it arrives before a change of the view. Members that have missed it
 * catch up before the next generation begins (replica_promise()).
 *
 * A change of the view before all have applied leaves open whether a member that is not here any
 * more has. Those that stay compare what they have (STATE is told when all that was delivered is in
 * the files) and become equal. Then the commit is settled: an empty commit of the new generation
 * notes that generation in every file. From then on a file of the old one, with or without the
 * commit, is older than any of those, and cannot bring back what the client is about to find
 * missing. Only now it is told COMMIT_VIEW_CHANGED, and finds in its own file whether the commit
 * has happened.
 *
 * When the client goes before the decision, the commit is aborted. After it nothing can be called
 * off, and until the end nobody can tell by a sequence number whether it has happened. So until
 * then the client is still told to exist (core_is_committing): whoever waits for a lock that it
 * held would otherwise read the old number, commit with the next one, be refused, find that number
 * in its file, and take the dead client's commit for its own.
 *
 * That is not enough when the whole node is lost, or where Samba asks the kernel instead. So a
 * commit is not refused while this node holds another one, and one that was overtaken raises the
 * sequence number once more before its client is told: it finds one that is not its own, and fails.
 * (A commit that was decided is held by this node, or is in its file: all had to prepare it.) The
 * same goes for one that is to be settled, when members have become equal with a content that it is
 * not in. One that was not decided when the view changes has not happened, and begins anew.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include "floor.h"
#include "lib/payload.h"

#define COMMIT_RETRY_MS	 20
#define COMMIT_ORPHAN_MS 60000 /* so long a client that is gone is told to exist */

static const char overtaken[] = "another commit came before it";

void commit_sequence_encode(const struct core *c, struct writer *w, uint64_t seq, uint64_t rsn)
{
	uint8_t value[RECORD_HEADER_SIZE + sizeof(seq)] = { 0 };

	memcpy(value, &rsn, 8);
	memcpy(value + 8, &c->self.v, 4);
	memcpy(value + RECORD_HEADER_SIZE, &seq, sizeof(seq));
	ctdb_rec_data_encode(
	    w, &(struct ctdb_rec_data){ .key = slice_of(SEQUENCE_KEY, sizeof(SEQUENCE_KEY)),
					.data = slice_of(value, sizeof(value)) });
}

void commit_end(struct core *c, struct commit *m, int status, const char *text)
{
	ASSERT(I6, status != 0 || m->is_orphan ||
		       (m->fsm.state == COMMIT_DECIDED && m->answered.n == c->active.n));
	ASSERT(I6, m->fsm.state != COMMIT_ABORTING || m->answered.n == c->active.n);
	ASSERT(I9, status != 0 || m->is_orphan || floor_allows_answer(c, db_get(c, m->db_id)));
	commit_move(c, m, COMMIT_ENDED,
		    m->is_orphan  ? "its client is gone"
		    : status == 0 ? "all members have stored it"
				  : text);
	LIST_REMOVE(m, link);
	db_get(c, m->db_id)->count.commits += status == 0 && !m->is_orphan;
	if (m->is_orphan)
		message_client_gone(c, m->client);
	else
		c->ops->committed(c->world, m->client, m->reqid, status, text);
	free(m->records);
	free(m);
}

static void commit_tell(struct core *c, const struct commit *m, uint8_t type)
{
	const struct packet p = { .type = type, .db_id = m->db_id, .id = m->id };

	for (size_t i = 0; i < c->active.n; i++)
		packet_send(c, c->active.inc[i].pnn, &p);
}

static const struct replica *commit_replica(const struct core *c, const struct commit *m)
{
	return db_get(c, m->db_id)->replica;
}

/* This node holds another commit to the database, or is being sent others: they may be in the file
 * soon */
static bool commit_is_blocked(const struct core *c, const struct commit *m)
{
	const struct replica *r = commit_replica(c, m);
	const bool is_held = m->aim.state != COMMIT_SETTLES && commit_meets_another(c, m);

	return (is_held || (r->is_behind && !r->is_lost)) && !m->is_whole;
}

/* To be settled: the number that its client would take for its own is another's. Members may have
 * become equal with a content that this commit is not in. */
static bool commit_is_overtaken(const struct core *c, const struct commit *m)
{
	const struct replica *r = commit_replica(c, m);

	return m->aim.state == COMMIT_SETTLES && !m->is_whole && r->content.seq == m->seq &&
	       (m->decided.generation == 0 || !content_covers(&r->content, &r->past, &m->decided));
}

/* Not all nodes at the same time */
static void commit_retry(struct core *c, struct commit *m, const char *cause)
{
	commit_move(c, m, COMMIT_PAUSED, cause);
	m->retry_ms = core_now(c) + COMMIT_RETRY_MS + c->self.v % COMMIT_RETRY_MS;
}

/* Its records are the next sequence number alone, from now on */
static void commit_raise(struct core *c, struct commit *m)
{
	struct ctdb_rec_buffer b = { .db_id = m->db_id, .count = 1 };
	struct writer w = writer_of(m->records, m->size); /* which held that record among others */

	ctdb_rec_buffer_encode(&w, &b);
	commit_sequence_encode(c, &w, m->seq + 1, ++m->seq_rsn);
	m->len = w.len;
	commit_aim_at(c, m, COMMIT_RAISES, overtaken);
}

/* A view outlasts its quorum if no other engine was among the nodes that are gone. Those may go on without this one. */
bool commit_may_begin(const struct core *c)
{
	return c->is_active && c->view->fsm.state == CORE_VIEW_ACTIVE && c->view->is_quorate &&
	       !c->is_frozen;
}

/* Its sequence number was counted from one that the database no longer has */
static bool commit_is_outdated(const struct core *c, const struct commit *m)
{
	const struct replica *r = commit_replica(c, m);

	if (m->aim.state == COMMIT_RAISES)
		return r->is_lost || r->content.seq != m->seq;
	/* A whole content that has waited for the floor */
	return m->aim.state == COMMIT_STORES && m->is_whole && m->id != 0 &&
	       (r->is_behind || r->content.seq != m->replaced_seq);
}

/* Whether its client has read a commit that was never acknowledged, and that a transfer has dropped since. As with an
 * overtaken commit, the engine disconnects Samba instead of passing on the refusal (commit_cause()).
 * Clients read the file themselves, so only the sequence number shows what they read. Samba's transaction lock keeps
 * other commits from reaching that number again; a diverged version that has it goes unnoticed
 * (doc/design/transactions.md). */
static bool commit_has_lost_base(const struct core *c, const struct commit *m)
{
	const struct replica *r = commit_replica(c, m);

	return m->aim.state == COMMIT_STORES && !m->is_whole && !commit_is_blocked(c, m) &&
	       m->seq - 1 > r->content.seq && m->seq - 1 <= r->dropped_seq;
}

/* Begins it if the view allows; it may wait for that */
void commit_begin(struct core *c, struct commit *m)
{
	if (!commit_may_begin(c))
		return;
	if (commit_is_outdated(c, m)) {
		commit_end(c, m, COMMIT_REFUSED, overtaken);
		return;
	}
	if (commit_has_lost_base(c, m)) {
		commit_end(c, m, COMMIT_REFUSED,
			   "the database was replaced by another node's version meanwhile");
		return;
	}
	if (m->aim.state == COMMIT_SETTLES && commit_replica(c, m)->is_lost) {
		/* no file to note it in, and nobody who reads one */
		commit_end(c, m, COMMIT_VIEW_CHANGED,
			   "the view has changed, and no node has an intact replica");
		return;
	}
	/* What this node would decline is not even sent: the sessions have a limit, too */
	if (commit_is_blocked(c, m) ||
	    (!m->is_whole && m->len > PREPARED_BYTES - c->replicas->prepared_bytes)) {
		commit_retry(c, m, "another commit or a transfer is in progress");
		return;
	}
	if (commit_is_overtaken(c, m))
		commit_raise(c, m);
	commit_prepare(c, m);
}

/* Before and after the empty commit */
static void commit_rewind(struct core *c, struct commit *m, const char *cause)
{
	commit_move(c, m, COMMIT_WAITING, cause);
	m->until_ms = core_now(c) + COMMIT_TIMEOUT(c);
}

static void commit_open(struct core *c, struct commit *m)
{
	commit_rewind(c, m, m->why);
	if (!commit_may_begin(c))
		return;
	commit_aim_at(c, m, COMMIT_OPENS, m->why);
	commit_prepare(c, m);
}

/* No member will store this attempt */
static void commit_aborted(struct core *c, struct commit *m)
{
	const bool is_overtaken = commit_replica(c, m)->content.seq == m->seq;

	if (m->aim.state == COMMIT_SETTLES) {
		commit_retry(c, m, m->why);
	} else if (m->status == 0 && !m->is_orphan) {
		commit_open(c, m);
	} else if (m->is_orphan || m->is_whole || (!is_overtaken && !commit_is_blocked(c, m))) {
		commit_end(c, m, m->status, m->aim.state == COMMIT_RAISES ? overtaken : m->why);
	} else {
		commit_retry(c, m, m->why);
		/* Again, if it is raising already: what is there may have a higher rsn */
		if (is_overtaken)
			commit_raise(c, m);
	}
}

static void commit_abort(struct core *c, struct commit *m, int status, const char *why)
{
	m->status = status;
	snprintf(m->why, sizeof(m->why), "%s", why);
	node_set_clear(&m->answered);
	commit_move(c, m, COMMIT_ABORTING, why);
	commit_tell(c, m, PACKET_ABORT);
}

void commit_refuse(struct core *c, uint64_t client, uint32_t reqid, const char *why)
{
	c->ops->committed(c->world, client, reqid, COMMIT_REFUSED, why);
}

/* Takes nothing. NULL: the client was refused */
struct commit *commit_new(struct core *c, uint64_t client, uint32_t reqid, uint32_t db_id)
{
	const struct db *db = db_get(c, db_id);
	struct commit *m;

	if (db == NULL || !db_is_replicated(db)) {
		commit_refuse(c, client, reqid,
			      "not a persistent or replicated database that is attached");
		return NULL;
	}
	LIST_EACH (other, &c->replicas->commits, link) {
		if (other->client != client && (other->db_id != db_id || other->is_orphan))
			continue;
		commit_refuse(
		    c, client, reqid,
		    "another commit of this connection or to this database is in progress");
		return NULL;
	}
	m = core_alloc(sizeof(*m));
	m->client = client;
	m->reqid = reqid;
	m->db_id = db_id;
	m->until_ms = core_now(c) + COMMIT_TIMEOUT(c);
	m->push_number = c->records->push_number;
	LIST_INSERT_HEAD(&c->replicas->commits, m, link);
	return m;
}

void core_commit(struct core *c, uint64_t client, uint32_t reqid, uint32_t db_id,
		 struct slice records)
{
	struct commit *m;
	uint64_t seq, seq_rsn;

	if (c->is_retired)
		return;
	if (records.len > CORE_MAX_COMMIT ||
	    core_commit_read(records, db_id, &seq, &seq_rsn) != 0) {
		commit_refuse(c, client, reqid,
			      "malformed records, or no new sequence number among them");
		return;
	}
	m = commit_new(c, client, reqid, db_id);
	if (m == NULL)
		return;
	m->seq = seq;
	m->seq_rsn = seq_rsn;
	m->records = core_alloc(records.len);
	m->len = m->size = records.len;
	memcpy(m->records, records.p, records.len);
	commit_begin(c, m);
	core_run(c);
}

static void commit_note(const struct core *c, struct commit *m)
{
	if (m->aim.state == COMMIT_OPENS)
		return;
	m->decided = (struct core_content){ .generation = c->active.generation,
					    .tag = c->active.tag,
					    .seq = m->seq };
}

/* ---- what members answer ---- */

static void commit_decide(struct core *c, struct commit *m)
{
	commit_move(c, m, COMMIT_DECIDED, "all members hold it");
	node_set_clear(&m->answered);
	if (c->view->fsm.state == CORE_VIEW_ACTIVE) {
		commit_note(c, m);
		commit_tell(c, m, PACKET_DECIDED);
	}
}

static void commit_go_on(struct core *c, struct commit *m)
{
	commit_spread(c, m);
	if (!m->is_spread || m->answered.n < c->active.n)
		return;
	if (m->aim.state == COMMIT_STORES && floor_must_rise(c, db_get(c, m->db_id)))
		commit_abort(c, m, 0, "the floor has to rise first");
	else
		commit_decide(c, m);
}

void commit_pushed(struct core *c)
{
	LIST_EACH (m, &c->replicas->commits, link)
		if (m->fsm.state == COMMIT_PREPARING)
			commit_go_on(c, m);
}

static void commit_answer(struct core *c, struct commit *m)
{
	if (m->aim.state == COMMIT_OPENS) {
		db_get(c, m->db_id)->replica->is_opened = true;
		commit_rewind(c, m, "the floor has risen");
		commit_begin(c, m);
		return;
	}
	if (m->aim.state == COMMIT_RAISES)
		commit_end(c, m, COMMIT_REFUSED, overtaken);
	else
		commit_end(c, m, m->aim.state == COMMIT_SETTLES ? COMMIT_VIEW_CHANGED : 0,
			   "the view has changed: the database's sequence number shows whether it "
			   "was committed");
}

void commit_floor_raised(struct core *c, const struct db *db)
{
	LIST_EACH (m, &c->replicas->commits, link)
		if (m->db_id == db->db_id && commit_awaits_floor(c, m))
			commit_answer(c, m);
}

static enum commit_state state_for_answer(uint8_t type)
{
	if (type == PACKET_APPLIED)
		return COMMIT_DECIDED;
	return type == PACKET_ABORTED ? COMMIT_ABORTING : COMMIT_PREPARING;
}

void commit_packet(struct core *c, struct pnn from, const struct packet *p)
{
	struct commit *m = LIST_FIRST(&c->replicas->commits);
	char text[sizeof(m->why)];

	while (m != NULL && (m->id != p->id || m->db_id != p->db_id))
		m = LIST_NEXT(m, link);
	if (m == NULL || m->fsm.state != state_for_answer(p->type) ||
	    node_set_has(&m->answered, from))
		return;
	if (p->type == PACKET_DECLINED) {
		size_t len = p->data.len < sizeof(text) ? p->data.len : sizeof(text) - 1;

		memcpy(text, p->data.p, len);
		text[len] = '\0';
		commit_abort(c, m,
			     strcmp(text, DECLINED_FULL) == 0 ? COMMIT_TOO_LARGE : COMMIT_REFUSED,
			     text);
		return;
	}
	node_set_add(&m->answered, from);
	if (m->fsm.state == COMMIT_PREPARING) {
		commit_go_on(c, m);
	} else if (m->answered.n < c->active.n) {
		return;
	} else if (m->fsm.state == COMMIT_ABORTING) {
		commit_aborted(c, m);
	} else {
		m->stored_ms = core_now(c);
		if (floor_follow(c, db_get(c, m->db_id)))
			commit_answer(c, m);
	}
}

/* ---- ends ---- */

/* Whether a member of the old generation may have stored it. A whole content is not tried again: its sequence number
 * may be out of date. */
static bool commit_needs_settling(const struct commit *m)
{
	return m->aim.state != COMMIT_RAISES && m->aim.state != COMMIT_OPENS && commit_is_sent(m) &&
	       (m->fsm.state == COMMIT_DECIDED || m->is_whole);
}

/* A new generation: what was begun in the old one is over, and to be settled */
void commit_activate(struct core *c)
{
	LIST_EACH (m, &c->replicas->commits, link) {
		bool needs_settling = commit_needs_settling(m);

		commit_move(c, m, COMMIT_WAITING, "a new generation has begun");
		if (m->is_orphan && !needs_settling && m->aim.state != COMMIT_SETTLES) {
			commit_end(c, m, 0, "");
			continue;
		}
		if (needs_settling) {
			m->len = 0;
			commit_aim_at(c, m, COMMIT_SETTLES, "a new generation has begun");
		}
		commit_begin(c, m);
	}
}

void commit_client_gone(struct core *c, uint64_t client)
{
	LIST_EACH (m, &c->replicas->commits, link) {
		if (m->client != client)
			continue;
		m->is_orphan = true;
		m->orphan_until_ms = core_now(c) + COMMIT_ORPHAN_MS;
		if (m->aim.state == COMMIT_SETTLES || m->fsm.state == COMMIT_ABORTING ||
		    (m->fsm.state == COMMIT_DECIDED && m->aim.state != COMMIT_OPENS))
			continue;
		if (commit_is_sent(m) && m->fsm.state != COMMIT_DECIDED)
			commit_abort(c, m, COMMIT_REFUSED, "its client is gone");
		else
			commit_end(c, m, 0, "");
	}
}

bool core_is_committing(const struct core *c, uint64_t client)
{
	uint64_t now_ms = c->ops->now_ms(c->world);

	LIST_EACH (m, &c->replicas->commits, link)
		if (m->client == client)
			return !m->is_orphan || now_ms < m->orphan_until_ms;
	return false;
}

static uint64_t commit_due(const struct core *c, const struct commit *m)
{
	if (m->fsm.state == COMMIT_WAITING && commit_may_begin(c))
		return 0; /* quorum is back */
	if (m->fsm.state == COMMIT_PAUSED)
		return m->retry_ms;
	if (m->fsm.state == COMMIT_DECIDED || m->fsm.state == COMMIT_ABORTING ||
	    (m->fsm.state == COMMIT_WAITING && m->aim.state != COMMIT_STORES))
		return UINT64_MAX;
	return m->until_ms;
}

void commit_tick(struct core *c)
{
	LIST_EACH (m, &c->replicas->commits, link) {
		if (commit_due(c, m) > core_now(c))
			continue;
		if (commit_is_sent(m))
			commit_abort(c, m, COMMIT_TIMED_OUT,
				     "a node did not answer in time, and nothing was committed");
		else if (m->fsm.state == COMMIT_PAUSED) {
			commit_move(c, m, COMMIT_WAITING, "the pause is over");
			commit_begin(c, m);
		} else if (commit_may_begin(c))
			commit_begin(c, m);
		else if (commit_is_blocked(c, m) || commit_replica(c, m)->content.seq == m->seq)
			m->until_ms =
			    core_now(c) +
			    COMMIT_TIMEOUT(c); /* whether it happened cannot be told yet */
		else
			commit_end(c, m, COMMIT_TIMED_OUT,
				   "the cluster did not become active in time");
	}
}

uint64_t commit_deadline(const struct core *c)
{
	uint64_t t = UINT64_MAX;

	LIST_EACH (m, &c->replicas->commits, link)
		if (commit_due(c, m) < t)
			t = commit_due(c, m);
	return t;
}

void commit_free(struct core *c)
{
	LIST_EACH (m, &c->replicas->commits, link) {
		free(m->records);
		free(m);
	}
}
