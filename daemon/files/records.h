/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * records.h: what a commit does to the records of a TDB file.
 *
 * The generation of a commit and its tag lie in the two reserved words of the sequence number record's header, where
 * they change with the records and no client looks.
 */
#ifndef COTDB_RECORDS_H
#define COTDB_RECORDS_H

#include <sys/types.h>
#include <tdb.h>
#include "daemon/core/core_types.h"
#include "lib/payload.h"

enum { SEQUENCE_BYTES = RECORD_HEADER_SIZE + sizeof(uint64_t) }; /* of that record's value */

static inline TDB_DATA records_data(struct slice s)
{
	return (TDB_DATA){ .dptr = (unsigned char *)(uintptr_t)s.p, .dsize = s.len };
}

static inline struct slice records_sequence_key(void)
{
	return slice_of(SEQUENCE_KEY, sizeof(SEQUENCE_KEY));
}

/* The version in a value of the sequence number's record, or in the file, whoever has written it; all 0: there is
 * none */
struct core_content records_name_of(struct slice value);
struct core_content records_name(struct tdb_context *tdb);
/* The same outside a transaction, where a failed lock would otherwise look like a missing record. 0 or -EIO */
[[nodiscard]] int records_name_read(struct tdb_context *tdb, struct core_content *name);
void records_name_set(uint8_t value[SEQUENCE_BYTES], uint32_t generation, uint32_t tag);

/* Calls f for each record of a rec_buffer, until it fails. 0, -EBADMSG, or f's result */
[[nodiscard]] int records_each(struct slice records,
			       int (*f)(void *arg, const struct ctdb_rec_data *r), void *arg);

/* Looks for conflicts, while nobody writes the file. *changed_n: how many of the records it has already. 0; -EEXIST: one
 * in the file is as new, with other data; -EBADMSG */
[[nodiscard]] int records_check(struct tdb_context *tdb, struct slice records, uint64_t *changed_n);

/* A file that is being changed, and the checksum of its records so far (checksum.h) */
struct records_edit {
	struct tdb_context *tdb;
	uint64_t checksum;
};

/* These four are for a transaction that has begun. 0 or -errno */
[[nodiscard]] int records_delete(struct records_edit *edit, struct slice key);
[[nodiscard]] int records_store(struct tdb_context *tdb, struct slice key, struct slice value);
[[nodiscard]] int records_rename(struct tdb_context *tdb, uint32_t generation, uint32_t tag);
[[nodiscard]] int records_change(struct tdb_context *tdb, const struct core_change *change);
/* Commits the transaction, or cancels it if rc is not 0. 0, rc, or another -errno */
[[nodiscard]] int records_end(struct tdb_context *tdb, int rc);

/* Makes that one change in a transaction of its own */
[[nodiscard]] int records_commit(struct tdb_context *tdb, const struct core_change *change);

#endif
