/* SPDX-License-Identifier: GPL-3.0-or-later */
/* store.h: the volatile databases of one engine: records, and locks of hash chains */
#ifndef COTDB_SIM_STORE_H
#define COTDB_SIM_STORE_H

#include "daemon/core/core.h"
#include "limits.h"

enum vholder {
	VHOLDER_NONE,
	VHOLDER_CLIENT,
	VHOLDER_CORE,
	VHOLDER_WORKER,
	VHOLDER_FREEZE,
	VHOLDER_RETIRE
};
struct vrecord {
	bool is_present;
	struct record_header header;
	uint16_t n; /* length of the body; an empty one has content, too: that of its last write */
	uint16_t body[SIM_WRITERS]; /* the writes of each incarnation that it holds */
};
struct vchain {
	enum vholder holder;
	struct vclient *client;
	uint32_t worker_key;
	bool is_wanted_by_core[SIM_KEYS], is_wanted_by_freeze, is_wanted_by_retire;
	struct vclient *waiting[SIM_CLIENTS];
	uint32_t core_depth; /* locked by the core inside this event */
	bool is_granted;     /* core_key_unlocked() runs */
};
struct vdb {
	bool is_open;
	uint32_t db_id;
	struct vrecord record[SIM_KEYS];
	struct vchain chain[SIM_KEYS];
	uint64_t read_until_us[SIM_KEYS];
	uint64_t sweep_cookie;	    /* of the newest sweep */
	bool is_wiping, is_frozen;  /* it is to be frozen alone, and is */
	uint64_t wipe_round, wiped; /* wiped: how often */
};
struct vfile {
	struct vdb db[SIM_FILES];
	bool is_freezing, is_frozen;
	bool is_retiring, is_retired; /* retired: wiped, no client can write any more */
	bool is_bad; /* it could not be read or written, or has lost a record: its engine may end */
	uint64_t freeze_round, retire_round;
	uint32_t core_locks; /* held by the core: none when an event is over */
};

/* ---- store.c --------------------------------------------------------------------------------- */

/* The open database with this id, and its number; NULL: there is none */
struct vdb *vdb_find(struct vengine *e, uint32_t db_id, uint32_t *index);
/* The number of a key, -1: there is no such key */
int vkey_find(const struct sim *s, struct slice key);
const struct vrecord *vrecord_of(const struct vengine *e, uint32_t db, uint32_t key);
int vstore_db_open(void *world, uint32_t db_id, const char *name, uint32_t flags);
void vstore_db_close(void *world, uint32_t db_id);
int vstore_get(void *world, uint32_t db_id, struct slice key, struct record_header *h,
	       struct slice *body);
int vstore_put(void *world, uint32_t db_id, struct slice key, const struct record_header *h,
	       struct slice body);
int vstore_del(void *world, uint32_t db_id, struct slice key);
/* After each event of the core, which has to hold no lock then */
void vstore_event_done(struct sim *s, struct vengine *e);

/* ---- store_lock.c ---------------------------------------------------------------------------- */

struct vchain *vchain_of(struct sim *s, struct vdb *db, uint32_t key);
/* A free chain goes to one of those that wait */
void vchain_pass_on(struct sim *s, struct vengine *e, uint32_t db, struct vchain *chain);
int vstore_chain_lock(void *world, uint32_t db_id, struct slice key);
bool vstore_hold_record(void *world, uint32_t db_id, struct slice key);
/* After each put: some records that arrive are read for a while, and must stay that long */
void vstore_check_reader(struct vengine *e, uint32_t db, uint32_t key, const struct vrecord *old);
int vstore_chain_trylock(void *world, uint32_t db_id, struct slice key);
void vstore_chain_unlock(void *world, uint32_t db_id, struct slice key);
/* False: it waits, vclient_locked() follows */
bool vstore_client_lock(struct sim *s, struct vclient *c);
void vstore_client_unlock(struct sim *s, struct vclient *c);
void vstore_client_forget(struct sim *s, struct vclient *c);

/* ---- store_sweep.c --------------------------------------------------------------------------- */

void vstore_sweep_start(void *world, uint32_t db_id, uint64_t cookie);

/* ---- store_freeze.c -------------------------------------------------------------------------- */

/* Takes the next chain of each database, waits for it, or is done */
void vstore_freeze_step(struct sim *s, struct vengine *e);
void vstore_freeze(void *world);
void vstore_unfreeze(void *world);
void vstore_db_freeze(void *world, uint32_t db_id);
int vstore_db_wipe(void *world, uint32_t db_id);
void vstore_db_thaw(void *world, uint32_t db_id);
/* The engine is dead: what its workers held is free, and nobody waits for it any more */
void vstore_workers_died(struct sim *s, struct vengine *e);

/* ---- store_retire.c -------------------------------------------------------------------------- */

void vstore_retire_step(struct sim *s, struct vengine *e);
void vstore_retire(struct sim *s, struct vengine *e, bool kill_holders);
/* Who retired it is gone before it was done */
void vstore_retire_abort(struct sim *s, struct vengine *e);

#endif
