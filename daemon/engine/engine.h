/* SPDX-License-Identifier: GPL-3.0-or-later */
/* engine.h: the parts of the engine, and how they reach each other. One per process. */
#ifndef COTDB_ENGINE_H
#define COTDB_ENGINE_H

#include <stdint.h>
#include <stdio.h>
#include "daemon/core/core.h"
#include "daemon/common/list.h"
#include "daemon/common/loop.h"
#include "daemon/common/options.h"
#include "daemon/common/serving.h"
#include "lib/monotonic.h"

struct store;	    /* store.h: the TDB files and the workers that wait for their locks */
struct transport;   /* transport.h: links to the other engines */
struct pair;	    /* transport_cpg.c: those over corosync */
struct cluster;	    /* cluster.h: cpg, quorum, cmap */
struct clients;	    /* client.h: the Unix socket, controls */
struct helpers;	    /* helpers.h: channels to supervisor, reclock and Pacemaker helpers */
struct space_watch; /* space.h: the room that there is */
struct addresses;   /* addresses.h: those that move with smbd */
struct connections; /* connections.h: of clients, at addresses that move */
struct events;	    /* events.h: what the journal has been told */

struct engine {
	struct loop *loop;
	struct options *options;
	struct core *core;
	struct store *store;
	struct transport *transport;
	LIST_HEAD(, pair) pairs;
	struct cluster *cluster;
	struct clients *clients;
	struct helpers *helpers;
	struct space_watch *space;
	struct addresses *addresses;
	struct connections *connections;
	struct events *events;
	struct serving_facts facts; /* from cotdb-watch */
	bool is_active_passive;	    /* by the CIB, smbd runs on one node at a time */
	uint32_t pnn;
	bool is_kept_off[CORE_MAX_NODES]; /* by pnn: the CIB never lets cotdb run there */
	uint8_t standby[CORE_MAX_NODES];  /* by pnn: enum standby, as the CIB has it */
	bool runs_smbd[CORE_MAX_NODES];	  /* by pnn: the CIB has smbd started there */
	char node_name[CORE_NAME_SIZE];
	uint64_t boot_id;
	uint32_t past_generation; /* the newest that this node knew when it started */
	int64_t start_time_us;	  /* wall clock, microseconds since 1970 */
	bool is_stopping, is_leaving, is_joined;

	/* The options as handed down, without the boot id: for the helpers' command lines; [0] is
	 * free for the program's name */
	char **child_argv;

	/* engine.c's own */
	const struct transport_ops *transport_ops;
	loop_timer tick;
	uint64_t tick_at_ms; /* when it is due, UINT64_MAX: there is none */
	bool is_flushing, has_output, has_status_changed;
	enum reason stop_reason;
	char stop_text[256];
	/* The errno with which persistent_dir last made this node decline a commit, other than for space, and when */
	int disk_error;
	uint64_t disk_error_ms;
};

/* A node as people see it, "node3(2)": its name and its pnn */
struct node_text {
	char text[CORE_NAME_SIZE + 16];
};

static inline struct node_text node_text_of(const char *name, uint32_t pnn)
{
	struct node_text label = { "unknown" };

	if (pnn != CORE_UNKNOWN_PNN)
		snprintf(label.text, sizeof(label.text), "%.*s(%u)", (int)CORE_NAME_SIZE,
			 name[0] != '\0' ? name : "unknown", pnn);
	return label;
}

static inline struct node_text engine_node(const struct engine *e, uint32_t pnn)
{
	return node_text_of(e->core != NULL ? core_node_name(e->core, pnn_of(pnn)) : "", pnn);
}

/* To be called after every event given to the core: arms the timer for its deadline, and flushes
 * what the event left for peers and clients */
void engine_after_event(struct engine *e);
/* cluster_settings() are other ones */
void engine_settings_changed(struct engine *e);
/* Takes these options in place of the old ones, with next->lines */
void engine_reload(struct engine *e, const struct options *next);
/* Joins the CPG group, once: when Pacemaker has reported its verdict about this node, which STATE
 * has to carry, or has let us wait for too long */
void engine_join(struct engine *e);
/* A clean stop: the clients are ended, the core hands its records over, and then, or when
 * drain_timeout is over, engine_stop() with that reason */
void engine_leave(struct engine *e, enum reason why, const char *text);
/* End this engine in order: leaves the loop, reports to the supervisor why, closes the clients.
 * Returns: the caller goes on unwinding; the core is given no event any more. May be called inside
 * an op. */
void engine_stop(struct engine *e, enum reason why, const char *text);

#endif
