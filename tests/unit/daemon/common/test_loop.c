/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_loop.c: many descriptors on one loop, timers and signals: all are served, and none after it
 * was taken off */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <cmocka.h>

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>
#include "daemon/common/fatal.h"
#include "daemon/common/loop.h"
#include "lib/fd.h"
#include "lib/monotonic.h"

enum { PAIRS = 300, TOO_LATE_MS = 5000 };

struct world {
	struct loop *loop;
	int pair[PAIRS][2];
	unsigned int calls[PAIRS], total, expected;
	int victim; /* taken off from within the first call of another, -1: none */
	bool is_victim_replaced;
	char order[16]; /* of the timers */
	unsigned int signals, timers_called, turns;
	int longest_wait_ms;
	int wait_errors; /* so often the loop's wait fails */
	jmp_buf bug;
};

static struct world *w;

/* The loop's */
int epoll_wait(int fd, struct epoll_event *events, int max, int timeout_ms)
{
	if (w == NULL) /* the test has a loop of its own */
		return epoll_pwait(fd, events, max, timeout_ms, NULL);
	if (timeout_ms > w->longest_wait_ms)
		w->longest_wait_ms = timeout_ms;
	if (w->wait_errors > 0) {
		errno = w->wait_errors-- == 2 ? EINTR : EBADF;
		return -1;
	}
	return epoll_pwait(fd, events, max, timeout_ms, NULL);
}

static int readable(int fd, int revents, void *data);

static void victim_end(int v)
{
	int other[2];

	w->expected -= w->calls[v] == 0;
	loop_del(w->loop, w->pair[v][0]);
	if (!w->is_victim_replaced)
		return;
	/* The same number, another connection, which has nothing to say */
	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, other), 0);
	assert_int_equal(dup2(other[0], w->pair[v][0]), w->pair[v][0]);
	close(other[0]);
	close(w->pair[v][1]);
	w->pair[v][1] = other[1];
	assert_int_equal(loop_add(w->loop, w->pair[v][0], POLLIN, (void *)(uintptr_t)v, readable),
			 0);
}

static int readable(int fd, int revents, void *data)
{
	size_t i = (size_t)(uintptr_t)data;
	int v = w->victim;
	char c;

	assert_true(revents & POLLIN);
	assert_int_equal(fd, w->pair[i][0]);
	assert_int_equal(read(fd, &c, 1), 1);
	w->calls[i]++;
	if (v >= 0 && (size_t)v != i) {
		w->victim = -1;
		victim_end(v);
	}
	if (++w->total >= w->expected)
		loop_stop(w->loop);
	return 0;
}

static void too_late(void *data)
{
	(void)data;
	loop_stop(w->loop);
}

static void run(void)
{
	loop_timer t;

	assert_int_equal(loop_timer_add(w->loop, TOO_LATE_MS, NULL, too_late, &t), 0);
	loop_run(w->loop);
	loop_timer_del(w->loop, t);
}

static void write_to_all(void)
{
	w->total = 0;
	w->expected = PAIRS;
	for (size_t i = 0; i < PAIRS; i++) {
		w->calls[i] = 0;
		assert_int_equal(write(w->pair[i][1], "x", 1), 1);
	}
}

static int setup(void **state)
{
	(void)state;
	w = calloc(1, sizeof(*w));
	w->victim = -1;
	w->loop = loop_new();
	assert_non_null(w->loop);
	for (size_t i = 0; i < PAIRS; i++) {
		assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, w->pair[i]),
				 0);
		assert_int_equal(loop_add(w->loop, w->pair[i][0], POLLIN, (void *)i, readable), 0);
	}
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	for (size_t i = 0; i < PAIRS; i++) {
		close(w->pair[i][0]);
		close(w->pair[i][1]);
	}
	loop_free(w->loop);
	free(w);
	w = NULL;
	return 0;
}

static void test_all_are_served(void **state)
{
	(void)state;
	for (int round = 0; round < 3; round++) {
		write_to_all();
		run();
		for (size_t i = 0; i < PAIRS; i++)
			assert_int_equal(w->calls[i], 1);
	}
}

