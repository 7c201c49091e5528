/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * archive.c: see archive.h.
 *
 * Another tar may have repacked the files, in any order and directory, and beside others. So the reader first lists
 * the archive, and then looks for each file by the last part of its name. No name in it is ever used as a path.
 *
 * Release 0.3 refuses an archive with other files. So Samba's configuration files are inside the manifest.
 */
#include "archive.h"

#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>
#include "lib/fd.h"
#include "lib/json_add.h"
#include "lib/status/field.h"
#include "tools/common/tar.h"
#include "tools/common/text_list.h"

#define FORMAT		   1
#define MANIFEST	   "cotdb-backup.json"
#define MANIFEST_MAX_BYTES (4U << 20)
#define ENTRIES_MAX	   (8 * ARCHIVE_MAX_DATABASES)
#define SUMS		   "B2SUMS"
#define SUM_LINE_SIZE	   (2 * ARCHIVE_SUM_BYTES + ARCHIVE_FILE_SIZE + 3)
#define PLAIN		   "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-"
#define BASE64		   sodium_base64_VARIANT_ORIGINAL
#define NUMBER_MAX	   077777777777ULL /* largest length or time in a header */

/* ---- what writer and reader both make ---- */

static const uint8_t zeros[2 * TAR_BLOCK_BYTES];

static struct tar_header header_make(const struct archive *a, const struct archive_member *m)
{
	return tar_header("", m->file, m->len_bytes, a->time_s);
}

static size_t padding_bytes(const struct archive_member *m)
{
	return (size_t)((TAR_BLOCK_BYTES - m->len_bytes % TAR_BLOCK_BYTES) % TAR_BLOCK_BYTES);
}

/* Line i of the checksums, as b2sum prints it: 0 is the manifest's */
static const struct archive_member *sum_line(const struct archive *a, size_t i,
					     char line[SUM_LINE_SIZE])
{
	const struct archive_member *m = i == 0 ? &a->manifest : &a->member[i - 1];
	char hex[2 * sizeof(m->sum) + 1];

	(void)sodium_bin2hex(hex, sizeof(hex), m->sum, sizeof(m->sum));
	(void)snprintf(line, SUM_LINE_SIZE, "%s  %s\n", hex, m->file);
	return m;
}

static struct archive_member sums_member(const struct archive *a)
{
	struct archive_member m = { .file = SUMS };
	char line[SUM_LINE_SIZE];

	for (size_t i = 0; i <= a->n; i++) {
		(void)sum_line(a, i, line);
		m.len_bytes += strlen(line);
	}
	return m;
}

int archive_add(struct archive *a, const char *database)
{
	size_t len = strlen(database);
	struct archive_member *m;

	if (len == 0 || len >= sizeof(m->database) || strchr(database, '/') != NULL)
		return -EINVAL;
	if (a->n == ARCHIVE_MAX_DATABASES)
		return -E2BIG;
	for (size_t i = 0; i < a->n; i++)
		if (strcmp(a->member[i].database, database) == 0)
			return -EEXIST;
	m = realloc(a->member, (a->n + 1) * sizeof(*m));
	if (m == NULL)
		return -ENOMEM;
	a->member = m;
	m += a->n++;
	*m = (struct archive_member){ .len_bytes = 0 };
	memcpy(m->database, database, len);
	if (len < BACKUP_NAME_SIZE && strspn(database, PLAIN) == len &&
	    strchr(".-", *database) == NULL)
		(void)snprintf(m->file, sizeof(m->file), "%.63s.bak", database);
	else
		(void)snprintf(m->file, sizeof(m->file), "database+%zu.bak", a->n);
	return 0;
}

int archive_add_config(struct archive *a, const char *path, const void *data, size_t len_bytes)
{
	struct archive_config *c;

	if (path[0] != '/' || strlen(path) >= sizeof(c->path))
		return -EINVAL;
	if (a->config_n == ARCHIVE_MAX_CONFIGS)
		return -E2BIG;
	c = realloc(a->config, (a->config_n + 1) * sizeof(*c));
	if (c == NULL)
		return -ENOMEM;
	a->config = c;
	c += a->config_n;
	*c = (struct archive_config){ .data = calloc(len_bytes + 1, 1), .len_bytes = len_bytes };
	if (c->data == NULL)
		return -ENOMEM;
	memcpy(c->path, path, strlen(path));
	memcpy(c->data, data, len_bytes);
	a->config_n++;
	return 0;
}

void archive_free(struct archive *a)
{
	while (a->config_n > 0)
		free(a->config[--a->config_n].data);
	free(a->config);
	a->config = NULL;
	free(a->member);
	a->member = NULL;
	a->n = 0;
}

/* ---- writing ---- */

