/* SPDX-License-Identifier: GPL-3.0-or-later */
/* small_commit.c: see small_commit.h. libtdb does the reading, and is told that the file is locked. */
#include "small_commit.h"

#include <errno.h>
#include "checksum.h"

enum { SEQUENCE, CHECKSUM, FIRST_OTHER };

struct writes {
	bool deletes;
	size_t n;
	struct inplace_record record[INPLACE_RECORDS];
	uint8_t sequence[SEQUENCE_BYTES], checksum[RECORD_HEADER_SIZE];
};

/* If a key comes twice, its last value counts */
static int write_add(void *arg, const struct ctdb_rec_data *r)
{
	struct writes *w = arg;
	size_t i = 0;

	while (i < w->n && !slice_equal(w->record[i].key, r->key))
		i++;
	if (i == CHECKSUM || i == INPLACE_RECORDS)
		return -E2BIG;
	w->record[i] = (struct inplace_record){ r->key, r->data,
						w->deletes && r->data.len == RECORD_HEADER_SIZE };
	w->n += i == w->n;
	return 0;
}

/* Adds the version and the checksum, as records_change() does */
static bool writes_seal(struct tdb_context *tdb, const struct core_change *change, struct writes *w,
			uint64_t *sum)
{
	struct core_content version;

	if (w->record[SEQUENCE].value.len != SEQUENCE_BYTES || !checksum_is_stored(tdb, sum))
		return false;
	for (const struct inplace_record *r = w->record + FIRST_OTHER; r < w->record + w->n; r++)
		*sum += checksum_of_record(records_data(r->key), records_data(r->value)) -
			checksum_of_key(tdb, r->key);
	memcpy(w->sequence, w->record[SEQUENCE].value.p, SEQUENCE_BYTES);
	records_name_set(w->sequence, change->generation, change->tag);
	w->record[SEQUENCE].value = slice_of(w->sequence, SEQUENCE_BYTES);
	w->record[CHECKSUM].value = slice_of(w->checksum, RECORD_HEADER_SIZE);
	version = records_name_of(w->record[SEQUENCE].value);
	return checksum_header(&version, *sum, w->checksum);
}

bool small_commit(struct tdb_context *tdb, const struct inplace_map *map,
		  const struct core_change *change, uint64_t *checksum)
{
	struct writes w = { .deletes = change->deletes,
			    .n = FIRST_OTHER,
			    .record = { [SEQUENCE] = { .key = records_sequence_key() },
					[CHECKSUM] = { .key = checksum_key() } } };
	bool is_stored = false;

	if (change->is_whole || change->records.len > SMALL_COMMIT_BYTES ||
	    records_each(change->records, write_add, &w) != 0 || !inplace_lock(tdb_fd(tdb)))
		return false;
	if (tdb_lockall_mark(tdb) == 0) {
		is_stored =
		    writes_seal(tdb, change, &w, checksum) &&
		    inplace_store(map, w.record, w.n, (tdb_get_flags(tdb) & TDB_SEQNUM) != 0);
		(void)tdb_lockall_unmark(tdb);
	}
	inplace_unlock(tdb_fd(tdb));
	return is_stored;
}
