/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * commit_prepare.c: sends a commit's records to the members.
 *
 * Survivors store what they all hold (finish.c). So the others get a commit only when the records that were pushed before
 * it have arrived, and skip their check for conflicts only if this node has made it.
 */
#include "replica.h"

#define PART_BYTES (1U << 20)

static size_t attempt_bytes(const struct commit *m)
{
	return m->aim.state == COMMIT_OPENS ? 0 : m->len;
}

static void records_send(struct core *c, const struct commit *m, struct pnn to)
{
	const size_t len = attempt_bytes(m);
	size_t part = c->config.part_bytes != 0 ? c->config.part_bytes : PART_BYTES, at = 0;
	struct packet p = { .type = PACKET_PREPARE_PART,
			    .db_id = m->db_id,
			    .id = m->id,
			    .is_whole = m->is_whole && len > 0,
			    .bytes = len };

	if (len <= part) {
		p.type = m->is_checked ? PACKET_PREPARE_CHECKED : PACKET_PREPARE;
		part = len;
	}
	do {
		p.is_first = at == 0;
		p.data = slice_of(m->records + at, len - at < part ? len - at : part);
		packet_send(c, to, &p);
		at += p.data.len;
	} while (at < len);
}

bool commit_meets_another(const struct core *c, const struct commit *m)
{
	const struct prepared *w = &db_get(c, m->db_id)->replica->prepared;

	return w->fsm.state != PREPARED_NONE &&
	       (!node_is_self(c, w->coordinator) || w->id != m->id);
}

void commit_spread(struct core *c, struct commit *m)
{
	/* This node is about to decline it. The others may have stored the other commit by the time they get this one, and
	 * would hold a restore whose sequence number was counted from the version before. */
	if (commit_meets_another(c, m))
		return;
	if (m->is_spread || (m->aim.state != COMMIT_SETTLES && push_is_pending(c, m->push_number)))
		return;
	m->is_spread = true;
	for (size_t i = 0; i < c->active.n; i++)
		if (!node_is_self(c, c->active.inc[i].pnn))
			records_send(c, m, c->active.inc[i].pnn);
}

/* The result holds for every member that finds the sequence number new, because that one has the same version */
static bool attempt_passes(const struct core *c, const struct commit *m)
{
	const struct replica *r = db_get(c, m->db_id)->replica;

	return attempt_bytes(m) > 0 && !m->is_whole && !r->is_behind &&
	       r->prepared.fsm.state == PREPARED_NONE && m->seq == r->content.seq + 1 &&
	       c->ops->commit_passes != NULL &&
	       c->ops->commit_passes(c->world, m->db_id, slice_of(m->records, m->len));
}

void commit_prepare(struct core *c, struct commit *m)
{
	m->id = ++c->replicas->commit_id;
	m->until_ms = core_now(c) + COMMIT_TIMEOUT(c);
	m->is_spread = false;
	m->is_checked = attempt_passes(c, m);
	node_set_clear(&m->answered);
	commit_move(c, m, COMMIT_PREPARING, "an attempt begins");
	records_send(c, m, c->self);
	commit_spread(c, m);
}
