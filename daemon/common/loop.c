/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * loop.c: see the header. The cost of a turn depends only on the descriptors that are ready, because
 * the engine has thousands of idle clients and few that are busy. (libqb's loop looks at all of its
 * entries in each turn.)
 *
 * Thousands of clients may all be ready at once. The descriptors of corosync, other nodes and the helpers must not
 * queue up behind them: these few are in an epoll of their own, too, which is polled whenever a turn
 * could not take all that was ready.
 *
 * A descriptor that is closed within a turn may come back as another connection at once, so an event
 * carries the generation of its entry. Timers are few, so they are in a sorted list.
 */
#include "loop.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>
#include "fatal.h"
#include "lib/monotonic.h"
#include "list.h"

enum { LOOP_BATCH = 64, LOOP_SIGNALS = 8, LOOP_SKIPS = 3 };

struct entry {
	loop_ready ready; /* NULL: the entry is free */
	void *data;
	uint32_t generation;
	bool is_background, is_first; /* first: in first_fd, too */
};

struct timer {
	TAILQ_ENTRY(timer) link;
	loop_timer number;
	uint64_t at_ms;
	void *data;
	loop_due due;
};

struct signal {
	int number;
	void *data;
	loop_signal handler;
};

struct loop {
	int epoll_fd, first_fd;
	bool is_stopping;
	struct entry *entry; /* by descriptor */
	size_t entries;
	void *end_data;
	loop_due at_end;    /* called at the end of this turn, or NULL */
	unsigned int skips; /* turns in a row that skipped the background descriptors */
	TAILQ_HEAD(, timer) timers;
	loop_timer last_timer;
	struct signal signal[LOOP_SIGNALS];
	size_t signals;
};

/* ---- descriptors ---- */

static struct entry *entry_get(const struct loop *l, int fd)
{
	if (fd < 0 || (size_t)fd >= l->entries || l->entry[fd].ready == NULL)
		return NULL;
	return &l->entry[fd];
}

/* The bits of poll() and of epoll are the same (epoll(7), asm-generic/poll.h) */
static_assert(POLLIN == EPOLLIN && POLLOUT == EPOLLOUT && POLLHUP == EPOLLHUP &&
		  POLLERR == EPOLLERR,
	      "events");

static int entry_control(const struct loop *l, int op, int fd, int events)
{
	struct epoll_event event = {
		.events = (uint32_t)events,
		.data.u64 = (uint64_t)l->entry[fd].generation << 32 | (uint32_t)fd,
	};

	if (epoll_ctl(l->epoll_fd, op, fd, &event) < 0)
		return -errno;
	/* If this fails, the descriptor only loses its priority */
	if (l->entry[fd].is_first)
		(void)epoll_ctl(l->first_fd, op, fd, &event);
	return 0;
}

static int entries_grow(struct loop *l, size_t needed)
{
	size_t n = l->entries == 0 ? 64 : l->entries;
	struct entry *entry;

	while (n < needed)
		n *= 2;
	if (n == l->entries)
		return 0;
	entry = realloc(l->entry, n * sizeof(*entry));
	if (entry == NULL)
		return -ENOMEM;
	memset(entry + l->entries, 0, (n - l->entries) * sizeof(*entry));
	l->entry = entry;
	l->entries = n;
	return 0;
}

int loop_add(struct loop *l, int fd, int events, void *data, loop_ready ready)
{
	struct entry *x;
	int rc;

	if (fd < 0)
		return -EBADF;
	if (entry_get(l, fd) != NULL)
		return -EEXIST;
	rc = entries_grow(l, (size_t)fd + 1);
	if (rc != 0)
		return rc;
	x = &l->entry[fd];
	*x = (struct entry){ .data = data, .generation = x->generation + 1, .is_first = true };
	rc = entry_control(l, EPOLL_CTL_ADD, fd, events);
	if (rc == 0)
		x->ready = ready;
	return rc;
}

int loop_mod(struct loop *l, int fd, int events)
{
	return entry_get(l, fd) != NULL ? entry_control(l, EPOLL_CTL_MOD, fd, events) : -ENOENT;
}

void loop_del(struct loop *l, int fd)
{
	struct entry *x = entry_get(l, fd);

	if (x == NULL)
		return;
	x->ready = NULL;
	(void)entry_control(l, EPOLL_CTL_DEL, fd, 0);
}

void loop_set_queued(struct loop *l, int fd)
{
	struct entry *x = entry_get(l, fd);

	if (x == NULL || !x->is_first)
		return;
	x->is_first = false;
	(void)epoll_ctl(l->first_fd, EPOLL_CTL_DEL, fd, NULL);
}

void loop_set_background(struct loop *l, int fd)
{
	struct entry *x = entry_get(l, fd);

	loop_set_queued(l, fd);
	if (x != NULL)
		x->is_background = true;
}

void loop_at_end(struct loop *l, void *data, loop_due at_end)
{
	l->end_data = data;
	l->at_end = at_end;
}

static void turn_end(struct loop *l)
{
	loop_due at_end = l->at_end;

	l->at_end = NULL;
	if (at_end != NULL)
		at_end(l->end_data);
}

/* ---- timers ---- */

int loop_timer_add(struct loop *l, uint64_t ms, void *data, loop_due due, loop_timer *timer)
{
	struct timer *t = malloc(sizeof(*t)), *later = TAILQ_FIRST(&l->timers);

	if (t == NULL)
		return -ENOMEM;
	*t = (struct timer){
		.number = ++l->last_timer, .at_ms = monotonic_ms() + ms, .data = data, .due = due
	};
	while (later != NULL && later->at_ms <= t->at_ms)
		later = TAILQ_NEXT(later, link);
	if (later != NULL)
		TAILQ_INSERT_BEFORE(later, t, link);
	else
		TAILQ_INSERT_TAIL(&l->timers, t, link);
	*timer = t->number;
	return 0;
}

