/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * inplace.h: a transaction of a few records in a TDB file, without a sync and without libtdb.
 *
 * Each of libtdb's own transactions maps the whole file anew, and copies the heads of all hash chains
 * (_tdb_transaction_start()). That takes far longer than the change itself. This one keeps libtdb's format, its locks and
 * its recovery area, so clients cannot tell the difference, even if the process is killed. It never waits and never
 * makes the file longer: whatever is not simple is left to libtdb.
 */
#ifndef COTDB_INPLACE_H
#define COTDB_INPLACE_H

#include <stdint.h>
#include "lib/slice.h"

enum { INPLACE_RECORDS = 16 };

/* Lasts from one transaction to the next; all 0 before the first */
struct inplace_map {
	uint8_t *p;
	size_t len;
};

/* Maps the file, unless that is done for this length. False: it cannot be mapped. */
bool inplace_map(struct inplace_map *map, int fd, uint64_t file_bytes);
void inplace_unmap(struct inplace_map *map);

/* Takes all of libtdb's locks at once. False: another process has one. Unlocking drops every lock that this process has
 * on the file. */
bool inplace_lock(int fd);
void inplace_unlock(int fd);

struct inplace_record {
	struct slice key, value;
	bool is_deleted;
};

/* Stores all of the records, or none and returns false. The caller has the lock. The keys differ, and the first is in the
 * file already. counts: raise the sequence number in the file's header, as with TDB_SEQNUM. */
bool inplace_store(const struct inplace_map *map, const struct inplace_record *records, size_t n,
		   bool counts);

#endif
