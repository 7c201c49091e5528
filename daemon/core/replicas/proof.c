/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * proof.c: the data gate. A generation begins only when its members know the floors, from the first of these that
 * applies:
 *
 *   an active member  No generation can have begun without it.
 *   the witness       The leader reads it when all other gates are open, so nothing can be acknowledged any more.
 *   the last members  Each node's table lists the members of its last plan. If all of these are here, and all that
 *                     their tables list in turn, there has been no later generation: it would have needed one of them.
 *
 * The last argument fails if a witness has been in use, because any server may have started alone with that, and for
 * an older release, which keeps no table. Then all servers are needed.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include "choose.h"
#include "floor.h"

static const struct floor_table no_floors;

static const struct floor_table *member_floors(const struct member *m)
{
	return m->floors != NULL && m->floors_round == m->round ? m->floors : &no_floors;
}

/* What the members' tables say together */
struct survey {
	const struct floor_table *newest;
	uint32_t least_witness, least_table;
	bool has_witness, is_witness_good;
	bool is_witness_proof; /* it is good, and has no rival */
};

/* A replica from a later generation than its node's table may have been written by an older release, after a downgrade.
 * A full state_dir looks the same. If the node does not know that generation at all, the replica was copied there. */
static uint32_t member_downgraded(const struct member *m)
{
	uint32_t newest = 0;

	for (size_t i = 0; i < m->dbs_n; i++)
		if (m->dbs[i].content.generation > newest)
			newest = m->dbs[i].content.generation;
	return newest > member_floors(m)->generation && newest <= m->last_generation ? newest : 0;
}

static uint32_t higher(uint32_t a, uint32_t b)
{
	return a > b ? a : b;
}

/* A member sees another lock and knows a later generation, whose floors may be in the witness of that lock */
static bool witness_has_rival(const struct core *c)
{
	for (size_t i = 0; i < c->view->n; i++)
		if (member_got_lock(&c->view->member[i]) &&
		    member_floors(&c->view->member[i])->generation > c->floors->witness->generation)
			return true;
	return false;
}

/* Tables and a witness from before the generation least_table do not count */
static struct survey survey_since(const struct core *c, uint32_t least_table)
{
	const struct floor_table *witness = c->floors->witness;
	struct survey s = { .newest = &no_floors, .least_table = least_table };

	for (size_t i = 0; i < c->view->n; i++) {
		const struct floor_table *t = member_floors(&c->view->member[i]);

		s.least_witness = higher(s.least_witness, t->least_witness);
		s.has_witness |= t->has_witness;
		if (t->generation > s.newest->generation)
			s.newest = t;
	}
	if (s.newest->generation < s.least_table)
		s.newest = &no_floors;
	s.is_witness_good = witness != NULL && witness->generation != 0 &&
			    witness->generation >= higher(s.least_witness, s.least_table);
	s.is_witness_proof = s.is_witness_good && !witness_has_rival(c);
	s.has_witness |= witness != NULL && witness->generation != 0;
	return s;
}

static struct survey survey_of(const struct core *c)
{
	uint32_t least_table = 0;

	for (size_t i = 0; i < c->view->n; i++)
		least_table = higher(least_table, member_downgraded(&c->view->member[i]));
	return survey_since(c, least_table);
}

/* ---- who is missing ---- */

/* Whether the member was ever in a plan, so its state_dir is not new */
static bool member_was_planned(const struct member *m)
{
	return (m->last_generation != 0 && !m->is_outside) ||
	       node_set_has(&member_floors(m)->members, m->pnn);
}

static bool member_has_replica(const struct member *m)
{
	for (size_t i = 0; i < m->dbs_n; i++)
		if (content_is_set(&m->dbs[i].content) || m->dbs[i].content.is_damaged)
			return true;
	return false;
}

static bool member_remembers(const struct member *m)
{
	return member_has_replica(m) || member_was_planned(m);
}

/* Commits may have gone on without the witness, so only a former member knows all databases */
static bool view_knows_databases(const struct core *c)
{
	for (const struct member *m = c->view->member; m < c->view->member + c->view->n; m++)
		if (m->kept_out == REASON_NONE &&
		    (member_has_replica(m) || node_set_has(&member_floors(m)->members, m->pnn)))
			return true;
	return false;
}

