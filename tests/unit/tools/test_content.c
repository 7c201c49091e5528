/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_content.c: copies and backups of databases as `cotdb db` reads them, whatever is in the
 * file; and which records it brings back */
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
#include "daemon/common/kept.h"
#include "lib/cotdb.h"
#include "lib/payload.h"
#include "tools/cotdb/db/content.h"
#include "tools/cotdb/db/restore_plan.h"
#include "tools/cotdb/db/source.h"
#include "tools/cotdb/db/meaning.h"

static char dir[] = "/tmp/cotdb-test-content-XXXXXX";
static char path[64], why[256];

static int folder_make(void **state)
{
	(void)state;
	if (mkdtemp(dir) == NULL)
		return -1;
	(void)snprintf(path, sizeof(path), "%s/passdb.tdb.0", dir);
	return 0;
}

static int folder_remove(void **state)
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
	assert_int_equal(c.n, 20); /* not the deleted one */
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
	assert_string_equal(content_value(&c, slice_of("USER_a", 7)).p, "old value");
	assert_true(c.is_partial);
	assert_int_equal(c.n, 1);
	content_free(&c);
	after = file_read(&after_len);
	assert_int_equal(after_len, len);
	assert_memory_equal(after, p, len);
	free(after);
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

/* ---- which records come back ---- */

static struct content_record record(const char *key, const char *value)
{
	return (struct content_record){ slice_of(key, strlen(key) + 1),
					slice_of(value, strlen(value) + 1) };
}

static const char *step_of(const struct plan *p, const char *key)
{
	for (size_t i = 0; i < p->n; i++)
		if (strcmp((const char *)p->step[i].key.p, key) == 0)
			return p->step[i].value.len > 0 ? (const char *)p->step[i].value.p : "";
	return NULL;
}

static void test_plan_users(void **state)
{
	struct content_record a[] = { record("NEXT_RID", "005"), record("RID_1", "al"),
				      record("RID_2", "bo"), record("USER_al", "A"),
				      record("USER_bo", "B") };
	struct content_record b[] = { record("NEXT_RID", "002"), record("RID_2", "cy"),
				      record("USER_cy", "C") };
	struct content copy = { "passdb.tdb", .record = a, .n = 5 },
		       served = { "passdb.tdb", .record = b, .n = 3 };
	struct db_args args = { .is_missing = true };
	struct plan p;

	(void)state;
	plan_make(&p, &args, &copy, &served);
	assert_int_equal(p.n, 3);
	assert_string_equal(step_of(&p, "USER_al"), "A");
	assert_string_equal(step_of(&p, "RID_1"), "al");
	assert_string_equal(step_of(&p, "NEXT_RID"), "005");
	assert_int_equal(p.skipped_n, 1);
	assert_non_null(strstr(p.skipped[0], "bo"));
	plan_free(&p);

	args = (struct db_args){ .is_missing = false };
	plan_make(&p, &args, &copy, &served);
	assert_int_equal(p.n, 6);
	assert_string_equal(step_of(&p, "USER_cy"), "");
	assert_int_equal(p.deleted, 1);
	/* as in the copy: its records have 37, 33, 33, 34 and 34 bytes */
	assert_int_equal(p.bytes, 5 * 28 + 45 + 4 * 40);
	plan_free(&p);
}

/* al was made anew, and has another RID; bo is as in the copy, and has lost his */
static void test_plan_second_rid(void **state)
{
	struct content_record a[] = { record("RID_1", "al"), record("RID_2", "bo"),
				      record("USER_al", "A1"), record("USER_bo", "B") };
	struct content_record b[] = { record("RID_7", "al"), record("USER_al", "A7"),
				      record("USER_bo", "B") };
	struct content copy = { "passdb.tdb", .record = a, .n = 4 },
		       served = { "passdb.tdb", .record = b, .n = 3 };
	struct db_args args = { .is_missing = true };
	struct plan p;

	(void)state;
	plan_make(&p, &args, &copy, &served);
	assert_int_equal(p.n, 1);
	assert_string_equal(step_of(&p, "RID_2"), "bo");
	assert_int_equal(p.skipped_n, 1);
	assert_string_equal(p.skipped[0], "al: its id is no longer RID_1");
	plan_free(&p);
}

/* The SID has another uid by now; that of which neither half is there comes back whole */
static void test_plan_second_uid(void **state)
{
	static char only[] = "UID *", *only_list[] = { only };
	struct content_record a[] = { record("S-1", "UID 5"), record("S-2", "UID 6"),
				      record("UID 5", "S-1"), record("UID 6", "S-2") };
	struct content_record b[] = { record("S-1", "UID 9"), record("UID 9", "S-1") };
	struct content copy = { "idmap2.tdb", .record = a, .n = 4 },
		       served = { "idmap2.tdb", .record = b, .n = 2 };
	struct db_args args[] = { { .is_missing = true }, { .only = only_list, .only_n = 1 } };

	(void)state;
	for (size_t i = 0; i < 2; i++) {
		struct plan p;

		plan_make(&p, &args[i], &copy, &served);
		assert_int_equal(p.n, 2);
		assert_string_equal(step_of(&p, "S-2"), "UID 6");
		assert_string_equal(step_of(&p, "UID 6"), "S-2");
		assert_int_equal(p.skipped_n, 1);
		plan_free(&p);
	}
}

