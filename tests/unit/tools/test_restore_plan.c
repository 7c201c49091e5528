/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_restore_plan.c: which records a restore brings back */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <string.h>
#include "tools/cotdb/db/restore_plan.h"
#include "tools/cotdb/db/source.h"

static struct content_record record(const char *key, const char *value)
{
	return (struct content_record){ slice_of(key, strlen(key) + 1),
					slice_of(value, strlen(value) + 1) };
}

static const char *step_of(const struct plan *p, const char *key)
{
	for (size_t i = 0; i < p->n; i++)
		if (strcmp((const char *)p->step[i].key.p, key) == 0)
			return p->step[i].value.len > 0 ? (const char *)p->step[i].value.p : "";
	return NULL;
}

static void test_plan_users(void **state)
{
	struct content_record a[] = { record("NEXT_RID", "005"), record("RID_1", "al"),
				      record("RID_2", "bo"), record("USER_al", "A"),
				      record("USER_bo", "B") };
	struct content_record b[] = { record("NEXT_RID", "002"), record("RID_2", "cy"),
				      record("USER_cy", "C") };
	struct content copy = { "passdb.tdb", .record = a, .n = 5 },
		       served = { "passdb.tdb", .record = b, .n = 3 };
	struct db_args args = { .is_missing = true };
	struct plan p;

	(void)state;
	plan_make(&p, &args, &copy, &served);
	assert_int_equal(p.n, 3);
	assert_string_equal(step_of(&p, "USER_al"), "A");
	assert_string_equal(step_of(&p, "RID_1"), "al");
	assert_string_equal(step_of(&p, "NEXT_RID"), "005");
	assert_int_equal(p.skipped_n, 1);
	assert_non_null(strstr(p.skipped[0], "bo"));
	plan_free(&p);

	args = (struct db_args){ .is_missing = false };
	plan_make(&p, &args, &copy, &served);
	assert_int_equal(p.n, 6);
	assert_string_equal(step_of(&p, "USER_cy"), "");
	assert_int_equal(p.deleted, 1);
	/* as in the copy: its records have 37, 33, 33, 34 and 34 bytes */
	assert_int_equal(p.bytes, 5 * 28 + 45 + 4 * 40);
	plan_free(&p);
}

/* al was made anew, and has another RID; bo is as in the copy, and has lost his */
static void test_plan_second_rid(void **state)
{
	struct content_record a[] = { record("RID_1", "al"), record("RID_2", "bo"),
				      record("USER_al", "A1"), record("USER_bo", "B") };
	struct content_record b[] = { record("RID_7", "al"), record("USER_al", "A7"),
				      record("USER_bo", "B") };
	struct content copy = { "passdb.tdb", .record = a, .n = 4 },
		       served = { "passdb.tdb", .record = b, .n = 3 };
	struct db_args args = { .is_missing = true };
	struct plan p;

	(void)state;
	plan_make(&p, &args, &copy, &served);
	assert_int_equal(p.n, 1);
	assert_string_equal(step_of(&p, "RID_2"), "bo");
	assert_int_equal(p.skipped_n, 1);
	assert_string_equal(p.skipped[0], "al: its id is no longer RID_1");
	plan_free(&p);
}

/* The SID has another uid by now; that of which neither half is there comes back whole */
static void test_plan_second_uid(void **state)
{
	static char only[] = "UID *", *only_list[] = { only };
	struct content_record a[] = { record("S-1", "UID 5"), record("S-2", "UID 6"),
				      record("UID 5", "S-1"), record("UID 6", "S-2") };
	struct content_record b[] = { record("S-1", "UID 9"), record("UID 9", "S-1") };
	struct content copy = { "idmap2.tdb", .record = a, .n = 4 },
		       served = { "idmap2.tdb", .record = b, .n = 2 };
	struct db_args args[] = { { .is_missing = true }, { .only = only_list, .only_n = 1 } };

	(void)state;
	for (size_t i = 0; i < 2; i++) {
		struct plan p;

		plan_make(&p, &args[i], &copy, &served);
		assert_int_equal(p.n, 2);
		assert_string_equal(step_of(&p, "S-2"), "UID 6");
		assert_string_equal(step_of(&p, "UID 6"), "S-2");
		assert_int_equal(p.skipped_n, 1);
		plan_free(&p);
	}
}

