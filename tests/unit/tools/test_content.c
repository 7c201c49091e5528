/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_content.c: copies and backups of databases as `cotdb db` reads them, whatever is in the file */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <tdb.h>
#include <unistd.h>
#include "daemon/common/saved_file.h"
#include "daemon/common/tdb_header.h"
#include "lib/cotdb.h"
#include "lib/payload.h"
#include "tools/cotdb/db/backup_file.h"
#include "tools/cotdb/db/content.h"
#include "tools/cotdb/db/meaning.h"
#include "tests/unit/mutexes.h"

static char dir[] = "/tmp/cotdb-test-content-XXXXXX";
static char path[64], why[256];

static int scratch_make(void **state)
{
	(void)state;
	if (mkdtemp(dir) == NULL)
		return -1;
	(void)snprintf(path, sizeof(path), "%s/passdb.tdb.0", dir);
	return 0;
}

static int scratch_remove(void **state)
{
	(void)state;
	(void)unlink(path);
	return rmdir(dir);
}

static void put(struct tdb_context *tdb, const char *key, const void *value, size_t len,
		bool has_header)
{
	static const uint8_t none[CTDB_RECORD_HEADER_SIZE];
	TDB_DATA k = { (unsigned char *)(uintptr_t)key, strlen(key) + 1 };
	TDB_DATA v[2] = { { (unsigned char *)(uintptr_t)none, sizeof(none) },
			  { (unsigned char *)(uintptr_t)value, len } };

	assert_int_equal(
	    tdb_storev(tdb, k, has_header ? v : v + 1, has_header ? 2 : 1, TDB_REPLACE), 0);
}

static void tdb_make(bool has_header)
{
	struct tdb_context *tdb;
	uint64_t seq = 7;
	char key[32];

	(void)unlink(path);
	tdb = tdb_open(path, 3, TDB_NOSYNC, O_RDWR | O_CREAT, 0600);
	assert_non_null(tdb);
	for (int i = 0; i < 20; i++) {
		(void)snprintf(key, sizeof(key), "USER_u%02d", i);
		put(tdb, key, "secret", 7, has_header);
	}
	put(tdb, "USER_gone", "", 0, true);
	put(tdb, "USER_bare", "", 0, false);
	put(tdb, "__db_sequence_number__", &seq, sizeof(seq), true);
	assert_int_equal(tdb_close(tdb), 0);
}

static uint8_t *file_read(size_t *len)
{
	struct stat st;
	int fd = open(path, O_RDONLY);
	uint8_t *p;

	assert_int_equal(fstat(fd, &st), 0);
	*len = (size_t)st.st_size;
	p = malloc(*len);
	assert_int_equal(read(fd, p, *len), *len);
	close(fd);
	return p;
}

static void file_write(const uint8_t *p, size_t len)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC, 0600);

	assert_int_equal(write(fd, p, len), len);
	close(fd);
}

static void expect_damaged(const uint8_t *p, size_t len, const char *text)
{
	struct content c = { .n = 0 };

	file_write(p, len);
	assert_int_equal(content_of_file(&c, path, why, sizeof(why)), -EBADMSG);
	assert_non_null(strstr(why, text));
	content_free(&c);
}

/* Cut off, and with other bytes: an answer, and never more than that */
static void file_spoil(unsigned int step)
{
	size_t len;
	uint8_t *p = file_read(&len);
	unsigned int seed = 1, refused = 0, tries = 0;

	for (size_t i = 0; i < len; i += step) {
		struct content c = { .n = 0 };

		file_write(p, i);
		assert_int_not_equal(content_of_file(&c, path, why, sizeof(why)), 0);
		assert_true(why[0] != '\0');
		content_free(&c);
	}
	for (size_t i = 0; i < len; i += step) {
		struct content c = { .n = 0 };
		uint8_t was = p[i];

		seed = seed * 1103515245U + 12345U;
		p[i] = (uint8_t)(seed >> 16);
		file_write(p, len);
		refused += content_of_file(&c, path, why, sizeof(why)) != 0;
		tries++;
		content_free(&c);
		p[i] = was;
	}
	assert_in_range(refused, 1, tries - 1); /* a value may be anything */
	free(p);
}

