/* SPDX-License-Identifier: GPL-3.0-or-later */
/* snapshot.h: a live persistent database as it is between two transactions, as the bytes of a `ctdb backupdb` file */
#ifndef COTDB_SNAPSHOT_H
#define COTDB_SNAPSHOT_H

#include "daemon/common/job.h"
#include "tools/common/tool.h"

struct snapshot {
	uint64_t len_bytes;

	struct tool *tool;
	const char *database;
	uint64_t time_s;
	struct job source;
	int fd, source_fd; /* the ends of the pipe */
};

/* All return 0, or the exit code of the reported error. */

/* Transactions on that database wait from now on, until all of it was read, or the reader stalls. The caller must have
 * no database attached. Call snapshot_close() whatever is returned. */
int snapshot_open(struct snapshot *s, struct tool *t, const char *database, uint64_t time_s);
/* Reads exactly that many bytes */
int snapshot_read(struct snapshot *s, void *p, size_t len);
/* Checks, after the last byte, that the whole snapshot was good */
int snapshot_finish(struct snapshot *s);
void snapshot_close(struct snapshot *s);

#endif
