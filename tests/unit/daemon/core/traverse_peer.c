/* SPDX-License-Identifier: GPL-3.0-or-later */
/* traverse_peer.c: the other node of test_traverse.c, packet by packet */
#include "traverse_peer.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <cmocka.h>

const char header[RECORD_HEADER_SIZE + 5] = "................dmas....body";

uint32_t u32_at(const uint8_t *p)
{
	uint32_t v;

	memcpy(&v, p, sizeof(v));
	return v;
}

uint32_t db_of(struct core *c)
{
	return call_of(c, "k").db_id;
}

uint64_t number_of(struct core *c)
{
	return core_peer_received(c, pnn_of(1)) + 1;
}

struct writer packet_of(struct core *c, uint8_t *buf, size_t size, uint8_t type, uint64_t ticket,
			uint32_t round)
{
	struct writer w = writer_of(buf, size);

	writer_u32(&w, 0);
	writer_u8(&w, type);
	writer_zero(&w, 3);
	writer_u32(&w, core_generation(c));
	writer_zero(&w, 4);
	writer_u64(&w, number_of(c));
	writer_u64(&w, 0);
	writer_u32(&w, db_of(c));
	writer_u64(&w, ticket);
	writer_u32(&w, round);
	return w;
}

void input(struct core *c, struct writer *w)
{
	uint32_t len = (uint32_t)w->len;

	memcpy(w->p, &len, sizeof(len));
	assert_int_equal(core_peer_input(c, pnn_of(1), slice_of(w->p, w->len)), CORE_TAKEN);
}

void peer_sends_u32_u8(struct core *c, uint8_t type, uint64_t ticket, uint32_t round,
		       uint32_t chain, uint8_t mode)
{
	uint8_t buf[128];
	struct writer w = packet_of(c, buf, sizeof(buf), type, ticket, round);

	writer_u32(&w, chain);
	writer_u8(&w, mode);
	input(c, &w);
}

void peer_sends_record(struct core *c, uint64_t ticket, uint32_t round, const char *key,
		       size_t value_len)
{
	uint8_t buf[256];
	struct writer w = packet_of(c, buf, sizeof(buf), PACKET_TRAVERSE_RECORDS, ticket, round);

	writer_u32(&w, 1);
	writer_block(&w, key, strlen(key));
	writer_block(&w, header, value_len);
	input(c, &w);
}

bool peer_gets(struct core *c, uint8_t type, struct packet *p)
{
	static uint8_t out[1 << 20];
	struct slice run[2];
	bool is_found = false;
	struct packet one;
	uint32_t len;

	if (core_peer_output(c, pnn_of(1), run) == 0)
		return false;
	assert_true(run[0].len <= sizeof(out));
	memcpy(out, run[0].p, run[0].len);
	for (size_t at = 0; at < run[0].len; at += len) {
		len = u32_at(out + at);
		assert_int_equal(packet_decode(slice_of(out + at, len), &one), 0);
		if (one.type == type) {
			*p = one;
			is_found = true;
		}
	}
	core_peer_sent(c, pnn_of(1), run[0].len);
	return is_found;
}
