/* SPDX-License-Identifier: GPL-3.0-or-later */
/* worker_transfer.c: see worker_transfer.h */
#include "worker_transfer.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>
#include "daemon/common/ipc.h"
#include "daemon/common/log.h"
#include "daemon/common/tdb_rc.h"
#include "daemon/files/save.h"
#include "daemon/files/checksum.h"
#include "daemon/files/shape.h"
#include "daemon/core/core.h"
#include "lib/fd.h"
#include "worker_buffer.h"

#define PART_BYTES  (IPC_MAX - 64U)
#define BATCH_BYTES (1U << 20)

/* ---- the source ---- */

struct batch {
	struct worker_buffer stream;
	uint64_t checksum;
	int rc;
};

static int batch_record(struct tdb_context *tdb, TDB_DATA key, TDB_DATA value, void *arg)
{
	struct batch *b = arg;

	(void)tdb;
	b->checksum += checksum_of_record(key, value);
	b->rc = worker_buffer_add(&b->stream, key, value);
	return b->rc;
}

/* Clients read the file meanwhile */
static int batch_read(struct tdb_context *tdb, struct batch *b, uint32_t *chain)
{
	uint32_t chains = (uint32_t)tdb_hash_size(tdb);

	if (tdb_lockall_read(tdb) != 0)
		return tdb_rc(tdb);
	for (; b->rc == 0 && *chain < chains && b->stream.len < BATCH_BYTES; ++*chain)
		if (tdb_traverse_chain(tdb, *chain, batch_record, b) < 0 && b->rc == 0)
			b->rc = -EIO;
	(void)tdb_unlockall_read(tdb);
	if (*chain >= chains)
		*chain = CORE_CHAIN_END;
	return b->rc;
}

int worker_dump(int fd, struct tdb_context *tdb, uint64_t cookie, uint32_t *chain,
		uint64_t *checksum)
{
	struct batch b = { 0 };
	uint8_t buf[IPC_MAX];
	int rc = batch_read(tdb, &b, chain);

	for (size_t at = 0; at < b.stream.len && rc == 0; at += PART_BYTES) {
		struct writer w = ipc_begin(buf, IPC_WORK_PART);
		size_t n = b.stream.len - at < PART_BYTES ? b.stream.len - at : PART_BYTES;

		writer_u64(&w, cookie);
		writer_block(&w, b.stream.p + at, n);
		rc = ipc_send(fd, &w);
	}
	*checksum += b.checksum;
	free(b.stream.p);
	return rc;
}

/* ---- what has come ---- */

static const char *spool_path(const char *path, char spool[SAVE_PATH_SIZE])
{
	path_with_suffix(path, INCOMING_SUFFIX, spool);
	return spool;
}

int worker_spool(const char *path, uint64_t at, struct slice bytes)
{
	char spool[SAVE_PATH_SIZE];
	int fd = open(spool_path(path, spool),
		      O_WRONLY | O_CLOEXEC | O_NOFOLLOW | (at == 0 ? O_CREAT | O_TRUNC : 0), 0600);
	int rc;

	if (fd < 0)
		return -errno;
	rc = lseek(fd, (off_t)at, SEEK_SET) < 0 ? -errno : fd_write(fd, bytes.p, bytes.len);
	if (close(fd) != 0 && rc == 0)
		rc = -errno;
	return rc;
}

int worker_spool_map(const char *path, uint64_t len, struct slice *stream)
{
	char spool[SAVE_PATH_SIZE];
	int fd = open(spool_path(path, spool), O_RDONLY | O_CLOEXEC | O_NOFOLLOW), rc = 0;
	struct stat st;
	void *p = MAP_FAILED;

	if (fd < 0)
		return -errno;
	if (fstat(fd, &st) != 0 || (uint64_t)st.st_size != len)
		rc = -EIO;
	else if ((p = mmap(NULL, len, PROT_READ, MAP_SHARED, fd, 0)) == MAP_FAILED)
		rc = -errno;
	(void)close(fd);
	if (rc == 0)
		*stream = slice_of(p, len);
	return rc;
}

void worker_spool_end(const char *path, struct slice stream, bool is_used_up)
{
	char spool[SAVE_PATH_SIZE];

	if (stream.p != NULL)
		(void)munmap((void *)(uintptr_t)stream.p, stream.len);
	if (is_used_up)
		(void)unlink(spool_path(path, spool));
}

/* ---- the new content ---- */

struct content {
	struct slice stream;
	bool is_foreign;
};

static int stream_next(struct cursor *c, struct slice *key, struct slice *value)
{
	return cursor_block(c, CORE_MAX_KEY, key) || cursor_block(c, CORE_MAX_COMMIT, value)
		   ? -EBADMSG
		   : 0;
}

/* Stores the stream's records in an empty file */
static int content_fill(struct tdb_context *to, void *arg)
{
	const struct content *content = arg;
	struct cursor c = cursor_of(content->stream.p, content->stream.len);
	struct slice key, value;
	uint64_t sum = 0, stored;

	while (c.left > 0) {
		int rc = stream_next(&c, &key, &value);

		if (rc == 0)
			rc = shape_add(to, records_data(key), records_data(value));
		if (rc != 0)
			return rc;
		sum += checksum_of_record(records_data(key), records_data(value));
	}
	if (checksum_is_stored(to, &stored) && stored != sum) {
		log_error("refusing a database from another node: its records do not match their "
			  "checksum; check the disks of both nodes | file=%s",
			  tdb_name(to));
		return -EBADMSG;
	}
	if (content->is_foreign && tdb_exists(to, records_data(records_sequence_key())))
		return records_rename(to, 0, 0);
	return checksum_store(to, sum);
}

int worker_replace(struct tdb_context *tdb, struct slice stream, bool is_foreign)
{
	struct content content = { stream, is_foreign };

	if (tdb_transaction_start(tdb) != 0)
		return tdb_rc(tdb);
	return records_end(tdb, tdb_wipe_all(tdb) != 0 ? tdb_rc(tdb) : content_fill(tdb, &content));
}

int worker_build(const char *to, int tdb_flags, struct slice stream, bool is_foreign)
{
	struct content content = { stream, is_foreign };
	struct cursor c = cursor_of(stream.p, stream.len);
	struct slice key, value;
	uint64_t n = 0;

	while (c.left > 0 && stream_next(&c, &key, &value) == 0)
		n++;
	return shape_build(to, shape_chains(to, n), tdb_flags, content_fill, &content);
}
