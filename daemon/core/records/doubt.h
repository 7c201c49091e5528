/* SPDX-License-Identifier: GPL-3.0-or-later */
/* doubt.h: serving beside a member that is lost and not fenced yet (doc/design/doubt.md) */
#ifndef COTDB_CORE_DOUBT_H
#define COTDB_CORE_DOUBT_H

#include "pass.h"

/* The state from the moment that this node doubts a member until the generation ends */
struct doubt {
	struct pnn lost;
	uint64_t since_ms;
	struct node_set awaited; /* survivors whose DOUBT has not arrived */

	/* doubt_count.c */
	size_t bucket; /* the next bucket of the tables to count */
	struct pass pass;
	uint64_t own_records, records; /* on this node so far; on all that have finished */
	struct node_set counted;
};

/* deputy.c */
/* This lmaster is about to send that ADOPT to itself. True: it must not; ADOPT follows when the deputy knows. */
bool deputy_claim(struct core *c, const struct packet *adopt);
void deputy_claim_end(struct core *c, struct keystate *k); /* if one is open; may end k */
/* If this node is the key's lmaster, gives its deputy a trace, ahead of any later packet */
void deputy_notify(struct core *c, const struct keystate *k, uint64_t rsn);
/* The node that has to know of this node's record; CORE_UNKNOWN_PNN: none */
struct pnn deputy_of(const struct core *c, uint64_t hash);
void deputy_packet(struct core *c, struct pnn from, const struct packet *p);

/* doubt.c */
/* The key's lmaster is in doubt, and its deputy stands in */
static inline bool doubt_is_inherited(const struct core *c, uint32_t db_id, struct slice key)
{
	return c->records->doubt != NULL && slot_is_inherited(c, core_hash(db_id, key));
}
static inline bool doubt_is_agreed(const struct core *c)
{
	return c->records->doubt != NULL && c->records->doubt->awaited.n == 0;
}
/* Whether the lost lmaster may have the record of a key that is not in this node's file */
bool doubt_has_trace(struct core *c, uint32_t db_id, struct slice key);
void doubt_arrived(struct core *c, const struct packet *grant);
void doubt_packet(struct core *c, struct pnn from, const struct packet *p);
void doubt_status(const struct core *c, struct core_doubt *s);
void doubt_tick(struct core *c);
uint64_t doubt_deadline(const struct core *c);
void doubt_activate(struct core *c);
void doubt_free(struct core *c);

/* doubt_count.c; the first two only while there is a doubt */
void doubt_count_tick(struct core *c);
uint64_t doubt_count_deadline(const struct core *c);
void doubt_count_packet(struct core *c, struct pnn from, const struct packet *p);
void doubt_count_db_closed(struct core *c, const struct db *db);

#endif
