/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_report.c: what a report leaves out and what it keeps, and the bounds of its child processes */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <unistd.h>
#include <cmocka.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/wait.h>
#include "tools/cotdb/report/redact.h"
#include "tools/cotdb/top/poller.h"
#include "tools/common/run.h"

static int begin(void **state)
{
	*state = redactor_new();
	return 0;
}

static int end(void **state)
{
	redactor_free(*state);
	return 0;
}

static void expect(void **state, redact_filter *filter, const char *text, const char *wanted)
{
	char *shown = filter(*state, text);

	assert_string_equal(shown, wanted);
	free(shown);
}

static void test_cib(void **state)
{
	expect(state, redact_cib,
	       "<!-- a --><cib><node uname='store-17'/>b<![CDATA[c]]><!-- d -->"
	       "<nvpair name='plug' value='store-17'/><nvpair name='passwd' value='4711'/>"
	       "<nvpair name='options' value='ro,password=tiger'/>"
	       "<nvpair name='device' value='//me:lion@nas/share'/><recipient value='e'/>"
	       "<lrm_resource provider='cotdb'><op exit-reason='no quorum' "
	       "op-digest='f'/></lrm_resource>"
	       "<lrm_resource><op exit-reason='no quorum'/></lrm_resource></cib>",
	       "<cib>\n  <node uname=\"store-17\"/>\n"
	       "  <nvpair name=\"plug\" value=\"REMOVED\"/>\n"
	       "  <nvpair name=\"passwd\" value=\"REMOVED\"/>\n"
	       "  <nvpair name=\"options\" value=\"REMOVED\"/>\n"
	       "  <nvpair name=\"device\" value=\"//REMOVED@nas/share\"/>\n"
	       "  <recipient value=\"REMOVED\"/>\n"
	       "  <lrm_resource provider=\"cotdb\">\n"
	       "    <op exit-reason=\"no quorum\" op-digest=\"REMOVED\"/>\n  </lrm_resource>\n"
	       "  <lrm_resource>\n    <op exit-reason=\"REMOVED\"/>\n  </lrm_resource>\n</cib>\n");
	expect(state, redact_text, "store-17 sent 4711 and tiger, not 147110",
	       "store-17 sent REMOVED and REMOVED, not 147110");
}

static void test_what_cannot_be_parsed_is_not_shown(void **state)
{
	assert_null(redact_cib(*state, "<cib><nvpair value='tiger'"));
	assert_null(redact_cib(*state, "<!DOCTYPE cib [<!ENTITY e 'tiger'>]><cib id='&e;'/>"));
	assert_null(redact_json(*state, "{ \"key\": \"tiger"));
}

static void test_health(void **state)
{
	expect(state, redact_json, "{ \"users\": \"anna\", \"not_tested\": \"homes\" }",
	       "{\n  \"users\": \"REMOVED\",\n  \"not_tested\": \"homes\"\n}\n");
}

static void test_recovery_lock(void **state)
{
	expect(state, redact_json, "{ \"recovery_lock\": \"/bin/mistyped puma\" }",
	       "{\n  \"recovery_lock\": \"/bin/mistyped REMOVED\"\n}\n");
	expect(state, redact_json, "{ \"recovery_lock\": \"!/bin/lock -u tiger\" }",
	       "{\n  \"recovery_lock\": \"!/bin/lock REMOVED\"\n}\n");
	expect(
	    state, redact_text,
	    "cannot log in as tiger\nrecovery_lock is '!/bin/lock -u tig\n"
	    "the helper exited: lion\nmutex helper | text=lion\nsee https://host/lion \033[2J\n",
	    "cannot log in as REMOVED\nrecovery_lock is '!/bin/lock REMOVED\n"
	    "the helper exited: REMOVED\nmutex helper | text=REMOVED\nsee https://REMOVED ?[2J\n");
}

static void test_files(void **state)
{
	expect(state, redact_corosync, "totem {\n\t# a\n\tkey: b {\n\ttoken:  3000\n\tc\n}\n",
	       "totem {\n\tkey: REMOVED\n\ttoken: 3000\n}\n");
	expect(
	    state, redact_samba,
	    "# a\n[s]\n\tpath = /srv\n\tbrowseable = No\n\tmodule:pin = No\n\tpreexec = b\n",
	    "[s]\n\tpath = /srv\n\tbrowseable = No\n\tmodule:pin = REMOVED\n\tpreexec = REMOVED\n");
	expect(state, redact_top,
	       "{ \"node\": \"a\", \"path\": \"b\", \"key\": \"c\", \"moves\": 1 }",
	       "{\n  \"node\": \"a\",\n  \"path\": \"REMOVED\",\n  \"key\": \"REMOVED\",\n"
	       "  \"moves\": 1\n}\n");
}

static void test_long_and_overlapping_values(void **state)
{
	char value[301] = "", text[400];

	for (size_t i = 0; i < sizeof(value) - 1; i++)
		value[i] = (char)('a' + i * i % 23);
	free(redact_setting(*state, "preexec", value, false));
	(void)snprintf(text, sizeof(text), "<%s>", value);
	expect(state, redact_text, text, "<REMOVED>");
	free(redact_setting(*state, "comment", "tigerlily", false));
	free(redact_setting(*state, "comment", "tigerlilypad", false));
	free(redact_setting(*state, "comment", "lilypond", false));
	redact_publish(*state, "tigerlilypad");
	expect(state, redact_text, "tigerlilypond, tigerlilypad, tiger",
	       "REMOVED, REMOVEDpad, tiger");
}