int archive_member_begin(struct archive *a, struct archive_member *m, uint64_t len_bytes)
{
	struct tar_header h;

	if (len_bytes > NUMBER_MAX)
		return -EFBIG;
	m->len_bytes = len_bytes;
	h = header_make(a, m);
	(void)crypto_generichash_init(&a->hash, NULL, 0, ARCHIVE_SUM_BYTES);
	return fd_write(a->fd, &h, sizeof(h));
}

int archive_member_put(struct archive *a, const void *p, size_t len)
{
	(void)crypto_generichash_update(&a->hash, p, len);
	return fd_write(a->fd, p, len);
}

int archive_member_end(struct archive *a, struct archive_member *m)
{
	(void)crypto_generichash_final(&a->hash, m->sum, ARCHIVE_SUM_BYTES);
	return fd_write(a->fd, zeros, padding_bytes(m));
}

static json *configs_make(const struct archive *a)
{
	json *list = json_object_new_array();

	for (size_t i = 0; i < a->config_n; i++) {
		const struct archive_config *c = &a->config[i];
		size_t size = sodium_base64_encoded_len(c->len_bytes, BASE64);
		json *one = json_object_new_object();
		char *text = allocated(malloc(size));

		add_text(one, "path", c->path);
		add_text(
		    one, "base64",
		    sodium_bin2base64(text, size, (const uint8_t *)c->data, c->len_bytes, BASE64));
		json_object_array_add(list, one);
		free(text);
	}
	return list;
}

static json *manifest_make(const struct archive *a)
{
	json *manifest = json_object_new_object(), *list = json_object_new_array();

	add_number(manifest, "format", FORMAT);
	add_number(manifest, "time", a->time_s);
	add_text(manifest, "node", a->node);
	for (size_t i = 0; i < a->n; i++) {
		json *one = json_object_new_object();

		add_text(one, "name", a->member[i].database);
		add_text(one, "file", a->member[i].file);
		json_object_array_add(list, one);
	}
	json_object_object_add(manifest, "databases", list);
	if (a->config_n > 0)
		json_object_object_add(manifest, "configuration", configs_make(a));
	return manifest;
}

int archive_write_begin(struct archive *a)
{
	json *manifest = manifest_make(a);
	const char *text = json_object_to_json_string_ext(
	    manifest,
	    JSON_C_TO_STRING_SPACED | JSON_C_TO_STRING_PRETTY | JSON_C_TO_STRING_NOSLASHESCAPE);
	int rc = text != NULL && sodium_init() >= 0 ? 0 : -ENOMEM;

	a->manifest = (struct archive_member){ .file = MANIFEST };
	if (rc == 0)
		rc = archive_member_begin(a, &a->manifest, strlen(text) + 1);
	if (rc == 0)
		rc = archive_member_put(a, text, strlen(text));
	if (rc == 0)
		rc = archive_member_put(a, "\n", 1);
	json_object_put(manifest);
	return rc != 0 ? rc : archive_member_end(a, &a->manifest);
}

int archive_write_end(struct archive *a)
{
	struct archive_member sums = sums_member(a);
	char line[SUM_LINE_SIZE];
	int rc = archive_member_begin(a, &sums, sums.len_bytes);

	for (size_t i = 0; i <= a->n && rc == 0; i++) {
		(void)sum_line(a, i, line);
		rc = archive_member_put(a, line, strlen(line));
	}
	if (rc == 0)
		rc = archive_member_end(a, &sums);
	return rc != 0 ? rc : fd_write(a->fd, zeros, sizeof(zeros));
}

/* ---- reading ---- */

struct entry {
	char file[ARCHIVE_FILE_SIZE + 1];
	uint64_t offset, len_bytes;
};

struct reader {
	struct archive *a;
	struct archive_reading *reading;
	uint64_t offset, done_bytes, all_bytes;
	struct entry *entry; /* the regular files in the archive */
	size_t n;
};

__attribute__((format(printf, 2, 3))) static int refuse(struct reader *r, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	(void)vsnprintf(r->reading->why, sizeof(r->reading->why), format, args);
	va_end(args);
	return -EBADMSG;
}

static int refuse_damaged(struct reader *r, const struct archive_member *m)
{
	return refuse(r, "the backup is damaged, or was altered, at %s", m->file);
}

static int bytes_read(struct reader *r, void *p, size_t len)
{
	for (size_t done = 0; done < len;) {
		ssize_t n = pread(r->a->fd, (char *)p + done, len - done, (off_t)r->offset);

		if (n < 0)
			return -errno;
		if (n == 0)
			return refuse(r, "the backup is truncated");
		done += (size_t)n;
		r->offset += (uint64_t)n;
	}
	r->done_bytes += len;
	if (r->reading->progress != NULL)
		r->reading->progress(r->reading->arg, r->done_bytes, r->all_bytes);
	return 0;
}

