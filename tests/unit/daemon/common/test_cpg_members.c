/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * test_cpg_members.c: which members count in a group, while corosync reports changes and rings in the order
 * in which its exec/cpg.c does (cpg_sync_activate()): who has left, who has joined, the ring.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include "daemon/common/cpg_members.h"

static const struct cpg_address all[] = { { 1, 100, 0 }, { 2, 100, 0 }, { 3, 100, 0 } };
static const uint32_t nodes[] = { 1, 2, 3 };

static void expect_counts(const struct cpg_members *m, size_t n)
{
	size_t count = 0;

	for (size_t i = 0; i < m->n; i++)
		count += !m->is_ghost[i];
	assert_int_equal(count, n);
}

static void test_who_joins_counts(void **state)
{
	struct cpg_members m = { .n = 0 };

	(void)state;
	cpg_members_change(&m, all, 1, all, 1);
	assert_false(cpg_members_ring(&m, nodes, 1));
	cpg_members_change(&m, all, 3, &all[1], 2); /* their ring is not told yet */
	expect_counts(&m, 3);
	assert_false(cpg_members_ring(&m, nodes, 3));
	expect_counts(&m, 3);
}

static void test_ghost(void **state)
{
	struct cpg_members m = { .n = 0 };

	(void)state;
	cpg_members_change(&m, all, 3, &all[2], 1); /* kept from the round before; node 3 is off */
	assert_true(cpg_members_ring(&m, nodes, 2));
	expect_counts(&m, 2);
	assert_true(m.is_ghost[2]);
	cpg_members_change(&m, &all[1], 2, NULL, 0); /* another one leaves */
	expect_counts(&m, 1);
	assert_true(m.is_ghost[1]);
	cpg_members_change(&m, all, 3, all, 1); /* and comes */
	expect_counts(&m, 2);
	assert_false(cpg_members_ring(&m, nodes, 2));

	/* Its node is back, with a process of the same number: corosync tells of no change */
	assert_true(cpg_members_ring(&m, nodes, 3));
	expect_counts(&m, 3);
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_who_joins_counts),
		cmocka_unit_test(test_ghost),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
