/* SPDX-License-Identifier: GPL-3.0-or-later */
/* restore_commit.h: stores what a restore has planned: in one commit, or in several if one cannot hold it */
#ifndef COTDB_DB_RESTORE_COMMIT_H
#define COTDB_DB_RESTORE_COMMIT_H

#include "restore_plan.h"
#include "lib/cotdb.h"

struct restore_commit {
	struct cotdb_transaction *transaction;
	const char *source; /* what has to be restored again after an interruption */
	bool is_partial;    /* the database is, from a restore that was interrupted */
	bool makes_whole;   /* this one is of all records, which finishes any other */
	bool is_repeat;	    /* it is the one that was interrupted */
	void (*progress)(void *arg, size_t done); /* after each of several commits */
	void *arg;
	/* the answer */
	size_t done;	 /* steps that are on all nodes */
	bool is_unknown; /* the daemon did not say whether more are */
	struct cotdb_reply reply;
};

/* 0, or as cotdb_transaction_store() and _commit() answer. A plan whose wipe is too large becomes one without. */
int restore_commit(struct restore_commit *c, struct plan *p);

/* More bytes of records than this go in parts */
#define RESTORE_COMMIT_BYTES (60U << 20) /* releases 0.1 and 0.2 take 64 MiB */
/* The same for a plan that wipes, because between its parts Samba would miss records that do not even change */
#define RESTORE_WIPE_BYTES (250U << 20)

struct writer;
/* All records as the request of DB_REPLACE. 0, -ENOMEM or -EMSGSIZE */
int restore_encode_whole(const struct content *c, uint32_t db_id, struct writer *w);

#endif
