/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_check_fencing_time.c: for which clusters `cotdb check` says that clients give up before the fencing ends */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <cmocka.h>
#include "tools/check/check.h"
#include "tools/common/text_list.h"

#define PAIR(name, value) "<nvpair id='" name "' name='" name "' value='" value "'/>"
#define WATCHDOG(wait)	  PAIR("have-watchdog", "true") PAIR("stonith-watchdog-timeout", wait)
#define DEVICE(type, params)                                                                       \
	"<primitive id='f' class='stonith' type='" type "'><instance_attributes id='i'>" params    \
	"</instance_attributes></primitive>"
#define POWER(params) DEVICE("fence_ipmilan", params)
#define DLM	      "<primitive id='dlm' class='ocf' provider='pacemaker' type='controld'/>"
#define PREFERRED                                                                                  \
	"<primitive id='p' class='ocf' provider='heartbeat' type='Dummy'><meta_attributes "        \
	"id='m'>" PAIR("priority", "1") "</meta_attributes></primitive>"
#define THIRD "<node id='3' uname='fs3'/>"
#define VOTER "<rsc_location id='l' rsc='c' node='fs3' score='-INFINITY'/>"

/* Plays sbd, as of 1.5.2. A disk's name is its msgwait. */
static const char program[] = "#!/bin/sh\n"
			      "[ \"$1 $3\" = '-d dump' ] && [ \"$2\" != /dev/broken ] || exit 1\n"
			      "echo 'Timeout (watchdog) : 15'\n"
			      "echo \"Timeout (msgwait)  : ${2#/dev/}\"\n";
static char directory[] = "/tmp/cotdb-sbd-XXXXXX", *program_path;

/* Two nodes with corosync's default timeouts, unless a field says otherwise */
struct cluster {
	const char *properties, *nodes, *resources, *constraints;
	const char *file; /* of SBD */
	uint32_t token_ms, device_timeout_ms;
	bool is_foreign; /* the CIB is a file */
};

static const char *or_empty(const char *text)
{
	return text != NULL ? text : "";
}

/* words: a part of the finding; NULL: there is none */
static void finding_expect(struct cluster c, const char *words)
{
	const uint32_t token_ms = c.token_ms != 0 ? c.token_ms : 3000;
	const struct cib_corosync corosync = { .token_ms = token_ms,
					       .consensus_ms = token_ms * 6 / 5,
					       .device_timeout_ms = c.device_timeout_ms,
					       .device_sync_ms =
						   c.device_timeout_ms != 0 ? 30000 : 0 };
	char *text = text_format(
	    "<cib><configuration><crm_config><cluster_property_set id='s'>%s</cluster_property_set>"
	    "</crm_config><nodes><node id='1' uname='fs1'/><node id='2' uname='fs2'/>%s</nodes>"
	    "<resources><clone id='c'><primitive id='d' class='ocf' provider='cotdb' "
	    "type='cotdbd'/>"
	    "</clone>%s</resources><constraints>%s</constraints></configuration></cib>",
	    or_empty(c.properties), or_empty(c.nodes), or_empty(c.resources),
	    or_empty(c.constraints));
	struct cib_findings f = { 0 };
	char error[CIB_TEXT_SIZE];
	struct cib *cib = NULL;
	struct sbd_conf sbd;

	assert_int_equal(cib_of_text(text, strlen(text), &cib, error, sizeof(error)), 0);
	sbd_conf_parse(or_empty(c.file), strlen(or_empty(c.file)), &sbd);
	check_fencing_time(cib, &corosync, c.is_foreign ? NULL : &sbd, &f);
	if (f.n != (words != NULL) || (words != NULL && (f.list[0].severity != CIB_INFO ||
							 strstr(f.list[0].text, words) == NULL)))
		fail_msg("%s: %s", text, f.n > 0 ? f.list[0].text : "no finding");
	cib_findings_free(&f);
	cib_free(cib);
	free(text);
}

#define EXPECT(words, ...) finding_expect((struct cluster){ __VA_ARGS__ }, words)

