/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * content.c: all records of one persistent database (content.h).
 *
 * A TDB file may be damaged, cut off, or no database at all, and libtdb trusts what it maps. So it gets
 * a copy in memory, which nobody can cut off under it, and only after the daemon's own check
 * (store_judge.c) has followed all of its lists. libtdb rolls back an interrupted commit in that copy; the file stays
 * as it is.
 */
#include "content.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <tdb.h>
#include <unistd.h>
#include "backup_file.h"
#include "daemon/files/checksum.h"
#include "daemon/files/store_judge.h"
#include "daemon/common/tdb_header.h"
#include "lib/fd.h"
#include "lib/jenkins.h"
#include "lib/cotdb.h"
#include "lib/payload.h"

#define FILE_MAX_BYTES	 (1LL << 32) /* the most that a TDB can have */
#define SMALL_BYTES	 (16U << 20) /* a longer file is also judged before it is copied */
#define SAMPLE_KEYS	 1000U
#define SAMPLE_KEY_BYTES 256U

/* ---- records ---- */

static int content_add(struct content *c, struct slice key, struct slice value)
{
	struct content_record *r;
	uint8_t *p;

	if (slice_equal(key, slice_of(CONTENT_SEQUENCE, sizeof(CONTENT_SEQUENCE)))) {
		if (value.len == sizeof(c->seqnum))
			memcpy(&c->seqnum, value.p, sizeof(c->seqnum));
		return 0;
	}
	if (slice_equal(key, slice_of(CONTENT_PARTIAL, sizeof(CONTENT_PARTIAL)))) {
		c->is_partial = value.len > 0;
		c->partial_hash = jenkins_hash(value);
		return 0;
	}
	if (key.len == 0 || value.len == 0) {
		c->empty_n += !slice_equal(key, slice_of(CHECKSUM_KEY, sizeof(CHECKSUM_KEY)));
		return 0;
	}
	if (c->n == c->size) {
		size_t size = c->size != 0 ? 2 * c->size : 64;

		r = realloc(c->record, size * sizeof(*r));
		if (r == NULL)
			return -ENOMEM;
		c->record = r;
		c->size = size;
	}
	p = malloc(key.len + value.len);
	if (p == NULL)
		return -ENOMEM;
	memcpy(p, key.p, key.len);
	memcpy(p + key.len, value.p, value.len);
	c->record[c->n++] =
	    (struct content_record){ slice_of(p, key.len), slice_of(p + key.len, value.len) };
	return 0;
}

int content_key_order(struct slice a, struct slice b)
{
	size_t len = a.len < b.len ? a.len : b.len;
	int order = memcmp(a.p, b.p, len);

	return order != 0 ? order : (a.len > b.len) - (a.len < b.len);
}

static int record_order(const void *a, const void *b)
{
	const struct content_record *x = a, *y = b;

	return content_key_order(x->key, y->key);
}

static void content_sort(struct content *c)
{
	if (c->n > 0)
		qsort(c->record, c->n, sizeof(c->record[0]), record_order);
}

void content_free(struct content *c)
{
	for (size_t i = 0; i < c->n; i++)
		free((void *)(uintptr_t)c->record[i].key.p);
	free(c->record);
	*c = (struct content){ .n = 0 };
}

const struct content_record *content_find(const struct content *c, struct slice key)
{
	const struct content_record x = { .key = key };

	return c->n > 0 ? bsearch(&x, c->record, c->n, sizeof(x), record_order) : NULL;
}

struct slice content_value(const struct content *c, struct slice key)
{
	const struct content_record *r = content_find(c, key);

	return r != NULL ? r->value : slice_of(NULL, 0);
}

void content_compare(const struct content *a, const struct content *b,
		     void (*change)(void *arg, const struct content_change *c), void *arg)
{
	size_t i = 0, k = 0;

	while (i < a->n || k < b->n) {
		int order = i == a->n	? 1
			    : k == b->n ? -1
					: content_key_order(a->record[i].key, b->record[k].key);
		struct content_change c = { order <= 0 ? &a->record[i++] : NULL,
					    order >= 0 ? &b->record[k++] : NULL };

		if (c.a == NULL || c.b == NULL || !slice_equal(c.a->value, c.b->value))
			change(arg, &c);
	}
}

static void difference_count(void *arg, const struct content_change *c)
{
	struct content_difference *d = arg;

	d->only_a += c->b == NULL;
	d->only_b += c->a == NULL;
	d->other += c->a != NULL && c->b != NULL;
}

struct content_difference content_difference(const struct content *a, const struct content *b)
{
	struct content_difference d = { 0 };

	content_compare(a, b, difference_count, &d);
	return d;
}

/* ---- what the cluster serves ---- */

