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

/* corosync may report the group first. A start would give up early at "no quorum". */
static void test_quorum_not_known_yet(void **state)
{
	struct world w;
	struct core *c = node_cold(&w);

	(void)state;
	core_membership(c, both, 2, ring);
	assert_int_equal(reason_of(c), REASON_RING_CHANGING);
	core_quorum(c, false, ring, two_nodes, 2);
	assert_int_equal(reason_of(c), REASON_NO_QUORUM);
	core_free(c);
}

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

/* Two servers and a voter: one of the two has the other fenced, as with two_node, and nothing waits for the voter */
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
	core_status(c, &status);
	assert_true(status.gate[CORE_GATE_FENCING].is_open);
	assert_non_null(strstr(status.gate[CORE_GATE_DATA].text, "missing: pnn 1 (off);"));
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
	/* A first start needs both servers, and no more */
	c = node_new(&w, 3);
	third_only_votes(&w);
	core_membership(c, both, 1, ring);
	deliver(&w);
	core_status(c, &status);
	assert_int_equal(status.reason, REASON_FIRST_START);
	assert_string_equal(status.text, "missing: pnn 1 (off)");
	core_membership(c, both, 2, ring);
	states_of(&s, &w, REASON_NONE);
	states_in(c, &s);
	assert_int_equal(w.sent[0], MCAST_ACTIVATE);
	core_free(c);
}

/* Nodes that remember nothing wait for the others, on or off, until an admin ends the wait. accept_loss does not. */
static void test_first_start(void **state)
{
	(void)state;
	for (size_t in_ring = 1; in_ring <= 2; in_ring++) {
		struct world w;
		struct core *c = node_new(&w, 2);

		core_node_listed(c, pnn_of(0), true);
		core_node_listed(c, pnn_of(1), true);
		core_accept_losses(c, true);
		core_quorum(c, true, ring, two_nodes, in_ring);
		core_membership(c, both, 1, ring);
		deliver(&w);
		(void)wait_for_request(&w);
		assert_int_equal(w.fence_requests, 0);
		assert_int_equal(w.sent[0], MCAST_STATE);
		assert_true(core_deadline_ms(c) > w.now);
		assert_int_equal(reason_of(c), REASON_FIRST_START);
		core_begin(c);
		deliver(&w);
		assert_int_equal(w.sent[0], MCAST_ACTIVATE);
		core_free(c);
	}
}

/* Pacemaker's word that cotdb is stopped on node2 counts only where Pacemaker can know it */
static void test_stopped_by_pacemaker(void **state)
{
	const uint16_t stopped = VETO_BIT(VETO_DAEMON_STOPPED) | VETO_STOP_IS_PROVEN,
		       down = VETO_BIT(VETO_STOPPED);
	const struct {
		uint16_t vetoes;
		bool is_on, was_seen, counts;
	} rows[] = {
		{ stopped, true, false, true },
		{ VETO_STOP_IS_PROVEN | down, false, false, true },
		{ VETO_BIT(VETO_DAEMON_STOPPED), true, false, false },
		{ stopped, false, false, false },
		{ stopped, true, true, false },
		{ down, false, false, false },
		{ stopped | VETO_BIT(VETO_NODE_MAINTENANCE), true, false, false },
		{ stopped | VETO_BIT(VETO_UNMANAGED), true, false, false },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct world w;
		struct core *c = node_cold(&w);

		if (rows[i].was_seen)
			core_started(c, (struct incarnation){ { 1 }, PEER_BOOT });
		core_fencing_vetoes(c, (const uint16_t[CORE_MAX_NODES]){ 0, rows[i].vetoes });
		core_quorum(c, true, ring, two_nodes, 1U + rows[i].is_on);
		core_membership(c, both, 1, ring);
		deliver(&w);
		assert_int_equal(w.sent[0], rows[i].counts ? MCAST_FACT : MCAST_STATE);
		core_free(c);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_quorum_not_known_yet),
		cmocka_unit_test(test_fencing_of_the_slow),
		cmocka_unit_test(test_fencing_by_few),
		cmocka_unit_test(test_voter),
		cmocka_unit_test(test_first_start),
		cmocka_unit_test(test_stopped_by_pacemaker),
	};

	return cmocka_run_group_tests_name("core_start", tests, NULL, NULL);
}
