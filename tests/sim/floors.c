/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * floors.c: where tables of floors are kept, and an admin who accepts losses.
 *
 * The witness belongs to the lock's file, so a node with a local lock has one of its own. A write whose helper has ended
 * may still arrive much later. In some runs it fails, is cleared for lack of space, is lost, or is put back; in others it
 * refuses all writes for long, or keeps no table at all.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include "daemon/core/replicas/floor.h"
#include "sim.h"

static struct vtable vtable_of(uint64_t number, struct slice bytes)
{
	struct vtable t = { .number = number, .len = bytes.len };

	if (bytes.len > sizeof(t.bytes))
		abort();
	memcpy(t.bytes, bytes.p, bytes.len);
	return t;
}

/* ---- a node's file --------------------------------------------------------------------------- */

static void vfloors_on_saved(struct sim *s, void *object, void *data, uint64_t is_on_disk)
{
	struct vengine *e = object;

	(void)data;
	if (!e->is_running || e->is_quitting)
		return;
	if (!vengine_can_run(e) || s->now_us < e->replica.save_from_us) {
		event_after(s, 5000, vfloors_on_saved, e, NULL, is_on_disk);
	} else if (is_on_disk == 0 && s->has_bad_files && !s->is_healing &&
		   random_next(&s->floors) % 30 == 0) {
		e->file.is_bad = s->was_table_unsaved = true;
		core_floors_saved(e->core, random_next(&s->floors) % 2 == 0 ? -ENOSPC : -EIO);
		vengine_after(e);
	} else if (is_on_disk == 0) {
		e->node->pdisk.floors = e->replica.saving;
		if (e->replica.saving_members.len > 0)
			e->node->pdisk.members = e->replica.saving_members;
		event_after(s, sim_delay(s, s->store_us), vfloors_on_saved, e, NULL, 1);
	} else {
		core_floors_saved(e->core, 0);
		vengine_after(e);
	}
}

void vfloors_save(void *world, struct slice table, struct slice members)
{
	struct vengine *e = world;

	e->replica.saving = vtable_of(0, table);
	e->replica.saving_members = vtable_of(0, members);
	event_after(e->sim, sim_delay(e->sim, 2000), vfloors_on_saved, e, NULL, 0);
}

/* A fenced engine runs on, and begins a generation without a node whose disk has a plan without it. With no witness,
 * nothing tells that node's next start of it (doc/design/fencing.md, "Fabric fencing"). */
bool vfloors_have_forked(const struct sim *s, const struct vengine *e, uint32_t nodes)
{
	bool has_forked = false;

	if (e == NULL || !e->is_fenced || e->first_generation == 0 ||
	    (s->witness_kind != VWITNESS_NONE && s->witness_kind != VWITNESS_UNSUPPORTED))
		return false;
	for (uint32_t i = 0; i < s->n; i++) {
		const struct vtable *saved = &s->node[i].pdisk.floors;
		struct floor_table *t = floor_table_decode(slice_of(saved->bytes, saved->len));

		has_forked |= (nodes & 1U << i) == 0 && t != NULL &&
			      t->generation > e->first_generation &&
			      !node_set_has(&t->members, pnn_of(e->node->pnn));
		free(t);
	}
	return has_forked;
}

/* ---- the witness ----------------------------------------------------------------------------- */

/* No member falls below a floor that its own generation raises: it has to be able to take over */
static void check_floor_stored(struct sim *s, const struct vengine *e)
{
	const struct core_floor *f = core_floor(e->core, 0);

	if (f == NULL || f->floor.version.generation != e->generation || s->has_changed_disks ||
	    core_generation(e->core) != e->generation || e->is_taken_over)
		return;
	for (uint32_t i = 0; i < s->n; i++)
		if ((e->nodes & 1U << i) != 0 && s->node[i].pfile.n < f->floor.version.seq)
			sim_fail(s, "I9 (take-over)", "the floor rises to %u.%llu, above node %u",
				 e->generation, (unsigned long long)f->floor.version.seq, i);
}

uint64_t vwitness_floor(const struct sim *s, uint32_t generation)
{
	struct floor_table *t = floor_table_decode(slice_of(s->witness.bytes, s->witness.len));
	uint64_t seq = t->n > 0 && t->db[0].floor.version.generation == generation
			   ? t->db[0].floor.version.seq
			   : 0;

	free(t);
	return seq;
}

void vwitness_read(void *world, bool is_poll)
{
	(void)is_poll;
	vlock_ask(world, VLOCK_READ);
}

void vwitness_write(void *world, uint64_t number, struct slice table)
{
	struct vengine *e = world;

	check_floor_stored(e->sim, e);
	e->replica.witnessing = vtable_of(number, table);
	vlock_ask(e, VLOCK_WRITE);
}

