/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_doubt.c: orders of events around a member in doubt that the simulator rarely meets (R10, R11) */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <cmocka.h>
#include "core_world.h"
#include "daemon/core/records/doubt.h"
#include "daemon/core/records/traverse.h"
#include "daemon/core/records/vacuum.h"

enum { SELF, PEER, LOST, FOURTH };

static struct world w;
static struct core *c;
static struct core_call call;

/* Of a packet about the key of call */
static void receive(uint32_t from, struct packet p)
{
	p.generation = c->active.generation;
	p.db_id = call.db_id;
	p.key = call.key;
	parts_packet(c, pnn_of(from), &p);
	core_run(c);
}

static void receive_doubt(uint32_t from, uint32_t of)
{
	receive(from, (struct packet){ .type = PACKET_DOUBT, .dmaster = { of } });
}

/* How many of that type were sent there; *last is lent until the next event */
static int sent(uint32_t to, uint8_t type, struct packet *last)
{
	const struct session *s = &c->node[to]->session;
	struct packet p;
	int n = 0;

	for (size_t at = s->acked; at < s->end; at += p.raw.len) {
		uint32_t len;

		memcpy(&len, s->buf + at, sizeof(len));
		assert_int_equal(packet_decode(slice_of(s->buf + at, len), &p), 0);
		n += p.type == type;
		if (p.type == type && last != NULL)
			*last = p;
	}
	return n;
}

static void key_with(uint32_t lmaster, uint32_t deputy)
{
	static char key[16];
	uint64_t hash;
	unsigned int i = 0;

	do {
		snprintf(key, sizeof(key), "key%u", i++);
		call = call_of(c, key);
		hash = core_hash(call.db_id, call.key);
	} while (slot_lmaster(c, hash).v != lmaster || slot_deputy(c, hash).v != deputy);
}

/* To the generation, by hand. It gets no slots. */
static void member_add(void)
{
	struct node *n = node_get(c, pnn_of((uint32_t)c->active.n));

	n->boot_id = 5;
	n->is_member = n->is_active = true;
	c->active.inc = realloc(c->active.inc, (c->active.n + 1) * sizeof(*c->active.inc));
	assert_non_null(c->active.inc);
	c->active.inc[c->active.n++] = (struct incarnation){ n->pnn, n->boot_id };
}

static int setup_sweeping(void **state)
{
	(void)state;
	c = node_with_peer(&w);
	member_add();
	slot_assign(c);
	c->membership->has_deputies = true;
	key_with(LOST, SELF);
	return 0;
}

/* Only the third member's DONE is missing */
static int setup_unswept(void **state)
{
	setup_sweeping(state);
	core_sweep_end(c, call.db_id, c->active.generation);
	receive(PEER, (struct packet){ .type = PACKET_DONE });
	return 0;
}

static int setup(void **state)
{
	setup_unswept(state);
	receive(LOST, (struct packet){ .type = PACKET_DONE });
	assert_false(c->is_recovering);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	core_free(c);
	return 0;
}

static void test_claim_needs_its_answer(void **state)
{
	struct packet claim = { 0 };

	(void)state;
	key_with(SELF, PEER);
	core_call(c, 1, 1, &call);
	assert_int_equal(sent(PEER, PACKET_CLAIM, &claim), 1);
	receive(PEER, (struct packet){ .type = PACKET_CLAIMED, .rsn = claim.rsn - 1 });
	assert_false(w.has_record);
	receive(PEER, (struct packet){ .type = PACKET_CLAIMED, .rsn = claim.rsn });
	assert_int_equal(w.replies, 1);
	w.record_len = 3;
	receive(PEER, (struct packet){ .type = PACKET_CLAIMED, .rsn = claim.rsn });
	assert_int_equal(w.record_len, 3);
}

/* No survivor has anything of the record: is it served? */
static bool is_new(void)
{
	receive_doubt(PEER, LOST);
	core_call(c, 1, 1, &call);
	assert_int_equal(w.replies, 0);
	receive(PEER, (struct packet){ .type = PACKET_HAS });
	return w.replies == 1;
}

static void test_new(void **state)
{
	(void)state;
	assert_true(is_new());
	assert_int_equal(sent(LOST, PACKET_WHOHAS, NULL), 0);
}

static void test_nothing_new_before_done(void **state)
{
	(void)state;
	assert_false(is_new());
}

