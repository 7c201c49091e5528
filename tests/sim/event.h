/* SPDX-License-Identifier: GPL-3.0-or-later */
/* event.h: the basics of the simulation: time, random numbers, bytes in transit, and the trace */
#ifndef COTDB_SIM_EVENT_H
#define COTDB_SIM_EVENT_H

#include "limits.h"

/* ---- random.c -------------------------------------------------------------------------------- */

struct random {
	uint64_t s[4];
};
void random_seed(struct random *r, uint64_t seed);
uint64_t random_next(struct random *r);
uint32_t sim_below(struct sim *s, uint32_t n); /* 0 .. n-1; 0 for n == 0 */
bool sim_chance(struct sim *s, uint32_t percent);
uint64_t sim_between(struct sim *s, uint64_t a, uint64_t b); /* both included */
uint64_t sim_delay(struct sim *s, uint64_t typical_us); /* mostly below, now and then far above */
uint64_t sim_lateness(struct sim *s); /* 0, or up to some time-outs, where this run is late */

/* ---- event.c --------------------------------------------------------------------------------- */

/* What happens at a time. object is borrowed, data is freed after it (or at the end). */
typedef void (*event_fn)(struct sim *s, void *object, void *data, uint64_t number);
struct event {
	uint64_t at_us, tie;
	event_fn fn;
	void *object, *data;
	uint64_t number;
	const char *name;
};
struct event_queue {
	struct event *heap;
	size_t n, size;
};
void event_after_named(struct sim *s, uint64_t delay_us, const char *name, event_fn fn,
		       void *object, void *data, uint64_t number);
#define event_after(s, delay_us, fn, object, data, number)                                         \
	event_after_named(s, delay_us, #fn, fn, object, data, number)
bool event_run(struct sim *s); /* the next one; false: none is left */
void event_free_all(struct sim *s);

/* ---- pipe.c ---------------------------------------------------------------------------------- */

/* A queue of bytes */
struct pipe_bytes {
	uint8_t *p;
	size_t len, size;
};
void pipe_add(struct pipe_bytes *b, const void *p, size_t len);
void pipe_drop(struct pipe_bytes *b, size_t len); /* from the front */

/* ---- trace.c --------------------------------------------------------------------------------- */

/* The last lines of a run, or all of them on standard output */
struct trace {
	bool is_printing;
	size_t size, n; /* kept, and seen so far */
	char (*line)[240];
};
void sim_trace(struct sim *s, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* An invariant does not hold: the run is over */
void sim_fail(struct sim *s, const char *what, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

#endif
