/* SPDX-License-Identifier: GPL-3.0-or-later */
/* record.h: which node owns a record, and what waits for it */
#ifndef COTDB_CORE_RECORD_H
#define COTDB_CORE_RECORD_H

#include "daemon/core/core_hot.h"
#include "daemon/core/databases/db.h"

/* In a record's header, as clients know them (lib/protocol.h) */
#define RECORD_IS_PERSISTENT	  0x00000001U /* its client wants it to outlive nodes: all have a copy */
#define RECORD_IN_PROGRESS	  0x00000002U /* its client is about to have it pushed */
#define RECORD_MIGRATED_WITH_DATA 0x00010000U
#define RECORD_IS_LENT		  0x01000000U /* the owner's: lent to others, and not written */
#define RECORD_IS_COPY		  0x02000000U /* a copy that may be read */
#define RECORD_READONLY_FLAGS	  0x0F000000U /* these, and what CTDB uses while it revokes */

/* ---- keystate.c: what waits for a key on this node ---- */

struct op { /* a packet or a call that waits for the chain lock */
	TAILQ_ENTRY(op) link;
	bool is_call;
	struct pnn from;
	uint32_t generation;	   /* packet */
	uint64_t client, since_ms; /* call */
	uint32_t reqid, callid;
	bool is_readonly;
	size_t len; /* packet bytes behind */
	uint8_t data[];
};
struct waiter { /* a call that waits for the record */
	TAILQ_ENTRY(waiter) link;
	uint64_t client, since_ms;
	uint32_t reqid, callid;
	bool is_readonly; /* a copy to read would do */
};
/* The owner calls in the copies of its record (readonly.c) */
struct revoke {
	struct node_set awaited; /* not confirmed yet that they have none */
};
#define UNSTORED_N 256
/* The record should be here, and is not (lost.c): the answers of all members are awaited; before they
 * are asked, the lmaster's */
struct missing {
	struct node_set awaited;
	uint64_t rsn; /* the highest that was reported */
	bool has_asked_all, has_owner;
};
enum turn_state {
	TURN_NONE,
	TURN_WHOLE, /* for as long as clients use the record, up to this node's share of a round */
	TURN_OVERTIME, /* only until the end of the present operation */
	TURN_OVER,     /* the next node that asks gets the record, whatever the clients do */
};
struct turn { /* turn.c */
	enum turn_state state;
	uint64_t began_ms, used_ms;
	uint64_t digest; /* of the record at the last look */
	uint32_t uses;	 /* looks that have found it used */
	uint32_t batch;	 /* calls that were last answered at once */
	bool is_used;	 /* since the last look */
	bool has_answered;
	bool is_queue_long; /* for Samba's lock, at the last look */
};
enum keys_due {
	KEYS_HELD, /* sticky.c: until then */
	KEYS_TURN, /* turn.c: it is looked at then */
	KEYS_DUE_COUNT
};
TAILQ_HEAD(keylist, keystate);
struct keystate {
	LIST_ENTRY(keystate) link;
	uint64_t hash;
	uint32_t db_id;
	size_t keylen;
	TAILQ_HEAD(, op) ops; /* blocked on the chain lock */
	bool is_blocked;      /* the store will call core_key_unlocked() */
	TAILQ_HEAD(, waiter) waiters;
	uint32_t asked_generation; /* the lmaster was asked in it, 0: not */
	uint64_t claim_rsn; /* deputy.c: it is created here when the deputy has answered; 0: no */
	uint32_t *parked;   /* those whose forward came before the record, or has to wait */
	size_t parked_n;
	uint64_t parked_ms;	 /* when they go back to the lmaster */
	bool is_absent;		 /* nothing of the record was here when they came */
	struct missing *missing; /* NULL: it is not looked for */
	struct revoke *revoke;	 /* NULL: none is under way */
	struct push *push;	 /* NULL: all have it. Borrowed from struct core */
	bool is_push_due;	 /* in a queue of push_queue.c */
	struct turn turn;
	struct {
		uint64_t at_ms; /* 0: it is not in this list */
		TAILQ_ENTRY(keystate) link;
	} due[KEYS_DUE_COUNT];
	uint8_t key[];
};
LIST_HEAD(keychain, keystate);
struct keytable {
	struct keychain *bucket;
	size_t buckets, n;
	struct keychain spare; /* to be used again: no malloc for each call */
	TAILQ_HEAD(, waiter) spare_waiters;
	size_t spare_n, spare_waiter_n;
};

