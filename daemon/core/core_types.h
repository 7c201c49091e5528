/* SPDX-License-Identifier: GPL-3.0-or-later */
/* core_types.h: the types that the core shares with its world: incarnations, records and versions */
#ifndef COTDB_CORE_TYPES_H
#define COTDB_CORE_TYPES_H

#include <stdint.h>
#include "lib/cursor.h"
#include "lib/histogram.h"
#include "lib/reason.h"
#include "pnn.h"

#define CORE_KEY_SIZE	    32	/* bytes of the secret that proves a peer */
#define CORE_TABLE_KEY_SIZE 16	/* bytes of the key for the table's fingerprints */
#define CORE_NAME_SIZE	    256 /* node name, database name, address: with NUL */
#define CORE_MAX_RECORD	    (64U << 20)
#define CORE_MAX_KEY	    (63U << 10) /* fits a packet of ipc.h with the other fields */
#define CORE_MAX_DBS	    1024
#define CORE_MAX_COMMIT	    (256U << 20) /* as much as a client can send */

struct core;

struct incarnation {
	struct pnn pnn;
	uint64_t boot_id;
};
/* This bit is set only in the boot ids that supervisors make up for unknown incarnations */
#define BOOT_ID_MADE_UP (1ULL << 63)

static inline bool incarnation_equal(struct incarnation a, struct incarnation b)
{
	return pnn_equal(a.pnn, b.pnn) && a.boot_id == b.boot_id;
}
static inline bool incarnation_is_in(const struct incarnation *list, size_t n,
				     struct incarnation inc)
{
	for (size_t i = 0; i < n; i++)
		if (incarnation_equal(list[i], inc))
			return true;
	return false;
}

/* What a node knows about the newest generation when it starts again */
struct core_past {
	uint32_t generation;
	/* This node was not a member, and knows it from others; it may lack that generation's commits */
	bool is_outside;
	const struct incarnation
	    *active; /* those that are or may be active in it; of one node there may be several */
	size_t n;
};

/* CTDB's record header (lib/payload.def): in front of every value in a TDB */
struct record_header {
	uint64_t rsn;
	struct pnn dmaster;
	uint32_t flags;
};
#define RECORD_HEADER_SIZE 24

/* The key, with its NUL, of a persistent or replicated database's sequence number. The two reserved words of that
 * record's header hold the generation of the last commit and the tag (struct core_content). */
#define SEQUENCE_KEY	  "__db_sequence_number__"
#define GENERATION_OFFSET 12
#define TAG_OFFSET	  20

/* Database flags, CTDB's values in GET_DBMAP */
#define DB_PERSISTENT 1U
#define DB_READONLY   2U
#define DB_STICKY     4U
#define DB_REPLICATED 8U
/* Whether every node has the whole database; the others are volatile */
static inline bool db_flags_replicated(uint32_t db_flags)
{
	return (db_flags & (DB_PERSISTENT | DB_REPLICATED)) != 0;
}
/* The flags that an attached volatile database can gain, and then never loses */
#define DB_PROPERTIES (DB_READONLY | DB_STICKY)

/* What is known about a peer from its STATE: where to connect and how it proves itself */
struct core_peer {
	struct incarnation inc;
	char address[CORE_NAME_SIZE]; /* numeric IPv4 or IPv6 */
	uint16_t port;
	uint8_t key[CORE_KEY_SIZE];
};

enum core_log {
	CORE_LOG_ERROR = 3,
	CORE_LOG_WARNING,
	CORE_LOG_NOTICE,
	CORE_LOG_INFO,
	CORE_LOG_DEBUG
};

/* The version of a persistent or replicated database's file: the generation of its last commit, a
 * tag of that generation's members (there may be two with one number, in parts of a cluster that
 * never met), and CTDB's sequence number. All 0: nothing was ever stored in it. Generation
 * 0 and a tag: cotdb has not committed to it, and the tag is a fingerprint of its records. A damaged file holds nothing
 * that counts. */
struct core_content {
	uint32_t generation, tag;
	uint64_t seq;
	bool is_damaged;
	bool has_all; /* every commit of that generation that was reported to a client is in it */
};

/* The checksum of the keys and values in a replica */
struct core_checksum {
	uint64_t sum; /* 0: not known */
	/* The file stores it too, so it was not just computed from the records found */
	bool is_stored;
};

/* What a commit does to a database */
struct core_change {
	uint32_t generation, tag; /* of the resulting version */
	struct slice records;	  /* a rec_buffer; empty: only the version changes */
	bool is_whole;		  /* the records replace all others */
	bool deletes; /* a record without a body is removed, not stored; the store decides that */
};

/* The history of a version (content.c): for each earlier generation with commits that it has gone through, the last
 * commit that it includes. Oldest first, without the version's own generation; the oldest entries are dropped. */
#define CORE_HISTORY_MAX 64
#define CORE_EPOCH_ALL	 UINT64_MAX /* as seq: all acknowledged commits */
struct core_epoch {
	uint32_t generation, tag;
	uint64_t seq;
};
struct core_history {
	struct core_epoch epoch[CORE_HISTORY_MAX];
	size_t n;
};
/* Whether any part of the version is not 0 */
static inline bool content_is_set(const struct core_content *a)
{
	return a->generation != 0 || a->tag != 0 || a->seq != 0;
}
bool content_is_same(const struct core_content *a, const struct core_content *b);
/* Whether a, which has that history, includes every acknowledged commit of b */
bool content_covers(const struct core_content *a, const struct core_history *past,
		    const struct core_content *b);
/* The tie-break between two versions of which neither covers the other: whether a wins */
bool content_is_higher(const struct core_content *a, const struct core_content *b);
/* In packets: u32 n, n x (u32 generation, u32 tag, u64 seq). read: 0 or -EBADMSG */
void history_write(struct writer *w, const struct core_history *past);
int history_read(struct cursor *s, struct core_history *past);

struct core_sweep_entry {
	struct slice key;
	struct record_header header;
};

/* One batch of a traverse, to be read from this node's file: from that hash chain on */
struct core_traverse_read {
	uint64_t cookie;
	uint32_t db_id, chain; /* a chain past the last one yields nothing */
	struct pnn dmaster;    /* only records of this owner; CORE_UNKNOWN_PNN: of any */
	bool with_empty;       /* include records without data */
	bool only_empty;       /* only records without data */
	uint32_t chains;       /* the limit; 0: until the batch is full */
};
#define CORE_CHAIN_END UINT32_MAX /* there is no further chain */
struct core_traverse_entry {
	struct slice key, value; /* value: header and body, as in the file */
};

/* How leaving has ended: all records are in other nodes' files; there is no other node; this node is inactive or
 * frozen; some records remain */
enum core_drain_end {
	CORE_DRAIN_DONE,
	CORE_DRAIN_NOBODY,
	CORE_DRAIN_NOT_ACTIVE,
	CORE_DRAIN_TIMED_OUT
};

/* What is counted for each database */
struct core_db_count {
#define DATABASE_NUMBER(member, ...) uint64_t member;
#include "lib/number.def"
};
/* ... and what the world measures. It is apart because core_db_info() copies the counters, and is called often. */
struct core_db_times {
#define DATABASE_HISTOGRAM(member, ...) struct histogram member;
#include "lib/number.def"
};

#endif
