/* SPDX-License-Identifier: GPL-3.0-or-later */
/* worker_buffer.h: records are copied here under a lock, and sent after its release */
#ifndef COTDB_WORKER_BUFFER_H
#define COTDB_WORKER_BUFFER_H

#include <errno.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/types.h>
#include <tdb.h>
#include "lib/cursor.h"

struct worker_buffer {
	uint8_t *p; /* the caller's to free() */
	size_t len, size;
};

/* Reserves `more` bytes after len; 0 or -ENOMEM */
static inline int worker_buffer_grow(struct worker_buffer *b, size_t more)
{
	size_t size = b->size != 0 ? b->size : 1U << 17;
	uint8_t *p;

	while (size < b->len + more)
		size *= 2;
	if (size == b->size)
		return 0;
	p = realloc(b->p, size);
	if (p == NULL)
		return -ENOMEM;
	b->p = p;
	b->size = size;
	return 0;
}

/* Appends key and value, each as a block; 0 or -ENOMEM */
static inline int worker_buffer_add(struct worker_buffer *b, TDB_DATA key, TDB_DATA value)
{
	size_t need = 2 * sizeof(uint32_t) + key.dsize + value.dsize;
	struct writer w;

	if (worker_buffer_grow(b, need) != 0)
		return -ENOMEM;
	w = writer_of(b->p + b->len, need);
	writer_block(&w, key.dptr, key.dsize);
	writer_block(&w, value.dptr, value.dsize);
	b->len += w.len;
	return 0;
}

#endif
