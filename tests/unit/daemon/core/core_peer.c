/* SPDX-License-Identifier: GPL-3.0-or-later */
/* core_peer.c: see core_peer.h */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>
#include <cmocka.h>
#include "core_peer.h"
#include "lib/jenkins.h"

size_t peer_output(struct core *c, uint8_t *buf, size_t size)
{
	struct slice run[2];
	size_t n = core_peer_output(c, pnn_of(1), run), len = 0;

	for (size_t i = 0; i < n; i++) {
		assert_true(len + run[i].len <= size);
		memcpy(buf + len, run[i].p, run[i].len);
		len += run[i].len;
	}
	return len;
}

struct writer peer_packet(uint8_t *buf, size_t size, uint8_t type, uint32_t generation,
			  uint64_t seq)
{
	struct writer w = writer_of(buf, size);

	writer_u32(&w, 0);
	writer_u8(&w, type);
	writer_zero(&w, 3);
	writer_u32(&w, generation);
	writer_zero(&w, 4);
	writer_u64(&w, seq);
	writer_u64(&w, 0);
	return w;
}

int peer_input(struct core *c, struct writer *w)
{
	uint32_t len = (uint32_t)w->len;

	memcpy(w->p, &len, sizeof(len));
	return core_peer_input(c, pnn_of(1), slice_of(w->p, w->len));
}

int peer_say(struct core *c, struct packet p)
{
	uint8_t buf[512];
	struct writer out =
	    peer_packet(buf, sizeof(buf), p.type, core_generation(c),
			p.type == PACKET_ACK ? 0 : core_peer_received(c, pnn_of(1)) + 1);

	memcpy(buf + out.len - sizeof(p.ack), &p.ack, sizeof(p.ack));
	p.db_id = p.db_id != 0 ? p.db_id : jenkins_db_id("a.tdb");
	p.key = p.key.len != 0 ? p.key : slice_of("key", 3);
	switch (p.type) {
#define U8(field)  writer_u8(&out, p.field);
#define U32(field) writer_u32(&out, p.field);
#define U64(field) writer_u64(&out, p.field);
#define KEY	   writer_block(&out, p.key.p, p.key.len);
#define DATA	   writer_block(&out, p.data.p, p.data.len);
#define ENTRIES	   writer_bytes(&out, p.data.p, p.data.len);
#define PACKET(name, of, handler, fields)                                                          \
	case PACKET_##name:                                                                        \
		fields break;
#include "daemon/core/wire/packet.def"
	default:
		fail();
	}
	return peer_input(c, &out);
}

unsigned int peer_count_received(struct core *c, uint8_t type)
{
	static uint8_t out[65536];
	size_t len = peer_output(c, out, sizeof(out));
	unsigned int n = 0;
	struct packet p;

	core_peer_sent(c, pnn_of(1), len);
	for (size_t at = 0; at < len; at += p.raw.len) {
		uint32_t size;

		memcpy(&size, out + at, sizeof(size));
		assert_int_equal(packet_decode(slice_of(out + at, size), &p), 0);
		n += p.type == type;
	}
	return n;
}

void peer_multicast(struct core *c, const struct writer *m)
{
	uint8_t buf[1024]; /* node1 may use m's for its answer */

	assert_true(!m->failed && m->len <= sizeof(buf));
	memcpy(buf, m->p, m->len);
	core_multicast(c, both[1].pnn, both[1].pid, slice_of(buf, m->len));
}

struct core *node_joining(struct world *w)
{
	static struct states s;
	struct core *c = node_new(w, 2);

	assert_int_equal(core_db_found(c, "a.tdb", 0), 0);
	core_quorum(c, true, ring, two_nodes, 2);
	core_membership(c, both, 2, ring);
	states_of(&s, w, REASON_NONE);
	states_in(c, &s);
	return c;
}

void peer_keeps_out(struct core *c, enum reason why)
{
	struct writer m = mcast_view(c, MCAST_ACTIVATE, 32);

	writer_u32(&m, PEER_GENERATION);
	writer_u32(&m, 1);
	writer_u32(&m, both[1].pnn.v);
	writer_u64(&m, PEER_BOOT);
	writer_u32(&m, 1);
	writer_u32(&m, both[0].pnn.v);
	writer_u32(&m, why);
	peer_multicast(c, &m);
}

void peer_accepts(struct core *c)
{
	struct writer m = mcast_view(c, MCAST_ACCEPT, 4);

	writer_u32(&m, PEER_GENERATION);
	peer_multicast(c, &m);
}
