/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_check_watchdog.c: which quorum and timeouts `cotdb check` accepts for fencing by watchdog */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <cmocka.h>
#include "tools/check/check.h"
#include "tools/common/text_list.h"

static const struct {
	const char *wait, *request; /* stonith-watchdog-timeout, stonith-timeout */
	unsigned int watchdog_s, sync_ms;
	bool is_two_node;
	const char *fix; /* a part of the only finding's; NULL: there is none */
} rows[] = {
	{ "30s", "60s", 15, 0, false, NULL }, /* the manual's two columns */
	{ "70s", "90s", 35, 30000, false, NULL },
	{ "-1", "36s", 15, 0, false, NULL },
	{ "30s", "36s", 0, 30000, false, NULL }, /* SBD's file is not known */
	{ "0", "1s", 15, 30000, true, NULL },	 /* SBD with a disk */
	{ "30s", "60s", 15, 0, true, "a third node" },
	{ "29s", "60s", 15, 0, false, "property stonith-watchdog-timeout=30s;" },
	{ "-1", "35s", 15, 0, false, "property stonith-timeout=36s;" },
	{ "70s", "1min", 35, 30000, false, "property stonith-timeout=84s;" },
	{ "70s", "90s", 30, 30000, false, "to 70 s; then set SBD_WATCHDOG_TIMEOUT=35 " },
};

static void test_rows(void **state)
{
	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		const struct cib_corosync corosync = { .is_two_node = rows[i].is_two_node,
						       .device_sync_ms = rows[i].sync_ms };
		char *text =
		    text_format("<cib><configuration><crm_config><cluster_property_set id='s'>"
				"<nvpair id='a' name='have-watchdog' value='true'/>"
				"<nvpair id='b' name='stonith-watchdog-timeout' value='%s'/>"
				"<nvpair id='c' name='stonith-timeout' value='%s'/>"
				"</cluster_property_set></crm_config></configuration></cib>",
				rows[i].wait, rows[i].request);
		struct cib_findings f = { 0 };
		char error[CIB_TEXT_SIZE];
		struct cib *cib = NULL;

		assert_int_equal(cib_of_text(text, strlen(text), &cib, error, sizeof(error)), 0);
		check_watchdog(cib, &corosync, rows[i].watchdog_s, &f);
		if (f.n != (rows[i].fix != NULL) ||
		    (f.n > 0 && strstr(cib_finding_cure(&f.list[0]), rows[i].fix) == NULL))
			fail_msg("row %zu: %zu findings: %s", i, f.n,
				 f.n > 0 ? cib_finding_cure(&f.list[0]) : "");
		cib_findings_free(&f);
		cib_free(cib);
		free(text);
	}
}

static void test_file(void **state)
{
	static const char text[] =
	    "SBD_WATCHDOG_TIMEOUT=5\r\n  SBD_WATCHDOG_TIMEOUT=\"35\"\r\n#SBD_WATCHDOG_TIMEOUT=9";
	char path[] = "/tmp/cotdb-sbd-XXXXXX";
	const int fd = mkstemp(path);

	(void)state;
	assert_true(check_watchdog_read(path) >= 5); /* SBD's default */
	assert_int_equal(write(fd, text, strlen(text)), strlen(text));
	assert_int_equal(check_watchdog_read(path), 35);
	assert_int_equal(close(fd) | unlink(path), 0);
	assert_int_equal(check_watchdog_read(path), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = { cmocka_unit_test(test_rows),
					    cmocka_unit_test(test_file) };

	return cmocka_run_group_tests(tests, NULL, NULL);
}
