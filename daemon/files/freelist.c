/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * freelist.c: see freelist.h.
 *
 * libtdb puts the space of a record that has outgrown it at the head of one free list, and searches that list from its
 * head until something fits (tdb_free() and tdb_allocate_from_freelist() in its freelist.c). So when n records grow,
 * each passes all the holes that the others have left, and 100,000 of them take minutes.
 *
 * Here all those holes are made first. Then, whenever storing is slow, a filler record takes space from behind the
 * holes and gives it back, which brings that space to the head. libtdb cuts records from the end of a free piece, and
 * merges what is freed into a free neighbour on its left, wherever that is in the list. So a second filler stays there
 * until the end. A third one comes before both, and uses up a piece that is too short for two.
 *
 * A machine may be slow for other reasons, such as page faults, and the fillers have to last until the last record. So
 * new ones wait until the space of the previous ones is nearly used up, unless storing is very slow.
 *
 * Only the time shows how far libtdb searches. tdb_freelist_size() must not be asked: it merges neighbours, and after
 * the last one it reads the file's magic as an offset, which fails the transaction (tdb_freelist_merge_adjacent()).
 */
#include "freelist.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include "daemon/common/space.h"
#include "daemon/common/tdb_rc.h"

#define FILLER_PREFIX "__cotdb_filler_"

enum {
	MANY_RECORDS = 1000,
	SMALL_BYTES = 4096, /* a transaction has too few longer records to matter */
	OVERHEAD_BYTES = 32,
	BATCH = 16,
	SLOW_BATCH_NS = BATCH * 30000, /* as if each record passed some hundred holes */
	VERY_SLOW_BATCH_NS = 16 * SLOW_BATCH_NS,
	SLOW_BATCHES = 3,  /* in a row: one in which the file grows is slow, too */
	FILLER_PARTS = 16, /* of the space that is needed */
	FILLERS_MAX = 3 * 24,
	/* For a filler of 100 KiB or less libtdb would add a hundred times its size to the file */
	FILLER_MIN_BYTES = 128 << 10,
	FILLER_KEY_SIZE = 48,
};

struct freelist {
	struct tdb_context *tdb;
	struct records_edit *edit;
	int (*store)(void *edit, const struct ctdb_rec_data *r);
	size_t need_bytes; /* of the records that are new or longer */
	bool *is_longer;   /* which those are, by their number */
	size_t number;	   /* of the next record */
	size_t head_bytes; /* how many more of their bytes surely fit the space at the head */
	size_t fillers;	   /* how many were stored; the middle one of each three is gone again */
	bool may_fill;	   /* no record has a filler's key, and none has failed */
	size_t batch;	   /* records since batch_ns */
	uint64_t batch_ns;
	unsigned int slow_batches;
};

static int length_get(TDB_DATA key, TDB_DATA value, void *len)
{
	(void)key;
	*(size_t *)len = value.dsize;
	return 0;
}

static int hole_make(void *arg, const struct ctdb_rec_data *r)
{
	struct freelist *f = arg;
	size_t len = 0, number = f->number++;

	if (r->key.len >= strlen(FILLER_PREFIX) &&
	    memcmp(r->key.p, FILLER_PREFIX, strlen(FILLER_PREFIX)) == 0)
		f->may_fill = false;
	if (r->key.len + r->data.len > SMALL_BYTES)
		return 0;
	(void)tdb_parse_record(f->tdb, records_data(r->key), length_get, &len);
	if (len >= r->data.len)
		return 0;
	f->is_longer[number] = true;
	f->need_bytes += r->key.len + r->data.len + OVERHEAD_BYTES;
	return len == 0 ? 0 : records_delete(f->edit, r->key);
}

static TDB_DATA filler_key(size_t number, char key[FILLER_KEY_SIZE])
{
	int len = snprintf(key, FILLER_KEY_SIZE, FILLER_PREFIX "%zu__", number);

	return records_data(slice_of(key, (size_t)len));
}

