/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * inplace.c: see inplace.h, and store_judge.c for the format.
 *
 * All changes are first collected as patches, so the file is untouched if anything is unusual. Then the bytes that they
 * replace go into the recovery area, as (u32 offset, u32 length, bytes), and the area is marked until all are written.
 * Whoever next locks a marked file puts those bytes back (tdb_needs_recovery() and tdb_transaction_recover() in
 * libtdb).
 */
#include "inplace.h"

#include <fcntl.h>
#include <stdatomic.h>
#include <stddef.h>
#include <sys/mman.h>
#include "daemon/common/tdb_header.h"
#include "lib/jenkins.h"

enum {
	WORD = sizeof(uint32_t),
	HEAD = sizeof(struct piece),
	FREE_LIST = TDB_HEADER_BYTES,
	PATCHES_MAX = 12 * INPLACE_RECORDS,
	STEPS_MAX = 4096,	     /* along one list, which may be a circle */
	PIECE_MIN = HEAD + 3 * WORD, /* a smaller rest is not split off */
};

struct patch {
	uint32_t at, len;
	const void *bytes; /* NULL: they are in own */
	uint8_t own[HEAD];
};

struct edit {
	uint8_t *file;
	uint32_t size, chains, first_piece;
	uint32_t area, area_end; /* the recovery area */
	uint32_t (*hash)(struct slice key);
	bool has_failed;
	size_t n;
	struct patch patch[PATCHES_MAX];
};

/* A piece, and the word that points to it */
struct place {
	uint32_t link, at;
	struct piece piece;
};

/* ---- the file as it will be ---- */

static const uint8_t *patch_bytes(const struct patch *p)
{
	return p->bytes != NULL ? p->bytes : p->own;
}

static bool edit_has(struct edit *e, uint64_t at, uint64_t len)
{
	e->has_failed |= at + len > e->size || (at < e->area_end && at + len > e->area);
	return !e->has_failed;
}

static void edit_read(struct edit *e, uint32_t at, void *to, uint32_t len)
{
	memset(to, 0, len);
	if (!edit_has(e, at, len))
		return;
	memcpy(to, e->file + at, len);
	for (const struct patch *p = e->patch; p < e->patch + e->n; p++) {
		const uint32_t begin = p->at > at ? p->at : at;
		const uint32_t end = p->at + p->len < at + len ? p->at + p->len : at + len;

		if (begin < end)
			memcpy((uint8_t *)to + (begin - at), patch_bytes(p) + (begin - p->at),
			       end - begin);
	}
}

/* More than a piece's head is borrowed until the end */
static void edit_write(struct edit *e, uint32_t at, const void *bytes, uint32_t len)
{
	struct patch *p = &e->patch[e->n];

	e->has_failed |= e->n == PATCHES_MAX;
	if (len == 0 || !edit_has(e, at, len))
		return;
	*p = (struct patch){ .at = at, .len = len, .bytes = len > HEAD ? bytes : NULL };
	if (p->bytes == NULL)
		memcpy(p->own, bytes, len);
	e->n++;
}

static uint32_t word_read(struct edit *e, uint32_t at)
{
	uint32_t word;

	edit_read(e, at, &word, WORD);
	return word;
}

static void word_write(struct edit *e, uint32_t at, uint32_t word)
{
	edit_write(e, at, &word, WORD);
}

/* With its size in its last word */
static void piece_write(struct edit *e, uint32_t at, const struct piece *p)
{
	edit_write(e, at, p, HEAD);
	word_write(e, at + HEAD + p->len - WORD, HEAD + p->len);
}

/* Goes to the piece that x->link points to. False: the list has ended, or is broken. */
static bool place_follow(struct edit *e, struct place *x, unsigned int step)
{
	x->at = word_read(e, x->link);
	if (x->at == 0)
		return false;
	edit_read(e, x->at, &x->piece, HEAD);
	e->has_failed |= step == STEPS_MAX || x->at < e->first_piece || x->at % WORD != 0 ||
			 x->piece.len % WORD != 0;
	return edit_has(e, x->at, (uint64_t)HEAD + x->piece.len);
}

/* ---- free space ---- */

static void space_release(struct edit *e, uint32_t at, struct piece p)
{
	/* A recovery area does not end with its size */
	const uint32_t left_bytes =
	    at > e->first_piece && at != e->area_end ? word_read(e, at - WORD) : 0;
	struct piece left = { 0 };

	if (left_bytes > HEAD && left_bytes <= at - e->first_piece)
		edit_read(e, at - left_bytes, &left, HEAD);
	if (left.magic == PIECE_FREE && left.len == left_bytes - HEAD) {
		left.len += HEAD + p.len;
		piece_write(e, at - left_bytes, &left);
		return;
	}
	p.magic = PIECE_FREE;
	p.next = word_read(e, FREE_LIST);
	piece_write(e, at, &p);
	word_write(e, FREE_LIST, at);
}

