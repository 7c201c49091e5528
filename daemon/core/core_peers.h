/* SPDX-License-Identifier: GPL-3.0-or-later */
/* core_peers.h: packets of other nodes, and messages to clients and nodes */
#ifndef COTDB_CORE_PEERS_H
#define COTDB_CORE_PEERS_H

#include "core_types.h"

/* A pair's stream is a session: it outlives a lost connection. On connect both sides send each
 * other their core_peer_received(); core_peer_up() is given the peer's, so that what it lacks is
 * sent again. boot_id: the peer's, proved by the handshake; -ESTALE when the core knows another
 * one. */
int core_peer_up(struct core *c, struct pnn pnn, uint64_t boot_id, uint64_t peer_received);
void core_peer_down(struct core *c, struct pnn pnn);
uint64_t core_peer_received(const struct core *c, struct pnn pnn);

/* Packets begin with their own length: a u32, header included */
#define CORE_PACKET_HEADER 32
#define CORE_MAX_PACKET	   (CORE_MAX_RECORD + CORE_MAX_KEY + 4096U)
enum { CORE_TAKEN = 0, CORE_HOLD = 1 };
/* One whole packet, lent until return. CORE_TAKEN; CORE_HOLD: not now, keep it and read no further
 * until peer_resume; -EBADMSG: malformed, close the connection. */
int core_peer_input(struct core *c, struct pnn pnn, struct slice packet);
/* Bytes to send to a connected peer, lent until the next call into the core: at most two runs.
 * Returns their number. Always whole packets from the start of the connection. */
size_t core_peer_output(struct core *c, struct pnn pnn, struct slice run[2]);
void core_peer_sent(struct core *c, struct pnn pnn, size_t len_bytes);

/* ---- messages ---- */

#define CORE_SRVID_ALL		 UINT64_MAX
#define CORE_CURRENT_NODE	 0xF0000001U
#define CORE_BROADCAST_ALL	 0xF0000002U
#define CORE_BROADCAST_ACTIVE	 0xF0000003U
#define CORE_BROADCAST_CONNECTED 0xF0000004U
void core_register(struct core *c, uint64_t client, uint64_t srvid);
int core_deregister(struct core *c, uint64_t client, uint64_t srvid); /* -ENOENT */
bool core_is_registered(const struct core *c, uint64_t client, uint64_t srvid);
/* Sends a message to a pnn, CORE_CURRENT_NODE or a broadcast; 1: congested, as core_call() */
int core_message(struct core *c, uint32_t dest, uint64_t srvid, struct slice data);
/* Sends any bytes to the world of another member, active or not, in order with everything else. 0, or 1:
 * taken, but much is queued for that member; read no more from their source until
 * core_is_peer_congested() is false. -EHOSTUNREACH: no member; -EMSGSIZE: above CORE_MAX_RECORD */
int core_forward(struct core *c, struct pnn pnn, struct slice data);
/* Sets this node's numeric address. If it has changed, the members learn it in a new view. */
void core_set_address(struct core *c, const char *address);
/* Whether much is queued for a member; false for any other node */
bool core_is_peer_congested(const struct core *c, struct pnn pnn);

#endif
