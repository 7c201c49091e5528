/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * wal_file.c: see wal_file.h, and doc/design/file-formats.md for the bytes.
 *
 * The header is never written again. After a checkpoint the entries begin at the front once more, and overwrite the
 * old ones: the file need not grow then, and the filesystem has no journal to write. Each entry names the version that
 * it changes, and versions never repeat, so an old entry does not follow a newer one, nor the checkpoint that has it
 * already. No two entries share a block, so a torn write harms only its own, whose checksum is wrong then. The checksum
 * has a random key, because what is left of an old entry may hold any bytes that a user has stored.
 */
#include "wal_file.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>
#include "daemon/common/state_file.h"
#include "daemon/common/tdb_rc.h"
#include "lib/fd.h"
#include "wal.h"

#define WAL_HEAD "cotdb-wal 1\n"

/* libtdb saves three pages for each record that a transaction changes, and a large file has little space for them */
#define TRANSACTION_BYTES (WAL_BYTES / 4)

enum { HEADER_MAX = 256, ENTRY_HEAD = 52, ENTRY_DELETES = 1, READ_AHEAD_BYTES = 16 * WAL_BLOCK };

/* ---- the header ---- */

int wal_file_create(const char *path, const struct core_content *first)
{
	char buf[HEADER_MAX];
	struct state_text t = { .p = buf, .size = sizeof(buf) };
	uint64_t key[2];

	if (getrandom(key, sizeof(key), 0) != sizeof(key))
		return -EIO;
	state_text_add(&t, WAL_HEAD "key %016" PRIx64 " %016" PRIx64 "\n", key[0], key[1]);
	state_text_add(&t, "first %" PRIu32 " %08" PRIx32 " %" PRIu64 "\n", first->generation,
		       first->tag, first->seq);
	state_text_end(&t);
	return state_file_replace(path, &t);
}

static int header_parse(struct wal_file *f, const char *text)
{
	const char *p = text;
	uint64_t key[2], generation, tag, seq;

	if (state_take_word(&p, WAL_HEAD "key ") ||
	    state_take_number(&p, 16, UINT64_MAX, &key[0]) || state_take_word(&p, " ") ||
	    state_take_number(&p, 16, UINT64_MAX, &key[1]) || state_take_word(&p, "\nfirst ") ||
	    state_take_number(&p, 10, UINT32_MAX, &generation) || state_take_word(&p, " ") ||
	    state_take_number(&p, 16, UINT32_MAX, &tag) || state_take_word(&p, " ") ||
	    state_take_number(&p, 10, UINT64_MAX, &seq) || state_take_word(&p, "\n") ||
	    state_take_end(&p, text))
		return -EBADMSG;
	memcpy(f->key, key, sizeof(f->key));
	f->first = (struct core_content){ (uint32_t)generation, (uint32_t)tag, seq, false, false };
	return 0;
}

int wal_file_open(struct wal_file *f, const char *path, int open_flags)
{
	char text[HEADER_MAX + 1] = "";
	ssize_t n;
	int rc;

	f->fd = open(path, open_flags | O_CLOEXEC | O_NOFOLLOW);
	if (f->fd < 0)
		return -errno;
	n = fd_read(f->fd, text, HEADER_MAX);
	rc = n < 0 ? (int)n : header_parse(f, text);
	if (rc != 0)
		(void)close(f->fd);
	return rc;
}

/* ---- entries ---- */

static uint64_t sum_of(const struct wal_file *f, const uint8_t *p, size_t len)
{
	uint8_t out[crypto_shorthash_BYTES] = { 0 };
	uint64_t sum;

	crypto_shorthash(out, p, len, f->key);
	memcpy(&sum, out, sizeof(sum));
	return sum;
}

static uint64_t entry_bytes(uint64_t records_bytes)
{
	return (ENTRY_HEAD + records_bytes + WAL_BLOCK - 1) / WAL_BLOCK * WAL_BLOCK;
}

int wal_file_write(const struct wal_file *f, uint64_t *at, const struct core_content *before,
		   const struct core_change *change, uint32_t checkpoint_bytes)
{
	static const uint8_t zeros[WAL_BLOCK];
	struct slice records = change->records;
	uint64_t bytes = entry_bytes(records.len);
	uint8_t block[WAL_BLOCK] = { 0 };
	struct writer w = writer_of(block, sizeof(block));
	size_t here = records.len < WAL_BLOCK - ENTRY_HEAD ? records.len : WAL_BLOCK - ENTRY_HEAD;
	int rc;

	writer_u32(&w, before->generation);
	writer_u32(&w, before->tag);
	writer_u64(&w, before->seq);
	writer_u32(&w, change->generation);
	writer_u32(&w, change->tag);
	writer_u32(&w, change->deletes ? ENTRY_DELETES : 0);
	writer_u32(&w, checkpoint_bytes);
	writer_u32(&w, (uint32_t)records.len);
	writer_u64(&w, sum_of(f, records.len > 0 ? records.p : zeros, records.len));
	writer_u64(&w, sum_of(f, block, w.len));
	writer_bytes(&w, records.p, here);
	rc = fd_write_at(f->fd, *at, block, sizeof(block));
	if (rc == 0 && here < records.len)
		rc = fd_write_at(f->fd, *at + WAL_BLOCK, records.p + here, records.len - here);
	if (rc == 0 && here < records.len)
		rc = fd_write_at(f->fd, *at + ENTRY_HEAD + records.len, zeros,
				 bytes - ENTRY_HEAD - records.len);
	if (rc == 0 && fdatasync(f->fd) != 0)
		rc = -errno;
	if (rc == 0)
		*at += bytes;
	return rc;
}

