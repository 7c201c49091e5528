/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * disk.c: disks of nodes that are off. In a quarter of the seeds one is new now and then, or gets
 * the database of a backup, or one that another daemon had.
 *
 * Checked in every run: what a client was told is stored is served or kept aside on some node, for
 * ever, unless this file has taken the last disk that had it. No content takes the place of one
 * that has all that it has, and more. And nodes that remember nothing do not begin while one that
 * is off has something.
 */
#include <stdlib.h>
#include <string.h>
#include "sim.h"

enum { FOREIGN_COMMITS = 3 };

struct commits {
	bool has[SIM_COMMITS];
};

static void commits_add(struct commits *c, const struct vpfile *f)
{
	for (uint32_t i = 1; i <= f->n && i < SIM_COMMITS; i++)
		c->has[f->commit[i] % SIM_COMMITS] = true;
}

/* On all disks, copies included; but: whose disk does not count */
static void commits_find(struct commits *c, const struct sim *s, const struct vnode *but)
{
	memset(c, 0, sizeof(*c));
	for (uint32_t i = 0; i < s->n; i++) {
		const struct vnode *n = &s->node[i];

		if (n == but)
			continue;
		commits_add(c, &n->pfile);
		for (size_t k = 0; k < n->pdisk.kept_n; k++)
			commits_add(c, &n->pdisk.kept[k]);
	}
}

void vdisk_told(struct sim *s, uint32_t commit)
{
	s->was_told[commit % SIM_COMMITS] = s->is_stored[commit % SIM_COMMITS] = true;
}

void check_stored(struct sim *s)
{
	struct commits all;

	commits_find(&all, s, NULL);
	for (uint32_t i = 1; i < SIM_COMMITS; i++)
		if (s->is_stored[i] && !all.has[i])
			sim_fail(s, "stored", "commit %u, of which a client was told, is nowhere",
				 i);
}

void check_replaced(struct sim *s, const struct vnode *n, const struct vpfile *old)
{
	struct commits was = { 0 }, is = { 0 };
	uint32_t lost = 0;
	bool has_own = n->pfile.is_stamped; /* what replaces it has something that it has not */

	commits_add(&was, old);
	commits_add(&is, &n->pfile);
	for (uint32_t i = 1; i < SIM_COMMITS; i++) {
		if (was.has[i] && !is.has[i] && s->is_stored[i])
			lost = i;
		has_own |= is.has[i] && !was.has[i];
		/* It has only raised the sequence number where the old one has a client's commit */
		has_own |= i == n->pfile.n && i <= old->n && n->pfile.commit[i] == 0 &&
			   old->commit[i] != 0;
	}
	if (lost == 0)
		return;
	if (!has_own)
		sim_fail(
		    s, "history",
		    "node %u: what takes the place of %u.%u has all that it has, but commit %u",
		    n->pnn, old->generation, old->n, lost);
	check_stored(s);
}

void check_awaited(struct sim *s, const struct vengine *e)
{
	struct commits awaited = { 0 }, is = { 0 };

	if (!e->replica.awaits)
		return;
	commits_add(&awaited, &e->replica.awaited);
	commits_add(&is, &e->node->pfile);
	for (uint32_t i = 1; i < SIM_COMMITS; i++)
		if (awaited.has[i] && !is.has[i] && s->is_stored[i])
			sim_fail(
			    s, "history",
			    "node %u serves %u.%u, and was told that one with commit %u counts",
			    e->node->pnn, e->node->pfile.generation, e->node->pfile.n, i);
}

