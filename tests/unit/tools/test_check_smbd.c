/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_check_smbd.c: the addresses that a smbd with fixed interfaces does not serve, and has to: this process plays its
 * keeper, and listens nowhere. And how often the background starts smbd. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>
#include <cmocka.h>
#include "lib/json_add.h"
#include "lib/smbd/keeper_file.h"
#include "tools/check/smbd.h"

#define V(name, value) "<nvpair name=\"" name "\" value=\"" value "\"/>"
#define OCF(id, by, type, more)                                                                    \
	"<primitive id=\"" id "\" class=\"ocf\" provider=\"" by "\" type=\"" type                  \
	"\"><instance_attributes id=\"i\">" more "</instance_attributes></primitive>"
#define IP(id, ip) OCF(id, "heartbeat", "IPaddr2", V("ip", ip))

#define RESOURCES                                                                                  \
	OCF("p_cotdb", "cotdb", "cotdbd", V("socket", "%s/socket"))                                \
	OCF("p_smbd", "cotdb", "smbd", V("smbd", "%s"))

static char directory[] = "/tmp/test_check_smbd.XXXXXX";

/* What is found, and how much: by another process, since a lock is not seen by who has it */
static size_t found(const char *constraints, char *text, size_t size)
{
	char xml[4096], error[CIB_TEXT_SIZE];
	struct cib_findings f = { 0 };
	struct cib *cib = NULL;
	int fd[2], status;
	pid_t pid;

	(void)snprintf(
	    xml, sizeof(xml),
	    "<cib><configuration><resources><clone id=\"c_smbd\">" OCF(
		"p_smbd", "cotdb", "smbd",
		V("run_dir", "%s")) "</clone>"
				    "<group id=\"g\">" IP("ip1", "192.0.2.1/24")
					IP("ip2", "192.0.2.2") "</group>"
							       "</resources><constraints>%s</"
							       "constraints></configuration></cib>",
	    directory, constraints);
	assert_int_equal(cib_of_text(xml, strlen(xml), &cib, error, sizeof(error)), 0);
	assert_int_equal(pipe(fd), 0);
	pid = fork();
	if (pid == 0) {
		check_smbd_addresses(cib, &cib->primitives[0], 1, &f);
		for (size_t i = 0; i < f.n; i++)
			dprintf(fd[1], "%s;", strrchr(f.list[i].text, ':') + 2);
		_exit((int)f.n);
	}
	(void)close(fd[1]);
	assert_int_equal(waitpid(pid, &status, 0), pid);
	text[0] = '\0';
	text[read(fd[0], text, size - 1)] = '\0';
	(void)close(fd[0]);
	cib_free(cib);
	return (size_t)WEXITSTATUS(status);
}

static void addresses_that_are_placed_with_it(void **state)
{
	const struct keeper_file file = {
		.state = KEEPER_STATE_RUNNING,
		.port = 445,
		.lock_dir = "/nonexistent",
		.interfaces = KEEPER_INTERFACES_FIXED,
		.started_by = { .keeper = { .pid = getpid() }, .session = { getpid(), 0 } },
	};
	char text[1024], path[sizeof(directory) + 32];
	int fd;

	(void)state;
	assert_non_null(mkdtemp(directory));
	fd = keeper_file_lock(directory, "p_smbd");
	assert_true(fd >= 0);
	assert_int_equal(keeper_file_write(fd, &file), 0);
#define PLACE(score) "<rsc_colocation id=\"l\" rsc=\"g\" with-rsc=\"c_smbd\" score=\"" score "\"/>"
	assert_int_equal(found(PLACE("INFINITY"), text, sizeof(text)), 2);
	assert_string_equal(text, "192.0.2.1 (ip1);192.0.2.2 (ip2);");
	/* of another service, which is to run elsewhere, or only later */
	assert_int_equal(found(PLACE("-INFINITY"), text, sizeof(text)), 0);
	assert_int_equal(
	    found("<rsc_order id=\"o\" first=\"c_smbd\" then=\"g\"/>", text, sizeof(text)), 0);
	(void)close(fd);
	(void)snprintf(path, sizeof(path), "%s/smbd-p_smbd.run", directory);
	assert_int_equal(unlink(path), 0);
	assert_int_equal(rmdir(directory), 0);
}

static void program_write(const char *path)
{
	FILE *f;

	(void)unlink(path);
	f = fopen(path, "we");
	assert_non_null(f);
	fputs("#!/bin/sh\nprintf x >>\"$0.calls\"\necho Version 4.1\n", f);
	assert_int_equal(fclose(f), 0);
	assert_int_equal(chmod(path, 0700), 0);
}

static off_t calls_after(const struct cib *cib, const char *config, json *build, const char *calls)
{
	const struct testparm_run run = { config, "[global]\n\tclustering = Yes\n", "" };
	struct cib_findings f = { 0 };
	struct stat st;

	check_smbd_after(cib, &run, build, 1, &f);
	cib_findings_free(&f);
	return stat(calls, &st) == 0 ? st.st_size : 0;
}

static void background_asks_each_program_once(void **state)
{
	char dir[] = "/tmp/test_check_smbd.XXXXXX", xml[1024], error[CIB_TEXT_SIZE];
	char program[64], calls[64];
	json *build = json_object_new_object();
	struct cib *cib = NULL;

	(void)state;
	assert_non_null(mkdtemp(dir));
	(void)snprintf(program, sizeof(program), "%s/smbd", dir);
	(void)snprintf(calls, sizeof(calls), "%s/smbd.calls", dir);
	(void)snprintf(xml, sizeof(xml),
		       "<cib><configuration><resources>" RESOURCES
		       "</resources></configuration></cib>",
		       dir, program);
	assert_int_equal(cib_of_text(xml, strlen(xml), &cib, error, sizeof(error)), 0);
	program_write(program);
	/* A passive node has run no testparm, but reports its version too */
	assert_int_equal(calls_after(cib, "", build, calls), 2);
	assert_int_equal(calls_after(cib, SMB_CONF_PATH, build, calls), 2);
	assert_int_equal(calls_after(cib, SMB_CONF_PATH, build, calls), 2);
	program_write(program);
	assert_int_equal(calls_after(cib, SMB_CONF_PATH, build, calls), 4);
	json_object_put(build);
	cib_free(cib);
	assert_int_equal(unlink(program) | unlink(calls) | rmdir(dir), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = { cmocka_unit_test(addresses_that_are_placed_with_it),
					    cmocka_unit_test(background_asks_each_program_once) };

	return cmocka_run_group_tests(tests, NULL, NULL);
}
