/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * loop.h: the event loop of the supervisor and the engine: descriptors, timers and signals. Callbacks run from
 * loop_run(), and may add and remove any entry, including their own.
 */
#ifndef COTDB_LOOP_H
#define COTDB_LOOP_H

#include <poll.h>
#include <stdint.h>

struct loop;
typedef uint64_t loop_timer; /* a number that no other timer has */

/* revents is as for poll(). A negative result removes the descriptor from the loop. */
typedef int (*loop_ready)(int fd, int revents, void *data);
typedef void (*loop_due)(void *data);
typedef int (*loop_signal)(int number, void *data);

/* NULL: no memory, or no descriptor */
struct loop *loop_new(void);
/* Does not close the registered descriptors. l may be NULL. */
void loop_free(struct loop *l);
/* Runs until loop_stop() is called, or returns at once if it has been */
void loop_run(struct loop *l);
void loop_stop(struct loop *l);

/* POLLIN and POLLOUT in events; hang-up and error are always reported. 0 or -errno */
int loop_add(struct loop *l, int fd, int events, void *data, loop_ready ready);
int loop_mod(struct loop *l, int fd, int events);
/* Removes a descriptor, before it is closed. An unknown one is ignored. */
void loop_del(struct loop *l, int fd);
/* Marks a descriptor as one of very many, such as a client's. Unmarked ones do not queue behind these. */
void loop_set_queued(struct loop *l, int fd);
/* While other descriptors are ready, this one is served only in every fourth turn */
void loop_set_background(struct loop *l, int fd);

/* Calls at_end once, after the callbacks of this turn, so that their work can be batched. A later call replaces the
 * function. */
void loop_at_end(struct loop *l, void *data, loop_due at_end);

/* Calls `due` once, after ms milliseconds; 0 or -ENOMEM */
int loop_timer_add(struct loop *l, uint64_t ms, void *data, loop_due due, loop_timer *timer);
/* Cancels a timer. One that has fired, or 0, is ignored. */
void loop_timer_del(struct loop *l, loop_timer timer);

/* Delivers the signal to this loop only, from now on; 0 or -errno */
int loop_signal_add(struct loop *l, int number, void *data, loop_signal handler);

#endif
