/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * tickle.h: the packets to send when an address arrives on this node: an announcement to the neighbours, and a
 * tickle ACK to each client of the previous node, which makes it reconnect at once.
 */
#ifndef COTDB_TICKLE_H
#define COTDB_TICKLE_H

#include "daemon/engine/engine.h"
#include "lib/payload.h"

struct tickle;

/* done: all has been sent for this address. NULL: no memory */
struct tickle *tickle_new(struct engine *e, void (*done)(void *data, const struct ctdb_address *ip),
			  void *data);
void tickle_free(struct tickle *t);

/* Starts tickling at once, for two seconds. An earlier run for this address ends without done(). Takes
 * `connections`, which is from malloc(), or NULL. */
void tickle_begin(struct tickle *t, const struct ctdb_address *ip, const char *interface,
		  struct ctdb_connection *connections, size_t n);
/* Stops tickling, because the address has left */
void tickle_end(struct tickle *t, const struct ctdb_address *ip);
bool tickle_is_running(const struct tickle *t, const struct ctdb_address *ip);

#endif
