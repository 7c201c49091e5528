/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * test_session.c: the session of one node with a peer that sends anything: what is sent again after a loss,
 * taken once, held, or refused, and how much may be queued
 */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <cmocka.h>
#include "core_peer.h"
#include "tests/unit/host_order.h"

static void test_session_resumes(void **state)
{
	struct world w;
	struct core *c = node_with_peer(&w);
	uint8_t first[65536], again[65536];
	size_t len, rest;

	(void)state;
	core_message(c, 1, 7, slice_of("one", 3));
	core_message(c, 1, 7, slice_of("two", 3));
	len = peer_output(c, first, sizeof(first));
	core_peer_sent(c, pnn_of(1), len - 5); /* the last packet is cut in two */
	core_peer_down(c, pnn_of(1));
	assert_int_equal(peer_output(c, again, sizeof(again)), 0);
	/* the peer took nothing: all comes again, from a packet's start */
	assert_int_equal(core_peer_up(c, pnn_of(1), PEER_BOOT, 0), 0);
	assert_int_equal(peer_output(c, again, sizeof(again)), len);
	assert_memory_equal(first, again, len);
	/* it took the first one: the rest comes */
	core_peer_down(c, pnn_of(1));
	assert_int_equal(core_peer_up(c, pnn_of(1), PEER_BOOT, 1), 0);
	rest = peer_output(c, again, sizeof(again));
	assert_true(rest < len);
	assert_memory_equal(first + (len - rest), again, rest);
	/* it claims what was never sent, or forgets what it had; or it is another run */
	core_peer_down(c, pnn_of(1));
	assert_int_equal(core_peer_up(c, pnn_of(1), PEER_BOOT, 1000), -EPROTO);
	assert_int_equal(core_peer_up(c, pnn_of(1), PEER_BOOT, 0), -EPROTO);
	assert_int_equal(core_peer_up(c, pnn_of(1), 78, 1), -ESTALE);
	core_free(c);
}

/* The peer is always some packets behind, so the queue is never empty: its front has to be used again */
static void test_queue_stays_small(void **state)
{
	enum { BEHIND = 5 };
	static uint8_t buf[2 << 20];
	struct world w;
	struct core *c = node_with_peer(&w);
	const struct session *s = &c->node[1]->session;
	struct packet p;

	(void)state;
	(void)peer_count_received(c, 0);
	for (uint64_t i = 0; i < 1000; i++) {
		core_message(c, 1, i, slice_of(buf, 1000));
		assert_int_equal(peer_count_received(c, PACKET_MESSAGE), 1);
		if (i >= BEHIND)
			peer_say(c, (struct packet){ .ack = s->next_seq - 1 - BEHIND,
						     .type = PACKET_ACK });
	}
	assert_in_range(s->size, 1, 65536);
	core_peer_down(c, pnn_of(1));
	assert_int_equal(core_peer_up(c, pnn_of(1), PEER_BOOT, s->next_seq - 2), 0);
	assert_int_equal(packet_decode(slice_of(buf, peer_output(c, buf, sizeof(buf))), &p), 0);
	assert_int_equal(p.srvid, 999);
	(void)peer_count_received(c, 0);

	/* A large packet stays until all of it is sent, whatever the peer says. Then its memory is freed. */
	core_message(c, 1, 7, slice_of(buf, sizeof(buf)));
	core_peer_sent(c, pnn_of(1), 100);
	peer_say(c, (struct packet){ .type = PACKET_ACK, .ack = s->next_seq - 1 });
	assert_int_equal(s->sent - s->acked, 100);
	core_peer_sent(c, pnn_of(1), s->end - s->sent);
	core_message(c, 1, 7, slice_of(buf, 1));
	(void)peer_count_received(c, 0);
	peer_say(c, (struct packet){ .type = PACKET_ACK, .ack = s->next_seq - 1 });
	assert_int_equal(s->size, 0);
	core_free(c);
}

/* No time passes here */
static void test_much_is_acknowledged_at_once(void **state)
{
	static const uint8_t data[400];
	const struct packet p = { .type = PACKET_MESSAGE, .data = slice_of(data, sizeof(data)) };
	struct world w;
	struct core *c = node_with_peer(&w);

	(void)state;
	for (size_t i = 0; i < (256 << 10) / sizeof(data); i++)
		assert_int_equal(peer_say(c, p), CORE_TAKEN);
	assert_int_equal(peer_count_received(c, PACKET_ACK), 1);
	core_free(c);
}

