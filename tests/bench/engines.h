/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * engines.h: three engines in one process, with all of their code but what talks to corosync and to
 * the supervisor. They only do something within engines_turn(), so that what each of them does for
 * an operation can be counted.
 */
#ifndef COTDB_BENCH_ENGINES_H
#define COTDB_BENCH_ENGINES_H

#include "daemon/engine/engine.h"

enum { ENGINES = 3 };

/* Starts them in that directory, calls work() when all are active and their first sweep is over, and
 * ends them. 0, or 1 with the reason on standard error */
int engines_run(const char *directory, void (*work)(void));
struct engine *engines_get(size_t i);
/* Whose socket it is; lent until the next call */
const char *engines_socket(size_t i);
/* Engine i handles what is ready now; false: nothing was. Time stands still for it: nothing happens
 * that happens now and then. */
bool engines_turn(size_t i);
/* All are given what they have sent to the group */
void engines_agree(void);

/* loop.c, which takes the place of the daemon's loop: handles what is ready, in the order of their
 * descriptors; within so many milliseconds; the number of events */
int loop_turn(struct loop *l, int timeout_ms);
/* ... and the timers that are due */
void loop_timers(struct loop *l);

#endif
