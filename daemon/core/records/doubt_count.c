/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * doubt_count.c: how many records may wait for the member in doubt; for status only. Each survivor counts the locations,
 * traces and stale records that point there, and its own records of which that member may have a read-only copy. It
 * sends the sum to all. A record may be counted twice, or may have moved on.
 */
#include "doubt.h"

#define BUCKETS_AT_ONCE 16384U
#define READ_MS		500U /* a client may hold one of the chains for ever */

static void doubt_count_records(struct core *c, uint32_t db_id, const struct core_traverse_entry *e,
				size_t n)
{
	struct doubt *d = c->records->doubt;

	for (size_t i = 0; i < n; i++) {
		struct cursor s = cursor_of(e[i].value.p, e[i].value.len);
		struct record_header h;

		if (cursor_u64(&s, &h.rsn) || cursor_u32(&s, &h.dmaster.v) || cursor_skip(&s, 4) ||
		    cursor_u32(&s, &h.flags))
			continue;
		if (node_is_self(c, h.dmaster))
			d->own_records += (h.flags & RECORD_IS_LENT) != 0;
		else if (pnn_equal(h.dmaster, d->lost))
			d->own_records += doubt_is_inherited(c, db_id, e[i].key);
	}
}

static void doubt_count_read_end(struct core *c, int status)
{
	(void)status;
	doubt_count_tick(c);
}

static const struct pass_reader doubt_reader = { .records = doubt_count_records,
						 .read_end = doubt_count_read_end };

void doubt_count_tick(struct core *c)
{
	const struct core_traverse_read r = { .dmaster = PNN_UNKNOWN, .with_empty = true };
	struct doubt *d = c->records->doubt;
	struct packet p = { .type = PACKET_DOUBT_COUNT };
	struct node_set others;

	if (d->bucket != SIZE_MAX) {
		d->bucket = location_count(c, d->lost, d->bucket, BUCKETS_AT_ONCE, &d->own_records);
		return;
	}
	if (pass_cancel(c, &d->pass))
		pass_avoid(&d->pass);
	while (!pass_is_at_end(c, &d->pass) && wipe_is_told(db_get(c, pass_db_id(c, &d->pass))))
		pass_skip_db(&d->pass); /* frozen until the next generation */
	if (!pass_is_at_end(c, &d->pass)) {
		pass_read(c, &d->pass, &doubt_reader, r, READ_MS);
		return;
	}
	p.n = d->own_records < UINT32_MAX ? (uint32_t)d->own_records : UINT32_MAX;
	packet_ask_others(c, &p, &others);
	doubt_count_packet(c, c->self, &p);
}

uint64_t doubt_count_deadline(const struct core *c)
{
	const struct doubt *d = c->records->doubt;

	if (!doubt_is_agreed(c) || c->is_frozen || c->is_recovering ||
	    node_set_has(&d->counted, c->self))
		return UINT64_MAX;
	return d->pass.due_ms;
}

void doubt_count_packet(struct core *c, struct pnn from, const struct packet *p)
{
	struct doubt *d = c->records->doubt;

	if (d == NULL || !node_set_add(&d->counted, from))
		return;
	d->records += p->n;
	c->ops->status_changed(c->world);
}

void doubt_count_db_closed(struct core *c, const struct db *db)
{
	struct doubt *d = c->records->doubt;

	(void)db;
	if (d == NULL)
		return;
	pass_cancel(c, &d->pass);
	pass_rewind(&d->pass);
	d->bucket = 0;
	d->own_records = 0;
}