static int db_record(void *arg, const struct cotdb_record *r)
{
	return content_add(arg, slice_of(r->key.p, r->key.len_bytes),
			   slice_of(r->data, r->len_bytes));
}

int content_of_db(struct content *c, struct cotdb_db *db)
{
	int rc = cotdb_each(db, db_record, c);

	content_sort(c);
	return rc;
}

/* ---- a file of ctdb backupdb ---- */

static int backup_add(struct content *c, struct backup *b)
{
	struct ctdb_record_header header;
	struct ctdb_rec_data r;
	struct slice body;
	int rc = backup_record(b, &r);

	if (rc == 0)
		rc = ctdb_record_split(r.data, &header, &body);
	if (rc != 0)
		return rc;
	if (header.rsn > c->newest_rsn)
		c->newest_rsn = header.rsn;
	return content_add(c, r.key, body);
}

int content_of_backup(struct content *c, struct backup *b)
{
	int rc = backup_check(b);

	memcpy(c->database, b->database, sizeof(b->database));
	c->flags = b->flags;
	while (rc == 0 && (rc = backup_next(b)) > 0)
		rc = backup_add(c, b);
	content_sort(c);
	return rc;
}

/* Returns -ENOMSG if the file is not a backup */
static int content_of_backup_file(struct content *c, const char *path, char *why, size_t why_size)
{
	struct backup b;
	int rc = backup_open(&b, path);

	if (rc == 0)
		rc = content_of_backup(c, &b);
	backup_close(&b);
	if (rc == -EBADMSG)
		(void)snprintf(why, why_size, "the backup is damaged or truncated");
	return rc;
}

/* ---- a TDB file ---- */

struct walk {
	struct content *c;
	int rc;
	bool has_no_header;
};

static int tdb_record(struct tdb_context *tdb, TDB_DATA key, TDB_DATA data, void *private_data)
{
	struct walk *w = private_data;
	struct ctdb_record_header header = { .rsn = 0 };
	struct slice body = slice_of(data.dptr, data.dsize);

	(void)tdb;
	if (data.dsize == 0)
		return 0;
	if (w->c->form != CONTENT_PLAIN && ctdb_record_split(body, &header, &body)) {
		w->has_no_header = true;
		return 1;
	}
	if (header.rsn > w->c->newest_rsn)
		w->c->newest_rsn = header.rsn;
	w->rc = content_add(w->c, slice_of(key.dptr, key.dsize), body);
	return w->rc != 0;
}

__attribute__((format(printf, 3, 4))) static void
tdb_silent(struct tdb_context *tdb, enum tdb_debug_level level, const char *format, ...)
{
	(void)tdb, (void)level, (void)format;
}

static int copy_open(const char *path, struct tdb_context **tdb, char *why, size_t why_size)
{
	const struct tdb_logging_context log = { .log_fn = tdb_silent };

	errno = 0;
	*tdb = tdb_open_ex(path, 0, TDB_NOLOCK | TDB_NOSYNC, O_RDWR, 0, &log, NULL);
	if (*tdb != NULL)
		return 0;
	if (errno != 0 && errno != EIO && errno != EINVAL) /* as libtdb refuses a header */
		return -errno;
	(void)snprintf(why, why_size, "libtdb cannot read it");
	return -EBADMSG;
}

static size_t stored_len(struct tdb_context *tdb, const char *key)
{
	TDB_DATA value =
	    tdb_fetch(tdb, (TDB_DATA){ (unsigned char *)(uintptr_t)key, strlen(key) + 1 });

	free(value.dptr);
	return value.dptr != NULL ? value.dsize : 0;
}

/* Whether Samba has written the file without clustering. Each of its id mapping databases, and share_info.tdb, has one
 * of these numbers, which are shorter than a header. Every commit of a cluster writes a sequence number. */
static bool tdb_is_plain(struct tdb_context *tdb)
{
	return stored_len(tdb, CONTENT_SEQUENCE) == 0 &&
	       (stored_len(tdb, "GROUP HWM") == sizeof(uint32_t) ||
		stored_len(tdb, "NEXT RANGE") == sizeof(uint32_t) ||
		stored_len(tdb, "INFO/version") == sizeof(uint32_t));
}

static int tdb_read_all(struct content *c, const char *path, char *why, size_t why_size)
{
	struct walk w = { .c = c };
	struct tdb_context *tdb;
	int rc = copy_open(path, &tdb, why, why_size);

	if (rc != 0)
		return rc;
	if (c->form == CONTENT_EITHER)
		c->form = tdb_is_plain(tdb) ? CONTENT_PLAIN : CONTENT_WITH_HEADERS;
	rc = tdb_traverse_read(tdb, tdb_record, &w) < 0 ? -EIO : w.rc;
	(void)tdb_close(tdb);
	if (!w.has_no_header)
		return rc;
	(void)snprintf(why, why_size,
		       "its records have no CTDB headers: it is from a non-clustered "
		       "Samba; convert it with ltdbtool convert");
	return -EBADMSG;
}

