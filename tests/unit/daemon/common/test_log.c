/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * test_log.c: log, fatal(), bug() and fsm_move(), each in a process of its own, as they end one or
 * keep state of one.
 */
#include <errno.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>
#include <qb/qblog.h>
#include <cmocka.h>
#include "daemon/core/fsm.h"
#include "daemon/core/invariant.h"
#include "daemon/common/fatal.h"
#include "daemon/common/log.h"
#include "daemon/common/log_queue.h"
#include "lib/fd.h"

static char dir[64], file[128], text[65536];

static int set_up(void **state)
{
	(void)state;
	strcpy(dir, "log-XXXXXX");
	if (mkdtemp(dir) == NULL)
		return -1;
	snprintf(file, sizeof(file), "%s/log", dir);
	return 0;
}

static int tear_down(void **state)
{
	char command[128];

	(void)state;
	snprintf(command, sizeof(command), "rm -rf ./%s", dir);
	return system(command);
}

static void begin(const char *level)
{
	struct options o;

	options_init(&o);
	o.text[OPTION_log_file] = file;
	o.text[OPTION_run_dir] = dir;
	o.text[OPTION_log_level] = level;
	if (log_open("test", &o) != 0)
		_exit(99);
}

static int status_of(void (*what)(void))
{
	pid_t pid = fork();
	int status = -1;

	if (pid == 0) {
		what();
		_exit(0);
	}
	assert_int_equal(waitpid(pid, &status, 0), pid);
	while (wait(NULL) > 0) /* its cotdb-log */
		;
	return status;
}

static const char *content(const char *path)
{
	FILE *f = fopen(path, "re");
	size_t n;

	assert_non_null(f);
	n = fread(text, 1, sizeof(text) - 1, f);
	text[n] = '\0';
	fclose(f);
	return text;
}

static void do_levels(void)
{
	begin("notice");
	log_notice("a notice | number=%d percent=%s", 7, "%s");
	log_info("an info");
	log_level_set(LOG_DEBUG);
	log_debug("a debug line");
	log_trace("a trace");
	log_level_set(1000);
	log_trace("a late trace");
	qb_log_from_external_source("f", "lib/other.c", "of another %s", LOG_DEBUG, 1, 0,
				    "at debug");
	qb_log_from_external_source("f", "lib/other.c", "of another %s", LOG_LEVEL_TRACE, 2, 0,
				    "at trace");
	log_close();
}

static void levels_are_kept(void **state)
{
	(void)state;
	assert_int_equal(status_of(do_levels), 0);
	(void)content(file);
	assert_non_null(strstr(text, "notice"));
	assert_non_null(strstr(text, ": a notice | number=7 percent=%s\n"));
	assert_null(strstr(text, "an info"));
	assert_non_null(strstr(text, "a debug line"));
	assert_null(strstr(text, "a trace"));
	assert_non_null(strstr(text, "a late trace"));
	assert_non_null(strstr(text, "of another at debug"));
	assert_null(strstr(text, "of another at trace"));
}

static void do_rotate(void)
{
	char aside[160];
	struct stat st;

	(void)alarm(60);
	begin("notice");
	log_notice("before");
	while (stat(file, &st) != 0 || st.st_size == 0)
		(void)usleep(1000);
	snprintf(aside, sizeof(aside), "%s.1", file);
	if (rename(file, aside) != 0)
		_exit(98);
	log_notice("after");
	log_close();
}

static void a_rotated_file_is_opened_anew(void **state)
{
	(void)state;
	assert_int_equal(status_of(do_rotate), 0);
	assert_non_null(strstr(content(file), "after"));
	assert_null(strstr(text, "before"));
}

static void a_file_that_cannot_be_opened_is_refused(void **state)
{
	struct options o;

	(void)state;
	options_init(&o);
	o.text[OPTION_log_file] = dir;
	assert_int_equal(log_open("test", &o), -EISDIR);
}

#define FLOOD_LINES 20000
static int output[2], flooded[2];

