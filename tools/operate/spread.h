/* SPDX-License-Identifier: GPL-3.0-or-later */
/* spread.h: where the service addresses are, and where they should go. A spread borrows from the cluster's state. */
#ifndef COTDB_SPREAD_H
#define COTDB_SPREAD_H

#include "operate.h"

/* An address, or a group with addresses */
struct unit {
	const struct cib_primitive *first; /* of its addresses */
	const size_t *subnets;		   /* of each address */
	size_t n_addresses;
	uint64_t n_reset, n_kept; /* the connections of all its addresses, at a move */
	size_t from, to;	  /* nodes of the CIB; the same until it is planned to move */
	size_t accepted;	  /* the last `to` that the scheduler has agreed to */
	bool has_followers;	  /* outside its group */
};

struct spread {
	struct operation *o;
	const struct cib *cib;
	struct unit *units;
	size_t n_units;
	struct unit **unit_of; /* by primitive */
	size_t *subnets;       /* by running address */
	size_t n_subnets;
	/* By subnet and node: the addresses after the planned moves. A further row has each node's total. */
	long *load;
	bool *is_server;  /* by node: it may give and take addresses */
	bool *is_refused; /* by unit and node */
	bool spares_clients;

	/* Set only by spread_vacate() */
	const struct cib_node *leaving;
	const struct hold *ban;
	const struct transition *unsteered; /* of the ban alone */
	json *pending;
};

/* is_server() says whether a node that runs smbd may give and take addresses. The caller ends *s with spread_end(). */
void spread_read(struct operation *o, struct spread *s,
		 bool (*is_server)(struct operation *o, const struct cib_node *n));
void spread_end(struct spread *s);
bool spread_is_even(const struct spread *s);
/* Rules out the moves that would reset a connection, or restart another resource. */
void spread_spare(struct spread *s);
/* Plans the moves that make the spread even. */
int spread_plan(struct spread *s);
/* Plans only the moves off a node that the hold bans; without one, they have to last by themselves. They avoid the nodes
 * that are named in pending, if they can. */
int spread_vacate(struct spread *s, const struct cib_node *n, const struct hold *ban,
		  json *pending);
/* Adds a constraint for each planned move. */
void spread_hold(const struct spread *s, struct hold *h);
/* Whether the forecast has the resource elsewhere than the plan, or stops it without need. is_after: the forecast begins
 * after the moves. */
bool spread_deviates(const struct spread *s, const struct transition *f,
		     const struct cib_primitive *p, bool is_after);
/* The resource's unit; NULL unless that is planned to move */
struct unit *unit_moving(const struct spread *s, const struct cib_primitive *p);
/* Whether p moves with the address, and is no service address itself */
bool is_companion(const struct spread *s, const struct cib_primitive *p,
		  const struct cib_primitive *address);

/* ---- spread_run.c: the planned moves, as a list of JSON ---- */

/* Prints the moves and whom they hurt, and adds them to the list. */
void spread_print(const struct spread *s, json *moves);
/* Begins the hold, and with it the moves. The spread may be invalid afterwards. */
int spread_begin(const struct spread *s, struct hold *h);
/* A goal: each address is where its move has led */
bool have_moved(struct operation *o, const void *moves, struct verdict *v);

#endif