void loop_timer_del(struct loop *l, loop_timer timer)
{
	TAILQ_EACH (t, &l->timers, link) {
		if (t->number != timer)
			continue;
		TAILQ_REMOVE(&l->timers, t, link);
		free(t);
		return;
	}
}

/* Calls the timers that are due. Returns how long epoll may wait for the next one; -1: for ever. A timer that is
 * added meanwhile runs after the descriptors, so that one which keeps re-arming itself cannot starve them. */
static int timers_run(struct loop *l)
{
	loop_timer last = l->last_timer;
	uint64_t now = monotonic_ms(); /* in each turn, or the wait would pass for a pause */
	struct timer *t;

	while ((t = TAILQ_FIRST(&l->timers)) != NULL && t->at_ms <= now && t->number <= last &&
	       !l->is_stopping) {
		TAILQ_REMOVE(&l->timers, t, link);
		t->due(t->data);
		free(t);
	}
	if (t == NULL)
		return -1;
	now = monotonic_ms(); /* the calls have taken time */
	if (t->at_ms <= now)
		return 0;
	return t->at_ms - now < 1000000 ? (int)(t->at_ms - now) : 1000000;
}

/* ---- signals ---- */

static int signal_fd = -1;
static volatile sig_atomic_t has_come[_NSIG];

static void on_signal(int number)
{
	uint64_t one = 1;
	int saved = errno;

	has_come[number] = 1;
	(void)!write(signal_fd, &one, sizeof(one));
	errno = saved;
}

static int signals_ready(int fd, int revents, void *data)
{
	struct loop *l = data;
	uint64_t n;

	(void)revents;
	(void)!read(fd, &n, sizeof(n));
	for (size_t i = 0; i < l->signals && !l->is_stopping; i++) {
		struct signal *s = &l->signal[i];

		if (!has_come[s->number])
			continue;
		has_come[s->number] = 0;
		(void)s->handler(s->number, s->data);
	}
	return 0;
}

int loop_signal_add(struct loop *l, int number, void *data, loop_signal handler)
{
	struct sigaction on = { .sa_handler = on_signal, .sa_flags = SA_RESTART };
	int rc;

	if (l->signals == LOOP_SIGNALS)
		return -ENOSPC;
	if (l->signals == 0) {
		signal_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
		rc = signal_fd < 0 ? -errno : loop_add(l, signal_fd, POLLIN, l, signals_ready);
		if (rc != 0)
			return rc;
	}
	l->signal[l->signals++] = (struct signal){ number, data, handler };
	return sigaction(number, &on, NULL) < 0 ? -errno : 0;
}

/* ---- the loop ---- */

struct loop *loop_new(void)
{
	struct loop *l = calloc(1, sizeof(*l));

	if (l == NULL)
		return NULL;
	TAILQ_INIT(&l->timers);
	l->epoll_fd = epoll_create1(EPOLL_CLOEXEC);
	l->first_fd = epoll_create1(EPOLL_CLOEXEC);
	if (l->epoll_fd >= 0 && l->first_fd >= 0)
		return l;
	loop_free(l);
	return NULL;
}

void loop_free(struct loop *l)
{
	if (l == NULL)
		return;
	if (l->signals > 0) {
		close(signal_fd);
		signal_fd = -1; /* later signals are dropped */
	}
	TAILQ_EACH (t, &l->timers, link)
		free(t);
	if (l->epoll_fd >= 0)
		close(l->epoll_fd);
	if (l->first_fd >= 0)
		close(l->first_fd);
	free(l->entry);
	free(l);
}

void loop_stop(struct loop *l)
{
	l->is_stopping = true;
}

/* Returns whether the callback was called */
static bool event_handle(struct loop *l, const struct epoll_event *event, bool is_background)
{
	int fd = (int)(uint32_t)event->data.u64;
	struct entry *x = entry_get(l, fd);

	if (l->is_stopping || x == NULL || x->generation != event->data.u64 >> 32 ||
	    x->is_background != is_background)
		return false;
	if (x->ready(fd, (int)event->events, x->data) >= 0)
		return true;
	x = entry_get(l, fd); /* the callback may have reused the number */
	if (x != NULL && x->generation == event->data.u64 >> 32)
		loop_del(l, fd);
	return true;
}

static void first_handle(struct loop *l)
{
	struct epoll_event event[LOOP_BATCH];
	int n = epoll_wait(l->first_fd, event, LOOP_BATCH, 0);

	for (int i = 0; i < n; i++)
		(void)event_handle(l, &event[i], false);
}

void loop_run(struct loop *l)
{
	struct epoll_event event[LOOP_BATCH];

	while (!l->is_stopping) {
		int timeout_ms = timers_run(l), n;
		bool is_busy = false;

		if (l->is_stopping)
			break;
		n = epoll_wait(l->epoll_fd, event, LOOP_BATCH, monotonic_wait_ms(timeout_ms));
		if (n < 0 &&
		    errno != EINTR) /* timers would go on, and hide that no events arrive */
			bug("cannot wait for events: %s", strerror(errno));
		for (int i = 0; i < n; i++)
			is_busy = event_handle(l, &event[i], false) || is_busy;
		if (n == LOOP_BATCH)
			first_handle(l);
		if (!is_busy || l->skips++ >= LOOP_SKIPS) {
			l->skips = 0;
			for (int i = 0; i < n; i++)
				(void)event_handle(l, &event[i], true);
		}
		turn_end(l);
	}
	l->is_stopping = false;
}
