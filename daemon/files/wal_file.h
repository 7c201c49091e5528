/* SPDX-License-Identifier: GPL-3.0-or-later */
/* wal_file.h: the log's own file; for wal.c. All return 0 or -errno. */
#ifndef COTDB_WAL_FILE_H
#define COTDB_WAL_FILE_H

#include <sodium.h>
#include "records.h"

#define WAL_BLOCK 4096U /* the header fills the first; entries are aligned to blocks */

struct wal_file {
	int fd;
	uint8_t key[crypto_shorthash_KEYBYTES];
	struct core_content first; /* the database's version when the log began */
};

/* Creates an empty log, and syncs it */
[[nodiscard]] int wal_file_create(const char *path, const struct core_content *first);
/* -EBADMSG: its header is damaged, or of another version. The caller closes f->fd after a success. */
[[nodiscard]] int wal_file_open(struct wal_file *f, const char *path, int open_flags);
/* Writes an entry at *at, syncs it, and advances *at. before: the version that it changes */
[[nodiscard]] int wal_file_write(const struct wal_file *f, uint64_t *at,
				 const struct core_content *before,
				 const struct core_change *change, uint32_t checkpoint_bytes);
/* checkpoint_bytes of the first entry: the checkpoint's length before any of these entries went into it; or 0 */
uint32_t wal_file_checkpoint_bytes(const struct wal_file *f);
/* The highest version that an entry changes, or f->first. It was stored, even if that entry is torn. After an error
 * it is that of the entries that could be read. */
[[nodiscard]] int wal_file_stored(const struct wal_file *f, struct core_content *stored);
/* Stores all entries that follow on from tdb's version, in transactions of whole entries */
[[nodiscard]] int wal_file_replay(const struct wal_file *f, struct tdb_context *tdb);

#endif