static void test_claimed_waits_and_is_counted(void **state)
{
	struct packet count = { 0 };

	(void)state;
	receive(LOST, (struct packet){ .type = PACKET_CLAIM, .rsn = 7 });
	assert_false(is_new());
	doubt_tick(c);
	doubt_tick(c);
	core_traverse_read_end(c, w.read[0].cookie, CORE_CHAIN_END, 0);
	assert_int_equal(sent(PEER, PACKET_DOUBT_COUNT, &count), 1);
	assert_int_equal(count.n, 1);
}

/* Its giver has sent LOCATION to the lost lmaster */
static void test_arrival_is_reported(void **state)
{
	struct packet location = { 0 };

	(void)state;
	key_with(LOST, PEER);
	receive_doubt(PEER, LOST);
	receive(PEER, (struct packet){ .type = PACKET_GRANT, .rsn = 9 });
	assert_int_equal(sent(PEER, PACKET_LOCATION, &location), 1);
	assert_int_equal(location.rsn, 9);
}

/* The copy had waited for its chain lock. A store that fails has deleted the stale record. */
static void test_failed_copy_leaves_trace(void **state)
{
	(void)state;
	receive_doubt(PEER, LOST);
	w.is_full = true;
	receive(LOST, (struct packet){ .type = PACKET_COPY, .rsn = 9 });
	w.is_full = false;
	assert_false(w.has_record);
	assert_false(is_new());
}

/* Otherwise a file that the lmaster never used would wait for its fencing */
static void test_no_return_to_a_silent_lmaster(void **state)
{
	struct packet offer = { 0 };
	uint8_t entries[64];

	(void)state;
	core_vacuum_tune(c, 0, 1000);
	receive(PEER, (struct packet){ .type = PACKET_GRANT, .rsn = 9 });
	vacuum_tick(c);
	assert_int_equal(sent(LOST, PACKET_OFFER, &offer), 1);
	assert_int_equal(w.header.dmaster.v, SELF);
	assert_in_range(offer.data.len, 1, sizeof(entries));
	for (size_t i = 0; i < offer.data.len; i++)
		entries[i] = offer.data.p[i];
	receive(LOST, (struct packet){ .type = PACKET_WANTED,
				       .n = 1,
				       .data = slice_of(entries, offer.data.len) });
	assert_int_equal(sent(LOST, PACKET_RETURN, NULL), 1);
	assert_int_equal(w.header.dmaster.v, LOST);
}

static void test_drained_is_not_cached(void **state)
{
	struct packet grant = { 0 };

	(void)state;
	receive(LOST, (struct packet){ .type = PACKET_ADOPT, .rsn = 9, .is_new = true });
	receive(SELF, (struct packet){
			  .type = PACKET_FORWARD, .orig = PEER, .forward = FORWARD_IS_DRAIN });
	assert_int_equal(sent(PEER, PACKET_GRANT, &grant), 1);
	assert_int_equal(grant.flags, RECORD_MIGRATED_WITH_DATA);
}

/* The lost member's GRANT has arrived, but not its LOCATION */
static void test_request_outlives_an_old_location(void **state)
{
	(void)state;
	key_with(SELF, PEER);
	receive(PEER, (struct packet){ .type = PACKET_LOCATION, .dmaster = { LOST }, .rsn = 5 });
	receive_doubt(PEER, LOST);
	core_call(c, 1, 1, &call);
	receive(PEER, (struct packet){ .type = PACKET_LOCATION, .dmaster = { PEER }, .rsn = 7 });
	w.now += 1000;
	parked_tick(c);
	core_run(c);
	assert_int_equal(sent(PEER, PACKET_FORWARD, NULL), 1);
}

/* That one has given the slots of another member to their deputies */
static void test_two_members_in_doubt(void **state)
{
	(void)state;
	member_add();
	receive_doubt(PEER, LOST);
	receive_doubt(FOURTH, PEER);
	assert_true(c->node[FOURTH]->is_shunned);
	assert_false(c->node[PEER]->is_shunned);
	assert_false(doubt_is_agreed(c));
}

/* Until its DOUBT, that survivor may still get the record from the lost member */
static void test_answer_before_doubt_does_not_count(void **state)
{
	(void)state;
	member_add();
	receive_doubt(FOURTH, LOST);
	core_call(c, 1, 1, &call);
	receive(FOURTH, (struct packet){ .type = PACKET_HAS });
	receive(PEER, (struct packet){ .type = PACKET_HAS });
	receive_doubt(PEER, LOST);
	assert_int_equal(w.replies, 0);
	receive(PEER, (struct packet){ .type = PACKET_HAS });
	assert_int_equal(w.replies, 1);
}

