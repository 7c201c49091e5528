/* SPDX-License-Identifier: GPL-3.0-or-later */
/* delta_receive.c: restores the packet that a DELTA (delta.h) stands for. */
#include <errno.h>
#include <stdlib.h>
#include <zstd.h>
#include "delta.h"

#define FRAME_HAS_CHECKSUM 4 /* in the byte after the magic number: RFC 8878, 3.1.1.1.1 */

/* Whether this is exactly one frame, with a checksum. libzstd would also take several, and formats from before its
 * version 0.8. */
static bool frame_is_plain(struct slice frame)
{
	struct cursor c = cursor_of(frame.p, frame.len);
	uint32_t magic;
	uint8_t flags;

	return !cursor_le32(&c, &magic) && !cursor_u8(&c, &flags) && magic == ZSTD_MAGICNUMBER &&
	       (flags & FRAME_HAS_CHECKSUM) != 0 &&
	       ZSTD_findFrameCompressedSize(frame.p, frame.len) == frame.len;
}

/* Writes p->n bytes, and never more. NULL, or why it has failed. */
static const char *delta_unpack(struct core *c, const struct delta_slot *base,
				const struct packet *p, uint8_t *to)
{
	ZSTD_DCtx *z = c->wire->delta.unpacker;
	size_t rc;

	if (base->buf == NULL)
		return "the earlier record is no longer kept";
	if (!frame_is_plain(p->data))
		return "not a zstd frame with a checksum";
	if (z == NULL && (z = c->wire->delta.unpacker = ZSTD_createDCtx()) == NULL)
		return "out of memory";
	rc = ZSTD_DCtx_reset(z, ZSTD_reset_session_only);
	if (!ZSTD_isError(rc))
		rc = ZSTD_DCtx_refPrefix(z, base->buf, base->len);
	if (!ZSTD_isError(rc))
		rc = ZSTD_decompressDCtx(z, to, p->n, p->data.p, p->data.len);
	if (ZSTD_isError(rc))
		return ZSTD_getErrorName(rc);
	return rc == p->n ? NULL : "wrong length";
}

/* The next connection begins with this packet, whole. NO_DELTA keeps a lasting fault from ending that one too. */
static int delta_refuse(struct core *c, struct node *n, const char *why)
{
	const struct packet p = { .type = PACKET_NO_DELTA };

	c->count.deltas_refused++;
	core_log(c, CORE_LOG_WARNING,
		 "cannot restore a record from its difference: %s; reconnecting to get it whole; "
		 "check the network if this recurs | peer=%s",
		 why, node_label(c, n->pnn).text);
	packet_send(c, n->pnn, &p);
	return -EBADMSG;
}

/* Empties the slots that the sender has emptied; false: it wants this node to keep too much */
static bool slots_follow(struct core *c, struct delta_slots *in, const struct packet *p)
{
	in->used_ms = core_now(c);
	for (size_t i = 0; i < DELTA_SLOTS; i++)
		if (in->slot[i].buf != NULL && (p->kept >> i & 1) == 0)
			delta_slot_clear(in, i);
	return p->n <= delta_peer_bytes(c) - (in->bytes - in->slot[p->slot].len);
}

int delta_input(struct core *c, struct node *n, const struct packet *p)
{
	struct delta_slots *in = &delta_of(c, &n->session)->in;
	struct packet record;
	const char *why = NULL;
	uint8_t *buf;
	int rc;

	if (p->slot >= DELTA_SLOTS || p->n < CORE_PACKET_HEADER ||
	    (p->is_whole && p->data.len != p->n) || !slots_follow(c, in, p))
		return delta_refuse(c, n, "invalid slot or length");
	buf = c->wire->delta.spare = core_realloc(c->wire->delta.spare, p->n);
	if (p->is_whole)
		memcpy(buf, p->data.p, p->n);
	else
		why = delta_unpack(c, &in->slot[p->slot], p, buf);
	if (why == NULL && (packet_decode(slice_of(buf, p->n), &record) != 0 ||
			    !delta_is_for(record.type) || record.seq != p->seq))
		why = "not the packet of a record";
	if (why != NULL)
		return delta_refuse(c, n, why);

	/* A packet that is held comes again, and needs the slot as it is. One that is taken may end the connection. */
	rc = core_peer_input(c, n->pnn, record.raw);
	if (rc != CORE_TAKEN || n->session.delta == NULL)
		return rc;
	in = &n->session.delta->in;
	in->bytes = in->bytes - in->slot[p->slot].len + p->n;
	c->wire->delta.spare = in->slot[p->slot].buf;
	in->slot[p->slot] = (struct delta_slot){ .buf = buf, .len = p->n };
	return rc;
}
