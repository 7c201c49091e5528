/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_past.c: what a supervisor reports to a new engine, what it writes to disk, and when */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <stdio.h>
#include <string.h>
#include "daemon/core/supervisor/past.h"
#include "lib/cursor.h"

enum { MARK_DELAY_MS = 200 };

static struct past p;
static char reported[1024]; /* to the engine */

static void op_multicast(void *world, const void *msg, size_t len)
{
	(void)world, (void)msg, (void)len;
}

static void told_add(const char *what, uint32_t pnn, uint64_t boot_id)
{
	size_t len = strlen(reported);

	(void)snprintf(reported + len, sizeof(reported) - len, "%s %u/%llu; ", what, pnn,
		       (unsigned long long)boot_id);
}

static void op_started(void *world, struct incarnation inc)
{
	(void)world;
	told_add("started", inc.pnn.v, inc.boot_id);
}

static void op_resolved(void *world, struct incarnation inc, bool is_left)
{
	(void)world;
	told_add(is_left ? "left" : "revoked", inc.pnn.v, inc.boot_id);
}

static void op_supervisor(void *world, struct pnn pnn, bool is_present, bool has_told)
{
	(void)world;
	told_add("supervisor", pnn.v, is_present + has_told);
}

static const struct roster_ops ops = { op_multicast, op_started, op_resolved, op_supervisor };

static const struct pnn three[] = { { 0 }, { 1 }, { 2 } };
static const struct persist plan = { .generation = 7,
				     .n = 3,
				     .active = { { { 0 }, 100 }, { { 1 }, 101 }, { { 2 }, 102 } } };

/* The supervisor of a node runs this, and knows nobody else */
static void runs(struct incarnation inc)
{
	uint8_t buf[ROSTER_MESSAGE];
	struct writer w = writer_of(buf, sizeof(buf));

	writer_u32(&w, 1);
	writer_u32(&w, 1);
	writer_u32(&w, inc.pnn.v);
	writer_u64(&w, inc.boot_id);
	assert_int_equal(roster_message(&p.roster, inc.pnn, slice_of(w.p, w.len)), 0);
}

/* Node 0 of three that are active in generation 7, which is on disk */
static int set_up(void **state)
{
	(void)state;
	memset(&p, 0, sizeof(p));
	past_init(&p, pnn_of(0), 1, MARK_DELAY_MS, &ops, NULL);
	past_ring(&p, three, 3);
	roster_group(&p.roster, three, 3);
	roster_engine(&p.roster, 100);
	runs(plan.active[1]);
	runs(plan.active[2]);
	assert_false(past_planned(&p, &plan, 1000));
	assert_non_null(past_write(&p, 1000, false));
	past_written(&p, true);
	assert_true(past_is_written(&p));
	reported[0] = '\0';
	return 0;
}

static void a_plan_is_written_at_once(void **state)
{
	(void)state;
	(void)past_planned(&p, &plan, 1000);
	assert_false(past_is_written(&p));
	assert_ptr_equal(past_write(&p, 1000, false), &p.disk);
	(void)past_planned(&p, &plan, 1001);
	assert_null(past_write(&p, 1001, false)); /* one after the other */
	past_written(&p, true);
	assert_non_null(past_write(&p, 1002, false));
	past_written(&p, false); /* the writer was killed */
	assert_non_null(past_write(&p, 1003, false));
	past_written(&p, true);
	assert_null(past_write(&p, 1004, false));
	assert_true(past_is_written(&p));
}

static void a_mark_waits_for_a_plan(void **state)
{
	const struct resolved r = { plan.active[1], true };

	(void)state;
	assert_true(past_resolved(&p, r, 2000));
	assert_false(past_is_written(&p));
	assert_null(past_write(&p, 2000, false));
	assert_int_equal(past_deadline_ms(&p), 2000 + MARK_DELAY_MS);
	(void)past_planned(&p, &plan, 2001); /* who is marked stays so */
	assert_non_null(past_write(&p, 2001, false));
	assert_true(p.disk.is_over[1] && !p.disk.is_over[0] && !p.disk.is_over[2]);
	assert_true(past_deadline_ms(&p) == UINT64_MAX);
}

static void a_mark_does_not_wait_for_long(void **state)
{
	(void)state;
	assert_true(past_resolved(&p, (struct resolved){ plan.active[1], false }, 2000));
	assert_true(past_resolved(&p, (struct resolved){ plan.active[2], false }, 2100));
	assert_non_null(past_write(&p, 2000 + MARK_DELAY_MS, false));
	past_written(&p, true);
	(void)past_planned(&p, &plan, 3000);
	assert_non_null(past_write(&p, 3000, false));
	past_written(&p, true);
	assert_true(past_resolved(&p, (struct resolved){ plan.active[0], true }, 3000));
	assert_non_null(past_write(&p, 3000, true)); /* nor when the supervisor ends */
}

static void a_new_engine_receives_all(void **state)
{
	(void)state;
	(void)past_resolved(&p, (struct resolved){ plan.active[1], false }, 2000);
	past_tell(&p);
	assert_string_equal(reported, "left 1/101; started 2/102; supervisor 1/2; supervisor 2/2; "
				      "supervisor 0/2; revoked 1/101; ");
	reported[0] = '\0';
	past_ring(&p, three, 1); /* out of sight, beside somebody who is known only there */
	assert_string_equal(reported, "");
	past_ring(&p, three, 3);
	assert_string_equal(reported, "left 1/101; ");
}

/* A node that starts again and again does not displace the others */
static void the_last_of_each_node_are_kept(void **state)
{
	(void)state;
	(void)past_resolved(&p, (struct resolved){ plan.active[2], true }, 2000);
	for (uint64_t boot_id = 1; boot_id <= 1000; boot_id++)
		(void)past_resolved(&p, (struct resolved){ { { 1 }, boot_id }, false }, 2000);
	assert_int_equal(p.resolved_n, 9);
	assert_int_equal(p.resolved[0].inc.pnn.v, 2);
	assert_int_equal(p.resolved[1].inc.boot_id, 993);
	assert_int_equal(p.resolved[8].inc.boot_id, 1000);
	for (uint32_t pnn = 3; pnn < CORE_MAX_NODES; pnn++)
		(void)past_resolved(&p, (struct resolved){ { { pnn }, 1 }, false }, 2000);
	assert_int_equal(p.resolved_n, PAST_RESOLVED_MAX);
	assert_int_equal(p.resolved[PAST_RESOLVED_MAX - 1].inc.pnn.v, CORE_MAX_NODES - 1);
}

static void stays_for_the_others_after_a_clean_stop(void **state)
{
	(void)state;
	assert_true(past_lingers(&p, REASON_NONE));
	assert_false(past_lingers(&p, REASON_RESTART_LIMIT));
	(void)past_resolved(&p, (struct resolved){ plan.active[1], true }, 2000);
	(void)past_resolved(&p, (struct resolved){ plan.active[2], true }, 2000);
	assert_false(past_lingers(&p, REASON_NONE));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(a_plan_is_written_at_once, set_up),
		cmocka_unit_test_setup(a_mark_waits_for_a_plan, set_up),
		cmocka_unit_test_setup(a_mark_does_not_wait_for_long, set_up),
		cmocka_unit_test_setup(a_new_engine_receives_all, set_up),
		cmocka_unit_test_setup(the_last_of_each_node_are_kept, set_up),
		cmocka_unit_test_setup(stays_for_the_others_after_a_clean_stop, set_up),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
