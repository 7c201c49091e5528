/* SPDX-License-Identifier: GPL-3.0-or-later */
/* versions.c: see versions.h */
#include "versions.h"

#include <errno.h>
#include <glob.h>
#include <stdlib.h>
#include <string.h>
#include "daemon/files/checksum.h"
#include "daemon/files/repair.h"

enum { KEYS = 2, VALUE_BYTES = 3000 };

struct core_change change_to(uint64_t version, bool is_whole)
{
	static uint8_t buf[(KEYS + 1) * (VALUE_BYTES + 100)], value[VALUE_BYTES];
	struct writer w = writer_of(buf, sizeof(buf));
	struct ctdb_rec_data r = { .data = slice_of(value, sizeof(value)) };

	memcpy(value + RECORD_HEADER_SIZE, &version, sizeof(version));
	ctdb_rec_buffer_encode(&w, &(struct ctdb_rec_buffer){ 1, KEYS + 1 });
	for (uint32_t key = 0; key < KEYS; key++) {
		r.key = slice_of(&key, sizeof(key));
		ctdb_rec_data_encode(&w, &r);
	}
	r.key = records_sequence_key();
	r.data.len = SEQUENCE_BYTES;
	ctdb_rec_data_encode(&w, &r);
	return (struct core_change){ 1, 1, slice_of(buf, w.len), is_whole, true };
}

static int version_of(const char *path)
{
	struct tdb_context *t = repair_open(path);
	uint64_t version, sum;
	bool is_good;

	if (t == NULL)
		return errno == ENOENT ? NONE : DAMAGED;
	version = records_name(t).seq;
	is_good = checksum_is_stored(t, &sum) && checksum_verify(t, &sum) == 0;
	for (uint32_t key = 0; key < KEYS; key++) {
		TDB_DATA value = tdb_fetch(t, records_data(slice_of(&key, sizeof(key))));

		is_good &= value.dsize == VALUE_BYTES &&
			   memcmp(value.dptr + RECORD_HEADER_SIZE, &version, sizeof(version)) == 0;
		free(value.dptr);
	}
	(void)tdb_close(t);
	return is_good ? (int)version : DAMAGED;
}

bool has(const char *pattern, int version)
{
	bool is_found = false;
	glob_t g = { 0 };

	(void)glob(pattern, 0, NULL, &g);
	for (size_t i = 0; i < g.gl_pathc; i++)
		is_found |= version_of(g.gl_pathv[i]) == version;
	globfree(&g);
	return is_found;
}
