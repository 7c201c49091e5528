/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_core_restore.c: in which order a database is wiped or restored, by whom, and until when (restore.c) */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <errno.h>
#include <string.h>
#include "daemon/core/core_restore.h"

enum { DB = 7, CLIENT = 100, IDLE_MS = 60000 };
static const uint64_t srvid = 0xCE02;

static struct core_restores all;
static struct core_restore_step step;

/* A client of this node; of another node's only that is known */
static void begin(uint64_t client)
{
	all = (struct core_restores){ 0 };
	step = (struct core_restore_step){
		.db_id = DB, .from_pnn = { client == 0 }, .client = client, .now_ms = 1000
	};
}

static struct core_restore *of(void)
{
	struct core_restore *x = NULL;

	assert_int_equal(core_restore_of(&all, &step, &x), CORE_RESTORE_GRANTED);
	return x;
}

static struct core_restore *frozen(uint64_t client, bool is_volatile)
{
	begin(client);
	assert_int_equal(core_restore_freeze(&all, &step, is_volatile), CORE_RESTORE_GRANTED);
	return of();
}

static struct core_restore *wiped(uint64_t client, bool is_volatile)
{
	struct core_restore *x = frozen(client, is_volatile);

	core_restore_begin(x);
	assert_int_equal(core_restore_wipe(x), CORE_RESTORE_GRANTED);
	return x;
}

static void test_order(void **state)
{
	struct core_restore *x = frozen(CLIENT, false);
	enum core_restore_duty duty = CORE_RESTORE_COUNTS;

	(void)state;
	assert_int_equal(core_restore_wipe(x), CORE_RESTORE_NOT_BEGUN);
	core_restore_begin(x);
	assert_int_equal(core_restore_push(&all, x, srvid), CORE_RESTORE_NOT_WIPED);
	assert_int_equal(core_restore_commit(x, 1, &duty), CORE_RESTORE_NOT_WHOLE);
	assert_int_equal(core_restore_wipe(x), CORE_RESTORE_GRANTED);
	assert_int_equal(core_restore_confirm(x), CORE_RESTORE_NOT_PUSHING);
	assert_null(core_restore_pushing(&all, srvid));
	assert_int_equal(core_restore_push(&all, x, srvid), CORE_RESTORE_GRANTED);
	assert_ptr_equal(core_restore_pushing(&all, srvid), x);
	assert_int_equal(core_restore_push(&all, x, srvid), CORE_RESTORE_NOT_WIPED);
	assert_int_equal(core_restore_commit(x, 1, &duty), CORE_RESTORE_NOT_WHOLE);
	assert_int_equal(core_restore_add(x, slice_of("abc", 3), 2, 1000), 0);
	/* begun and wiped again, in the middle: what has come is forgotten, and more may come */
	core_restore_begin(x);
	assert_int_equal(core_restore_wipe(x), CORE_RESTORE_GRANTED);
	assert_int_equal(core_restore_add(x, slice_of("de", 2), 1, 1000), 0);
	assert_int_equal(core_restore_add(x, slice_of(NULL, 0), 0, 1000), 0);
	assert_int_equal(core_restore_add(x, slice_of("fgh", 3), 1, 1000), 0);
	assert_int_equal(core_restore_confirm(x), CORE_RESTORE_GRANTED);
	assert_int_equal(x->count, 2);
	assert_int_equal(x->len, 5);
	assert_memory_equal(x->records, "defgh", 5);
	assert_int_equal(core_restore_commit(x, 1, &duty), CORE_RESTORE_GRANTED);
	assert_int_equal(duty, CORE_RESTORE_REPLACES);
	assert_true(core_restore_may_end(x));
	core_restore_end(x);
	assert_false(core_restore_is_running(&all, DB));
}

static void test_volatile(void **state)
{
	struct core_restore *x = wiped(CLIENT, true);
	enum core_restore_duty duty = CORE_RESTORE_COUNTS;

	(void)state;
	assert_int_equal(core_restore_push(&all, x, srvid), CORE_RESTORE_ONLY_WIPED);
	assert_null(core_restore_wiped(&all, DB, 1000));
	assert_int_equal(core_restore_commit(x, 55, &duty), CORE_RESTORE_GRANTED);
	assert_int_equal(duty, CORE_RESTORE_WIPES);
	assert_int_equal(core_restore_commit(x, 56, &duty), CORE_RESTORE_IS_BUSY);
	assert_int_equal(x->reqid, 55);
	assert_false(core_restore_may_end(x));
	/* however long it takes: the client is silent because it waits */
	assert_null(core_restore_overdue(&all, UINT64_MAX));
	assert_null(core_restore_wiped(&all, DB + 1, 1000));
	assert_ptr_equal(core_restore_wiped(&all, DB, 90000), x);
	assert_null(core_restore_wiped(&all, DB, 90000));
	assert_null(core_restore_overdue(&all, 90000 + IDLE_MS - 1));
	assert_ptr_equal(core_restore_overdue(&all, 90000 + IDLE_MS), x);
	assert_true(core_restore_may_end(x));
	/* it may be done again; and its client may go before the end */
	assert_int_equal(core_restore_commit(x, 57, &duty), CORE_RESTORE_GRANTED);
	assert_ptr_equal(core_restore_abandoned(&all, CLIENT), x);
	core_restore_end(x);
	assert_null(core_restore_wiped(&all, DB, 90000));
}