/* Nobody acknowledges an ACK: while all packets go the other way, none is kept */
static void test_session_one_way(void **state)
{
	struct world w;
	struct core *c = node_with_peer(&w);
	const struct session *s = &c->node[1]->session;
	uint8_t buf[65536];
	struct packet ack = { .type = PACKET_ACK };
	size_t len = peer_output(c, buf, sizeof(buf));

	(void)state;
	core_peer_sent(c, pnn_of(1), len);
	core_peer_down(c, pnn_of(1));
	assert_int_equal(core_peer_up(c, pnn_of(1), PEER_BOOT, s->next_seq - 1), 0);
	for (int i = 0; i < 10000; i++) {
		packet_send(c, pnn_of(1), &ack);
		len = peer_output(c, buf, sizeof(buf));
		assert_int_equal(len, 32);
		core_peer_sent(c, pnn_of(1), len - 5); /* in two pieces */
		core_peer_sent(c, pnn_of(1), 5);
	}
	assert_int_equal(s->end - s->acked, 0);
	core_free(c);
}

/* A joiner that was never active may go and come back as the same incarnation, and its session with
 * it, though there was a new generation meanwhile */
static void test_session_of_joiner(void **state)
{
	struct world w;
	struct core *c = node_alone(&w);
	struct core_member self = { .pnn = { 0 }, .pid = 1 };
	uint8_t buf[65536];

	(void)state;
	peer_joins(&w, REASON_TOPOLOGY);
	assert_int_equal(core_peer_up(c, pnn_of(1), PEER_BOOT, 0), 0);
	core_message(c, 1, 7, slice_of("one", 3));
	core_peer_sent(c, pnn_of(1), peer_output(c, buf, sizeof(buf)));
	core_peer_down(c, pnn_of(1));
	core_membership(c, &self, 1, ring);
	core_multicast(c, pnn_of(0), 1, slice_of(w.sent, w.sent_len)); /* STATE */
	plan_in(&w, 1);
	peer_joins(&w, REASON_NONE);
	assert_int_equal(core_peer_up(c, pnn_of(1), PEER_BOOT, 1), 0);
	core_free(c);
}

/* A peer is not told of more records than it works off soon: what a client waits for is behind them */
static void test_sweep_waits_for_peer(void **state)
{
	struct world w;
	struct core *c = node_with_peer(&w);
	struct core_call call = call_of(c, "k");
	struct session *s = &c->node[1]->session;
	uint8_t buf[64];
	struct writer p;
	struct slice run[2];
	uint32_t n = 0;
	int rc = 0;

	(void)state;
	c->records->is_swept = false;
	while (rc == 0) {
		char key[96];
		struct core_sweep_entry e = { .header = { .rsn = 1 } };

		e.key = slice_of(key, (size_t)snprintf(key, sizeof(key), "%090u", n++));
		rc = core_sweep_batch(c, call.db_id, c->active.generation, &e, 1);
		assert_true(n < 50000);
	}
	assert_in_range(s->end - s->acked, 512 * 1024, 600 * 1024);
	assert_true(core_sweep_is_ahead(c));
	/* who is out of reach does not keep the others from theirs */
	c->node[1]->is_connected = false;
	assert_false(core_sweep_is_ahead(c));
	c->node[1]->is_connected = true;
	/* written is not taken */
	while (core_peer_output(c, pnn_of(1), run) > 0)
		core_peer_sent(c, pnn_of(1), run[0].len);
	assert_true(core_sweep_is_ahead(c));
	p = writer_of(buf, sizeof(buf));
	writer_u32(&p, 0);
	writer_u8(&p, PACKET_ACK);
	writer_zero(&p, 3 + 4 + 4);
	writer_u64(&p, 0);
	writer_u64(&p, s->next_seq - 1);
	assert_int_equal(peer_input(c, &p), CORE_TAKEN);
	assert_false(core_sweep_is_ahead(c));
	core_free(c);
}

static void test_duplicates_and_gaps(void **state)
{
	struct world w;
	struct core *c = node_with_peer(&w);
	uint8_t buf[256];
	struct writer p;

	(void)state;
	core_register(c, 1, 7);
	p = peer_packet(buf, sizeof(buf), PACKET_MESSAGE, 0, 1);
	writer_u64(&p, 7);
	writer_block(&p, "x", 1);
	assert_int_equal(peer_input(c, &p), CORE_TAKEN);
	assert_int_equal(w.messages, 1);
	assert_int_equal(peer_input(c, &p), CORE_TAKEN); /* the same number: had already */
	assert_int_equal(w.messages, 1);
	buf[16 + LOW_U64] = 3;
	assert_int_equal(peer_input(c, &p), -EBADMSG); /* 2 is missing */
	assert_int_equal(core_peer_received(c, pnn_of(1)), 1);
	core_free(c);
}

