/* SPDX-License-Identifier: GPL-3.0-or-later */
/* control_forward.h: private to control.c and control_forward.c; the public part is in control.h */
#ifndef COTDB_CONTROL_FORWARD_H
#define COTDB_CONTROL_FORWARD_H

#include "control.h"
#include "refusals.h"

struct control_state {
	uint8_t *data; /* CONTROL_DATA_SIZE: of the answer being made */

	/* control_forward.c */
	LIST_HEAD(, control_wait) waits; /* for answers from other nodes */
	uint64_t ticket;		 /* of the last one */
	uint8_t *forward;		 /* packets to other nodes */
	size_t forward_size;

	struct refusals refusals;
};

/* Forwards a client's control to another node. A client that wants an answer always gets one. */
void control_forward(struct client *cl, const struct packet_header *h, const struct req_control *m);
/* Forwards it to the other nodes that a CTDB_BROADCAST_* selects, without answers */
void control_forward_all(struct client *cl, uint32_t destnode, const struct req_control *m);
/* Ends the waits whose node is gone, and those that have timed out; with now_ms 0, only the former */
void control_forward_check(struct clients *s, uint64_t now_ms);
void control_forward_client_gone(struct clients *s, uint64_t client);
void control_forward_close(struct clients *s);
/* The boot id of a member, 0 when it is none */
uint64_t member_boot_id(struct engine *e, uint32_t pnn);

/* control.c: checks a control and calls its handler; the status. CONTROL_LATER only for a client of this node */
int32_t control_handle(struct control_request *r, struct control_answer *a);
void control_reply(struct client *cl, uint32_t reqid, int32_t status, struct slice data,
		   const char *text);
/* The same; if the status is an error, this is its cause */
void control_reply_as(struct client *cl, uint32_t reqid, enum answer_cause cause, int32_t status,
		      struct slice data, const char *text);
/* status: what other clients than Samba get */
void control_fail(struct client *cl, uint32_t reqid, enum answer_cause cause, int32_t status,
		  const char *text);

#endif
