/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * loop.h: what the supervisor and the engine wait for: descriptors, timers and signals. Who is added
 * is called from loop_run(), and may add and take off whatever it likes, itself too.
 */
#ifndef COTDB_LOOP_H
#define COTDB_LOOP_H

#include <poll.h>
#include <stdbool.h>
#include <stdint.h>

struct loop;
typedef uint64_t loop_timer; /* a number that no other timer has */

/* revents as of poll(). A negative answer: the descriptor is taken off */
typedef int (*loop_ready)(int fd, int revents, void *data);
typedef void (*loop_due)(void *data);
typedef int (*loop_signal)(int number, void *data);

/* NULL: no memory, or no descriptor */
struct loop *loop_new(void);
/* Closes none of the descriptors that are still there; NULL is fine */
void loop_free(struct loop *l);
/* Until loop_stop() is called, which may have been before */
void loop_run(struct loop *l);
void loop_stop(struct loop *l);

/* POLLIN and POLLOUT in events; hang-up and error are always told. 0 or -errno */
int loop_add(struct loop *l, int fd, int events, void *data, loop_ready ready);
int loop_mod(struct loop *l, int fd, int events);
/* Before it is closed; one that is not there is fine */
void loop_del(struct loop *l, int fd);
/* One of very many, as a client is: the others do not wait until all of these have had their turn */
void loop_set_queued(struct loop *l, int fd);
/* While others are ready it has every fourth turn only */
void loop_set_background(struct loop *l, int fd);

/* Called once, when all descriptors have been called that are ready in this turn: for what many of them leave to be
 * done. There is one such function, the last that was given. */
void loop_at_end(struct loop *l, void *data, loop_due at_end);

/* Once, after so many milliseconds; 0 or -ENOMEM */
int loop_timer_add(struct loop *l, uint64_t ms, void *data, loop_due due, loop_timer *timer);
/* One that has been due, or is 0, is fine */
void loop_timer_del(struct loop *l, loop_timer timer);

/* From now on the signal is told to this loop, and to it only; 0 or -errno */
int loop_signal_add(struct loop *l, int number, void *data, loop_signal handler);

#endif