/* m: the member to name if the next bytes differ from the expected ones */
static int bytes_expect(struct reader *r, const void *p, size_t len, const struct archive_member *m)
{
	uint8_t found[sizeof(zeros)];
	int rc = bytes_read(r, found, len);

	return rc != 0 ? rc : memcmp(found, p, len) == 0 ? 0 : refuse_damaged(r, m);
}

/* After the first block of zeros comes a second, and as many more as tar's blocking factor asks for */
static int end_read(struct reader *r)
{
	uint8_t block[TAR_BLOCK_BYTES];
	int rc;

	do {
		rc = bytes_read(r, block, sizeof(block));
		if (rc == 0 &&
		    (memcmp(block, zeros, sizeof(block)) != 0 || r->all_bytes % sizeof(block) != 0))
			rc = refuse(r, "the backup was altered: it has more bytes after its end");
	} while (rc == 0 && r->offset < r->all_bytes);
	return rc;
}

static int entries_read(struct reader *r)
{
	for (unsigned int i = 0; i < ENTRIES_MAX; i++) {
		struct entry *e = &r->entry[r->n];
		struct tar_header h;
		const char *name;
		size_t len;
		int rc = bytes_read(r, &h, sizeof(h));

		if (rc != 0)
			return rc;
		if (memcmp(&h, zeros, sizeof(h)) == 0)
			return end_read(r);
		if (!tar_header_read(&h, &e->len_bytes))
			return refuse(r, "the backup is damaged, or was altered, at byte %" PRIu64,
				      r->offset - sizeof(h));
		len = strnlen(h.name, sizeof(h.name));
		name = memrchr(h.name, '/', len);
		name = name != NULL ? name + 1 : h.name;
		(void)snprintf(e->file, sizeof(e->file), "%.*s", (int)(h.name + len - name), name);
		e->offset = r->offset;
		r->offset += e->len_bytes + -e->len_bytes % TAR_BLOCK_BYTES;
		r->n += h.type == '0' || h.type == '\0';
	}
	return refuse(
	    r,
	    "the archive has too many files for a backup; extract the backup from it with tar xf");
}

/* Goes to the member's data, and notes their place and length */
static int member_find(struct reader *r, struct archive_member *m)
{
	size_t found = 0;

	for (size_t i = 0; i < r->n; i++) {
		if (strcmp(r->entry[i].file, m->file) != 0)
			continue;
		r->offset = m->offset = r->entry[i].offset;
		m->len_bytes = r->entry[i].len_bytes;
		found++;
	}
	if (found == 1)
		return 0;
	return refuse(r, "the archive has %s %s; extract it with tar xf, and name one of its files",
		      found == 0 ? "no" : "more than one", m->file);
}

static int configs_take(struct reader *r, json *manifest)
{
	for (size_t i = 0; i < field_count(manifest, "configuration"); i++) {
		json *one = field_at(manifest, "configuration", i);
		const char *text = field_text(one, "base64", "?");
		size_t len = strlen(text);
		uint8_t *data = malloc(len + 1);
		int rc = data != NULL
			     ? sodium_base642bin(data, len, text, len, NULL, &len, NULL, BASE64)
			     : -ENOMEM;

		if (rc == 0)
			rc = archive_add_config(r->a, field_text(one, "path", ""), data, len);
		free(data);
		if (rc != 0)
			return rc == -ENOMEM ? rc : refuse_damaged(r, &r->a->manifest);
	}
	return 0;
}

static int manifest_take(struct reader *r, json *manifest)
{
	struct archive *a = r->a;
	uint64_t format = field_number(manifest, "format", 0);

	if (format > FORMAT)
		return refuse(r, "the backup has format %" PRIu64 ", which needs a newer cotdb",
			      format);
	a->time_s = field_number(manifest, "time", UINT64_MAX);
	(void)snprintf(a->node, sizeof(a->node), "%s", field_text(manifest, "node", ""));
	if (format != FORMAT || a->time_s > NUMBER_MAX || field_count(manifest, "databases") == 0)
		return refuse_damaged(r, &a->manifest);
	for (size_t i = 0; i < field_count(manifest, "databases"); i++) {
		int rc = archive_add(a, field_text(field_at(manifest, "databases", i), "name", ""));

		if (rc != 0)
			return rc == -ENOMEM ? rc : refuse_damaged(r, &a->manifest);
	}
	return configs_take(r, manifest);
}

