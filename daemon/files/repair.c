/* SPDX-License-Identifier: GPL-3.0-or-later */
/* repair.c: see repair.h */
#include "repair.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>
#include "daemon/common/tdb_header.h"
#include "daemon/common/tdb_rc.h"
#include "lib/fd.h"
#include "store_judge.h"
#include "sync.h"

/* ---- the length ---- */

/* A piece's header is six words (store_judge.c) */
enum { PIECE_BYTES = 24, PIECE_LEN = 4, PIECE_MAGIC = 20 };

/* Where the recovery area ends, if it was not valid yet; else 0 */
static uint64_t area_end(int fd)
{
	uint8_t header[TDB_HEADER_BYTES], area[PIECE_BYTES] = { 0 };
	uint32_t at;

	if (pread(fd, header, sizeof(header), 0) != sizeof(header) ||
	    tdb_word(header, TDB_VERSION_OFFSET) != TDB_VERSION_NUMBER ||
	    (tdb_word(header, TDB_FLAGS_OFFSET) & TDB_HAS_MUTEXES) != 0)
		return 0;
	at = tdb_word(header, TDB_RECOVERY_OFFSET);
	if (at == 0 || pread(fd, area, sizeof(area), at) < 0 || tdb_word(area, PIECE_MAGIC) != 0)
		return 0;
	return (uint64_t)at + PIECE_BYTES + tdb_word(area, PIECE_LEN);
}

/* libtdb makes a file longer for its recovery area, and writes where that is, before one sync
 * (tdb_recovery_allocate()). A filesystem may bring the data to disk and lose the length. */
void repair_length(const char *path, size_t from)
{
	const struct store_lost lost = { .from = from };
	int fd = open(path, O_RDWR | O_CLOEXEC);
	struct store_verdict v;
	struct stat st;
	off_t end;

	if (fd < 0)
		return;
	end = (off_t)area_end(fd);
	if (fstat(fd, &st) == 0 && end > st.st_size && end <= UINT32_MAX &&
	    ftruncate(fd, end) == 0 &&
	    (store_judge_file(fd, &v, &lost) != 0 || v.odd_bytes > 0 ||
	     posix_fallocate(fd, st.st_size, end - st.st_size) != 0))
		(void)!ftruncate(fd, st.st_size);
	(void)close(fd);
}

/* ---- the recovery area ---- */

/* The recovery area's entries are (u32 offset, u32 length, bytes) */
static bool has_overlong_entry(const uint8_t *file, size_t size)
{
	enum { ENTRY_HEAD = 8, ENTRY_LEN = 4 };
	uint64_t at = tdb_word(file, TDB_RECOVERY_OFFSET), end;
	struct piece area;

	if (tdb_word(file, TDB_VERSION_OFFSET) != TDB_VERSION_NUMBER ||
	    (tdb_word(file, TDB_FLAGS_OFFSET) & TDB_HAS_MUTEXES) != 0 || at == 0 ||
	    at + sizeof(area) > size)
		return false;
	memcpy(&area, file + at, sizeof(area));
	at += sizeof(area);
	end = at + area.data_len;
	if (area.magic != PIECE_RECOVERY || end > size) /* libtdb notices these itself */
		return false;
	while (at + ENTRY_HEAD < end)
		at += ENTRY_HEAD + (uint64_t)tdb_word(file, (size_t)at + ENTRY_LEN);
	return at > end;
}

bool repair_is_area_torn(const char *path)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	void *file = MAP_FAILED;
	struct stat st;
	bool is_torn;

	if (fd < 0)
		return false;
	if (fstat(fd, &st) == 0 && st.st_size >= TDB_HEADER_BYTES)
		file = mmap(NULL, (size_t)st.st_size, PROT_READ, MAP_SHARED, fd, 0);
	(void)close(fd);
	if (file == MAP_FAILED)
		return false;
	is_torn = has_overlong_entry(file, (size_t)st.st_size);
	(void)munmap(file, (size_t)st.st_size);
	return is_torn;
}

struct tdb_context *repair_open(const char *path)
{
	if (repair_is_area_torn(path)) {
		errno = EIO;
		return NULL;
	}
	errno = 0;
	return tdb_open(path, 0, TDB_DISALLOW_NESTING, O_RDWR | O_CLOEXEC, 0);
}

/* ---- lost space ---- */

struct repair_part {
	size_t at, len;
	unsigned int turn;
};

struct repair {
	struct repair_part *part;
	size_t n, size;
	bool has_failed; /* no memory */
};

static void repair_add_part(void *arg, size_t at, size_t len, unsigned int turn)
{
	struct repair *m = arg;

	if (m->n == m->size && !m->has_failed) {
		size_t size = m->size == 0 ? 64 : m->size * 2;
		struct repair_part *part = realloc(m->part, size * sizeof(*part));

		m->has_failed = part == NULL;
		if (part != NULL) {
			m->part = part;
			m->size = size;
		}
	}
	if (!m->has_failed)
		m->part[m->n++] = (struct repair_part){ at, len, turn };
}

static int repair_zero(int fd, size_t at, size_t len)
{
	static const uint8_t zero[65536];
	int rc = lseek(fd, (off_t)at, SEEK_SET) < 0 ? -errno : 0;

	for (size_t done = 0; done < len && rc == 0; done += sizeof(zero))
		rc = fd_write(fd, zero, len - done < sizeof(zero) ? len - done : sizeof(zero));
	return rc;
}

static int repair_zero_parts(int fd, const struct repair *m)
{
	int rc = m->has_failed ? -ENOMEM : 0;

	for (unsigned int turn = 0; turn < STORE_LOST_TURNS && rc == 0; turn++) {
		for (size_t i = 0; i < m->n && rc == 0; i++)
			if (m->part[i].turn == turn)
				rc = repair_zero(fd, m->part[i].at, m->part[i].len);
		if (rc == 0 && m->n > 0)
			rc = sync_file(fd);
	}
	return rc;
}

int mend_file(struct tdb_context *tdb, size_t from)
{
	struct repair m = { 0 };
	const struct store_lost lost = { .take = repair_add_part, .arg = &m, .from = from };
	struct store_verdict v;
	int rc;

	if (tdb_lockall(tdb) != 0) /* rolls back an unfinished transaction */
		return tdb_rc(tdb);
	rc = store_judge_file(tdb_fd(tdb), &v, &lost);
	if (rc == 0 && store_is_mendable(&v))
		rc = repair_zero_parts(tdb_fd(tdb), &m);
	tdb_unlockall(tdb);
	free(m.part);
	return rc;
}
