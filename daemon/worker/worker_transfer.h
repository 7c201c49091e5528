/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * worker_transfer.h: a whole persistent or replicated database on its way to another node. It travels as a stream of
 * key and value, each as a block, one after the other. All return 0 or -errno.
 */
#ifndef COTDB_WORKER_TRANSFER_H
#define COTDB_WORKER_TRANSFER_H

#include "daemon/files/records.h"

/* Sends a batch of the stream as IPC_WORK_PART: whole hash chains from *chain on, which then is the next one, or
 * CORE_CHAIN_END. Adds the checksum of these records to *checksum. */
int worker_dump(int fd, struct tdb_context *tdb, uint64_t cookie, uint32_t *chain,
		uint64_t *checksum);

/* Writes received bytes of the stream to a file beside the database at path, at the offset `at` */
int worker_spool(const char *path, uint64_t at, struct slice bytes);
/* Maps that file, of so many bytes, until worker_spool_end(), which removes it if it is used up */
int worker_spool_map(const char *path, uint64_t len, struct slice *stream);
void worker_spool_end(const char *path, struct slice stream, bool is_used_up);

/* Replaces all records by the stream's, in one transaction, which holds them in memory. is_foreign, here and below:
 * cotdb has not committed to the records, whatever their reserved words say. */
int worker_replace(struct tdb_context *tdb, struct slice stream, bool is_foreign);
/* Builds the new file `to` from the stream, and syncs it */
int worker_build(const char *to, int tdb_flags, struct slice stream, bool is_foreign);

#endif
