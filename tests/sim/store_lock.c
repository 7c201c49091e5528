/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * store_lock.c: the locks of hash chains. These wait for a busy one: a client, a worker for
 * the core (core_key_unlocked() follows, with the lock held by the worker), a worker that freezes
 * (store_freeze.c), or the routine that retires the file (store_retire.c). The next holder is chosen at random.
 * While a file is frozen, the core gets no lock either: a worker has them all.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include "sim.h"

struct vchain *vchain_of(struct sim *s, struct vdb *db, uint32_t key)
{
	return &db->chain[key % s->chains];
}

static void vstore_on_unlocked(struct sim *s, void *object, void *data, uint64_t number)
{
	struct vengine *e = object;
	uint32_t db = (uint32_t)(number >> 8), key = number & 0xFF;
	struct vchain *chain = vchain_of(s, &e->file.db[db], key);

	(void)data;
	if (!e->is_running || chain->holder != VHOLDER_WORKER || chain->worker_key != key)
		return;
	if (!vengine_can_run(e)) {
		if (!e->is_quitting)
			event_after(s, 1000, vstore_on_unlocked, e, NULL, number);
		return;
	}
	sim_trace(s, "node %u: lock of db %u key %u can be had", e->node->pnn, db, key);
	if (!check_is_awaited(e, db, key))
		sim_fail(s, "store", "node %u waited for the lock of db %u key %u, for nothing",
			 e->node->pnn, db, key);
	chain->holder = VHOLDER_CORE;
	chain->is_granted = true;
	core_key_unlocked(e->core, e->file.db[db].db_id,
			  slice_of(s->key_name[key], strlen(s->key_name[key])));
	chain->is_granted = false;
	if (chain->core_depth == 0) {
		chain->holder = VHOLDER_NONE;
		vchain_pass_on(s, e, db, chain);
	}
	vengine_after(e);
}

static void vstore_on_client(struct sim *s, void *object, void *data, uint64_t number)
{
	struct vclient *c = object;

	(void)data;
	if (c->state == VCLIENT_LOCKING && c->turn == number)
		vclient_locked(s, c);
}

void vchain_pass_on(struct sim *s, struct vengine *e, uint32_t db, struct vchain *chain)
{
	uint32_t waiting[SIM_CLIENTS + SIM_KEYS + 2], n = 0, chosen;

	if (chain->holder != VHOLDER_NONE || e->file.is_retired)
		return;
	for (uint32_t i = 0; i < SIM_CLIENTS; i++) {
		if (chain->waiting[i] != NULL)
			waiting[n++] = i;
	}
	for (uint32_t i = 0; i < SIM_KEYS; i++) {
		if (chain->is_wanted_by_core[i])
			waiting[n++] = 100 + i;
	}
	if (chain->is_wanted_by_freeze)
		waiting[n++] = 200;
	if (chain->is_wanted_by_retire)
		waiting[n++] = 300;
	if (n == 0)
		return;
	chosen = waiting[sim_below(s, n)];
	if (chosen < 100) {
		struct vclient *c = chain->waiting[chosen];

		chain->waiting[chosen] = NULL;
		chain->holder = VHOLDER_CLIENT;
		chain->client = c;
		event_after(s, sim_delay(s, s->store_us), vstore_on_client, c, NULL, c->turn);
	} else if (chosen < 200) {
		chain->is_wanted_by_core[chosen - 100] = false;
		chain->holder = VHOLDER_WORKER;
		chain->worker_key = chosen - 100;
		event_after(s, sim_delay(s, s->store_us), vstore_on_unlocked, e, NULL,
			    ((uint64_t)db << 8) | (chosen - 100));
	} else if (chosen == 200) {
		chain->is_wanted_by_freeze = false;
		chain->holder = VHOLDER_FREEZE;
		vstore_freeze_step(s, e);
	} else {
		chain->is_wanted_by_retire = false;
		chain->holder = VHOLDER_RETIRE;
		vstore_retire_step(s, e);
	}
}

static int vstore_chain_lock_now(struct vengine *e, uint32_t db_id, struct slice key,
				 bool is_waiting)
{
	struct sim *s = e->sim;
	uint32_t i;
	struct vdb *db = vdb_find(e, db_id, &i);
	int k = vkey_find(s, key);
	struct vchain *chain;

	if (db == NULL || k < 0) {
		sim_fail(s, "store", "node %u locked what does not exist", e->node->pnn);
		return -ENOENT;
	}
	chain = vchain_of(s, db, (uint32_t)k);
	if (chain->holder == VHOLDER_NONE || chain->holder == VHOLDER_CORE) {
		chain->holder = VHOLDER_CORE;
		chain->core_depth++;
		e->file.core_locks++;
		return 0;
	}
	chain->is_wanted_by_core[k] |= is_waiting;
	return -EAGAIN;
}

