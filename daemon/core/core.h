/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * core.h: what cotdb is. One struct core is one node: views, gates, migration, recovery, messages.
 *
 * Pure: no descriptor, clock, random number or library of the world in here. The world calls the
 * core_*() events below, one at a time, and the core answers by calling struct core_ops. The world
 * must not call back into the core from inside an op (the store's ops excepted, which are plain
 * functions that return their answer): an op only queues work. So the same code runs as N virtual
 * nodes in one process (tests/sim) and in the engine (daemon/engine).
 *
 * Nodes are named by pnn here (pnn.h); the world translates. One run of a daemon is
 * an incarnation: pnn and boot id. A boot id is never 0 and never used twice.
 */
#ifndef COTDB_CORE_H
#define COTDB_CORE_H

#include "core_commits.h"
#include "core_floors.h"
#include "core_membership.h"
#include "core_ops.h"
#include "core_peers.h"
#include "core_records.h"
#include "core_restore.h"
#include "core_status.h"
#include "core_types.h"

/* For records that travel as differences (wire/delta.h). All nodes need the same. */
struct core_delta_limits {
	uint32_t min_bytes;   /* of a packet; 0: all three are the usual */
	uint32_t total_bytes; /* that a node keeps of what it has sent */
	uint32_t idle_ms;     /* for which a connection keeps them without sending another */
};

struct core_config {
	struct incarnation self;
	char node_name[CORE_NAME_SIZE];
	char address[CORE_NAME_SIZE];
	uint16_t port;
	uint8_t key[CORE_KEY_SIZE];
	uint8_t table_key[CORE_TABLE_KEY_SIZE]; /* random, and never sent (location_table.c) */
	bool has_lock;				/* a recovery lock is configured */
	bool has_witness;			/* ... and is a file, which can keep the floors */
	/* As options and corosync's configuration say; core_fencing_rules() decides what comes of it */
	bool allow_unfenced; /* departed nodes are taken for fenced */
	bool fences_at_once; /* a lost node's fencing is asked for now, not after fence_grace */
	bool has_two_node; /* both of two nodes have quorum when they are cut off from each other */
	uint32_t
	    round_ms; /* that the nodes share which want the same record (turn.c); 0: no turns */
	uint32_t share_modes_db_id; /* of Samba's locking.tdb */
	uint32_t probe_bytes;	    /* the padding of a link's probe (probe.c); 0: none */
	uint32_t part_bytes;	    /* of a commit in one packet (commit.c); 0: the usual */
	uint32_t nodes;		    /* in corosync's nodelist, whatever runs there; 0: not known */
	uint32_t state_timeout_ms, peer_timeout_ms, lock_timeout_ms, fence_grace_ms,
	    revoke_timeout_ms;
	uint32_t recover_pause_ms; /* between recoveries that are only asked for: core_recover() */
	struct core_delta_limits delta;
	struct core_past
	    past; /* what persist() was last given; all 0 on a first start. Borrowed until return */
};

/* Takes nothing; ops and world are borrowed until core_free() */
struct core *core_new(const struct core_config *config, const struct core_ops *ops, void *world);
void core_free(struct core *c);

/* Takes the five time-outs of that configuration, and nothing else. A wait that has begun may keep its old end. */
void core_timeouts(struct core *c, const struct core_config *config);

/* Time. The world calls core_tick() at or after core_deadline_ms() (absolute, UINT64_MAX: none). */
void core_tick(struct core *c);
uint64_t core_deadline_ms(const struct core *c);

#endif
