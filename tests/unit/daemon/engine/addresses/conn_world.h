/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * conn_world.h: a cluster of three for test_conn_share.c, of which only conn_share.c is real. What a node sends
 * arrives when the test says so, in order.
 */
#ifndef COTDB_CONN_WORLD_H
#define COTDB_CONN_WORLD_H

#include "daemon/engine/addresses/conn_share.h"

#define NODES	    3U
#define IP	    "192.0.2.100"
#define IP6	    "2001:db8::100"
#define FIXED	    "192.0.2.1"
#define ROUTED_PORT 1000

struct node {
	uint32_t pnn;
	bool is_on;
	struct conns *conns;
	char tickled[64]; /* the address that its old clients are to be tickled for */
	unsigned int tickles;
	uint64_t superseded; /* the process that was last sent RELEASE_IP for that */
	uint32_t routed_to;  /* where its kernel sends the packets of the client at ROUTED_PORT */
};
extern struct node node[NODES];
extern const struct conn_ops node_ops;
extern bool is_fixed_listed; /* FIXED */
extern size_t bytes_sent;

/* Around each test */
int begin(void **state);
int end(void **state);

/* All that was sent, and what is sent because of it */
void arrive(void);
void node_on(uint32_t pnn);
void node_off(uint32_t pnn); /* without notice */

struct ctdb_address address(const char *text);
/* A client of that address, from this port */
struct ctdb_connection client(const char *ip, uint16_t port);
void opened(uint32_t pnn, uint64_t owner, const char *ip, uint16_t port);
void ended(uint32_t pnn, uint64_t owner, const char *ip, uint16_t port);
void came(uint32_t pnn, const char *ip);
void left(uint32_t pnn, const char *ip);
void tickled(uint32_t pnn, const char *ip);
/* It has come, and its old clients are tickled */
void settle(uint32_t pnn, const char *ip);

/* Open, old and added ones of an address, as node pnn knows them: "2 0 0"; and as all do, when all has arrived */
const char *known(uint32_t pnn, const char *ip);
void expect_known(const char *ip, const char *text);

#endif
