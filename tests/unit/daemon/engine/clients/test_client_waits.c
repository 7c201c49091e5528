/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_client_waits.c: what is advised about the holder of one of Samba's locks */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
#include <cmocka.h>
#include "client_world.h"
#include "daemon/engine/waits/waits.h"
#include "lib/status/field.h"

static void expect_fix(struct engine *e, char state, bool has_fix)
{
	struct wait *x = waits_get(e->clients->waits, WAIT_SAMBA, 1, 1, 1234, 1);
	struct json_object *list;

	x->holder = (struct store_holder){ .pid = 1234, .state = state, .program = "smbd" };
	list = waits_json(e->clients, 10000);
	assert_int_equal(field_text(list_at(list, 0), "cure", "?")[0] != '\0', has_fix);
	json_object_put(list);
}

/* Its node has not said whether the holder waits itself */
static void test_no_fix_for_an_unknown_holder(void **state)
{
	char directory[] = "/tmp/cotdb-waits-XXXXXX", path[64];
	struct engine *e;
	int error;

	(void)state;
	assert_non_null(mkdtemp(directory));
	(void)snprintf(path, sizeof(path), "%s/socket", directory);
	e = world_open(path, true, &error);
	assert_non_null(e);
	expect_fix(e, 'T', true);
	expect_fix(e, '?', false);
	world_close(e);
	assert_int_equal(rmdir(directory), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = { cmocka_unit_test(test_no_fix_for_an_unknown_holder) };

	return cmocka_run_group_tests(tests, NULL, NULL);
}
