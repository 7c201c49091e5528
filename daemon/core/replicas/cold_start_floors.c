/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * cold_start_floors.c: makes one table of floors from the members' tables and the witness.
 *
 * The highest number does not always win. A generation that never reached the witness leaves tables and replicas on its
 * members' disks, and a later cold start of other nodes counts on from the witness, to the same numbers or lower ones.
 * Versions are written GENERATION.SEQUENCE here.
 */
#include <stdlib.h>
#include "cold_start.h"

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

/* Merges the tables of the active members, or else the newest ones. All of them are of one plan, but only the leader's
 * has the floors that were raised since. */
static void newest_merge(const struct view *v, const struct survey *s, struct floor_table *to)
{
	const uint32_t active = plan_newest(v);

	VIEW_EACH (m, v) {
		const struct floor_table *t = member_table(m);

		if (active != 0 ? !m->is_planned || m->active_generation != active
				: t->generation != s->newest->generation)
			continue;
		table_merge(to, t);
		if (t->least_witness > to->least_witness)
			to->least_witness = t->least_witness;
		to->has_witness |= t->has_witness;
	}
}

static bool view_has_database(const struct view *v, uint32_t db_id)
{
	VIEW_EACH (m, v)
		if (member_reported_db(m, db_id) != NULL)
			return true;
	return false;
}

/* Whether one planned member covers both floors of a database */
static bool plan_covers_both(const struct view *v, const struct core_floor *a,
			     const struct core_floor *b)
{
	VIEW_EACH (m, v)
		if (m->is_planned && member_covers(m, a->db_id, &a->floor.version) &&
		    member_covers(m, a->db_id, &b->floor.version))
			return view_has_database(v, a->db_id);
	return false;
}

static bool plan_covers(const struct view *v, const struct core_floor *f)
{
	return plan_covers_both(v, f, f);
}

/* ---- with the witness ---- */

/* The witness has 7.5, which no member covers. An admin has given that up in generation 8, when the witness could not be
 * written, so the newest tables have the floor that holds now. That goes only for a table that knows this very witness:
 * one with a later number may still be older. NULL: there is no such floor. */
static const struct core_floor *floor_successor(const struct cold_start *in, uint32_t newest,
						const struct core_floor *f)
{
	const uint32_t witness = in->witness->generation;
	const struct core_floor *best = NULL;

	VIEW_EACH (m, in->view) {
		const struct floor_table *t = member_table(m);
		const struct core_floor *own = floor_find(t, f->db_id);

		if (own != NULL && t->generation == newest && t->least_witness == witness &&
		    (newest > witness ||
		     own->floor.version.generation > f->floor.version.generation) &&
		    (best == NULL || content_is_higher(&own->floor.version, &best->floor.version)))
			best = own;
	}
	return best;
}

/* While all nodes are active, no commit waits for the data witness. So a database may be in the tables and not there. */
static void witness_complete(const struct cold_start *in, const struct floor_table *newest,
			     struct floor_table *to)
{
	for (const struct core_floor *own = newest->db; own < newest->db + newest->n; own++) {
		struct core_floor *f = floor_find(to, own->db_id);
		const struct core_floor *next = own;

		if (f == NULL)
			f = &to->db[to->n++];
		else if (content_is_set(&f->floor.version))
			next = plan_covers(in->view, f)
				   ? NULL
				   : floor_successor(in, newest->generation, f);
		if (next != NULL)
			*f = *next;
	}
}

/* ---- when it is lost ---- */

/* The latest witness that any table with this floor knows of */
static uint32_t floor_witness(const struct view *v, const struct core_floor *f)
{
	uint32_t latest = 0;

	VIEW_EACH (m, v) {
		const struct floor_table *t = member_table(m);
		const struct core_floor *own = floor_find(t, f->db_id);

		if (own != NULL && content_is_same(&own->floor.version, &f->floor.version) &&
		    t->least_witness > latest)
			latest = t->least_witness;
	}
	return latest;
}

/* node1 began generation 9 alone, and crashed before it had written the witness. node2 then started from the witness of
 * generation 7, wrote that of generation 8, and acknowledged commits. So the floor with the later witness counts, unless
 * the other one includes it. A floor that no member covers is left alone: the database waits for that. */
static void tables_reconcile(const struct view *v, struct floor_table *to)
{
	VIEW_EACH (m, v) {
		const struct floor_table *t = member_table(m);

		for (const struct core_floor *own = t->db; own < t->db + t->n; own++) {
			struct core_floor *f = floor_find(to, own->db_id);

			if (!plan_covers(v, own))
				continue;
			if (f == NULL && t->least_witness > to->least_witness)
				to->db[to->n++] = *own;
			else if (f != NULL && t->least_witness > floor_witness(v, f) &&
				 plan_covers(v, f) &&
				 (content_is_higher(&own->floor.version, &f->floor.version) ||
				  !plan_covers_both(v, f, own)))
				*f = *own;
		}
	}
}

/* ---- the result ---- */

struct floor_table *cold_start_floors(const struct cold_start *in, const struct survey *s,
				      enum floor_source source)
{
	size_t capacity = source == FLOORS_OF_WITNESS ? in->witness->n : 0;
	struct floor_table *newest, *t;

	VIEW_EACH (m, in->view)
		capacity += member_table(m)->n;
	t = newest = floor_table_new(capacity);
	newest_merge(in->view, s, newest);
	if (source == FLOORS_OF_ALL_TABLES)
		tables_reconcile(in->view, t);
	if (source == FLOORS_OF_WITNESS) {
		t = floor_table_new(capacity);
		table_merge(t, in->witness);
		t->least_witness = in->witness->generation;
		if (newest->generation >= t->generation)
			witness_complete(in, newest, t);
		free(newest);
	}
	ASSERT(I9, t->n <= capacity);
	return t;
}
