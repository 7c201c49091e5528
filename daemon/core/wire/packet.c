/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * packet.c: what travels between two nodes. A header of 32 bytes
 *
 *   u32 length   u8 type   3 x 0   u32 generation   u32 0   u64 seq   u64 ack
 *
 * and the fields listed in packet.def. A packet that belongs to no generation has 0 there.
 */
#include <errno.h>
#include "wire.h"

static const uint8_t packet_of[] = {
#define PACKET(name, of, handler, fields) [PACKET_##name] = of,
#include "packet.def"
};

bool packet_is_of_generation(uint8_t type)
{
	return packet_of[type] != OF_NOTHING;
}

bool packet_is_of_database(uint8_t type)
{
	return packet_of[type] == OF_DATABASE;
}

/* Entries are checked as they are read */
static int fields_decode(struct cursor *c, struct packet *p)
{
	switch (p->type) {
#define U8(field)  || cursor_u8(c, &p->field)
#define U32(field) || cursor_u32(c, &p->field)
#define U64(field) || cursor_u64(c, &p->field)
#define KEY	   || cursor_block(c, CORE_MAX_KEY, &p->key)
#define DATA	   || cursor_block(c, CORE_MAX_RECORD, &p->data)
#define ENTRIES	   || cursor_bytes(c, c->left, &p->data)
#define PACKET(name, of, handler, fields)                                                          \
	case PACKET_##name:                                                                        \
		return 0 fields;
#include "packet.def"
	default:
		return 1;
	}
}

int packet_decode(struct slice raw, struct packet *p)
{
	struct cursor c = cursor_of(raw.p, raw.len);
	uint32_t len;

	memset(p, 0, sizeof(*p));
	p->raw = raw;
	if (cursor_u32(&c, &len) || cursor_u8(&c, &p->type) || cursor_skip(&c, 3) ||
	    cursor_u32(&c, &p->generation) || cursor_skip(&c, 4) || cursor_u64(&c, &p->seq) ||
	    cursor_u64(&c, &p->ack))
		return -EBADMSG;
	if (len != raw.len || (p->type != PACKET_ACK) != (p->seq != 0))
		return -EBADMSG;
	return fields_decode(&c, p) || cursor_end(&c) ? -EBADMSG : 0;
}

int packet_entry_next(struct cursor *c, struct packet_entry *e)
{
	return cursor_u64(c, &e->rsn) || cursor_u8(c, &e->flags) ||
		       cursor_block(c, CORE_MAX_KEY, &e->key)
		   ? -EBADMSG
		   : 0;
}

static void fields_encode(struct writer *w, const struct packet *p)
{
	switch (p->type) {
#define U8(field)  writer_u8(w, p->field);
#define U32(field) writer_u32(w, p->field);
#define U64(field) writer_u64(w, p->field);
#define KEY	   writer_block(w, p->key.p, p->key.len);
#define DATA	   writer_block(w, p->data.p, p->data.len);
#define ENTRIES	   writer_bytes(w, p->data.p, p->data.len);
#define PACKET(name, of, handler, fields)                                                          \
	case PACKET_##name:                                                                        \
		fields break;
#include "packet.def"
	}
}

static void packet_encode(const struct core *c, struct writer *w, const struct packet *p,
			  uint64_t seq, uint64_t ack)
{
	uint32_t len;

	writer_u32(w, 0);
	writer_u8(w, p->type);
	writer_zero(w, 3);
	writer_u32(w, packet_is_of_generation(p->type) ? c->active.generation : 0);
	writer_u32(w, 0);
	writer_u64(w, seq);
	writer_u64(w, ack);
	fields_encode(w, p);
	len = (uint32_t)w->len;
	memcpy(w->p, &len, sizeof(len));
}

void packet_encode_head(const struct core *c, struct writer *w, const struct packet *p,
			uint64_t seq, size_t entries_len)
{
	uint32_t len;

	packet_encode(c, w, p, seq, 0);
	len = (uint32_t)(w->len + entries_len);
	memcpy(w->p, &len, sizeof(len));
}

/* All fields of a packet, but for the bytes that KEY, DATA and ENTRIES lend */
#define FIELDS_SIZE 48
#define U8(field)   +1
#define U32(field)  +4
#define U64(field)  +8
#define KEY	    +4
#define DATA	    +4
#define ENTRIES	    +0
#define PACKET(name, of, handler, fields)                                                          \
	static_assert(0 fields <= FIELDS_SIZE, "the fields of " #name " fit");
#include "packet.def"

static size_t packet_size(const struct packet *p)
{
	return CORE_PACKET_HEADER + FIELDS_SIZE + p->key.len + p->data.len;
}

void packet_prepare(struct core *c, struct node *n, const struct packet *p, struct writer *w)
{
	struct session *s = &n->session;

	*w = session_begin(s, packet_size(p));
	packet_encode(c, w, p, p->type == PACKET_ACK ? 0 : s->next_seq++, s->received_seq);
}

/* To this node itself: a queue that is worked off at the end of the event, so that nothing
 * re-enters */
static void packet_loop(struct core *c, const struct packet *p)
{
	struct loop *l = &c->wire->loop;
	size_t need = packet_size(p);
	struct writer w;

	if (l->size - l->len < need) {
		l->size = (l->size + need) * 2;
		l->buf = core_realloc(l->buf, l->size);
	}
	w = writer_of(l->buf + l->len, need);
	packet_encode(c, &w, p, p->type == PACKET_ACK ? 0 : 1, 0);
	l->len += w.len;
}

void packet_send(struct core *c, struct pnn pnn, const struct packet *p)
{
	struct node *n = node_find(c, pnn);
	struct writer w;

	if (c->is_retired)
		return;
	if (node_is_self(c, pnn)) {
		packet_loop(c, p);
		return;
	}
	if (n == NULL || n->boot_id == 0 || !n->is_member ||
	    (n->is_shunned && packet_is_of_generation(p->type)))
		return; /* gone: the next generation asks again */
	packet_prepare(c, n, p, &w);
	session_commit(c, n, &w);
	if (p->type == PACKET_ACK || p->type == PACKET_PROBE || p->type == PACKET_ECHO ||
	    p->type == PACKET_ECHOED)
		c->count.upkeep_sent++;
}

void packet_ask_others(struct core *c, const struct packet *p, struct node_set *awaited)
{
	node_set_clear(awaited);
	for (size_t i = 0; i < c->active.n; i++) {
		if (node_is_self(c, c->active.inc[i].pnn))
			continue;
		node_set_add(awaited, c->active.inc[i].pnn);
		packet_send(c, c->active.inc[i].pnn, p);
	}
}

void packet_ask_all(struct core *c, const struct packet *p, struct node_set *awaited)
{
	packet_ask_others(c, p, awaited);
	node_set_add(awaited, c->self);
	packet_send(c, c->self, p);
}
