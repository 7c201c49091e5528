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
 * (choose.c). Who has another one fetches the whole database from the first that has that one (transfer.c), and
 * prepares no commit until it is written: so nobody changes it meanwhile, and a commit waits. What
 * the file held and the new content does not have behind it is kept aside.
 *
 * STATE is told only when nothing is being written: it tells what the file holds. A decision that the view's change has
 * overtaken may have reached only some members. The others still hold that commit, and see from the choice that it was
 * decided. They store it before they accept the plan, so that no client of the new generation finds it missing.
 * If none of them has heard of a decision, finish.c says whether they store it.
 */
#include <errno.h>
#include <stdlib.h>
#include "floor.h"

/* Until the decision has come it may be declined, aborted, or dropped with its generation */
static const struct fsm_state prepared_states[] = {
	[PREPARED_NONE] = { "none", FSM_TO(PREPARED_COMING) },
	[PREPARED_COMING] = { "coming", FSM_TO(PREPARED_WAITING) | FSM_TO(PREPARED_NONE) },
	[PREPARED_WAITING] = { "waiting", FSM_TO(PREPARED_CHECKING) | FSM_TO(PREPARED_HELD) |
					      FSM_TO(PREPARED_NONE) },
	[PREPARED_CHECKING] = { "checking", FSM_TO(PREPARED_HELD) | FSM_TO(PREPARED_NONE) },
	[PREPARED_HELD] = { "held", FSM_TO(PREPARED_APPLYING) | FSM_TO(PREPARED_NONE) },
	[PREPARED_APPLYING] = { "applying", FSM_TO(PREPARED_NONE) },
};

static void prepared_invariant(const void *owner, const struct fsm *f)
{
	const struct replica *r = FSM_OBJECT(f, struct replica, prepared.fsm);
	const struct prepared *w = &r->prepared;

	(void)owner;
	if (f->state == PREPARED_NONE || f->state == PREPARED_COMING)
		return;
	ASSERT(I6, w->has_len == w->len);
	if (f->state == PREPARED_WAITING)
		return;
	/* All members apply it to the same version, or it replaces whatever they have */
	ASSERT(I6, !r->is_behind || (r->is_lost && w->is_whole));
	ASSERT(I6, w->len == 0 || w->seq > r->content.seq);
}

static const struct fsm_type prepared_fsm = { "prepared commit", prepared_states, CORE_LOG_DEBUG,
					      prepared_invariant };

static void prepared_move(struct core *c, struct db *db, enum prepared_state to, const char *cause)
{
	struct prepared *w = &db->replica->prepared;

	CORE_MOVE(c, &prepared_fsm, &w->fsm, to, "%s | db=%s coordinator=%s id=%llu", cause,
		  db->name, node_name(c, w->coordinator), (unsigned long long)w->id);
}

int replica_attach_status(const struct db *db)
{
	if (!db->replica->is_behind)
		return 0;
	return db->replica->is_lost ? -EUCLEAN : -EINPROGRESS;
}

void replica_opened(struct core *c, struct db *db)
{
	const struct core_content none = { 0 };
	struct replica *r = core_alloc(sizeof(*r));

	db->replica = r;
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
	r->source = PNN_UNKNOWN;
	if (c->view->n > 0)
		mcast_send_restart(c);
}

static void prepared_drop(struct core *c, struct db *db, const char *cause)
{
	struct prepared *w = &db->replica->prepared;

	prepared_move(c, db, PREPARED_NONE, cause);
	c->replicas->prepared_bytes -= w->len;
	free(w->records);
	*w = (struct prepared){ .fsm = w->fsm };
}

void replica_closed(struct core *c, const struct db *db)
{
	(void)c;
	free(db->replica->prepared.records);
	free(db->replica);
}

void replicas_init(struct core *c)
{
	c->replicas = core_alloc(sizeof(*c->replicas));
}

void replica_free_all(struct core *c)
{
	for (size_t i = 0; i < c->databases->n; i++)
		replica_closed(c, c->databases->db[i]);
}

static void replica_answer(struct core *c, struct pnn to, uint32_t db_id, uint64_t id, uint8_t type,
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
	struct prepared *w = &db->replica->prepared;

	replica_answer(c, w->coordinator, db->db_id, w->id, PACKET_DECLINED, why);
	prepared_drop(c, db, why);
}

/* Once the view changes, STATE and HOLDING have reported the file and the held commit, and the plan relies on both */
static bool prepared_may_change(const struct core *c)
{
	return c->view->fsm.state == CORE_VIEW_ACTIVE;
}

