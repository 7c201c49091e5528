/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * cold_start.h: which floors a generation starts from, and which nodes it has to wait for (I9; doc/design/floors.md).
 *
 * cold_start_choose() is a function of its argument alone, so all members of a view get the same result. Each rule has
 * its story in tests/unit/daemon/core/cold_start/.
 */
#ifndef COTDB_CORE_COLD_START_H
#define COTDB_CORE_COLD_START_H

#include "floor.h"

struct cold_start {
	/* The members with their tables and replicas, which of them are planned, and whether an admin has opened the gate */
	const struct view *view;
	uint32_t generation;		   /* of the plan */
	const struct floor_table *witness; /* NULL: the leader has not read one */
	bool can_witness;		   /* the leader's filesystem has extended attributes */
	struct node_set servers;	   /* the nodes that may have a replica */
};

enum floor_source {
	FLOORS_OF_ACTIVE,	 /* a member is active, so this is no cold start */
	FLOORS_OF_WITNESS,	 /* completed by later tables */
	FLOORS_OF_NEWEST_TABLES, /* there has never been a witness */
	FLOORS_OF_ALL_TABLES,	 /* the witness is lost, or out of date */
};

struct cold_start_choice {
	/* For the gate; these do not depend on who is planned */
	struct node_set awaited;
	/* The plan's has to be higher, so that its table and its commits are the newest */
	uint32_t least_generation;
	bool is_new; /* no joiner has a replica, or was ever in a plan */
	bool is_witness_good;
	bool lacks_witness; /* there has been one, and the leader's does not prove the floors */

	/* For the plan */
	struct floor_table *floors; /* the caller frees them */
	enum floor_source source;
	bool
	    counts_kept_out; /* a member that is kept out may have acknowledged commits above the floors */
	bool is_loss;	     /* the gate was opened without nodes that may have data */
};

struct cold_start_choice cold_start_choose(const struct cold_start *in);

/* ---- for its own files ---- */

/* What the members' tables and the witness say together */
struct survey {
	const struct floor_table *newest; /* of the members' tables that count; never NULL */
	bool has_witness;		  /* there has been one */
	bool is_witness_good;		  /* it has a table, and no member knows that to be old */
	bool is_witness_proof;		  /* it is good, and no member may know another one */
};

/* An empty table if the member has sent none */
const struct floor_table *member_table(const struct member *m);
/* The generation of a replica that was written after the member's table was last saved; 0: the table is not behind */
uint32_t member_past_table(const struct member *m);

/* cold_start_await.c */
bool joiners_remember(const struct view *v);
bool joiners_know_databases(const struct cold_start *in); /* the witness has to be good */
struct node_set cold_start_await(const struct cold_start *in, const struct survey *s);

/* cold_start_floors.c */
struct floor_table *cold_start_floors(const struct cold_start *in, const struct survey *s,
				      enum floor_source source);

#endif
