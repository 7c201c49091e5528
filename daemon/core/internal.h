/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * internal.h: the inside of struct core, for the files of this folder only. The folders in it are layers, the lowest
 * first. A layer calls only those listed before it, and uses only their part of struct core and its own. It reaches a
 * higher layer through parts.h. tests/lint/layers checks both, by the headings in struct core.
 *
 *   base.c, content.c   memory, log, time; which of two contents counts
 *   wire/               packets, and the streams that carry them; clients' messages
 *   membership/         which nodes are here and may be active: views, gates, fencing, links, the recovery lock
 *   supervisor/         the decisions of cotdbd, which has no struct core: restarts, the roster, what is kept on disk
 *   databases/          which there are: attach, detach, wipe
 *   records/            where a record is, and its way from node to node
 *   replicas/           databases of which every node has all, and their commits
 *   parts.c, core.c, status.c
 */
#ifndef COTDB_CORE_INTERNAL_H
#define COTDB_CORE_INTERNAL_H

#include "core.h"
#include "daemon/core/databases/db.h"
#include "daemon/core/membership/fsm.h"
#include "daemon/core/membership/membership.h"
#include "daemon/core/wire/packet.h"
#include "parts.h"
#include "daemon/core/records/record.h"
#include "daemon/core/replicas/replica.h"

/* In a list by srvid and in one by client; at: what points to it there */
struct registration {
	struct registration *next, **at, *next_of_client, **at_of_client;
	uint64_t srvid, client;
};
#define SRVID_BUCKETS 4096

struct loop { /* packets to this node itself: [0, len) waits, in order */
	uint8_t *buf;
	size_t size, len;
};

struct core {
	struct core_config config;
	const struct core_ops *ops;
	void *world;
	uint32_t self;	  /* pnn */
	uint64_t tick_ms; /* of the last core_tick(): the next is due 10 ms later at the earliest */
	bool is_retired;
	struct core_status count; /* counters only */

	/* ---- wire/ ---- */
	struct loop loop, looping; /* filled while the other is worked off */
	bool is_looping;
	struct {		       /* all of them: session.c */
		uint64_t due_ms;       /* when core_tick() has to look at them, or before */
		bool may_be_congested; /* false: none is */
		bool is_held_up;       /* by the records that clients have pushed: push_queue.c */
	} sessions;
	struct registration *srvid[SRVID_BUCKETS],
	    *registered[SRVID_BUCKETS]; /* second: by client */

	/* ---- membership/ ---- */
	struct node *node[CORE_MAX_NODES];
	struct view view;
	struct gate gate[CORE_GATE_COUNT];
	struct reclock reclock;
	enum reason topology;
	char topology_text[256];
	enum reason reason;			 /* why kept out by the last ACTIVATE */
	uint64_t is_listed[CORE_MAX_NODES / 64]; /* core_node_listed() */
	bool is_kept_off[CORE_MAX_NODES];	 /* core_node_kept_off() */
	uint16_t vetoes[CORE_MAX_NODES];	 /* core_fencing_vetoes() */
	bool lacks_fencer;			 /* core_fencer() */
	char *named[CORE_MAX_NODES];		 /* core_node_named(); NULL: never */
	struct fact fact[FACT_COUNT];
	size_t fact_n;
	struct departed *departed;
	size_t departed_n;
	bool may_begin; /* an admin has said so: nodes that remember nothing, without the others */
	uint64_t first_due_ms; /* when those have waited long enough for the others; 0: for as long
				  as it takes */
	uint64_t tick_settled_ms; /* the settle_ms that status_changed() reported the end of */
	uint64_t link_due_ms;	  /* when link_tick() has to look */
	uint32_t link_asks;	  /* of a joiner that was kept out for want of one */
	size_t
	    writing_n; /* files that are being written: STATE and ACCEPT wait for them (replica.c) */
	uint8_t *scratch; /* of mcast.c */
	size_t scratch_size;

