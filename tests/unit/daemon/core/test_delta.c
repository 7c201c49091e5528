/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * test_delta.c: large records as differences. Two cores are each other's node2. The sender's packets are of a past
 * generation, so the receiver drops them once it has restored them; its slots show what has arrived.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <cmocka.h>

#include <errno.h>
#include <stdlib.h>
#include <zstd.h>
#include "core_peer.h"
#include "daemon/core/wire/delta.h"

#define PEER	    pnn_of(1)
#define MIB	    (1U << 20)
#define TYPICAL	    120000U
#define OVERHEAD    (CORE_PACKET_HEADER + 10) /* of a DELTA */
#define GRANT_BYTES (CORE_PACKET_HEADER + 24 + 4)

static struct world sending, receiving;
static struct core *sender, *receiver;
static uint8_t record[17 * MIB], wire[sizeof(record) + MIB];

static struct session *session_of(struct core *c)
{
	return &c->node[1]->session;
}

static struct core *end_new(struct world *w)
{
	struct core *c = node_with_peer(w);

	session_reset(session_of(c));
	return c;
}

static int setup(void **state)
{
	(void)state;
	sender = end_new(&sending);
	receiver = end_new(&receiving);
	sender->active.generation = 0;
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	core_free(sender);
	core_free(receiver);
	return 0;
}

/* Bytes that zstd cannot shorten by themselves */
static void record_fill(size_t len)
{
	static uint64_t x = 1;

	for (size_t i = 0; i < len; i++) {
		x = x * 6364136223846793005U + 1442695040888963407U;
		record[i] = (uint8_t)(x >> 56);
	}
}

static void grant(uint32_t key, size_t len)
{
	const struct packet p = { .type = PACKET_GRANT,
				  .key = slice_of(&key, sizeof(key)),
				  .data = slice_of(record, len) };

	packet_send(sender, PEER, &p);
}

/* All that c has to send goes to wire, in pieces; its length */
static size_t drain(struct core *c)
{
	struct slice run[2];
	size_t len = 0;

	while (core_peer_output(c, PEER, run) > 0) {
		size_t piece = run[0].len < 50001 ? run[0].len : 50001;

		assert_true(piece > 0 && len + piece <= sizeof(wire));
		memcpy(wire + len, run[0].p, piece);
		core_peer_sent(c, PEER, piece);
		len += piece;
	}
	return len;
}

/* As core_peer_input() for the first packet in wire that is not taken */
static int feed(struct core *c, size_t len)
{
	uint32_t size;
	int rc = CORE_TAKEN;

	for (size_t at = 0; at < len && rc == CORE_TAKEN; at += size) {
		memcpy(&size, wire + at, sizeof(size));
		assert_true(at + size <= len);
		rc = core_peer_input(c, PEER, slice_of(wire + at, size));
	}
	return rc;
}

static bool has_arrived(size_t len)
{
	for (size_t i = 0; i < DELTA_SLOTS; i++) {
		const struct delta_slot *slot = &session_of(receiver)->delta->in.slot[i];

		if (slot->len == GRANT_BYTES + len &&
		    memcmp(slot->buf + GRANT_BYTES, record, len) == 0)
			return true;
	}
	return false;
}

/* What the record costs on the wire */
static size_t move(uint32_t key, size_t len)
{
	size_t cost;

	grant(key, len);
	cost = drain(sender);
	assert_int_equal(feed(receiver, cost), CORE_TAKEN);
	assert_int_equal(core_peer_received(receiver, PEER), session_of(sender)->next_seq - 1);
	session_acked(session_of(sender), session_of(sender)->next_seq - 1);
	return cost;
}

static void reconnect(void)
{
	core_peer_down(sender, PEER);
	core_peer_down(receiver, PEER);
	assert_null(session_of(sender)->delta);
	assert_null(session_of(receiver)->delta);
	assert_int_equal(
	    session_resume(sender, sender->node[1], core_peer_received(receiver, PEER)), 0);
	assert_int_equal(
	    session_resume(receiver, receiver->node[1], core_peer_received(sender, PEER)), 0);
	sender->node[1]->is_connected = receiver->node[1]->is_connected = true;
}

