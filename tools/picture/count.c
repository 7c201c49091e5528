/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * count.c: how many records this node has in a database.
 *
 * The file is read without locks, so that the count neither waits for a client nor makes one wait, and can be killed at
 * any time. In return it may be off by the records that change meanwhile, or fail.
 */
#include "config.h"
#include "facts.h"

#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include "daemon/files/records.h"
#include "lib/status/field.h"

struct count {
	bool is_volatile;
	uint32_t pnn;
	uint64_t records;
};

/* A record without a value is deleted. A volatile file also has old copies of records that other nodes own. */
static int record_count(struct tdb_context *tdb, TDB_DATA key, TDB_DATA value, void *arg)
{
	struct cursor header = cursor_of(value.dptr, value.dsize);
	struct count *c = arg;
	uint32_t dmaster;
	uint64_t rsn;

	(void)tdb;
	if (value.dsize <= RECORD_HEADER_SIZE || cursor_u64(&header, &rsn) ||
	    cursor_u32(&header, &dmaster))
		return 0;
	c->records += c->is_volatile
			  ? dmaster == c->pnn
			  : !slice_equal(slice_of(key.dptr, key.dsize), records_sequence_key());
	return 0;
}

json *facts_of_file(json *database, uint32_t pnn)
{
	struct count c = { strcmp(field_text(database, "type", ""), "volatile") == 0, pnn, 0 };
	const char *path = field_text(database, "path", "");
	struct tdb_context *tdb = NULL;
	struct stat st;
	json *file;

	if (stat(path, &st) != 0)
		return NULL;
	file = json_object_new_object();
	add_number(file, "size_bytes", (uint64_t)st.st_size);
	/* With TDB_NOLOCK libtdb also opens a file that has mutexes (tdb_mutex_open_ok()) */
	if (strcmp(field_text(database, "state", "ok"), "ok") == 0)
		tdb = tdb_open(path, 0, TDB_NOLOCK, O_RDONLY, 0);
	if (tdb != NULL && tdb_traverse_read(tdb, record_count, &c) >= 0)
		add_number(file, "records", c.records);
	if (tdb != NULL)
		(void)tdb_close(tdb);
	return file;
}
