/* SPDX-License-Identifier: GPL-3.0-or-later */
/* core_hot.h: the records that move to this node most often. Nothing in the protocol depends on them. */
#ifndef COTDB_CORE_HOT_H
#define COTDB_CORE_HOT_H

#include "core_types.h"

#define CORE_HOT_KEY	 128 /* bytes; of a longer key only the beginning is kept */
#define CORE_HOT_CLIENTS 8
#define CORE_HOT_PEAKS	 10 /* as many as `ctdb dbstatistics` shows */

struct core_hot {
	uint32_t db_id;
	uint32_t moves_per_second; /* to this node */
	size_t key_len;		   /* of the whole key */
	uint8_t key[CORE_HOT_KEY];
	uint64_t client[CORE_HOT_CLIENTS]; /* recent requesters; they may be gone */
	size_t client_n;
};

static inline struct slice core_hot_key(const struct core_hot *h)
{
	return slice_of(h->key, h->key_len < CORE_HOT_KEY ? h->key_len : CORE_HOT_KEY);
}

/* Call about once a second: halves all counts */
void core_hot_second(struct core *c);
/* Lists up to `size` of the recently hottest records of all databases, hottest first; returns how many */
size_t core_hot(struct core *c, struct core_hot *list, size_t size);
/* The records of a database that were hottest since core_statistics_reset(), each at its peak; returns how many */
size_t core_hot_peaks(struct core *c, uint32_t db_id, struct core_hot list[CORE_HOT_PEAKS]);
/* Resets the peaks, and the numbers of each database that only `ctdb dbstatistics` shows */
void core_statistics_reset(struct core *c);

#endif
