/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * conn_share.h: what all nodes know of clients' connections, so that whoever gets an address next can tickle the
 * clients of the node that had it. No I/O and no clock: connections.c gives it events, a test drives several.
 *
 *                 what happens                                  the others are sent
 *   conns_opened    a process of Samba here serves it           OPEN
 *   conns_ended     it ended while the address is here          ENDED: all forget it
 *                   it ended because the address has left       nothing: it stays, and is old
 *   conns_arrived   the address is here: those of others, and   ARRIVED: theirs are old, too;
 *                   those that no process has, are old          OPEN for those that processes here have
 *   conns_left      the address has left                        LEFT: those of this node are old
 *   conns_tickled   all old ones of the address were tickled    TICKLED: all forget them
 *   conns_node_gone the connections of that node are old        nothing: all see it go
 *   conns_node_back                                             to that node: all of its own, and all old ones
 *
 * With keep_connections, a node names a next hop for an address. Its open connections then stay open through ARRIVED and
 * LEFT. It sends OLD for each one that it does not keep, before LEFT or at any time after.
 *
 * A list of next hops replaces that node's previous one. It is a message of its own:
 *   to the end: the service address and the next hop, as struct ctdb_address
 * Any other message is a list of changes, in their order:
 *   u8 enum conn_change, u8 4 or 6, our address (4 or 16 bytes); but for ARRIVED, TICKLED and LEFT also
 *   the client's address, u16 the client's port, u16 ours
 */
#ifndef COTDB_CONN_SHARE_H
#define COTDB_CONN_SHARE_H

#include "conn_table.h"

#define CONN_ALL_NODES UINT32_MAX

/* Numbers on the wire */
enum conn_change {
	CONN_CHANGE_OPEN = 1,
	CONN_CHANGE_ENDED = 2,
	CONN_CHANGE_OLD = 3,
	CONN_CHANGE_ADDED = 4,
	CONN_CHANGE_REMOVED = 5, /* whichever node has it */
	CONN_CHANGE_ARRIVED = 6,
	CONN_CHANGE_TICKLED = 7,
	CONN_CHANGE_LEFT = 8,
};

struct conn_ops {
	/* Sends to that node, or all others. data is lent until return. */
	void (*send)(void *world, uint32_t pnn, struct slice data);
	bool (*is_service_address)(void *world, const struct ctdb_address *ip);
	/* The address is here, and its old connections are to be tickled, all of them again; conns_tickled() follows */
	void (*tickle)(void *world, const struct ctdb_address *ip, const char *interface);
	/* Sends a list of next hops, in order with the other messages */
	void (*send_hops)(void *world, uint32_t pnn, struct slice data);
	/* The connection has another state, node, process or next hop. It is old before it is forgotten. */
	void (*changed)(void *world, const struct conn *x);
	/* That process's kept connection is dead, because its client has connected from the same port to another node */
	void (*superseded)(void *world, uint64_t owner, const struct conn_place *p);
};

#define CONN_MESSAGE_MAX (32U << 10)
struct conns {
	struct conn_table table;
	const struct conn_ops *ops;
	void *world;
	uint32_t self;
	bool needs_tickle;  /* for some address */
	bool delays_tickle; /* set by the caller, while the kernel is not ready for the answers */
	size_t news_len;
	uint8_t news[CONN_MESSAGE_MAX]; /* for all others; conns_flush() sends it */
};

/* ops and world are lent until conns_free(). NULL: no memory */
struct conns *conns_new(uint32_t self, uint64_t seed, const struct conn_ops *ops, void *world);
void conns_free(struct conns *s);

/* Owner: a number, not 0, of the process that has the connection. A connection with addresses of no or two families
 * is ignored. */
void conns_opened(struct conns *s, uint64_t owner, const struct ctdb_connection *c);
void conns_ended(struct conns *s, uint64_t owner, const struct ctdb_connection *c);
/* The connection has passed to another process on this node, which reports it itself, before or after this call */
void conns_passed(struct conns *s, uint64_t owner, const struct ctdb_connection *c);
/* ctdb addtickle, ctdb deltickle */
void conns_added(struct conns *s, const struct ctdb_connection *c);
void conns_removed(struct conns *s, const struct ctdb_connection *c);

void conns_arrived(struct conns *s, const struct ctdb_address *ip, const char *interface);
void conns_left(struct conns *s, const struct ctdb_address *ip);
void conns_tickled(struct conns *s, const struct ctdb_address *ip);
/* Instead of that, if the clients' answers may not have been reset */
void conns_tickle_again(struct conns *s, const struct ctdb_address *ip);

void conns_node_gone(struct conns *s, uint32_t pnn);
void conns_node_back(struct conns *s, uint32_t pnn);
/* Takes another node's message. After -EBADMSG, the changes before the error still apply. */
int conns_received(struct conns *s, uint32_t from, struct slice message);

/* Call each second: follows changes of the list of service addresses. Old connections of an address that no node
 * takes are forgotten after two hours, when Linux's keepalive has ended them on the client
 * (net.ipv4.tcp_keepalive_time). */
void conns_tick(struct conns *s);
/* Whether conns_flush() has something to do */
bool conns_has_news(const struct conns *s);
/* Sends what has changed, and has old connections tickled. To be called soon after any of the above. */
void conns_flush(struct conns *s);

/* ---- conn_keep.c ---- */

/* NULL: that node does not keep its connections to the address */
const struct ctdb_address *conn_next_hop(const struct conn_place *p, uint32_t pnn);
/* Whether it is open, on a node with a next hop */
bool conn_is_routed(const struct conn *x);
/* Takes a node's list of next hops, and sends this node's own on to the others. -EBADMSG: nothing has changed. */
int conns_take_hops(struct conns *s, uint32_t from, struct slice list);
/* Before conns_left(): this node's processes keep their connections. Returns how many there are. */
size_t conns_keep(struct conns *s, struct conn_place *p);
/* This node no longer keeps the connection, and the holder is to tickle its client */
void conns_give_up(struct conns *s, struct conn *x);
/* Whether a node that does not have the address serves the connection */
bool conn_is_kept(const struct conns *s, const struct conn *x);

size_t conns_count(const struct conns *s, const struct ctdb_address *ip);
/* Calls f for each connection of an address, in any order. f must not change them. */
void conns_each(const struct conns *s, const struct ctdb_address *ip,
		void (*f)(void *arg, const struct ctdb_connection *c, enum conn_state state),
		void *arg);

#endif
