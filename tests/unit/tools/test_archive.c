/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_archive.c: the file of `cotdb db backup`, written and read back, whole and damaged */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>
#include <cmocka.h>
#include "tools/common/tar.h"
#include "tools/cotdb/db/archive.h"
#include "tools/cotdb/db/backup_write.h"
#include "tools/cotdb/db/samba_files.h"

/* A database whose record i has the key i and a value of len[i] bytes i */
struct database {
	const char *name;
	size_t len[5], n;
	size_t growth; /* of the first value, after each pass */
	struct archive *archive;
	struct archive_member *member;
	const char *config; /* a file to add with it */
};

static int database_each(void *arg, backup_record_fn *record, void *record_arg)
{
	static uint8_t value[3U << 20];
	struct database *d = arg;
	int rc = 0;

	for (uint8_t i = 0; i < d->n && rc == 0; i++) {
		memset(value, i, d->len[i]);
		rc = record(record_arg, &(struct cotdb_record){ .key = { &i, 1 },
								.data = value,
								.len_bytes = d->len[i] });
	}
	d->len[0] += d->growth;
	return rc;
}

static int database_begin(void *arg, uint64_t len_bytes)
{
	struct database *d = arg;

	return archive_member_begin(d->archive, d->member, len_bytes);
}

static int database_put(void *arg, const void *p, size_t len)
{
	return archive_member_put(((struct database *)arg)->archive, p, len);
}

/* A descriptor, or -errno */
static int archive_make(struct database *d, size_t n)
{
	struct archive a = { .fd = memfd_create("archive", MFD_CLOEXEC),
			     .time_s = 1797615600,
			     .node = "fs1" };
	int rc = 0;

	for (size_t i = 0; i < n; i++)
		assert_int_equal(archive_add(&a, d[i].name), 0);
	for (size_t i = 0; i < n; i++)
		if (d[i].config != NULL)
			assert_int_equal(archive_add_config(&a, d[i].config, "[share]\n", 8), 0);
	assert_int_equal(archive_write_begin(&a), 0);
	for (size_t i = 0; i < n && rc == 0; i++) {
		d[i].archive = &a;
		d[i].member = &a.member[i];
		rc = backup_write(&(struct backup_write){ d[i].name, 0, database_each,
							  database_begin, database_put, &d[i] });
		assert_int_equal(archive_member_end(&a, &a.member[i]), 0);
	}
	assert_int_equal(archive_write_end(&a), 0);
	archive_free(&a);
	if (rc != 0)
		close(a.fd);
	return rc != 0 ? rc : a.fd;
}

static int archive_try(int fd)
{
	struct archive_reading reading = { .progress = NULL };
	struct archive a = { .fd = fd };
	int rc = archive_read(&a, &reading);

	assert_int_equal(rc != 0, reading.why[0] != '\0');
	archive_free(&a);
	return rc;
}

static void member_expect(const struct archive *a, const struct archive_member *m,
			  const struct database *d)
{
	struct ctdb_rec_data r;
	struct backup b;
	size_t records = 0;

	assert_string_equal(m->database, d->name);
	assert_int_equal(archive_member_open(a, m, &b), 0);
	for (size_t i = 0; i < d->n; i++) {
		if (d->len[i] == 0)
			continue;
		records++;
		assert_int_equal(backup_next(&b), 1);
		assert_int_equal(backup_record(&b, &r), 0);
		assert_int_equal(r.key.p[0], i);
		assert_int_equal(r.data.len, CTDB_RECORD_HEADER_SIZE + d->len[i]);
		assert_int_equal(r.data.p[r.data.len - 1], i);
	}
	assert_int_equal(backup_next(&b), 0);
	assert_int_equal(m->records, records);
	backup_close(&b);
}

static void test_all_comes_back(void **state)
{
	char longest[CONTENT_NAME_SIZE] = "";
	struct database d[] = {
		{ .name = "passdb.tdb", .len = { 10, 0, 600000, 3U << 20, 600000 }, .n = 5 },
		{ .name = "empty.tdb" },
		{ .name = "-a \"b\"\n\\\033\xfc.tdb", .len = { 1 }, .n = 1 },
		{ .name = memset(longest, 'x', sizeof(longest) - 1), .len = { 1 }, .n = 1 }
	};
	struct archive_reading reading = { .progress = NULL };
	struct archive a = { .fd = archive_make(d, 4) };

	(void)state;
	assert_true(archive_is(a.fd));
	assert_int_equal(archive_read(&a, &reading), 0);
	assert_string_equal(a.node, "fs1");
	assert_int_equal(a.time_s, 1797615600);
	assert_int_equal(a.n, 4);
	for (size_t i = 0; i < a.n; i++)
		member_expect(&a, &a.member[i], &d[i]);
	assert_string_equal(a.member[0].file, "passdb.tdb.bak");
	assert_string_equal(a.member[2].file, "database+3.bak");
	archive_free(&a);
	close(a.fd);
}