static bool vwitness_strikes(struct sim *s)
{
	return s->witness_kind == VWITNESS_FAULTY && !s->is_healing &&
	       random_next(&s->floors) % 8 == 0;
}

static bool vwitness_takes(struct sim *s, const struct vtable *t)
{
	if (s->witness_writes_left == 0)
		return false;
	s->witness_writes_left--;
	s->is_witness_old = false;
	version_floor_written(s, t);
	return true;
}

void vwitness_replace(struct sim *s, const struct vtable *t)
{
	sim_trace(s, "fault: the witness is replaced: number %llu, %zu bytes",
		  (unsigned long long)t->number, t->len);
	s->witness = *t;
	s->witness_file++;
	s->is_witness_old = t->len > 0;
}

static void vwitness_on_fault(struct sim *s, void *object, void *data, uint64_t number)
{
	const uint64_t what = random_next(&s->floors) % 6;

	(void)object, (void)data, (void)number;
	if (s->is_healing)
		return;
	event_after(s, random_next(&s->floors) % (6 * s->fault_us), vwitness_on_fault, NULL, NULL,
		    0);
	if (s->witness_kind == VWITNESS_GOOD || what < 2) {
		/* Without a first table it would be like no witness */
		s->witness_writes_left = what % 2 == 0 ? UINT32_MAX : s->witness.len == 0;
		sim_trace(s, "fault: the witness takes %u more writes", s->witness_writes_left);
	} else if (what < 4) {
		s->witness_backup = s->witness;
	} else {
		vwitness_replace(s, what == 4 ? &s->witness_backup : &(struct vtable){ 0 });
	}
}

/* doc/limits.md: a cold start believes an old witness that no leader has mended, unless it knows of a later one */
static bool vwitness_misleads(const struct sim *s, const struct vengine *e)
{
	struct floor_table *t = floor_table_decode(slice_of(s->witness.bytes, s->witness.len));
	const bool is_believed = t->generation >= e->core->floors->table->least_witness;

	free(t);
	return s->is_witness_old && !e->core->is_active && is_believed;
}

void vwitness_answer(struct sim *s, struct vengine *e, enum vlock_request what)
{
	struct vnode *n = e->node;
	struct vtable *t = n->is_local_lock ? &n->pdisk.witness : &s->witness;
	struct core_witness_answer a = { .result = CORE_WITNESS_DONE, .error = "a fault" };

	if (s->witness_kind == VWITNESS_UNSUPPORTED) {
		a.result = CORE_WITNESS_UNSUPPORTED;
	} else if (n->is_lock_broken || n->lock_server != VLOCK_SERVER_UP || n->is_off_storage ||
		   n->is_local_lock != e->was_lock_local || vwitness_strikes(s)) {
		a.result = CORE_WITNESS_FAILED;
	} else if (what == VLOCK_WRITE && e->replica.witnessing.number != t->number + 1) {
		a.result = CORE_WITNESS_OUTDATED;
	} else if (what == VLOCK_WRITE && t == &s->witness &&
		   !vwitness_takes(s, &e->replica.witnessing)) {
		a.result = CORE_WITNESS_FAILED;
	} else if (what == VLOCK_WRITE) {
		*t = e->replica.witnessing;
		a.result = s->is_witness_full || vwitness_strikes(s) ? CORE_WITNESS_FULL
								     : CORE_WITNESS_DONE;
	}
	if (a.result == CORE_WITNESS_FULL || (what == VLOCK_READ && vwitness_strikes(s)))
		t->len = 0;
	if (n->is_local_lock)
		vdisk_check_tables(s);
	if (vwitness_misleads(s, e)) {
		s->told_n = 0;
		s->has_histories = true;
	}
	a.number = t->number;
	a.table = slice_of(t->bytes, what == VLOCK_READ ? t->len : 0);
	sim_trace(s, "node %u: %s the witness: result %d, number %llu, %zu bytes", n->pnn,
		  what == VLOCK_READ ? "reads" : "writes", (int)a.result,
		  (unsigned long long)t->number, t->len);
	core_witness_answered(e->core, &a);
	vengine_after(e);
}

static void vwitness_on_late(struct sim *s, void *object, void *data, uint64_t file)
{
	const struct vtable *t = data;

	(void)object;
	sim_trace(s, "a late write reaches the witness: number %llu",
		  (unsigned long long)t->number);
	if (file != s->witness_file || t->number != s->witness.number + 1 || !vwitness_takes(s, t))
		return;
	s->witness = *t;
	s->late_write_noticed_us = s->now_us + 5000000;
	for (uint32_t i = 0; i < s->n; i++)
		if (s->node[i].engine != NULL)
			s->node[i].engine->is_overtaken = true;
}

