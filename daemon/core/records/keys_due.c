/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * keys_due.c: keys with which something is to be done after a while: those that are held (sticky.c, thrash.c), and
 * those for which more clients wait than were answered (crowd.c). Each kind has its list. All wait as long as the
 * others in it, so the first that came is the first that is due; if that time was changed meanwhile, some wait for
 * those before them.
 */
#include "record.h"

void keys_due_add(struct core *c, enum keys_due kind, struct keystate *k, uint64_t after_ms)
{
	struct keylist *l = &c->records->keys_due[kind];

	if (k->due[kind].at_ms != 0)
		return;
	k->due[kind].at_ms = core_now(c) + after_ms;
	k->due[kind].next = NULL;
	*(l->first != NULL ? &l->last->due[kind].next : &l->first) = k;
	l->last = k;
}

struct keystate *keys_due_take(struct core *c, enum keys_due kind)
{
	struct keylist *l = &c->records->keys_due[kind];
	struct keystate *k = l->first;

	if (k == NULL || core_now(c) < k->due[kind].at_ms)
		return NULL;
	l->first = k->due[kind].next;
	k->due[kind].at_ms = 0;
	return k;
}

uint64_t keys_due_ms(const struct core *c, enum keys_due kind)
{
	const struct keystate *k = c->records->keys_due[kind].first;

	return k != NULL ? k->due[kind].at_ms : UINT64_MAX;
}