/* S-1's gid is claimed by a SID without the reverse record; S-2 lacks its own, and its gid is taken too */
static void test_plan_half_pairs(void **state)
{
	struct content_record a[] = { record("GID 5", "S-1"), record("S-1", "GID 5"),
				      record("S-2", "GID 6") };
	struct content_record b[] = { record("GID 6", "S-9"), record("S-8", "GID 5") };
	struct content copy = { "any", .record = a, .n = 3 },
		       served = { "any", .record = b, .n = 2 };
	struct plan p;

	(void)state;
	plan_make(&p, &(struct db_args){ .is_missing = true }, &copy, &served);
	assert_int_equal(p.n, 0);
	assert_int_equal(p.skipped_n, 2);
	plan_free(&p);
}

/* The first attempt has stored only the records that match */
static void test_plan_repeated(void **state)
{
	struct content_record a[] = { record("GID 5", "S-1"), record("GID 6", "S-3"),
				      record("S-1", "GID 5"), record("S-2", "UID 7"),
				      record("S-3", "GID 6"), record("UID 7", "S-2") };
	struct content_record b[] = { record("GID 5", "S-1"), record("GID 6", "S-3"),
				      record("S-2", "UID 7") };
	struct content copy = { "any", .record = a, .n = 6 },
		       served = { "any", .record = b, .n = 3, .is_partial = true };
	char gid[] = "GID 5", sid[] = "S-2", *only[] = { gid, sid };
	struct plan p;

	(void)state;
	plan_make(&p, &(struct db_args){ .only = only, .only_n = 2 }, &copy, &served);
	assert_int_equal(p.n, 2);
	assert_string_equal(step_of(&p, "S-1"), "GID 5");
	assert_string_equal(step_of(&p, "UID 7"), "S-2");
	plan_free(&p);
}

static void test_plan_first_steps(void **state)
{
	struct content_record a[] = { record("0", "S-1"),	   record("1", "ALLOC"),
				      record("ALLOC", "001"),	   record("CONFIG", "c"),
				      record("GID 1", "S-2"),	   record("NEXT ALLOC GID", "002"),
				      record("NEXT RANGE", "002"), record("S-1", "000"),
				      record("S-2", "GID 1") };
	static const char *const first[] = { "1", "ALLOC", "CONFIG", "NEXT ALLOC GID",
					     "NEXT RANGE" };
	struct content copy = { "any", .record = a, .n = 9 }, nothing = { .n = 0 };
	struct plan p;

	(void)state;
	plan_make(&p, &(struct db_args){ .is_missing = false }, &copy, &nothing);
	assert_int_equal(p.n, 9);
	assert_int_equal(p.first_n, 5);
	for (size_t i = 0; i < 5; i++)
		assert_string_equal((const char *)p.step[i].key.p, first[i]);
	plan_free(&p);
}

static void test_plan_autorid_layout(void **state)
{
	static const struct {
		const char *alloc, *config;
		bool agrees;
	} live[] = { { "001", "minvalue:1 rangesize:2 maxranges:10", true },
		     { "001", "minvalue:1 rangesize:3 maxranges:9", false },
		     { "002", "minvalue:1 rangesize:2 maxranges:9", false } };
	struct content_record a[] = { record("ALLOC", "001"),
				      record("CONFIG", "minvalue:1 rangesize:2 maxranges:9"),
				      record("NEXT RANGE", "003") };

	(void)state;
	for (size_t i = 0; i < 3; i++) {
		struct content_record b[] = { record("ALLOC", live[i].alloc),
					      record("CONFIG", live[i].config),
					      record("NEXT RANGE", "004") };
		struct content copy = { "any", .record = a, .n = 3 },
			       served = { "any", .record = b, .n = 3 };
		struct plan p;

		plan_make(&p, &(struct db_args){ .is_missing = true }, &copy, &served);
		assert_int_equal(p.refusal == NULL, live[i].agrees);
		plan_free(&p);
		plan_make(&p, &(struct db_args){ .is_missing = false }, &copy, &served);
		assert_int_equal(p.n, live[i].agrees ? 0 : 2);
		plan_free(&p);
		plan_make(&p, &(struct db_args){ .is_import = true }, &copy, &served);
		assert_int_equal(p.n, 2);
		plan_free(&p);
	}
}

/* The live database has never allocated a single id. The file's range for those has to be free there. */
static void test_plan_autorid_without_alloc(void **state)
{
	static const uint8_t one[] = { 1, 0, 0, 0 };
	struct content_record a[] = { record("1", "ALLOC"),
				      { slice_of("ALLOC", 6), slice_of(one, sizeof(one)) },
				      record("NEXT RANGE", "003") };
	struct content copy = { "any", .record = a, .n = 3 };

	(void)state;
	for (int is_taken = 0; is_taken < 2; is_taken++) {
		struct content_record b[] = { record(is_taken ? "1" : "0", "S-1"),
					      record("NEXT RANGE", "004") };
		struct content served = { "any", .record = b, .n = 2 };
		struct plan p;

		plan_make(&p, &(struct db_args){ .is_missing = true }, &copy, &served);
		assert_int_equal(p.refusal != NULL, is_taken);
		assert_int_equal(p.n, is_taken ? 0 : 2);
		plan_free(&p);
	}
}

