/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * store_scan.c: follows the hash chains in a mapping of its own (daemon/common/tdb_header.h has the layout).
 *
 * libtdb's traverse locks each of 100,001 chains, and waits for clients. A scan does neither, so it may follow a chain that
 * is being changed, and miss a record or see nonsense. Each word is read once and checked against the mapping, and a file
 * never shrinks while the engine has it open.
 */
#include "store_scan.h"

#include <sys/mman.h>
#include <sys/stat.h>
#include "daemon/common/tdb_chain.h"
#include "daemon/common/tdb_header.h"
#include "lib/monotonic.h"
#include "store_private.h"

#define RECORDS_PER_CLOCK 256U

/* The file from its last header on, which is where libtdb's offsets begin */
struct view {
	const uint8_t *p;
	size_t len;
	uint32_t chains;
};

void store_scan_end(struct store_scan *scan)
{
	if (scan->map != NULL)
		(void)munmap((void *)(uintptr_t)scan->map, scan->map_bytes);
	scan->map = NULL;
}

static bool view_open(const struct store_db *db, struct store_scan *scan, struct view *v)
{
	struct stat st;
	size_t begin = 0;

	if (db == NULL || db->tdb == NULL || !chain_is_checked(db->tdb) ||
	    fstat(tdb_fd(db->tdb), &st) != 0 || st.st_size < TDB_HEADER_BYTES)
		return false;
	if (scan->map == NULL || scan->ino != st.st_ino || scan->map_bytes != (size_t)st.st_size) {
		void *map =
		    mmap(NULL, (size_t)st.st_size, PROT_READ, MAP_SHARED, tdb_fd(db->tdb), 0);

		if (map == MAP_FAILED)
			return false;
		store_scan_end(scan);
		scan->map = map;
		scan->map_bytes = (size_t)st.st_size;
		scan->ino = st.st_ino;
	}
	if ((tdb_word(scan->map, TDB_FLAGS_OFFSET) & TDB_HAS_MUTEXES) != 0)
		begin = tdb_word(scan->map, TDB_MUTEX_OFFSET);
	v->chains = (uint32_t)tdb_hash_size(db->tdb);
	if (begin + TDB_HEADER_BYTES + 4 * ((size_t)v->chains + 1) > scan->map_bytes)
		return false;
	v->p = scan->map + begin;
	v->len = scan->map_bytes - begin;
	return true;
}

struct chain_walk {
	uint32_t next;
	size_t hops_left; /* a damaged chain may be a loop */
	struct slice key, value, behind;
};

static uint32_t chain_head(const struct view *v, uint32_t chain)
{
	return tdb_word(v->p, TDB_HEADER_BYTES + 4 * ((size_t)chain + 1));
}

static struct chain_walk walk_begin(const struct view *v, uint32_t chain)
{
	return (struct chain_walk){ .next = chain_head(v, chain),
				    .hops_left = v->len / sizeof(struct piece) };
}

/* Advances to the next record that is in use; false: there is none */
static bool walk_next(const struct view *v, struct chain_walk *w)
{
	struct piece piece;

	while (w->next != 0 && w->next + sizeof(piece) <= v->len && w->hops_left > 0) {
		size_t at = w->next + sizeof(piece), used;

		memcpy(&piece, v->p + w->next, sizeof(piece));
		w->next = piece.next;
		w->hops_left--;
		used = (size_t)piece.key_len + piece.data_len;
		if (piece.magic == PIECE_DEAD)
			continue;
		if (piece.magic != PIECE_USED || piece.len > v->len - at || used > piece.len)
			return false;
		w->key = slice_of(v->p + at, piece.key_len);
		w->value = slice_of(v->p + at + piece.key_len, piece.data_len);
		w->behind = slice_of(v->p + at + used, piece.len - used);
		return true;
	}
	return false;
}

static void walk_report(const struct chain_walk *w, uint32_t db_id, store_scan_each *each,
			void *arg)
{
	struct cursor c = cursor_of(w->value.p, w->value.len);
	struct record_header h;

	if (store_header_read(&c, &h) == 0)
		each(arg, db_id, w->key, &h, slice_of(c.p, c.left));
}

static const struct store_db *db_by_name(const struct store *s, const char *name)
{
	for (size_t i = 0; i < s->db_n; i++)
		if (strcmp(s->db[i]->name, name) == 0)
			return s->db[i];
	return NULL;
}

void store_scan(struct engine *e, const char *name, struct store_scan *scan, uint64_t limit_us,
		store_scan_each *each, void *arg)
{
	const struct store_db *db = db_by_name(e->store, name);
	uint64_t end_us = monotonic_us() + limit_us;
	uint32_t chain = scan->next_chain;
	size_t unclocked = 0;
	struct view v;

	if (!view_open(db, scan, &v)) {
		store_scan_end(scan);
		return;
	}
	for (; chain < v.chains; chain++) {
		struct chain_walk w;

		if (chain_head(&v, chain) == 0)
			continue;
		if (unclocked >= RECORDS_PER_CLOCK) {
			if (monotonic_us() >= end_us)
				break;
			unclocked = 0;
		}
		for (w = walk_begin(&v, chain); walk_next(&v, &w); unclocked++)
			walk_report(&w, db->id, each, arg);
	}
	scan->next_chain = chain < v.chains ? chain : 0;
}

/* Maps the file, and walks to the record. Its bytes are lent until store_scan_end(). */
static bool walk_to(struct engine *e, uint32_t db_id, struct slice key, struct store_scan *scan,
		    struct chain_walk *w)
{
	const struct store_db *db = store_db_by_id(e->store, db_id);
	struct view v;

	if (!view_open(db, scan, &v))
		return false;
	for (*w = walk_begin(&v, chain_of_key(db->tdb, records_data(key))); walk_next(&v, w);)
		if (slice_equal(w->key, key))
			return true;
	return false;
}

void store_peek(struct engine *e, uint32_t db_id, struct slice key, struct store_scan *scan,
		store_scan_each *each, void *arg)
{
	struct chain_walk w;

	if (walk_to(e, db_id, key, scan, &w))
		walk_report(&w, db_id, each, arg);
}

size_t store_behind(struct engine *e, uint32_t db_id, struct slice key, uint8_t *bytes, size_t size)
{
	struct store_scan scan = { 0 };
	struct chain_walk w;
	size_t len = 0;

	if (walk_to(e, db_id, key, &scan, &w)) {
		len = w.behind.len < size ? w.behind.len : size;
		memcpy(bytes, w.behind.p, len);
	}
	store_scan_end(&scan);
	return len;
}