static void test_changes_cost_little(void **state)
{
	const size_t sizes[] = { 12000, TYPICAL, 3 * MIB, 15 * MIB };
	uint64_t saved = 0;

	(void)state;
	for (uint32_t key = 0; key < 4; key++) {
		size_t len = sizes[key], cost;

		record_fill(len);
		assert_int_equal(move(key, len), OVERHEAD + GRANT_BYTES + len);
		for (size_t i = 1; i <= 50; i++, len -= 130) {
			size_t at = (len - 130) / 51 * i;

			memmove(record + at, record + at + 130, len - at - 130);
		}
		cost = move(key, len);
		assert_in_range(cost, OVERHEAD, 4096);
		assert_true(has_arrived(len));
		saved += GRANT_BYTES + len - cost;
	}
	assert_int_equal(sender->count.deltas_out, 4);
	assert_int_equal(sender->count.large_whole_out, 4);
	assert_int_equal(sender->count.delta_bytes_saved, saved);
}

static void test_what_goes_as_it_is(void **state)
{
	const size_t small = 4095 - GRANT_BYTES;

	(void)state;
	for (int i = 0; i < 2; i++) {
		assert_int_equal(move(1, small), GRANT_BYTES + small);
		assert_null(session_of(sender)->delta);
	}
	for (int i = 0; i < 2; i++)
		assert_int_equal(move(1, 16 * MIB), GRANT_BYTES + 16 * MIB);
	assert_null(session_of(receiver)->delta);
}

static void test_new_content_goes_whole(void **state)
{
	(void)state;
	for (int i = 0; i < 2; i++) {
		record_fill(TYPICAL);
		assert_int_equal(move(1, TYPICAL), OVERHEAD + GRANT_BYTES + TYPICAL);
		assert_true(has_arrived(TYPICAL));
	}
	assert_true(move(1, TYPICAL) < 200);
}

/* A large record comes while the connection has taken half of a small one */
static void test_order_is_kept(void **state)
{
	struct slice run[2];
	uint8_t begun[40];
	size_t len;

	(void)state;
	record_fill(TYPICAL);
	grant(0, 10);
	assert_int_equal(core_peer_output(sender, PEER, run), 1);
	memcpy(begun, run[0].p, sizeof(begun));
	core_peer_sent(sender, PEER, sizeof(begun));
	for (uint32_t i = 0; i < 10; i++)
		grant(i % 2, i % 3 == 2 ? 10 : TYPICAL);
	len = drain(sender);
	memmove(wire + sizeof(begun), wire, len);
	memcpy(wire, begun, sizeof(begun));
	assert_int_equal(feed(receiver, sizeof(begun) + len), CORE_TAKEN);
	assert_int_equal(core_peer_received(receiver, PEER), 11);
	assert_int_equal(sender->count.deltas_out, 5);
	assert_false(session_of(sender)->is_staged);
}

static void test_held_is_offered_again(void **state)
{
	size_t len;

	(void)state;
	record_fill(TYPICAL);
	move(1, TYPICAL);
	memmove(record, record + 100, TYPICAL - 100);
	sender->active.generation = receiver->active.generation + 1;
	grant(1, TYPICAL);
	len = drain(sender);
	assert_int_equal(feed(receiver, len), CORE_HOLD);
	receiving.now += 600000;
	delta_tick(receiver);
	receiver->active.generation += 2;
	assert_int_equal(feed(receiver, len), CORE_TAKEN);
	assert_true(has_arrived(TYPICAL));
}

static void test_wrong_base_falls_back(void **state)
{
	const size_t whole = GRANT_BYTES + TYPICAL;

	(void)state;
	record_fill(TYPICAL);
	move(1, TYPICAL);
	session_of(receiver)->delta->in.slot[0].buf[TYPICAL / 2] ^= 1;
	grant(1, TYPICAL);
	assert_int_equal(feed(receiver, drain(sender)), -EBADMSG);
	assert_int_equal(core_peer_received(receiver, PEER), 1);
	assert_int_equal(receiver->count.deltas_refused, 1);

	reconnect();
	assert_int_equal(feed(receiver, drain(sender)), CORE_TAKEN);
	assert_true(has_arrived(TYPICAL));
	/* The receiver has asked for a pause */
	assert_int_equal(feed(sender, drain(receiver)), CORE_TAKEN);
	sending.now += 599999;
	assert_int_equal(move(1, TYPICAL), whole);
	sending.now += 1;
	assert_int_equal(move(1, TYPICAL), OVERHEAD + whole);
	assert_true(move(1, TYPICAL) < 200);
}