void check_first(struct sim *s, uint32_t nodes)
{
	uint32_t new_nodes = 0;

	for (uint32_t i = 0; i < s->n; i++) {
		if ((nodes & 1U << i) == 0)
			continue;
		new_nodes |= (uint32_t)s->node[i].is_new << i;
		s->node[i].is_new = false; /* from here on it remembers this one */
	}
	if (new_nodes != nodes)
		return;
	/* with one that remembers, and is kept out, it is a cold start like others */
	for (uint32_t i = 0; i < s->n; i++) {
		const struct vengine *e = s->node[i].engine;

		if ((nodes & 1U << i) == 0 && e != NULL && e->is_running && !s->node[i].is_new)
			return;
	}
	for (uint32_t i = 0; i < s->n; i++) {
		const struct vnode *n = &s->node[i];
		struct commits has = { 0 };

		/* of one that had just gone the leader may not have known yet */
		if ((nodes & 1U << i) != 0 || n->is_up ||
		    s->planned_us < n->off_us + 4000ULL * s->timeout_ms)
			continue;
		commits_add(&has, &n->pfile);
		for (uint32_t k = 1; k < SIM_COMMITS; k++)
			if (s->is_stored[k] && has.has[k]) {
				sim_fail(s, "first start",
					 "nodes that remember nothing begin while node %u is off, "
					 "and has commit %u",
					 i, k);
				return;
			}
	}
}

/* ---- what becomes of a disk -------------------------------------------------------------------
 */

/* What was on this disk alone is gone, and nobody is to blame */
static void vdisk_forget(struct sim *s, const struct vnode *n)
{
	struct commits others;

	commits_find(&others, s, n);
	for (uint32_t i = 0; i < SIM_COMMITS; i++)
		s->is_stored[i] &= others.has[i];
	s->has_changed_disks = true;
}

static void vdisk_empty(struct sim *s, struct vnode *n)
{
	sim_trace(s, "fault: node %u has a new disk", n->pnn);
	vdisk_forget(s, n);
	n->pfile = (struct vpfile){ 0 };
	vreplica_free(n);
	n->disk = (struct persist){ 0 };
}

static void vdisk_restore(struct sim *s, struct vnode *n)
{
	if (!n->backup.exists)
		return;
	sim_trace(s, "fault: node %u gets the database of a backup: %u.%u", n->pnn,
		  n->backup.file.generation, n->backup.file.n);
	vdisk_forget(s, n);
	n->pfile = n->backup.file;
	n->pdisk.note = n->backup.note;
	for (uint32_t i = 1; i <= n->pfile.n && i < SIM_COMMITS; i++)
		s->is_stored[n->pfile.commit[i]] |= s->was_told[n->pfile.commit[i]];
}

static void vdisk_back_up(struct vnode *n)
{
	n->backup = (struct vbackup){ .exists = n->pfile.exists, .file = n->pfile };
	n->backup.note = n->pdisk.note;
}

static void vdisk_take_over(struct sim *s, struct vnode *n)
{
	struct vpfile *f = &n->pfile;

	if (s->next_commit >= SIM_COMMITS / 2)
		return;
	sim_trace(s, "fault: node %u gets the database of another daemon", n->pnn);
	vdisk_forget(s, n);
	*f = (struct vpfile){ .exists = true,
			      .is_foreign = true,
			      .generation = (uint32_t)random_next(&s->disks),
			      .tag = (uint32_t)random_next(&s->disks) % 2 };
	for (f->n = 1; f->n < FOREIGN_COMMITS; f->n++)
		f->commit[f->n] = ++s->next_commit;
	f->commit[f->n] = ++s->next_commit;
	for (uint32_t i = 1; i <= f->n; i++)
		vdisk_told(s, f->commit[i]);
}

static void vdisk_on_next(struct sim *s, void *object, void *data, uint64_t number)
{
	struct vnode *n = &s->node[random_next(&s->disks) % s->n];

	(void)object;
	(void)data;
	(void)number;
	if (s->is_healing)
		return;
	event_after(s, random_next(&s->disks) % (4 * s->fault_us), vdisk_on_next, NULL, NULL, 0);
	if (n->is_up) {
		if (random_next(&s->disks) % 4 == 0)
			vdisk_back_up(n);
		return;
	}
	switch (random_next(&s->disks) % 4) {
	case 0:
	case 1:
		vdisk_empty(s, n);
		break;
	case 2:
		vdisk_restore(s, n);
		break;
	default:
		vdisk_take_over(s, n);
	}
}

void vdisk_begin(struct sim *s)
{
	random_seed(&s->disks, s->seed ^ 0xD15C);
	s->has_disks = random_next(&s->disks) % 4 == 0 && !s->is_rolling;
	if (s->has_disks)
		event_after(s, random_next(&s->disks) % (4 * s->fault_us), vdisk_on_next, NULL,
			    NULL, 0);
}
