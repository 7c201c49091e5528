/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * cluster.h: corosync. The CPG group of the engines (multicasts, ring ids), quorum, and what
 * cmap knows: the nodelist with names and addresses, and the settings that matter to us.
 */
#ifndef COTDB_CLUSTER_H
#define COTDB_CLUSTER_H

#include <netinet/in.h>
#include "daemon/engine/engine.h"

enum {
	CLUSTER_LINKS = 8,		 /* knet has so many at most */
	CLUSTER_NO_LINK = CLUSTER_LINKS, /* the route to an address that is not one of a link */
	CLUSTER_ROUTES,
};

/* A node of corosync's nodelist; a number that is missing between two is a DELETED node for CTDB's
 * tools */
struct cluster_node {
	uint32_t pnn, nodeid;
	char name[CORE_NAME_SIZE];    /* "": the nodelist gives none; see core_node_name() */
	char address[CORE_NAME_SIZE]; /* its first link's, as configured: an address or a name */
	char link[CLUSTER_LINKS][INET6_ADDRSTRLEN]; /* ringN_addr in numbers; "": none */
	uint8_t named_links; /* the set of those that the nodelist gives as host names */
};

struct cluster_settings {
	bool has_two_node, has_auto_tie_breaker;
	bool is_encrypted; /* see corosync_crypto.h */
	uint32_t token_ms, consensus_ms;
};

/* Connects to cmap and reads it: fills e->pnn and e->node_name. 0 or -errno, -ERANGE for a nodeid
 * above 1024 */
int cluster_open(struct engine *e);
/* Joins the group and tracks quorum: events go to e->core from now on. 0 or -errno */
int cluster_join(struct engine *e);
void cluster_close(struct engine *e);

/* The nodelist by pnn, lent until the next event of the loop */
size_t cluster_nodes(const struct engine *e, const struct cluster_node **nodes);
/* NULL when it is not in the nodelist */
const struct cluster_node *cluster_node_by_pnn(const struct engine *e, uint32_t pnn);
/* Reports the names in the nodelist to the core */
void cluster_tell_names(struct engine *e);
const struct cluster_settings *cluster_settings(const struct engine *e);
/* The numeric address of this node's first link; 0 or -errno. It waits for corosync: for the start only. */
int cluster_local_address(const struct engine *e, char *address, size_t size);
/* The address that this node is to announce now; "": it stays as it is. Lent until the next event of the loop. */
const char *cluster_own_address(const struct engine *e);
bool cluster_is_quorate(const struct engine *e);
/* 0: unknown, as in another pid namespace */
pid_t cluster_corosync_pid(const struct engine *e);
/* Where a node listens on a route (a link, or CLUSTER_NO_LINK); "": nowhere. Lent until the next event of the loop, or
 * as long as peer. */
const char *cluster_route_address(const struct engine *e, const struct core_peer *peer,
				  uint32_t route);
/* False: the node has left this address, or corosync has lost its link */
bool cluster_address_is_up(const struct engine *e, const struct core_peer *peer,
			   const char *address);
/* The route for the next connection, after so many failed ones: each in turn, but links that corosync has lost only
 * when it has lost all */
uint32_t cluster_route_to_try(const struct engine *e, const struct core_peer *peer, uint32_t tries);
/* Whether a node has this address, on any link */
bool cluster_has_address(const struct engine *e, const char *address);

/* Queues a message for the group; what corosync does not take now is sent later, in order */
void cluster_multicast(struct engine *e, const void *msg, size_t len);
/* Messages that wait for corosync */
size_t cluster_queued(const struct engine *e);
/* For how long corosync has not delivered a message that this node has sent; normally 0 */
uint64_t cluster_undelivered_ms(const struct engine *e);
/* The set of corosync's links to that node that are down; empty if it has only one */
uint8_t cluster_links_down(const struct engine *e, uint32_t pnn);

#endif
