/* SPDX-License-Identifier: GPL-3.0-or-later */
/* retry.h: see retry.c */
#ifndef COTDB_RETRY_H
#define COTDB_RETRY_H

#include "answer.h"
#include "daemon/engine/controls/control.h"

/* A request that is not answered yet */
struct retry {
	LIST_ENTRY(retry) link;
	uint32_t reqid, db_id;
	uint64_t since_ms;
	bool has_failed; /* if so, cause and text describe the last failure */
	enum answer_cause cause;
	char text[CONTROL_TEXT_SIZE];
	bool is_due;  /* no attempt is under way */
	bool is_over; /* it was answered while retries_run() held it */
	bool is_call;
	bool is_for_view; /* retry_keep_for_view() */
	uint32_t destnode;
	struct core_call call;
	struct req_control control;
	const char *name; /* of the database that it attaches, else NULL */
	uint8_t bytes[];  /* the call's key, or the control's data */
};

/* Copies a request of Samba before it can fail, unless it is kept already. name: for an attach, the name in r->data;
 * otherwise NULL. */
void retry_keep_call(struct client *cl, uint32_t reqid, const struct core_call *call);
void retry_keep_control(const struct control_request *r, uint32_t db_id, const char *name);
/* Schedules a failed request for the next second; false: it was not kept */
bool retry_later(struct client *cl, uint32_t reqid, enum answer_cause cause, const char *text);
/* The same two steps for a control of any client that needs a settled view. It is also tried again by
 * retry_view_changed(). False: it was not kept, or has waited for ControlTimeout. */
void retry_keep_for_view(struct client *cl, const struct packet_header *h,
			 const struct req_control *m);
bool retry_after_view(struct client *cl, uint32_t reqid);
void retry_view_changed(struct clients *s);
/* Forgets a request that has been answered, if it was kept */
void retry_end(struct client *cl, uint32_t reqid);
void retry_second(struct clients *s);
void retry_client_gone(struct client *cl);

#endif
