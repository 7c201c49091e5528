/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * store_record.c: the records in the databases' files, and the locks of their hash chains. Nothing here
 * waits: a busy chain lock becomes a wait (store_wait.c).
 *
 * A damaged file in volatile_dir stops the engine, whoever finds it. The node cannot tell which records it has lost, and
 * others may take them over only when its clients are gone (I3). A stopping engine sends nothing more.
 */
#include "store_private.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "daemon/common/fatal.h"
#include "daemon/common/tdb_chain.h"
#include "daemon/common/tdb_rc.h"

enum {
	STORE_SCRATCH = 64 * 1024,
	STORE_SCRATCH_KEEP = 1024 * 1024,
};

bool store_stop_if_damaged(struct engine *e, const struct store_db *db, int rc)
{
	char text[sizeof(e->stop_text)];

	if (rc != -EUCLEAN || (db->flags & DB_PERSISTENT) != 0)
		return false;
	snprintf(text, sizeof(text),
		 "%.100s is damaged, perhaps by a process that was killed while writing it; "
		 "discarding this node's volatile databases, which disconnects its clients",
		 db->name);
	engine_stop(e, REASON_ENGINE_RESTARTING, text);
	return true;
}

/* Why a write has failed */
static int store_write_failed(struct engine *e, const struct store_db *db)
{
	int rc = tdb_error(db->tdb) == TDB_ERR_CORRUPT ? -EUCLEAN : tdb_rc(db->tdb);

	(void)store_stop_if_damaged(e, db, rc);
	return rc;
}

static int store_lock_now(struct store_db *db, struct slice key)
{
	if (db == NULL || db->tdb == NULL)
		return -ENOENT;
	errno = 0;
	if (tdb_chainlock_nonblock(db->tdb, records_data(key)) == 0)
		return 0;
	if (errno == EAGAIN || errno == EACCES || errno == EBUSY || errno == EINTR)
		return -EAGAIN;
	return errno != 0 ? -errno : -EIO;
}

int store_lock(struct engine *e, uint32_t db_id, struct slice key)
{
	struct store_db *db = store_db_by_id(e->store, db_id);
	int rc = store_lock_now(db, key);

	return rc == -EAGAIN ? store_wait_add(e->store, db, key) : rc;
}

int store_trylock(struct engine *e, uint32_t db_id, struct slice key)
{
	return store_lock_now(store_db_by_id(e->store, db_id), key);
}

void store_unlock(struct engine *e, uint32_t db_id, struct slice key)
{
	struct store_db *db = store_db_by_id(e->store, db_id);

	if (db == NULL || tdb_chainunlock(db->tdb, records_data(key)) != 0)
		bug("releasing a chain lock that is not held | db_id=0x%08x", db_id);
}

struct store_got {
	struct store *store;
	struct record_header *header;
	struct slice *body;
	int rc;
};

static bool store_scratch_fits(struct store *s, size_t len)
{
	size_t size = len > STORE_SCRATCH ? len : STORE_SCRATCH;
	uint8_t *p;

	if (len <= s->scratch_size &&
	    (s->scratch_size <= STORE_SCRATCH_KEEP || len > STORE_SCRATCH))
		return true;
	p = malloc(size);
	if (p == NULL)
		return false;
	free(s->scratch);
	s->scratch = p;
	s->scratch_size = size;
	return true;
}

int store_header_read(struct cursor *c, struct record_header *h)
{
	return cursor_u64(c, &h->rsn) || cursor_u32(c, &h->dmaster.v) || cursor_skip(c, 4) ||
	       cursor_u32(c, &h->flags) || cursor_skip(c, 4);
}

static int store_parse(TDB_DATA key, TDB_DATA data, void *private_data)
{
	struct store_got *got = private_data;
	struct cursor c = cursor_of(data.dptr, data.dsize);

	(void)key;
	if (store_header_read(&c, got->header) != 0) {
		got->rc = -EUCLEAN;
		return 0;
	}
	if (!store_scratch_fits(got->store, c.left)) {
		got->rc = -ENOMEM;
		return 0;
	}
	if (c.left > 0)
		memcpy(got->store->scratch, c.p, c.left);
	*got->body = slice_of(got->store->scratch, c.left);
	got->rc = 0;
	return 0;
}

