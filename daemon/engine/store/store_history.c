/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * store_history.c: the version of a persistent database's file, and its history.
 *
 * A version's name, which is its generation and tag, lies in two reserved words of the sequence number's
 * header, where it changes in one transaction with the records (daemon/files/records.h). Others write to
 * these words, too: they are padding to ctdbd, whose files may have anything there. So they count
 * as cotdb's
 *   - when the note beside the file (history_file.c) has a version of that name. It is on disk
 *     before a transaction gives the file a new name.
 *   - or when cotdb's first release may have written them, which made no notes: then the tag is not
 *     0, and the generation is not above the newest that this node knows. That leans on state_dir:
 *     it has on disk which generation is the newest before this node is active in it.
 *
 * Everything else is a version that cotdb has not committed to. It gets generation 0 and a
 * fingerprint of its records as the tag, so that equal names mean equal records there, too. A node
 * compares it with the other nodes', so how it is made never changes: see checksum_of_record().
 *
 * A replicated database needs no note: it is recreated by each engine, and the core knows its history.
 */
#include "store_private.h"

#include <errno.h>
#include <string.h>
#include "daemon/common/fatal.h"
#include "daemon/common/log.h"
#include "daemon/files/checksum.h"

struct records {
	uint64_t sum;
	size_t n; /* records with data */
	size_t all, headless;
};

/* Recognizes CTDB's header at the start of a value: dmaster is a pnn or unknown, and only these flags are set. The
 * reserved words may hold anything. */
#define CTDB_RECORD_FLAGS 0x0F070000U
static bool has_header(const uint8_t *value, size_t len)
{
	struct cursor c = cursor_of(value, len);
	uint64_t rsn;
	uint32_t dmaster, unused, flags;

	if (cursor_u64(&c, &rsn) || cursor_u32(&c, &dmaster) || cursor_u32(&c, &unused) ||
	    cursor_u32(&c, &flags) || cursor_u32(&c, &unused))
		return false;
	return (dmaster < CORE_MAX_NODES || dmaster == UINT32_MAX) &&
	       (flags & ~CTDB_RECORD_FLAGS) == 0;
}

static int record_tally(struct tdb_context *tdb, TDB_DATA key, TDB_DATA value, void *arg)
{
	struct records *r = arg;

	(void)tdb;
	if (key.dsize == sizeof(SEQUENCE_KEY) && memcmp(key.dptr, SEQUENCE_KEY, key.dsize) == 0)
		return 0;
	r->all++;
	r->headless += !has_header(value.dptr, value.dsize);
	r->n += value.dsize > RECORD_HEADER_SIZE;
	r->sum += checksum_of_record(key, value);
	return 0;
}

static int records_read(struct store_db *db, struct records *r)
{
	int rc = 0;

	*r = (struct records){ 0 };
	if (tdb_lockall_read(db->tdb) != 0) /* one lock, not one for each chain */
		return -EIO;
	if (tdb_traverse_read(db->tdb, record_tally, r) < 0)
		rc = -EIO;
	tdb_unlockall_read(db->tdb);
	db->fingerprint = (uint32_t)(r->sum ^ r->sum >> 32);
	if (db->fingerprint == 0)
		db->fingerprint = r->n > 0;
	db->has_fingerprint = rc == 0;
	return rc;
}

/* ---- names ---- */

/* Also true if the file cannot be read */
static bool has_records(struct store_db *db)
{
	struct records r;

	return (!db->has_fingerprint && records_read(db, &r) != 0) || db->fingerprint != 0;
}

/* Each commit raises the sequence number, so a file with records and without one came from
 * elsewhere. A generation that is noted there (a settled commit, of the first release) proves
 * nothing about the records. */
static bool is_committed_to(struct store_db *db, const struct core_content *content)
{
	return content->seq != 0 || !has_records(db);
}

/* Reads the file's version. False: cotdb did not write it, and only seq is valid. past is NULL while the file is
 * being opened, and only then is a damaged note logged. */
static bool name_is_own(struct store *s, struct store_db *db, struct core_content *content,
			struct core_history *past)
{
	static struct history_note note;
	const struct core_history *noted;
	int rc;