static void prepared_hold(struct core *c, struct db *db)
{
	struct prepared *w = &db->replica->prepared;

	if (!prepared_may_change(c))
		return;
	prepared_move(c, db, PREPARED_HELD, "it can be stored");
	replica_answer(c, w->coordinator, db->db_id, w->id, PACKET_PREPARED, "");
}

/* This node has the database: may the records be stored? */
static void prepared_check(struct core *c, struct db *db)
{
	struct replica *r = db->replica;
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
	/* All members have the same records, so one check for conflicts is enough */
	if (w->is_checked && c->ops->commit_fits != NULL &&
	    c->ops->commit_fits(c->world, db->db_id, w->len)) {
		prepared_hold(c, db);
		return;
	}
	prepared_move(c, db, PREPARED_CHECKING, "its sequence number is new");
	w->ticket = ++c->replicas->ticket;
	c->ops->commit_check(c->world, db->db_id, w->ticket, slice_of(w->records, w->len),
			     r->is_lost);
}

/* False: it is declined */
static bool prepared_begin(struct core *c, struct pnn from, struct db *db, const struct packet *p,
			   uint64_t len)
{
	struct prepared *w = &db->replica->prepared;
	const char *why = NULL;

	if (w->fsm.state != PREPARED_NONE)
		why = "another commit to this database is under way";
	else if (len > CORE_MAX_COMMIT || len > PREPARED_BYTES - c->replicas->prepared_bytes)
		why = "too much data is waiting to be committed";
	if (why != NULL) {
		replica_answer(c, from, db->db_id, p->id, PACKET_DECLINED, why);
		return false;
	}
	w->coordinator = from;
	w->id = p->id;
	prepared_move(c, db, PREPARED_COMING, "a coordinator sends it");
	w->is_whole = p->is_whole != 0;
	w->is_checked = p->type == PACKET_PREPARE_CHECKED;
	w->len = len;
	w->records = core_alloc(w->len + 1);
	c->replicas->prepared_bytes += w->len;
	return true;
}

static void replica_prepare(struct core *c, struct pnn from, struct db *db, const struct packet *p)
{
	struct prepared *w = &db->replica->prepared;
	bool is_part = p->type == PACKET_PREPARE_PART;

	if ((!is_part || p->is_first != 0) &&
	    !prepared_begin(c, from, db, p, is_part ? p->bytes : p->data.len))
		return;
	if (w->fsm.state != PREPARED_COMING || !pnn_equal(w->coordinator, from) || w->id != p->id)
		return;
	if (p->data.len > w->len - w->has_len) {
		prepared_decline(c, db, "malformed records");
		return;
	}
	if (p->data.len > 0)
		memcpy(w->records + w->has_len, p->data.p, p->data.len);
	w->has_len += p->data.len;
	if (w->has_len < w->len)
		return;
	prepared_move(c, db, PREPARED_WAITING, "all of it has arrived");
	/* a whole content is the way out when no member has a good copy */
	if (!db->replica->is_behind || (db->replica->is_lost && w->is_whole))
		prepared_check(c, db);
	else if (db->replica->is_lost)
		prepared_decline(c, db, "the database is not served: see cotdb status");
}

void core_commit_checked(struct core *c, uint32_t db_id, uint64_t ticket, int rc)
{
	struct db *db = db_get(c, db_id);
	struct prepared *w = db != NULL ? &db->replica->prepared : NULL;

	if (c->is_retired || w == NULL || w->fsm.state != PREPARED_CHECKING || w->ticket != ticket)
		return;
	if (rc == 0 || (rc == -EEXIST && w->is_whole)) /* then it does not matter what is there */
		prepared_hold(c, db);
	else
		prepared_decline(c, db,
				 rc == -EEXIST	 ? "the database has a newer record already"
				 : rc == -EFBIG	 ? DECLINED_FULL
				 : rc == -ENOSPC ? "no space left on a node's disk"
						 : strerror(-rc));
	core_run(c);
}

/* What was promised to all is not here, or cannot be done: this node's content is not what the
 * others have. It comes back as another incarnation, and is given theirs. */
void replica_failed(struct core *c, const struct db *db, enum reason why, const char *what)
{
	core_log(c, CORE_LOG_ERROR,
		 "%s; restarting cotdb-engine, which disconnects this node's clients | db=%s", what,
		 db->name);
	c->is_retired = true;
	c->ops->retire(c->world, why, what);
}

