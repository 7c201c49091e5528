/* SPDX-License-Identifier: GPL-3.0-or-later */
/* tdb_header.h: the start of a TDB file, version 1, in the host's byte order. With
 * mutexes they come behind it, and behind them the header once more, with all else: the mutex of
 * the all-record lock, a short with that lock's kind, and one mutex for the list of free records
 * and for each hash chain; filled up to a page (libtdb's common/mutex.c). */
#ifndef COTDB_TDB_HEADER_H
#define COTDB_TDB_HEADER_H

#include <pthread.h>
#include <stdint.h>
#include <string.h>
#include "lib/slice.h"

#define TDB_HEADER_BYTES    168U
#define TDB_MAGIC_TEXT	    "TDB file\n"
#define TDB_VERSION_OFFSET  32U
#define TDB_HASH_OFFSET	    36U
#define TDB_RWLOCKS_OFFSET  40U /* not 0: libtdb's newer hash, or mutexes */
#define TDB_RECOVERY_OFFSET 44U
#define TDB_SEQNUM_OFFSET   48U
#define TDB_FLAGS_OFFSET    60U
#define TDB_MUTEX_OFFSET    64U
#define TDB_VERSION_NUMBER  (0x26011967U + 6)
#define TDB_HAS_MUTEXES	    1U
#define TDB_ALL_MUTEX	    TDB_HEADER_BYTES
#define TDB_CHAIN_MUTEXES   (TDB_ALL_MUTEX + sizeof(pthread_mutex_t) + sizeof(void *))

/* Behind the header come the head of the free list, those of the hash chains, and then pieces that begin like this */
struct piece {
	uint32_t next, len, key_len, data_len, hash, magic;
};
#define PIECE_USED 0x26011999U
#define PIECE_FREE (~PIECE_USED)
#define PIECE_DEAD 0xFEE1DEADU
/* A recovery area whose transaction has to be rolled back */
#define PIECE_RECOVERY 0xf53bc0e7U

/* The word there: u32 */
static inline uint32_t tdb_word(const uint8_t *bytes, size_t offset)
{
	uint32_t v;

	memcpy(&v, bytes + offset, sizeof(v));
	return v;
}

/* Whether the file has this format, and no feature of a later libtdb */
static inline bool tdb_header_is_known(const uint8_t *header)
{
	return tdb_word(header, TDB_VERSION_OFFSET) == TDB_VERSION_NUMBER &&
	       (tdb_word(header, TDB_FLAGS_OFFSET) & ~TDB_HAS_MUTEXES) == 0;
}

/* libtdb's hash of old, before it took lookup3; a file has one of the two for all keys */
static inline uint32_t tdb_hash_old(struct slice key)
{
	uint32_t value = 0x238F13AFU * (uint32_t)key.len;

	for (uint32_t i = 0; i < key.len; i++)
		value += (uint32_t)key.p[i] << (i * 5 % 24);
	return 1103515243U * value + 12345U;
}

#endif
