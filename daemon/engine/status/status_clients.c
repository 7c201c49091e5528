/* SPDX-License-Identifier: GPL-3.0-or-later */
/* status_clients.c: the clients of this node, and what waits for what, for status.c */
#include "daemon/engine/controls/control.h"

#include <stdio.h>
#include "daemon/engine/waits/waits.h"
#include "status_json.h"

#define CLIENTS_LISTED 256
#define TCP_LISTED     4U /* of each */

static void tcp_text(const struct ctdb_connection *t, char *text, size_t size)
{
	char src[CTDB_ADDRESS_TEXT_SIZE], dst[CTDB_ADDRESS_TEXT_SIZE];

	ctdb_address_text(&t->src, src);
	ctdb_address_text(&t->dst, dst);
	snprintf(text, size, "%s:%u %s:%u", src, t->src.port, dst, t->dst.port);
}

static json *tcp_json(const struct client *cl)
{
	json *list = json_object_new_array();
	const struct ctdb_connection *t;
	char text[2 * CTDB_ADDRESS_TEXT_SIZE + 16];

	for (size_t i = 0; i < TCP_LISTED && (t = client_tcp_at(cl, i)) != NULL; i++) {
		tcp_text(t, text, sizeof(text));
		json_object_array_add(list, json_object_new_string(text));
	}
	return list;
}

static json *client_json(const struct client *cl, uint64_t now_ms)
{
	json *to = json_object_new_object(), *paused = json_object_new_array();

	add_number(to, "pid", (uint64_t)cl->pid);
	add_number(to, "client", cl->id);
	add_number(to, "age_ms", ms_since(now_ms, cl->since_ms));
	add_number(to, "packets_in", cl->packets_in);
	add_number(to, "packets_out", cl->packets_out);
	add_number(to, "queued_bytes", cl->out.len);
	if (cl->pause & PAUSE_CONGESTED)
		json_object_array_add(paused, json_object_new_string("congested"));
	if (cl->pause & PAUSE_OUTPUT)
		json_object_array_add(paused, json_object_new_string("output"));
	if (cl->pause & PAUSE_HELD)
		json_object_array_add(paused, json_object_new_string("held"));
	if (cl->pause & PAUSE_PEER)
		json_object_array_add(paused, json_object_new_string("peer"));
	json_object_object_add(to, "paused", paused);
	json_object_object_add(to, "tcp", tcp_json(cl));
	return to;
}

json *status_clients_json(struct clients *s, uint64_t now_ms)
{
	json *to = json_object_new_object(), *list = json_object_new_array();
	size_t listed = 0;

	for (size_t i = 0; i < s->slots && listed < CLIENTS_LISTED; i++) {
		struct client *cl = client_at(s, i);
		if (cl == NULL)
			continue;
		json_object_array_add(list, client_json(cl, now_ms));
		listed++;
	}
	add_number(to, "count", s->count);
	add_number(to, "attaching", control_attaching(s));
	add_number(to, "questions", s->counters.questions);
	add_number(to, "notes", s->counters.notes);
	json_object_object_add(to, "list", list);
	return to;
}

/* The reason is that of the view: "sentence" and "text" above */
json *status_waiting_json(struct clients *s, uint64_t now_ms)
{
	json *to = json_object_new_object();
	struct core_waiting w;

	core_waiting(s->engine->core, &w);
	add_number(to, "calls", w.n);
	add_number(to, "waited_ms", w.n > 0 ? ms_since(now_ms, w.oldest_ms) : 0);
	add_number(to, "kept", client_waits_held(s));
	add_number(to, "processes", waits_processes(s));
	json_object_object_add(to, "list", waits_json(s, now_ms));
	add_number(to, "more", s->waits->more);
	add_number(to, "limit_ms", 0);
	return to;
}
