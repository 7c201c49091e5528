/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * floor.c: a persistent database is served only from a replica that covers its floor (I9).
 *
 * Every member stores every commit before a client hears of it. So a replica that has one commit of a generation has
 * all that were acknowledged in it, and the floor has to rise only once in each. It can rise only to a version that is
 * on all members' disks, or they would fall below it; but clients read whatever is stored. So the coordinator first
 * makes an empty commit, and asks the leader to raise the floor to that (RAISE, RAISED). If no absent node could take
 * its replica for current (floor_absent.c), the records are committed at once, and the floor follows.
 *
 * Later commits do not wait. The floor follows the first records at once, and others after a moment. That exposes a
 * disk that is put back to a snapshot from the same generation, and lets a restore count what a backup lacks.
 */
#include <errno.h>
#include <stdlib.h>
#include "floor.h"

#define FOLLOW_MS 2000

void floors_init(struct core *c)
{
	c->floors = core_alloc(sizeof(*c->floors));
	c->floors->table = floor_table_new(0);
}

void floors_free(struct core *c)
{
	free(c->floors->table);
	free(c->floors->gate.witness);
	free(c->floors->witness.last_seen);
	free(c->floors->witness.last_sent.p);
	free(c->floors);
}

static void table_replace(struct core *c, struct floor_table *t)
{
	free(c->floors->table);
	c->floors->table = t;
	absent_learn(c, t);
}

int core_floors_found(struct core *c, struct slice table)
{
	struct floor_table *t = floor_table_decode(table);

	if (t == NULL)
		return -EBADMSG;
	table_replace(c, t);
	return 0;
}

struct core_held floor_of(const struct core *c, const struct db *db)
{
	const struct core_floor *f = floor_find(c->floors->table, db->db_id);

	return f != NULL ? f->floor : (struct core_held){ 0 };
}

static struct core_floor floor_named(const struct db *db)
{
	struct core_floor f = { .db_id = db->db_id };

	memcpy(f.name, db->name, sizeof(f.name));
	return f;
}

/* ---- when a generation is planned ---- */

/* All members of a generation count as having its commits, until they report otherwise */
static void held_move(struct core_held *h, const struct core_content *to,
		      const struct floor_table *from)
{
	if (content_is_same(&h->version, to))
		return;
	*h = (struct core_held){ .version = { to->generation, to->tag, to->seq, false, false } };
	if (to->generation == from->generation)
		h->holders = from->members;
}

/* The floor rises to the chosen version, which every member of the plan has or fetches. A loss is reconciled when its
 * version is among them: it is either chosen, or becomes a saved file. False: the database has to wait. */
static bool floor_plan(struct core *c, struct db *db, struct core_floor *f,
		       const struct floor_table *from, bool counts_kept_out)
{
	const struct core_content least =
	    counts_kept_out ? choose_among_all(c, db, &f->floor.version) : f->floor.version;
	struct choice x;
	bool is_served = choose(c, db, &least, &x);

	absent_plan(c, db, is_served);
	held_move(&f->floor, is_served ? &x.content : &least, from);
	for (size_t i = 0; i < c->view->n; i++) {
		const struct member *m = &c->view->member[i];

		node_set_put(&f->floor.holders, m->pnn,
			     m->is_planned ? is_served
					   : member_covers(m, db->db_id, &f->floor.version));
		if (m->is_planned && member_covers(m, db->db_id, &f->given_up.version))
			f->given_up = (struct core_held){ 0 };
		else if (m->is_planned)
			node_set_remove(&f->given_up.holders, m->pnn);
	}
	return is_served;
}

