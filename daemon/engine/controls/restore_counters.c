/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * restore_counters.c: see restore_counters.h. Files and ACLs still carry the ids that were given out after a backup.
 * If Samba gave such an id out again, its new owner would get at them.
 */
#include "restore_counters.h"

#include <errno.h>
#include <string.h>
#include "daemon/engine/store/store.h"
#include "lib/payload.h"
#include "lib/protocol.h"

static const struct {
	const char *key, *role;
} meanings[] = {
#define MEANING(kind, key, evidence, role, ...) { key, #role },
#include "lib/meaning.def"
};
enum { MEANINGS = sizeof(meanings) / sizeof(meanings[0]) };

struct counter {
	struct slice key;
	uint32_t value;
	bool is_superseded; /* by the backup's */
};

/* Samba stores it little endian (dbwrap_store_uint32_bystring()) */
static bool counter_decode(struct cursor c, uint32_t *value)
{
	return cursor_le32(&c, value) == 0 && cursor_end(&c) == 0;
}

/* -ENOENT: the database has no such counter */
static int counter_read(struct engine *e, uint32_t db_id, struct counter *counter)
{
	struct record_header header;
	struct slice data;
	int rc = store_trylock(e, db_id, counter->key);

	if (rc != 0)
		return rc;
	rc = store_get(e, db_id, counter->key, &header, &data);
	if (rc == 0 && !counter_decode(cursor_of(data.p, data.len), &counter->value))
		rc = -ENOENT;
	store_unlock(e, db_id, counter->key);
	return rc;
}

static int counters_read(struct engine *e, uint32_t db_id, struct counter *live, size_t *n)
{
	for (size_t i = 0; i < MEANINGS; i++) {
		int rc;

		if (strcmp(meanings[i].role, "COUNTER") != 0)
			continue;
		live[*n] = (struct counter){ .key = slice_of(meanings[i].key,
							     strlen(meanings[i].key) + 1) };
		rc = counter_read(e, db_id, &live[*n]);
		if (rc != 0 && rc != -ENOENT)
			return rc;
		*n += rc == 0;
	}
	return 0;
}

/* Returns whether the backup's record is restored. If it is a counter, it then supersedes the live one. */
static bool record_admit(const struct ctdb_rec_data *r, struct counter *live, size_t n)
{
	for (struct counter *counter = live; counter < live + n; counter++) {
		struct cursor c = cursor_of(r->data.p, r->data.len);
		uint32_t value;

		if (!slice_equal(r->key, counter->key))
			continue;
		if (cursor_skip(&c, CTDB_RECORD_HEADER_SIZE) != 0 || !counter_decode(c, &value) ||
		    value < counter->value)
			return false;
		counter->is_superseded = true;
	}
	return true;
}

static void counter_encode(struct writer *w, const struct counter *counter)
{
	uint8_t data[CTDB_RECORD_HEADER_SIZE + sizeof(uint32_t)];
	struct writer one = writer_of(data, sizeof(data));

	ctdb_record_header_encode(&one, &(struct ctdb_record_header){ .rsn = 1 });
	writer_le32(&one, counter->value);
	ctdb_rec_data_encode(
	    w, &(struct ctdb_rec_data){ .key = counter->key, .data = slice_of(data, one.len) });
}

int restore_counters_merge(struct engine *e, const struct core_restore *x, struct writer *w,
			   uint32_t *count)
{
	struct cursor c = cursor_of(x->records, x->len);
	struct counter live[MEANINGS];
	size_t n = 0;
	const int rc = counters_read(e, x->db_id, live, &n);

	if (rc != 0)
		return rc;
	*count = 0;
	for (uint32_t i = 0; i < x->count; i++) {
		struct ctdb_rec_data r;

		if (ctdb_rec_data_decode(&c, &r) != 0)
			return -EBADMSG;
		if (record_admit(&r, live, n)) {
			ctdb_rec_data_encode(w, &r);
			++*count;
		}
	}
	for (size_t i = 0; i < n; i++) {
		if (!live[i].is_superseded) {
			counter_encode(w, &live[i]);
			++*count;
		}
	}
	return w->failed ? -EMSGSIZE : 0;
}