/* Takes the end of the first free piece that is long enough, and sets *len to what it has got. As in libtdb, a record
 * has a quarter to grow into. */
static uint32_t space_take(struct edit *e, uint32_t *len)
{
	struct place x = { .link = FREE_LIST };

	*len = (*len + *len / 4 + 2 * WORD - 1) / WORD * WORD;
	for (unsigned int step = 0; place_follow(e, &x, step) && x.piece.magic == PIECE_FREE;
	     step++) {
		if (x.piece.len >= *len + PIECE_MIN) {
			x.piece.len -= HEAD + *len;
			piece_write(e, x.at, &x.piece);
			return x.at + HEAD + x.piece.len;
		}
		if (x.piece.len >= *len) {
			word_write(e, x.link, x.piece.next);
			*len = x.piece.len;
			return x.at;
		}
		x.link = x.at;
	}
	e->has_failed = true;
	return 0;
}

/* ---- records ---- */

static uint32_t chain_of(const struct edit *e, uint32_t hash)
{
	return FREE_LIST + (hash % e->chains + 1) * WORD;
}

static bool key_is_at(struct edit *e, uint32_t at, struct slice key)
{
	uint8_t part[256];

	for (uint32_t done = 0; done < key.len; done += sizeof(part)) {
		const size_t len = key.len - done < sizeof(part) ? key.len - done : sizeof(part);

		edit_read(e, at + done, part, (uint32_t)len);
		if (memcmp(part, key.p + done, len) != 0)
			return false;
	}
	return true;
}

static bool record_find(struct edit *e, struct slice key, uint32_t hash, struct place *x)
{
	x->link = chain_of(e, hash);
	for (unsigned int step = 0; place_follow(e, x, step); step++) {
		const struct piece *p = &x->piece;

		e->has_failed |= (p->magic != PIECE_USED && p->magic != PIECE_DEAD) ||
				 (uint64_t)p->key_len + p->data_len + WORD > p->len;
		if (p->magic == PIECE_USED && p->hash == hash && p->key_len == key.len &&
		    key_is_at(e, x->at + HEAD, key))
			return true;
		x->link = x->at;
	}
	return false;
}

static void record_add(struct edit *e, const struct inplace_record *r, uint32_t hash)
{
	struct piece p = { .next = word_read(e, chain_of(e, hash)),
			   .len = (uint32_t)(r->key.len + r->value.len),
			   .key_len = (uint32_t)r->key.len,
			   .data_len = (uint32_t)r->value.len,
			   .hash = hash,
			   .magic = PIECE_USED };
	const uint32_t at = space_take(e, &p.len);

	piece_write(e, at, &p);
	edit_write(e, at + HEAD, r->key.p, p.key_len);
	edit_write(e, at + HEAD + p.key_len, r->value.p, p.data_len);
	word_write(e, chain_of(e, hash), at);
}

static void record_change(struct edit *e, const struct inplace_record *r)
{
	const uint32_t hash = e->hash(r->key);
	struct place x;
	const bool is_there = record_find(e, r->key, hash, &x);

	if (is_there && !r->is_deleted && r->key.len + r->value.len + WORD <= x.piece.len) {
		word_write(e, x.at + offsetof(struct piece, data_len), (uint32_t)r->value.len);
		edit_write(e, x.at + HEAD + x.piece.key_len, r->value.p, (uint32_t)r->value.len);
		return;
	}
	if (is_there) {
		word_write(e, x.link, x.piece.next);
		space_release(e, x.at, x.piece);
	}
	if (!r->is_deleted)
		record_add(e, r, hash);
}

/* ---- the transaction ---- */

