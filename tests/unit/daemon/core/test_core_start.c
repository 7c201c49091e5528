/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * test_core_start.c: whom the first nodes wait for when a cluster starts, cold or for the first time
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <cmocka.h>
#include "core_world.h"

/* In a cold start others may be slower, whether their corosync, or supervisor, is there or not */
static void test_fencing_of_the_slow(void **state)
{
	(void)state;
	for (size_t n = 1; n <= 3; n++) {
		struct world w;
		struct core *c = node_cold(&w);
		struct core_status s;

		core_quorum(c, true, ring, two_nodes, n == 1 ? 1 : 2);
		core_membership(c, both, 1, ring);
		core_multicast(c, pnn_of(0), 1, slice_of(w.sent, w.sent_len)); /* our STATE */
		core_tick(c);
		w.now += 20000;
		core_tick(c);
		core_supervisor(c, pnn_of(1), n == 3, true);
		core_status(c, &s);
		assert_int_equal(s.reason, REASON_COLD_START);
		assert_in_range(wait_for_request(&w), 10000, 10100);
		core_free(c);
	}
}

/* In a cold start no more than half of the nodes have nobody fenced */
static void test_fencing_by_few(void **state)
{
	static const struct pnn three_nodes[] = { { 0 }, { 1 }, { 2 } };
	const struct incarnation third = { { 2 }, 99 };
	struct states s;
	struct world w;
	struct core *c = node_cold(&w);

	(void)state;
	core_fencing_rules(c, true, false, false, 3);
	core_started(c, third);
	core_quorum(c, true, ring, three_nodes, 3);
	core_membership(c, both, 1, ring);
	core_multicast(c, pnn_of(0), 1, slice_of(w.sent, w.sent_len)); /* our STATE */
	assert_int_equal(reason_of(c), REASON_COLD_START);
	for (uint64_t end = w.now + 100000; w.now < end; w.now += 100) {
		core_tick(c);
		assert_true(core_deadline_ms(c) > w.now);
	}
	assert_int_equal(w.fence_requests, 0);
	/* The second one comes; the time of the third begins */
	core_membership(c, both, 2, ring);
	states_of(&s, &w, REASON_NONE);
	states_in(c, &s);
	assert_int_equal(reason_of(c), REASON_COLD_START);
	assert_int_equal(wait_for_request(&w), 30000);
	assert_int_equal(w.fence_requests, 1);
	core_free(c);
}

static void third_only_votes(struct world *w)
{
	static const struct pnn pnn[] = { { 0 }, { 2 } };

	core_fencing_rules(w->core, true, false, false, 3);
	for (uint32_t i = 0; i < 3; i++)
		core_node_listed(w->core, pnn_of(i), true);
	core_node_kept_off(w->core, pnn_of(2), true);
	core_quorum(w->core, true, ring, pnn, 2);
}

/* With two_node corosync has waited for both; with a quorum device it has not */
static void test_one_of_two_is_behind(void **state)
{
	(void)state;
	for (int has_two_node = 0; has_two_node <= 1; has_two_node++) {
		struct world w;
		struct core *c = node_cold(&w);

		c->membership->was_outside = true;
		core_fencing_rules(c, true, false, has_two_node, 2);
		core_node_listed(c, pnn_of(0), true);
		core_node_listed(c, pnn_of(1), true);
		core_quorum(c, true, ring, (const struct pnn[]){ { 0 } }, 1);
		core_membership(c, both, 1, ring);
		deliver(&w);
		(void)wait_for_request(&w);
		assert_int_equal(w.fence_requests, has_two_node);
		core_free(c);
	}
}

