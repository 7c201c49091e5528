/* SPDX-License-Identifier: GPL-3.0-or-later */
/* vacuum.h: what vacuum.c, erase.c and void.c share, and what the rest of the core calls in them */
#ifndef COTDB_CORE_VACUUM_H
#define COTDB_CORE_VACUUM_H

#include "pass.h"

#define VACUUM_SLICE 128U /* records that are looked at in one turn, and that a packet holds */

enum candidate_place {
	CANDIDATE_SOON,	   /* it is due */
	CANDIDATE_RESTING, /* it may be used again in a moment */
	CANDIDATE_CACHED,  /* it was found empty, and is kept for its next use */
	CANDIDATE_PLACES
};

/* A record that may be empty: to be looked at when it is due */
struct candidate {
	LIST_ENTRY(candidate) in_bucket;
	TAILQ_ENTRY(candidate) in_queue;
	uint64_t hash, since_ms; /* in its queue */
	uint32_t db_id, tries;
	enum candidate_place place;
	enum core_use use; /* since it came here, or was evicted from the cache */
	bool is_orphan;	   /* an empty copy that this node does not own: its lmaster is asked */
	bool is_wanted;	   /* its lmaster has answered OFFER just now */
	size_t keylen;
	uint8_t key[];
};
LIST_HEAD(candidate_chain, candidate);
TAILQ_HEAD(candidate_queue, candidate);

/* Entries (packet_entry_next) for one node, or for all others, being collected */
struct batch {
	uint8_t type;
	struct pnn pnn;
	uint32_t db_id, n; /* CORE_UNKNOWN_PNN: all others */
	size_t len;
	uint8_t *buf;
};

/* Records of this lmaster whose old copies are being made empty. One packet, to all others. */
struct erase {
	LIST_ENTRY(erase) link;
	uint64_t ticket;
	struct node_set awaited;
	uint32_t db_id, n;
	uint64_t is_refused[VACUUM_SLICE / 64];
	size_t len;
	uint8_t entries[];
};

/* A key whose record has moved between nodes. The table is keyed by hash alone, and overwritten at will. */
struct shared_key {
	uint64_t hash, since_ms;
};
#define SHARED_KEYS 32768U

struct vacuum {
	uint32_t delay_ms, interval_ms; /* 0: nothing is done */
	struct candidate_chain *bucket;
	size_t n, key_bytes; /* of those that are not cached */
	size_t cached_n;
	struct shared_key *shared;
	struct candidate_queue queue[CANDIDATE_PLACES]; /* the oldest first */
	uint64_t pause_ms;
	bool
	    is_something_left; /* one did not fit, or could not be dealt with: the next pass comes soon */

	struct pass pass; /* over the files */

	/* erase.c */
	struct batch offers, returns, orphans, erases, deletes;
	LIST_HEAD(, erase) erasing;
	size_t erase_n;
	uint64_t last_ticket;
};

/* ---- vacuum.c ---- */

/* A record that was stored here without a body */
void vacuum_arrived(struct core *c, uint64_t hash, uint32_t db_id, struct slice key);
/* To be looked at: at once, or when it has rested. is_orphan as in struct candidate */
void vacuum_schedule(struct core *c, uint64_t hash, uint32_t db_id, struct slice key, bool is_soon,
		     bool is_orphan);
/* Its lmaster has answered OFFER: it is looked at now */
void vacuum_wanted(struct core *c, uint32_t db_id, struct slice key);
/* That node has handed over the key's record */
void vacuum_moved(struct core *c, uint64_t hash, struct pnn giver);
/* Several nodes use this key, so it is not cached for a while */
void vacuum_note_shared(struct core *c, uint64_t hash);
bool vacuum_is_shared(struct core *c, uint64_t hash);
/* Whether this node should keep its empty record, which has that header */
bool vacuum_may_cache(struct core *c, const struct candidate *k, const struct record_header *h);
void vacuum_activate(struct core *c);
void vacuum_db_closed(struct core *c, const struct db *db);
void vacuum_tick(struct core *c);
uint64_t vacuum_deadline(const struct core *c);
void vacuum_free(struct core *c);

/* ---- erase.c ---- */

enum erase_verdict { ERASE_DONE, ERASE_LATER, ERASE_CACHE };
enum erase_verdict erase_candidate(struct core *c, const struct candidate *k);
void erase_flush(struct core *c); /* at the end of each event in which something was collected */
bool erase_is_full(const struct vacuum *v);
void erase_packet(struct core *c, struct pnn from, const struct packet *p);
void erase_drop_all(struct vacuum *v);
void erase_init(struct vacuum *v);
void erase_free(struct vacuum *v);

/* ---- void.c ---- */

/* The record was empty here at that rsn */
void void_schedule(struct core *c, uint32_t db_id, struct slice key, uint64_t rsn);
/* Then the record must not be forgotten: a deputy could create it again with a lower rsn, which a late VOID would hit */
bool void_is_pending(const struct core *c, uint32_t db_id, struct slice key);
void void_packet(struct core *c, struct pnn from, const struct packet *p);
void void_answered(struct core *c, struct pnn from, const struct packet *p);
void void_activate(struct core *c);
void void_db_closed(struct core *c, const struct db *db); /* NULL: all */
void void_tick(struct core *c);
uint64_t void_deadline(const struct core *c);
void void_free(struct core *c);

#endif
