/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * idle.c: many clients of one daemon that do nothing, each a process of its own as smbd's are: it
 * has registered for messages to it, and has attached some databases.
 *
 *   idle SOCKET N
 *
 * Says "connected" when all are, and goes on until its input ends.
 */
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>
#include "lib/cotdb.h"

enum { DBS = 8 };

static int client_begin(struct cotdb **h, const char *path)
{
	int rc = cotdb_connect(h, path, 60000);

	if (rc == 0)
		rc = cotdb_register(*h, (uint64_t)getpid());
	for (int i = 0; i < DBS && rc == 0; i++) {
		char name[32];
		struct cotdb_reply reply;

		snprintf(name, sizeof(name), "idle%d.tdb", i);
		rc = cotdb_control(
		    *h,
		    &(struct cotdb_control){ .pnn = COTDB_CURRENT_NODE,
					     .opcode = (uint32_t)cotdb_control_number("DB_ATTACH"),
					     .data = name,
					     .len_bytes = strlen(name) + 1 },
		    &reply);
		if (rc == 0 && reply.status != 0)
			rc = -EREMOTEIO;
	}
	return rc;
}

static void client(const char *path, int ready_fd)
{
	struct cotdb *h;
	int rc;

	prctl(PR_SET_PDEATHSIG, SIGKILL);
	rc = client_begin(&h, path);
	if (write(ready_fd, &rc, sizeof(rc)) != sizeof(rc))
		_exit(1);
	close(ready_fd);
	for (;;)
		pause();
}

int main(int argc, char **argv)
{
	long n = argc == 3 ? strtol(argv[2], NULL, 10) : 0;
	int ready_fd[2], rc;

	if (n <= 0 || pipe(ready_fd) != 0)
		return 2;
	for (long i = 0; i < n; i++) {
		pid_t pid = fork();

		if (pid == 0)
			client(argv[1], ready_fd[1]);
		if (pid < 0 || read(ready_fd[0], &rc, sizeof(rc)) != sizeof(rc) || rc != 0) {
			(void)fprintf(stderr, "idle: client %ld cannot be there: %s\n", i,
				      strerror(pid < 0 ? errno : -rc));
			return 1;
		}
	}
	puts("connected");
	(void)fflush(stdout);
	while (getchar() != EOF)
		;
	signal(SIGTERM, SIG_IGN);
	return 0;
}
