/* SPDX-License-Identifier: GPL-3.0-or-later */
/* backup_file.c: see backup_file.h */
#include "backup_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static int bytes_read(struct backup *b, void *to, size_t len)
{
	if (fread(to, 1, len, b->file) == len)
		return 0;
	return ferror(b->file) ? -errno : -EBADMSG;
}

static int bytes_skip(struct backup *b, uint64_t len)
{
	uint8_t few[BUFSIZ];

	if (len <= sizeof(few)) /* a seek is a system call */
		return bytes_read(b, few, (size_t)len);
	return fseeko(b->file, (off_t)len, SEEK_CUR) == 0 ? 0 : -errno;
}

/* Takes fd */
static int backup_begin(struct backup *b, int fd, uint64_t offset, uint64_t len_bytes)
{
	struct backup_file_header h;
	int rc;

	*b = (struct backup){ .file = fd >= 0 ? fdopen(fd, "r") : NULL };
	if (b->file == NULL) {
		rc = -errno;
		if (fd >= 0)
			(void)close(fd);
		return rc;
	}
	if (len_bytes < sizeof(h))
		return -ENOMSG;
	rc = fseeko(b->file, (off_t)offset, SEEK_SET) == 0 ? bytes_read(b, &h, sizeof(h)) : -errno;
	if (rc != 0)
		return rc;
	if (h.version != BACKUP_VERSION)
		return -ENOMSG;
	if (memchr(h.database, '\0', sizeof(h.database)) == NULL)
		return -EBADMSG;
	memcpy(b->database, h.database, sizeof(b->database));
	b->flags = (uint32_t)h.flags;
	b->file_left = len_bytes - sizeof(h);
	b->buffers_left = h.buffers;
	b->records_left = h.records;
	return 0;
}

int backup_open(struct backup *b, const char *path)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
	struct stat st = { .st_size = 0 };
	int error = fd >= 0 && fstat(fd, &st) != 0 ? -errno : 0;
	int rc = backup_begin(b, fd, 0, S_ISREG(st.st_mode) ? (uint64_t)st.st_size : 0);

	return error != 0 ? error : rc;
}

int backup_open_part(struct backup *b, int fd, uint64_t offset, uint64_t len_bytes)
{
	return backup_begin(b, fcntl(fd, F_DUPFD_CLOEXEC, 0), offset, len_bytes);
}

static int buffer_begin(struct backup *b)
{
	struct backup_buffer_header h;
	int rc = b->file_left >= sizeof(h) ? bytes_read(b, &h, sizeof(h)) : -EBADMSG;

	if (rc != 0)
		return rc;
	if (h.bytes > b->file_left - sizeof(h) || h.records > b->records_left)
		return -EBADMSG;
	b->file_left -= sizeof(h) + h.bytes;
	b->buffers_left--;
	b->records_left -= h.records;
	b->buffer_left = h.bytes;
	b->buffer_records_left = h.records;
	return 0;
}

int backup_next(struct backup *b)
{
	struct backup_record_header h;
	int rc = bytes_skip(b, b->unread);

	b->unread = 0;
	while (rc == 0 && b->buffer_records_left == 0) {
		if (b->buffer_left != 0)
			return -EBADMSG;
		if (b->buffers_left == 0)
			return b->records_left == 0 ? 0 : -EBADMSG;
		rc = buffer_begin(b);
	}
	if (rc == 0)
		rc = bytes_read(b, &h, sizeof(h));
	if (rc != 0)
		return rc;
	if (h.bytes > b->buffer_left || h.data_len < CTDB_RECORD_HEADER_SIZE ||
	    h.bytes != (uint64_t)h.key_len + h.data_len + sizeof(h))
		return -EBADMSG;
	b->buffer_left -= h.bytes;
	b->buffer_records_left--;
	b->key_len = h.key_len;
	b->data_len = h.data_len;
	b->unread = h.bytes - sizeof(h);
	return 1;
}

int backup_record(struct backup *b, struct ctdb_rec_data *r)
{
	size_t len = (size_t)b->unread;

	free(b->bytes);
	b->bytes = malloc(len);
	if (b->bytes == NULL)
		return -ENOMEM;
	b->unread = 0;
	*r = (struct ctdb_rec_data){ .key = slice_of(b->bytes, b->key_len),
				     .data = slice_of(b->bytes + b->key_len, b->data_len) };
	return bytes_read(b, b->bytes, len);
}

int backup_check(struct backup *b)
{
	struct backup ahead = *b;
	off_t at = ftello(b->file);
	uint64_t bytes = 0;
	int rc;

	if (at < 0)
		return -errno;
	while ((rc = backup_next(&ahead)) > 0) {
		bytes += sizeof(struct backup_record_header) + ahead.unread;
		if (bytes > UINT32_MAX || ahead.unread > CTDB_MAX_PACKET)
			return -EFBIG;
	}
	return rc != 0 || fseeko(b->file, at, SEEK_SET) == 0 ? rc : -errno;
}

void backup_close(struct backup *b)
{
	if (b->file != NULL)
		(void)fclose(b->file);
	free(b->bytes);
}
