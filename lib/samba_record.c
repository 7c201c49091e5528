/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * samba_record.c: a record of g_lock.tdb or locking.tdb is
 *
 *   server_id                     only with CTDB_RECORD_PERSISTENT_PROGRESS: who is storing a persistent handle;
 *                                 db_ctdb_can_use_local_hdr(), source3/lib/dbwrap/dbwrap_ctdb.c
 *   u32 n, n x (server_id, u64)   waiters: dbwrap_watch_rec_parse(), source3/lib/dbwrap/dbwrap_watch.c
 *   server_id, 2 x u64            the exclusive holder, and epochs: g_lock_parse(), source3/lib/g_lock.c
 *   u32 n, n x server_id          shared holders
 *   data
 *
 * A server_id is u64 pid, u32 task, u32 vnn, u64 unique_id (server_id_get(), lib/util/server_id.c). All numbers are
 * little endian.
 *
 * In locking.tdb the data are a u32 length and a share_mode_data in NDR, then the opens (locking_tdb_data_parse(),
 * source3/locking/share_mode_lock.c). The fixed part of that structure differs between versions. But NDR puts its strings
 * behind it, each with its length twice, and servicepath and base_name have always been the first
 * (source3/librpc/idl/open_files.idl). So they are searched for, and only taken if all of that fits.
 */
#include "samba_record.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include "protocol.h"

#define SERVER_ID_BYTES 24U
#define FIXED_BYTES_MAX 256U

bool samba_holder_next(struct cursor *shared, struct samba_process *p)
{
	uint64_t pid;

	*p = (struct samba_process){ 0 };
	if (cursor_le64(shared, &pid) || cursor_skip(shared, 4) || cursor_le32(shared, &p->pnn) ||
	    cursor_le64(shared, &p->unique_id) || pid > INT32_MAX)
		return false;
	p->pid = (int32_t)pid;
	return true;
}

bool samba_waiter_next(struct cursor *waiters, struct samba_process *p)
{
	return samba_holder_next(waiters, p) && !cursor_le64(waiters, &p->instance);
}

static int list_read(struct cursor *in, size_t element_bytes, struct cursor *list)
{
	struct slice bytes;
	uint32_t n;

	if (cursor_le32(in, &n) || n > in->left / element_bytes ||
	    cursor_bytes(in, n * element_bytes, &bytes))
		return 1;
	*list = cursor_of(bytes.p, bytes.len);
	return 0;
}

int samba_lock_parse(uint32_t flags, struct slice record, struct samba_lock *lock)
{
	struct cursor in = cursor_of(record.p, record.len);

	*lock = (struct samba_lock){ 0 };
	if ((flags & CTDB_RECORD_PERSISTENT_PROGRESS) != 0 && cursor_skip(&in, SERVER_ID_BYTES))
		return -EBADMSG;
	if (list_read(&in, SAMBA_WAITER_BYTES, &lock->waiters))
		return -EBADMSG;
	if (in.left == 0) /* only waiters */
		return 0;
	if (!samba_holder_next(&in, &lock->exclusive) || cursor_le64(&in, &lock->epoch) ||
	    cursor_skip(&in, 8) || list_read(&in, SERVER_ID_BYTES, &lock->shared) ||
	    cursor_bytes(&in, in.left, &lock->data))
		return -EBADMSG;
	return 0;
}

const char *samba_string_read(struct cursor *in)
{
	uint32_t size, offset, again;
	struct slice text;

	if (cursor_le32(in, &size) || cursor_le32(in, &offset) || cursor_le32(in, &again) ||
	    size == 0 || offset != 0 || again != size || cursor_bytes(in, size, &text) ||
	    memchr(text.p, '\0', size) != text.p + size - 1)
		return NULL;
	(void)cursor_skip(in, (4 - size % 4) % 4); /* the last string has no padding */
	return (const char *)text.p;
}

int samba_file_search(struct slice bytes, size_t within, struct samba_file *file)
{
	struct cursor in = cursor_of(bytes.p, bytes.len);

	for (size_t at = 4; at < within && !cursor_skip(&in, 4); at += 4) {
		struct cursor strings = in;

		file->directory = samba_string_read(&strings);
		if (file->directory == NULL || file->directory[0] != '/')
			continue;
		file->path = samba_string_read(&strings);
		file->is_stream = samba_string_read(&strings) != NULL;
		return file->path != NULL ? 0 : -EBADMSG;
	}
	return -EBADMSG;
}

int samba_file_parse(struct slice data, struct samba_file *file)
{
	struct cursor in = cursor_of(data.p, data.len);
	uint32_t len;

	if (cursor_le32(&in, &len))
		return -EBADMSG;
	return samba_file_search(slice_of(in.p, len < in.left ? len : in.left), FIXED_BYTES_MAX,
				 file);
}

/* db_ctdb_transaction_start(), source3/lib/dbwrap/dbwrap_ctdb.c */
bool samba_transaction_key(struct slice key, uint32_t *db_id)
{
	char text[sizeof("transaction_db_0x12345678")];

	if (key.len != sizeof(text) || key.p[key.len - 1] != '\0')
		return false;
	memcpy(text, key.p, sizeof(text));
	return sscanf(text, "transaction_db_0x%8" SCNx32, db_id) == 1;
}

/* struct file_id: devid, inode, extid (source3/librpc/idl/file_id.idl), as it is in memory */
uint64_t samba_file_inode(struct slice key)
{
	struct cursor in = cursor_of(key.p, key.len);
	uint64_t inode;

	return cursor_skip(&in, 8) || cursor_u64(&in, &inode) ? 0 : inode;
}

/* source3/lib/dbwrap/dbwrap_ctdb.c */
bool samba_key_is_marker(struct slice key)
{
	static const char marker[] = "DBWRAP_PERSISTENT_MIGRATION_MARKER";

	return slice_equal(key, slice_of(marker, sizeof(marker)));
}

/* regdb_store_keys_internal2(), source3/registry/reg_backend_db.c */
bool samba_subkeys_are_valid(struct slice record)
{
	struct cursor in = cursor_of(record.p, record.len);
	uint32_t n;

	if (cursor_le32(&in, &n))
		return false;
	for (; n > 0; n--)
		if (cursor_skip(&in, strnlen((const char *)in.p, in.left) + 1))
			return false;
	return in.left == 0;
}
