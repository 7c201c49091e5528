/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_check_watchdog.c: which quorum, timeouts and settings of sbd `cotdb check` accepts for fencing by watchdog */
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

#define TIMEOUT "SBD_WATCHDOG_TIMEOUT="
#define DEVICE(type, hosts)                                                                        \
	"<primitive id='" type "' class='stonith' type='" type "'><instance_attributes id='i'>"    \
	"<nvpair id='h' name='pcmk_host_list' value='" hosts                                       \
	"'/></instance_attributes></primitive>"

struct row {
	const char *wait, *request; /* stonith-watchdog-timeout, stonith-timeout */
	const char *file;	    /* NULL: the CIB is not this node's */
	unsigned int sync_ms;
	bool is_two_node;
	const char *words; /* a part of the only finding, as printed; NULL: there is none */
};

static void row_expect(const struct row *row, const char *devices)
{
	struct cib_member own = { .nodeid = 1, .name = "fs1" };
	const struct cib_corosync corosync = { .is_two_node = row->is_two_node,
					       .device_sync_ms = row->sync_ms,
					       .own_nodeid = 1,
					       .members = &own,
					       .n_members = 1 };
	char *text = text_format(
	    "<cib><configuration><crm_config><cluster_property_set id='s'>"
	    "<nvpair id='a' name='have-watchdog' value='true'/>"
	    "<nvpair id='b' name='stonith-watchdog-timeout' value='%s'/>"
	    "<nvpair id='c' name='stonith-timeout' value='%s'/>"
	    "</cluster_property_set></crm_config><resources>%s</resources></configuration></cib>",
	    row->wait, row->request, devices);
	struct cib_findings f = { 0 };
	char error[CIB_TEXT_SIZE];
	struct cib *cib = NULL;
	struct sbd_conf sbd;

	assert_int_equal(cib_of_text(text, strlen(text), &cib, error, sizeof(error)), 0);
	free(text);
	if (row->file != NULL)
		sbd_conf_parse(row->file, strlen(row->file), &sbd);
	sbd.path = "FILE";
	check_watchdog(cib, &corosync, row->file != NULL ? &sbd : NULL, &f);
	text = f.n == 0 ? text_copy("")
			: text_format("%s %s: %s; %s", cib_severity_name(f.list[0].severity),
				      cib_rule_row(f.list[0].rule)->name, f.list[0].text,
				      cib_finding_cure(&f.list[0]));
	if (f.n != (row->words != NULL) || (f.n > 0 && strstr(text, row->words) == NULL))
		fail_msg("%s, %s: %zu findings: %s", row->wait, row->file != NULL ? row->file : "",
			 f.n, text);
	cib_findings_free(&f);
	cib_free(cib);
	free(text);
}

