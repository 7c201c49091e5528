/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * transport_pair.h: the packets of one pair of nodes over corosync's CPG. transport_cpg.c decides whether a peer is
 * reached this way or by TCP.
 *
 * Each pair has a group of its own, so each message is meant for the other member. Messages, all
 * integers in the host's byte order:
 *
 *   HELLO  u32 1, u32 version, u64 boot id, u64 boot id of the receiver, u64 link, u64 answers,
 *          u64 received
 *   DATA   u32 2, u32 number, u64 link, u64 taken, packets or a part of one
 *
 * The lower pnn begins with a HELLO, the other one answers; from then on both send. link: a random
 * number that the receiver of DATA has chosen in its HELLO; what bears another one was sent before
 * that, and is dropped. answers: the link of the HELLO that is answered. A link of 0 asks the lower
 * one to begin. received: as in the handshake over TCP. number: counts the messages of a link, from
 * 0. taken: how much the sender has read (PAIR_COST).
 */
#ifndef COTDB_TRANSPORT_PAIR_H
#define COTDB_TRANSPORT_PAIR_H

#include "daemon/common/list.h"
#include "daemon/engine/cluster/cluster_private.h"
#include "transport.h"

enum {
	PAIR_VERSION = 1,
	PAIR_HELLO_LEN = 4 + 4 + 5 * 8,
	PAIR_DATA_LEN = 4 + 4 + 8 + 8,
	/* A message that fits one frame of corosync's (64 KiB with knet), whatever stands before it */
	PAIR_MESSAGE = 60 * 1024,
	/* An upper bound for a message's overhead in corosync's queues */
	PAIR_COST = 256,
	/* Once a process has left 1 MiB unread (IPC_REQUEST_SIZE in corosync's lib/util.h), corosync
	 * keeps the rest in its own memory, without a bound (msg_send_or_queue() in exec/ipc_glue.c).
	 * Both what comes and what a member has sent itself have to be read. */
	PAIR_WINDOW = 384 * 1024,
	/* The limit on own messages that corosync has not sent yet. More would only wait, and can be sent as one later.
	 * (With hundreds libqb spins until corosync has seen them.) */
	PAIR_MESSAGES = 16,
};

struct pair_hello {
	uint32_t version;
	uint64_t boot_id, to_boot_id, link, answers, received;
};

enum pair_state {
	PAIR_DOWN,
	PAIR_GREETED, /* the lower node awaits an answer */
	PAIR_UP,
};

struct pair {
	struct engine *engine;
	LIST_ENTRY(pair) entry; /* in engine->pairs */
	uint32_t pnn;		/* the other's */
	/* transport_cpg.c */
	struct cpg_members members;
	bool is_joined;
	bool is_there; /* the other's engine is in the group */
	bool is_tcp;   /* the peer is reached by TCP */
	bool is_woken, is_resumed;
	struct core_peer known; /* boot id 0: the core knows none */

	cpg_handle_t cpg; /* 0: none */
	int fd;
	bool is_retry_armed;
	loop_timer retry_timer;

	enum pair_state state;
	uint64_t link;		 /* chosen here */
	struct pair_hello hello; /* the last one that came; version 0: none, or it is answered */
	uint64_t peer_link;
	/* out: messages, and bytes with PAIR_COST */
	uint32_t sent_n, delivered_n; /* delivered: back to their sender, as to the peer */
	uint64_t sent, peer_taken;
	bool is_full; /* the core has more */
	/* in */
	uint32_t received_n;
	uint64_t received, taken, taken_reported;
	uint8_t *buf; /* what is held, or the beginning of a packet */
	size_t size, start, end;
	bool is_held;
};

/* A message of the group has come */
void pair_delivered(struct pair *p, uint32_t nodeid, struct slice message);
/* Greets a peer that is known and in the group, or answers its greeting. is_again: also asks the peer for a missing
 * greeting. */
void pair_begin(struct pair *p, bool is_again);
/* Takes the link down, and informs the core */
void pair_end(struct pair *p);
/* Offers a held packet again */
void pair_resume(struct pair *p);
/* Sends what the core has for this peer */
void pair_output(struct pair *p);

/* transport_cpg.c: stops using TCP for this peer */
void pair_leave_tcp(struct pair *p);
/* Schedules the pair for the next flush */
void pair_wake(struct pair *p);
/* The same after a pause; replaces an earlier timer */
void pair_retry_later(struct pair *p, uint32_t ms);
void pair_retry_cancel(struct pair *p);

#endif
