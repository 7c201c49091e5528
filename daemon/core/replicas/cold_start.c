/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * cold_start.c: see cold_start.h. It weighs the evidence, and takes the first row that applies:
 *
 *   situation                          floors from                  waits for
 *   a member is active                 the active members           nobody
 *   the witness is good                the witness                  nobody, if a member knows the databases
 *   there has never been a witness     the newest tables            the last members
 *   the witness is lost or old         all tables                   the last members, and all servers
 *
 * cold_start_floors.c has the second column, and cold_start_await.c the third.
 */
#include "cold_start.h"

static const struct floor_table no_table;

static uint32_t higher(uint32_t a, uint32_t b)
{
	return a > b ? a : b;
}

const struct floor_table *member_table(const struct member *m)
{
	return m->floors != NULL && m->floors_round == m->round ? m->floors : &no_table;
}

static uint32_t newest_replica(const struct member *m)
{
	uint32_t newest = 0;

	for (size_t i = 0; i < m->dbs_n; i++)
		newest = higher(newest, m->dbs[i].content.generation);
	return newest;
}

/* node1 saved its table in generation 7, and committed in generation 9 while its state_dir was full. Its replica is now
 * later than its table. Files from a release without floors look the same. If node1 has never heard of generation 9,
 * somebody has copied the replica there instead, which says nothing about tables. */
uint32_t member_past_table(const struct member *m)
{
	const uint32_t newest = newest_replica(m);

	return newest > member_table(m)->generation && newest <= m->last_generation ? newest : 0;
}

/* The leader's filesystem is not mounted, and the directory below it has a lock file with a witness of generation 7.
 * node2 sees the real one, and has a table of generation 8. Its commits may be in that other witness, and only on absent
 * nodes. */
static bool witness_has_rival(const struct cold_start *in)
{
	VIEW_EACH (m, in->view)
		if (member_got_lock(m) && member_table(m)->generation > in->witness->generation)
			return true;
	return false;
}

/* Tables and a witness from before that generation do not count */
static struct survey survey_since(const struct cold_start *in, uint32_t generation)
{
	const uint32_t witness = in->witness != NULL ? in->witness->generation : 0;
	struct survey s = { .newest = &no_table, .has_witness = witness != 0 };
	uint32_t least_witness = generation;

	VIEW_EACH (m, in->view) {
		const struct floor_table *t = member_table(m);

		least_witness = higher(least_witness, t->least_witness);
		s.has_witness |= t->has_witness;
		if (t->generation > s.newest->generation && t->generation >= generation)
			s.newest = t;
	}
	s.is_witness_good = witness != 0 && witness >= least_witness;
	s.is_witness_proof = s.is_witness_good && !witness_has_rival(in);
	return s;
}

static enum floor_source source_of(const struct view *v, const struct survey *s)
{
	if (plan_newest(v) != 0)
		return FLOORS_OF_ACTIVE;
	if (s->is_witness_good)
		return FLOORS_OF_WITNESS;
	return s->has_witness ? FLOORS_OF_ALL_TABLES : FLOORS_OF_NEWEST_TABLES;
}

/* All tables are of generation 7, and the nodes have committed in generation 9. No table and no witness counts then. But
 * the floors of generation 7 are only too low, and still expose a replica that is even older, so they are taken. */
static void floors_choose(const struct cold_start *in, const struct survey *s, bool is_table_behind,
			  struct cold_start_choice *x)
{
	const struct view *v = in->view;
	const bool takes_old =
	    is_table_behind && plan_newest(v) == 0 && !s->is_witness_good && s->newest == &no_table;
	const struct survey counted = takes_old ? survey_since(in, 0) : *s;

	x->source = source_of(v, &counted);
	x->floors = cold_start_floors(in, &counted, x->source);
}

/* What the plan's table tells later cold starts about the witness */
static void witness_note(const struct cold_start *in, const struct survey *s, struct floor_table *t)
{
	if (plan_newest(in->view) != 0)
		return;
	t->has_witness = in->witness != NULL && in->can_witness;
	/* This generation begins without the witness. If an old one turns up, as when the filesystem is mounted again, it
	 * must not count. */
	if (!s->is_witness_good)
		t->least_witness = in->generation;
}

/* An admin has opened the gate. That is no loss for a new cluster. The nodes that were skipped are remembered, since
 * they may have databases that not even the witness lists. */
static void loss_note(const struct view *v, struct cold_start_choice *x)
{
	x->is_loss = v->may_begin && x->awaited.n > 0 &&
		     (x->floors->n > 0 || !x->is_new || v->is_loss_accepted);
	if (x->is_loss)
		node_set_join(&x->floors->skipped, &x->awaited);
}

static void choice_assert(const struct cold_start *in, const struct survey *s,
			  const struct cold_start_choice *x)
{
	/* Without the witness, any member may have commits that no table shows */
	ASSERT(I9, x->source == FLOORS_OF_ACTIVE || s->is_witness_proof || x->counts_kept_out);
	ASSERT(I9, !s->is_witness_good || x->source == FLOORS_OF_ACTIVE ||
		       x->source == FLOORS_OF_WITNESS);
	/* A database that is missing here would begin empty */
	for (size_t i = 0; x->source == FLOORS_OF_WITNESS && i < in->witness->n; i++)
		ASSERT(I9, floor_find(x->floors, in->witness->db[i].db_id) != NULL);
	/* A witness that was found wanting never counts again */
	ASSERT(I9, x->source == FLOORS_OF_ACTIVE || s->is_witness_good ||
		       x->floors->least_witness == in->generation);
}

/* All disks are new, and an admin has put back a replica of generation 4. If the cluster began with generation 2, the
 * floor of its first commit would be lower than that of its plan, and lose wherever two floors are compared. */
static uint32_t least_generation(const struct cold_start *in, const struct survey *s)
{
	uint32_t least =
	    higher(s->newest->generation, in->witness != NULL ? in->witness->generation : 0);

	VIEW_EACH (m, in->view)
		least = higher(least, newest_replica(m));
	return least;
}

struct cold_start_choice cold_start_choose(const struct cold_start *in)
{
	const struct view *v = in->view;
	struct cold_start_choice x = { .is_new = !joiners_remember(v) };
	uint32_t past_table = 0;
	struct survey s;

	VIEW_EACH (m, v)
		past_table = higher(past_table, member_past_table(m));
	s = survey_since(in, past_table);
	x.least_generation = least_generation(in, &s);
	x.is_witness_good = s.is_witness_good;
	x.lacks_witness = s.has_witness && !s.is_witness_proof;

	floors_choose(in, &s, past_table != 0, &x);
	witness_note(in, &s, x.floors);
	if (x.source != FLOORS_OF_ACTIVE) {
		x.awaited = cold_start_await(in, &s);
		/* The witness may lag, so only a joiner that knows the databases makes it the last word */
		x.counts_kept_out = !s.is_witness_proof || !joiners_know_databases(in);
		loss_note(v, &x);
	}
	choice_assert(in, &s, &x);
	return x;
}
