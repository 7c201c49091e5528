/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_turn.c: how long a contended record stays on node1 while node2 wants it, and which of node1's calls are answered */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <cmocka.h>
#include "core_peer.h"

#define ROUND_MS    40
#define OVERTIME_MS 10
#define NOBODY	    0

/* A process of Samba. Its number is its pid, its unique id and its client's id. */
struct process {
	uint32_t number, pnn;
};

static struct core *node_taking_turns(struct world *w)
{
	struct core *c = node_with_peer(w);

	c->config.round_ms = ROUND_MS;
	c->config.share_modes_db_id = call_of(c, "key").db_id;
	return c;
}

static void process_write(struct writer *out, struct process p)
{
	writer_le64(out, p.number);
	writer_le32(out, 0);
	writer_le32(out, p.pnn);
	writer_le64(out, p.number);
}

/* The record's content becomes Samba's lock */
static void lock_write(struct world *w, struct process holder, struct process queued)
{
	static uint64_t epoch;
	struct writer out = writer_of(w->record, sizeof(w->record));

	writer_le32(&out, queued.number != NOBODY);
	if (queued.number != NOBODY) {
		process_write(&out, queued);
		writer_le64(&out, 1);
	}
	process_write(&out, holder);
	writer_le64(&out, ++epoch);
	writer_le64(&out, 0);
	writer_le32(&out, 0);
	w->record_len = out.len;
}

static void use(struct world *w)
{
	lock_write(w, (struct process){ NOBODY, 0 }, (struct process){ NOBODY, 0 });
}

static void lock_here(struct world *w)
{
	lock_write(w, (struct process){ 1, 0 }, (struct process){ NOBODY, 0 });
}

static void clients_call(struct world *w, uint32_t n)
{
	const struct core_call call = call_of(w->core, "key");

	w->replies = 0;
	for (uint32_t i = 1; i <= n; i++)
		core_call(w->core, i, 1, &call);
}

/* With the content that it has in the world */
static void record_comes(struct world *w)
{
	char body[sizeof(w->record)];

	memcpy(body, w->record, w->record_len);
	assert_int_equal(
	    peer_say(w->core, (struct packet){ .type = PACKET_GRANT,
					       .rsn = w->header.rsn + 1,
					       .data = slice_of(body, w->record_len) }),
	    CORE_TAKEN);
}

static bool has_left(const struct world *w)
{
	return w->header.dmaster.v == 1;
}

static void peer_asks(struct world *w)
{
	assert_int_equal(peer_say(w->core, (struct packet){ .type = PACKET_FORWARD,
							    .orig = 1,
							    .forward = FORWARD_IS_DEFINITIVE,
							    .rsn = w->header.rsn }),
			 CORE_TAKEN);
}

static void later(struct world *w)
{
	w->now++;
	assert_true(core_deadline_ms(w->core) <= w->now);
	core_tick(w->core);
}

/* Until it has left; work is done before each look */
static uint64_t stay_ms(struct world *w, void (*work)(struct world *w))
{
	const uint64_t began_ms = w->now;

	while (!has_left(w)) {
		assert_in_range(w->now - began_ms, 0, 1000);
		if (work != NULL)
			work(w);
		later(w);
	}
	return w->now - began_ms;
}

/* The record comes for so many clients, who use it once; node2 wants it at once. How long it stays. */
static uint64_t visit_ms(struct world *w, uint32_t clients, void (*work)(struct world *w))
{
	clients_call(w, clients);
	record_comes(w);
	use(w);
	peer_asks(w);
	return stay_ms(w, work);
}

static void test_turn_begins_at_third_arrival(void **state)
{
	struct world w;
	struct core *c = node_taking_turns(&w);

	(void)state;
	assert_int_equal(visit_ms(&w, 1, use), 0);
	assert_int_equal(visit_ms(&w, 1, use), 0);
	for (int i = 0; i < 5; i++)
		assert_int_equal(visit_ms(&w, 1, use), ROUND_MS);
	later(&w);
	assert_int_equal(c->records->keys.n, 0);
	w.now += 250;
	assert_int_equal(visit_ms(&w, 1, use), 0);
	core_free(c);
}

