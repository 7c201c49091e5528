/* SPDX-License-Identifier: GPL-3.0-or-later */
/* histogram.h: how many durations fell into each of a few fixed ranges */
#ifndef COTDB_HISTOGRAM_H
#define COTDB_HISTOGRAM_H

#include <stddef.h>
#include <stdint.h>

/* The longest duration of each bucket. The status has only the counts, so these never change. They include the limits
 * of ctdbd's lock_buckets. */
static const uint64_t histogram_limit_us[] = {
	50,	 100,	   250,	     500,      1000,	   2500,    5000,
	10000,	 25000,	   100000,   250000,   1000000,	   2000000, 4000000,
	8000000, 16000000, 32000000, 64000000, UINT64_MAX,
};
#define HISTOGRAM_BUCKETS (sizeof(histogram_limit_us) / sizeof(histogram_limit_us[0]))

struct histogram {
	uint64_t bucket[HISTOGRAM_BUCKETS]; /* a duration is in one of them only */
	uint64_t sum_us;
};

static inline void histogram_add(struct histogram *h, uint64_t us)
{
	size_t i = us > histogram_limit_us[3] ? 4 : 0; /* this is on the path of each request */

	while (us > histogram_limit_us[i])
		i++;
	h->bucket[i]++;
	h->sum_us += us;
}

static inline void histogram_merge(struct histogram *h, const struct histogram *more)
{
	for (size_t i = 0; i < HISTOGRAM_BUCKETS; i++)
		h->bucket[i] += more->bucket[i];
	h->sum_us += more->sum_us;
}

static inline uint64_t histogram_count(const struct histogram *h)
{
	uint64_t n = 0;

	for (size_t i = 0; i < HISTOGRAM_BUCKETS; i++)
		n += h->bucket[i];
	return n;
}

#endif
