/* SPDX-License-Identifier: GPL-3.0-or-later */
/* client_world_private.h: what the files client_world*.c share */
#ifndef COTDB_CLIENT_WORLD_PRIVATE_H
#define COTDB_CLIENT_WORLD_PRIVATE_H

#include "client_world.h"
#include "daemon/common/space.h"
#include "daemon/engine/children/helpers.h"
#include "daemon/engine/engine.h"
#include "daemon/engine/store/store.h"

#define MAX_REGISTRATIONS 4096

struct registration {
	uint64_t client, srvid;
};

struct core {
	bool is_view_changing, is_peer_recovering;
	struct engine *engine;
	bool is_active, is_congested, is_peer_congested, has_node_2, is_node_2_fenced, is_frozen,
	    has_status_changed;
	uint32_t calls, generations;
	struct core_db_info db[CORE_MAX_DBS];
	size_t dbs;
	uint32_t attaching[CORE_MAX_DBS];
	size_t attachings;
	uint32_t property; /* that is on its way; 0: none */
	size_t property_of;
	uint32_t detaching, wiping; /* 0: none */
	struct registration reg[MAX_REGISTRATIONS];
	size_t regs;
	struct core_doubt doubt;
	struct core_traverse traverse; /* the last one */
	uint64_t traverse_client;
	uint32_t records_left;
	bool is_commit_hanging, is_call_refused;
	enum world_command commits; /* how they end; 0: refused */
	uint64_t committing;	    /* the client; 0: none */
	bool is_draining;
	uint64_t quorum_since_ms;

	/* What only the status reports */
	const char *folder;  /* of the databases' files */
	const char *veto;    /* against the fencing of node 2, which is then pending */
	enum core_owes owes; /* node 1 */
	enum core_phase phase;
	struct core_recovery recovery;
	struct core_floor floor; /* without a name: there is none */
	struct core_floors_status floors;
	struct space space;
	struct helper_status helper;
	struct store_stats store;
	bool is_connected; /* to node 1 */
	uint8_t links_down;
};

/* client_world.c */
extern struct options world_options;
extern const char *world_program;
extern int world_promote_error; /* errno of kernel_promote_secondaries() */

/* client_world_core.c: answers the client that has asked core_detach() or core_wipe() */
void world_detach(struct core *c);
void world_wipe(struct core *c);
/* client_world.c: the kernel has said that */
void world_address(struct engine *e, bool is_here);

#endif
