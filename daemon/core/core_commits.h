/* SPDX-License-Identifier: GPL-3.0-or-later */
/* core_commits.h: databases of which every node has all */
#ifndef COTDB_CORE_COMMITS_H
#define COTDB_CORE_COMMITS_H

#include "core_types.h"
#include "lib/protocol.h"

/* CTDB's status of a commit: can never be stored; was not possible; not begun in time; ended by a change of the view, the
 * client's file tells whether it has happened */
enum {
	COMMIT_TOO_LARGE = CTDB_COMMIT_TOO_LARGE,
	COMMIT_REFUSED = -1,
	COMMIT_TIMED_OUT = 1,
	COMMIT_VIEW_CHANGED = 2
};
/* The sequence number that these records set, and the rsn of its record. 0 or -EBADMSG */
int core_commit_read(struct slice records, uint32_t db_id, uint64_t *seq, uint64_t *seq_rsn);
/* records: a rec_buffer, its db_id and padding behind it included. Ends with ops->committed,
 * perhaps before it returns. */
void core_commit(struct core *c, uint64_t client, uint32_t reqid, uint32_t db_id,
		 struct slice records);
/* The same, for the whole content: the records, of whose sequence number only is taken that it is not
 * below, replace all that is there. The new number is 2 above the old one at least: a client that
 * has begun a commit meanwhile does not find the number that it would have set, which it would take
 * for its own success. */
void core_replace(struct core *c, uint64_t client, uint32_t reqid, uint32_t db_id,
		  struct slice records);
/* The same, only for a database that is lost. 0; -EEXIST: a member has a good copy, and nothing follows */
int core_replace_lost(struct core *c, uint64_t client, uint32_t reqid, uint32_t db_id,
		      struct slice records);
/* rc: 0, -EEXIST: a newer record is there, -EFBIG: the file cannot grow any more, or another -errno */
void core_commit_checked(struct core *c, uint32_t db_id, uint64_t ticket, int rc);
void core_commit_applied(struct core *c, uint32_t db_id, uint64_t ticket, int rc);
bool core_transfer_is_wanted(const struct core *c, uint64_t cookie);
/* -ESTALE: it is not wanted any more. The last part may be empty. */
int core_transfer_part(struct core *c, uint32_t db_id, struct pnn to_pnn, uint64_t cookie,
		       struct slice part, bool is_last);
/* So many bytes of what was received take no memory any more */
void core_transfer_taken(struct core *c, uint32_t db_id, uint64_t cookie, uint64_t bytes);
void core_transfer_prepared(struct core *c, uint32_t db_id, uint64_t cookie);
void core_transfer_written(struct core *c, uint32_t db_id, uint64_t cookie, int rc);

#endif
