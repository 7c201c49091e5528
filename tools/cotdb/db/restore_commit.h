/* SPDX-License-Identifier: GPL-3.0-or-later */
/* restore_commit.h: stores what a restore has planned: in one commit, or in several if one cannot hold it */
#ifndef COTDB_DB_RESTORE_COMMIT_H
#define COTDB_DB_RESTORE_COMMIT_H

#include "restore_plan.h"
#include "lib/cotdb.h"

struct restore_commit {
	struct cotdb_transaction *transaction;
	const char *source; /* what has to be restored again after an interruption */
	bool is_partial;    /* an interrupted restore has left the database partial */
	bool makes_whole;   /* this restores all records, which finishes any other restore */
	bool is_repeat;	    /* this repeats the interrupted restore */
	void (*progress)(void *arg, size_t done); /* after each of several commits */
	void *arg;
	/* The result */
	size_t done;	 /* steps that are on all nodes */
	bool is_unknown; /* the daemon did not say whether more steps are done */
	struct cotdb_reply reply;
};

/* Returns 0, or an error of cotdb_transaction_store() or _commit(). If the wipe is too large, it is dropped from the
 * plan. */
int restore_commit(struct restore_commit *c, struct plan *p);

/* More bytes of records than this go in parts */
#define RESTORE_COMMIT_BYTES (60U << 20)
/* The same limit for a plan that wipes, because between its parts Samba would miss records that do not even change */
#define RESTORE_WIPE_BYTES (250U << 20)

struct writer;
/* Encodes all records as a DB_REPLACE request. Returns 0, -ENOMEM or -EMSGSIZE. */
int restore_encode_whole(const struct content *c, uint32_t db_id, struct writer *w);

#endif