static void test_turns_are_shorter_in_other_databases(void **state)
{
	struct world w;
	struct core *c = node_taking_turns(&w);

	(void)state;
	c->config.share_modes_db_id++;
	assert_int_equal(visit_ms(&w, 2, use), 6);
	core_free(c);
}

static void test_unused_record_leaves(void **state)
{
	struct world w;
	struct core *c = node_taking_turns(&w);

	(void)state;
	assert_int_equal(visit_ms(&w, 2, NULL), 2);
	core_free(c);
}

static void empty_again(struct world *w)
{
	const struct core_call call = call_of(w->core, "key");

	core_vacuum_schedule(w->core, call.db_id, call.key);
}

/* A file that is opened and closed between two looks has the same record at both */
static void test_emptying_is_a_use(void **state)
{
	struct world w;
	struct core *c = node_taking_turns(&w);

	(void)state;
	assert_int_equal(visit_ms(&w, 2, empty_again), ROUND_MS);
	core_free(c);
}

static void test_turns_pause_while_they_do_not_pay(void **state)
{
	struct world w;
	struct core *c = node_taking_turns(&w);
	int turns = 0;

	(void)state;
	for (int i = 0; i < 2000; i++)
		turns += visit_ms(&w, 1, NULL) > 0;
	assert_int_equal(turns, 11);
	for (int i = 0; visit_ms(&w, 1, use) == 0; i++)
		assert_in_range(i, 0, 512);
	assert_int_equal(visit_ms(&w, 1, use), ROUND_MS);
	core_free(c);
}

static void test_misses_end_a_pause(void **state)
{
	struct world w;
	struct core *c = node_taking_turns(&w);

	(void)state;
	for (int i = 0; i < 100; i++)
		(void)visit_ms(&w, 1, NULL);
	for (int i = 0; i <= 6; i++) {
		clients_call(&w, 1);
		record_comes(&w);
		peer_asks(&w);
		assert_int_equal(has_left(&w), i < 6);
	}
	core_free(c);
}

static void test_operation_is_not_cut(void **state)
{
	struct world w;
	struct core *c = node_taking_turns(&w);

	(void)state;
	record_comes(&w);
	lock_here(&w);
	peer_asks(&w);
	later(&w);
	later(&w);
	assert_false(has_left(&w));
	assert_int_equal(stay_ms(&w, use), 1);
	core_free(c);
}

static void test_overtime_is_bounded(void **state)
{
	struct world w;
	struct core *c = node_taking_turns(&w);

	(void)state;
	record_comes(&w);
	lock_here(&w);
	peer_asks(&w);
	assert_int_equal(stay_ms(&w, NULL), OVERTIME_MS);
	assert_int_equal(visit_ms(&w, 2, lock_here), ROUND_MS + OVERTIME_MS);
	core_free(c);
}

static void test_other_locks_do_not_keep_it(void **state)
{
	struct world w;
	struct core *c = node_taking_turns(&w);

	(void)state;
	record_comes(&w);
	lock_write(&w, (struct process){ 1, 1 }, (struct process){ 2, 0 });
	peer_asks(&w);
	assert_true(has_left(&w));
	c->config.share_modes_db_id++;
	record_comes(&w);
	lock_here(&w);
	peer_asks(&w);
	assert_true(has_left(&w));
	core_free(c);
}

/* The engine does not poll a chain lock that a client keeps */
static void test_turn_ends_behind_a_chain_lock(void **state)
{
	struct world w;
	struct core *c = node_taking_turns(&w);
	const struct core_call call = call_of(c, "key");

	(void)state;
	clients_call(&w, 2);
	record_comes(&w);
	peer_asks(&w);
	w.is_locked_outside = true;
	for (int ms = 0; ms <= ROUND_MS + OVERTIME_MS; ms++)
		later(&w);
	assert_int_equal(turn_deadline(c), UINT64_MAX);
	lock_here(&w);
	w.is_locked_outside = false;
	core_key_unlocked(c, call.db_id, call.key);
	assert_true(has_left(&w));
	assert_int_equal(c->records->keys.n, 0);
	core_free(c);
}