/* Of an inherited slot a newer LOCATION may have gone to the lost lmaster. No daemon serves the long key. */
static void test_sweep_leaves_out(void **state)
{
	static const uint8_t too_long[CORE_MAX_KEY + 1];
	struct core_sweep_entry e = { .key = slice_of(too_long, sizeof(too_long)) };
	struct packet report = { 0 };

	(void)state;
	core_sweep_batch(c, call.db_id, c->active.generation, &e, 1);
	key_with(LOST, PEER);
	receive_doubt(PEER, LOST);
	e.key = call.key;
	core_sweep_batch(c, call.db_id, c->active.generation, &e, 1);
	key_with(PEER, SELF);
	e.key = call.key;
	core_sweep_batch(c, call.db_id, c->active.generation, &e, 1);
	core_sweep_end(c, call.db_id, c->active.generation);
	assert_int_equal(sent(PEER, PACKET_REPORT, &report), 1);
	assert_int_equal(report.n, 1);
}

static void test_nothing_is_counted_twice(void **state)
{
	const struct packet theirs = { .type = PACKET_DOUBT_COUNT, .n = 10 };
	const struct core_traverse_entry no_header = { call.key, slice_of("x", 1) };

	(void)state;
	receive(PEER, theirs); /* before any doubt */
	receive(LOST, (struct packet){ .type = PACKET_CLAIM, .rsn = 7 });
	receive_doubt(PEER, LOST);
	receive(PEER, theirs);
	receive(PEER, theirs);
	for (unsigned int reads = 1; reads <= 2; reads++) {
		if (reads == 2) /* the pass begins again */
			doubt_count_db_closed(c, db_get(c, call.db_id));
		w.now += 500;
		doubt_tick(c);
		doubt_tick(c);
		assert_int_equal(w.reads, reads);
	}
	core_traverse_records(c, w.read[1].cookie, &no_header, 1);
	core_traverse_read_end(c, w.read[1].cookie, CORE_CHAIN_END, 0);
	assert_int_equal(c->records->doubt->records, 11);
}

/* Its locks are held until the next generation */
static void test_count_skips_a_frozen_database(void **state)
{
	(void)state;
	receive_doubt(PEER, LOST);
	db_get(c, call.db_id)->wipe.fsm.state = WIPE_FROZEN;
	doubt_tick(c);
	doubt_tick(c);
	assert_int_equal(w.reads, 0);
	assert_int_equal(sent(PEER, PACKET_DOUBT_COUNT, NULL), 1);
}

/* The owner remembers only so many of them. No doubt is involved, but it takes many members. */
static void test_all_of_many_copies_are_revoked(void **state)
{
	(void)state;
	while (c->active.n < READERS_MAX + 3)
		member_add();
	w.has_record = true;
	for (uint32_t i = 1; i < c->active.n; i++) {
		receive(PEER, (struct packet){ .type = PACKET_FORWARD, .orig = i | ORIG_READONLY });
		assert_int_equal(sent(i, PACKET_COPY, NULL), 1);
	}
	core_call(c, 1, 1, &call);
	for (uint32_t i = 1; i < c->active.n; i++) {
		assert_int_equal(sent(i, PACKET_REVOKE, NULL), 1);
		assert_int_equal(w.replies, 0);
		receive(i, (struct packet){ .type = PACKET_REVOKED });
	}
	assert_int_equal(w.replies, 1);
}

static void test_impossible_doubts(void **state)
{
	(void)state;
	receive_doubt(PEER, SELF);
	receive_doubt(PEER, PEER);
	receive_doubt(PEER, 7);
	receive_doubt(PEER, UINT32_MAX);
	c->membership->has_deputies = false;
	receive_doubt(PEER, LOST);
	assert_null(c->records->doubt);
}

/* A LOCATION or REPORT that was dropped while it was away must not be followed by a HAS or DONE (R7) */
static void test_no_packet_after_a_gap(void **state)
{
	struct states s;

	(void)state;
	c = node_with_peer(&w);
	core_membership(c, both, 1, ring);
	core_membership(c, both, 2, ring);
	states_of(&s, &w, REASON_NONE);
	states_in(c, &s);
	assert_true(node_is_there(c->node[PEER]));
	core_sweep_end(c, call_of(c, "k").db_id, c->active.generation);
	assert_true(c->records->is_swept);
	assert_int_equal(sent(PEER, PACKET_DONE, NULL), 0);
}