/* One that is taken off by another's call is not called any more, nor is who has its number then */
static void test_taken_off(void **state)
{
	(void)state;
	for (int round = 0; round < 4; round++) {
		w->victim = round % 2 == 0 ? 0 : PAIRS - 1;
		w->is_victim_replaced = round >= 2;
		write_to_all();
		run();
		assert_int_equal(w->total, w->expected);
		if (round < 2)
			assert_int_equal(
			    loop_add(w->loop, w->pair[round == 0 ? 0 : PAIRS - 1][0], POLLIN,
				     (void *)(uintptr_t)(round == 0 ? 0 : PAIRS - 1), readable),
			    0);
		for (size_t i = 0; i < PAIRS; i++) { /* what it was not asked for */
			char c;

			while (read(w->pair[i][0], &c, 1) == 1)
				;
		}
	}
}

static void test_mod(void **state)
{
	(void)state;
	assert_int_equal(loop_mod(w->loop, w->pair[0][0], 0), 0);
	write_to_all();
	w->expected = PAIRS - 1;
	run();
	assert_int_equal(w->calls[0], 0);
	assert_int_equal(loop_mod(w->loop, w->pair[0][0], POLLIN), 0);
	w->expected = PAIRS;
	run();
	assert_int_equal(w->calls[0], 1);
}

static int ends(int fd, int revents, void *data)
{
	(void)fd, (void)revents;
	w->calls[(size_t)(uintptr_t)data]++;
	return -1;
}

static void test_refuses(void **state)
{
	loop_timer t;

	(void)state;
	assert_int_equal(loop_add(w->loop, -1, POLLIN, NULL, ends), -EBADF);
	assert_int_equal(loop_add(w->loop, w->pair[0][0], POLLIN, NULL, ends), -EEXIST);
	loop_del(w->loop, w->pair[0][0]);
	loop_del(w->loop, w->pair[0][0]);
	loop_del(w->loop, 100000);
	assert_int_equal(loop_mod(w->loop, w->pair[0][0], POLLIN), -ENOENT);
	/* a negative answer ends it */
	assert_int_equal(loop_add(w->loop, w->pair[0][0], POLLOUT, NULL, ends), 0);
	assert_int_equal(loop_timer_add(w->loop, 20, NULL, too_late, &t), 0);
	loop_run(w->loop);
	assert_int_equal(w->calls[0], 1);
}

/* What is there then is not its own any more */
static int ends_replaced(int fd, int revents, void *data)
{
	(void)fd, (void)revents, (void)data;
	w->is_victim_replaced = true;
	victim_end(0);
	assert_int_equal(write(w->pair[0][1], "x", 1), 1);
	return -1;
}

static void test_ends_replaced(void **state)
{
	(void)state;
	loop_del(w->loop, w->pair[0][0]);
	assert_int_equal(loop_add(w->loop, w->pair[0][0], POLLOUT, NULL, ends_replaced), 0);
	w->expected = 2;
	run();
	assert_int_equal(w->calls[0], 1);
}

/* One in the background is served, too, while another is always ready, but not as often */
static int always_ready(int fd, int revents, void *data)
{
	size_t i = (size_t)(uintptr_t)data;

	(void)fd, (void)revents;
	if (++w->calls[i] == 100 && i == 1)
		loop_stop(w->loop);
	return 0;
}

static void test_background(void **state)
{
	(void)state;
	for (size_t i = 0; i < 2; i++) {
		loop_del(w->loop, w->pair[i][0]);
		assert_int_equal(loop_add(w->loop, w->pair[i][0], POLLOUT, (void *)i, always_ready),
				 0);
	}
	loop_set_background(w->loop, w->pair[0][0]);
	run();
	assert_int_equal(w->calls[1], 100);
	assert_in_range(w->calls[0], 20, 30);
}

