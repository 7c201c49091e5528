/* SPDX-License-Identifier: GPL-3.0-or-later */
/* replica.h: commits, and which content counts when members differ */
#ifndef COTDB_CORE_REPLICA_H
#define COTDB_CORE_REPLICA_H

#include "daemon/core/records/record.h"

/* ---- a database of which every member has all ---- */

/* A commit that this member was asked to hold, or does. One for each database. replica.c has the moves. */
enum prepared_state {
	PREPARED_NONE,	   /* the member holds no commit */
	PREPARED_COMING,   /* PREPARE is arriving in parts */
	PREPARED_WAITING,  /* PREPARE has arrived; waits until this replica is up to date */
	PREPARED_CHECKING, /* a worker compares the records with the file */
	PREPARED_HELD,	   /* the member has answered PREPARED */
	PREPARED_APPLYING, /* the decision has arrived; a worker stores the records */
};
struct prepared {
	struct fsm fsm; /* enum prepared_state */
	struct pnn coordinator;
	uint64_t id, ticket, seq;
	bool is_whole;	 /* the records replace all that is there */
	bool is_checked; /* the coordinator has found no conflict */
	uint8_t *records;
	size_t len, has_len; /* of all, and of what has come */
};
struct replica {
	struct core_content content; /* of the file */
	bool is_behind;		     /* others have another content: it is fetched */
	bool is_lost;		     /* ... but no member has a good one */
	bool is_writing;	     /* it has come, and is being written */
	struct pnn source;
	struct core_content coming; /* what source has, or what is being applied leads to */
	struct core_history past, coming_past; /* of the two */
	uint64_t cookie;
	uint64_t dropped_seq; /* the highest sequence number that a transfer has replaced */
	/* The source has other records under the same version. If outvoted, this replica counts as damaged. */
	bool differs, is_outvoted;
	/* floor.c: what this node's last commit has made; the same when all have it, until the leader is told */
	struct core_content coordinated, everywhere;
	uint32_t floor_generation;   /* commits of this one no longer wait for the floor */
	bool is_floor_empty;	     /* ... but it has the sequence number 0 */
	bool is_opened;		     /* this node's last commit was the empty one that raised it */
	struct node_set below_floor; /* on the leader: absent nodes that cannot cover it */
	/* On the leader: RAISED is due when this change of the table is durable */
	uint64_t floor_change;
	struct prepared prepared;
};

/* ---- commit.c: commits of this node's clients ---- */

enum commit_state {
	COMMIT_WAITING, /* for an active view */
	COMMIT_PAUSED,	/* an attempt was not possible, or has failed; waits for the next one */
	COMMIT_PREPARING, /* waits for records that were pushed before, and for PREPARED from all members */
	COMMIT_ABORTING, /* ABORT was sent; waits for ABORTED from all, or for the next generation */
	COMMIT_DECIDED,	 /* waits for APPLIED from all and the floor, or for the next generation */
	COMMIT_ENDED,	 /* the client has its answer, or is gone */
};
#define COMMIT_TIMEOUT(c) ((c)->config.peer_timeout_ms * 3ULL + 1000)
#define PREPARED_BYTES (2UL * CORE_MAX_COMMIT) /* that a member holds, of all databases together */
/* In DECLINED; the coordinator knows it by these words */
#define DECLINED_FULL "the database has reached its size limit"
/* What it is for; each goes through all states */
enum commit_aim {
	COMMIT_STORES,	/* it stores the client's records */
	COMMIT_SETTLES, /* the view changed after the decision: it only notes the new generation */
	COMMIT_RAISES,	/* it was overtaken: it only raises the sequence number */
	COMMIT_OPENS, /* an empty commit, to which the floor rises before the records are stored */
};
struct commit {
	LIST_ENTRY(commit) link;
	struct fsm fsm, aim;	     /* enum commit_state, enum commit_aim */
	bool is_whole;		     /* the records replace all that is there */
	bool is_orphan;		     /* its client is gone */
	struct core_content decided; /* what it made of the database, once the decision counted */
	uint64_t seq, seq_rsn;	     /* the sequence number that it sets; not of a whole content */
	uint64_t replaced_seq;	     /* of a whole content: the database's when it was asked for */
	uint64_t client, orphan_until_ms;
	uint32_t reqid, db_id;
	uint64_t id, until_ms;
	uint64_t retry_ms;    /* when a pause ends */
	uint64_t stored_ms;   /* since when it waits only for the floor */
	uint64_t push_number; /* other members get it when those up to this one are through */
	bool is_checked;      /* this node has found no conflict in this attempt */
	bool is_spread;	      /* the other members have been sent it */
	struct node_set answered;
	/* While it is aborted: the answer for its client; 0: the floor has to rise first */
	int status;
	char why[160];
	uint8_t *records;
	size_t len, size; /* in use, and there */
};

/* An attempt has begun, in this generation or in the one that is about to end */
static inline bool commit_is_sent(const struct commit *m)
{
	return m->fsm.state != COMMIT_WAITING && m->fsm.state != COMMIT_PAUSED;
}