static void test_tdb(void **state)
{
	struct content c = { .n = 0 };

	(void)state;
	tdb_make(true);
	assert_int_equal(content_of_file(&c, path, why, sizeof(why)), 0);
	assert_int_equal(c.n, 20); /* not the deleted ones */
	assert_int_equal(c.seqnum, 7);
	assert_non_null(content_find(&c, slice_of("USER_u07", 9)));
	content_free(&c);
	file_spoil(7);
	tdb_make(false);
	assert_int_not_equal(content_of_file(&c, path, why, sizeof(why)), 0);
	assert_non_null(strstr(why, "ltdbtool"));
	content_free(&c);
}

/* As ctdbd makes them: another hash, with or without mutexes, is that of a volatile one */
static void test_flags(void **state)
{
	static const int flags[] = { 0, TDB_INCOMPATIBLE_HASH | TDB_CLEAR_IF_FIRST,
				     TDB_INCOMPATIBLE_HASH | TDB_CLEAR_IF_FIRST |
					 TDB_MUTEX_LOCKING };

	(void)state;
	for (size_t i = 0; i < sizeof(flags) / sizeof(flags[0]); i++) {
		struct content c = { .n = 0 };
		struct tdb_context *tdb;

		if ((flags[i] & TDB_MUTEX_LOCKING) != 0)
			need_mutexes();
		(void)unlink(path);
		tdb = tdb_open(path, 3, TDB_NOSYNC | flags[i], O_RDWR | O_CREAT, 0600);
		assert_non_null(tdb);
		put(tdb, "USER_a", "A", 2, true);
		assert_int_equal(tdb_close(tdb), 0);
		assert_int_equal(content_of_file(&c, path, why, sizeof(why)), 0);
		assert_int_equal(c.n, 1);
		assert_int_equal(c.flags, i == 0 ? COTDB_DB_PERSISTENT : 0);
		content_free(&c);
	}
}

/* As `ctdb backupdb` of Debian's ctdb 4.17 writes it */
static void test_backup(void **state)
{
	uint8_t file[512] = { 0 }, value[CTDB_RECORD_HEADER_SIZE + 2] = { 0 };
	struct writer w = writer_of(file, sizeof(file));
	struct ctdb_rec_data r = { .key = slice_of("USER_a", 7),
				   .data = slice_of(value, sizeof(value)) };
	struct content c = { .n = 0 };

	(void)state;
	value[CTDB_RECORD_HEADER_SIZE] = 'x';
	writer_u64(&w, 3);
	writer_u64(&w, 1797613372);
	writer_u64(&w, 1);
	writer_u64(&w, 1);
	writer_u64(&w, 1);
	writer_bytes(&w, "passdb.tdb", 10);
	writer_zero(&w, 54);
	writer_u32(&w, 0x2E6F14F0);
	writer_u32(&w, 1);
	writer_u64(&w, ctdb_rec_data_size(&r));
	ctdb_rec_data_encode(&w, &r);
	file_write(file, w.len);
	assert_int_equal(content_of_file(&c, path, why, sizeof(why)), 0);
	assert_int_equal(c.n, 1);
	assert_string_equal(c.database, "passdb.tdb");
	content_free(&c);
	file_spoil(1);
	/* the next backup to the same file was shorter */
	file_write(file, w.len + 20);
	assert_int_equal(content_of_file(&c, path, why, sizeof(why)), 0);
	assert_int_equal(c.n, 1);
	content_free(&c);
	/* the buffer has more than its records */
	file[sizeof(struct backup_file_header) + offsetof(struct backup_buffer_header, bytes)]++;
	expect_damaged(file, w.len + 20, "damaged");
	file[sizeof(struct backup_file_header) + offsetof(struct backup_buffer_header, bytes)]--;
	/* the name has no end */
	memset(file + offsetof(struct backup_file_header, database), 'x', BACKUP_NAME_SIZE);
	expect_damaged(file, w.len, "damaged");
}

