/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * core_restore.h: `ctdb wipedb` and `ctdb restoredb`, step by step: who may do the next one, and when
 * it is given up (replicas/restore.c). They end in core_wipe() or core_replace(), which the
 * world calls.
 */
#ifndef COTDB_CORE_RESTORE_H
#define COTDB_CORE_RESTORE_H

#include "core_types.h"
#include "fsm.h"

#define CORE_RESTORES_MAX 8

enum core_restore_state {
	CORE_RESTORE_NONE,    /* no command is running */
	CORE_RESTORE_FROZEN,  /* commits of clients are refused */
	CORE_RESTORE_BEGUN,   /* the command has started its transaction */
	CORE_RESTORE_WIPED,   /* the new database is empty, or has the records so far */
	CORE_RESTORE_PUSHING, /* records arrive */
	CORE_RESTORE_WAITING, /* until the wipe of a volatile database has finished */
};
struct core_restore {
	struct fsm fsm; /* enum core_restore_state */
	const struct fsm_log *log;
	uint32_t db_id;
	struct pnn from_pnn;
	uint64_t client; /* 0: the command runs on another node, and this one only counts */
	bool is_volatile;
	uint32_t reqid; /* whose answer waits for core_wipe() */
	uint64_t deadline_ms;
	uint64_t srvid; /* of the messages with records */
	uint32_t count;
	uint8_t *records; /* as in a rec_buffer, without its head */
	size_t len, size;
};
/* All 0: no restore is running */
struct core_restores {
	struct core_restore restore[CORE_RESTORES_MAX];
};

/* Whether a step may be done; else why not */
enum core_restore_verdict {
	CORE_RESTORE_GRANTED,
	CORE_RESTORE_EXISTS, /* the database has one already */
	CORE_RESTORE_TOO_MANY,
	CORE_RESTORE_NOT_FROZEN, /* by this connection */
	CORE_RESTORE_NOT_BEGUN,
	CORE_RESTORE_ONLY_WIPED, /* a volatile database cannot be restored */
	CORE_RESTORE_NOT_WIPED,
	CORE_RESTORE_OTHER_PUSHES, /* with the same srvid */
	CORE_RESTORE_NOT_PUSHING,
	CORE_RESTORE_NOT_WHOLE,
	CORE_RESTORE_IS_BUSY, /* core_wipe() goes on */
};
/* The parameters of a step */
struct core_restore_step {
	uint32_t db_id;
	struct pnn from_pnn;
	uint64_t client, now_ms;   /* client: as above */
	const struct fsm_log *log; /* for the moves, borrowed until the end; may be NULL */
};

enum core_restore_verdict core_restore_freeze(struct core_restores *all,
					      const struct core_restore_step *step,
					      bool is_volatile);
/* Finds the restore that a later step belongs to, for the functions below. It lives until core_restore_end(). */
enum core_restore_verdict core_restore_of(struct core_restores *all,
					  const struct core_restore_step *step,
					  struct core_restore **x);
void core_restore_begin(struct core_restore *x);
enum core_restore_verdict core_restore_wipe(struct core_restore *x);
/* From now on records arrive as messages to this srvid, until the confirm step, which reports x->count */
enum core_restore_verdict core_restore_push(struct core_restores *all, struct core_restore *x,
					    uint64_t srvid);
enum core_restore_verdict core_restore_confirm(struct core_restore *x);
/* What the world has to do now: nothing, since the command's own node does it for all; core_wipe(), and
 * core_restore_wiped() when that has ended; core_replace() */
enum core_restore_duty { CORE_RESTORE_COUNTS, CORE_RESTORE_WIPES, CORE_RESTORE_REPLACES };
enum core_restore_verdict core_restore_commit(struct core_restore *x, uint32_t reqid,
					      enum core_restore_duty *duty);
/* Whether the client may end the restore now; false while core_wipe() is running */
bool core_restore_may_end(const struct core_restore *x);

bool core_restore_is_running(struct core_restores *all, uint32_t db_id);
/* The restore that receives its records at this srvid, or NULL */
struct core_restore *core_restore_pushing(struct core_restores *all, uint64_t srvid);
/* Adds `count` well-formed records. 0; -EFBIG or -ENOMEM: they were not added */
int core_restore_add(struct core_restore *x, struct slice records, uint32_t count, uint64_t now_ms);
/* Reports the end of core_wipe(), successful or not. Returns the restore that waits for it, or NULL. */
struct core_restore *core_restore_wiped(struct core_restores *all, uint32_t db_id, uint64_t now_ms);

/* Each finds a restore that the caller has to end: its client is gone, or has been silent for too long. NULL: there
 * is none */
struct core_restore *core_restore_abandoned(struct core_restores *all, uint64_t client);
struct core_restore *core_restore_overdue(struct core_restores *all, uint64_t now_ms);
void core_restore_end(struct core_restore *x);

#endif