/* Two servers and a voter: one of the two goes on, as with two_node, and nothing waits for the voter */
static void test_voter(void **state)
{
	struct core_status status;
	struct states s;
	struct world w;
	struct core *c = node_cold(&w);

	(void)state;
	third_only_votes(&w);
	core_started(
	    c, (struct incarnation){ { 2 }, BOOT_ID_MADE_UP | 1 }); /* it has left the ring once */
	core_membership(c, both, 1, ring);
	deliver(&w); /* our STATE */
	assert_int_equal(wait_for_request(&w), 30000);
	assert_int_equal(w.fenced.pnn.v, 1);
	core_fenced(c, w.fenced);
	assert_int_equal(w.sent[0], MCAST_ACTIVATE);
	core_free(c);
	/* What ran there before the constraint was made is waited for */
	c = node_cold(&w);
	third_only_votes(&w);
	core_left(c, (struct incarnation){ { 1 }, PEER_BOOT });
	core_started(c, (struct incarnation){ { 2 }, 99 });
	core_membership(c, both, 1, ring);
	deliver(&w);
	assert_int_equal(wait_for_request(&w), 30000);
	assert_int_equal(w.fenced.pnn.v, 2);
	core_free(c);
	/* One that knows of a generation without it waits for the other */
	c = node_cold(&w);
	c->membership->was_outside = true;
	third_only_votes(&w);
	core_membership(c, both, 1, ring);
	deliver(&w);
	(void)wait_for_request(&w);
	assert_int_equal(w.fence_requests, 0);
	assert_int_equal(reason_of(c), REASON_COLD_START);
	core_free(c);
	/* A first start needs both servers, and no more */
	c = node_new(&w, 3);
	third_only_votes(&w);
	core_membership(c, both, 1, ring);
	deliver(&w);
	core_status(c, &status);
	assert_int_equal(status.reason, REASON_FIRST_START);
	assert_string_equal(status.text, "missing: pnn 1 (off); 1 of 2 nodes take part");
	core_membership(c, both, 2, ring);
	states_of(&s, &w, REASON_NONE);
	states_in(c, &s);
	assert_int_equal(w.sent[0], MCAST_ACTIVATE);
	core_free(c);
}

/* A node that was told of a generation that it was not in, by one that has left meanwhile, does not go on
 * alone */
static void test_newest_is_not_here(void **state)
{
	static const struct pnn three_nodes[] = { { 0 }, { 1 }, { 2 } };

	(void)state;
	for (uint8_t newer = 0; newer < 2; newer++) {
		const struct core_ring later = { { 1 }, ring.seq + 4 };
		struct states s;
		struct world w;
		struct core *c = node_cold(&w);

		core_fencing_rules(c, true, false, false, 3);
		core_quorum(c, true, ring, three_nodes, 3);
		core_membership(c, both, 2, ring);
		states_of(&s, &w, REASON_NONE);
		s.theirs[9 + 8 + 8] += newer; /* last generation */
		states_in(c, &s);
		core_left(c, (struct incarnation){ { 1 }, PEER_BOOT });
		core_quorum(c, true, later, three_nodes, 3);
		core_membership(c, both, 1, later);
		core_multicast(c, pnn_of(0), 1, slice_of(w.sent, w.sent_len)); /* our STATE */
		core_tick(c);
		assert_int_equal(w.sent[0] == MCAST_ACTIVATE, newer == 0);
		assert_int_equal(reason_of(c) == REASON_COLD_START, newer != 0);
		core_free(c);
	}
}

