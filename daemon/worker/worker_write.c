/* SPDX-License-Identifier: GPL-3.0-or-later */
/* worker_write.c: see worker_write.h */
#include "worker_write.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>
#include "daemon/common/log.h"
#include "daemon/files/save.h"
#include "daemon/files/shape.h"
#include "daemon/files/wal.h"
#include "worker_commit.h"
#include "worker_past.h"
#include "worker_transfer.h"

static const char *successor_of(const char *path, char successor[SAVE_PATH_SIZE])
{
	(void)snprintf(successor, SAVE_PATH_SIZE, "%.4096s" ASIDE_UNFINISHED, path);
	return successor;
}

/* The history and the saved file reach the disk before the new version does */
static int write_prepare(const struct worker_write *w, struct slice stream)
{
	int rc = w->has_past ? worker_note(w->tdb, w->path, &w->past) : 0;

	if (rc != 0 || !w->keeps || w->tdb == NULL)
		return rc;
	rc = worker_save_file(w->tdb, stream);
	return rc > 0 ? w->kept(w->arg) : rc;
}

/*
 * The successor, which is whole and on disk if rc is 0, takes the place of the damaged file. The log goes last: until
 * then a start finds the database damaged, and no success has been reported. If this process is killed in between,
 * the next one does the whole job again, and at worst saves one file too many.
 */
static int successor_install(const struct worker_write *w, int rc)
{
	char successor[SAVE_PATH_SIZE], saved_path[SAVE_PATH_SIZE];

	if (w->tdb != NULL)
		return rc;
	(void)successor_of(w->path, successor);
	if (rc == 0)
		rc = save_and_replace(successor, w->path, SAVE_DAMAGED, saved_path);
	if (rc == 0)
		rc = wal_discard(w->path);
	if (rc == 0)
		log_warning("replaced a damaged database file, and saved it | file=%s saved=%s",
			    w->path, saved_path);
	else
		(void)unlink(successor);
	return rc;
}

/* ---- commits ---- */

static int check_fill(struct tdb_context *to, void *arg)
{
	const struct worker_write *w = arg;

	return worker_check(to, w->change.records, w->keeps);
}

int worker_write_check(struct worker_write *w)
{
	char successor[SAVE_PATH_SIZE];
	int rc;

	if (w->tdb != NULL) {
		rc = check_fill(w->tdb, w);
		if (rc == 0 && w->may_log)
			worker_log_begin(w->tdb, w->change.records, &w->position);
		return rc;
	}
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
	char successor[SAVE_PATH_SIZE];
	int rc = write_prepare(w, w->change.records);

	if (rc != 0)
		return rc;
	w->apply.log_at = w->may_log ? &w->position : NULL;
	if (w->tdb != NULL)
		return worker_apply(w->tdb, &w->change, &w->apply);
	rc = shape_build(successor_of(w->path, successor), w->new_chains, w->tdb_flags, commit_fill,
			 &w->change);
	return successor_install(w, rc);
}

/* ---- all records, from another node ---- */

/* Leaves the new file under the name `built`. A file that was built in advance may still have to be marked as
 * foreign. */
static int content_build(const struct worker_write *w, const char *built, struct slice stream,
			 bool is_foreign)
{
	struct tdb_context *tdb;
	int rc;

	if (!w->is_built || access(built, F_OK) != 0)
		return worker_build(built, w->tdb_flags, stream, is_foreign);
	if (!is_foreign)
		return 0;
	tdb = tdb_open(built, 0, w->tdb_flags, O_RDWR | O_CLOEXEC, 0);
	if (tdb == NULL)
		return -EIO;
	rc = tdb_exists(tdb, records_data(records_sequence_key()))
		 ? records_commit(tdb, &(struct core_change){ 0 })
		 : 0;
	(void)tdb_close(tdb);
	return rc;
}

static int content_write(const struct worker_write *w, struct slice stream)
{
	bool is_foreign = w->has_past && w->past.generation == 0;
	char built[SAVE_PATH_SIZE], to[SAVE_PATH_SIZE];
	int rc = w->tdb != NULL ? wal_close(w->tdb) : 0;

	if (rc == 0)
		rc = write_prepare(w, stream);
	if (rc != 0)
		return rc;
	if (w->tdb != NULL && !w->may_rename)
		return worker_replace(w->tdb, stream, is_foreign);
	/* If the database's name is a link, replace its target: an old copy there could come back */
	path_with_suffix(w->path, BUILT_SUFFIX, built);
	path_with_suffix(w->path, "", to);
	rc = content_build(w, built, stream, is_foreign);
	if (rc == 0 && w->tdb != NULL)
		rc = file_take_place(built, to, NULL, NULL);
	else if (rc == 0 &&
		 rename(built, successor_of(w->path, to)) != 0) /* it is on another filesystem */
		rc = worker_build(to, w->tdb_flags, stream, is_foreign);
	(void)unlink(built);
	return successor_install(w, rc);
}

/* Maps the whole stream, which ends with the job's bytes */
static int stream_map(const struct worker_write *w, struct slice *stream)
{
	int rc = worker_spool(w->path, w->position, w->change.records);

	return rc == 0 ? worker_spool_map(w->path, w->position + w->change.records.len, stream)
		       : rc;
}

int worker_write_build(struct worker_write *w)
{
	struct slice stream = { 0 };
	char built[SAVE_PATH_SIZE];
	int rc = stream_map(w, &stream);

	path_with_suffix(w->path, BUILT_SUFFIX, built);
	if (rc == 0)
		rc = worker_build(built, w->tdb_flags, stream, false);
	worker_spool_end(w->path, stream, false);
	return rc;
}

int worker_write_content(struct worker_write *w)
{
	struct slice stream = { 0 };
	int rc;

	if (w->position == 0)
		return content_write(w, w->change.records);
	rc = stream_map(w, &stream);
	if (rc == 0)
		rc = content_write(w, stream);
	worker_spool_end(w->path, stream, true);
	w->position = 0; /* in the log: there is none now */
	return rc;
}
