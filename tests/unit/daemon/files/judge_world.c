/* SPDX-License-Identifier: GPL-3.0-or-later */
/* judge_world.c: see judge_world.h */
#include "judge_world.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

char db_path[96];
static char dir[64];
static unsigned int quiet_n;

__attribute__((format(printf, 3, 4))) static void
quiet(struct tdb_context *tdb, enum tdb_debug_level level, const char *format, ...)
{
	(void)tdb;
	(void)level;
	(void)format;
	quiet_n++;
}

struct tdb_context *db_open(int flags, int hash_size)
{
	const struct tdb_logging_context log = { .log_fn = quiet };
	struct tdb_context *tdb =
	    tdb_open_ex(db_path, hash_size, flags, O_RDWR | O_CREAT, 0600, &log, NULL);

	assert_non_null(tdb);
	return tdb;
}

TDB_DATA db_key(unsigned int i, char text[16])
{
	return (TDB_DATA){ .dptr = (unsigned char *)text,
			   .dsize = (size_t)snprintf(text, 16, "key%u", i) };
}

void db_store(struct tdb_context *tdb, unsigned int i, size_t len)
{
	static unsigned char bytes[16384];
	char text[16];
	TDB_DATA key = db_key(i, text);

	memcpy(bytes, &i, sizeof(i));
	if (tdb_store(tdb, key, (TDB_DATA){ .dptr = bytes, .dsize = len }, 0) != 0)
		abort();
}

void expect_records(struct tdb_context *tdb, unsigned int n)
{
	char text[16];

	for (unsigned int i = 0; i < n; i++) {
		TDB_DATA value = tdb_fetch(tdb, db_key(i, text));
		unsigned int stored = ~0U;

		assert_non_null(value.dptr);
		memcpy(&stored, value.dptr, sizeof(stored));
		assert_int_equal(stored, i);
		free(value.dptr);
	}
}

int db_judge(struct tdb_context *tdb, struct store_verdict *v)
{
	int rc = store_judge_file(tdb_fd(tdb), v, NULL);

	assert_true(rc == 0 || rc == -EBADMSG);
	assert_int_equal(rc == 0, v->why == NULL);
	return rc;
}

void expect_whole(struct tdb_context *tdb)
{
	struct store_verdict v;

	if (db_judge(tdb, &v) != 0)
		fail_msg("not whole: %s", v.why);
	assert_int_equal(v.odd_bytes, 0);
}

struct tdb_context *db_new(void)
{
	struct tdb_context *tdb;

	unlink(db_path);
	tdb = db_open(0, HASH_SIZE);
	for (unsigned int i = 0; i < RECORDS; i++)
		db_store(tdb, i, 20 + i);
	for (unsigned int i = RECORDS; i < 2 * RECORDS; i++)
		db_store(tdb, i, 20);
	for (unsigned int i = RECORDS; i < 2 * RECORDS; i += 2) { /* some that are free */
		char text[16];

		assert_int_equal(tdb_delete(tdb, db_key(i, text)), 0);
	}
	return tdb;
}

int judge_setup(void **state)
{
	(void)state;
	snprintf(dir, sizeof(dir), "/tmp/judge_world.XXXXXX");
	if (mkdtemp(dir) == NULL)
		return -1;
	snprintf(db_path, sizeof(db_path), "%s/test.tdb", dir);
	return 0;
}

int judge_teardown(void **state)
{
	(void)state;
	unlink(db_path);
	return rmdir(dir);
}
