/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * store_freelist.c: keeps allocation in a volatile database fast, however long records have come and gone.
 *
 * libtdb searches one free list from its head until a piece fits (its tdb_allocate_from_freelist()). What
 * is left of a piece keeps its place, so scraps collect at the head, and in the end each allocation passes tens of
 * thousands. libtdb's only remedy, tdb_repack(), stops all clients while it copies the database twice. Here the list is
 * sorted instead, large pieces first. Only its links change, and libtdb assumes nothing about their order.
 *
 * libtdb has no function that takes the list's lock. It is the first of the chain mutexes, and is held for every use
 * of the list, except under the all-record lock (its tdb_mutex_lock()). The caller's chain lock rules that
 * one out. A file without mutexes is left as it is.
 */
#include "store_private.h"

#include <errno.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include "daemon/common/log.h"
#include "daemon/common/tdb_header.h"

enum {
	SIZE_CLASSES = 32,    /* powers of 2 */
	PIECES_MAX = 1 << 17, /* in one sort, for which allocations wait some milliseconds */
	PIECES_PER_CHANGE = 32,
	CHANGES_MIN = 256,
};

void store_freelist_unmap(struct store_freelist *f)
{
	if (f->file != NULL)
		munmap(f->file, f->file_bytes);
	f->file = NULL;
	f->file_bytes = 0;
}

/* The mapping stays, since its page faults cost more than the sort. libtdb never shortens an open file. */
bool store_freelist_map(struct store_freelist *f, int fd)
{
	static bool has_warned;
	struct stat st;
	void *file;

	if (fstat(fd, &st) != 0)
		return false;
	if ((size_t)st.st_size == f->file_bytes)
		return f->file != NULL;
	store_freelist_unmap(f);
	file = mmap(NULL, (size_t)st.st_size, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	if (file == MAP_FAILED)
		return false;
	f->file = file;
	f->file_bytes = (size_t)st.st_size;
	if (tdb_header_is_known(file))
		return true;
	munmap(file, f->file_bytes);
	f->file = NULL;
	if (!has_warned)
		log_warning("libtdb's files have an unknown format; volatile databases may become "
			    "slow, and smbd may miss a byte-range lock of another node");
	has_warned = true;
	return false;
}

/* NULL: the end of the list, damage, or a part of the file that is newer than the mapping */
static struct piece *freelist_piece(uint8_t *base, size_t size, uint32_t offset)
{
	struct piece *p;

	if (offset <= TDB_HEADER_BYTES || offset % sizeof(uint32_t) != 0 ||
	    offset > size - sizeof(*p))
		return NULL;
	p = (void *)(base + offset);
	return p->magic == PIECE_FREE ? p : NULL;
}

/* Returns the number of pieces. Meanwhile the list is empty, so an engine that is killed here only leaks free space. */
static uint32_t freelist_sort(uint8_t *base, size_t size)
{
	volatile uint32_t *head = (void *)(base + TDB_HEADER_BYTES), *end[SIZE_CLASSES];
	uint32_t first[SIZE_CLASSES] = { 0 }, rest = *head, n = 0;
	struct piece *p;

	for (int i = 0; i < SIZE_CLASSES; i++)
		end[i] = &first[i];
	*head = 0;
	for (; n < PIECES_MAX && (p = freelist_piece(base, size, rest)) != NULL; n++) {
		int size_class = SIZE_CLASSES - 1 - __builtin_clz(p->len | 1U);

		*end[size_class] = rest;
		end[size_class] = &p->next;
		rest = p->next;
	}
	for (int i = 0; i < SIZE_CLASSES; i++) {
		*end[i] = rest;
		rest = first[i];
	}
	*head = rest;
	return n;
}

void store_freelist_changed(struct store_db *db)
{
	struct store_freelist *f = &db->freelist;
	pthread_mutex_t *lock;
	size_t skip;
	int rc;

	if (++f->changes < CHANGES_MIN + f->pieces / PIECES_PER_CHANGE ||
	    (db->tdb_flags & TDB_MUTEX_LOCKING) == 0 || !store_freelist_map(f, tdb_fd(db->tdb)))
		return;
	skip = tdb_word(f->file, TDB_MUTEX_OFFSET);
	if (skip <= TDB_CHAIN_MUTEXES || skip % sizeof(uint32_t) != 0 ||
	    skip + TDB_HEADER_BYTES + sizeof(struct piece) > f->file_bytes)
		return;
	lock = (void *)(f->file + TDB_CHAIN_MUTEXES);
	rc = pthread_mutex_trylock(lock);
	if (rc == EOWNERDEAD) /* libtdb does the same */
		rc = pthread_mutex_consistent(lock);
	if (rc != 0)
		return;
	f->pieces = freelist_sort(f->file + skip, f->file_bytes - skip);
	f->changes = 0;
	pthread_mutex_unlock(lock);
}
