/* SPDX-License-Identifier: GPL-3.0-or-later */
/* core_commits.h: commits and transfers of persistent and replicated databases */
#ifndef COTDB_CORE_COMMITS_H
#define COTDB_CORE_COMMITS_H

#include "core_types.h"
#include "lib/protocol.h"

/* CTDB's statuses of a commit: too large ever to be stored; refused; not begun in time; interrupted by a view
 * change, after which the client's file shows whether it was stored */
enum {
	COMMIT_TOO_LARGE = CTDB_COMMIT_TOO_LARGE,
	COMMIT_REFUSED = -1,
	COMMIT_TIMED_OUT = 1,
	COMMIT_VIEW_CHANGED = 2
};
/* The sequence number that these records set, and the rsn of its record. 0 or -EBADMSG */
int core_commit_read(struct slice records, uint32_t db_id, uint64_t *seq, uint64_t *seq_rsn);
/* records: a rec_buffer, including its db_id and trailing padding. Ends with ops->committed,
 * perhaps before it returns. */
void core_commit(struct core *c, uint64_t client, uint32_t reqid, uint32_t db_id,
		 struct slice records);
/* The same, but the records replace the whole database. Their sequence number is only a lower bound. The new number
 * is at least 2 above the old one, so that a client with a concurrent commit does not find the number that it would
 * have set, and mistake that for its own success. */
void core_replace(struct core *c, uint64_t client, uint32_t reqid, uint32_t db_id,
		  struct slice records);
/* The same, only for a database that is lost. 0; -EEXIST: a member has a good copy, and nothing follows */
int core_replace_lost(struct core *c, uint64_t client, uint32_t reqid, uint32_t db_id,
		      struct slice records);
/* rc: 0, -EEXIST: a newer record is there, -EFBIG: the file cannot grow any more, or another -errno */
void core_commit_checked(struct core *c, uint32_t db_id, uint64_t ticket, int rc);
void core_commit_applied(struct core *c, uint32_t db_id, uint64_t ticket, int rc);
bool core_transfer_is_wanted(const struct core *c, uint64_t cookie);
/* -ESTALE: the transfer is no longer wanted. The last part may be empty. */
int core_transfer_part(struct core *c, uint32_t db_id, struct pnn to_pnn, uint64_t cookie,
		       struct slice part, bool is_last);
/* Reports that this many received bytes have left memory */
void core_transfer_taken(struct core *c, uint32_t db_id, uint64_t cookie, uint64_t bytes);
void core_transfer_prepared(struct core *c, uint32_t db_id, uint64_t cookie);
void core_transfer_written(struct core *c, uint32_t db_id, uint64_t cookie, int rc);

#endif
