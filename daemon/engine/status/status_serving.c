/* SPDX-License-Identifier: GPL-3.0-or-later */
/* status_serving.c: the answer to COTDB_CONTROL_SERVING: what cotdb-watch has found (doc/design/serving.md) */
#include "daemon/engine/controls/control_handlers.h"

#include "status_json.h"

int32_t control_serving(struct control_request *r, struct control_answer *a)
{
	const struct engine *e = r->engine;
	uint64_t reported_ms = e->facts.reported_ms;
	json *head = json_object_new_object();
	struct timespec wall;
	const char *text;

	(void)clock_gettime(CLOCK_REALTIME, &wall);
	add_number(head, "format", 1);
	add_number(head, "pnn", e->pnn);
	add_text(head, "name", e->node_name);
	add_number(head, "wall_ms",
		   (uint64_t)wall.tv_sec * 1000 + (uint64_t)wall.tv_nsec / 1000000);
	json_object_object_add(head, "age_ms",
			       reported_ms != 0
				   ? json_object_new_uint64(ms_since(monotonic_ms(), reported_ms))
				   : NULL);
	text = json_object_to_json_string_ext(head, JSON_C_TO_STRING_PLAIN);
	if (text != NULL)
		serving_facts_write(&e->facts, text, &a->data);
	json_object_put(head);
	return text != NULL && !a->data.failed
		   ? 0
		   : control_refuse(a, "cannot report what this node serves");
}
