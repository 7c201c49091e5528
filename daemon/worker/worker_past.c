/* SPDX-License-Identifier: GPL-3.0-or-later */
/* worker_past.c: see worker_past.h */
#include "worker_past.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include "daemon/files/save.h"
#include "daemon/files/records.h"
#include "daemon/common/log.h"
#include "daemon/common/space.h"
#include "lib/shell_word.h"

/* Always syncs the directory: the file may be new, and libtdb syncs only the file */
int worker_note(struct tdb_context *tdb, const char *path, const struct history_of *next)
{
	static struct history_note note;
	struct core_content now = { 0 };
	int rc;

	if (next->generation == 0) /* a foreign version has no history */
		return state_folder_sync(path);
	rc = tdb != NULL ? records_name_read(tdb, &now) : 0;
	if (rc != 0)
		return rc;
	rc = history_file_read(path, &note);
	if (rc == -EBADMSG)
		log_warning("rewriting the damaged history file of a database; no records are lost "
			    "| file=%s",
			    path);
	else if (rc != 0)
		return rc;
	return history_advance(&note, now.generation, now.tag, next)
		   ? history_file_write(path, &note)
		   : state_folder_sync(path);
}

/* ---- what is replaced ---- */

static bool is_sequence(const void *key, size_t len)
{
	return len == sizeof(SEQUENCE_KEY) && memcmp(key, SEQUENCE_KEY, len) == 0;
}

/* Clients treat a record without data as absent */
static bool has_content(const void *key, size_t key_len, size_t value_len)
{
	return value_len > RECORD_HEADER_SIZE && !is_sequence(key, key_len);
}

static int count_one(struct tdb_context *tdb, TDB_DATA key, TDB_DATA value, void *n)
{
	(void)tdb;
	*(size_t *)n += has_content(key.dptr, key.dsize, value.dsize);
	return 0;
}

struct same {
	struct slice value;
	bool is_it;
};

static int same_compare(TDB_DATA key, TDB_DATA value, void *arg)
{
	struct same *s = arg;

	(void)key;
	s->is_it = value.dsize == s->value.len &&
		   memcmp(value.dptr + RECORD_HEADER_SIZE, s->value.p + RECORD_HEADER_SIZE,
			  value.dsize - RECORD_HEADER_SIZE) == 0;
	return 0;
}

/* Whether the file has exactly these records. The caller holds the all-record lock. */
static bool are_same(struct tdb_context *tdb, struct slice records)
{
	struct cursor c = cursor_of(records.p, records.len);
	size_t here = 0, coming = 0;
	struct slice key;

	if (tdb_traverse_read(tdb, count_one, &here) < 0)
		return false;
	while (c.left > 0) {
		struct same s = { .is_it = false };

		if (cursor_block(&c, CORE_MAX_KEY, &key) ||
		    cursor_block(&c, CORE_MAX_COMMIT, &s.value))
			return false;
		if (!has_content(key.p, key.len, s.value.len))
			continue;
		coming++;
		if (tdb_parse_record(tdb, records_data(key), same_compare, &s) != 0 || !s.is_it)
			return false;
	}
	return here == coming;
}

int worker_save_file(struct tdb_context *tdb, struct slice records)
{
	const char *path = tdb_name(tdb), *base = strrchr(path, '/');
	char saved_path[SAVE_PATH_SIZE], db[CORE_NAME_SIZE];
	bool is_needed;
	int rc = 0;

	snprintf(db, sizeof(db), "%s", base != NULL ? base + 1 : path);
	if (strrchr(db, '.') != NULL)
		*strrchr(db, '.') = '\0'; /* the node's number */
	if (tdb_lockall_read(tdb) != 0)
		return -EIO;
	is_needed = !are_same(tdb, records);
	if (is_needed)
		rc = space_for_replace(tdb_fd(tdb), records.len);
	if (is_needed && rc == 0)
		rc = save_copy(tdb_fd(tdb), path, SAVE_REPLACED, saved_path);
	tdb_unlockall_read(tdb);
	if (rc != 0)
		log_error(
		    "cannot save this node's version of a database, so another node's does not "
		    "replace it; check the disk and its free space | db=%s file=%s error=%s",
		    db, path, strerror(-rc));
	else if (is_needed)
		log_warning("replacing a database with another node's version, which lacks changes "
			    "that this one has. This one is saved; to get it back: cotdb db "
			    "restore %s | db=%s file=%s",
			    shell_word(saved_path).text, db, saved_path);
	return rc != 0 ? rc : is_needed;
}
