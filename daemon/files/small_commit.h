/* SPDX-License-Identifier: GPL-3.0-or-later */
/* small_commit.h: a commit of a few short records, stored in place (inplace.h) */
#ifndef COTDB_SMALL_COMMIT_H
#define COTDB_SMALL_COMMIT_H

#include "inplace.h"
#include "records.h"

#define SMALL_COMMIT_BYTES (16U << 10)

/* Has the result of records_commit() without a sync, and sets *checksum. False: nothing has changed, and that function has
 * to do it. map: of the whole of tdb's file, in which this process holds no lock. */
bool small_commit(struct tdb_context *tdb, const struct inplace_map *map,
		  const struct core_change *change, uint64_t *checksum);

#endif
