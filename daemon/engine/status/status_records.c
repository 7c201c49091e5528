/* SPDX-License-Identifier: GPL-3.0-or-later */
/* status_records.c: the databases, and what happens to their records, for status.c */
#include "daemon/engine/controls/control.h"

#include <inttypes.h>
#include <stdio.h>
#include "daemon/engine/store/store.h"
#include "status_json.h"

/* Of text, so that the longest names of the most databases leave room for all else in the answer */
#define DATABASES_LISTED_BYTES (CONTROL_DATA_SIZE / 2)

static json *database_json(struct engine *e, const struct core_db_info *info)
{
	json *to = json_object_new_object();
	const char *path = NULL;
	char id[11];

	snprintf(id, sizeof(id), "0x%08" PRIx32, info->db_id);
	add_text(to, "name", info->name);
	add_text(to, "db_id", id);
	add_text(to, "type",
		 info->flags & DB_PERSISTENT   ? "persistent"
		 : info->flags & DB_REPLICATED ? "replicated"
					       : "volatile");
	add_text(to, "path", store_db_path(e, info->db_id, &path) == 0 ? path : NULL);
	if (db_flags_replicated(info->flags)) {
		add_text(to, "state",
			 info->is_lost	   ? info->content.is_damaged ? "damaged" : "lost"
			 : info->is_behind ? "fetching"
					   : "ok");
		add_number(to, "file_bytes", store_db_bytes(e, info->db_id));
		add_number(to, "seqnum", info->content.seq);
		add_number(to, "commit_generation", info->content.generation);
	}
	return to;
}

void status_databases_add(json *to, struct engine *e)
{
	json *list = json_object_new_array();
	struct core_db_info info;
	size_t n = 0, len, used = 0;

	for (; core_db_info(e->core, n, &info) == 0; n++) {
		json *one;

		if (used > DATABASES_LISTED_BYTES)
			continue; /* the others are counted only */
		one = database_json(e, &info);
		(void)json_object_to_json_string_length(one, JSON_STYLE, &len);
		used += len + 1;
		if (used <= DATABASES_LISTED_BYTES)
			json_object_array_add(list, one);
		else
			json_object_put(one);
	}
	json_object_object_add(to, "databases", list);
	add_number(to, "databases_count", n);
}

json *status_records_json(const struct core_status *c)
{
	json *to = json_object_new_object();

	add_number(to, "calls", c->calls);
	add_number(to, "calls_pending", c->calls_pending);
	add_number(to, "handoffs_in", c->handoffs_in);
	add_number(to, "handoffs_out", c->handoffs_out);
	add_number(to, "copies_in", c->copies_in);
	add_number(to, "copies_out", c->copies_out);
	add_number(to, "revokes", c->revokes);
	add_number(to, "forwards", c->forwards);
	add_number(to, "created", c->created);
	add_number(to, "adopted", c->adopted);
	add_number(to, "resolutions", c->resolutions);
	add_number(to, "parked", c->parked);
	add_number(to, "locations", c->locations);
	add_number(to, "orphans", c->orphans);
	add_number(to, "packets_sent", c->packets_sent);
	add_number(to, "packets_received", c->packets_received);
	add_number(to, "views", c->views);
	add_number(to, "recoveries", c->recoveries);
	add_number(to, "last_recovery_ms",
		   ms_since(c->last_recovery_end_ms, c->last_recovery_start_ms));
	return to;
}

json *status_vacuuming_json(const struct core_status *c)
{
	json *to = json_object_new_object();

	add_number(to, "scheduled", c->vacuum_scheduled);
	add_number(to, "waiting", c->vacuum_candidates);
	add_number(to, "given_back", c->vacuum_returned);
	add_number(to, "deleted", c->vacuumed);
	add_number(to, "overflows", c->vacuum_overflows);
	add_number(to, "passes", c->vacuum_passes);
	return to;
}

json *status_traverses_json(const struct core_status *c)
{
	json *to = json_object_new_object();

	add_number(to, "begun", c->traverses);
	add_number(to, "now", c->traverses_now);
	add_number(to, "records", c->traverse_records);
	add_number(to, "incomplete", c->traverses_failed);
	return to;
}

json *status_store_json(struct engine *e)
{
	json *to = json_object_new_object();
	struct store_stats st;

	store_stats(e, &st);
	add_number(to, "lock_waits", st.lock_waits);
	add_number(to, "lock_waits_now", st.lock_waits_now);
	add_number(to, "lock_waits_queued", st.lock_waits_queued);
	add_number(to, "lock_failures", st.lock_failures);
	add_number(to, "lock_wait_us_total", st.lock_wait_us_total);
	add_number(to, "lock_wait_us_max", st.lock_wait_us_max);
	return to;
}
