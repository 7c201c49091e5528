/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * conn_table.h: the TCP connections of clients at addresses that move: found by address and client without a search,
 * and listed by address. conn_share.h says what happens to them.
 */
#ifndef COTDB_CONN_TABLE_H
#define COTDB_CONN_TABLE_H

#include <stdbool.h>
#include "daemon/common/list.h"
#include "lib/payload.h"

/* One takes 96 bytes: 10 MB at the most */
#define CONN_MAX 100000U
/* Our addresses: more than the CIB may have that move (pacemaker_addresses.c). Each change looks through them. */
#define CONN_PLACES_MAX 1024U
#define CONN_NO_NODE	UINT32_MAX

enum conn_state {
	CONN_OPEN,  /* a process of Samba on node `from` serves it */
	CONN_OLD,   /* the address has left that node: the next holder tickles its client */
	CONN_ADDED, /* by `ctdb addtickle`: it is no process's, and is old when the address moves */
};

struct conn {
	LIST_ENTRY(conn) chain; /* those with this hash */
	LIST_ENTRY(conn) link;	/* those of its place */
	struct conn_place *place;
	uint64_t owner; /* the process's connection with this engine; 0: it has none */
	uint32_t from;	/* CONN_OPEN: the pnn */
	enum conn_state state;
	uint8_t client[16]; /* as ctdb_address.ip */
	uint16_t client_port, port;
};

LIST_HEAD(conn_list, conn);

/* An address of ours, and its connections */
struct conn_place {
	LIST_ENTRY(conn_place) link;
	struct ctdb_address ip; /* without port */
	char interface[16];	/* where it came to this node last; "": it never did */
	uint32_t number;
	struct conn_list conns;
	size_t n;
	uint32_t holder;   /* the node that said last that it came there */
	bool is_shared;	   /* it is on this node's list: others know of its connections here */
	bool is_here;	   /* this node has it, also if another one counts as the holder */
	bool has_left;	   /* this node */
	bool needs_tickle; /* it is here, and some are old */
	bool is_tickling;
	uint32_t quiet_s; /* since the last one became old */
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

/* IPv4 in IPv6 as IPv4, and both of one family; false: they are not */
bool conn_normal(struct ctdb_connection *c);

/* NULL: none is known; make: then it is made, NULL: there are too many */
struct conn_place *conn_place_find(struct conn_table *t, const struct ctdb_address *ip, bool make);

/* Forgets addresses that do not move, and have neither connections nor a holder */
void conn_places_tidy(struct conn_table *t);

/* c is normal, and its server is the place's address. One that is made is old. NULL: none, or too many */
struct conn *conn_find(const struct conn_table *t, const struct conn_place *p,
		       const struct ctdb_connection *c);
struct conn *conn_make(struct conn_table *t, struct conn_place *p, const struct ctdb_connection *c);
void conn_free(struct conn_table *t, struct conn *x);
void conn_describe(const struct conn *x, struct ctdb_connection *c);

#endif
