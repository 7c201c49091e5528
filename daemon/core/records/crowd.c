/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * crowd.c: a record that many clients of this node wait for. They can only use it one after the other,
 * and often another node has it again before most had their turn. If all were answered each time that it
 * is here, all would wake, find it gone and ask again: that would take longer than their use of it, and
 * leave it to chance which of them are served. So only the first are answered, and each millisecond twice
 * as many, for as long as it is here. The others wait on, in order, and the record comes for them with the
 * next request.
 */
#include "record.h"

#define CROWD_MS 1

bool crowd_waits(const struct core *c, const struct keystate *k)
{
	const struct waiter *w = TAILQ_FIRST(&k->waiters);

	for (uint32_t i = 0; i < c->config.told_first && w != NULL; i++)
		w = TAILQ_NEXT(w, link);
	return w != NULL && c->config.told_first != 0;
}

/* The record is here, for the calls that wait */
void crowd_arrived(const struct core *c, struct keystate *k)
{
	k->told = c->config.told_first;
}

/* This node has the record, and not all calls that wait were answered */
void crowd_wait(struct core *c, struct keystate *k)
{
	k->told *= 2;
	keys_due_add(c, KEYS_CROWD, k, CROWD_MS + 1);
}

static void crowd_go_on(struct core *c, struct keystate *k)
{
	struct packet p = { .type = PACKET_FORWARD,
			    .db_id = k->db_id,
			    .orig = orig_of(c->self),
			    .key = keystate_key(k) };

	/* To itself: they are answered under the chain lock, or the record is requested if it has
	 * gone */
	if (!TAILQ_EMPTY(&k->waiters) && k->asked_generation != c->active.generation)
		packet_send(c, c->self, &p);
}

void crowd_tick(struct core *c)
{
	struct keystate *k;

	while ((k = keys_due_take(c, KEYS_CROWD)) != NULL) {
		crowd_go_on(c, k);
		keystate_drop_if_idle(c, k);
	}
}

uint64_t crowd_deadline(const struct core *c)
{
	return keys_due_ms(c, KEYS_CROWD);
}