void floor_promise(struct core *c)
{
	const bool is_forced = c->view->may_begin && plan_newest(c->view) == 0;
	bool counts_kept_out;
	struct floor_table *from = data_gate_floors(c, &counts_kept_out), *t;

	/* A database of which no member has a file must not begin empty at its next attach */
	for (size_t i = 0; i < from->n; i++) {
		int rc = db_learn(c, from->db[i].name, DB_PERSISTENT);

		if (rc != 0) {
			db_missing(c, rc);
			free(from);
			return;
		}
	}
	t = floor_table_new(c->databases->n);
	t->generation = c->membership->generation;
	t->least_witness = from->least_witness;
	t->has_witness = from->has_witness;
	t->skipped = from->skipped;
	for (size_t i = 0; i < c->membership->known_n; i++) {
		node_set_add(&t->members, c->membership->known[i].pnn);
		node_set_remove(&t->skipped, c->membership->known[i].pnn);
	}
	for (size_t i = 0; i < c->databases->n; i++) {
		struct db *db = c->databases->db[i];
		const struct core_floor *old = floor_find(from, db->db_id);
		struct core_floor *f = &t->db[t->n];

		if ((db->flags & DB_PERSISTENT) == 0)
			continue;
		db->replica->floor_change = 0;
		*f = old != NULL ? *old : floor_named(db);
		if (!floor_plan(c, db, f, from, counts_kept_out) && is_forced &&
		    content_is_set(&f->floor.version)) {
			loss_give_up(c, f);
			(void)floor_plan(c, db, f, from, false);
			c->floors->losses.is_forced = true;
		}
		t->n += content_is_set(&f->floor.version) || content_is_set(&f->given_up.version);
	}
	free(from);
	table_replace(c, t);
	floor_write_plan(c);
}

/* ---- as a coordinator ---- */

static void floor_ask(struct core *c, const struct db *db)
{
	packet_send(c, c->active.leader,
		    &(struct packet){ .type = PACKET_RAISE,
				      .db_id = db->db_id,
				      .rsn = db->replica->everywhere.seq });
	db->replica->everywhere = (struct core_content){ 0 };
}

/* The first records of an empty database raise its floor again */
static bool floor_is_raised(const struct core *c, const struct replica *r)
{
	return r->floor_generation == c->active.generation &&
	       (!r->is_floor_empty || r->coordinated.seq == 0);
}

static bool db_has_floor(const struct db *db)
{
	return (db->flags & DB_PERSISTENT) != 0;
}

/* Where an empty commit can make no version, the floor rises after the records are stored */
bool floor_must_rise(const struct core *c, const struct db *db)
{
	const struct replica *r = db->replica;

	return db_has_floor(db) && r->floor_generation != c->active.generation && !r->is_lost &&
	       !content_is_unnumbered(&r->content) && absent_may_be_current(c, db);
}

bool floor_allows_answer(const struct core *c, const struct db *db)
{
	return !db_has_floor(db) || db->replica->coordinated.generation != c->active.generation ||
	       floor_is_raised(c, db->replica) || !absent_may_be_current(c, db);
}

bool floor_follow(struct core *c, struct db *db)
{
	struct replica *r = db->replica;

	if (!db_has_floor(db) || r->coordinated.generation != c->active.generation)
		return true;
	r->everywhere = r->coordinated;
	if (!floor_is_raised(c, r)) {
		floor_ask(c, db);
		return !absent_may_be_current(c, db);
	}
	if (r->is_opened && c->config.has_witness)
		floor_ask(c, db);
	else if (c->floors->follow_ms == 0 && c->config.has_witness)
		c->floors->follow_ms = core_now(c) + FOLLOW_MS;
	r->is_opened = false;
	return true;
}

/* ---- as the leader ---- */

static struct core_floor *floor_add(struct core *c, const struct db *db)
{
	const struct floor_table *old = c->floors->table;
	struct floor_table *t = floor_table_new(old->n + 1);

	memcpy(t, old, sizeof(*old) + old->n * sizeof(old->db[0]));
	t->db[t->n] = floor_named(db);
	table_replace(c, t);
	return &t->db[t->n++];
}

static void floor_raise(struct core *c, struct db *db, uint64_t seq)
{
	const struct core_content to = { c->active.generation, c->active.tag, seq, false, false };
	struct core_floor *f = floor_find(c->floors->table, db->db_id);
	struct replica *r = db->replica;
	bool is_first;

	if (!content_covers(&r->content, &r->past, &to) || seq > r->content.seq)
		return;
	if (f == NULL)
		f = floor_add(c, db);
	is_first = f->floor.version.generation != to.generation || f->floor.version.tag != to.tag;
	if (!is_first && f->floor.version.seq >= seq)
		return;
	is_first |= f->floor.version.seq == 0;
	f->floor = (struct core_held){ to, c->floors->table->members };
	c->floors->writes.change++;
	if (is_first)
		r->floor_change = c->floors->writes.must_try = c->floors->writes.to_save =
		    c->floors->writes.change;
	floor_write(c);
}

