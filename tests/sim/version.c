/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * version.c: the family tree of all versions that the persistent database has had, kept apart from the core's own
 * histories, and the check against needless waits that follows from it.
 *
 * The cluster cannot know whether a commit that only a lost node has was acknowledged. So every version counts
 * until a floor has risen to a later one. A replica that descends from all that count has every commit.
 */
#include <stdlib.h>
#include "daemon/core/replicas/floor.h"
#include "sim.h"

static uint32_t version_find(const struct sim *s, const struct core_content *name)
{
	uint32_t v = s->versions_n;

	while (v > 0 && !content_is_same(&s->version[v].name, name))
		v--;
	return v;
}

void version_note(struct sim *s, struct vpfile *f)
{
	const struct core_content name = vpfile_content(f);
	uint32_t v = version_find(s, &name);

	if (v == 0) {
		v = ++s->versions_n;
		if (v == SIM_VERSIONS)
			abort();
		s->version[v] = (struct vversion){ name, f->version };
	}
	f->version = v;
}

uint32_t version_of_floor(const struct sim *s, const struct vtable *table)
{
	struct floor_table *t = floor_table_decode(slice_of(table->bytes, table->len));
	uint32_t v = t->n > 0 ? version_find(s, &t->db[0].floor.version) : 0;

	free(t);
	return v;
}

bool version_descends(const struct sim *s, uint32_t v, uint32_t ancestor)
{
	while (v > ancestor)
		v = s->version[v].parent;
	return v == ancestor;
}

void version_floor_written(struct sim *s, const struct vtable *table)
{
	s->first_counting = version_of_floor(s, table);
	if (!content_is_same(&s->version[s->first_counting].name, &s->given_up))
		s->given_up = (struct core_content){ 0 };
}

/* Floors that were overtaken can come back where nodes go by different tables */
static uint32_t version_first_counting(const struct sim *s)
{
	return s->was_lock_local || s->has_histories || s->is_forked ||
		       (s->has_rolled_back && s->witness_kind != VWITNESS_GOOD)
		   ? 0
		   : s->first_counting;
}

static bool vpfile_has_every_commit(const struct sim *s, const struct vpfile *f)
{
	const uint32_t first = version_first_counting(s);

	for (uint32_t v = s->versions_n; v > first; v--)
		if (s->version[v].parent != v - 1)
			return false;
	return f->version == s->versions_n && !f->is_damaged && !f->is_altered;
}

void check_database_waits(struct sim *s, struct vengine *e)
{
	if (e->replica.waiting_generation == core_generation(e->core))
		return;
	e->replica.waiting_generation = core_generation(e->core);
	for (uint32_t i = 0; i < s->n; i++) {
		const struct member *m = view_member(e->core, pnn_of(i));
		const struct vengine *other = s->node[i].engine;

		if (m != NULL && m->is_planned && other->boot_id == m->boot_id &&
		    other->is_running && vpfile_has_every_commit(s, &s->node[i].pfile))
			sim_fail(s, "I9 (needless wait)",
				 "the database waits on node %u, though node %u has every commit",
				 e->node->pnn, i);
	}
}

void check_commit_waits(struct sim *s, const struct vengine *e)
{
	LIST_EACH (m, &e->core->replicas->commits, link)
		if (e->core->active.n == s->n && commit_awaits_floor(e->core, m))
			sim_fail(
			    s, "I9 (needless wait)",
			    "a commit of node %u waits for its floor, though all nodes are active",
			    e->node->pnn);
}