/* Whether a commit was under way when the file was copied, and libtdb may roll it back. It trusts the recovery area
 * (tdb_transaction_recover()), in which each saved piece is { u32 place, u32 length, bytes }. With another byte order or
 * with mutexes, it would look for the area elsewhere. */
static bool has_rollback(struct slice file)
{
	enum { WORD = 4, DATA_LEN = 3 * WORD, MAGIC = 5 * WORD, PIECE = 6 * WORD };
	uint32_t at = tdb_word(file.p, TDB_RECOVERY_OFFSET), place, len;
	struct cursor c;

	if (tdb_word(file.p, TDB_VERSION_OFFSET) != TDB_VERSION_NUMBER ||
	    (tdb_word(file.p, TDB_FLAGS_OFFSET) & TDB_HAS_MUTEXES) != 0 || at < TDB_HEADER_BYTES ||
	    at > file.len - PIECE || tdb_word(file.p, at + MAGIC) != PIECE_RECOVERY ||
	    tdb_word(file.p, at + DATA_LEN) > file.len - at - PIECE)
		return false;
	c = cursor_of(file.p + at + PIECE, tdb_word(file.p, at + DATA_LEN));
	while (c.left > 2U * WORD)
		if (cursor_u32(&c, &place) || cursor_u32(&c, &len) || place > file.len ||
		    len > file.len - place || cursor_skip(&c, len))
			return false;
	return true;
}

/* ctdbd gives volatile and replicated databases another hash, and mutexes where it can, persistent ones neither
 * (ctdb_db_tdb_flags() in ctdb/common/ctdb_ltdb.c). Before 4.8 Samba's own flags said so: all that it opens with
 * TDB_CLEAR_IF_FIRST have TDB_INCOMPATIBLE_HASH, too. */
static uint32_t tdb_file_flags(struct slice file)
{
	return tdb_word(file.p, TDB_RWLOCKS_OFFSET) == 0 ? CTDB_DB_PERSISTENT : 0;
}

/* is_final: libtdb gets the file next */
static int file_judge(struct slice file, bool is_final, char *why, size_t why_size)
{
	struct store_verdict v = { 0 };
	int rc = store_judge(file.p, file.len, &v, NULL);

	if (rc == 0 && is_final && v.is_rollback_due) {
		rc = -EBADMSG;
		v.why = "an interrupted commit cannot be rolled back";
	}
	if (rc == -EBADMSG)
		(void)snprintf(why, why_size, "the file is damaged: %s", v.why);
	return rc;
}

static int content_of_tdb(struct content *c, int fd, struct slice file, char *why, size_t why_size)
{
	char path[32];
	int rc;

	c->flags = tdb_file_flags(file);
	(void)snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
	if (has_rollback(file)) { /* which leaves the file's length as it is */
		struct tdb_context *tdb;

		rc = copy_open(path, &tdb, why, why_size);
		if (rc != 0)
			return rc;
		(void)tdb_close(tdb);
	}
	rc = file_judge(file, true, why, why_size);
	return rc != 0 ? rc : tdb_read_all(c, path, why, why_size);
}

/* Returns -EBADMSG if this is not a TDB file */
static int head_read(int fd, uint8_t head[TDB_HEADER_BYTES])
{
	ssize_t n = pread(fd, head, TDB_HEADER_BYTES, 0);

	if (n < 0)
		return -errno;
	return n == TDB_HEADER_BYTES && memcmp(head, TDB_MAGIC_TEXT, sizeof(TDB_MAGIC_TEXT)) == 0
		   ? 0
		   : -EBADMSG;
}

/* Refuses what is not worth a copy in memory */
static int file_check(int fd, size_t *len_bytes, char *why, size_t why_size)
{
	uint8_t head[TDB_HEADER_BYTES];
	struct stat st;
	size_t len;
	void *p;
	int rc;

	if (fstat(fd, &st) != 0)
		return -errno;
	if (!S_ISREG(st.st_mode))
		return S_ISDIR(st.st_mode) ? -EISDIR : -EINVAL;
	*len_bytes = len = (size_t)st.st_size;
	rc = len >= TDB_HEADER_BYTES ? head_read(fd, head) : -EBADMSG;
	if (rc == -EBADMSG)
		(void)snprintf(why, why_size, "%s",
			       len == 0 ? "the file is empty"
					: "it is neither a TDB file nor a backup by ctdb backupdb");
	if (rc != 0)
		return rc;
	if (st.st_size > FILE_MAX_BYTES)
		return -EFBIG;
	if (len <= SMALL_BYTES)
		return 0;
	p = mmap(NULL, len, PROT_READ, MAP_SHARED, fd, 0);
	if (p == MAP_FAILED) /* some filesystems cannot map; the copy is checked anyway */
		return 0;
	rc =
	    has_rollback(slice_of(p, len)) ? 0 : file_judge(slice_of(p, len), false, why, why_size);
	(void)munmap(p, len);
	return rc;
}

