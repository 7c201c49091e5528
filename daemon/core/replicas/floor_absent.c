/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * floor_absent.c: the absent nodes against which a floor protects. A commit waits for its floor only if one of them
 * could later take its own replica for current.
 *
 * A node that the CIB excludes may have served before, and may do so again. So every node remembers all that were ever
 * in a plan, and the members join their lists whenever they meet. The list is stored and sent as a table of floors
 * that has only members.
 */
#include <errno.h>
#include <stdlib.h>
#include "floor.h"

/* A state_dir from release 0.4 has no list, but its table names the holders of every database that has not changed since */
void absent_learn(struct core *c, const struct floor_table *t)
{
	node_set_join(&c->floors->all_members, &t->members);
	for (size_t i = 0; i < t->n; i++) {
		node_set_join(&c->floors->all_members, &t->db[i].floor.holders);
		node_set_join(&c->floors->all_members, &t->db[i].given_up.holders);
	}
}

struct writer absent_encode(const struct core *c)
{
	const struct floor_table t = { .generation = 1, .members = c->floors->all_members };

	return floor_table_encode(&t);
}

int core_members_found(struct core *c, struct slice members)
{
	struct floor_table *t = floor_table_decode(members);

	if (t == NULL)
		return -EBADMSG;
	absent_learn(c, t);
	free(t);
	return 0;
}

bool absent_may_have_replica(const struct core *c, struct pnn pnn)
{
	return awaited_is_server(c, pnn) ||
	       (node_may_exist(c, pnn) && node_set_has(&c->floors->all_members, pnn));
}

static bool node_is_absent(const struct core *c, struct pnn pnn)
{
	if (!node_may_exist(c, pnn))
		return false;
	for (size_t i = 0; i < c->active.n; i++)
		if (pnn_equal(c->active.inc[i].pnn, pnn))
			return false;
	return true;
}

bool absent_may_be_current(const struct core *c, const struct db *db)
{
	/* Without a nodelist, any node may exist */
	if (!node_is_listed(c, c->self))
		return true;
	for (struct pnn i = { 0 }; pnn_is_valid(i); i.v++)
		if (node_is_absent(c, i) && absent_may_have_replica(c, i) &&
		    !node_set_has(&db->replica->below_floor, i))
			return true;
	return false;
}

void absent_floor_raised(struct core *c, struct db *db)
{
	for (struct pnn i = { 0 }; pnn_is_valid(i); i.v++)
		node_set_put(&db->replica->below_floor, i, node_is_absent(c, i));
}

void absent_plan(struct core *c, struct db *db, bool is_served)
{
	/* An accepted loss may lower the floor. And only the leader sees a witness that is put back. */
	if (!is_served || !view_is_leading(c))
		node_set_clear(&db->replica->below_floor);
	for (size_t i = 0; i < c->membership->known_n; i++)
		node_set_remove(&db->replica->below_floor, c->membership->known[i].pnn);
}