static void test_plan_registry(void **state)
{
	static const char both[] = "\2\0\0\0One\0Two", one[] = "\1\0\0\0One";
	struct content_record a[] = { { slice_of("HKLM\\S", 7), slice_of(both, sizeof(both)) },
				      { slice_of("HKLM\\S\\ONE", 11), slice_of("\0\0\0\0", 4) },
				      { slice_of("HKLM\\S\\TWO", 11), slice_of("\0\0\0\0", 4) } };
	struct content_record b[] = { { slice_of("HKLM\\S", 7), slice_of(one, sizeof(one)) },
				      { slice_of("HKLM\\S\\ONE", 11), slice_of("\0\0\0\0", 4) } };
	struct content copy = { "registry.tdb", .record = a, .n = 3 },
		       served = { "registry.tdb", .record = b, .n = 2 };
	struct db_args args = { .is_missing = true };
	struct plan p;

	(void)state;
	plan_make(&p, &args, &copy, &served);
	assert_int_equal(p.n, 2);
	for (size_t i = 0; i < p.n; i++)
		if (p.step[i].key.len == 7)
			assert_true(slice_equal(p.step[i].value, slice_of(both, sizeof(both))));
	plan_free(&p);
}

/* al was made anew, and comes back as in the copy: the newer RID must not lead to al any more */
static void test_plan_owner_gives_up_its_id(void **state)
{
	static char only[] = "al", *only_list[] = { only };
	struct content_record a[] = { record("RID_1", "al"), record("USER_al", "A1") };
	struct content_record b[] = { record("RID_7", "al"), record("USER_al", "A7") };
	struct content copy = { "passdb.tdb", .record = a, .n = 2 },
		       served = { "passdb.tdb", .record = b, .n = 2 };
	struct plan p;

	(void)state;
	plan_make(&p, &(struct db_args){ .only = only_list, .only_n = 1 }, &copy, &served);
	assert_int_equal(p.n, 3);
	assert_string_equal(step_of(&p, "USER_al"), "A1");
	assert_string_equal(step_of(&p, "RID_1"), "al");
	assert_string_equal(step_of(&p, "RID_7"), "");
	plan_free(&p);
}

/* A group in another database has al's RID by now */
static void test_plan_rid_of_a_group(void **state)
{
	struct content_record a[] = { record("RID_000003e9", "al"), record("USER_al", "A") };
	struct content_record g[] = { record("UNIXGROUP/S-1-5-21-1-2-3-1001", "any gid") };
	struct content groups = { "group_mapping.tdb", .record = g, .n = 1 },
		       copy = { "passdb.tdb", .record = a, .n = 2 },
		       served = { "passdb.tdb", .related = &groups };
	struct plan p;

	(void)state;
	plan_make(&p, &(struct db_args){ .is_missing = true }, &copy, &served);
	assert_int_equal(p.n, 0);
	assert_int_equal(p.skipped_n, 1);
	assert_string_equal(p.skipped[0],
			    "al: its RID_000003e9 now belongs to S-1-5-21-1-2-3-1001");
	plan_free(&p);
}

/* The key is lost, but its parent still lists it. No list is above a hive. */
static void test_plan_registry_listed_key(void **state)
{
	struct content_record a[] = { { slice_of("HKLM\\S", 7), slice_of("\0\0\0\0", 4) } };
	struct content_record b[] = { { slice_of("HKLM", 5), slice_of("\1\0\0\0s", 6) } };
	struct content copy = { "registry.tdb", .record = a, .n = 1 };

	(void)state;
	for (size_t has_parent = 0; has_parent < 2; has_parent++) {
		struct content served = { "registry.tdb", .record = b, .n = has_parent };
		struct plan p;

		plan_make(&p, &(struct db_args){ .is_missing = true }, &copy, &served);
		assert_int_equal(p.n, 2 - has_parent);
		assert_non_null(step_of(&p, "HKLM\\S"));
		if (!has_parent)
			assert_memory_equal(step_of(&p, "HKLM"), "\1\0\0\0S", 6);
		plan_free(&p);
	}
}

static void expect_no_merge(const struct content *copy, const struct content *served,
			    const char *why)
{
	struct plan p;

	plan_make(&p, &(struct db_args){ .is_missing = true }, copy, served);
	assert_non_null(p.refusal);
	assert_non_null(strstr(p.refusal, why));
	plan_free(&p);
	plan_make(&p, &(struct db_args){ .is_missing = false }, copy, served);
	assert_null(p.refusal);
	plan_free(&p);
}

