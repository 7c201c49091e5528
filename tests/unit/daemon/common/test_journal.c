/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_journal.c: the ring of events, and what the next process finds of it */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <errno.h>
#include <fcntl.h>
#include <json-c/json.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "daemon/common/journal.h"

static char directory[64], path[80];

static int begin(void **state)
{
	(void)state;
	snprintf(directory, sizeof(directory), "test_journal.XXXXXX");
	assert_non_null(mkdtemp(directory));
	snprintf(path, sizeof(path), "%s/" JOURNAL_FILE, directory);
	return journal_open(directory, true);
}

static int end(void **state)
{
	(void)state;
	return unlink(path) | rmdir(directory);
}

static void add(uint64_t first, uint64_t last)
{
	for (uint64_t i = first; i <= last; i++)
		journal_add(&(struct event){ .kind = EVENT_NODE_LOST, .key = i }, "lost");
}

static void expect_keys(uint64_t first, uint64_t last)
{
	for (uint64_t i = first; i <= last; i++)
		assert_int_equal(journal_at(i - first)->key, i);
	assert_null(journal_at(last - first + 1));
}

static void test_newest_survive_restarts(void **state)
{
	(void)state;
	add(1, JOURNAL_EVENTS + 10);
	expect_keys(11, JOURNAL_EVENTS + 10);
	assert_int_equal(journal_open(directory, true), 0);
	add(JOURNAL_EVENTS + 11, JOURNAL_EVENTS + 15);
	assert_int_equal(journal_open(directory, false), 0);
	expect_keys(16, JOURNAL_EVENTS + 15);
	assert_int_equal(journal_count(EVENT_NODE_LOST), JOURNAL_EVENTS + 15);
	assert_int_equal(journal_count(EVENT_NODE_LEFT), 0);
}

static void test_damaged_slots_are_skipped(void **state)
{
	int fd = open(path, O_WRONLY);

	(void)state;
	add(1, 4);
	assert_int_equal(pwrite(fd, "x", 1, 100), 1);
	assert_int_equal(ftruncate(fd, lseek(fd, 0, SEEK_END) - 1), 0);
	close(fd);
	assert_int_equal(journal_open(directory, true), 0);
	add(4, 5);
	assert_int_equal(journal_open(directory, false), 0);
	expect_keys(2, 5);
}

static void test_works_without_a_file(void **state)
{
	(void)state;
	assert_int_equal(journal_open("/nonexistent", true), -ENOENT);
	add(1, 2);
	expect_keys(1, 2);
}

/* An answer has 1 MiB, and the flight recorder takes up to 256 KiB of that */
static void test_longest_texts_fit(void **state)
{
	struct json_object *all;
	char odd[1000] = "";

	(void)state;
	memset(odd, '\033', sizeof(odd) - 1);
	for (size_t i = 0; i < JOURNAL_EVENTS; i++)
		journal_add(
		    &(struct event){ EVENT_NODE_FENCED, odd, odd, odd, UINT64_MAX, UINT64_MAX },
		    "%s", odd);
	assert_int_equal(journal_open(directory, false), 0);
	assert_non_null(journal_at(JOURNAL_EVENTS - 1));
	all = journal_json(0);
	assert_true(strlen(json_object_to_json_string(all)) < 700U << 10);
	json_object_put(all);
	all = journal_json(journal_at(JOURNAL_EVENTS - 3)->at_us);
	assert_int_equal(json_object_array_length(json_object_object_get(all, "events")), 2);
	json_object_put(all);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(test_newest_survive_restarts, begin, end),
		cmocka_unit_test_setup_teardown(test_damaged_slots_are_skipped, begin, end),
		cmocka_unit_test_setup_teardown(test_works_without_a_file, begin, end),
		cmocka_unit_test_setup_teardown(test_longest_texts_fit, begin, end),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
