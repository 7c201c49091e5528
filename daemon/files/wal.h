/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * wal.h: the write-ahead log of a persistent database, by which a commit waits for the disk once.
 *
 *   PATH             the file that clients map. It has every commit, but is written without waiting for the disk. A
 *                    loss of power may leave any mixture of its pages.
 *   PATH.checkpoint  the database as it was at one commit. It is changed only by libtdb's own safe transactions.
 *   PATH.wal         the commits since then. Each is on disk here before it goes into PATH.
 *
 * While the last two exist, they are the database. When the log is closed, or recovered, PATH is whole on disk, and
 * they are gone. One process at a time works on a database's log. All return 0 or -errno.
 */
#ifndef COTDB_WAL_H
#define COTDB_WAL_H

#include "records.h"

#define WAL_SUFFIX	      ".wal"
#define WAL_CHECKPOINT_SUFFIX ".checkpoint"
#ifndef WAL_BYTES
#define WAL_BYTES                                                                                  \
	(4U << 20) /* when the log would grow beyond this, its commits go into the checkpoint */
#endif

/* A log begins with a copy of the file. Above this that takes too long for a commit that is decided: a change of the
 * view waits for such a commit, and has the node fenced after state_timeout. */
#define WAL_SLOW_COPY_BYTES (16U << 20)

/* Creates a log; -EEXIST if there is one. The file must be on disk, and have a sequence number. *at is where the next
 * entry goes, here and in wal_append(); after an error it is 0, and the log is to be closed. */
[[nodiscard]] int wal_begin(struct tdb_context *tdb, uint64_t *at);
/* Logs a change durably, before it goes into tdb. It must not replace all records. is_link: tdb's name is a
 * symbolic link. */
[[nodiscard]] int wal_append(struct tdb_context *tdb, bool is_link,
			     const struct core_change *change, uint64_t *at);
/* Syncs the file of tdb, and removes its log, if it has one. Nobody may write to the file meanwhile.
 * After an error the log has to be recovered. */
[[nodiscard]] int wal_close(struct tdb_context *tdb);

/* Rebuilds the database from its log, if it has one. Call it before opening a file that this process has not written.
 * -EBADMSG: log or checkpoint is damaged, so the file cannot be trusted either. */
[[nodiscard]] int wal_recover(const char *path);
/* The same for the file of another node, which stays as it is: the database goes to a new file, `to`. -ENOENT: there
 * is no need */
[[nodiscard]] int wal_export(const char *path, const char *to);
/* Saves a damaged log and its checkpoint under other names */
[[nodiscard]] int wal_discard(const char *path);

#endif
