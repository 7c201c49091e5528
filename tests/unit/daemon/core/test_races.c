/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_races.c: something happens to a record while it is revoked, searched for or vacuumed; and who waits for it */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <cmocka.h>
#include "core_peer.h"
#include "daemon/core/records/vacuum.h"

enum { SELF, PEER, THIRD, HAS_IT = 2, DELAY_MS = 100, INTERVAL_MS = 1000 };

static struct world w;
static struct core *c;
static struct core_call call;

static void inject(struct packet p)
{
	p.key = call.key;
	assert_int_equal(peer_say(c, p), CORE_TAKEN);
}

/* Two members, and the call of a key with that lmaster */
static void begin_recovering(uint32_t lmaster)
{
	static char key[16];
	unsigned int i = 0;

	c = node_with_peer(&w);
	do {
		snprintf(key, sizeof(key), "key%u", i++);
		call = call_of(c, key);
	} while (core_lmaster(c, call.db_id, call.key).v != lmaster);
}

static void recover(void)
{
	core_sweep_end(c, call.db_id, core_generation(c));
	inject((struct packet){ .type = PACKET_DONE });
	assert_false(c->is_recovering);
}

static void begin(uint32_t lmaster)
{
	begin_recovering(lmaster);
	recover();
}

static void tick_after(uint64_t ms)
{
	w.now += ms;
	core_tick(c);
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
	assert_int_equal(peer_count_received(c, PACKET_REVOKE), 1);
	w.has_record = false;
	inject((struct packet){ .type = PACKET_REVOKED });
	assert_int_equal(peer_count_received(c, PACKET_REQUEST), 1);
	assert_int_equal(w.replies, 0);
	assert_false(w.has_record);
	core_free(c);
}

static const struct packet is_here = {
	.type = PACKET_FORWARD, .orig = SELF, .rsn = 5, .forward = FORWARD_IS_DEFINITIVE
};

/* The lmaster says that the record of a call is here, and it is not */
static void begin_missing(void)
{
	begin(PEER);
	core_call(c, 1, 1, &call);
	inject(is_here);
	assert_int_equal(peer_count_received(c, PACKET_REQUEST), 1);
}

/* Step 1 of lost.c */
static void search_begins(void)
{
	tick_after(1000);
	assert_int_equal(peer_count_received(c, PACKET_REQUEST), 1);
}

/* It has vanished only if no other node owns it (R9) */
static void test_missing_record_is_elsewhere(void **state)
{
	(void)state;
	for (int has = 0; has <= HAS_IT; has += HAS_IT) {
		begin_missing();
		search_begins();
		inject(is_here);
		assert_int_equal(peer_count_received(c, PACKET_WHOHAS), 1);
		inject((struct packet){ .type = PACKET_HAS, .rsn = 6, .has = (uint8_t)has });
		assert_int_equal(peer_count_received(c, PACKET_REQUEST), has == HAS_IT);
		assert_int_equal(w.retired, has != HAS_IT);
		assert_int_equal(w.replies, 0);
		core_free(c);
	}
}

/* All have answered that they do not own it, but the verdict waits for the chain lock, behind this packet */
static void verdict_behind(struct packet p)
{
	begin_missing();
	search_begins();
	inject(is_here);
	assert_int_equal(peer_count_received(c, PACKET_WHOHAS), 1);
	w.is_locked_outside = true;
	inject(p);
	inject((struct packet){ .type = PACKET_HAS });
	w.is_locked_outside = false;
	core_key_unlocked(c, call.db_id, call.key);
	assert_int_equal(w.retired, 0);
}

static void test_missing_record_comes_before_the_verdict(void **state)
{
	(void)state;
	verdict_behind((struct packet){
	    .type = PACKET_GRANT, .rsn = 5, .data = { (const uint8_t *)"abc", 3 } });
	assert_int_equal(w.replies, 1);
	assert_int_equal(w.record_len, 3);
	core_free(c);
}

/* The answers are older than the lmaster's last word, so the record may be on its way */
static void test_lmaster_speaks_before_the_verdict(void **state)
{
	(void)state;
	verdict_behind(is_here);
	assert_int_equal(peer_count_received(c, PACKET_WHOHAS), 1);
	inject((struct packet){ .type = PACKET_HAS });
	assert_int_equal(w.retired, 1);
	core_free(c);
}

