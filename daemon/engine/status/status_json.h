/* SPDX-License-Identifier: GPL-3.0-or-later */
/* status_json.h: what the files status*.c share */
#ifndef COTDB_STATUS_JSON_H
#define COTDB_STATUS_JSON_H

#include <inttypes.h>
#include <stdio.h>
#include "daemon/engine/engine.h"
#include "lib/json_add.h"
#include "lib/monotonic.h"

struct clients;

#define JSON_STYLE (JSON_C_TO_STRING_PLAIN | JSON_C_TO_STRING_NOSLASHESCAPE)

static inline void add_boot_id(json *to, uint64_t boot_id)
{
	char text[17];

	snprintf(text, sizeof(text), "%016" PRIx64, boot_id);
	add_text(to, "boot_id", text);
}

static inline void add_reason(json *to, enum reason reason)
{
	const struct reason_row *row = reason_row(reason);

	add_text(to, "reason", row->name);
	add_text(to, "sentence", row->text);
}

/* null: it is not known */
static inline void add_node_name(json *to, const struct core *c, uint32_t pnn)
{
	const char *name = core_node_name(c, pnn_of(pnn));

	add_text(to, "name", name[0] != '\0' ? name : NULL);
}

/* Each function makes the member that it is called after, or those that are named here. status_world.c: */
json *status_lock_json(struct engine *e, const struct core_status *c); /* "recovery_lock" */
json *status_pacemaker_json(struct engine *e);
json *status_options_json(const struct engine *e, bool is_for_peer);
/* Whether all that this node sends to others is encrypted */
bool status_is_encrypted(const struct engine *e);
json *status_timeouts_json(const struct engine *e); /* "timeouts_ms" */
json *status_corosync_json(struct engine *e);
json *status_warnings_json(struct engine *e);
/* status_nodes.c */
json *status_nodes_json(struct engine *e);
/* status_processes.c */
bool status_is_replaced(void);
json *status_realtime_json(void);
json *status_processes_json(struct clients *s);
json *status_samba_json(struct clients *s);
/* status_addresses.c */
json *status_addresses_json(const struct engine *e);
json *status_not_serving_json(const struct engine *e);
/* status_clients.c */
json *status_clients_json(struct clients *s, uint64_t now_ms);
json *status_waiting_json(struct clients *s, uint64_t now_ms);
/* status_records.c: "databases" and "databases_count"; the node's numbers, into the objects that are there */
void status_databases_add(json *to, struct engine *e);
void status_numbers_add(json *to, const struct engine *e, const struct core_status *c);
/* status_recovery.c */
json *status_recovery_json(struct engine *e, const struct core_status *c, uint64_t now_ms);
/* status_space.c */
json *status_space_json(const struct engine *e);
/* status_floors.c */
json *status_floors_json(struct engine *e, uint64_t now_ms);
/* status_saved_files.c: "persistent_dir" and "copies" */
void status_kept_add(json *to, struct engine *e);

#endif
