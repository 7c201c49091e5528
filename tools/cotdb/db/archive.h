/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * archive.h: the file of `cotdb db backup`: a tar archive of a manifest, each database as `ctdb backupdb` writes it, and
 * their checksums (doc/design/file-formats.md).
 */
#ifndef COTDB_ARCHIVE_H
#define COTDB_ARCHIVE_H

#include <sodium.h>
#include <stdint.h>
#include "backup_file.h"
#include "content.h"

#define ARCHIVE_MAX_DATABASES 1024U
#define ARCHIVE_MAX_CONFIGS   1000U
#define ARCHIVE_FILE_SIZE     100U /* of a name in tar's header */
/* BLAKE2b-512, as b2sum has it. Samba's transactions wait while a database is hashed, and libsodium's SHA-256 takes
 * several times as long. */
#define ARCHIVE_SUM_BYTES 64U

struct archive_member {
	char database[CONTENT_NAME_SIZE];
	char file[ARCHIVE_FILE_SIZE];
	uint64_t offset, len_bytes;
	uint64_t records; /* without the sequence number; known after archive_read() */
	uint8_t sum[ARCHIVE_SUM_BYTES];
};

/* smb.conf, or a file that it includes */
struct archive_config {
	char path[CONTENT_NAME_SIZE];
	char *data; /* NUL-terminated */
	size_t len_bytes;
};

struct archive {
	int fd; /* borrowed */
	uint64_t time_s;
	char node[CONTENT_NAME_SIZE];
	struct archive_member *member;
	struct archive_config *config;
	size_t n, config_n;

	/* Private to the reader and the writer */
	struct archive_member manifest;
	crypto_generichash_state hash;
};

/* *a starts zeroed, but for fd, and is the caller's until archive_free(). All return 0 or -errno. */

/* To write an archive: set time_s and node, and archive_add() all databases. Then archive_write_begin(); for each
 * member in turn archive_member_begin(), _put() and _end(); and archive_write_end(). */
int archive_add(struct archive *a, const char *database);
/* Before archive_write_begin(). Copies the data. */
int archive_add_config(struct archive *a, const char *path, const void *data, size_t len_bytes);
int archive_write_begin(struct archive *a);
int archive_member_begin(struct archive *a, struct archive_member *m, uint64_t len_bytes);
int archive_member_put(struct archive *a, const void *p, size_t len);
int archive_member_end(struct archive *a, struct archive_member *m);
int archive_write_end(struct archive *a);

/* Whether the file begins like an archive that cotdb has written */
bool archive_is(int fd);

struct archive_reading {
	void (*progress)(void *arg, uint64_t done_bytes, uint64_t all_bytes); /* may be NULL */
	void *arg;
	char why[400]; /* of an error: a sentence without full stop */
};
/* Reads and verifies all of the file, which may have any bytes, in bounded memory. -EBADMSG: its files are not as
 * they were written. */
int archive_read(struct archive *a, struct archive_reading *r);
/* Like backup_open(), for a member of an archive that has been read */
int archive_member_open(const struct archive *a, const struct archive_member *m, struct backup *b);

void archive_free(struct archive *a);

#endif
