/* SPDX-License-Identifier: GPL-3.0-or-later */
/* drain.h: what drain.c, drain_ask.c and drain_pass.c share, and what the rest of the core calls in them */
#ifndef COTDB_CORE_DRAIN_H
#define COTDB_CORE_DRAIN_H

#include "pass.h"

/* This node's drain; that of a peer is in struct node */
enum drain_mode {
	DRAIN_OFF,     /* the node keeps its records */
	DRAIN_STAYING, /* it hands them over, and stays in the cluster */
	DRAIN_LEAVING, /* it hands them over, and then exits */
	DRAIN_SHORT,   /* it has reported that it is short of space; nothing is handed over yet */
};
enum drain_pass_state {
	DRAIN_PASS_RESTS,  /* between two passes */
	DRAIN_PASS_UNSURE, /* a pass is under way, and records may still arrive */
	DRAIN_PASS_SURE,   /* this pass began when nothing more could arrive */
	DRAIN_PASS_CLEAN,  /* such a pass has found nothing */
};
struct drain {
	struct fsm mode;	     /* enum drain_mode */
	uint64_t begin_ms, until_ms; /* leaving: then it ends as it is */

	/* PACKET_DRAIN: the last one, and the nodes that have not answered yet */
	bool has_asked; /* in this generation */
	uint64_t ticket;
	struct node_set awaited;
	uint64_t asked_handoffs; /* of this node's hand-offs, those that were sent before */

	/* drain_pass.c */
	struct fsm pass_fsm; /* enum drain_pass_state */
	struct pass pass;
	bool is_empty;	       /* the last that has ended has found nothing */
	uint64_t found, given; /* in this pass */
	uint64_t locked, pending, homeless, unread;
	uint64_t passes, left; /* those that have ended; what the last one has left here */
	uint64_t total;	       /* given since it began */
};

/* ---- drain.c ---- */

void drain_activate(struct core *c);
void drain_tick(struct core *c);
uint64_t drain_deadline(const struct core *c);
void drain_free(struct core *c);
/* This node is about to go: nothing may come to it */
static inline bool drain_is_leaving(const struct core *c)
{
	return c->records->drain != NULL && c->records->drain->mode.state == DRAIN_LEAVING;
}

/* ---- drain_ask.c ---- */

void drain_ask(struct core *c);	       /* all members, which are to answer */
void drain_answer_all(struct core *c); /* those that have asked, if drain_is_settled() */
/* PACKET_DRAIN and PACKET_DRAINED */
void drain_packet(struct core *c, struct pnn from, const struct packet *p);
uint64_t drain_handoffs(const struct core *c); /* how many there were */
/* Whatever this node is to store, or to have stored by others as an lmaster, is stored or on its way */
bool drain_is_settled(const struct core *c);
bool drain_is_sure(const struct core *c); /* nothing can come to this node any more */

/* ---- drain_pass.c ---- */

void drain_pass_go_on(struct core *c);
void drain_pass_activate(struct core *c);
void drain_db_closed(struct core *c, const struct db *db);
/* A record was given away because a pass has asked for that */
void drain_given(struct core *c);
/* Whether a record may go to that node */
bool drain_is_target(const struct core *c, struct pnn pnn);
/* Whether there is any such node, with a link or without */
bool drain_has_heir(const struct core *c);

#endif
