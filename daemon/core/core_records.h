/* SPDX-License-Identifier: GPL-3.0-or-later */
/* core_records.h: databases, and what clients want of their records */
#ifndef COTDB_CORE_RECORDS_H
#define COTDB_CORE_RECORDS_H

#include "core_types.h"

/* Attaches a database, or adds DB_PROPERTIES to an attached one. 0: nothing to do; -EINPROGRESS: ops->attached follows;
 * -EEXIST: the id belongs to another name; -EINVAL: another type; -EUCLEAN: damaged, and no member has it; -ENOSPC */
int core_attach(struct core *c, const char *name, uint32_t db_flags);
/* Close a volatile database on all nodes. -EINPROGRESS: ops->detached follows; -ENOENT; -EINVAL: not
 * volatile; -EAGAIN: the view changes. core_attach() may follow at any time: it cancels the detach, or, if it
 * comes later, attaches a new database, whose records can be had from the next generation on. */
int core_detach(struct core *c, uint32_t db_id);
/* Empty a volatile database on all nodes. -EINPROGRESS: ops->wiped follows; -EOPNOTSUPP: a member's
 * release cannot do it; the others as core_detach(). */
int core_wipe(struct core *c, uint32_t db_id);
/* In every release, this ends the reason of a node that refuses a detach or wipe only because it is recovering */
#define CORE_VOTE_LATER ": try again"
void core_db_frozen(struct core *c, uint32_t db_id);
/* Registers a database file from an earlier run; call it before the group is joined */
int core_db_found(struct core *c, const char *name, uint32_t db_flags);
/* When a record of a sticky database is held, and how long (sticky.c). Before the first call: never. */
struct core_sticky {
	uint32_t moves; /* in a second */
	uint64_t duration_ms, pindown_ms;
};
void core_sticky(struct core *c, const struct core_sticky *s);
struct core_db_info {
	uint32_t db_id;
	uint32_t flags;
	char name[CORE_NAME_SIZE];
	struct core_content content; /* persistent and replicated ones */
	/* Others have another version: the database is not served, but fetched from source */
	bool is_behind;
	bool is_lost; /* ... and no member has a good one */
	struct pnn source;
	struct core_db_count count;
};
/* Database number i, in the order of attaching; -ENOENT after the last */
int core_db_info(const struct core *c, size_t i, struct core_db_info *info);
/* The database with this id; false if none is attached */
bool core_db_by_id(const struct core *c, uint32_t db_id, struct core_db_info *info);
/* A database's histograms, which the world reads and adds to, also inside an op. Lent until the next event;
 * NULL: no such database */
struct core_db_times *core_db_times(struct core *c, uint32_t db_id);
/* The lmaster of a key, or CORE_UNKNOWN_PNN outside a view */
struct pnn core_lmaster(const struct core *c, uint32_t db_id, struct slice key);

#define CALL_NULL	       0xFF000001U
#define CALL_FETCH	       0xFF000002U
#define CALL_FETCH_WITH_HEADER 0xFF000003U
#define CALL_WANT_READONLY     4U
struct core_call {
	uint32_t db_id, flags, callid;
	bool may_copy; /* a read-only copy is enough, regardless of flags and the database's mode */
	struct slice key;
};
/* Ends with call_reply or call_error, perhaps before it returns. 0, or 1: taken, but the peer it
 * goes to has much queued; read no more from this client until core_is_congested() is false. */
int core_call(struct core *c, uint64_t client, uint32_t reqid, const struct core_call *call);
/* A client that begins to use a record of the first database soon wants the same key in the next: both are fetched at
 * once. It begins if it wants to write, and this node's file has no data for the key. */
void core_prefetch(struct core *c, uint32_t first_db_id, uint32_t next_db_id);
void core_key_unlocked(struct core *c, uint32_t db_id, struct slice key);
/* The number of unanswered calls, and since when the oldest has waited (0: none) */
struct core_waiting {
	uint64_t n, oldest_ms;
};
void core_waiting(const struct core *c, struct core_waiting *w);
/* The calls and nodes that wait here for one key: for its record, for its lock, or for this node's
 * answer about it */
#define CORE_WAITERS_TOLD 16
struct core_waiters {
	uint64_t calls, oldest_ms;	    /* of this node's clients */
	struct pnn node[CORE_WAITERS_TOLD]; /* others */
	size_t node_n;
	bool is_locked; /* a client of this node has its chain lock */
};
void core_waiters(struct core *c, uint32_t db_id, struct slice key, struct core_waiters *w);
/* The members whose answer a client's commit waits for */
void core_commit_waits(const struct core *c, uint64_t client, struct core_waiters *w);
/* The keys that calls of this node's clients have waited for since that time, or longer */
void core_waiting_each(const struct core *c, uint64_t since_ms,
		       void (*f)(void *arg, uint32_t db_id, struct slice key,
				 const struct core_waiters *w),
		       void *arg);
/* 0, or 1: taken, but a peer has a large backlog; pass no further batch of any database until core_sweep_is_ahead()
 * is false */
