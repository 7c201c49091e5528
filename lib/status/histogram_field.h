/* SPDX-License-Identifier: GPL-3.0-or-later */
/* histogram_field.h: a histogram in the status: { "sum_us": 90, "buckets": [ 2, 1 ] }. Empty buckets at the end are
 * left out. */
#ifndef COTDB_HISTOGRAM_FIELD_H
#define COTDB_HISTOGRAM_FIELD_H

#include "field.h"
#include "lib/histogram.h"
#include "lib/json_add.h"

static inline json *histogram_json(const struct histogram *h)
{
	json *to = json_object_new_object(), *buckets = json_object_new_array();
	size_t n = HISTOGRAM_BUCKETS;

	while (n > 0 && h->bucket[n - 1] == 0)
		n--;
	for (size_t i = 0; i < n; i++)
		json_object_array_add(buckets, json_object_new_uint64(h->bucket[i]));
	add_number(to, "sum_us", h->sum_us);
	json_object_object_add(to, "buckets", buckets);
	return to;
}

/* object may be NULL */
static inline struct histogram histogram_of_field(struct json_object *object)
{
	struct histogram h = { .sum_us = field_number(object, "sum_us", 0) };

	for (size_t i = 0; i < HISTOGRAM_BUCKETS && i < field_count(object, "buckets"); i++)
		h.bucket[i] = json_object_get_uint64(field_at(object, "buckets", i));
	return h;
}

#endif
