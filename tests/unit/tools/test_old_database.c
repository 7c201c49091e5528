/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_old_database.c: what the cluster lacks or contradicts of a single server's ids and share permissions */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <string.h>
#include "tools/cotdb/db/old_database.h"

#define BYTES(text)                                                                                \
	{                                                                                          \
		(const uint8_t *)(text), sizeof(text) - 1                                          \
	}
#define RECORD(key, value)                                                                         \
	{                                                                                          \
		BYTES(key "\0"), BYTES(value)                                                      \
	}
#define TEXT(key, value)      RECORD(key, value "\0")
#define NUMBER(key, low_byte) RECORD(key, low_byte "\0\0\0")
#define ALIAS(sid, gid_byte)  RECORD("UNIXGROUP/" sid, gid_byte "\0\0\0\4\0\0\0name\0\0")
/* The records in the order of their keys */
#define CONTENT(...)                                                                               \
	{                                                                                          \
		.record = (struct content_record[]){ __VA_ARGS__ },                                \
		.n = sizeof((struct content_record[]){ __VA_ARGS__ }) /                            \
		     sizeof(struct content_record)                                                 \
	}
#define SID    "S-1-5-21-1-2-3-4"
#define LAYOUT RECORD("CONFIG", "minvalue:100000 rangesize:100000 maxranges:9")

static void expect(const struct id_databases *old, struct id_databases live, size_t lacking,
		   size_t contradicted)
{
	const struct old_difference d = old_ids_compare(old, &live);

	assert_int_equal(d.lacking, lacking);
	assert_int_equal(d.contradicted, contradicted);
}

static void test_mappings(void **state)
{
	const struct id_databases old = { .idmap =
					      CONTENT(TEXT(SID, "UID 7"), TEXT("UID 7", SID)) };

	(void)state;
	expect(&old, old, 0, 0);
	expect(&old, (struct id_databases){ .idmap.n = 0 }, 1, 0);
	expect(&old, (struct id_databases){ .idmap = CONTENT(TEXT(SID, "UID 8")) }, 0, 1);
	expect(&old, (struct id_databases){ .idmap = CONTENT(TEXT("S-1-1-0", "UID 7")) }, 0, 1);
	expect(&old, (struct id_databases){ .idmap = CONTENT(TEXT("UID 7", "S-1-1-0")) }, 0, 1);
	expect(&old, (struct id_databases){ .idmap = CONTENT(TEXT("S-1-1-0", "GID 7")) }, 1, 0);
}

static void test_local_groups(void **state)
{
	const struct content counter = CONTENT(NUMBER("GROUP HWM", "\10"));
	const struct id_databases old = { counter, CONTENT(ALIAS(SID, "\7")) };

	(void)state;
	expect(&old, old, 0, 0);
	expect(&old, (struct id_databases){ .groups = old.groups }, 1, 0);
	expect(&old, (struct id_databases){ .idmap = counter }, 0, 0);
	expect(&old, (struct id_databases){ counter, CONTENT(ALIAS(SID, "\6")) }, 0, 1);
	expect(&old, (struct id_databases){ counter, CONTENT(ALIAS("S-1-5-32-544", "\7")) }, 0, 1);
	expect(&old, (struct id_databases){ CONTENT(TEXT("S-1-1-0", "GID 7")), old.groups }, 0, 1);
}

/* A restore with --missing refuses all records if single ids come from another range, so none counts as lacking */
static void test_autorid(void **state)
{
	const struct id_databases old = { .idmap = CONTENT(NUMBER("ALLOC", "\0"), LAYOUT,
							   NUMBER(SID, "\2")) };

	(void)state;
	expect(&old, (struct id_databases){ .idmap = CONTENT(NUMBER("ALLOC", "\0"), LAYOUT) }, 1,
	       0);
	expect(&old, (struct id_databases){ .idmap = CONTENT(NUMBER("ALLOC", "\1"), LAYOUT) }, 0,
	       2);
	assert_true(old_ids_fit(&old, (struct id_range){ 100000, 999999, 100000 }));
	assert_false(old_ids_fit(&old, (struct id_range){ 100000, 999999, 10000 }));
	assert_false(old_ids_fit(&old, (struct id_range){ 100000, 999999, 0 }));
}

/* Whatever differs from the default's list, or cannot be read, may restrict the share */
static void test_default_permissions(void **state)
{
	enum { ENTRIES = 24, TYPE = 28, MASK = 32, LAST = 47 };
	static const char open[] = "\1\0\4\x80\0\0\0\0\0\0\0\0\0\0\0\0\x14\0\0\0\2\0\x1c\0\1\0\0\0"
				   "\0\0\x14\0\xff\1\x1f\0\1\1\0\0\0\0\0\1\0\0\0\0";
	static const size_t places[] = { ENTRIES, TYPE, MASK, LAST };
	struct content_record r = RECORD("SECDESC/data", open);
	char changed[sizeof(open)];

	(void)state;
	assert_null(old_share_name(&r));
	while (--r.value.len > 0)
		assert_string_equal(old_share_name(&r), "data");
	for (size_t i = 0; i < sizeof(places) / sizeof(places[0]); i++) {
		memcpy(changed, open, sizeof(open));
		changed[places[i]] ^= 1;
		r.value = slice_of(changed, sizeof(open) - 1);
		assert_string_equal(old_share_name(&r), "data");
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_mappings),
		cmocka_unit_test(test_local_groups),
		cmocka_unit_test(test_autorid),
		cmocka_unit_test(test_default_permissions),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
