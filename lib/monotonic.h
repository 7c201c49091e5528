/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * monotonic.h: the clock for deadlines and durations, which nobody sets.
 *
 * A process that stood still, as in a paused virtual machine, has heard nothing meanwhile, and must not blame others for
 * their silence. After monotonic_skip_pauses(), monotonic_ms() leaves that time out: it advances by MONOTONIC_STEP_MS at
 * most from one reading to the next. So all deadlines of the process are put off by a pause, wherever it falls. In return
 * the process has to read the clock more often than that, and so never waits longer than monotonic_wait_ms() allows.
 */
#ifndef COTDB_MONOTONIC_H
#define COTDB_MONOTONIC_H

#include <stdint.h>
#include <time.h>

enum { MONOTONIC_STEP_MS = 500 };

struct monotonic_pauses {
	uint64_t read_ms;    /* the kernel's clock at the last reading; 0: pauses count */
	uint64_t skipped_ms; /* so far */
};
extern struct monotonic_pauses monotonic_pauses;

/* For measuring: these two always count pauses */
static inline uint64_t monotonic_ns(void)
{
	struct timespec t;

	(void)clock_gettime(CLOCK_MONOTONIC, &t);
	return (uint64_t)t.tv_sec * 1000000000U + (uint64_t)t.tv_nsec;
}

static inline uint64_t monotonic_us(void)
{
	return monotonic_ns() / 1000U;
}

static inline uint64_t monotonic_ms(void)
{
	struct monotonic_pauses *p = &monotonic_pauses;
	uint64_t ms = monotonic_ns() / 1000000U;

	if (p->read_ms == 0)
		return ms;
	if (ms - p->read_ms > MONOTONIC_STEP_MS)
		p->skipped_ms += ms - p->read_ms - MONOTONIC_STEP_MS;
	p->read_ms = ms;
	return ms - p->skipped_ms;
}

/* The time since then_ms; 0 if then_ms is 0, which means never */
static inline uint64_t ms_since(uint64_t now_ms, uint64_t then_ms)
{
	return then_ms != 0 && now_ms > then_ms ? now_ms - then_ms : 0;
}

/* Leaves out pauses from now on, in the whole process. Only one thread may then read the clock. */
void monotonic_skip_pauses(void);
/* The timeout for one poll() within a wait of ms; ms -1: for ever */
int monotonic_wait_ms(int ms);

#endif
