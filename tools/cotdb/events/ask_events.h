/* SPDX-License-Identifier: GPL-3.0-or-later */
/* ask_events.h: gets the events of all nodes, each one once */
#ifndef COTDB_ASK_EVENTS_H
#define COTDB_ASK_EVENTS_H

#include "daemon/core/pnn.h"
#include "lib/cotdb.h"
#include "timeline.h"
#include "tools/common/tool.h"

/* How much of a node's journal the timeline already has */
struct event_cursor {
	uint32_t boot;
	uint64_t at_us;
};

/* Starts zeroed. The caller ends it with event_reader_free(). */
struct event_reader {
	struct timeline timeline;
	struct event_cursor own, of[CORE_MAX_NODES];
	char own_name[256];
	struct json_object
	    *missing; /* in the last round: [ { "node": NAME, "why": SENTENCE }, ... ] */
};

/* Adds what is new to the timeline, within tool_left_ms(). 0, or as ask_status(): then this node's engine does not
 * answer, so no other node can be asked, and only this node's file was read. */
int event_reader_ask(struct event_reader *r, struct tool *t);
void event_reader_free(struct event_reader *r);

/* Has all nodes record that the database was restored. Nothing depends on that, so it cannot fail. */
void events_report_restored(struct cotdb *h, const char *database);

#endif
