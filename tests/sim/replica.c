/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * replica.c: a persistent database: one file on each node, and the workers that write to it. A file
 * changes at one moment, in the middle of a write, and survives everything; a write that has not
 * come to that moment when its engine or its node ends is lost. The engine hears of it later, or
 * never.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include "lib/payload.h"
#include "daemon/core/replicas/replica.h"
#include "sim.h"

struct vwrite {
	uint64_t ticket; /* or cookie */
	uint32_t generation, tag, commit, n;
	bool is_stamp, is_transfer, is_whole, keeps;
	int rc;
};

bool vreplica_info(const struct vengine *e, struct core_db_info *info)
{
	for (size_t i = 0; core_db_info(e->core, i, info) == 0; i++)
		if (strcmp(info->name, SIM_PERSISTENT) == 0)
			return true;
	return false;
}

static uint32_t vpfile_fingerprint(const struct vpfile *f)
{
	uint32_t sum = 0;

	for (uint32_t i = 1; i <= f->n; i++)
		sum += f->commit[i] * 2654435761U;
	return sum | 1;
}

struct core_content vpfile_content(const struct vpfile *f)
{
	if (f->is_damaged)
		return (struct core_content){ .is_damaged = true };
	if (f->is_foreign)
		return (struct core_content){ .tag = vpfile_fingerprint(f), .seq = f->n };
	return (struct core_content){ .generation = f->generation, .tag = f->tag, .seq = f->n };
}

void vreplica_db_content(void *world, uint32_t db_id, struct core_content *content)
{
	(void)db_id;
	*content = vpfile_content(&((struct vengine *)world)->node->pfile);
}

struct core_checksum vreplica_checksum(void *world, uint32_t db_id)
{
	const struct vpfile *f = &((struct vengine *)world)->node->pfile;

	(void)db_id;
	if (f->is_damaged)
		return (struct core_checksum){ 0 };
	return (struct core_checksum){ (uint64_t)vpfile_fingerprint(f) << 1 | f->is_altered, true };
}

/* ---- its past, and what is kept of it ------------------------------------------------------- */

void vreplica_history(void *world, uint32_t db_id, struct core_history *h)
{
	const struct vnode *n = ((struct vengine *)world)->node;
	const struct core_history *past;
	struct core_content content;

	vreplica_db_content(world, db_id, &content);
	past = history_find(&n->pdisk.note, content.generation, content.tag);
	h->n = 0;
	if (past != NULL)
		*h = *past;
}

void vreplica_note(void *world, uint32_t db_id, uint32_t generation, uint32_t tag,
		   const struct core_history *h)
{
	struct vnode *n = ((struct vengine *)world)->node;
	const struct history_of next = { generation, tag, *h };
	struct core_content content;

	vreplica_db_content(world, db_id, &content);
	(void)history_advance(&n->pdisk.note, content.generation, content.tag, &next);
}

void vreplica_keeps(void *world, uint32_t db_id)
{
	(void)db_id;
	((struct vengine *)world)->replica.is_to_be_kept = true;
}

static void vpfile_keep(struct sim *s, struct vnode *n)
{
	struct vpfile *kept = realloc(n->pdisk.kept, (n->pdisk.kept_n + 1) * sizeof(*kept));

	if (kept == NULL)
		abort();
	kept[n->pdisk.kept_n++] = n->pfile;
	n->pdisk.kept = kept;
	s->kept++;
	sim_trace(s, "node %u: a copy of the file is kept aside: %u.%u", n->pnn,
		  n->pfile.generation, n->pfile.n);
}

void vreplica_free(struct vnode *n)
{
	free(n->pdisk.kept);
	n->pdisk = (struct vpdisk){ 0 };
}

static uint32_t number_of(const struct ctdb_rec_data *r)
{
	uint64_t number;

	memcpy(&number, r->data.p + RECORD_HEADER_SIZE, sizeof(number));
	return (uint32_t)number;
}

/* The records of a client in commit.c: the commit's number, and the sequence number */
static void vwrite_read(struct vwrite *w, struct slice records)
{
	struct cursor c = cursor_of(records.p, records.len);
	struct ctdb_rec_buffer b;
	struct ctdb_rec_data r[2];

	if (records.len == 0) {
		w->is_stamp = true;
		return;
	}
	if (ctdb_rec_buffer_decode(&c, &b) != 0 || b.count == 0 || b.count > 2)
		abort();
	for (uint32_t i = 0; i < b.count; i++)
		if (ctdb_rec_data_decode(&c, &r[i]) != 0)
			abort();
	if (b.count == 2) /* else the number is raised, no more */
		w->commit = number_of(&r[0]);
	w->n = number_of(&r[b.count - 1]);
}

