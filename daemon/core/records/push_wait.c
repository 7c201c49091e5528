/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * push_wait.c: clients that wait until their pushes are confirmed (push.c). The wait is the same as a commit's: for all
 * that was pushed before, since a newer push of a record replaces an older one, and takes over its number.
 */
#include <errno.h>
#include <stdlib.h>
#include "record.h"

#define WAITS_PER_CLIENT 64U /* Samba has one */

struct push_wait {
	TAILQ_ENTRY(push_wait) link;
	uint64_t client, number;
	uint32_t reqid;
};

int core_push_await(struct core *c, uint64_t client, uint32_t reqid)
{
	struct push_wait *w;
	size_t n = 0;

	if (!c->is_retired && !push_is_pending(c, c->records->push_number))
		return 0;
	TAILQ_EACH (other, &c->records->push_waits, link)
		n += other->client == client;
	if (n >= WAITS_PER_CLIENT)
		return -EBUSY;
	w = core_alloc(sizeof(*w));
	*w = (struct push_wait){ .client = client,
				 .number = c->records->push_number,
				 .reqid = reqid };
	TAILQ_INSERT_TAIL(&c->records->push_waits, w, link);
	return -EINPROGRESS;
}

/* The waits are sorted by their numbers */
void push_wait_pushed(struct core *c)
{
	TAILQ_EACH (w, &c->records->push_waits, link) {
		if (c->is_retired || push_is_pending(c, w->number))
			break;
		TAILQ_REMOVE(&c->records->push_waits, w, link);
		c->ops->pushed(c->world, w->client, w->reqid);
		free(w);
	}
}

/* Whether that node has not confirmed one of the pushes up to this number */
static bool push_awaits(const struct core *c, uint64_t number, struct pnn pnn)
{
	LIST_EACH (x, &c->records->pushes, link)
		if (x->number <= number && node_set_has(&x->awaited, pnn))
			return true;
	return false;
}

void core_push_waits(const struct core *c, uint64_t client, struct core_waiters *who)
{
	const struct push_wait *w = TAILQ_FIRST(&c->records->push_waits);

	*who = (struct core_waiters){ 0 };
	while (w != NULL && w->client != client)
		w = TAILQ_NEXT(w, link);
	for (size_t i = 0; w != NULL && i < c->active.n && who->node_n < CORE_WAITERS_TOLD; i++)
		if (push_awaits(c, w->number, c->active.inc[i].pnn))
			who->node[who->node_n++] = c->active.inc[i].pnn;
}

void push_wait_client_gone(struct core *c, uint64_t client)
{
	TAILQ_EACH (w, &c->records->push_waits, link) {
		if (w->client != client)
			continue;
		TAILQ_REMOVE(&c->records->push_waits, w, link);
		free(w);
	}
}

void push_wait_free_all(struct core *c)
{
	TAILQ_EACH (w, &c->records->push_waits, link)
		free(w);
}
