/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_races.c: something happens to a record while it is revoked, searched for or vacuumed; and who waits for it */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <cmocka.h>
#include "core_peer.h"
#include "daemon/core/records/vacuum.h"

enum { SELF, PEER, HAS_IT = 2, DELAY_MS = 100, INTERVAL_MS = 1000 };

static struct world w;
static struct core *c;
static struct core_call call;

static void say(struct packet p)
{
	p.key = call.key;
	assert_int_equal(peer_say(c, p), CORE_TAKEN);
}

/* Two members whose recovery is over, and the call of a key with that lmaster */
static void begin(uint32_t lmaster)
{
	static char key[16];
	unsigned int i = 0;

	c = node_with_peer(&w);
	do {
		snprintf(key, sizeof(key), "key%u", i++);
		call = call_of(c, key);
	} while (core_lmaster(c, call.db_id, call.key).v != lmaster);
	core_sweep_end(c, call.db_id, core_generation(c));
	say((struct packet){ .type = PACKET_DONE });
	assert_false(c->is_recovering);
}

static void vacuum_after(uint64_t ms)
{
	w.now += ms;
	vacuum_tick(c);
	core_run(c);
}

static struct core_status status(void)
{
	struct core_status s;

	core_status(c, &s);
	return s;
}

/* Nobody may be given the record that the owner remembers */
static void test_record_vanishes_during_a_revoke(void **state)
{
	(void)state;
	begin(PEER);
	w.has_record = true;
	w.header = (struct record_header){ .rsn = 20, .flags = RECORD_IS_LENT };
	core_call(c, 1, 1, &call);
	assert_int_equal(peer_heard(c, PACKET_REVOKE), 1);
	w.has_record = false;
	say((struct packet){ .type = PACKET_REVOKED });
	assert_int_equal(peer_heard(c, PACKET_REQUEST), 1);
	assert_int_equal(w.replies, 0);
	assert_false(w.has_record);
	core_free(c);
}

/* The lmaster says that the record is here, and it is not. It has vanished only if no other node owns it (R9). */
static void test_missing_record_is_elsewhere(void **state)
{
	const struct packet is_here = {
		.type = PACKET_FORWARD, .orig = SELF, .rsn = 5, .forward = FORWARD_IS_DEFINITIVE
	};

	(void)state;
	for (int has = 0; has <= HAS_IT; has += HAS_IT) {
		begin(PEER);
		core_call(c, 1, 1, &call);
		say(is_here);
		assert_int_equal(peer_heard(c, PACKET_REQUEST), 1);
		for (int i = 0; peer_heard(c, PACKET_REQUEST) == 0; i++) {
			assert_in_range(i, 0, 50);
			w.now += 100;
			core_tick(c);
		}
		say(is_here);
		assert_int_equal(peer_heard(c, PACKET_WHOHAS), 1);
		say((struct packet){ .type = PACKET_HAS, .rsn = 6, .has = (uint8_t)has });
		assert_int_equal(peer_heard(c, PACKET_REQUEST), has == HAS_IT);
		assert_int_equal(w.retired, has != HAS_IT);
		assert_int_equal(w.replies, 0);
		core_free(c);
	}
}

/* The stale records of the others may go only when this node's empty one is above them */
static void test_erase_waits(void **state)
{
	(void)state;
	for (int is_congested = 0; is_congested < 2; is_congested++) {
		bool *obstacle;

		begin(SELF);
		obstacle = is_congested ? &c->wire->sessions.is_held_up : &w.is_full;
		core_vacuum_tune(c, DELAY_MS, INTERVAL_MS);
		w.has_record = true;
		w.header = (struct record_header){ .rsn = 20, .flags = RECORD_MIGRATED_WITH_DATA };
		say((struct packet){ .type = PACKET_LOCATION, .dmaster = { SELF }, .rsn = 20 });
		core_vacuum_schedule(c, call.db_id, call.key);
		for (unsigned int is_gone = 0; is_gone < 2; is_gone++) {
			*obstacle = !is_gone;
			vacuum_after(DELAY_MS);
			assert_int_equal(peer_heard(c, PACKET_ERASE), is_gone);
			assert_int_equal(w.header.rsn, 20 + is_gone);
		}
		core_free(c);
	}
}

