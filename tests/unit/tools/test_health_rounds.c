/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_health_rounds.c: which round's verdict cotdb health reports, with a clock that only the rounds advance */
#include "config.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include "lib/monotonic.h"

static uint64_t now_ms;

#define monotonic_ms() now_ms
#define tool_left_ms   mock_left_ms
#define fd_wait	       mock_wait
#define facts_gather   mock_gather
#define health_judge   mock_judge
#include "tools/cotdb/health/rounds.c"

/* Pending: OK, but a node is looking again. Hanging: a source takes all the time. */
static enum { PENDING, HANGING, SETTLED } script[2];
static size_t rounds_n;

unsigned int tool_left_ms(const struct tool *t)
{
	return t->deadline_ms > now_ms ? (unsigned int)(t->deadline_ms - now_ms) : 0;
}

int fd_wait(int fd, short events, uint64_t deadline_ms)
{
	(void)fd, (void)events;
	now_ms = deadline_ms;
	return 0;
}

/* These facts are their own report */
json *facts_gather(const struct tool *t)
{
	static const char *const reports[] = { [PENDING] = "{'code':0,'is_pending':true}",
					       [HANGING] = "{'code':3,'unknown':['late']}",
					       [SETTLED] = "{'code':0}" };

	assert_true(rounds_n < 2);
	now_ms = script[rounds_n] == HANGING ? t->deadline_ms : now_ms + 10;
	return json_tokener_parse(reports[script[rounds_n++]]);
}

json *health_judge(json *facts)
{
	return json_object_get(facts);
}

static uint64_t code_of(unsigned int timeout_ms, unsigned int first, unsigned int second)
{
	const struct tool t = { .has_timeout = timeout_ms != 5000, .deadline_ms = timeout_ms };
	json *facts, *report;
	uint64_t code;

	now_ms = rounds_n = 0;
	script[0] = first, script[1] = second;
	report = health_report(&t, &facts);
	code = field_number(report, "code", 99);
	json_object_put(report);
	json_object_put(facts);
	return code;
}

static void a_late_source_gets_the_whole_time(void **state)
{
	(void)state;
	assert_int_equal(code_of(5000, HANGING, SETTLED), HEALTH_OK);
	assert_int_equal(code_of(5000, HANGING, HANGING), HEALTH_UNKNOWN);
}

/* With a long --timeout, an OK was reported after a source had hung for all that time */
static void only_a_recent_round_stands_in(void **state)
{
	(void)state;
	assert_int_equal(code_of(5000, PENDING, HANGING), HEALTH_OK);
	assert_int_equal(code_of(60000, PENDING, HANGING), HEALTH_UNKNOWN);
	assert_int_equal(code_of(60000, PENDING, SETTLED), HEALTH_OK);
}

int main(void)
{
	const struct CMUnitTest tests[] = { cmocka_unit_test(a_late_source_gets_the_whole_time),
					    cmocka_unit_test(only_a_recent_round_stands_in) };

	return cmocka_run_group_tests(tests, NULL, NULL);
}
