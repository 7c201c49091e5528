/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * conn_table.h: the TCP connections of clients at service addresses: found by address and client without a search,
 * and listed by address. conn_share.h says what happens to them.
 */
#ifndef COTDB_CONN_TABLE_H
#define COTDB_CONN_TABLE_H

#include "daemon/common/list.h"
#include "lib/payload.h"

/* A connection takes 96 bytes, so 10 MB at most */
#define CONN_MAX 100000U
/* The limit on server addresses, above that on the CIB's (pacemaker_addresses.c). Each change searches them. */
#define CONN_PLACES_MAX 1024U
#define CONN_NO_NODE	UINT32_MAX

enum conn_state {
	CONN_OPEN,  /* a process of Samba on node `from` serves it */
	CONN_OLD,   /* the address has left that node: the next holder tickles its client */
	CONN_ADDED, /* by `ctdb addtickle`: no process has it, and a move makes it old */
};

/* A connection of this node whose address is elsewhere (kept.c) */
enum conn_keeping { CONN_NOT_KEPT, CONN_KEPT, CONN_HELD, CONN_QUIET };

struct conn {
	LIST_ENTRY(conn) chain; /* those with this hash */
	LIST_ENTRY(conn) link;	/* those of its place */
	struct conn_place *place;
	uint64_t owner; /* the process's connection with this engine; 0: it has none */
	uint32_t from;	/* CONN_OPEN: the pnn */
	enum conn_state state;
	uint8_t client[16]; /* as ctdb_address.ip */
	uint16_t client_port, port;
	enum conn_keeping keeping;
};

LIST_HEAD(conn_list, conn);

/* A node keeps its connections to an address, and their packets are to be sent to this fixed address of it */
struct conn_hop {
	uint32_t pnn;
	struct ctdb_address ip;
};

/* An address of ours, and its connections */
struct conn_place {
	LIST_ENTRY(conn_place) link;
	struct ctdb_address ip; /* without port */
	char interface[16];	/* where this node last had it; "": never */
	uint32_t number;
	struct conn_list conns;
	size_t n;
	uint32_t holder;   /* the node that last reported its arrival */
	bool is_shared;	   /* it is on this node's list: others know of its connections here */
	bool is_here;	   /* this node has it, also if another one counts as the holder */
	bool has_left;	   /* this node */
	bool needs_tickle; /* it is here, and some are old */
	bool is_tickling;
	uint32_t quiet_s; /* since a connection last became old */
	struct conn_hop *hops;
	size_t hops_n;
	uint32_t
	    arrivals; /* how often another node has reported its arrival, or as holder another next hop */
	struct { /* for kept.c */
		bool has_any;
		uint32_t proved_arrivals, nowhere_s;
		uint32_t broken, ended, ended_s; /* connections that no event has reported yet */
		uint32_t ended_pnn;
	} kept;
};

struct conn_table {
	uint64_t seed;
	struct conn_list *bucket;
	LIST_HEAD(, conn_place) places;
	uint32_t places_n, last_number;
	size_t n;
	bool is_full; /* and the log says so */
};

/* seed: any number that no client knows. -ENOMEM */
int conn_table_open(struct conn_table *t, uint64_t seed);
void conn_table_close(struct conn_table *t);

/* Converts IPv4-mapped addresses to IPv4. Returns whether both ends have one family. */
bool conn_normal(struct ctdb_connection *c);

/* Finds an address, or with `make` adds it. NULL: it is unknown, or there are too many */
struct conn_place *conn_place_find(struct conn_table *t, const struct ctdb_address *ip, bool make);

/* Forgets addresses that are not service addresses, and have no connections, holder or next hops */
void conn_places_tidy(struct conn_table *t);

/* c is normalized, and its server is p's address. A new entry starts as CONN_OLD. NULL: not found, or too many */
struct conn *conn_find(const struct conn_table *t, const struct conn_place *p,
		       const struct ctdb_connection *c);
struct conn *conn_make(struct conn_table *t, struct conn_place *p, const struct ctdb_connection *c);
void conn_free(struct conn_table *t, struct conn *x);
void conn_describe(const struct conn *x, struct ctdb_connection *c);

#endif
