/* SPDX-License-Identifier: GPL-3.0-or-later */
/* packet.h: what travels between two members */
#ifndef COTDB_CORE_PACKET_H
#define COTDB_CORE_PACKET_H

#include "daemon/core/core.h"
#include "lib/cursor.h"

struct node;

/* The protocol level that this node speaks, and the lowest with which it shares a generation (membership/version.c) */
constexpr uint32_t CORE_PROTOCOL = 14;
/* STATE has the same layout from this level on. A node sends it as its lowest, so that old releases read its STATE. */
constexpr uint32_t CORE_PROTOCOL_READABLE = 2;

/* The node that asks for a record, by its pnn, with this bit when a copy to read would do */
#define ORIG_READONLY 0x80000000U
static inline struct pnn orig_pnn(uint32_t orig)
{
	return pnn_of(orig & ~ORIG_READONLY);
}
static inline uint32_t orig_of(struct pnn pnn)
{
	return pnn.v;
}
static inline bool orig_is_readonly(uint32_t orig)
{
	return (orig & ORIG_READONLY) != 0;
}

/* packet.c */
enum packet_of { OF_NOTHING, OF_GENERATION, OF_DATABASE }; /* see packet.def */
#define PACKET(name, of, handler, fields) PACKET_##name,
enum packet_type {
	PACKET_NONE,
#include "packet.def"
	PACKET_TYPES
};

/* In FORWARD. Only from a node to itself: the record was pushed at that rsn; it is to go without a request
 * (drain.c); it was here, and no node has it (lost.c) */
enum {
	FORWARD_IS_DEFINITIVE = 1,
	FORWARD_IS_PUSHED = 2,
	FORWARD_IS_DRAIN = 4,
	FORWARD_IS_LOST = 8
};

struct packet {
	uint8_t type, forward, has, drain,
	    traverse; /* the last four: flags, or an enum of that file */
	uint8_t is_new, is_whole, is_first, is_last, is_failed, slot;
	uint32_t generation, db_id, orig, flags, n, round, chain, kept;
	struct pnn dmaster;
	uint64_t seq, ack, rsn, srvid, ticket, id, cookie, bytes;
	struct slice key, data, raw; /* raw: the whole packet */
};
int packet_decode(struct slice raw, struct packet *p);
/* One of the ENTRIES of REPORT, or of the packets of erase.c */
struct packet_entry {
	uint64_t rsn;
	union {
		uint8_t report; /* in REPORT: enum report_kind (sweep.c) */
		uint8_t flags;	/* in the others: the low byte of the record's flags */
	};
	struct slice key;
};
int packet_entry_next(struct cursor *entries, struct packet_entry *e);
/* Writes a packet that ends in ENTRIES, up to these; the caller adds entries_len bytes */
void packet_encode_head(const struct core *c, struct writer *w, const struct packet *p,
			uint64_t seq, size_t entries_len);
/* For a caller that has something to do between the copying of p's slices and its sending: the
 * packet stands in *w until session_commit(); nothing else may be sent to this node between */
void packet_prepare(struct core *c, struct node *n, const struct packet *p, struct writer *w);
/* Queues p (type, fields and slices set; generation, seq and ack are filled in) for a node, this
 * one included */
void packet_send(struct core *c, struct pnn pnn, const struct packet *p);
/* The same to each active node, which is awaited from now on; ... to each but this one */
void packet_ask_all(struct core *c, const struct packet *p, struct node_set *awaited);
void packet_ask_others(struct core *c, const struct packet *p, struct node_set *awaited);
bool packet_is_of_generation(uint8_t type);
bool packet_is_of_database(uint8_t type); /* ... and of one of its databases */

#endif