/* What is about to be applied is the first of its generation, or only notes that this one has
 * begun: what the file holds now goes into its past. So does the generation before this one, in
 * which this node was active, too: what a lost member alone has of that is not to come back (a
 * settled commit; commit.c). */
static void replica_note(struct core *c, struct db *db)
{
	const struct core_epoch before = { c->active.before_generation, c->active.before_tag,
					   CORE_EPOCH_ALL };
	struct replica *r = db->replica;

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
	if (r->coming.seq == 0 && content_is_unnumbered(&r->content))
		r->coming = r->content;
	c->ops->history_note(c->world, db->db_id, r->coming.generation, r->coming.tag,
			     &r->coming_past);
}

static struct core_content prepared_becomes(const struct core *c, const struct prepared *w)
{
	return (struct core_content){ c->active.generation, c->active.tag, w->seq, false, true };
}

static void prepared_apply(struct core *c, struct db *db)
{
	struct replica *r = db->replica;
	struct prepared *w = &r->prepared;
	struct core_change change = { .records = slice_of(w->records, w->len),
				      .is_whole = w->is_whole };

	prepared_move(c, db, PREPARED_APPLYING, "it was decided");
	w->ticket = ++c->replicas->ticket;
	c->membership->writing_n++;
	r->coming = prepared_becomes(c, w);
	replica_note(c, db);
	change.generation = r->coming.generation;
	change.tag = r->coming.tag;
	c->ops->commit_apply(c->world, db->db_id, w->ticket, &change);
}

static void replica_decided(struct core *c, struct pnn coordinator, struct db *db, uint64_t id)
{
	const struct prepared *w = &db->replica->prepared;

	ASSERT(I6, c->view->fsm.state ==
		       CORE_VIEW_ACTIVE); /* else STATE has said what the file holds */
	if (w->fsm.state == PREPARED_HELD && pnn_equal(w->coordinator, coordinator) && w->id == id)
		prepared_apply(c, db);
	else
		replica_failed(c, db, REASON_ENGINE_RESTARTING,
			       "cannot apply a commit: this node has not prepared it");
}

void replica_written(struct core *c)
{
	ASSERT(I6, c->membership->writing_n > 0);
	if (--c->membership->writing_n == 0)
		view_written(c);
}

void core_commit_applied(struct core *c, uint32_t db_id, uint64_t ticket, int rc)
{
	struct db *db = db_get(c, db_id);
	struct prepared *w = db != NULL ? &db->replica->prepared : NULL;

	if (c->is_retired || w == NULL || w->fsm.state != PREPARED_APPLYING || w->ticket != ticket)
		return;
	if (rc != 0) {
		replica_failed(c, db, store_reason(rc), "cannot write a commit");
		return;
	}
	db->replica->content = db->replica->coming;
	db->replica->past = db->replica->coming_past;
	if (node_is_self(c, w->coordinator))
		db->replica->coordinated = db->replica->content;
	replica_answer(c, w->coordinator, db_id, w->id, PACKET_APPLIED, "");
	prepared_drop(c, db, "it is stored");
	if (db->replica->is_lost) {
		loss_restored(c, db);
		replica_serve(c, db);
	}
	replica_written(c);
	core_run(c);
}

/* ---- becoming equal ---- */

void replica_serve(struct core *c, struct db *db)
{
	struct replica *r = db->replica;
	bool was_behind = r->is_behind;

	r->is_behind = r->is_lost = r->is_outvoted = false;
	r->source = c->self;
	if (!was_behind)
		return;
	c->ops->attached(c->world, db->db_id, 0);
	if (r->prepared.fsm.state == PREPARED_WAITING)
		prepared_check(c, db);
}

static void replica_lose(struct core *c, struct db *db, const struct core_held *floor)
{
	const struct node_set holders = core_nodes_listed(c, &floor->holders);
	struct replica *r = db->replica;

	r->is_behind = r->is_lost = true;
	r->source = PNN_UNKNOWN;
	if (holders.n > 0)
		core_log(c, CORE_LOG_ERROR,
			 "a database is not served: the newest version is on a node that is "
			 "offline or not active; start cotdb there | db=%s "
			 "node=%s version=%u.%llu local_version=%u.%llu",
			 db->name, node_label(c, node_set_first(&holders)).text,
			 floor->version.generation, (unsigned long long)floor->version.seq,
			 r->content.generation, (unsigned long long)r->content.seq);
	else
		core_log(c, CORE_LOG_ERROR,
			 "a database is not served: no node has an intact replica of the newest "
			 "version; restore a backup, or see cotdb accept-loss | db=%s",
			 db->name);
	c->ops->attached(c->world, db->db_id, -EUCLEAN);
}

