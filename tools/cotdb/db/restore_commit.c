/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * restore_commit.c: stores what a restore has planned (restore_commit.h).
 *
 * What fits into one commit is on all nodes, or on none. More than that goes in parts, under one lock, so that nobody
 * else commits between them. The first part has a record that says that the database is partial (CONTENT_PARTIAL), the
 * last one deletes it: an interruption leaves a database that is marked as partial, and the next restore completes it.
 *
 * A wipe may be too large for one commit. Then only the changes are stored, without the wipe. Empty records do less harm
 * than a database that lacks most mappings for a while.
 */
#include "restore_commit.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include "lib/payload.h"
#include "lib/protocol.h"

#define PART_BYTES (16U << 20)
/* libtdb saves some pages for each record that a commit changes, and a file near its limit has little space for them */
#define LARGE_BYTES	 (1U << 30)
#define LARGE_PART_STEPS 4000U

static size_t step_bytes(const struct plan_step *s)
{
	struct ctdb_rec_data r = { .key = s->key, .data = s->value };

	return ctdb_rec_data_size(&r) + CTDB_RECORD_HEADER_SIZE;
}

static int partial_store(struct restore_commit *c, const char *source)
{
	struct cotdb_key key = { CONTENT_PARTIAL, sizeof(CONTENT_PARTIAL) };

	return cotdb_transaction_store(c->transaction, key, source, strlen(source));
}

static int commit(struct restore_commit *c)
{
	int rc = cotdb_transaction_commit(c->transaction, &c->reply);

	c->is_unknown = rc != 0 && rc != -EREMOTEIO && rc != -EMSGSIZE && rc != -ENOMEM;
	return rc;
}

/* Commits the steps so far, when more are to follow */
static int part_commit(struct restore_commit *c, size_t done)
{
	int rc = partial_store(c, c->source);

	if (rc == 0)
		rc = commit(c);
	if (rc != 0)
		return rc;
	c->is_partial = true;
	c->done = done;
	c->progress(c->arg, done);
	return 0;
}

static size_t steps_bytes(const struct plan *p)
{
	size_t bytes = 0;

	for (size_t i = 0; i < p->n; i++)
		bytes += step_bytes(&p->step[i]);
	return bytes;
}

static int steps_commit(struct restore_commit *c, const struct plan *p)
{
	bool ends_partial = c->makes_whole || c->is_repeat || !c->is_partial;
	bool is_large = p->bytes_now > LARGE_BYTES || (p->bytes > LARGE_BYTES && p->added < p->n);
	size_t most_steps = is_large ? LARGE_PART_STEPS : SIZE_MAX;
	size_t most = steps_bytes(p), part = 0;
	int rc = 0;

	if (p->wipes && most <= RESTORE_WIPE_BYTES)
		most = most_steps = SIZE_MAX;
	else
		most = most > RESTORE_COMMIT_BYTES ? PART_BYTES : RESTORE_COMMIT_BYTES;
	if (p->wipes) {
		cotdb_transaction_wipe(c->transaction);
		c->is_partial = !ends_partial;
		rc = c->is_partial ? partial_store(c, c->source) : 0;
	}
	for (size_t i = 0; i < p->n && rc == 0; i++) {
		const struct plan_step *s = &p->step[i];

		if (part > 0 && (part + step_bytes(s) > most || i - c->done == most_steps)) {
			rc = part_commit(c, i);
			part = 0;
		}
		if (rc == 0)
			rc = cotdb_transaction_store(c->transaction,
						     (struct cotdb_key){ s->key.p, s->key.len },
						     s->value.p, s->value.len);
		part += step_bytes(s);
	}
	if (rc == 0 && c->is_partial && ends_partial)
		rc = partial_store(c, "");
	if (rc == 0)
		rc = commit(c);
	if (rc == 0)
		c->done = p->n;
	return rc;
}

static void plan_keep_empty(struct plan *p)
{
	size_t n = 0;

	for (size_t i = 0; i < p->n; i++)
		if (!p->step[i].is_for_wipe)
			p->step[n++] = p->step[i];
	p->n = n;
	p->wipes = false;
	p->leaves_empty = true;
}

int restore_commit(struct restore_commit *c, struct plan *p)
{
	/* After an interrupted wipe, only a restore of all records could finish the job */
	if (p->wipes && !c->makes_whole && steps_bytes(p) > RESTORE_WIPE_BYTES)
		plan_keep_empty(p);
	return steps_commit(c, p);
}

int restore_encode_whole(const struct content *c, uint32_t db_id, struct writer *w)
{
	struct ctdb_rec_buffer b = { .db_id = db_id, .count = (uint32_t)c->n + 1 };
	struct ctdb_record_header header = { .rsn = 1 };
	uint8_t *value = malloc(CTDB_RECORD_HEADER_SIZE + w->size);

	if (value == NULL)
		return -ENOMEM;
	ctdb_rec_buffer_encode(w, &b);
	for (size_t i = 0; i <= c->n; i++) {
		struct slice key = slice_of(CONTENT_SEQUENCE, sizeof(CONTENT_SEQUENCE));
		struct slice body = slice_of(&c->seqnum, sizeof(c->seqnum));
		struct writer one = writer_of(value, CTDB_RECORD_HEADER_SIZE + w->size);

		if (i < c->n) {
			key = c->record[i].key;
			body = c->record[i].value;
		}
		ctdb_record_header_encode(&one, &header);
		writer_bytes(&one, body.p, body.len);
		ctdb_rec_data_encode(
		    w, &(struct ctdb_rec_data){ .key = key, .data = slice_of(value, one.len) });
	}
	free(value);
	return w->failed ? -EMSGSIZE : 0;
}
