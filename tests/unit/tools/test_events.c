/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_events.c: the merging of journals, and --since */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "lib/json_add.h"
#include "lib/status/field.h"
#include "tools/cotdb/events/since.h"
#include "tools/cotdb/events/timeline.h"

#define SECOND_US INT64_C(1000000)
#define NOW_US	  (1790000000 * SECOND_US)
#define UP_US	  (5000 * SECOND_US)

/* A node whose clock is off by skew_s answers 1 ms after the question, with events such as "lost 30": so many seconds
 * ago */
static uint64_t take(struct timeline *t, const char *node, int64_t skew_s, const char *events,
		     uint64_t after_us)
{
	json *journal = json_object_new_object(), *list = json_object_new_array();

	add_number(journal, "now_us", UP_US);
	add_number(journal, "wall_us", (uint64_t)(NOW_US + 1000 + skew_s * SECOND_US));
	json_object_object_add(journal, "events", list);
	for (char *end; *events != '\0'; events = end + (*end == ' ')) {
		json *one = json_object_new_object();
		int len = (int)strcspn(events, " ");

		json_object_object_add(one, "event", json_object_new_string_len(events, len));
		add_number(one, "at_us",
			   (uint64_t)(UP_US - strtol(events + len, &end, 10) * SECOND_US));
		json_object_array_add(list, one);
	}
	after_us = timeline_take(
	    t, &(struct timeline_answer){ node, journal, NOW_US, NOW_US + 2000 }, after_us);
	json_object_put(journal);
	return after_us;
}

/* As "lost:2", with the number of nodes that have seen it */
static void expect(struct timeline *t, const char *wanted)
{
	char text[256] = "";

	timeline_merge(t);
	for (size_t i = 0, len = 0; i < t->n; i++)
		len += (size_t)snprintf(text + len, sizeof(text) - len, "%s%s:%zu",
					i > 0 ? " " : "", field_text(t->of[i].event, "event", ""),
					field_count(t->of[i].event, "seen_by"));
	assert_string_equal(text, wanted);
}

static void test_wrong_clocks(void **state)
{
	struct timeline t = { 0 };

	(void)state;
	take(&t, "ahead", 86400, "first 40 lost 30", 0);
	take(&t, "behind", -3600, "lost 29 last 10", 0);
	take(&t, "right", 0, "lost 29 middle 20", 0);
	expect(&t, "first:1 lost:3 middle:1 last:1");
	assert_int_equal(t.of[0].time_us, NOW_US + 2000 - 40 * SECOND_US);
	assert_int_equal(t.of[2].time_us, NOW_US + 1000 - 20 * SECOND_US);
	assert_int_equal(t.of[3].time_us, NOW_US - 10 * SECOND_US);
	timeline_free(&t);
}

static void test_repeated_happenings_stay_apart(void **state)
{
	struct timeline t = { 0 };

	(void)state;
	take(&t, "a", 0, "moved 900 moved 30 moved 20", 0);
	take(&t, "b", 0, "moved 500 moved 29 moved 21", 0);
	expect(&t, "moved:1 moved:1 moved:2 moved:2");
	timeline_free(&t);
}

static void test_later_rounds(void **state)
{
	struct timeline t = { 0 };
	uint64_t cursor = take(&t, "a", 0, "lost 300 fenced 200", 0);

	(void)state;
	expect(&t, "lost:1 fenced:1");
	take(&t, "a", 0, "lost 300 fenced 200 joined 1", cursor);
	take(&t, "late", 0, "old 400 lost 299", 0);
	expect(&t, "old:1 lost:2 fenced:1 joined:1");
	timeline_free(&t);
}

static void test_nonsense_from_a_node(void **state)
{
	json *journal = json_tokener_parse("{ \"now_us\": 18446744073709551615, \"wall_us\": -1, "
					   "\"events\": [ 1, null, [], { \"at_us\": 1 } ] }");
	struct timeline t = { 0 };

	(void)state;
	timeline_take(&t, &(struct timeline_answer){ "a", journal, NOW_US, NOW_US }, 0);
	expect(&t, ":1");
	assert_in_range(t.of[0].time_us, 0, NOW_US);
	json_object_put(journal);
	timeline_free(&t);
}

static void test_since(void **state)
{
	const time_t day = 1797552000, now = day + 12 * 3600; /* 2026-12-18 12:00 UTC */
	const struct {
		const char *text;
		time_t since;
	} good[] = { { "90", now - 90 },
		     { "10min", now - 600 },
		     { "36h", day - 86400 },
		     { "2d", now - 2 * 86400 },
		     { "11:30", now - 1800 },
		     { "12:00:01", now - 86399 },
		     { "2026-12-18", day },
		     { "2026-12-18 00:01", day + 60 },
		     { "2026-12-17T23:59:59", day - 1 } };
	const char *const bad[] = { "", "d", "-1d", "3x", "25:00", "2026-04-31", "11:30 x" };
	time_t since;

	(void)state;
	setenv("TZ", "UTC", 1);
	tzset();
	for (size_t i = 0; i < sizeof(good) / sizeof(good[0]); i++) {
		assert_int_equal(since_parse(good[i].text, now, &since), 0);
		assert_int_equal(since, good[i].since);
	}
	for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++)
		assert_int_equal(since_parse(bad[i], now, &since), -EINVAL);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_wrong_clocks),
		cmocka_unit_test(test_repeated_happenings_stay_apart),
		cmocka_unit_test(test_later_rounds),
		cmocka_unit_test(test_nonsense_from_a_node),
		cmocka_unit_test(test_since),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
