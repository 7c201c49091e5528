/* SPDX-License-Identifier: GPL-3.0-or-later */
/* run.h: what a program prints, within bounds of time and memory */
#ifndef COTDB_RUN_H
#define COTDB_RUN_H

#include "lib/slice.h"

struct run {
	char *
	    output; /* with a NUL behind it; the caller's to free(). NULL: it has not ended by itself */
	size_t len_bytes;
	char failure[96]; /* "": it has exited with 0 */
};

/* Searches PATH. Standard input is a regular file with that content; standard error is dropped, since it may quote
 * anything. */
struct run run_program(const char *const *argv, struct slice input, unsigned int timeout_ms);

#endif