static int manifest_read(struct reader *r)
{
	struct archive_member *m = &r->a->manifest;
	char *text;
	int rc;

	*m = (struct archive_member){ .file = MANIFEST };
	rc = member_find(r, m);
	if (rc != 0 || m->len_bytes > MANIFEST_MAX_BYTES)
		return rc != 0 ? rc : refuse_damaged(r, m);
	text = calloc((size_t)m->len_bytes + 1, 1);
	rc = text != NULL ? bytes_read(r, text, (size_t)m->len_bytes) : -ENOMEM;
	if (rc == 0) {
		json *manifest = json_tokener_parse(text);

		(void)crypto_generichash(m->sum, sizeof(m->sum), (const uint8_t *)text,
					 m->len_bytes, NULL, 0);
		rc = manifest_take(r, manifest);
		json_object_put(manifest);
	}
	free(text);
	return rc != 0 ? rc : bytes_expect(r, zeros, padding_bytes(m), m);
}

static int member_read(struct reader *r, struct archive_member *m)
{
	uint8_t part[1U << 16];
	int rc = member_find(r, m);

	(void)crypto_generichash_init(&r->a->hash, NULL, 0, ARCHIVE_SUM_BYTES);
	for (uint64_t left = m->len_bytes; left > 0 && rc == 0;) {
		size_t len = left < sizeof(part) ? (size_t)left : sizeof(part);

		rc = bytes_read(r, part, len);
		if (rc == 0)
			(void)crypto_generichash_update(&r->a->hash, part, len);
		left -= len;
	}
	(void)crypto_generichash_final(&r->a->hash, m->sum, ARCHIVE_SUM_BYTES);
	return rc != 0 ? rc : bytes_expect(r, zeros, padding_bytes(m), m);
}

static int sums_read(struct reader *r)
{
	struct archive_member sums = { .file = SUMS };
	char line[SUM_LINE_SIZE];
	int rc = member_find(r, &sums);

	if (rc == 0 && sums.len_bytes != sums_member(r->a).len_bytes)
		rc = refuse_damaged(r, &sums);
	for (size_t i = 0; i <= r->a->n && rc == 0; i++) {
		const struct archive_member *m = sum_line(r->a, i, line);

		rc = bytes_expect(r, line, strlen(line), m);
	}
	return rc != 0 ? rc : bytes_expect(r, zeros, padding_bytes(&sums), &sums);
}

/* A checksum does not say that the writer was cotdb */
static int records_count(struct reader *r, struct archive_member *m)
{
	struct ctdb_rec_data record;
	struct backup b;
	int rc = archive_member_open(r->a, m, &b);

	if (rc == 0 && (b.flags != CTDB_DB_PERSISTENT ||
			strncmp(b.database, m->database, BACKUP_NAME_SIZE - 1) != 0))
		rc = -EBADMSG;
	while (rc == 0 && (rc = backup_next(&b)) > 0) {
		bool may_be_sequence = b.key_len == sizeof(CONTENT_SEQUENCE) &&
				       b.data_len == CTDB_RECORD_HEADER_SIZE + sizeof(uint64_t);

		rc = may_be_sequence ? backup_record(&b, &record) : 0;
		if (rc == 0)
			m->records += !may_be_sequence ||
				      memcmp(record.key.p, CONTENT_SEQUENCE, b.key_len) != 0;
	}
	backup_close(&b);
	return rc == -EBADMSG || rc == -ENOMSG ? refuse_damaged(r, m) : rc;
}

bool archive_is(int fd)
{
	char name[sizeof(MANIFEST)];

	return pread(fd, name, sizeof(name), 0) == (ssize_t)sizeof(name) &&
	       memcmp(name, MANIFEST, sizeof(name)) == 0;
}

int archive_read(struct archive *a, struct archive_reading *reading)
{
	struct reader r = { .a = a, .reading = reading };
	struct stat st;
	int rc = sodium_init() < 0 ? -ENOMEM : fstat(a->fd, &st) == 0 ? 0 : -errno;

	reading->why[0] = '\0';
	if (rc == 0) {
		r.all_bytes = (uint64_t)st.st_size;
		r.entry = calloc((size_t)ENTRIES_MAX, sizeof(*r.entry));
		rc = r.entry != NULL ? entries_read(&r) : -ENOMEM;
	}
	if (rc == 0)
		rc = manifest_read(&r);
	for (size_t i = 0; i < a->n && rc == 0; i++)
		rc = member_read(&r, &a->member[i]);
	if (rc == 0)
		rc = sums_read(&r);
	for (size_t i = 0; i < a->n && rc == 0; i++)
		rc = records_count(&r, &a->member[i]);
	free(r.entry);
	if (rc != 0 && reading->why[0] == '\0')
		(void)snprintf(reading->why, sizeof(reading->why), "%s", strerror(-rc));
	return rc;
}

int archive_member_open(const struct archive *a, const struct archive_member *m, struct backup *b)
{
	return backup_open_part(b, a->fd, m->offset, m->len_bytes);
}
