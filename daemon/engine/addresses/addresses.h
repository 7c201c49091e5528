/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * addresses.h: the service addresses, which move between the nodes with smbd, and where each one is.
 *
 *   kernel_message.c  reads what the kernel says about this node's interfaces and addresses
 *   kernel_watch.c    the socket on which it says that
 *   address_book.c    the list, and all decisions: who has what, and what has changed
 *   address_link.c    which addresses have to stay off this node, because it has no link for them
 *   address_serving.c ... or because it cannot serve what another node can
 *   successor.c       whether a node could take another one's users
 *   addresses.c       connects the book to the kernel, to other nodes, and to clients
 *
 * doc/design/pacemaker.md has the whole picture.
 */
#ifndef COTDB_ADDRESSES_H
#define COTDB_ADDRESSES_H

#include "daemon/common/ipc.h"
#include "lib/payload.h"

struct engine;
struct address_book;

#define ADDRESS_RESOURCE_SIZE 64
#define ADDRESS_NIC_SIZE      18

/* An address that a resource of Pacemaker's configuration carries */
struct cib_address {
	struct ctdb_address ip;
	char resource[ADDRESS_RESOURCE_SIZE];
	enum address_nic how;
	char nic[ADDRESS_NIC_SIZE]; /* NIC_NAMED */
};

/* 0 or -ENOMEM. If the kernel cannot be asked this node has no addresses, and the log says so. */
int addresses_open(struct engine *e);
void addresses_close(struct engine *e);

/* Takes all service addresses of the CIB, whenever they may have changed; borrowed until return */
void addresses_from_cib(struct engine *e, const struct cib_address *list, size_t n);
/* The option service_addresses may have changed */
void addresses_option_changed(struct engine *e);
/* The members may have changed */
void addresses_status_changed(struct engine *e);
void addresses_second(struct engine *e);
/* Takes another node's report (COTDB_CONTROL_ADDRESSES); 0 or -EBADMSG */
int addresses_take_report(struct engine *e, uint32_t pnn, struct slice data);
/* IPC_WATCH_TESTS; 0 or -errno */
int addresses_tested(struct engine *e, struct cursor *c);
/* The mounts of the other nodes, as struct serving_mounts */
void addresses_write_mounts(const struct engine *e, struct writer *w);

/* Whether it is a service address; the port is ignored */
bool addresses_is_movable(const struct engine *e, const struct ctdb_address *ip);
/* Whether a client may be sent this RELEASE_IP, which makes smbd drop its connections to the address: never while this
 * node has the address or keeps that client's connection, whoever sends it */
bool addresses_may_release(const struct engine *e, uint64_t client, struct slice text);
/* Sends RELEASE_IP to one client, if it listens to that */
void addresses_release(struct engine *e, uint64_t client, const struct ctdb_address *ip);
/* An smbd process has reported a connection to this address. If the address left before the process could be
 * notified, it is notified now. */
void addresses_connected(struct engine *e, uint64_t client, const struct ctdb_address *ip);
/* Whether that node has reported its addresses */
bool addresses_has_report(const struct engine *e, uint32_t pnn);
/* The data of IPC_LINKS_DOWN */
void addresses_write_barred(const struct engine *e, struct writer *w);
/* For answers and the status; NULL: there is none */
const struct address_book *addresses_book(const struct engine *e);

/* connections.c: cotdb-forward has started or ended; a packet from it (0 or -EBADMSG) */
void addresses_forward_changed(struct engine *e);
int addresses_forward_packet(struct engine *e, enum ipc_type type, struct cursor *c);

/* successor.c: whether Pacemaker could move the addresses of node `from` to the active node `to` */
bool successor_is_started(const struct engine *e, uint32_t from, uint32_t to);
/* Whether users could also work there, as far as the nodes' tests show */
bool successor_serves(const struct engine *e, uint32_t from, uint32_t to);

#endif
