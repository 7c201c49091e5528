/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * client.h: clients of volatile databases, and what they do beside reading and writing records
 */
#ifndef COTDB_SIM_CLIENT_H
#define COTDB_SIM_CLIENT_H

#include "daemon/core/core.h"
#include "limits.h"

/* ---- client.c: who locks, reads and writes records ------------------------------------------- */

enum vclient_state {
	VCLIENT_NONE,
	VCLIENT_IDLE,
	VCLIENT_LOCKING,
	VCLIENT_HOLDING,
	VCLIENT_WAITING,
	VCLIENT_DEAD
};
struct vclient {
	struct vengine *e;
	uint64_t id;
	enum vclient_state state;
	uint32_t db, key, reqid, tries;
	bool is_unkillable; /* in D state while it holds a lock */
	bool is_orphan;	    /* its socket is gone */
	bool is_reading;    /* a copy would do */
	uint64_t since_us;  /* it has wanted what it wants */
	uint64_t turn;	    /* only the newest event of a client counts */
};
void vclient_start_all(struct sim *s, struct vengine *e);
void vclient_locked(struct sim *s, struct vclient *c);
void vclient_replied(struct sim *s, struct vengine *e, uint64_t client, uint32_t reqid,
		     bool is_error);
void vclient_die(struct sim *s, struct vclient *c);
/* It dies, the daemon knows it at once, and its server starts another */
void vclient_end(struct sim *s, struct vclient *c);
void vclient_engine_gone(struct sim *s, struct vengine *e);
void vclient_engine_leaves(struct sim *s, struct vengine *e);
/* An idle one, at once */
void vclient_fetch(struct sim *s, struct vclient *c, uint32_t db, uint32_t key);

/* ---- traverse.c: who asks for all records ---------------------------------------------------- */

struct vtraverse {
	uint64_t client;
	uint32_t db;
	bool is_going, is_broken, is_complete;
	bool is_owed[SIM_KEYS]; /* owned by one of its nodes ever since it began */
	struct incarnation owner[SIM_KEYS];
	bool is_told[SIM_KEYS];
	bool may_begin_anew; /* it is patient, and has told nothing yet */
};
void vtraverse_start_all(struct sim *s, struct vengine *e);
void vtraverse_engine_leaves(struct vengine *e);
bool vtraverse_begin(struct sim *s, struct vengine *e, uint32_t db);
void vtraverse_moved(struct sim *s, uint32_t db, uint32_t key);
bool vtraverse_message(struct vengine *e, uint64_t client, uint64_t srvid, struct slice data);
void vtraverse_read(void *world, const struct core_traverse_read *want);
void vtraverse_cancel(void *world, uint64_t cookie);
bool vtraverse_is_full(void *world, uint64_t client);
void vtraverse_failed(void *world, uint64_t client, uint32_t db_id, const char *why);

/* ---- push.c: who has records copied to all nodes --------------------------------------------- */

/* Content that a client had pushed, and to whom */
struct vpushed {
	bool is_pushed;
	uint64_t boot_id[SIM_NODES]; /* 0: not to this node */
	uint16_t content[SIM_WRITERS];
};
/* The engine is told of a push, and a commit ends that was begun after it */
void check_push(struct vengine *e, uint32_t db, uint32_t key, const uint16_t *content);
void check_pushed(struct sim *s, struct vengine *e, struct vpushed pushed[SIM_FILES][SIM_KEYS]);
/* The engine has stored a record: no pushed one is, or could have been, a read-only copy */
void check_copy(struct vengine *e, uint32_t db, uint32_t key);
/* A client waits for all that was pushed here, unless one does already */
void vpush_await(struct vengine *e);
void vpush_answered(void *world, uint64_t client, uint32_t reqid);
/* Every node has a copy of each record with the mark of those that were pushed */
bool check_is_everywhere(struct sim *s, const char **why);

/* ---- detach.c: a database that comes and goes ------------------------------------------------ */

#define SIM_DETACHED "d.tdb"
struct vdetach {
	bool is_used; /* by a client */
	bool is_attaching, is_asking;
};
bool vdetach_is(uint32_t db_id);
void vdetach_closed(struct vengine *e);
bool vdetach_is_free(void *world, uint32_t db_id, char *why, size_t size);
void vdetach_attached(struct vengine *e, int status);
void vdetach_ended(void *world, uint32_t db_id, int status, struct pnn pnn, const char *why);
void vdetach_start(struct sim *s, struct vengine *e);
void vdetach_activated(struct sim *s, struct vengine *e);
bool check_detach(struct sim *s, const char **why);
/* In the end clients of all nodes use it, if it is there; the number of files that there are */
uint32_t vdetach_use_all(struct sim *s);

/* ---- wipe.c: databases that lose all of their records ---------------------------------------- */

void vwipe_start(struct sim *s, struct vengine *e);
void vwipe_frozen(struct sim *s);
void vwipe_ended(void *world, uint32_t db_id, int status, struct pnn pnn, const char *why);
/* A node has emptied its file */
void vwipe_done(struct sim *s, struct vengine *e, uint32_t db);
/* Something of it was written before the last wipe */
bool vwipe_is_old(const struct sim *s, uint32_t db, uint32_t key, const uint16_t *content);
bool check_wipe(struct sim *s, const char **why);

/* ---- void.c: records that clients have emptied ----------------------------------------------- */

struct vrecord;
struct vemptied {
	uint32_t epoch;
	uint16_t content[SIM_WRITERS];
};
/* This client has emptied the record that it holds, and reports that */
void vvoid_emptied(struct sim *s, const struct vclient *c);
/* The record was empty after these writes */
void vvoid_note_empty(struct sim *s, uint32_t db, uint32_t key, const uint16_t *content);
/* The engine has become the owner of the record */
void vcache_acquired(struct sim *s, struct vengine *e, uint32_t db, uint32_t key);
void check_cache(struct sim *s, const struct vengine *e); /* after each event */
void check_void(struct sim *s, struct vengine *e);	  /* after each event */
/* The core has emptied a stale record, and kept its rsn */
void check_voided(struct sim *s, const struct vengine *e, uint32_t db, uint32_t key,
		  const struct vrecord *old);
bool check_is_voided(struct sim *s); /* every report has been checked */

/* ---- lost.c: records that find no room ------------------------------------------------------- */

/* Whose file had a record, and in which generation that was; 0: its lmaster may not have heard of
 * it */
struct vloser {
	struct vengine *engine;
	uint32_t generation;
};
void vlost_set_up(struct sim *s);
/* This client stores the record that it holds: whether that fails, and the record is gone */
bool vlost_now(struct sim *s, const struct vclient *c);
/* A lost record is a fault that strikes at its next use. Afterwards no running engine has one. */
void vlost_outlast(struct sim *s);
/* Of each record that gets an owner */
void vlost_acquired(struct sim *s, struct vengine *e, uint32_t db, uint32_t key);

#endif
