/* SPDX-License-Identifier: GPL-3.0-or-later */
/* loop.c: the daemon's loop, as far as the engine uses it, that runs one turn at a time */
#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include "engines.h"

enum { LOOP_FDS = 256, LOOP_TIMERS = 256 };

struct loop_entry {
	void *data;
	loop_ready ready; /* NULL: nothing is polled there */
	int events;
};
struct one_timer {
	void *data;
	loop_due due; /* NULL: free */
	uint64_t at_ms;
};
struct loop {
	struct loop_entry entry[LOOP_FDS]; /* by descriptor */
	struct one_timer timer[LOOP_TIMERS];
};

struct loop *loop_new(void)
{
	return calloc(1, sizeof(struct loop));
}

void loop_free(struct loop *l)
{
	free(l);
}

int loop_add(struct loop *l, int fd, int events, void *data, loop_ready ready)
{
	if (fd < 0 || fd >= LOOP_FDS)
		return -EBADF;
	l->entry[fd] = (struct loop_entry){ data, ready, events };
	return 0;
}

int loop_mod(struct loop *l, int fd, int events)
{
	l->entry[fd].events = events;
	return 0;
}

void loop_del(struct loop *l, int fd)
{
	if (fd >= 0 && fd < LOOP_FDS)
		l->entry[fd].ready = NULL;
}

void loop_set_queued(struct loop *l, int fd)
{
	(void)l, (void)fd;
}

void loop_set_background(struct loop *l, int fd)
{
	(void)l, (void)fd;
}

void loop_at_end(struct loop *l, void *data, loop_due at_end)
{
	(void)l;
	at_end(data);
}

int loop_turn(struct loop *l, int timeout_ms)
{
	struct pollfd fds[LOOP_FDS];
	nfds_t n = 0;
	int handled = 0;

	for (int fd = 0; fd < LOOP_FDS; fd++)
		if (l->entry[fd].ready != NULL)
			fds[n++] = (struct pollfd){ fd, (short)l->entry[fd].events, 0 };
	if (poll(fds, n, timeout_ms) <= 0)
		return 0;
	for (nfds_t i = 0; i < n; i++) {
		struct loop_entry *e = &l->entry[fds[i].fd];

		if (fds[i].revents == 0 || e->ready == NULL)
			continue;
		handled++;
		if (e->ready(fds[i].fd, fds[i].revents, e->data) < 0)
			e->ready = NULL;
	}
	return handled;
}

int loop_timer_add(struct loop *l, uint64_t ms, void *data, loop_due due, loop_timer *timer)
{
	for (size_t i = 0; i < LOOP_TIMERS; i++) {
		if (l->timer[i].due != NULL)
			continue;
		l->timer[i] = (struct one_timer){ data, due, monotonic_ms() + ms };
		*timer = i + 1;
		return 0;
	}
	return -ENOMEM;
}

void loop_timer_del(struct loop *l, loop_timer timer)
{
	if (timer != 0 && timer <= LOOP_TIMERS)
		l->timer[timer - 1].due = NULL;
}

void loop_timers(struct loop *l)
{
	uint64_t now = monotonic_ms();

	for (size_t i = 0; i < LOOP_TIMERS; i++) {
		struct one_timer t = l->timer[i];

		if (t.due == NULL || t.at_ms > now)
			continue;
		l->timer[i].due = NULL;
		t.due(t.data);
	}
}

/* The signals that end a daemon may end this program as they do any other */
int loop_signal_add(struct loop *l, int number, void *data, loop_signal handler)
{
	(void)l, (void)number, (void)data, (void)handler;
	return 0;
}

void loop_stop(struct loop *l)
{
	(void)l;
}
