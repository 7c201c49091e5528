/* SPDX-License-Identifier: GPL-3.0-or-later */
/* restore_plan.h: which records `cotdb db restore` writes, so that Samba finds a consistent database */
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
	/* Space that the records take, and will take, in the database's file */
	size_t bytes_now, bytes;
	char **skipped; /* what is not restored, and why */
	size_t skipped_n;
	size_t counters_kept, mappings_kept; /* by a restore of all, although the file differs */
	enum db_kind kind;
	bool keeps_account;  /* the live machine password is newer, and stays */
	bool wipes;	     /* the steps are all records that the database will have */
	bool leaves_empty;   /* it should wipe, but the cluster has refused that */
	const char *refusal; /* why there is no plan, or NULL */
};

/* Plans a restore from the copy into the live database, and borrows both until plan_free(). --missing selects the
 * records that the database lacks, and --only those that the patterns name, with the records that they need. Otherwise
 * the database becomes equal to the copy, except for what keeps an id from being given out twice, and for a newer
 * machine password. */
void plan_make(struct plan *p, const struct db_args *a, const struct content *copy,
	       const struct content *served);
void plan_free(struct plan *p);
/* The space that a record takes in the database's file. value_len: without the header */
size_t plan_record_bytes(size_t key_len, size_t value_len);

#endif
