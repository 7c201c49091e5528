/* SPDX-License-Identifier: GPL-3.0-or-later */
/* timeline.h: the journals of all nodes (daemon/common/journal_json.c) as one list in the order of time */
#ifndef COTDB_TIMELINE_H
#define COTDB_TIMELINE_H

#include <json-c/json.h>
#include <stdint.h>

#define TIMELINE_MOST 32768U /* events; then the oldest are forgotten */

struct timeline_event {
	int64_t time_us; /* since 1970, by this machine's clock */
	uint32_t identity;
	bool is_printed;
	/* The earliest node's report, without "at_us" and "key", and with "seen_by": the names of the nodes */
	struct json_object *event;
};

/* A zeroed timeline is empty */
struct timeline {
	struct timeline_event *of;
	size_t n;
	struct timeline_event *taken; /* since the last timeline_merge() */
	size_t taken_n;
};

/* A node's answer, which it gave between two times of this machine's clock */
struct timeline_answer {
	const char *node;
	struct json_object *journal;
	int64_t asked_us, answered_us;
};

/* Takes the events later than after_us, and changes them in the journal. Returns the at_us of the last one, or
 * after_us. */
uint64_t timeline_take(struct timeline *t, const struct timeline_answer *a, uint64_t after_us);
/* Adds what was taken to the list */
void timeline_merge(struct timeline *t);
void timeline_free(struct timeline *t);

#endif
