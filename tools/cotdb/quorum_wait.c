/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * quorum_wait.c: see the header. libcmap has no time-out: a corosync that hangs would keep its
 * caller for ever. So another process asks it, and is ended when it takes too long.
 */
#include "quorum_wait.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>
#include "daemon/cib/cib_corosync.h"

static void quorum_ask(int fd)
{
	struct cib_corosync c = { .is_known = false };
	enum cib_refusal rule;
	char who[CIB_TEXT_SIZE], text[3 * CIB_TEXT_SIZE];

	rule = cib_corosync_read(&c) == 0 ? cib_corosync_waits(&c, who, sizeof(who))
					  : CIB_REFUSAL_NONE;
	if (rule != CIB_REFUSAL_NONE) {
		(void)snprintf(text, sizeof(text), "%s: %s; %s", cib_refusal_row(rule)->sentence,
			       who, cib_refusal_row(rule)->cure);
		(void)!write(fd, text, strlen(text));
	}
	cib_corosync_free(&c);
}

bool quorum_waits(unsigned int timeout_ms, char *text, size_t size)
{
	struct pollfd p = { .events = POLLIN };
	ssize_t n = 0;
	int fd[2];
	pid_t pid;

	if (pipe2(fd, O_CLOEXEC) != 0)
		return false;
	pid = fork();
	if (pid == 0) {
		quorum_ask(fd[1]);
		_exit(0);
	}
	close(fd[1]);
	p.fd = fd[0];
	if (pid > 0 && poll(&p, 1, (int)timeout_ms) == 1)
		n = read(fd[0], text, size - 1);
	close(fd[0]);
	if (pid > 0) {
		(void)kill(pid, SIGKILL);
		(void)waitpid(pid, NULL, 0);
	}
	text[n > 0 ? n : 0] = '\0';
	return n > 0;
}
