/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_store_shape.c: a persistent database's file gets the number of hash chains that it needs */
#include "store_world.h"
#include "tests/unit/host_order.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "daemon/files/shape.h"
#include "lib/payload.h"

enum { RELEASE_0_1 = 100001, RELEASE_0_2 = 1009, USUAL = 100003 }; /* chains of a new file */

static bool is_disk_full;

/* In place of libc's, by which libtdb makes files longer */
int posix_fallocate(int fd, off_t offset, off_t len)
{
	return is_disk_full ? ENOSPC : ftruncate(fd, offset + len) == 0 ? 0 : errno;
}

static char *path_of(struct world *w, const char *suffix)
{
	static char path[256];

	snprintf(path, sizeof(path), "%s/persistent/p.tdb.2%s", w->dir, suffix);
	return path;
}

static void record_make(uint32_t i, uint8_t value[RECORD_HEADER_SIZE + sizeof(i)])
{
	memset(value, 0, RECORD_HEADER_SIZE);
	value[LOW_U64] = 1; /* rsn */
	memcpy(value + RECORD_HEADER_SIZE, &i, sizeof(i));
}

static void file_make(struct world *w, int chains, uint32_t records)
{
	struct tdb_context *tdb =
	    tdb_open(path_of(w, ""), chains, TDB_NOSYNC, O_RDWR | O_CREAT | O_EXCL, 0600);
	uint8_t value[RECORD_HEADER_SIZE + sizeof(uint32_t)];

	assert_non_null(tdb);
	for (uint32_t i = 0; i < records; i++) {
		record_make(i, value);
		assert_int_equal(tdb_store(tdb, records_data(slice_of(&i, sizeof(i))),
					   records_data(slice_of(value, sizeof(value))), 0),
				 0);
	}
	tdb_close(tdb);
}

/* Opens it: it has so many chains then, and the same records */
static void assert_shape(struct world *w, int chains, uint32_t records)
{
	uint8_t value[RECORD_HEADER_SIZE + sizeof(uint32_t)];
	struct store_db *db;

	assert_int_equal(store_db_open(&w->engine, P, "p.tdb", DB_PERSISTENT), 0);
	db = store_db_by_id(w->engine.store, P);
	assert_int_equal(tdb_hash_size(db->tdb), chains);
	assert_int_equal(tdb_traverse_read(db->tdb, NULL, NULL), records);
	for (uint32_t i = 0; i < records; i++) {
		TDB_DATA is = tdb_fetch(db->tdb, records_data(slice_of(&i, sizeof(i))));

		record_make(i, value);
		assert_int_equal(is.dsize, sizeof(value));
		assert_memory_equal(is.dptr, value, sizeof(value));
		free(is.dptr);
	}
	assert_int_equal(tdb_check(db->tdb, NULL, NULL), 0);
	store_db_close(&w->engine, P);
}

static void a_new_one_can_grow(void **state)
{
	assert_shape(*state, USUAL, 0);
	assert_int_equal(shape_chains("/a/idmap2.tdb.0", 900000), 1000003);
}

static void the_one_that_smbd_walks_has_few(void **state)
{
	struct world *w = *state;
	char path[256];

	file_make(w, RELEASE_0_1, 50);
	(void)snprintf(path, sizeof(path), "%s/persistent/group_mapping.tdb.2", w->dir);
	assert_int_equal(rename(path_of(w, ""), path), 0);
	assert_int_equal(store_db_open(&w->engine, P, "group_mapping.tdb", DB_PERSISTENT), 0);
	assert_int_equal(tdb_hash_size(store_db_by_id(w->engine.store, P)->tdb), 1009);
	assert_int_equal(shape_chains(path, 9000), 10007);
}

static void one_with_few_gets_more(void **state)
{
	struct world *w = *state;

	file_make(w, RELEASE_0_2, 9000);
	assert_shape(w, USUAL, 9000);
	assert_int_not_equal(access(path_of(w, ".tmp"), F_OK), 0);
}

static void one_that_fits_stays_as_it_is(void **state)
{
	struct world *w = *state;
	struct stat before, after;

	file_make(w, RELEASE_0_1, 50);
	assert_int_equal(stat(path_of(w, ""), &before), 0);
	assert_shape(w, RELEASE_0_1, 50);
	assert_int_equal(stat(path_of(w, ""), &after), 0);
	assert_int_equal(before.st_ino, after.st_ino);
}

