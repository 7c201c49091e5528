/* SPDX-License-Identifier: GPL-3.0-or-later */
/* restore_lost.h: restores a database that is not served, because no active node has its newest version */
#ifndef COTDB_DB_RESTORE_LOST_H
#define COTDB_DB_RESTORE_LOST_H

#include "restore_plan.h"
#include "source.h"

/* How far c's sequence number is below that of its database's missing or given-up version; 0 if there is none */
uint64_t lost_commits(struct json_object *status, const struct content *c);

/* The other functions return 0, or the exit code of the reported error. */

/* Refuses if a node has changes or ids that the restore of s->content would drop unasked. Sets *commits to
 * lost_commits(). */
int lost_check(struct tool *t, struct cotdb *h, const struct db_args *a, const struct db_source *s,
	       uint64_t *commits);
/* Replaces all records of c->database with these in one commit, so that it is served again */
int lost_replace(struct tool *t, struct cotdb *h, const struct content *c);
/* The same with only the plan's first steps, and marked as partial */
int lost_begin(struct tool *t, struct cotdb *h, const struct db_source *s, const struct plan *p);

#endif
