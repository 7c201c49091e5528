/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * replica.c: persistent and replicated databases, of which every active member has all (I6):
 * holding and applying commits (commit.c is the coordinator's part), and becoming equal.
 *
 * A file's content is named by (generation of its last commit, sequence number, tag of the
 * generation's members); all are in the file, and change in one transaction with the records. In
 * one generation a database is committed to by all its members or not at all, one commit after the
 * other and each with a higher sequence number, so equal names mean equal content. Of what cotdb
 * has not committed to the tag is a fingerprint of the records.
 *
 * When a generation begins, all STATE is known, and every member chooses the same content
 * (choose.c). Who has another one fetches the whole database from the first that has that one, and
 * prepares no commit until it is written: so nobody changes it meanwhile, and a commit waits. What
 * the file held and the new content does not have behind it is kept aside.
 *
 * STATE is told only when nothing is being written: it tells what the file holds.
 */
#include <errno.h>
#include <stdlib.h>
#include "daemon/core/internal.h"

#define PREPARED_BYTES (256UL << 20) /* held for others, all databases together */

/* Until COMMIT is delivered it may be declined, aborted, or dropped with its generation */
static const struct fsm_state prepared_states[] = {
	[PREPARED_NONE] = { "none", FSM_TO(PREPARED_WAITING) },
	[PREPARED_WAITING] = { "waiting", FSM_TO(PREPARED_CHECKING) | FSM_TO(PREPARED_HELD) |
					      FSM_TO(PREPARED_NONE) },
	[PREPARED_CHECKING] = { "checking", FSM_TO(PREPARED_HELD) | FSM_TO(PREPARED_NONE) },
	[PREPARED_HELD] = { "held", FSM_TO(PREPARED_APPLYING) | FSM_TO(PREPARED_NONE) },
	[PREPARED_APPLYING] = { "applying", FSM_TO(PREPARED_NONE) },
};

static void prepared_move(struct prepared *w, enum prepared_state to)
{
	fsm_check("prepared commit", prepared_states, w->state, to);
	w->state = to;
}

static void replica_is_in(struct core *c, struct db *db);

int replica_attach_status(const struct db *db)
{
	if (!db->replica.is_behind)
		return 0;
	return db->replica.is_lost ? -EUCLEAN : -EINPROGRESS;
}

void replica_opened(struct core *c, struct db *db)
{
	const struct core_content none = { 0 };
	struct replica *r = &db->replica;

	r->source = c->self;
	if (!db_is_replicated(db))
		return;
	c->ops->db_content(c->world, db->db_id, &r->content);
	c->ops->db_history(c->world, db->db_id, &r->past);
	if (content_is_same(&r->content, &none))
		return;
	/* Not served until the members have compared what they have. One that was opened behind our
	 * STATE is not in it: the view begins anew. */
	r->is_behind = true;
	r->source = CORE_UNKNOWN_PNN;
	if (c->view.n > 0)
		mcast_send_restart(c);
}

static void prepared_drop(struct core *c, struct prepared *w)
{
	prepared_move(w, PREPARED_NONE);
	c->prepared_bytes -= w->len;
	free(w->records);
	*w = (struct prepared){ .state = PREPARED_NONE };
}

void replica_closed(struct core *c, const struct db *db)
{
	(void)c;
	free(db->replica.prepared.records);
}

void replica_free_all(struct core *c)
{
	for (size_t i = 0; i < c->db_n; i++)
		replica_closed(c, c->db[i]);
}

static void replica_answer(struct core *c, uint32_t to, uint32_t db_id, uint64_t id, uint8_t type,
			   const char *text)
{
	struct packet p = {
		.type = type, .db_id = db_id, .id = id, .data = slice_of(text, strlen(text))
	};

	packet_send(c, to, &p);
}

/* ---- commits ---- */

static void prepared_decline(struct core *c, struct db *db, const char *why)
{
	struct prepared *w = &db->replica.prepared;

	replica_answer(c, w->coordinator, db->db_id, w->id, PACKET_DECLINED, why);
	prepared_drop(c, w);
}

static void prepared_hold(struct core *c, struct db *db)
{
	struct prepared *w = &db->replica.prepared;

	prepared_move(w, PREPARED_HELD);
	replica_answer(c, w->coordinator, db->db_id, w->id, PACKET_PREPARED, "");
}

/* This node has the database: may the records be stored? */
static void prepared_check(struct core *c, struct db *db)
{
	struct replica *r = &db->replica;
	struct prepared *w = &r->prepared;
	uint64_t seq_rsn;

	if (w->len == 0) {
		w->seq = r->content.seq;
		prepared_hold(c, db);
		return;
	}
	if (core_commit_read(slice_of(w->records, w->len), db->db_id, &w->seq, &seq_rsn) != 0) {
		prepared_decline(c, db, "malformed records");
		return;
	}
	if (w->seq <= r->content.seq) {
		prepared_decline(c, db, "the database has that sequence number already");
		return;
	}
	prepared_move(w, PREPARED_CHECKING);
	w->ticket = ++c->ticket;
	c->ops->commit_check(c->world, db->db_id, w->ticket, slice_of(w->records, w->len),
			     r->is_lost);
}

static void replica_prepare(struct core *c, uint32_t from, struct db *db, const struct packet *p)
{
	struct prepared *w = &db->replica.prepared;
	const char *why = NULL;

	if (w->state != PREPARED_NONE)
		why = "another commit to this database is under way";
	else if (p->data.len > PREPARED_BYTES - c->prepared_bytes)
		why = "too much waits to be committed";
	if (why != NULL) {
		replica_answer(c, from, db->db_id, p->id, PACKET_DECLINED, why);
		return;
	}
	prepared_move(w, PREPARED_WAITING);
	w->coordinator = from;
	w->id = p->id;
	w->is_whole = p->is_whole != 0;
	w->len = p->data.len;
	w->records = core_alloc(w->len + 1);
	if (w->len > 0)
		memcpy(w->records, p->data.p, w->len);
	c->prepared_bytes += w->len;
	/* a whole content is the way out when no member has a good copy */
	if (!db->replica.is_behind || (db->replica.is_lost && w->is_whole))
		prepared_check(c, db);
	else if (db->replica.is_lost)
		prepared_decline(c, db, "the database is not served: see cotdb status");
}

void core_commit_checked(struct core *c, uint32_t db_id, uint64_t ticket, int rc)
{
	struct db *db = db_get(c, db_id);
	struct prepared *w = db != NULL ? &db->replica.prepared : NULL;

	if (c->is_retired || w == NULL || w->state != PREPARED_CHECKING || w->ticket != ticket)
		return;
	if (rc == 0 || (rc == -EEXIST && w->is_whole)) /* then it does not matter what is there */
		prepared_hold(c, db);
	else
		prepared_decline(c, db,
				 rc == -EEXIST	 ? "the database has a newer record already"
				 : rc == -ENOSPC ? "a node's disk has no room for it"
						 : strerror(-rc));
	core_run(c);
}

/* What was promised to all is not here, or cannot be done: this node's content is not what the
 * others have. It comes back as another incarnation, and is given theirs. */
static void replica_failed(struct core *c, const struct db *db, enum reason why, const char *what)
{
	core_log(c, CORE_LOG_ERROR, "%s | db=%s", what, db->name);
	c->is_retired = true;
	c->ops->retire(c->world, why, what);
}

/* What is about to be applied is the first of its generation, or only notes that this one has
 * begun: what the file holds now goes into its past. So does the generation before this one, in
 * which this node was active, too: what a lost member alone has of that is not to come back (a
 * settled commit; commit.c). */
static void replica_note(struct core *c, struct db *db)
{
	const struct core_epoch before = { c->before_generation, c->before_tag, CORE_EPOCH_ALL };
	struct replica *r = &db->replica;

	r->coming_past = r->past;
	if (r->is_lost) {
		/* A backup takes the place of what nobody has here. Who comes with that later has
		 * something else, and keeps a copy; so does this node, of an older one that it has.
		 */
		r->coming_past.n = 0;
		if (!r->content.is_damaged &&
		    !content_covers(&r->coming, &r->coming_past, &r->content))
			c->ops->transfer_keeps(c->world, db->db_id);
		c->ops->history_note(c->world, db->db_id, r->coming.generation, r->coming.tag,
				     &r->coming_past);
		return;
	}
	if (r->coming.generation == r->content.generation && r->coming.tag == r->content.tag)
		return;
	history_next(&r->coming_past, &r->content);
	if (before.generation != 0)
		history_add(&r->coming_past, before);
	/* what came from elsewhere without a sequence number keeps its name until somebody commits
	 */
	if (r->coming.seq == 0 && r->content.generation == 0 && r->content.tag != 0)
		r->coming = r->content;
	c->ops->history_note(c->world, db->db_id, r->coming.generation, r->coming.tag,
			     &r->coming_past);
}

void replica_decided(struct core *c, uint32_t coordinator, struct db *db, uint64_t id)
{
	struct prepared *w = &db->replica.prepared;

	if (w->state != PREPARED_HELD || w->coordinator != coordinator || w->id != id) {
		replica_failed(c, db, REASON_ENGINE_RESTARTING,
			       "a commit was decided that this node does not hold");
		return;
	}
	prepared_move(w, PREPARED_APPLYING);
	w->ticket = ++c->ticket;
	c->writing_n++;
	db->replica.coming =
	    (struct core_content){ c->active_generation, c->active_tag, w->seq, false, true };
	replica_note(c, db);
	c->ops->commit_apply(c->world, db->db_id, w->ticket, &db->replica.coming,
			     slice_of(w->records, w->len), w->is_whole);
}

/* Files say now what has been decided: a view that waited for that may hear it */
static void replica_written(struct core *c)
{
	if (--c->writing_n > 0 || !c->view.owes_state)
		return;
	c->view.owes_state = false;
	mcast_send_state(c);
}

void core_commit_applied(struct core *c, uint32_t db_id, uint64_t ticket, int rc)
{
	struct db *db = db_get(c, db_id);
	struct prepared *w = db != NULL ? &db->replica.prepared : NULL;

	if (c->is_retired || w == NULL || w->state != PREPARED_APPLYING || w->ticket != ticket)
		return;
	if (rc != 0) {
		replica_failed(c, db, store_reason(rc), "a commit cannot be written");
		return;
	}
	db->replica.content = db->replica.coming;
	db->replica.past = db->replica.coming_past;
	replica_answer(c, w->coordinator, db_id, w->id, PACKET_APPLIED, "");
	prepared_drop(c, w);
	if (db->replica.is_lost)
		replica_is_in(c, db);
	replica_written(c);
	core_run(c);
}

/* ---- becoming equal ---- */

static void replica_is_in(struct core *c, struct db *db)
{
	struct replica *r = &db->replica;
	bool was_behind = r->is_behind;

	r->is_behind = r->is_lost = false;
	r->awaited = (struct core_awaited){ 0 };
	r->source = c->self;
	if (!was_behind)
		return;
	c->ops->attached(c->world, db->db_id, 0);
	if (r->prepared.state == PREPARED_WAITING)
		prepared_check(c, db);
}

static void replica_fetch(struct core *c, struct db *db, uint32_t source)
{
	struct packet p = { .type = PACKET_PULL, .db_id = db->db_id };
	struct replica *r = &db->replica;

	r->is_behind = true;
	r->is_lost = false;
	r->source = source;
	if ((db->flags & DB_PERSISTENT) != 0)
		r->awaited = (struct core_awaited){ r->coming, source };
	r->cookie = p.cookie = (uint64_t)c->active_generation << 32 | (uint32_t)++c->ticket;
	core_log(c, CORE_LOG_NOTICE,
		 "a database is fetched from another node | db=%s node=%s(%u) mine=%u.%llu%s "
		 "its=%u.%llu",
		 db->name, node_name(c, source), source, r->content.generation,
		 (unsigned long long)r->content.seq, r->content.is_damaged ? " (damaged)" : "",
		 r->coming.generation, (unsigned long long)r->coming.seq);
	packet_send(c, source, &p);
}

static void replica_lose(struct core *c, struct db *db, const struct core_awaited *awaited)
{
	struct replica *r = &db->replica;

	r->is_behind = r->is_lost = true;
	r->source = CORE_UNKNOWN_PNN;
	if (content_is_named(&awaited->content)) {
		r->awaited = *awaited;
		core_log(
		    c, CORE_LOG_ERROR,
		    "a database is not served: what counts was on a node that is not here | db=%s "
		    "node=%s(%u) its=%u.%llu mine=%u.%llu",
		    db->name, node_name(c, awaited->source), awaited->source,
		    awaited->content.generation, (unsigned long long)awaited->content.seq,
		    r->content.generation, (unsigned long long)r->content.seq);
	} else {
		core_log(c, CORE_LOG_ERROR,
			 "a database is not served: no node has a good copy of it | db=%s",
			 db->name);
	}
	c->ops->attached(c->world, db->db_id, -EUCLEAN);
}

static void replica_compare(struct core *c, struct db *db, uint32_t newest)
{
	struct replica *r = &db->replica;
	struct choice x;

	if (!choose(c, db, newest, &x) || (r->is_behind && !choose_is_told(c, db))) {
		replica_lose(c, db, &x.awaited);
		return;
	}
	r->coming = x.content;
	r->coming_past = x.past;
	if (!content_is_same(&r->content, &r->coming)) {
		replica_fetch(c, db, x.source);
		return;
	}
	r->content = r->coming; /* with what others know of it */
	r->past = r->coming_past;
	replica_is_in(c, db);
}

void replica_activate(struct core *c)
{
	uint32_t newest = 0;

	for (size_t i = 0; i < c->view.n; i++) {
		const struct member *m = &c->view.member[i];

		if (m->is_planned && m->active_generation > newest)
			newest = m->active_generation;
	}
	for (size_t i = 0; i < c->db_n; i++) {
		struct db *db = c->db[i];

		if (!db_is_replicated(db))
			continue;
		if (db->replica.prepared.state != PREPARED_NONE)
			prepared_drop(c, &db->replica.prepared);
		replica_compare(c, db, newest);
	}
}

/* ---- the whole database on its way ---- */

/* All of it is here and is about to be written. What the file holds, and what comes does not, is
 * not lost with it. */
static void replica_write(struct core *c, struct db *db)
{
	struct replica *r = &db->replica;

	r->is_writing = true;
	c->writing_n++;
	c->ops->history_note(c->world, db->db_id, r->coming.generation, r->coming.tag,
			     &r->coming_past);
	if (r->content.is_damaged || content_covers(&r->coming, &r->coming_past, &r->content))
		return;
	core_log(
	    c, CORE_LOG_WARNING,
	    "what this node has of a database is not among what replaces it, and is kept aside "
	    "| db=%s mine=%u.%llu its=%u.%llu",
	    db->name, r->content.generation, (unsigned long long)r->content.seq,
	    r->coming.generation, (unsigned long long)r->coming.seq);
	c->ops->transfer_keeps(c->world, db->db_id);
}

int core_transfer_part(struct core *c, uint32_t db_id, uint32_t to, uint64_t cookie,
		       struct slice part, bool is_last)
{
	struct packet p = { .type = PACKET_PART,
			    .db_id = db_id,
			    .cookie = cookie,
			    .is_last = is_last,
			    .data = part };

	if (c->is_retired || cookie >> 32 != c->active_generation)
		return -ESTALE;
	packet_send(c, to, &p);
	core_run(c);
	return 0;
}

static void replica_part(struct core *c, uint32_t from, struct db *db, const struct packet *p)
{
	struct replica *r = &db->replica;

	/* STATE has told what the file holds until the next generation, which asks anew */
	if (!r->is_behind || r->is_writing || r->source != from || r->cookie != p->cookie ||
	    c->view.fsm.state != CORE_VIEW_ACTIVE)
		return;
	if (p->is_last != 0)
		replica_write(c, db);
	c->ops->transfer_receive(c->world, db->db_id, p->cookie, p->data, p->is_last != 0);
}

void core_transfer_written(struct core *c, uint32_t db_id, uint64_t cookie, int rc)
{
	struct db *db = db_get(c, db_id);
	struct replica *r = db != NULL ? &db->replica : NULL;

	if (c->is_retired || r == NULL || !r->is_writing || r->cookie != cookie)
		return;
	if (rc != 0) {
		replica_failed(c, db, store_reason(rc),
			       "a database of the cluster cannot be written here");
		return;
	}
	r->is_writing = false;
	r->content = r->coming;
	r->past = r->coming_past;
	core_log(c, CORE_LOG_NOTICE,
		 "a database has come from another node | db=%s content=%u.%llu", db->name,
		 r->content.generation, (unsigned long long)r->content.seq);
	replica_is_in(c, db);
	replica_written(c);
	c->ops->status_changed(c->world);
	core_run(c);
}

/* ---- packets ---- */

void replica_packet(struct core *c, uint32_t from, const struct packet *p)
{
	struct db *db = db_get(c, p->db_id);
	struct prepared *w = &db->replica.prepared;

	if (!db_is_replicated(db)) {
		replica_answer(c, from, p->db_id, p->id, PACKET_DECLINED,
			       "the database is volatile");
		return;
	}
	switch (p->type) {
	case PACKET_PREPARE:
		replica_prepare(c, from, db, p);
		break;
	case PACKET_ABORT:
		if (w->state != PREPARED_NONE && w->state != PREPARED_APPLYING &&
		    w->coordinator == from && w->id == p->id)
			prepared_drop(c, w);
		break;
	case PACKET_PULL:
		if (!db->replica.is_behind)
			c->ops->transfer_send(c->world, p->db_id, from, p->cookie);
		break;
	case PACKET_PART:
		replica_part(c, from, db, p);
		break;
	default:
		break;
	}
}
