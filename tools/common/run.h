/* SPDX-License-Identifier: GPL-3.0-or-later */
/* run.h: what a program, or a function that may hang, prints in a child process, within bounds of time and memory */
#ifndef COTDB_RUN_H
#define COTDB_RUN_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>
#include "lib/slice.h"

struct run {
	/* Set by run_end() */
	char *output; /* with a NUL behind it; the caller's to free() */
	size_t len_bytes;
	bool has_exited;  /* by itself, so the output is complete */
	char failure[96]; /* "": it has exited with 0 */

	pid_t pid; /* 0: it has not been started, or run_end() has been called */
	int pidfd, out, error;
	pid_t stray; /* run_end() has killed it, but it has not died yet; 0: it is gone */
	uint64_t begin_ms;
};

/* In a child, work() prints its result and returns an exit code. Standard input is empty, and standard error is
 * dropped. The child ends with this process. If it cannot be started, run_end() says why. */
struct run run_start(int (*work)(const void *arg), const void *arg);
/* A work() that runs a program. argv: an array of words that ends with NULL. Searches PATH. */
int run_exec(const void *argv);
/* Whether it has ended, or has printed too much, by that time of monotonic_ms(); 0 does not wait */
bool run_wait(struct run *r, uint64_t deadline_ms);
/* Kills what is left of it and of its children, and fills in the result */
void run_end(struct run *r);
/* Clears r->stray if that has died. A program that goes on for long calls this, or keeps a zombie. */
void run_reap(struct run *r);

/* All of the above. The output is NULL unless the child has exited by itself. */
struct run run_function(int (*work)(const void *arg), const void *arg, unsigned int timeout_ms);
/* The same for a program, whose standard input is a regular file with that content */
struct run run_program(const char *const *argv, struct slice input, unsigned int timeout_ms);

#endif
