/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_fd.c: standard input, output and error of a daemon that was started without them; files in memory */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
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

static void test_text(void **state)
{
	int fd = fd_memory();
	size_t len;
	char *text;

	(void)state;
	assert_int_equal(fd_write(fd, "a\0b", 3), 0);
	text = fd_text(fd, &len);
	assert_int_equal(len, 3);
	assert_memory_equal(text, "a\0b", 4);
	free(text);
	assert_int_equal(ftruncate(fd, FD_TEXT_MAX_BYTES + 1), 0);
	assert_null(fd_text(fd, &len));
	assert_int_equal(errno, EFBIG);
	assert_int_equal(len, 0);
	(void)close(fd);
	assert_null(fd_text(fd, NULL));
}

int main(void)
{
	const struct CMUnitTest tests[] = { cmocka_unit_test(test_detach_without_input),
					    cmocka_unit_test(test_text) };

	return cmocka_run_group_tests(tests, NULL, NULL);
}