/* S-1's gid is claimed by a SID without the reverse record; S-2 lacks its own, and its gid is taken too */
static void test_plan_half_pairs(void **state)
{
	struct content_record a[] = { record("GID 5", "S-1"), record("S-1", "GID 5"),
				      record("S-2", "GID 6") };
	struct content_record b[] = { record("GID 6", "S-9"), record("S-8", "GID 5") };
	struct content copy = { "any", .record = a, .n = 3 },
		       served = { "any", .record = b, .n = 2 };
	struct plan p;

	(void)state;
	plan_make(&p, &(struct db_args){ .is_missing = true }, &copy, &served);
	assert_int_equal(p.n, 0);
	assert_int_equal(p.skipped_n, 2);
	plan_free(&p);
}

/* The first attempt has stored only the records that match */
static void test_plan_repeated(void **state)
{
	struct content_record a[] = { record("GID 5", "S-1"), record("GID 6", "S-3"),
				      record("S-1", "GID 5"), record("S-2", "UID 7"),
				      record("S-3", "GID 6"), record("UID 7", "S-2") };
	struct content_record b[] = { record("GID 5", "S-1"), record("GID 6", "S-3"),
				      record("S-2", "UID 7") };
	struct content copy = { "any", .record = a, .n = 6 },
		       served = { "any", .record = b, .n = 3, .is_partial = true };
	char gid[] = "GID 5", sid[] = "S-2", *only[] = { gid, sid };
	struct plan p;

	(void)state;
	plan_make(&p, &(struct db_args){ .only = only, .only_n = 2 }, &copy, &served);
	assert_int_equal(p.n, 2);
	assert_string_equal(step_of(&p, "S-1"), "GID 5");
	assert_string_equal(step_of(&p, "UID 7"), "S-2");
	plan_free(&p);
}

static void test_plan_first_steps(void **state)
{
	struct content_record a[] = { record("0", "S-1"),	   record("1", "ALLOC"),
				      record("ALLOC", "001"),	   record("CONFIG", "c"),
				      record("GID 1", "S-2"),	   record("NEXT ALLOC GID", "002"),
				      record("NEXT RANGE", "002"), record("S-1", "000"),
				      record("S-2", "GID 1") };
	static const char *const first[] = { "1", "ALLOC", "CONFIG", "NEXT ALLOC GID",
					     "NEXT RANGE" };
	struct content copy = { "any", .record = a, .n = 9 }, nothing = { .n = 0 };
	struct plan p;

	(void)state;
	plan_make(&p, &(struct db_args){ .is_missing = false }, &copy, &nothing);
	assert_int_equal(p.n, 9);
	assert_int_equal(p.first_n, 5);
	for (size_t i = 0; i < 5; i++)
		assert_string_equal(p.step[i].key.p, first[i]);
	plan_free(&p);
}

static void test_plan_autorid_layout(void **state)
{
	static const struct {
		const char *alloc, *config;
		bool agrees;
	} live[] = { { "001", "minvalue:1 rangesize:2 maxranges:10", true },
		     { "001", "minvalue:1 rangesize:3 maxranges:9", false },
		     { "002", "minvalue:1 rangesize:2 maxranges:9", false } };
	struct content_record a[] = { record("ALLOC", "001"),
				      record("CONFIG", "minvalue:1 rangesize:2 maxranges:9"),
				      record("NEXT RANGE", "003") };

	(void)state;
	for (size_t i = 0; i < 3; i++) {
		struct content_record b[] = { record("ALLOC", live[i].alloc),
					      record("CONFIG", live[i].config),
					      record("NEXT RANGE", "004") };
		struct content copy = { "any", .record = a, .n = 3 },
			       served = { "any", .record = b, .n = 3 };
		struct plan p;

		plan_make(&p, &(struct db_args){ .is_missing = true }, &copy, &served);
		assert_int_equal(p.refusal == NULL, live[i].agrees);
		plan_free(&p);
		plan_make(&p, &(struct db_args){ .is_missing = false }, &copy, &served);
		assert_int_equal(p.n, live[i].agrees ? 0 : 2);
		plan_free(&p);
		plan_make(&p, &(struct db_args){ .is_import = true }, &copy, &served);
		assert_int_equal(p.n, 2);
		plan_free(&p);
	}
}

