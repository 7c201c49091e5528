/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * keys_due.c: timer queues for keys: one for held keys (sticky.c), and one for keys with a turn (turn.c). All keys
 * in a queue wait equally long, so the oldest is due first. If the delay is changed, some keys wait for those ahead
 * of them.
 */
#include "record.h"

void keys_due_add(struct core *c, enum keys_due kind, struct keystate *k, uint64_t after_ms)
{
	if (k->due[kind].at_ms != 0)
		return;
	k->due[kind].at_ms = core_now(c) + after_ms;
	TAILQ_INSERT_TAIL(&c->records->keys_due[kind], k, due[kind].link);
}

struct keystate *keys_due_take(struct core *c, enum keys_due kind)
{
	struct keylist *l = &c->records->keys_due[kind];
	struct keystate *k = TAILQ_FIRST(l);

	if (k == NULL || core_now(c) < k->due[kind].at_ms)
		return NULL;
	TAILQ_REMOVE(l, k, due[kind].link);
	k->due[kind].at_ms = 0;
	return k;
}

uint64_t keys_due_ms(const struct core *c, enum keys_due kind)
{
	const struct keystate *k = TAILQ_FIRST(&c->records->keys_due[kind]);

	return k != NULL ? k->due[kind].at_ms : UINT64_MAX;
}