/* Hundreds that are always ready do not keep another one waiting that is no client */
static void test_queued(void **state)
{
	unsigned int clients = 0;

	(void)state;
	for (size_t i = 0; i < PAIRS; i++) {
		loop_del(w->loop, w->pair[i][0]);
		assert_int_equal(loop_add(w->loop, w->pair[i][0], POLLOUT, (void *)i, always_ready),
				 0);
		if (i != 1)
			loop_set_queued(w->loop, w->pair[i][0]);
	}
	run(); /* until that one has had 100 calls */
	for (size_t i = 0; i < PAIRS; i++)
		clients += i == 1 ? 0 : w->calls[i];
	assert_true(clients <= 100 * 64);
}

static void turn_over(void *data)
{
	(void)data;
	w->turns++;
}

static int leaves_work(int fd, int revents, void *data)
{
	assert_int_equal(w->turns, w->total / 64); /* so many are called in a turn */
	loop_at_end(w->loop, NULL, turn_over);
	return readable(fd, revents, data);
}

/* What is left for the end of a turn is done once in each */
static void test_at_end(void **state)
{
	(void)state;
	for (size_t i = 0; i < PAIRS; i++) {
		loop_del(w->loop, w->pair[i][0]);
		assert_int_equal(loop_add(w->loop, w->pair[i][0], POLLIN, (void *)i, leaves_work),
				 0);
		loop_set_queued(w->loop, w->pair[i][0]);
	}
	write_to_all();
	run();
	assert_int_equal(w->turns, (PAIRS + 63) / 64);
}

static void note(void *data)
{
	size_t n = strlen(w->order);

	w->order[n] = *(const char *)data;
	if (n == 2)
		loop_stop(w->loop);
}

static void test_timers(void **state)
{
	loop_timer a, b, c, d;

	(void)state;
	assert_int_equal(loop_timer_add(w->loop, 30, "c", note, &c), 0);
	assert_int_equal(loop_timer_add(w->loop, 0, "a", note, &a), 0);
	assert_int_equal(loop_timer_add(w->loop, 10, "x", note, &d), 0);
	assert_int_equal(loop_timer_add(w->loop, 10, "b", note, &b), 0);
	loop_timer_del(w->loop, d);
	loop_timer_del(w->loop, d);
	run();
	assert_string_equal(w->order, "abc");
	loop_timer_del(w->loop, a);
}

/* It takes 30 ms */
static void works(void *data)
{
	uint64_t end_ms = monotonic_ms() + 30;

	(void)data;
	while (monotonic_ms() < end_ms)
		;
}

/* How long a timer's call takes does not put off the next timer */
static void test_timer_takes_long(void **state)
{
	loop_timer a, b;

	(void)state;
	assert_int_equal(loop_timer_add(w->loop, 0, NULL, works, &a), 0);
	assert_int_equal(loop_timer_add(w->loop, 200, NULL, too_late, &b), 0);
	loop_run(w->loop);
	assert_in_range(w->longest_wait_ms, 1, 170);
}

static void again_at_once(void *data)
{
	loop_timer t;

	w->timers_called++;
	assert_int_equal(loop_timer_add(w->loop, 0, data, again_at_once, &t), 0);
}

/* Nor do timers that are always due keep descriptors waiting */
static void test_timer_always_due(void **state)
{
	(void)state;
	write_to_all();
	again_at_once(NULL);
	run();
	assert_int_equal(w->total, PAIRS);
	assert_in_range(w->timers_called, 2, 20);
}

static void on_bug(void *arg, const char *text)
{
	(void)arg, (void)text;
	longjmp(w->bug, 1);
}

/* A loop that hears nothing any more must not go on with its timers, heartbeats among them */
static void test_wait_fails(void **state)
{
	struct fatal_ways ways, own = { .on_bug = on_bug };

	(void)state;
	fatal_ways_get(&ways);
	fatal_ways_set(&own);
	w->wait_errors = 2;
	if (setjmp(w->bug) == 0) {
		run();
		fail();
	}
	assert_int_equal(w->wait_errors, 0);
	fatal_ways_set(&ways);
}

/* Who begins may find out that it has to end before the loop runs */
static void test_stopped_before(void **state)
{
	loop_timer t;

	(void)state;
	assert_int_equal(loop_timer_add(w->loop, 0, "x", note, &t), 0);
	assert_int_equal(loop_timer_add(w->loop, 100, NULL, too_late, &t), 0);
	loop_stop(w->loop);
	loop_run(w->loop);
	assert_string_equal(w->order, "");
	loop_run(w->loop);
	assert_string_equal(w->order, "x");
}