/* Another node sends all of it, in the form that worker_replace() takes */
static void receive(struct world *w, uint32_t records)
{
	uint8_t value[RECORD_HEADER_SIZE + sizeof(uint32_t)], record[64], *all = NULL;
	size_t len = 0;

	for (uint32_t i = 0; i < records; i++) {
		struct writer to = writer_of(record, sizeof(record));

		record_make(i, value);
		writer_block(&to, &i, sizeof(i));
		writer_block(&to, value, sizeof(value));
		if (all == NULL)
			all = malloc(records * to.len);
		assert_non_null(all);
		memcpy(all + len, record, to.len);
		len += to.len;
	}
	w->core.written = 0;
	store_transfer_receive(&w->engine, P, 8, slice_of(all, len), true);
	free(all);
	assert_true(run_for(w, is_written, 3 * WAIT_MS));
	assert_int_equal(w->core.rc, 0);
}

static int chains_of(struct world *w)
{
	return tdb_hash_size(store_db_by_id(w->engine.store, P)->tdb);
}

/* A node that joins: it takes long to put many records into few chains */
static void a_new_one_has_what_will_come(void **state)
{
	enum { MANY = 40000 };
	struct world *w = *state;

	assert_int_equal(store_db_open(&w->engine, P, "group_mapping.tdb", DB_PERSISTENT), 0);
	assert_int_equal(chains_of(w), 1009);
	receive(w, MANY);
	assert_int_equal(chains_of(w), 10007);
}

/* What an admin has made of it stays: a link, whose file has no older copy then, and who may read it */
static void a_link_and_a_mode_stay(void **state)
{
	struct world *w = *state;
	char other[sizeof(w->dir) + 16];
	struct stat st;

	file_make(w, RELEASE_0_2, 50);
	(void)snprintf(other, sizeof(other), "%s/other", w->dir);
	assert_int_equal(chmod(path_of(w, ""), 0640), 0);
	assert_int_equal(rename(path_of(w, ""), other), 0);
	assert_int_equal(symlink(other, path_of(w, "")), 0);
	assert_shape(w, USUAL, 50);
	assert_int_equal(lstat(path_of(w, ""), &st), 0);
	assert_true(S_ISLNK(st.st_mode));
	assert_int_equal(stat(path_of(w, ""), &st), 0);
	assert_int_equal(st.st_mode & 07777, 0640);
	assert_int_equal(unlink(other), 0);
}

/* What the log says of a full disk is that, and no fault of the disk */
static void a_full_disk_is_named(void **state)
{
	struct world *w = *state;
	char said[4096] = "";
	int err = dup(STDERR_FILENO), log = fileno(tmpfile()), rc;

	file_make(w, 1009, 9000);
	is_disk_full = true;
	assert_int_equal(dup2(log, STDERR_FILENO), STDERR_FILENO);
	rc = store_db_open(&w->engine, P, "p.tdb", DB_PERSISTENT);
	assert_int_equal(dup2(err, STDERR_FILENO), STDERR_FILENO);
	assert_int_equal(rc, 0);
	store_db_close(&w->engine, P);
	assert_true(pread(log, said, sizeof(said) - 1, 0) > 0);
	assert_non_null(strstr(said, strerror(ENOSPC)));
	assert_int_not_equal(access(path_of(w, ".tmp"), F_OK), 0);
	assert_shape(w, 1009, 9000);
	is_disk_full = false;
	(void)close(err);
	(void)close(log);
}

static void it_serves_as_it_is_when_it_cannot_be_copied(void **state)
{
	struct world *w = *state;

	file_make(w, RELEASE_0_2, 50);
	assert_int_equal(mkdir(path_of(w, ".tmp"), 0700), 0);
	assert_shape(w, RELEASE_0_2, 50);
	assert_int_equal(rmdir(path_of(w, ".tmp")), 0);
}

static int tests(void)
{
	const struct CMUnitTest all[] = {
		WORLD_WITHOUT_WORKERS(a_new_one_can_grow),
		WORLD_WITHOUT_WORKERS(the_one_that_smbd_walks_has_few),
		WORLD_WITHOUT_WORKERS(one_with_few_gets_more),
		WORLD_WITHOUT_WORKERS(one_that_fits_stays_as_it_is),
		WORLD(a_new_one_has_what_will_come),
		WORLD_WITHOUT_WORKERS(a_link_and_a_mode_stay),
		WORLD_WITHOUT_WORKERS(a_full_disk_is_named),
		WORLD_WITHOUT_WORKERS(it_serves_as_it_is_when_it_cannot_be_copied),
	};

	return cmocka_run_group_tests(all, NULL, NULL);
}

int main(int argc, char **argv)
{
	return world_main(argc, argv, tests);
}
