/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * db_state.c: what a member reports of its databases when a view begins: their names and versions in STATE, and their
 * histories in HISTORY and their floors and checksums in FLOORS before it. mcast.c has the fields of the messages.
 */
#include <errno.h>
#include <stdlib.h>
#include "floor.h"

/* Corosync takes up to 1 MiB in one piece */
#define HISTORY_BYTES 262144

/* In each entry of HISTORY. Release 0.7 expects these bytes, but does not use them. */
static const uint8_t history_gap[20];

static void db_floors_send(struct core *c)
{
	struct writer table = floor_table_encode(c->floors->table), members = absent_encode(c);
	struct writer w =
	    mcast_view(c, MCAST_FLOORS, 20 + table.len + members.len + 9 * c->databases->n);
	bool has_any = c->floors->all_members.n > 0;

	writer_u64(&w, c->view->round);
	writer_block(&w, table.p, table.len);
	writer_u32(&w, (uint32_t)c->databases->n);
	for (size_t i = 0; i < c->databases->n; i++) {
		const struct db *db = c->databases->db[i];
		struct core_checksum checksum = { 0 };

		if ((db->flags & DB_PERSISTENT) != 0)
			checksum = c->ops->db_checksum(c->world, db->db_id);
		writer_u64(&w, checksum.sum);
		writer_u8(&w, checksum.is_stored);
		has_any |= checksum.sum != 0;
	}
	writer_block(&w, members.p, members.len);
	if (has_any)
		mcast_send(c, &w);
	free(members.p);
	free(table.p);
}

int db_floors_in(struct core *c, struct member *m, uint8_t type, struct cursor *s)
{
	struct slice table, members;
	uint32_t n;

	(void)type;
	if (m->has_state)
		return 0; /* the STATE that follows restarts the view */
	if (cursor_u64(s, &m->floors_round) || cursor_block(s, CORE_FLOORS_MAX, &table) ||
	    cursor_u32(s, &n) || n > CORE_MAX_DBS)
		return -EBADMSG;
	free(m->floors);
	free(m->checksums);
	m->floors = floor_table_decode(table);
	m->checksums = core_alloc((n + 1) * sizeof(*m->checksums));
	for (m->checksums_n = 0; m->checksums_n < n; m->checksums_n++) {
		uint8_t is_stored;

		if (cursor_u64(s, &m->checksums[m->checksums_n].sum) || cursor_u8(s, &is_stored))
			return -EBADMSG;
		m->checksums[m->checksums_n].is_stored = is_stored != 0;
	}
	if (m->floors == NULL || cursor_block(s, CORE_FLOORS_MAX, &members))
		return -EBADMSG;
	absent_learn(c, m->floors);
	return core_members_found(c, members);
}

void db_history_send(struct core *c)
{
	size_t size = HISTORY_BYTES + sizeof(struct past_told) + sizeof(history_gap), at = 0;

	db_floors_send(c);
	do {
		struct writer w = mcast_view(c, MCAST_HISTORY, size), head;
		uint32_t n = 0;

		writer_u64(&w, c->view->round);
		head = w;
		writer_u32(&w, 0);
		for (; at < c->databases->n && w.len < HISTORY_BYTES; at++) {
			const struct replica *r = c->databases->db[at]->replica;

			if (!db_is_replicated(c->databases->db[at]) ||
			    (r->past.n == 0 && !r->content.has_all))
				continue;
			writer_u32(&w, c->databases->db[at]->db_id);
			writer_u8(&w, r->content.has_all);
			writer_bytes(&w, history_gap, sizeof(history_gap));
			history_write(&w, &r->past);
			n++;
		}
		writer_u32(&head, n);
		if (n > 0)
			mcast_send(c, &w);
	} while (at < c->databases->n);
}

size_t db_state_size(const struct core *c)
{
	return c->databases->n * (CORE_NAME_SIZE + 25);
}

void db_state_write(const struct core *c, struct writer *w)
{
	writer_u32(w, (uint32_t)c->databases->n);
	for (size_t i = 0; i < c->databases->n; i++) {
		const struct replica *r = c->databases->db[i]->replica;

		writer_u32(w, c->databases->db[i]->flags);
		writer_text(w, c->databases->db[i]->name);
		writer_u32(w, r->content.generation);
		writer_u32(w, r->content.tag);
		writer_u64(w, r->content.seq);
		writer_u8(w, (uint8_t)(r->content.is_damaged | r->is_outvoted | r->is_behind << 1 |
				       wipe_is_told(c->databases->db[i]) << 2));
	}
}

int db_history_in(struct core *c, struct member *m, uint8_t type, struct cursor *s)
{
	struct past_told *pasts;
	uint64_t round;
	uint32_t n;

	(void)c, (void)type;
	if (cursor_u64(s, &round) || cursor_u32(s, &n) || n > CORE_MAX_DBS)
		return -EBADMSG;
	if (m->has_state)
		return 0; /* the STATE that follows restarts the view */
	if (m->pasts_round != round)
		m->pasts_n = 0;
	m->pasts_round = round;
	if (m->pasts_n + n > CORE_MAX_DBS)
		return -EBADMSG;
	pasts = core_alloc((m->pasts_n + n + 1) * sizeof(*pasts));
	if (m->pasts_n > 0)
		memcpy(pasts, m->pasts, m->pasts_n * sizeof(*pasts));
	free(m->pasts);
	m->pasts = pasts;
	for (uint32_t i = 0; i < n; i++) {
		struct past_told *p = &m->pasts[m->pasts_n];
		struct slice gap;
		uint8_t has_all;

		if (cursor_u32(s, &p->db_id) || cursor_u8(s, &has_all) ||
		    cursor_bytes(s, sizeof(history_gap), &gap) || history_read(s, &p->past))
			return -EBADMSG;
		p->has_all = has_all != 0;
		m->pasts_n++;
	}
	return cursor_end(s);
}

/* STATE and HISTORY list the databases in the same order */
static void state_read_past(const struct member *m, struct db_told *t, size_t *at)
{
	if (*at == m->pasts_n || m->pasts_round != m->round || m->pasts[*at].db_id != t->db_id)
		return;
	t->content.has_all = m->pasts[*at].has_all;
	t->past = &m->pasts[*at].past;
	++*at;
}

int db_state_read(struct member *m, struct cursor *s)
{
	size_t past = 0;
	uint32_t n;

	free(m->dbs);
	m->dbs = NULL;
	m->dbs_n = 0;
	if (cursor_u32(s, &n) || n > CORE_MAX_DBS)
		return -EBADMSG;
	m->dbs = core_alloc((n + 1) * sizeof(*m->dbs));
	for (; m->dbs_n < n; m->dbs_n++) {
		struct db_told *t = &m->dbs[m->dbs_n];
		uint8_t is;

		if (db_told_read(s, t) != 0 || cursor_u32(s, &t->content.generation) ||
		    cursor_u32(s, &t->content.tag) || cursor_u64(s, &t->content.seq) ||
		    cursor_u8(s, &is))
			return -EBADMSG;
		t->content.is_damaged = (is & 1) != 0;
		t->is_behind = (is & 2) != 0;
		t->is_wiping = (is & 4) != 0;
		state_read_past(m, t, &past);
		if (m->floors_round == m->round && m->checksums_n == n)
			t->checksum = m->checksums[m->dbs_n];
	}
	return 0;
}