static void replica_compare(struct core *c, struct db *db)
{
	const struct core_held floor = floor_of(c, db);
	struct replica *r = db->replica;
	struct choice x;

	if (!choose(c, db, &floor.version, &x) || (r->is_behind && !choose_is_told(c, db))) {
		replica_lose(c, db, &floor);
		return;
	}
	if (x.differs)
		core_log(
		    c, CORE_LOG_ERROR,
		    "checksum mismatch: this node's replica has other records than the same "
		    "version elsewhere, and is replaced; check both nodes' disks | db=%s node=%s",
		    db->name, node_label(c, x.source).text);
	r->is_outvoted |= x.is_outvoted;
	r->differs = x.differs || r->is_outvoted;
	r->coming = x.content;
	r->coming_past = x.past;
	if (r->differs || !content_is_same(&r->content, &r->coming)) {
		transfer_begin(c, db, x.source);
		return;
	}
	r->content = r->coming; /* with what others know of it */
	r->past = r->coming_past;
	replica_serve(c, db);
}

static void prepared_resolve(struct core *c, struct db *db)
{
	const struct replica *r = db->replica;
	const struct core_content becomes = prepared_becomes(c, &r->prepared);
	const struct core_held floor = floor_of(c, db);
	struct choice x;
	const bool is_served = choose(c, db, &floor.version, &x);

	/* Whoever has the version that the held commit makes has it from that commit: no other of its generation can have
	 * been decided without this member */
	if (is_served && content_is_same(&x.content, &becomes) &&
	    !content_is_same(&r->content, &becomes)) {
		prepared_apply(c, db);
	} else if (!finish_applies(db) || finish_lacks_holding(c)) {
		return;
	} else if (is_served && !r->is_lost && content_is_same(&x.content, &r->content) &&
		   finish_is_due(c, db, &becomes)) {
		core_log(c, CORE_LOG_NOTICE,
			 "finishing a commit whose coordinator was lost | db=%s node=%s", db->name,
			 node_label(c, r->prepared.coordinator).text);
		/* This comes before ACCEPT, so that floors and joiners go by the new version */
		mcast_send_restart(c);
		prepared_apply(c, db);
	} else {
		/* The coordinator may refuse it in the new generation, even if that never becomes active here */
		prepared_drop(c, db, "it was not decided");
	}
}

void replica_promise(struct core *c)
{
	for (size_t i = 0; i < c->databases->n && view_member(c, c->self)->is_planned; i++)
		if (c->databases->db[i]->replica->prepared.fsm.state == PREPARED_HELD)
			prepared_resolve(c, c->databases->db[i]);
}

void replica_activate(struct core *c)
{
	for (size_t i = 0; i < c->databases->n; i++) {
		struct db *db = c->databases->db[i];

		if (!db_is_replicated(db))
			continue;
		if (db->replica->prepared.fsm.state != PREPARED_NONE)
			prepared_drop(c, db, "a new generation has begun");
		replica_compare(c, db);
	}
}

/* ---- packets ---- */

static void replica_abort(struct core *c, struct pnn from, struct db *db, uint64_t id)
{
	const struct prepared *w = &db->replica->prepared;

	if (w->fsm.state != PREPARED_NONE && w->fsm.state != PREPARED_APPLYING &&
	    pnn_equal(w->coordinator, from) && w->id == id)
		prepared_drop(c, db, "the coordinator has aborted it");
	replica_answer(c, from, db->db_id, id, PACKET_ABORTED, "");
}

void replica_packet(struct core *c, struct pnn from, const struct packet *p)
{
	struct db *db = db_get(c, p->db_id);

	if (!db_is_replicated(db) && p->type != PACKET_ABORT) {
		replica_answer(c, from, p->db_id, p->id, PACKET_DECLINED,
			       "the database is volatile");
		return;
	}
	switch (p->type) {
	case PACKET_PREPARE:
	case PACKET_PREPARE_CHECKED:
	case PACKET_PREPARE_PART:
		replica_prepare(c, from, db, p);
		break;
	case PACKET_DECIDED:
		if (prepared_may_change(c))
			replica_decided(c, from, db, p->id);
		break;
	case PACKET_ABORT:
		if (prepared_may_change(c))
			replica_abort(c, from, db, p->id);
		break;
	default:
		transfer_packet(c, from, db, p);
		break;
	}
}
