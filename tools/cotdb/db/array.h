/* SPDX-License-Identifier: GPL-3.0-or-later */
/* array.h: arrays of at least one item, which the caller frees. Without memory the program ends. */
#ifndef COTDB_DB_ARRAY_H
#define COTDB_DB_ARRAY_H

#include <stdlib.h>
#include <string.h>

static inline void *array_resize(void *p, size_t n, size_t size)
{
	p = reallocarray(p, n, size);
	if (p == NULL)
		abort();
	return p;
}

static inline void *array_zeroed(size_t n, size_t size)
{
	return memset(array_resize(NULL, n, size), 0, n * size);
}

#endif
