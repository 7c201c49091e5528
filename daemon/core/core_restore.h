/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * core_restore.h: `ctdb wipedb` and `ctdb restoredb`, step by step: who may do the next one, and when
 * it is given up (replicas/restore.c). What they come to is core_wipe() or core_replace(), which the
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
	uint64_t client; /* of this node; 0: the command is another's, and this node only counts */
	bool is_volatile;
	uint32_t reqid; /* whose answer waits for core_wipe() */
	uint64_t deadline_ms;
	uint64_t srvid; /* of the messages with records */
	uint32_t count;
	uint8_t *records; /* as in a rec_buffer, without its head */
	size_t len, size;
};
/* All 0: there is none */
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
/* What a step says of itself */
struct core_restore_step {
	uint32_t db_id;
	struct pnn from_pnn;
	uint64_t client, now_ms;   /* client: as above */
	const struct fsm_log *log; /* for the moves, borrowed until the end; may be NULL */
};

enum core_restore_verdict core_restore_freeze(struct core_restores *all,
					      const struct core_restore_step *step,
					      bool is_volatile);
/* The one that a later step belongs to, for the functions below. It lives until core_restore_end(). */
enum core_restore_verdict core_restore_of(struct core_restores *all,
					  const struct core_restore_step *step,
					  struct core_restore **x);
void core_restore_begin(struct core_restore *x);
enum core_restore_verdict core_restore_wipe(struct core_restore *x);
/* Records may come from here on, as messages to this srvid, until confirm, which tells x->count */
enum core_restore_verdict core_restore_push(struct core_restores *all, struct core_restore *x,
					    uint64_t srvid);
enum core_restore_verdict core_restore_confirm(struct core_restore *x);
/* What the world has to do now: nothing, since the command's own node does it for all; core_wipe(), and
 * core_restore_wiped() when that has ended; core_replace() */
enum core_restore_duty { CORE_RESTORE_COUNTS, CORE_RESTORE_WIPES, CORE_RESTORE_REPLACES };
enum core_restore_verdict core_restore_commit(struct core_restore *x, uint32_t reqid,
					      enum core_restore_duty *duty);
/* Whether its client may end it now; else core_wipe() goes on */
bool core_restore_may_end(const struct core_restore *x);

bool core_restore_is_running(struct core_restores *all, uint32_t db_id);
/* The one whose records are messages to this srvid; NULL */
struct core_restore *core_restore_pushing(struct core_restores *all, uint64_t srvid);
/* So many well-formed records have come. 0; -EFBIG, -ENOMEM: they do not count */
int core_restore_add(struct core_restore *x, struct slice records, uint32_t count, uint64_t now_ms);
/* core_wipe() has ended, well or not. NULL: nobody waits for that */
struct core_restore *core_restore_wiped(struct core_restores *all, uint32_t db_id, uint64_t now_ms);

/* One that is to be given up, and ended, because its client is gone, or because nothing was heard of it
 * for too long; NULL: there is none */
struct core_restore *core_restore_abandoned(struct core_restores *all, uint64_t client);
struct core_restore *core_restore_overdue(struct core_restores *all, uint64_t now_ms);
void core_restore_end(struct core_restore *x);

#endif
