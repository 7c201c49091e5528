/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * keys_due.c: keys with which something is to be done after a while: those that are held (sticky.c), and those that
 * this node has its turn with (turn.c). Each kind has its list. All wait as long as the others in it, so the first that
 * came is the first that is due; if that time was changed meanwhile, some wait for those before them.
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
