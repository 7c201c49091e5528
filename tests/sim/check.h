/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * check.h: the invariants, checked whenever a record or a view changes.
 *
 * A file counts as long as its clients could still write it: until its node has lost power or the
 * file was retired, whatever any view says.
 *   I1  who becomes owner is the only one, over all files that count
 *   I2  a hand-off raises the rsn; who becomes owner has an rsn above every copy
 *   I3  who becomes owner holds all that the clients of any file that counts made or saw; and as long
 *       as all daemons that have ended had handed over all, nothing is lost that was ever written
 *   R8  a record that the daemon deleted was empty, and does not come back with an older content
 *   I8  while a client holds a record to write it, no file that counts has a copy that can be read;
 *       a copy that is read is as the owner has the record
 *   I4  no view becomes active without quorum, and a node that learns of its loss freezes
 *   I5  no view becomes active without an incarnation that was active and whose file counts
 * I6, of persistent databases, is checked in commit.c; what was pushed, in push.c; R12, in void.c.
 */
#ifndef COTDB_SIM_CHECK_H
#define COTDB_SIM_CHECK_H

#include "daemon/core/core.h"
#include "limits.h"
#include "store.h"

/* ---- check_record.c -------------------------------------------------------------------------- */

/* The first incarnation with more writes in a than in b, or -1 */
int content_missing(const uint16_t *a, const uint16_t *b);
/* The core has written a record, or deleted it; old: what it was */
void check_put(struct sim *s, struct vengine *e, uint32_t db, uint32_t key,
	       const struct vrecord *old);
void check_del(struct sim *s, struct vengine *e, uint32_t db, uint32_t key,
	       const struct vrecord *old);
/* A client has the record that it wants to write; it reads from a copy */
void check_hold(struct sim *s, struct vclient *c);
void check_read(struct sim *s, struct vclient *c);
/* A client of e, which holds the record, writes it */
void check_write(struct sim *s, struct vengine *e, uint32_t db, uint32_t key, bool is_emptied);
/* After each event: a node that leaves announces that at once, and again in each generation */
void check_leaving(struct sim *s, struct vengine *e);
/* Whether the core does something with the chain lock that it waits for */
bool check_is_awaited(struct vengine *e, uint32_t db, uint32_t key);

/* ---- check_view.c ---------------------------------------------------------------------------- */

void check_activate(struct sim *s, struct vengine *e, uint32_t generation,
		    const struct incarnation *active, size_t n);
void check_multicast(struct sim *s, struct vengine *e, bool is_activate);
void check_freeze(struct sim *s, struct vengine *e);
/* A joiner is kept out for good: not for a lock that all nodes share */
void check_start_fails(struct sim *s, const struct vnode *n, enum reason why);

/* ---- check_evicted.c ------------------------------------------------------------------------- */

/* A node has been cut off, and nothing is on its way any more */
void check_cut_off(struct sim *s);
void check_cut_begins(struct sim *s); /* notes the reports that are older than the cut */
/* The members have agreed that this one goes */
void check_evicted(struct sim *s, struct vengine *e);

/* ---- check_whole.c: if not, why says what is missing ----------------------------------------- */

/* All are active in one generation */
bool check_is_whole(struct sim *s, const char **why);
/* As whole as it can be while links are blocked: who is not active is kept out for that */
bool check_is_whole_but_cut(struct sim *s, const char **why);
/* All but a set of nodes are active in a generation without those */
bool check_is_whole_but(struct sim *s, uint32_t out, const char **why);
/* Somebody owns each record of which there are copies */
bool check_is_owned(struct sim *s, const char **why);
/* No file has anything left of the records that are empty */
bool check_is_vacuumed(struct sim *s, uint32_t dbs, const char **why);
/* Every node knows what the databases have become */
void check_properties(struct sim *s);

#endif
