/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * checksum.h: the checksum of a replica: the sum of a hash of each record's key and value. A commit adjusts it by the
 * records that it changes, and stores it in the same transaction. Nodes compare it, so the algorithm never changes.
 */
#ifndef COTDB_CHECKSUM_H
#define COTDB_CHECKSUM_H

#include "records.h"

#define CHECKSUM_KEY "__cotdb_checksum__" /* with its NUL */

static inline struct slice checksum_key(void)
{
	return slice_of(CHECKSUM_KEY, sizeof(CHECKSUM_KEY));
}

/* What a record adds to the sum. value begins with the header, which does not count. */
uint64_t checksum_of_record(TDB_DATA key, TDB_DATA value);
/* The same for the file's record with this key; 0 if there is none */
uint64_t checksum_of_key(struct tdb_context *tdb, struct slice key);

/* The value of its record. False: cotdb has not committed to a file of that version, so its records may change while the
 * version stays, and it gets no checksum. */
bool checksum_header(const struct core_content *version, uint64_t sum,
		     uint8_t header[RECORD_HEADER_SIZE]);

/* Whether the file has a checksum for its current version, which is *sum then */
bool checksum_is_stored(struct tdb_context *tdb, uint64_t *sum);
/* The stored checksum; without one, all records are read. 0 or -EIO */
[[nodiscard]] int checksum_get(struct tdb_context *tdb, uint64_t *sum);
/* Reads all records, and sets *sum to their checksum. 0; -EBADMSG: another one is stored; -EIO */
[[nodiscard]] int checksum_verify(struct tdb_context *tdb, uint64_t *sum);
/* Stores the checksum for the file's current version, so it comes last in a transaction. 0 or -errno */
[[nodiscard]] int checksum_store(struct tdb_context *tdb, uint64_t sum);

#endif