static bool view_remembers(const struct core *c)
{
	for (size_t i = 0; i < c->view->n; i++)
		if (c->view->member[i].kept_out == REASON_NONE &&
		    member_remembers(&c->view->member[i]))
			return true;
	return false;
}

static struct node_set last_members(const struct core *c, const struct survey *s)
{
	struct node_set last = { 0 };
	uint32_t before;

	do {
		before = last.n;
		for (size_t i = 0; i < c->view->n && s->newest->generation != 0; i++) {
			const struct floor_table *t = member_floors(&c->view->member[i]);

			if (t->generation == s->newest->generation ||
			    node_set_has(&last, c->view->member[i].pnn))
				node_set_join(&last, &t->members);
		}
	} while (last.n != before);
	return last;
}

/* A node that is kept out may see another lock, and so a witness that this generation would leave out of date */
static void servers_await(const struct core *c, bool must_join, struct node_set *missing)
{
	for (struct pnn i = { 0 }; pnn_is_valid(i); i.v++) {
		const struct member *m = view_member(c, i);

		if (m == NULL ? absent_may_have_replica(c, i)
			      : !m->is_compatible || (must_join && m->kept_out != REASON_NONE))
			node_set_add(missing, i);
	}
}

/* One of the last members has to be in the plan, or they could later start again without knowing of it */
static struct node_set members_await(const struct core *c, const struct survey *s)
{
	const struct node_set last = last_members(c, s);
	struct node_set missing = last;
	bool needs_all = s->has_witness || last.n == 0, is_handed_on = false;

	for (size_t i = 0; i < c->view->n; i++) {
		const struct member *m = &c->view->member[i];
		bool has_table = member_floors(m)->generation != 0;

		if (!node_set_has(&last, m->pnn) ||
		    (!has_table && !(m->protocol_max < PROTOCOL_FLOOR ? member_remembers(m)
								      : member_was_planned(m))))
			continue;
		node_set_remove(&missing, m->pnn);
		needs_all |= !has_table || member_downgraded(m) != 0;
		is_handed_on |= m->kept_out == REASON_NONE;
	}
	if (!is_handed_on)
		missing = last;
	if (needs_all)
		servers_await(c, s->has_witness, &missing);
	return missing;
}

/* Nodes with new disks could serve nothing of what the witness lists, and an older release does not obey it. So
 * these wait here too. */
static struct node_set proof_missing(const struct core *c, const struct survey *s)
{
	struct node_set missing = { 0 };

	if (!s->is_witness_proof)
		return members_await(c, s);
	if (!view_knows_databases(c) ||
	    (c->floors->witness->n > 0 && !view_speaks(c, PROTOCOL_FLOOR)))
		servers_await(c, false, &missing);
	return missing;
}

/* ---- the floors ---- */

static void table_merge(struct floor_table *to, const struct floor_table *from)
{
	if (from->generation > to->generation) {
		to->generation = from->generation;
		to->members = from->members;
	}
	node_set_join(&to->skipped, &from->skipped);
	for (size_t i = 0; i < from->n; i++) {
		struct core_floor *f = floor_find(to, from->db[i].db_id);

		if (f == NULL)
			to->db[to->n++] = from->db[i];
		else if (content_is_higher(&from->db[i].floor.version, &f->floor.version))
			*f = from->db[i];
	}
}

/* Of the members whose tables are the newest, only the leader's has the floors that were raised since the plan */
static void tables_merge(const struct core *c, const struct survey *s, struct floor_table *to)
{
	const uint32_t active = plan_newest(c);

	for (size_t i = 0; i < c->view->n; i++) {
		const struct member *m = &c->view->member[i];
		const struct floor_table *t = member_floors(m);

		if (active != 0 ? !m->is_planned || m->active_generation != active
				: t->generation != s->newest->generation)
			continue;
		table_merge(to, t);
		to->least_witness = higher(to->least_witness, t->least_witness);
		to->has_witness |= t->has_witness;
	}
}

/* Whether one planned member covers both floors of a database */
static bool plan_covers_both(const struct core *c, const struct core_floor *a,
			     const struct core_floor *b)
{
	const struct db *db = db_get(c, a->db_id);

	for (const struct member *m = c->view->member;
	     db != NULL && m < c->view->member + c->view->n; m++)
		if (m->is_planned && member_covers(c, m, db, &a->floor.version) &&
		    member_covers(c, m, db, &b->floor.version))
			return true;
	return false;
}

