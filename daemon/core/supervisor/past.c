/* SPDX-License-Identifier: GPL-3.0-or-later */
/* past.c: what a new engine has to know about others, and what of that is on disk (past.h) */
#include "past.h"

#include <string.h>

#define RESOLVED_PER_NODE 8U
#define NEVER		  UINT64_MAX

void past_init(struct past *p, struct pnn pnn, uint64_t salt, uint32_t mark_delay_ms,
	       const struct roster_ops *ops, void *world)
{
	roster_init(&p->roster, pnn, salt, ops, world);
	p->is_write_wanted = p->is_writing = false;
	p->mark_delay_ms = mark_delay_ms;
	p->mark_due_ms = NEVER;
	p->resolved_n = 0;
}

/* ---- which engines have ended ---------------------------------------------------------------- */

/* Marks ended incarnations, but delays the write: a new generation's plan usually follows at once, and should not
 * wait for the disk twice. A lost mark only makes a later start wait longer. */
static bool past_mark(struct past *p, uint64_t now_ms)
{
	if (!roster_mark(&p->roster, p->disk.active, p->disk.is_over, p->disk.n))
		return false;
	if (p->mark_due_ms == NEVER)
		p->mark_due_ms = now_ms + p->mark_delay_ms;
	return true;
}

/* An engine that starts later may still wait for a resolved incarnation. The last few of each node are kept: an older
 * one is resolved by every later incarnation of its node anyway. */
static void resolved_remember(struct past *p, struct resolved r)
{
	size_t same = 0, drop = 0;

	for (size_t i = p->resolved_n; i-- > 0;) {
		if (!pnn_equal(p->resolved[i].inc.pnn, r.inc.pnn))
			continue;
		same++;
		drop = i; /* in the end: the oldest of this node */
	}
	if (same < RESOLVED_PER_NODE)
		drop = 0;
	if (same >= RESOLVED_PER_NODE || p->resolved_n == PAST_RESOLVED_MAX) {
		p->resolved_n--;
		memmove(&p->resolved[drop], &p->resolved[drop + 1],
			(p->resolved_n - drop) * sizeof(p->resolved[0]));
	}
	p->resolved[p->resolved_n++] = r;
}

bool past_resolved(struct past *p, struct resolved r, uint64_t now_ms)
{
	resolved_remember(p, r);
	roster_over(&p->roster, r.inc);
	return past_mark(p, now_ms);
}

/* ---- the last generation --------------------------------------------------------------------- */

static bool is_marked(const struct persist *disk, struct incarnation inc)
{
	for (size_t i = 0; i < disk->n; i++)
		if (disk->is_over[i] && incarnation_equal(disk->active[i], inc))
			return true;
	return false;
}

bool past_planned(struct past *p, const struct persist *plan, uint64_t now_ms)
{
	struct persist next = *plan;

	for (size_t i = 0; i < next.n; i++)
		next.is_over[i] = is_marked(&p->disk, next.active[i]);
	p->disk = next;
	p->is_write_wanted = true;
	return past_mark(p, now_ms);
}

void past_active(struct past *p, uint32_t generation)
{
	if (generation == p->disk.generation)
		roster_planned(&p->roster, p->disk.active, p->disk.n);
}

/* ---- what is reported to the engine ---------------------------------------------------------- */

/* Marks that were read from disk are older than all that this supervisor has received */
static void past_report_marked(struct past *p)
{
	const struct persist *d = &p->disk;

	for (size_t i = 0; i < d->n; i++)
		if (d->is_over[i] && roster_is_in_sight(&p->roster, d->active[i]))
			p->roster.ops->resolved(p->roster.world, d->active[i], true);
}

void past_ring(struct past *p, const struct pnn *pnn, size_t n)
{
	roster_ring(&p->roster, pnn, n);
	past_report_marked(p);
}

/* Ended engines can be reported last, because the new engine waits until it knows of them */
void past_tell(struct past *p)
{
	past_report_marked(p);
	roster_tell(&p->roster);
	for (size_t i = 0; i < p->resolved_n; i++)
		p->roster.ops->resolved(p->roster.world, p->resolved[i].inc,
					p->resolved[i].is_left);
}

/* ---- the disk -------------------------------------------------------------------------------- */

const struct persist *past_write(struct past *p, uint64_t now_ms, bool is_ending)
{
	if (p->mark_due_ms != NEVER && (is_ending || now_ms >= p->mark_due_ms))
		p->is_write_wanted = true;
	if (!p->is_write_wanted || p->is_writing)
		return NULL;
	p->is_write_wanted = false;
	p->mark_due_ms = NEVER;
	p->is_writing = true;
	return &p->disk;
}

void past_written(struct past *p, bool is_over)
{
	p->is_writing = false;
	p->is_write_wanted |= !is_over;
}

bool past_is_written(const struct past *p)
{
	return !p->is_writing && !p->is_write_wanted && p->mark_due_ms == NEVER;
}

uint64_t past_deadline_ms(const struct past *p)
{
	return p->is_writing ? NEVER : p->mark_due_ms;
}

/* ---- the end --------------------------------------------------------------------------------- */

bool past_lingers(const struct past *p, enum reason why)
{
	return why == REASON_NONE && roster_awaits(&p->roster, p->disk.active, p->disk.n);
}
