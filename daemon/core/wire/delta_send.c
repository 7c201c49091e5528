/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * delta_send.c: turns a session's large records into DELTAs (delta.h) on their way to the connection.
 *
 * Normally the connection takes its bytes straight from the session. From a large packet until the session has nothing
 * more to send, they are staged: copied to a buffer, a portion at a time, with DELTAs in place of large records. So
 * a record and the small packets around it still need only one write.
 */
#include <stdlib.h>
#include <zstd.h>
#include "delta.h"

#define PORTION_BYTES (128U << 10)
#define HEADER_BYTES  (CORE_PACKET_HEADER + 10) /* of a DELTA, with its fields */

void delta_stage(struct core *c, struct node *n, size_t plain)
{
	struct session *s = &n->session;

	if (s->is_staged)
		return;
	s->is_staged = true;
	delta_of(c, s)->plain = plain;
}

static uint8_t *stage_reserve(struct delta *d, size_t len)
{
	if (d->size - d->len < len) {
		d->size = d->len + len;
		d->buf = core_realloc(d->buf, d->size);
	}
	return d->buf + d->len;
}

/* Each peer gets an equal share. All senders do the same, which bounds a receiver's total too. */
static size_t delta_share_bytes(const struct core *c)
{
	return c->active.n > 3 ? c->config.delta.total_bytes / (c->active.n - 1)
			       : delta_peer_bytes(c);
}

/* The slot of that record, or else the one that was used least recently, emptied */
static size_t slot_choose(struct delta_slots *out, uint64_t hash)
{
	size_t oldest = 0;

	for (size_t i = 0; i < DELTA_SLOTS; i++) {
		if (out->slot[i].buf != NULL && out->slot[i].hash == hash)
			return i;
		if (out->slot[i].turn < out->slot[oldest].turn)
			oldest = i;
	}
	delta_slot_clear(out, oldest);
	return oldest;
}

/* Empties other slots until the chosen one may have len bytes; returns those that are in use */
static uint32_t slots_trim(struct delta_slots *out, size_t chosen, size_t len, size_t share)
{
	uint32_t kept = 0;

	while (out->bytes - out->slot[chosen].len + len > share) {
		size_t oldest = chosen;

		for (size_t i = 0; i < DELTA_SLOTS; i++)
			if (i != chosen && out->slot[i].buf != NULL &&
			    (oldest == chosen || out->slot[i].turn < out->slot[oldest].turn))
				oldest = i;
		delta_slot_clear(out, oldest);
	}
	for (size_t i = 0; i < DELTA_SLOTS; i++)
		kept |= (uint32_t)(out->slot[i].buf != NULL) << i;
	return kept;
}

static int log2_above(size_t n, int least)
{
	while (((size_t)1 << least) < n)
		least++;
	return least;
}

/* The difference's length; 0: it needs more than max bytes, or zstd has failed */
static size_t delta_pack(struct core *c, const struct delta_slot *base, struct slice raw,
			 uint8_t *to, size_t max)
{
	ZSTD_CCtx *z = c->wire->delta.packer;
	size_t len;

	if (z == NULL && (z = c->wire->delta.packer = ZSTD_createCCtx()) == NULL)
		return 0;
	/* The window has to span both. Of a prefix, zstd 1.5.4 indexes only 8 bytes for each entry of its hash table. */
	if (ZSTD_isError(ZSTD_CCtx_reset(z, ZSTD_reset_session_only)) ||
	    ZSTD_isError(ZSTD_CCtx_setParameter(z, ZSTD_c_compressionLevel, 1)) ||
	    ZSTD_isError(ZSTD_CCtx_setParameter(z, ZSTD_c_checksumFlag, 1)) ||
	    ZSTD_isError(
		ZSTD_CCtx_setParameter(z, ZSTD_c_windowLog, log2_above(base->len + raw.len, 10))) ||
	    ZSTD_isError(
		ZSTD_CCtx_setParameter(z, ZSTD_c_hashLog, log2_above(base->len / 8, 12))) ||
	    ZSTD_isError(ZSTD_CCtx_refPrefix(z, base->buf, base->len)))
		return 0;
	len = ZSTD_compress2(z, to, max, raw.p, raw.len);
	return ZSTD_isError(len) ? 0 : len;
}

