/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * transport_link.h: one TCP connection: its handshake, then packets. What it means for the pair of
 * nodes (which link is used, when to connect again) is transport_tcp.c's.
 */
#ifndef COTDB_TRANSPORT_LINK_H
#define COTDB_TRANSPORT_LINK_H

#include <netinet/in.h>
#include "daemon/common/list.h"
#include "daemon/core/fsm.h"
#include "daemon/engine/cluster/cluster.h"
#include "transport.h"
#include "transport_handshake.h"

enum link_state {
	LINK_CONNECTING,
	LINK_HELLO,    /* its HELLO is awaited */
	LINK_STRANGER, /* acceptor: the core does not know that incarnation yet */
	LINK_PROOF,    /* its PROOF is awaited */
	LINK_RECEIVED, /* its RECEIVED is awaited */
	LINK_UP,
	LINK_CLOSED,
};

enum {
	LINK_SMALL = 256,	  /* enough for the handshake */
	LINK_BUFFER = 256 * 1024, /* one read of packets */
};

struct link;
struct peer;

struct listener {
	struct transport *transport;
	int fd; /* -1: none */
	char address[CORE_NAME_SIZE];
};

struct transport {
	struct engine *engine;
	struct core_peer self; /* as peers know this node, but for the key */
	uint8_t key[CORE_KEY_SIZE];
	bool encrypts; /* each connection to a peer that can; else those to peers that want it */
	uint32_t timeout_ms; /* of a handshake, and of data that is not acknowledged */
	struct listener listener[CLUSTER_ROUTES];
	bool is_listening_paused;
	loop_timer listen_timer;
	struct peer *peer[CORE_MAX_NODES];
	TAILQ_HEAD(, peer) woken;
	LIST_HEAD(, link) half_open; /* all that are neither up nor closed, newest first */
	size_t half_open_n;
	uint64_t stranger_told_ms; /* when the last line about one was written */
	uint64_t strangers_untold;
	LIST_HEAD(, link) closed; /* freed when nothing on the stack can name them any more */
};

struct peer {
	struct transport *transport;
	struct core_peer known;
	char from[INET6_ADDRSTRLEN]; /* its address, written as link.from is */
	struct link *link;	     /* up */
	struct link *attempt;	     /* our connection that is not up yet */
	uint32_t backoff_ms;
	uint32_t tries; /* that have failed since it was connected */
	uint64_t up_ms;
	bool is_retry_armed, is_woken, is_resumed, has_failed;
	loop_timer retry_timer;
	TAILQ_ENTRY(peer) entry; /* in woken, while is_woken */
};

struct link {
	struct transport *transport;
	LIST_ENTRY(link) entry; /* in half_open or closed */
	struct fsm fsm;		/* enum link_state */
	enum handshake_role role;
	int fd;
	int32_t events; /* polled for */
	bool is_held;
	uint32_t pnn;		 /* the other's; CORE_UNKNOWN_PNN before its HELLO */
	char to[CORE_NAME_SIZE]; /* the address that was connected to */
	struct handshake_hello own, theirs;
	uint8_t secret[HANDSHAKE_SECRET]; /* of the own HELLO */
	struct crypt *crypt;		  /* NULL: not encrypted, or not yet */
	loop_timer timer;
	bool is_timer_armed;
	char from[INET6_ADDRSTRLEN];
	bool is_from_peer; /* that is a peer's address, which proves nothing */
	uint8_t small[LINK_SMALL];
	uint8_t *buf; /* small, or allocated */
	size_t size, start, end;
};

/* Takes fd. NULL: no memory, fd is closed */
struct link *link_new(struct transport *t, int fd, enum handshake_role role, uint32_t pnn);
/* why: NULL when it needs no line in the log. The peer is sent nothing; see
 * transport_link_closed() */
void link_close(struct link *l, const char *why);
/* One that is closed */
void link_free(struct link *l);
/* The core knows that incarnation now: goes on with the handshake */
void link_peer_known(struct link *l);
/* Offers a held packet again */
void link_resume(struct link *l);
/* Writes what the core has for this peer */
void link_output(struct link *l);

/* Between transport_link.c and transport_link_handshake.c. link_fail: closed from here, so that its
 * peer has to know. link_handshake: one frame; the caller skips it unless the link went up. */
void link_fail(struct link *l, const char *why);
void link_move(struct link *l, enum link_state to, const char *cause);
void link_poll(struct link *l, int32_t events);
void link_leave_half_open(struct link *l); /* once, just before it is up or closed */
void link_connected(struct link *l);
void link_handshake(struct link *l, struct slice frame);

/* transport_listen.c: listens on this node's address, which has to be there (0 or -errno), and on its other links */
int transport_listen(struct transport *t);
/* Listens on the addresses that this node has now, and on no others */
void transport_listen_anew(struct transport *t);
void transport_listen_end(struct transport *t);

/* transport_tcp.c: frees the closed links. Only from where no link is on the stack */
void transport_bury(struct transport *t);
/* What a link reports about itself, always outside of the core's ops */
struct peer *transport_peer(struct transport *t, uint32_t pnn);
/* Both have proved themselves: an older link of the pair has to go first */
void transport_link_proved(struct link *l);
/* Up; -ESTALE when the core does not want it */
int transport_link_up(struct link *l, uint64_t peer_received);
/* Was closed by itself, after being in that state */
void transport_link_closed(struct link *l, enum link_state was);

#endif
