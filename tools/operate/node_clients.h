/* SPDX-License-Identifier: GPL-3.0-or-later */
/* node_clients.h: the clients of one node, and what each would lose if its connection ended now */
#ifndef COTDB_NODE_CLIENTS_H
#define COTDB_NODE_CLIENTS_H

#include "lib/kept_change.h"
#include "watches.h"

#define NODE_CLIENT_FILES 3U

/* One smbd process */
struct node_client {
	struct samba_channel channel; /* its addresses may be "" */
	bool is_kept;		      /* its address is on another node */
	bool uses_node_address;	      /* it has connected to no service address */
	bool is_quiet;		      /* it was held, and smbd had answered everything */
	bool is_waiting; /* a request of its waits for a file, as for a lease to be broken */
	uint64_t n_locks;
	size_t n_files; /* and directories that it does not just watch; NODE_CLIENT_FILES at most */
	char *files[NODE_CLIENT_FILES];
	uint32_t uid; /* of the user who opened the first one */
};

struct node_clients {
	struct operation *o;
	uint32_t pnn;
	struct node_client *
	    *list; /* those that are kept, or would lose something; with --gentle, all */
	size_t n;
	uint64_t n_kept_connections; /* the list may lack some */
	xmlHashTable *by_pid;
	bool only_quiet;
	/* Why the node has failed to keep a connection since the command began; "": it has not */
	struct verdict not_kept;
	struct watches watches;
};

static inline bool node_client_loses(const struct node_client *client)
{
	return client->n_files > 0 || client->n_locks > 0 || client->is_waiting;
}

/* The caller sets o and pnn. With only_quiet, it waits for the result of a hold, and examines just the quiet clients; for
 * these the result is exact. False: why says what is unknown. The caller ends *c, also after a failure. */
bool node_clients_read(struct node_clients *c, struct verdict *why);
/* Frees the list, so that *c can be read again */
void node_clients_end(struct node_clients *c);
/* Applies the change to each kept client that is_chosen(), or to all if that is NULL. Returns how many these are. The
 * next read shows the effect. */
size_t node_clients_change(const struct node_clients *c, enum kept_change change,
			   bool (*is_chosen)(const struct node_client *client));

#endif
