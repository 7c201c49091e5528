/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * grow_file.c: the files of one database (grow.h). Only records that have moved take memory: in a
 * table of what a node's file has other than at the beginning.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include "grow.h"

enum { VALUE_BYTES = 100, BUCKETS = 1U << 22 };
#define HOMES (grow_options.nodes - 1) /* the last node has none */

/* What node pnn's file has of record number; rsn 0: nothing */
struct touched {
	struct touched *next;
	uint32_t pnn, number;
	struct record_header header;
};
static struct touched *table[BUCKETS];
static bool is_filled;

struct slice record_key(uint32_t number, uint8_t key[GROW_KEY])
{
	memset(key, 0, GROW_KEY);
	memcpy(key, &number, sizeof(number));
	return slice_of(key, GROW_KEY);
}

void files_fill(void)
{
	is_filled = true;
}

static struct touched *touched_find(uint32_t pnn, uint32_t number, bool is_to_be_made)
{
	uint64_t hash = (number * 0x9E3779B97F4A7C15ULL) ^ (pnn * 0xC2B2AE3D27D4EB4FULL);
	struct touched **head = &table[(hash >> 40) % BUCKETS], *t = *head;

	while (t != NULL && (t->pnn != pnn || t->number != number))
		t = t->next;
	if (t != NULL || !is_to_be_made)
		return t;
	t = calloc(1, sizeof(*t));
	if (t == NULL)
		abort();
	*t = (struct touched){ .next = *head, .pnn = pnn, .number = number };
	*head = t;
	return t;
}

static int header_of(uint32_t pnn, uint32_t number, struct record_header *h)
{
	const struct touched *t = touched_find(pnn, number, false);

	if (t != NULL)
		*h = t->header;
	else if (is_filled && number < grow_options.records && number % HOMES == pnn)
		*h = (struct record_header){ .rsn = 1, .dmaster = { pnn } };
	else
		return -ENOENT;
	return h->rsn > 0 ? 0 : -ENOENT;
}

static uint32_t number_of(struct slice key)
{
	uint32_t number;

	memcpy(&number, key.p, sizeof(number));
	return number;
}

int file_get(uint32_t pnn, struct slice key, struct record_header *h, struct slice *body)
{
	static const uint8_t value[VALUE_BYTES];

	*body = slice_of(value, sizeof(value));
	return header_of(pnn, number_of(key), h);
}

int file_put(uint32_t pnn, struct slice key, const struct record_header *h)
{
	touched_find(pnn, number_of(key), true)->header = *h;
	return 0;
}

int file_del(uint32_t pnn, struct slice key)
{
	touched_find(pnn, number_of(key), true)->header = (struct record_header){ 0 };
	return 0;
}

/* *at: first the numbers that began here, then the buckets of what has moved here */
size_t file_read(uint32_t pnn, uint64_t *at, struct core_sweep_entry *e, uint8_t (*key)[GROW_KEY],
		 size_t n)
{
	uint64_t own =
	    is_filled && pnn < HOMES ? (grow_options.records + HOMES - 1 - pnn) / HOMES : 0;
	size_t found = 0;

	for (; *at < own && found < n; ++*at) {
		uint32_t number = (uint32_t)*at * HOMES + pnn;

		if (header_of(pnn, number, &e[found].header) == 0)
			e[found].key = record_key(number, key[found]), found++;
	}
	/* Those of one bucket are told together, and there are few in each */
	for (; *at >= own && *at < own + BUCKETS && found + 64 < n; ++*at)
		for (const struct touched *t = table[*at - own]; t != NULL && found < n;
		     t = t->next)
			if (t->pnn == pnn && t->number % HOMES != pnn && t->header.rsn > 0) {
				e[found].header = t->header;
				e[found].key = record_key(t->number, key[found]);
				found++;
			}
	return found;
}