/* To search each path for each comment takes minutes. The timer counts only this process's own CPU time, and kills it. */
static void test_many_shares(void **state)
{
	enum { SHARES = 60000 };
	char text[64];

	assert_int_equal(
	    setitimer(ITIMER_VIRTUAL, &(struct itimerval){ .it_value.tv_sec = 20 }, NULL), 0);
	for (int i = 0; i < SHARES; i++) {
		(void)snprintf(text, sizeof(text), "Project-%d. of team-%05d.", i, i);
		free(redact_setting(*state, "comment", text, false));
		(void)snprintf(text, sizeof(text), "/Project-%d./x", i / 2);
		expect(state, redact_text, text, "/REMOVED/x");
	}
	assert_int_equal(setitimer(ITIMER_VIRTUAL, &(struct itimerval){ 0 }, NULL), 0);
}

static void run_expect(const char *script, unsigned int timeout_ms, const char *output,
		       const char *failure)
{
	struct run r = run_program((const char *const[]){ "sh", "-c", script, NULL },
				   slice_of("input", 5), timeout_ms);

	assert_string_equal(r.output != NULL ? r.output : "none", output);
	assert_string_equal(r.failure, failure);
	free(r.output);
}

/* The file for the output got the number 0, and the child replaced it by /dev/null */
static void test_without_stdin(void **state)
{
	int saved = dup(STDIN_FILENO);

	(void)state;
	(void)close(STDIN_FILENO);
	run_expect("cat", 60000, "input", "");
	(void)dup2(saved, STDIN_FILENO);
	(void)close(saved);
}

static void test_children(void **state)
{
	(void)state;
	run_expect("cat; echo secret >&2", 60000, "input", "");
	run_expect("printf a; exit 2", 60000, "a", "exit code 2");
	run_expect("no-such-program", 60000, "", "not installed");
	run_expect("printf a; kill -9 $$", 60000, "none", "signal 9");
	run_expect("printf a; sleep 1000", 100, "none", "killed after 100 ms");
	run_expect("exec >&-; sleep 1000", 100, "none", "killed after 100 ms");
	run_expect("cat /dev/zero", 60000, "none", "File too large");
	run_expect("cat /dev/zero >&2", 60000, "none", "File too large");
}

static void test_errors_are_kept_apart(void **state)
{
	const char *const argv[] = { "sh", "-c", "echo a; echo b >&2; echo c >&2; exit 3", NULL };
	struct run r = run_function(run_exec, argv, 60000);
	char text[64];

	(void)state;
	assert_string_equal(r.output, "a\n");
	assert_string_equal(r.errors, "b\nc\n");
	run_explain(&r, "sh", text, sizeof(text));
	assert_string_equal(text, "sh failed (exit code 3): b");
	free(r.output);
}

static bool is_unkillable; /* as a child that hangs in a filesystem */

int kill(pid_t pid, int sig)
{
	return is_unkillable ? 0 : (int)syscall(SYS_kill, pid, sig);
}

/* In cotdb top it stayed as a zombie, and the next one was started beside it */
static void test_child_that_dies_late(void **state)
{
	struct poller p = { .next_ms = 0 };
	siginfo_t ended;
	char *output;
	pid_t pid;
	int kill_pipe;

	(void)state;
	poller_start(&p, run_exec, (const char *const[]){ "sleep", "1000", NULL });
	pid = p.pid;
	assert_true(pid > 0);
	kill_pipe = dup(p.run.job->kill_pipe);
	is_unkillable = true;
	poller_cancel(&p);
	is_unkillable = false;
	assert_false(poller_has_ended(&p, &output));
	assert_false(poller_is_due(&p));
	assert_int_equal(close(kill_pipe), 0);
	assert_int_equal(waitid(P_PID, (id_t)pid, &ended, WEXITED | WNOWAIT), 0);
	assert_false(poller_has_ended(&p, &output));
	assert_true(waitpid(pid, NULL, WNOHANG) < 0 && errno == ECHILD);
	assert_true(poller_is_due(&p));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(test_cib, begin, end),
		cmocka_unit_test_setup_teardown(test_what_cannot_be_parsed_is_not_shown, begin,
						end),
		cmocka_unit_test_setup_teardown(test_recovery_lock, begin, end),
		cmocka_unit_test_setup_teardown(test_health, begin, end),
		cmocka_unit_test_setup_teardown(test_files, begin, end),
		cmocka_unit_test_setup_teardown(test_long_and_overlapping_values, begin, end),
		cmocka_unit_test_setup_teardown(test_many_shares, begin, end),
		cmocka_unit_test(test_children),
		cmocka_unit_test(test_errors_are_kept_apart),
		cmocka_unit_test(test_without_stdin),
		cmocka_unit_test(test_child_that_dies_late),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
