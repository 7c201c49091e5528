/* SPDX-License-Identifier: GPL-3.0-or-later */
/* commit_whole.c: how a commit that replaces all records begins. From then on it is like any other (commit.c). */
#include <errno.h>
#include "replica.h"
#include "lib/payload.h"

/* Copies the records into m, with the new version's sequence number */
static int whole_take(struct core *c, struct commit *m, struct slice records)
{
	/* A client whose commit is overtaken would mistake the highest number + 1 for its own */
	uint64_t seq, least = choose_highest_seq(c, db_get(c, m->db_id)) + 2;
	size_t size = records.len + 256;
	uint8_t head[64];
	struct ctdb_rec_buffer b = { .db_id = m->db_id };
	struct writer w, h = writer_of(head, sizeof(head));

	m->records = core_alloc(size);
	ctdb_rec_buffer_encode(&h, &b); /* for its length */
	w = writer_of(m->records + h.len, size - h.len);
	if (commit_whole_read(records, m->db_id, &w, &b.count, &seq) != 0)
		return -EBADMSG;
	if (seq < least || seq > UINT64_MAX / 2)
		seq = least;
	commit_sequence_encode(c, &w, seq, seq); /* its rsn grows, too */
	b.count++;
	h = writer_of(m->records, size);
	ctdb_rec_buffer_encode(&h, &b);
	m->len = h.len + w.len;
	return w.failed ? -EBADMSG : 0;
}

void core_replace(struct core *c, uint64_t client, uint32_t reqid, uint32_t db_id,
		  struct slice records)
{
	struct commit *m;

	if (c->is_retired)
		return;
	if (records.len > CORE_MAX_COMMIT - 256) {
		commit_refuse(c, client, reqid, "too many records for one commit");
		return;
	}
	m = commit_new(c, client, reqid, db_id);
	if (m == NULL)
		return;
	if (db_get(c, db_id)->replica->is_behind && !db_get(c, db_id)->replica->is_lost) {
		/* its sequence number would be counted from a version that is not the newest */
		commit_end(c, m, COMMIT_REFUSED, "this node is still fetching the database");
		return;
	}
	m->is_whole = true;
	m->replaced_seq = db_get(c, db_id)->replica->content.seq;
	if (whole_take(c, m, records) != 0)
		commit_end(c, m, COMMIT_REFUSED, "malformed records");
	else if (!commit_may_begin(c))
		/* its sequence number would be stale after a wait */
		commit_end(c, m, COMMIT_REFUSED, "the view of the cluster is changing");
	else
		commit_begin(c, m);
	core_run(c);
}

/* The admin saw the database as lost some time ago. A node with the newest version may have joined since, and a
 * served version is not saved when it is replaced. After this check the database stays lost until the commit ends: a
 * view change aborts the commit, and a member holds one commit at a time. */
int core_replace_lost(struct core *c, uint64_t client, uint32_t reqid, uint32_t db_id,
		      struct slice records)
{
	const struct db *db = db_get(c, db_id);

	if (db == NULL || !db->replica->is_lost)
		return -EEXIST;
	core_replace(c, client, reqid, db_id, records);
	return 0;
}
