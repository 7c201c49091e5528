/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_handover.c: what a database has after it has moved between a single server and a cluster */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <stdlib.h>
#include <string.h>
#include "tools/cotdb/db/handover.h"

/* A value of three characters is a u32, which its last character orders. Keys have to be sorted. */
#define RECORD(key, value)                                                                         \
	{                                                                                          \
		{ (const uint8_t *)key, sizeof(key) },                                             \
		{                                                                                  \
			(const uint8_t *)value, sizeof(value)                                      \
		}                                                                                  \
	}
#define SECRET(key, value)                                                                         \
	{                                                                                          \
		{ (const uint8_t *)key, sizeof(key) - 1 },                                         \
		{                                                                                  \
			(const uint8_t *)value, sizeof(value)                                      \
		}                                                                                  \
	}
#define CONTENT(...)                                                                               \
	(&(struct content){ .record = (struct content_record[]){ __VA_ARGS__ },                    \
			    .n = sizeof((struct content_record[]){ __VA_ARGS__ }) /                \
				 sizeof(struct content_record) })

#define TIME	 "SECRETS/MACHINE_LAST_CHANGE_TIME/AD"
#define PREVIOUS "SECRETS/MACHINE_PASSWORD.PREV/AD"
#define PASSWORD "SECRETS/MACHINE_PASSWORD/AD"
#define SALT	 "SECRETS/SALTING_PRINCIPAL/DES/AD.TEST"
#define LDAP	 "SECRETS/LDAP_BIND_PW/cn=admin"

static void expect_result(struct handover h, const struct content *wanted)
{
	struct content result = handover_result(&h);

	assert_true(handover_is_complete(&result, wanted));
	free(result.record);
}

static struct handover_loss loss_of(const struct handover *h)
{
	struct content result = handover_result(h);
	const struct handover_loss loss = handover_loss(h->database, h->into, &result);

	free(result.record);
	return loss;
}

static void test_no_counter_is_lowered(void **state)
{
	const struct handover h = { "winbindd_idmap.tdb",
				    CONTENT(RECORD("GROUP HWM", "002"), RECORD("USER HWM", "007")),
				    CONTENT(RECORD("GROUP HWM", "005"), RECORD("USER HWM", "003")),
				    false, NULL };

	(void)state;
	expect_result(h, CONTENT(RECORD("GROUP HWM", "005"), RECORD("USER HWM", "007")));
	assert_int_equal(loss_of(&h).n, 0);
}

static void test_an_id_of_another_sid_is_a_loss(void **state)
{
	const struct content *one = CONTENT(RECORD("S-1", "UID 1"), RECORD("UID 1", "S-1"));
	const struct content *other = CONTENT(RECORD("S-2", "UID 1"), RECORD("UID 1", "S-2"));
	const struct content *more = CONTENT(RECORD("S-1", "UID 1"), RECORD("S-2", "UID 2"),
					     RECORD("UID 1", "S-1"), RECORD("UID 2", "S-2"));

	(void)state;
	expect_result((struct handover){ "idmap2.tdb", one, other, false, NULL }, one);
	assert_string_equal(
	    loss_of(&(struct handover){ "idmap2.tdb", one, other, false, NULL }).example,
	    "uid or gid of S-2");
	assert_int_equal(loss_of(&(struct handover){ "idmap2.tdb", one, more, false, NULL }).n, 1);
	assert_int_equal(loss_of(&(struct handover){ "idmap2.tdb", more, one, false, NULL }).n, 0);
}

/* The cluster has given gid 1, which is a local group's, to S-1, and has made a group with S-3's gid */
static void test_mappings_that_were_made_apart(void **state)
{
	const struct content *groups =
	    CONTENT(RECORD("UNIXGROUP/S-8", "\1\0\0"), RECORD("UNIXGROUP/S-9", "\3\0\0"));
	const struct content *old =
	    CONTENT(RECORD("GID 2", "S-1"), RECORD("GID 3", "S-3"), RECORD("GID 4", "S-4"),
		    RECORD("GID 5", "S-5"), RECORD("S-1", "GID 2"), RECORD("S-3", "GID 3"),
		    RECORD("S-4", "GID 4"), RECORD("S-5", "GID 5"));
	const struct content *cluster = CONTENT(RECORD("GID 1", "S-1"), RECORD("GID 4", "S-2"),
						RECORD("S-1", "GID 1"), RECORD("S-2", "GID 4"));

	(void)state;
	expect_result((struct handover){ "winbindd_idmap.tdb", cluster, old, false, groups },
		      CONTENT(RECORD("GID 2", "S-1"), RECORD("GID 4", "S-2"),
			      RECORD("GID 5", "S-5"), RECORD("S-1", "GID 2"),
			      RECORD("S-2", "GID 4"), RECORD("S-5", "GID 5")));
}

static void test_the_account_moves_whole_or_not_at_all(void **state)
{
	const struct content *newer =
	    CONTENT(SECRET(TIME, "002"), SECRET(PASSWORD, "b"), SECRET(SALT, "files"));
	const struct content *older = CONTENT(SECRET(TIME, "001"), SECRET(PREVIOUS, "z"),
					      SECRET(PASSWORD, "a"), SECRET(SALT, "files"));
	const struct content *foreign =
	    CONTENT(SECRET(TIME, "003"), SECRET(PASSWORD, "c"), SECRET(SALT, "data"));

	(void)state;
	expect_result((struct handover){ "secrets.tdb", newer, older, true, NULL }, newer);
	expect_result((struct handover){ "secrets.tdb", older, newer, true, NULL }, newer);
	expect_result((struct handover){ "secrets.tdb", newer, older, false, NULL }, older);
	expect_result((struct handover){ "secrets.tdb", newer, foreign, true, NULL }, newer);
}

/* As from a cluster that has left the domain */
static void test_other_secrets_are_added(void **state)
{
	(void)state;
	expect_result((struct handover){ "secrets.tdb", CONTENT(SECRET(LDAP, "x")),
					 CONTENT(SECRET(TIME, "001"), SECRET(PASSWORD, "a")), true,
					 NULL },
		      CONTENT(SECRET(LDAP, "x"), SECRET(TIME, "001"), SECRET(PASSWORD, "a")));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_no_counter_is_lowered),
		cmocka_unit_test(test_an_id_of_another_sid_is_a_loss),
		cmocka_unit_test(test_mappings_that_were_made_apart),
		cmocka_unit_test(test_the_account_moves_whole_or_not_at_all),
		cmocka_unit_test(test_other_secrets_are_added),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