/* A command of another node: the records are counted, and not kept */
static void test_counts(void **state)
{
	enum core_restore_duty duty = CORE_RESTORE_WIPES;

	(void)state;
	for (int is_volatile = 0; is_volatile < 2; is_volatile++) {
		struct core_restore *x = wiped(0, is_volatile);

		if (!is_volatile) {
			assert_int_equal(core_restore_push(&all, x, srvid), CORE_RESTORE_GRANTED);
			assert_int_equal(core_restore_add(x, slice_of("abc", 3), 4, 1000), 0);
			assert_int_equal(core_restore_confirm(x), CORE_RESTORE_GRANTED);
			assert_int_equal(x->count, 4);
			assert_null(x->records);
		}
		assert_int_equal(core_restore_commit(x, 1, &duty), CORE_RESTORE_GRANTED);
		assert_int_equal(duty, CORE_RESTORE_COUNTS);
		assert_null(core_restore_abandoned(&all, 0)); /* none of this node's */
		core_restore_end(x);
	}
}

static void test_others(void **state)
{
	struct core_restore *x = wiped(CLIENT, false), *y = NULL;
	const struct core_restore_step own = step;

	(void)state;
	assert_int_equal(core_restore_freeze(&all, &step, false), CORE_RESTORE_EXISTS);
	step.client++;
	assert_int_equal(core_restore_of(&all, &step, &y), CORE_RESTORE_NOT_FROZEN);
	step = own;
	step.from_pnn.v++;
	assert_int_equal(core_restore_of(&all, &step, &y), CORE_RESTORE_NOT_FROZEN);
	step = own;
	step.db_id++;
	assert_int_equal(core_restore_of(&all, &step, &y), CORE_RESTORE_NOT_FROZEN);
	/* the srvid alone tells whose a record is */
	assert_int_equal(core_restore_push(&all, x, srvid), CORE_RESTORE_GRANTED);
	assert_int_equal(core_restore_freeze(&all, &step, false), CORE_RESTORE_GRANTED);
	y = of();
	core_restore_begin(y);
	assert_int_equal(core_restore_wipe(y), CORE_RESTORE_GRANTED);
	assert_int_equal(core_restore_push(&all, y, srvid), CORE_RESTORE_OTHER_PUSHES);
	assert_int_equal(core_restore_push(&all, y, srvid + 1), CORE_RESTORE_GRANTED);
	for (size_t i = 2; i < CORE_RESTORES_MAX; i++) {
		step.db_id++;
		assert_int_equal(core_restore_freeze(&all, &step, false), CORE_RESTORE_GRANTED);
	}
	step.db_id++;
	assert_int_equal(core_restore_freeze(&all, &step, false), CORE_RESTORE_TOO_MANY);
	for (size_t i = 0; i < CORE_RESTORES_MAX; i++) {
		x = core_restore_abandoned(&all, CLIENT);
		assert_non_null(x);
		core_restore_end(x);
	}
	assert_null(core_restore_abandoned(&all, CLIENT));
	assert_int_equal(core_restore_freeze(&all, &step, false), CORE_RESTORE_GRANTED);
}

/* Every step and every record of its own puts the end off; what is refused does not */
static void test_idle(void **state)
{
	struct core_restore *x = wiped(CLIENT, false), *found = NULL;

	(void)state;
	assert_null(core_restore_overdue(&all, 1000 + IDLE_MS - 1));
	assert_ptr_equal(core_restore_overdue(&all, 1000 + IDLE_MS), x);
	step.now_ms = 2000;
	step.client--;
	assert_int_equal(core_restore_of(&all, &step, &found), CORE_RESTORE_NOT_FROZEN);
	assert_ptr_equal(core_restore_overdue(&all, 1000 + IDLE_MS), x);
	step.client++;
	assert_ptr_equal(of(), x);
	assert_null(core_restore_overdue(&all, 2000 + IDLE_MS - 1));
	assert_int_equal(core_restore_push(&all, x, srvid), CORE_RESTORE_GRANTED);
	assert_int_equal(core_restore_add(x, slice_of("a", 1), 1, 3000), 0);
	assert_null(core_restore_overdue(&all, 3000 + IDLE_MS - 1));
	assert_int_equal(
	    core_restore_add(x, (struct slice){ .p = x->records, .len = CORE_MAX_COMMIT }, 1, 4000),
	    -EFBIG);
	assert_int_equal(x->count, 1);
	assert_ptr_equal(core_restore_overdue(&all, 3000 + IDLE_MS), x);
	core_restore_end(x);
	assert_null(core_restore_overdue(&all, UINT64_MAX));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_order),  cmocka_unit_test(test_volatile),
		cmocka_unit_test(test_counts), cmocka_unit_test(test_others),
		cmocka_unit_test(test_idle),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
