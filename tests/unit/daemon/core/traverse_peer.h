/* SPDX-License-Identifier: GPL-3.0-or-later */
/* traverse_peer.h: see traverse_peer.c */
#ifndef COTDB_TRAVERSE_PEER_H
#define COTDB_TRAVERSE_PEER_H

#include "core_world.h"
#include "daemon/core/records/traverse.h"

/* The value of each record */
extern const char header[RECORD_HEADER_SIZE + 5];

uint32_t u32_at(const uint8_t *p);
uint32_t db_of(struct core *c);
/* Of the peer's next packet */
uint64_t number_of(struct core *c);
/* The fields that all packets of a traverse begin with; input() gives it to the core */
struct writer packet_of(struct core *c, uint8_t *buf, size_t size, uint8_t type, uint64_t ticket,
			uint32_t round);
void input(struct core *c, struct writer *w);
void peer_sends_u32_u8(struct core *c, uint8_t type, uint64_t ticket, uint32_t round,
		       uint32_t chain, uint8_t mode);
void peer_sends_record(struct core *c, uint64_t ticket, uint32_t round, const char *key,
		       size_t value_len);
/* The newest packet of that type that the peer is sent; false: none. p->raw lasts until the next
 * call. What is looked at counts as sent. */
bool peer_gets(struct core *c, uint8_t type, struct packet *p);

#endif
