/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * checksum.c: see checksum.h, and doc/design/file-formats.md for the bytes.
 *
 * The checksum is in the header of a record without a value. Samba takes that for a deleted record, and all of its
 * traverses skip it (traverse_persistent_callback() and its siblings in source3/lib/dbwrap/dbwrap_ctdb.c).
 *
 * ctdbd keeps that record but does not update it, and neither did the first releases. So it has a seal, which is a hash of
 * the checksum and of the version that it belongs to. Every commit of theirs changes the version, and the file then
 * counts as having no checksum.
 */
#include "checksum.h"

#include <errno.h>
#include <sodium.h>
#include <string.h>

static uint64_t hash_of(const void *p, size_t len)
{
	static const uint8_t key[crypto_shorthash_KEYBYTES];
	uint8_t out[crypto_shorthash_BYTES] = { 0 };
	uint64_t hash;

	crypto_shorthash(out, p, len, key);
	memcpy(&hash, out, sizeof(hash));
	return hash;
}

uint64_t checksum_of_record(TDB_DATA key, TDB_DATA value)
{
	const struct slice name = slice_of(key.dptr, key.dsize);
	uint64_t both[2];

	if (value.dsize <= RECORD_HEADER_SIZE || slice_equal(name, records_sequence_key()) ||
	    slice_equal(name, checksum_key()))
		return 0;
	both[0] = hash_of(key.dptr, key.dsize);
	both[1] = hash_of(value.dptr + RECORD_HEADER_SIZE, value.dsize - RECORD_HEADER_SIZE);
	return hash_of(both, sizeof(both));
}

static int sum_add(TDB_DATA key, TDB_DATA value, void *sum)
{
	*(uint64_t *)sum += checksum_of_record(key, value);
	return 0;
}

uint64_t checksum_of_key(struct tdb_context *tdb, struct slice key)
{
	uint64_t sum = 0;

	(void)tdb_parse_record(tdb, records_data(key), sum_add, &sum);
	return sum;
}

static int sum_add_traversed(struct tdb_context *tdb, TDB_DATA key, TDB_DATA value, void *sum)
{
	(void)tdb;
	return sum_add(key, value, sum);
}

/* Reads under one lock, not one for each record; a transaction holds it already */
static int checksum_compute(struct tdb_context *tdb, uint64_t *sum)
{
	bool locks = !tdb_transaction_active(tdb);
	int n;

	*sum = 0;
	if (locks && tdb_lockall_read(tdb) != 0)
		return -EIO;
	n = tdb_traverse_read(tdb, sum_add_traversed, sum);
	if (locks)
		(void)tdb_unlockall_read(tdb);
	return n < 0 ? -EIO : 0;
}

bool checksum_header(const struct core_content *version, uint64_t sum,
		     uint8_t header[RECORD_HEADER_SIZE])
{
	const uint64_t sealed[] = { sum, (uint64_t)version->tag << 32 | version->generation,
				    version->seq };
	uint64_t seal = hash_of(sealed, sizeof(sealed));
	struct writer w = writer_of(header, RECORD_HEADER_SIZE);

	writer_u64(&w, sum);
	writer_u32(&w, 0); /* dmaster */
	writer_u32(&w, (uint32_t)seal);
	writer_u32(&w, 0); /* flags */
	writer_u32(&w, (uint32_t)(seal >> 32));
	return version->generation != 0 && version->seq != 0;
}

static bool header_make(struct tdb_context *tdb, uint64_t sum, uint8_t header[RECORD_HEADER_SIZE])
{
	const struct core_content version = records_name(tdb);

	return checksum_header(&version, sum, header);
}

static int header_copy(TDB_DATA key, TDB_DATA value, void *to)
{
	(void)key;
	if (value.dsize != RECORD_HEADER_SIZE)
		return -1;
	memcpy(to, value.dptr, RECORD_HEADER_SIZE);
	return 0;
}

bool checksum_is_stored(struct tdb_context *tdb, uint64_t *sum)
{
	uint8_t stored[RECORD_HEADER_SIZE], due[RECORD_HEADER_SIZE];

	if (tdb_parse_record(tdb, records_data(checksum_key()), header_copy, stored) != 0)
		return false;
	memcpy(sum, stored, sizeof(*sum));
	return header_make(tdb, *sum, due) && memcmp(stored, due, sizeof(due)) == 0;
}

int checksum_get(struct tdb_context *tdb, uint64_t *sum)
{
	return checksum_is_stored(tdb, sum) ? 0 : checksum_compute(tdb, sum);
}

/* The file may be that of a running node, where all nodes share a directory: so both are read under one lock */
int checksum_verify(struct tdb_context *tdb, uint64_t *sum)
{
	uint64_t stored;
	int rc;

	if (tdb_lockall_read(tdb) != 0)
		return -EIO;
	rc = checksum_compute(tdb, sum);
	if (rc == 0 && checksum_is_stored(tdb, &stored) && stored != *sum)
		rc = -EBADMSG;
	(void)tdb_unlockall_read(tdb);
	return rc;
}

int checksum_store(struct tdb_context *tdb, uint64_t sum)
{
	uint8_t header[RECORD_HEADER_SIZE];

	return header_make(tdb, sum, header)
		   ? records_store(tdb, checksum_key(), slice_of(header, sizeof(header)))
		   : 0;
}
