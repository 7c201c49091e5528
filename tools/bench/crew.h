/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * crew.h: clients that work at the same time, each in a process of its own: they wait for the
 * daemon, and libtdb opens a file once in a process.
 */
#ifndef COTDB_BENCH_CREW_H
#define COTDB_BENCH_CREW_H

#include "bench.h"

struct crew_client {
	const struct bench_options *o;
	size_t socket; /* index of its node's socket */
	struct cotdb *h;
	uint64_t end_ns;
	/* Results, in memory that is shared with the parent */
	uint64_t operations;
	struct histogram latency;
	bool is_ok;
	uint64_t calls, misses, longest_calls; /* contend.c */
	/* contend.c: kept in a node's first client, for all clients of that node */
	uint64_t rsn, turns;
	struct crew_client *node;
	/* private */
	int ready_fd, start_fd;
};

/* A client's work, called once it is connected: it prepares, calls crew_start(), and works until crew_is_over() */
typedef bool crew_work(struct crew_client *c);

/* Memory for n clients, which the processes share, or NULL; the caller sets .socket of each */
struct crew_client *crew_new(size_t n);
void crew_free(struct crew_client *clients, size_t n);
/* Runs all clients to the end, and returns whether all have succeeded. *seconds is how long they worked. */
bool crew_run(const struct bench_options *o, struct crew_client *clients, size_t n, crew_work *work,
	      double *seconds);
/* Waits until all clients are prepared */
bool crew_start(struct crew_client *c);
bool crew_is_over(const struct crew_client *c);

#endif
