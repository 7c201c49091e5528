/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * sticky.c: in a sticky database a record that moves very often stays a while where it comes, so
 * that the clients there get some work done before the next node has it. Each hand-off raises the
 * rsn by one, so a node to which a record comes again sees by its rsn how often it has moved
 * meanwhile, wherever that was. With so many moves within a second (HopcountMakeSticky) it is
 * sticky for a while (StickyDuration); each time that it comes then, what others want of it is
 * parked (StickyPindown). Then they follow in order.
 *
 * Nothing depends on what is remembered here, so it is small, keyed by hash alone, and overwritten
 * at will. A record that is held is owned as any other: only the moment of giving it is another.
 */
#include "record.h"

#define WINDOW_MS 1000

void core_sticky(struct core *c, const struct core_sticky *s)
{
	c->records->sticky = *s;
}

/* Does it move that often? */
static bool sticky_is(struct core *c, uint64_t hash, uint64_t rsn)
{
	struct moves *m = &c->records->moves[hash >> 16 & (MOVES_COUNT - 1)];
	uint64_t now = core_now(c);

	if (m->hash != hash || rsn < m->rsn || rsn - m->rsn > UINT32_MAX)
		*m = (struct moves){ .hash = hash, .rsn = rsn, .since_ms = now };
	if (rsn - m->rsn >= c->records->sticky.moves)
		m->until_ms = now + c->records->sticky.duration_ms;
	if (rsn - m->rsn >= c->records->sticky.moves || now - m->since_ms > WINDOW_MS) {
		m->rsn = rsn;
		m->since_ms = now;
	}
	return now < m->until_ms;
}

bool sticky_is_on(const struct core *c, const struct db *db)
{
	return (db->flags & DB_STICKY) != 0 && c->records->sticky.pindown_ms != 0;
}

void sticky_arrived(struct core *c, const struct db *db, const struct packet *p)
{
	struct keystate *k;
	uint64_t hash;

	if (!sticky_is_on(c, db))
		return;
	hash = core_hash(p->db_id, p->key);
	if (!sticky_is(c, hash, p->rsn))
		return;
	k = keystate_make(c, hash, p->db_id, p->key);
	keys_due_add(c, KEYS_HELD, k, c->records->sticky.pindown_ms);
}

void sticky_tick(struct core *c)
{
	struct keystate *k;

	while ((k = keys_due_take(c, KEYS_HELD)) != NULL)
		record_release(c, k);
}

uint64_t sticky_deadline(const struct core *c)
{
	return keys_due_ms(c, KEYS_HELD);
}
