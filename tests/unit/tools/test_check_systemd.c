/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_check_systemd.c: which services `cotdb check` takes for started by systemd */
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

#define COTDB "<primitive id=\"a\" class=\"ocf\" provider=\"cotdb\" type=\"cotdbd\"/>"
#define SMBD  "<primitive id=\"b\" class=\"ocf\" provider=\"cotdb\" type=\"smbd\"/>"
#define BOTH                                                                                       \
	"<primitive id=\"b\" class=\"ocf\" provider=\"cotdb\" type=\"smbd\"><instance_attributes " \
	"id=\"i\"><nvpair name=\"winbindd\" value=\"true\"/></instance_attributes></primitive>"
#define OTHER "<primitive id=\"b\" class=\"systemd\" type=\"smbd\"/>"
#define NMBD  "<primitive id=\"c\" class=\"systemd\" type=\"nmbd\"/>"

static char directory[] = "/tmp/cotdb-systemd-XXXXXX";

/* What `systemctl enable` and `mask` make; target: below directory if it is no path */
static void link_to(const char *target, const char *name)
{
	char is[128], path[128];

	(void)snprintf(is, sizeof(is), "%s%s%s", target[0] == '/' ? "" : directory,
		       target[0] == '/' ? "" : "/", target);
	(void)snprintf(path, sizeof(path), "%s/%s", directory, name);
	assert_int_equal(symlink(is, path), 0);
}

static void file_remove(const char *name)
{
	char path[128];

	(void)snprintf(path, sizeof(path), "%s/%s", directory, name);
	assert_int_equal(remove(path), 0);
}

static void expect_found(const char *resources, const char *names, const char *fix)
{
	char text[1024], error[CIB_TEXT_SIZE];
	struct cib_findings f = { 0 };
	struct cib *cib = NULL;

	(void)snprintf(text, sizeof(text),
		       "<cib><configuration><resources>%s</resources></configuration></cib>",
		       resources);
	assert_int_equal(cib_of_text(text, strlen(text), &cib, error, sizeof(error)), 0);
	check_systemd(cib, directory, 7, &f);
	assert_int_equal(f.n, names != NULL);
	if (names != NULL) {
		assert_string_equal(strrchr(f.list[0].text, ':') + 2, names);
		assert_string_equal(cib_finding_cure(&f.list[0]), fix);
		assert_int_equal(f.list[0].nodeid, 7);
	}
	cib_findings_free(&f);
	cib_free(cib);
}

static void test_services(void **state)
{
	(void)state;
	expect_found(COTDB SMBD, NULL, NULL);
	link_to("unit", "multi-user.target.wants/smbd.service");
	link_to("unit", "multi-user.target.wants/samba-ad-dc.service");
	link_to("unit", "corosync.service.requires/ctdb.service");
	expect_found(COTDB SMBD, "smbd ctdb", "systemctl disable --now smbd ctdb");
	/* the one that Pacemaker itself has systemd start goes on */
	expect_found(COTDB OTHER, "smbd ctdb",
		     "systemctl disable --now ctdb; systemctl disable smbd");
	/* whose Samba is none of Pacemaker's may have systemd start it */
	expect_found(COTDB, "ctdb", "systemctl disable --now ctdb");
	expect_found("", NULL, NULL);

	link_to("/dev/null", "ctdb.service");
	expect_found(COTDB SMBD, "smbd", "systemctl disable --now smbd");
	/* nmbd needs the daemon: only Pacemaker can start it in time, by systemd itself */
	expect_found(COTDB SMBD NMBD, "smbd", "systemctl disable --now smbd");
	link_to("unit", "multi-user.target.wants/nmbd.service");
	expect_found(COTDB SMBD, "smbd nmbd", "systemctl disable --now smbd nmbd");
	expect_found(COTDB SMBD NMBD, "smbd nmbd",
		     "systemctl disable --now smbd; systemctl disable nmbd");
	/* a member of a domain needs winbindd, so somebody has to start it */
	link_to("unit", "multi-user.target.wants/winbind.service");
	expect_found(
	    COTDB SMBD, "smbd nmbd winbind",
	    "systemctl disable --now smbd nmbd winbind; then, if you have domain users, let "
	    "Pacemaker start winbindd: crm_resource -p winbindd -v true -r b");
	expect_found(COTDB BOTH, "smbd nmbd winbind", "systemctl disable --now smbd nmbd winbind");
	file_remove("unit"); /* the package is removed, its links are left */
	expect_found(COTDB SMBD, NULL, NULL);
}

static int scratch_make(void **state)
{
	char path[128];

	(void)state;
	if (mkdtemp(directory) == NULL)
		return -1;
	(void)snprintf(path, sizeof(path), "%s/multi-user.target.wants", directory);
	if (mkdir(path, 0755) != 0)
		return -1;
	(void)snprintf(path, sizeof(path), "%s/corosync.service.requires", directory);
	if (mkdir(path, 0755) != 0)
		return -1;
	(void)snprintf(path, sizeof(path), "%s/unit", directory);
	return mkdir(path, 0755);
}

static int scratch_remove(void **state)
{
	char command[128];

	(void)state;
	(void)snprintf(command, sizeof(command), "rm -r %s", directory);
	return system(command);
}

int main(void)
{
	const struct CMUnitTest tests[] = { cmocka_unit_test(test_services) };

	return cmocka_run_group_tests(tests, scratch_make, scratch_remove);
}
