/* SPDX-License-Identifier: GPL-3.0-or-later */
/* tdb_chain.h: reads one hash chain of a database, and notices damage that would hide a record */
#ifndef COTDB_TDB_CHAIN_H
#define COTDB_TDB_CHAIN_H

#include <errno.h>
#include <tdb.h>
#include "lib/protocol.h"

struct chain_reader {
	unsigned int chain;
	tdb_traverse_func each;
	void *arg;
	int rc;
};

/* Whether the file is in volatile_dir: the engine has created it with this hash function, and all its records have a
 * header */
static inline bool chain_is_checked(struct tdb_context *tdb)
{
	return (tdb_get_flags(tdb) & TDB_INCOMPATIBLE_HASH) != 0;
}

/* Valid only if chain_is_checked() */
static inline unsigned int chain_of_key(struct tdb_context *tdb, TDB_DATA key)
{
	return tdb_jenkins_hash(&key) % (unsigned int)tdb_hash_size(tdb);
}

static inline int chain_record(struct tdb_context *tdb, TDB_DATA key, TDB_DATA value, void *arg)
{
	struct chain_reader *r = arg;

	if (chain_is_checked(tdb) &&
	    (value.dsize < CTDB_RECORD_HEADER_SIZE || chain_of_key(tdb, key) != r->chain))
		r->rc = -EUCLEAN;
	else
		r->rc = r->each(tdb, key, value, r->arg);
	return r->rc;
}

/* Calls each() for every record, under the chain's lock, until it returns an error. 0; that error; -EUCLEAN: the chain is
 * damaged; another -errno. tdb_error() cannot tell: after a record with impossible lengths it still has the code of an
 * earlier call (libtdb's tdb_rec_read()). */
static inline int chain_read(struct tdb_context *tdb, unsigned int chain, tdb_traverse_func each,
			     void *arg)
{
	struct chain_reader r = { .chain = chain, .each = each, .arg = arg };

	errno = 0;
	if (tdb_traverse_chain(tdb, chain, chain_record, &r) >= 0)
		return r.rc;
	return errno == ENOMEM || errno == ENOLCK ? -errno : -EUCLEAN;
}

#endif
