/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * kept.h: which of this node's connections stay when their address leaves, and for how long
 * (doc/design/kept-connections.md). To give one up is what a move does without keep_connections: its smbd is sent
 * RELEASE_IP, and the node with the address tickles the client.
 */
#ifndef COTDB_KEPT_H
#define COTDB_KEPT_H

#include "forwarding.h"
#include "lib/kept_change.h"

#define KEPT_WHY_SIZE 160

struct book_address;

struct kept {
	struct engine *engine;
	struct conns *conns;
	struct forwarding *forwarding;
	unsigned int fault_s; /* for how long a fault has stopped connected users */
	/* When and why this node last failed to keep a connection; 0: never */
	uint64_t failed_ms;
	char failed_why[KEPT_WHY_SIZE];
};

/* Whether that node can keep and forward connections to the address, which may be NULL. If not, why says so. */
bool kept_forwards(const struct kept *k, const struct conn_place *p, uint32_t pnn,
		   char why[KEPT_WHY_SIZE]);
/* Whether node `from` would keep its connections if the address left it now. If not, why says so. */
bool kept_is_possible(const struct kept *k, const struct book_address *a, uint32_t from,
		      char why[KEPT_WHY_SIZE]);
/* Before conns_left() */
void kept_address_left(struct kept *k, const struct ctdb_address *ip);
/* Before conns_node_gone() */
void kept_node_gone(struct kept *k, uint32_t pnn, uint64_t boot_id);
/* conn_ops.superseded */
void kept_superseded(struct kept *k, uint64_t client, const struct conn_place *p);
/* Gives up what can no longer be kept, and has the rest proved after each move */
void kept_settle(struct kept *k);
void kept_second(struct kept *k);
/* IPC_FORWARD_VERDICTS; 0 or -EBADMSG */
int kept_take_verdicts(struct kept *k, struct cursor *c);
/* Whether that client of the engine has a kept connection to the address, and so must not get RELEASE_IP */
bool kept_has(const struct kept *k, uint64_t client, const struct ctdb_address *ip);
/* Applies an admin's change to the kept connections of these processes. Sorts the list. */
void kept_change(struct kept *k, enum kept_change change, uint32_t *pids, size_t n);

#endif