static void test_recipes_of_the_manual(void **state)
{
	(void)state;
	EXPECT(NULL, .resources = POWER(PAIR("pcmk_delay_base", "fs1:5s")));
	EXPECT(NULL, .token_ms = 5000,
	       .resources = DEVICE("fence_sbd",
				   PAIR("devices", "/dev/20") PAIR("pcmk_delay_base", "fs1:10s")));
	EXPECT(NULL, .token_ms = 3650, .properties = WATCHDOG("30s"), .nodes = THIRD,
	       .resources = DLM);
	EXPECT("82 s (corosync 12 s, the wait for the watchdog 70 s), but macOS waits 45 s and "
	       "Windows 60 s",
	       .properties = WATCHDOG("70s"), .device_timeout_ms = 10000);
}

static void test_who_waits(void **state)
{
	(void)state;
	EXPECT(NULL, .properties = WATCHDOG("70s"), .nodes = THIRD);
	EXPECT("77 s", .properties = WATCHDOG("70s"), .nodes = THIRD, .constraints = VOTER);
	EXPECT("77 s", .properties = WATCHDOG("70s"), .nodes = THIRD, .resources = DLM);
	EXPECT(NULL, .properties = WATCHDOG("70s") PAIR("stonith-enabled", "false"));
}

static void test_watchdogs(void **state)
{
	(void)state;
	EXPECT("77 s", .properties = WATCHDOG("-1"), .file = "SBD_WATCHDOG_TIMEOUT=35");
	EXPECT(NULL, .properties = WATCHDOG("70s"), .resources = POWER(""));
	EXPECT("77 s", .properties = WATCHDOG("70s"),
	       .resources = POWER(PAIR("pcmk_host_list", "fs1")));
	EXPECT("77 s", .properties = WATCHDOG("70s"), .resources = DEVICE("fence_watchdog", ""));
}

static void test_delays(void **state)
{
	(void)state;
	EXPECT("(corosync 66 s)", .token_ms = 30000, .resources = POWER(""));
	EXPECT("corosync 37 s", .device_timeout_ms = 60000,
	       .resources = POWER(PAIR("delay", "10")));
	EXPECT(NULL, .resources = POWER(PAIR("pcmk_delay_max", "38s")));
	EXPECT("fencing delays 39 s", .resources = POWER(PAIR("pcmk_delay_max", "39s")));
	EXPECT(NULL, .properties = PAIR("priority-fencing-delay", "30s"),
	       .resources = POWER(PAIR("pcmk_delay_max", "15s")));
	EXPECT("fencing delays 45 s", .properties = PAIR("priority-fencing-delay", "30s"),
	       .resources = POWER(PAIR("pcmk_delay_max", "15s")) PREFERRED);
	EXPECT(NULL, .properties = PAIR("priority-fencing-delay", "60s"), .nodes = THIRD,
	       .constraints = VOTER, .resources = POWER("") PREFERRED);
}

static void test_disks(void **state)
{
	(void)state;
	EXPECT("56 s (corosync 11 s, fencing delays 15 s, SBD's msgwait 30 s)", .token_ms = 5000,
	       .resources = DEVICE("fence_sbd", PAIR("devices", "/dev/30,/dev/other")
						    PAIR("pcmk_delay_base", "fs1:15s")));
	EXPECT("msgwait 60 s", .resources = DEVICE("fence_sbd", ""),
	       .file = "SBD_DEVICE=/dev/60;/dev/other");
	EXPECT("msgwait 60 s", .resources = DEVICE("external/sbd", PAIR("sbd_device", "/dev/60")));
	EXPECT(NULL, .resources = DEVICE("fence_sbd", PAIR("devices", "/dev/broken")));
	EXPECT(NULL, .resources = DEVICE("fence_sbd", PAIR("devices", "/dev/60")),
	       .is_foreign = true);
}

static int program_make(void **state)
{
	FILE *out;

	(void)state;
	assert_non_null(mkdtemp(directory));
	program_path = text_format("%s/sbd", directory);
	out = fopen(program_path, "we");
	assert_non_null(out);
	assert_true(fputs(program, out) >= 0);
	return fclose(out) | chmod(program_path, 0700) | setenv("PATH", directory, 1);
}

static int program_remove(void **state)
{
	const int rc = unlink(program_path);

	(void)state;
	free(program_path);
	return rc | rmdir(directory);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_recipes_of_the_manual),
		cmocka_unit_test(test_who_waits),
		cmocka_unit_test(test_watchdogs),
		cmocka_unit_test(test_delays),
		cmocka_unit_test(test_disks),
	};

	return cmocka_run_group_tests(tests, program_make, program_remove);
}