static void test_timeouts(void **state)
{
	static const struct row rows[] = {
		{ "30s", "60s", TIMEOUT "15", 0, false, NULL }, /* the manual's two columns */
		{ "70s", "90s", TIMEOUT "35", 30000, false, NULL },
		{ "-1", "36s", TIMEOUT "15", 0, false, NULL },
		{ "30s", "36s", NULL, 30000, false, NULL },
		{ "0", "1s", "SBD_DEVICE=/dev/a", 30000, true, NULL },
		{ "30s", "60s", TIMEOUT "15", 0, true, "a third node" },
		{ "29s", "60s", TIMEOUT "15", 0, false,
		  "--name stonith-watchdog-timeout --update 30s" },
		{ "35s", "90s", "SBD_WATCHDOG_TIMEOUT = 30", 0, false, "less than twice" },
		{ "35s", "144s", TIMEOUT "1min", 0, false, "watchdog-timeout --update 120s" },
		{ "30s", "60s", TIMEOUT "15\nSBD_OPTS=-v -1 20", 0, false,
		  "watchdog-timeout --update 40s" },
		{ "-1", "35s", TIMEOUT "15", 0, false, "--name stonith-timeout --update 36s" },
		{ "70s", "1min", TIMEOUT "35", 30000, false,
		  "--name stonith-timeout --update 84s" },
		{ "70s", "90s", TIMEOUT "30", 30000, false,
		  "to 70 s; then set SBD_WATCHDOG_TIMEOUT=35 " },
		/* Twice is not enough */
		{ "10s", "60s", TIMEOUT "5", 0, false, "may run for 14 s" },
		{ "-1", "60s", TIMEOUT "5", 0, false, "watchdog-timeout --update 14s" },
		{ "14s", "60s", TIMEOUT "5", 0, false, NULL },
		{ "62s", "90s", TIMEOUT "31", 30000, false, "watchdog-timeout --update 65s" },
		{ "30s", "60s", TIMEOUT "15\nSBD_OPTS=-I10 -3 2", 0, false,
		  "watchdog-timeout --update 32s" },
		{ "-1", "60s", "", 0, false, "turns this fencing off" },
		{ "30s", "60s", TIMEOUT "soon", 0, false, "warning watchdog-unchecked" },
		{ "30s", "60s", "# text \\\n" TIMEOUT "15", 0, false,
		  "FILE: a comment ends in a backslash" },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
		row_expect(&rows[i], "");
}

static void setting_expect(const char *file, const char *devices, const char *words)
{
	row_expect(&(struct row){ "30s", "60s", file, 0, false, words }, devices);
}

static void test_settings(void **state)
{
	static const char *const rows[][2] = {
		{ "SBD_DEVICE=/dev/a", "error watchdog-unsafe" },
		{ "SBD_DEVICE=\"/dev/a;/dev/b\"\r\n", "FILE has SBD_DEVICE, so" },
		{ "SBD_DEVICE=/dev/a\nSBD_DEVICE=' '", NULL },
		{ "SBD_OPTS='-v -d /dev/a'", "has -d in" },
		{ "SBD_OPTS=-vd/dev/a", "has -d in" },
		{ "SBD_OPTS=-n -d -nd", NULL },
		{ "SBD_WATCHDOG_DEV=/dev/null", "has SBD_WATCHDOG_DEV=/dev/null, so no watchdog" },
		{ "SBD_WATCHDOG_DEV=/dev/null\nSBD_OPTS=-W", "has SBD_WATCHDOG_DEV" },
		{ "SBD_WATCHDOG_DEV=/dev/null\nSBD_OPTS=-w /dev/watchdog1", NULL },
		{ "SBD_OPTS=-w \"/dev/null\"", "has -w /dev/null" },
		{ "SBD_WATCHDOG=no", "has SBD_WATCHDOG turned off" },
		{ "SBD_WATCHDOG=no\nSBD_OPTS=-W", NULL },
		{ "SBD_OPTS=-WW", "has -W -W" },
		{ "SBD_OPTS=-ZZ", "has -Z" },
		{ "SBD_PACEMAKER=no", "has SBD_PACEMAKER turned off" },
		{ "SBD_PACEMAKER=yes # as it was", "has SBD_PACEMAKER turned off" },
		{ "SBD_PACEMAKER=no\nSBD_OPTS=-P", "has SBD_PACEMAKER turned off" },
		{ "SBD_PACEMAKER=no\nSBD_OPTS=-Pc", NULL },
		{ "SBD_OPTS=-P -P", "has -P -P" },
		{ "SBD_OPTS=-cc", "has -c -c" },
		{ "SBD_PACEMAKER=yes\nSBD_TIMEOUT_ACTION=flush,crashdump\nSBD_OPTS=", NULL },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
		setting_expect(rows[i][0], "", rows[i][1]);
}

static void test_devices(void **state)
{
	static const char file[] = "SBD_DEVICE=/dev/a";

	(void)state;
	setting_expect(file, DEVICE("fence_sbd", "fs1 fs2"), "warning watchdog-unsafe");
	setting_expect(file, DEVICE("fence_sbd", "fs2"), "error watchdog-unsafe");
	setting_expect(file, DEVICE("fence_watchdog", "fs1"), "error watchdog-unsafe");
	setting_expect(file, DEVICE("fence_watchdog", "fs2"), NULL);
}

static void test_files(void **state)
{
	static const char text[] = TIMEOUT "5\r\n  " TIMEOUT "\"35\"\r\n#" TIMEOUT "9";
	char path[] = "/tmp/cotdb-sbd-XXXXXX";
	const int fd = mkstemp(path);
	struct sbd_conf c;

	(void)state;
	assert_int_equal(write(fd, text, strlen(text)), strlen(text));
	sbd_conf_read((const char *[]){ "/nonexistent", path, NULL }, &c);
	assert_int_equal(c.watchdog_s, 35);
	assert_string_equal(c.path, path);
	sbd_conf_read((const char *[]){ "/", path, NULL }, &c);
	assert_non_null(c.problem);
	assert_int_equal(close(fd) | unlink(path), 0);
	sbd_conf_read((const char *[]){ path, NULL }, &c);
	assert_null(c.problem);
	assert_true(c.watchdog_s == 5 || c.watchdog_s == 15); /* sbd's default, by processor */
}

int main(void)
{
	const struct CMUnitTest tests[] = { cmocka_unit_test(test_timeouts),
					    cmocka_unit_test(test_settings),
					    cmocka_unit_test(test_devices),
					    cmocka_unit_test(test_files) };

	return cmocka_run_group_tests(tests, NULL, NULL);
}
