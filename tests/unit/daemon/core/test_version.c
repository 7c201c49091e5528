/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_version.c: node2 runs a release that is too old. Nobody is fenced, and whoever serves goes on. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <cmocka.h>
#include "core_peer.h"

/* Offsets in STATE */
constexpr size_t HIGHEST_LEVEL = 9 + 8 + 4;
constexpr size_t ACTIVE_GENERATION = HIGHEST_LEVEL + 4 + 4;

static void old_node_appears(struct world *w, uint32_t level, uint32_t active_generation)
{
	static struct states s;

	core_quorum(w->core, true, ring, two_nodes, 2);
	core_membership(w->core, both, 2, ring);
	states_of(&s, w, REASON_NONE);
	memcpy(s.theirs + HIGHEST_LEVEL, &level, sizeof(level));
	memcpy(s.theirs + ACTIVE_GENERATION, &active_generation, sizeof(active_generation));
	states_only_in(w->core, &s);
}

static void test_old_joiner_is_kept_out(void **state)
{
	(void)state;
	for (uint32_t level = CORE_PROTOCOL_READABLE; level < CORE_PROTOCOL; level++) {
		struct world w;
		struct core *c = node_alone(&w);

		old_node_appears(&w, level, 0);
		plan_in(&w, 1);
		assert_int_equal(c->node[1]->kept_out, REASON_VERSION);
		assert_false(core_node_is_active(c, pnn_of(1)));
		assert_int_equal(reason_of(c), REASON_NONE);
		assert_int_equal(w.peers + w.retired, 0);
		assert_int_equal(wait_for_request(&w), 60000);
		core_free(c);
	}
}

/* node1's disk says that node2 was active, so any gate would wait for that incarnation, or have it fenced */
static void test_joiner_leaves(void **state)
{
	(void)state;
	for (uint32_t active_generation = 0; active_generation <= 3; active_generation += 3) {
		struct world w;
		struct core *c = node_cold(&w);

		old_node_appears(&w, CORE_PROTOCOL - 1, active_generation);
		assert_int_equal(w.retired, 1);
		assert_int_equal(w.retire_reason, REASON_VERSION);
		assert_non_null(strstr(w.retire_text, "Upgrade to 0.7.0 first"));
		assert_int_equal(w.sent[0], MCAST_STATE);
		assert_int_equal(wait_for_request(&w), 60000);
		core_free(c);
	}
}

static void plan_of_both_in(struct core *c, const struct member *leader)
{
	struct writer plan = mcast_view(c, MCAST_ACTIVATE, 36);

	writer_u32(&plan, core_generation(c) + 1);
	writer_u32(&plan, 2);
	for (uint32_t pnn = 0; pnn < 2; pnn++) {
		writer_u32(&plan, pnn);
		writer_u64(&plan, c->view->member[pnn].boot_id);
	}
	writer_u32(&plan, 0);
	core_multicast(c, leader->pnn, leader->pid, slice_of(plan.p, plan.len));
}

/* As its leader, node1 stands in for a node of release 0.7 */
static void test_plan_with_an_old_member_is_not_accepted(void **state)
{
	(void)state;
	for (size_t leader = 0; leader < 2; leader++) {
		for (unsigned int is_joiner = 0; is_joiner < 2; is_joiner++) {
			struct world w;
			struct core *c = node_alone(&w);

			old_node_appears(&w, CORE_PROTOCOL - 1, 0);
			view_member(c, c->self)->is_joiner = is_joiner;
			plan_of_both_in(c, &c->view->member[leader]);
			assert_int_equal(c->view->plan_generation, 0);
			assert_int_equal(w.retired, is_joiner);
			assert_int_equal(w.sent[0] == MCAST_RESTART, !is_joiner);
			core_free(c);
		}
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_old_joiner_is_kept_out),
		cmocka_unit_test(test_joiner_leaves),
		cmocka_unit_test(test_plan_with_an_old_member_is_not_accepted),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
