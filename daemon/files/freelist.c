/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * freelist.c: see freelist.h.
 *
 * libtdb puts the space of a record that has outgrown it at the head of one free list, and searches that list from its
 * head until something fits (tdb_free() and tdb_allocate_from_freelist() in its freelist.c). So when n records grow,
 * each passes all the holes that the others have left, and 100,000 of them take minutes.
 *
 * Here all those holes are made first. Then filler records take as much space as is needed and give it back, which
 * brings it to the head of the list. libtdb cuts records from the end of a free piece, and merges what is freed into a
 * free neighbour on its left, wherever that is in the list. So the last filler stays until the end, and keeps the
 * others apart from the rest of their piece.
 *
 * Do not ask tdb_freelist_size() whether the list is long. It merges neighbours, and when it has merged the last one it
 * reads the file's magic as an offset, which fails the transaction (tdb_freelist_merge_adjacent()).
 */
#include "freelist.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "daemon/common/space.h"
#include "daemon/common/tdb_rc.h"

#define FILLER_PREFIX "__cotdb_filler_"

enum {
	MANY_RECORDS = 1000,
	SMALL_BYTES = 4096, /* a transaction has too few longer records to matter */
	OVERHEAD_BYTES = 32,
	FILLERS = 8, /* each may have to pass all holes */
	/* For one of 100 KiB or less libtdb would add a hundred times its size to the file */
	FILLER_MIN_BYTES = 128 << 10,
	FILLER_KEY_SIZE = 48,
};

/* Of the records that are new or longer */
struct need {
	struct tdb_context *tdb;
	size_t records, bytes;
	bool has_filler_key;
};

static int length_get(TDB_DATA key, TDB_DATA value, void *len)
{
	(void)key;
	*(size_t *)len = value.dsize;
	return 0;
}

static int hole_make(void *arg, const struct ctdb_rec_data *r)
{
	struct need *need = arg;
	size_t len = 0;

	if (r->key.len >= strlen(FILLER_PREFIX) &&
	    memcmp(r->key.p, FILLER_PREFIX, strlen(FILLER_PREFIX)) == 0)
		need->has_filler_key = true;
	if (r->key.len + r->data.len > SMALL_BYTES)
		return 0;
	(void)tdb_parse_record(need->tdb, records_data(r->key), length_get, &len);
	if (len >= r->data.len)
		return 0;
	need->records++;
	need->bytes += r->key.len + r->data.len + OVERHEAD_BYTES;
	return len == 0 || tdb_delete(need->tdb, records_data(r->key)) == 0 ? 0 : tdb_rc(need->tdb);
}

static TDB_DATA filler_key(size_t number, char key[FILLER_KEY_SIZE])
{
	int len = snprintf(key, FILLER_KEY_SIZE, FILLER_PREFIX "%zu__", number);

	return records_data(slice_of(key, (size_t)len));
}

/* How many it has stored: it ends at a key that a client uses, and at an error, which the records will meet again */
static size_t fillers_store(struct tdb_context *tdb, size_t bytes)
{
	size_t each = bytes / FILLERS > FILLER_MIN_BYTES ? bytes / FILLERS : FILLER_MIN_BYTES;
	const TDB_DATA value = { .dptr = calloc(1, each), .dsize = each };
	size_t n = value.dptr != NULL ? bytes / each + 2 : 0, i = 0;
	char key[FILLER_KEY_SIZE];

	while (i < n && tdb_store(tdb, filler_key(i, key), value, TDB_INSERT) == 0)
		i++;
	free(value.dptr);
	return i;
}

static int filler_delete(struct tdb_context *tdb, size_t number)
{
	char key[FILLER_KEY_SIZE];

	return tdb_delete(tdb, filler_key(number, key)) == 0 ? 0 : tdb_rc(tdb);
}

int freelist_store(struct tdb_context *tdb, struct slice records,
		   int (*store)(struct tdb_context *tdb, const void *arg), const void *arg)
{
	struct cursor c = cursor_of(records.p, records.len);
	struct need need = { .tdb = tdb };
	struct ctdb_rec_buffer b;
	size_t fillers = 0;
	int rc;

	/* A file that cannot grow has to use its holes */
	if (ctdb_rec_buffer_decode(&c, &b) != 0 || b.count < MANY_RECORDS ||
	    space_is_near_limit(tdb_fd(tdb), records.len))
		return store(tdb, arg);
	rc = records_each(records, hole_make, &need);
	if (rc == 0 && need.records >= MANY_RECORDS && !need.has_filler_key)
		fillers = fillers_store(tdb, need.bytes);
	for (size_t i = 0; rc == 0 && i + 1 < fillers; i++)
		rc = filler_delete(tdb, i);
	if (rc == 0)
		rc = store(tdb, arg);
	return rc == 0 && fillers > 0 ? filler_delete(tdb, fillers - 1) : rc;
}