/* Stages a DELTA for the record. True: it is complete; false: the record's packet has to follow. */
static bool delta_encode(struct core *c, struct delta *d, const struct packet *record)
{
	const struct slice raw = record->raw;
	const uint64_t hash = core_hash(record->db_id, record->key);
	struct packet p = { .type = PACKET_DELTA, .n = (uint32_t)raw.len };
	struct delta_slot *slot;
	struct writer w;
	size_t len = 0;

	if (core_now(c) >= d->out.used_ms + c->config.delta.idle_ms)
		delta_slots_clear(&d->out);
	d->out.used_ms = core_now(c);
	p.slot = (uint8_t)slot_choose(&d->out, hash);
	p.kept = slots_trim(&d->out, p.slot, raw.len, delta_share_bytes(c));
	slot = &d->out.slot[p.slot];
	if (slot->buf != NULL)
		len = delta_pack(c, slot, raw, stage_reserve(d, raw.len) + HEADER_BYTES,
				 raw.len - HEADER_BYTES);
	p.is_whole = len == 0;

	w = writer_of(stage_reserve(d, HEADER_BYTES), HEADER_BYTES);
	packet_encode_head(c, &w, &p, record->seq, p.is_whole ? raw.len : len);
	d->len += HEADER_BYTES + len;

	d->out.bytes = d->out.bytes - slot->len + raw.len;
	*slot = (struct delta_slot){ core_realloc(slot->buf, raw.len), raw.len, hash, ++d->turns };
	memcpy(slot->buf, raw.p, raw.len);
	if (p.is_whole)
		return false;
	c->count.deltas_out++;
	c->count.delta_bytes_saved += raw.len - HEADER_BYTES - len;
	return true;
}

/* Begins to stage the session's next packet */
static void stage_packet(struct core *c, struct session *s)
{
	const struct slice raw = session_next(s);
	struct packet p;

	s->delta->plain = raw.len;
	if (raw.len < c->config.delta.min_bytes || packet_decode(raw, &p) != 0 ||
	    !delta_is_for(p.type))
		return;
	if (raw.len > delta_share_bytes(c) || core_now(c) < s->whole_until_ms ||
	    !delta_encode(c, s->delta, &p)) {
		c->count.large_whole_out++;
		return;
	}
	s->delta->plain = 0;
	s->sent += raw.len;
}

size_t delta_output(struct core *c, struct node *n, struct slice run[2])
{
	struct session *s = &n->session;
	struct delta *d = s->delta;

	while (d->sent == 0 && d->len < PORTION_BYTES && s->sent < s->end) {
		size_t len = PORTION_BYTES - d->len;

		if (d->plain == 0) {
			stage_packet(c, s);
			continue;
		}
		len = d->plain < len ? d->plain : len;
		memcpy(stage_reserve(d, PORTION_BYTES - d->len), s->buf + s->sent, len);
		d->len += len;
		d->plain -= len;
		s->sent += len;
	}
	run[0] = slice_of(d->buf + d->sent, d->len - d->sent);
	return 1;
}

void delta_sent(struct session *s, size_t len)
{
	struct delta *d = s->delta;

	d->sent += len <= d->len - d->sent ? len : d->len - d->sent;
	if (d->sent < d->len)
		return;
	d->sent = d->len = 0;
	s->is_staged = s->sent < s->end;
	if (d->size > 2 * PORTION_BYTES) {
		free(d->buf);
		d->buf = NULL;
		d->size = 0;
	}
}

void delta_refused(struct core *c, struct pnn from, const struct packet *p)
{
	(void)p;
	c->node[from.v]->session.whole_until_ms = core_now(c) + 10ULL * c->config.delta.idle_ms;
}
