/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_invariant.c: a core that breaks its own rules says which one, and aborts (invariant.h) */
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>
#include <cmocka.h>
#include "core_world.h"

static void expect_bug(void (*do_wrong)(struct core *c), const char *text)
{
	struct world w;
	struct core *c = node_alone(&w);
	char said[1024] = "";
	int fd[2], status;
	pid_t pid;

	assert_int_equal(pipe(fd), 0);
	pid = fork();
	assert_true(pid >= 0);
	if (pid == 0) {
		prctl(PR_SET_DUMPABLE, 0);
		dup2(fd[1], STDERR_FILENO);
		do_wrong(c);
		_exit(0);
	}
	close(fd[1]);
	assert_int_equal(waitpid(pid, &status, 0), pid);
	assert_true(WIFSIGNALED(status) && WTERMSIG(status) == SIGABRT);
	assert_true(read(fd[0], said, sizeof(said) - 1) > 0);
	assert_non_null(strstr(said, text));
	close(fd[0]);
	core_free(c);
}

static void delete_without_the_lock(struct core *c)
{
	const struct core_call call = call_of(c, "key");

	(void)record_del(c, call.db_id, call.key);
}

static void move_backwards(struct core *c)
{
	static const struct fsm_state states[] = { { "open", FSM_TO(1) }, { "closed", 0 } };
	static const struct fsm_type door = { "door", states, CORE_LOG_INFO, NULL };

	CORE_MOVE(c, &door, &(struct fsm){ .state = 1 }, 0, "a test");
}

static void multicast_too_much(struct core *c)
{
	struct writer m = mcast_view(c, MCAST_RESTART, 0);

	writer_zero(&m, m.size);
	mcast_send(c, &m);
}

static void send_a_long_key_to_itself(struct core *c)
{
	static const uint8_t key[CORE_MAX_KEY + 1];

	packet_send(c, c->self,
		    &(struct packet){ .type = PACKET_WHOHAS, .key = { key, sizeof(key) } });
	core_run(c);
}

static void test_bugs(void **state)
{
	(void)state;
	expect_bug(delete_without_the_lock, "rule=I1 function=record_del");
	expect_bug(move_backwards, "forbidden move: door changed from closed to open: a test");
	expect_bug(multicast_too_much, "overflows its buffer");
	expect_bug(send_a_long_key_to_itself, "malformed");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_bugs),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