static void flood_standard_error(void)
{
	uint64_t dropped;

	(void)alarm(60);
	if (dup2(output[1], STDERR_FILENO) < 0)
		_exit(98);
	strcpy(file, "-");
	begin("notice");
	for (int i = 0; i < FLOOD_LINES; i++)
		log_notice("line number %d", i);
	dropped = log_queue_dropped();
	(void)fd_write(flooded[1], &dropped, sizeof(dropped));
}

static void do_flood(void)
{
	flood_standard_error();
	(void)pause();
}

static void each_line_is_written_or_counted(void **state)
{
	unsigned int lines = 0, reported = 0;
	uint64_t dropped = 0;
	pid_t pid;
	FILE *f;

	(void)state;
	assert_true(pipe(output) == 0 && pipe(flooded) == 0);
	pid = fork();
	if (pid == 0)
		do_flood();
	close(output[1]);
	close(flooded[1]);
	assert_int_equal(fd_read(flooded[0], &dropped, sizeof(dropped)), sizeof(dropped));
	assert_true(dropped > 0);
	f = fdopen(output[0], "r");
	while (lines + reported < FLOOD_LINES && fgets(text, sizeof(text), f) != NULL) {
		const char *count = strstr(text, "| lines=");

		lines += strstr(text, "line number") != NULL;
		reported += count != NULL ? (unsigned int)atoi(count + strlen("| lines=")) : 0;
	}
	assert_int_equal(reported, dropped);
	assert_int_equal(lines + reported, FLOOD_LINES);
	assert_int_equal(kill(pid, SIGKILL), 0);
	while (wait(NULL) > 0)
		;
	fclose(f);
	close(flooded[0]);
}

static void do_flood_and_close(void)
{
	flood_standard_error();
	log_close();
}

/* status_of() also waits for cotdb-log */
static void nothing_stays_behind_for_a_stalled_log(void **state)
{
	(void)state;
	assert_true(pipe(output) == 0 && pipe(flooded) == 0);
	(void)alarm(60);
	assert_int_equal(status_of(do_flood_and_close), 0);
	assert_int_equal(status_of(flood_standard_error), 0);
	(void)alarm(0);
	for (int i = 0; i < 2; i++) {
		close(output[i]);
		close(flooded[i]);
	}
}

static void do_fatal(void)
{
	begin("error");
	fatal(REASON_NO_SPACE, "%s has %d bytes", "/x", 3);
}

static void fatal_ends_with_the_code_of_the_reason(void **state)
{
	int status = status_of(do_fatal);

	(void)state;
	assert_true(WIFEXITED(status));
	assert_int_equal(WEXITSTATUS(status), reason_row(REASON_NO_SPACE)->ocf);
	assert_non_null(strstr(content(file), "/x has 3 bytes"));
	assert_non_null(strstr(text, reason_row(REASON_NO_SPACE)->text));
}

static void do_bug(void)
{
	begin("error");
	for (int i = 0; i < 10000; i++) /* more than the recorder holds */
		log_info("only the recorder keeps line number %d", i);
	bug("two owners of %s", "a record");
}

static void bug_writes_the_flight_recorder(void **state)
{
	char path[160], name[128] = "";
	int status = status_of(do_bug);
	FILE *ls;

	(void)state;
	assert_true(WIFSIGNALED(status) && WTERMSIG(status) == SIGABRT);
	assert_non_null(strstr(content(file), "two owners of a record"));
	assert_null(strstr(text, "line number"));
	snprintf(path, sizeof(path), "ls %s/*.recorder", dir);
	ls = popen(path, "re");
	assert_non_null(ls);
	assert_int_equal(fscanf(ls, "%120s", name), 1);
	pclose(ls);
	(void)content(name);
	assert_null(strstr(text, "line number 1\n"));
	snprintf(path, sizeof(path), "tail -n 2 %s", name);
	ls = popen(path, "re");
	text[fread(text, 1, sizeof(text) - 1, ls)] = '\0';
	pclose(ls);
	assert_non_null(strstr(text, "line number 9999\n"));
	assert_non_null(strstr(text, "two owners of a record"));
}