static void test_calls_are_answered_in_batches(void **state)
{
	struct world w;
	struct core *c = node_taking_turns(&w);
	struct core_call fetch = call_of(c, "key");

	(void)state;
	fetch.callid = CALL_FETCH;
	clients_call(&w, 20);
	core_call(c, 21, 1, &fetch);
	record_comes(&w);
	assert_int_equal(w.replies, 4 + 1);
	later(&w);
	assert_int_equal(w.replies, 4 + 1 + 8);
	later(&w);
	assert_int_equal(w.replies, 21);
	core_free(c);
}

static const struct keystate *keystate_of(struct core *c)
{
	const struct core_call call = call_of(c, "key");

	return keystate_find(c, core_hash(call.db_id, call.key), call.db_id, call.key);
}

static bool client_waits(struct core *c, uint64_t client)
{
	TAILQ_EACH (w, &keystate_of(c)->waiters, link)
		if (w->client == client)
			return true;
	return false;
}

static void test_holder_and_queue_go_first(void **state)
{
	struct world w;
	struct core *c = node_taking_turns(&w);

	(void)state;
	core_register(c, 17, 17);
	core_register(c, 19, 19);
	clients_call(&w, 20);
	lock_write(&w, (struct process){ 19, 0 }, (struct process){ 17, 0 });
	record_comes(&w);
	later(&w);
	assert_int_equal(w.replies, 1);
	assert_false(client_waits(c, 19));
	lock_write(&w, (struct process){ NOBODY, 0 }, (struct process){ 17, 0 });
	later(&w);
	later(&w);
	assert_int_equal(w.replies, 2);
	assert_false(client_waits(c, 17));
	core_free(c);
}

static void test_calls_get_past_a_dead_holder(void **state)
{
	struct world w;
	struct core *c = node_taking_turns(&w);

	(void)state;
	for (uint32_t pnn = 0; pnn < 2; pnn++) {
		clients_call(&w, 10);
		lock_write(&w, (struct process){ 99, pnn }, (struct process){ NOBODY, 0 });
		record_comes(&w);
		for (int ms = 0; w.replies < 10; ms++) {
			assert_in_range(ms, 0, 10 * (OVERTIME_MS + 1));
			later(&w);
		}
		peer_asks(&w);
		(void)stay_ms(&w, NULL);
	}
	core_free(c);
}

static void test_no_call_is_held_back_for_long(void **state)
{
	struct world w;
	struct core *c = node_taking_turns(&w);

	(void)state;
	clients_call(&w, 2000);
	lock_write(&w, (struct process){ 9999, 0 }, (struct process){ NOBODY, 0 });
	record_comes(&w);
	for (int ms = 0; w.replies < 2000; ms++) {
		assert_in_range(ms, 0, 3010);
		later(&w);
	}
	core_free(c);
}

/* The holder has died while it was storing a persistent handle, and node2 is slow to confirm the push */
static void test_record_leaves_after_one_push(void **state)
{
	struct world w;
	struct core *c = node_taking_turns(&w);
	const struct core_call call = call_of(c, "key");

	(void)state;
	record_comes(&w);
	lock_here(&w);
	memmove(w.record + 24, w.record, w.record_len);
	w.record_len += 24;
	w.header.flags |= RECORD_IS_PERSISTENT | RECORD_IN_PROGRESS;
	peer_asks(&w);
	for (int ms = 0; ms < OVERTIME_MS + 3; ms++) {
		w.now++;
		core_tick(c);
	}
	assert_false(has_left(&w));
	assert_int_equal(peer_say(c, (struct packet){ .type = PACKET_PUSHED,
						      .db_id = call.db_id,
						      .ticket = keystate_of(c)->push->ticket }),
			 CORE_TAKEN);
	assert_true(has_left(&w));
	core_free(c);
}

