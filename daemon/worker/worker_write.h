/* SPDX-License-Identifier: GPL-3.0-or-later */
/* worker_write.h: the jobs that change a persistent or replicated database: which steps, in which order, in which file */
#ifndef COTDB_WORKER_WRITE_H
#define COTDB_WORKER_WRITE_H

#include "daemon/files/history_file.h"
#include "worker_commit.h"

/* A job's parameters, as described in ipc.h */
struct worker_write {
	const char *path;
	struct tdb_context *tdb; /* NULL: the file is damaged. A new one is made beside it. */
	int tdb_flags;
	uint32_t new_chains; /* of that new file */
	struct core_change change;
	bool keeps, has_past, may_log, may_rename, is_built;
	struct history_of past;
	uint64_t position;
	struct worker_apply apply;
	int (*kept)(void *arg); /* called when the saved file is on disk */
	void *arg;
};

/* 0 or -errno. If a worker is killed during one of these jobs, the next can repeat it, unless the job had a spooled
 * stream and only its answer was missing. */
int worker_write_check(struct worker_write *w);
int worker_write_commit(struct worker_write *w);
/* change.records is the end of a stream of all records (worker_transfer.h). The first function does the slow part of
 * the second in advance. */
int worker_write_build(struct worker_write *w);
int worker_write_content(struct worker_write *w);

#endif
