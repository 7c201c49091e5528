/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * progress.c: where a recovery is, for people. It begins with the first change of the group after
 * the last one was over; a new view in the middle of it does not begin another one. It decides
 * nothing: status.c reports it.
 */
#include "membership.h"

void progress_gather(struct core *c)
{
	struct core_recovery *r = &c->count.recovery;

	if (c->view->n == 0)
		return;
	if (r->begin_ms != 0 && r->swept_ms == 0)
		*r = (struct core_recovery){ .begin_ms = r->begin_ms,
					     .unfenced_ms = r->unfenced_ms,
					     .restarts = r->restarts + 1 };
	else
		*r = (struct core_recovery){ .begin_ms = core_now(c) };
}

void progress_gated(struct core *c)
{
	c->count.recovery.told_ms = core_now(c);
}

void progress_fencing(struct core *c, bool is_open)
{
	struct core_recovery *r = &c->count.recovery;

	if (!is_open && r->unfenced_ms == 0)
		r->unfenced_ms = core_now(c);
	r->fenced_ms = is_open && r->unfenced_ms != 0 ? core_now(c) : 0;
}

void progress_active(struct core *c)
{
	c->count.recovery.active_ms = core_now(c);
	c->count.recovery.generation = c->active.generation;
	c->count.records_swept = 0;
}

/* The old generation's sweep can end while a new view is gathered, and the recovery then goes on */
void progress_swept(struct core *c)
{
	if (c->count.recovery.generation != 0)
		c->count.recovery.swept_ms = core_now(c);
}
