/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * connections.h: which TCP connections clients have with Samba at service addresses, on all nodes; and what becomes
 * of them when an address moves. conn_share.h has the rules, tickle.h the packets, and kept.h the option keep_connections.
 */
#ifndef COTDB_CONNECTIONS_H
#define COTDB_CONNECTIONS_H

#include "daemon/engine/engine.h"
#include "kept.h"

struct clients;

/* -ENOMEM */
int connections_open(struct clients *s);
void connections_close(struct clients *s);

/* This node has the address now, and it is usable: an IPv6 one is not tentative any more */
void connections_address_arrived(struct engine *e, const struct ctdb_address *ip,
				 const char *interface);
/* To be called before clients are sent RELEASE_IP: connections that end because of it are kept for the next holder */
void connections_address_left(struct engine *e, const struct ctdb_address *ip);
/* Anything in the book of addresses may have changed */
void connections_addresses_settled(struct engine *e);
/* The members may have changed */
void connections_node_changed(struct engine *e);
size_t connections_count(const struct engine *e, const struct ctdb_address *ip);

/* The connections of Samba's processes. client: the id of the process's connection to the engine */
void connections_opened(struct engine *e, uint64_t client, const struct ctdb_connection *c);
void connections_ended(struct engine *e, uint64_t client, const struct ctdb_connection *c);
void connections_passed(struct engine *e, uint64_t client, const struct ctdb_connection *c);
/* By hand: addtickle, deltickle */
void connections_added(struct engine *e, const struct ctdb_connection *c);
void connections_removed(struct engine *e, const struct ctdb_connection *c);
void connections_each(const struct engine *e, const struct ctdb_address *ip,
		      void (*f)(void *arg, const struct ctdb_connection *c, enum conn_state state),
		      void *arg);
/* COTDB_CONTROL_CONNECTIONS; -EBADMSG */
int connections_received(struct engine *e, uint32_t from, struct slice message);
/* COTDB_CONTROL_NEXT_HOPS; -EBADMSG */
int connections_take_hops(struct engine *e, uint32_t from, struct slice list);
/* Announces the address to the neighbours; false: it is not on this interface */
bool connections_announce(struct engine *e, const struct ctdb_address *ip, const char *interface);
void connections_second(struct engine *e);

/* For questions; NULL while the engine starts or stops */
const struct kept *connections_kept(const struct engine *e);
/* kept_change() */
void connections_change_kept(struct engine *e, enum kept_change change, uint32_t *pids, size_t n);

#endif