/* Reads ahead if it has a buffer, so that a replay needs no system call for each entry */
struct reader {
	const struct wal_file *f;
	uint8_t *buffer; /* READ_AHEAD_BYTES, or NULL */
	uint64_t at;
	size_t len;
};

static ssize_t bytes_read(int fd, uint64_t at, void *to, size_t len)
{
	return lseek(fd, (off_t)at, SEEK_SET) < 0 ? -errno : fd_read(fd, to, len);
}

/* -ENODATA: the file is too short */
static int reader_take(struct reader *r, uint64_t at, void *to, size_t len)
{
	ssize_t n;

	if (r->buffer == NULL || len > READ_AHEAD_BYTES) {
		n = bytes_read(r->f->fd, at, to, len);
		return n < 0 ? (int)n : (size_t)n < len ? -ENODATA : 0;
	}
	if (at < r->at || at + len > r->at + r->len) {
		n = bytes_read(r->f->fd, at, r->buffer, READ_AHEAD_BYTES);
		r->at = at;
		r->len = n < 0 ? 0 : (size_t)n;
		if (r->len < len || n < 0)
			return n < 0 ? (int)n : -ENODATA;
	}
	memcpy(to, r->buffer + (at - r->at), len);
	return 0;
}

struct entry {
	struct core_content before;
	struct core_change change; /* without its records */
	uint32_t checkpoint_bytes, len;
	uint64_t records_sum;
};

/* -ENODATA: there is no valid entry */
static int entry_read(struct reader *r, uint64_t at, struct entry *e)
{
	uint8_t head[ENTRY_HEAD] = { 0 };
	struct cursor c = cursor_of(head, sizeof(head));
	uint64_t sum;
	uint32_t flags;
	int rc = reader_take(r, at, head, sizeof(head));

	*e = (struct entry){ 0 };
	if (rc != 0)
		return rc;
	if (cursor_u32(&c, &e->before.generation) || cursor_u32(&c, &e->before.tag) ||
	    cursor_u64(&c, &e->before.seq) || cursor_u32(&c, &e->change.generation) ||
	    cursor_u32(&c, &e->change.tag) || cursor_u32(&c, &flags) ||
	    cursor_u32(&c, &e->checkpoint_bytes) || cursor_u32(&c, &e->len) ||
	    cursor_u64(&c, &e->records_sum) || cursor_u64(&c, &sum) ||
	    sum != sum_of(r->f, head, sizeof(head) - sizeof(sum)) || e->len > CORE_MAX_COMMIT)
		return -ENODATA;
	e->change.deletes = (flags & ENTRY_DELETES) != 0;
	return 0;
}

uint32_t wal_file_checkpoint_bytes(const struct wal_file *f)
{
	struct entry e;

	return entry_read(&(struct reader){ .f = f }, WAL_BLOCK, &e) == 0 ? e.checkpoint_bytes : 0;
}

/* This also reads past a damaged block. The entries of earlier laps have lower sequence numbers. */
int wal_file_stored(const struct wal_file *f, struct core_content *stored)
{
	const off_t end = lseek(f->fd, 0, SEEK_END);
	int error = end < 0 ? -errno : 0;
	struct entry e;

	*stored = f->first;
	for (uint64_t at = WAL_BLOCK; (off_t)at < end; at += entry_bytes(e.len)) {
		int rc = entry_read(&(struct reader){ .f = f }, at, &e);

		if (rc != 0)
			e.len = 0;
		else if (e.before.seq > stored->seq)
			*stored = e.before;
		if (rc != 0 && rc != -ENODATA)
			error = rc;
	}
	return error;
}

/* Stores the entry at *at if it follows tdb's version, and then adds its length to *stored. Advances *at. -ENODATA:
 * there is no complete entry */
static int entry_replay(struct reader *r, uint64_t *at, struct tdb_context *tdb, size_t *stored)
{
	const struct core_content now = records_name(tdb);
	uint64_t records_at = *at + ENTRY_HEAD;
	uint8_t *records;
	struct entry e;
	int rc = entry_read(r, *at, &e);

	*at += entry_bytes(e.len);
	if (rc != 0 || !content_is_same(&e.before, &now))
		return rc;
	records = malloc((size_t)e.len + 1);
	if (records == NULL)
		return -ENOMEM;
	e.change.records = slice_of(records, e.len);
	rc = reader_take(r, records_at, records, e.len);
	if (rc == 0)
		rc = e.records_sum == sum_of(r->f, records, e.len) ? records_change(tdb, &e.change)
								   : -ENODATA;
	free(records);
	*stored += e.len;
	return rc;
}

int wal_file_replay(const struct wal_file *f, struct tdb_context *tdb)
{
	uint8_t buffer[READ_AHEAD_BYTES];
	struct reader r = { .f = f, .buffer = buffer };
	uint64_t at = WAL_BLOCK;
	bool is_over = false;
	int rc = 0;

	while (rc == 0 && !is_over) {
		size_t stored = 0;

		if (tdb_transaction_start(tdb) != 0)
			return tdb_rc(tdb);
		while (rc == 0 && stored < TRANSACTION_BYTES)
			rc = entry_replay(&r, &at, tdb, &stored);
		is_over = rc == -ENODATA;
		rc = records_end(tdb, is_over ? 0 : rc);
	}
	return rc;
}
