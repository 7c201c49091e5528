/* SPDX-License-Identifier: GPL-3.0-or-later */
/* crew.c: see crew.h */
#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>
#include "crew.h"

struct crew_client *crew_new(size_t n)
{
	void *p = mmap(NULL, n * sizeof(struct crew_client), PROT_READ | PROT_WRITE,
		       MAP_SHARED | MAP_ANONYMOUS, -1, 0);

	return p != MAP_FAILED ? p : NULL;
}

void crew_free(struct crew_client *clients, size_t n)
{
	if (clients != NULL)
		(void)munmap(clients, n * sizeof(*clients));
}

bool crew_start(struct crew_client *c)
{
	char x = 0;

	/* EOF on a pipe is the start signal, because it reaches all clients at once */
	if (write(c->ready_fd, &x, 1) != 1 || read(c->start_fd, &x, 1) != 0)
		return false;
	c->end_ns = monotonic_ns() + (uint64_t)(c->o->seconds * 1e9);
	return true;
}

bool crew_is_over(const struct crew_client *c)
{
	return bench_is_interrupted() || monotonic_ns() >= c->end_ns;
}

static bool client_begin(struct crew_client *c, crew_work *work, const int ready[2],
			 const int start[2])
{
	pid_t pid = fork();

	if (pid != 0)
		return pid > 0;
	(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
	close(ready[0]);
	close(start[1]);
	c->ready_fd = ready[1];
	c->start_fd = start[0];
	c->h = bench_connect(c->o->sockets[c->socket]);
	c->is_ok = c->h != NULL && work(c);
	_exit(EXIT_SUCCESS);
}

static bool clients_begin(struct crew_client *clients, size_t n, crew_work *work,
			  const int ready[2], const int start[2])
{
	size_t begun = 0, prepared = 0;
	char x;

	while (begun < n && client_begin(&clients[begun], work, ready, start))
		begun++;
	close(ready[1]); /* EOF then shows that a client has exited without reporting */
	while (prepared < begun && read(ready[0], &x, 1) == 1)
		prepared++;
	return prepared == n;
}

bool crew_run(const struct bench_options *o, struct crew_client *clients, size_t n, crew_work *work,
	      double *seconds)
{
	int ready[2], start[2];
	uint64_t begin_ns;
	bool is_ok;

	if (pipe(ready) != 0 || pipe(start) != 0) {
		perror("cotdb-bench: pipe");
		return false;
	}
	for (size_t i = 0; i < n; i++)
		clients[i].o = o;
	is_ok = clients_begin(clients, n, work, ready, start);
	close(ready[0]);
	begin_ns = monotonic_ns();
	close(start[1]);
	while (wait(NULL) > 0 || errno == EINTR)
		;
	close(start[0]);
	*seconds = (double)(monotonic_ns() - begin_ns) / 1e9;
	for (size_t i = 0; i < n; i++)
		is_ok = is_ok && clients[i].is_ok;
	return is_ok;
}
