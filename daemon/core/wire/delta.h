/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * delta.h: large records travel as differences (doc/design/protocol.md#large-records).
 *
 * Both ends of a connection keep the last large packets of each direction in numbered slots. A DELTA stands for one
 * packet, which it carries whole or as a zstd frame whose prefix is a slot's content. The packet then replaces that
 * content. The sender alone decides what the slots hold, and each DELTA says which of them it still uses.
 *
 * This lies below the session, which keeps whole packets until they are acknowledged, and ends with the connection.
 * So a difference that cannot be verified costs a reconnect, and nothing else.
 */
#ifndef COTDB_CORE_DELTA_H
#define COTDB_CORE_DELTA_H

#include "wire.h"

#define DELTA_SLOTS 32 /* the bits of DELTA's field "kept" */

struct delta_slot {
	uint8_t *buf; /* a packet; NULL: none */
	size_t len;
	uint64_t hash,
	    turn; /* the sender's: of database and key; the higher, the later it was used */
};

struct delta_slots {
	struct delta_slot slot[DELTA_SLOTS];
	size_t bytes;
	uint64_t used_ms;
};

/* The state of one connection */
struct delta {
	struct delta_slots out, in;
	uint64_t turns;
	/* While session.is_staged: [sent, len) of buf is for the connection, and counts as sent in the session */
	uint8_t *buf;
	size_t size, sent, len;
	size_t
	    plain; /* this many of the session's next bytes go as they are; then a packet begins */
};

static inline bool delta_is_for(uint8_t type)
{
	return type == PACKET_GRANT || type == PACKET_COPY || type == PACKET_PUSH;
}

/* The most that one connection keeps for one direction */
static inline size_t delta_peer_bytes(const struct core *c)
{
	return c->config.delta.total_bytes / 2;
}

/* delta.c */
void delta_init(struct core *c);
void delta_free(struct core *c);
struct delta *delta_of(struct core *c, struct session *s); /* made if there is none */
void delta_forget(struct session *s);			   /* its connection has ended */
void delta_slot_clear(struct delta_slots *slots, size_t i);
void delta_slots_clear(struct delta_slots *slots);
void delta_tick(struct core *c); /* frees what is idle */

/* delta_send.c. delta_stage: the session's bytes behind the next "plain" ones may have a large record.
 * The others: as core_peer_output() and core_peer_sent(), while session.is_staged. */
void delta_stage(struct core *c, struct node *n, size_t plain);
size_t delta_output(struct core *c, struct node *n, struct slice run[2]);
void delta_sent(struct session *s, size_t len);

/* delta_receive.c: as core_peer_input() */
int delta_input(struct core *c, struct node *n, const struct packet *p);

#endif