/* A record with the key that libtdb did not find: its stored hash is wrong */
static int store_refuse_key(struct tdb_context *tdb, TDB_DATA key, TDB_DATA value, void *arg)
{
	const struct slice *missing = arg;

	(void)tdb, (void)value;
	return slice_equal(slice_of(key.dptr, key.dsize), *missing) ? -EUCLEAN : 0;
}

/* tdb_parse_record() reports TDB_ERR_NOEXIST whatever has ended its search. Only an intact chain proves absence. */
static int store_why_missing(struct tdb_context *tdb, struct slice key)
{
	const TDB_DATA k = records_data(key);
	int rc;

	if (chain_is_checked(tdb))
		rc = chain_read(tdb, chain_of_key(tdb, k), store_refuse_key, &key);
	else
		rc = tdb_traverse_key_chain(tdb, k, store_refuse_key, &key) < 0 ? -EIO : 0;
	return rc != 0 ? rc : -ENOENT;
}

int store_get(struct engine *e, uint32_t db_id, struct slice key, struct record_header *h,
	      struct slice *body)
{
	struct store_db *db = store_db_by_id(e->store, db_id);
	struct store_got got = { .store = e->store, .header = h, .body = body, .rc = -ENOENT };

	if (db == NULL || db->tdb == NULL)
		return -ENOENT;
	if (tdb_parse_record(db->tdb, records_data(key), store_parse, &got) != 0)
		got.rc = store_why_missing(db->tdb, key);
	(void)store_stop_if_damaged(e, db, got.rc);
	return got.rc;
}

/* Pads a new record for the data that a client is about to write. Otherwise libtdb would have to move it at once,
 * and the small holes left behind would slow down each search. The record keeps the space when the caller cuts it to
 * its length. */
static void store_preallocate(struct store_db *db, struct slice key, const TDB_DATA part[2])
{
	static uint8_t padding[STORE_BODY_ROOM];
	TDB_DATA parts[3] = { part[0], part[1] };

	if (part[1].dsize >= sizeof(padding))
		return;
	parts[2] = (TDB_DATA){ .dptr = padding, .dsize = sizeof(padding) - part[1].dsize };
	(void)tdb_storev(db->tdb, records_data(key), parts, 3, TDB_INSERT);
}

int store_put(struct engine *e, uint32_t db_id, struct slice key, const struct record_header *h,
	      struct slice body)
{
	struct store_db *db = store_db_by_id(e->store, db_id);
	uint8_t header[RECORD_HEADER_SIZE];
	struct writer w = writer_of(header, sizeof(header));
	TDB_DATA part[2];

	if (db == NULL || db->tdb == NULL)
		return -ENOENT;
	writer_u64(&w, h->rsn);
	writer_u32(&w, h->dmaster.v);
	writer_u32(&w, 0);
	writer_u32(&w, h->flags);
	writer_u32(&w, 0);
	part[0] = (TDB_DATA){ .dptr = header, .dsize = sizeof(header) };
	part[1] = records_data(body);
	if (tdb_storev(db->tdb, records_data(key), part, 2, TDB_MODIFY) == 0)
		return 0;
	store_preallocate(db, key, part);
	errno = 0;
	if (tdb_storev(db->tdb, records_data(key), part, 2, 0) != 0)
		return store_write_failed(e, db);
	store_freelist_changed(db);
	return 0;
}

int store_del(struct engine *e, uint32_t db_id, struct slice key)
{
	struct store_db *db = store_db_by_id(e->store, db_id);

	if (db == NULL || db->tdb == NULL)
		return -ENOENT;
	errno = 0;
	if (tdb_delete(db->tdb, records_data(key)) != 0)
		return tdb_error(db->tdb) == TDB_ERR_NOEXIST ? -ENOENT : store_write_failed(e, db);
	store_freelist_changed(db);
	return 0;
}
