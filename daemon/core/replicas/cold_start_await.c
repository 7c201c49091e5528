/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * cold_start_await.c: the nodes without which a cold start cannot know the floors.
 *
 * Each node's table lists the members of its last plan. If all of these *last members* are here, and all that their
 * tables list in turn, there has been no later generation: it would have needed one of them.
 *
 * That argument fails if a witness has been in use, because any server may have started alone with that, and for a
 * member whose table is missing or behind. Then all servers are needed.
 */
#include "cold_start.h"

/* Whether the member was ever in a plan, so its state_dir is not new */
static bool member_was_planned(const struct member *m)
{
	return (m->last_generation != 0 && !m->is_outside) ||
	       node_set_has(&member_table(m)->members, m->pnn);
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

bool joiners_remember(const struct view *v)
{
	VIEW_EACH (m, v)
		if (m->kept_out == REASON_NONE && member_remembers(m))
			return true;
	return false;
}

static bool witness_has_floor(const struct cold_start *in, uint32_t db_id)
{
	const struct core_floor *f = floor_find(in->witness, db_id);

	return f != NULL && content_is_set(&f->floor.version);
}

/* A damaged file does not show that the disk is a former member's, and may have held the very database that the witness
 * lacks. */
static bool member_knows_databases(const struct cold_start *in, const struct member *m)
{
	bool is_former = node_set_has(&member_table(m)->members, m->pnn);

	for (size_t i = 0; i < m->dbs_n; i++) {
		if (!m->dbs[i].content.is_damaged)
			is_former |= content_is_set(&m->dbs[i].content);
		else if (!witness_has_floor(in, m->dbs[i].db_id))
			return false;
	}
	return is_former;
}

/* A database was created while all nodes were active, so no commit waited for the witness, which may not list it. Only a
 * former member knows of it. */
bool joiners_know_databases(const struct cold_start *in)
{
	VIEW_EACH (m, in->view)
		if (m->kept_out == REASON_NONE && member_knows_databases(in, m))
			return true;
	return false;
}

/* node1's table, the newest, lists node1 and node2. node2 stopped before it had saved that plan, and its own table lists
 * node3. The two may have gone on together since, so node3 is one of the last members too. */
static struct node_set last_members(const struct view *v, const struct survey *s)
{
	struct node_set last = { 0 };
	uint32_t before;

	if (s->newest->generation == 0)
		return last;
	do {
		before = last.n;
		VIEW_EACH (m, v)
			if (member_table(m)->generation == s->newest->generation ||
			    node_set_has(&last, m->pnn))
				node_set_join(&last, &member_table(m)->members);
	} while (last.n != before);
	return last;
}

/* One whose disk is new is here, but cannot say which plans it has been in */
static bool member_vouches(const struct member *m)
{
	return member_table(m)->generation != 0 || member_was_planned(m);
}

/* must_join: a node that is kept out may see another lock, and so a witness that this generation would leave out of
 * date. It could later start alone with that. */
static struct node_set servers_missing(const struct cold_start *in, bool must_join)
{
	struct node_set missing = in->servers;

	VIEW_EACH (m, in->view)
		node_set_put(&missing, m->pnn,
			     !m->is_compatible || (must_join && m->kept_out != REASON_NONE));
	return missing;
}

static struct node_set await_without_witness(const struct cold_start *in, const struct survey *s)
{
	const struct node_set last = last_members(in->view, s);
	struct node_set missing = last;
	bool needs_all = s->has_witness || last.n == 0, is_handed_on = false;

	VIEW_EACH (m, in->view) {
		if (!node_set_has(&last, m->pnn) || !member_vouches(m))
			continue;
		node_set_remove(&missing, m->pnn);
		needs_all |= member_table(m)->generation == 0 || member_past_table(m) != 0;
		is_handed_on |= m->kept_out == REASON_NONE;
	}
	/* All last members are here, but kept out. If the others began, these could later start again without knowing it. */
	if (!is_handed_on)
		missing = last;
	if (needs_all) {
		const struct node_set servers = servers_missing(in, s->has_witness);

		node_set_join(&missing, &servers);
	}
	return missing;
}

struct node_set cold_start_await(const struct cold_start *in, const struct survey *s)
{
	if (!s->is_witness_proof)
		return await_without_witness(in, s);
	/* Nodes with new disks or damaged files would begin empty what the witness lacks */
	if (!joiners_know_databases(in))
		return servers_missing(in, false);
	return (struct node_set){ 0 };
}
