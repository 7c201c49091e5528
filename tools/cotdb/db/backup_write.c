/* SPDX-License-Identifier: GPL-3.0-or-later */
/* backup_write.c: see backup_write.h. backup_file.h has the format. */
#include "backup_write.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include "backup_file.h"
#include "lib/jenkins.h"

#define BUFFER_BYTES                                                                               \
	1000000U /* RecBufferSizeLimit, as in ctdb backupdb; a longer record stands alone */

struct pass {
	const struct backup_write *w;
	bool is_counting;
	uint64_t buffers, records, bytes; /* of the whole file */
	struct backup_buffer_header buffer;
	uint8_t *p; /* the buffer's records */
	size_t size;
};

static int buffer_end(struct pass *s)
{
	const struct backup_write *w = s->w;
	int rc = 0;

	if (s->buffer.records == 0)
		return 0;
	s->buffer.db_id = jenkins_db_id(w->database);
	if (!s->is_counting)
		rc = w->put(w->arg, &s->buffer, sizeof(s->buffer));
	if (!s->is_counting && rc == 0)
		rc = w->put(w->arg, s->p, (size_t)s->buffer.bytes);
	s->buffers++;
	s->records += s->buffer.records;
	s->bytes += sizeof(s->buffer) + s->buffer.bytes;
	s->buffer = (struct backup_buffer_header){ .records = 0 };
	return rc;
}

static int record_encode(struct pass *s, const struct backup_record_header *h,
			 const struct cotdb_record *r)
{
	const struct ctdb_record_header header = { .rsn = r->rsn,
						   .dmaster = r->dmaster,
						   .flags = r->flags };
	struct writer w;

	if (s->size < s->buffer.bytes + h->bytes) { /* so the buffer is empty */
		free(s->p);
		s->size = h->bytes > BUFFER_BYTES ? h->bytes : BUFFER_BYTES;
		s->p = malloc(s->size);
		if (s->p == NULL)
			return -ENOMEM;
	}
	w = writer_of(s->p + s->buffer.bytes, h->bytes);
	writer_bytes(&w, h, sizeof(*h));
	writer_bytes(&w, r->key.p, r->key.len_bytes);
	ctdb_record_header_encode(&w, &header);
	writer_bytes(&w, r->data, r->len_bytes);
	return 0;
}

static int record_add(void *arg, const struct cotdb_record *r)
{
	struct pass *s = arg;
	uint64_t data_len = CTDB_RECORD_HEADER_SIZE + (uint64_t)r->len_bytes;
	uint64_t len = sizeof(struct backup_record_header) + r->key.len_bytes + data_len;
	const struct backup_record_header h = { .bytes = (uint32_t)len,
						.key_len = (uint32_t)r->key.len_bytes,
						.data_len = (uint32_t)data_len };
	int rc = len > UINT32_MAX ? -EFBIG : 0;

	if (r->len_bytes == 0)
		return 0;
	if (rc == 0 && s->buffer.bytes + len > BUFFER_BYTES)
		rc = buffer_end(s);
	if (rc == 0 && !s->is_counting)
		rc = record_encode(s, &h, r);
	s->buffer.records++;
	s->buffer.bytes += len;
	return rc;
}

static int pass_run(struct pass *s)
{
	int rc = s->w->each(s->w->arg, record_add, s);

	if (rc == 0)
		rc = buffer_end(s);
	free(s->p);
	return rc;
}

int backup_write(const struct backup_write *w)
{
	struct backup_file_header h = { .version = BACKUP_VERSION,
					.time = w->time_s,
					.flags = CTDB_DB_PERSISTENT };
	struct pass counted = { .w = w, .is_counting = true }, written = { .w = w };
	int rc = pass_run(&counted);

	h.buffers = counted.buffers;
	h.records = counted.records;
	(void)snprintf(h.database, sizeof(h.database), "%s", w->database);
	if (rc == 0 && w->begin != NULL)
		rc = w->begin(w->arg, sizeof(h) + counted.bytes);
	if (rc == 0)
		rc = w->put(w->arg, &h, sizeof(h));
	if (rc == 0)
		rc = pass_run(&written);
	if (rc == 0 && (written.buffers != counted.buffers || written.records != counted.records ||
			written.bytes != counted.bytes))
		rc = -EAGAIN;
	return rc;
}