/* ---- push.c: a record that all are to have a copy of ---- */

struct push {
	LIST_ENTRY(push) link;
	uint64_t number; /* a commit asked for later waits for it */
	uint64_t order;	 /* of the contents */
	uint64_t ticket; /* of what was sent for it last */
	uint64_t hash, own_rsn;
	uint32_t db_id;
	struct record_header header;
	struct node_set awaited; /* not confirmed yet that they have it */
	size_t keylen, len;
	bool is_by_key; /* its content is what the file has when its turn comes */
	bool is_latest; /* the file had no newer one when its turn came */
	uint8_t data[]; /* key, body */
};
enum push_for { PUSH_FOR_CLIENT, PUSH_FOR_JOINER, PUSH_FOR_COUNT };
struct push_queue {
	TAILQ_HEAD(, push_due) list;
	size_t n;
};

/* ---- location.c: where records are, at their lmaster ---- */

#define LOCATION_NOBODY 0xFFFU
struct location_name;
struct location { /* location_table.c says what an entry is known by */
	uint64_t print;
	union {
		uint64_t rest;		    /* of its fingerprint */
		struct location_name *name; /* is_named: the key, and that rest */
	};
	uint64_t rsn;
	uint32_t next; /* in its bucket */
	uint16_t db;   /* the table's number of it */
	uint16_t
	    holder : 12; /* owner if definitive, else it has the best copy; or LOCATION_NOBODY */
	bool is_definitive : 1;
	bool
	    is_sole : 1; /* made new for holder in this generation, and never moved: no other copy exists */
	bool is_awaited : 1; /* it has a resolution */
	bool is_named : 1;
};
static_assert(sizeof(struct location) == 32 && CORE_MAX_NODES < LOCATION_NOBODY, "they fit");
struct location_db {
	uint32_t db_id, n; /* n: how many entries; 0: the place is free */
	uint8_t key[CORE_TABLE_KEY_SIZE];
};
struct location_table {
	uint32_t *bucket;
	size_t buckets, room, half; /* half: the power of 2 that buckets is not below */
	size_t n;
	struct location **chunk;
	size_t chunks, chunk_used; /* chunk_used: entries of the last one */
	uint32_t spare;		   /* entries that are free, by next */
	LIST_HEAD(, location_name) names;
	struct location_db *db;
	size_t dbs, db_last;
	uint64_t
	    forgotten_rsn;   /* the highest of the records that were deleted: new ones are above */
	size_t orphans;	     /* offered, and without an owner */
	size_t adopt_bucket; /* where they are looked for next */
	uint64_t adopt_ms;   /* not before */
};

/* ---- resolve.c: requests that wait until it is known where the record is ---- */

struct resolution {
	TAILQ_ENTRY(resolution) link;
	struct location *location;
	struct node_set awaited; /* not answered yet whether they have it */
	bool has_trace;		 /* the member in doubt may have it */
	uint32_t n;
	uint32_t *orig; /* the n requests */
};
TAILQ_HEAD(resolutions, resolution);
#define RESOLUTION_BUCKETS 1024

struct hint { /* hint.c */
	uint64_t hash;
	uint16_t giver;
	bool is_steady;
};
#define HINT_COUNT 4096

/* ---- readonly.c: which nodes were lent a copy of a record, in this generation ---- */

#define READERS_MAX 7
struct readers {
	uint64_t hash;
	uint16_t n; /* 0: not known, it may be any node */
	uint16_t pnn[READERS_MAX];
};
#define READERS_COUNT 4096

/* ---- sticky.c: how often a record moves ---- */

struct moves {
	uint64_t hash, rsn, since_ms; /* it had that rsn then */
	uint64_t until_ms;	      /* it is sticky */
};
#define MOVES_COUNT 1024

/* ---- turn.c: a record that has come recently ---- */

struct visit {
	uint64_t hash;
	uint64_t came_ms, digest; /* of its last arrival */
	uint16_t left;		  /* arrivals that get no turn */
	uint16_t pause;		  /* so many, if the next turn is not needed */
	uint16_t misses;	  /* times in a row that it has left at once, and unchanged */
	bool is_watched;	  /* it is here without a turn, and has a digest */
};
#define VISITS_COUNT 256

/* ---- sweep.c: what this node reports to one lmaster, until a packet is full ---- */

struct report {
	uint8_t *buf;
	size_t len;
	uint32_t n, db_id;
};