/* The request that is parked here keeps the key's state alive */
static void test_nothing_is_asked_for_a_client_that_is_gone(void **state)
{
	(void)state;
	key_with(LOST, PEER);
	core_call(c, 1, 1, &call);
	receive(LOST, (struct packet){
			  .type = PACKET_FORWARD, .rsn = 5, .forward = FORWARD_IS_DEFINITIVE });
	core_client_gone(c, 1);
	receive_doubt(PEER, LOST);
	assert_int_equal(sent(PEER, PACKET_REQUEST, NULL), 0);
	core_call(c, 2, 1, &call);
	assert_int_equal(sent(PEER, PACKET_REQUEST, NULL), 1);
}

/* From the lmaster to a former owner, and from there behind the record */
static void test_second_hop_is_counted(void **state)
{
	(void)state;
	w.has_record = true;
	receive(PEER, (struct packet){ .type = PACKET_FORWARD, .orig = LOST });
	assert_int_equal(sent(LOST, PACKET_GRANT, NULL), 1);
	assert_int_equal(c->count.hops_2, 1);
	assert_int_equal(db_get(c, call.db_id)->count.hops_2, 1);
}

static void waits_note(void *arg, uint32_t db_id, const struct core_waiters *who)
{
	(void)db_id;
	*(struct core_waiters *)arg = *who;
}

/* A traverse for people reads the survivors' records, and then fails with the first reason that it has met */
static void test_traverse_goes_on_without_the_lost(void **state)
{
	const struct core_traverse t = { .db_id = call.db_id,
					 .is_patient = true,
					 .is_for_people = true };
	const uint64_t began_ms = w.now;
	struct core_waiters who = { 0 };
	struct packet ask = { 0 };

	(void)state;
	core_traverse_waits(c, w.now, waits_note, &who);
	assert_int_equal(who.node_n, 0);
	assert_int_equal(core_traverse(c, 1, &t), 0);
	core_client_drained(c, 1);
	receive_doubt(PEER, LOST);
	w.now += SETTLE_MS;
	core_traverse_waits(c, w.now, waits_note, &who);
	assert_true(who.node_n == 2 && who.oldest_ms == began_ms);
	for (int i = 0; i < 2; i++) {
		traverse_tick(c);
		core_run(c);
	}
	assert_int_equal(sent(PEER, PACKET_TRAVERSE_ASK, &ask), 2);
	assert_int_equal(w.reads, 1);
	core_traverse_read_end(c, w.read[0].cookie, CORE_CHAIN_END, 0);
	assert_int_equal(w.failed, 0);
	receive(PEER, (struct packet){ .type = PACKET_TRAVERSE_END,
				       .ticket = ask.ticket,
				       .round = ask.round }); /* malformed */
	assert_int_equal(w.failed, 1);
	assert_non_null(strstr(w.why, "not fenced yet"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(test_claim_needs_its_answer, setup, teardown),
		cmocka_unit_test_setup_teardown(test_new, setup, teardown),
		cmocka_unit_test_setup_teardown(test_nothing_new_before_done, setup_unswept,
						teardown),
		cmocka_unit_test_setup_teardown(test_claimed_waits_and_is_counted, setup, teardown),
		cmocka_unit_test_setup_teardown(test_arrival_is_reported, setup, teardown),
		cmocka_unit_test_setup_teardown(test_failed_copy_leaves_trace, setup, teardown),
		cmocka_unit_test_setup_teardown(test_no_return_to_a_silent_lmaster, setup,
						teardown),
		cmocka_unit_test_setup_teardown(test_drained_is_not_cached, setup, teardown),
		cmocka_unit_test_setup_teardown(test_request_outlives_an_old_location, setup,
						teardown),
		cmocka_unit_test_setup_teardown(test_two_members_in_doubt, setup, teardown),
		cmocka_unit_test_setup_teardown(test_answer_before_doubt_does_not_count, setup,
						teardown),
		cmocka_unit_test_setup_teardown(test_sweep_leaves_out, setup_sweeping, teardown),
		cmocka_unit_test_setup_teardown(test_nothing_is_counted_twice, setup, teardown),
		cmocka_unit_test_setup_teardown(test_count_skips_a_frozen_database, setup,
						teardown),
		cmocka_unit_test_setup_teardown(test_all_of_many_copies_are_revoked, setup,
						teardown),
		cmocka_unit_test_setup_teardown(test_impossible_doubts, setup, teardown),
		cmocka_unit_test_teardown(test_no_packet_after_a_gap, teardown),
		cmocka_unit_test_setup_teardown(test_nothing_is_asked_for_a_client_that_is_gone,
						setup, teardown),
		cmocka_unit_test_setup_teardown(test_second_hop_is_counted, setup, teardown),
		cmocka_unit_test_setup_teardown(test_traverse_goes_on_without_the_lost, setup,
						teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
