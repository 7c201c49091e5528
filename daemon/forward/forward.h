/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * forward.h: cotdb-forward, which has the kernel keep connections on their node when their service address moves
 * (doc/design/kept-connections.md). The engine decides; this process does what may block.
 *
 *   forward_main.c  the channel to the engine, and the list of connections
 *   rules.c         the tables of nftables
 *   socket.c        smbd's sockets
 *   proof.c         whether a kept connection works
 *   hold.c          whether one can be ended between two requests
 */
#ifndef COTDB_FORWARD_H
#define COTDB_FORWARD_H

#include <net/if.h>
#include <sys/types.h>
#include "daemon/common/forward_orders.h"
#include "daemon/common/list.h"
#include "lib/payload.h"

/* A service address for which this node keeps and forwards connections */
struct place {
	struct ctdb_address ip;
	struct ctdb_address own; /* a fixed address of this node in its subnet */
	char interface[IFNAMSIZ];
	uint32_t index;	 /* of the interface */
	bool is_settled; /* it is here, and the engine knows the other nodes' connections to it */
};

/* What the kernel has counted for a socket */
struct traffic {
	uint64_t bytes_received, bytes_acknowledged;
	uint64_t bytes_written; /* by smbd, whether or not they have been sent */
	uint32_t pure_acks, segments_sent, segments_received;
	uint32_t round_trip_ms;
	uint32_t silent_ms; /* since the last data, in either direction */
	bool awaits_ack;
	/* All has been read, the last data was an answer, and the client has it */
	bool is_answered;
};

struct keepalive {
	int is_on, idle_s, interval_s, count;
};

struct flow {
	struct ctdb_connection c;     /* src is the client */
	enum forward_order route;     /* FORWARD_FORGET, FORWARD_OWN or FORWARD_OTHER */
	struct ctdb_address next_hop; /* FORWARD_OTHER */
	pid_t pid;		      /* FORWARD_OWN */
	int fd;			      /* the socket's number in that process; -1: not known */
	struct {
		LIST_ENTRY(flow) link;
		uint64_t due_ms; /* 0: none is under way */
		bool is_probing, has_sent;
		uint64_t bytes_written;	    /* when the probing began */
		uint32_t segments_received; /* when the deadline began */
		struct traffic last;
		struct keepalive smbds;
	} proof;
	struct {
		LIST_ENTRY(flow) link;
		uint64_t since_ms; /* 0: it is not held */
		unsigned int quiet_samples;
		uint64_t ended_ms; /* of the previous hold; 0: there was none */
		bool needs_idle;
		bool is_confirming; /* the next tick answers the engine */
		bool is_confirmed;  /* only the engine ends it, however late it hears of that */
		struct traffic last;
	} hold;
};

/* ---- forward_main.c ---- */

void verdict_send(const struct flow *f, enum forward_verdict verdict);

/* ---- rules.c. Changes take effect together, at the next rules_commit(). False: error says why ---- */

bool rules_open(char error[FORWARD_ERROR_SIZE]);
/* The kernel removes the tables, as it does when this process ends in any way */
void rules_close(void);
bool rules_commit(char error[FORWARD_ERROR_SIZE]);
/* Borrows the list until return */
void rules_set_places(const struct place *list, size_t n);
/* Adds or removes the flow's route */
void rules_route(const struct flow *f, bool is_wanted);
void rules_hold(const struct flow *f, bool is_held);
/* Reads the kernel's counts of the dropped requests, for rules_have_dropped() */
void rules_count_dropped(void);
/* Whether the flow's hold had dropped a request by then, or that is unknown */
bool rules_have_dropped(const struct flow *f);
/* Removes all but the forwarding of other nodes' connections */
void rules_only_forward(void);

/* ---- socket.c. 0; -ENOENT: the process or its connection is gone; -errno ---- */

/* Lets the socket send from an address that this node does not have */
int socket_unbind(struct flow *f);
int socket_traffic(struct flow *f, struct traffic *t);
/* Sets the keepalive options; *before may be NULL */
int socket_keepalive(struct flow *f, const struct keepalive *wanted, struct keepalive *before);
/* Whether the process waits for its next event, and so for nothing that a request needs */
bool process_is_idle(pid_t pid);

/* ---- proof.c and hold.c. NAME_tick() returns the time until it is due again; -1: nothing is under way ---- */

void proof_begin(struct flow *f);
void proof_end(struct flow *f);
int proof_tick(void);

void flow_hold(struct flow *f, bool needs_idle);
void hold_confirm(struct flow *f);
void flow_release(struct flow *f);
int hold_tick(void);

#endif