struct records {
	struct keytable keys;
	uint32_t locks_n; /* chain locks that the core holds */
	struct keylist keys_due[KEYS_DUE_COUNT];
	struct location_table locations;
	struct location_table
	    traces;	     /* of records that their lmaster, the holder, may have (deputy.c) */
	struct doubt *doubt; /* NULL: no member is in doubt */
	size_t resolutions_n;
	struct core_sticky sticky;
	struct core_cache cache;
	struct {
		uint32_t first_db_id, next_db_id;
	} prefetch;
	uint64_t parked_due_ms;	 /* when parked_tick() has to look, UINT64_MAX: none is parked */
	uint64_t refused_log_ms; /* requests that were refused: not to be logged before */
	uint32_t refused_n;	 /* ... since the last that was */
	/* lost.c: the hashes of new records that found no room */
	uint64_t unstored[UNSTORED_N];
	struct traverses *traverses;
	LIST_HEAD(, pass) passes; /* those that are reading (pass.h) */
	struct vacuum *vacuum;
	struct voids *voids;

	/* drain.c, drain_ask.c */
	struct drain *drain;
	uint64_t drain_ticket[CORE_MAX_NODES]; /* of a node's question; 0: it is answered */
	uint32_t drain_questions;	       /* how many are not */

	/* sweep.c */
	struct report report[CORE_MAX_NODES];
	struct node_set done; /* whose reports are all in */
	bool is_swept;	      /* own sweep ended */
	uint64_t copies_n;    /* that the sweep has found, and that can still be read */

	/* push.c, push_queue.c, push_wait.c */
	LIST_HEAD(, push) pushes;
	TAILQ_HEAD(, push_wait) push_waits;
	uint64_t push_number, push_ticket;
	size_t push_bytes, pushes_n;
	struct push_queue push_queue[PUSH_FOR_COUNT];
	struct incarnation swept[CORE_MAX_NODES]; /* members at the end of the last sweep */
	size_t swept_n;
	bool has_joiner; /* one that is active now was not among those */

	/* By the hash of a key */
	struct resolutions resolution[RESOLUTION_BUCKETS];
	struct hint hint[HINT_COUNT];
	struct readers readers[READERS_COUNT];
	struct moves moves[MOVES_COUNT];
	struct visit visit[VISITS_COUNT];
};

/* The store's ops of the same names. A record changes only under its chain lock, which keeps clients away. */
static inline int record_locked(struct core *c, int rc)
{
	if (rc == 0)
		c->records->locks_n++;
	return rc;
}
static inline int record_lock(struct core *c, uint32_t db_id, struct slice key)
{
	return record_locked(c, c->ops->chain_lock(c->world, db_id, key));
}
static inline int record_trylock(struct core *c, uint32_t db_id, struct slice key)
{
	return record_locked(c, c->ops->chain_trylock(c->world, db_id, key));
}
static inline void record_unlock(struct core *c, uint32_t db_id, struct slice key)
{
	ASSERT(I1, c->records->locks_n > 0);
	c->records->locks_n--;
	c->ops->chain_unlock(c->world, db_id, key);
}
static inline int record_put(struct core *c, uint32_t db_id, struct slice key,
			     const struct record_header *h, struct slice body)
{
	ASSERT(I1, c->records->locks_n > 0);
	return c->ops->put(c->world, db_id, key, h, body);
}
static inline int record_del(struct core *c, uint32_t db_id, struct slice key)
{
	ASSERT(I1, c->records->locks_n > 0);
	return c->ops->del(c->world, db_id, key);
}

/* keystate.c */
struct keystate *keystate_find(struct core *c, uint64_t hash, uint32_t db_id, struct slice key);
struct keystate *keystate_make(struct core *c, uint64_t hash, uint32_t db_id, struct slice key);
void keystate_drop_if_idle(struct core *c, struct keystate *k);
void keystate_free_all(struct core *c);
void keystate_db_closed(struct core *c, const struct db *db);
void keystate_add_waiter(struct core *c, struct keystate *k, uint64_t client, uint32_t reqid,
			 uint32_t callid, bool is_readonly, uint64_t since_ms);
void keystate_drop_waiter(struct core *c, struct keystate *k, struct waiter *w);
void keystate_park(struct core *c, struct keystate *k, uint32_t orig);
/* The chain lock of a key for a packet or a call: 0; -EAGAIN: taken, queue at *k; or -errno */
int keystate_lock(struct core *c, uint64_t hash, uint32_t db_id, struct slice key,
		  struct keystate **k);
