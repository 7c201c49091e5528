/* SPDX-License-Identifier: GPL-3.0-or-later */
/* records.c: see records.h */
#include "records.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include "daemon/common/tdb_rc.h"
#include "checksum.h"
#include "freelist.h"
#include "sync.h"

struct core_content records_name_of(struct slice value)
{
	struct core_content name = { 0 };

	if (value.len == SEQUENCE_BYTES) {
		memcpy(&name.generation, value.p + GENERATION_OFFSET, sizeof(name.generation));
		memcpy(&name.tag, value.p + TAG_OFFSET, sizeof(name.tag));
		memcpy(&name.seq, value.p + RECORD_HEADER_SIZE, sizeof(name.seq));
	}
	return name;
}

void records_name_set(uint8_t value[SEQUENCE_BYTES], uint32_t generation, uint32_t tag)
{
	memcpy(value + GENERATION_OFFSET, &generation, sizeof(generation));
	memcpy(value + TAG_OFFSET, &tag, sizeof(tag));
}

static int sequence_copy(TDB_DATA key, TDB_DATA value, void *to)
{
	(void)key;
	if (value.dsize == SEQUENCE_BYTES)
		memcpy(to, value.dptr, SEQUENCE_BYTES);
	return 0;
}

struct core_content records_name(struct tdb_context *tdb)
{
	uint8_t value[SEQUENCE_BYTES] = { 0 };

	(void)tdb_parse_record(tdb, records_data(records_sequence_key()), sequence_copy, value);
	return records_name_of(slice_of(value, sizeof(value)));
}

/* tdb_parse_record() reports every failure of its search as TDB_ERR_NOEXIST, so the lock is taken before it */
int records_name_read(struct tdb_context *tdb, struct core_content *name)
{
	const TDB_DATA key = records_data(records_sequence_key());

	if (tdb_chainlock_read(tdb, key) != 0)
		return -EIO;
	*name = records_name(tdb);
	(void)tdb_chainunlock_read(tdb, key);
	return 0;
}

int records_each(struct slice records, int (*f)(void *arg, const struct ctdb_rec_data *r),
		 void *arg)
{
	struct cursor c = cursor_of(records.p, records.len);
	struct ctdb_rec_buffer b;
	int rc = 0;

	if (records.len == 0)
		return 0;
	if (ctdb_rec_buffer_decode(&c, &b) != 0)
		return -EBADMSG;
	for (uint32_t i = 0; i < b.count && rc == 0; i++) {
		struct ctdb_rec_data r;

		if (ctdb_rec_data_decode(&c, &r) != 0 || r.key.len == 0 ||
		    r.data.len < RECORD_HEADER_SIZE)
			return -EBADMSG;
		rc = f(arg, &r);
	}
	return rc;
}

static uint64_t rsn_of(const uint8_t *value)
{
	uint64_t rsn;

	memcpy(&rsn, value, sizeof(rsn));
	return rsn;
}

struct check {
	struct tdb_context *tdb;
	struct slice value;
	uint64_t changed_n; /* records that are in the file already */
};

static int record_conflicts(TDB_DATA key, TDB_DATA old, void *arg)
{
	struct check *c = arg;

	(void)key;
	c->changed_n++;
	return old.dsize >= RECORD_HEADER_SIZE && rsn_of(old.dptr) >= rsn_of(c->value.p) &&
	       (old.dsize != c->value.len ||
		memcmp(old.dptr + RECORD_HEADER_SIZE, c->value.p + RECORD_HEADER_SIZE,
		       old.dsize - RECORD_HEADER_SIZE) != 0);
}

/* Is what the file has as new as this, and something else? */
static int record_check(void *arg, const struct ctdb_rec_data *r)
{
	struct check *c = arg;

	/* A backup may have it without a value. A value would be overwritten. */
	if (slice_equal(r->key, checksum_key()))
		return r->data.len > RECORD_HEADER_SIZE ? -EBADMSG : 0;
	c->value = r->data;
	return tdb_parse_record(c->tdb, records_data(r->key), record_conflicts, c) > 0 ? -EEXIST
										       : 0;
}

int records_check(struct tdb_context *tdb, struct slice records, uint64_t *changed_n)
{
	struct check c = { .tdb = tdb };
	const int rc = records_each(records, record_check, &c);

	*changed_n = c.changed_n;
	return rc;
}

int records_store(struct tdb_context *tdb, struct slice key, struct slice value)
{
	errno = 0;
	return tdb_store(tdb, records_data(key), records_data(value), 0) == 0 ? 0 : tdb_rc(tdb);
}

int records_rename(struct tdb_context *tdb, uint32_t generation, uint32_t tag)
{
	uint8_t value[SEQUENCE_BYTES] = { 0 };

	(void)tdb_parse_record(tdb, records_data(records_sequence_key()), sequence_copy, value);
	records_name_set(value, generation, tag);
	return records_store(tdb, records_sequence_key(), slice_of(value, sizeof(value)));
}

int records_delete(struct records_edit *edit, struct slice key)
{
	struct tdb_context *tdb = edit->tdb;

	edit->checksum -= checksum_of_key(tdb, key);
	return tdb_delete(tdb, records_data(key)) == 0 || tdb_error(tdb) == TDB_ERR_NOEXIST
		   ? 0
		   : tdb_rc(tdb);
}

static int record_store(void *arg, const struct ctdb_rec_data *r)
{
	struct records_edit *edit = arg;

	edit->checksum -= checksum_of_key(edit->tdb, r->key);
	edit->checksum += checksum_of_record(records_data(r->key), records_data(r->data));
	return records_store(edit->tdb, r->key, r->data);
}

/* Clients delete a record by storing its header alone (db_ctdb_delete_transaction() in Samba's dbwrap_ctdb.c) */
static int record_store_or_delete(void *edit, const struct ctdb_rec_data *r)
{
	return r->data.len > RECORD_HEADER_SIZE ? record_store(edit, r)
						: records_delete(edit, r->key);
}

int records_change(struct tdb_context *tdb, const struct core_change *change)
{
	struct records_edit edit = { .tdb = tdb };
	int rc;

	if (change->is_whole)
		rc = tdb_wipe_all(tdb) != 0 ? tdb_rc(tdb) : 0;
	else
		rc = checksum_get(tdb, &edit.checksum);
	if (rc == 0)
		rc = freelist_store(&edit, change->records,
				    change->deletes ? record_store_or_delete : record_store);
	if (rc == 0)
		rc = records_rename(tdb, change->generation, change->tag);
	return rc == 0 ? checksum_store(tdb, edit.checksum) : rc;
}

int records_end(struct tdb_context *tdb, int rc)
{
	if (rc != 0) {
		(void)tdb_transaction_cancel(tdb);
		return rc;
	}
	return sync_commit(tdb);
}

int records_commit(struct tdb_context *tdb, const struct core_change *change)
{
	if (tdb_transaction_start(tdb) != 0)
		return tdb_rc(tdb);
	return records_end(tdb, records_change(tdb, change));
}