static void test_plan_registry(void **state)
{
	static const char both[] = "\2\0\0\0One\0Two", one[] = "\1\0\0\0One";
	struct content_record a[] = { { slice_of("HKLM\\S", 7), slice_of(both, sizeof(both)) },
				      { slice_of("HKLM\\S\\ONE", 11), slice_of("\0\0\0\0", 4) },
				      { slice_of("HKLM\\S\\TWO", 11), slice_of("\0\0\0\0", 4) } };
	struct content_record b[] = { { slice_of("HKLM\\S", 7), slice_of(one, sizeof(one)) },
				      { slice_of("HKLM\\S\\ONE", 11), slice_of("\0\0\0\0", 4) } };
	struct content copy = { "registry.tdb", .record = a, .n = 3 },
		       served = { "registry.tdb", .record = b, .n = 2 };
	struct db_args args = { .is_missing = true };
	struct plan p;

	(void)state;
	plan_make(&p, &args, &copy, &served);
	assert_int_equal(p.n, 2);
	for (size_t i = 0; i < p.n; i++)
		if (p.step[i].key.len == 7)
			assert_true(slice_equal(p.step[i].value, slice_of(both, sizeof(both))));
	plan_free(&p);
}

/* al was made anew, and comes back as in the copy: the newer RID must not lead to al any more */
static void test_plan_owner_gives_up_its_id(void **state)
{
	static char only[] = "al", *only_list[] = { only };
	struct content_record a[] = { record("RID_1", "al"), record("USER_al", "A1") };
	struct content_record b[] = { record("RID_7", "al"), record("USER_al", "A7") };
	struct content copy = { "passdb.tdb", .record = a, .n = 2 },
		       served = { "passdb.tdb", .record = b, .n = 2 };
	struct plan p;

	(void)state;
	plan_make(&p, &(struct db_args){ .only = only_list, .only_n = 1 }, &copy, &served);
	assert_int_equal(p.n, 3);
	assert_string_equal(step_of(&p, "USER_al"), "A1");
	assert_string_equal(step_of(&p, "RID_1"), "al");
	assert_string_equal(step_of(&p, "RID_7"), "");
	plan_free(&p);
}

/* A group in another database has al's RID by now */
static void test_plan_rid_of_a_group(void **state)
{
	struct content_record a[] = { record("RID_000003e9", "al"), record("USER_al", "A") };
	struct content_record g[] = { record("UNIXGROUP/S-1-5-21-1-2-3-1001", "any gid") };
	struct content groups = { "group_mapping.tdb", .record = g, .n = 1 },
		       copy = { "passdb.tdb", .record = a, .n = 2 },
		       served = { "passdb.tdb", .related = &groups };
	struct plan p;

	(void)state;
	plan_make(&p, &(struct db_args){ .is_missing = true }, &copy, &served);
	assert_int_equal(p.n, 0);
	assert_int_equal(p.skipped_n, 1);
	assert_string_equal(p.skipped[0],
			    "al: its RID_000003e9 now belongs to S-1-5-21-1-2-3-1001");
	plan_free(&p);
}

/* The key is lost, but its parent still lists it. No list is above a hive. */
static void test_plan_registry_listed_key(void **state)
{
	struct content_record a[] = { { slice_of("HKLM\\S", 7), slice_of("\0\0\0\0", 4) } };
	struct content_record b[] = { { slice_of("HKLM", 5), slice_of("\1\0\0\0s", 6) } };
	struct content copy = { "registry.tdb", .record = a, .n = 1 };

	(void)state;
	for (size_t has_parent = 0; has_parent < 2; has_parent++) {
		struct content served = { "registry.tdb", .record = b, .n = has_parent };
		struct plan p;

		plan_make(&p, &(struct db_args){ .is_missing = true }, &copy, &served);
		assert_int_equal(p.n, 2 - has_parent);
		assert_non_null(step_of(&p, "HKLM\\S"));
		if (!has_parent)
			assert_memory_equal(step_of(&p, "HKLM"), "\1\0\0\0S", 6);
		plan_free(&p);
	}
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
	struct kept k;

	(void)state;
	assert_true(kept_read_name("a.tdb.12.damaged-20261218T174000Z-2", &k));
	assert_string_equal(k.database, "a.tdb");
	assert_string_equal(k.when, "2026-12-18T17:40:00Z");
	assert_true(k.is_damaged);
	for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++)
		assert_false(kept_read_name(others[i], &k));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_tdb),
		cmocka_unit_test(test_backup),
		cmocka_unit_test(test_flags),
		cmocka_unit_test(test_plan_users),
		cmocka_unit_test(test_plan_second_uid),
		cmocka_unit_test(test_plan_second_rid),
		cmocka_unit_test(test_plan_half_pairs),
		cmocka_unit_test(test_plan_repeated),
		cmocka_unit_test(test_plan_first_steps),
		cmocka_unit_test(test_plan_autorid_layout),
		cmocka_unit_test(test_plan_registry),
		cmocka_unit_test(test_text),
		cmocka_unit_test(test_names),
		cmocka_unit_test(test_tdb_in_a_commit),
		cmocka_unit_test(test_not_a_file),
		cmocka_unit_test(test_plan_owner_gives_up_its_id),
		cmocka_unit_test(test_plan_rid_of_a_group),
		cmocka_unit_test(test_plan_registry_listed_key),
	};

	return cmocka_run_group_tests(tests, folder_make, folder_remove);
}