	*content = (struct core_content){ .is_damaged = db->is_damaged };
	if (past != NULL)
		past->n = 0;
	if (db->tdb == NULL)
		return true;
	if (records_name_read(db->tdb, content) != 0) /* version 0 would let an older replica win */
		fatal(REASON_ENGINE_RESTARTING, "cannot read the version of %s: %s", db->name,
		      tdb_errorstr(db->tdb));
	if ((db->flags & DB_PERSISTENT) == 0)
		return true;
	if (content->generation == 0 || !is_committed_to(db, content))
		return false;
	rc = history_file_read(db->path, &note);
	if (rc != 0 && past == NULL)
		log_warning("ignoring an unreadable history file (a database's earlier versions); "
			    "no records are lost, at worst a file is saved needlessly | db=%s "
			    "file=%s" HISTORY_SUFFIX " error=%s",
			    db->name, db->path, rc == -EBADMSG ? "it is damaged" : strerror(-rc));
	noted = history_find(&note, content->generation, content->tag);
	if (noted != NULL && past != NULL)
		*past = *noted;
	return noted != NULL ||
	       (content->tag != 0 && content->generation <= s->engine->past_generation);
}

/* Samba's own tools read and write a file without the header when `clustering` is off */
int store_history_db_opened(struct store *s, struct store_db *db, const char **why)
{
	struct core_content content;
	struct records r;
	uint64_t stored;
	int rc = checksum_verify(db->tdb, &db->checksum.sum);

	db->checksum.is_known = rc == 0;
	db->checksum.is_unchecked = !checksum_is_stored(db->tdb, &stored);
	*why = "its records do not match their checksum";
	if (rc != 0 || name_is_own(s, db, &content, NULL))
		return rc;
	rc = records_read(db, &r);
	if (rc != 0 || r.headless <= r.all / 2)
		return rc;
	*why = "its records have no CTDB header: it comes from a Samba server without clustering. "
	       "Convert it with `ltdbtool convert -s0 OLD NEW` (package ctdb)";
	return -EBADMSG;
}

void store_history_name(struct store *s, struct store_db *db, struct core_content *content,
			struct core_history *past)
{
	if (name_is_own(s, db, content, past))
		return;
	if (!has_records(db))
		*content = (struct core_content){ 0 };
	content->generation = 0;
	content->tag = db->fingerprint;
}

/* ---- the core's ops ---- */

/* Only for a database that has just been opened: later a worker may be in the middle of a transaction, and reading
 * would wait for the disk */
void store_db_content(struct engine *e, uint32_t db_id, struct core_content *content)
{
	store_history_name(e->store, store_db_by_id(e->store, db_id), content,
			   &(struct core_history){ 0 });
}

struct core_checksum store_db_checksum(struct engine *e, uint32_t db_id)
{
	const struct store_db *db = store_db_by_id(e->store, db_id);

	if (db == NULL || db->is_damaged || !db->checksum.is_known)
		return (struct core_checksum){ 0 };
	return (struct core_checksum){ db->checksum.sum != 0 ? db->checksum.sum : 1,
				       !db->checksum.is_unchecked };
}

void store_db_history(struct engine *e, uint32_t db_id, struct core_history *h)
{
	struct core_content content;

	if (!name_is_own(e->store, store_db_by_id(e->store, db_id), &content, h))
		h->n = 0;
}

/* The history and the request to save the file go to the worker with the next transaction, as one job, in this order */
void store_history_note(struct engine *e, uint32_t db_id, uint32_t generation, uint32_t tag,
			const struct core_history *h)
{
	struct store_db *db = store_db_by_id(e->store, db_id);

	if ((db->flags & DB_PERSISTENT) == 0)
		return;
	db->before.has_past = true;
	db->before.past = (struct history_of){ generation, tag, *h };
}

void store_transfer_keeps(struct engine *e, uint32_t db_id)
{
	struct store_db *db = store_db_by_id(e->store, db_id);

	db->before.keeps = (db->flags & DB_PERSISTENT) != 0;
}
