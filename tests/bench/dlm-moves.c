/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * dlm-moves WAY NAME MOVES [ADDRESS]: two nodes increment one record in turn; for tests/bench/dlm.
 *
 * The process without ADDRESS waits for the other one, which begins. Each locks the record NAME, checks that its
 * counter is the number of moves so far, increments it, and passes the turn on by a byte over TCP. So the work is the
 * same for all ways to move a record. The first moves, which create it, are not timed. Prints moves per second.
 */
#include <arpa/inet.h>
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>
#include <libdlm.h>
#include "lib/cotdb.h"

#define PORT	 7000
#define LIMIT_S	 100
#define RETRY_US 20000

static struct {
	const char *name;
	uint64_t moves; /* so far, of both nodes */
	int peer_fd, dlm_fd;
	struct cotdb_db *db;
	dlm_lshandle_t lockspace;
	struct dlm_lksb lock;
	char value[DLM_LVB_LEN];
	void (*on_wanted)(void *arg);
	bool is_wanted; /* the other node waits for the DLM's lock */
} run = { .dlm_fd = -1 };

static void counter_increment(void *value)
{
	uint64_t counter;

	memcpy(&counter, value, sizeof(counter));
	if (counter != run.moves)
		errx(1, "the counter is %" PRIu64 " after %" PRIu64 " moves", counter, run.moves);
	counter++;
	memcpy(value, &counter, sizeof(counter));
}

/* The value block is read on the way up, and written on the way down from an exclusive lock */
static void lvb_lock(uint32_t mode, uint32_t flags)
{
	if (dlm_ls_lock_wait(run.lockspace, mode, &run.lock, flags | LKF_VALBLK, run.name,
			     (unsigned)strlen(run.name), 0, NULL, run.on_wanted, NULL) ||
	    run.lock.sb_status)
		err(1, "dlm_ls_lock_wait, status %d", run.lock.sb_status);
}

/* A null lock keeps the resource and its master known, so that a move needs only conversions */
static void lvb_open(void)
{
	run.lockspace = dlm_open_lockspace("bench");
	if (!run.lockspace)
		run.lockspace = dlm_create_lockspace("bench", 0600);
	if (!run.lockspace)
		err(1, "dlm_create_lockspace");
	run.lock.sb_lvbptr = run.value;
	lvb_lock(LKM_NLMODE, 0);
}

static void lvb_wanted(void *arg)
{
	(void)arg;
	run.is_wanted = true;
}

static void lvb_open_with_callback(void)
{
	run.on_wanted = lvb_wanted;
	lvb_open();
	run.dlm_fd = dlm_ls_get_fd(run.lockspace);
}

static void lvb_move_and_keep(void)
{
	lvb_lock(LKM_EXMODE, LKF_CONVERT);
	counter_increment(run.value);
}

static void lvb_move_and_release(void)
{
	lvb_move_and_keep();
	lvb_lock(LKM_NLMODE, LKF_CONVERT);
}

static void lvb_release_when_wanted(void)
{
	struct pollfd p = { .fd = run.dlm_fd, .events = POLLIN };

	while (!run.is_wanted)
		if (poll(&p, 1, -1) < 0 || dlm_dispatch(run.dlm_fd))
			err(1, "dlm_dispatch");
	lvb_lock(LKM_NLMODE, LKF_CONVERT);
	run.is_wanted = false;
}

static void domain_enter(void)
{
	if (chdir("/dlm/bench"))
		err(1, "/dlm/bench");
}

/* An open for writing is an exclusive lock, which the kernel keeps after close() until another node asks */
static void domain_move(void)
{
	uint64_t value = 0;
	int fd = open(run.name, O_RDWR | O_CREAT | O_CLOEXEC, 0600);

	if (fd < 0 || read(fd, &value, sizeof(value)) < 0)
		err(1, "%s", run.name);
	counter_increment(&value);
	if (pwrite(fd, &value, sizeof(value), 0) < 0 || close(fd))
		err(1, "%s", run.name);
}