static bool plan_covers(const struct core *c, const struct core_floor *f)
{
	return plan_covers_both(c, f, f);
}

/* The latest witness that any table with this floor knows of */
static uint32_t floor_witness(const struct core *c, const struct core_floor *f)
{
	uint32_t latest = 0;

	for (size_t i = 0; i < c->view->n; i++) {
		const struct floor_table *t = member_floors(&c->view->member[i]);
		const struct core_floor *own = floor_find(t, f->db_id);

		if (own != NULL && content_is_same(&own->floor.version, &f->floor.version))
			latest = higher(latest, t->least_witness);
	}
	return latest;
}

/* The witness is lost. Generations that never reached it may have the highest numbers, although others have gone on
 * without them. So the floor with the later witness counts, unless the other one includes it. */
static void tables_reconcile(const struct core *c, struct floor_table *to)
{
	for (size_t i = 0; i < c->view->n; i++) {
		const struct floor_table *t = member_floors(&c->view->member[i]);

		for (const struct core_floor *own = t->db; own < t->db + t->n; own++) {
			struct core_floor *f = floor_find(to, own->db_id);

			if (!plan_covers(c, own))
				continue;
			if (f == NULL && t->least_witness > to->least_witness)
				to->db[to->n++] = *own;
			else if (f != NULL && t->least_witness > floor_witness(c, f) &&
				 plan_covers(c, f) &&
				 (content_is_higher(&own->floor.version, &f->floor.version) ||
				  !plan_covers_both(c, f, own)))
				*f = *own;
		}
	}
}

/* The highest floor of that database in those of the newest tables that follow from the witness; NULL: none. Another
 * table may have a later number and still be older, because its plan never reached the witness. */
static const struct core_floor *floor_successor(const struct core *c, uint32_t newest,
						const struct core_floor *f)
{
	const uint32_t witness = c->floors->witness->generation;
	const struct core_floor *best = NULL;

	for (size_t i = 0; i < c->view->n; i++) {
		const struct floor_table *t = member_floors(&c->view->member[i]);
		const struct core_floor *own = floor_find(t, f->db_id);

		if (own != NULL && t->generation == newest && t->least_witness == witness &&
		    (newest > witness ||
		     own->floor.version.generation > f->floor.version.generation) &&
		    (best == NULL || content_is_higher(&own->floor.version, &best->floor.version)))
			best = own;
	}
	return best;
}

/* The witness may lag behind the members' tables. They add the floors that it lacks, and replace one that nobody covers:
 * it has been given up since, or is older than any history. */
static void witness_complete(const struct core *c, struct floor_table *witness,
			     const struct floor_table *later)
{
	for (size_t i = 0; i < later->n && later->generation >= witness->generation; i++) {
		struct core_floor *f = floor_find(witness, later->db[i].db_id);
		const struct core_floor *next = &later->db[i];

		if (f == NULL)
			f = &witness->db[witness->n++];
		else if (content_is_set(&f->floor.version))
			next = plan_covers(c, f) ? NULL : floor_successor(c, later->generation, f);
		if (next != NULL)
			*f = *next;
	}
}

static struct floor_table *floors_gather(const struct core *c, const struct survey *s)
{
	const bool is_cold = plan_newest(c) == 0, is_witnessed = is_cold && s->is_witness_good;
	size_t capacity = is_witnessed ? c->floors->witness->n : 0;
	struct floor_table *t;

	for (size_t i = 0; i < c->view->n; i++)
		capacity += member_floors(&c->view->member[i])->n;
	t = floor_table_new(capacity);
	tables_merge(c, s, t);
	if (is_witnessed) {
		struct floor_table *later = t;

		t = floor_table_new(capacity);
		table_merge(t, c->floors->witness);
		t->least_witness = c->floors->witness->generation;
		if (plan_speaks(c, PROTOCOL_UPKEEP))
			witness_complete(c, t, later);
		free(later);
	} else if (is_cold && s->has_witness && plan_speaks(c, PROTOCOL_UPKEEP)) {
		tables_reconcile(c, t);
	}
	return t;
}