static int came(int number, void *data)
{
	assert_int_equal(number, SIGUSR1);
	assert_ptr_equal(data, w);
	w->signals++;
	loop_stop(w->loop);
	return 0;
}

static void test_signals(void **state)
{
	(void)state;
	assert_int_equal(loop_signal_add(w->loop, SIGUSR1, w, came), 0);
	for (unsigned int i = 1; i < 4; i++) {
		assert_int_equal(raise(SIGUSR1), 0);
		run();
		assert_int_equal(w->signals, i);
	}
}

static void stop_loop(void *data)
{
	loop_stop(data);
}

/* Stops this process for so long, a moment from now */
static pid_t pause_soon(int ms)
{
	pid_t parent = getpid(), pid = fork();

	if (pid != 0)
		return pid;
	(void)poll(NULL, 0, 50);
	(void)kill(parent, SIGSTOP);
	(void)poll(NULL, 0, ms);
	_exit(kill(parent, SIGCONT) != 0);
}

enum { DEADLINE_MS = 1200, PAUSE_MS = 1500 };

/* The exit code of a process that waits for a deadline, by the loop or by fd_wait(), and is paused or not */
static int wait_paused(bool has_loop, int pause_ms)
{
	struct loop *loop = loop_new();
	uint64_t begin_us = monotonic_us(), took_ms;
	loop_timer timer;

	monotonic_skip_pauses();
	if (pause_ms > 0 && pause_soon(pause_ms) < 0)
		return 1;
	if (!has_loop)
		(void)fd_wait(-1, POLLIN, monotonic_ms() + DEADLINE_MS);
	else if (loop_timer_add(loop, DEADLINE_MS, loop, stop_loop, &timer) == 0)
		loop_run(loop);
	loop_free(loop);
	took_ms = (monotonic_us() - begin_us) / 1000;
	if (pause_ms == 0) /* one long poll() would pass for a pause */
		return monotonic_pauses.skipped_ms < DEADLINE_MS - MONOTONIC_STEP_MS ? 0 : 2;
	return took_ms + 2 >= (uint64_t)(DEADLINE_MS + pause_ms - MONOTONIC_STEP_MS) ? 0 : 3;
}

static void test_pause_puts_deadlines_off(void **state)
{
	pid_t pid[4];
	int status;

	(void)state;
	for (int i = 0; i < 4; i++)
		if ((pid[i] = fork()) == 0)
			_exit(wait_paused(i % 2 == 0, i / 2 * PAUSE_MS));
	for (int i = 0; i < 4; i++) {
		assert_int_equal(waitpid(pid[i], &status, 0), pid[i]);
		assert_int_equal(status, 0);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(test_all_are_served, setup, teardown),
		cmocka_unit_test_setup_teardown(test_taken_off, setup, teardown),
		cmocka_unit_test_setup_teardown(test_mod, setup, teardown),
		cmocka_unit_test_setup_teardown(test_refuses, setup, teardown),
		cmocka_unit_test_setup_teardown(test_ends_replaced, setup, teardown),
		cmocka_unit_test_setup_teardown(test_background, setup, teardown),
		cmocka_unit_test_setup_teardown(test_queued, setup, teardown),
		cmocka_unit_test_setup_teardown(test_at_end, setup, teardown),
		cmocka_unit_test_setup_teardown(test_timers, setup, teardown),
		cmocka_unit_test_setup_teardown(test_timer_takes_long, setup, teardown),
		cmocka_unit_test_setup_teardown(test_timer_always_due, setup, teardown),
		cmocka_unit_test_setup_teardown(test_wait_fails, setup, teardown),
		cmocka_unit_test_setup_teardown(test_stopped_before, setup, teardown),
		cmocka_unit_test_setup_teardown(test_signals, setup, teardown),
		cmocka_unit_test(test_pause_puts_deadlines_off),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
