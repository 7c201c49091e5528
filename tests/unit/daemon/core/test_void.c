/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_void.c: what the simulator does not show of R12: its cost, its bounds and bad input */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <cmocka.h>
#include "core_peer.h"
#include "daemon/core/records/record.h"
#include "lib/jenkins.h"

#define KEY slice_of("key", 3)
#define DB  jenkins_db_id("a.tdb")
enum { RSN = 20, LATER_MS = 50 };

/* node1 owns a record that has moved with data, and is in use */
static struct core *begin(struct world *w)
{
	struct core *c = node_with_peer(w);

	w->has_record = true;
	w->header = (struct record_header){ .rsn = RSN, .flags = RECORD_MIGRATED_WITH_DATA };
	w->record_len = 5;
	return c;
}

/* The last packet of that type which node1 sends within a moment; n is 0 if there is none */
static struct packet sent_to_peer(struct world *w, uint8_t type)
{
	static uint8_t out[65536];
	struct packet found = { 0 }, p;
	size_t len;

	w->now += LATER_MS;
	core_tick(w->core);
	len = peer_output(w->core, out, sizeof(out));
	core_peer_sent(w->core, pnn_of(1), len);
	for (size_t at = 0; at < len; at += p.raw.len) {
		uint32_t size;

		memcpy(&size, out + at, sizeof(size));
		assert_int_equal(packet_decode(slice_of(out + at, size), &p), 0);
		if (p.type == type)
			found = p;
	}
	return found;
}

static void inject(struct core *c, uint8_t type, uint64_t ticket, uint32_t n, struct slice data)
{
	uint8_t buf[256];
	struct writer w = peer_packet(buf, sizeof(buf), type, core_generation(c),
				      core_peer_received(c, pnn_of(1)) + 1);

	writer_u32(&w, DB);
	writer_u64(&w, ticket);
	writer_u32(&w, n);
	writer_bytes(&w, data.p, data.len);
	assert_int_equal(peer_input(c, &w), CORE_TAKEN);
}

/* VOID or ERASE for the record */
static void inject_entry(struct core *c, uint8_t type)
{
	uint8_t buf[64];
	struct writer w = writer_of(buf, sizeof(buf));

	writer_u64(&w, RSN);
	writer_u8(&w, 0);
	writer_block(&w, KEY.p, KEY.len);
	inject(c, type, 1, 1, slice_of(buf, w.len));
}

static void expect_unsent(struct world *w, uint32_t db_id, struct record_header h)
{
	core_emptied(w->core, db_id, KEY, &h);
	assert_int_equal(sent_to_peer(w, PACKET_VOID).n, 0);
	assert_int_equal(w->core->count.voids_pending, 0);
}

static void test_unsent(void **state)
{
	struct world w;
	struct core *c = begin(&w);

	(void)state;
	expect_unsent(&w, DB, (struct record_header){ .rsn = RSN }); /* it never moved */
	expect_unsent(&w, DB, (struct record_header){ .rsn = RSN + 1, .flags = w.header.flags });
	expect_unsent(&w, DB + 1, w.header);
	core_free(c);
}

/* A push that is under way can reach a node that joins later, so its record must not be forgotten before */
static void test_lone_node_with_a_push(void **state)
{
	struct world w;
	struct core *c = begin(&w);

	(void)state;
	peer_ends(&w);
	assert_int_equal(c->active.n, 1);
	w.is_locked_outside = true;
	assert_int_equal(core_push(c, DB, KEY, &w.header, slice_of("old", 3)), 0);
	core_emptied(c, DB, KEY, &w.header);
	w.now += LATER_MS;
	core_tick(c);
	assert_int_equal(c->records->pushes_n, 1);
	assert_int_equal(c->count.voids_pending, 1);
	core_free(c);
}

/* Reports merge, and the record is not forgotten before the right answer has come */
static void test_round(void **state)
{
	struct world w;
	struct core *c = begin(&w);
	struct packet p;

	(void)state;
	for (int i = 0; i < 100; i++)
		core_emptied(c, DB, KEY, &w.header);
	p = sent_to_peer(&w, PACKET_VOID);
	assert_int_equal(p.n, 1);
	w.header.dmaster = pnn_of(1);
	inject(c, PACKET_VOIDED, p.ticket + 1, 1, slice_of("", 1));
	inject(c, PACKET_VOIDED, p.ticket, 1, slice_of("", 0));
	inject_entry(c, PACKET_ERASE);
	assert_true(slice_equal(sent_to_peer(&w, PACKET_ERASED).data, slice_of("\1", 1)));
	inject(c, PACKET_VOIDED, p.ticket, 1, slice_of("", 1));
	inject_entry(c, PACKET_ERASE);
	assert_true(slice_equal(sent_to_peer(&w, PACKET_ERASED).data, slice_of("", 1)));
	core_free(c);
}

static void test_silent_peer(void **state)
{
	struct world w;
	struct core *c = begin(&w);

	(void)state;
	for (uint32_t i = 1; i <= 70000; i++) {
		core_emptied(c, DB, slice_of(&i, sizeof(i)), &w.header);
		if (i % 1000 == 0)
			assert_int_not_equal(sent_to_peer(&w, PACKET_VOID).n, 0);
	}
	assert_int_equal(c->count.voids_pending, 65536);
	assert_int_equal(c->count.void_overflows, 70000 - 65536);
	core_free(c);
}

static void test_receiver(void **state)
{
	struct world w;
	struct core *c = begin(&w);

	(void)state;
	inject_entry(c, PACKET_VOID); /* it is the owner */
	w.header.dmaster = pnn_of(1);
	w.header.flags |= RECORD_IS_PERSISTENT | RECORD_IN_PROGRESS;
	w.header.rsn--;
	inject(c, PACKET_VOID, 1, UINT32_MAX, KEY);
	inject(c, PACKET_VOID, 1, 128, KEY);
	assert_int_equal(w.record_len, 5);
	inject_entry(c, PACKET_VOID);
	assert_int_equal(w.record_len, 0);
	assert_int_equal(w.header.rsn, RSN - 1);
	assert_int_equal(w.header.flags, RECORD_MIGRATED_WITH_DATA);
	core_free(c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_unsent),	 cmocka_unit_test(test_lone_node_with_a_push),
		cmocka_unit_test(test_round),	 cmocka_unit_test(test_silent_peer),
		cmocka_unit_test(test_receiver),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