static void test_any_change_is_refused(void **state)
{
	struct database d[] = { { .name = "a.tdb", .len = { 10, 20 }, .n = 2 },
				{ .name = "b.tdb", .config = "/etc/samba/smb.conf" } };
	int fd = archive_make(d, 2);
	off_t len = lseek(fd, 0, SEEK_END);

	(void)state;
	for (off_t at = 0; at < len; at++) {
		uint8_t byte, other;

		assert_int_equal(pread(fd, &byte, 1, at), 1);
		other = (uint8_t)(byte ^ 1U << at % 8);
		assert_int_equal(pwrite(fd, &other, 1, at), 1);
		assert_int_equal(archive_try(fd), -EBADMSG);
		assert_int_equal(pwrite(fd, &byte, 1, at), 1);
	}
	assert_int_equal(archive_try(fd), 0);
	for (off_t cut = len + 1; cut >= 0; cut--) {
		assert_int_equal(ftruncate(fd, cut), 0);
		assert_int_equal(archive_try(fd), cut == len ? 0 : -EBADMSG);
	}
	close(fd);
}

static void test_a_change_between_the_passes_is_noticed(void **state)
{
	struct database d = { .name = "a.tdb", .len = { 10 }, .n = 1, .growth = 1 };

	(void)state;
	assert_int_equal(archive_make(&d, 1), -EAGAIN);
}

static void test_names_that_no_database_has(void **state)
{
	struct archive a = { .fd = -1 };

	(void)state;
	assert_int_equal(archive_add(&a, "a.tdb"), 0);
	assert_int_equal(archive_add(&a, "a.tdb"), -EEXIST);
	assert_int_equal(archive_add(&a, "../a.tdb"), -EINVAL);
	assert_int_equal(archive_add(&a, ""), -EINVAL);
	archive_free(&a);
}

/* Its checksums are right, but a restore would put one database's records into another */
static void test_a_member_of_another_database_is_refused(void **state)
{
	struct archive a = { .fd = memfd_create("archive", MFD_CLOEXEC), .node = "fs1" };
	struct database d = { .name = "b.tdb", .len = { 10 }, .n = 1, .archive = &a };

	(void)state;
	assert_int_equal(archive_add(&a, "a.tdb"), 0);
	assert_int_equal(archive_write_begin(&a), 0);
	d.member = &a.member[0];
	assert_int_equal(backup_write(&(struct backup_write){ d.name, 0, database_each,
							      database_begin, database_put, &d }),
			 0);
	assert_int_equal(archive_member_end(&a, d.member), 0);
	assert_int_equal(archive_write_end(&a), 0);
	assert_int_equal(archive_try(a.fd), -EBADMSG);
	archive_free(&a);
	close(a.fd);
}

static void test_a_later_format_is_named(void **state)
{
	struct database d = { .name = "a.tdb" };
	struct archive_reading reading = { .progress = NULL };
	struct archive a = { .fd = archive_make(&d, 1) };
	char head[1024];
	const char *at;

	(void)state;
	assert_int_equal(pread(a.fd, head, sizeof(head), 0), sizeof(head));
	at = memmem(head, sizeof(head), "\"format\"", 8);
	assert_non_null(at);
	assert_int_equal(pwrite(a.fd, "2", 1, strchr(at, '1') - head), 1);
	assert_int_equal(archive_read(&a, &reading), -EBADMSG);
	assert_string_equal(reading.why, "the backup has format 2, which needs a newer cotdb");
	archive_free(&a);
	close(a.fd);
}

static void test_limits(void **state)
{
	const struct tar_header other = tar_header("", "other", 0, 0);
	struct archive a = { .fd = memfd_create("archive", MFD_CLOEXEC) };
	struct archive_reading reading = { .progress = NULL };
	char name[16];

	(void)state;
	for (unsigned int i = 0; i <= ARCHIVE_MAX_DATABASES; i++) {
		(void)snprintf(name, sizeof(name), "%u.tdb", i);
		assert_int_equal(archive_add(&a, name), i < ARCHIVE_MAX_DATABASES ? 0 : -E2BIG);
	}
	assert_int_equal(archive_member_begin(&a, a.member, 8ULL << 30),
			 -EFBIG); /* for tar's header */
	archive_free(&a);
	for (unsigned int i = 0; i < 8 * ARCHIVE_MAX_DATABASES + 1; i++)
		assert_int_equal(write(a.fd, &other, sizeof(other)), sizeof(other));
	assert_int_equal(archive_read(&a, &reading), -EBADMSG);
	assert_non_null(strstr(reading.why, "too many files"));
	close(a.fd);
}

static void an_unreadable_smb_conf_differs_from_none(void **state)
{
	static const struct {
		const char *path;
		bool is_lacking;
	} rows[] = { { "/etc/passwd", false }, { "/nonexistent/smb.conf", false }, { "/", true } };

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct samba_files files;

		samba_files_read(&files, rows[i].path, 60000);
		assert_int_equal(samba_files_is_conf_unread(&files), rows[i].is_lacking);
		samba_files_free(&files);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_unreadable_smb_conf_differs_from_none),
		cmocka_unit_test(test_all_comes_back),
		cmocka_unit_test(test_any_change_is_refused),
		cmocka_unit_test(test_a_change_between_the_passes_is_noticed),
		cmocka_unit_test(test_names_that_no_database_has),
		cmocka_unit_test(test_a_member_of_another_database_is_refused),
		cmocka_unit_test(test_a_later_format_is_named),
		cmocka_unit_test(test_limits),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