/* False: the file is of another kind, or has no recovery area that is ready */
static bool edit_begin(struct edit *e, const struct inplace_map *map)
{
	struct piece area;
	uint32_t at;

	if (map->len < TDB_HEADER_BYTES || map->len > UINT32_MAX ||
	    tdb_word(map->p, TDB_VERSION_OFFSET) != TDB_VERSION_NUMBER ||
	    tdb_word(map->p, TDB_FLAGS_OFFSET) != 0)
		return false;
	e->file = map->p;
	e->size = (uint32_t)map->len;
	e->chains = tdb_word(map->p, TDB_HASH_OFFSET);
	e->n = e->area = e->area_end = 0;
	e->has_failed = e->chains == 0;
	if (!edit_has(e, FREE_LIST, ((uint64_t)e->chains + 1) * WORD))
		return false;
	e->first_piece = FREE_LIST + (e->chains + 1) * WORD;
	at = tdb_word(map->p, TDB_RECOVERY_OFFSET);
	edit_read(e, at, &area, HEAD);
	if (at < e->first_piece || at % WORD != 0 || area.magic != 0 ||
	    !edit_has(e, at, (uint64_t)HEAD + area.len))
		return false;
	e->area = at;
	e->area_end = at + HEAD + area.len;
	return true;
}

/* A file has one of two hashes, and a key that is in it shows which */
static bool hash_find(struct edit *e, struct slice key)
{
	struct place x;

	e->hash = tdb_hash_old;
	if (!record_find(e, key, e->hash(key), &x))
		e->hash = jenkins_hash;
	return record_find(e, key, e->hash(key), &x);
}

/* The process may be killed between any two of its writes, so the compiler has to keep their order around this one */
static void area_mark(const struct edit *e, uint32_t magic)
{
	atomic_signal_fence(memory_order_seq_cst);
	*(volatile uint32_t *)(void *)(e->file + e->area + offsetof(struct piece, magic)) = magic;
	atomic_signal_fence(memory_order_seq_cst);
}

/* libtdb has a word behind the saved bytes, and the file's length in place of a key's */
static bool area_fill(const struct edit *e)
{
	struct piece area = { .len = e->area_end - e->area - HEAD, .key_len = e->size };
	const uint32_t area_bytes = HEAD + area.len;
	uint8_t *to = e->file + e->area + HEAD;
	uint64_t bytes = WORD;

	for (const struct patch *p = e->patch; p < e->patch + e->n; p++)
		bytes += 2 * WORD + (uint64_t)p->len;
	if (bytes > area.len)
		return false;
	area.data_len = (uint32_t)bytes;
	for (const struct patch *p = e->patch; p < e->patch + e->n; p++) {
		const uint32_t place[] = { p->at, p->len };

		to = mempcpy(to, place, sizeof(place));
		to = mempcpy(to, e->file + p->at, p->len);
	}
	memcpy(to, &area_bytes, WORD);
	memcpy(e->file + e->area, &area, HEAD);
	return true;
}

bool inplace_store(const struct inplace_map *map, const struct inplace_record *records, size_t n,
		   bool counts)
{
	struct edit e;

	if (n == 0 || !edit_begin(&e, map) || !hash_find(&e, records[0].key))
		return false;
	for (const struct inplace_record *r = records; r < records + n; r++) {
		if (r->key.len + r->value.len > e.area_end - e.area)
			return false;
		record_change(&e, r);
	}
	if (counts)
		word_write(&e, TDB_SEQNUM_OFFSET, word_read(&e, TDB_SEQNUM_OFFSET) + 1);
	if (e.has_failed || !area_fill(&e))
		return false;
	area_mark(&e, PIECE_RECOVERY);
	for (const struct patch *p = e.patch; p < e.patch + e.n; p++)
		memcpy(e.file + p->at, patch_bytes(p), p->len);
	area_mark(&e, 0);
	return true;
}

/* ---- the mapping and the lock ---- */

bool inplace_map(struct inplace_map *map, int fd, uint64_t file_bytes)
{
	void *p;

	if (map->p != NULL && map->len == file_bytes)
		return true;
	inplace_unmap(map);
	if (file_bytes > UINT32_MAX)
		return false;
	p = mmap(NULL, (size_t)file_bytes, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	if (p != MAP_FAILED)
		*map = (struct inplace_map){ p, (size_t)file_bytes };
	return map->p != NULL;
}

void inplace_unmap(struct inplace_map *map)
{
	if (map->p != NULL)
		(void)munmap(map->p, map->len);
	*map = (struct inplace_map){ 0 };
}

/* libtdb locks single bytes: one while it opens the file, one in a transaction, one for a chain, and one for a record that
 * a traverse is at (tdb_brlock()). */
bool inplace_lock(int fd)
{
	struct flock all = { .l_type = F_WRLCK, .l_whence = SEEK_SET };

	return fcntl(fd, F_SETLK, &all) == 0;
}

void inplace_unlock(int fd)
{
	struct flock all = { .l_type = F_UNLCK, .l_whence = SEEK_SET };

	(void)fcntl(fd, F_SETLK, &all);
}