void floor_written(struct core *c, uint64_t change)
{
	for (size_t i = 0; i < c->databases->n; i++) {
		struct db *db = c->databases->db[i];
		struct packet p = { .type = PACKET_RAISED, .db_id = db->db_id };

		if (db->replica->floor_change == 0 ||
		    (db->replica->floor_change > change && absent_may_be_current(c, db)))
			continue;
		db->replica->floor_change = 0;
		p.is_new = floor_of(c, db).version.seq == 0;
		if (p.is_new == 0)
			absent_floor_raised(c, db);
		for (size_t k = 0; k < c->active.n; k++)
			packet_send(c, c->active.inc[k].pnn, &p);
	}
}

void floor_lowered(struct core *c, struct db *db)
{
	const struct core_content floor = floor_of(c, db).version;

	db->replica->floor_generation = 0;
	node_set_clear(&db->replica->below_floor);
	if (view_is_led_here(c) && floor.generation == c->active.generation &&
	    floor.tag == c->active.tag)
		db->replica->floor_change = ++c->floors->writes.change;
}

bool floor_is_awaited(const struct core *c)
{
	for (size_t i = 0; i < c->databases->n; i++)
		if (c->databases->db[i]->replica->floor_change != 0)
			return true;
	return false;
}

void floor_packet(struct core *c, struct pnn from, const struct packet *p)
{
	struct db *db = db_get(c, p->db_id);

	if ((db->flags & DB_PERSISTENT) == 0)
		return;
	if (p->type == PACKET_RAISED && pnn_equal(from, c->active.leader)) {
		db->replica->floor_generation = c->active.generation;
		db->replica->is_floor_empty = p->is_new != 0;
		if (floor_is_raised(c, db->replica))
			commit_floor_raised(c, db);
	} else if (p->type == PACKET_LOWERED && pnn_equal(from, c->active.leader)) {
		floor_lowered(c, db);
	} else if (p->type == PACKET_RAISE && view_is_led_here(c)) {
		floor_raise(c, db, p->rsn); /* otherwise the next generation settles the commit */
	}
}

/* ---- time ---- */

void floor_tick(struct core *c)
{
	struct floors *all = c->floors;

	if (all->follow_ms != 0 && core_now(c) >= all->follow_ms) {
		all->follow_ms = 0;
		for (size_t i = 0; i < c->databases->n; i++)
			if (c->databases->db[i]->replica->everywhere.generation ==
			    c->active.generation)
				floor_ask(c, c->databases->db[i]);
	}
	if (all->writes.retry_ms != 0 && core_now(c) >= all->writes.retry_ms) {
		all->writes.retry_ms = 0;
		floor_write(c);
	}
	witness_tick(c);
	loss_tick(c);
}

uint64_t floor_deadline(const struct core *c)
{
	const struct floors *all = c->floors;
	const uint64_t due_ms[] = { all->follow_ms, all->writes.retry_ms, all->losses.accept_ms,
				    all->gate.due_ms };
	uint64_t t = UINT64_MAX;

	for (size_t i = 0; i < sizeof(due_ms) / sizeof(due_ms[0]); i++)
		if (due_ms[i] != 0 && due_ms[i] < t)
			t = due_ms[i];
	return t;
}

/* ---- status ---- */

const struct core_floor *core_floor(const struct core *c, size_t i)
{
	const struct floors *all = c->floors;
	const struct floor_table *t =
	    all->gate.witness != NULL && all->gate.witness->generation > all->table->generation
		? all->gate.witness
		: all->table;

	return i < t->n ? &t->db[i] : NULL;
}

void core_floors_status(const struct core *c, struct core_floors_status *s)
{
	const struct floors *all = c->floors;

	*s = (struct core_floors_status){ .witness = all->witness.status,
					  .skipped = all->table->skipped,
					  .losses = all->losses.n,
					  .was_by_option = all->losses.was_by_option };
	if (!c->config.has_witness)
		s->witness = CORE_WITNESS_NONE;
	if (!c->membership->gate[CORE_GATE_DATA].is_open)
		s->awaited = all->gate.awaited;
	memcpy(s->error, all->writes.error, sizeof(s->error));
	LIST_EACH (m, &c->replicas->commits, link)
		if (commit_awaits_floor(c, m) &&
		    (s->waiting_since_ms == 0 || m->stored_ms < s->waiting_since_ms))
			s->waiting_since_ms = m->stored_ms;
}
