/* SPDX-License-Identifier: GPL-3.0-or-later */
/* core_peer.h: the packets and multicasts between node1 and node2 of core_world.h, of which node2's are made by hand */
#ifndef COTDB_CORE_PEER_H
#define COTDB_CORE_PEER_H

#include "core_world.h"

/* All that node1 has to send to node2 now. Its length */
size_t peer_output(struct core *c, uint8_t *buf, size_t size);

/* Begins a packet of node2's in buf, to which the caller adds what its type has */
struct writer peer_packet(uint8_t *buf, size_t size, uint8_t type, uint32_t generation,
			  uint64_t seq);
/* Gives it to node1, with its length. As core_peer_input() */
int peer_input(struct core *c, struct writer *w);
/* The same for node2's next packet. Its database is a.tdb and its key "key", unless it names others. */
int peer_say(struct core *c, struct packet p);
/* How many packets of this type node1 has sent to node2 since the previous call */
unsigned int peer_count_received(struct core *c, uint8_t type);

/* Delivers a multicast as node2's, which the caller has written with node1's mcast_view() or mcast_begin() */
void peer_multicast(struct core *c, const struct writer *m);
/* node1 has a.tdb and was never active; both nodes have sent their STATE. To be freed with core_free(). */
struct core *node_joining(struct world *w);
/* Then node2 plans generation PEER_GENERATION for itself alone, and accepts it */
#define PEER_GENERATION 5
void peer_keeps_out(struct core *c, enum reason why);
void peer_accepts(struct core *c);

#endif
