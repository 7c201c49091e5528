/* SPDX-License-Identifier: GPL-3.0-or-later */
/* core_types.h: what the core and its world speak of: incarnations, records, contents */
#ifndef COTDB_CORE_TYPES_H
#define COTDB_CORE_TYPES_H

#include <stdbool.h>
#include <stdint.h>
#include "lib/cursor.h"
#include "lib/histogram.h"
#include "lib/reason.h"
#include "pnn.h"

#define CORE_KEY_SIZE	    32	/* bytes of the secret that proves a peer */
#define CORE_TABLE_KEY_SIZE 16	/* ... of the one that its table's fingerprints are made with */
#define CORE_NAME_SIZE	    256 /* node name, database name, address: with NUL */
#define CORE_MAX_RECORD	    (64U << 20)
#define CORE_MAX_KEY	    (63U << 10) /* with what goes along it fits a packet of ipc.h */
#define CORE_MAX_DBS	    1024
#define CORE_MAX_COMMIT	    (256U << 20) /* as much as a client can send */

struct core;

struct incarnation {
	struct pnn pnn;
	uint64_t boot_id;
};
/* In the boot ids that supervisors make up for unknown incarnations, and in no other */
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
	bool
	    is_outside; /* it was not in that: others reported it. It may lack what was committed there. */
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

/* The record of a persistent or replicated database's sequence number, the key with its NUL; the two
 * reserved words of its header hold the generation of the last commit and the tag (core_content) */
#define SEQUENCE_KEY	  "__db_sequence_number__"
#define GENERATION_OFFSET 12
#define TAG_OFFSET	  20

/* Database flags, CTDB's values in GET_DBMAP */
#define DB_PERSISTENT 1U
#define DB_READONLY   2U
#define DB_STICKY     4U
#define DB_REPLICATED 8U
/* Every node has all of such a database; the others are volatile */
static inline bool db_flags_replicated(uint32_t db_flags)
{
	return (db_flags & (DB_PERSISTENT | DB_REPLICATED)) != 0;
}
/* What a volatile database may become when it is attached already, and then is for good */
#define DB_PROPERTIES (DB_READONLY | DB_STICKY)

/* What is known about a peer from its STATE: where to connect and how it proves itself */
struct core_peer {
	struct incarnation inc;
	char address[CORE_NAME_SIZE]; /* numeric IPv4 or IPv6 */
	uint16_t port;
	uint8_t key[CORE_KEY_SIZE];
	bool can_encrypt;   /* its release knows how */
	bool follows_links; /* ... and announces a new address when corosync's links change */
};

enum core_log {
	CORE_LOG_ERROR = 3,
	CORE_LOG_WARNING,
	CORE_LOG_NOTICE,
	CORE_LOG_INFO,
	CORE_LOG_DEBUG
};

/* What a file of a persistent or replicated database holds: the generation of its last commit, a
 * tag of that generation's members (there may be two with one number, in parts of a cluster that
 * never met), and CTDB's sequence number. All 0: nothing was ever stored in it. Generation
 * 0 and a tag: cotdb has not committed to it, and the tag is a fingerprint of its records. A
 * damaged one holds nothing that counts. */
struct core_content {
	uint32_t generation, tag;
	uint64_t seq;
	bool is_damaged;
	bool has_all; /* every commit of that generation that was reported to a client is in it */
};

/* Of the keys and values in a replica */
struct core_checksum {
	uint64_t sum; /* 0: not known */
	bool
	    is_stored; /* the file has it too, so it is more than the sum of whatever was found there */
};

/* What a commit does to a database */
struct core_change {
	uint32_t generation, tag; /* of the content that it makes */
	struct slice records;	  /* a rec_buffer; empty: only the name changes */
	bool is_whole;		  /* they take the place of all that is there */
	bool deletes;		  /* a record without a body is removed, not stored */
};

/* What a content has behind it (content.c): of each generation in which the database was committed
 * to, and that it has gone through, the last commit that is in it. Oldest first, without the
 * content's own; the oldest are forgotten. */
#define CORE_HISTORY_MAX 64
#define CORE_EPOCH_ALL	 UINT64_MAX /* as seq: all that were reported to a client */
struct core_epoch {
	uint32_t generation, tag;
	uint64_t seq;
};
struct core_history {
	struct core_epoch epoch[CORE_HISTORY_MAX];
	size_t n;
};
/* False: it is all 0 */
static inline bool content_is_set(const struct core_content *a)
{
	return a->generation != 0 || a->tag != 0 || a->seq != 0;
}
bool content_is_same(const struct core_content *a, const struct core_content *b);
/* Is everything in b that was reported to a client as stored also in a, which has that past? */
bool content_covers(const struct core_content *a, const struct core_history *past,
		    const struct core_content *b);
/* Of two of which none covers the other: is a the one that counts, whatever else is known? */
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
	uint32_t db_id, chain; /* behind the last one there is nothing */
	struct pnn dmaster;    /* only records of this owner; CORE_UNKNOWN_PNN: of any */
	bool with_empty;       /* those without a body, too */
	bool only_empty;       /* no others */
	uint32_t chains;       /* so many at most, 0: until there is enough */
};
#define CORE_CHAIN_END UINT32_MAX /* there is no further chain */
struct core_traverse_entry {
	struct slice key, value; /* value: header and body, as in the file */
};

/* Of a node that leaves: all of its records are in the files of others; there is no other node; it is
 * not active, or frozen; not all of them are */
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