/* Behind those that wait for the chain lock already */
void keystate_block_packet(struct keystate *k, struct pnn from, const struct packet *p);
void keystate_block_call(struct keystate *k, uint64_t client, uint32_t reqid, uint32_t callid,
			 bool is_readonly, uint64_t since_ms);
/* Answers the calls that wait for the record with this error; may_pass: it is worth asking again */
void keystate_fail_waiters(struct core *c, struct keystate *k, bool may_pass, const char *why);
/* Every keystate; f may not add or remove any but the one it is given */
void keystate_each(struct core *c, void (*f)(struct core *c, struct keystate *k));
static inline struct slice keystate_key(const struct keystate *k)
{
	return slice_of(k->key, k->keylen);
}
static inline bool keystate_has_turn(const struct keystate *k)
{
	return k->turn.state == TURN_WHOLE || k->turn.state == TURN_OVERTIME;
}
static inline bool keystate_is_held(const struct keystate *k)
{
	return k->due[KEYS_HELD].at_ms != 0 || keystate_has_turn(k);
}

/* keys_due.c */
/* If it is not in this list yet */
void keys_due_add(struct core *c, enum keys_due kind, struct keystate *k, uint64_t after_ms);
/* One that is due, and no longer in the list; NULL: none is */
struct keystate *keys_due_take(struct core *c, enum keys_due kind);
uint64_t keys_due_ms(const struct core *c, enum keys_due kind); /* when the next is */

/* request.c */
void request_ask(struct core *c, struct keystate *k);
/* For the calls that a turn has left waiting: they are answered if the record is still here, or it is requested */
void request_resume(struct core *c, const struct keystate *k);
/* The record is here, as h and body: the calls that wait for it and can do with this are answered */
void request_answer(struct core *c, struct keystate *k, const struct record_header *h,
		    struct slice body);
/* The owner cannot give the record: the calls that wait for it fail */
void request_refused(struct core *c, struct pnn from, const struct packet *p);
void request_activate(struct core *c);
void request_client_gone(struct core *c, uint64_t client);

/* record.c */
void records_init(struct core *c);
void record_packet(struct core *c, struct pnn from, const struct packet *p);
/* Its two steps: whether the packet has to wait for a client that reads the record (ops->hold_record), and the rest */
bool record_is_being_read(struct core *c, const struct packet *p);
void record_take_packet(struct core *c, struct pnn from, const struct packet *p);
/* The node that f->orig names, if this record can be sent to it; else NULL, and REFUSED is sent to
 * it, if it is there */
struct node *record_receiver(struct core *c, const struct packet *f, struct slice body);
/* The own header and packet p to that node, both or neither; false: refused */
bool record_put_and_send(struct core *c, const struct packet *f, struct node *to,
			 const struct packet *p, const struct record_header *h, struct slice body);
/* put() ends the loan of this body: a copy instead, to be freed */
uint8_t *record_body_keep(struct slice *body);
/* The record that f is about cannot be given: all that wait for it at k, here and elsewhere, are
 * refused. May end k. */
void record_refuse_all(struct core *c, struct keystate *k, const struct packet *f, const char *why,
		       int rc);
/* This node owns p's record now, and has stored it as h and body: what waits for it is served */
void record_arrived(struct core *c, const struct packet *p, const struct record_header *h,
		    struct slice body);
/* The file fails where no request can be refused instead: the engine exits. what: the event, for the log */
void record_lose(struct core *c, const struct packet *p, const char *what, int rc);
/* What is here of p's record: 1; 0: nothing, and dmaster is CORE_UNKNOWN_PNN; -errno: it cannot be read,
 * and the engine ends: this node may own it, or clients may be reading a copy */
int record_read(struct core *c, const struct packet *p, struct record_header *h,
		struct slice *body);
/* Those parked at k follow the record to its owner */
void record_forward_parked(struct core *c, struct keystate *k, struct pnn to, uint64_t rsn);
/* The first node that is parked at k asks this node again */
void record_forward_first(struct core *c, struct keystate *k);
/* The time is over for which the record was to stay here. May end k. */
void record_release(struct core *c, struct keystate *k);

/* readonly.c; all but the last two with the chain lock held */
/* Lends a copy of this node's record to f->orig */
void readonly_lend(struct core *c, const struct packet *f, struct record_header h,
		   struct slice body);