static void database_open(void)
{
	struct cotdb *h;

	if (cotdb_connect(&h, NULL, -1) ||
	    cotdb_attach(h, "dlm-moves.tdb", COTDB_DB_VOLATILE, &run.db))
		errx(1, "cannot attach the database");
}

static void database_move(void)
{
	struct cotdb_record r;
	uint64_t value = 0;

	if (cotdb_fetch_lock(run.db, (struct cotdb_key){ run.name, strlen(run.name) }, &r))
		errx(1, "cannot lock the record");
	if (r.len_bytes == sizeof(value))
		memcpy(&value, r.data, sizeof(value));
	counter_increment(&value);
	if (cotdb_store(&r, &value, sizeof(value)))
		errx(1, "cannot store the record");
	cotdb_unlock(&r);
}

static void nothing(void)
{
}

static const struct way {
	const char *name;
	void (*open)(void);
	void (*move)(void);
	bool is_queued; /* a node asks again at once, and the DLM's queue passes the turn on */
} ways[] = {
	{ "turn", nothing, nothing, false },
	{ "cotdb", database_open, database_move, false },
	{ "dlmfs", domain_enter, domain_move, false },
	{ "dlm-keep", lvb_open_with_callback, lvb_move_and_keep, false },
	{ "dlm-release", lvb_open, lvb_move_and_release, false },
	{ "dlm-queue", lvb_open_with_callback, lvb_move_and_keep, true },
};

static void peer_meet(const char *address)
{
	struct sockaddr_in a = { .sin_family = AF_INET, .sin_port = htons(PORT) };
	int on = 1, fd = socket(AF_INET, SOCK_STREAM, 0);

	if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)))
		err(1, "socket");
	if (address) {
		a.sin_addr.s_addr = inet_addr(address);
		while (connect(fd, (struct sockaddr *)&a, sizeof(a)))
			if (errno != ECONNREFUSED || usleep(RETRY_US))
				err(1, "%s", address);
	} else if (bind(fd, (struct sockaddr *)&a, sizeof(a)) || listen(fd, 1)) {
		err(1, "port %d", PORT);
	}
	run.peer_fd = address ? fd : accept(fd, NULL, NULL);
	if (run.peer_fd < 0 || setsockopt(run.peer_fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on)))
		err(1, "connection");
}

static void turn_pass(void)
{
	if (write(run.peer_fd, "", 1) != 1)
		err(1, "write");
}

static void turn_wait(void)
{
	char byte;

	if (read(run.peer_fd, &byte, 1) != 1)
		errx(1, "the other node has ended");
}

static double seconds_now(void)
{
	struct timespec t;

	clock_gettime(CLOCK_MONOTONIC, &t);
	return (double)t.tv_sec + (double)t.tv_nsec / 1e9;
}

/* The first node makes the moves 0, 2 ... last, and times them from the end of move 2 */
static void way_run(const struct way *way, bool is_first, uint64_t timed)
{
	const uint64_t last = timed + 2;
	double begin = 0;

	for (run.moves = !is_first; run.moves <= last; run.moves += 2) {
		if (run.moves == 1 || (run.moves && !way->is_queued))
			turn_wait();
		way->move();
		if (run.moves == 2)
			begin = seconds_now();
		if (run.moves == last)
			break;
		if (!run.moves || !way->is_queued)
			turn_pass();
		if (run.on_wanted)
			lvb_release_when_wanted();
	}
	if (is_first) {
		printf("%.1f\n", (double)timed / (seconds_now() - begin));
		turn_pass();
	} else {
		turn_wait();
	}
}

int main(int argc, char **argv)
{
	for (size_t i = 0; argc >= 4 && i < sizeof(ways) / sizeof(ways[0]); i++) {
		if (strcmp(argv[1], ways[i].name) != 0)
			continue;
		alarm(LIMIT_S);
		run.name = argv[2];
		ways[i].open();
		peer_meet(argv[4]);
		way_run(&ways[i], argc > 4, strtoull(argv[3], NULL, 10) / 2 * 2);
		return 0;
	}
	errx(2, "usage: dlm-moves WAY NAME MOVES [ADDRESS]");
}
