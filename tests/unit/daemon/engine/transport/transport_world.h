/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * transport_world.h: two transports in one process, each with a fake core that counts what it is
 * given, and has packets of many lengths to send.
 */
#ifndef COTDB_TRANSPORT_WORLD_H
#define COTDB_TRANSPORT_WORLD_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <cmocka.h>
#include "daemon/engine/cluster/cluster_private.h"
#include "daemon/engine/transport/transport.h"

enum { WAIT_MS = 10000, PACKETS = 3000 };

struct core {
	struct engine *engine;
	uint32_t peer;
	unsigned int ups, downs;
	bool is_up;
	uint64_t peer_received, own_received;
	uint64_t expected_boot_id;
	/* input */
	uint32_t next_in;
	size_t packets, bytes;
	bool is_holding;
	unsigned int holds;
	bool is_refusing;
	/* output: packets are made when they are asked for */
	uint8_t *out;
	size_t out_len, out_sent;
};

struct node {
	struct engine engine;
	struct options options;
	struct core core;
	struct core_peer self;
};

struct world {
	struct loop *loop;
	struct node node[2];
	struct cluster_node listed[2];
	struct cluster cluster;
	uint64_t wait_ms, deadline_ms;
	size_t received; /* packets, by both nodes, when the deadline was set */
	bool (*is_done)(struct world *w);
	bool has_timed_out;
};

int world_open(void **state, const struct transport_ops *ops, const bool encrypts[2]);
int world_close(void **state);
/* The peer is known from now on; NULL: no more */
void tell(struct world *w, int who, const struct core_peer *about);
void introduce(struct world *w);
/* So many packets are to be sent */
void core_fill(struct core *c, uint32_t packets);
/* False: it has not come within ms. Each packet that arrives restarts that time, so a slow transfer is no failure. */
bool run_for(struct world *w, bool (*is_done)(struct world *w), uint64_t ms);
bool both_up(struct world *w);
bool never(struct world *w);
bool all_received(struct world *w);

#endif
