/* SPDX-License-Identifier: GPL-3.0-or-later */
/* commit_read.c: whether the records of a commit are well-formed, and the sequence number that they set */
#include <errno.h>
#include <string.h>
#include "replica.h"
#include "lib/payload.h"

static int commit_record_read(struct cursor *s, struct ctdb_rec_data *r, bool *is_sequence)
{
	if (ctdb_rec_data_decode(s, r) != 0 || r->key.len == 0 || r->key.len > CORE_MAX_KEY ||
	    r->data.len < RECORD_HEADER_SIZE)
		return -EBADMSG;
	*is_sequence = slice_equal(r->key, slice_of(SEQUENCE_KEY, sizeof(SEQUENCE_KEY)));
	return 0;
}

int core_commit_read(struct slice records, uint32_t db_id, uint64_t *seq, uint64_t *seq_rsn)
{
	struct cursor s = cursor_of(records.p, records.len);
	struct ctdb_rec_buffer b;
	bool has_seq = false;

	if (ctdb_rec_buffer_decode(&s, &b) != 0 || b.db_id != db_id || b.count == 0)
		return -EBADMSG;
	for (uint32_t i = 0; i < b.count; i++) {
		struct ctdb_rec_data r;
		bool is_sequence;

		if (commit_record_read(&s, &r, &is_sequence) != 0)
			return -EBADMSG;
		if (!is_sequence)
			continue;
		if (r.data.len != RECORD_HEADER_SIZE + sizeof(*seq))
			return -EBADMSG;
		memcpy(seq, r.data.p + RECORD_HEADER_SIZE, sizeof(*seq));
		memcpy(seq_rsn, r.data.p, sizeof(*seq_rsn));
		has_seq = true;
	}
	return has_seq ? 0 : -EBADMSG;
}

int commit_whole_read(struct slice records, uint32_t db_id, struct writer *w, uint32_t *n,
		      uint64_t *seq)
{
	struct cursor s = cursor_of(records.p, records.len);
	struct ctdb_rec_buffer b;

	if (ctdb_rec_buffer_decode(&s, &b) != 0 || b.db_id != db_id)
		return -EBADMSG;
	*n = 0;
	*seq = 0;
	for (uint32_t i = 0; i < b.count; i++) {
		struct ctdb_rec_data r;
		bool is_sequence;

		if (commit_record_read(&s, &r, &is_sequence) != 0)
			return -EBADMSG;
		if (!is_sequence) {
			ctdb_rec_data_encode(w, &r);
			++*n;
		} else if (r.data.len == RECORD_HEADER_SIZE + sizeof(*seq)) {
			memcpy(seq, r.data.p + RECORD_HEADER_SIZE, sizeof(*seq));
		}
	}
	return 0;
}
