/* SPDX-License-Identifier: GPL-3.0-or-later */
/* worker_write.c: see worker_write.h */
#include "worker_write.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
#include "daemon/files/aside.h"
#include "daemon/files/shape.h"
#include "daemon/files/wal.h"
#include "worker_commit.h"
#include "worker_past.h"
#include "worker_transfer.h"

enum { SUCCESSOR_SIZE = PATH_MAX + sizeof(ASIDE_UNFINISHED) };

static const char *successor_of(const char *path, char successor[SUCCESSOR_SIZE])
{
	(void)snprintf(successor, SUCCESSOR_SIZE, "%s" ASIDE_UNFINISHED, path);
	return successor;
}

/* The past is on disk before the content that has it, and so is the copy of the old one */
static int write_prepare(const struct worker_write *w, struct slice stream)
{
	int rc = w->has_past ? worker_note(w->tdb, w->path, &w->past) : 0;

	if (rc != 0 || !w->keeps || w->tdb == NULL)
		return rc;
	rc = worker_keep(w->tdb, stream);
	return rc == 0 ? w->kept(w->arg) : rc;
}

/* ---- commits ---- */

static int check_fill(struct tdb_context *to, void *arg)
{
	const struct worker_write *w = arg;

	return worker_check(to, w->change.records, w->keeps);
}

int worker_write_check(struct worker_write *w)
{
	char successor[SUCCESSOR_SIZE];
	int rc;

	if (w->tdb != NULL)
		return check_fill(w->tdb, w);
	rc = shape_build(successor_of(w->path, successor), w->new_chains, w->tdb_flags, check_fill,
			 w);
	(void)unlink(successor);
	return rc;
}

static int commit_fill(struct tdb_context *to, void *change)
{
	return records_change(to, change);
}

int worker_write_commit(struct worker_write *w)
{
	char successor[SUCCESSOR_SIZE];
	int rc = write_prepare(w, w->change.records);

	if (rc != 0)
		return rc;
	if (w->tdb != NULL)
		return worker_apply(w->tdb, &w->change, w->may_log ? &w->position : NULL);
	return shape_build(successor_of(w->path, successor), w->new_chains, w->tdb_flags,
			   commit_fill, &w->change);
}

/* ---- all records, from another node ---- */

/* Where the database's name is a link, that stays: an old copy behind it could come back */
static int content_rename(const struct worker_write *w, struct slice stream, bool is_foreign)
{
	char path[PATH_MAX], successor[SUCCESSOR_SIZE];
	int rc;

	if (realpath(w->path, path) == NULL)
		return -errno;
	rc = worker_build(successor_of(path, successor), w->tdb_flags, stream, is_foreign);
	if (rc == 0)
		rc = aside_succeed(successor, path, NULL, NULL);
	if (rc != 0)
		(void)unlink(successor);
	return rc;
}

static int content_write(const struct worker_write *w, struct slice stream)
{
	bool is_foreign = w->has_past && w->past.generation == 0;
	char successor[SUCCESSOR_SIZE];
	int rc = w->tdb != NULL ? wal_close(w->tdb) : 0;

	if (rc == 0)
		rc = write_prepare(w, stream);
	if (rc != 0)
		return rc;
	if (w->tdb == NULL)
		return worker_build(successor_of(w->path, successor), w->tdb_flags, stream,
				    is_foreign);
	return w->may_rename ? content_rename(w, stream, is_foreign)
			     : worker_replace(w->tdb, stream, is_foreign);
}

int worker_write_content(struct worker_write *w)
{
	struct slice end = w->change.records, stream = { 0 };
	uint64_t spooled = w->position;
	int rc;

	w->position = 0; /* in the log: there is none afterwards */
	if (spooled == 0)
		return content_write(w, end);
	rc = worker_spool(w->path, spooled, end);
	if (rc == 0)
		rc = worker_spool_map(w->path, spooled + end.len, &stream);
	if (rc == 0)
		rc = content_write(w, stream);
	worker_spool_end(w->path, stream);
	return rc;
}
