/* SPDX-License-Identifier: GPL-3.0-or-later */
/* restore_plan.h: which records `cotdb db restore` writes, so that Samba finds a whole again */
#ifndef COTDB_DB_RESTORE_PLAN_H
#define COTDB_DB_RESTORE_PLAN_H

#include "meaning.h"

struct db_args;

struct plan_step {
	struct slice key, value; /* value: empty to delete it */
	uint8_t *own;		 /* the plan's memory behind both, or NULL: they are a content's */
	bool is_for_wipe;	 /* the record does not change */
};

struct plan {
	struct plan_step *step;
	size_t n, size;
	size_t first_n; /* steps at the front, without which the database must not be served */
	size_t added, replaced, deleted;
	size_t bytes_now, bytes; /* that the records take, and will take, in the database's file */
	char **skipped;		 /* what is not restored, and why */
	size_t skipped_n;
	size_t counters_kept, mappings_kept; /* by a restore of all, although the file differs */
	enum db_kind kind;
	bool keeps_account;  /* the live machine password is newer, and stays */
	bool wipes;	     /* the steps are all records that the database will have */
	bool leaves_empty;   /* it should wipe, but the cluster has refused that */
	const char *refusal; /* why there is no plan, or NULL */
};

/* From the copy to what is served, both lent until plan_free(). With --missing only what is not
 * served, with --only what the patterns name, and what that needs; otherwise all becomes as in the
 * copy, except for what keeps an id from being given out twice, and for a newer machine password. */
void plan_make(struct plan *p, const struct db_args *a, const struct content *copy,
	       const struct content *served);
void plan_free(struct plan *p);
/* What a record takes in the database's file. value_len: without the header */
size_t plan_record_bytes(size_t key_len, size_t value_len);

#endif
