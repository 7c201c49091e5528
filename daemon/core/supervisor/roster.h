/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * roster.h: what a supervisor knows about the incarnations that other nodes run, for its engine
 * (core_started()). Pure, so that the simulator runs it.
 *
 * An engine that starts knows from disk which incarnations were active when its node last took
 * part, and receives the rest from the members that it meets. That is not enough when none of them
 * knows: the only active engine may have been started while this node's engine was down, and be cut
 * off before the new one comes. Supervisors outlive engines, so they keep the list: each sends the
 * whole of it to the group when another one comes, and its own new incarnation before that joins
 * the engines' group. A supervisor that is lost before it has sent anything counts as one unknown
 * incarnation.
 *
 * The list on disk (core_ops.persist) has to show which have ended, also while no engine runs:
 * where all nodes stop at once, no later generation does that, and the first one that starts again
 * would wait for nodes that have left in order, and have them fenced. So they are marked:
 * roster_mark().
 */
#ifndef COTDB_ROSTER_H
#define COTDB_ROSTER_H

#include "daemon/core/core.h"

#define ROSTER_MAX     128 /* incarnations */
#define ROSTER_MESSAGE (8 + (ROSTER_MAX + 1) * 12)

struct roster_ops {
	/* To every supervisor of the group, this one included */
	void (*multicast)(void *world, const void *msg, size_t len);
	/* Report to the engine, if there is one: core_started(), core_left() or core_revoked(),
	 * core_supervisor() */
	void (*started)(void *world, struct incarnation inc);
	void (*resolved)(void *world, struct incarnation inc, bool is_left);
	void (*supervisor)(void *world, struct pnn pnn, bool is_present, bool has_told);
};

struct roster {
	const struct roster_ops *ops;
	void *world;
	struct pnn pnn;
	uint64_t own_boot_id;
	bool is_own_known;	       /* leftovers are retired: no other incarnation can be here */
	bool is_engine_active;	       /* its own gate has looked after everything older */
	struct node_set present, ring; /* in the supervisors' group; in corosync's ring */
	struct node_set told;	       /* their supervisors have reported what they run */
	struct node_set left;	       /* the group, in good order: nothing is left behind */
	struct incarnation inc[ROSTER_MAX]; /* may be active */
	bool is_quiet[ROSTER_MAX]; /* came while the own engine was active: for the next one */
	size_t n;
	struct incarnation over[ROSTER_MAX]; /* the last that ended, as a ring */
	bool is_over_whole[ROSTER_MAX];	     /* ... of one that had sent all that it knew */
	size_t over_n, over_next;
	uint64_t lost; /* made-up boot ids so far */
};

void roster_init(struct roster *r, struct pnn pnn, uint64_t salt, const struct roster_ops *ops,
		 void *world);
/* The supervisor of a node leaves the group in good order: it runs nothing, and has retired what it
 * ran. roster_group() without it follows. */
void roster_leave(struct roster *r, struct pnn pnn);
/* The supervisors' group, and the nodes of corosync's ring */
void roster_group(struct roster *r, const struct pnn *pnn, size_t n);
void roster_ring(struct roster *r, const struct pnn *pnn, size_t n);
/* What ops->multicast() was given by the supervisor of a node */
int roster_message(struct roster *r, struct pnn from_pnn, struct slice msg);
/* LEFT or REVOKED was received */
void roster_over(struct roster *r, struct incarnation inc);
/* The own engine is about to start with this boot id; 0: none runs, and the files are retired */
void roster_engine(struct roster *r, uint64_t boot_id);
/* The own engine keeps this plan: an engine that is not in it can write no more */
void roster_planned(struct roster *r, const struct incarnation *plan, size_t n);
/* Report everything to a new engine */
void roster_tell(struct roster *r);
/* Marks, in a list of the incarnations that may be active, those whose LEFT or REVOKED was
 * received; whether there is a new mark. But none is made while this supervisor knows one that is
 * not in the list: that is in memory only, and a node that starts from this list alone has to meet
 * one that knows it. */
bool roster_mark(const struct roster *r, const struct incarnation *list, bool *is_over, size_t n);
/* Whether such a mark, read from disk, counts. What has ended stays so; but while its node is out
 * of sight, an incarnation may have become active beside it that is known only there. */
bool roster_is_in_sight(const struct roster *r, struct incarnation inc);
/* Whether a supervisor that is here may still send LEFT or REVOKED of one in the list */
bool roster_awaits(const struct roster *r, const struct incarnation *list, size_t n);

#endif