/* Nor when two are here that have only heard of the newest generation; and that outlives an engine */
static void test_newest_is_hearsay(void **state)
{
	static const struct pnn five_nodes[] = { { 0 }, { 1 }, { 2 }, { 3 }, { 4 } };
	const size_t at = 9 + 8 + 8; /* last generation, active generation, what it is */

	(void)state;
	for (uint8_t is_outside = 0; is_outside < 2; is_outside++) {
		const struct core_ops *ops;
		struct core_config config;
		struct states s;
		struct world w;
		struct core *c = node_cold(&w);

		core_fencing_rules(c, true, false, false, 5);
		core_left(c, (struct incarnation){ { 1 }, PEER_BOOT });
		core_quorum(c, true, ring, five_nodes, 5);
		core_membership(c, both, 2, ring);
		states_of(&s, &w, REASON_NONE);
		s.theirs[at]++;
		s.theirs[at + 8] = (uint8_t)(is_outside << 1);
		states_in(c, &s);
		assert_true(w.persist_is_outside);
		assert_int_equal(w.persist_generation, 4);
		assert_int_equal(w.sent[0] == MCAST_ACTIVATE, !is_outside);
		assert_int_equal(reason_of(c) == REASON_COLD_START, is_outside);
		if (is_outside) {
			core_fencing_rules(c, true, true, false, 5); /* an admin knows better */
			w.now += 100;
			core_tick(c);
			assert_int_equal(w.sent[0], MCAST_ACTIVATE);
		}
		config = c->config;
		ops = c->ops;
		config.past = (struct core_past){ .generation = 4, .is_outside = true };
		core_free(c);
		c = core_new(&config, ops, &w);
		assert_true(c->membership->was_outside);
		core_free(c);
	}
}

/* Nodes that remember nothing wait for one that is off, and may remember; for one that is on they
 * wait for as long as its daemon may take to start; an admin can end the wait */
static void test_first_start(void **state)
{
	(void)state;
	for (int is_on = 0; is_on < 2; is_on++) {
		struct world w;
		struct core *c = node_new(&w, is_on ? 2 : 3);

		core_quorum(c, true, ring, two_nodes, 2);
		core_membership(c, both, 1, ring);
		core_multicast(c, pnn_of(0), 1, slice_of(w.sent, w.sent_len)); /* our STATE */
		assert_int_equal(reason_of(c), REASON_FIRST_START);
		for (uint64_t end = w.now + 29000; w.now < end; w.now += 100) {
			core_tick(c);
			assert_true(core_deadline_ms(c) > w.now);
		}
		assert_int_equal(reason_of(c), REASON_FIRST_START);
		w.now += 2000;
		core_tick(c);
		assert_int_equal(w.sent[0] == MCAST_ACTIVATE, is_on);
		if (!is_on) {
			core_begin(c);
			assert_int_equal(w.sent[0], MCAST_BEGIN);
			core_multicast(c, pnn_of(0), 1, slice_of(w.sent, w.sent_len));
			assert_int_equal(w.sent[0], MCAST_ACTIVATE);
		}
		core_free(c);
	}
}

/* ... and as long for one that is switched on when they have waited for hours, or whose daemon has ended */
static void test_first_start_late(void **state)
{
	const struct core_ring later = { { 1 }, ring.seq + 4 };
	struct world w;
	struct core *c = node_new(&w, 2);

	(void)state;
	core_quorum(c, true, ring, two_nodes, 1);
	core_membership(c, both, 1, ring);
	core_multicast(c, pnn_of(0), 1, slice_of(w.sent, w.sent_len)); /* our STATE */
	w.now += 3600000;
	core_quorum(c, true, later, two_nodes, 2);
	core_ring_id(c, later);
	w.now += 29000;
	core_tick(c);
	assert_int_equal(reason_of(c), REASON_FIRST_START);
	core_membership(c, both, 2, later);
	core_membership(c, both, 1, later);
	core_multicast(c, pnn_of(0), 1, slice_of(w.sent, w.sent_len));
	w.now += 29000;
	core_tick(c);
	assert_int_equal(reason_of(c), REASON_FIRST_START);
	w.now += 2000;
	core_tick(c);
	assert_int_equal(w.sent[0], MCAST_ACTIVATE);
	core_free(c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_fencing_of_the_slow),
		cmocka_unit_test(test_fencing_by_few),
		cmocka_unit_test(test_one_of_two_is_behind),
		cmocka_unit_test(test_voter),
		cmocka_unit_test(test_newest_is_not_here),
		cmocka_unit_test(test_newest_is_hearsay),
		cmocka_unit_test(test_first_start),
		cmocka_unit_test(test_first_start_late),
	};

	return cmocka_run_group_tests_name("core_start", tests, NULL, NULL);
}
