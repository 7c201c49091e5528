/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * disk.c: disks of nodes that are off. In a quarter of the seeds one is new now and then, or is put back to a
 * snapshot; or its database is damaged, altered, taken from a backup, or replaced by that of another daemon.
 *
 * Checked in every run: every acknowledged commit is served or in a saved file on some node, for ever, unless this
 * file has taken the last disk that had it. No version replaces one that has all that it has, and more.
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

	if (!e->replica.awaits || s->has_rolled_back)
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

/* ---- what becomes of a disk ---- */

/* The floor that a cold start would go by. The witness may still have one that was given up: a node's table or a late
 * write then removes it, and the commits since are among those that the witness lacks. */
static uint32_t durable_floor(const struct sim *s)
{
	uint32_t floor = version_of_floor(s, &s->witness);

	for (uint32_t i = 0; i < s->n && s->witness.len == 0; i++)
		if (version_of_floor(s, &s->node[i].pdisk.floors) > floor)
			floor = version_of_floor(s, &s->node[i].pdisk.floors);
	if (s->witness.len > 0 && content_is_same(&s->version[floor].name, &s->given_up))
		return 0;
	return s->version[floor].name.seq != 0 ? floor : 0;
}

/* While all nodes are active, commits do not wait for the floor. A file that reaches it all the same goes unnoticed. */
static void acknowledged_forget_unwitnessed(struct sim *s, const struct vpfile *f)
{
	size_t kept = 0;

	if (!version_descends(s, f->version, durable_floor(s)))
		return;
	for (const struct vtold *t = s->told; t < s->told + s->told_n; t++)
		if (vpfile_has(f, t->commit, t->n) == t->is_done)
			s->told[kept++] = *t;
	s->told_n = kept;
}

/* A new database's first commit can be read before there is a floor. Two nodes that have both lost it may begin without
 * the third: doc/design/floors.md, "Remaining gaps". An acknowledgement waits for the floor, so that still counts. */
static void unacknowledged_forget(struct sim *s)
{
	size_t kept = 0;

	for (const struct vtold *t = s->told; t < s->told + s->told_n; t++)
		if (!t->is_done || s->was_told[t->commit % SIM_COMMITS])
			s->told[kept++] = *t;
	s->told_n = kept;
}

/* What was on this disk alone is gone, and nobody is to blame */
static void vdisk_forget(struct sim *s, const struct vnode *n)
{
	struct commits others;

	commits_find(&others, s, n);
	for (uint32_t i = 0; i < SIM_COMMITS; i++)
		s->is_stored[i] &= others.has[i];
	s->has_changed_disks = true;
	s->changed_disks |= 1U << n->pnn;
	if (durable_floor(s) != 0)
		return;
	if (s->changed_disks != 1U << n->pnn)
		unacknowledged_forget(s);
	/* Nothing may be left to show that the database has ever had records */
	for (size_t i = 0; i < s->told_n; i++)
		if (s->told[i].is_done && !others.has[s->told[i].commit % SIM_COMMITS])
			s->told_n = 0;
}

void vdisk_check_tables(struct sim *s)
{
	if (s->has_put_back && s->was_lock_local) {
		s->told_n = 0;
		s->has_histories = true;
	}
	for (uint32_t i = 0; i < s->n; i++)
		if (s->node[i].pdisk.floors.len > 0)
			return;
	s->told_n = 0;
	s->has_histories |= s->has_changed_disks && s->was_lock_local;
}

void vdisk_remove(struct sim *s, struct vnode *n)
{
	vdisk_forget(s, n);
	n->pfile = (struct vpfile){ 0 };
}

static void vdisk_empty(struct sim *s, struct vnode *n)
{
	sim_trace(s, "fault: node %u has a new disk", n->pnn);
	vdisk_remove(s, n);
	vreplica_free(n);
	n->disk = (struct persist){ 0 };
	if (s->witness_kind != VWITNESS_GOOD || s->was_lock_local)
		vdisk_check_tables(s);
}

void vdisk_damage(struct sim *s, struct vnode *n)
{
	sim_trace(s, "fault: the database of node %u is damaged", n->pnn);
	vdisk_forget(s, n);
	n->pfile = (struct vpfile){ .exists = true, .is_damaged = true };
}

/* The floor follows a generation's later commits only after a moment, and not at all without a witness */
static void acknowledged_forget_after(struct sim *s, const struct vpfile *f)
{
	size_t kept = 0;

	if (vwitness_floor(s, f->generation) > f->n && !s->was_lock_local)
		return;
	for (size_t i = 0; i < s->told_n; i++)
		if (s->told[i].generation != f->generation || s->told[i].n <= f->n)
			s->told[kept++] = s->told[i];
	s->told_n = kept;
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
	/* Only a witness can expose a table that is put back too */
	if (s->witness_kind == VWITNESS_GOOD && s->witness.len > 0 && !s->was_lock_local &&
	    random_next(&s->disks) % 2 == 0)
		n->pdisk.floors = n->backup.floors;
	s->has_put_back = true;
	acknowledged_forget_after(s, &n->pfile);
	acknowledged_forget_unwitnessed(s, &n->pfile);
	for (uint32_t i = 1; i <= n->pfile.n && i < SIM_COMMITS; i++)
		s->is_stored[n->pfile.commit[i]] |= s->was_told[n->pfile.commit[i]];
}

static void vdisk_back_up(struct vnode *n)
{
	n->backup = (struct vbackup){ .exists = n->pfile.exists, .file = n->pfile };
	n->backup.note = n->pdisk.note;
	n->backup.floors = n->pdisk.floors;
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
	version_note(s, f);
	acknowledged_forget_unwitnessed(s, f);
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
	switch (random_next(&s->disks) % 7) {
	case 0:
	case 1:
		vdisk_empty(s, n);
		break;
	case 2:
	case 3:
		vdisk_restore(s, n);
		break;
	case 4:
		vdisk_damage(s, n);
		break;
	case 5:
		n->pfile.is_altered |= n->pfile.n > 0;
		break;
	default:
		vdisk_take_over(s, n);
	}
}

void vdisk_begin(struct sim *s)
{
	random_seed(&s->disks, s->seed ^ 0xD15C);
	s->has_disks =
	    random_next(&s->disks) % 4 == 0 && !s->is_rolling && s->witness_kind != VWITNESS_FAULTY;
	if (s->has_disks)
		event_after(s, random_next(&s->disks) % (4 * s->fault_us), vdisk_on_next, NULL,
			    NULL, 0);
}