int vstore_chain_lock(void *world, uint32_t db_id, struct slice key)
{
	return vstore_chain_lock_now(world, db_id, key, true);
}

int vstore_chain_trylock(void *world, uint32_t db_id, struct slice key)
{
	return vstore_chain_lock_now(world, db_id, key, false);
}

void vstore_chain_unlock(void *world, uint32_t db_id, struct slice key)
{
	struct vengine *e = world;
	struct sim *s = e->sim;
	uint32_t i;
	struct vdb *db = vdb_find(e, db_id, &i);
	int k = vkey_find(s, key);
	struct vchain *chain = db != NULL && k >= 0 ? vchain_of(s, db, (uint32_t)k) : NULL;

	if (chain == NULL || chain->core_depth == 0) {
		sim_fail(s, "store", "node %u unlocked what it has not locked", e->node->pnn);
		return;
	}
	e->file.core_locks--;
	if (--chain->core_depth > 0 || chain->is_granted)
		return;
	chain->holder = VHOLDER_NONE;
	vchain_pass_on(s, e, i, chain);
}

bool vstore_client_lock(struct sim *s, struct vclient *c)
{
	struct vchain *chain = vchain_of(s, &c->e->file.db[c->db], c->key);

	if (chain->holder == VHOLDER_NONE) {
		chain->holder = VHOLDER_CLIENT;
		chain->client = c;
		return true;
	}
	for (uint32_t i = 0; i < SIM_CLIENTS; i++) {
		if (chain->waiting[i] == NULL) {
			chain->waiting[i] = c;
			return false;
		}
	}
	abort();
}

void vstore_client_unlock(struct sim *s, struct vclient *c)
{
	struct vchain *chain = vchain_of(s, &c->e->file.db[c->db], c->key);

	if (chain->holder != VHOLDER_CLIENT || chain->client != c)
		return;
	chain->holder = VHOLDER_NONE;
	chain->client = NULL;
	vchain_pass_on(s, c->e, c->db, chain);
}

/* It died: its lock is free (robust), and it waits no more */
void vstore_client_forget(struct sim *s, struct vclient *c)
{
	for (uint32_t d = 0; d < s->files; d++) {
		for (uint32_t k = 0; k < s->chains; k++) {
			struct vchain *chain = &c->e->file.db[d].chain[k];

			for (uint32_t i = 0; i < SIM_CLIENTS; i++) {
				if (chain->waiting[i] == c)
					chain->waiting[i] = NULL;
			}
			if (chain->holder == VHOLDER_CLIENT && chain->client == c) {
				chain->holder = VHOLDER_NONE;
				chain->client = NULL;
				vchain_pass_on(s, c->e, d, chain);
			}
		}
	}
}

/* ---- clients that read through the engine ---- */

void vstore_check_reader(struct vengine *e, uint32_t db, uint32_t key, const struct vrecord *old)
{
	struct sim *s = e->sim;
	const struct vrecord *r = &e->file.db[db].record[key];
	uint64_t *until_us = &e->file.db[db].read_until_us[key];
	const bool was_owner = old->is_present && old->header.dmaster.v == e->node->pnn;
	const bool is_owner = r->header.dmaster.v == e->node->pnn;

	if (was_owner && !is_owner && s->now_us < *until_us)
		sim_fail(s, "store", "node %u gave db %u key %u away while a client was reading it",
			 e->node->pnn, db, key);
	/* Always after a wait for the chain lock, since the next request may be queued behind the record */
	if (!was_owner && (vchain_of(s, &e->file.db[db], key)->is_granted ||
			   (s->has_readers && r->header.rsn % 3 == 0)))
		*until_us = s->now_us + 1000;
}

static void vstore_on_read(struct sim *s, void *object, void *data, uint64_t number)
{
	struct vengine *e = object;
	uint32_t db = (uint32_t)(number >> 8), key = number & 0xFF;
	struct vchain *chain = vchain_of(s, &e->file.db[db], key);

	(void)data;
	if (!e->is_running || !check_is_awaited(e, db, key) ||
	    (chain->holder == VHOLDER_WORKER && chain->worker_key == key))
		return;
	chain->is_wanted_by_core[key] = true;
	vchain_pass_on(s, e, db, chain);
}

bool vstore_hold_record(void *world, uint32_t db_id, struct slice key)
{
	struct vengine *e = world;
	struct sim *s = e->sim;
	uint32_t i;
	const struct vdb *db = vdb_find(e, db_id, &i);
	int k = vkey_find(s, key);

	if (db == NULL || k < 0 || s->now_us >= db->read_until_us[k])
		return false;
	event_after(s, db->read_until_us[k] - s->now_us, vstore_on_read, e, NULL,
		    ((uint64_t)i << 8) | (uint32_t)k);
	return true;
}