/* A client keeps a chain locked, and the records that were read are not empty, or have no header */
static void test_pass_is_stuck(void **state)
{
	static const uint8_t value[RECORD_HEADER_SIZE + 1];
	const struct core_traverse_entry e[] = { { slice_of("a", 1),
						   slice_of(value, sizeof(value)) },
						 { slice_of("b", 1), slice_of(value, 4) } };

	(void)state;
	begin(SELF);
	core_vacuum_tune(c, DELAY_MS, INTERVAL_MS);
	vacuum_after(INTERVAL_MS);
	core_traverse_records(c, w.read[0].cookie, e, 2);
	assert_int_equal(status().vacuum_candidates, 0);
	vacuum_after(60000);
	assert_int_equal(w.cancels, 1);
	assert_int_equal(status().vacuum_passes, 1);
	vacuum_after(INTERVAL_MS); /* soon, because something is left */
	assert_int_equal(w.reads, 2);
	core_free(c);
}

static void test_pass_waits_for_room(void **state)
{
	(void)state;
	begin(SELF);
	core_vacuum_tune(c, 10 * INTERVAL_MS, INTERVAL_MS);
	for (uint32_t i = 0; i <= 32768; i++)
		core_vacuum_schedule(c, call.db_id, slice_of(&i, sizeof(i)));
	vacuum_after(INTERVAL_MS);
	assert_int_equal(w.reads, 0);
	vacuum_after(10 * INTERVAL_MS);
	vacuum_after(INTERVAL_MS);
	assert_int_equal(w.reads, 1);
	core_free(c);
}

/* A stale record that no lmaster knows of may still be in a file when the record is made again (I3) */
static void test_new_record_is_above_an_orphan(void **state)
{
	const uint64_t rsn = UINT64_C(1) << 50;

	(void)state;
	begin(SELF);
	assert_true(location_orphan(c, call.db_id, call.key, pnn_of(PEER), rsn));
	core_call(c, 1, 1, &call);
	assert_true(w.has_record && w.header.rsn > rsn);
	core_free(c);
}

static void calls_add(void *calls, uint32_t db_id, struct slice key, const struct core_waiters *who)
{
	assert_true(db_id == call.db_id && slice_equal(key, call.key));
	*(uint64_t *)calls += who->calls;
}

/* One call waits for the record. Then a client takes its lock, for which another call and the peer wait. */
static void test_who_waits(void **state)
{
	struct core_waiters who;
	struct core_waiting all;
	uint64_t began_ms, calls = 0;

	(void)state;
	begin(PEER);
	began_ms = w.now;
	core_call(c, 1, 1, &call);
	w.now += 10;
	w.is_locked_outside = true;
	core_call(c, 2, 1, &call);
	say((struct packet){ .type = PACKET_FORWARD, .orig = PEER });
	say((struct packet){ .type = PACKET_WHOHAS });
	core_waiters(c, call.db_id, call.key, &who);
	assert_true(who.is_locked && who.calls == 2 && who.oldest_ms == began_ms);
	assert_true(who.node_n == 1 && who.node[0].v == PEER);
	core_waiting(c, &all);
	assert_true(all.n == 2 && all.oldest_ms == began_ms);
	core_waiting_each(c, began_ms - 1, calls_add, &calls);
	assert_int_equal(calls, 0);
	core_waiting_each(c, began_ms, calls_add, &calls);
	assert_int_equal(calls, 2);
	core_free(c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_record_vanishes_during_a_revoke),
		cmocka_unit_test(test_missing_record_is_elsewhere),
		cmocka_unit_test(test_erase_waits),
		cmocka_unit_test(test_pass_is_stuck),
		cmocka_unit_test(test_pass_waits_for_room),
		cmocka_unit_test(test_new_record_is_above_an_orphan),
		cmocka_unit_test(test_who_waits),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