/* Whether a downgraded node's replica cannot show that it covers the floor, because its history begins later */
static bool floor_predates_history(const struct core *c, const struct core_floor *f)
{
	const uint32_t generation = f->floor.version.generation;

	for (size_t i = 0; i < c->view->n; i++) {
		const struct candidate x = candidate_of(&c->view->member[i], f->db_id, 0);

		if (x.content.generation > generation && member_downgraded(x.source) != 0 &&
		    (x.past->n == 0 || x.past->epoch[0].generation > generation))
			return true;
	}
	return false;
}

/* All tables and the witness are older than some replica. Their floors may be too low, but still hold. */
static struct floor_table *floors_gather_outdated(const struct core *c)
{
	const struct survey s = survey_since(c, 0);
	struct floor_table *t = floors_gather(c, &s);

	for (size_t i = 0; i < t->n; i++)
		if (floor_predates_history(c, &t->db[i]))
			t->db[i].floor = (struct core_held){ 0 };
	return t;
}

struct floor_table *proof_floors(struct core *c, bool *counts_kept_out)
{
	const struct survey s = survey_of(c);
	const bool is_cold = plan_newest(c) == 0, is_witnessed = is_cold && s.is_witness_good;
	const bool is_outdated = is_cold && !is_witnessed && s.newest->generation < s.least_table;
	struct floor_table *t = is_outdated && plan_speaks(c, PROTOCOL_UPKEEP)
				    ? floors_gather_outdated(c)
				    : floors_gather(c, &s);

	/* A leader of an older release has not read the witness, and it still has to be cleared */
	if (is_cold && c->floors->witness == NULL)
		t->has_witness = s.has_witness && !plan_speaks(c, PROTOCOL_FLOOR);
	else if (is_cold)
		t->has_witness = c->floors->can_witness;
	if ((is_cold && !is_witnessed) || !plan_speaks(c, PROTOCOL_FLOOR))
		t->least_witness = c->membership->generation;
	/* This node's witness is another one, and will not hear of the plan's commits */
	if (member_got_lock(view_member(c, c->self)))
		t->least_witness = c->membership->generation;
	*counts_kept_out =
	    is_cold &&
	    (!s.is_witness_proof || (plan_speaks(c, PROTOCOL_UPKEEP) && !view_knows_databases(c)));
	c->floors->is_forced = is_cold && c->view->may_begin && proof_missing(c, &s).n > 0 &&
			       (t->n > 0 || view_remembers(c) || c->view->is_loss_accepted);
	if (c->floors->is_forced && !s.is_witness_proof) {
		const struct node_set missing = proof_missing(c, &s);

		node_set_join(&t->skipped, &missing);
	}
	return t;
}

/* ---- reading the witness ---- */

void proof_reset(struct core *c)
{
	c->floors->attempt++;
	c->floors->gate_due_ms = 0;
	gate_set(c, CORE_GATE_DATA, true, REASON_NONE, "%s", "");
}

void proof_forget(struct core *c)
{
	if (c->view->restarts == 0) /* the membership has changed */
		c->floors->accept_ms = 0;
	free(c->floors->witness);
	c->floors->witness = NULL;
	proof_reset(c);
}

/* Another member may be able to read the witness. When all have failed they begin again. */
static void witness_give_up(struct core *c, const char *error)
{
	snprintf(c->membership->reclock.error_text, sizeof(c->membership->reclock.error_text),
		 "cannot read the floors from its file: %s", error);
	c->floors->gate_due_ms = 0;
	reclock_give_up(c, REASON_LOCK_HUNG);
}

/* True when this attempt's table has come back through corosync */
static bool witness_await(struct core *c)
{
	struct floors *all = c->floors;

	if (all->witness != NULL && all->witness_attempt == all->attempt)
		return true;
	if (c->view->is_lock_failed_sent ||
	    (all->read_attempt == all->attempt && all->asked == WITNESS_IDLE))
		return false;
	if (all->gate_due_ms == 0)
		all->gate_due_ms = core_now(c) + c->config.lock_timeout_ms;
	gate_set(c, CORE_GATE_DATA, false, REASON_LOCK_PENDING, "%s", "reading its floors");
	if (all->asked == WITNESS_IDLE) {
		all->read_attempt = all->attempt;
		witness_ask(c, WITNESS_READING);
	} else if (core_now(c) >= all->gate_due_ms) {
		witness_give_up(c, "no answer within lock_timeout");
	}
	return false;
}

