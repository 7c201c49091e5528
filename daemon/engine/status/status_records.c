/* SPDX-License-Identifier: GPL-3.0-or-later */
/* status_records.c: the databases, and the numbers of lib/number.def, for status.c */
#include "daemon/engine/controls/control.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include "daemon/common/journal.h"
#include "daemon/engine/store/store.h"
#include "lib/status/histogram_field.h"
#include "status_json.h"

/* Limits the list's text, so that the rest of the answer fits even with many long names */
#define DATABASES_LISTED_BYTES (CONTROL_DATA_SIZE / 2)

/* field: as number.def has it. The object in front of a dot is made if it is not there yet. */
static void value_add(json *to, const char *field, json *value)
{
	const char *dot = strchr(field, '.');

	if (dot != NULL) {
		char name[64];

		snprintf(name, sizeof(name), "%.*s", (int)(dot - field), field);
		if (json_object_object_get(to, name) == NULL)
			json_object_object_add(to, name, json_object_new_object());
		json_object_object_add(json_object_object_get(to, name), dot + 1, value);
	} else {
		json_object_object_add(to, field, value);
	}
}

static void number_add(json *to, const char *field, uint64_t n)
{
	if (field[0] != '\0')
		value_add(to, field, json_object_new_uint64(n));
}

/* How long the database has been lost; 0: not known */
static uint64_t lost_ms(const char *name)
{
	const struct journal_entry *entry;
	uint64_t at_us = 0;

	for (size_t i = 0; (entry = journal_at(i)) != NULL; i++)
		if (entry->kind == EVENT_DATABASE_LOST && strcmp(entry->subject, name) == 0)
			at_us = entry->at_us;
	return at_us != 0 ? ms_since(journal_now_us() / 1000, at_us / 1000) : 0;
}

static json *database_json(struct engine *e, const struct core_db_info *info)
{
	json *to = json_object_new_object();
	const struct core_db_times *times = core_db_times(e->core, info->db_id);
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
		if (info->is_lost)
			add_number(to, "lost_ms", lost_ms(info->name));
		add_number(to, "file_bytes", store_db_bytes(e, info->db_id));
		add_number(to, "seqnum", info->content.seq);
		add_number(to, "commit_generation", info->content.generation);
	}
#define DATABASE_NUMBER(member, field, ...)    number_add(to, field, info->count.member);
#define DATABASE_HISTOGRAM(member, field, ...) value_add(to, field, histogram_json(&times->member));
#include "lib/number.def"
	/* A histogram is twenty series for Prometheus, and one of the two would stay empty */
	json_object_object_del(to, db_flags_replicated(info->flags) ? "call_duration"
								    : "commit_duration");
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

void status_numbers_add(json *to, const struct engine *e, const struct core_status *c)
{
	struct store_stats store;

	store_stats(e, &store);
#define CORE_NUMBER(member, field, ...)	    number_add(to, field, c->member);
#define STORE_NUMBER(member, field, ...)    number_add(to, field, store.member);
#define STORE_HISTOGRAM(member, field, ...) value_add(to, field, histogram_json(&store.member));
#include "lib/number.def"
}
