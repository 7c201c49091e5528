/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * journal_json.c: the journal as nodes send it. Members are only ever added.
 *
 *  { "boot": 123, "now_us": 90000000 (both of journal.h), "wall_us": 1790000000000000 (the same moment, since 1970),
 *    "events": [ { "at_us": 80000000, "key": 17 (as in struct event), "event": "address-moved", "severity": "info",
 *                  "node": "node2" (null: it is about none), "from": "node1", "address": "192.0.2.10" (as event.def
 *                  calls them), "duration_ms": 12 (missing: it has none), "text": "..." }, ... (the oldest first) ] }
 */
#include "journal.h"

#include <time.h>
#include "lib/json_add.h"

static void add_optional(json *to, const char *name, const char *text)
{
	if (name[0] != '\0')
		add_text(to, name, text[0] != '\0' ? text : NULL);
}

static json *entry_json(const struct journal_entry *e)
{
	const struct event_row *row = &event_rows[e->kind];
	json *to = json_object_new_object();

	add_number(to, "at_us", e->at_us);
	add_number(to, "key", e->key);
	add_text(to, "event", row->name);
	add_text(to, "severity", row->severity);
	add_optional(to, "node", e->node);
	add_optional(to, row->peer, e->peer);
	add_optional(to, row->subject, e->subject);
	if (e->duration_ms != 0)
		add_number(to, "duration_ms", e->duration_ms);
	add_text(to, "text", e->text);
	return to;
}

json *journal_json(uint64_t after_us)
{
	json *to = json_object_new_object(), *list = json_object_new_array();
	const struct journal_entry *e;
	struct timespec wall;

	(void)clock_gettime(CLOCK_REALTIME, &wall);
	add_number(to, "boot", journal_boot());
	add_number(to, "now_us", journal_now_us());
	add_number(to, "wall_us",
		   (uint64_t)wall.tv_sec * 1000000U + (uint64_t)wall.tv_nsec / 1000U);
	for (size_t i = 0; (e = journal_at(i)) != NULL; i++)
		if (e->at_us > after_us)
			json_object_array_add(list, entry_json(e));
	json_object_object_add(to, "events", list);
	return to;
}