/* True if the record must not be lent. The request is then queued again, as one for the record itself. */
bool readonly_decline(struct core *c, const struct packet *f, const struct record_header *h);
/* Calls in the copies; what waits at k goes on when none is left */
void readonly_revoke(struct core *c, struct keystate *k);
void readonly_packet(struct core *c, struct pnn from, const struct packet *p);
/* A copy of an older generation that is asked for: not to be read any more; 0, -errno */
int readonly_close(struct core *c, const struct packet *p);
/* ... that the sweep has found: not to be read any more before DONE is sent */
void readonly_swept(struct core *c, uint32_t db_id, struct slice key);
void readonly_activate(struct core *c);

/* push.c */
void push_packet(struct core *c, struct pnn from,
		 const struct packet *p); /* with the chain lock held */
void push_pushed(struct core *c, struct pnn from, const struct packet *p);
/* Whether this node's record is to be pushed before f can be done; and that, with the lock held */
bool push_is_due(const struct packet *f, const struct record_header *h, const struct keystate *k);
void push_before_giving(struct core *c, const struct packet *f, const struct record_header *h,
			struct slice body);
bool push_is_pending(const struct core *c, uint64_t number); /* one of those up to this one */
/* A record of this node, as it is when its turn comes; number: see struct push */
void push_by_key(struct core *c, uint32_t db_id, struct slice key, uint64_t number);
void push_activate(struct core *c);
void push_wait_pushed(struct core *c);
void push_wait_client_gone(struct core *c, uint64_t client);
void push_wait_free_all(struct core *c);
void push_db_closed(struct core *c, const struct db *db);
void push_free_all(struct core *c);

/* push_queue.c */
void push_for_client(struct core *c, uint32_t db_id, struct slice key);
void push_swept(struct core *c, uint32_t db_id, const struct core_sweep_entry *e);
/* This node's now, by that GRANT or ADOPT */
void push_arrived(struct core *c, const struct packet *p, const struct record_header *h);
void push_all_swept(struct core *c);
void push_queue_go_on(struct core *c);
bool push_queue_is_pending(const struct core *c, uint64_t number);
void push_queue_activate(struct core *c);
void push_queue_db_closed(struct core *c, uint32_t db_id);
void push_queue_free_all(struct core *c);

/* turn.c; the first five with the chain lock held */
/* Before the calls that wait at k are answered */
void turn_arrived(struct core *c, struct keystate *k, struct slice body);
/* Another node asks for this node's record, with f. Returns k, or a new one if k is NULL and a turn begins. */
struct keystate *turn_asked(struct core *c, struct keystate *k, const struct packet *f,
			    const struct record_header *h, struct slice body);
/* The calls that a turn has left waiting are about to be answered, and the record is still here */
void turn_resumed(struct core *c, struct keystate *k, struct slice body);
/* How many of the calls that want to write are answered now, from the front. It may reorder them. */
uint32_t turn_admit(struct core *c, struct keystate *k, const struct record_header *h,
		    struct slice body);
void turn_leaves(struct core *c, uint64_t hash, struct slice body);
/* A client has reported a use that may have left the record as it was before */
void turn_used(struct core *c, uint32_t db_id, struct slice key);
/* What waited at k for the chain lock has been done */
void turn_unblocked(struct core *c, struct keystate *k);
void turn_tick(struct core *c);
uint64_t turn_deadline(const struct core *c);

/* sticky.c */
bool sticky_is_on(const struct core *c, const struct db *db);
void sticky_arrived(struct core *c, const struct db *db, const struct packet *p); /* by GRANT */
void sticky_tick(struct core *c);
uint64_t sticky_deadline(const struct core *c);

/* hot.c: by GRANT, before the calls that wait at k are answered. k may be NULL. */
void hot_arrived(struct core *c, struct db *db, uint64_t hash, struct slice key,
		 const struct keystate *k);

/* hint.c */
void hint_learn(struct core *c, uint64_t hash, struct pnn giver);
struct pnn hint_giver(struct core *c, uint64_t hash); /* or CORE_UNKNOWN_PNN */

