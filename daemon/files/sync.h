/* SPDX-License-Identifier: GPL-3.0-or-later */
/* sync.h: syncs of database files that are still used after a failure. Nobody may write meanwhile. 0 or -errno */
#ifndef COTDB_SYNC_H
#define COTDB_SYNC_H

#include <sys/types.h>
#include <tdb.h>

/* fsync(). After a failure the next sync has to write the whole file again. */
[[nodiscard]] int sync_file(int fd);
/* tdb_transaction_commit(), which fails in the same way if any of its syncs fails */
[[nodiscard]] int sync_commit(struct tdb_context *tdb);

#endif
