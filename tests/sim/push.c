/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * push.c: what clients have pushed is on every node: on those that were active, when it is answered or a commit
 * behind it has ended; and on those that have joined since, when all is quiet.
 */
#include <string.h>
#include "daemon/core/records/record.h" /* the flags of a header */
#include "sim.h"

void check_push(struct vengine *e, uint32_t db, uint32_t key, const uint16_t *content)
{
	struct vpushed *p = &e->pushed[db][key];
	struct core_node_status n;

	if (content_missing(p->content, content) >= 0 || vwipe_is_old(e->sim, db, key, content))
		return; /* a newer one, or a wipe, came first */
	p->is_pushed = true;
	memcpy(p->content, content, sizeof(p->content));
	memset(p->boot_id, 0, sizeof(p->boot_id));
	for (size_t i = 0; core_node_status(e->core, i, &n) == 0; i++)
		if (n.state == CORE_NODE_ACTIVE)
			p->boot_id[n.pnn.v] = n.boot_id;
}

/* Every node that was active then, and still is, has that content or a newer one */
void check_pushed(struct sim *s, struct vengine *e, struct vpushed pushed[SIM_FILES][SIM_KEYS])
{
	for (uint32_t i = 0; i < s->dbs * s->keys * s->n; i++) {
		uint32_t db = i / s->n / s->keys, key = i / s->n % s->keys;
		const struct vpushed *p = &pushed[db][key];
		const struct vengine *v = s->node[i % s->n].engine;
		const struct vrecord *r;

		if (v == NULL || !p->is_pushed || v->boot_id != p->boot_id[i % s->n] ||
		    !vengine_can_write(v) || v->generation != e->generation ||
		    !core_node_is_active(e->core, pnn_of(v->node->pnn)) ||
		    content_missing(p->content, s->deleted[db][key]) < 0 ||
		    content_missing(p->content, s->emptied[db][key]) < 0)
			continue;
		r = vrecord_of(v, db, key);
		if (!r->is_present || content_missing(p->content, r->body) >= 0)
			sim_fail(s, "push",
				 "node %u has not what node %u had pushed of db %u key %u "
				 "before an answer",
				 v->node->pnn, e->node->pnn, db, key);
	}
}

void check_copy(struct vengine *e, uint32_t db, uint32_t key)
{
	const uint32_t flags = vrecord_of(e, db, key)->header.flags;

	if ((flags & RECORD_IS_COPY) == 0)
		return;
	if ((flags & (RECORD_IS_PERSISTENT | RECORD_IN_PROGRESS)) != 0)
		sim_fail(e->sim, "push", "node %u has borrowed db %u key %u, which is pushed",
			 e->node->pnn, db, key);
}

void vpush_answered(void *world, uint64_t client, uint32_t reqid)
{
	struct vengine *e = world;

	(void)client, (void)reqid;
	e->awaits_push = false;
	check_pushed(e->sim, e, e->awaited);
}

void vpush_await(struct vengine *e)
{
	if (e->awaits_push)
		return;
	e->awaits_push = true;
	memcpy(e->awaited, e->pushed, sizeof(e->awaited));
	if (core_push_await(e->core, 1ULL << 41, 1) == 0) /* no other client's id */
		vpush_answered(e, 0, 0);
}

static bool everywhere_is_key(struct sim *s, uint32_t db, uint32_t key)
{
	bool is_pushed = false, is_everywhere = true;

	for (uint32_t i = 0; i < s->n; i++) {
		const struct vrecord *r = vrecord_of(s->node[i].engine, db, key);

		is_everywhere &= r->is_present;
		is_pushed |= r->is_present && r->header.dmaster.v == s->node[i].pnn && r->n > 0 &&
			     (r->header.flags & RECORD_IS_PERSISTENT) != 0;
	}
	return !is_pushed || is_everywhere;
}

bool check_is_everywhere(struct sim *s, const char **why)
{
	for (uint32_t d = 0; d < s->dbs; d++) {
		for (uint32_t k = 0; k < s->keys; k++) {
			*why = s->key_name[k];
			if (!everywhere_is_key(s, d, k))
				return false;
		}
	}
	return true;
}