static void long_queue(struct world *w)
{
	static uint64_t instance;
	struct writer out = writer_of(w->record, sizeof(w->record));

	writer_le32(&out, 8);
	for (uint32_t i = 0; i < 8; i++) {
		process_write(&out, (struct process){ 100 + i, 1 });
		writer_le64(&out, ++instance);
	}
	assert_false(out.failed);
	w->record_len = out.len;
}

static void test_long_queue_is_not_lengthened(void **state)
{
	struct world w;
	struct core *c = node_taking_turns(&w);

	(void)state;
	clients_call(&w, 20);
	long_queue(&w);
	record_comes(&w);
	peer_asks(&w);
	assert_int_equal(stay_ms(&w, long_queue), 2);
	assert_int_equal(w.replies, 0);
	core_free(c);
}

static void queue_here(struct world *w)
{
	lock_write(w, (struct process){ NOBODY, 0 }, (struct process){ 99, 0 });
}

static void test_record_is_requested_for_those_left(void **state)
{
	struct world w;
	struct core *c = node_taking_turns(&w);

	(void)state;
	assert_int_equal(visit_ms(&w, 6, queue_here), ROUND_MS);
	assert_int_equal(w.replies, 4);
	assert_int_equal(keystate_of(c)->asked_generation, core_generation(c));
	use(&w);
	record_comes(&w);
	assert_int_equal(w.replies, 6);
	core_free(c);
}

static void test_no_turns_before_a_record_is_sticky(void **state)
{
	struct world w;
	struct core *c = node_taking_turns(&w);

	(void)state;
	db_get(c, call_of(c, "key").db_id)->flags |= DB_STICKY;
	core_sticky(c, &(struct core_sticky){ .moves = 50, .duration_ms = 1000, .pindown_ms = 5 });
	for (int i = 0; i < 10; i++)
		assert_int_equal(visit_ms(&w, 2, use), 0);
	core_free(c);
}

/* StickyPindown may be less than the time between two ticks */
static void test_sticky_record_stays_as_long_as_set(void **state)
{
	struct world w;
	struct core *c = node_taking_turns(&w);

	(void)state;
	db_get(c, call_of(c, "key").db_id)->flags |= DB_STICKY;
	core_sticky(c, &(struct core_sticky){ .moves = 0, .duration_ms = 1000, .pindown_ms = 5 });
	clients_call(&w, 2);
	record_comes(&w);
	peer_asks(&w);
	for (int ms = 1; ms <= 5; ms++) {
		w.now++;
		if (core_deadline_ms(c) <= w.now)
			core_tick(c);
		assert_int_equal(has_left(&w), ms == 5);
	}
	core_free(c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_turn_begins_at_third_arrival),
		cmocka_unit_test(test_turns_are_shorter_in_other_databases),
		cmocka_unit_test(test_unused_record_leaves),
		cmocka_unit_test(test_emptying_is_a_use),
		cmocka_unit_test(test_turns_pause_while_they_do_not_pay),
		cmocka_unit_test(test_misses_end_a_pause),
		cmocka_unit_test(test_operation_is_not_cut),
		cmocka_unit_test(test_overtime_is_bounded),
		cmocka_unit_test(test_other_locks_do_not_keep_it),
		cmocka_unit_test(test_turn_ends_behind_a_chain_lock),
		cmocka_unit_test(test_calls_are_answered_in_batches),
		cmocka_unit_test(test_holder_and_queue_go_first),
		cmocka_unit_test(test_calls_get_past_a_dead_holder),
		cmocka_unit_test(test_no_call_is_held_back_for_long),
		cmocka_unit_test(test_record_leaves_after_one_push),
		cmocka_unit_test(test_long_queue_is_not_lengthened),
		cmocka_unit_test(test_no_turns_before_a_record_is_sticky),
		cmocka_unit_test(test_record_is_requested_for_those_left),
		cmocka_unit_test(test_sticky_record_stays_as_long_as_set),
	};

	return cmocka_run_group_tests_name("turn", tests, NULL, NULL);
}
