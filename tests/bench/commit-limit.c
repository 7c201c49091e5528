/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * commit-limit.c: the rate of commits that this machine allows at best, for tests/bench/commits.
 *
 *   commit-limit DIRECTORY SECONDS
 *
 * A client asks a coordinator, which makes two round trips to two members over TCP. In the second, each of the three
 * overwrites a block of a preallocated file of its own in that directory, and syncs it. Prints the rate per second.
 */
#include <err.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

enum { MEMBERS = 2, BLOCK = 4096, BLOCKS = 256, MESSAGE = 256 };

static char bytes[BLOCK];

static int log_make(const char *directory)
{
	const int fd = open(directory, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);

	for (int i = 0; i < BLOCKS; i++)
		if (fd < 0 || write(fd, bytes, BLOCK) != BLOCK)
			err(1, "%s", directory);
	if (fsync(fd) != 0)
		err(1, "%s", directory);
	return fd;
}

static void log_sync(int fd)
{
	static off_t block;

	if (pwrite(fd, bytes, BLOCK, block++ % BLOCKS * BLOCK) != BLOCK || fdatasync(fd) != 0)
		err(1, "cannot write");
}

static void message_send(int fd)
{
	if (write(fd, bytes, MESSAGE) != MESSAGE)
		err(1, "cannot send");
}

/* False: the other end has closed */
static bool message_receive(int fd)
{
	return recv(fd, bytes, MESSAGE, MSG_WAITALL) == MESSAGE;
}

/* Returns the connection to it */
static int member_start(const char *directory)
{
	struct sockaddr_in at = { .sin_family = AF_INET,
				  .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	const int listener = socket(AF_INET, SOCK_STREAM, 0), on = 1;
	socklen_t len = sizeof(at);
	int fd, log;

	if (listener < 0 || bind(listener, (struct sockaddr *)&at, len) != 0 ||
	    listen(listener, 1) != 0 || getsockname(listener, (struct sockaddr *)&at, &len) != 0)
		err(1, "cannot listen");
	if (fork() != 0) {
		fd = accept(listener, NULL, NULL);
		if (fd < 0 || setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on)) != 0)
			err(1, "cannot accept");
		return fd;
	}
	fd = socket(AF_INET, SOCK_STREAM, 0);
	if (fd < 0 || connect(fd, (struct sockaddr *)&at, len) != 0 ||
	    setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on)) != 0)
		err(1, "cannot connect");
	log = log_make(directory);
	for (bool is_second = false; message_receive(fd); is_second = !is_second) {
		if (is_second)
			log_sync(log);
		message_send(fd);
	}
	_exit(0);
}

/* log: -1 for the first */
static void round_trip(const int *members, int log)
{
	for (int i = 0; i < MEMBERS; i++)
		message_send(members[i]);
	if (log >= 0)
		log_sync(log);
	for (int i = 0; i < MEMBERS; i++)
		if (!message_receive(members[i]))
			errx(1, "a member has ended");
}

static void coordinate(int client, const char *directory)
{
	const int log = log_make(directory);
	int members[MEMBERS];

	for (int i = 0; i < MEMBERS; i++)
		members[i] = member_start(directory);
	while (message_receive(client)) {
		round_trip(members, -1);
		round_trip(members, log);
		message_send(client);
	}
}

static void commit(int coordinator)
{
	message_send(coordinator);
	if (!message_receive(coordinator))
		errx(1, "the coordinator has ended");
}

static double now_s(void)
{
	struct timespec t;

	(void)clock_gettime(CLOCK_MONOTONIC, &t);
	return (double)t.tv_sec + (double)t.tv_nsec / 1e9;
}

int main(int argc, char **argv)
{
	const double seconds = argc == 3 ? strtod(argv[2], NULL) : 0;
	unsigned int n = 0;
	double begin;
	int pair[2];

	if (seconds <= 0)
		errx(2, "usage: commit-limit DIRECTORY SECONDS");
	if (socketpair(AF_UNIX, SOCK_STREAM, 0, pair) != 0)
		err(1, "socketpair");
	if (fork() == 0) {
		(void)close(pair[0]);
		coordinate(pair[1], argv[1]);
		_exit(0);
	}
	(void)close(pair[1]);
	commit(pair[0]);
	for (begin = now_s(); now_s() - begin < seconds; n++)
		commit(pair[0]);
	printf("%.0f\n", n / (now_s() - begin));
	(void)close(pair[0]);
	return wait(NULL) < 0;
}