void vwitness_abandon(struct sim *s, const struct vengine *e)
{
	struct vtable *t;

	if (e->node->is_local_lock || e->was_lock_local || e->node->is_off_storage ||
	    s->witness_kind == VWITNESS_UNSUPPORTED)
		return;
	/* Only a system call outlives the helper, and table_write() makes none that skips a number */
	if (e->replica.witnessing.number > s->witness.number + 1)
		return;
	t = malloc(sizeof(*t));
	if (t == NULL)
		abort();
	*t = e->replica.witnessing;
	event_after(s, random_next(&s->floors) % (8000ULL * s->timeout_ms), vwitness_on_late, NULL,
		    t, s->witness_file);
}

/* ---- the admin ------------------------------------------------------------------------------- */

void vloss_accepted(struct sim *s, const struct vengine *e, bool is_start)
{
	const struct core_floor *f = core_floor(e->core, 0);

	if (f != NULL && vreplica_is_lost(e))
		s->given_up = f->floor.version;
	if (!s->accepts_losses && !s->has_overruled)
		sim_fail(s, "I9 (admin)", "node %u accepts a loss by itself", e->node->pnn);
	s->told_n = 0;
	s->has_rolled_back = true;
	s->losses_accepted++;
	s->first_counting = 0;
	/* Without a witness, the nodes that were skipped may start on their own, too */
	s->has_histories |= is_start && (s->witness_kind != VWITNESS_GOOD || s->was_lock_local);
}

/* A node that a plan has named, and that has stopped before it saved anything, looks as if its disk were new */
static bool vloss_lacks_table(const struct sim *s)
{
	for (uint32_t i = 0; i < s->n; i++)
		if (s->node[i].pdisk.floors.len == 0)
			return true;
	return false;
}

/* Also then, check_database_waits() objects if an active node has every commit */
bool vloss_is_excused(const struct sim *s)
{
	return vloss_lacks_table(s) || s->has_changed_disks || s->has_rolled_back ||
	       s->has_histories;
}

/* When the faults are over and all nodes are here, waiting cannot help */
static void vloss_on_poll(struct sim *s, void *object, void *data, uint64_t number)
{
	struct vengine *e = s->node[number % s->n].engine;

	(void)object, (void)data;
	event_after(s, 2000ULL * s->timeout_ms, vloss_on_poll, NULL, NULL, number + 1);
	if (!s->is_healing || e == NULL || !vengine_serves(e) || e->core->view->n < s->n ||
	    !(vfloors_are_awaited(e) ? vloss_lacks_table(s) : vloss_is_excused(s)))
		return;
	s->has_overruled = true;
	if (vfloors_are_awaited(e) && number % 3 == 0)
		core_begin(e->core);
	else if (vfloors_are_awaited(e) || e->core->active.n == s->n)
		(void)core_accept_loss(e->core, CORE_ALL_DBS);
	vengine_after(e);
}

bool vfloors_are_awaited(const struct vengine *e)
{
	enum reason why = e->core->membership->gate[CORE_GATE_DATA].reason;

	return why == REASON_COLD_START || why == REASON_FIRST_START;
}

bool vfloors_await_kept_out(struct sim *s)
{
	if (s->witness_kind == VWITNESS_GOOD && s->witness.len > 0 && !s->was_lock_local &&
	    !s->was_table_unsaved)
		return false;
	for (uint32_t i = 0; i < s->n; i++) {
		const struct vengine *e = s->node[i].engine;
		const struct member *m;

		if (e == NULL || !e->is_running || !vfloors_are_awaited(e))
			continue;
		m = view_member(e->core, node_set_first(&e->core->floors->gate.awaited));
		if (m != NULL && m->kept_out != REASON_NONE)
			return true;
	}
	return false;
}

void vfloors_begin(struct sim *s)
{
	static const enum vwitness_kind kinds[] = { VWITNESS_GOOD,	  VWITNESS_GOOD,
						    VWITNESS_GOOD,	  VWITNESS_GOOD,
						    VWITNESS_UNSUPPORTED, VWITNESS_FAULTY };

	random_seed(&s->floors, s->seed ^ 0xF1002);
	s->witness_kind = s->has_lock ? kinds[random_next(&s->floors) % 6] : VWITNESS_NONE;
	s->accepts_losses = random_next(&s->floors) % 10 == 0;
	s->witness_writes_left = UINT32_MAX;
	if (s->witness_kind >= VWITNESS_FAULTY && !s->is_rolling &&
	    random_next(&s->floors) % 2 == 0)
		event_after(s, 0, vwitness_on_fault, NULL, NULL, 0);
	event_after(s, 0, vloss_on_poll, NULL, NULL, 0);
}