static inline bool commit_awaits_floor(const struct core *c, const struct commit *m)
{
	return m->fsm.state == COMMIT_DECIDED && m->answered.n == c->active.n;
}

struct replicas {
	LIST_HEAD(, commit) commits;
	uint64_t commit_id, ticket;
	size_t prepared_bytes;
};

/* choose.c */
struct choice {
	struct pnn source; /* who has it */
	struct core_content content;
	struct core_history past;
	bool differs;	  /* this node has that version, with other records */
	bool is_outvoted; /* ... and the evidence is against them */
};
/* Which of the planned members' versions counts. False: none covers the floor. */
bool choose(struct core *c, const struct db *db, const struct core_content *floor,
	    struct choice *choice);
/* The version that would count if no member were kept out, or the floor */
struct core_content choose_among_all(const struct core *c, const struct db *db,
				     const struct core_content *floor);
const struct db_told *member_reported_db(const struct member *m, uint32_t db_id); /* or NULL */
bool member_covers(const struct member *m, uint32_t db_id, const struct core_content *floor);
/* The generation in which any of the planned members was active last; 0: none was */
uint32_t plan_newest(const struct view *v);
/* The highest sequence number that a member has: of a lost database each has its own */
uint64_t choose_highest_seq(const struct core *c, const struct db *db);
/* This node's STATE has told of the database */
bool choose_is_told(const struct core *c, const struct db *db);
/* The joiners that got the recovery lock have everything that was committed here */
bool choose_is_all_elsewhere(const struct core *c);

/* db_state.c */
void db_history_send(struct core *c);
size_t db_state_size(const struct core *c);
void db_state_write(const struct core *c, struct writer *w);
int db_state_read(struct member *m, struct cursor *s);
int db_history_in(struct core *c, struct member *m, uint8_t type, struct cursor *s);
int db_floors_in(struct core *c, struct member *m, uint8_t type, struct cursor *s);

/* replica.c */
void replicas_init(struct core *c);
int replica_attach_status(const struct db *db); /* as parts_attach_status() */
void replica_opened(struct core *c, struct db *db);
void replica_promise(
    struct core *c); /* the plan is known: stores what others have heard was decided */
void replica_activate(struct core *c); /* who has what is known: fetches what differs */
void replica_packet(struct core *c, struct pnn from, const struct packet *p);
void replica_closed(struct core *c, const struct db *db);
void replica_free_all(struct core *c);

void replica_serve(struct core *c, struct db *db); /* this node has the content that counts */
void replica_written(struct core *c);		   /* one of c->membership->writing_n has ended */
/* This node cannot have what the others have: it retires */
void replica_failed(struct core *c, const struct db *db, enum reason why, const char *what);

/* finish.c */
/* This node holds a commit that it may have to store without a decision */
bool finish_applies(const struct db *db);
/* ... and has to, now that the plan is known. becomes: the version that the commit makes. */
bool finish_is_due(const struct core *c, const struct db *db, const struct core_content *becomes);
/* What a planned member holds is not known, so neither is whether to store a commit */
bool finish_lacks_holding(const struct core *c);
/* False: this node holds nothing, and has sent nothing */
bool finish_holding_send(struct core *c);
int finish_holding_in(struct core *c, struct member *m, uint8_t type, struct cursor *s);

/* transfer.c */
void transfer_begin(struct core *c, struct db *db, struct pnn source); /* fetches r->coming */
void transfer_packet(struct core *c, struct pnn from, struct db *db, const struct packet *p);

/* commit_read.c. Copies the *n records to w, but for that of the sequence number, whose value is told; -EBADMSG */
int commit_whole_read(struct slice records, uint32_t db_id, struct writer *w, uint32_t *n,
		      uint64_t *seq);

/* commit_prepare.c */
void commit_prepare(struct core *c, struct commit *m); /* begins an attempt */
void commit_spread(struct core *c, struct commit *m);  /* to the other members, if that is due */
/* This node holds another commit to the same database */
bool commit_meets_another(const struct core *c, const struct commit *m);

/* commit_state.c */
void commit_move(struct core *c, struct commit *m, enum commit_state to, const char *cause);
void commit_aim_at(struct core *c, struct commit *m, enum commit_aim aim, const char *cause);

/* commit.c */
struct commit *commit_new(struct core *c, uint64_t client, uint32_t reqid, uint32_t db_id);
void commit_refuse(struct core *c, uint64_t client, uint32_t reqid, const char *why);
void commit_sequence_encode(const struct core *c, struct writer *w, uint64_t seq, uint64_t rsn);
bool commit_may_begin(const struct core *c);
void commit_begin(struct core *c, struct commit *m);
void commit_end(struct core *c, struct commit *m, int status, const char *text); /* frees m */
void commit_packet(struct core *c, struct pnn from, const struct packet *p);
void commit_activate(struct core *c);
void commit_pushed(struct core *c); /* a push is through: commits may go on */
void commit_floor_raised(struct core *c, const struct db *db);
void commit_client_gone(struct core *c, uint64_t client);
void commit_tick(struct core *c);
uint64_t commit_deadline(const struct core *c);
void commit_free(struct core *c);

#endif
