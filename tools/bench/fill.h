/* SPDX-License-Identifier: GPL-3.0-or-later */
/* fill.h: spreads --records records over the nodes, creating each on the node that is to own it */
#ifndef COTDB_BENCH_FILL_H
#define COTDB_BENCH_FILL_H

#include "bench.h"

#define FILL_KEY_SIZE	 96
#define FILL_VALUE_BYTES 100
#define FILL_WAIT_MS	 60000

/* Number of records for each node */
uint32_t fill_share(const struct bench_options *o);
/* Builds the key of a record of a node ("0" is the first socket's) or of a kind of its own. Returns its length. */
size_t fill_key(const struct bench_options *o, char key[FILL_KEY_SIZE], const char *whose,
		uint64_t number);
/* Fills all nodes at the same time. Records from an earlier run stay. */
bool fill_all(const struct bench_options *o);

#endif
