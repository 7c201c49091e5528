/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * parts.h: how a part of the core calls those in higher layers (base.h), which it does not know: it reports here
 * what has happened, and the table in parts.c says which parts are called.
 */
#ifndef COTDB_CORE_PARTS_H
#define COTDB_CORE_PARTS_H

#include <stddef.h>
#include <stdint.h>
#include "pnn.h"

struct core;
struct cursor;
struct db;
struct member;
struct packet;
struct writer;

void parts_gather(
    struct core *c); /* a view begins: what was being agreed on in the last one is void */
bool parts_settle(struct core *c); /* all STATE is in; false: its databases do not permit a plan */
void parts_state_in(struct core *c); /* ... and the plan is made */
void parts_promise(struct core *c);  /* ACTIVATE was delivered */
bool parts_activate(struct core *c); /* the generation has begun; false: this node retires */
void parts_swept(struct core *c);    /* every member has reported its records */
void parts_pushed(struct core *c);   /* a push is through */
void parts_lock_helper_ended(struct core *c);
void parts_lock_taken(struct core *c);
void parts_db_opened(struct core *c, struct db *db);
void parts_db_closed(struct core *c, const struct db *db); /* it is about to be, for ever */
void parts_client_gone(struct core *c, uint64_t client);
void parts_tick(struct core *c);
uint64_t parts_deadline(const struct core *c);
void parts_free(struct core *c);

/* Questions to a higher layer */
struct pnn parts_member(const struct core *c,
			size_t i); /* of the view; CORE_UNKNOWN_PNN after the last */
bool parts_leader_may_yield(const struct core *c);	    /* as the leader, and lose no commit */
bool parts_data_gate(struct core *c, bool are_others_open); /* the members know the floors */
/* 0: clients may use it; -EINPROGRESS: its content is being fetched; -EUCLEAN: no member has one */
int parts_attach_status(const struct db *db);

/* A kind of multicast message. read() parses what follows the type and the view's name; 0 or -EBADMSG */
struct mcast_kind {
	bool is_of_view; /* names its view, and counts in no other */
	int (*read)(struct core *c, struct member *from, uint8_t type, struct cursor *s);
};
const struct mcast_kind *parts_mcast(uint8_t type); /* NULL: there is none */
/* What STATE reports about databases, and what is sent before it */
bool parts_history(struct core *c); /* true: a HOLDING was sent */
size_t parts_state_size(const struct core *c);
void parts_state_write(const struct core *c, struct writer *w);
int parts_state_read(struct member *m, struct cursor *s);

/* Passes a packet to the function that packet.def names */
void parts_packet(struct core *c, struct pnn from, const struct packet *p);
bool parts_has_db(const struct core *c, uint32_t db_id);
bool parts_is_past(const struct core *c,
		   const struct packet *p); /* it is about a database that was detached */

#endif
