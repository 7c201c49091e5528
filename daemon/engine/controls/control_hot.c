/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * control_hot.c: what `cotdb top` needs besides the status. That has no keys or records, since it goes into bug
 * reports. Both answers are JSON, and bytes are in hexadecimal.
 *
 * HOT_RECORDS, hottest first:
 *  { "records": [ { "db_id": "0x7132c184", "key": "..." (its first CORE_HOT_KEY bytes), "key_bytes": 24,
 *                   "moves_per_second": 900 (to this node),
 *                   "processes": [ { "pid": 300, "program": "smbd", "client": "192.0.2.77" (null: none) }, ... ]
 *                 }, ... ] }
 *
 * PEEK, this node's copy of a volatile record, which may be stale. It is not moved, and no lock is waited for:
 *  { "rsn": 7, "is_owner": true, "flags": 0, "data": "..." (its first PEEK_BYTES),
 *    "behind": "..." (what follows the data in the file), "room": 256 (so many bytes of both are never another record's) },
 * or { } if there is none or it is locked
 */
#include "control_handlers.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include "daemon/core/core_hot.h"
#include "daemon/engine/store/store_scan.h"
#include "lib/hex.h"
#include "lib/json_add.h"

#define HOT_LISTED   32
#define PEEK_BYTES   (32U << 10)
#define BEHIND_BYTES (8U << 10)

int32_t control_answer_json(struct control_answer *a, json *object)
{
	const char *text = json_object_to_json_string_ext(object, JSON_C_TO_STRING_PLAIN);
	int32_t status = text != NULL ? 0 : control_refuse(a, "out of memory");

	if (text != NULL)
		ctdb_text_encode(&a->data, text);
	json_object_put(object);
	return status;
}

static void add_hex(json *to, const char *name, struct slice bytes)
{
	char *text = hex_encode(bytes);

	add_text(to, name, text);
	free(text);
}

static json *process_json(const struct client *cl)
{
	const struct ctdb_connection *tcp = client_tcp_at(cl, 0);
	json *to = json_object_new_object();
	char address[CTDB_ADDRESS_TEXT_SIZE];
	struct store_holder process;

	store_process(cl->pid, &process);
	if (tcp != NULL)
		ctdb_address_text(&tcp->src, address);
	add_number(to, "pid", (uint64_t)cl->pid);
	add_text(to, "program", process.program);
	add_text(to, "client", tcp != NULL ? address : NULL);
	return to;
}

static json *hot_json(struct clients *s, const struct core_hot *h)
{
	json *to = json_object_new_object(), *processes = json_object_new_array();
	char id[11];

	snprintf(id, sizeof(id), "0x%08" PRIx32, h->db_id);
	add_text(to, "db_id", id);
	add_hex(to, "key", core_hot_key(h));
	add_number(to, "key_bytes", h->key_len);
	add_number(to, "moves_per_second", h->moves_per_second);
	for (size_t i = 0; i < h->client_n; i++) {
		const struct client *cl = client_find(s, h->client[i]);

		if (cl != NULL)
			json_object_array_add(processes, process_json(cl));
	}
	json_object_object_add(to, "processes", processes);
	return to;
}

int32_t control_hot_records(struct control_request *r, struct control_answer *a)
{
	json *to = json_object_new_object(), *records = json_object_new_array();
	struct core_hot hot[HOT_LISTED];
	size_t n = core_hot(r->engine->core, hot, HOT_LISTED);

	for (size_t i = 0; i < n; i++)
		json_object_array_add(records, hot_json(r->clients, &hot[i]));
	json_object_object_add(to, "records", records);
	return control_answer_json(a, to);
}

int32_t control_peek(struct control_request *r, struct control_answer *a)
{
	struct cursor c = cursor_of(r->data.p, r->data.len);
	struct engine *e = r->engine;
	struct core_db_info info;
	struct ctdb_key_data k;
	struct record_header h;
	struct slice body;
	uint8_t behind[BEHIND_BYTES];
	json *to;

	if (ctdb_key_data_decode(&c, &k) != 0 || k.key.len == 0 || k.key.len > CORE_MAX_KEY)
		return control_refuse(a, "the key is empty or too long");
	if (control_db_find(r, a, &info) != 0)
		return -1;
	if (db_flags_replicated(info.flags))
		return control_refuse(a, "%s is not a volatile database", info.name);
	to = json_object_new_object();
	if (store_trylock(e, k.db_id, k.key) != 0)
		return control_answer_json(a, to);
	if (store_get(e, k.db_id, k.key, &h, &body) == 0) {
		add_number(to, "rsn", h.rsn);
		add_bool(to, "is_owner", h.dmaster.v == e->pnn);
		add_hex(to, "data",
			slice_of(body.p, body.len < PEEK_BYTES ? body.len : PEEK_BYTES));
		add_number(to, "flags", h.flags);
		add_hex(to, "behind",
			slice_of(behind, store_behind(e, k.db_id, k.key, behind, sizeof(behind))));
		add_number(to, "room", STORE_BODY_ROOM);
	}
	store_unlock(e, k.db_id, k.key);
	return control_answer_json(a, to);
}