static void vwrite_later(struct sim *s, struct vengine *e, const struct vwrite *w,
			 uint64_t delay_us, event_fn fn)
{
	struct vwrite *copy = malloc(sizeof(*copy));

	if (copy == NULL)
		abort();
	*copy = *w;
	event_after_named(s, delay_us, "write", fn, e, copy, w->ticket);
}

static uint64_t vwrite_us(struct vengine *e)
{
	return sim_delay(e->sim, e->node->is_slow ? SIM_SLOW_WRITE_US / 30 : 2000);
}

/* ---- what may be stored --------------------------------------------------------------------- */

/* Every member would decline it. None is made after the faults, when commits have to succeed. */
static bool vwrite_conflicts(const struct sim *s, const struct vwrite *w)
{
	return w->commit != 0 && s->is_conflicting[w->commit % SIM_COMMITS];
}

static void vreplica_on_checked(struct sim *s, void *object, void *data, uint64_t number)
{
	struct vengine *e = object;

	(void)number;
	if (!e->is_running || e->is_quitting)
		return;
	if (!vengine_can_run(e)) {
		vwrite_later(s, e, data, 5000, vreplica_on_checked);
		return;
	}
	core_commit_checked(e->core, e->replica.db_id, ((struct vwrite *)data)->ticket,
			    ((struct vwrite *)data)->rc);
	vengine_after(e);
}

uint32_t vreplica_held(const struct vengine *e)
{
	const struct db *db = db_get(e->core, e->replica.db_id);
	const struct prepared *p =
	    db != NULL && db->replica != NULL ? &db->replica->prepared : NULL;
	struct vwrite w = { .commit = 0 };

	if (p != NULL && p->fsm.state == PREPARED_HELD && !p->is_whole)
		vwrite_read(&w, slice_of(p->records, p->len));
	return w.commit;
}

/* On half of the engines; all boot ids are odd */
bool vreplica_fits(void *world, uint32_t db_id, size_t records_bytes)
{
	struct vengine *e = world;

	(void)db_id, (void)records_bytes;
	return e->boot_id / 2 % 2 == 0;
}

bool vreplica_passes(void *world, uint32_t db_id, struct slice records)
{
	struct vwrite w = { 0 };

	vwrite_read(&w, records);
	return vreplica_fits(world, db_id, records.len) &&
	       !vwrite_conflicts(((struct vengine *)world)->sim, &w);
}

void vreplica_check(void *world, uint32_t db_id, uint64_t ticket, struct slice records,
		    bool is_lost)
{
	struct vengine *e = world;
	struct vwrite w = { .ticket = ticket };

	(void)db_id, (void)is_lost;
	vwrite_read(&w, records);
	if (!e->sim->is_healing && sim_chance(e->sim, 3))
		w.rc = -17; /* one member has something against it */
	if (vwrite_conflicts(e->sim, &w))
		w.rc = -EBADMSG;
	vwrite_later(e->sim, e, &w, vwrite_us(e), vreplica_on_checked);
}

/* ---- writing -------------------------------------------------------------------------------- */

static void vreplica_on_written(struct sim *s, void *object, void *data, uint64_t number)
{
	struct vengine *e = object;
	const struct vwrite *w = data;

	(void)number;
	if (!e->is_running || e->is_quitting)
		return;
	if (!vengine_can_run(e))
		vwrite_later(s, e, w, 5000, vreplica_on_written);
	else if (w->is_transfer)
		core_transfer_written(e->core, e->replica.db_id, w->ticket, 0);
	else
		core_commit_applied(e->core, e->replica.db_id, w->ticket, 0);
	if (vengine_can_run(e))
		vengine_after(e);
}

