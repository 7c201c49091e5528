/* SPDX-License-Identifier: GPL-3.0-or-later */
/* client_world.h: see client_world.c */
#ifndef COTDB_CLIENT_WORLD_H
#define COTDB_CLIENT_WORLD_H

#define WORLD_COMMAND 0xAE00000000000001ULL
enum world_command {
	WORLD_ACTIVE = 1,
	WORLD_INACTIVE,
	WORLD_NODE_2_GONE,
	WORLD_NODE_2_BACK,
	WORLD_NODE_2_FENCED,
	WORLD_FROZEN,
	WORLD_NOT_FROZEN,
	WORLD_CONGESTED,
	WORLD_NOT_CONGESTED,
	WORLD_NODE_2_CONGESTED,
	WORLD_NODE_2_NOT_CONGESTED,
	WORLD_NEW_GENERATION,
	WORLD_VIEW_CHANGES,  /* until the next WORLD_NEW_GENERATION */
	WORLD_PEER_RECOVERS, /* and so refuses the next detach */
	WORLD_COMMITS_HANG,  /* the next one does not end before WORLD_COMMITS_END */
	WORLD_COMMITS_END,
	WORLD_COMMITS_SUCCEED, /* from now on; at first they are refused */
	WORLD_COMMITS_TIME_OUT,
	WORLD_COMMITS_SETTLE,	 /* they are stored, and the view changes */
	WORLD_COMMITS_OVERTAKEN, /* they are refused, and the sequence number rises by one each time */
	WORLD_CALLS_REFUSED,	 /* by the owner of the record */
	WORLD_CALLS_SERVED,
	WORLD_LOST,	    /* no node has a good file of any database */
	WORLD_ADDRESS_HERE, /* WORLD_ADDRESS, which moves, is on this node */
	WORLD_ADDRESS_GONE,
	WORLD_LEAVE,	      /* the supervisor wants the engine to end */
	WORLD_CTDB_MOVES,     /* the option */
	WORLD_CTDB_ASKS,      /* from now on the clients' program is the ctdb command */
	WORLD_NODE_2_STANDBY, /* by an admin */
	WORLD_NO_QUORUM,      /* for long, and found.tdb, which is empty, is on this node's disk */
	WORLD_DOUBT,	      /* of node 2, for which 1204 records wait */
	WORLD_SMBSTATUS_ASKS,
};

#define WORLD_ADDRESS "192.0.2.210"

/* Of the databases' files, which there are none of */
#define WORLD_FOLDER "/nowhere/in/a/folder/of/some/length/as/they/may/be/chosen/by/an/admin"
/* How many records a traverse of the first database tells, of 1 KiB each */
#define WORLD_RECORDS 4096U

struct engine;

/* NULL, and what is wrong in *error (-errno). One at a time. */
struct engine *world_open(const char *path, bool is_active, int *error);
void world_close(struct engine *e);

/* Serves on that socket until SIGTERM; closes ready_fd (if >= 0) when it listens. Returns a
 * positive errno if it cannot begin. */
int world_serve(const char *path, bool is_active, int ready_fd);

#endif
