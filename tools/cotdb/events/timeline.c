/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * timeline.c: puts the nodes' events on this machine's clock, and merges the reports of the same event.
 *
 * A node stamps events with its time since boot, so its answer tells how long ago each one was, however its clock is
 * set. That leaves the moment of the answer. It lies between our question and its arrival; if the node's own clock
 * agrees with that, as with NTP, its reading is the better one. So a wrong clock shifts events by one round trip at most.
 *
 * Two reports are of one event if different nodes report the same (name, node, subject, key) within WINDOW_US. That is
 * wide enough for a slow node, and for weeks of drift without NTP; and since no node sees an event twice, one that
 * repeats within it stays apart. The earliest report counts: so a cause comes before its effect, if the node that first
 * saw the effect has seen the cause.
 */
#include "timeline.h"

#include <stdlib.h>
#include <string.h>
#include "lib/jenkins.h"
#include "lib/status/field.h"
#include "tools/common/text_list.h"

#define WINDOW_US 60000000
#define OLDEST_US (UINT64_C(1) << 50) /* 35 years: a greater age is cut to this */

static uint32_t identity_of(struct json_object *event)
{
	char *text = text_format(
	    "%s/%s/%s/%s/%s/%s", field_text(event, "event", ""), field_text(event, "key", ""),
	    field_text(event, "node", ""), field_text(event, "address", ""),
	    field_text(event, "database", ""), field_text(event, "reason", ""));
	uint32_t hash = jenkins_hash(slice_of(text, strlen(text)));

	free(text);
	return hash;
}

static int64_t answer_time_us(const struct timeline_answer *a)
{
	uint64_t wall_us = field_number(a->journal, "wall_us", 0);

	return wall_us < (uint64_t)a->asked_us	    ? a->asked_us
	       : wall_us > (uint64_t)a->answered_us ? a->answered_us
						    : (int64_t)wall_us;
}

static struct timeline_event *list_grow(struct timeline_event *list, size_t n)
{
	return allocated(reallocarray(list, n + 1, sizeof(*list)));
}

uint64_t timeline_take(struct timeline *t, const struct timeline_answer *a, uint64_t after_us)
{
	uint64_t now_us = field_number(a->journal, "now_us", 0);
	size_t n = field_count(a->journal, "events");

	t->taken = list_grow(t->taken, t->taken_n + n);
	for (size_t i = 0; i < n; i++) {
		struct json_object *event = field_at(a->journal, "events", i), *seen_by;
		uint64_t at_us = field_number(event, "at_us", 0);
		uint64_t age_us = now_us > at_us ? now_us - at_us : 0;

		if (at_us <= after_us)
			continue;
		after_us = at_us;
		t->taken[t->taken_n++] = (struct timeline_event){
			.time_us =
			    answer_time_us(a) - (int64_t)(age_us < OLDEST_US ? age_us : OLDEST_US),
			.identity = identity_of(event),
			.event = json_object_get(event),
		};
		json_object_object_del(event, "at_us");
		json_object_object_del(event, "key");
		seen_by = json_object_new_array();
		json_object_array_add(seen_by, json_object_new_string(a->node));
		json_object_object_add(event, "seen_by", seen_by);
	}
	return after_us;
}

static bool is_same_event(const struct timeline_event *known, const struct timeline_event *e)
{
	if (known->identity != e->identity || llabs(known->time_us - e->time_us) > WINDOW_US)
		return false;
	for (size_t i = 0; i < field_count(known->event, "seen_by"); i++)
		if (json_object_equal(field_at(known->event, "seen_by", i),
				      field_at(e->event, "seen_by", 0)))
			return false;
	return true;
}

/* The matching event that is nearest in time; NULL if the event is new */
static struct timeline_event *same_event_find(struct timeline *t, const struct timeline_event *e)
{
	struct timeline_event *best = NULL;

	for (size_t i = t->n; i > 0 && t->of[i - 1].time_us >= e->time_us - WINDOW_US; i--) {
		struct timeline_event *known = &t->of[i - 1];

		if (is_same_event(known, e) &&
		    (best == NULL ||
		     llabs(known->time_us - e->time_us) < llabs(best->time_us - e->time_us)))
			best = known;
	}
	return best;
}

static void event_merge(struct timeline *t, const struct timeline_event *e)
{
	struct timeline_event *known = same_event_find(t, e);
	size_t at = t->n;

	if (known != NULL) {
		json_object_array_add(field(known->event, "seen_by"),
				      json_object_get(field_at(e->event, "seen_by", 0)));
		json_object_put(e->event);
		return;
	}
	while (at > 0 && t->of[at - 1].time_us > e->time_us)
		at--;
	memmove(&t->of[at + 1], &t->of[at], (t->n++ - at) * sizeof(*e));
	t->of[at] = *e;
}

static int time_order(const void *a, const void *b)
{
	const struct timeline_event *x = a, *y = b;

	return x->time_us < y->time_us ? -1 : x->time_us > y->time_us;
}

void timeline_merge(struct timeline *t)
{
	size_t forgotten;

	if (t->taken_n == 0)
		return;
	qsort(t->taken, t->taken_n, sizeof(*t->taken), time_order);
	t->of = list_grow(t->of, t->n + t->taken_n);
	for (size_t i = 0; i < t->taken_n; i++)
		event_merge(t, &t->taken[i]);
	t->taken_n = 0;
	forgotten = t->n > TIMELINE_MOST ? t->n - TIMELINE_MOST : 0;
	for (size_t i = 0; i < forgotten; i++)
		json_object_put(t->of[i].event);
	t->n -= forgotten;
	memmove(t->of, t->of + forgotten, t->n * sizeof(*t->of));
}

void timeline_free(struct timeline *t)
{
	timeline_merge(t);
	for (size_t i = 0; i < t->n; i++)
		json_object_put(t->of[i].event);
	free(t->of);
	free(t->taken);
	*t = (struct timeline){ 0 };
}
