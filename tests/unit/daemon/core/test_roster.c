/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_roster.c: what a supervisor marks on disk, and whose last word it waits for. The roster as a
 * whole is tested by the simulator. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include "daemon/core/supervisor/roster.h"
#include "tests/unit/host_order.h"

static struct roster r;

static void op_multicast(void *world, const void *msg, size_t len)
{
	(void)world, (void)msg, (void)len;
}
static void op_started(void *world, struct incarnation inc)
{
	(void)world, (void)inc;
}
static void op_resolved(void *world, struct incarnation inc, bool is_left)
{
	(void)world, (void)inc, (void)is_left;
}
static void op_supervisor(void *world, struct pnn pnn, bool is_present, bool has_told)
{
	(void)world, (void)pnn, (void)is_present, (void)has_told;
}
static const struct roster_ops ops = { op_multicast, op_started, op_resolved, op_supervisor };

static const struct pnn three[] = { { 0 }, { 1 }, { 2 } };
static const struct incarnation list[] = { { { 0 }, 100 }, { { 1 }, 101 }, { { 2 }, 102 } };

/* What the supervisor of list[who] says when it runs that, and knows those behind it */
static void tells(uint32_t who, size_t others)
{
	uint8_t buf[ROSTER_MESSAGE];
	struct writer w = writer_of(buf, sizeof(buf));

	writer_u32(&w, 1);
	writer_u32(&w, (uint32_t)(1 + others));
	for (size_t i = who; i <= who + others; i++) {
		writer_u32(&w, (i < 3 ? list[i].pnn : pnn_of(3)).v);
		writer_u64(&w, i < 3 ? list[i].boot_id : 103);
	}
	assert_int_equal(roster_message(&r, pnn_of(who), slice_of(w.p, w.len)), 0);
}

static int set_up(void **state)
{
	(void)state;
	roster_init(&r, pnn_of(0), 1, &ops, NULL);
	roster_ring(&r, three, 3);
	roster_group(&r, three, 3);
	roster_engine(&r, 100);
	return 0;
}

static void marks_who_has_left(void **state)
{
	bool is_over[3] = { false };

	(void)state;
	tells(1, 0);
	tells(2, 0);
	assert_false(roster_mark(&r, list, is_over, 3));
	assert_true(roster_awaits(&r, list, 3));
	roster_over(&r, list[1]);
	assert_true(roster_mark(&r, list, is_over, 3));
	assert_false(roster_mark(&r, list, is_over, 3));
	assert_true(is_over[1] && !is_over[0] && !is_over[2]);
	assert_true(roster_awaits(&r, list, 3));
	roster_over(&r, list[2]);
	roster_over(&r, list[0]);
	assert_false(roster_awaits(&r, list, 3));
	assert_true(roster_mark(&r, list, is_over, 3));
	assert_true(is_over[0] && is_over[2]);
}

/* It had not told what it knows of others */
static void not_who_has_told_nothing(void **state)
{
	bool is_over[3] = { false };

	(void)state;
	roster_over(&r, list[1]);
	assert_false(roster_mark(&r, list, is_over, 3));
}

/* The supervisor of node 2 knows of one that the list has not */
static void nobody_while_the_list_is_short(void **state)
{
	struct incarnation stranger = { { 3 }, 103 };
	bool is_over[3] = { false };

	(void)state;
	tells(1, 0);
	tells(2, 1);
	roster_over(&r, list[1]);
	assert_false(roster_mark(&r, list, is_over, 3));
	roster_over(&r, stranger);
	assert_true(roster_mark(&r, list, is_over, 3));
}

static void waits_for_those_who_are_here(void **state)
{
	(void)state;
	roster_leave(&r, pnn_of(1));
	roster_group(&r, three, 1);
	assert_false(roster_awaits(&r, list, 3));
	assert_int_equal(r.n, 1); /* node 2 is lost, node 1 is not */
	assert_int_equal(r.inc[0].pnn.v, 2);
}

/* A supervisor that left and came back may die */
static void leaves_once(void **state)
{
	(void)state;
	roster_leave(&r, pnn_of(1));
	roster_group(&r, three, 3);
	roster_group(&r, three, 1);
	assert_int_equal(r.n, 2);
}

static void a_mark_counts_in_sight(void **state)
{
	(void)state;
	assert_true(roster_is_in_sight(&r, list[2]));
	roster_ring(&r, three, 2);
	assert_false(roster_is_in_sight(&r, list[2]));
	assert_false(roster_is_in_sight(&r, (struct incarnation){ { CORE_MAX_NODES }, 1 }));
}

static void truncated_messages_are_refused(void **state)
{
	static const uint8_t whole[4 + 4 + 12] = {
		[LOW_U32] = 1, [4 + LOW_U32] = 1, [8 + LOW_U32] = 1, [12 + LOW_U64] = 101
	};

	(void)state;
	for (size_t len = 0; len <= sizeof(whole); len++)
		assert_int_equal(roster_message(&r, pnn_of(1), slice_of(whole, len)),
				 len < sizeof(whole) ? -EBADMSG : 0);
}

/* A plan without this node's engine says nothing about the nodes that are out of reach */
static void forgets_only_by_its_own_plan(void **state)
{
	(void)state;
	roster_group(&r, three, 2);
	roster_planned(&r, list + 1, 1);
	assert_int_equal(r.n, 1);
	roster_planned(&r, list, 2);
	assert_int_equal(r.n, 0);
}

/* It may have had to leave out an engine that the list lacks */
static void nobody_while_the_roster_is_full(void **state)
{
	static struct incarnation all[ROSTER_MAX + 1];
	bool is_over[ROSTER_MAX + 1] = { false };
	uint8_t buf[ROSTER_MESSAGE];
	struct writer w = writer_of(buf, sizeof(buf));

	(void)state;
	tells(1, 0);
	roster_over(&r, all[ROSTER_MAX] = list[1]);
	writer_u32(&w, 0);
	writer_u32(&w, ROSTER_MAX);
	for (size_t i = 0; i < ROSTER_MAX; i++) {
		all[i] = (struct incarnation){ { 3 }, 200 + i };
		writer_u32(&w, all[i].pnn.v);
		writer_u64(&w, all[i].boot_id);
	}
	assert_int_equal(roster_message(&r, pnn_of(2), slice_of(w.p, w.len)), 0);
	assert_false(roster_mark(&r, all, is_over, ROSTER_MAX + 1));
	roster_over(&r, all[0]);
	assert_true(roster_mark(&r, all, is_over, ROSTER_MAX + 1));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(marks_who_has_left, set_up),
		cmocka_unit_test_setup(not_who_has_told_nothing, set_up),
		cmocka_unit_test_setup(nobody_while_the_list_is_short, set_up),
		cmocka_unit_test_setup(waits_for_those_who_are_here, set_up),
		cmocka_unit_test_setup(leaves_once, set_up),
		cmocka_unit_test_setup(a_mark_counts_in_sight, set_up),
		cmocka_unit_test_setup(truncated_messages_are_refused, set_up),
		cmocka_unit_test_setup(forgets_only_by_its_own_plan, set_up),
		cmocka_unit_test_setup(nobody_while_the_roster_is_full, set_up),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