int core_sweep_batch(struct core *c, uint32_t db_id, uint64_t cookie,
		     const struct core_sweep_entry *e, size_t n);
bool core_sweep_is_ahead(const struct core *c);
void core_sweep_end(struct core *c, uint32_t db_id, uint64_t cookie);
/* The client's pending requests get no answer */
void core_client_gone(struct core *c, uint64_t client);
/* Whether a commit of this client is under way. A decided commit continues without its client, whose id and srvids
 * stay valid until the commit ends, for a minute at most. */
bool core_is_committing(const struct core *c, uint64_t client);
/* A client has emptied this record: it is deleted when it has not been used for a while */
void core_vacuum_schedule(struct core *c, uint32_t db_id, struct slice key);
/* The same, with the header that the record had then: its older stale records become void, even if it is used again */
void core_emptied(struct core *c, uint32_t db_id, struct slice key, const struct record_header *h);
/* Sets how long an empty record rests, and the interval between passes over the files while empty records may remain
 * (otherwise it is 60 times as long). Before the first call, or with an interval of 0, none of this node's records
 * are deleted. */
void core_vacuum_tune(struct core *c, uint32_t delay_ms, uint32_t interval_ms);
enum core_use { CORE_USE_NONE, CORE_USE_FETCHED, CORE_USE_EMPTIED };
struct core_cached_db {
	const char *name;
	enum core_use use; /* the least use that qualifies a record */
};
/* Which of this node's empty records are kept for their next use. Before the first call: none. */
struct core_cache {
	const struct core_cached_db
	    *dbs;	  /* ends at an entry without a name; borrowed for the life of the core */
	uint64_t records; /* the limit for all of them together */
	uint64_t idle_ms; /* how long one is kept after it was last emptied */
};
void core_cache(struct core *c, const struct core_cache *cache);
bool core_is_congested(const struct core *c);
/* A client of this node wants all active nodes to have a copy of a record as it is here; h->dmaster is this
 * node, or nothing is done. They have the copy before any later commit ends.
 * 0; 1: like 0, but a peer is congested: read no more from clients for now; -ENOENT: no such database;
 * -EINVAL: not volatile, or too long. */
int core_push(struct core *c, uint32_t db_id, struct slice key, const struct record_header *h,
	      struct slice body);
/* 0: all nodes have what was pushed so far; -EINPROGRESS: ops->pushed follows when they have; -EBUSY: this client
 * waits for too many already */
int core_push_await(struct core *c, uint64_t client, uint32_t reqid);
/* The members whose answer the client's push waits for */
void core_push_waits(const struct core *c, uint64_t client, struct core_waiters *w);

/* ---- draining ---- */

/* Starts or stops draining: this node keeps handing over the records that it owns, and still serves clients */
void core_drain(struct core *c, bool is_wanted);
/* Sets whether this node is short of free space. It then wants to leave, but only if another active node can take
 * over that is neither short nor draining. Poll core_can_leave() for that, and then call core_leave(). */
void core_short(struct core *c, bool is_short);
bool core_can_leave(const struct core *c);
/* This node is to be stopped. The clients are gone, and no others come. Ends with ops->drained, perhaps
 * before it returns: when all is handed over, when nothing can be, or after that time. */
void core_leave(struct core *c, uint32_t timeout_ms);

/* ---- traverses ---- */

struct core_traverse {
	uint32_t db_id, tag; /* tag: goes with every record */
	uint64_t srvid;	     /* records are messages to it, on this node */
	bool with_empty;
	bool
	    is_patient; /* it has no time-out, and begins when all nodes have finished their recovery */
	bool is_for_people;  /* though patient, it ends as incomplete if a member stays in doubt */
	uint32_t timeout_ms; /* for a node to send its next batch */
	/* Only the file of that node, with its stale records. Such a traverse is never patient. */
	bool is_one_file;
	struct pnn node;
};
/* Traverses the records of all active nodes; for a database that is not volatile, those in this node's file.
 * Sends nothing yet: it begins with the next core_client_drained() of its client. 0; -ENOENT: no
 * such database; -EAGAIN: this node is not active; -EBUSY: the client has too many; -ENOSPC: this
 * node has; -ESRCH: the node whose file is wanted is not active. */
int core_traverse(struct core *c, uint64_t client, const struct core_traverse *t);
/* The traverses that have waited for a node since that time or longer, and for which nodes */
void core_traverse_waits(const struct core *c, uint64_t since_ms,
			 void (*f)(void *arg, uint32_t db_id, const struct core_waiters *w),
			 void *arg);
/* The client's queue has been sent, so its traverses continue */
void core_client_drained(struct core *c, uint64_t client);
/* Delivers the records that traverse_read() has found, in any number of calls */
void core_traverse_records(struct core *c, uint64_t cookie, const struct core_traverse_entry *e,
			   size_t n);
/* The batch is read. next_chain: where the next one begins, or CORE_CHAIN_END. status: 0, or -errno:
 * not all of its records were reported. */
void core_traverse_read_end(struct core *c, uint64_t cookie, uint32_t next_chain, int status);

#endif