static void vreplica_on_apply(struct sim *s, void *object, void *data, uint64_t number)
{
	struct vengine *e = object;
	struct vpfile *f = &e->node->pfile;
	const struct vwrite *w = data;
	struct core_db_info info;

	(void)number;
	if (!e->is_running)
		return; /* its workers ended with it */
	if (e->node->is_paused) {
		vwrite_later(s, e, w, 5000, vreplica_on_apply);
		return;
	}
	if (vwrite_conflicts(s, w))
		sim_fail(s, "I6 (unchecked)", "node %u stores commit %u, which no check would pass",
			 e->node->pnn, w->commit);
	if (w->keeps)
		vpfile_keep(s, e->node);
	if (w->is_whole)
		e->replica.awaits = f->is_damaged = f->is_altered = false;
	if (w->is_whole && vreplica_info(e, &info) && info.is_lost) {
		/* the nodes had different files, which nobody served */
		memset(f->commit, 0, sizeof(f->commit));
		s->has_rolled_back = true;
		s->told_n = 0;
		f->n = w->n - 2;
		f->version = 0;
	}
	if (!w->is_stamp) {
		if (w->n != f->n + 1 + w->is_whole)
			sim_fail(s, "I6 (order)", "node %u applies commit %u as %u after %u",
				 e->node->pnn, w->commit, w->n, f->n);
		f->commit[(f->n + 1) % SIM_COMMITS] = 0; /* skipped by one of the whole */
		f->n = w->n;
		f->commit[f->n % SIM_COMMITS] = w->commit;
	}
	if (w->generation < f->generation && !s->has_changed_disks)
		sim_fail(s, "I6 (order)", "node %u goes from generation %u to %u in its file",
			 e->node->pnn, f->generation, w->generation);
	f->is_foreign = false;
	f->is_stamped = w->commit == 0 && (f->is_stamped || f->generation != w->generation);
	f->generation = w->generation;
	f->tag = w->tag;
	version_note(s, f);
	if (w->commit != 0 && !vreplica_is_lost(e))
		vcommit_stored(s, e, w->commit, w->n);
	sim_trace(s, "node %u: commit %u is in the file: %u.%u", e->node->pnn, w->commit,
		  f->generation, f->n);
	vwrite_later(s, e, w, sim_delay(s, s->store_us), vreplica_on_written);
}

void vreplica_apply(void *world, uint32_t db_id, uint64_t ticket, const struct core_change *change)
{
	struct vengine *e = world;
	struct vwrite w = { .ticket = ticket,
			    .generation = change->generation,
			    .tag = change->tag,
			    .is_whole = change->is_whole,
			    .keeps = e->replica.is_to_be_kept };

	(void)db_id;
	e->replica.is_to_be_kept = false;
	vwrite_read(&w, change->records);
	vwrite_later(e->sim, e, &w, vwrite_us(e), vreplica_on_apply);
}

/* ---- the whole file ------------------------------------------------------------------------- */

struct vtransfer {
	uint64_t cookie;
	uint32_t to;
	size_t at; /* sent so far */
	struct vpfile file;
};

static void vtransfer_later(struct sim *s, struct vengine *e, const struct vtransfer *t,
			    uint64_t delay_us, event_fn fn)
{
	struct vtransfer *copy = malloc(sizeof(*copy));

	if (copy == NULL)
		abort();
	*copy = *t;
	event_after_named(s, delay_us, "transfer", fn, e, copy, t->cookie);
}

/* A part follows when the one before was taken */
static bool vtransfer_waits(const struct vengine *e, const struct vtransfer *t)
{
	return t->at > 0 && core_transfer_is_wanted(e->core, t->cookie) &&
	       (e->replica.taken[t->to].cookie != t->cookie ||
		e->replica.taken[t->to].bytes < t->at);
}

void vreplica_taken(void *world, uint32_t db_id, struct pnn to, uint64_t cookie, uint64_t bytes)
{
	struct vengine *e = world;

	(void)db_id;
	e->replica.taken[to.v].cookie = cookie;
	e->replica.taken[to.v].bytes = bytes;
}

static void vreplica_on_part(struct sim *s, void *object, void *data, uint64_t number)
{
	struct vengine *e = object;
	struct vtransfer *t = data;
	size_t part = 1 + sim_below(s, sizeof(t->file)), left = sizeof(t->file) - t->at;

	(void)number;
	if (!e->is_running || e->is_quitting)
		return;
	if (!vengine_can_run(e) || vtransfer_waits(e, t)) {
		vtransfer_later(s, e, t, 5000, vreplica_on_part);
		return;
	}
	if (part > left)
		part = left;
	if (core_transfer_part(e->core, e->replica.db_id, pnn_of(t->to), t->cookie,
			       slice_of((uint8_t *)&t->file + t->at, part), part == left) == 0 &&
	    part < left) {
		t->at += part;
		vtransfer_later(s, e, t, sim_delay(s, s->store_us), vreplica_on_part);
	}
	vengine_after(e);
}