static void test_memory_is_bounded(void **state)
{
	const size_t members = sender->active.n;

	(void)state;
	for (uint32_t key = 1; key <= 40; key++) {
		move(key, 8000);
		move(0, 8000); /* the busy one stays */
	}
	assert_int_equal(sender->count.deltas_out, 39);
	assert_int_equal(session_of(receiver)->delta->in.bytes, DELTA_SLOTS * (GRANT_BYTES + 8000));
	for (uint32_t key = 1; key <= 6; key++)
		move(key, 5 * MIB);
	assert_in_range(session_of(receiver)->delta->in.bytes, 15 * MIB, 16 * MIB);

	sender->active.n = 33;
	for (uint32_t key = 1; key <= 20; key++)
		move(key, TYPICAL);
	sender->active.n = members;
	assert_in_range(session_of(sender)->delta->out.bytes, MIB - TYPICAL, MIB);
	assert_int_equal(session_of(receiver)->delta->in.bytes,
			 session_of(sender)->delta->out.bytes);
}

static void test_idle_memory_is_freed(void **state)
{
	(void)state;
	move(1, TYPICAL);
	sending.now += 59999;
	receiving.now += 119999;
	peers_tick(sender);
	peers_tick(receiver);
	assert_true(move(1, TYPICAL) < 200);
	/* Also if its tick is late, the sender does not count on the receiver's memory */
	sending.now += 60000;
	assert_true(move(1, TYPICAL) > TYPICAL);

	for (int i = 0; i < 2; i++) {
		struct core *c = i == 0 ? sender : receiver;
		struct world *w = c->world;
		const uint64_t end_ms = w->now + 180000;

		peers_tick(c);
		while (peers_deadline(c) <= end_ms) {
			w->now = peers_deadline(c) > w->now ? peers_deadline(c) : w->now;
			peers_tick(c);
		}
		assert_null(session_of(c)->delta);
		assert_null(c->wire->delta.packer);
		assert_null(c->wire->delta.unpacker);
		assert_null(c->wire->delta.spare);
		assert_int_equal(peers_deadline(c), UINT64_MAX);
	}
}

static int delta_inject(struct packet p)
{
	struct writer w = writer_of(wire, sizeof(wire));

	p.type = PACKET_DELTA;
	packet_encode_head(sender, &w, &p, 2, 0);
	return core_peer_input(receiver, PEER, slice_of(wire, w.len));
}

static struct slice frame_of(struct slice content, bool has_checksum)
{
	static uint8_t frame[4096];
	ZSTD_CCtx *z = ZSTD_createCCtx();
	size_t len;

	ZSTD_CCtx_setParameter(z, ZSTD_c_checksumFlag, has_checksum);
	len = ZSTD_compress2(z, frame, sizeof(frame), content.p, content.len);
	ZSTD_freeCCtx(z);
	assert_false(ZSTD_isError(len));
	return slice_of(frame, len);
}

static void test_hostile(void **state)
{
	struct packet good = { .kept = 1 }, p;
	struct slice next;

	(void)state;
	memset(record, 0, sizeof(record));
	move(1, TYPICAL);
	grant(1, TYPICAL);
	next = session_next(session_of(sender));
	good.n = (uint32_t)next.len;
#define REFUSED(change) assert_int_equal(delta_inject((p = good, change, p)), -EBADMSG)
	REFUSED(p.data = frame_of(next, false));
	REFUSED(p.data = frame_of(slice_of(record, sizeof(record)), true)); /* a bomb */
	REFUSED(p.data = frame_of(slice_of(record, next.len), true));	    /* no packet */
	good.data = frame_of(next, true);
	REFUSED(p.slot = DELTA_SLOTS);
	REFUSED(p.slot = 1);
	REFUSED(p.n = 0);
	REFUSED(p.n--);
	REFUSED(p.n++);
	REFUSED(p.n = UINT32_MAX);
	REFUSED(p.data.len--);
	REFUSED(p.data.len++);
	REFUSED(p.is_whole = true);
	receiver->config.delta.total_bytes = 2 * good.n - 2;
	REFUSED(p.kept = 1);
	receiver->config.delta.total_bytes = 2 * good.n;
	assert_int_equal(core_peer_received(receiver, PEER), 1);
	assert_int_equal(delta_inject(good), CORE_TAKEN);

	/* A DELTA in a DELTA */
	p = (struct packet){ .is_whole = true, .n = OVERHEAD + (uint32_t)good.data.len };
	p.data = slice_of(memcpy(record, wire, p.n), p.n);
	assert_int_equal(delta_inject(p), -EBADMSG);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
	const struct CMUnitTest tests[] = {
		TEST(test_changes_cost_little),
		TEST(test_what_goes_as_it_is),
		TEST(test_new_content_goes_whole),
		TEST(test_order_is_kept),
		TEST(test_held_is_offered_again),
		TEST(test_wrong_base_falls_back),
		TEST(test_memory_is_bounded),
		TEST(test_idle_memory_is_freed),
		TEST(test_hostile),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