static void test_plan_registry_in_an_unknown_format(void **state)
{
	struct content_record a[] = { { slice_of("HKLM\\S", 7), slice_of("\0\0\0\0", 4) } };
	struct content_record b[] = { { slice_of("HKLM", 5), slice_of("\1\0\0\0\1\0\0\0t", 10) } };

	(void)state;
	expect_no_merge(&(struct content){ "registry.tdb", .record = a, .n = 1 },
			&(struct content){ "registry.tdb", .record = b, .n = 1 }, "unknown format");
}

static void test_plan_formats_differ(void **state)
{
	struct content_record a[] = { record("INFO/version", "4"), record("USER_al", "A") };
	struct content_record b[] = { record("INFO/version", "5"), record("USER_bo", "B") };
	struct content copy = { "passdb.tdb", .record = a, .n = 2 },
		       served = { "passdb.tdb", .record = b, .n = 2 };
	struct plan p;

	(void)state;
	expect_no_merge(&copy, &served, "another format");
	a[0] = b[0];
	plan_make(&p, &(struct db_args){ .is_missing = true }, &copy, &served);
	assert_null(p.refusal);
	assert_string_equal(step_of(&p, "USER_al"), "A");
	plan_free(&p);
}

static struct content_record secret(const char *key, const char *value)
{
	return (struct content_record){ slice_of(key, strlen(key)),
					slice_of(value, strlen(value)) };
}

static void expect_steps(struct db_args args, const struct content *copy,
			 const struct content *served, size_t n, bool keeps_account)
{
	struct plan p;

	plan_make(&p, &args, copy, served);
	assert_int_equal(p.n, n);
	assert_int_equal(p.keeps_account, keeps_account);
	plan_free(&p);
}

/* The times are little endian, so "1002" is later than "2001" */
static void test_plan_machine_account(void **state)
{
	static char only[] = "SECRETS/*", *only_list[] = { only };
	struct content_record a[] = { secret("SECRETS/LDAP_BIND_PW/AD", "a"),
				      secret("SECRETS/MACHINE_LAST_CHANGE_TIME/AD", "2001"),
				      secret("SECRETS/MACHINE_PASSWORD.PREV/AD", "a"),
				      secret("SECRETS/MACHINE_PASSWORD/AD", "a"),
				      secret("SECRETS/SALTING_PRINCIPAL/DES/AD.TEST", "files"),
				      secret("SECRETS/SID/FILES", "a") };
	struct content_record b[] = { secret("SECRETS/MACHINE_LAST_CHANGE_TIME/AD", "1002"),
				      secret("SECRETS/MACHINE_PASSWORD/AD", "b"),
				      secret("SECRETS/SALTING_PRINCIPAL/DES/AD.TEST", "files"),
				      secret("SECRETS/SID/AD", "b"),
				      secret("SECRETS/SID/FILES", "b") };
	const struct content older = { .record = a, .n = 6 },
			     unjoined = { .record = a + 5, .n = 1 };
	const struct content newer = { .record = b, .n = 5 }, no_password = { .record = b, .n = 1 };
	const struct db_args all = { .only_n = 0 };

	(void)state;
	expect_steps(all, &older, &newer, 2, true);
	expect_steps(all, &unjoined, &newer, 5, false);
	expect_steps((struct db_args){ .is_missing = true }, &older, &newer, 1, true);
	expect_steps(all, &newer, &older, 6, false);
	expect_steps(all, &older, &no_password, 6, false);
	expect_steps((struct db_args){ .only = only_list, .only_n = 1 }, &older, &newer, 5, false);
	expect_steps((struct db_args){ .is_import = true }, &older, &newer, 6, false);
	b[2].value = slice_of("other", 5);
	expect_steps(all, &older, &newer, 7, false);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_plan_users),
		cmocka_unit_test(test_plan_second_rid),
		cmocka_unit_test(test_plan_second_uid),
		cmocka_unit_test(test_plan_half_pairs),
		cmocka_unit_test(test_plan_repeated),
		cmocka_unit_test(test_plan_first_steps),
		cmocka_unit_test(test_plan_autorid_layout),
		cmocka_unit_test(test_plan_autorid_without_alloc),
		cmocka_unit_test(test_plan_registry),
		cmocka_unit_test(test_plan_owner_gives_up_its_id),
		cmocka_unit_test(test_plan_rid_of_a_group),
		cmocka_unit_test(test_plan_registry_listed_key),
		cmocka_unit_test(test_plan_registry_in_an_unknown_format),
		cmocka_unit_test(test_plan_formats_differ),
		cmocka_unit_test(test_plan_machine_account),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