/* Copied when half of a commit was in the file: it is read as before that commit, and stays as it is */
static void test_tdb_in_a_commit(void **state)
{
	struct content c = { .n = 0 };
	struct tdb_context *tdb;
	uint8_t *p, *after;
	size_t len, after_len;

	(void)state;
	(void)unlink(path);
	tdb = tdb_open(path, 3, 0, O_RDWR | O_CREAT, 0600);
	assert_non_null(tdb);
	put(tdb, "USER_a", "old value", 10, true);
	put(tdb, CONTENT_PARTIAL, "a backup", 8, true);
	assert_int_equal(tdb_transaction_start(tdb), 0);
	put(tdb, "USER_a", "new value", 10, true);
	assert_int_equal(tdb_transaction_prepare_commit(tdb), 0);
	p = file_read(&len);
	(void)tdb_transaction_cancel(tdb);
	assert_int_equal(tdb_close(tdb), 0);
	memcpy(memmem(p, len, "old value", 10), "new", 3); /* the recovery area comes behind it */
	file_write(p, len);

	assert_int_equal(content_of_file(&c, path, why, sizeof(why)), 0);
	assert_string_equal((const char *)content_value(&c, slice_of("USER_a", 7)).p, "old value");
	assert_true(c.is_partial);
	assert_int_equal(c.n, 1);
	content_free(&c);
	after = file_read(&after_len);
	assert_int_equal(after_len, len);
	assert_memory_equal(after, p, len);
	free(after);

	/* The area ends within a saved page. libtdb would roll that back from whatever follows in its memory. */
	memcpy(p + tdb_word(p, TDB_RECOVERY_OFFSET) + offsetof(struct piece, data_len),
	       &(uint32_t){ 12 }, sizeof(uint32_t));
	expect_damaged(p, len, "cannot be rolled back");
	free(p);
}

static void test_not_a_file(void **state)
{
	struct content c = { .n = 0 };

	(void)state;
	(void)unlink(path);
	assert_int_equal(content_of_file(&c, path, why, sizeof(why)), -ENOENT);
	assert_int_equal(content_of_file(&c, dir, why, sizeof(why)), -EISDIR);
	content_free(&c);
}

static void test_sample(void **state)
{
	struct content c = { .n = 0 };
	struct tdb_context *tdb;
	char key[1000] = "";

	(void)state;
	(void)unlink(path);
	content_sample_file(&c, path);
	assert_int_equal(c.n, 0);
	tdb = tdb_open(path, 3, TDB_NOSYNC, O_RDWR | O_CREAT, 0600);
	put(tdb, memset(key, 'k', sizeof(key) - 1), "value", 5, true);
	assert_int_equal(tdb_close(tdb), 0);
	content_sample_file(&c, path);
	assert_non_null(content_find(&c, slice_of(key, 256))); /* so its size is bounded */
	content_free(&c);
}

/* ---- text and names ---- */

static void test_text(void **state)
{
	char text[32];

	(void)state;
	meaning_text(slice_of("USER_j\303\266rg", 11), text, sizeof(text));
	assert_string_equal(text, "USER_j\303\266rg");
	meaning_text(slice_of("a\033[2J\302\233\377", 8), text, sizeof(text));
	assert_string_equal(text, "a\\x1b[2J\\xc2\\x9b\\xff");
	for (size_t size = 4; size < 20; size++) {
		meaning_text(slice_of("0123456789\0\0\0", 13), text, size);
		assert_in_range(strlen(text), 1, size - 1);
	}
}

static void test_names(void **state)
{
	static const char *const others[] = { "passdb.tdb.0", "passdb.tdb.0.replaced-2026",
					      "x.replaced-20261218T174000Z",
					      "passdb.tdb.0.replaced-20261218T174000Z.part",
					      ".0.replaced-20261218T174000Z" };
	struct saved_file k;

	(void)state;
	assert_true(saved_file_parse_name("a.tdb.12.damaged-20261218T174000Z-2", &k));
	assert_string_equal(k.database, "a.tdb");
	assert_string_equal(k.when, "2026-12-18T17:40:00Z");
	assert_true(k.is_damaged);
	for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++)
		assert_false(saved_file_parse_name(others[i], &k));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_tdb),	   cmocka_unit_test(test_backup),
		cmocka_unit_test(test_flags),	   cmocka_unit_test(test_text),
		cmocka_unit_test(test_names),	   cmocka_unit_test(test_tdb_in_a_commit),
		cmocka_unit_test(test_not_a_file), cmocka_unit_test(test_sample),
	};

	return cmocka_run_group_tests(tests, scratch_make, scratch_remove);
}
