/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * fuzz_archive.c: libFuzzer's entry for the file of `cotdb db backup` (tools/cotdb/db/archive.c). The input is tried as
 * such a file; and as a database inside a good one, because no mutation gets past a checksum. Built and run by
 * tests/fuzz/run; with FUZZ_SEEDS=DIRECTORY writes a good one of each kind there.
 */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>
#include "lib/fd.h"
#include "tools/cotdb/db/archive.h"
#include "tools/cotdb/db/backup_write.h"

int LLVMFuzzerTestOneInput(const uint8_t *p, size_t len);
int LLVMFuzzerInitialize(int *argc, char ***argv);

static void must(bool is_so)
{
	if (!is_so)
		abort();
}

static void archive_around(int fd, const uint8_t *p, size_t len)
{
	struct archive a = { .fd = fd, .time_s = 1, .node = "fs1" };

	must(archive_add(&a, "a.tdb") == 0 && archive_write_begin(&a) == 0 &&
	     archive_member_begin(&a, a.member, len) == 0 && archive_member_put(&a, p, len) == 0 &&
	     archive_member_end(&a, a.member) == 0 && archive_write_end(&a) == 0);
	archive_free(&a);
}

/* What has been verified can be read to its end. Closes fd, and returns whether it was accepted. */
static bool archive_try(int fd)
{
	struct archive_reading reading = { .progress = NULL };
	struct archive a = { .fd = fd };
	int rc = archive_read(&a, &reading);

	must((rc != 0) == (reading.why[0] != '\0'));
	for (size_t i = 0; i < a.n && rc == 0; i++) {
		struct ctdb_rec_data r;
		struct backup b;
		int more;

		must(archive_member_open(&a, &a.member[i], &b) == 0);
		while ((more = backup_next(&b)) > 0)
			must(backup_record(&b, &r) == 0);
		must(more == 0);
		backup_close(&b);
	}
	archive_free(&a);
	close(fd);
	return rc == 0;
}

static int seed_each(void *arg, backup_record_fn *record, void *record_arg)
{
	const struct cotdb_record user = { .key = { "USER_alice", 11 },
					   .data = "x",
					   .len_bytes = 1 };
	const struct cotdb_record sequence = { .key = { CONTENT_SEQUENCE,
							sizeof(CONTENT_SEQUENCE) },
					       .data = "12345678",
					       .len_bytes = 8 };

	(void)arg;
	return record(record_arg, &user) || record(record_arg, &sequence);
}

static int seed_put(void *arg, const void *p, size_t len)
{
	writer_bytes(arg, p, len);
	return 0;
}

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
	const char *directory = getenv("FUZZ_SEEDS");
	uint8_t database[512];
	struct writer w = writer_of(database, sizeof(database));
	int fd;

	(void)argc;
	(void)argv;
	if (directory == NULL)
		return 0;
	must(chdir(directory) == 0 && backup_write(&(struct backup_write){
					  "a.tdb", 1, seed_each, NULL, seed_put, &w }) == 0);
	must(fd_write(creat("database", 0600), database, w.len) == 0);
	fd = open("archive", O_RDWR | O_CREAT | O_TRUNC, 0600);
	archive_around(fd, database, w.len);
	must(archive_try(fd));
	exit(0);
}

int LLVMFuzzerTestOneInput(const uint8_t *p, size_t len)
{
	int whole = memfd_create("whole", 0), around = memfd_create("around", 0);

	must(fd_write(whole, p, len) == 0);
	(void)archive_try(whole);
	archive_around(around, p, len);
	(void)archive_try(around);
	return 0;
}
