/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * transfer.c: a member whose version of a database is not the chosen one fetches the whole database (PULL, PART). It
 * reports how much it has written (TAKEN), so that the source is never far ahead. A transfer ends with its
 * generation.
 */
#include <errno.h>
#include "replica.h"

void transfer_begin(struct core *c, struct db *db, struct pnn source)
{
	struct packet p = { .type = PACKET_PULL, .db_id = db->db_id };
	struct replica *r = db->replica;

	r->is_behind = true;
	r->is_lost = false;
	r->source = source;
	r->cookie = p.cookie =
	    (uint64_t)c->active.generation << 32 | (uint32_t)++c->replicas->ticket;
	core_log(c, CORE_LOG_NOTICE,
		 "fetching a database from another node | db=%s "
		 "node=%s local_version=%u.%llu%s version=%u.%llu",
		 db->name, node_label(c, source).text, r->content.generation,
		 (unsigned long long)r->content.seq, r->content.is_damaged ? " (damaged)" : "",
		 r->coming.generation, (unsigned long long)r->coming.seq);
	packet_send(c, source, &p);
}

/* The whole database has arrived, and is about to be written. The old file is saved if it has commits that the new
 * version lacks. */
static void transfer_write(struct core *c, struct db *db)
{
	struct replica *r = db->replica;

	r->is_writing = true;
	c->membership->writing_n++;
	c->ops->history_note(c->world, db->db_id, r->coming.generation, r->coming.tag,
			     &r->coming_past);
	if (r->content.is_damaged ||
	    (!r->differs && content_covers(&r->coming, &r->coming_past, &r->content)))
		return;
	core_log(c, CORE_LOG_WARNING,
		 "database versions have diverged: the local replica becomes a saved file before "
		 "it is replaced | db=%s local_version=%u.%llu version=%u.%llu",
		 db->name, r->content.generation, (unsigned long long)r->content.seq,
		 r->coming.generation, (unsigned long long)r->coming.seq);
	c->ops->transfer_keeps(c->world, db->db_id);
}

bool core_transfer_is_wanted(const struct core *c, uint64_t cookie)
{
	return !c->is_retired && cookie >> 32 == c->active.generation;
}

int core_transfer_part(struct core *c, uint32_t db_id, struct pnn to, uint64_t cookie,
		       struct slice part, bool is_last)
{
	struct packet p = { .type = PACKET_PART,
			    .db_id = db_id,
			    .cookie = cookie,
			    .is_last = is_last,
			    .data = part };

	if (!core_transfer_is_wanted(c, cookie))
		return -ESTALE;
	packet_send(c, to, &p);
	core_run(c);
	return 0;
}

/* Once STATE has reported the file's version, it must not change until the next generation, which asks again */
static bool transfer_goes_on(const struct core *c, const struct replica *r, uint64_t cookie)
{
	return r->is_behind && !r->is_lost && !r->is_writing && r->cookie == cookie &&
	       c->view->fsm.state == CORE_VIEW_ACTIVE;
}

static void transfer_part_in(struct core *c, struct pnn from, struct db *db, const struct packet *p)
{
	if (!pnn_equal(db->replica->source, from) || !transfer_goes_on(c, db->replica, p->cookie) ||
	    (p->is_last != 0 && c->ops->transfer_prepare(c->world, db->db_id, p->cookie, p->data)))
		return;
	if (p->is_last != 0)
		transfer_write(c, db);
	c->ops->transfer_receive(c->world, db->db_id, p->cookie, p->data, p->is_last != 0);
}

void core_transfer_prepared(struct core *c, uint32_t db_id, uint64_t cookie)
{
	struct db *db = db_get(c, db_id);

	if (c->is_retired || db == NULL || !transfer_goes_on(c, db->replica, cookie))
		return;
	transfer_write(c, db);
	c->ops->transfer_receive(c->world, db_id, cookie, slice_of("", 0), true);
}

void core_transfer_taken(struct core *c, uint32_t db_id, uint64_t cookie, uint64_t bytes)
{
	const struct packet p = {
		.type = PACKET_TAKEN, .db_id = db_id, .cookie = cookie, .bytes = bytes
	};
	const struct db *db = db_get(c, db_id);
	const struct replica *r = db != NULL ? db->replica : NULL;

	if (r != NULL && r->is_behind && !r->is_lost && r->cookie == cookie &&
	    core_transfer_is_wanted(c, cookie))
		packet_send(c, r->source, &p);
}

void core_transfer_written(struct core *c, uint32_t db_id, uint64_t cookie, int rc)
{
	struct db *db = db_get(c, db_id);
	struct replica *r = db != NULL ? db->replica : NULL;

	if (c->is_retired || r == NULL || !r->is_writing || r->cookie != cookie)
		return;
	if (rc != 0) {
		replica_failed(c, db, store_reason(rc),
			       "cannot write a database that was fetched from another node");
		return;
	}
	r->is_writing = false;
	if (r->content.seq > r->dropped_seq)
		r->dropped_seq = r->content.seq;
	r->content = r->coming;
	r->past = r->coming_past;
	core_log(c, CORE_LOG_NOTICE, "database fetched from another node | db=%s version=%u.%llu",
		 db->name, r->content.generation, (unsigned long long)r->content.seq);
	replica_serve(c, db);
	replica_written(c);
	c->ops->status_changed(c->world);
	core_run(c);
}

void transfer_packet(struct core *c, struct pnn from, struct db *db, const struct packet *p)
{
	if (p->type == PACKET_PART)
		transfer_part_in(c, from, db, p);
	else if (p->type == PACKET_TAKEN)
		c->ops->transfer_taken(c->world, p->db_id, from, p->cookie, p->bytes);
	else if (!db->replica->is_behind)
		c->ops->transfer_send(c->world, p->db_id, from, p->cookie);
}
