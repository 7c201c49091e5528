/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * store_shape.c: a file keeps its hash chains (daemon/files/shape.c) and its length for good, and clients map it. So
 * one that has far too many or too few chains, or is mostly free space, is copied to a new one when an engine opens it:
 * then the previous engine's clients have ended, or end as soon as they use their connection, and can read at most
 * what they could have read before.
 */
#include "store_private.h"

#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <string.h>
#include <unistd.h>
#include "daemon/files/save.h"
#include "daemon/files/shape.h"
#include "daemon/common/log.h"

enum { FAR = 8 };		 /* times too many or too few chains */
#define LOOSE_BYTES (256U << 20) /* of free space, if that is over half of the file */

struct copy {
	struct store_db *db;
	struct tdb_context *to;
	uint64_t n;
	int rc;
};

static int record_copy(struct tdb_context *tdb, TDB_DATA key, TDB_DATA value, void *arg)
{
	struct copy *c = arg;

	(void)tdb;
	c->rc = shape_add(c->to, key, value);
	c->n++;
	return c->rc;
}

static int copy_fill(struct tdb_context *to, void *db)
{
	struct copy c = { .db = db, .to = to };

	if (tdb_lockall_read(c.db->tdb) != 0)
		return -EIO;
	if (tdb_traverse_read(c.db->tdb, record_copy, &c) < 0 && c.rc == 0)
		c.rc = -EIO;
	tdb_unlockall_read(c.db->tdb);
	return c.rc == 0 && c.n != c.db->records_n ? -EBADMSG : c.rc;
}

static bool shape_fits(const struct store_db *db, uint32_t is, uint32_t due)
{
	uint64_t free_bytes = tdb_map_size(db->tdb) - db->records_bytes;

	return is / FAR < due && due / FAR < is &&
	       (free_bytes < LOOSE_BYTES || free_bytes < db->records_bytes);
}

int store_shape(struct store *s, struct store_db *db)
{
	uint32_t is = (uint32_t)tdb_hash_size(db->tdb), due = shape_chains(db->path, db->records_n);
	char path[SAVE_PATH_SIZE], tmp[SAVE_PATH_SIZE];
	int rc;

	/* Do not block the event loop to copy a file that the next start can repack */
	if (shape_fits(db, is, due) || (s->has_started && fnmatch("*.tdb", db->name, 0) == 0))
		return 0;
	/* If the database's name is a link, replace its target: an old copy there could come back */
	path_with_suffix(db->path, "", path);
	path_with_suffix(db->path, ASIDE_UNFINISHED, tmp);
	rc = shape_build(tmp, due, db->tdb_flags, copy_fill, db);
	if (rc != 0) {
		log_warning("cannot repack a database file; continuing with it as it is | db=%s "
			    "file=%s chains=%u records=%" PRIu64 " error=%s",
			    db->name, db->path, is, db->records_n, strerror(-rc));
		return 0;
	}
	rc = file_take_place(tmp, path, NULL, NULL);
	if (rc != 0) {
		(void)unlink(tmp);
		return rc;
	}
	log_notice("repacked a database file to fit its records | db=%s file=%s chains=%u "
		   "before=%u records=%" PRIu64,
		   db->name, db->path, due, is, db->records_n);
	return store_db_reopen(s, db);
}
