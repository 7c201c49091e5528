/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_node_names.c: a nodeid has the name that Pacemaker has for it, and never another node's */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "daemon/pacemaker/node_names.h"

static const struct cib_corosync nobody = { .is_known = true };

static void pacemaker_counts(void **state)
{
	struct cib_node nodes[] = { { .id = "3", .name = "fs7" },
				    { .id = "fs9", .name = "fs9", .is_remote = true } };
	struct cib_member members[] = { { 3, "", false }, { 5, "fs12", false } };
	const struct cib_corosync corosync = { .members = members, .n_members = 2 };
	const struct cib cib = { .nodes = nodes, .n_nodes = 2 };
	struct node_names t = { 0 };

	(void)state;
	assert_string_equal(node_names_find(&t, 3, NULL, &nobody), "");
	assert_string_equal(node_names_find(&t, 3, &cib, &nobody), "fs7");
	assert_true(node_names_learn(&t, 3, "other"));
	assert_string_equal(node_names_find(&t, 3, &cib, &nobody), "fs7");

	/* one that the CIB does not have any more keeps its name, until somebody else has it */
	assert_true(node_names_learn(&t, 4, "fs8"));
	assert_false(node_names_learn(&t, 4, "fs8"));
	assert_string_equal(node_names_find(&t, 4, &cib, &corosync), "fs8");
	nodes[0].name = "FS8";
	assert_string_equal(node_names_find(&t, 4, &cib, &corosync), "");
	assert_true(node_names_learn(&t, 4, "fs9"));
	assert_string_equal(node_names_find(&t, 4, &cib, &corosync), "");
	assert_true(node_names_learn(&t, 4, "fs12"));
	assert_string_equal(node_names_find(&t, 4, &cib, &corosync), "");
	assert_string_equal(node_names_find(&t, 4, &cib, &nobody), "fs12");
	node_names_free(&t);
}

static void names_are_kept(void **state)
{
	char dir[] = "/tmp/test-node-names-XXXXXX", path[64];
	struct node_names t = { 0 }, again = { 0 };
	FILE *f;

	(void)state;
	assert_non_null(mkdtemp(dir));
	snprintf(path, sizeof(path), "%s/names", dir);
	assert_int_equal(node_names_read(&t, dir), 0); /* a state_dir of a version without names */
	assert_true(node_names_learn(&t, 1, "fs20"));
	assert_true(node_names_learn(&t, 1024, "store.b"));
	assert_false(node_names_learn(&t, 2, "two\nlines"));
	assert_false(node_names_learn(&t, 0, "nobody"));
	assert_false(node_names_learn(&t, 1025, "nobody"));
	assert_int_equal(node_names_write(&t, dir), 0);
	assert_int_equal(node_names_read(&again, dir), 0);
	assert_string_equal(again.name[0], "fs20");
	assert_null(again.name[1]);
	assert_string_equal(again.name[1023], "store.b");
	node_names_free(&again);

	/* one wrong letter, and none of the names counts */
	f = fopen(path, "r+");
	assert_non_null(f);
	assert_int_equal(fseek(f, sizeof("cotdb-names 1\n1 fs2") - 2, SEEK_SET), 0);
	fputc('3', f);
	fclose(f);
	assert_int_equal(node_names_read(&again, dir), -EBADMSG);
	assert_null(again.name[0]);
	f = fopen(path, "w");
	assert_non_null(f);
	fputs("something else\n", f);
	fclose(f);
	assert_int_equal(node_names_read(&again, dir), -EBADMSG);
	unlink(path);
	rmdir(dir);
	node_names_free(&t);
	node_names_free(&again);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(pacemaker_counts),
		cmocka_unit_test(names_are_kept),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