int content_outline_tdb(int fd, uint64_t harmless_bytes, uint32_t *flags, uint64_t *bytes)
{
	uint8_t head[TDB_HEADER_BYTES];
	struct store_verdict v = { 0 };
	struct stat st;
	int rc;

	if (fstat(fd, &st) != 0 || st.st_size > FILE_MAX_BYTES || head_read(fd, head) != 0)
		return -EBADMSG;
	*flags = tdb_file_flags(slice_of(head, sizeof(head)));
	/* Most of a long file may be free */
	rc = (uint64_t)st.st_size > harmless_bytes ? store_judge_file(fd, &v, NULL) : 0;
	*bytes = rc == 0 ? v.records_bytes : 0;
	return 0;
}

/* Copies the file to fd, which is in memory that nobody else has */
static int content_of_copy(struct content *c, int from, int fd, size_t len, char *why,
			   size_t why_size)
{
	void *p = ftruncate(fd, (off_t)len) == 0
		      ? mmap(NULL, len, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0)
		      : MAP_FAILED;
	ssize_t n;
	int rc;

	if (p == MAP_FAILED)
		return -errno;
	n = fd_read(from, p, len);
	rc = n < 0	       ? (int)n
	     : (size_t)n < len ? -EIO
			       : content_of_tdb(c, fd, slice_of(p, len), why, why_size);
	(void)munmap(p, len);
	return rc;
}

static int content_of_tdb_file(struct content *c, const char *path, char *why, size_t why_size)
{
	int from = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY), rc;
	size_t len = 0;

	if (from < 0)
		return -errno;
	rc = file_check(from, &len, why, why_size);
	if (rc == 0) {
		int fd = memfd_create("cotdb-content", MFD_CLOEXEC);

		rc = fd >= 0 ? content_of_copy(c, from, fd, len, why, why_size) : -errno;
		if (fd >= 0)
			(void)close(fd);
	}
	(void)close(from);
	return rc;
}

/* ---- a sample of keys ---- */

/* A traverse goes by hash, so the first keys are as good as any. 1: the sample is complete; 0; -ENOMEM */
static int sample_add(struct content *c, struct slice key, size_t value_len)
{
	int rc;

	if (key.len > SAMPLE_KEY_BYTES)
		key.len = SAMPLE_KEY_BYTES;
	rc = content_add(c, key, slice_of("", value_len > 0));
	return rc != 0 ? rc : c->n == SAMPLE_KEYS;
}

static int sample_db_record(void *arg, const struct cotdb_record *r)
{
	return sample_add(arg, slice_of(r->key.p, r->key.len_bytes), r->len_bytes);
}

int content_sample_db(struct content *c, struct cotdb_db *db)
{
	int rc = cotdb_each(db, sample_db_record, c);

	content_sort(c);
	return rc < 0 ? rc : 0;
}

static int sample_tdb_record(struct tdb_context *tdb, TDB_DATA key, TDB_DATA data, void *c)
{
	(void)tdb;
	return data.dsize > CTDB_RECORD_HEADER_SIZE &&
	       sample_add(c, slice_of(key.dptr, key.dsize), data.dsize - CTDB_RECORD_HEADER_SIZE);
}

void content_sample_file(struct content *c, const char *path)
{
	const struct tdb_logging_context log = { .log_fn = tdb_silent };
	struct tdb_context *tdb =
	    tdb_open_ex(path, 0, TDB_NOLOCK | TDB_NOMMAP, O_RDONLY, 0, &log, NULL);

	if (tdb == NULL)
		return;
	(void)tdb_traverse_read(tdb, sample_tdb_record, c);
	(void)tdb_close(tdb);
	content_sort(c);
}

/* ---- either ---- */

const char *content_strerror(int rc)
{
	return rc == -EFBIG
		   ? "it is too large: the limit is 4 GiB for a database, and 256 MiB for a record"
		   : strerror(-rc);
}

int content_of_file_as(struct content *c, enum content_form form, const char *path, char *why,
		       size_t why_size)
{
	int rc = content_of_backup_file(c, path, why, why_size);

	if (rc == -ENOMSG) {
		c->form = form;
		rc = content_of_tdb_file(c, path, why, why_size);
		content_sort(c);
	}
	if (rc != 0 && rc != -EBADMSG)
		(void)snprintf(why, why_size, "%s", content_strerror(rc));
	return rc;
}

int content_of_file(struct content *c, const char *path, char *why, size_t why_size)
{
	return content_of_file_as(c, CONTENT_WITH_HEADERS, path, why, why_size);
}