/* location_table.c */
struct location *location_known(struct core *c, uint32_t db_id, struct slice key);
struct location *location_get(struct core *c, uint32_t db_id, struct slice key); /* makes it */
void location_remove(struct core *c, const struct location *l);
void location_reset(struct core *c);
void location_db_closed(struct core *c, const struct db *db);
static inline struct pnn location_holder(const struct location *l)
{
	return pnn_of(l->holder);
}
/* A node has a copy of it, and no owner is known */
static inline bool location_is_orphan(const struct location *l)
{
	return !l->is_definitive && l->holder != LOCATION_NOBODY;
}
/* An entry's key, while it is_named: always while it is not definitive */
struct slice location_key(const struct location *l);
uint32_t location_db_id(const struct core *c, const struct location *l);
void location_name(struct core *c, struct location *l, struct slice key);
void location_unname(struct location *l);
/* The entries of a bucket: NULL behind the last one */
struct location *location_in_bucket(const struct core *c, size_t bucket);
struct location *location_next(const struct core *c, const struct location *l);
/* Adds to *n the entries and traces with that holder in so many buckets. Returns the next bucket, or SIZE_MAX. */
size_t location_count(const struct core *c, struct pnn holder, size_t first, size_t buckets,
		      uint64_t *n);
void location_trace_add(struct core *c, uint32_t db_id, struct slice key, struct pnn holder);
bool location_trace_is_known(struct core *c, uint32_t db_id, struct slice key);
void location_trace_remove(struct core *c, uint32_t db_id, struct slice key);

/* location.c */
void location_request(struct core *c, struct pnn from, const struct packet *p);
void location_packet(struct core *c, struct pnn from, const struct packet *p); /* LOCATION */
void location_learn(struct core *c, uint32_t db_id, struct slice key, struct pnn dmaster,
		    uint64_t rsn);
void location_offer(struct core *c, uint32_t db_id, struct slice key, struct pnn holder,
		    uint64_t rsn);
void location_tick(struct core *c);
uint64_t location_deadline(const struct core *c);

/* For deletion. Definitive, at that holder, and nothing waits: */
bool location_is_settled(struct core *c, uint32_t db_id, struct slice key, struct pnn holder,
			 bool *is_sole);
void location_raise(struct core *c, uint32_t db_id, struct slice key, uint64_t rsn);
/* After location_is_settled(): the record is absent; one that is made later has a higher rsn */
void location_forget(struct core *c, uint32_t db_id, struct slice key, uint64_t rsn);
/* A node has an empty copy. True: the record is absent, the copy can go. One without an owner is
 * adopted. */
bool location_orphan(struct core *c, uint32_t db_id, struct slice key, struct pnn from,
		     uint64_t rsn);

/* No node is known to have more than what was reported: the node that waits gets the record from the
 * holder of its highest rsn, which adopts it, or as a new one */
void location_decide(struct core *c, struct location *l);

/* resolve.c */
void resolve_wait(struct core *c, struct location *l, uint32_t orig);
void resolve_whohas(struct core *c, struct pnn from,
		    const struct packet *p); /* with the chain lock held */
void resolve_has(struct core *c, struct pnn from, const struct packet *p);
void resolve_settle(struct core *c);			      /* all reports are in */
struct pnn resolve_first(struct core *c, struct location *l); /* the node that asked first */
struct resolution *resolve_of(struct core *c, const struct location *l); /* NULL: nothing waits */
void resolve_forget(struct core *c, struct location *l);
void resolve_forget_all(struct core *c);

/* lost.c */
/* Requests wait for what does not come: whether it is looked for now */
bool lost_begin(struct core *c, struct keystate *k);
/* With the chain lock held, and nothing of the record here. forward: a definitive FORWARD; whether
 * it was the lmaster's answer to that */
bool lost_forward(struct core *c, struct pnn from, const struct packet *f);
/* All have answered; is_absent: it has not come */
void lost_end(struct core *c, const struct packet *f, bool is_absent);
void lost_has(struct core *c, struct pnn from, const struct packet *p, bool is_owner);
void lost_forget(struct keystate *k);
/* A new record has found no room; and any record has been stored as this node's own */
void lost_note_unstored(struct core *c, uint64_t hash);
void lost_note_stored(struct core *c, uint64_t hash);

/* parked.c */
void parked_begin(struct core *c, struct keystate *k);
void parked_tick(struct core *c);
uint64_t parked_deadline(const struct core *c);

/* sweep.c */
void sweep_activate(struct core *c);
void sweep_report(struct core *c, struct pnn from, const struct packet *p);
void sweep_done(struct core *c, struct pnn from, const struct packet *p);
void sweep_check(struct core *c);
void sweep_free(struct core *c);

#endif