static void vreplica_on_read(struct sim *s, void *object, void *data, uint64_t number)
{
	struct vengine *e = object;
	struct vtransfer *t = data;

	(void)number;
	if (!e->is_running)
		return;
	t->file = e->node->pfile;
	vtransfer_later(s, e, t, sim_delay(s, s->store_us), vreplica_on_part);
}

void vreplica_send(void *world, uint32_t db_id, struct pnn to, uint64_t cookie)
{
	struct vengine *e = world, *other = e->sim->node[to.v].engine;
	struct vtransfer t = { .cookie = cookie, .to = to.v };

	if (other != NULL && other->is_running) {
		other->replica.awaits = true;
		other->replica.awaited = e->node->pfile;
	}

	(void)db_id;
	vtransfer_later(e->sim, e, &t, vwrite_us(e), vreplica_on_read);
}

static void vreplica_on_replace(struct sim *s, void *object, void *data, uint64_t number)
{
	struct vengine *e = object;
	const struct vwrite *w = data;
	struct vpfile old;

	(void)number;
	if (!e->is_running)
		return;
	if (e->node->is_paused) {
		vwrite_later(s, e, w, 5000, vreplica_on_replace);
		return;
	}
	if (w->keeps)
		vpfile_keep(s, e->node);
	e->replica.awaits = false;
	old = e->node->pfile;
	memcpy(&e->node->pfile, e->replica.coming.p, sizeof(e->node->pfile));
	check_replaced(s, e->node, &old);
	sim_trace(s, "node %u: the file is replaced: %u.%u", e->node->pnn,
		  e->node->pfile.generation, e->node->pfile.n);
	vwrite_later(s, e, w, sim_delay(s, s->store_us), vreplica_on_written);
}

static void vreplica_on_spooled(struct sim *s, void *object, void *data, uint64_t number)
{
	struct vengine *e = object;
	const struct vwrite *w = data;

	(void)number;
	if (!e->is_running || e->is_quitting)
		return;
	if (!vengine_can_run(e)) {
		vwrite_later(s, e, w, 5000, vreplica_on_spooled);
		return;
	}
	if (w->is_whole)
		core_transfer_prepared(e->core, e->replica.db_id, w->ticket);
	else if (e->replica.cookie == w->ticket)
		core_transfer_taken(e->core, e->replica.db_id, w->ticket, e->replica.coming.len);
	vengine_after(e);
}

bool vreplica_prepare(void *world, uint32_t db_id, uint64_t cookie, struct slice part)
{
	struct vengine *e = world;
	const struct vwrite w = { .ticket = cookie, .is_whole = true };

	(void)db_id;
	if (e->replica.cookie != cookie || cookie % 2 == 0)
		return false;
	pipe_add(&e->replica.coming, part.p, part.len);
	vwrite_later(e->sim, e, &w, vwrite_us(e), vreplica_on_spooled);
	return true;
}

void vreplica_receive(void *world, uint32_t db_id, uint64_t cookie, struct slice part, bool is_last)
{
	struct vengine *e = world;
	struct vreplica *r = &e->replica;
	struct vwrite w = { .ticket = cookie, .is_transfer = true };

	(void)db_id;
	if (r->cookie != cookie)
		pipe_drop(&r->coming, r->coming.len);
	r->cookie = cookie;
	pipe_add(&r->coming, part.p, part.len);
	if (!is_last) {
		vwrite_later(e->sim, e, &w, sim_delay(e->sim, e->sim->store_us),
			     vreplica_on_spooled);
		return;
	}
	w.keeps = r->is_to_be_kept;
	r->is_to_be_kept = false;
	if (r->coming.len != sizeof(struct vpfile))
		sim_fail(e->sim, "I6 (transfer)", "node %u was sent %zu bytes", e->node->pnn,
			 r->coming.len);
	else
		vwrite_later(e->sim, e, &w, vwrite_us(e), vreplica_on_replace);
}