/* Only the lmaster's word keeps other nodes from getting the record during the search */
static void test_search_is_answered_by_a_former_owner(void **state)
{
	struct packet p = is_here;

	(void)state;
	begin_missing();
	search_begins();
	p.generation = core_generation(c);
	p.db_id = call.db_id;
	p.key = call.key;
	parts_packet(c, pnn_of(THIRD), &p);
	assert_int_equal(peer_count_received(c, PACKET_WHOHAS), 0);
	search_begins();
	core_free(c);
}

/* What waits for the chain lock may be the record */
static void test_no_search_behind_a_lock(void **state)
{
	(void)state;
	begin_missing();
	w.is_locked_outside = true;
	inject((struct packet){ .type = PACKET_GRANT, .rsn = 5 });
	tick_after(1000);
	assert_int_equal(peer_count_received(c, PACKET_REQUEST), 0);
	w.is_locked_outside = false;
	core_key_unlocked(c, call.db_id, call.key);
	assert_int_equal(w.replies, 1);
	assert_int_equal(w.retired, 0);
	core_free(c);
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
		inject((struct packet){ .type = PACKET_LOCATION, .dmaster = { SELF }, .rsn = 20 });
		core_vacuum_schedule(c, call.db_id, call.key);
		for (unsigned int is_gone = 0; is_gone < 2; is_gone++) {
			*obstacle = !is_gone;
			vacuum_after(DELAY_MS);
			assert_int_equal(peer_count_received(c, PACKET_ERASE), is_gone);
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

static void test_pass_waits_for_space(void **state)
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
	inject((struct packet){ .type = PACKET_FORWARD, .orig = PEER });
	inject((struct packet){ .type = PACKET_WHOHAS });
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

static size_t nodes_waiting(void)
{
	struct core_waiters who;

	core_waiters(c, call.db_id, call.key, &who);
	return who.node_n;
}

/* For the search of a recovery, for a record that is on its way here, and for the lock in a past generation */
static void test_which_nodes_wait(void **state)
{
	struct packet parked = is_here;

	(void)state;
	begin_recovering(SELF);
	inject((struct packet){ .type = PACKET_REQUEST, .orig = PEER });
	assert_int_equal(nodes_waiting(), 1);
	for (parked.orig = SELF; parked.orig <= THIRD; parked.orig++)
		inject(parked);
	assert_int_equal(nodes_waiting(), 2);
	w.is_locked_outside = true;
	inject((struct packet){ .type = PACKET_WHOHAS });
	core_left(c, (struct incarnation){ { PEER }, PEER_BOOT });
	core_membership(c, both, 1, ring);
	deliver(&w);
	plan_in(&w, 1);
	assert_int_equal(nodes_waiting(), 0);
	core_free(c);
}

/* The orphan waits for the next generation, and the engine does not spin meanwhile */
static void test_holder_of_an_orphan_is_lost(void **state)
{
	(void)state;
	begin_recovering(SELF);
	location_offer(c, call.db_id, call.key, pnn_of(PEER), 5);
	recover();
	core_membership(c, both, 1, ring);
	tick_after(10);
	assert_int_equal(status().orphans, 1);
	assert_true(location_deadline(c) > w.now);
	core_free(c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_record_vanishes_during_a_revoke),
		cmocka_unit_test(test_missing_record_is_elsewhere),
		cmocka_unit_test(test_missing_record_comes_before_the_verdict),
		cmocka_unit_test(test_lmaster_speaks_before_the_verdict),
		cmocka_unit_test(test_search_is_answered_by_a_former_owner),
		cmocka_unit_test(test_no_search_behind_a_lock),
		cmocka_unit_test(test_erase_waits),
		cmocka_unit_test(test_pass_is_stuck),
		cmocka_unit_test(test_pass_waits_for_space),
		cmocka_unit_test(test_new_record_is_above_an_orphan),
		cmocka_unit_test(test_who_waits),
		cmocka_unit_test(test_which_nodes_wait),
		cmocka_unit_test(test_holder_of_an_orphan_is_lost),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