void proof_read(struct core *c, const struct core_witness_answer *a)
{
	struct writer w;

	if (c->floors->read_attempt != c->floors->attempt || !view_is_leading(c) ||
	    c->view->is_lock_failed_sent)
		return;
	c->floors->gate_due_ms = 0;
	if (a->result == CORE_WITNESS_FAILED) {
		witness_give_up(c, a->error);
		return;
	}
	w = mcast_view(c, MCAST_WITNESS, 13 + a->table.len);
	writer_u64(&w, c->floors->attempt);
	writer_u8(&w, a->result == CORE_WITNESS_DONE);
	writer_block(&w, a->table.p, a->table.len);
	mcast_send(c, &w);
}

int proof_witness_in(struct core *c, struct member *from, uint8_t type, struct cursor *s)
{
	struct floors *all = c->floors;
	struct slice table;
	uint64_t attempt;
	uint8_t can_witness;

	(void)type;
	if (cursor_u64(s, &attempt) || cursor_u8(s, &can_witness) ||
	    cursor_block(s, CORE_FLOORS_MAX, &table))
		return -EBADMSG;
	if (!pnn_equal(from->pnn, c->view->candidate) || c->view->plan_generation != 0)
		return 0;
	free(all->witness);
	all->witness = floor_table_decode(table);
	if (all->witness == NULL)
		all->witness = floor_table_new(0);
	absent_learn(c, all->witness);
	all->witness_attempt = attempt;
	all->can_witness = can_witness != 0;
	view_lead(c);
	return 0;
}

/* ---- the gate ---- */

/* The witness is missing or old here, and a joiner sees another lock: the filesystem is probably not mounted here */
static bool leader_lacks_witness(const struct core *c, const struct survey *s)
{
	for (size_t i = 0; i < c->view->n && s->has_witness && !s->is_witness_proof; i++)
		if (member_got_lock(&c->view->member[i]) && !c->view->member[i].has_failed_lock)
			return true;
	return false;
}

/* A member that is kept out asks for a new view only once there is a plan. Until then the leader does. */
static void gate_retry(struct core *c)
{
	if (!view_is_leading(c) || admission_joiners(c) == c->view->n) {
		c->floors->gate_due_ms = 0;
	} else if (c->floors->gate_due_ms == 0) {
		c->floors->gate_due_ms = core_now(c) + c->config.peer_timeout_ms;
	} else if (core_now(c) >= c->floors->gate_due_ms) {
		c->floors->gate_due_ms = UINT64_MAX;
		mcast_send_restart(c);
	}
}

static bool gate_judge(struct core *c, const struct survey *s)
{
	struct floors *all = c->floors;
	char missing[AWAITED_SIZE];

	all->awaited = proof_missing(c, s);
	if (all->awaited.n == 0 || c->view->may_begin) {
		all->gate_due_ms = 0;
		gate_set(c, CORE_GATE_DATA, true, REASON_NONE, "%s", "");
		return true;
	}
	if (view_is_leading(c) && leader_lacks_witness(c, s)) {
		reclock_give_up(c, REASON_LOCK_UNDECIDED);
		return false;
	}
	gate_retry(c);
	awaited_nodes(c, &all->awaited, missing, sizeof(missing));
	if (!view_remembers(c)) {
		gate_set(c, CORE_GATE_DATA, false, REASON_FIRST_START, "missing: %s%s", missing,
			 s->is_witness_good ? "; the cluster is not new, see cotdb accept-loss"
					    : "");
		return false;
	}
	gate_set(c, CORE_GATE_DATA, false, REASON_COLD_START,
		 "missing: %s; newer data may be there, see cotdb accept-loss", missing);
	loss_await(c);
	return false;
}

bool proof_gate(struct core *c)
{
	const struct survey s = survey_of(c);

	/* Tables are ordered by their generations, also when the members' disks are new */
	c->view->least_generation = higher(
	    s.newest->generation, c->floors->witness != NULL ? c->floors->witness->generation : 0);
	for (size_t i = 0; i < c->view->n; i++)
		if (!c->view->member[i].is_joiner)
			return true;
	if (c->view->plan_generation != 0 || !pnn_is_known(c->view->candidate))
		return false;
	if (c->config.has_witness &&
	    !(view_is_leading(c) ? witness_await(c) : c->floors->witness != NULL))
		return false;
	return gate_judge(c, &s);
}
