/* SPDX-License-Identifier: GPL-3.0-or-later */
/* kerberos: a controller's answer, secrets.tdb and keytabs, also when they are cut short or damaged */
#include "config.h"
#include <stdarg.h>
#include <setjmp.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <stdlib.h>
#include "lib/samba/machine_keys.h"
#include "daemon/watch/watch.h"

#define BYTES(text) slice_of(text, sizeof(text) - 1)
/* 26 bytes: a realm, a name of one component, its type, a time, a version, and a key of type 18 */
#define ENTRY(name, key) "\0\0\0\032\0\1\0\1R\0\2" name "\0\0\0\1\0\0\0\0\1\0\022\0\4" key

/* A copy of exactly that size, so that a sanitizer sees a read beyond it */
static struct slice part_of(struct slice whole, size_t len)
{
	void *copy = malloc(len > 0 ? len : 1);

	assert_non_null(copy);
	return slice_of(memcpy(copy, whole.p, len), len);
}

static void part_free(struct slice part)
{
	free((void *)(uintptr_t)part.p);
}

static void test_controller_time(void **state)
{
	const struct slice answers[] = {
		BYTES("\4\013currentTime\x31\023\4\02120270102030405"),
		BYTES("\4\013currentTime\x31\x84\0\0\0\023\4\02120270102030405"),
	};
	int64_t time_s = 0;

	(void)state;
	for (size_t i = 0; i < 2; i++) {
		for (size_t len = 0; len <= answers[i].len; len++) {
			const struct slice part = part_of(answers[i], len);

			assert_int_equal(clock_answer_parse(part, &time_s), len == answers[i].len);
			part_free(part);
		}
		assert_int_equal(time_s, 1798859045);
	}
	assert_false(clock_answer_parse(BYTES("currentTime\x31\023\4\02120271302030405"), &time_s));
	assert_false(clock_answer_parse(BYTES("currentTime\x31\xff\4\02120270102030405"), &time_s));
}

/* As Samba 4.17 has stored the passwords "newpw" and, before it, "oldpass" */
static const char record_hex[] =
    "0100000000000000010000000000020000000000000000000000000000000000060000000000000006000000"
    "460049004c00450053000000070000000000000007000000460049004c004500530024000000020004000600"
    "040002000e001000080002000e0010000c00020000000000000000000000000000000000100002001a000000"
    "020000004000000000000000000000001400020000006dc64717da01020000000000000000000000f1aef1ae"
    "180002000000000003000000000000000200000041004400080000000000000007000000610064002e007400"
    "6500730074000000080000000000000007000000610064002e00740065007300740000000400000001040000"
    "00000005150000000100000002000000030000001b000000000000001b00000068006f00730074002f006600"
    "69006c00650073002e00610064002e0074006500730074004000410044002e00540045005300540000000000"
    "00006dc64717da01080000000000000008000000610064002e00740065007300740000000a0000006e006500"
    "77007000770063330e52f9aa91b8132e0d9b8b8f723d00001c00020000100000030000001200000000100000"
    "200000009d5f85720015cc3340ec46de88624f65f813309c1be1a332e62ca6556a38a3c31100000000100000"
    "100000007a50785133afaaa8b96c28b3fb1eca5417000000001000001000000063330e52f9aa91b8132e0d9b"
    "8b8f723d190000000000000019000000410044002e00540045005300540068006f0073007400660069006c00"
    "650073002e00610064002e007400650073007400000000000000000000000000080000000000000008000000"
    "610064002e00740065007300740000000e0000006f006c0064007000610073007300b9e1e3c274209cc4be83"
    "3f38cc38b0090000200002000010000003000000120000000010000020000000bec075cc680788748f25e6f2"
    "7e3ee1d63e8576627d6180e18591aa1cf46d167d11000000001000001000000087b8a05523cdca2b12d8cf81"
    "ccfeda37170000000010000010000000b9e1e3c274209cc4be833f38cc38b009190000000000000019000000"
    "410044002e00540045005300540068006f0073007400660069006c00650073002e00610064002e0074006500"
    "730074000000";

static void test_secrets(void **state)
{
	uint8_t record[sizeof(record_hex) / 2];
	struct machine_keys keys;

	(void)state;
	for (size_t i = 0; i < sizeof(record); i++)
		record[i] = (uint8_t)strtoul(
		    (char[]){ record_hex[2 * i], record_hex[2 * i + 1], 0 }, NULL, 16);
	assert_true(machine_keys_parse(slice_of(record, sizeof(record)), &keys));
	assert_int_equal(keys.n, 6);
	assert_int_equal(keys.n_current, 3);
	assert_int_equal(keys.of[0].len, 32);
	assert_memory_equal(keys.of[0].p, "\x9d\x5f\x85\x72", 4);
	for (size_t len = 0; len < sizeof(record); len++) {
		const struct slice part = part_of(slice_of(record, len), len);

		assert_false(machine_keys_parse(part, &keys));
		part_free(part);
	}
}

static void test_keytab(void **state)
{
	const struct machine_keys keys = { { BYTES("new!"), BYTES("old!") }, 2, 1 };
	const struct {
		struct slice file;
		enum keytab_content content;
	} cases[] = {
		{ BYTES(""), KEYTAB_EMPTY },
		{ BYTES("\5\2"), KEYTAB_EMPTY },
		{ BYTES("\5\1" ENTRY("A$", "old!")), KEYTAB_FOREIGN },
		{ BYTES("\5\2" ENTRY("B$", "else")), KEYTAB_FOREIGN },
		{ BYTES("\5\2" ENTRY("B$", "old!")), KEYTAB_STALE },
		{ BYTES("\5\2" ENTRY("a$", "gone")), KEYTAB_STALE },
		{ BYTES("\5\2\x80\0\0\0" ENTRY("A$", "new!")), KEYTAB_EMPTY },
		{ BYTES("\5\2" ENTRY("A$", "old!") "\xff\xff\xff\xfcnew!"), KEYTAB_STALE },
		{ BYTES("\5\2\xff\xff\xff\xfchole" ENTRY("A$", "old!") ENTRY("A$", "new!")),
		  KEYTAB_CURRENT },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		assert_int_equal(keytab_compare(cases[i].file, &keys, "A$"), cases[i].content);
		for (size_t len = 0; len < cases[i].file.len; len++) {
			const struct slice part = part_of(cases[i].file, len);

			assert_int_not_equal(keytab_compare(part, &keys, "A$"), KEYTAB_CURRENT);
			part_free(part);
		}
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_controller_time),
		cmocka_unit_test(test_secrets),
		cmocka_unit_test(test_keytab),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