static void test_generations(void **state)
{
	struct world w;
	struct core *c = node_with_peer(&w);
	struct core_call call = call_of(c, "k");
	uint8_t buf[256];
	struct writer p;
	struct core_status s;

	(void)state;
	core_status(c, &s);
	for (int i = 0; i < 3; i++) {
		/* older: taken and dropped; newer: held; this one: the record is ours */
		uint32_t generation = s.generation + (uint32_t)(i == 2 ? 0 : i == 0 ? -1 : 1);

		p = peer_packet(buf, sizeof(buf), PACKET_GRANT, generation, i == 0 ? 1 : 2);
		writer_u32(&p, call.db_id);
		writer_u64(&p, 9);
		writer_u32(&p, 0);
		writer_block(&p, call.key.p, call.key.len);
		writer_block(&p, "body", 4);
		assert_int_equal(peer_input(c, &p), i == 1 ? CORE_HOLD : CORE_TAKEN);
		assert_int_equal(w.has_record, i == 2);
	}
	assert_int_equal(w.header.rsn, 9);
	assert_int_equal(w.header.dmaster.v, 0);
	/* of a database that is not attached here yet: held */
	p = peer_packet(buf, sizeof(buf), PACKET_LOCATION, s.generation, 3);
	writer_u32(&p, call.db_id + 1);
	writer_u32(&p, 1);
	writer_u64(&p, 9);
	writer_block(&p, "k", 1);
	assert_int_equal(peer_input(c, &p), CORE_HOLD);
	core_free(c);
}

/* Who fills the queue to a member is told, while it is long and the member is there */
static void test_forward_is_congested(void **state)
{
	static const uint8_t data[1 << 20];
	struct world w;
	struct core *c = node_with_peer(&w);
	unsigned int n = 0;
	struct slice run[2];

	(void)state;
	assert_int_equal(core_forward(c, pnn_of(2), slice_of(data, 1)), -EHOSTUNREACH);
	assert_false(core_is_peer_congested(c, pnn_of(1)));
	assert_false(core_is_peer_congested(c, pnn_of(CORE_MAX_NODES)));
	while (n < 64 && core_forward(c, pnn_of(1), slice_of(data, sizeof(data))) == 0)
		n++;
	assert_in_range(n, 1, 16);
	assert_true(core_is_peer_congested(c, pnn_of(1)));
	assert_int_equal(core_peer_up(c, pnn_of(1), PEER_BOOT, 0), 0);
	while (core_peer_output(c, pnn_of(1), run) > 0)
		core_peer_sent(c, pnn_of(1), run[0].len);
	assert_false(core_is_peer_congested(c, pnn_of(1)));
	assert_int_equal(core_forward(c, pnn_of(1), slice_of(data, 1)), 0);
	core_free(c);
}

static void test_hostile_peer(void **state)
{
	struct world w;
	struct core *c = node_with_peer(&w);
	uint8_t buf[512];
	uint32_t seed = 7;
	struct core_status s;

	(void)state;
	core_status(c, &s);
	for (unsigned int i = 0; i < 50000 && w.retired == 0; i++) {
		struct writer p = peer_packet(buf, sizeof(buf), (uint8_t)(i % (PACKET_TYPES + 2)),
					      s.generation, core_peer_received(c, pnn_of(1)) + 1);
		size_t len = (seed >> 10) % 200;

		for (size_t k = 0; k < len; k++) {
			seed = seed * 1664525 + 1013904223;
			writer_u8(&p, (uint8_t)(k % 4 == 3 ? 0 : seed >> 24));
		}
		peer_input(c, &p);
	}
	assert_int_equal(peer_input(c, &(struct writer){ .p = buf, .len = 8, .size = 8 }),
			 -EBADMSG);
	core_free(c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_session_resumes),
		cmocka_unit_test(test_queue_stays_small),
		cmocka_unit_test(test_much_is_acknowledged_at_once),
		cmocka_unit_test(test_session_one_way),
		cmocka_unit_test(test_session_of_joiner),
		cmocka_unit_test(test_sweep_waits_for_peer),
		cmocka_unit_test(test_duplicates_and_gaps),
		cmocka_unit_test(test_generations),
		cmocka_unit_test(test_forward_is_congested),
		cmocka_unit_test(test_hostile_peer),
	};

	return cmocka_run_group_tests_name("session", tests, NULL, NULL);
}
