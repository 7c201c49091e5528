/* SPDX-License-Identifier: GPL-3.0-or-later */
/* run.h: how a command waits for a job (job.h) and takes what it has printed, within bounds of time and memory */
#ifndef COTDB_RUN_H
#define COTDB_RUN_H

#include "daemon/common/job.h"
#include "lib/slice.h"

struct run {
	/* Set by run_end() */
	char *output; /* NUL-terminated; the caller frees it */
	size_t len_bytes;
	const char *errors; /* its standard error, never NULL; freed with the output */
	bool has_exited;    /* by itself, so the output is complete */
	char failure[96];   /* "": it has exited with 0 */

	struct job *job; /* from run_start() until run_end(); otherwise NULL */
	int error;
	uint64_t begin_ms;
};

/* In a child, work() prints its result and returns an exit code. If it cannot be started, run_end() says why. */
struct run run_start(int (*work)(const void *arg), const void *arg);
/* A work() that runs a program. argv: an array of words that ends with NULL. Searches PATH. */
int run_exec(const void *argv);
/* Whether the child has ended, or has printed too much, by that time of monotonic_ms(); 0 does not wait */
bool run_wait(struct run *r, uint64_t deadline_ms);
/* Kills the child and its own children if they still run, and fills in the result */
void run_end(struct run *r);

/* Starts work(), waits for it and ends the run. The output is NULL unless the child has exited by itself. */
struct run run_function(int (*work)(const void *arg), const void *arg, unsigned int timeout_ms);
/* The same for a program, whose standard input is a regular file with that content */
struct run run_program(const char *const *argv, struct slice input, unsigned int timeout_ms);
/* Lends the child's standard error, or else its output, where some programs print errors. Never NULL. */
const char *run_complaint(const struct run *r);
/* "PROGRAM failed (FAILURE): the first line of its complaint". Call it before the output is freed. */
void run_explain(const struct run *r, const char *program, char *text, size_t size);

#endif
