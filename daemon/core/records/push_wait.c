/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * push_wait.c: clients that wait until their pushes are through (push.c). The wait is the same as a commit's: for all
 * that was pushed before, since a newer content takes the place of an older one, and of its number.
 */
#include <errno.h>
#include <stdlib.h>
#include "record.h"

#define WAITS_A_CLIENT 64U /* Samba has one */

struct push_wait {
	struct push_wait *next;
	uint64_t client, number;
	uint32_t reqid;
};

int core_push_await(struct core *c, uint64_t client, uint32_t reqid)
{
	struct push_wait **tail = &c->records->push_waits;
	size_t n = 0;

	if (!c->is_retired && !push_is_pending(c, c->records->push_number))
		return 0;
	for (; *tail != NULL; tail = &(*tail)->next)
		n += (*tail)->client == client;
	if (n >= WAITS_A_CLIENT)
		return -EBUSY;
	*tail = core_alloc(sizeof(**tail));
	**tail = (struct push_wait){ .client = client,
				     .number = c->records->push_number,
				     .reqid = reqid };
	return -EINPROGRESS;
}

/* They are in the order of their numbers */
void push_wait_pushed(struct core *c)
{
	struct push_wait *w;

	while ((w = c->records->push_waits) != NULL && !c->is_retired &&
	       !push_is_pending(c, w->number)) {
		c->records->push_waits = w->next;
		c->ops->pushed(c->world, w->client, w->reqid);
		free(w);
	}
}

void core_push_waits(const struct core *c, uint64_t client, struct core_waiters *who)
{
	const struct push_wait *w = c->records->push_waits;

	*who = (struct core_waiters){ 0 };
	while (w != NULL && w->client != client)
		w = w->next;
	for (size_t i = 0; w != NULL && i < c->active.n && who->node_n < CORE_WAITERS_TOLD; i++) {
		uint32_t pnn = c->active.inc[i].pnn;
		const struct push *x = c->records->pushes;

		while (x != NULL &&
		       (x->number > w->number || (x->awaited[pnn / 64] >> pnn % 64 & 1) == 0))
			x = x->next;
		if (x != NULL)
			who->node[who->node_n++] = pnn;
	}
}

void push_wait_client_gone(struct core *c, uint64_t client)
{
	struct push_wait **at = &c->records->push_waits, *w;

	while ((w = *at) != NULL) {
		if (w->client != client) {
			at = &w->next;
			continue;
		}
		*at = w->next;
		free(w);
	}
}

void push_wait_free_all(struct core *c)
{
	while (c->records->push_waits != NULL)
		push_wait_client_gone(c, c->records->push_waits->client);
}