	/* Which incarnations may be active */
	uint32_t generation;	   /* the newest that it knows: active, promised, or on its disk */
	struct incarnation *known; /* those that are or may be active (known.c) */
	size_t known_n;
	struct incarnation *past; /* ... when this engine started, in config.past.generation */
	size_t past_n;
	bool was_outside; /* generation was reported by others, or planned without this node */
	struct incarnation started[STARTED_COUNT]; /* others that may be (core_started()) */
	size_t started_n;
	uint32_t persisted_generation; /* on disk */

	/* The active generation */
	uint32_t active_generation; /* of this incarnation, 0: never active */
	bool is_active;		    /* a member of active_generation, which is the newest known */
	bool is_frozen;
	bool is_recovering; /* from its beginning until all members have swept (sweep.c) */
	uint32_t leader;
	struct incarnation *active;
	size_t active_n;
	uint32_t active_tag; /* of those in it */
	uint32_t before_generation,
	    before_tag; /* in which this incarnation was active before, 0: in none */
	uint16_t slot[SLOT_COUNT];

	/* ---- databases/ ---- */
	struct db *db[CORE_MAX_DBS];
	size_t db_n;
	uint32_t detached_id, detached_generation; /* the last that was, and in which */
	uint64_t detach_number, wipe_number;	   /* of this node's questions */

	/* ---- records/ ---- */
	struct keytable keys;
	struct location_table locations;
	struct resolution *resolution[RESOLUTION_BUCKETS]; /* by the location's fingerprint */
	size_t resolutions_n;
	struct hint hint[HINT_COUNT];
	struct readers readers[READERS_COUNT];
	struct core_sticky sticky;
	struct moves moves[MOVES_COUNT];
	struct visit visit[VISITS_COUNT];
	struct keylist keys_due[KEYS_DUE_COUNT];
	uint64_t parked_due_ms;	 /* when parked_tick() has to look, UINT64_MAX: none is parked */
	uint64_t refused_log_ms; /* requests that were refused: not to be logged before */
	uint32_t refused_n;	 /* ... since the last that was */
	uint64_t lost_log_ms;	 /* the same for lost records */
	struct traverses *traverses;
	struct pass *passes; /* those that are reading (pass.h) */
	struct vacuum *vacuum;
	struct drain *drain;
	uint32_t drain_questions; /* of others, that are not answered yet */

	/* sweep.c */
	uint64_t done[CORE_MAX_NODES / 64]; /* whose reports are all in */
	size_t done_n;
	bool is_swept;	   /* own sweep ended */
	uint64_t copies_n; /* that the sweep has found, and that can still be read */

	/* push.c, push_queue.c, push_wait.c */
	struct push *pushes;
	struct push_wait *push_waits;
	uint64_t push_number, push_ticket;
	size_t push_bytes, pushes_n;
	struct push_queue push_queue[PUSH_FOR_COUNT];
	struct incarnation swept[CORE_MAX_NODES]; /* members at the end of the last sweep */
	size_t swept_n;
	bool has_joiner; /* one that is active now was not among those */

	/* ---- replicas/ ---- */
	struct commit *commits;
	uint64_t commit_id, ticket;
	size_t prepared_bytes;
};

/* base.c */
void core_log(struct core *c, enum core_log level, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
void *core_alloc(size_t size); /* zeroed; ends the process when there is no memory */
uint64_t core_now(struct core *c);
uint64_t core_hash(uint32_t db_id, struct slice key);
const char *node_name(const struct core *c, uint32_t pnn); /* "?" if unknown */

/* input.c */
void core_run(struct core *c); /* handles the packets to this node; at the end of every event */

/* membership/progress.c: for status only */
void progress_gather(struct core *c);
void progress_gated(struct core *c);
void progress_fencing(struct core *c, bool is_open);
void progress_active(struct core *c);
void progress_swept(struct core *c);

/* message.c */
void message_deliver(struct core *c, uint64_t srvid, struct slice data);
void message_packet(struct core *c, uint32_t from, const struct packet *p);
void message_foreign(struct core *c, uint32_t from, const struct packet *p);
void message_client_gone(struct core *c, uint64_t client);
void message_free(struct core *c);

#endif