/* Half a line could begin in the middle of a secret, where `cotdb report` would not find it */
static void the_recorder_gives_whole_lines(void **state)
{
	char *lines;

	(void)state;
	for (int i = 0; i < 1000; i++)
		log_write(LOG_LEVEL_TRACE, "file.c", 1, "%01000d", i);
	lines = log_recorder_text();
	assert_non_null(memmem(lines, strcspn(lines, "\n"), " trace file.c:1: ", 17));
	assert_string_equal(lines + strlen(lines) - 5, "0999\n");
	free(lines);
}

static void count_log(void *world, enum core_log level, const char *line)
{
	(void)level;
	(*(unsigned int *)world)++;
	if (strcmp(line, "door changed from open to shut: the wind | force=9 moves=2") != 0)
		_exit(97);
}

static unsigned int invariants_run;

static void door_invariant(const void *owner, const struct fsm *f)
{
	const bool *is_blocked = owner;

	invariants_run++;
	ASSERT(door, f->state == 0 || !*is_blocked);
}

static const struct fsm_state door_states[] = {
	[0] = { "open", FSM_TO(1) | FSM_TO(0) },
	[1] = { "shut", FSM_TO(1) },
};
static const struct fsm_type door = { "door", door_states, CORE_LOG_INFO, door_invariant };

static void do_moves(void)
{
	unsigned int lines = 0;
	const struct fsm_log log = { .write = count_log, .world = &lines };
	const bool is_blocked = false;
	struct fsm f = { 0 };

	fsm_move(&door, &f, 0, &log, &is_blocked, "nothing happens");
	fsm_move(&door, &f, 1, &log, &is_blocked, "the wind | force=%d", 9);
	fsm_move(&door, &f, 1, &log, &is_blocked, "nothing happens");
	if (f.moves != 3 || invariants_run != 3 || lines != 1 || f.state != 1)
		_exit(96);
	if (freopen("/dev/null", "w", stderr) != NULL)
		fsm_move(&door, &f, 0, &log, &is_blocked, "it is locked");
}

static void do_blocked_move(void)
{
	const bool is_blocked = true;
	struct fsm f = { 0 };

	if (freopen("/dev/null", "w", stderr) != NULL)
		fsm_move(&door, &f, 1, NULL, &is_blocked, "the wind");
}

static void a_move_against_the_invariant_is_a_bug(void **state)
{
	int status = status_of(do_blocked_move);

	(void)state;
	assert_true(WIFSIGNALED(status) && WTERMSIG(status) == SIGABRT);
}

static void a_move_against_the_table_is_a_bug(void **state)
{
	int status = status_of(do_moves);

	(void)state;
	assert_true(WIFSIGNALED(status) && WTERMSIG(status) == SIGABRT);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(levels_are_kept, set_up, tear_down),
		cmocka_unit_test_setup_teardown(a_rotated_file_is_opened_anew, set_up, tear_down),
		cmocka_unit_test_setup_teardown(fatal_ends_with_the_code_of_the_reason, set_up,
						tear_down),
		cmocka_unit_test_setup_teardown(bug_writes_the_flight_recorder, set_up, tear_down),
		cmocka_unit_test_setup_teardown(a_file_that_cannot_be_opened_is_refused, set_up,
						tear_down),
		cmocka_unit_test_setup_teardown(each_line_is_written_or_counted, set_up, tear_down),
		cmocka_unit_test_setup_teardown(nothing_stays_behind_for_a_stalled_log, set_up,
						tear_down),
		cmocka_unit_test(the_recorder_gives_whole_lines),
		cmocka_unit_test(a_move_against_the_table_is_a_bug),
		cmocka_unit_test(a_move_against_the_invariant_is_a_bug),
	};

	if (prctl(PR_SET_CHILD_SUBREAPER, 1) != 0)
		return 1;
	return cmocka_run_group_tests(tests, NULL, NULL);
}
