/* SPDX-License-Identifier: GPL-3.0-or-later */
/* store_scan.h: what libtdb does not offer, read straight from the file of a volatile database */
#ifndef COTDB_STORE_SCAN_H
#define COTDB_STORE_SCAN_H

#include "store.h"

/* All zero at first */
struct store_scan {
	uint32_t next_chain;
	const uint8_t *map; /* NULL: none */
	size_t map_bytes;
	ino_t ino;
};

/* A client may be writing the record: it is a hint, to be checked under the lock. Everything is lent until return. */
typedef void store_scan_each(void *arg, uint32_t db_id, struct slice key,
			     const struct record_header *h, struct slice body);

/* Continues the scan of the database of that name, if there is one, until its end or for about that long. It takes no
 * lock. */
void store_scan(struct engine *e, const char *name, struct store_scan *scan, uint64_t limit_us,
		store_scan_each *each, void *arg);
/* The same for one record, if it is there. The scan only lends its mapping, and keeps its place. */
void store_peek(struct engine *e, uint32_t db_id, struct slice key, struct store_scan *scan,
		store_scan_each *each, void *arg);
void store_scan_end(struct store_scan *scan);

/* With the key's chain locked: copies the bytes behind a record, which may be left from a longer value of it. Returns
 * how many. Only those beyond the first STORE_BODY_ROOM of the body may be left from another record. */
size_t store_behind(struct engine *e, uint32_t db_id, struct slice key, uint8_t *bytes,
		    size_t size);

#endif
