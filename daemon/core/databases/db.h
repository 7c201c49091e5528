/* SPDX-License-Identifier: GPL-3.0-or-later */
/* db.h: a database, its file's version, and what members decide about it */
#ifndef COTDB_CORE_DB_H
#define COTDB_CORE_DB_H

#include "daemon/core/membership/membership.h"

/* ---- ballot.c: all members vote on a question about a database ---- */

struct ballot {
	bool is_open;
	struct pnn asker;
	uint64_t number;       /* the asker's number for this question */
	struct node_set votes; /* who has said yes */
};
/* A question, or a member's vote on it, as it was delivered */
struct question {
	const struct member *from;
	uint32_t generation, db_id;
	struct pnn asker;
	uint64_t number;
	bool is_yes;		  /* only in a vote */
	char why[CORE_NAME_SIZE]; /* the reason for a no */
};

/* ---- wipe.c: it is about to lose all of its records on all nodes ---- */

enum wipe_state {
	WIPE_NONE,     /* no wipe is under way */
	WIPE_WATCHED,  /* others vote; this node has no vote, or has said no */
	WIPE_FREEZING, /* this node's file is being frozen */
	WIPE_VOTED,    /* this node has voted */
	WIPE_FROZEN,   /* the file is frozen on all nodes */
	WIPE_OWED,     /* a plan with the wipe was delivered; the next activation wipes */
};
struct wipe {
	struct fsm fsm; /* enum wipe_state */
	struct ballot ballot;
	uint64_t until_ms; /* while freezing: when this node gives up and votes no */
};

struct db {
	uint32_t db_id, flags;
	char name[CORE_NAME_SIZE];
	struct replica *replica; /* of replicas/ */
	struct ballot detach;	 /* is it to be closed on all nodes? */
	struct wipe wipe;
	bool is_wipe_untold; /* wiped on this node, whose client still waits for the other nodes */
	uint32_t wiped_generation; /* records with an rsn from an earlier generation do not count */
	bool is_swept;		   /* by this node, in this generation */
	struct core_db_count count;
	struct core_db_times times;
	struct hot_table *hot;	    /* of records/; NULL: no record has arrived yet */
	const struct db_told *told; /* the report that counts; only inside db_settle() */
	struct pnn teller;
};

struct databases {
	struct db *db[CORE_MAX_DBS];
	size_t n;
	uint32_t detached_id, detached_generation; /* the last detached database, and when */
	uint64_t detach_number, wipe_number;	   /* of this node's questions */
};

static inline bool db_is_replicated(const struct db *db)
{
	return db_flags_replicated(db->flags);
}

/* db.c */
void databases_init(struct core *c);
void databases_free(struct core *c);
void db_free(struct db *db);
struct db *db_get(const struct core *c, uint32_t db_id);
size_t db_index(const struct core *c, const struct db *db);	/* in c->databases->db */
int db_learn(struct core *c, const char *name, uint32_t flags); /* from STATE or ATTACH */
/* The reason with which the engine exits after a failed write (-errno). If space was short, it restarts when there
 * is some again; otherwise at once, a limited number of times. */
enum reason store_reason(int rc);
void db_missing(struct core *c,
		int rc); /* a database of the cluster cannot be opened here, so this node retires */
/* Once every member's STATE is in: learns their databases, and finds members that have a different one under the
 * same name (struct member, has_other_db). False: their reports do not allow that, or it fails on this node, which
 * retires; the view begins again. */
bool db_settle(struct core *c);
/* Flags and name, as ATTACH and STATE have them: 0 or -EBADMSG */
int db_told_read(struct cursor *s, struct db_told *db);
int db_attach_in(struct core *c, struct member *from, uint8_t type, struct cursor *s);

/* ballot.c */
bool ballot_may_begin(const struct core *c); /* while the view is as it is */
/* Opens a delivered question in *b: 0; -EAGAIN: the view changes; -ENOENT; -EALREADY: there is
 * another one, or the database has none of these */
int ballot_begin(struct core *c, const struct question *q, struct ballot *b);
enum ballot_result { BALLOT_GOES_ON, BALLOT_NO, BALLOT_YES };
enum ballot_result ballot_count(const struct core *c, struct ballot *b,
				const struct question *vote);
void ballot_ask(struct core *c, enum mcast_type type, uint32_t db_id, uint64_t number);
void ballot_vote(struct core *c, enum mcast_type type, uint32_t db_id, const struct ballot *b,
		 bool is_yes, const char *why);
int ballot_in(struct core *c, struct member *from, uint8_t type, struct cursor *s);

/* detach.c */
void detach_asked(struct core *c, const struct question *q);
void detach_voted(struct core *c, const struct question *vote);
/* An ATTACH of the database was delivered */
void detach_attach_in(struct core *c, struct db *db, struct pnn from);
void detach_forget(struct core *c); /* the view has changed */
/* Whether the packet is obsolete, because its database was detached in the packet's generation */
bool detach_is_past(const struct core *c, const struct packet *p);

/* wipe.c */
void wipe_asked(struct core *c, const struct question *q);
void wipe_voted(struct core *c, const struct question *vote);
void wipe_gather(struct core *c);	/* the view has changed */
bool wipe_is_told(const struct db *db); /* in STATE: this node's file is frozen for it */
void wipe_state_in(struct core *c);
void wipe_promise(struct core *c);
void wipe_activate(struct core *c); /* if it fails this node retires */
void wipe_swept(struct core *c);
void wipe_tick(struct core *c);
uint64_t wipe_deadline(const struct core *c);

#endif