static int filler_delete(struct freelist *f, size_t number)
{
	char key[FILLER_KEY_SIZE];

	return tdb_delete(f->tdb, filler_key(number, key)) == 0 ? 0 : tdb_rc(f->tdb);
}

static bool filler_is_gone(const struct freelist *f, size_t number)
{
	return number % 3 == 1 && number + 1 < f->fillers;
}

/* Gives up at a key that a client uses, and at an error, which the records will meet again */
static int space_to_head(struct freelist *f)
{
	size_t part = f->need_bytes / FILLER_PARTS;
	size_t len = part > FILLER_MIN_BYTES ? part : FILLER_MIN_BYTES;
	const TDB_DATA value = { .dptr = calloc(1, len), .dsize = len };
	char key[FILLER_KEY_SIZE];

	for (int i = 0; i < 3 && f->may_fill; i++) {
		f->may_fill = value.dptr != NULL && tdb_store(f->tdb, filler_key(f->fillers, key),
							      value, TDB_INSERT) == 0;
		f->fillers += f->may_fill;
	}
	free(value.dptr);
	f->head_bytes = len - len / 10;
	return f->may_fill ? filler_delete(f, f->fillers - 2) : 0;
}

static void batch_begin(struct freelist *f)
{
	struct timespec t = { 0 };

	(void)clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
	f->batch_ns = (uint64_t)t.tv_sec * 1000000000U + (uint64_t)t.tv_nsec;
	f->batch = 0;
}

static int record_store_timed(void *arg, const struct ctdb_rec_data *r)
{
	struct freelist *f = arg;
	bool is_small = r->key.len + r->data.len <= SMALL_BYTES;
	size_t taken = f->is_longer[f->number++] ? r->key.len + r->data.len + OVERHEAD_BYTES : 0;
	uint64_t begun_ns = f->batch_ns, slow_ns;
	int rc = f->store(f->edit, r);

	f->head_bytes -= taken < f->head_bytes ? taken : f->head_bytes;
	if (rc != 0 || (is_small && ++f->batch < BATCH))
		return rc;
	batch_begin(f);
	slow_ns = f->head_bytes > 0 ? VERY_SLOW_BATCH_NS : SLOW_BATCH_NS;
	f->slow_batches = is_small && f->batch_ns - begun_ns > slow_ns ? f->slow_batches + 1 : 0;
	if (f->slow_batches < SLOW_BATCHES || f->fillers == FILLERS_MAX ||
	    f->fillers * FILLER_MIN_BYTES >= 6 * f->need_bytes)
		return 0;
	f->slow_batches = 0;
	rc = space_to_head(f);
	batch_begin(f);
	return rc;
}

int freelist_store(struct records_edit *edit, struct slice records,
		   int (*store)(void *edit, const struct ctdb_rec_data *r))
{
	struct tdb_context *tdb = edit->tdb;
	struct cursor c = cursor_of(records.p, records.len);
	struct freelist f = { .tdb = tdb, .edit = edit, .store = store, .may_fill = true };
	size_t most_bytes = 2 * records.len + 3 * (size_t)FILLER_MIN_BYTES;
	struct ctdb_rec_buffer b;
	int rc;

	/* Fillers may make the file longer than the records alone would */
	if (ctdb_rec_buffer_decode(&c, &b) != 0 || b.count < MANY_RECORDS ||
	    space_is_near_limit(tdb_fd(tdb), most_bytes) ||
	    space_for_commit(tdb_fd(tdb), most_bytes, false) != 0 ||
	    (f.is_longer = calloc(b.count, sizeof(*f.is_longer))) == NULL)
		return records_each(records, store, edit);
	rc = records_each(records, hole_make, &f);
	f.number = 0;
	batch_begin(&f);
	if (rc == 0)
		rc = records_each(records, record_store_timed, &f);
	for (size_t i = 0; rc == 0 && i < f.fillers; i++)
		if (!filler_is_gone(&f, i))
			rc = filler_delete(&f, i);
	free(f.is_longer);
	return rc;
}
