/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_fd.c: standard input, output and error of a daemon that was started without them */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>
#include "lib/fd.h"

/* What it opens next must not become its standard input: a program that it starts would read that */
static void test_detach_without_input(void **state)
{
	int status;
	pid_t pid;

	(void)state;
	pid = fork();
	if (pid == 0) {
		(void)close(STDIN_FILENO);
		if (fd_detach(STDERR_FILENO) != 0)
			_exit(1);
		for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++)
			if (fcntl(fd, F_GETFD) != 0) /* not open, or closed by exec() */
				_exit(2 + fd);
		_exit(0);
	}
	assert_int_equal(waitpid(pid, &status, 0), pid);
	assert_true(WIFEXITED(status));
	assert_int_equal(WEXITSTATUS(status), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = { cmocka_unit_test(test_detach_without_input) };

	return cmocka_run_group_tests(tests, NULL, NULL);
}
